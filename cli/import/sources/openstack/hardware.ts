import type { Json } from "../../../../components/access/openstack";
import type { ApiServer } from "../../api";
import type { Draft, Plan, Server } from "../../plan";
import { digest } from "../../tools";
import type { Kind } from "../rules/facts";
import type { Verdict } from "./account";

/** What a flavor and an image's properties say about a server's hardware. */

type Texts = Readonly<Record<string, string>>;

export const pick = (values: Json, isKept: (key: string) => boolean): Record<string, string> =>
  Object.fromEntries(
    Object.entries(values).flatMap(([key, value]) =>
      typeof value === "string" && isKept(key) ? [[key, value]] : [],
    ),
  );

/** With libvirt, the other properties only describe the image, or choose hosts of the old cloud. */
const PROPERTIES =
  /^(hw_.+|os_(type|distro|version|admin_user|secure_boot|require_quiesce|shutdown_timeout)|img_(config_drive|hide_hypervisor_id))$/;
const EXTRA_SPECS = /^((hw|hw_rng|hw_video|os|quota):|hide_hypervisor_id$)/;
/** It only says where a TPM's key would be. Flavors without a TPM have it too, and the new cloud chooses its own. */
const TPM_KEY = "hw:tpm_secret_security";

/** The new hosts may lack the old version of a machine type. */
export function hardware(image: Json): Record<string, string> {
  const { hw_machine_type: type, ...rest } = pick(image, (key) => PROPERTIES.test(key));
  return { ...rest, ...(type && { hw_machine_type: type.includes("q35") ? "q35" : "pc" }) };
}

/** By the key of an extra spec or of a property. */
const FACTS: readonly (readonly [key: RegExp, kind: Kind])[] = [
  [/^hw[:_]tpm_/, "tpm"],
  [/^(pci_passthrough:|accel:|resources[\w-]*:(VGPU|PGPU|FPGA|CUSTOM_PCI_))/, "hostDevice"],
  [/^hw:pmem$/, "persistentMemory"],
  [/^hw[:_]ephemeral_encryption$/, "encrypted"],
];

export function hardwareVerdicts(specs: Texts, image: Texts): Verdict[] {
  const judge = (values: Texts, of: string, isLost: (key: string) => boolean): Verdict[] =>
    Object.entries(values).flatMap(([key, value]): Verdict | [] => {
      const kind = FACTS.find(([pattern]) => pattern.test(key))?.[1];
      const what = `${key} of its ${of}`;
      if (kind) return /^(0|false|no|off)$/i.test(value) ? [] : { kind, what };
      return isLost(key) ? { note: `the import leaves out ${what}, so it may get any host` } : [];
    });
  const cpu = image.hw_emulation_architecture ?? image.hw_architecture ?? image.architecture ?? "";
  const found = [
    ...judge(
      pick(specs, (key) => key !== TPM_KEY),
      "flavor",
      (key) => !EXTRA_SPECS.test(key),
    ),
    ...judge(image, "image", (key) => key.startsWith("trait:")),
  ];
  if (!/^(x86[_-]64|amd64|x64|i[3-6]86|)$/i.test(cpu))
    found.push({ kind: "architecture", what: cpu });
  return found;
}

/** As far as its image tells. */
export function systemOf({ os_distro: distro = "", os_type: type }: Texts): Server["system"] {
  if (/^windows/i.test(type ?? "") || /^windows/i.test(distro)) return "windows";
  if (/bsd|solaris|msdos|netware/i.test(distro)) return "other";
  return type?.toLowerCase() === "linux" ? "linux" : undefined;
}

type Flavor = Draft<Plan["flavors"][number]>;

/** A server keeps its flavor as it was, so one name can have several sizes. */
export class Flavors {
  readonly all = new Map<string, Flavor>();

  add({ disk, extra_specs = {}, original_name, ram, swap, vcpus }: ApiServer["flavor"]): string {
    const extraSpecs = pick(extra_specs, (key) => EXTRA_SPECS.test(key) && key !== TPM_KEY);
    const size = { vcpus, ramMiB: ram, diskGiB: disk, swapMiB: swap || undefined, extraSpecs };
    const first = this.all.get(original_name);
    const isOther = first && digest(first) !== digest({ name: original_name, ...size });
    const name = isOther ? `${original_name}-${digest(size).slice(0, 6)}` : original_name;
    this.all.set(name, { name, ...size });
    return name;
  }
}
