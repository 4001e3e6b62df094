import { quoted } from "../../../components/util/text";

export interface Login {
  readonly host: string;
  readonly user?: string | undefined;
  readonly port?: number | undefined;
  /** Instead of ~/.ssh/config. */
  readonly sshConfig?: string | undefined;
}

/** The command that runs these words on a host, as root if another user is named. */
export function sshTo(
  { host, port, sshConfig, user }: Login,
  ...words: readonly string[]
): string[] {
  const options = [
    "BatchMode=yes",
    "ConnectTimeout=60",
    "ServerAliveInterval=30",
    "ServerAliveCountMax=10",
  ];
  return [
    "ssh",
    ...(sshConfig ? ["-F", sshConfig] : []),
    ...(user ? ["-l", user] : []),
    ...(port ? ["-p", String(port)] : []),
    ...options.flatMap((each) => ["-o", each]),
    // AES has processor instructions, and OpenSSH's first choice has none.
    ...["-c", "^aes128-gcm@openssh.com", "-T", "--", host],
    [...(user && user !== "root" ? ["sudo", "-n"] : []), ...words].map(quoted).join(" "),
  ];
}
