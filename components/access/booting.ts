import { stretched } from "../core/time";
import { eventually, Final } from "./openstack";

/** Waits for a server (VM) as long as its console shows that it boots. */

/** Chosen: longer than cloud-init's silent wait for its metadata, and systemd's for a network. */
const SILENT_SECONDS = 300;
/** A server that reboots or logs forever is never silent. An emulated Debian on a third of a core boots in 8 minutes. */
const MOST_SECONDS = 1800;
const READ_SECONDS = 10;
const SAY_SECONDS = 60;

export interface Booting {
  readonly name: string;
  /** The end of its console's log. */
  readonly console: () => Promise<string>;
  readonly say: (line: string) => void;
}

/** @param look Throws what is still missing. */
export async function whileBooting(server: Booting, look: () => Promise<void>): Promise<void> {
  const began = Date.now();
  const since = (time: number): number => (Date.now() - time) / 1000;
  let [changed, read, said] = [began, began, began];
  let [log, state] = ["", "has been silent"];

  async function watch(): Promise<void> {
    read = Date.now();
    let now = log;
    try {
      now = await server.console();
      state = "has been silent";
    } catch (error) {
      state = `can't be read (${(error as Error).message}), and has shown nothing new`;
    }
    if (now === log) return;
    [log, changed] = [now, Date.now()];
    if (since(said) < stretched(SAY_SECONDS)) return;
    said = changed;
    server.say(
      `${server.name} is still booting after ${Math.round(since(began))} s: its console shows progress`,
    );
  }

  await eventually(`${server.name} to boot`, MOST_SECONDS, async () => {
    try {
      await look();
      return true;
    } catch (error) {
      if (since(read) >= stretched(READ_SECONDS)) await watch();
      if (since(changed) < stretched(SILENT_SECONDS)) throw error;
      throw new Final(
        `expected ${server.name} to boot, got: ${(error as Error).message}. Its console ${state} for ${Math.round(since(changed))} s`,
      );
    }
  });
}
