import { spawnSync } from "node:child_process";
import * as fs from "node:fs";
import { isIPv4 } from "node:net";
import * as os from "node:os";
import * as path from "node:path";
import { cloudBeforeTls } from "../project/stack";
import { certificateKey } from "../../components/guards/certificate";
import { openStack } from "../project/engine";
import { ROOT } from "../../components/core/paths";
import { stackSecrets, ensureSeed } from "../project/state";

/** Days that a self-signed certificate is valid: the most that browsers accept from a private CA. */
const DAYS = "825";

/** For the stack's own key, which is derived from its seed or is the secret tlsPrivateKey. */
export async function run(
  stack: string,
  { name: names }: { readonly name?: readonly string[] },
  verb: "request" | "self-sign",
  file = "",
): Promise<void> {
  if (path.relative(ROOT, path.resolve(ROOT, file)).startsWith("..")) {
    throw new Error(
      `expected a file in the project's folder, where tls.certificate can name it, got ${file}`,
    );
  }
  const { known } = await openStack(stack);
  ensureSeed(stack, known);
  const { cloud, name } = cloudBeforeTls(stack);
  const key = certificateKey(cloud, stackSecrets(stack))!;
  const alternatives = (names ?? [name]).map((each) => `${isIPv4(each) ? "IP" : "DNS"}:${each}`);
  const subject = [
    ...["-subj", `/CN=${names?.[0] ?? name}`],
    ...["-addext", `subjectAltName=${alternatives.join(",")}`],
  ];
  if (verb === "request") {
    process.stdout.write(openssl(["req", "-new", ...subject], key));
    return;
  }
  const certificate = openssl(["req", "-x509", "-days", DAYS, ...subject], key);
  const target = path.resolve(ROOT, file);
  fs.mkdirSync(path.dirname(target), { recursive: true });
  fs.writeFileSync(`${target}.new`, certificate);
  fs.renameSync(`${target}.new`, target);
  console.log(`wrote ${file}. To use it:`);
  for (const option of ["certificate", "authority"])
    console.log(`  ./cloud config set tls.${option} ${file} -s ${stack}`);
}

/** The key is in a temporary file, because openssl can't read it from Node's pipe. */
export function openssl(args: readonly string[], key: string): string {
  const folder = fs.mkdtempSync(path.join(os.tmpdir(), "openstack-ha-certificate-"));
  const file = path.join(folder, "key.pem");
  try {
    fs.writeFileSync(file, key, { mode: 0o600 });
    const done = spawnSync("openssl", [...args, "-key", file], { encoding: "utf8" });
    if (done.status === 0) return done.stdout;
    throw new Error(
      `expected a certificate from openssl, got: ${done.error?.message ?? done.stderr.trim()}`,
    );
  } finally {
    fs.rmSync(folder, { recursive: true });
  }
}
