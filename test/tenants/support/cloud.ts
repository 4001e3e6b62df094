import * as fs from "node:fs";
import * as path from "node:path";
import test from "ava";
import { type Guest, Guests } from "../../../components/access/guests";
import { eventually } from "../../../components/access/openstack";
import { cloudFolder } from "../../../components/core/paths";
import { Site } from "../../sites/support/site";
import { Member } from "./member";

/** The suite's lab, and what its tests share. */

export const HOST = "one";
export const MACHINE = "10.93.0.1";

export const site = new Site("tenanttest", {
  highAvailability: false,
  networks: {
    management: { cidr: "10.93.0.0/24" },
    external: { cidr: "10.93.3.0/24", gateway: "10.93.3.1" },
  },
  vips: { internal: "10.93.0.10", public: "10.93.3.10" },
  hosts: [{ name: HOST, id: 11, roles: ["controller", "compute", "network", "storage"] }],
  services: ["barbican", "heat"],
});

function shared<T>(make: () => Promise<T>): () => Promise<T> {
  let made: Promise<T> | undefined;
  return () => (made ??= make());
}

export const member = shared(() => Member.create(site));
export const stranger = shared(() => Member.create(site));

let prepared: Guests | undefined;

export const guests = shared(async () => {
  const folder = path.join(cloudFolder(site.stack), "servers");
  fs.mkdirSync(folder, { recursive: true });
  prepared = new Guests((await member()).api, "my", folder);
  await prepared.prepare();
  return prepared;
});

/** my-a and my-b, in one network. */
export const servers = shared(async () => {
  const all = await guests();
  const both = await Promise.all([all.boot("a"), all.boot("b")]);
  for (const each of both) await all.reached(each);
  return both;
});

export const inServer = async ({ floating }: Guest, command: string): Promise<string> =>
  (await (await guests()).ssh(floating, command, 120)).trim();

export const onHost = (command: string, input = ""): Promise<string> =>
  site.on(HOST, command, input);

export const until = (
  what: string,
  holds: () => Promise<boolean>,
  seconds = 90,
): Promise<boolean> => eventually(what, seconds, async () => (await holds()) || undefined);

test.after.always(async () => {
  try {
    // A lab that is kept would run them for ever.
    if (prepared)
      await (await member()).api.removeAll("compute", "/servers", "servers", () => true);
  } finally {
    await site.dispose();
  }
});
