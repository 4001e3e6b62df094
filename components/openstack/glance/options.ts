import { z } from "zod";
import { text } from "../../config/primitives";
import { account, type ServiceOptions } from "../../config/service-options";

const glance = z
  .strictObject({
    folder: text(
      /^(?:\/[\w-][\w.-]*)+$/,
      "is not the path of a folder",
      "write an absolute path, such as /srv/images",
      (path) => path.replace(/\/+$/, ""),
    )
      .meta({
        description:
          "Without Ceph: where images are. Several controllers have to share it, such as by NFS. Default with one controller: on its own disk.",
        examples: ["/srv/images"],
      })
      .optional(),
  })
  .describe("Images.");

export const options = {
  blocks: { glance: glance.prefault({}) },
  secrets: account("glance", "Glance"),
  connections: ({ api }) => api,
} satisfies ServiceOptions;
