import { hyphenated } from "../../components/config/primitives";
import { some } from "../../components/util/text";
import { type Backend, DRIVERS } from "./cinder";
import { filesOf } from "./overrides";
import type { Found } from "./settings";
import { type Site, withRole } from "./site";
import { isTrue, textOf } from "./template";

/** Cinder's backends besides Ceph. */

const LVM = {
  packages: ["lvm2", "open-iscsi", "tgt", "thin-provisioning-tools"],
  units: ["iscsid", "tgt"],
  options: { target_helper: "tgtadm" },
};
const NFS = { packages: ["nfs-common"] };
/** As kolla-ansible sets them. */
const NFS_OPTIONS = {
  nas_secure_file_operations: false,
  nas_secure_file_permissions: false,
  nfs_snapshot_support: true,
};
/** The first that exists counts. */
const SHARE_FILES = ["nfs_shares.j2", "nfs_shares"].flatMap((name) =>
  ["", "cinder/", "cinder/cinder-volume/", "cinder/HOST/"].map((folder) => folder + name),
);
/** The stack file gets only their names. */
const SECRET = /pass|secret|token|key|credential/;
/** The new cloud sets these itself. */
const OF_THE_CLOUD = /^(?:backend_host|volume_backend_name|nfs_shares_config)$/;
const OF_THE_TARGET = /^(?:iscsi|target)_(?:helper|ip_address|protocol)$|^volumes_dir$/;

/** Returns its place in the stack file. */
type Add = (backend: Backend, name: string, entry: object) => string;

/** Returns whether the stack file has or asks for any. */
export function describeBackends(site: Site): boolean {
  const { cinder, ledger, settings } = site;
  let count = 0;
  const add: Add = (backend, name, entry) => {
    const at = `volumeBackends.${count++}`;
    ledger.from(...backend.from).set(at, { name, driver: backend.driver, ...entry });
    describeOptions(site, at, backend);
    return at;
  };
  for (const backend of cinder.backends)
    if (backend.driver === DRIVERS.nfs) describeNfs(site, backend, add);
    else if (backend.driver === DRIVERS.lvm) describeLvm(site, backend, add);
    else if (backend.driver && backend.driver !== DRIVERS.rbd)
      ledger
        .from()
        .doubt(
          `${add(backend, hyphenated(backend.name), {})}.driver`,
          "add the packages, secrets and files that this driver needs (docs/storage.md)",
        );

  const hasCinder = !settings.isSet("enable_cinder") || settings.isOn("enable_cinder");
  const arrays = [...settings.names].filter(
    (name) =>
      /^(?:enable_)?cinder_backend_(?!(?:ceph|iscsi|lvm|nfs|privileged)$)/.test(name) &&
      hasCinder &&
      settings.peek(name).some(isTrue),
  );
  const untold = cinder.backends.filter(({ driver }) => !driver);
  const names = [...arrays, ...untold.map(({ name }) => `[${name}] in cinder.conf`)];
  if (names.length === 0) return count > 0;
  const question = `add the storage of ${names.join(", ")}: see "Add an array" in docs/storage.md`;
  const writer = ledger.from(...arrays, ...untold.flatMap(({ from }) => from));
  if (count === 0) writer.ask("volumeBackends", null, question);
  else writer.doubt("volumeBackends", question);
  return true;
}

function describeOptions({ ledger }: Site, at: string, { driver, name, options }: Backend): void {
  let secrets = 0;
  for (const [option, found] of options) {
    if (OF_THE_CLOUD.test(option) || (driver === DRIVERS.lvm && OF_THE_TARGET.test(option)))
      continue;
    // Only its name is taken, so its template's variables are not.
    if (SECRET.test(option)) ledger.from(found.from[0]!).set(`${at}.secrets.${secrets++}`, option);
    else
      ledger
        .from(found)
        .take(
          `${at}.options.${option}`,
          withoutLogin(found),
          `see [${name}] in the old cloud's cinder.conf`,
        );
  }
}

/** A URL can have a password. */
export const withoutLogin = ({ value }: Found): string | undefined =>
  value?.includes("@") ? undefined : value;

/** A backend for each share, because Cinder's options name only one. */
function describeNfs(site: Site, backend: Backend, add: Add): void {
  const { ledger, overrides, settings } = site;
  const name = backend.isBuiltIn ? "nfs" : hyphenated(backend.name);
  const entry = { ...NFS, options: backend.isBuiltIn ? NFS_OPTIONS : {} };
  if (backend.options.has("nas_host")) {
    add(backend, name, entry);
    return;
  }
  // kolla-ansible copies only the file of this name.
  const named = backend.options.get("nfs_shares_config")?.value ?? "/nfs_shares";
  const files = backend.hosts.flatMap(
    (host) => filesOf(host, SHARE_FILES).find((file) => overrides.files.includes(file)) ?? [],
  );
  const shares = [...new Set(named.endsWith("/nfs_shares") ? files : [])].flatMap((file) =>
    overrides
      .text(file)
      .split("\n")
      .filter((line) => /^\s*[^\s#]/.test(line))
      .map((line) => ({
        writer: ledger.from(overrides.inputOf(file), ...settings.partsOf(line)),
        match: /^([^\s/]+):(\/\S*)(?:\s+-o\s*(\S+))?$/.exec(textOf(settings.render(line)) ?? ""),
      })),
  );
  const none = { writer: ledger.from(), match: null };
  for (const [i, { match, writer }] of (shares.length > 0 ? shares : [none]).entries()) {
    const at = `${add(backend, i === 0 ? name : `${name}-${i + 1}`, entry)}.options`;
    writer.take(`${at}.nas_host`, match?.[1], "the NFS server, which nfs_shares doesn't tell");
    writer.take(`${at}.nas_share_path`, match?.[2], "the folder that it exports");
    if (match?.[3]) writer.set(`${at}.nas_mount_options`, match[3]);
  }
}

function describeLvm(site: Site, backend: Backend, add: Add): void {
  const at = add(backend, backend.isBuiltIn ? "lvm" : hyphenated(backend.name), LVM);
  const hosts = withRole(site, "volume");
  const lacking = hosts.filter((host) => !backend.hosts.includes(host));
  const doubt = (question: string): void => {
    site.ledger.from().doubt(`${at}.driver`, question);
  };
  if (hosts.length === 0 && withRole(site, "controller").length > 1)
    doubt(
      "the group storage is empty. Give the role volume to the hosts that have the volume group",
    );
  if (lacking.length > 0)
    doubt(`each host with the role volume needs this volume group, also ${some(lacking)}`);
}
