import type { Site } from "./site";
import { isTrue, textOf } from "./template";

/** What servers or hosts of the old cloud depend on, and the new cloud lacks. */

const isOther =
  (...usual: readonly string[]) =>
  (value: unknown): boolean =>
    !usual.includes(textOf(value) ?? usual[0]!);

const BLOCKERS: readonly [settings: RegExp, blocks: (value: unknown) => boolean, lack: string][] = [
  [/_address_family$/, isOther("ipv4"), "IPv6 for hosts and APIs"],
  [/^enable_neutron_(?:mlnx|sriov)$/, isTrue, "SR-IOV ports"],
  [/^enable_ovs_dpdk$/, isTrue, "DPDK"],
  [/^enable_neutron_bgp_dragent$/, isTrue, "BGP"],
  [/^enable_neutron_segments$/, isTrue, "routed provider networks"],
  [/^enable_neutron_vpnaas$/, isTrue, "VPNs for projects"],
  [/^enable_neutron_fwaas$/, isTrue, "firewall groups, so their rules would be lost"],
  [/^enable_ironic$/, isTrue, "bare metal for projects"],
  [/^enable_cells$/, isTrue, "cells"],
  [/^enable_hyperv$/, isTrue, "other hypervisor than KVM"],
  [/^nova_compute_virt_type$/, isOther("kvm", "qemu"), "other hypervisor than KVM"],
  [
    /^neutron_plugin_agent$/,
    isOther("openvswitch", "ovn", "linuxbridge"),
    "other network driver than OVN",
  ],
  [/^multiple_regions_names$/, (value) => [value].flat().length > 1, "second region"],
  [/^barbican_crypto_plugin$/, isOther("simple_crypto"), "hardware security module"],
  [/^external_ceph_cephx_enabled$/, (value) => !isTrue(value), "access to Ceph without cephx"],
];

/** Marks each, so that `config check` fails until the operator has decided. Returns the settings by what the new cloud lacks. */
export function describeBlockers({ ledger, settings }: Site): Map<string, string[]> {
  const found = new Map<string, string[]>();
  for (const [pattern, blocks, lack] of BLOCKERS)
    for (const name of [...settings.names].filter((each) => pattern.test(each))) {
      const values = settings.peek(name).filter((value) => value !== null);
      if (values.includes(undefined)) settings.unknown.add(name);
      else if (values.some(blocks)) found.getOrInsert(lack, []).push(name);
    }
  for (const [lack, names] of found)
    ledger
      .from(...names)
      .doubt(
        "backend",
        `${names.join(", ")}: the new cloud has no ${lack}. Keep the old cloud for what needs that`,
      );
  return found;
}
