import { spawn } from "node:child_process";
import { once } from "node:events";
import { text } from "node:stream/consumers";
import { eventually } from "../../../../components/access/openstack";
import { scriptPath } from "../../../../components/util/paths";
import { askSecret } from "../../../terminal";
import type { Disk, Image, Plan, Server } from "../plan";
import { lastWords, need, output } from "../tools";
import type { Machine } from "./machine";
import { type RemoteSource, SHUTDOWN_SECONDS } from "./remote";

/** vCenter or ESXi, through scripts/import/vsphere.py. */

type Origin = Extract<Plan["source"], { kind: "vsphere" }>;

interface Described extends Omit<Machine, "disks" | "hasVirtio"> {
  readonly disks: readonly { readonly path: string; readonly bytes: number }[];
  readonly power: "poweredOff" | "poweredOn" | "suspended";
  readonly hasTools: boolean;
}

const PROGRAM = scriptPath("import/vsphere");
/** Chosen, for the list of a few thousand VMs. */
const SECONDS = 1800;

class VSphere {
  private constructor(private readonly login: Origin & { readonly password: string }) {}

  static async open(origin: Origin): Promise<VSphere> {
    need("python3");
    const password =
      process.env.VSPHERE_PASSWORD ??
      (await askSecret(`Password of ${origin.user} at ${origin.host}:`));
    return new VSphere({ ...origin, password });
  }

  ask(request: object): Promise<string> {
    return output(this.login.host, [PROGRAM], SECONDS, {
      input: JSON.stringify({ ...this.login, ...request }),
    });
  }

  async describe(which: { vm: string } | { pattern: string }): Promise<Described[]> {
    return JSON.parse(await this.ask({ action: "describe", ...which })) as Described[];
  }

  async *read(request: object): AsyncGenerator<Buffer> {
    const child = spawn(PROGRAM);
    child.stdin.end(JSON.stringify({ ...this.login, action: "read", ...request }));
    const [complaints, ended] = [text(child.stderr), once(child, "close")];
    yield* child.stdout;
    if ((await ended)[0] !== 0)
      throw new Error(`${this.login.host}: ${lastWords(await complaints)}`);
  }
}

/** `vsphere://USER@HOST[/VM]`. */
export function parseVSphere(
  source: string,
  thumbprint: string | undefined,
): { origin: Origin; pattern: string } {
  const [, user, host, pattern = ""] =
    /^vsphere:\/\/([^/:]+)@([^/@]+)(?:\/(.*))?$/.exec(source) ?? [];
  if (!user || !host)
    throw new Error(
      "expected vsphere://USER@HOST, without a password. Fix: correct it, and put the password into VSPHERE_PASSWORD",
    );
  return {
    origin: { kind: "vsphere", host, user: user.replaceAll("%40", "@"), thumbprint },
    pattern: pattern || "*",
  };
}

function obstacles({ blockers, hasTools, power }: Described): string[] {
  return [
    ...blockers,
    ...(power === "suspended" ? ["it is suspended. Fix: start it, or shut it down"] : []),
    ...(power === "poweredOn" && !hasTools
      ? ["it runs without VMware Tools. Fix: shut it down yourself"]
      : []),
  ];
}

export async function fromVSphere(origin: Origin, pattern: string): Promise<Machine[]> {
  const all = await (await VSphere.open(origin)).describe({ pattern });
  if (all.length === 0)
    throw new Error(
      `${origin.host} has no VM that matches ${pattern}. Fix: check the name, and the user's privileges`,
    );
  return all
    .map((each) => ({
      ...each,
      hasVirtio: false,
      running: each.power !== "poweredOff",
      disks: each.disks.map(({ bytes, path }) => ({ bytes, from: { vm: each.id, path } })),
      // They can wait until the day of the move.
      notes: obstacles(each).slice(each.blockers.length),
    }))
    .sort((a, b) => a.name.localeCompare(b.name));
}

export async function vSphereRemote(origin: Origin): Promise<RemoteSource> {
  const vSphere = await VSphere.open(origin);
  const look = async (vm: string): Promise<Described> => (await vSphere.describe({ vm }))[0]!;
  const placeOf = ({ from }: Disk | Image): { vm: string; path: string } =>
    from as { vm: string; path: string };

  /** After a snapshot, such as that of a backup, the planned file has old data. */
  async function ready({ disks, id, name }: Server): Promise<Described> {
    const now = await look(id);
    const lost = disks.find(
      (disk) => "vm" in disk.from && now.disks.every(({ path }) => path !== placeOf(disk).path),
    );
    const obstacle =
      obstacles(now)[0] ??
      (lost && `it no longer has the disk ${placeOf(lost).path}. Fix: write the plan again`);
    if (obstacle) throw new Error(`${name}: ${obstacle}`);
    return now;
  }

  return {
    async check(servers) {
      for (const server of servers) await ready(server);
    },
    async stop(server, say) {
      if ((await ready(server)).power === "poweredOff") return;
      say(`${server.name}: shutting down at ${origin.host}`);
      await vSphere.ask({ action: "shutdown", vm: server.id });
      await eventually(
        `${server.name} off`,
        SHUTDOWN_SECONDS,
        async () => (await look(server.id)).power === "poweredOff" || undefined,
        3000,
      );
      await ready(server);
    },
    version: (item) => vSphere.ask({ action: "modified", ...placeOf(item) }),
    async offer(item) {
      const place = placeOf(item);
      const { bytes } = (await look(place.vm)).disks.find(({ path }) => path === place.path)!;
      return {
        format: "raw",
        bytes,
        read: (offset) =>
          Promise.resolve({ start: offset, data: vSphere.read({ ...place, offset }) }),
      };
    },
    release: () => Promise.resolve(),
  };
}
