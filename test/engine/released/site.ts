import * as fs from "node:fs";
import * as os from "node:os";
import * as path from "node:path";
import { brotliDecompressSync } from "node:zlib";
import { linkProject, ownEnvironment } from "../../../cli/project/room";
import { NAMESPACE } from "../../../components/util/paths";
import { collect, type Outcome } from "../../../components/util/process";
import { runPulumi } from "../../../components/core/pulumi";
import { failure, type ResourceState } from "../../../plan/plan";
import { pulumi as libvirtSdk } from "../../../sdks/libvirt/package.json";

export const STACK = "released";
export const STACK_FILE = `Pulumi.${STACK}.yaml`;

/** Holds `COMMIT-BACKEND.json.br` and `COMMIT-init.json.br`, which record.ts writes. */
export const RECORDINGS = path.join(__dirname, "states");

/** What an operator has after an `up` of a release. */
export interface Recording {
  /** The stack file and the files that it names. A site that installed the package also has its project's files. */
  readonly files: Readonly<Record<string, string>>;
  /** With its secrets in clear, because ciphertext does not compress. They come from the tests' seed. */
  readonly state: { readonly deployment: { readonly resources: readonly ResourceState[] } };
}

export function readRecording(name: string): Recording {
  const packed = fs.readFileSync(path.join(RECORDINGS, `${name}.json.br`));
  return JSON.parse(brotliDecompressSync(packed).toString()) as Recording;
}

/** A temporary project and state backend for the code of a checkout. */
export class Site {
  readonly folder = fs.mkdtempSync(path.join(os.tmpdir(), "openstack-ha-released-"));
  readonly work = path.join(this.folder, "work");
  readonly environment: NodeJS.ProcessEnv = {
    ...ownEnvironment({
      backend: this.folder,
      labState: path.join(this.folder, "lab"),
      passphrase: "released",
    }),
    // Pulumi prefers plugins on PATH to installed ones.
    PATH: `${this.folder}:${process.env.PATH!}`,
    PULUMI_IGNORE_AMBIENT_PLUGINS: undefined,
    PULUMI_DISABLE_AUTOMATIC_PLUGIN_ACQUISITION: "true",
  };

  constructor(private readonly checkout: string) {
    this.replacePlugin("libvirt", libvirtSdk.version);
  }

  /** An empty project with the checkout as its installed package. */
  install(): void {
    const modules = path.join(this.work, "node_modules");
    fs.mkdirSync(modules, { recursive: true });
    fs.symlinkSync(this.checkout, path.join(modules, NAMESPACE));
    fs.symlinkSync(path.join(this.checkout, "node_modules/@pulumi"), path.join(modules, "@pulumi"));
    const manifest = { dependencies: { [NAMESPACE]: "*" } };
    fs.writeFileSync(path.join(this.work, "package.json"), JSON.stringify(manifest));
  }

  /** Makes the engine start provider.ts instead of a plugin. */
  replacePlugin(name: string, version: string, real = ""): void {
    const script = path.join(__dirname, "provider.ts");
    const words = [
      process.execPath,
      "--require",
      require.resolve("tsx/cjs"),
      script,
      version,
      real,
    ];
    fs.writeFileSync(
      path.join(this.folder, `pulumi-resource-${name}`),
      `#!/bin/sh\nexec ${words.map((word) => `'${word}'`).join(" ")} "$@"\n`,
      { mode: 0o755 },
    );
  }

  async createStack(files: Recording["files"]): Promise<void> {
    if ("Pulumi.yaml" in files) this.install();
    else linkProject(this.checkout, this.work);
    for (const [name, text] of Object.entries(files))
      fs.writeFileSync(path.join(this.work, name), text);
    await this.pulumi("stack", "init", "--no-select");
  }

  async restore({ files, state }: Recording): Promise<void> {
    await this.createStack(files);
    const file = path.join(this.folder, "state.json");
    fs.writeFileSync(file, JSON.stringify(state));
    await this.pulumi("stack", "import", "--file", file);
  }

  /** `./cloud` in the project. */
  cloud(...args: readonly string[]): Promise<Outcome> {
    const command = [path.join(this.checkout, "cli/openstack-ha.js"), ...args, "--stack", STACK];
    return collect(process.execPath, command, { cwd: this.work, env: this.environment });
  }

  /** @throws Error if it fails. */
  async migrate(): Promise<string> {
    const { status, stderr, stdout } = await this.cloud("migrate", "--yes");
    if (status !== 0) throw new Error(stderr);
    return stdout;
  }

  run(...args: readonly string[]): Promise<Outcome> {
    return runPulumi([...args, "--stack", STACK], { folder: this.work, env: this.environment });
  }

  /** @throws Error with what the engine reported, if it fails. */
  async pulumi(...args: readonly string[]): Promise<string> {
    const outcome = await this.run(...args);
    if (outcome.status !== 0) throw new Error(failure(outcome));
    return outcome.stdout;
  }

  close(): void {
    fs.rmSync(this.folder, { recursive: true, force: true });
  }
}
