import { z } from "zod";
import { flag, iniOptions, optionName, plainName, text } from "../../config/primitives";
import type { ServiceOptions } from "../../config/service-options";

const backend = z.strictObject({
  name: plainName(40).meta({ description: "Also that of its volume type.", examples: ["nfs"] }),
  driver: text(
    /^\w+(?:\.\w+)+$/,
    "is not a driver of Cinder",
    "write its Python class, such as cinder.volume.drivers.nfs.NfsDriver",
  ).meta({
    description: "Cinder's volume_driver.",
    examples: ["cinder.volume.drivers.nfs.NfsDriver"],
  }),
  options: iniOptions.describe("The driver's options. Default none.").default({}),
  secrets: z
    .array(optionName)
    .meta({
      description:
        "Options whose values are secrets. That of san_password is volume-NAME-san-password. Default none.",
      examples: [["san_password"]],
    })
    .default([]),
  packages: z
    .array(
      text(
        /^[a-z0-9][a-z0-9+.-]*[a-z0-9]$/,
        "is not the name of a Debian package",
        "write one such as nfs-common",
      ),
    )
    .describe("Debian packages that it needs on controllers and compute hosts. Default none.")
    .default([]),
  pythonPackages: z
    .array(
      text(
        /^[a-z0-9](?:[a-z0-9-]*[a-z0-9])?$/,
        "is not the name of a package on PyPI",
        "write one such as purestorage, without a version",
        (name) => name.toLowerCase().replace(/[._-]+/g, "-"),
      ),
    )
    .meta({
      description:
        "Libraries from PyPI that its driver needs in OpenStack's environment. `./cloud update --lock` adds them to the lock file. With 2025.1, use `packages`. Default none.",
      examples: [["py-pure-client"]],
    })
    .default([]),
  multipath: flag(false).describe(
    "Whether hosts reach its volumes by all paths of iSCSI or Fibre Channel. Default false.",
  ),
  units: z
    .array(
      text(/^\w[\w@.-]*$/, "is not a unit of systemd", "write one such as iscsid", (unit) =>
        unit.includes(".") ? unit : `${unit}.service`,
      ),
    )
    .describe(
      "Units that have to run on controllers, and on compute hosts that have them. Default none.",
    )
    .default([]),
});

export const options = {
  blocks: {
    volumeBackends: z
      .array(backend)
      .describe("Storage for volumes besides Ceph, such as NFS or an array. Default none.")
      .default([]),
  },
  secrets: {
    volume: {
      kind: "password",
      meaning: "a secret option of a volume backend",
      per: "name",
      given: "oslo",
    },
  },
} satisfies ServiceOptions;
