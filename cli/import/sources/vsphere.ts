import { spawn } from "node:child_process";
import { once } from "node:events";
import { text } from "node:stream/consumers";
import { eventually, Final } from "../../../components/access/openstack";
import { scriptPath } from "../../../components/util/paths";
import { askSecret } from "../../terminal";
import type { Disk, Image, Plan, Server } from "../plan";
import { lastWords, need, output } from "../tools";
import type { RemoteSource } from "./remote";
import { verdicts } from "./rules/facts";
import type { Machine } from "./rules/model";
import { machineOf, type Vm } from "./vmware/vm";

/** vCenter or ESXi, through scripts/import/vsphere.py. */

type Origin = Extract<Plan["source"], { kind: "vsphere" }>;

const PROGRAM = scriptPath("import/vsphere");
/** Chosen, for the list of a few thousand VMs. */
const SECONDS = 1800;
/** Chosen. Windows can install updates for hours while it shuts down, and a failed import leaves it off for longer. */
const SHUTDOWN_SECONDS = 6 * 3600;
const REMINDER_MS = 300_000;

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

  async describe(which: { vm: string } | { pattern: string }): Promise<Vm[]> {
    return JSON.parse(await this.ask({ action: "describe", ...which })) as Vm[];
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

/** It can wait until the day of the move. */
const needsHelp = ({ hasTools, power }: Vm): string[] =>
  power === "poweredOn" && !hasTools
    ? ["it runs without VMware Tools. Fix: shut it down yourself, or wait if it is shutting down"]
    : [];

export async function fromVSphere(origin: Origin, pattern: string): Promise<Machine[]> {
  const all = await (await VSphere.open(origin)).describe({ pattern });
  if (all.length === 0)
    throw new Error(
      `${origin.host} has no VM that matches ${pattern}. Fix: check the name, and the user's privileges`,
    );
  return all
    .map((each) => ({ ...machineOf(each), notes: needsHelp(each) }))
    .sort((a, b) => a.name.localeCompare(b.name));
}

const placeOf = ({ from }: Pick<Disk | Image, "from">): { vm: string; path: string } =>
  from as { vm: string; path: string };

/** After a snapshot, such as that of a backup, the planned file has old data. */
function changesSince({ disks }: Server, now: Machine): string[] {
  return disks
    .filter(({ from }) => "vm" in from)
    .flatMap((disk) => {
      const { path } = placeOf(disk);
      const bytes = now.disks.find((each) => placeOf(each).path === path)?.bytes;
      if (bytes === undefined) return `it no longer has the disk ${path}`;
      const expected = disk.sourceBytes ?? bytes;
      return bytes === expected ? [] : `expected ${expected} bytes in ${path}, got ${bytes}`;
    })
    .map((what) => `${what}. Fix: write the plan again`);
}

export async function vSphereRemote(origin: Origin): Promise<RemoteSource> {
  const vSphere = await VSphere.open(origin);
  const look = async (vm: string): Promise<Vm> => (await vSphere.describe({ vm }))[0]!;
  /** When each VM's disks had last changed, as first seen. */
  const seen = new Map<string, string>();

  async function ready(server: Server): Promise<Vm> {
    const vm = await look(server.id);
    const now = machineOf(vm);
    const planned = server.disks.map((each) => placeOf(each).path);
    const [obstacle] = [
      ...verdicts(now.facts).blockers,
      ...needsHelp(vm),
      ...changesSince(server, now),
      ...now.disks
        .map((each) => placeOf(each).path)
        .filter((path) => !planned.includes(path))
        .map(
          (path) =>
            `the plan lacks its disk ${path}. Fix: write the plan again, or detach the disk to leave it behind`,
        ),
    ];
    if (obstacle) throw new Error(`${server.name}: ${obstacle}`);
    return vm;
  }

  return {
    async check(servers) {
      for (const server of servers) await ready(server);
    },
    async stop(server, say) {
      const { id, name } = server;
      if ((await ready(server)).power === "poweredOff") return;
      say(`${name}: shutting down at ${origin.host}`);
      await vSphere.ask({ action: "shutdown", vm: id });
      let said = Date.now();
      async function isOff(): Promise<true> {
        const { power } = await look(id);
        if (power === "poweredOff") return true;
        if (power === "suspended")
          throw new Final(`${name}: it was suspended. Fix: resume it, and run the command again`);
        if (Date.now() - said > REMINDER_MS) {
          said = Date.now();
          say(`${name}: still shutting down. Its console in vSphere shows why`);
        }
        throw new Error("it still runs. Fix: shut it down yourself, and run the command again");
      }
      await eventually(`${name} off`, SHUTDOWN_SECONDS, isOff, 3000);
      await ready(server);
    },
    async version(item) {
      const { path, vm } = placeOf(item);
      const all = await vSphere.ask({ action: "modified", vm });
      // Otherwise, a start between two downloads would give its disks from different times.
      if (!seen.has(vm)) seen.set(vm, all);
      if (seen.get(vm) !== all)
        throw new Error(
          `${item.name}: its VM has changed since the copy began. Fix: leave it off, and run the command again`,
        );
      return `${(JSON.parse(all) as Record<string, string>)[path]!}\n`;
    },
    async offer(item) {
      const place = placeOf(item);
      const { disks } = machineOf(await look(place.vm));
      const { bytes } = disks.find((each) => placeOf(each).path === place.path)!;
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
