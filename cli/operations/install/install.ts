import * as fs from "node:fs";
import * as path from "node:path";
import { eventually } from "../../../components/access/openstack";
import { needHostFiles } from "../../../components/access/ssh";
import type { HostConfig } from "../../../components/config";
import { hostLife, objections as quorumObjections } from "../../../components/guards/host-life";
import { storageObjections } from "../../../components/guards/storage-life";
import { plainPublicKey, plainSecret } from "../../../components/secrets";
import { tar } from "../../../components/util/tar";
import { columns, plural, printable } from "../../../components/util/text";
import { Stack } from "../../project/open";
import { applyEdit } from "../../project/stack-edit";
import { ask, confirm, knownHost } from "../../terminal";
import type { Disk, Facts } from "./facts";
import { INSTALLED, systemFiles } from "./files";
import { BOOT_SECONDS, build, Installer } from "./installer";
import { describeDisk, diskAt, disksWithData, objections, PARTITIONS } from "./judge";
import { forEach, needInstallOption, Session, type Target } from "./session";

/** `./cloud host install`. It is no part of `up`, which would reinstall every host of a cloud whose state was lost. */

export interface InstallOptions {
  readonly all?: boolean;
  readonly eraseData?: boolean;
  readonly iso?: string;
  readonly serve?: string;
  readonly yes?: boolean;
}

/** @returns false if the operator said no. */
export async function install(
  stack: Stack,
  names: readonly string[],
  options: InstallOptions,
): Promise<boolean> {
  if (names.length > 0 === Boolean(options.all))
    throw new Error(
      "expected hosts or --all. Fix: name the hosts, or add --all for those without a system",
    );
  if (options.iso !== undefined && names.length !== 1)
    throw new Error("--iso: each host has a medium of its own. Fix: name one host");
  const session = await Session.open(stack);
  const { cloud } = session;
  const named = options.all
    ? cloud.hosts.filter(
        (host) => host.install && host.state !== "absent" && !session.isInService(host),
      )
    : [...new Set(names.map((name) => knownHost(cloud, name)))];
  if (!cloud.hosts.some((host) => host.install)) needInstallOption(cloud.hosts[0]!);
  named.forEach(needInstallOption);
  if (options.iso !== undefined) return writeIso(session, named[0]!, options.iso);

  const found = await forEach(
    named.map((host) => ({ host })),
    ({ host }) => candidate(session, host),
  );
  const targets = found.filter((each) => each !== undefined);
  if (targets.length === 0) {
    console.log("no host needs to be installed");
    return true;
  }
  await refuseWithoutQuorum(
    session,
    targets.map(({ host }) => host),
  );
  console.log(`${planText(targets)}\n`);
  if (!cloud.inventory.nameservers?.length)
    console.error(
      "warning: the hosts get no name server, so apt finds no mirror by its name. Fix: set inventory.nameservers",
    );
  const question = `Switch ${plural(targets.length, "server")} off, and erase these disks?`;
  if (!options.yes && !(await confirm(question))) return false;

  const asked = new DataQuestions(options);
  await session.inInstallers(
    targets,
    options.serve,
    async (target, facts, built) => {
      const { host, installer } = target;
      const wrong = objections(cloud, host, facts);
      if (wrong.length > 0)
        throw new Error([...wrong, "Nothing was erased, and its installer still runs"].join("\n"));
      const isReplaced = session.known.some(({ name }) => name === host.name);
      const isExpendable = (name: string): boolean =>
        isReplaced ? name.startsWith(`${PARTITIONS} `) : name === `${PARTITIONS} ${installer.id!}`;
      await asked.confirm(host, disksWithData(host, facts, isExpendable));
      await write(session, target, facts, built);
      await start(session, target);
    },
    { withPlan: true },
  );
  return true;
}

/** Undefined if it is installed already. */
async function candidate(session: Session, host: HostConfig): Promise<Target | undefined> {
  const replace = `Fix: if it is lost, run \`./cloud host replace ${host.name}\``;
  if (session.isInService(host)) throw new Error(`it is in service. ${replace}`);
  const running = await session.running(host);
  if (running?.installed === host.rebuild && !running.cloud) {
    new Installer(session.cloud, host, session.logins).forget();
    session.say(host, "is installed already");
    return undefined;
  }
  if (running?.cloud && !session.known.some(({ name }) => name === host.name))
    throw new Error(
      `it is a host of the cloud ${running.cloud}, although Pulumi's state doesn't have it. Fix: check that this is the cloud's state (docs/state.md). If no cloud needs the host, run \`./cloud host wipe ${host.name}\``,
    );
  if (host.install!.disks.length === 0)
    throw new Error(
      `install.disks is missing. Fix: run \`./cloud host inspect ${host.name}\`, which finds them`,
    );
  return session.target(host);
}

/** The guards of `up` would refuse only after the disks were erased. */
async function refuseWithoutQuorum(
  { cloud, known }: Session,
  hosts: readonly HostConfig[],
): Promise<void> {
  const life = hostLife(known, cloud);
  const rebuilt = life.rebuilt.filter((host) => hosts.includes(host));
  if (rebuilt.length === 0) return;
  needHostFiles(cloud.stack);
  const asked =
    life.restored || life.refusals.length > 0
      ? []
      : [
          ...rebuilt.map((host) => quorumObjections(cloud, host)),
          storageObjections(cloud, rebuilt),
        ];
  const reasons = [...life.refusals, ...(await Promise.all(asked)).flat()];
  if (reasons.length > 0) throw new Error(reasons.join("\n"));
}

function planText(targets: readonly Target[]): string {
  const rows = targets.flatMap(({ host, identity, isBooted }) => {
    const state = isBooted ? "runs its installer" : identity!.isOn ? "is on" : "is off";
    const { disks, serial } = host.install!;
    return disks.map((disk, i) =>
      i === 0
        ? [host.name, serial, printable(identity?.model ?? ""), state, disk]
        : ["", "", "", "", disk],
    );
  });
  return columns([["host", "serial", "model", "now", "erases"], ...rows]).join("\n");
}

/** One at a time, while the other hosts go on. */
class DataQuestions {
  private last: Promise<unknown> = Promise.resolve();

  constructor(private readonly options: InstallOptions) {}

  async confirm({ name }: HostConfig, disks: readonly Disk[]): Promise<void> {
    if (disks.length === 0 || this.options.eraseData) return;
    const found = disks
      .map((disk) => `${describeDisk(disk)} is not empty: ${printable(disk.content.join(", "))}`)
      .join("; ");
    const question = (): Promise<boolean> =>
      ask(`${name}: ${found}\nTo erase it, type ${name}:`, new RegExp(`^${name}$`, "i"));
    const answer =
      process.stdin.isTTY && !this.options.yes ? this.last.then(question) : Promise.resolve(false);
    this.last = answer;
    if (!(await answer))
      throw new Error(
        `${found}. Nothing was erased. Fix: choose another disk. If nobody needs the data, add --erase-data`,
      );
  }
}

async function write(
  session: Session,
  { host, installer }: Target,
  facts: Facts,
  built: string,
): Promise<void> {
  const { cloud, secrets } = session;
  const disks = host.install!.disks.map((each) => diskAt(facts, each)!.device);
  const secret = `ssh-host-${host.name}`;
  const hostKey = {
    privateKey: plainSecret(cloud, secrets, secret),
    publicKey: plainPublicKey(cloud, secrets, secret),
  };
  forgetOwnKey(Stack.of(cloud), host);
  session.say(host, `erases ${disks.join(" and ")}${disks.length > 1 ? ", for a mirror" : ""}`);
  await installer.write(["clock", String(Math.round(Date.now() / 1000))]);
  await installer.write(["erase", ...disks]);
  await installer.write(["partition", `${PARTITIONS} ${installer.id!}`, ...disks]);
  session.say(host, "copies Debian 13");
  await installer.write(["unpack"], {
    input: fs.createReadStream(path.join(built, "system.tar.zst")),
  });
  session.say(
    host,
    `installs the boot loader. Secure Boot is ${facts.hasSecureBoot ? "on" : "off"}`,
  );
  await installer.write(["configure", host.ssh.user, ...disks], {
    input: await tar(systemFiles(cloud, host, hostKey)),
  });
}

/** The system that its operator installed had a key of its own. The new one gets its key from the seed. */
function forgetOwnKey(stack: Stack, { name, ssh }: HostConfig): void {
  if (ssh.hostKey === undefined) return;
  const { file } = applyEdit(() => stack.planHostEdit(name, ["ssh", "hostKey"], undefined));
  console.log(`removed the former host key of ${name} from ${file}`);
}

async function start(session: Session, { bmc, host, installer }: Target): Promise<void> {
  const { cloud, logins, secrets } = session;
  session.say(host, bmc ? "boots from its disk" : "boots from its disk. Take the medium out now");
  await (bmc ? bmc.do("boot-disk") : installer.write(["reboot"]));
  const options = [logins.trusting(host, plainPublicKey(cloud, secrets, `ssh-host-${host.name}`))];
  // The precheck needs the lists of packages, and reports a source that doesn't answer.
  const ready = `cat ${INSTALLED} && { systemctl is-system-running --wait; apt-get -qq update; true; }`;
  await eventually(
    `Debian at ${host.ssh.address}`,
    BOOT_SECONDS,
    () => logins.run(host, ready, { options, seconds: 600 }),
    500,
  ).catch((error: unknown) => {
    throw new Error(
      `${(error as Error).message}. Fix: look at its console, and check the firmware's boot order`,
      { cause: error },
    );
  });
  installer.forget();
  session.say(host, "is installed");
}

async function writeIso(session: Session, host: HostConfig, iso: string): Promise<true> {
  await new Installer(session.cloud, host, session.logins).writeMedium(
    await build(),
    path.resolve(iso),
  );
  console.log(
    `wrote ${iso}. Boot ${host.name} from it with UEFI, and run this command again without --iso.\nIt has the installer's host key, so delete it afterwards.`,
  );
  return true;
}
