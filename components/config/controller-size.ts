import { z } from "zod";
import { integer } from "./primitives";
import { isMap, valueAt, withDefaults } from "./tree";

/** Workers and caches that follow from the size of the controllers. An option in the stack file wins. */

export const controllerSize = z
  .strictObject({
    cpus: integer(1, 4096).meta({ description: "Processors.", examples: [32] }),
    memoryGiB: integer(1, 65536).meta({ description: "GiB of memory.", examples: [128] }),
  })
  .meta({
    description:
      "What each controller has for the control plane. Workers and caches follow from it (docs/sizing.md). Default: a small one, with 4 processors and 8 GiB.",
    examples: [{ cpus: 32, memoryGiB: 128 }],
  });

export type Size = z.output<typeof controllerSize>;

const within = (least: number, most: number, ...limits: number[]): number =>
  Math.max(least, Math.floor(Math.min(most, ...limits)));

/** Chosen, so that all services together take under half of the memory. The least values are the defaults. */
export function sizedOptions(
  { cpus, memoryGiB }: Size,
  controllers: number,
): Record<string, number> {
  const processes = within(2, 16, cpus / 4, memoryGiB / 8);
  // The first 8 GiB are for the daemons themselves.
  const spareMiB = 1024 * (memoryGiB - 8);
  return {
    "workers.apiProcesses": processes,
    "workers.rpc": within(1, 8, processes / 2),
    // A login takes a quarter of a second of a processor.
    "keystone.processes": within(2, 32, cpus / 2, memoryGiB / 4),
    "horizon.processes": within(1, 8, processes / 2),
    "galera.bufferPoolMiB": within(256, 16384, spareMiB / 8),
    "galera.maxConnections": within(1500, 100000, 200 * processes * controllers),
    "memcached.memoryMiB": within(64, 4096, spareMiB / 64),
    "rabbitmq.memoryHighWatermarkMiB": within(1024, 8192, 64 * memoryGiB),
  };
}

/** What to declare for the controllers among these hosts. Servers (VMs) and OSDs get most of a host that has them. */
export function leastShare(hosts: readonly (Size & { readonly roles: readonly string[] })[]): Size {
  const least = (what: keyof Size): number =>
    Math.min(
      ...hosts
        .filter(({ roles }) => roles.includes("controller"))
        .map(({ roles, ...size }) =>
          Math.ceil(
            size[what] / (roles.includes("compute") ? 4 : roles.includes("storage") ? 2 : 1),
          ),
        ),
    );
  return { cpus: least("cpus"), memoryGiB: least("memoryGiB") };
}

/** Whether a size gives more than the defaults. */
export const isLarge = (size: Size): boolean => sizedOptions(size, 1)["workers.apiProcesses"]! > 2;

/** The options of a stack, with those that follow from its `controllerSize`. */
export function withControllerSize(options: unknown): unknown {
  const { data: size } = controllerSize.safeParse(valueAt(options, ["controllerSize"]));
  if (!size || !isMap(options) || !Array.isArray(options.hosts)) return options;
  const controllers = options.hosts.filter((host) =>
    [valueAt(host, ["roles"])].flat().includes("controller"),
  );
  return withDefaults(options, sizedOptions(size, controllers.length));
}
