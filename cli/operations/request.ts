import { HostError, onHost } from "../../components/access/ssh";
import { type Cloud, type HostConfig, hostsWith, presentHosts } from "../../components/config";
import { printable } from "../../components/util/text";
import { LOG_FILES } from "../../components/operations/logs/logs";

/** One request in the logs of all hosts. */

const ID = /req-[0-9a-f]{8}(?:-[0-9a-f]{4}){3}-[0-9a-f]{12}/g;

/** @param text With or without `req-`, or the whole message of a client. */
export function requestId(text: string): string {
  const found = new Set(
    text
      .trim()
      .toLowerCase()
      .replace(/^(?=[0-9a-f]{8}-)/, "req-")
      .match(ID),
  );
  if (found.size === 1) return [...found][0]!;
  throw new Error(
    `--request: expected one id such as req-0b9d8e7a-…, got ${JSON.stringify(text)}. Fix: take it from the client's error, or from \`openstack server event list\``,
  );
}

const patterns = (ids: readonly string[]): string => ids.map((id) => `-e ${id}`).join(" ");

/** Prints lines as `zgrep -H` does. */
const inProxy = (ids: readonly string[]): string =>
  String.raw`journalctl --quiet --identifier haproxy --output short-iso-precise | grep -F ${patterns(ids)} | sed -E 's/^(.{10})T(.{12})\S* \S+ \S+/haproxy.log:\1 \2/'`;

/** The lines, oldest first, and the hosts that could not be asked. */
export async function followRequest(
  cloud: Cloud,
  id: string,
): Promise<{ lines: string[]; problems: string[] }> {
  const problems = new Map<string, string>();
  const ask = async (hosts: readonly HostConfig[], command: string): Promise<string[]> => {
    const answers = presentHosts(hosts).map(async (host) => {
      try {
        // grep ends with 1 if it finds nothing.
        const text = await onHost(cloud.stack, host, command, { good: [0, 1], limitSeconds: 300 });
        return text
          .split("\n")
          .filter(Boolean)
          .map((line) => withHost(host.name, line));
      } catch (error) {
        if (!(error instanceof HostError)) throw error;
        problems.set(host.name, `${host.name}: ${error.message}`);
        return [];
      }
    });
    return (await Promise.all(answers)).flat();
  };
  // A client knows the id of the answer. HAProxy's line also has the one that the services pass on.
  const first = await ask(hostsWith(cloud, "controller"), inProxy([id]));
  const ids = [
    ...new Set([
      id,
      ...first.flatMap((line) => /\{(req-.{36})\}/.exec(line)?.[1]?.match(ID) ?? []),
    ]),
  ];
  const lines = await ask(
    cloud.hosts,
    `${inProxy(ids)}; zgrep -aHF ${patterns(ids)} ${LOG_FILES}*`,
  );
  return { lines: [...new Set(lines)].sort(), problems: [...problems.values()] };
}

/** `TIME HOST PROGRAM: TEXT` */
function withHost(host: string, line: string): string {
  const [, program = "", time = "", text = line] =
    /^(?:[^:]*\/)?([^:/]*)\.log[^:]*:(\d{4}-\S+ \S+)? ?(.*)/s.exec(line) ?? [];
  return printable(`${time} ${host} ${program}: ${text}`).trim();
}
