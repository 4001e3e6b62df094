import { type ChildProcess, execFileSync, spawn } from "node:child_process";
import { once } from "node:events";
import * as fs from "node:fs";
import * as os from "node:os";
import * as path from "node:path";
import { RUNNER } from "../../../components/core/document";
import { runnerScript } from "../../../components/hosts/runner";
import { output } from "../../lab/support/tiny-lab";
import { imageLayers } from "../../unit/support/image";
import { inspect, type Planned } from "../../unit/support/plan";

const PATH = "PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin";
/** Small daemons, which don't measure their disks. */
const TUNING =
  "osd_op_queue = wpq\nosd_max_backfills = 8\nosd_recovery_sleep_hdd = 0\nosd_pool_default_pg_autoscale_mode = off\n";

/** Ceph's real daemons on loop devices, deployed by a plan's steps. The hosts share a network namespace that leads nowhere. */
export class Cluster {
  private readonly folder = fs.mkdtempSync(path.join(os.tmpdir(), "openstack-ha-ceph-"));
  private readonly hosts = new Map<string, ChildProcess>();
  private readonly disks = new Map<string, string>();

  private constructor(private readonly network: ChildProcess) {}

  static async open(addresses: readonly string[]): Promise<Cluster> {
    const script = `ip link set lo up; ip link add sto0 up type bridge
      for each; do ip address add $each/24 dev sto0; done; echo ready; exec cat`;
    return new Cluster(await holder("unshare", "--net", "sh", "-ec", script, "sh", ...addresses));
  }

  /** A host with a new system disk. @param disks Names of disks, which are empty at first, by their paths. */
  async install(host: string, disks: Readonly<Record<string, string>>): Promise<void> {
    await this.lose(host);
    const layers = imageLayers("controller-network-storage")!.join(":");
    const enter = `--target ${this.network.pid!} --net unshare --mount --pid --uts --kill-child`;
    const script = path.join(__dirname, "host");
    this.hosts.set(
      host,
      await holder("nsenter", ...enter.split(" "), script, this.folder, layers, host),
    );
    await this.on(host, "bash", runnerScript());
    for (const [at, name] of Object.entries(disks)) await this.plug(host, at, name);
  }

  async plug(host: string, at: string, name: string): Promise<void> {
    if (!this.disks.has(name)) {
      const file = path.join(this.folder, name);
      execFileSync("truncate", ["--size=10G", file]);
      const loop = await output("losetup", ["--find", "--show", file]);
      // The device and its file vanish with this process.
      fs.openSync(loop, "r");
      execFileSync("losetup", ["--detach", loop]);
      fs.rmSync(file);
      this.disks.set(name, await output("stat", ["--format=0x%t 0x%T", loop]));
    }
    await this.on(host, `rm -f ${at}; mknod ${at} b ${this.disks.get(name)!}`);
  }

  /** A cable to a bridge in another network namespace. */
  async connect(namespace: string, bridge: string): Promise<void> {
    const pid = String(this.network.pid);
    await output(
      "ip",
      `-n ${namespace} link add ceph0 master ${bridge} up type veth peer name lab0 netns ${pid}`.split(
        " ",
      ),
    );
    await output("nsenter", `--target ${pid} --net ip link set lab0 master sto0 up`.split(" "));
  }

  /** Cuts a host's power, and loses its system disk. */
  async lose(host: string): Promise<void> {
    const running = this.hosts.get(host);
    if (running === undefined) return;
    this.hosts.delete(host);
    running.stdin!.end();
    await once(running, "exit");
  }

  on(host: string, command: string, input = ""): Promise<string> {
    const { pid } = this.hosts.get(host)!;
    const init = fs.readFileSync(`/proc/${pid!}/task/${pid!}/children`, "utf8").trim();
    const enter = `--target ${init} --mount --net --pid --uts --root env -i -C / ${PATH} bash -o pipefail -ec`;
    return output("nsenter", [...enter.split(" "), command], { input });
  }

  /** Runs Ceph's steps on these hosts, and returns their changes. @param params Replace those of the plan. */
  async up(plan: Planned, hosts: readonly string[], params: object = {}): Promise<string> {
    const changes: string[] = [];
    for (const step of [
      "base-secrets",
      "ceph-client-configure",
      "ceph-configure",
      "ceph-bootstrap",
      "ceph-start",
      "ceph-verify",
    ]) {
      const run = async (host: string): Promise<string> => {
        const text = inspect(plan.named(`${step}-${host}`).inputs.stdin).value as string;
        if (step === "base-secrets") return this.on(host, `${RUNNER} --secrets`, text);
        const tuned = text.replace("[global]\\n", `$&${TUNING.replaceAll("\n", "\\n")}`);
        const document = JSON.parse(tuned) as { params?: object };
        const input = JSON.stringify({ ...document, params: { ...document.params, ...params } });
        return this.on(
          host,
          `${RUNNER} || { tail -n 30 /var/log/openstack-ha/${step}*; false; }`,
          input,
        );
      };
      changes.push(...(await Promise.all(hosts.map(run))));
    }
    return changes.join("\n");
  }

  async close(): Promise<void> {
    for (const host of [...this.hosts.keys()]) await this.lose(host);
    this.network.stdin!.end();
    fs.rmSync(this.folder, { recursive: true });
  }
}

/** A process that keeps namespaces alive, once it has printed that they are ready. */
function holder(command: string, ...args: string[]): Promise<ChildProcess> {
  const child = spawn(command, args, { stdio: ["pipe", "pipe", "inherit"] });
  return new Promise((resolve, reject) => {
    child.stdout.once("data", () => {
      resolve(child);
    });
    child.once("exit", (status) => {
      reject(new Error(`${command} ended with ${String(status)}`));
    });
  });
}
