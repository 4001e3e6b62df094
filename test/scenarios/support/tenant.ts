import test from "ava";
import { type Guest, Guests, keyFolder } from "../../../components/access/guests";
import { hostOf, liveMigrate } from "../../sites/support/site";
import { tenant } from "../../support/kept";
import { printed } from "../../support/lab";
import { Member } from "../../support/member";
import { CONTROLLERS, site } from "./lab";

/** A project's member with two servers, for the scenarios of tenants. */

export function shared<T>(make: () => Promise<T>): () => Promise<T> {
  let made: Promise<T> | undefined;
  return () => (made ??= make());
}

export const member = shared(() => Member.create(site));
export const stranger = shared(() => Member.create(site));

let prepared: Guests | undefined;

export const guests = shared(async () => {
  prepared = new Guests((await member()).api, "my", keyFolder(site.stack));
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
  site.on(CONTROLLERS[0]!, command, input);

/** The id of a member's image that has no data yet. */
export async function newImage(name: string): Promise<string> {
  const { api } = await member();
  const image = { name, container_format: "bare", disk_format: "raw" };
  return String((await api.ask("POST", "image", "/v2/images", image)).id);
}

/** Where Ceph has the test image's data. */
export async function testImageLocation(): Promise<string> {
  const image = await (await member()).api.offered("image", "/v2/images", "images", "test");
  return `rbd://${await onHost("ceph fsid")}/images/${image!.id}/snap`;
}

/** Runs a command on a server's host. */
export const beside = async (server: { id: string }, command: string): Promise<string> =>
  site.on(await hostOf(await site.admin(), server), command);

/** Whether an administrator's live migration took it to another host. */
export async function moves(server: Guest): Promise<boolean> {
  const admin = await site.admin();
  const host = await hostOf(admin, server);
  const other = CONTROLLERS.find((each) => each !== host)!;
  await liveMigrate(admin, new Guests(admin, "any", keyFolder(site.stack)), server, other);
  return (await hostOf(admin, server)) === other;
}

interface Launched extends Guest {
  readonly ssh: (command: string) => Promise<string>;
  /** It answers again. */
  readonly back: () => Promise<void>;
}

/** The server of `./cloud launch web`. */
export async function launch(): Promise<Launched> {
  const floating = /^log in +ssh .*@(\S+)/m.exec(await printed("launch web"))![1]!;
  const all = await tenant(site);
  const web = { ...(await all.find("web"))!, floating };
  return {
    ...web,
    ssh: (command) => all.ssh(floating, command, 120),
    back: () => all.isActive(web.id).then(() => all.reached(web)),
  };
}

test.after.always(async () => {
  if (!prepared) return;
  const { api } = await member();
  await api.removeAll("compute", "/servers", "servers", () => true);
});
