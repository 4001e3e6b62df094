import { sshTo } from "../../../operations/blocks/ssh";
import type { Login } from "../../plan";
import { parseLogin } from "../../schema/source";
import { output } from "../../tools";
import type { Run } from "./qm";

/** The way to a Proxmox host: the user's own ssh, with its configuration. */

/** Chosen. Proxmox's commands wait for a storage that is slow. */
const SECONDS = 300;

/** `proxmox://USER@HOST[:PORT][/PATTERN]`. */
export function parseProxmox(source: string): { login: Login; pattern: string } {
  const [, address = "", pattern] = /^proxmox:\/\/([^/]+)(?:\/([^/]+))?\/?$/.exec(source) ?? [];
  // root@pam is Proxmox's own name for the Unix account.
  const login = parseLogin(
    address.includes("@") ? address.replace("@pam@", "@") : `root@${address}`,
  );
  if (!login)
    throw new Error(
      "expected proxmox://USER@HOST or proxmox://USER@HOST/VM, without a password. Fix: correct it, and log in with an SSH key",
    );
  if (login.port === 8006)
    throw new Error("expected the port of SSH, got that of Proxmox's API. Fix: leave out :8006");
  return { login, pattern: pattern ?? "*" };
}

/** Refuses a host whose key is unknown, also if the user's configuration accepts any. */
export const commandOn = (login: Login, words: readonly string[]): string[] =>
  sshTo(login, ...words).toSpliced(1, 0, "-o", "StrictHostKeyChecking=yes");

/** A login script may print something first. */
const MARK = "\n-- output --\n";

export function runOn(login: Login): Run {
  const { host, port, sshConfig, user } = login;
  const trial = [
    "ssh",
    ...(sshConfig ? ["-F", sshConfig] : []),
    ...(port ? ["-p", port] : []),
    `${user}@${host}`,
    user === "root" ? "true" : "sudo true",
  ].join(" ");
  return async (command, seconds = SECONDS) => {
    const marked = ["sh", "-c", 'printf %s "$0" && exec "$@"', MARK, ...command];
    let printed = "";
    try {
      const all = await output(host, commandOn(login, marked), seconds, {
        onOutput: (data) => (printed += data.toString()),
      });
      return all.slice(all.indexOf(MARK) + MARK.length);
    } catch (error) {
      if ((error as Error).message.includes("Fix:")) throw error;
      const fix = printed.includes(MARK)
        ? `correct what keeps ${command[0]!} from working there`
        : `make ${trial} work without a question`;
      throw new Error(`${(error as Error).message.replace(/\.$/, "")}. Fix: ${fix}`, {
        cause: error,
      });
    }
  };
}
