import { createHash } from "node:crypto";
import * as fs from "node:fs";
import * as path from "node:path";
import * as command from "@pulumi/command";
import * as openstack from "@pulumi/openstack";
import type * as pulumi from "@pulumi/pulumi";
import type { Cloud } from "../config";
import { DEBIAN_IMAGE, DEBIAN_NEEDS, TEST_IMAGE } from "../config/images";
import type { Context } from "../core/context";
import { sortedJson } from "../core/document";
import { scriptCommand, scriptPath } from "../util/paths";
import { SUITE } from "../hosts/created";
import { inDatabases } from "./databases";
import { formerTestImages } from "./former-image";
import { novaProperties } from "./nova/groups";
import { scsProperties } from "./scs";

/** The public images of `content`. All disks are raw, because Ceph clones no others. */

/** Its servers get the agent's channel, so a backup can freeze their file systems. */
const WITH_AGENT = { hw_qemu_guest_agent: "yes" };

/** How an image's file comes to this machine. */
interface Recipe {
  readonly name: string;
  readonly resource: string;
  readonly script: string;
  /** Its name changes with the image's data. */
  readonly folder: string;
  readonly environment: Readonly<Record<string, string>>;
  readonly limit: string;
  /** A cloud keeps the data that it has: its servers couldn't be rebuilt from a new image. */
  readonly isBuiltIn?: true;
  /** @param built The day on which the script ran. */
  readonly args: (built: pulumi.Output<string>) => Partial<openstack.images.ImageArgs>;
}

export function images(
  { cloud, journal }: Context,
  parent: pulumi.Resource,
  options: pulumi.CustomResourceOptions,
): pulumi.CustomResource[] {
  const { content } = cloud;
  const upload = ({ args, environment, limit, name, ...recipe }: Recipe): pulumi.CustomResource => {
    // The same on every machine that makes a plan; a link to the cache on the one that builds it.
    const folder = `.cloud/${cloud.stack}/${recipe.folder}`;
    const resource = inDatabases(cloud, `content-image-${name}`);
    const kept = (...ignoreChanges: string[]): pulumi.CustomResourceOptions =>
      recipe.isBuiltIn && journal.has(resource) ? { ignoreChanges } : {};
    const file = new command.local.Command(
      recipe.resource,
      {
        create: `${scriptCommand(recipe.script)} ${folder}`,
        environment,
        addPreviousOutputInEnv: false,
      },
      {
        parent,
        customTimeouts: { create: limit, update: limit },
        ...kept("create", "environment"),
      },
    );
    return new openstack.images.Image(
      resource,
      {
        name,
        containerFormat: "bare",
        diskFormat: "raw",
        localFilePath: `${folder}/disk.raw`,
        visibility: "public",
        ...args(file.stdout),
      },
      // Its name is free only when the one before it is gone.
      {
        ...options,
        dependsOn: [file, ...(options.dependsOn as pulumi.Resource[])],
        deleteBeforeReplace: true,
        ...kept("localFilePath"),
      },
    );
  };
  return [
    ...(content.testImage ? (formerTestImages(journal, options) ?? [upload(testImage())]) : []),
    ...(content.debianImage ? [upload(debianImage(content))] : []),
    ...content.images.map((image) => upload(givenImage(content, image))),
  ];
}

/** Debian's kernel with a root of a few MiB, in memory. */
function testImage(): Recipe {
  const spec = sortedJson({ suite: SUITE, user: "debian" });
  const key = keyOf("guest", spec);
  return {
    name: TEST_IMAGE,
    resource: "content-guest",
    script: "guest/provide",
    folder: `guest-${key}`,
    environment: { GUEST_SPEC: spec, GUEST_KEY: key },
    limit: "20m",
    isBuiltIn: true,
    args: () => ({ properties: WITH_AGENT }),
  };
}

function debianImage(content: Cloud["content"]): Recipe {
  const packages = [
    "ca-certificates",
    "curl",
    "dhcpcd-base",
    "iputils-ping",
    "less",
    "libpam-systemd",
    "nano",
    "procps",
    "qemu-guest-agent",
    "systemd-timesyncd",
  ];
  const spec = sortedJson({ suite: SUITE, packages, use: "server" });
  return {
    name: DEBIAN_IMAGE,
    resource: `content-file-${DEBIAN_IMAGE}`,
    script: "images/provide",
    folder: `debian-${keyOf("vm/root", spec)}`,
    environment: { VM_SPEC: spec },
    limit: "40m",
    isBuiltIn: true,
    args: (built) => ({
      ...DEBIAN_NEEDS,
      properties: {
        ...scsProperties(content, DEBIAN_IMAGE),
        // A preview can't know it.
        ...(content.presets.includes("scs") && { image_build_date: built }),
        ...WITH_AGENT,
        image_original_user: "debian",
        os_distro: "debian",
        os_version: "13",
      },
    }),
  };
}

function givenImage(content: Cloud["content"], image: Cloud["content"]["images"][number]): Recipe {
  const { checksum, name, source } = image;
  return {
    name,
    resource: `content-file-${name}`,
    script: "images/provide",
    folder: `image-${checksum.slice(0, 16)}`,
    environment: { IMAGE_CHECKSUM: checksum, IMAGE_SOURCE: source },
    limit: "4h",
    args: () => ({
      diskFormat: /\.iso$/i.test(source) ? "iso" : "raw",
      minDiskGb: image.minDiskGiB,
      minRamMb: image.minRamMiB,
      properties: { ...scsProperties(content, name, source), ...novaProperties(image.properties) },
    }),
  };
}

/** Changes with all that decides what is in the image. */
function keyOf(scripts: string, spec: string): string {
  const hash = createHash("sha256").update(spec);
  const files = fs.readdirSync(scriptPath(scripts), { recursive: true, encoding: "utf8" });
  for (const file of files.filter((each) => !each.endsWith(".md")).sort()) {
    const full = path.join(scriptPath(scripts), file);
    if (fs.statSync(full).isFile()) hash.update(`${file}\0`).update(fs.readFileSync(full));
  }
  return hash.digest("hex").slice(0, 12);
}
