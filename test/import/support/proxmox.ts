import { execFileSync } from "node:child_process";
import * as fs from "node:fs";
import * as os from "node:os";
import * as path from "node:path";
import type { ExecutionContext } from "ava";
import type { Plan } from "../../../cli/import/plan";
import { sshd } from "../../ssh/support/sshd";
import { scratch, type World } from "./world";

/** The node pve1 of a Proxmox cluster. Its SSH server and QEMU are real, and proxmox.py stands in for its commands. */

export interface Volume {
  readonly path: string;
  readonly format: string;
  readonly bytes: number;
  /** With this file, it is a logical volume: its path exists only while it is active. */
  readonly device?: string;
}

export interface State {
  status: Record<string, string>;
  /** The requested states. */
  ha: Record<string, string>;
  /** As HA's manager last saw it. */
  managed: string[];
  volumes: Record<string, Volume>;
  quorum: boolean;
  shutdownSeconds: number;
  /** What a VM does in a clean shutdown. */
  lastWords: string[];
}

export class Proxmox {
  readonly at: (name: string) => string;

  constructor(t: ExecutionContext) {
    const at = (this.at = scratch(t));
    for (const folder of ["bin", "PVE", "etc/nodes/pve1/qemu-server"])
      fs.mkdirSync(at(folder), { recursive: true });
    fs.symlinkSync("nodes/pve1", at("etc/local"));
    fs.symlinkSync("nodes/pve1/qemu-server", at("etc/qemu-server"));
    for (const name of ["activate", "ha-manager", "pvesm", "qm"])
      fs.symlinkSync(path.join(__dirname, "proxmox.py"), at(`bin/${name}`));
    fs.writeFileSync(at("PVE/Cluster.pm"), "package PVE::Cluster; sub cfs_update {} 1;");
    fs.writeFileSync(
      at("PVE/Storage.pm"),
      'package PVE::Storage; sub config { {} } sub activate_volumes { system("activate", $_) and die for @{$_[1]} } 1;',
    );
    const state: State = {
      status: {},
      ha: {},
      managed: [],
      volumes: {},
      quorum: true,
      shutdownSeconds: 300,
      lastWords: ["true"],
    };
    fs.writeFileSync(at("state.json"), JSON.stringify(state));

    if (process.getuid!() === 0) fs.mkdirSync("/run/sshd", { recursive: true });
    execFileSync("ssh-keygen", ["-q", "-t", "ed25519", "-N", "", "-f", at("key")]);
    const authorized = fs.readFileSync(at("key.pub"), "utf8");
    const script = (name: string, text: string): void => {
      fs.writeFileSync(at(name), `#!/bin/bash\n${text}\n`, { mode: 0o755 });
    };
    script("login", 'echo Welcome\neval "${SSH_ORIGINAL_COMMAND//\\/etc\\/pve/$PVE/etc}"');
    script("bin/sudo", '[[ $1 == -n ]] && exec "${@:2}"');
    const server = sshd(at("sshd"), {
      listen: "127.0.0.1",
      hostKey: fs.readFileSync(at("key"), "utf8"),
      authorized,
      environment: `PATH=${at("bin")}:/usr/bin:/bin PVE=${at("")} PERL5LIB=${at("")}`,
      options: `ForceCommand ${at("login")}\nKexAlgorithms curve25519-sha256`,
    });
    fs.writeFileSync(at("known"), `pve1 ${authorized}`);
    fs.writeFileSync(
      at("config"),
      `IdentityFile ${at("key")}\nUserKnownHostsFile ${at("known")}\nStrictHostKeyChecking no\nProxyCommand ${server.join(" ").replace("-D -e", `-i -E ${at("log")}`)}\n`,
    );
  }

  plan(world: World, pattern = ""): Promise<Plan> {
    const source = `proxmox://${os.userInfo().username}@pve1/${pattern}`;
    return world.plan([source], { sshConfig: this.at("config") });
  }

  /** Makes this machine the host, until the test ends. */
  installHere(t: ExecutionContext): void {
    const { PATH } = process.env;
    Object.assign(process.env, { PATH: `${this.at("bin")}:${PATH!}`, PVE: this.at("") });
    t.teardown(() => void (process.env.PATH = PATH));
  }

  get state(): State {
    return JSON.parse(fs.readFileSync(this.at("state.json"), "utf8")) as State;
  }

  set(changes: Partial<State>): void {
    fs.writeFileSync(this.at("state.json"), JSON.stringify({ ...this.state, ...changes }));
  }

  file(vm: number, node = "pve1"): string {
    return this.at(`etc/nodes/${node}/qemu-server/${vm}.conf`);
  }

  define(vm: number, text: string, node = "pve1"): void {
    fs.mkdirSync(path.dirname(this.file(vm, node)), { recursive: true });
    fs.writeFileSync(this.file(vm, node), text);
  }

  config(vm: number): string {
    return fs.readFileSync(this.file(vm), "utf8");
  }
}
