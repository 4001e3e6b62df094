import { randomUUID } from "node:crypto";
import { printable } from "../../../../components/util/text";
import { BlockHost, type OpenDisk, serve } from "../../../operations/blocks/host";
import type { Disk, Image, Login, Server } from "../../plan";
import { GIB, type Say } from "../../tools";
import { planOf } from "../machine";
import type { RemoteSource } from "../remote";
import { machineOf } from "./describe";
import { holdOf, obstacleOf, shutDown } from "./power";
import { isElsewhere, stateOf, type VmState, whyNotOff } from "./qm";
import { commandOn, runOn } from "./ssh";
import { rbdImageOf, Storage } from "./storage";

/** A Proxmox host as the source of an import. */

interface Place {
  readonly vm: string;
  readonly volume: string;
}

const placeOf = ({ from }: Disk | Image): Place => from as Place;
const ownDisks = ({ disks }: Server): Disk[] => disks.filter(({ from }) => "volume" in from);
const PLAN_AGAIN = "Fix: write the plan again";

export function proxmoxRemote(login: Login, say: Say): RemoteSource {
  const run = runOn(login);
  let connection: Promise<BlockHost> | undefined;
  const host = (): Promise<BlockHost> =>
    (connection ??= BlockHost.connect(login.host, commandOn(login, serve())));
  const open = new Map<string, OpenDisk>();

  function refuse({ name }: { readonly name: string }, what: string): never {
    throw new Error(printable(`${name}: ${what}`));
  }

  async function look(item: Disk | Image | Server, vm: string): Promise<VmState> {
    try {
      return await stateOf(run, vm);
    } catch (error) {
      if (!isElsewhere(error)) throw error;
      refuse(
        item,
        `${login.host} no longer has VM ${vm}. Fix: if it is on another node, set source.host to that node`,
      );
    }
  }

  /** @returns its volumes that the plan lacks. @throws Error if it is no longer the planned VM. */
  async function compare(server: Server, vm: string): Promise<string[]> {
    const machine = await machineOf(run, new Storage(run), vm);
    if (machine.id !== server.id) refuse(server, `VM ${vm} is another VM now. ${PLAN_AGAIN}`);
    const { projects } = planOf({ kind: "files" }, [machine], { project: "any" });
    const blocker = projects![0]!.servers![0]!.blockers![0];
    if (blocker) refuse(server, blocker);
    const now = new Map(machine.disks.map(({ bytes, from }) => [(from as Place).volume, bytes]));
    for (const disk of ownDisks(server)) {
      const { volume } = placeOf(disk);
      const bytes = now.get(volume);
      if (!bytes) refuse(server, `VM ${vm} no longer has the disk ${volume}. ${PLAN_AGAIN}`);
      if (bytes !== (disk.sourceBytes ?? bytes) || bytes > disk.sizeGiB * GIB)
        refuse(
          server,
          `${volume} has ${bytes} bytes, which the plan doesn't expect. ${PLAN_AGAIN}`,
        );
      now.delete(volume);
    }
    return [...now.keys()];
  }

  async function ready(server: Server, vm: string): Promise<VmState> {
    const state = await look(server, vm);
    const obstacle = obstacleOf(vm, state);
    if (obstacle) refuse(server, obstacle);
    return state;
  }

  const vmsOf = (server: Server): string[] => [
    ...new Set(ownDisks(server).map((disk) => placeOf(disk).vm)),
  ];

  async function opened(item: Disk | Image): Promise<OpenDisk> {
    const [storage, { volume }] = [new Storage(run), placeOf(item)];
    const { format } = await storage.describe(volume, item.name);
    await storage.activate(volume);
    const path = await storage.path(volume);
    const there = await host();
    return format === "raw" && path.startsWith("/") ? there.file(path) : there.qemu(path, format);
  }

  const live: NonNullable<RemoteSource["live"]> = async (disk) => {
    const image = rbdImageOf(await new Storage(run).path(placeOf(disk).volume));
    return image && (await host()).rbd(image);
  };

  async function tryToRead(disk: Disk): Promise<void> {
    try {
      if (await live(disk)) return;
      const trial = await opened(disk);
      await trial.read([[0, 512]]);
      await trial.close();
    } catch (error) {
      const { message } = error as Error;
      const fix = `. Fix: check that the host has python3, and can read ${placeOf(disk).volume}`;
      refuse(disk, message.includes("Fix:") ? message : message + fix);
    }
  }

  async function release({ id }: Disk | Image): Promise<void> {
    await open.get(id)?.close();
    open.delete(id);
  }

  return {
    async check(servers, others) {
      const loose = others.find(({ from }) => "volume" in from);
      if (loose) refuse(loose, `a disk moves from Proxmox only with its VM. ${PLAN_AGAIN}`);
      for (const server of servers) {
        for (const vm of vmsOf(server)) {
          await ready(server, vm);
          for (const volume of await compare(server, vm))
            say(printable(`${server.name}: the plan lacks its disk ${volume}, which stays behind`));
        }
        for (const disk of ownDisks(server)) await tryToRead(disk);
      }
    },
    async stop(server, tell) {
      for (const vm of vmsOf(server)) {
        const state = await ready(server, vm);
        if (holdOf(state) && !whyNotOff(vm, state)) continue;
        await compare(server, vm);
        await shutDown(run, vm, state, (line) => {
          tell(`${server.name}: ${line}`);
        });
        // A shutdown applies the changes that were pending.
        await compare(server, vm);
      }
    },
    async version(item) {
      const { vm } = placeOf(item);
      const state = await look(item, vm);
      const hold = holdOf(state);
      // Without the lock, it may have run at any time.
      if (!hold) return randomUUID();
      const obstacle = whyNotOff(vm, state);
      if (obstacle) refuse(item, obstacle);
      return hold;
    },
    live,
    async blocks(disk) {
      await release(disk);
      open.set(disk.id, await opened(disk));
      return open.get(disk.id)!;
    },
    release,
    async close() {
      const closing = connection;
      connection = undefined;
      open.clear();
      // A failed login was reported when it failed.
      await (await closing?.catch(() => undefined))?.close();
    },
  };
}
