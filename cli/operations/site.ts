import * as fs from "node:fs";
import * as path from "node:path";
import { parseDocument, stringify, type YAMLMap, type YAMLSeq } from "yaml";
import type { Cloud } from "../../components/config";
import { NAMESPACE, PACKAGE } from "../../components/util/paths";
import { NEWEST_RELEASE } from "../../components/config/release";
import { roles } from "../../components/config/schema";
import { isSlowMachine } from "../../components/config/slow-machine";

/** The files of a site's new project. */

export interface Site {
  /** Of the Pulumi project. */
  readonly name: string;
  readonly stack: string;
  readonly backend: Cloud["backend"];
  readonly keystoneOnly: boolean;
  readonly oneHost?: boolean;
}

const STACK_FILES: Readonly<Record<Cloud["backend"], string>> = {
  lab: "cli/templates/lab.yaml",
  libvirt: "cli/templates/libvirt.yaml",
  inventory: "examples/three-servers.yaml",
};
/** The example for bare metal names it, so that it can be previewed before it is filled in. */
const CERTIFICATE = "tls/production.example.pem";
const WORKFLOW = ".github/workflows/preview.yml";
const COMMENT_WORKFLOW = ".github/workflows/preview-comment.yml";

/** Texts by path. @param found Options of the site's own servers, instead of an example. */
export function projectFiles(site: Site, found?: string): Record<string, string> {
  const forStack = (workflow: string): string =>
    read(workflow).replace(/stack: \[.*\]/g, `stack: ["${site.stack}"]`);
  return {
    "Pulumi.yaml": stringify({ name: site.name }) + read("cli/templates/project.yaml"),
    [`Pulumi.${site.stack}.yaml`]: stackFile(site, found),
    "index.ts": read("cli/templates/index.ts"),
    "tsconfig.json": read("cli/templates/typescript.json"),
    cloud: read("cli/templates/cloud"),
    [WORKFLOW]: forStack(WORKFLOW),
    [COMMENT_WORKFLOW]: read(COMMENT_WORKFLOW),
    ".github/workflows/update.yml": forStack("cli/templates/update.yml"),
    ...(site.backend === "inventory" && !found ? { [CERTIFICATE]: read(CERTIFICATE) } : {}),
  };
}

function stackFile({ backend, keystoneOnly, oneHost }: Site, found?: string): string {
  // An example's receiver would look like a real one, and get nothing.
  const example = (): string =>
    read(STACK_FILES[backend])
      .replace(/^(#.*\n)+/, "")
      .replace(/^.*:(backup|monitoring):.*\n/gm, "");
  const whole = found ?? example();
  const current = `${whole.replace(/^.*:(release|safeDefaults|security):.*\n/gm, "")}\
  ${NAMESPACE}:release: "${NEWEST_RELEASE}"
  ${NAMESPACE}:security: {tls: required}
${backend === "lab" ? `  ${NAMESPACE}:lab: {slowMachine: ${isSlowMachine()}}\n` : `  ${NAMESPACE}:safeDefaults: true\n`}`;
  const text = oneHost ? firstHostAlone(current) : current;
  return `# yaml-language-server: $schema=./node_modules/${NAMESPACE}/config.schema.json
#
# All options are in node_modules/${NAMESPACE}/docs/options.md. To check this file: ./cloud config check
${keystoneOnly ? controllersAlone(text) : text}`;
}

function firstHostAlone(text: string): string {
  const document = parseDocument(text);
  const hosts = document.getIn(["config", `${NAMESPACE}:hosts`]) as YAMLSeq<YAMLMap>;
  const first = hosts.items[0]!;

  hosts.items = [first];
  // Its volumes are in Ceph.
  const all = roles.filter((role) => role !== "volume" && role !== "witness");
  first.set("roles", document.createNode(all, { flow: true }));
  first.delete("bmc");

  document.setIn(["config", `${NAMESPACE}:highAvailability`], false);
  return document.toString({ flowCollectionPadding: false, lineWidth: 0 });
}

function controllersAlone(text: string): string {
  const document = parseDocument(text);
  const hosts = document.getIn(["config", `${NAMESPACE}:hosts`]) as YAMLSeq<YAMLMap>;
  hosts.items = hosts.items.filter((host) =>
    (host.get("roles") as YAMLSeq).toJSON().includes("controller"),
  );
  for (const host of hosts.items) {
    host.set("roles", document.createNode(["controller"], { flow: true }));
    host.delete("disks");
  }
  return document.toString({ flowCollectionPadding: false, lineWidth: 0 });
}

function read(file: string): string {
  return fs.readFileSync(path.join(PACKAGE, file), "utf8");
}
