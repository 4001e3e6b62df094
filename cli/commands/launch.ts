import * as fs from "node:fs";
import * as path from "node:path";
import { Guests } from "../../components/access/guests";
import { OpenStack } from "../../components/access/openstack";
import { stackCloud } from "../project/stack";
import { announce } from "../terminal";
import { cloudFolder } from "../../components/core/paths";
import { stackOutputs } from "../project/state";

interface Options {
  readonly delete?: boolean;
  readonly flavor: string;
}

export async function run(stack: string, options: Options, name: string): Promise<void> {
  announce(stackCloud(stack));
  const api = await OpenStack.admin(stackOutputs(stack));
  const folder = path.join(cloudFolder(stack), "servers");
  fs.mkdirSync(folder, { recursive: true, mode: 0o700 });
  const servers = new Guests(api, "launched", folder);
  if (options.delete) {
    await servers.remove(name);
    console.log(`${name} is deleted`);
    return;
  }
  if (await servers.find(name))
    throw new Error(`there is a server ${name} already. Fix: choose another name`);
  await servers.prepare();
  const server = await servers.bootNamed(name, options.flavor);
  console.log(`${name} boots at ${server.floating}`);
  await servers.reached(server);
  const key = path.relative(process.cwd(), path.join(folder, "key"));
  console.log(`log in  ssh -i ${key} debian@${server.floating}`);
  console.log(`delete  ./cloud launch ${name} --delete -s ${stack}`);
}
