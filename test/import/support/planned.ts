import * as fs from "node:fs";
import * as path from "node:path";
import { readPlan, type Server, writePlan } from "../../../cli/import/plan";
import { describe } from "../../../cli/import/sources";

export interface Planned extends Server {
  /** Without the server's name. */
  readonly notes: readonly string[];
}

/** Writes descriptions into a folder, and gives their servers as `import run` would read them. */
export async function planned(
  folder: string,
  texts: Readonly<Record<string, string>>,
): Promise<Planned[]> {
  const files = Object.entries(texts).map(([name, text]) => {
    fs.writeFileSync(path.join(folder, name), text);
    return path.join(folder, name);
  });
  const file = path.join(folder, "import.yaml");
  writePlan(file, await describe(files, {}));
  const { notes, projects } = readPlan(file);
  return projects[0]!.servers.map((server) => ({
    ...server,
    notes: notes
      .filter((each) => each.startsWith(`${server.name}: `))
      .map((each) => each.slice(server.name.length + 2)),
  }));
}

/** An empty raw disk. */
export function emptyDisk(file: string, sizeMiB: number): void {
  fs.mkdirSync(path.dirname(file), { recursive: true });
  fs.writeFileSync(file, "");
  fs.truncateSync(file, sizeMiB * 2 ** 20);
}

/** The notes and blockers, as one text to search. */
export const said = ({ blockers, notes }: Planned): string =>
  [...blockers.map((each) => `blocked: ${each}`), ...notes.map((each) => `note: ${each}`)].join(
    "\n",
  );
