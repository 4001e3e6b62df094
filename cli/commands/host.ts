import { createTwoFilesPatch, FILE_HEADERS_ONLY } from "diff";
import type { HostConfig } from "../../components/config";
import { builtRoles } from "../../components/config/retired";
import { reboot } from "../../components/procedures/reboot";
import { hostNetwork, type NetworkOptions } from "../operations/host-network";
import { inspect } from "../operations/install/inspect";
import { install, type InstallOptions } from "../operations/install/install";
import { noteErased, wipe } from "../operations/install/wipe";
import { diskReplacement } from "../operations/replace-disk";
import { trust } from "../operations/trust";
import { FOUND_PROBLEM, forThisStack } from "../outcome";
import type { Stack } from "../project/open";
import { applyEdit } from "../project/stack-edit";
import { projectText } from "../project/stack-file";
import { writeProjectFile } from "../project/stack-write";
import { announce, knownHost } from "../terminal";
import { run as preview } from "./preview";
import { withFileLock } from "../project/file-lock";

type Options = InstallOptions & NetworkOptions & { readonly done?: boolean };
type Change = readonly [option: string, value: unknown];

type Arguments =
  | readonly ["activate" | "drain" | "network" | "replace" | "wipe", string]
  | readonly ["inspect" | "install" | "reboot" | "trust", readonly string[]]
  | readonly ["replace-disk", string, (string | undefined)?, (string | undefined)?]
  | readonly ["retire", string, readonly string[]];

export async function run(stack: Stack, options: Options, ...args: Arguments): Promise<number> {
  const status = (isDone: boolean): number => (isDone ? 0 : FOUND_PROBLEM);
  switch (args[0]) {
    case "inspect":
      return status(await inspect(stack, args[1], options));
    case "install":
      return status(await install(stack, args[1], options));
    case "network":
      return hostNetwork(stack, args[1], options);
    case "trust":
      return trust(stack, args[1], options.yes);
    case "wipe":
      if (options.done) return noteErased(stack, args[1]);
      return status(await wipe(stack, args[1], options));
    case "reboot":
      return rebootHosts(stack, args[1]);
  }
  const host = knownHost(stack.cloud(), args[1]);
  switch (args[0]) {
    case "activate":
      return edit(stack, host, [
        ["state", "active"],
        ...(host.retired && host.state !== "absent" ? [["retired", undefined] as const] : []),
      ]);
    case "drain":
      return edit(stack, host, [["state", "drained"]]);
    case "replace":
      return replace(stack, host, options);
    case "replace-disk":
      return edit(stack, host, diskReplacement(host, args[2], args[3]));
    case "retire":
      return edit(stack, host, [["retired", retiredRoles(host, args[2])]]);
  }
}

async function rebootHosts(stack: Stack, names: readonly string[]): Promise<number> {
  const cloud = stack.cloud();
  announce(cloud);
  const hosts = names.map((name) => knownHost(cloud, name));
  await reboot(cloud, hosts, console.log);
  return 0;
}

function retiredRoles(host: HostConfig, words: readonly string[]): string[] {
  const all: readonly string[] = builtRoles(host);
  const named = words.flatMap((each) => each.toLowerCase().split(/[\s,]+/)).filter(Boolean);
  const other = named.find((role) => !all.includes(role));
  if (other)
    throw new Error(`${host.name} has no role ${other}. Fix: choose from ${all.join(", ")}`);
  const retired = [...named, ...(host.retired ?? [])];
  return all.filter((role) => named.length === 0 || retired.includes(role));
}

function reinstalled({ keys = 1, rebuild: former }: HostConfig, rebuild: number): Change[] {
  return [
    ["rebuild", rebuild],
    ["keys", Math.max(rebuild, keys + Number(rebuild > former))],
  ];
}

/** A host that `host install` can install gets its new system at once. */
async function replace(stack: Stack, host: HostConfig, options: Options): Promise<number> {
  const state = await stack.lastUpdate();
  if (!host.install) return edit(stack, host, reinstalled(host, host.rebuild + 1));
  const known = state.known.find(({ name }) => name === host.name);
  if (!known)
    throw new Error(
      `${host.name} is no host of the cloud yet. Fix: run \`./cloud host install ${host.name}\``,
    );
  // An interrupted run has raised it already.
  const status = await edit(
    stack,
    host,
    reinstalled(host, Math.max(host.rebuild, known.rebuild + 1)),
    false,
  );
  if (status !== 0) return status;
  const isDone = await install(stack, [host.name], options);
  console.log(
    forThisStack(
      isDone
        ? `To let it join: ./cloud up -s ${stack.name}`
        : `To go on: ./cloud host replace ${host.name}. To keep the host as it is, set rebuild to ${known.rebuild}, and take back the change of keys`,
    ),
  );
  return isDone ? 0 : FOUND_PROBLEM;
}

/** Changes a host in the file that lists it, and shows what `up` would do. */
async function edit(
  stack: Stack,
  host: HostConfig,
  changes: readonly Change[],
  advises = true,
): Promise<number> {
  const edits = withFileLock(() =>
    changes.map(([option, value]) => applyEdit(() => stack.planHostEdit(host.name, option, value))),
  );
  const [{ before, file }, { after }] = [edits[0]!, edits.at(-1)!];
  const options = { context: 3, headerOptions: FILE_HEADERS_ONLY };
  console.log(createTwoFilesPatch("before", file, before, after, "", "", options));
  const status = await preview(stack, {}).catch((error: unknown) => {
    withFileLock(() => {
      if (projectText(file) === after) writeProjectFile(file, before, after);
      else
        console.error(`warning: ${file} has changed again, so the edit above stays. Fix: undo it`);
    });
    throw error;
  });
  if (advises) console.log(forThisStack(`To apply this: ./cloud up -s ${stack.name}`));
  return status;
}
