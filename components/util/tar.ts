import { buffer } from "node:stream/consumers";
import { pack } from "tar-stream";

/** Files as a tar archive in memory, so that a secret among them touches no disk of this machine. */

export type Archived = Readonly<
  Record<string, string | { readonly content: string; readonly mode: number }>
>;

/** @param files By absolute path. */
export function tar(files: Archived): Promise<Buffer> {
  const archive = pack();
  for (const [path, file] of Object.entries(files)) {
    const { content, mode } = typeof file === "string" ? { content: file, mode: 0o644 } : file;
    archive.entry({ name: path.slice(1), mode }, content);
  }
  archive.finalize();
  return buffer(archive);
}
