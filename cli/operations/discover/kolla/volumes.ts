import { hyphenated } from "../../../../components/config/primitives";
import type { Draft } from "../draft";
import { hasNoCinder, type Site, withRole } from "./site";
import { isTrue } from "./template";

/** Cinder's backends besides Ceph. */

const CINDER_CONF = ["cinder.conf", "cinder/cinder-volume.conf"];
const NFS = {
  driver: "cinder.volume.drivers.nfs.NfsDriver",
  packages: ["nfs-common"],
};
const LVM = {
  driver: "cinder.volume.drivers.lvm.LVMVolumeDriver",
  packages: ["lvm2", "open-iscsi", "tgt", "thin-provisioning-tools"],
  units: ["iscsid", "tgt"],
};
/** The stack file gets only their names. */
const SECRET = /pass|secret|token|key|credential/;

type Add = (backend: object) => string;

export function describeBackends(draft: Draft, site: Site): void {
  const { settings } = site;
  if (hasNoCinder(settings)) return;
  let count = 0;
  const add: Add = (backend) => {
    draft.set(`volumeBackends.${count}`, backend);
    return `volumeBackends.${count++}`;
  };
  const isOn = (name: string): boolean =>
    site.hosts.some((host) => isTrue(settings.of(host.name, name)));
  if (isOn("enable_cinder_backend_nfs")) describeNfs(draft, site, add);
  if (isOn("enable_cinder_backend_lvm")) describeLvm(draft, site, add);
  describeOwnSections(draft, site, add);
  const others = settings.names.filter(
    (name) =>
      /^(?:enable_)?cinder_backend_(?!ceph|iscsi|lvm|nfs)/.test(name) &&
      isTrue(settings.peek(name)) &&
      isOn(name),
  );
  if (others.length === 0) return;
  const question = `add the storage of ${others.join(", ")}: see "Add an array" in docs/storage-choices.md`;
  if (count === 0) draft.ask("volumeBackends", null, question);
  else draft.doubt("volumeBackends", question);
}

/** A backend for each share, because Cinder's options name only one. */
function describeNfs(draft: Draft, { overrides, settings }: Site, add: Add): void {
  const file = overrides.files.findLast((name) => /(?:^|\/)nfs_shares(?:\.j2)?$/.test(name));
  const shares = (file ? overrides.take(file) : "")
    .split("\n")
    .filter((line) => /^\s*[^\s#]/.test(line))
    .map((line) => /^([^\s/]+):(\/\S*)(?:\s+-o\s*(\S+))?/.exec(settings.render(line) ?? ""));
  for (const [i, share] of (shares.length > 0 ? shares : [null]).entries()) {
    const at = add({
      name: i === 0 ? "nfs" : `nfs-${i + 1}`,
      ...NFS,
      options: {
        nas_secure_file_operations: false,
        nas_secure_file_permissions: false,
        nfs_snapshot_support: true,
        nas_mount_options: share?.[3],
      },
    });
    draft.take(
      `${at}.options.nas_host`,
      share?.[1],
      "the NFS server, which config/nfs_shares doesn't tell",
    );
    draft.take(`${at}.options.nas_share_path`, share?.[2], "the folder that it exports");
  }
}

function describeLvm(draft: Draft, site: Site, add: Add): void {
  const [hosts, controllers] = [withRole(site, "volume"), withRole(site, "controller")];
  const at = add({ name: "lvm", ...LVM, options: { target_helper: "tgtadm" } });
  const group = site.settings.text("cinder_volume_group", hosts.length > 0 ? hosts : controllers);
  draft.take(`${at}.options.volume_group`, group, "the volume group");
  if (hosts.length === 0 && controllers.length > 1)
    draft.doubt(
      `${at}.driver`,
      "the group storage is empty. Give the role volume to the hosts that have the volume group",
    );
}

/** The sections of the site's own cinder.conf that name a driver. */
function driverSections({
  overrides,
}: Site): { name: string; driver: string; options: string[] }[] {
  const enabled = overrides.option(CINDER_CONF, "DEFAULT", "enabled_backends")?.split(/\s*,\s*/);
  return [...overrides.sections(CINDER_CONF)].flatMap(([name, options]) => {
    const driver =
      enabled?.includes(name) === false
        ? undefined
        : overrides.option(CINDER_CONF, name, "volume_driver");
    return driver ? { name, driver, options } : [];
  });
}

const isRbd = ({ driver }: { driver: string }): boolean => driver.endsWith(".RBDDriver");

export function rbdSections(site: Site): { name: string; pool: string }[] {
  return driverSections(site)
    .filter(isRbd)
    .flatMap(({ name }) => {
      const pool = site.overrides.option(CINDER_CONF, name, "rbd_pool");
      return pool ? { name, pool } : [];
    });
}

function describeOwnSections(draft: Draft, site: Site, add: Add): void {
  for (const { driver, name, options } of driverSections(site).filter((each) => !isRbd(each))) {
    const own = options.filter(
      (option) => !/^(?:backend_host|volume_backend_name|volume_driver)$/.test(option),
    );
    const secrets = own.filter((option) => SECRET.test(option));
    const at = add({
      name: hyphenated(name),
      ...([LVM, NFS].find((each) => each.driver === driver) ?? { driver }),
      ...(secrets.length > 0 && { secrets }),
    });
    for (const option of own.filter((each) => !secrets.includes(each))) {
      const value = site.overrides.option(CINDER_CONF, name, option);
      // A URL can have a password.
      draft.take(
        `${at}.options.${option}`,
        value?.includes("@") ? undefined : value,
        `see [${name}] in the site's cinder.conf`,
      );
    }
    draft.doubt(
      `${at}.driver`,
      "add the packages, secrets and files that this driver needs (docs/storage-choices.md)",
    );
  }
}
