import * as command from "@pulumi/command";
import * as openstack from "@pulumi/openstack";
import type * as pulumi from "@pulumi/pulumi";
import type { Context } from "../core/context";
import type { Service } from "../core/service";
import { scriptCommand } from "../util/paths";
import { inDatabases } from "./databases";
import { imageEnvironment, imageName } from "./image-recipe";
import { apiOptions } from "./registration";

/**
 * Builds a service's image on this machine, and uploads it to the project admin. Pulumi deletes the one before it at the end of `up`, when
 * the service's last step has moved its servers.
 *
 * @param apis Steps after which Glance works.
 */
export function serviceImage(
  context: Context,
  entry: Service,
  parent: pulumi.Resource,
  apis: readonly pulumi.Resource[],
): pulumi.Resource {
  const { cloud } = context;
  const image = entry.image!(cloud);
  const name = imageName(image);
  // The same on every machine that makes a plan; a link to the cache on the one that builds it.
  const folder = `.cloud/${cloud.stack}/${name}`;
  const file = new command.local.Command(
    `${entry.name}-image-file`,
    {
      create: `${scriptCommand("images/provide")} ${folder}`,
      environment: imageEnvironment(image),
      addPreviousOutputInEnv: false,
    },
    { parent, customTimeouts: { create: "40m", update: "40m" } },
  );
  return new openstack.images.Image(
    inDatabases(cloud, `${entry.name}-image`),
    {
      name,
      containerFormat: "bare",
      diskFormat: "raw",
      localFilePath: `${folder}/disk.raw`,
      tags: [image.tag],
      visibility: "private",
    },
    apiOptions(parent, context, `${entry.name}-image`, [file, ...apis]),
  );
}
