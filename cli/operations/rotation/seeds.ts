import type { Cloud } from "../../../components/config";
import { decoded } from "../../../components/config/spelling";
import { withValue } from "../../../components/config/tree";
import { NAMESPACE } from "../../../components/util/paths";
import { pulumi } from "../../../components/core/pulumi";
import { certificateKey } from "../../../components/guards/certificate";
import { openStackFile, projectText } from "../../project/stack-file";
import { keepingLayout, keyFor, writeProjectFile } from "../../project/stack-write";
import { createSeed, stackSecrets } from "../../project/state";
import { withContent } from "../../project/yaml-edit";

/** What a rotation writes into the stack file. */

export function addNextSeed(cloud: Cloud): void {
  const { stack, tls } = cloud;
  const secrets = stackSecrets(stack);
  keepingLayout(stack, () => {
    // Only its CA can move the public certificate to another key.
    if (tls && secrets.tlsPrivateKey === undefined)
      pulumi(
        ["config", "set", "--stack", stack, "--secret", `${NAMESPACE}:tlsPrivateKey`],
        certificateKey(cloud, secrets),
      );
    createSeed(stack, undefined, "nextSeed");
  });
}

/** In one write, so that the seed and its number never disagree. */
export function promoteSeed({ security, stack }: Cloud): void {
  const { options } = openStackFile(stack);
  const raised = withValue(decoded(options.security), ["generation"], security.generation + 1);
  write(stack, {
    security: withValue(raised, ["rotation"], undefined),
    seed: structuredClone(options.nextSeed),
  });
}

export function forgetNextSeed(stack: string): void {
  write(stack, { nextSeed: undefined });
}

function write(stack: string, options: Readonly<Record<string, unknown>>): void {
  const file = openStackFile(stack);
  const content = Object.entries(options).reduce(
    (all, [name, value]) => withValue(all, ["config", keyFor(file, name)], value),
    file.content,
  );
  writeProjectFile(file.name, withContent(projectText(file.name), file.name, content));
}
