import { spawn } from "node:child_process";
import { once } from "node:events";
import * as fs from "node:fs";
import * as path from "node:path";
import { createInterface } from "node:readline";
import { openLab, vipHolder } from "../support/lab";
import { program } from "../../tools/program";
import { ROOT } from "../../components/util/paths";

/**
 * ./cloud run npx tsx test/cloud/demo.ts: record docs/demo.svg. It deploys the lab `dev`, boots a server, switches off the controller with the public
 * address, and waits until all is healthy. The lab stays.
 */

/** Seconds in the picture: longer pauses are cut. */
const PAUSE = 0.6;
const END = 8;
const [COLUMNS, ROWS, HEIGHT] = [108, 32, 17];

interface Line {
  readonly text: string;
  /** Seconds after the picture's start. */
  readonly at: number;
}

const lines: Line[] = [];

function add(text: string, pause: number): void {
  const at = (lines.at(-1)?.at ?? 0) + pause;
  lines.push({ text: text.slice(0, COLUMNS), at });
}

async function record(command: string): Promise<void> {
  add(`$ ${command}`, 2 * PAUSE);
  let before = Date.now();
  const env = { ...process.env, COLUMNS: String(COLUMNS) };
  const child = spawn("sh", ["-c", `${command} 2>&1`], { cwd: ROOT, env });
  const ended = once(child, "close");
  for await (const line of createInterface({ input: child.stdout })) {
    console.log(line);
    add(line, Math.min(PAUSE, (Date.now() - before) / 1000));
    before = Date.now();
  }
  add("", 0);
  const [status] = (await ended) as [number | null];
  if (status !== 0) throw new Error(`${command} ended with ${String(status)}`);
}

function svg(): string {
  const seconds = lines.at(-1)!.at + END;
  const moments = lines.map(({ at }) => (at / seconds).toFixed(4));
  const animation = (attribute: string, times: string[], values: string[]): string =>
    `attributeName="${attribute}" calcMode="discrete" dur="${seconds.toFixed(1)}s" repeatCount="indefinite" ` +
    `keyTimes="${["0", ...times].join(";")}" values="${values.join(";")}"/>`;
  const scrolls = lines.map((_, i) => `0 ${-HEIGHT * Math.max(0, i + 1 - ROWS)}`);
  // Browsers draw several spaces as one.
  const escaped = (text: string): string =>
    text.replace(/&/g, "&amp;").replace(/</g, "&lt;").replace(/ /g, "&#160;");
  const [width, height] = [COLUMNS * 7.9 + 32, ROWS * HEIGHT + 24];
  return [
    `<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 ${width} ${height}">`,
    `<rect width="100%" height="100%" rx="5" fill="#282d35"/>`,
    `<svg x="16" y="12" width="${width - 32}" height="${ROWS * HEIGHT}">`,
    `<g font-family="monospace" font-size="13" fill="#b9c0cb">`,
    `<animateTransform type="translate" ${animation("transform", moments, ["0 0", ...scrolls])}`,
    ...lines.map(
      ({ text }, i) =>
        `<text y="${HEIGHT * (i + 1) - 4}">${escaped(text)}<animate ${animation("visibility", [moments[i]!], ["hidden", "visible"])}</text>`,
    ),
    "</g>",
    "</svg>",
    "</svg>",
    "",
  ].join("\n");
}

async function main(): Promise<void> {
  await record("./cloud up");
  await record("./cloud launch web");
  await record(`./cloud lab power off ${await vipHolder(openLab("dev"))}`);
  await record("./cloud status --wait 300");
  fs.writeFileSync(path.join(ROOT, "docs/demo.svg"), svg());
}

program(main);
