import { z } from "zod";
import { integer, text } from "../../config/primitives";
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
    stagingGiB: integer(1, 16000, 20).describe(
      "GiB of each controller's disk that image imports may use together. An image needs room for its file and its raw copy. Default 20.",
    ),
  })
  .describe("Images.");

export const options = {
  blocks: { glance: glance.prefault({}) },
  secrets: account("glance", "Glance"),
  connections: ({ api }) => api,
} satisfies ServiceOptions;
