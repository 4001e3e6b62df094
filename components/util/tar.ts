/** Files as a tar archive in memory, so that a secret among them touches no disk of this machine. */

export type Archived = Readonly<
  Record<string, string | { readonly content: string; readonly mode: number }>
>;

const BLOCK = 512;

/** @param files By absolute path, of at most 100 bytes. */
export function tar(files: Archived): Buffer {
  const entries = Object.entries(files).flatMap(([path, file]) => {
    const { content, mode } = typeof file === "string" ? { content: file, mode: 0o644 } : file;
    const body = Buffer.from(content);
    return [
      header(path.slice(1), mode, body.length),
      body,
      Buffer.alloc((BLOCK - (body.length % BLOCK)) % BLOCK),
    ];
  });
  return Buffer.concat([...entries, Buffer.alloc(2 * BLOCK)]);
}

/** POSIX's ustar. */
function header(name: string, mode: number, bytes: number): Buffer {
  if (Buffer.byteLength(name) > 100) throw new Error(`${name} is too long for a tar archive`);
  const block = Buffer.alloc(BLOCK);
  const octal = (value: number, at: number, digits: number): number =>
    block.write(value.toString(8).padStart(digits, "0"), at);
  block.write(name);
  octal(mode, 100, 7);
  octal(0, 108, 7);
  octal(0, 116, 7);
  octal(bytes, 124, 11);
  octal(Math.floor(Date.now() / 1000), 136, 11);
  // The checksum counts its own field as spaces. The 0 is a plain file.
  block.write("        0", 148);
  block.write("ustar\x0000", 257);
  octal(
    block.reduce((sum, byte) => sum + byte, 0),
    148,
    7,
  );
  return block;
}
