import * as path from "node:path";
import { Guests, keyFolder } from "../../components/access/guests";
import { OpenStack } from "../../components/access/openstack";
import type { Cloud } from "../../components/config";
import { DEBIAN_IMAGE, DEBIAN_NEEDS, TEST_IMAGE } from "../../components/config/images";
import { forThisStack } from "../outcome";
import type { Stack } from "../project/open";
import { announce } from "../terminal";

interface Options {
  readonly delete?: boolean;
  readonly flavor: string;
  readonly image?: string;
  readonly user?: string;
}

/** The servers of this command, with their network and key. */
export function launchedServers(api: OpenStack, stack: Stack): Guests {
  return new Guests(api, "launched", keyFolder(stack.name));
}

export async function run(stack: Stack, options: Options, name: string): Promise<void> {
  const cloud = stack.cloud();
  announce(cloud);
  const servers = launchedServers(await OpenStack.admin(stack.outputs()), stack);
  if (options.delete) {
    await servers.remove(name);
    console.log(`${name} is deleted`);
    return;
  }
  if (await servers.find(name))
    throw new Error(`there is a server ${name} already. Fix: choose another name`);
  const image = options.image ?? usualImage(cloud, options.flavor);
  await servers.useImage(image);
  servers.user = options.user ?? servers.user;
  if (image === TEST_IMAGE && options.image === undefined)
    console.error(
      `warning: the image test runs in memory, so ${name} loses its files at a reboot. Fix: ${cloud.content.debianImage ? "choose a larger flavor" : "set content.debianImage"}, or add --image`,
    );
  await servers.prepare();
  const server = await servers.bootNamed(name, options.flavor);
  console.log(`${name} boots at ${server.floating}`);
  await servers.reached(server).catch((error: unknown) => {
    throw new Error(
      `${(error as Error).message}. The server stays. Fix: see \`openstack console log show ${server.id}\`. To delete it: ./cloud launch ${name} --delete`,
      { cause: error },
    );
  });
  const key = path.relative(process.cwd(), path.join(keyFolder(stack.name), "key"));
  console.log(`log in  ssh -i ${key} ${servers.user}@${server.floating}`);
  console.log(forThisStack(`delete  ./cloud launch ${name} --delete -s ${stack.name}`));
}

/** Debian, if the cloud has it and the flavor is large enough. */
function usualImage({ content }: Cloud, flavor: string): string {
  const isSmall = content.flavors.some(
    ({ diskGiB, name, ramMiB }) =>
      name === flavor &&
      ((diskGiB || Infinity) < DEBIAN_NEEDS.minDiskGb || ramMiB < DEBIAN_NEEDS.minRamMb),
  );
  return content.debianImage && !isSmall ? DEBIAN_IMAGE : TEST_IMAGE;
}
