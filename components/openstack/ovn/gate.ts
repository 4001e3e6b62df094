import type { Port, ServiceFiles } from "../../core/service";
import { GATE_PORT, LOOPBACK } from "../../core/ports";
import { MORE_RULES } from "../../hosts/firewall";
import { TRUST_CONTROLLERS, trustPath } from "../../security/identities";
import { lines } from "../../util/render";
import { SOUTHBOUND_TRUST } from "./connections";

/** Keeps the certificates of other hosts out of the southbound database's ports for controllers (docs/decisions/0072). */

const RULES = `${MORE_RULES}/ovn.nft`;

export function gateFiles(address: string, ports: readonly Port[]): ServiceFiles {
  const gated = ports.filter(({ gate }) => gate).map(({ port }) => port);
  const match = `ip daddr ${address} tcp dport { ${gated.join(", ")} }`;
  return {
    [RULES]: {
      content: lines(
        "table ip openstack_ha_ovn",
        "delete table ip openstack_ha_ovn",
        "table ip openstack_ha_ovn {",
        "    chain gate {",
        "        type filter hook prerouting priority mangle; policy accept;",
        `        iif lo ip saddr ${LOOPBACK} accept`,
        `        ${match} tproxy to ${LOOPBACK}:${GATE_PORT} accept`,
        // The proxy is down.
        `        ${match} tcp flags & (syn | ack) == syn reject with tcp reset`,
        "    }",
        "}",
      ),
      validate: ["nft", "--check", "--file", "{}"],
    },
  };
}

export const GATE_PARAMS = {
  gate_rules: RULES,
  trust: SOUTHBOUND_TRUST,
  trust_controllers: TRUST_CONTROLLERS,
  trust_hosts: trustPath("hosts"),
};
