import {
  type Cloud,
  presentHosts,
  refuseMissingPasswords,
  type Source,
  type StackSecrets,
} from "../../config";
import { placeOf } from "../../config/errors";
import { plainPublicKey, plainSecrets } from "../../secrets";
import { type Access, gather } from "./gather";
import { type Finding, judge, type KeyOf } from "./judge";
import { columns, plural } from "../../util/text";
import { NAMESPACE } from "../../util/paths";
import type { KnownHost } from "../host-life";
import { shortName } from "../../config/hosts";

/** Look at all hosts at once for what would stop a deployment, changing nothing. */
export async function precheck(
  whole: Cloud,
  source: Source,
  secrets: StackSecrets,
  known: readonly KnownHost[],
): Promise<Finding[]> {
  const cloud = { ...whole, hosts: presentHosts(whole.hosts) };
  refuseMissingPasswords(cloud, cloud, secrets.secrets);
  return judge(
    cloud,
    await gather(cloud, access(cloud, secrets)),
    keyOf(source),
    known.map(({ name }) => name),
  );
}

/**
 * What has to be allowed before the first `up`: on hosts that exist the program's own key, on hypervisors that of the hosts,
 * which fence each other there.
 *
 * @throws Error where a key is set, whose owner has its public half; standard output goes into authorized_keys.
 */
export function publicKey(cloud: Cloud, secrets: StackSecrets): string {
  const { backend, stack } = cloud;
  const name = backend === "libvirt" ? "libvirt-fence" : "ssh-deployer";
  if (name === "ssh-deployer" && secrets.sshPrivateKey !== undefined)
    throw new Error("sshPrivateKey is set: its public half is `ssh-keygen -y -f FILE`");
  return `${plainPublicKey(cloud, secrets, name)} openstack-ha ${stack}`;
}

/** What logs in to hosts and BMCs before the stack has a state. */
export function access(cloud: Cloud, given: StackSecrets): Access {
  const { nextSeed, seed, sshPrivateKey, secrets } = given;
  const derived = plainSecrets(cloud, seed!, nextSeed);
  return {
    // What is set by hand goes before what is derived, as in components/secrets/index.ts.
    privateKey: sshPrivateKey ?? derived.get("ssh-deployer")!,
    hostKeys: Object.fromEntries(
      cloud.hosts.map(({ name, ssh }) => [
        name,
        ssh.hostKey ?? plainPublicKey(cloud, given, `ssh-host-${name}`),
      ]),
    ),
    passwords: { ...Object.fromEntries(derived), ...secrets },
  };
}

/** The place of an option as its file has it: hosts are numbered there. */
export function keyOf({ raw, file }: Source): KeyOf {
  const written = (raw.hosts ?? []) as readonly { readonly name: string }[];
  const places = new Map(written.map(({ name }, i) => [shortName(name), i]));
  return (option) => {
    const path = option.replace(/(?<=^hosts\[)[^\]]+/, (name) => String(places.get(name) ?? name));
    return placeOf({ path }, NAMESPACE, file);
  };
}

/** A line for each finding, host by host. */
export function table(cloud: Cloud, findings: readonly Finding[]): string {
  const hosts = plural(cloud.hosts.length, "host");
  if (findings.length === 0) return `${hosts}: no errors`;
  const errors = findings.filter(({ level }) => level === "error").length;
  const warnings = findings.length - errors;
  const order = [...cloud.hosts.map(({ name }) => name as string | undefined), undefined];
  const sorted = order.flatMap((host) => findings.filter((each) => each.host === host));
  const rows = sorted.map((each) => [
    each.host ?? "all",
    each.level === "error" ? "ERROR" : "warning",
    each.check,
    each.found,
  ]);
  const indent = " ".repeat(Math.max(...rows.map(([host]) => host!.length)) + 2);
  const lines = columns(rows).flatMap((line, i) => {
    const { key, fix } = sorted[i]!;
    return [line, `${indent}${key}. Fix: ${fix}`];
  });
  const summary = `${hosts}: ${plural(errors, "error")}, ${plural(warnings, "warning")}`;
  return [...lines, "", summary].join("\n");
}
