import type { Cloud } from "../config";

/** The preset for Sovereign Cloud Stack's "SCS-compatible IaaS" 5.1: its standards scs-0102 (images) and scs-0103 (flavors). */

type Content = Cloud["content"];

/** Processors and their kind, GiB of memory, and GiB of a root disk on SSDs. */
const MANDATORY =
  "1L-1 1V-2 1V-4 1V-8 2V-4 2V-8 2V-16 4V-8 4V-16 4V-32 8V-16 8V-32 16V-32 2V-4-20s 4V-16-100s";

/** A flavor of the stack file replaces the preset's of the same name, and keeps its extra specs. */
export function allFlavors({ flavors, presets }: Content): Content["flavors"] {
  if (!presets.includes("scs")) return flavors;
  const preset = MANDATORY.split(" ").map((size) => {
    const [vcpus = 0, ramGiB = 0, diskGiB = 0] = size.split("-").map((each) => parseInt(each, 10));
    const name = `SCS-${size}`;
    const own = flavors.find((each) => each.name === name);
    const extraSpecs = {
      "hw_rng:allowed": true,
      "scs:cpu-type": size.includes("L") ? "crowded-core" : "shared-core",
      ...(diskGiB > 0 && { "scs:disk0-type": "ssd" }),
      "scs:name-v1": `SCS-${size.replaceAll("-", ":")}`,
      "scs:name-v2": name,
      ...own?.extraSpecs,
    };
    return { name, vcpus, ramMiB: 1024 * ramGiB, diskGiB, ...own, extraSpecs };
  });
  return [...flavors.filter(({ name }) => !preset.some((each) => each.name === name)), ...preset];
}

/** They promise users nothing: an image stays until the operator changes it. */
export function scsProperties(
  { presets }: Content,
  name: string,
  source = "",
): Record<string, string> {
  if (!presets.includes("scs")) return {};
  return {
    architecture: "x86_64",
    hw_disk_bus: "virtio",
    hw_rng_model: "virtio",
    hypervisor_type: "qemu",
    image_description: name,
    image_source: URL.canParse(source) ? source : "private",
    provided_until: "none",
    replace_frequency: "never",
    uuid_validity: "none",
  };
}
