import { X509Certificate } from "node:crypto";
import type { Cloud, Configuration, HostConfig } from "../config/cloud";
import { chooseAmong } from "../config/errors";
import { LAST_MONTH } from "../config/security";
import type { Judged, Rule } from "../core/rule";
import { PUBLIC_CERTIFICATE, STACKS_CERTIFICATE } from "../ha/haproxy/tls";

/**
 * What an operator's configuration may do, and should know about. `components/config/semantics.ts` refuses what can never work.
 * docs/policies.md is written from these rules.
 */

const DAY_MS = 24 * 3600 * 1000;
/** Time to get a certificate signed and reviewed. Chosen. */
export const ENOUGH_DAYS = 30;

/** No cloud runs so long with one seed. */
const LIFETIME_DAYS = 20 * 365;

type Options = NonNullable<Judged["options"]>;

export const lacksBackups = ({ backend, backup, none }: Options): boolean =>
  backend !== "lab" && !backup && !none?.includes("backup");

/** A site's own Prometheus has its own receivers. */
export const lacksAlerts = ({ backend, monitoring, none }: Options): boolean =>
  backend !== "lab" &&
  (monitoring.prometheus || !monitoring.enabled) &&
  monitoring.receivers.length === 0 &&
  !none?.includes("monitoring.receivers");

/** @param ownPassphrase Default true, for a caller that can't know: it may run on another machine than `up`. */
export function judged(
  options: Configuration,
  documents: Judged["documents"],
  ownPassphrase = true,
): Judged {
  return {
    lab: options.backend === "lab",
    hosts: options.hosts,
    documents,
    options,
    ownPassphrase,
  };
}

function certificate({ documents }: Judged): { from: number; until: number } | undefined {
  const [own, first] = [PUBLIC_CERTIFICATE, STACKS_CERTIFICATE].map((path) =>
    documents.map(({ files }) => files?.[path]).find((each) => each !== undefined),
  );
  const file = own ?? first;
  if (file === undefined) return undefined;
  const { issuer, subject, validFrom, validTo } = new X509Certificate(file.content);
  // The controllers have a younger one by the time that it ends.
  const isRenewed = first !== undefined && issuer !== subject;
  return { from: Date.parse(validFrom), until: isRenewed ? Infinity : Date.parse(validTo) };
}

function ownTls({ documents }: Judged): { days: number; tls?: string } {
  const params = documents.find((each) => each.params?.certificates_end)?.params as
    Record<"certificates_end" | "tls", string> | undefined;
  return params
    ? { days: (Date.parse(params.certificates_end) - Date.now()) / DAY_MS, tls: params.tls }
    : { days: Infinity };
}

const day = (time: number): string => new Date(time).toISOString().slice(0, 10);

function withRole({ hosts }: Judged, role: HostConfig["roles"][number]): string[] {
  return hosts.filter(({ roles }) => roles.includes(role)).map(({ name }) => name);
}

/** A rule without its input must not pass. */
export function lacking(what: string): Error {
  return new Error(
    `the policies expected ${what} in the plan, got none. Fix: declare the cloud with OpenStackCloud`,
  );
}

/** What the program passes to Ceph. */
function ceph(plan: Judged) {
  const params = plan.documents.find(
    ({ step }) => step.service === "ceph" && step.stage === "bootstrap",
  )?.params;
  if (
    withRole(plan, "storage").length > 0 &&
    ["min_size", "size", "monitors"].some((name) => params?.[name] === undefined)
  )
    throw lacking("Ceph's settings");
  return params as
    | { failure_domain?: string; min_size: number; size: number; monitors: readonly string[] }
    | undefined;
}

/** Failure domains that hold more of these hosts than may be lost at once. One domain for all says that there is only one. */
function crowded({ hosts }: Judged, what: string, names: readonly string[], most: number) {
  const domains = new Map(hosts.map(({ name, failureDomain }) => [name, failureDomain]));
  const all = new Set(domains.values());
  if (all.size === 1 || most < 1) return [];
  return [...all].flatMap((domain) => {
    const inside = names.filter((name) => domains.get(name) === domain);
    return inside.length > most
      ? [
          `failure domain ${domain}: expected at most ${most} of ${names.length} ${what}, got ${inside.join(", ")}`,
        ]
      : [];
  });
}

/** Not every site has a third failure domain. */
const orAccept = (name: string, fix: string): Pick<Rule, "fix" | "name"> => ({
  name,
  fix: `${fix}. Or add ${name} to acceptedRisks`,
});

/** How many of them can fail without taking the majority along. */
const minority = ({ length }: readonly string[]): number => Math.floor((length - 1) / 2);

export const RULES: readonly Rule[] = [
  {
    name: "three-controllers",
    severity: "advisory",
    demand: "Outside the lab, a cloud has three or more controllers.",
    reason: "A single controller has the only copy of the databases. A trial cloud may accept it.",
    fix: "keep nothing of value in this cloud, or deploy one with three controllers",
    find: (plan) => {
      const [only, ...others] = withRole(plan, "controller");
      return plan.lab || only === undefined || others.length > 0
        ? []
        : [
            `hosts: expected three controllers, got only ${only}. The cloud stops with it, and is lost with its disk`,
          ];
    },
  },
  {
    name: "ceph-two-at-least",
    severity: "advisory",
    demand: "Ceph confirms a write when two hosts have it.",
    reason: "With one copy, a confirmed write is lost with that host. A trial cloud may accept it.",
    fix: "set ceph.replicas to 3 and ceph.minReplicas to 2",
    find: (plan) => {
      const least = ceph(plan)?.min_size ?? 2;
      // A lab's copies are all on one disk.
      if (plan.lab && withRole(plan, "storage").length < 3) return [];
      return least < 2 ? [`ceph.minReplicas: expected 2 or more, got ${least}`] : [];
    },
  },
  {
    ...orAccept(
      "controllers-spread",
      "place the controllers in three failure domains, or in two with a witness (docs/two-rooms.md)",
    ),
    severity: "advisory",
    demand: "No failure domain has half of the controllers.",
    reason: "If that one fails, the APIs stop, and no server starts elsewhere.",
    find: (plan) => {
      const controllers = [...withRole(plan, "controller"), ...withRole(plan, "witness")];
      return crowded(plan, "controllers", controllers, minority(controllers));
    },
  },
  {
    ...orAccept(
      "monitors-spread",
      "place the storage hosts with the lowest ids in three failure domains",
    ),
    severity: "advisory",
    demand: "No failure domain has a majority of Ceph's monitors.",
    reason: "If that one fails, all volumes stop.",
    find: (plan) => {
      const monitors = (ceph(plan)?.monitors ?? []).map((each) => each.split(" ")[0]!);
      return crowded(plan, "monitors", monitors, minority(monitors));
    },
  },
  {
    ...orAccept(
      "copies-spread",
      "set ceph.failureDomain to rack, with storage hosts in ceph.replicas failure domains",
    ),
    severity: "advisory",
    demand: "Ceph keeps taking writes when any one failure domain is lost.",
    reason: "One rack can hold several copies.",
    find: (plan) => {
      if ((ceph(plan)?.failure_domain ?? "host") !== "host") return [];
      const { min_size: least = 0, size = 0 } = ceph(plan) ?? {};
      return crowded(plan, "storage hosts", withRole(plan, "storage"), size - least);
    },
  },
  {
    ...orAccept("gateways-spread", "give the role network to a host in another failure domain"),
    severity: "advisory",
    demand: "The network hosts are in more than one failure domain.",
    reason: "If their rack fails, servers lose their floating addresses and the way outside.",
    find: (plan) => {
      const gateways = withRole(plan, "network");
      return crowded(plan, "network hosts", gateways, gateways.length - 1);
    },
  },
  {
    name: "tls-outside-the-lab",
    severity: "mandatory",
    demand: "Outside the lab, the public APIs of a cloud with compute hosts use TLS.",
    reason: "Passwords and tokens would cross the network in clear text.",
    fix: "set tls.certificate (see `./cloud certificate request`)",
    find: (plan) =>
      plan.lab || withRole(plan, "compute").length === 0 || certificate(plan)
        ? []
        : ["tls.certificate: expected a certificate for the public APIs, got none"],
  },
  {
    name: "tls-for-keystone-alone",
    severity: "advisory",
    safeDefault: true,
    demand: "Outside the lab, a cloud of controllers alone uses TLS, too.",
    reason: "Keystone takes passwords. A trial of the control plane may do without.",
    fix: "set tls.certificate (see `./cloud certificate request`)",
    find: (plan) =>
      plan.lab || withRole(plan, "compute").length > 0 || certificate(plan)
        ? []
        : ["tls.certificate: expected a certificate for Keystone's public API, got none"],
  },
  {
    name: "certificate-in-date",
    severity: "mandatory",
    demand: "The certificate of the public APIs is valid today, unless the controllers renew it.",
    reason: "Clients refuse an expired one.",
    fix: "renew it (`./cloud certificate request`) and save it in the file of tls.certificate",
    find: (plan) => {
      const { from, until } = certificate(plan) ?? { from: 0, until: Infinity };
      return from > Date.now() || until < Date.now()
        ? [`tls.certificate: expected one that is valid today, got ${day(from)} to ${day(until)}`]
        : [];
    },
  },
  {
    name: "certificate-lasts",
    severity: "advisory",
    demand: `The certificate of the public APIs is valid for ${ENOUGH_DAYS} more days or a third of its life, unless the controllers renew it.`,
    reason: "A renewal on the last day leaves no time for mistakes.",
    fix: "renew it (`./cloud certificate request`) and save it in the file of tls.certificate",
    find: (plan) => {
      const { from, until } = certificate(plan) ?? { from: 0, until: Infinity };
      const left = (until - Date.now()) / DAY_MS;
      const enough = Math.min(ENOUGH_DAYS, Math.floor((until - from) / DAY_MS / 3));
      return left >= 0 && left < enough
        ? [`tls.certificate: expected ${enough} more days, but it ends on ${day(until)}`]
        : [];
    },
  },
  {
    name: "tls-between-hosts",
    severity: "advisory",
    demand: "Outside the lab, the hosts require TLS of each other.",
    reason:
      "Tokens, SQL and messages would cross the management network in clear text, and a compute host has an administrator's password.",
    fix: "set it to required for a new cloud. For a running one, see docs/security.md",
    find: (plan) => {
      const { tls = "off" } = ownTls(plan);
      return plan.lab || tls === "required" ? [] : [`security.tls: expected required, got ${tls}`];
    },
  },
  {
    name: "host-certificates-in-date",
    severity: "mandatory",
    demand: "The hosts' certificates are valid today.",
    reason: "Hosts would refuse each other.",
    fix: "run `./cloud certificate renew`",
    find: (plan) =>
      ownTls(plan).days < 0
        ? ["security.certificatesUntil: expected this month or a later one, got a past one"]
        : [],
  },
  {
    name: "host-certificates-last",
    severity: "advisory",
    demand: "The hosts' certificates last as long as their CA.",
    reason: "The cloud stops when they end.",
    fix: "run `./cloud certificate renew`",
    find: (plan) => {
      const { days } = ownTls(plan);
      return days >= 0 && days < LIFETIME_DAYS
        ? [
            `security.certificatesUntil: expected ${LAST_MONTH}, got an end in ${Math.floor(days)} days`,
          ]
        : [];
    },
  },
  {
    name: "backups-or-none",
    severity: "advisory",
    safeDefault: true,
    demand: "Outside the lab, the cloud has backups, or its stack says `backup: none`.",
    reason: "Ruined databases lose all projects, and the keys of encrypted volumes.",
    fix: "set backup.repository (docs/backup.md). If the cloud may be lost, set backup to none",
    find: ({ options }) =>
      options && lacksBackups(options) ? ["backup: expected a place for backups, got nothing"] : [],
  },
  {
    name: "alerts-or-none",
    severity: "advisory",
    safeDefault: true,
    demand:
      "Outside the lab, a person gets the alerts, or the stack says `monitoring.receivers: none`.",
    reason: "The cloud hides its first failure, and stops at the second.",
    fix: "add one (docs/monitoring.md). If nobody has to know, set monitoring.receivers to none",
    find: ({ options }) =>
      options && lacksAlerts(options)
        ? ["monitoring.receivers: expected a receiver of alerts, got nothing"]
        : [],
  },
  {
    name: "operators-named",
    severity: "advisory",
    safeDefault: true,
    demand: "On bare metal, `firewall.operators` says who reaches SSH and the internal APIs.",
    reason: "Otherwise everybody with a route does, and logins there have no limit by address.",
    fix: "list the networks from which you operate the cloud, with the machine that runs Pulumi",
    find: ({ options }) =>
      options?.backend === "inventory" && options.firewall.operators.length === 0
        ? ["firewall.operators: expected the operators' addresses, got none"]
        : [],
  },
  {
    name: "hypervisors-pinned",
    severity: "advisory",
    safeDefault: true,
    demand: "Each hypervisor has `fence.hostKey`.",
    reason:
      "Otherwise a controller trusts the first machine that answers, and believes it that a host is off.",
    fix: "set it to the content of the hypervisor's /etc/ssh/ssh_host_ed25519_key.pub",
    find: ({ options }) =>
      (options?.backend === "libvirt" ? options.libvirt.hypervisors : []).flatMap(({ fence }, i) =>
        fence.hostKey ? [] : `libvirt.hypervisors[${i}].fence.hostKey: expected a key, got none`,
      ),
  },
  {
    name: "passphrase-outside-the-lab",
    severity: "advisory",
    safeDefault: true,
    demand:
      "Outside the lab, you chose and backed up the passphrase of the stack's secrets, unless the stack says `backup: none`.",
    reason:
      "`./cloud` keeps a generated one on this machine only. Without it, the cloud's passwords cannot be read.",
    fix: "back up ~/.local/state/openstack-ha/passphrase elsewhere and set PULUMI_CONFIG_PASSPHRASE_FILE to your copy, or use a key service (`pulumi stack change-secrets-provider`)",
    find: ({ lab, options, ownPassphrase }) =>
      lab || ownPassphrase || options?.none?.includes("backup")
        ? []
        : [
            "PULUMI_CONFIG_PASSPHRASE_FILE: expected a passphrase of your own, got an empty or generated one",
          ],
  },
];

/** The built-in rules and those of the site's extensions, without the accepted ones. */
export function rulesOf(cloud: Cloud): Rule[] {
  const ofSite = cloud.catalogue.rules.map((rule): Rule => ({
    ...rule,
    find: ({ documents }) => rule.find({ cloud, documents }),
  }));
  const builtIn = RULES.map((rule): Rule =>
    rule.safeDefault && cloud.safeDefaults ? { ...rule, severity: "mandatory" } : rule,
  );
  const { acceptedRisks = [] } = cloud;
  const all = [...builtIn, ...ofSite];
  const advice = all.filter(({ severity }) => severity === "advisory").map(({ name }) => name);
  const misnamed = acceptedRisks
    .filter((name) => !advice.includes(name))
    .map((name): Rule => {
      const isRule = all.some((rule) => rule.name === name);
      return {
        name: "accepted-risks",
        severity: "mandatory",
        demand: "`acceptedRisks` names advisory rules.",
        reason: "Any other entry would do nothing.",
        fix: isRule ? "remove it, and follow the rule" : chooseAmong(name, advice),
        find: () => [
          `acceptedRisks: expected an advisory rule, got ${name}${isRule ? ", which is mandatory" : ""}`,
        ],
      };
    });
  const isAccepted = ({ name, severity }: Rule): boolean =>
    severity === "advisory" && acceptedRisks.includes(name);
  return [...misnamed, ...all.filter((rule) => !isAccepted(rule))];
}

/** What breaks the rules, mandatory ones first, each with its fix on one line. */
export function violations(
  plan: Judged,
  rules: readonly Rule[] = RULES,
): { readonly rule: Rule; readonly message: string }[] {
  if (plan.hosts.length === 0) throw lacking("hosts");
  if (plan.documents.length === 0) throw lacking("steps");
  return rules
    .flatMap((rule) =>
      rule.find(plan).map((found) => ({ rule, message: `${found}. Fix: ${rule.fix}` })),
    )
    .sort((a, b) => b.rule.severity.localeCompare(a.rule.severity));
}

/** The messages of a cloud's violations, by severity. */
export function findings(cloud: Cloud, plan: Judged): Record<Rule["severity"], string[]> {
  const found = violations(plan, rulesOf(cloud));
  const of = (severity: Rule["severity"]): string[] =>
    found.filter(({ rule }) => rule.severity === severity).map(({ message }) => message);
  return { advisory: of("advisory"), mandatory: of("mandatory") };
}
