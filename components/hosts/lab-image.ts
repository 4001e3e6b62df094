import type { Cloud, HostConfig } from "../config";
import { service, servicesIn, servicesOf } from "../core/catalogue";
import { RUNNER, sortedJson, stepDocument } from "../core/document";
import { installContent, type Service } from "../core/service";
import { fixesFromProgram, hasEnvironment, lockFromProgram, prefix } from "../release/environment";
import type { Secrets } from "../secrets";
import { SUITE } from "./created";
import type { BackendArgs } from "../core/host";
import { runnerScript } from "./runner";

/** What scripts/lab/image.sh bakes. */

/** Hosts with the same roles share an image. */
export function imageName(host: Pick<HostConfig, "roles">): string {
  return host.roles.join("-");
}

/** Whether this update creates or reinstalls a host of this image. */
export function needsImage(
  image: string,
  { hosts }: Pick<Cloud, "hosts">,
  known: BackendArgs["known"] = [],
): boolean {
  return hosts.some(
    (host) =>
      imageName(host) === image &&
      !known.some(({ name, rebuild }) => name === host.name && rebuild === host.rebuild),
  );
}

const FIRST_PART = 100_000;

/** The environment of `lab image` for each image, by its name. It takes several variables, because Linux limits one to 128 KiB. */
export function imageSpecs(
  cloud: Cloud,
  secretsFrom: Pick<Secrets, "ref">,
): ReadonlyMap<string, Record<string, string>> {
  const hosts = new Map(cloud.hosts.map((host) => [imageName(host), host]));
  return new Map(
    [...hosts].map(([name, host]) => [
      name,
      {
        LAB_RUNNER: runnerScript().slice(0, FIRST_PART),
        LAB_RUNNER_REST: runnerScript().slice(FIRST_PART),
        LAB_SPEC: sortedJson(imageSpec(cloud, name, host, secretsFrom)),
      },
    ]),
  );
}

/** An image is baked by the very install steps that a host would run, so that these find their work done. */
function imageSpec(
  cloud: Cloud,
  name: string,
  { roles }: Pick<HostConfig, "roles">,
  secretsFrom: Pick<Secrets, "ref">,
): object {
  // No other option counts, so that most labs share their images. Nor does a drain.
  const { catalogue, hosts, services } = cloud;
  const choice = { catalogue, hosts, services };
  const entries = servicesOf(choice, { roles }).filter(({ packages }) => packages.length > 0);
  const runsEnvironment =
    hasEnvironment(cloud) &&
    service(catalogue, "release").roles.some((role) => roles.includes(role));
  return {
    role: name,
    suite: SUITE,
    base: ["iputils-ping", "less", "vim-tiny"],
    runner: { path: RUNNER },
    steps: entries.map((entry) => ({
      name: `${entry.name}-install`,
      stdin: stepDocument({
        ...installContent(entry, { services: servicesIn(choice) }),
        service: entry.name,
        stage: "install",
        host: { name: "image" },
        secretsFrom,
      }),
    })),
    ...(runsEnvironment && { environment: environmentSpec(cloud, entries) }),
  };
}

/** With it in the image, the machine compiles it once for all hosts, and they share its pages. */
function environmentSpec(cloud: Cloud, entries: readonly Service[]): object {
  return {
    home: prefix(cloud),
    lock: lockFromProgram(cloud),
    ...(cloud.fixes && { patches: fixesFromProgram(cloud) }),
    // Debian's modules that then never run.
    replaces: entries.filter(({ upgrade }) => upgrade).map(({ name }) => name),
  };
}
