import { z } from "zod";
import { flag, integer, text } from "../../config/primitives";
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
    webDownload: flag(false).describe(
      "Whether members may import images by URL. The controllers then fetch from any public address, also one of your site. Default false.",
    ),
  })
  .describe("Images.");

export const options = {
  blocks: { glance: glance.prefault({}) },
  secrets: account("glance", "Glance"),
  connections: ({ api }) => api,
} satisfies ServiceOptions;
