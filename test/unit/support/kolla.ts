import * as fs from "node:fs";
import * as path from "node:path";
import type { ExecutionContext } from "ava";
import { readFiles } from "../../../cli/kolla/site";
import { openMarks } from "../../../cli/project/marks";
import type { Cloud } from "../../../components/config";
import {
  type Options,
  optionsOf,
  parsedCloud,
  readStackFile,
  set,
} from "../../fixtures/config/fixtures";
import { checkAccount, described } from "./kolla-account";
import { temporaryFolder } from "./runner";

/** Sites of kolla-ansible, and what `init` makes of them. */

export type Files = Record<string, string | Buffer>;

export const GLOBALS = `kolla_internal_vip_address: 192.0.2.9
kolla_external_vip_address: 192.0.2.10
network_interface: eno1
neutron_external_interface: eno2
`;
export const WITH_CEPH = ["glance", "cinder", "nova"]
  .map((each) => `${each}_backend_ceph: "yes"\n`)
  .join("");
export const CEPH_CONF =
  "[global]\n\tfsid = 0b6e7a52-3c1d-4f0e-9a57-2d8c4e6f1a30\n\tmon host = [v2:192.0.2.41:3300/0,v1:192.0.2.41:6789/0] mon2.example.org:7000\n";
export const MULTINODE = `[control]
ctl1 ansible_host=192.0.2.11
ctl2 ansible_host=192.0.2.12
ctl3 ansible_host=192.0.2.13
[network:children]
control
[compute]
cmp1 ansible_host=192.0.2.21
cmp2 ansible_host=192.0.2.22
[all:vars]
ansible_user=deploy
`;

/** One controller, which also has the volumes, and one compute host. */
export const SMALL = `[control]
ctl1 ansible_host=192.0.2.11
[network]
ctl1
[compute]
cmp1 ansible_host=192.0.2.21
[storage]
ctl1
[all:vars]
ansible_user=deploy
`;

export function writeSite(t: ExecutionContext, files: Files): string {
  const folder = temporaryFolder(t);
  for (const [name, text] of Object.entries(files)) {
    fs.mkdirSync(path.dirname(path.join(folder, name)), { recursive: true });
    fs.writeFileSync(path.join(folder, name), text, { mode: 0o755 });
  }
  return folder;
}

export interface Converted {
  readonly text: string;
  readonly report: string;
  readonly options: Options;
  /** `OPTION: KIND: QUESTION`, one a line. */
  readonly marks: string;
}

/** It also checks the report against the stack file. */
export async function convertFolder(fromKolla: string, ...inventory: string[]): Promise<Converted> {
  const files = await readFiles(fromKolla, inventory);
  const { account, draft } = described(files);
  checkAccount(files, account);
  const text = String(draft);
  const report = Object.entries(account)
    .map(([title, lines]) => `${[title, ...lines].join("\n  ")}\n`)
    .join("");
  const marks = openMarks(text, "").map(({ path: option, what }) => `${option}: ${what}\n`);
  return { text, report, options: optionsOf(text), marks: marks.join("") };
}

/** Five hosts, with these lines added to globals.yml. */
export function converted(
  t: ExecutionContext,
  globals: string,
  files: Files = {},
): Promise<Converted> {
  return convertFolder(
    writeSite(t, { "globals.yml": GLOBALS + globals, multinode: MULTINODE, ...files }),
  );
}

/** With host keys, BMCs, these options and the example of a provider network. It has to be valid then. */
export function filledIn({ text }: Converted, more: Options = {}): Cloud {
  const options = optionsOf(text.replace(/# (- \{name: external)/, "$1"));
  const keys = parsedCloud(readStackFile("Pulumi.production.example.yaml"), "site").hosts;
  for (const i of (options.hosts as unknown[]).keys()) {
    set(options, `hosts[${i}].ssh.hostKey`, keys[i]!.ssh.hostKey);
    set(options, `hosts[${i}].bmc`, { address: `10.20.9.1${i}` });
  }
  for (const [option, value] of Object.entries(more)) set(options, option, value);
  return parsedCloud(options, "site");
}
