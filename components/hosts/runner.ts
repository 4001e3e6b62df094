import * as path from "node:path";
import * as command from "@pulumi/command";
import * as pulumi from "@pulumi/pulumi";
import type { Secrets } from "../secrets";
import { asRoot, FREEZE, RUNNER, scriptFile, sortedJson } from "../core/document";
import { stretched } from "../core/time";
import { type Host, withMachine } from "../core/host";
import type { SharedTexts } from "./shared-texts";
import { supervised } from "./supervisor";
import type { Journal } from "../core/journal";
import { patchFiles } from "../release/patches";

/** The program that runs steps on a host (scripts/lib/step.py), and the secrets that the steps name. */

export function installRunner(
  host: Host,
  journal: Journal,
  shared: SharedTexts,
  parent: pulumi.Resource,
): command.remote.Command {
  const plain = runnerScript();
  // Nothing that a controller needs depends on the size of the cloud.
  const stdin = host.roles.includes("controller") ? plain : shared.library.sourced(plain);
  return run(
    `base-runner-${host.name}`,
    host,
    journal,
    "sh -s",
    { stdin, plain },
    {
      parent,
      dependsOn: [...host.up, ...shared.before(stdin)],
      hooks: shared.hooksFor(host, stdin),
    },
  );
}

/** What a host is sent, and a text without secrets that changes with it. */
export interface Sent {
  readonly stdin: pulumi.Input<string>;
  readonly plain: string;
}

/** The only resource of a host with secret input. */
export function storeSecrets(
  host: Host,
  journal: Journal,
  document: Sent,
  options: pulumi.CustomResourceOptions,
): command.remote.Command {
  return run(`base-secrets-${host.name}`, host, journal, `${RUNNER} --secrets`, document, options);
}

function run(
  name: string,
  host: Host,
  journal: Journal,
  program: string,
  { stdin, plain }: Sent,
  options: pulumi.CustomResourceOptions,
): command.remote.Command {
  const create = asRoot(host, program);
  return new command.remote.Command(
    name,
    {
      connection: host.connection,
      create,
      ...journal.enter(name, create, plain),
      stdin,
      addPreviousOutputInEnv: false,
    },
    supervised(
      host,
      // apt may wait 300 s for its lock, twice.
      { name, seconds: stretched(900), usesRunner: program.startsWith(RUNNER) },
      { ...options, ...withMachine(host) },
    ),
  );
}

/** Secrets with their versions, as the runner keeps them. */
export function secretsDocument(secrets: Secrets, names: readonly string[]): Sent {
  const stdin = pulumi.secret(
    pulumi
      .all(names.map((name) => secrets.value(name)))
      .apply((values) =>
        sortedJson(
          Object.fromEntries(
            names.map((name, i) => [
              name,
              { version: secrets.ref(name).version, value: values[i] },
            ]),
          ),
        ),
      ),
  );
  return { stdin, plain: JSON.stringify(names.map((name) => secrets.ref(name))) };
}

export function joinedSecrets(...parts: readonly Sent[]): Sent {
  const stdin = pulumi
    .all(parts.map((each) => each.stdin))
    .apply((texts) =>
      sortedJson(Object.assign({}, ...texts.map((text) => JSON.parse(text) as object))),
    );
  return { stdin: pulumi.secret(stdin), plain: parts.map(({ plain }) => plain).join("") };
}

/** scripts/lib as one shell script that puts the runner on a host. */
export function runnerScript(): string {
  return (script ??= joinedScripts());
}

let script: string | undefined;

const DISCONNECT = "/usr/local/lib/openstack-ha/disconnect.py";

function joinedScripts(): string {
  const read = (name: string): string => scriptFile(`lib/${name}`);
  const install = (mode: string, target: string, content: string): string => {
    const end = `END_OF_${path.basename(target).toUpperCase().replace(/\W/g, "_")}`;
    return `install_file ${mode} ${target} <<'${end}'\n${content}${end}\n`;
  };
  const here = (mode: string, target: string, name: string): string =>
    install(mode, target, read(name));
  return [
    read("install.sh"),
    "want_packages jq python3",
    // The last sources the others.
    ...["api.sh", "locks.sh", "packages.sh", "sql.sh", "time.sh", "units.sh", "lib.sh"].map(
      (name) => here("644", `/usr/local/lib/openstack-ha/${name}`, name),
    ),
    here("644", FREEZE, "freeze.py"),
    ...patchFiles().map(({ content, file, mode }) => install(mode, file, content)),
    here("755", DISCONNECT, "disconnect.py"),
    here("755", RUNNER, "step.py"),
    "finish",
    `${DISCONNECT} $$ || true`,
    "",
  ].join("\n");
}
