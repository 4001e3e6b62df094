import { execFileSync } from "node:child_process";
import * as fs from "node:fs";
import * as os from "node:os";
import * as path from "node:path";
import { linkProject, ownEnvironment } from "../../cli/project/room";
import type { Cloud } from "../../components/config";
import { PACKAGE } from "../../components/util/paths";
import { sshKeyPair } from "../../components/secrets";
import { type Options, parsedCloud, SEED, stackFileText } from "../fixtures/config/fixtures";

/** Large clouds on bare metal, for previews and for hosts that are only SSH servers. */

const STACK = "large";
const CERTIFICATE = "large.pem";
const BMC_PASSWORD = "openstack-ha:secrets.pacemaker-bmc";

/** Three controllers that also store and route, and compute hosts. Without a certificate. */
export function largeCloud(hosts: number): Options {
  const host = (index: number): Options => {
    const isController = index < 3;
    const [name, id] = [isController ? `ctl${index + 1}` : `cmp${index - 2}`, 11 + index];
    const key = sshKeyPair({ seed: SEED, stack: STACK, name: `ssh-host-${name}`, version: 1 });
    return {
      name,
      id,
      roles: isController ? ["controller", "network", "storage"] : ["compute"],
      failureDomain: `rack${(index % 3) + 1}`,
      ssh: { hostKey: key.publicKey },
      bmc: { address: `10.20.${16 + (id >> 7)}.${1 + (id & 127)}` },
      ...(isController && { disks: ["/dev/disk/by-id/nvme-ceph"] }),
    };
  };
  const nics = ["management", "tunnel", "storage", "external", "provider"];
  return {
    backend: "inventory",
    safeDefaults: false,
    networks: {
      management: { cidr: "10.20.0.0/22", gateway: "10.20.0.1" },
      tunnel: { cidr: "10.20.4.0/22" },
      storage: { cidr: "10.20.8.0/22" },
      external: { cidr: "10.20.12.0/22", gateway: "10.20.12.1" },
    },
    vips: { internal: "10.20.0.10", public: "10.20.12.10" },
    inventory: {
      bmc: { user: "fence" },
      nics: Object.fromEntries(nics.map((network, i) => [network, { name: `eno${i + 1}` }])),
    },
    content: { enabled: false },
    hosts: Array.from({ length: hosts }, (_, index) => host(index)),
  };
}

/** Such a cloud's project and state, in a temporary folder. */
export class LargeSite {
  readonly folder = fs.mkdtempSync(path.join(os.tmpdir(), "openstack-ha-large-"));
  readonly work = path.join(this.folder, "work");
  readonly cloud: Cloud;
  /** For its commands. */
  readonly options = {
    cwd: this.work,
    env: {
      ...ownEnvironment({
        backend: this.folder,
        labState: this.folder,
        passphrase: "of a large test",
      }),
      OPENSTACK_HA_SKIP: "precheck",
      PULUMI_STACK: STACK,
      STACK,
    },
  };

  /** @param checkout Another version of the program. */
  constructor(hosts: number, checkout = PACKAGE) {
    const options = largeCloud(hosts);
    this.cloud = parsedCloud(options, STACK);
    fs.mkdirSync(this.work);
    this.useCode(checkout);
    const tls = { certificate: CERTIFICATE, authority: CERTIFICATE, name: "cloud.example.org" };
    // 58e6c2a accepts all other options.
    if (checkout !== PACKAGE) delete options.safeDefaults;
    fs.writeFileSync(
      path.join(this.work, `Pulumi.${STACK}.yaml`),
      stackFileText({ ...options, tls }),
    );
    this.run("pulumi", "stack", "init", STACK);
    this.run("pulumi", "config", "set", "--secret", "openstack-ha:seed", SEED);
    this.run("pulumi", "config", "set", "--secret", "--path", BMC_PASSWORD, "of-no-real-BMC");
    this.run("./cloud", "certificate", "self-sign", CERTIFICATE);
  }

  /** As `git merge` would. An earlier version finds its project beside its code, so links won't do. */
  useCode(checkout: string): void {
    const linked = path.join(this.folder, "linked");
    linkProject(checkout, linked);
    for (const name of fs.readdirSync(linked)) {
      const to = path.join(this.work, name);
      fs.rmSync(to, { force: true, recursive: true });
      // The scripts stay where a World hides the real lab, and where the packages count as installed.
      if (["node_modules", "scripts"].includes(name)) fs.renameSync(path.join(linked, name), to);
      // An earlier version would build its own engine, where none can be downloaded.
      else if (name === "toolchain") fs.symlinkSync(path.join(PACKAGE, name), to);
      else execFileSync("cp", ["-a", path.join(checkout, name), to]);
    }
    fs.rmSync(linked, { recursive: true });
  }

  set(option: string, value: string): void {
    this.run("pulumi", "config", "set", "--path", `openstack-ha:${option}`, value);
  }

  close(): void {
    fs.rmSync(this.folder, { force: true, recursive: true });
  }

  private run(program: string, ...args: readonly string[]): void {
    execFileSync(program, args, { ...this.options, stdio: "pipe" });
  }
}
