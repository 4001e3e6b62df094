import { createTwoFilesPatch, FILE_HEADERS_ONLY } from "diff";
import { OpenStack } from "../../components/access/openstack";
import { reboot } from "../../components/guards/reboot";
import { stackOutputs } from "../project/state";
import { diskReplacement } from "../operations/replace-disk";
import { forThisStack } from "../program";
import { stackCloud } from "../project/stack";
import { announce, knownHost } from "../terminal";
import { run as preview } from "./preview";
import { planHostEdit } from "../project/stack-edit";
import { writeProjectFile } from "../project/stack-write";

type Verb = "activate" | "drain" | "reboot" | "replace" | "replace-disk";
type Disks = readonly [old?: string, next?: string];

/** Reboots hosts, or changes one in the file that lists it and shows what `up` would do. */
export async function run(
  stack: string,
  _: unknown,
  verb: Verb,
  names: string | readonly string[],
  ...disks: Disks
): Promise<number> {
  if (typeof names === "string") return edit(stack, verb, names, disks);
  const cloud = stackCloud(stack);
  announce(cloud);
  const hosts = names.map((name) => knownHost(cloud, name));
  const login = (): Promise<OpenStack> => OpenStack.admin(stackOutputs(stack));
  await reboot(cloud, hosts, login, (text) => {
    console.log(text);
  });
  return 0;
}

async function edit(stack: string, verb: Verb, name: string, [old, next]: Disks): Promise<number> {
  const host = knownHost(stackCloud(stack), name);
  const { file, before, after } =
    verb === "replace"
      ? planHostEdit(stack, host.name, "rebuild", host.rebuild + 1)
      : verb === "replace-disk"
        ? planHostEdit(stack, host.name, ...diskReplacement(host, old, next))
        : planHostEdit(stack, host.name, "state", verb === "drain" ? "drained" : "active");
  const options = { context: 3, headerOptions: FILE_HEADERS_ONLY };
  console.log(createTwoFilesPatch("before", file, before, after, "", "", options));
  writeProjectFile(file, after);
  const status = await preview(stack, {}).catch((error: unknown) => {
    writeProjectFile(file, before);
    throw error;
  });
  console.log(forThisStack(`To apply this: ./cloud up -s ${stack}`));
  return status;
}
