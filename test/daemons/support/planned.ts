import { RUNNER } from "../../../components/core/document";
import { Image } from "../../unit/support/image";
import { inspect, type Planned } from "../../unit/support/plan";
import { documentsOn, labSpecs } from "../../unit/support/rendered";

/** A host's image with its name, its addresses and the files of its plan. No daemon runs. */
export async function plannedImage(plan: Planned, host: string): Promise<Image> {
  const { addresses, role } = labSpecs(plan).get(`lab-host-${host}`) as {
    addresses: Record<string, string>;
    role: string;
  };
  const stdin = (name: string) =>
    inspect(plan.named(`${name}-${host}`).inputs.stdin).value as string;
  const image = await Image.open(role);
  try {
    image.must(`hostname ${host}; sysctl -q net.ipv4.ip_nonlocal_bind=1`);
    for (const address of new Set(Object.values(addresses)))
      image.must(`ip address add ${address}/32 dev lo`);
    image.must("sh -s", stdin("base-runner"));
    image.must(`${RUNNER} --secrets`, stdin("base-secrets"));
    for (const document of documentsOn(plan, host))
      if (document.files) image.must(RUNNER, JSON.stringify({ ...document, script: undefined }));
  } catch (error) {
    image.close();
    throw error;
  }
  return image;
}
