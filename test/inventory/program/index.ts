import * as pulumi from "@pulumi/pulumi";
import { Lab } from "../../../components/hosts/lab";
import { loadCloud } from "../../../components/config";
import { Secrets } from "../../../components/secrets";
import { BUILT_IN } from "../../../components/services";

// Lab hosts as Debian's installer leaves them, without the packages of a lab's images, which another stack uses as bare metal.
pulumi.runtime.registerStackTransformation(({ name, opts, props }) => {
  if (!name.startsWith("lab-image-")) return undefined;
  const { environment } = props as { environment: { LAB_SPEC: string } };
  const spec = {
    ...(JSON.parse(environment.LAB_SPEC) as object),
    environment: undefined,
    steps: [],
  };
  return {
    opts,
    props: { ...props, environment: { ...environment, LAB_SPEC: JSON.stringify(spec) } },
  };
});
const cloud = loadCloud(BUILT_IN);
new Lab("lab", { cloud, secrets: new Secrets(cloud) });

export = {};
