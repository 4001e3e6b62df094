import type { Cloud } from "../../config";
import { EXTERNAL, physicalNetworksOn, portsNeeded } from "../../config/layout";
import { usesVlan } from "../../config/providers";
import type { Known } from "./judge";
import { mayLogIn } from "../../hosts/firewall";

/** What would cut a host off: a port that Open vSwitch can't take, and a firewall without this machine. */

export function judgeProviders(cloud: Cloud, { at, deployed, facts, host }: Known): void {
  const needed = portsNeeded(cloud, host.roles);
  for (const physical of physicalNetworksOn(cloud, host.roles)) {
    const nic = host.providerPorts[physical.name]!;
    const link = facts.links.find(({ name }) => name === nic);
    const isExternal = physical.name === EXTERNAL;
    const add = at("nic", isExternal ? ".nics.provider" : `.providerPorts.${physical.name}`);
    // `judgePorts` checks these for the port `provider`.
    if (!isExternal) {
      if (!link) add(`there is no interface ${nic}`, "set the name that `ip link` shows there");
      else if (!link.carrier)
        add(`${nic} has no link`, `check its cable, and bring it up: ip link set ${nic} up`);
      else if (link.mtu < physical.mtu)
        add(
          `${nic} has MTU ${link.mtu}, and ${physical.name} has ${physical.mtu}`,
          "raise it on the host, or set a smaller mtu",
        );
    }
    if (!link || link.kind === "bridge") continue;
    const own = facts.addresses.find((each) => each.nic === nic);
    const isSpare =
      isExternal &&
      cloud.layout.external === "external" &&
      host.ports.external?.name === nic &&
      !needed.includes("external");
    if (own && !isSpare)
      add(
        `${nic} has the address ${own.address}, and Open vSwitch needs a port without one`,
        "remove the address, choose another port, or put the port into a Linux bridge and name that",
      );
    if (!deployed && link.master !== undefined)
      add(`${nic} is part of ${link.master}`, "choose a port that nothing else uses");
    for (const { name, vlan } of facts.links.filter(({ parent }) => parent === nic)) {
      if (usesVlan(cloud.providerNetworks, physical, vlan!))
        add(
          `${name} takes VLAN ${vlan!} before Open vSwitch sees it`,
          `remove ${name}, or put ${nic} into a Linux bridge and name that`,
        );
    }
  }
}

export function judgeOperators(cloud: Cloud, { at, facts: { client } }: Known): void {
  if (client && !mayLogIn(cloud, client))
    at("ssh", "firewall.operators")(
      `this login comes from ${client}, which the firewall would lock out`,
      `add ${client}`,
    );
}
