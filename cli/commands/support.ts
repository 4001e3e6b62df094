import { randomUUID } from "node:crypto";
import * as fs from "node:fs";
import * as os from "node:os";
import * as path from "node:path";
import { stringify } from "yaml";
import { HostError, sshConfig } from "../../components/access/ssh";
import {
  type Cloud,
  type HostConfig,
  presentHosts,
  type StackSecrets,
} from "../../components/config";
import { configurationOf } from "../../components/config/parse";
import { pulumi } from "../../components/core/pulumi";
import { cloudHealth } from "../../components/guards/health";
import { healthTable } from "../../components/guards/health-table";
import { plainSecrets } from "../../components/secrets";
import { packageVersion, scriptPath } from "../../components/util/paths";
import { collect } from "../../components/util/process";
import { Logins } from "../operations/logins";
import { cloudNotices, noticeLines } from "../operations/notices";
import { redactor } from "../operations/redact";
import type { Stack } from "../project/open";
import { announce } from "../terminal";
import { writePrivate } from "../../components/util/files";

interface Options {
  readonly hours: number;
  readonly output?: string;
}

/** So many hosts at once, because each answer is some megabytes. */
const AT_ONCE = 8;

/** It also works before the first `up`, and with hosts that are down. */
export async function run(stack: Stack, { hours, output }: Options): Promise<void> {
  const cloud = stack.cloud();
  announce(cloud);
  const secrets = stack.checkedSecrets(stack.viewState());
  if (secrets.seed === undefined)
    throw new Error(`${stack.name} has no seed, and so no cloud. Fix: ./cloud up`);
  const logins = new Logins(cloud, secrets);
  const name = `support-${stack.name}-${new Date().toISOString().slice(0, 10)}`;
  const redacted = redactor(allSecrets(cloud, secrets));
  const put = (file: string, text: string): void => {
    const at = path.join(logins.folder, name, file);
    fs.mkdirSync(path.dirname(at), { recursive: true });
    fs.writeFileSync(at, redacted(text));
  };

  put(
    "versions.txt",
    `openstack-ha ${packageVersion()}\nOpenStack ${cloud.release}\nPulumi ${pulumi(["version"]).trim()}\nNode.js ${process.version}\n${os.type()} ${os.release()}\n`,
  );
  put("configuration.yaml", stringify(shareable(cloud)));
  put("status.txt", await statusText(cloud));
  const waiting = presentHosts(cloud.hosts);
  const ask = async (): Promise<void> => {
    for (let host = waiting.shift(); host; host = waiting.shift())
      for (const [file, text] of await hostFiles(logins, host, hours))
        put(path.join(host.name, file), text);
  };
  await Promise.all(Array.from({ length: AT_ONCE }, ask));

  const archive = path.resolve(output ?? `${name}.tar.gz`);
  const packed = path.join(logins.folder, "archive");
  const { status, stderr } = await collect("tar", ["-czf", packed, "-C", logins.folder, name]);
  if (status !== 0)
    throw new Error(
      `expected to write ${packed}, got: ${stderr.trim()}. Fix: make room there, or set TMPDIR`,
    );
  writePrivate(archive, fs.readFileSync(packed));
  console.log(
    `wrote ${path.relative(".", archive)}\nIt has no password, key or token that the stack knows. It has addresses, and names of hosts, users and projects: read it before you send it.`,
  );
}

function allSecrets(cloud: Cloud, { secrets = {}, ...others }: StackSecrets): string[] {
  const derived = [others.seed, others.nextSeed].flatMap((seed) =>
    seed ? [...plainSecrets(cloud, seed).values()] : [],
  );
  return [...derived, ...Object.values(secrets), ...Object.values(others)];
}

/** The URL of a receiver is often its password. */
function shareable(cloud: Cloud): object {
  const receivers = cloud.monitoring.receivers.map(({ name, type }) => ({ name, type }));
  return { ...configurationOf(cloud), monitoring: { ...cloud.monitoring, receivers } };
}

async function statusText(cloud: Cloud): Promise<string> {
  if (!fs.existsSync(sshConfig(cloud.stack)))
    return "This machine has no credentials of a deployed cloud.\n";
  const health = await cloudHealth(cloud);
  return `${[...noticeLines(await cloudNotices(cloud, health), true), healthTable(cloud, health, { all: true })].join("\n")}\n`;
}

async function hostFiles(
  logins: Logins,
  host: HostConfig,
  hours: number,
): Promise<[string, string][]> {
  // Users write parts of the logs, and can't guess it.
  const mark = randomUUID();
  const input = `MARK=${mark}\n${fs.readFileSync(scriptPath("support.sh"), "utf8")}`;
  try {
    const answer = await logins.run(host, `bash -s ${hours}`, { input, seconds: 600 });
    return answer
      .split(`\n${mark} `)
      .slice(1)
      .map((part) => {
        const end = part.indexOf("\n");
        return [path.basename(part.slice(0, end).replaceAll("/", "_")), part.slice(end + 1)];
      });
  } catch (error) {
    if (!(error instanceof HostError)) throw error;
    console.error(`warning: ${host.name}: ${error.message}`);
    return [["error.txt", `${error.message}\n`]];
  }
}
