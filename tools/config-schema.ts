import { setSecret, setSeed } from "../components/config/errors";
import { jsonSchema, minimumSeedLength, type JsonSchema } from "../components/config/schema";
import { MAY_BE_NONE } from "../components/config/safe-defaults";
import { valueAt, withValue } from "../components/config/tree";
import { BUILT_IN } from "../components/services";

/** config.schema.json, the schema of a stack file (`Pulumi.<stack>.yaml`). Editors read it by the first line of that file. */

/** An encrypted value, as `pulumi config set --secret` writes it. */
const secure: JsonSchema = {
  type: "object",
  properties: { secure: { type: "string" } },
  required: ["secure"],
  additionalProperties: false,
};

function orNone(schema: JsonSchema, option: string): JsonSchema {
  const path = option.split(".").flatMap((name) => ["properties", name]);
  const own = valueAt(schema, path) as JsonSchema;
  // The other keywords apply only to a map or a list.
  return withValue(schema, path, { ...own, type: [own.type, "string"], pattern: "^none$" });
}

export function stackFileSchema(project: string): string {
  const { properties = {}, required = [] } = MAY_BE_NONE.reduce(orNone, jsonSchema(BUILT_IN));
  const { nextSeed, seed, secrets, sshPrivateKey, tlsPrivateKey, ...plain } = properties;
  const names = { project, stack: "STACK" };
  const privateKey = (name: string, option?: JsonSchema): JsonSchema => ({
    ...secure,
    description: `${option?.description ?? ""} Set it with: ${setSecret(names, name)} < FILE`,
  });
  const options: Record<string, JsonSchema> = {
    ...plain,
    seed: {
      ...secure,
      description: `${seed?.description ?? ""} At least ${minimumSeedLength} characters. Set it with: ${setSeed(names)}`,
    },
    nextSeed: { ...secure, description: nextSeed?.description ?? "" },
    sshPrivateKey: privateKey("sshPrivateKey", sshPrivateKey),
    tlsPrivateKey: privateKey("tlsPrivateKey", tlsPrivateKey),
    secrets: {
      type: "object",
      ...(secrets?.description === undefined ? {} : { description: secrets.description }),
      additionalProperties: secure,
    },
  };
  const schema: JsonSchema = {
    $schema: "https://json-schema.org/draft/2020-12/schema",
    title: `Stack file of ${project}`,
    type: "object",
    properties: {
      config: {
        type: "object",
        properties: Object.fromEntries(
          Object.entries(options).map(([name, option]) => [`${project}:${name}`, option]),
        ),
        required: required.map((name) => `${project}:${name}`),
        // Allow the options of Pulumi itself and of its providers.
        patternProperties: { [`^(?!${project}:)`]: {} },
        additionalProperties: false,
      },
    },
    required: ["config"],
  };
  return `${JSON.stringify(schema, null, 2)}\n`;
}
