import { once } from "../util/once";
import type { Mistake } from "./errors";
import type { ServiceOptions } from "./service-options";

/**
 * The services that a stack can have. The parser is given one, and the `Cloud` takes it to the engine, the guards and the commands.
 * components/services.ts makes that of the built-in services, and components/core/catalogue.ts adds what a configuration needn't know.
 */
export interface Catalogue {
  /** By service or extension. */
  readonly options: Readonly<Record<string, ServiceOptions>>;
  /**
   * The same with a site's extensions, or the mistakes in them.
   * @param folder The project's: paths are from there.
   */
  readonly extended: (modules: readonly string[], folder: string) => Extended;
}

export interface Extended {
  readonly catalogue: Catalogue;
  readonly mistakes: readonly Mistake[];
}

/** The type of each built-in service's options.ts. components/services.ts fills it in, which adds their blocks to the type `Cloud`. */
// eslint-disable-next-line @typescript-eslint/no-empty-object-type
export interface BuiltInOptions {}

type All = BuiltInOptions;

type Optional = { [K in keyof All]: All[K] extends { optional: string } ? K : never }[keyof All];

/** Services that a cloud has only if its option `services` names them. */
export const optionalServices = once(({ options }: Catalogue): readonly Optional[] =>
  Object.entries(options).flatMap(([name, { optional }]) => (optional ? [name as Optional] : [])),
);

type Blocks = Extract<All[keyof All], { blocks: object }>["blocks"];

/** `A & B` from `A | B`. */
type Joined<T> = (T extends unknown ? (each: T) => void : never) extends (all: infer J) => void
  ? J
  : never;

/** The built-in services' blocks of the stack file, by name. */
export function serviceBlocks(catalogue: Catalogue): Joined<Blocks> {
  return blocksIn(catalogue, false) as Joined<Blocks>;
}

/** The blocks below `site`. No later version's option can take their names. */
export function siteBlocks(catalogue: Catalogue): NonNullable<ServiceOptions["blocks"]> {
  return blocksIn(catalogue, true);
}

function blocksIn({ options }: Catalogue, ofSite: boolean): NonNullable<ServiceOptions["blocks"]> {
  return Object.fromEntries(
    Object.values(options)
      .filter(({ module }) => (module !== undefined) === ofSite)
      .flatMap(({ blocks = {} }) => Object.entries(blocks)),
  );
}
