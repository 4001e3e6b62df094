import { spawnSync } from "node:child_process";
import { createPrivateKey, X509Certificate } from "node:crypto";
import * as fs from "node:fs";
import { isIPv4 } from "node:net";
import * as path from "node:path";
import type { Cloud, StackSecrets } from "../../components/config";
import { certificatesOf, isTrusted } from "../../components/config/tls";
import { authority } from "../../components/secrets/derive";
import { offersTls } from "../../components/core/tls-stages";
import { orderCertificate } from "../operations/acme";
import { LAST_MONTH } from "../../components/config/security";
import { isDue } from "../operations/renewal";
import { forThisStack } from "../outcome";
import type { Stack } from "../project/open";
import { certificateKey, plainAuthorities } from "../../components/guards/certificate";
import { ROOT } from "../../components/util/paths";
import { discard, privateFolder, writeWhole } from "../../components/util/files";

/** Days that a self-signed certificate is valid: the most that browsers accept from a private CA. */
const DAYS = "825";

interface Options {
  readonly force?: boolean;
  readonly name?: readonly string[];
  readonly csr?: boolean;
}

/** For the stack's own key, which is derived from its seed or is the secret tlsPrivateKey. */
export async function run(
  stack: Stack,
  { csr, force = false, name: names }: Options,
  verb: "authority" | "renew" | "request" | "self-sign",
  file = "",
): Promise<void> {
  if (path.relative(ROOT, path.resolve(ROOT, file)).startsWith("..")) {
    throw new Error(
      `expected a file in the project's folder, where tls.certificate can name it, got ${file}`,
    );
  }
  const state = await stack.lastUpdate();
  stack.ensureSeed(state);
  const secrets = stack.checkedSecrets(state);
  if (verb === "renew") return renew(stack, secrets, force);
  const { cloud, name } = stack.cloudBeforeTls();
  if (verb === "authority") {
    process.stdout.write(
      csr ? authorityRequest(cloud, secrets) : plainAuthorities(cloud, secrets, "controllers"),
    );
    return;
  }
  const key = certificateKey(cloud, secrets)!;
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
  writeWhole(target, certificate);
  console.log(`wrote ${file}. To use it:`);
  for (const option of ["certificate", "authority"])
    console.log(forThisStack(`  ./cloud config set tls.${option} ${file} -s ${stack.name}`));
}

function authorityRequest(cloud: Cloud, secrets: StackSecrets): string {
  const { key, name } = authority(cloud, secrets, "tls-authority-controller");
  const extensions = [
    "basicConstraints=critical,CA:true,pathlen:0",
    "keyUsage=critical,keyCertSign",
  ];
  return openssl(
    ["req", "-new", "-subj", `/CN=${name}`, ...extensions.flatMap((each) => ["-addext", each])],
    key,
  );
}

const endsSoon = ({ validFrom, validTo }: X509Certificate): boolean =>
  isDue(new Date(validTo), new Date(validFrom));

/** Changes the stack's files, and no host. */
async function renew(stack: Stack, secrets: StackSecrets, force: boolean): Promise<void> {
  const cloud = stack.cloud();
  const { security, tls } = cloud;
  const done: string[] = [];
  if (offersTls(cloud) && security.certificatesUntil !== LAST_MONTH) {
    stack.writeOption(["security", "certificatesUntil"], LAST_MONTH);
    done.push(`The hosts' certificates last until ${LAST_MONTH}.`);
  }
  if (tls?.acme) {
    const present = new X509Certificate(tls.certificate);
    const key = certificateKey(cloud, secrets)!;
    const isStandIn =
      present.issuer === present.subject || !present.checkPrivateKey(createPrivateKey(key));
    if (force || isStandIn || endsSoon(present)) {
      const request = openssl(
        ["req", "-new", "-subj", `/CN=${tls.name}`, "-addext", `subjectAltName=DNS:${tls.name}`],
        key,
      );
      const files = stack.source().raw.tls as { certificate: string };
      const chain = await orderCertificate(cloud, secrets, request);
      writeWhole(path.join(ROOT, files.certificate), chain);
      done.push(`Wrote ${files.certificate}.`);
      if (tls.authority && !isTrusted(certificatesOf(chain), certificatesOf(tls.authority)))
        done.push(
          "Set tls.authority to your CA's certificate. For a public CA: ./cloud config unset tls.authority",
        );
    }
  } else if (tls && endsSoon(new X509Certificate(tls.certificate))) {
    console.error(
      forThisStack(
        "warning: tls.certificate is due. Fix: ./cloud certificate request, or set tls.acme",
      ),
    );
  }
  console.log(
    done.length > 0
      ? forThisStack([...done, "Commit the change. To apply it: ./cloud up"].join("\n"))
      : "Nothing was renewed.",
  );
}

/** The key is in a temporary file, because openssl can't read it from Node's pipe. */
export function openssl(args: readonly string[], key: string): string {
  const folder = privateFolder("certificate");
  const file = path.join(folder, "key.pem");
  try {
    fs.writeFileSync(file, key, { mode: 0o600 });
    const done = spawnSync("openssl", [...args, "-key", file], { encoding: "utf8" });
    if (done.status === 0) return done.stdout;
    throw new Error(
      `expected a certificate from openssl, got: ${done.error?.message ?? done.stderr.trim()}`,
    );
  } finally {
    discard(folder);
  }
}
