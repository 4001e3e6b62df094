import { RUNNER } from "../../../components/core/document";
import { Image } from "../../unit/support/image";
import { type Document, inspect, type Planned } from "../../unit/support/plan";
import { documentsOn, labSpecs } from "../../unit/support/rendered";

export const stdin = (plan: Planned, name: string) =>
  inspect(plan.named(name).inputs.stdin).value as string;

export function secretOf(plan: Planned, host: string, name: string): string {
  const store = JSON.parse(stdin(plan, `base-secrets-${host}`)) as Record<
    string,
    { value: string }
  >;
  return store[name]!.value;
}

/** The image of the lab that `init` writes. It has the packages of every role, and the code of both releases. */
export const openImage = (): Promise<Image> => Image.open("controller-compute-network-storage");

/** A step without its script, because an image has no service manager. That of acme stays: it writes a file that HAProxy needs. */
export function filesOnly(document: Document): string {
  return JSON.stringify(
    document.step.service === "acme" ? document : { ...document, script: undefined },
  );
}

/** A host before its first step: the image with its name, its addresses, the runner and its secrets. */
export async function hostImage(
  plan: Planned,
  host: string,
  prepare?: (image: Image) => void,
): Promise<Image> {
  const { addresses } = labSpecs(plan).get(`lab-host-${host}`) as {
    addresses: Record<string, string>;
  };
  const image = await openImage();
  try {
    image.must(`hostname ${host}`);
    for (const address of new Set(Object.values(addresses)))
      image.must(`ip address add ${address}/32 dev lo`);
    image.must("sh -s", stdin(plan, `base-runner-${host}`));
    image.must(`${RUNNER} --secrets`, stdin(plan, `base-secrets-${host}`));
    prepare?.(image);
  } catch (error) {
    image.close();
    throw error;
  }
  return image;
}

/** Writes the certificates and CAs that a host's daemons share. */
export function writeCertificates(image: Image, plan: Planned, host: string): void {
  const base = JSON.parse(stdin(plan, `base-configure-${host}`)) as Document;
  const files = Object.entries(base.files!).filter(([file]) => file.startsWith("/etc/ssl/"));
  image.must(RUNNER, filesOnly({ ...base, files: Object.fromEntries(files) }));
}

/** A host with the files of its plan. No daemon runs. */
export function plannedImage(plan: Planned, host: string): Promise<Image> {
  return hostImage(plan, host, (image) => {
    image.must("sysctl -q net.ipv4.ip_nonlocal_bind=1");
    for (const document of documentsOn(plan, host))
      if (document.files) image.must(RUNNER, filesOnly(document));
  });
}

/** Starts a daemon that ends with the image. It logs to /tmp/NAME.log. */
export function startDaemon(image: Image, name: string, command: string): void {
  image.must(`setsid ${command} </dev/null &>/tmp/${name}.log &`);
}

/** Writes /tmp/localhost.pem and /tmp/localhost.key for a test's server. */
export function localCertificate(image: Image): string {
  image.must(`cd /tmp; openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -noenc -subj /CN=localhost \\
-addext subjectAltName=DNS:localhost,IP:127.0.0.1 -keyout localhost.key -out localhost.pem && chmod 644 localhost.key`);
  return image.read("/tmp/localhost.pem");
}
