import type { Cloud } from "../../../components/config";
import { decoded } from "../../../components/config/spelling";
import { type Options, withValue } from "../../../components/config/tree";
import { NAMESPACE } from "../../../components/util/paths";
import { pulumi } from "../../../components/core/pulumi";
import { certificateKey } from "../../../components/guards/certificate";
import { Stack } from "../../project/open";
import { changeStackFile, keyFor, throughCopy } from "../../project/stack-write";
import { createSeed } from "../../project/state";

/** What a rotation writes into the stack file. */

export function addNextSeed(cloud: Cloud): void {
  const { stack, tls } = cloud;
  const secrets = Stack.of(cloud).secrets();
  throughCopy(stack, (place) => {
    // Only its CA can move the public certificate to another key.
    if (tls && secrets.tlsPrivateKey === undefined)
      pulumi(
        ["config", "set", "--stack", stack, "--secret", `${NAMESPACE}:tlsPrivateKey`],
        certificateKey(cloud, secrets),
        place,
      );
    createSeed(stack, place, "nextSeed");
  });
}

/** In one write, so that the seed and its number never disagree. */
export function promoteSeed(cloud: Cloud): void {
  const { security } = cloud;
  write(Stack.of(cloud), (options) => {
    const raised = withValue(decoded(options.security), ["generation"], security.generation + 1);
    return {
      security: withValue(raised, ["rotation"], undefined),
      seed: structuredClone(options.nextSeed),
    };
  });
}

export function forgetNextSeed(stack: Stack): void {
  write(stack, () => ({ nextSeed: undefined }));
}

function write(stack: Stack, changed: (options: Options) => Options): void {
  changeStackFile(stack.name, (file) =>
    Object.entries(changed(file.options)).reduce(
      (all, [name, value]) => withValue(all, ["config", keyFor(file, name)], value),
      file.content,
    ),
  );
}
