import { X509Certificate } from "node:crypto";
import { isIPv4 } from "node:net";
import type { Candidate, Report } from "./rules";

const CERTIFICATE = /-----BEGIN CERTIFICATE-----[\s\S]*?-----END CERTIFICATE-----/g;

/** The certificates of a text in PEM, in their order. Throws where one of them is none. */
export function certificatesOf(pem: string): X509Certificate[] {
  return [...pem.matchAll(CERTIFICATE)].map(([text]) => new X509Certificate(text));
}

/** Whether a certificate is for a name, or an address. */
function isFor(certificate: X509Certificate, name: string): boolean {
  const found = isIPv4(name) ? certificate.checkIP(name) : certificate.checkHost(name);
  return found !== undefined;
}

/**
 * The public VIP's certificate can be read and is for what clients call it. How long it lasts is not asked here: the answer
 * would change without a change of the stack; the policies ask.
 */
export function checkTls({ settings, texts }: Candidate, report: Report): void {
  const { tls, tlsPrivateKey, vips } = settings;
  if (tls === undefined) {
    if (tlsPrivateKey !== undefined)
      report("tlsPrivateKey", "there is no certificate for it", "set tls.certificate", {
        unfinished: true,
      });
    return;
  }
  const chain = read("tls.certificate", tls.certificate, texts, report);
  const [certificate] = chain;
  checkAuthority(tls, chain, texts, report);
  const name = tls.name ?? vips?.public;
  if (certificate === undefined || name === undefined || isFor(certificate, name)) return;
  report(
    "tls.certificate",
    `${tls.certificate} is not for ${name}, but for ${certificate.subjectAltName ?? "no name"}`,
    tls.name === undefined
      ? "set tls.name to a name of the certificate, or get one for vips.public"
      : "set tls.name to one of these, or request another certificate: ./cloud certificate request",
    { unfinished: true },
  );
}

/** Clients trust the CA in `authority`; without it, public CAs only, so a self-signed certificate needs it. */
function checkAuthority(
  tls: NonNullable<Candidate["settings"]["tls"]>,
  chain: readonly X509Certificate[],
  texts: Candidate["texts"],
  report: Report,
): void {
  const last = chain.at(-1);
  if (tls.authority === undefined) {
    if (last && chain.length === 1 && isIssuedBy(last, last))
      report(
        "tls.authority",
        `is missing, and ${tls.certificate} is self-signed, so no client would trust it`,
        `set it to ${tls.certificate}, too`,
      );
    return;
  }
  const authorities = read("tls.authority", tls.authority, texts, report);
  if (!last || !authorities.length) return;
  if (isTrusted(chain, authorities)) return;
  report(
    "tls.authority",
    `${tls.authority} did not sign ${tls.certificate}. ${issuerOf(last)} did`,
    "set the certificate of that CA, or remove the option if all clients trust it",
  );
}

/** Whether one of these CAs has signed a part of the chain. */
export function isTrusted(
  chain: readonly X509Certificate[],
  authorities: readonly X509Certificate[],
): boolean {
  return chain.some((each) => authorities.some((authority) => isIssuedBy(each, authority)));
}

function isIssuedBy(certificate: X509Certificate, authority: X509Certificate): boolean {
  return certificate.checkIssued(authority) && certificate.verify(authority.publicKey);
}

function issuerOf({ issuer }: X509Certificate): string {
  return issuer.split("\n").join(", ");
}

/** The certificates of a file; none where it is refused. */
export function read(
  option: string,
  file: string,
  texts: Candidate["texts"],
  report: Report,
): readonly X509Certificate[] {
  const text = texts[file];
  if (text === undefined) {
    report(
      option,
      `${file} does not exist`,
      "set the path of a .pem file, from the project's folder",
    );
    return [];
  }
  if (text.includes("PRIVATE KEY-----")) {
    report(
      option,
      `${file} contains a private key, which every preview would show`,
      "remove it from the file, and set a new one as the secret tlsPrivateKey",
    );
    return [];
  }
  try {
    const found = certificatesOf(text);
    if (found.length) return found;
    report(option, `${file} contains no certificate`, "use a file in PEM");
  } catch (error) {
    report(option, `${file} cannot be read (${(error as Error).message})`, "use a file in PEM");
  }
  return [];
}
