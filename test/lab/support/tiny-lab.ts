import { randomBytes } from "node:crypto";
import * as fs from "node:fs";
import * as os from "node:os";
import * as path from "node:path";
import { eventually } from "../../../components/access/openstack";
import { scriptPath } from "../../../components/util/paths";
import { collect } from "../../../components/util/process";

export const BMC_PASSWORD = randomBytes(8).toString("hex");

/** Its base is that of a cloud's images, so the cache usually has it. */
export const IMAGE = {
  role: "selftest",
  suite: "trixie",
  base: ["iputils-ping", "less", "vim-tiny"],
  runner: {
    path: "/usr/local/sbin/step",
    install: "cd /usr/local/sbin; printf '#!/bin/sh\\nexec bash -eu\\n' >step; chmod +x step",
  },
  steps: [
    {
      name: "packages",
      stdin:
        "apt-get install -qy --no-install-recommends curl fence-agents-ipmilan memcached procps </dev/null",
    },
  ],
};

/** What a program prints. @throws Error with that text if it fails. */
export async function output(...call: Parameters<typeof collect>): Promise<string> {
  const { status, stdout, stderr } = await collect(...call);
  if (status !== 0) throw new Error(`${call[0]}: exit code ${String(status)}\n${stderr}${stdout}`);
  return stdout.trim();
}

const SHARED_CACHE =
  process.env.OPENSTACK_HA_CACHE ??
  path.join(process.env.XDG_CACHE_HOME ?? path.join(os.homedir(), ".cache"), "openstack-ha");

/** Keys, state and cache of the test's labs. Inside the machine's cache, since hard links stay on one file system. */
export const FOLDER = path.join(SHARED_CACHE, "selftest");

/** Fills FOLDER. Its cache has a copy of the image, so that prune never works on the machine's. */
export async function prepare(): Promise<void> {
  const env = { ...process.env, LAB_SPEC: JSON.stringify(IMAGE) };
  await output(scriptPath("lab/lab"), ["image"], { env });
  fs.rmSync(FOLDER, { recursive: true, force: true });
  fs.mkdirSync(path.join(FOLDER, "cache"), { recursive: true });
  const input = `current=images/selftest/current
    cp -al --parents $current "images/selftest/$(readlink $current)" "images/base/$(cat $current/base)" selftest/cache
    cd selftest
    for key in key hostkey; do ssh-keygen -q -t ed25519 -N '' -f $key; done
    echo "selftest $(cat hostkey.pub)" >known_hosts`;
  await output("bash", ["-e"], { cwd: SHARED_CACHE, input });
}

/** A lab whose hosts run only sshd. Host 11 is h11, and its BMC has the address 111. */
export class TinyLab {
  script = scriptPath("lab/lab");
  readonly state: string;
  readonly env: NodeJS.ProcessEnv;

  constructor(
    readonly name: string,
    readonly tag: string,
    readonly prefix: string,
  ) {
    this.state = path.join(FOLDER, tag);
    this.env = {
      ...process.env,
      OPENSTACK_HA_STATE: this.state,
      OPENSTACK_HA_CACHE: path.join(FOLDER, "cache"),
    };
  }

  file(name: string): string {
    return path.join(this.state, "labs", this.name, name);
  }

  run(args: readonly string[], spec: object = {}, input = ""): Promise<string> {
    return output(this.script, args, {
      env: { ...this.env, LAB_SPEC: JSON.stringify(spec) },
      input,
    });
  }

  resume(env: NodeJS.ProcessEnv = {}): Promise<string> {
    return output(this.script, ["resume", this.name], { env: { ...this.env, ...env } });
  }

  get networkSpec(): object {
    const { name, tag, prefix } = this;
    const networks = {
      management: { cidr: `${prefix}.0.0/24`, mtu: 1500, address: `${prefix}.0.1` },
      tunnel: { cidr: `${prefix}.1.0/24`, mtu: 1450 },
      storage: { cidr: `${prefix}.2.0/24`, mtu: 1500 },
      external: { cidr: `${prefix}.3.0/24`, mtu: 1500, address: `${prefix}.3.1` },
    };
    return { name, tag, networks };
  }

  network(changes: object = {}): Promise<string> {
    return this.run(["network"], { ...this.networkSpec, ...changes });
  }

  addresses(id: number): Record<string, string> {
    const networks = ["management", "tunnel", "storage", "external"];
    return Object.fromEntries(networks.map((name, i) => [name, `${this.prefix}.${i}.${id}`]));
  }

  hostSpec(id: number): object {
    return {
      lab: this.name,
      name: `h${id}`,
      role: IMAGE.role,
      id,
      addresses: this.addresses(id),
      bmc: { address: `${this.prefix}.0.${id + 100}`, port: 623, user: "admin" },
      authorizedKey: key("key.pub"),
    };
  }

  host(id: number, changes: object = {}, bmcPassword = BMC_PASSWORD): Promise<string> {
    return this.run(["host"], { ...this.hostSpec(id), ...changes }, secrets(bmcPassword));
  }

  /** Runs a script on a host, through the lab's cable or not at all. */
  on(id: number, input: string): Promise<string> {
    const options = [
      "BatchMode=yes",
      "ConnectTimeout=20",
      "ServerAliveInterval=10",
      "HostKeyAlias=selftest",
      `UserKnownHostsFile=${FOLDER}/known_hosts`,
      `IdentityFile=${FOLDER}/key`,
      `BindInterface=osha-${this.tag}-mgmt`,
    ];
    const args = ["-F", "none", ...options.map((each) => `-o${each}`)];
    return output("ssh", [...args, `root@${this.prefix}.0.${id}`, 'bash -exc "$(cat)"'], { input });
  }

  /** Waits for a host, or for its next boot. Returns the id of that boot. */
  boot(id: number, after?: string): Promise<string> {
    return eventually(
      `a boot of h${id}`,
      180,
      async () => {
        const boot = await this.on(id, "cat /proc/sys/kernel/random/boot_id");
        return boot === after ? undefined : boot;
      },
      200,
    );
  }

  /** Waits until a host is off. Returns why it is. */
  off(id: number): Promise<string> {
    return eventually(
      `h${id} off`,
      180,
      async () => {
        const shown = await this.run(["show", this.name]);
        return shown.includes(`h${id}  off`)
          ? fs.readFileSync(this.file(`hosts/h${id}/power`), "utf8")
          : undefined;
      },
      200,
    );
  }

  /** Runs a command in the lab's network namespace. */
  inside(command: readonly string[], env: NodeJS.ProcessEnv = {}): Promise<string> {
    return output("ip", ["netns", "exec", `osha-${this.name}`, ...command], {
      env: { ...this.env, ...env },
    });
  }

  ipmi(id: number, action: string, password = BMC_PASSWORD): Promise<string> {
    const command = `ipmitool -I lanplus -C 3 -E -N 5 -H ${this.prefix}.0.${id + 100} -U admin chassis power ${action}`;
    return this.inside(command.split(" "), { IPMI_PASSWORD: password });
  }

  /** Installs a package as a step does, and returns its status. */
  install(id: number, name: string): Promise<string> {
    return this.on(
      id,
      `${fs.readFileSync(scriptPath("lib/packages.sh"), "utf8")}
      fail() { echo "$*"; exit 1; }
      install_packages ${name} >&2
      dpkg-query -W -f '\${db:Status-Status}' ${name}`,
    );
  }
}

export function key(name: string): string {
  return fs.readFileSync(path.join(FOLDER, name), "utf8");
}

export function secrets(bmcPassword = BMC_PASSWORD): string {
  return JSON.stringify({ hostKey: key("hostkey"), bmcPassword });
}
