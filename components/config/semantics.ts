import { checkAddresses, checkNetworks } from "./addresses";
import { checkRooms, hasWitness, isVoter } from "./rooms";
import { checkAmphora } from "./amphora";
import type { Role } from "./cloud";
import { chooseAmong, type Mistake } from "./errors";
import { checkSite } from "./extensions";
import { checkFencing } from "./fencing";
import { checkImages } from "./images";
import { checkInstall } from "./install-rules";
import { checkInventory } from "./inventory";
import { checkLibvirt } from "./libvirt";
import { checkOperations } from "./operations";
import { checkNames, type Candidate, type Report } from "./rules";
import { minimumSeedLength, networkNames } from "./schema";
import { checkSecurity, checkTexts } from "./security-rules";
import { checkPlacement, isRemovable } from "./storage";
import { checkTls } from "./tls";
import {
  findSecret,
  isBmcPassword,
  isGiven,
  OTHER,
  overridableNames,
  rotatableNames,
} from "./secret-names";
import { checkConnections } from "./connections";
import { mustSurviveLoss } from "./availability";
import { checkGroups } from "./groups";
import { checkProviders } from "./providers";
import { CEPH_KEYS, flawOf, givenSecrets } from "./given-secrets";
import { checkBackends } from "./backends";
import { checkLogin } from "./login";
import { checkVolumeBackups } from "./volume-backups";

/** Every rule that the schema cannot say, because it needs more than one value. */
export function checkSemantics(candidate: Candidate): Record<"mistakes" | "warnings", Mistake[]> {
  const mistakes: Mistake[] = [];
  const warnings: Mistake[] = [];
  const warn: Report = (path, what, fix) => warnings.push({ path, what, fix });
  const report: Report = (path, what, fix, more) => mistakes.push({ path, what, fix, ...more });

  const cidrs = checkNetworks(candidate, report);
  const duplicates = checkHosts(candidate, report);
  checkAddresses(candidate, cidrs, duplicates, report);
  checkProviders(candidate, report, warn);
  checkControllers(candidate, report, warn);
  checkRooms(candidate, report, warn);
  checkRoles(candidate, report, warn);
  checkDrained(candidate, report);
  checkAbsent(candidate, report);
  checkInventory(candidate, report, warn);
  checkInstall(candidate, report);
  checkLibvirt(candidate, report);
  checkFencing(candidate, report);
  checkStore(candidate, report);
  checkPlacement(candidate, report);
  checkBackends(candidate, report, warn);
  checkVolumeBackups(candidate, report, warn);
  checkAmphora(candidate, report, warn);
  checkNames("content.flavors", candidate.settings.content?.flavors ?? [], "flavor", report);
  checkImages(candidate, report);
  checkGroups(candidate, report, warn);
  checkConnections(candidate, report, warn);
  checkHeartbeats(candidate, warn);
  checkPasswordHashes(candidate, report);
  checkTls(candidate, report);
  checkTexts(candidate, report);
  checkSecurity(candidate, report, warn);
  checkLogin(candidate, report, warn);
  checkOperations(candidate, report, warn);
  checkSite(candidate, report);
  checkSecrets(candidate, report);
  checkHealthInterval(candidate, warn);
  checkKeptVersions(candidate, warn);
  return { mistakes, warnings };
}

/** Names, ids and roles; gives the places of the hosts whose id is another's. */
function checkHosts(
  { hosts, marks, settings, shape }: Candidate,
  report: Report,
): ReadonlySet<number> {
  checkNames("hosts", marks, "host", report);
  const ids = new Map<number, string>();
  const duplicates = new Set<number>();
  for (const { index, name, id } of marks) {
    if (name === "localhost") {
      report(`hosts[${index}].name`, "localhost is reserved", "choose another name");
    }
    if (settings.backend === "lab" && name !== undefined && name.length > 40) {
      report(
        `hosts[${index}].name`,
        `"${name}" is too long for a lab`,
        "use at most 40 characters",
      );
    }
    if (id === undefined) continue;
    const holder = ids.get(id);
    ids.set(id, holder ?? name ?? `hosts[${index}]`);
    if (holder !== undefined) {
      duplicates.add(index);
      report(
        `hosts[${index}].id`,
        `${id} is already used by host ${holder}`,
        "give every host its own id",
      );
    }
  }
  for (const { addresses, index, roles } of hosts) {
    for (const name of networkNames.filter(
      (each) => shape && addresses[each] && shape.layout[each] !== each,
    ))
      report(
        `hosts[${index}].addresses.${name}`,
        `there is no separate ${name} network`,
        `remove it, or set networks.${name}`,
      );
    const twice = roles.find((role, i) => roles.indexOf(role) !== i);
    if (twice) {
      report(`hosts[${index}].roles`, `${twice} is listed twice`, "list each role once");
    }
  }
  return duplicates;
}

/** Corosync's own limit for a cluster, and odd. */
const MOST_CONTROLLERS = 15;

/** A majority must be left after the loss of any one controller, and of any one failure domain. */
function checkControllers(
  { hosts, allHosts, settings }: Candidate,
  report: Report,
  warn: Report,
): void {
  if (!allHosts) {
    return;
  }
  const count = hosts.filter(isVoter).length;
  // checkRooms has its own words for too few, and for an even number.
  if (hasWitness({ hosts }) && count <= MOST_CONTROLLERS) return;
  if (count < 3 && !mustSurviveLoss(settings)) {
    if (count !== 1)
      report(
        "hosts",
        `expected an odd number of hosts with the role controller, got ${count}`,
        "give it to one host, or to three",
      );
    return;
  }
  if (count < 3) {
    report(
      "hosts",
      `expected 3 or more hosts with the role controller, got ${count}`,
      `give it to three hosts, so that a majority is left when one fails${count === 1 ? ". For a trial, set highAvailability to false" : ""}`,
    );
    return;
  }
  if (count > MOST_CONTROLLERS) {
    report(
      "hosts",
      `${count} controllers are more than Corosync supports`,
      `use at most ${MOST_CONTROLLERS}`,
    );
    return;
  }
  if (count % 2 === 0) {
    warn(
      "hosts",
      `${count} controllers survive no more failures than ${count - 1}`,
      `use ${count - 1} or ${count + 1}. For two rooms, see docs/two-rooms.md`,
    );
  }
}

/** A cloud that runs guests needs hosts for their packets and for their disks, and outlives the loss of one of each. */
const LEAST = { network: 2, storage: 3 } as const;

function leastHosts(settings: Candidate["settings"], role: keyof typeof LEAST): number {
  return mustSurviveLoss(settings) ? LEAST[role] : 1;
}

function checkRoles({ hosts, allHosts, settings }: Candidate, report: Report, warn: Report): void {
  if (!allHosts) {
    return;
  }
  const count = (role: Role): number => hosts.filter(({ roles }) => roles.includes(role)).length;
  const others = (["compute", "network", "storage", "volume"] as const).filter(
    (role) => count(role) > 0,
  );
  // Controllers alone are an identity service.
  if (others.length === 0) {
    return;
  }
  if (count("compute") === 0) {
    report(
      "hosts",
      `there are ${others.join(" and ")} hosts, but no compute hosts`,
      "give hosts the role compute, or keep only controllers",
    );
    return;
  }
  for (const role of ["network", "storage"] as const) {
    const least = leastHosts(settings, role);
    if (role === "storage" && (!settings.ceph?.enabled || settings.ceph.external)) continue;
    if (count(role) < least) {
      // Servers on provider networks need no gateway.
      const floats =
        settings.networks?.external ?? settings.providerNetworks?.find(({ external }) => external);
      if (role === "network" && !floats) continue;
      const note = role === "network" && count(role) > 0 ? warn : report;
      note(
        "hosts",
        `expected ${least} or more hosts with the role ${role}, got ${count(role)}${note === warn ? ". If it fails, floating IPs stop" : ""}`,
        `give it to ${least === 1 ? "a host" : `${least} hosts`}. Controllers can have it, too${role === "storage" && count(role) === 0 ? ". Or set ceph.external, or ceph.enabled to false" : ""}`,
      );
    }
  }
}

/** Guests have to go somewhere, and nobody may take out what others count on. */
function checkDrained({ hosts, allHosts }: Candidate, report: Report): void {
  for (const { index, name, roles, state } of hosts) {
    const others = roles.filter((role) => !isRemovable({ roles: [role] }));
    if (state === "drained" && others.length > 0 && !roles.includes("compute")) {
      report(
        `hosts[${index}].state`,
        `${name} has the role ${others.join(" and ")}, and only compute and storage hosts can be drained`,
        "set it to active",
      );
    }
  }
  const computes = hosts.filter(({ roles }) => roles.includes("compute"));
  const states = computes.map(({ state }) => state);
  if (allHosts && states.includes("drained") && !states.includes("active")) {
    report(
      "hosts",
      "no compute host is active, so the servers (VMs) of the drained ones have no place to go",
      "keep one of them active",
    );
  }
}

function checkAbsent({ hosts }: Candidate, report: Report): void {
  for (const role of ["controller", "storage"] as const) {
    const all = hosts.filter(({ roles }) => roles.includes(role) || roles.includes("witness"));
    const left = all.filter(({ state }) => state !== "absent");
    if (2 * left.length <= all.length && left.length < all.length) {
      report(
        "hosts",
        `${left.length} of ${all.length} hosts with the role ${role} are left, which is no majority`,
        "bring one back, or replace it",
      );
    }
  }
}

function checkStore({ settings, hosts, allHosts }: Candidate, report: Report): void {
  const { ceph } = settings;
  if (!ceph) {
    return;
  }
  if (!mustSurviveLoss(settings)) {
    if (ceph.minReplicas > ceph.replicas)
      report(
        "ceph.minReplicas",
        `${ceph.minReplicas} is more than ceph.replicas ${ceph.replicas}, so Ceph would take no write`,
        `use ${ceph.replicas} or less`,
      );
  } else if (ceph.replicas === 1) {
    report(
      "ceph.replicas",
      "a single copy is lost with its disk",
      "use 3. For a trial, set highAvailability to false",
    );
  } else if (ceph.minReplicas >= ceph.replicas) {
    report(
      "ceph.minReplicas",
      `${ceph.minReplicas} is not less than ceph.replicas ${ceph.replicas}, so writes would stop when one host fails`,
      `use ${ceph.replicas - 1} or less`,
    );
  }
  const disks = hosts.filter(({ roles }) => roles.includes("storage")).length;
  // checkRoles reports too few.
  if (allHosts && disks >= leastHosts(settings, "storage") && ceph.replicas > disks) {
    report(
      "ceph.replicas",
      `${ceph.replicas} copies need ${ceph.replicas} storage hosts, and there are ${disks}`,
      `use ${disks}, or add hosts`,
    );
  }
  if (
    ceph.heartbeatSeconds !== undefined &&
    ceph.heartbeatGraceSeconds < 3 * ceph.heartbeatSeconds
  ) {
    report(
      "ceph.heartbeatGraceSeconds",
      `${ceph.heartbeatGraceSeconds} is less than three times heartbeatSeconds ${ceph.heartbeatSeconds}, so one lost packet could mark an OSD down`,
      `use ${3 * ceph.heartbeatSeconds} or more`,
    );
  }
}

function checkHealthInterval({ settings: { haproxy } }: Candidate, warn: Report): void {
  if (haproxy && haproxy.interMs > 2000)
    warn("haproxy.interMs", "HAProxy notices a dead database late", "use 2000 or less");
}

/** A cloud may have begun with any version of these, and then has to keep it. */
const FIRST_VERSION_STAYS = ["ceph-admin", "ceph-cinder", "ceph-mon", "rabbitmq-cookie"];

function checkKeptVersions({ settings: { secretVersions = {} } }: Candidate, warn: Report): void {
  for (const name of FIRST_VERSION_STAYS.filter((each) => (secretVersions[each] ?? 1) > 1))
    warn(
      `secretVersions.${name}`,
      "a running cloud can't rotate this key, and another version breaks it",
      "keep the version that the cloud was first deployed with. For a new cloud, remove it",
    );
}

/** Two of Nova's heartbeats may be late or lost before a service counts as down. The defaults are Nova's own. */
function checkHeartbeats({ settings: { config: all = {} } }: Candidate, warn: Report): void {
  for (const file of Object.keys(all).filter((name) => /(?:^|\/)nova\.conf$/.test(name))) {
    const { report_interval: interval = 10, service_down_time: down = 60 } = {
      ...all["nova.conf"]?.DEFAULT,
      ...all[file]?.DEFAULT,
    };
    if (Number(down) >= 3 * Number(interval)) continue;
    warn(
      `config["${file}"].DEFAULT.service_down_time`,
      `${down} is less than three times report_interval ${interval}, so a busy service can count as down`,
      `use ${3 * Number(interval)} or more, or a shorter interval`,
    );
    return;
  }
}

/** Keystone's own default. */
const HASH_ROUNDS = 12;

function checkPasswordHashes({ settings: { backend, keystone } }: Candidate, report: Report): void {
  if (backend !== "lab" && keystone && keystone.passwordHashRounds < HASH_ROUNDS) {
    report(
      "keystone.passwordHashRounds",
      `${keystone.passwordHashRounds} is safe in a lab only: it makes stolen password hashes easy to guess`,
      `remove it, or use ${HASH_ROUNDS} or more`,
    );
  }
}

function checkSecrets({ catalogue, settings, marks, allHosts }: Candidate, report: Report): void {
  const { nextSeed, seed, secrets = {}, secretVersions = {} } = settings;
  for (const [name, value] of Object.entries({ seed, nextSeed })) {
    if (value === undefined || new Set(value).size >= 12) continue;
    report(
      name,
      "the value repeats a few characters and can be guessed",
      `use ${minimumSeedLength} random characters or more: openssl rand -base64 48`,
    );
  }

  // Also of hosts that have a mistake.
  const names = marks.flatMap(({ name }) => name ?? []);
  const hostNames = new Set(names);
  const given = givenSecrets({ ...settings, catalogue });
  const rotatable = [...rotatableNames(catalogue, names), ...given];
  for (const name of Object.keys(secretVersions).sort()) {
    if (FIRST_VERSION_STAYS.includes(name)) continue;
    if (name === "keystone-fernet") {
      report(
        `secretVersions.${name}`,
        "Fernet keys have their own option",
        "set keystone.fernet.version",
      );
    } else if (findSecret(catalogue, name, hostNames)?.fixed) {
      report(
        `secretVersions.${name}`,
        "this key can't be rotated alone",
        "remove it, and use ./cloud secret rotate --all",
      );
    } else if (
      !rotatable.includes(name) &&
      name !== "keystone-credential" &&
      (allHosts || !name.startsWith("ssh-host-"))
    ) {
      report(
        `secretVersions.${name}`,
        "there is no such secret",
        chooseAmong(name, [...rotatable, "keystone-credential"].sort()),
      );
    }
  }

  const holders = new Map<string, string>();
  for (const [name, value] of Object.entries(secrets).sort(([a], [b]) => (a < b ? -1 : 1))) {
    const isOfExistingCeph = settings.ceph?.external && CEPH_KEYS.includes(name);
    // It may be set before the option that needs it.
    if (given.includes(name) || isOfExistingCeph || findSecret(catalogue, name, hostNames)?.given) {
      const flaw = flawOf(name, value);
      if (flaw) report(`secrets.${name}`, ...flaw);
      continue;
    }
    const holder = holders.get(value);
    if (holder !== undefined) {
      report(
        `secrets.${name}`,
        `has the same value as secrets.${holder}`,
        "use two different passwords",
      );
      continue;
    }
    holders.set(value, name);
    const known = findSecret(catalogue, name, hostNames);
    if (known && known.kind !== "password") {
      report(
        `secrets.${name}`,
        "only passwords can be set by hand, and this is a key",
        "remove it. To rotate the key, use secretVersions",
      );
    } else if (!known || name.startsWith(OTHER)) {
      report(
        `secrets.${name}`,
        "there is no such password",
        chooseAmong(name, [...overridableNames(catalogue, names), ...given]),
      );
    } else if (settings.backend === "inventory" && isGiven(name)) {
      if (!isBmcPassword(value)) {
        report(
          `secrets.${name}`,
          "the value is not a valid IPMI password",
          "use 12 to 20 ASCII letters, digits and symbols, or 16 at most for old BMCs",
        );
      }
    } else if (!/^[A-Za-z0-9_.~-]+$/.test(value)) {
      // They are put into URLs and into the files of a dozen daemons, each with its own rules of quoting.
      report(
        `secrets.${name}`,
        "the value has characters that are special in URLs or configuration files",
        "use letters, digits and - _ . ~ only",
      );
    } else if (value.length < 12 || value.length > (known.length ?? 128)) {
      report(
        `secrets.${name}`,
        `the value has ${value.length} characters`,
        `use 12 to ${known.length ?? 128}`,
      );
    }
  }
}
