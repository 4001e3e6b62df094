import { createPrivateKey } from "node:crypto";
import * as fs from "node:fs";
import * as path from "node:path";
import type { Cloud, StackSecrets } from "../../components/config";
import { acmeSecret } from "../../components/config/given-secrets";
import { collect } from "../../components/util/process";
import { printable } from "../../components/util/text";
import { LETS_ENCRYPT } from "../../components/core/url";
import { plainSecret, tlsKey } from "../../components/secrets";
import { derivationKey } from "../../components/secrets/derive";
import { discard, privateFolder } from "../../components/util/files";

/** Gets a certificate from the CA of `tls.acme`, by lego. HAProxy answers the CA's question by itself, so no host changes. */
export async function orderCertificate(
  cloud: Cloud,
  secrets: StackSecrets,
  request: string,
): Promise<string> {
  const { acme, name } = cloud.tls!;
  const { directory = LETS_ENCRYPT, dns, email, variables } = acme!;
  const given = variables.map(
    (each) => [each, plainSecret(cloud, secrets, acmeSecret(each))] as const,
  );
  const folder = privateFolder("acme");
  try {
    const keys = path.join(
      folder,
      "accounts",
      new URL(directory).host.replace(":", "_"),
      email,
      "keys",
    );
    const key = createPrivateKey(tlsKey(derivationKey(cloud, secrets, "acme-account")));
    fs.mkdirSync(keys, { recursive: true });
    fs.writeFileSync(path.join(keys, `${email}.key`), key.export({ format: "pem", type: "sec1" }));
    fs.writeFileSync(path.join(folder, "request"), request);
    const flags = [
      `path=${folder}`,
      `server=${directory}`,
      `email=${email}`,
      "accept-tos",
      `csr=${folder}/request`,
      ...(dns ? [`dns=${dns}`] : ["http", `http.webroot=${folder}`]),
    ];
    const { status, stderr } = await collect(
      "env",
      ["lego", ...flags.map((flag) => `--${flag}`), "run"],
      { env: { ...process.env, ...Object.fromEntries(given) }, timeout: 900_000 },
    );
    if (status === 127)
      throw new Error("expected lego on this machine, got none. Fix: sudo apt-get install lego");
    if (status === 0)
      return fs.readFileSync(path.join(folder, "certificates", `${name}.crt`), "utf8");
    if (stderr.includes("unrecognized DNS provider"))
      throw new Error(
        `tls.acme.dns: this lego has no provider ${dns!}. Debian's lacks many that its help lists. Fix: put lego's own build of version 4 at /usr/local/bin/lego, here and on the controllers`,
      );
    const fix = dns
      ? `list the variables of \`lego dnshelp -c ${dns}\` in tls.acme.variables, and set their secrets`
      : `run ./cloud up first, and let the CA reach port 80 of ${name}`;
    throw new Error(
      `expected a certificate for ${name}, got: ${printable(stderr.trim().split("\n").at(-1)!)}. Fix: ${fix}`,
    );
  } finally {
    discard(folder);
  }
}
