import * as fs from "node:fs";
import * as path from "node:path";
import { createTwoFilesPatch, FILE_HEADERS_ONLY } from "diff";
import { isMap, isScalar, isSeq, parseDocument, type Scalar, type YAMLMap } from "yaml";
import { parseSource } from "../../components/config";
import { reboot } from "../operations/reboot";
import { stackCloud, stackSource } from "../project/stack";
import { announce, knownHost } from "../terminal";
import { run as preview } from "./preview";
import { ROOT, NAMESPACE } from "../../components/core/paths";

type Verb = "activate" | "drain" | "reboot" | "replace";

/** Reboots hosts, or changes one in the file that lists it and shows what `up` would do. */
export async function run(
  stack: string,
  _: unknown,
  verb: Verb,
  names: string | readonly string[],
): Promise<number> {
  if (typeof names === "string") return edit(stack, verb, names);
  const cloud = stackCloud(stack);
  announce(cloud);
  const hosts = names.map((name) => knownHost(cloud, name));
  await reboot(cloud, hosts, (text) => {
    console.log(text);
  });
  return 0;
}

async function edit(stack: string, verb: Verb, name: string): Promise<number> {
  const source = stackSource(stack);
  const host = knownHost(parseSource(source, { project: NAMESPACE, stack }), name);
  const file = path.join(ROOT, source.file ?? `Pulumi.${stack}.yaml`);
  const text = fs.readFileSync(file, "utf8");
  const changed =
    verb === "replace"
      ? withHostOption(text, name, "rebuild", String(host.rebuild + 1))
      : withHostOption(text, name, "state", verb === "drain" ? "drained" : "active");
  const options = { context: 3, headerOptions: FILE_HEADERS_ONLY };
  console.log(
    createTwoFilesPatch("before", path.relative(ROOT, file), text, changed, "", "", options),
  );
  fs.writeFileSync(file, changed);
  const status = await preview(stack, {}).catch((error: unknown) => {
    fs.writeFileSync(file, text);
    throw error;
  });
  console.log(`To apply this: ./cloud up -s ${stack}`);
  return status;
}

/** The text of a YAML file with an option of a host set, and all else as it was. */
export function withHostOption(text: string, host: string, option: string, value: string): string {
  const document = parseDocument(text);
  const hosts = document.getIn(["config", `${NAMESPACE}:hosts`]) ?? document.get("hosts");
  const item = (isSeq(hosts) ? hosts.items : []).find(
    (each): each is YAMLMap => isMap(each) && each.get("name") === host,
  );
  if (!item) throw new Error(`found no host ${host} to change`);
  const former = item.get(option, true);
  if (isScalar(former)) {
    const [start, end] = former.range!;
    return text.slice(0, start) + value + text.slice(end);
  }
  const name = item.get("name", true) as Scalar;
  const key = item.items.find((pair) => pair.value === name)!.key as Scalar;
  const column = key.range![0] - text.lastIndexOf("\n", key.range![0]) - 1;
  const separator = item.flow ? ", " : `\n${" ".repeat(column)}`;
  const end = name.range![1];
  return `${text.slice(0, end)}${separator}${option}: ${value}${text.slice(end)}`;
}
