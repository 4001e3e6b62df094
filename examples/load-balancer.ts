// An index.ts: two web servers behind HTTPS, with a rule by path and a health monitor (docs/load-balancers.md).
import { readFileSync } from "node:fs";
import { compute, keymanager, loadbalancer, networking } from "@pulumi/openstack";
import * as pulumi from "@pulumi/pulumi";
import { OpenStackCloud, withoutTraces } from "openstack-ha";

withoutTraces();
const cloud = new OpenStackCloud("cloud");
const options = { provider: cloud.provider };
// Amphorae take minutes, and Octavia makes one change of a load balancer at a time.
const patient = { ...options, customTimeouts: { create: "2h", delete: "20m" } };

const cidr = "192.168.20.0/24";
const network = new networking.Network("web", {}, options);
const subnet = new networking.Subnet("web", { networkId: network.id, cidr }, options);
const router = new networking.Router(
  "web",
  { externalNetworkId: cloud.externalNetworkId },
  options,
);
const link = new networking.RouterInterface(
  "web",
  { routerId: router.id, subnetId: subnet.id },
  options,
);

const group = new networking.SecGroup("web", {}, options);
const http = {
  direction: "ingress",
  ethertype: "IPv4",
  protocol: "tcp",
  portRangeMin: 80,
  portRangeMax: 80,
};
new networking.SecGroupRule(
  "http",
  { ...http, remoteIpPrefix: cidr, securityGroupId: group.id },
  options,
);

/** Its address. Each of its pages has its name. */
function server(name: string): pulumi.Output<string> {
  const userData = `#!/bin/sh
mkdir -p /tmp/www/api
echo ${name} | tee /tmp/www/index.html >/tmp/www/api/index.html
busybox httpd -h /tmp/www
`;
  const size = { imageName: "test", flavorName: "m1.nano" };
  const place = { networks: [{ uuid: network.id }], securityGroups: [group.name] };
  return new compute.Instance(
    name,
    { ...size, ...place, userData },
    { ...options, dependsOn: link },
  ).accessIpV4;
}
const servers = { a: server("a"), b: server("b") };

function stored(name: string, file: string): { name: string; secretRef: pulumi.Output<string> } {
  const payload = pulumi.secret(readFileSync(file, "utf8"));
  const { secretRef } = new keymanager.SecretV1(
    name,
    { payload, payloadContentType: "text/plain" },
    options,
  );
  return { name, secretRef };
}
const certificate = new keymanager.ContainerV1(
  "web",
  {
    type: "certificate",
    secretRefs: [stored("certificate", "web.crt"), stored("private_key", "web.key")],
  },
  // Octavia gives itself access.
  { ...options, ignoreChanges: ["acl"] },
);

const balancer = new loadbalancer.LoadBalancer(
  "web",
  { loadbalancerProvider: "amphora", vipSubnetId: subnet.id },
  { ...patient, dependsOn: link },
);

function pool(name: string, members: Record<string, pulumi.Output<string>>): pulumi.Output<string> {
  const how = { lbMethod: "ROUND_ROBIN", protocol: "HTTP" };
  const { id: poolId } = new loadbalancer.Pool(
    name,
    { ...how, loadbalancerId: balancer.id },
    patient,
  );
  for (const [member, address] of Object.entries(members))
    new loadbalancer.Member(`${name}-${member}`, { address, poolId, protocolPort: 80 }, patient);
  new loadbalancer.Monitor(
    name,
    { poolId, type: "HTTP", delay: 5, timeout: 5, maxRetries: 2 },
    patient,
  );
  return poolId;
}

const listener = new loadbalancer.Listener(
  "web",
  {
    loadbalancerId: balancer.id,
    protocol: "TERMINATED_HTTPS",
    protocolPort: 443,
    defaultTlsContainerRef: certificate.containerRef,
    defaultPoolId: pool("pages", servers),
  },
  patient,
);
const policy = new loadbalancer.L7PolicyV2(
  "api",
  {
    listenerId: listener.id,
    action: "REDIRECT_TO_POOL",
    redirectPoolId: pool("api", { b: servers.b }),
  },
  patient,
);
new loadbalancer.L7RuleV2(
  "api",
  { l7policyId: policy.id, type: "PATH", compareType: "STARTS_WITH", value: "/api" },
  patient,
);

export const { address } = new networking.FloatingIp(
  "web",
  { pool: "external", portId: balancer.vipPortId },
  options,
);
