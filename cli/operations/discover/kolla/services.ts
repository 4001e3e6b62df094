import { isIP } from "node:net";
import { optionalServices } from "../../../../components/config/catalogue";
import { BUILT_IN } from "../../../../components/services";
import type { Draft } from "../draft";
import { type Site, withRole } from "./site";
import { textOf } from "./template";
import { describeBackups } from "./backups";

/** The optional services, and the settings of services that have an option here. */

const NOVA_CONF = ["nova.conf", "nova/nova-compute.conf"];

/** Options of `nova`, by their names in nova.conf. */
const NOVA_OPTIONS = {
  cpu_allocation_ratio: "cpuAllocationRatio",
  reserved_host_cpus: "reservedHostCpus",
  reserved_host_memory_mb: "reservedHostMemoryMiB",
};

export function describeServices(draft: Draft, site: Site): void {
  const { overrides, settings } = site;
  const region = settings.text("openstack_region_name");
  if (region && settings.isSet("openstack_region_name")) draft.set("region", region);
  describeName(draft, site);

  // With an existing Ceph, the others have no place for their data.
  const services = optionalServices(BUILT_IN).filter(
    (name) => !BUILT_IN.options[name]!.needsOwnCeph && settings.isOn(`enable_${name}`),
  );
  draft.set("services", services);
  if (describeBackups(draft, site)) draft.set(`services.${services.length}`, "cinder-backup");
  if (
    services.includes("octavia") &&
    (settings.text("octavia_provider_drivers") ?? "amphora").includes("amphora")
  ) {
    draft.set("octavia.amphora", true);
    // That is Octavia's own default, which kolla-ansible keeps.
    draft.set("octavia.defaultProvider", "amphora");
    if (!services.includes("barbican"))
      draft.doubt(
        "services",
        "amphorae need Barbican here, which the site lacks. Add barbican, or remove the option octavia to have only OVN's load balancers",
      );
  }
  if (services.includes("designate")) describeDesignate(draft, site);

  if (settings.text("nova_compute_virt_type", withRole(site, "compute")) === "qemu")
    draft.set("nova.virtType", "qemu");
  for (const [name, option] of Object.entries(NOVA_OPTIONS)) {
    const value = overrides.option(NOVA_CONF, "DEFAULT", name);
    if (value !== undefined) draft.set(`nova.${option}`, Number(value));
  }
}

function describeName(draft: Draft, { settings }: Site): void {
  const name = settings.text("kolla_external_fqdn");
  if (!name || isIP(name)) return;
  draft.ask("tls.name", name, "this is the old cloud's. Choose another while both clouds run");
  draft.ask(
    "tls.certificate",
    null,
    `a certificate for ${name}. ./cloud certificate makes one, or a request (docs/bare-metal.md)`,
  );
}

function describeDesignate(draft: Draft, { settings }: Site): void {
  const names = [settings.value("designate_ns_record")]
    .flat()
    .flatMap((each) => textOf(each) ?? []);
  draft.take(
    "designate.nameserver",
    names[0]?.replace(/\.$/, ""),
    "a name of the public VIP, for the zones' NS records",
  );
  if (names.length > 1)
    draft.doubt(
      "designate.nameserver",
      `zones have one name server here. Left out: ${names.slice(1).join(", ")}`,
    );
}

/** After all else was read. */
export function doubtSettings(draft: Draft, { overrides, settings }: Site): void {
  const doubt = (names: ReadonlySet<string>, question: string): void => {
    if (names.size > 0) draft.doubt("services", `${[...names].join(", ")}: ${question}`);
  };
  doubt(settings.unknown, "can't work out the template, so this file follows none of its values");
  doubt(settings.uneven, "the hosts have different values, and this file follows the first host");
  if (settings.isSet("node_custom_config") && overrides.files.length === 0)
    draft.doubt(
      "services",
      "found no files of node_custom_config. If it has any, link it as `config` beside globals.yml, and convert again",
    );
}
