import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import * as fs from "node:fs";
import * as os from "node:os";
import * as path from "node:path";
import { brotliCompressSync, constants } from "node:zlib";
import { openssl } from "../../../cli/commands/certificate";
import { PACKAGE } from "../../../components/util/paths";
import { PARALLEL } from "../../../components/core/pulumi";
import { skipping } from "../../../components/guards/skip";
import { tlsKey } from "../../../components/secrets";
import { dependencies, peerDependencies } from "../../../package.json";
import { type Options, optionsOf, SEED, set, stackFileText } from "../../fixtures/config/fixtures";
import { checkOut } from "../../support/release";
import { type Recording, RECORDINGS, Site, STACK, STACK_FILE } from "./site";

/**
 * Records the states of a release: of each backend, and of the lab that its `init` writes.
 *
 *     ./cloud run npx tsx test/engine/released/record.ts COMMIT
 *
 * The release's program runs `pulumi up` in the real engine, with providers that create nothing.
 */

const CERTIFICATE = "cloud.pem";

/** The release's own examples. All are whole clouds, with one compute host to keep the previews short. */
function clouds(checkout: string): Record<string, Options> {
  const example = (name: string): Options => {
    const options = optionsOf(fs.readFileSync(path.join(checkout, `Pulumi.${name}.yaml`), "utf8"));
    const hosts = (options.hosts as { name: string }[]).filter(
      ({ name }) => !/^cmp[2-9]/.test(name),
    );
    return { ...options, hosts };
  };
  const schema = fs.readFileSync(path.join(checkout, "config.schema.json"), "utf8");
  const tls = { certificate: CERTIFICATE, authority: CERTIFICATE, name: "cloud.example.org" };
  const lab = example("dev");
  return {
    lab,
    libvirt: {
      ...example("libvirt"),
      tls,
      hosts: (lab.hosts as object[]).map((host) => ({ ...host, failureDomain: "here" })),
    },
    inventory: {
      ...example("production.example"),
      ...(schema.includes('"openstack-ha:services"') ? { services: ["barbican", "heat"] } : {}),
      tls,
    },
  };
}

/** Valid for a century, so that the recording does not expire. */
function certificate(): string {
  const subject = [
    "-subj",
    "/CN=cloud.example.org",
    "-addext",
    "subjectAltName=DNS:cloud.example.org",
  ];
  const key = tlsKey({ seed: SEED, stack: STACK, name: "tls-public", version: 1 });
  return openssl(["req", "-x509", "-days", "36500", ...subject], key);
}

function filesOf(options: Options): Recording["files"] {
  return {
    ...(options.tls !== undefined && { [CERTIFICATE]: certificate() }),
    [STACK_FILE]: stackFileText(options),
  };
}

/** The project that the release's `init` writes, without its seed. Its certificates last, so that the recording does not expire. */
function initialized(checkout: string): Recording["files"] {
  const site = new Site(checkout);
  try {
    site.install();
    const cli = path.join(checkout, "cli/openstack-ha.js");
    execFileSync(process.execPath, [cli, "init", "--name", "my-cloud", "--stack", STACK], {
      cwd: site.work,
      env: site.environment,
    });
    const read = (name: string): string => fs.readFileSync(path.join(site.work, name), "utf8");
    const options = optionsOf(read(STACK_FILE));
    set(options, "security.certificatesUntil", "2098-06");
    return {
      "Pulumi.yaml": read("Pulumi.yaml"),
      "index.ts": read("index.ts"),
      ...filesOf(options),
    };
  } finally {
    site.close();
  }
}

function replacePlugins(site: Site): void {
  const home = process.env.PULUMI_HOME ?? path.join(os.homedir(), ".pulumi");
  for (const name of ["command", "openstack"] as const) {
    const version = { ...dependencies, ...peerDependencies }[`@pulumi/${name}`];
    const real = path.join(home, `plugins/resource-${name}-v${version}/pulumi-resource-${name}`);
    site.replacePlugin(name, version, real);
  }
  // The program looks at its hosts before their first step, and the examples' addresses are not ours.
  fs.writeFileSync(path.join(site.folder, "ssh"), "#!/bin/sh\n", { mode: 0o755 });
  // The engine must not find a plugin that would really deploy.
  site.environment.PULUMI_HOME = path.join(site.folder, "home");
}

async function record(checkout: string, files: Recording["files"]): Promise<Recording> {
  const site = new Site(checkout);
  try {
    replacePlugins(site);
    await site.createStack(files);
    await site.pulumi("config", "set", "--secret", "seed", SEED);
    if (optionsOf(files[STACK_FILE]!).backend === "inventory")
      await site.pulumi(
        "config",
        "set",
        "--secret",
        "--path",
        "secrets.pacemaker-bmc",
        "ExampleBmcPassword",
      );
    // These guards would connect to hosts.
    Object.assign(site.environment, skipping("precheck", "health", "first-server"));
    // Writing the state after every step takes minutes.
    site.environment.PULUMI_SKIP_CHECKPOINTS = "true";
    await site.pulumi(
      "up",
      "--yes",
      "--skip-preview",
      "--suppress-outputs",
      `--parallel=${PARALLEL}`,
    );
    const exported = await site.pulumi("stack", "export", "--show-secrets");
    return {
      files: { ...files, [STACK_FILE]: fs.readFileSync(path.join(site.work, STACK_FILE), "utf8") },
      state: JSON.parse(exported, (key, value: unknown) =>
        ["sourcePosition", "stackTrace"].includes(key) ? undefined : value,
      ) as Recording["state"],
    };
  } finally {
    site.close();
  }
}

/** The real plugins must find nothing to change for the release itself. Otherwise the doubles have left traces. */
async function verify(checkout: string, recording: Recording): Promise<void> {
  for (const folder of [PACKAGE, "openstack-ha-released-", `"${os.homedir()}/`])
    assert(!JSON.stringify(recording).includes(folder), `the recording names ${folder}`);
  const site = new Site(checkout);
  try {
    await site.restore(recording);
    const { status, stdout, stderr } = await site.run("preview", "--diff", "--expect-no-changes");
    assert.equal(status, 0, stdout + stderr);
  } finally {
    site.close();
  }
}

async function main(commit: string | undefined): Promise<void> {
  assert(commit !== undefined, "expected a commit, got none. Fix: record.ts COMMIT");
  const checkout = fs.mkdtempSync(path.join(os.tmpdir(), "openstack-ha-released-"));
  try {
    checkOut(commit, checkout);
    const projects = [
      ["init", initialized(checkout)] as const,
      ...Object.entries(clouds(checkout)).map(([name, each]) => [name, filesOf(each)] as const),
    ];
    for (const [name, files] of projects) {
      const recording = await record(checkout, files);
      await verify(checkout, recording);
      const file = path.join(RECORDINGS, `${commit}-${name}.json.br`);
      const params = { [constants.BROTLI_PARAM_LGWIN]: constants.BROTLI_MAX_WINDOW_BITS };
      fs.writeFileSync(file, brotliCompressSync(JSON.stringify(recording), { params }));
      console.log(`${file}: ${recording.state.deployment.resources.length} resources`);
    }
  } finally {
    fs.rmSync(checkout, { recursive: true });
  }
}

void main(process.argv[2]);
