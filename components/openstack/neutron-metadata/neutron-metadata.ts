import type { Cloud } from "../../config";
import { type Check, withParams } from "../../core/document";
import { dropInPath, secret } from "../../util/render";
import type { Service, ServiceFiles } from "../../core/service";
import { packagedFile, programPath } from "../../release/environment";
import { formerFiles, patchLines } from "../../release/patches";
import { identityFile, TRUST_CONTROLLERS } from "../../security/identities";
import { usesTls } from "../../core/tls-stages";
import { configFolder } from "../api";
import { dropIn, PERSISTENT } from "../oslo";
import { chassisOptions, clientPort } from "../ovn/connections";
import { ovnProbeMs } from "../ovn/ovn";
import { hasOneVip } from "../../config/layout";
import { internalPort } from "../../core/ports";
import { METADATA_PORT } from "../nova/nova";

const CONF = "/etc/neutron/neutron_ovn_metadata_agent.ini";
const UNIT = "neutron-ovn-metadata-agent";

const check: Check = (cloud) => ({
  params: { port: clientPort(cloud, "chassis"), units: [`${UNIT}.service`] },
  verify: "neutron-metadata/verify.sh",
});

export const neutronMetadata: Service = {
  name: "neutron-metadata",
  layer: "openstack",
  roles: ["compute"],
  stoppedByDrain: true,
  needsCompute: true,
  mode: "per host",
  manager: "systemd",
  why: "answers the servers (VMs) of its host at 169.254.169.254",
  whenItDies: "servers (VMs) that boot on its host get no metadata until systemd has restarted it",
  health: "it runs, and is connected to OVN's database",
  memoryMiB: 150,
  upgrade: {},
  packages: ["haproxy", "neutron-ovn-metadata-agent"],
  units: [`${UNIT}.service`],
  // It starts HAProxy itself, one for each network.
  disabled: ["haproxy.service"],
  ports: [],
  impacts: [
    {
      files: [CONF, `/etc/systemd/system/${UNIT}.service.d/*`],
      how: "restarts",
      what: "the metadata agent",
      turns: false,
      notice: "servers (VMs) that boot meanwhile get their metadata later",
      apiCallsMayFail: false,
    },
  ],
  check,
  needs: ["ovn-chassis", "nova"],
  stages: {
    configure: {
      content: ({ cloud, host }) => ({
        files: { ...metadataFiles(cloud), ...identityFile(cloud, host, "host", "neutron") },
        directories: {
          ...configFolder("neutron"),
          "/var/lib/neutron/tmp": { owner: "neutron", group: "neutron", mode: "0750" },
        },
      }),
    },
    start: {
      content: ({ cloud, host }) => ({
        ...withParams(check(cloud, host), { files: Object.keys(metadataFiles(cloud)) }),
        ...formerFiles(UNIT),
        script: "lib/start-units.sh",
      }),
    },
  },
};

function metadataFiles(cloud: Cloud): ServiceFiles {
  return {
    [CONF]: {
      content: {
        DEFAULT: {
          metadata_proxy_shared_secret: secret("neutron-metadata"),
          metadata_workers: 1,
          nova_metadata_host: cloud.vips.internal,
          ...(hasOneVip(cloud) && { nova_metadata_port: internalPort(cloud, METADATA_PORT) }),
          ...(usesTls(cloud) && {
            auth_ca_cert: TRUST_CONTROLLERS,
            nova_metadata_protocol: "https",
          }),
          state_path: "/var/lib/neutron",
        },
        agent: {
          root_helper: `sudo neutron-rootwrap ${packagedFile(cloud, "neutron/rootwrap.conf")}`,
        },
        oslo_concurrency: { lock_path: "/var/lib/neutron/tmp" },
        ovn: {
          ...chassisOptions(cloud, "neutron"),
          ovsdb_probe_interval: ovnProbeMs(cloud),
        },
        ovs: { ovsdb_connection: "unix:/run/openvswitch/db.sock" },
      },
      mode: "0640",
      group: "neutron",
      options: {
        namespaces: ["neutron.metadata.agent", "neutron.ml2.ovn", "neutron.ovn.metadata.agent"],
        unlisted: ["DEFAULT", "agent"],
      },
    },
    [dropInPath(UNIT)]: {
      content: dropIn(
        UNIT,
        `${programPath(cloud, UNIT)} --config-file ${CONF} --log-file /var/log/neutron/${UNIT}.log`,
        ...PERSISTENT,
        ...patchLines(cloud, UNIT),
      ),
    },
  };
}
