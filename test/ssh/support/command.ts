import { spawn, type SpawnOptions } from "node:child_process";
import type { Project } from "../../engine/support/engine";
import { finish, type Outcome } from "../../unit/support/runner";
import type { World } from "./world";

interface CommandLine {
  readonly program: string;
  readonly args: readonly string[];
  readonly options: SpawnOptions;
}

/** How `./cloud` runs in the project of a test and the world of its hosts. */
export function commandLine(
  project: Project,
  world: Pick<World, "enter">,
  ...args: readonly string[]
): CommandLine {
  const [program, ...rest] = [
    ...world.enter,
    ...["env", "-C", project.work, process.execPath, "cli/openstack-ha.js", ...args],
  ];
  return { program: program!, args: rest, options: { env: project.environment } };
}

export function command(
  project: Project,
  world: Pick<World, "enter">,
  ...words: readonly string[]
): Promise<Outcome> {
  const { program, args, options } = commandLine(project, world, ...words);
  return finish(spawn(program, args, { ...options, stdio: ["ignore", "pipe", "pipe"] }));
}
