import type { Cloud, NetworkName } from "./cloud";
import { isVoter } from "./rooms";
import { formatAddress } from "./network";
import { checkNames, type Candidate, type Report } from "./rules";
import { type Settings } from "./schema";
import { EXTERNAL, ownNetworks, type Shape } from "./layout";

/** What is special about hosts that are virtual machines: defaults, and the rules for them. */

type HypervisorSettings = Settings["libvirt"]["hypervisors"][number];

/** A made network's first address is the hypervisor's own, on the networks that people use. */
export const HYPERVISOR_ID = 1;
export const HYPERVISOR_IS_ON: readonly NetworkName[] = ["management", "external", "api"];

/** @param bases The first address of each network. */
export function libvirtOptions(
  { libvirt }: Settings,
  bases: Readonly<Record<NetworkName, number>>,
): Cloud["libvirt"] {
  const ownAddress = formatAddress(bases.management + HYPERVISOR_ID);
  return {
    ...libvirt,
    hypervisors: libvirt.hypervisors.map(({ fence: { hostKey, ...fence }, ...hypervisor }) => ({
      ...hypervisor,
      fence: {
        ...fence,
        address: fence.address ?? sshHost(hypervisor.uri) ?? ownAddress,
        ...(hostKey === undefined ? {} : { hostKey }),
      },
    })),
  };
}

/** The machine in `qemu+ssh://user@machine:port/system`. */
function sshHost(uri: string): string | undefined {
  return /^qemu\+ssh:\/\/(?:[^@/]*@)?([^:/?]+)/.exec(uri)?.[1];
}

export function checkLibvirt(candidate: Candidate, report: Report): void {
  const { settings, allHosts } = candidate;
  const { libvirt } = settings;
  if (settings.backend !== "libvirt" || !libvirt) return;
  const { hypervisors } = libvirt;
  if (candidate.shape) checkHypervisors(hypervisors, candidate.shape, report);
  if (allHosts && hypervisors.length > 1) checkPlaces(candidate, hypervisors, report);
}

function checkHypervisors(
  hypervisors: readonly HypervisorSettings[],
  shape: Shape,
  report: Report,
): void {
  checkNames("libvirt.hypervisors", hypervisors, "hypervisor", report);
  const domains = hypervisors.flatMap(({ name, failureDomains }, i) =>
    failureDomains.map((domain) => ({ domain, name, i })),
  );
  hypervisors.forEach(({ uri, bridges, fence, providerBridges }, i) => {
    const path = `libvirt.hypervisors[${i}]`;
    for (const { name } of shape.physicalNetworks) {
      if (name !== EXTERNAL && !providerBridges[name])
        report(
          `${path}.providerBridges.${name}`,
          "is missing",
          "set the hypervisor's bridge to this physical network",
        );
    }
    const missing = ownNetworks(shape).filter((network) => bridges[network] === undefined);
    if (hypervisors.length > 1 && missing.length > 0) {
      report(
        `${path}.bridges`,
        `${missing.join(", ")} ${missing.length === 1 ? "is" : "are"} missing, and a network on one hypervisor does not reach the others`,
        "set a bridge of the hypervisor for each network",
      );
    }
    if (bridges.management !== undefined && fence.address === undefined && !sshHost(uri)) {
      report(
        `${path}.fence.address`,
        "is missing, and can't be derived from uri",
        "set the address at which the hosts reach the hypervisor's SSH server",
      );
    }
  });
  domains.forEach(({ domain, i }, place) => {
    const first = domains.slice(0, place).find((each) => each.domain === domain);
    if (first) {
      report(
        `libvirt.hypervisors[${i}].failureDomains`,
        `${domain} is already at ${first.name}`,
        "list each failure domain at one hypervisor",
      );
    }
  });
}

/** Each host has a place, and the loss of one hypervisor leaves a majority of the controllers. */
function checkPlaces(
  { hosts }: Candidate,
  hypervisors: readonly HypervisorSettings[],
  report: Report,
): void {
  const at = new Map<HypervisorSettings, number>();
  const controllers = hosts.filter(isVoter).length;
  const most = Math.floor((controllers - 1) / 2);
  for (const { index, name, failureDomain, roles } of hosts) {
    const domain = failureDomain ?? name;
    const place = hypervisors.find(({ failureDomains }) => failureDomains.includes(domain));
    if (!place) {
      report(
        `hosts[${index}].failureDomain`,
        `no hypervisor has the failure domain ${domain}`,
        "add it to libvirt.hypervisors[…].failureDomains, or choose another here",
      );
    } else if (isVoter({ roles })) {
      const there = (at.get(place) ?? 0) + 1;
      at.set(place, there);
      if (controllers > 1 && there === most + 1) {
        report(
          `hosts[${index}].failureDomain`,
          `${there} of ${controllers} controllers are on ${place.name}. If it fails, no majority is left`,
          `place at most ${most} on one hypervisor`,
        );
      }
    }
  }
}
