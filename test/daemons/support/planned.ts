import { RUNNER } from "../../../components/core/document";
import { Image } from "../../unit/support/image";
import { inspect, type Planned } from "../../unit/support/plan";
import { documentsOn, labSpecs } from "../../unit/support/rendered";

export const stdin = (plan: Planned, name: string) =>
  inspect(plan.named(name).inputs.stdin).value as string;

export const labHost = (plan: Planned, host: string) =>
  labSpecs(plan).get(`lab-host-${host}`) as { addresses: Record<string, string>; role: string };

/** A host before its first step: its image with its name, its addresses, the runner and its secrets. */
export async function hostImage(
  plan: Planned,
  host: string,
  prepare?: (image: Image) => void,
): Promise<Image> {
  const { addresses, role } = labHost(plan, host);
  const image = await Image.open(role);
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

/** The same with the files of its plan. No daemon runs. */
export function plannedImage(plan: Planned, host: string): Promise<Image> {
  return hostImage(plan, host, (image) => {
    image.must("sysctl -q net.ipv4.ip_nonlocal_bind=1");
    for (const document of documentsOn(plan, host))
      if (document.files) image.must(RUNNER, JSON.stringify({ ...document, script: undefined }));
  });
}
