import { spawn } from "node:child_process";
import { once } from "node:events";
import { program } from "../tools/program";
import { labStack, option, run } from "../test/support/lab";
import { ROOT } from "../components/util/paths";

/**
 * Kill `./cloud up` at random moments while it builds a lab. Each run goes on where the last was killed, and one that isn't killed has to
 * end well. A finished cloud is removed, and the next is begun; the last one stays.
 * Run `./cloud bake` first: no run lives long enough to build an image.
 *
 *   npm run bench:kills -- [--stack dev] [--times 100] [--longest 120]      --longest: seconds until a run is killed
 */
async function main(): Promise<void> {
  const stack = labStack();
  const times = Number(option("times", "100"));
  const longest = Number(option("longest", "120"));
  let clouds = 0;
  for (let kills = 0; ;) {
    const limit = kills < times ? Math.random() * longest : 3600;
    const status = await up(stack, limit);
    if (status === null && kills < times) {
      kills++;
      console.log(`#### killed after ${limit.toFixed(1)} s, ${kills} of ${times}`);
      continue;
    }
    if (status !== 0)
      throw new Error(`up ended with ${String(status)} after ${kills} kills, see above`);
    console.log(`#### cloud ${++clouds} is deployed`);
    if (kills >= times) break;
    await run("./cloud", ["destroy", "--yes", "--stack", stack], 600);
  }
}

/** @returns Its exit code, or null if it and its process group were killed after the limit. */
async function up(stack: string, limitSeconds: number): Promise<number | null> {
  const args = ["up", "--yes", "--skip-first-server", "--stack", stack];
  const child = spawn("./cloud", args, { cwd: ROOT, detached: true, stdio: "inherit" });
  const timer = setTimeout(() => process.kill(-child.pid!, "SIGKILL"), limitSeconds * 1000);
  const [status] = (await once(child, "exit")) as [number | null];
  clearTimeout(timer);
  return status;
}

program(main);
