import { isIP } from "node:net";
import { optionalServices } from "../../components/config/catalogue";
import { BUILT_IN } from "../../components/services";
import { some } from "../../components/util/text";
import { describeBackups } from "./backups";
import { confOf } from "./overrides";
import { type Site, withRole } from "./site";
import { textOf } from "./template";

/** The optional services, and the settings of services that have an option here. */

/** Options of `nova`, by their names in nova.conf. */
const NOVA_OPTIONS = {
  cpuAllocationRatio: ["cpu_allocation_ratio", "initial_cpu_allocation_ratio"],
  reservedHostCpus: ["reserved_host_cpus"],
  reservedHostMemoryMiB: ["reserved_host_memory_mb"],
};

export function describeServices(site: Site, hasVolumes: boolean): void {
  const { ledger, settings } = site;
  const region = settings.found("openstack_region_name");
  if (region.value && settings.isSet("openstack_region_name"))
    ledger.from(region).set("region", region.value);
  describeName(site);

  // With an existing Ceph, the others have no place for their data.
  const services = optionalServices(BUILT_IN).filter(
    (name) => !BUILT_IN.options[name]!.needsOwnCeph && settings.isOn(`enable_${name}`),
  );
  ledger.from().set("services", []);
  for (const [i, name] of services.entries())
    ledger.from(`enable_${name}`).set(`services.${i}`, name);
  const backups = describeBackups(site, hasVolumes);
  if (backups) ledger.from(backups).set(`services.${services.length}`, "cinder-backup");
  if (services.includes("octavia")) describeOctavia(site, services.includes("barbican"));
  if (services.includes("designate")) describeDesignate(site);
  describeNova(site);
  doubtHardware(site);
  doubtLogins(site);
}

function describeOctavia(site: Site, hasBarbican: boolean): void {
  const { ledger, overrides, settings } = site;
  const conf = confOf("octavia", "octavia-api", withRole(site, "controller"));
  const providers = overrides.over(
    settings.found("octavia_provider_drivers"),
    conf,
    "api_settings",
    "enabled_provider_drivers",
  );
  if (providers.value?.includes("amphora") === false) {
    ledger.from(providers).set("octavia.amphora", false);
    return;
  }
  ledger.from(providers).set("octavia.amphora", true);
  // Octavia's own default is amphora, which kolla-ansible keeps.
  const usual = overrides.option(conf, "api_settings", "default_provider_driver");
  ledger
    .from(...(usual ? [usual] : []))
    .set("octavia.defaultProvider", usual?.value === "ovn" ? "ovn" : "amphora");
  if (!hasBarbican)
    ledger
      .from()
      .doubt(
        "services",
        "amphorae need Barbican here, which the site lacks. Add barbican, or remove the option octavia to have only OVN's load balancers",
      );
}

function describeNova(site: Site): void {
  const { ledger, overrides, settings } = site;
  const conf = confOf("nova", "nova-compute", withRole(site, "compute"));
  const usual = settings.found("nova_compute_virt_type", conf.hosts);
  const type = overrides.over(usual, conf, "libvirt", "virt_type");
  const isNamed = type !== usual || settings.isSet("nova_compute_virt_type");
  if (type.value === "qemu" || (type.value === "kvm" && isNamed))
    ledger.from(type).set("nova.virtType", type.value);
  const sharing = withRole(site, "controller", "storage").filter((host) =>
    conf.hosts.includes(host),
  );
  for (const [option, names] of Object.entries(NOVA_OPTIONS)) {
    const found = names
      .map((name) => overrides.option(conf, "DEFAULT", name))
      // Nova takes a ratio of 0 for none.
      .find((each) => each?.value && (names.length === 1 || Number(each.value) !== 0));
    if (found) ledger.from(found).set(`nova.${option}`, numberOf(found.value!));
    if (found && option === "reservedHostMemoryMiB" && sharing.length > 0)
      ledger
        .from()
        .doubt(
          `nova.${option}`,
          `the new cloud adds what the other roles of ${some(sharing)} need. Subtract what the old number has for these`,
        );
  }
}

/** Other text stays, so that `config check` can show it. */
const numberOf = (text: string): number | string =>
  Number.isFinite(Number(text)) ? Number(text) : text;

function describeName({ ledger, settings }: Site): void {
  const name = settings.text("kolla_external_fqdn");
  if (!name || isIP(name.replace(/\/\d+$/, ""))) return;
  ledger
    .from(settings.isSet("kolla_external_fqdn") ? "kolla_external_fqdn" : "kolla_internal_fqdn")
    .ask("tls.name", name, "this is the old cloud's. Choose another while both clouds run");
  ledger
    .from("kolla_external_fqdn_cert")
    .ask(
      "tls.certificate",
      null,
      `a certificate for ${name}. ./cloud certificate makes one, or a request (docs/production.md)`,
    );
}

function describeDesignate({ ledger, settings }: Site): void {
  const names = [settings.value("designate_ns_record")]
    .flat()
    .flatMap((each) => textOf(each) ?? []);
  const { doubt, take } = ledger.from("designate_ns_record");
  take(
    "designate.nameserver",
    names[0]?.replace(/\.$/, ""),
    "a name of the public VIP, for the zones' NS records",
  );
  if (names.length > 1)
    doubt(
      "designate.nameserver",
      `zones have one name server here. Left out: ${names.slice(1).join(", ")}`,
    );
}

/** Servers that use these can't start in a cloud without them. */
function doubtHardware({ ledger, overrides }: Site): void {
  const options =
    /^(?:pci\.(?:device_spec|passthrough_whitelist)|devices\.enabled_\w+|compute\.cpu_dedicated_set|DEFAULT\.(?:pci_passthrough_whitelist|vcpu_pin_set))$/;
  const inputs = overrides.files.flatMap((file) =>
    overrides
      .partsOf(file)
      .filter((option) => options.test(option))
      .map((option) => overrides.inputOf(file, option)),
  );
  if (inputs.length > 0)
    ledger
      .from(...inputs)
      .doubt(
        "services",
        "servers have PCI devices, GPUs or pinned CPUs. Write computeGroups for their hosts (docs/groups.md). Virtual GPUs are missing",
      );
}

/** Without these, the users of the company can't log in. */
function doubtLogins({ ledger, overrides, settings }: Site): void {
  const domains = overrides.files.filter((file) =>
    overrides.partsOf(file).some((option) => option === "ldap.url"),
  );
  if (domains.length > 0)
    ledger
      .from()
      .doubt(
        "services",
        `users log in by LDAP. Write the option ldap from ${domains.map((file) => overrides.inputOf(file)).join(", ")} (docs/login.md)`,
      );
  const providers = "keystone_identity_providers";
  if (settings.isSet(providers) && JSON.stringify(settings.peek(providers)[0]) !== "[]")
    ledger
      .from(providers, "keystone_identity_mappings", "enable_keystone_federation")
      .doubt(
        "services",
        "users log in at an identity provider. Write the option openid for one provider of OpenID Connect (docs/login.md). SAML is missing",
      );
}
