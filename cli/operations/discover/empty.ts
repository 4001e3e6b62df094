import type { Role } from "../../../components/config";
import { lookAt } from "../../../components/guards/precheck/bmcs";
import { isPlaceholder } from "../../../components/guards/precheck/judge";
import { printable } from "../../../components/util/text";
import { type Hardware, type Identity, Redfish } from "../install/bmc";
import { gib } from "../install/facts";
import { namedPorts, proposedDisks } from "../install/proposal";
import { fingerprintOf } from "../trust";
import type { Draft } from "./draft";
import { proposeSize, askProviderNetworks } from "./propose";

/** A stack for servers without a system, from what their BMCs tell. */

export interface BmcAddress {
  readonly address: string;
  readonly port: number;
  readonly user: string;
}

type PinnedBmc = BmcAddress & { readonly fingerprint: string };

export type Server = Hardware & Identity & { readonly bmc: PinnedBmc };

const HTTPS_PORT = 443;
const ANSWER_SECONDS = 20;
const FIRST_ID = 11;

/**
 * The BMCs among the targets of `--discover`. Undefined if none is one.
 * @throws Error if only some are.
 */
export async function bmcsAmong(targets: readonly string[]): Promise<BmcAddress[] | undefined> {
  const found = await Promise.all(
    targets.map(async (target) => {
      const [, scheme, user = "admin", address, port = HTTPS_PORT] =
        /^(https:\/\/|redfish:\/\/)?(?:([^@:\s/]+)@)?(\w[\w.-]*)(?::(\d{1,5}))?(?:\/|\/redfish\/v1\/?)?$/i.exec(
          target,
        ) ?? [];
      if (!address || Number(port) > 65535) return undefined;
      const bmc = { address: address.toLowerCase(), port: Number(port), user };
      return scheme || (await speaksRedfish(bmc)) ? bmc : undefined;
    }),
  );
  if (found.every((each) => each === undefined)) return undefined;
  const others = targets.filter((_, i) => !found[i]);
  if (others.length > 0)
    throw new Error(
      `--discover: expected only BMCs, but ${others.join(", ")} doesn't answer by Redfish. Fix: check the address, and that Redfish is enabled there`,
    );
  return found as BmcAddress[];
}

async function speaksRedfish(bmc: BmcAddress): Promise<boolean> {
  const shown = await lookAt(bmc, 10);
  return "isRedfish" in shown && shown.isRedfish;
}

/** With the certificates that they show. They get no password. */
export function pinned(bmcs: readonly BmcAddress[]): Promise<PinnedBmc[]> {
  return ofAll(bmcs, async (bmc) => ({
    ...bmc,
    fingerprint: await fingerprintOf(bmc, ANSWER_SECONDS),
  }));
}

export function askBmcs(bmcs: readonly PinnedBmc[], password: string): Promise<Server[]> {
  return ofAll(bmcs, async (bmc) => ({ ...(await new Redfish(bmc, password).hardware()), bmc }));
}

/** @throws Error that names every BMC without an answer. */
async function ofAll<B, T>(bmcs: readonly B[], ask: (bmc: B) => Promise<T>): Promise<T[]> {
  const answers = await Promise.allSettled(bmcs.map(ask));
  const problems = answers.flatMap((each) =>
    each.status === "rejected" ? (each.reason as Error).message : [],
  );
  if (problems.length > 0) throw new Error(problems.join("\n"));
  return answers.map((each) => (each as PromiseFulfilledResult<T>).value);
}

/** Pure. */
export function proposeEmpty(draft: Draft, servers: readonly Server[]): void {
  const count = servers.length < 3 ? 1 : 3;
  const roles = servers.map((_, i): Role[] =>
    i < count ? ["controller", "compute", "network", "storage"] : ["compute"],
  );
  const { port, user } = servers[0]!.bmc;
  const isBonded = servers.every(
    ({ ports }) =>
      ports.length === 0 || ports.filter(({ hasLink }) => hasLink !== false).length > 1,
  );
  const link = isBonded ? "bond0" : "port1";

  draft.set("backend", "inventory");
  if (count < 3) draft.set("highAvailability", false, "High availability needs three controllers.");
  draft.askLike(
    "networks",
    "management: {cidr: 10.20.0.0/24, vlan: 110, gateway: 10.20.0.1}",
    "the hosts' networks (docs/networks.md)",
  );
  draft.askLike(
    "vips",
    "{internal: 10.20.0.9, public: 10.20.0.10}",
    "two free addresses, for the cloud's own services and for users",
  );
  draft.ask(
    "firewall.operators",
    null,
    "the networks that you administer from, such as [10.20.8.0/24]",
  );
  draft.set("inventory.bmc", { protocol: "redfish", user, ...(port !== HTTPS_PORT && { port }) });
  draft.ask("inventory.nameservers", null, "the hosts' name servers, such as [10.20.0.2]");
  if (isBonded)
    draft.ask(
      "inventory.interfaces",
      { bond0: { bond: ["port1", "port2"] } },
      "are these two ports of each host in a bond with LACP at the switch?",
    );
  draft.askLike(
    "inventory.nics",
    `management: {name: ${link}.110}`,
    `the interface of each network. The name ${link}.110 makes VLAN 110`,
  );
  draft.ask(
    "physicalNetworks",
    [{ name: "trunk", interface: link }],
    `does ${link} carry the VLANs for servers?`,
  );
  askProviderNetworks(draft, "trunk");
  proposeSize(draft, servers, roles);

  draft.ask(
    "hosts",
    [],
    "their names, roles and ids. A host's address on each network is the network address plus its id",
  );
  for (const [i, server] of servers.entries()) {
    const { bmc } = server;
    const name = `node${i + 1}`;
    draft.set(`hosts.${i}`, {
      name,
      id: FIRST_ID + i,
      roles: roles[i],
      bmc: {
        address: bmc.address,
        ...(bmc.port !== port && { port: bmc.port }),
        ...(bmc.user !== user && { user: bmc.user }),
        fingerprint: bmc.fingerprint,
      },
    });
    proposeParts(
      draft,
      `hosts.${i}`,
      name,
      server,
      serialOf(server, servers),
      roles[i]!.includes("storage"),
    );
  }
}

/** The first that tells it from the others. */
function serialOf(server: Server, servers: readonly Server[]): string {
  const others = servers.filter((each) => each !== server).flatMap(({ serials }) => serials);
  const serial = server.serials.find(
    (each) => !others.includes(each) && !isPlaceholder(each.toLowerCase()),
  );
  if (serial) return serial;
  throw new Error(
    `BMC ${server.bmc.address}: expected a serial number or UUID that no other server has, got ${printable(server.serials.join(", ")) || "none"}. Fix: name each BMC once`,
  );
}

function proposeParts(
  draft: Draft,
  at: string,
  name: string,
  server: Server,
  serial: string,
  isStorage: boolean,
): void {
  const { disks, memoryGiB, model, noMedia, processors } = server;
  const inspect = `Complete the networks, then run ./cloud host inspect ${name}`;
  const summary = [model, processors && `${processors} threads`, memoryGiB && `${memoryGiB} GiB`]
    .filter(Boolean)
    .join(", ");
  draft.set(`${at}.install.serial`, serial, summary || undefined);
  if (noMedia) draft.open.push([`the BMC of ${name}`, noMedia]);
  const proposed = proposedDisks(disks, isStorage);
  const list = disks
    .map(({ bytes, label, path }) => `\n${path ?? "without a known path"}: ${gib(bytes)} ${label}`)
    .join("");
  if (proposed)
    draft.ask(
      `${at}.install.disks`,
      proposed.system,
      `the installer erases these for Debian${list}`,
    );
  else
    draft.ask(
      `${at}.install.disks`,
      [],
      `its BMC tells too little of the disks. ${inspect}${list}`,
    );
  if (isStorage && proposed?.ceph.length)
    draft.ask(`${at}.disks`, proposed.ceph, "Ceph takes these whole");
  else if (isStorage)
    draft.ask(`${at}.disks`, [], "without a disk, Ceph would use a file. That is only for a trial");
  for (const [port, { hasLink, label, mac, megabits }] of namedPorts(server)) {
    const link =
      hasLink === null
        ? ""
        : hasLink
          ? `, link${megabits ? ` at ${megabits} Mbit/s` : ""}`
          : ", no link";
    draft.set(`${at}.interfaces.${port}`, { mac }, `${label}${link}`);
  }
  if (server.ports.length === 0)
    draft.ask(`${at}.interfaces`, {}, `its BMC lists no port. ${inspect}`);
}
