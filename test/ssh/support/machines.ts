import { type ChildProcess, execFileSync, spawn, spawnSync } from "node:child_process";
import { once } from "node:events";
import * as path from "node:path";
import type { Connection } from "../../../components/access/probe";
import { sshKeyPair } from "../../../components/secrets";
import { SEED } from "../../fixtures/config/fixtures";
import { sshd } from "./sshd";

export const keyOf = (name: string): ReturnType<typeof sshKeyPair> =>
  sshKeyPair({ seed: SEED, stack: "machines", name, version: 1 });

/**
 * SSH servers that can hang and lose power, on a network of the test's own. Each has its own processes, network and /usr/local, so the
 * program installs the real runner there, and that runs real scripts.
 */
export class Machines {
  private readonly names: string[] = [];
  private readonly running = new Map<string, ChildProcess>();
  private readonly frozen = new Map<string, string[]>();
  private cables = 0;

  private constructor(
    private readonly folder: string,
    private readonly holder: ChildProcess,
  ) {}

  static async open(folder: string): Promise<Machines> {
    const network = `ip link set lo up; ip link add switch type bridge; ip address add 10.99.0.1/24 dev switch; ip link set switch up`;
    const holder = start(["unshare", "--net", "sh", "-ec", `${network}; ${READY}; exec sleep inf`]);
    await said(holder, "ready");
    return new Machines(folder, holder);
  }

  /** Before a program that is to reach them. */
  get enter(): string[] {
    return inNetworkOf(this.holder);
  }

  connection(name: string, bastion?: string): Connection {
    return {
      host: this.address(name),
      privateKey: keyOf("deployer").privateKey,
      hostKey: keyOf(name).publicKey,
      ...(bastion && { proxy: this.connection(bastion) }),
    };
  }

  address(name: string): string {
    if (!this.names.includes(name)) this.names.push(name);
    return `10.99.0.${10 + this.names.indexOf(name)}`;
  }

  /** Its disk outlives a power cut. @param options More lines for sshd. */
  async powerOn(name: string, options = ""): Promise<void> {
    const disk = path.join(this.folder, name);
    const [address, cable] = [this.address(name), `cable${++this.cables}`];
    const own = ["ETC", "LOG", "STATE"].map((each) => `OPENSTACK_HA_${each}=${disk}/${each}`);
    const server = sshd(disk, {
      listen: "0.0.0.0:22",
      hostKey: keyOf(name).privateKey,
      authorized: keyOf("deployer").publicKey,
      environment: own.join(" "),
      options,
    });
    const boot = `mount -t tmpfs tmpfs /run; mkdir /run/sshd
for each in lib sbin; do mkdir -p ${disk}/$each; mount --bind ${disk}/$each /usr/local/$each; done
${READY}; read -r plugged
ip link set lo up; ip address add ${address}/24 dev eth0; ip link set eth0 up
"$@" & wait`;
    const apart = ["unshare", "--net", "--mount-proc", "--pid", "--fork", "--kill-child"];
    const machine = start([...apart, "sh", "-ec", boot, "sh", ...server]);
    this.running.set(name, machine);
    await said(machine, "ready");
    const peer = `eth0 address 02:00:00:00:00:${address.split(".")[3]!} netns ${machine.pid!}`;
    inside(this.holder, `ip link add ${cable} up master switch type veth peer name ${peer}`);
    machine.stdin!.end("\n");
    await said(machine, "Server listening");
  }

  /** No peer hears of it. */
  async powerOff(name: string): Promise<void> {
    const machine = this.running.get(name)!;
    this.running.delete(name);
    inside(machine, "ip link delete eth0");
    machine.kill("SIGKILL");
    await once(machine, "close");
  }

  /** Its kernel still answers, and accepts connections. */
  freeze(name: string): void {
    // Parents first, so that none starts another meanwhile. A child may have ended by itself.
    const stop = (pid: string): string[] => {
      spawnSync("kill", ["-STOP", pid]);
      return [pid, ...childrenOf(pid).flatMap(stop)];
    };
    // unshare would stop together with its own child.
    const [first] = childrenOf(String(this.running.get(name)!.pid));
    this.frozen.set(name, childrenOf(first!).flatMap(stop));
  }

  thaw(name: string): void {
    spawnSync("kill", ["-CONT", ...this.frozen.get(name)!]);
  }

  /** Its open SSH connections. */
  connections(name: string): number {
    const list = inside(this.running.get(name)!, "ss -Htn state established sport = :22");
    return list.split("\n").length - 1;
  }

  /** Whether it has a process of this name. */
  runs(name: string, program: string): boolean {
    const own = `--target=${this.running.get(name)!.pid!}`;
    const names = spawnSync("nsenter", [own, "--mount", "sh", "-c", "cat /proc/[0-9]*/comm"]);
    return names.stdout.toString().split("\n").includes(program);
  }

  close(): void {
    for (const child of [...this.running.values(), this.holder]) child.kill("SIGKILL");
  }
}

const READY = "echo ready >&2";

function childrenOf(pid: string): string[] {
  return spawnSync("ps", ["-o", "pid=", "--ppid", pid]).stdout.toString().match(/\d+/g) ?? [];
}

const inNetworkOf = ({ pid }: ChildProcess): string[] => ["nsenter", `-t${pid!}`, "--net", "--"];

function inside(child: ChildProcess, command: string): string {
  const [program, ...args] = inNetworkOf(child);
  return execFileSync(program!, [...args, "sh", "-ec", command], { encoding: "utf8" });
}

/** It ends with the test. */
function start(command: readonly string[]): ChildProcess {
  return spawn("setpriv", ["--pdeathsig", "KILL", ...command], {
    stdio: ["pipe", "ignore", "pipe"],
  });
}

function said(child: ChildProcess, words: string): Promise<void> {
  let text = "";
  return new Promise((resolve, reject) => {
    child.stderr!.on("data", (data: Buffer) => {
      if ((text += data.toString()).includes(words)) resolve();
    });
    child.once("close", () => {
      reject(new Error(`expected "${words}", got: ${text}`));
    });
  });
}
