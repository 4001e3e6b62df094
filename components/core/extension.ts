import { spawnSync } from "node:child_process";
import * as fs from "node:fs";
import * as path from "node:path";
import { z } from "zod";
import type { Cloud } from "../config";
import { text } from "../config/primitives";
import { checkArguments } from "./arguments";
import { scriptFile } from "./document";
import type { SiteRule } from "./rule";
import type { Service } from "./service";

/** What a site's module exports (docs/extend.md). */

/** It rises when a module that worked would need a change. */
export const INTERFACE_VERSION = 1;

export interface Extension {
  readonly interfaceVersion: typeof INTERFACE_VERSION;
  /** From `defineOptions`. */
  readonly options?: SiteOptions<unknown>;
  /** Passwords by name. The stack derives each from its seed, unless it is `given`: then the operator sets it. */
  readonly secrets?: Readonly<Record<string, { readonly meaning: string; readonly given?: true }>>;
  /** From `hostStep`. */
  readonly steps?: readonly Service[];
  /** From `apiService`. They come after the steps. */
  readonly services?: readonly Service[];
  readonly rules?: readonly SiteRule[];
}

/** Gives a cloud's values. */
export interface SiteOptions<Values> {
  (cloud: Pick<Cloud, "site">): Values;
  /** They are below `site.BLOCK` in the stack file. */
  readonly block: string;
  readonly schema: z.ZodType;
}

/** It becomes part of the names of resources, files and secrets. */
export const siteName = text(
  /^[a-z][a-z0-9]*(?:-[a-z0-9]+)*$/,
  "is not a valid name",
  "use small letters, digits and inner hyphens",
).max(32);

export const callback = z.custom((value) => typeof value === "function", {
  error: "expected a function; write one, such as (cloud) => …",
});

const built = (builder: string): z.ZodType =>
  z.custom((value) => typeof (value as Partial<Service> | null)?.check === "function", {
    error: `expected what ${builder}() returns; wrap it in ${builder}()`,
  });

const sentence = z.string().min(1);

const extension = z.strictObject({
  interfaceVersion: z.literal(INTERFACE_VERSION, {
    error: ({ input }) =>
      `expected ${INTERFACE_VERSION}, got ${JSON.stringify(input)}; use the version of openstack-ha that it was written for`,
  }),
  options: z
    .custom((value) => typeof value === "function" && "schema" in value, {
      error: "expected what defineOptions() returns; wrap them in defineOptions()",
    })
    .optional(),
  secrets: z
    .record(siteName, z.strictObject({ meaning: sentence, given: z.literal(true).optional() }))
    .optional(),
  steps: z.array(built("hostStep")).optional(),
  services: z.array(built("apiService")).optional(),
  rules: z
    .array(
      z.strictObject({
        ...{ name: siteName, severity: z.enum(["mandatory", "advisory"]) },
        ...{ demand: sentence, reason: sentence, fix: sentence, find: callback },
      }),
    )
    .optional(),
});

/** The default export of a module that the option `extensions` names. */
export function defineExtension(definition: Extension): Extension {
  checkArguments("defineExtension", extension, definition);
  return definition;
}

/** Options below `site.BLOCK` in the stack file. They get the checks, spellings and errors of all others. */
export function defineOptions<Shape extends z.ZodRawShape>(
  block: string,
  shape: Shape,
): SiteOptions<z.output<z.ZodObject<Shape>>> {
  const isSchema = z.custom((value) => value instanceof z.ZodType, {
    error: "expected a type; use integer(), flag(), text() or z",
  });
  checkArguments(
    "defineOptions",
    z.strictObject({
      name: text(/^[a-z][A-Za-z0-9-]*$/, "is not a valid name", "use letters, digits and hyphens"),
      shape: z.record(z.string(), isSchema),
    }),
    { name: block, shape },
  );
  const schema = z.strictObject(shape);
  // Zod doesn't check a default.
  const defaults = schema.partial().safeParse({}).data;
  const [wrong] = schema.partial().safeParse(defaults).error?.issues ?? [];
  if (wrong)
    throw new Error(
      `defineOptions ${block}: ${String(wrong.path[0])}: its type refuses its default. Fix: change one of them`,
    );
  const read = ({ site }: Pick<Cloud, "site">): z.output<z.ZodObject<Shape>> => {
    const values = site?.[block];
    if (values) return values as z.output<z.ZodObject<Shape>>;
    throw new Error(`the stack has no options site.${block}. Fix: pass them to defineExtension`);
  };
  return Object.assign(read, { block, schema: schema.prefault({} as never) });
}

/** A Bash script beside the module: `script(__dirname, "audit.sh")`. */
export function script(folder: string, name: string): string {
  if (typeof name !== "string")
    throw new Error(
      'script: expected a folder and a name. Fix: write script(__dirname, "NAME.sh")',
    );
  const file = path.resolve(folder, name);
  if (!fs.existsSync(file))
    throw new Error(`there is no script ${name}. Fix: put it beside the module`);
  // CI checks the built-in ones, and each command would pay for it.
  if (file.startsWith(path.dirname(__dirname) + path.sep)) return file;
  const { error, status, stderr } = spawnSync("bash", ["-O", "extglob", "-n"], {
    encoding: "utf8",
    input: scriptFile(file),
  });
  if (error) throw error;
  if (status === 0) return file;
  throw new Error(
    `${name}: ${stderr.split("\n")[0]!.replace(/^bash: /, "")}. Fix: correct the script`,
  );
}
