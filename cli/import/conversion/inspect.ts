import type { Sandbox } from "./sandbox";

/** Finds out which systems are on a server's disks. */

export interface System {
  /** Such as linux, windows or freebsd. */
  readonly kind: string;
  /** As libosinfo names it, such as win2k19. */
  readonly version: string;
  readonly architecture: string;
}

const startFailure = (error: unknown): Error =>
  new Error(
    `${(error as Error).message.replace(/\.$/, "")}. Fix: run libguestfs-test-tool, and make sure that every user can read the kernel in /boot`,
    { cause: error },
  );

export async function systemsOn({ drives, run }: Sandbox, name: string): Promise<System[]> {
  const command = ["virt-inspector", "--no-applications", "--no-icon", ...drives];
  const { stdout } = await run(`virt-inspector failed for ${name}`, ...command).catch(
    (error: unknown) => {
      const isOfAppliance = /appliance|guestfs_launch|supermin/.test((error as Error).message);
      throw isOfAppliance ? startFailure(error) : error;
    },
  );
  // The server's own text is escaped, so it has no tags.
  return stdout
    .split("<operatingsystem>")
    .slice(1)
    .map((xml) => {
      const field = (tag: string): string =>
        new RegExp(`<${tag}>([\\w.-]+)</${tag}>`).exec(xml)?.[1] ?? "unknown";
      return { kind: field("name"), version: field("osinfo"), architecture: field("arch") };
    });
}

/** Starts libguestfs's appliance with an empty disk. */
export async function tryAppliance({ run, write }: Sandbox): Promise<void> {
  const empty = write("empty.raw", "\0".repeat(4096));
  try {
    await run("the converters' VM doesn't start", "virt-inspector", "--format=raw", "-a", empty);
  } catch (error) {
    throw startFailure(error);
  }
}
