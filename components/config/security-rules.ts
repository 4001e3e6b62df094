import { isIPv4 } from "node:net";
import { formatPath } from "./errors";
import { oneLine } from "./primitives";
import type { Candidate, Report } from "./rules";
import { controllersRenew } from "./security";
import { read } from "./tls";

/** Text that would become another option or section in a host's file. */
export function checkTexts(
  { hosts, settings: { config = {}, inventory } }: Candidate,
  report: Report,
): void {
  const isName = (name: string): boolean =>
    /^(?![!#;])[^\p{Cc}=[\]]+$/u.test(name.trimStart()) && !/\p{Cc}/u.test(name);
  for (const [file, sections] of Object.entries(config))
    for (const [section, options] of Object.entries(sections)) {
      const path = formatPath(["config", file, section]);
      if (![section, ...Object.keys(options)].every(isName))
        report(
          path,
          "a configuration file can't hold one of these names",
          "leave out brackets, = and line breaks",
        );
      for (const [name, value] of Object.entries(options))
        if (/[^\t\P{Cc}]/u.test(String(value).trimEnd()))
          report(
            formatPath(["config", file, section, name]),
            "the value has a line break",
            "write it on one line",
          );
    }
  const users = [
    ["inventory", inventory] as const,
    ...hosts.map((host) => [`hosts[${host.index}]`, host] as const),
  ];
  for (const [path, owner] of users)
    if (!oneLine.safeParse(owner?.bmc?.user ?? "").success)
      report(
        `${path}.bmc.user`,
        "it has a line break, or the name of a secret",
        "write plain text on one line",
      );
}

/** The rules for `security`, and for other options of encryption. */
export function checkSecurity(
  { hosts, settings, texts }: Candidate,
  report: Report,
  warn: Report,
): void {
  const { backend, ceph, inventory, security, tls } = settings;
  if (security?.authority) read("security.authority", security.authority, texts, report);
  if (security?.authority && security.rotation)
    report(
      "security.authority",
      "the next seed has another CA",
      "remove it, and have that one signed afterwards",
    );

  const unpinned = hosts.find(
    ({ bmc }) => bmc && !bmc.fingerprint && (bmc.protocol ?? inventory?.bmc.protocol) === "redfish",
  );
  if (inventory?.bmc.authority)
    read("inventory.bmc.authority", inventory.bmc.authority, texts, report);
  else if (unpinned)
    warn(
      `hosts[${unpinned.index}].bmc.fingerprint`,
      "is missing, so any machine at the BMC's address would get its password",
      "run ./cloud host trust",
    );

  if (tls?.acme && (tls.name === undefined || isIPv4(tls.name)))
    report("tls.name", "ACME needs a DNS name", "set that of the public VIP", { unfinished: true });
  if (tls?.acme && !tls.acme.dns && !hosts.some(({ roles }) => roles.includes("compute")))
    report(
      "tls.acme.dns",
      "a cloud without the dashboard has no port 80",
      "set your DNS provider",
      { unfinished: true },
    );
  if (tls?.acme && !controllersRenew(tls.acme))
    warn(
      "tls.acme.variables",
      "is missing, so the controllers can't renew the certificate",
      `list those that \`lego dnshelp -c ${tls.acme.dns!}\` requires`,
    );

  if (!ceph?.encrypt) return;
  if (backend === "lab" || !ceph.enabled || ceph.external)
    report("ceph.encrypt", "only the cloud's own OSDs outside a lab can be encrypted", "remove it");
  for (const { disks, index, osds = [] } of hosts)
    if (disks?.length === 0 && osds.length === 0)
      report(
        `hosts[${index}].disks`,
        "an OSD in a file can't be encrypted",
        "list a disk, or set ceph.encrypt to false",
      );
}
