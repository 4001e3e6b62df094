import { DEBIANS_RELEASE, RELEASES } from "../../../components/config/release";
import { type Patch, PATCHES } from "../../../components/release/patch-table";
import { sourceOf } from "../../../components/release/patches";
import { dropInPath, unitPath } from "../../../components/util/render";
import { readStackFile } from "../../fixtures/config/fixtures";
import type { RenderedFile } from "./rendered";

/** What is generated from components/release/patch-table.ts, and a cloud to test it with. */

/** It has each daemon of the table, and each patch. */
export const withAllPatches = (release: string) => ({
  ...readStackFile("Pulumi.laptop.yaml"),
  hosts: [
    { name: "one", id: 11, roles: ["controller", "compute", "network", "storage", "volume"] },
  ],
  release,
  security: { tls: "required" },
  physicalNetworks: [{ name: "external", tenantVlans: "200-299" }],
  services: ["barbican", "manila", "octavia"],
  octavia: { amphora: true },
  capacity: { spareHosts: 1 },
  secondSite: { address: "203.0.113.10" },
  secrets: { "second-site": "0123456789abcdefghijklmnopqrstuvwxyz" },
  volumeBackends: [
    { name: "array", driver: "cinder.volume.drivers.pure.PureISCSIDriver" },
    { name: "lvm", driver: "cinder.volume.drivers.lvm.LVMVolumeDriver" },
  ],
});

/** A unit, or its drop-in. */
export function unitOf(files: readonly RenderedFile[], name: string): RenderedFile {
  const found = files.find(({ path }) => [dropInPath(name), unitPath(name)].includes(path));
  if (!found) throw new Error(`expected the unit ${name}, got none`);
  return found;
}

function loadedIn({ alsoIn, daemons, ownFile }: Patch): string {
  const units = daemons.map((name) => (name === "apis" ? "all APIs" : `\`${name}\``));
  return `- **${ownFile ? "Checked by" : "Loaded in"}:** ${[...units, ...(alsoIn ? [alsoIn] : [])].join(", ")}`;
}

function upstreamOf({ isPrivate, upstream }: Patch): string {
  return `${upstream ?? "none reported"}${isPrivate ? ". A private report is still to be sent" : ""}`;
}

/** For docs/patches.md. */
export function patchSections(): string {
  return PATCHES.map((patch) =>
    [
      `### ${patch.name}`,
      "",
      `- **What:** ${patch.what}`,
      `- **Why:** ${patch.why}`,
      `- **Code:** \`${sourceOf(patch)}\``,
      loadedIn(patch),
      `- **Releases:** ${patch.onlyDebian ? DEBIANS_RELEASE : RELEASES.join(", ")}`,
      `- **Upstream's bug:** ${upstreamOf(patch)}`,
      `- **Drop it:** ${patch.drop}`,
    ].join("\n"),
  ).join("\n\n");
}

/** scripts/lib/patched.json, with one line for each patch. */
export function expectedSource(): string {
  const rows = PATCHES.map(
    ({ expects, name, onlyDebian }) => `"${name}":${JSON.stringify({ onlyDebian, expects })}`,
  );
  return `{\n${rows.join(",\n")}\n}\n`;
}
