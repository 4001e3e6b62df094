import { execFileSync, spawn } from "node:child_process";
import { randomBytes } from "node:crypto";
import { once } from "node:events";
import * as fs from "node:fs";
import * as os from "node:os";
import * as path from "node:path";
import type { ExecutionContext } from "ava";
import { type DraftOptions, draftPlan } from "../../../cli/import/draft";
import { type Plan, readPlan, writePlan } from "../../../cli/import/plan";
import { runImport } from "../../../cli/import/run";
import type { Ceph } from "../../../cli/import/target/ceph";
import { eventually, type Json, OpenStack } from "../../../components/access/openstack";
import type { HostConfig } from "../../../components/config";
import { sshd } from "../../ssh/support/sshd";
import { Core, type Row } from "./cloud/core";
import { hypervisor } from "./cloud/hypervisor";
import { keystone, PASSWORD } from "./cloud/keystone";
import { neutron } from "./cloud/neutron";
import { nova } from "./cloud/nova";
import { quotas } from "./cloud/quotas";
import { cinder, glance, volumeFile } from "./cloud/storage";

/** A folder, stand-in clouds, and a compute host whose SSH server is real. */

export const MIB = 2 ** 20;

export function scratch(t: ExecutionContext): (name: string) => string {
  const folder = fs.mkdtempSync(path.join(os.tmpdir(), "import-test-"));
  t.teardown(() => {
    fs.rmSync(folder, { recursive: true });
  });
  return (name) => path.join(folder, name);
}

export const qemuImg = (...args: readonly string[]): string =>
  execFileSync("qemu-img", args, { encoding: "utf8" });

/** Has a MiB of random bytes at each of these MiB, and holes elsewhere. */
export function rawDisk(
  file: string,
  sizeMiB: number,
  at: readonly number[] = [0, sizeMiB - 1],
): string {
  const handle = fs.openSync(file, "w");
  fs.ftruncateSync(handle, sizeMiB * MIB);
  for (const each of at) fs.writeSync(handle, randomBytes(MIB).fill(0, 0, 8), 0, MIB, each * MIB);
  fs.closeSync(handle);
  return file;
}

export function converted(
  raw: string,
  file: string,
  format: string,
  ...options: readonly string[]
): string {
  qemuImg(
    "convert",
    "-f",
    "raw",
    "-O",
    format,
    ...options.flatMap((each) => ["-o", each]),
    raw,
    file,
  );
  return file;
}

export class Cloud extends Core {
  admin!: OpenStack;

  /** It has the networks external and lan. */
  static async start(t: ExecutionContext, folder: string): Promise<Cloud> {
    const cloud = new Cloud(folder);
    for (const service of [keystone, quotas, glance, cinder, neutron, nova, hypervisor])
      service(cloud);
    await cloud.listen();
    t.teardown(() => {
      cloud.close();
    });
    cloud.admin = await OpenStack.admin({
      authUrl: `${cloud.url}/identity/v3`,
      adminPassword: PASSWORD,
    });
    for (const [name, cidr, more] of [
      ["external", "203.0.113.0/24", { "router:external": true }],
      ["lan", "192.0.2.0/24", { shared: true }],
    ] as const) {
      const { id } = await cloud.neutron("network", {
        name,
        "provider:network_type": "flat",
        ...more,
      });
      await cloud.neutron("subnet", { network_id: id, cidr, ip_version: 4, enable_dhcp: false });
    }
    cloud.changes.length = 0;
    return cloud;
  }

  neutron(kind: string, fields: Json): Promise<Row> {
    return this.admin.post(
      "network",
      `/v2.0/${kind.replaceAll("_", "-").replace(/y$/, "ie")}s`,
      kind,
      {
        [kind]: fields,
      },
    );
  }

  volume(name: string): string {
    return volumeFile(this, this.one("volumes", { name }));
  }

  /** Whether that volume has the bytes of a raw file, and zeros after them. */
  holds(name: string, raw: string): boolean {
    return qemuImg("compare", "-f", "raw", "-F", "raw", raw, this.volume(name)).includes(
      "identical",
    );
  }
}

/** Its Python takes the folders in this one for Ceph's pools. */
export function computeHost(folder: string): Ceph {
  const at = (name: string): string => path.join(folder, "host", name);
  fs.mkdirSync(at("bin"), { recursive: true });
  // As root, sshd needs it.
  if (process.getuid!() === 0) fs.mkdirSync("/run/sshd", { recursive: true });
  fs.writeFileSync(at("bin/sudo"), '#!/bin/sh\nshift\nexec "$@"\n', { mode: 0o755 });
  for (const name of ["ceph.conf", "ceph.client.bad.keyring", "ceph.client.cinder.keyring"])
    fs.writeFileSync(at(name), "");
  execFileSync("ssh-keygen", ["-q", "-t", "ed25519", "-N", "", "-f", at("key")]);
  const [key, authorized] = [
    fs.readFileSync(at("key"), "utf8"),
    fs.readFileSync(at("key.pub"), "utf8"),
  ];
  const server = sshd(at("sshd"), {
    listen: "127.0.0.1",
    hostKey: key,
    authorized,
    environment: [
      `PATH=${at("bin")}:/usr/bin:/bin`,
      `PYTHONPATH=${path.join(__dirname, "ceph")} PYTHONDONTWRITEBYTECODE=1`,
      `CEPH_FOLDER=${folder} CEPH_CONF=${at("ceph.conf")}`,
    ].join(" "),
  });
  fs.writeFileSync(at("known"), `cmp1 ${authorized}`);
  fs.writeFileSync(
    at("config"),
    `IdentityFile ${at("key")}\nUserKnownHostsFile ${at("known")}\nProxyCommand ${server.join(" ").replace("-D -e", `-i -E ${at("log")}`)}\n`,
  );
  const host = { name: "cmp1", ssh: { user: "root" } as HostConfig["ssh"] };
  return {
    pools: { ceph: "volumes" },
    hasOthers: true,
    conf: at("ceph.conf"),
    user: "cinder",
    sshConfig: at("config"),
    host,
  };
}

export class World {
  readonly said: string[] = [];
  readonly ceph: Ceph;
  onSay?: (line: string) => void;

  private constructor(
    readonly at: (name: string) => string,
    readonly cloud: Cloud,
  ) {
    this.ceph = computeHost(cloud.folder);
  }

  static async start(t: ExecutionContext): Promise<World> {
    const at = scratch(t);
    return new World(at, await Cloud.start(t, at("new")));
  }

  /** As the command writes it, and reads it again. */
  async plan(sources: readonly string[], options: DraftOptions = {}): Promise<Plan> {
    writePlan(this.at("import.yaml"), await draftPlan(sources, options, this.say));
    return readPlan(this.at("import.yaml"));
  }

  readonly say = (line: string): void => {
    this.said.push(line);
    this.onSay?.(line);
  };

  /** From this offset on, Ceph's writes go wrong. */
  fault(kind: "corrupt" | "stall", offset: number): void {
    fs.writeFileSync(path.join(this.cloud.folder, "fault"), `${kind} ${offset}`);
  }

  /** Runs the last plan in a process, and kills that when it writes to this offset of a volume. */
  async killedAt(offset: number, before?: () => void): Promise<void> {
    this.fault("stall", offset);
    const args = [
      this.cloud.url,
      this.at("import.yaml"),
      this.at("work"),
      JSON.stringify(this.ceph),
    ];
    const child = spawn(
      process.execPath,
      ["--require=tsx/cjs", path.join(__dirname, "run.ts"), ...args],
      {
        stdio: ["ignore", "ignore", "inherit"],
      },
    );
    const ended = once(child, "exit");
    const isStalled = (): boolean => fs.existsSync(path.join(this.cloud.folder, "stalled"));
    await eventually(
      "a write",
      300,
      () => Promise.resolve(isStalled() || child.exitCode !== null || undefined),
      50,
    );
    before?.();
    child.kill("SIGKILL");
    await ended;
    fs.rmSync(path.join(this.cloud.folder, "stalled"));
    fs.rmSync(path.join(this.cloud.folder, "fault"));
  }

  run(
    plan: Plan,
    {
      servers = [] as readonly string[],
      throughGlance = false,
      approves = true,
      folder = this.at("work"),
    } = {},
  ): Promise<void> {
    const target = {
      admin: this.cloud.admin,
      ceph: throughGlance ? undefined : this.ceph,
      say: this.say,
    };
    const approve = (summary: readonly string[]): Promise<boolean> => {
      summary.forEach(this.say);
      return Promise.resolve(approves);
    };
    return runImport(target, { plan, servers, folder, approve });
  }
}
