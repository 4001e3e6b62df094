import type { HostConfig } from "../../../components/config";
import type { Path } from "../../../components/config/tree";
import { columns, plural, printable } from "../../../components/util/text";
import type { Stack } from "../../project/open";
import { applyEdit } from "../../project/stack-edit";
import { confirm, knownHost } from "../../terminal";
import { type Facts, gib } from "./facts";
import type { InstallOptions } from "./install";
import { namedPorts, proposedDisks } from "./proposal";
import { forEach, needInstallOption, Session } from "./session";

/** `./cloud host inspect`: where a BMC tells too little, the installer tells the rest. It stays running for `host install`. */

/** @returns false if the operator said no. */
export async function inspect(
  stack: Stack,
  names: readonly string[],
  { all, serve, yes }: InstallOptions,
): Promise<boolean> {
  if (names.length > 0 === Boolean(all))
    throw new Error(
      "expected hosts or --all. Fix: name the hosts, or add --all for those without install.disks",
    );
  const session = await Session.open(stack);
  const { cloud, known } = session;
  const hosts = all
    ? cloud.hosts.filter(
        (host) =>
          host.install &&
          (host.install.disks.length === 0 || lacksPorts(host)) &&
          !known.some(({ name }) => name === host.name),
      )
    : [...new Set(names.map((name) => knownHost(cloud, name)))];
  hosts.forEach(needInstallOption);
  const targets = await forEach(
    hosts.map((host) => ({ host })),
    async ({ host }) => {
      if (session.isInService(host) || (await session.running(host))?.cloud)
        throw new Error(
          `it is in service. Fix: if it is lost, run \`./cloud host replace ${host.name}\` first`,
        );
      return session.target(host);
    },
  );
  if (targets.length === 0) {
    console.log("the stack file has the ports and disks of all hosts");
    return true;
  }
  const running = targets
    .filter(({ identity, isBooted }) => !isBooted && identity!.isOn)
    .map(({ host }) => host.name);
  const question = `Switch ${running.join(", ")} off, to boot the installer? It changes no disk.`;
  if (running.length > 0 && !yes && !(await confirm(question))) return false;

  await session.inInstallers(targets, serve, ({ host }, facts) => {
    session.say(
      host,
      `has ${plural(facts.processors, "processor")} and ${facts.memoryGiB} GiB of memory`,
    );
    console.log(partsText(facts));
    for (const [option, value] of missingOptions(host, facts)) {
      const shown = `${option.join(".")} of ${host.name} to ${JSON.stringify(value)}`;
      if (stack.isInCode) console.log(`Set ${shown} in your program.`);
      else {
        const { file } = applyEdit(() => stack.planHostEdit(host.name, option, value));
        console.log(`CHECK in ${file}: set ${shown}`);
      }
    }
    return Promise.resolve();
  });
  return true;
}

/** Other names than those of discovery are the kernel's, and need no MAC address. */
function lacksPorts({ interfaces = {}, ports }: HostConfig): boolean {
  const isNamed = JSON.stringify([ports, interfaces]).includes('"port1');
  return isNamed && !Object.values(interfaces).some(({ mac }) => mac);
}

function partsText({ disks, ports }: Facts): string {
  const rows = [
    ...ports.map(({ hasLink, label, mac, megabits }) => [
      label,
      mac,
      hasLink ? `link, ${megabits} Mbit/s` : "no link",
    ]),
    ...disks.map(({ bytes, content, label, path }) => [
      path,
      `${gib(bytes)} ${label}`,
      content.join(", ") || "empty",
    ]),
  ];
  return columns(rows)
    .map((line) => `        ${printable(line)}`)
    .join("\n");
}

/** What the entry lacks. It keeps what it has. Pure. */
export function missingOptions(host: HostConfig, facts: Facts): [Path, unknown][] {
  const options: [Path, unknown][] = [];
  if (lacksPorts(host))
    for (const [name, { mac }] of namedPorts(facts)) options.push([["interfaces", name], { mac }]);
  const free = facts.disks.filter(
    ({ isUsb, paths }) => !isUsb && !paths.some((each) => host.disks.includes(each)),
  );
  const needsOsd = host.roles.includes("storage") && host.disks.length === 0;
  const disks = host.install!.disks.length === 0 ? proposedDisks(free, needsOsd) : undefined;
  if (disks) options.push([["install", "disks"], disks.system]);
  if (disks?.ceph.length) options.push([["disks"], disks.ceph]);
  return options;
}
