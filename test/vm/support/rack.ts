import { execFileSync } from "node:child_process";
import * as fs from "node:fs";
import * as path from "node:path";
import { type Document, parse, parseDocument } from "yaml";
import { eventually } from "../../../components/access/openstack";
import { plainSecret } from "../../../components/secrets";
import { PACKAGE } from "../../../components/util/paths";
import { collect, type CollectOptions, type Outcome } from "../../../components/util/process";
import { parsedCloud, optionsOf } from "../../fixtures/config/fixtures";
import { inFolder, once, virsh } from "./suite";

/** The machines of ../rack.sh, and the site's project for them. */

export const HOSTS = ["node1", "node2", "node3"];
export const PASSWORD = "rack-password-1";
export const PROJECT = inFolder("project");
const FILE = path.join(PROJECT, "Pulumi.vm-metal.yaml");

export const diskFile = (host: string, letter: string): string => inFolder(`pool/${host}${letter}`);
export const diskPath = (host: string, letter: string): string =>
  `/dev/disk/by-id/wwn-0x5000c500000000${host.at(-1)!}${letter}`;

export function attempt(command: string, options: CollectOptions = {}): Promise<Outcome> {
  const program = path.join(PROJECT, "node_modules/.bin/openstack-ha");
  return collect(program, command.split(" "), {
    cwd: PROJECT,
    ...options,
    onOutput: (data) => {
      process.stderr.write(data);
      options.onOutput?.(data);
    },
  });
}

/** What it prints. @throws Error if it fails. */
export async function cloud(command: string, options?: CollectOptions): Promise<string> {
  const { status, stderr, stdout } = await attempt(command, options);
  if (status !== 0) throw new Error(`./cloud ${command} failed: ${(stdout + stderr).slice(-4000)}`);
  return stdout;
}

export const stackText = (): string => fs.readFileSync(FILE, "utf8");

/** @param changes By paths such as `hosts.0.roles`. Undefined removes an option. */
export function edit(changes: Record<string, unknown>): void {
  const file: Document = parseDocument(stackText());
  for (const [option, value] of Object.entries(changes)) {
    const [block, ...rest] = option.split(".");
    const at = [
      "config",
      `openstack-ha:${block!}`,
      ...rest.map((each) => (/^\d+$/.test(each) ? Number(each) : each)),
    ];
    if (value === undefined) file.deleteIn(at);
    else file.setIn(at, file.createNode(value));
  }
  fs.writeFileSync(FILE, String(file));
}

export async function withOptions<T>(
  changes: Record<string, unknown>,
  work: () => Promise<T>,
): Promise<T> {
  const before = stackText();
  edit(changes);
  try {
    return await work();
  } finally {
    fs.writeFileSync(FILE, before);
  }
}

/** Settles the marks, for three controllers with Keystone. */
export function fillIn(): void {
  const { inventory, ...others } = optionsOf(
    fs.readFileSync(path.join(__dirname, "../vm-metal.yaml"), "utf8"),
  );
  const { sites } = parse(fs.readFileSync(inFolder("settings.json"), "utf8")) as { sites: object };
  edit({
    ...Object.fromEntries(Object.entries(others).filter(([name]) => name !== "hosts")),
    ...Object.fromEntries(
      Object.entries(inventory as object).map(([name, value]) => [`inventory.${name}`, value]),
    ),
    "inventory.install.aptSources": Object.keys(sites).map(
      (each) => `deb http://10.86.0.1:3142/${each} ${each} main non-free-firmware`,
    ),
    ...Object.fromEntries(
      HOSTS.flatMap((_, i) => [
        [`hosts.${i}.roles`, ["controller"]],
        [`hosts.${i}.disks`, undefined],
      ]),
    ),
    ...{ physicalNetworks: undefined, providerNetworks: undefined, monitoring: undefined },
  });
  fs.writeFileSync(FILE, stackText().replace(/^ *# CHECK: .*\n/gm, ""));
}

/** As root, also before `up`. */
export async function on(host: string, command: string): Promise<string> {
  const key = await once("key", async () => {
    const seed = (
      await collect("./cloud", ["pulumi", "config", "get", "openstack-ha:seed"], { cwd: PROJECT })
    ).stdout.trim();
    const options = { ...optionsOf(stackText()), tls: undefined };
    fs.writeFileSync(
      inFolder("key"),
      plainSecret(parsedCloud(options, "vm-metal"), { seed }, "ssh-deployer"),
      { mode: 0o600 },
    );
    return inFolder("key");
  });
  const options = [
    "StrictHostKeyChecking=no",
    "UserKnownHostsFile=/dev/null",
    "LogLevel=ERROR",
    "ConnectTimeout=30",
    "BatchMode=yes",
  ];
  const login = [
    "-i",
    key,
    ...options.flatMap((each) => ["-o", each]),
    `deploy@10.86.0.1${host.at(-1)!}`,
  ];
  const { status, stderr, stdout } = await collect("ssh", [...login, "sudo bash -e"], {
    input: command,
    timeout: 600_000,
  });
  if (status !== 0) throw new Error(`${host}: ${command}: ${stderr}`);
  return stdout.trim();
}

export const bootId = (host: string): Promise<string> =>
  on(host, "cat /proc/sys/kernel/random/boot_id");

export async function boot(host: string): Promise<void> {
  virsh("start", host);
  await eventually(`${host} booted`, 1200, () =>
    on(host, "systemctl is-system-running --wait || true"),
  );
}

/** As with a USB stick. The firmware tries it after the disks. */
export function bootMedium(host: string, iso: string): void {
  const input = `<disk type="file" device="cdrom"><source file="${iso}"/><target dev="sdd" bus="scsi"/><boot order="9"/></disk>`;
  fs.writeFileSync(`${iso}.xml`, input);
  execFileSync("virsh", ["attach-device", "--config", `vm-metal-${host}`, `${iso}.xml`]);
  virsh("start", host);
}

export async function shutDown(host: string): Promise<void> {
  await on(host, "systemd-run --quiet --on-active=1 systemctl poweroff");
  await eventually(`${host} off`, 300, () =>
    Promise.resolve(virsh("domstate", host) === "shut off" || undefined),
  );
}

/** Both ends lose their link. */
export function cable(host: string, letter: string, state: "down" | "up"): void {
  const name = `cable${host.at(-1)!}${letter}`;
  execFileSync("virsh", ["domif-setlink", `vm-metal-${host}`, name, state]);
  execFileSync("ip", ["link", "set", name, state]);
}

/** With PREINSTALL=1, the hosts get the cloud's packages and environment at this machine's speed. */
export async function preinstall(hosts: readonly string[]): Promise<void> {
  if (!process.env.PREINSTALL) return;
  const packages = execFileSync(
    "node",
    ["--require", "tsx/cjs", "test/vm/support/packages.ts", "test/vm/vm-metal.yaml"],
    { cwd: PACKAGE, encoding: "utf8" },
  );
  const add = async (host: string): Promise<void> => {
    if (virsh("domstate", host) !== "shut off") await shutDown(host);
    const disks = (host === "node1" ? ["a", "b"] : ["a"])
      .map((letter) => diskFile(host, letter))
      .join(" ");
    const script = path.join(__dirname, "../preinstall-disks");
    const { status, stderr } = await collect("unshare", [
      "--mount",
      "--pid",
      "--fork",
      script,
      disks,
      fs.readFileSync(inFolder("environment"), "utf8").trim(),
      ...packages.split(/\s+/).filter(Boolean),
    ]);
    if (status !== 0) throw new Error(`the packages of ${host}: ${stderr.slice(-2000)}`);
    await boot(host);
    await on(host, "apt-get -qq update");
  };
  await Promise.all(hosts.map(add));
}
