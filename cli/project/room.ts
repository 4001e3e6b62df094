import * as fs from "node:fs";
import * as path from "node:path";
import { stringify } from "yaml";
import { withoutLiterals } from "../../components/config/tree";
import { parseYaml } from "../../components/config/yaml";
import { BUILT_IN } from "../../components/services";
import { failure, type Inputs, parsePlan } from "../../plan/plan";
import type { Outcome } from "../../components/util/process";
import type { Planned } from "../../plan/report/compare";
import { NAMESPACE, foldersUp } from "../../components/util/paths";
import { runPulumi } from "../../components/core/pulumi";
import { skipping } from "../../components/guards/skip";
import { isSecretOption } from "../../components/config/schema";
import { BEFORE_THE_RECORD, type FirstValues } from "../../components/config/first-values";
import { readStackFile } from "../../components/config/stack-file";
import { FIRST_VALUES } from "../../components/guards/first-values";
import { valuesOfFile } from "./first-values";
import { namesOf } from "./stack-file";
import { readText } from "../../components/config/text-file";
import { discard, privateFolder } from "../../components/util/files";
import { CLOUD } from "../../components/core/state";
import { withConfiguration } from "../../plan/report/options";

/** The seed of every preview, and of no cloud: equal secrets look equal in two plans. */
const SEED = "of-a-preview-alone-and-never-of-a-cloud-0123456789";

interface SavedPlan {
  readonly resourcePlans: Readonly<
    Record<
      string,
      {
        readonly goal: { readonly inputDiff?: { readonly adds?: Inputs } };
        readonly state?: Inputs;
      }
    >
  >;
}

/**
 * A throwaway project, state and passphrase, and the stack's file without its encrypted values: a preview here neither needs nor
 * changes the stack's own.
 */
export class Room {
  readonly folder = privateFolder("preview");
  readonly work = path.join(this.folder, "work");
  private readonly backend = path.join(this.folder, "backend");

  private constructor(
    private readonly root: string,
    readonly stack: string,
  ) {
    fs.mkdirSync(this.backend);
    linkProject(root, this.work);
  }

  /**
   * @param root A folder with the program and its packages.
   * @throws Error if it has no such stack, or there is no pulumi.
   */
  static async open(root: string, stack: string): Promise<Room> {
    const file = path.join(root, `Pulumi.${stack}.yaml`);
    if (!fs.existsSync(file)) {
      throw new Error(`${file}: there is no such file. Fix: name another stack`);
    }
    // Links lead to it from elsewhere.
    const room = new Room(path.resolve(root), stack);
    try {
      await room.pulumi(["stack", "init", stack, "--no-select"]);
      room.salt =
        /^encryptionsalt: (.*)$/m.exec(fs.readFileSync(room.stackFile, "utf8"))?.[1] ?? "";
      room.firstValues = valuesOfFile(
        readStackFile(BUILT_IN, root, namesOf(stack), true)?.options ?? {},
      );
      await room.configure(withoutSecrets(readText(file)));
      return room;
    } catch (error) {
      room.close();
      throw error;
    }
  }

  private salt = "";
  private firstValues: FirstValues = {};

  private get stackFile(): string {
    return path.join(this.work, `Pulumi.${this.stack}.yaml`);
  }

  /** @param text A stack file without secrets. */
  async configure(text: string): Promise<void> {
    fs.writeFileSync(this.stackFile, `${text}encryptionsalt: ${this.salt}\n`);
    // It is no secret, so it may be an argument.
    await this.pulumi([
      "config",
      "set",
      "--stack",
      this.stack,
      "--secret",
      `${NAMESPACE}:seed`,
      SEED,
    ]);
  }

  /** @throws Error with what the engine said, if the program refuses. */
  async preview(env: NodeJS.ProcessEnv = {}): Promise<Planned> {
    const file = path.join(this.folder, "plan.json");
    const { stdout } = await this.pulumi(
      [
        ...["preview", "--stack", this.stack, "--json", "--show-sames"],
        ...["--save-plan", file, "--show-secrets"],
      ],
      env,
    );
    const { resourcePlans } = JSON.parse(fs.readFileSync(file, "utf8")) as SavedPlan;
    const plan = parsePlan(stdout);
    const cloud = plan.steps.find(({ newState }) => newState?.type === CLOUD)?.urn ?? "";
    return {
      plan: withConfiguration(plan, resourcePlans[cloud]?.state?.configuration),
      inputs: new Map(
        Object.entries(resourcePlans).map(([urn, { goal }]) => [urn, goal.inputDiff?.adds ?? {}]),
      ),
      outputs: new Map(Object.entries(resourcePlans).map(([urn, { state }]) => [urn, state ?? {}])),
    };
  }

  private async pulumi(args: readonly string[], env: NodeJS.ProcessEnv = {}): Promise<Outcome> {
    const environment = ownEnvironment({
      backend: this.backend,
      // The lab is not looked at; if it were, it would not be a person's own.
      labState: path.join(this.folder, "lab"),
      passphrase: "of a preview alone",
      firstValues: this.firstValues,
    });
    const outcome = await runPulumi(args, {
      folder: this.work,
      // The report lists broken rules itself.
      env: { ...environment, ...skipping("policies"), ...env },
    });
    if (outcome.status !== 0)
      throw new Error(withoutFolders(failure(outcome), this.work, this.root));
    return outcome;
  }

  close(): void {
    discard(this.folder);
  }
}

/** Names files from their project's folder. The reader of a report has neither CI's checkout nor a temporary folder. */
export function withoutFolders(message: string, ...folders: readonly string[]): string {
  return folders
    .flatMap((folder) => [fs.realpathSync(folder), folder])
    .reduce(
      (text, folder) => text.replaceAll(`${folder}/`, "").replaceAll(`'${folder}'`, "'.'"),
      message,
    );
}

/** What a checkout's program makes of a stack's file. */
export async function planned(root: string, stack: string): Promise<Planned> {
  const room = await Room.open(root, stack);
  try {
    return await room.preview();
  } finally {
    room.close();
  }
}

/** A stack file without what only its passphrase can read. */
export function withoutSecrets(text: string): string {
  const { config = {} } = withoutLiterals(parseYaml(text, "the stack file").value ?? {}) as {
    config?: Record<string, unknown>;
  };
  // The cloud does without its secrets in a preview. A site's program may require its own.
  const entries = Object.entries(config).map(
    ([key, value]) =>
      [
        key,
        withoutEncrypted(
          value,
          isSecretOption(key.split(":").at(-1)!) || key.startsWith(`${NAMESPACE}:`)
            ? undefined
            : "placeholder",
        ),
      ] as const,
  );
  return stringify({ config: Object.fromEntries(entries) }, { compat: "yaml-1.1" });
}

function withoutEncrypted(value: unknown, placeholder?: string): unknown {
  if (Array.isArray(value))
    return value
      .map((each) => withoutEncrypted(each, placeholder))
      .filter((each) => each !== undefined);
  if (typeof value !== "object" || value === null) return value;
  if ("secure" in value) return placeholder;
  const all = Object.entries(value);
  const left = all
    .map(([key, each]) => [key, withoutEncrypted(each, placeholder)] as const)
    .filter(([, each]) => each !== undefined);
  // A map of nothing but passwords is one: what is left of it would be taken for a map in clear.
  return left.length === 0 && all.length > 0 ? undefined : Object.fromEntries(left);
}

/** Makes a folder the project of a checkout, by links but for what Pulumi writes to. Stack files are left out. */
export function linkProject(checkout: string, folder: string): void {
  fs.mkdirSync(folder);
  for (const name of fs.readdirSync(checkout)) {
    const [from, to] = [path.join(checkout, name), path.join(folder, name)];
    if (name === "Pulumi.yaml") fs.copyFileSync(from, to);
    else if (!name.startsWith(".") && !name.startsWith("Pulumi.")) fs.symlinkSync(from, to);
  }
  // A workspace of several projects keeps their packages in a folder above them.
  const hoisted = foldersUp(path.dirname(checkout))
    .map((above) => path.join(above, "node_modules"))
    .find((each) => fs.existsSync(each));
  if (hoisted) fs.symlinkSync(hoisted, path.join(path.dirname(folder), "node_modules"));
}

/** The environment of a person, with a state backend, a passphrase and a lab's folder that are not theirs. */
export function ownEnvironment(
  own: Readonly<{
    backend: string;
    labState: string;
    passphrase: string;
    firstValues?: FirstValues;
  }>,
): NodeJS.ProcessEnv {
  return {
    ...process.env,
    // Its empty state doesn't mean a new cloud.
    [FIRST_VALUES]: JSON.stringify(own.firstValues ?? BEFORE_THE_RECORD),
    OPENSTACK_HA_STATE: own.labState,
    PULUMI_ACCESS_TOKEN: undefined,
    PULUMI_BACKEND_URL: `file://${own.backend}`,
    PULUMI_CONFIG_PASSPHRASE: own.passphrase,
    PULUMI_CONFIG_PASSPHRASE_FILE: undefined,
    PULUMI_SKIP_UPDATE_CHECK: "true",
    SSH_AUTH_SOCK: undefined,
  };
}
