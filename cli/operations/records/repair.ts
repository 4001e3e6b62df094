import { onHost } from "../../../components/access/ssh";
import { type Cloud, hostsWith, presentHosts } from "../../../components/config";
import { remember } from "../../../components/util/once";
import { scriptFile } from "../../../components/core/document";
import { quoted } from "../../../components/util/text";
import { confPath } from "../../../components/openstack/nova-compute/beside-controller";
import { programPath } from "../../../components/release/environment";
import { PYTHON_TRUST } from "../../../components/security/identities";
import type { Differences, Repair } from "./compare";

/** Shows the differences after a restore, and corrects the records. */

const AGREE = "The databases agree with the hosts and with Ceph.";

export function differenceLines({ gone, repairs, skipped, twice, younger }: Differences): string[] {
  const parts = {
    "Running on two hosts, with the same disks. Run virsh suspend ID at once, where it started last:":
      twice,
    "Records that are out of date. To correct them: ./cloud restore --repair": repairs.map(
      ({ text }) => text,
    ),
    "Younger than the backup. Their data is there, but OpenStack doesn't know them:":
      younger.toSorted(),
    "Deleted since the backup. OpenStack still lists them, without data:": gone.toSorted(),
    "Not compared:": skipped.toSorted(),
  };
  const lines = Object.entries(parts).flatMap(([title, items]) =>
    items.length > 0 ? [title, ...items.map((item) => `  ${item}`)] : [],
  );
  return lines.length > 0 ? [...lines, 'Fix: see "After a restore" in docs/backup.md'] : [AGREE];
}

const OF_NOVA: readonly Repair["kind"][] = ["attach", "detach", "host", "state"];

function as(cloud: Cloud, account: string, program: string, ...words: readonly string[]): string {
  const variables = Object.entries(PYTHON_TRUST).map((pair) => pair.join("="));
  const command = [programPath(cloud, program), ...words];
  return ["runuser", "-u", account, "--", "env", "-C", "/", ...variables, ...command]
    .map(quoted)
    .join(" ");
}

/** If it stops halfway, the next comparison finds the rest. */
export async function applyRepairs(cloud: Cloud, repairs: readonly Repair[]): Promise<void> {
  const controller = presentHosts(hostsWith(cloud, "controller"))[0]!;
  const run = async (command: string, input = ""): Promise<void> => {
    const said = await onHost(cloud.stack, controller, command, { input, limitSeconds: 3600 });
    process.stderr.write(said);
  };
  const apply = async (service: string, some: readonly Repair[]): Promise<void> => {
    if (some.length === 0) return;
    const script = scriptFile(`restore/${service}_records.py`);
    await run(as(cloud, service, "python3", "-c", script), JSON.stringify(some));
  };
  const ofCinder = repairs.filter(({ kind }) => !OF_NOVA.includes(kind));
  const ofNova = await withConnectors(
    cloud,
    repairs.filter(({ kind }) => OF_NOVA.includes(kind)),
  );
  await apply(
    "cinder",
    ofCinder.filter(({ kind }) => kind !== "hold"),
  );
  await apply("nova", ofNova);
  await apply(
    "cinder",
    ofCinder.filter(({ kind }) => kind === "hold"),
  );
  if (ofCinder.length > 0) await run(as(cloud, "cinder", "cinder-manage", "quota", "sync"));
}

/** A storage system lets a host in by what its connector says, such as its name in iSCSI. */
function withConnectors(cloud: Cloud, repairs: readonly Repair[]): Promise<Repair[]> {
  const connectors = new Map<unknown, Promise<string>>();
  const ask = (name: unknown): Promise<string> => {
    const host = cloud.hosts.find((each) => each.name === name)!;
    const words = ["--config-file", confPath(host), "volume_attachment", "get_connector", "--json"];
    return onHost(cloud.stack, host, as(cloud, "nova", "nova-manage", ...words), {
      limitSeconds: 300,
    });
  };
  return Promise.all(
    repairs.map(async (repair) => {
      if (repair.kind !== "attach") return repair;
      const text = await remember(connectors, repair.host, () => ask(repair.host));
      return { ...repair, connector: JSON.parse(text.trim().split("\n").at(-1)!) as unknown };
    }),
  );
}
