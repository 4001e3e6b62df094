import { columns, printable } from "../components/util/text";
import { fingerprint } from "../components/guards/precheck/judge";
import { isBmcPassword } from "../components/config/secret-names";
import { askSecret } from "./terminal";
import { Draft } from "./operations/discover/draft";
import { askBmcs, bmcsAmong, pinned, proposeEmpty } from "./operations/discover/empty";
import { convert } from "./kolla";
import { lookAt, type Machine } from "./operations/discover/machine";
import { propose } from "./operations/discover/propose";

export interface Sources {
  /** True: the hosts of kolla-ansible's inventory. */
  readonly discover?: readonly string[] | true;
  readonly fromKolla?: string;
  readonly inventory?: readonly string[];
  readonly sshConfig?: string;
}

interface Found {
  readonly machines?: readonly Machine[];
  readonly bmcPassword?: string;
  /** Parts of the report, by their titles. */
  readonly account?: Record<string, string[]>;
}

/** A stack file from what a site has, and what to tell its operator. */
export async function describeSite({
  discover,
  fromKolla,
  inventory,
  sshConfig,
}: Sources): Promise<{ text: string; report: string; bmcPassword?: string }> {
  if (discover === true && fromKolla === undefined)
    throw new Error(
      "--discover: expected hosts, got none. Fix: name them, such as root@10.20.0.11",
    );
  if (discover && discover !== true && fromKolla !== undefined)
    throw new Error(
      "--discover: with --from-kolla, the hosts come from the inventory. Fix: leave out their names",
    );
  const draft = new Draft();
  const {
    account,
    bmcPassword,
    machines = [],
  }: Found = fromKolla === undefined
    ? await describeServers(draft, discover as readonly string[], sshConfig)
    : await convert(draft, { discover: discover === true, fromKolla, inventory, sshConfig });
  draft.set(
    "monitoring",
    { enabled: true },
    "A new cloud needs a place for backups (docs/backup.md) and a receiver of alerts (docs/monitoring.md), or the word none for each.",
  );
  draft.set("time", { enabled: true });
  const parts = {
    "Compare the host keys with what `ssh-keygen -l -f /etc/ssh/ssh_host_ed25519_key` shows on each console:":
      columns(machines.map(({ hostKey, hostname }) => [hostname, fingerprint(hostKey)])),
    ...account,
    "Check or fill in:": draft.open.map((each) => each.join(": ")),
  };
  const report = Object.entries(parts)
    .filter(([, lines]) => lines.length > 0)
    .map(([title, lines]) => `${[title, ...lines.map(printable)].join("\n  ")}\n`);
  return { text: String(draft), report: report.join("\n"), ...(bmcPassword && { bmcPassword }) };
}

async function describeServers(
  draft: Draft,
  names: readonly string[],
  sshConfig?: string,
): Promise<Found> {
  const targets = names.flatMap((each) => each.split(/[\s,]+/)).filter(Boolean);
  const bmcs = await bmcsAmong(targets);
  if (bmcs) {
    const shown = await pinned(bmcs);
    const rows = columns(shown.map((each) => [each.address, each.fingerprint]));
    console.error(
      ["Only the BMCs with these certificates (SHA-256) get the password:", ...rows].join("\n  "),
    );
    const bmcPassword = await passwordOfBmcs();
    proposeEmpty(draft, await askBmcs(shown, bmcPassword));
    return { bmcPassword };
  }
  const machines = await lookAt(targets, sshConfig);
  propose(draft, machines);
  return { machines };
}

/** Fencing will use it too, so it has to be one that the stack accepts. */
async function passwordOfBmcs(): Promise<string> {
  const password = await askSecret("Password of the BMCs:");
  if (isBmcPassword(password)) return password;
  throw new Error(
    `expected the BMCs' password on standard input, with 12 to 20 letters, digits and symbols, got ${password.length} characters. Fix: give each BMC an account for this cloud, with such a password`,
  );
}
