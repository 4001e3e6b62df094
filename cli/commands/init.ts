import * as fs from "node:fs";
import * as path from "node:path";
import { readStackFile, type StackFile } from "../../components/config/stack-file";
import { BUILT_IN } from "../../components/services";
import { NAMESPACE, PACKAGE } from "../../components/util/paths";
import { pulumi } from "../../components/core/pulumi";
import { projectFiles, type Site } from "../operations/site";
import type { Stack } from "../project/open";
import { useToolchain } from "../project/environment";
import { shortStack } from "../project/name";
import { namesOf } from "../project/stack-file";
import { withLayout } from "../project/stack-write";
import { createSeed } from "../project/state";
import { describeSite, type Sources } from "../describe-site";
import { readText } from "../../components/config/text-file";
import { writeWhole } from "../../components/util/files";

interface Options extends Sources {
  readonly backend: Site["backend"];
  readonly keystoneOnly?: boolean;
  readonly oneHost?: boolean;
  readonly name?: string;
  readonly secretsProvider?: string;
}

const IGNORED = ["node_modules/", ".cloud/"];

/** Writes a project into the working directory, and creates its first stack. If that fails, it leaves no file. */
export async function run(
  { name: fullName }: Stack,
  { backend, keystoneOnly = false, oneHost = false, name, secretsProvider, ...sources }: Options,
): Promise<void> {
  const folder = process.cwd();
  const project = name ?? path.basename(folder).replace(/[^\w.-]+/g, "-");
  const stack = shortStack(fullName, () => project);
  const site = { backend, keystoneOnly, oneHost, stack, name: project };
  checkNames(site);
  checkFolder(Object.keys(projectFiles(site)));
  const ignored = gitignore();
  const describes = sources.discover ?? sources.fromKolla;
  if (sources.inventory && sources.fromKolla === undefined)
    throw new Error(
      "--inventory: it names the inventory of kolla-ansible. Fix: add --from-kolla FOLDER",
    );
  if (describes && backend !== "inventory")
    throw new Error(
      `--backend: ${backend} creates its own hosts. Fix: leave it out, to describe existing servers`,
    );
  const found = describes ? await describeSite(sources) : undefined;
  const files = Object.entries(projectFiles(site, found?.text));
  useToolchain(backend);

  const made: string[] = [];
  try {
    for (const [file, text] of files) {
      made.push(fs.mkdirSync(path.dirname(file), { recursive: true }) ?? file);
      fs.writeFileSync(file, text, { mode: text.startsWith("#!") ? 0o755 : 0o644 });
    }
    // A project in a folder above may have named a backend until now.
    useToolchain(backend, { creates: true, folder });
    const provider = secretsProvider === undefined ? [] : ["--secrets-provider", secretsProvider];
    const read = (): StackFile => readStackFile(BUILT_IN, folder, namesOf(stack))!;
    const written = read();
    const text = fs.readFileSync(written.name, "utf8");
    // It is the project's only stack, so plain pulumi may as well have it selected.
    pulumi(["stack", "init", fullName, ...provider], "", { folder });
    createSeed(fullName, { folder });
    if (found?.bmcPassword) storeBmcPassword(fullName, folder, found.bmcPassword);
    // Pulumi moves the comments of empty options.
    if (found) fs.writeFileSync(written.name, withLayout(text, written, read()));
  } catch (error) {
    for (const each of made) fs.rmSync(each, { recursive: true, force: true });
    if (!(error as Error).message.includes("already exists")) throw error;
    throw new Error(
      `Pulumi's state has a project ${site.name} with a stack ${stack} already. Fix: choose another name: --name NAME`,
      { cause: error },
    );
  }
  writeWhole(".gitignore", ignored);
  console.log(`wrote ${[...files.map(([file]) => file), ".gitignore"].join(", ")}\n`);
  if (found) console.log(found.report);
  console.log(nextSteps(site, fullName, secretsProvider === undefined, found).join("\n"));
}

function storeBmcPassword(stack: string, folder: string, password: string): void {
  const option = `${NAMESPACE}:secrets.pacemaker-bmc`;
  pulumi(["config", "set", "--stack", stack, "--secret", "--path", option], password, { folder });
}

function checkNames({ name, stack }: Site): void {
  if (!/^\w[\w.-]{0,99}$/.test(name))
    throw new Error(
      `--name: expected up to 100 letters, digits and _.-, got ${JSON.stringify(name)}. Fix: use a name such as my-cloud`,
    );
  // It becomes a part of the names of interfaces, hosts and virtual machines.
  if (!/^[a-z][a-z0-9-]{0,19}$/.test(stack))
    throw new Error(
      `--stack: expected up to 20 lower-case letters, digits and hyphens, got ${JSON.stringify(stack)}. Fix: use a name such as production`,
    );
}

function checkFolder(files: readonly string[]): void {
  const taken = files.filter((file) => fs.existsSync(file));
  if (taken.length > 0)
    throw new Error(
      `this folder has ${taken.join(", ")} already. Fix: run init in a new folder. For one more stack, or to add the cloud to a program, see ${path.relative(".", path.join(PACKAGE, "docs/package.md"))}`,
    );
  if (!fs.existsSync("package.json") || !readText("package.json").includes(`"${NAMESPACE}"`))
    throw new Error(
      `expected ${NAMESPACE} in this folder's package.json, got none. Fix: run npm init -y, then npm install with its tarball or git URL`,
    );
}

function gitignore(): string {
  const lines = fs.existsSync(".gitignore") ? readText(".gitignore").trimEnd().split(/\r?\n/) : [];
  const missing = IGNORED.filter((each) => !lines.includes(each));
  return `${[...lines, ...missing].join("\n")}\n`;
}

function nextSteps(
  { backend, stack }: Site,
  fullName: string,
  hasPassphrase: boolean,
  found: { readonly bmcPassword?: string } | undefined,
): string[] {
  const [isFound, isEmpty] = [found !== undefined, found?.bmcPassword !== undefined];
  const guide = (page: string): string => path.relative(".", path.join(PACKAGE, "docs", page));
  const first = {
    lab: "To build the lab, run as root:",
    libvirt: `Prepare the hypervisor as ${guide("libvirt.md")} says. Then run:`,
    inventory: `"To production" leads from here to a cloud with backups and alerts: ${guide("production.md")}\n${isFound ? "Complete" : "Describe your servers in"} Pulumi.${stack}.yaml, as its step 3 says. Then run:`,
  }[backend];
  const file = process.env.PULUMI_CONFIG_PASSPHRASE_FILE;
  return [
    `Pulumi.${stack}.yaml has the encrypted seed of all passwords.${hasPassphrase ? ` Back up its passphrase${file ? `: ${file}` : "."}` : ""}`,
    "",
    first,
    ...(fullName === "dev" ? [] : [`  export STACK=${fullName}`]),
    ...(backend === "inventory" ? ["  ./cloud config check"] : []),
    ...(isEmpty ? ["  ./cloud host install --all"] : []),
    ...(isFound && !isEmpty
      ? [
          "  ./cloud config set secrets.pacemaker-bmc --secret    # the BMCs' password",
          "  ./cloud precheck --public-key    # add it to authorized_keys on each host",
          "  ./cloud precheck",
        ]
      : []),
    ...(isFound || backend === "libvirt"
      ? [`  ./cloud certificate self-sign tls/${stack}.pem    # and the commands that it prints`]
      : []),
    '  eval "$(./cloud env)"',
    "  pulumi up",
  ];
}
