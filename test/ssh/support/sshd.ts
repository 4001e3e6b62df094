import * as fs from "node:fs";
import * as path from "node:path";

export interface SshServer {
  /** Address and port. */
  readonly listen: string;
  /** Its private key. */
  readonly hostKey: string;
  /** Public keys that may log in. */
  readonly authorized: string;
  /** More variables for its commands: `NAME=VALUE …`. */
  readonly environment?: string;
  /** More lines of its configuration. */
  readonly options?: string;
}

/**
 * The command that runs an SSH server of the current user's own, whose files are in a folder. With SHLVL=2
 * Bash reads no .bashrc, which may print something.
 */
export function sshd(
  folder: string,
  { listen, hostKey, authorized, environment, options }: SshServer,
): string[] {
  const at = (name: string): string => path.join(folder, name);
  fs.mkdirSync(folder, { recursive: true });
  fs.writeFileSync(at("host-key"), hostKey, { mode: 0o600 });
  fs.writeFileSync(at("authorized-keys"), `${authorized}\n`, { mode: 0o600 });
  fs.writeFileSync(
    at("config"),
    `ListenAddress ${listen}
HostKey ${at("host-key")}
AuthorizedKeysFile ${at("authorized-keys")}
PidFile none
StrictModes no
UsePAM no
PermitRootLogin yes
MaxStartups 200
LogLevel VERBOSE
SetEnv SHLVL=2 ${environment ?? ""}
${options ?? ""}
`,
  );
  return ["/usr/sbin/sshd", "-D", "-e", "-f", at("config")];
}
