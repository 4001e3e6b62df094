import * as fs from "node:fs";
import tls from "node:tls";
import test from "ava";
import { ADDED, HOST, openSite, site } from "./support/cloud";

const CERTIFICATE = ".cloud/tenanttest/certificate.pem";

test.before(async (t) => {
  openSite("tenanttest", {
    highAvailability: false,
    networks: {
      management: { cidr: "10.93.0.0/24" },
      external: { cidr: "10.93.3.0/24", gateway: "10.93.3.1" },
    },
    vips: { internal: "10.93.0.10", public: "10.93.3.10" },
    hosts: [
      { name: HOST, id: 11, roles: ["controller", "network", "storage"] },
      { name: "cmp1", id: 21, roles: ["compute"] },
      { name: "cmp2", id: 22, roles: ["compute"] },
    ],
    services: ["barbican", "heat", ...ADDED],
    ceph: { osdFileGiB: 60 },
    firewall: { shareClients: ["10.93.3.128/25"] },
    content: { debianImage: true },
  });
  if (!site.isKept) {
    t.is(await site.cloud("certificate", "self-sign", CERTIFICATE), 0);
    site.change({ tls: { certificate: CERTIFICATE, authority: CERTIFICATE } });
  }
  // Node reads NODE_EXTRA_CA_CERTS only when it starts.
  const [{ createSecureContext }, ca] = [tls, fs.readFileSync(CERTIFICATE)];
  tls.createSecureContext = (options) => createSecureContext({ ...options, ca: options?.ca ?? ca });
});

test.serial("up makes a healthy cloud", async (t) => {
  t.is(await site.up(), 0);
});
