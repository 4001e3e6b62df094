import { execFileSync } from "node:child_process";
import * as fs from "node:fs";
import { scriptPath } from "../../../components/util/paths";

/** What a lab could leave behind on the machine: everything that `destroy` has to take away. */
export type Residue = Readonly<Record<string, readonly string[]>>;

const STATE = "/var/lib/openstack-ha";

/** The state that `destroy` has to restore. It removes the labs' folder when that is empty, even if it was there before. */
export function initialState(lab: string): Residue {
  // A killed test leaves its lab, with the secrets of a seed that is lost.
  run(scriptPath("lab/lab"), "destroy", lab);
  if (fs.existsSync(STATE) && fs.readdirSync(STATE).length === 0) fs.rmdirSync(STATE);
  return machineState(lab);
}

/** @param lab Name of the lab: its processes are in a cgroup of that name, or name it. */
export function machineState(lab: string): Residue {
  return {
    processes: processesOf(lab),
    mounts: fs
      .readFileSync("/proc/self/mountinfo", "utf8")
      .split("\n")
      .map((line) => line.split(" ").slice(4, 5).join(""))
      .filter(Boolean)
      .sort(),
    namespaces: fs.existsSync("/run/netns") ? fs.readdirSync("/run/netns").sort() : [],
    addresses: run("ip", "-brief", "address"),
    links: run("ip", "-brief", "link").map((line) => line.split(/\s+/)[0] ?? ""),
    nftables: fs.existsSync("/usr/sbin/nft") ? run("/usr/sbin/nft", "list", "ruleset") : [],
    cgroups: run("find", "/sys/fs/cgroup", "-type", "d", "-name", "osha*"),
    files: [STATE, "/run/openstack-ha", "/etc/openstack-ha"].filter((path) => fs.existsSync(path)),
  };
}

/**
 * Notes every command line that it sees on this machine, which is also the parent of all processes in lab hosts: what
 * `ps` shows on any of them. What lives for less than the interval can be missed.
 */
export class CommandLines {
  readonly seen = new Set<string>();
  rounds = 0;
  /** The round in which each process was first seen. */
  private born = new Map<string, number>();
  private readonly timer = setInterval(() => {
    const round = ++this.rounds;
    const look = (folder: string): [string, number] => {
      const born = this.born.get(folder) ?? round;
      // To read a lab's thousand processes each time would slow it. An old one rarely becomes another program.
      if (round - born < 10 || round % 50 === 0) this.seen.add(commandLineOf(folder));
      return [folder, born];
    };
    this.born = new Map(eachProcess(look));
  }, 150);

  stop(): void {
    clearInterval(this.timer);
  }
}

/** What is asked of each process of this machine, of those that live to answer. */
function eachProcess<T>(ask: (folder: string) => T): T[] {
  return fs
    .readdirSync("/proc")
    .filter((pid) => /^[0-9]+$/.test(pid))
    .flatMap((pid) => {
      try {
        return [ask(`/proc/${pid}`)];
      } catch {
        // It ended meanwhile.
        return [];
      }
    });
}

function commandLineOf(folder: string): string {
  return fs.readFileSync(`${folder}/cmdline`, "utf8").replaceAll("\0", " ");
}

function processesOf(lab: string): string[] {
  return eachProcess((folder) => {
    const commandLine = commandLineOf(folder);
    const cgroups = fs.readFileSync(`${folder}/cgroup`, "utf8");
    // Dead, and waiting for the machine's init to notice: nothing that runs.
    const dead = /^State:\s+Z/m.test(fs.readFileSync(`${folder}/status`, "utf8"));
    const ours = commandLine.includes(lab) || cgroups.includes(`/osha-${lab}/`);
    return ours && !dead ? [commandLine] : [];
  })
    .flat()
    .sort();
}

function run(command: string, ...args: string[]): string[] {
  return execFileSync(command, args, { encoding: "utf8" })
    .split("\n")
    .map((line) => line.trim())
    .filter(Boolean)
    .sort();
}
