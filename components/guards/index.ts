import * as fs from "node:fs";
import * as pulumi from "@pulumi/pulumi";
import { writeCredentials } from "../access/credentials";
import { OpenStack } from "../access/openstack";
import { tagOf } from "../config/restore";
import { missingPasswords } from "../config/secret-options";
import type { Outputs } from "../core/outputs";
import { Repository } from "../operations/backup/client";
import { sshConfig } from "../access/ssh";
import type { Cloud, HostConfig, Source, StackSecrets } from "../config";
import type { StepDocument } from "../core/document";
import type { Journal } from "../core/journal";
import { deployedCloud, type State } from "../core/state";
import { some } from "../util/text";
import { keystoneUrl } from "../openstack/oslo";
import { CONTROL_PLANE } from "../operations/backup/repository";
import { usesTls } from "../core/tls-stages";
import { authorityRefusals, certificateKey, checkPair, plainAuthorities } from "./certificate";
import { deadHosts, removalObjections } from "./dead-hosts";
import { exposures } from "./exposure";
import { standsIn } from "./first-values";
import { healthWithin, problems } from "./health";
import { type HostLife, hostLife, type KnownHost, knownHosts, objections } from "./host-life";
import { hasOwnPassphrase, parallelRefusals, proxyRefusals } from "./machine";
import { PHASE, REFUSED } from "./messages";
import { precheck, table as findingsTable } from "./precheck";
import { releaseChange } from "./release";
import { checkBackup, endsRestore, isClosed, restoreObjections, STAYS_CLOSED } from "./restore";
import { findings, judged } from "./rules";
import { securityLines } from "./security";
import {
  keptSecretRefusals,
  keptSecrets,
  seedFingerprints,
  type SeedRecord,
  seedRefusals,
} from "./seed";
import { healthySeconds, type Skippable, skipped } from "./skip";
import { storageObjections } from "./storage-life";
import { inUseRefusals, lossWarnings, teamRefusals, variableRefusals } from "./teams";
import type { PlannedTeam } from "../core/teams";
import { stillHasDatabases } from "./one-controller";
import { isOnlyController } from "../config/availability";
import { dataRefusals, type PlannedInputs } from "./changes/data";
import { changeRefusals } from "./verdict";

/** What looks at a change, and refuses it. Nothing here changes a host: procedures/sequence.ts does that. */
export class Guards {
  readonly known: readonly KnownHost[];
  readonly life: HostLife;
  readonly healthySeconds = healthySeconds();
  private readonly skipped = skipped();

  constructor(
    readonly cloud: Cloud,
    private readonly source: Source,
    readonly secrets: StackSecrets,
    readonly state: State,
    private readonly journal: Journal,
  ) {
    this.known = knownHosts(state.resources);
    this.life = hostLife(this.known, cloud);
  }

  /** For the outputs of the cloud's component, which are in the state before the first step. */
  get seedRecord(): Record<keyof SeedRecord, unknown> {
    return {
      seedFingerprints: seedFingerprints(this.cloud, this.secrets),
      keptSecrets: keptSecrets(this.cloud, this.secrets),
      stackSecrets: pulumi.secret(this.secrets),
    };
  }

  /** Compares the configuration with the state. It connects to no host. */
  checkChange(): void {
    const { cloud, life, secrets } = this;
    refuse(seedRefusals(cloud, secrets, this.state));
    if (cloud.security.rotation && secrets.nextSeed === undefined && !pulumi.runtime.isDryRun())
      refuse([
        "nextSeed is missing. Fix: use the stack file that ./cloud secret rotate --all wrote",
      ]);
    refuse([
      ...(standsIn(this.state) ? [] : changeRefusals(cloud, this.state)),
      ...keptSecretRefusals(cloud, secrets, this.state),
    ]);
    const change = releaseChange(cloud, this.state, this.journal);
    if (change) void pulumi.log.info(change.line);
    for (const line of [...life.lines, ...securityLines(cloud, this.state)])
      void pulumi.log.info(line);
    for (const { text } of exposures(cloud, this.state)) void pulumi.log.warn(text);
  }

  /** Judges the planned resources, and the steps by the rules. It connects to no host. */
  checkPlan(documents: readonly StepDocument[], resources: PlannedInputs): void {
    if (!standsIn(this.state)) refuse(dataRefusals(this.cloud, this.state.resources, resources));
    if (!this.runs("policies")) return;
    const { cloud, secrets } = this;
    // An update has refused these already. A new cloud can be previewed before its passwords are known.
    const missing = missingPasswords(cloud, cloud, secrets.secrets);
    if (missing && this.known.length > 0) throw missing;
    for (const line of missing?.lines ?? []) void pulumi.log.warn(`up will refuse this: ${line}`);
    const { advisory, mandatory } = findings(
      cloud,
      judged(cloud, documents, hasOwnPassphrase(cloud.stack)),
    );
    for (const message of advisory) void pulumi.log.warn(message);
    if (mandatory.length > 0) throw new Error(mandatory.join("\n"));
  }

  /** Compares the program's teams with the state. It connects to no host. */
  checkTeams(teams: readonly PlannedTeam[]): void {
    refuse(teamRefusals(this.state, teams));
    if (!pulumi.runtime.isDryRun()) refuse(variableRefusals(teams, process.env));
    else for (const line of lossWarnings(this.state, teams)) void pulumi.log.warn(line);
  }

  /** Whether a project or network that this update deletes is still in use. */
  async checkTeamsInUse(teams: readonly PlannedTeam[], outputs: Outputs): Promise<void> {
    refuse(await inUseRefusals(this.state, teams, () => this.login(outputs, "internal")));
  }

  /** Whether this machine can apply the update. */
  checkMachine(): void {
    const { cloud, known } = this;
    // Not in a preview: that of a pull request has another seed, and so another key.
    checkPair(cloud, certificateKey(cloud, this.secrets));
    refuse(authorityRefusals(cloud, this.secrets));
    refuse([...proxyRefusals(cloud), ...(known.length === 0 ? parallelRefusals(cloud) : [])]);
  }

  /** Whether the hosts are ready for it. */
  async checkHosts(outputs: Outputs): Promise<void> {
    if (this.cloud.backend === "inventory" && this.runs("precheck")) await this.precheck();
    await this.checkRepaired(outputs);
    await this.checkQuorum(outputs);
    await this.checkUpgrade(outputs);
  }

  runs(guard: Skippable): boolean {
    return !this.skipped.includes(guard);
  }

  private async precheck(): Promise<void> {
    status(`${PHASE}precheck`);
    const findings = await precheck(this.cloud, this.source, this.secrets, this.known);
    await pulumi.log.info(findingsTable(this.cloud, findings));
    if (findings.some(({ level }) => level === "error"))
      throw new Error(
        "the precheck found errors, and no host was changed. Fix: correct them, and check with ./cloud precheck",
      );
  }

  /** A host is reinstalled, or removed as dead, only if the others can do without it. */
  private async checkQuorum(outputs: Outputs): Promise<void> {
    const { cloud, life } = this;
    const dead = deadHosts(this.known, cloud);
    if (life.rebuilt.length + dead.length === 0) return;
    needCredentials(cloud, outputs);
    if (life.restored) return this.checkRestore(life.restored);
    const asked = [
      ...life.rebuilt.map((host) => objections(cloud, host)),
      ...life.rebuilt
        .filter((host) => isOnlyController(cloud, host))
        .map((host) => stillHasDatabases(cloud, host)),
      storageObjections(cloud, life.rebuilt),
      ...dead.map((host) => removalObjections(cloud, host, () => this.login(outputs, "internal"))),
    ].map((each) => each.catch((error: unknown) => [(error as Error).message]));
    refuse((await Promise.all(asked)).flat());
  }

  private async checkRepaired(outputs: Outputs): Promise<void> {
    if (!endsRestore(this.cloud, this.state)) return;
    needCredentials(this.cloud, outputs);
    if (await isClosed(this.cloud))
      refuse([`backup.restore and the controllers have to stay as they are: ${STAYS_CLOSED}`]);
  }

  private async checkRestore(restored: readonly HostConfig[]): Promise<void> {
    const { cloud, known, life, secrets } = this;
    if (life.rebuilt.length > restored.length || deadHosts(known, cloud).length > 0)
      refuse([
        "other hosts can't be reinstalled or removed during a restore. Fix: set state: absent for them, and do that afterwards",
      ]);
    refuse(await restoreObjections(cloud, restored, tagOf(cloud.backup!.restore!)));
    if (!this.runs("backup")) return;
    status(`${PHASE}read the backup`);
    const repository = new Repository(cloud, secrets);
    await repository
      .find(CONTROL_PLANE, cloud.backup!.restore!.id)
      .then((snapshot) => checkBackup(cloud, repository, snapshot))
      .catch((error: unknown) => {
        refuse([(error as Error).message]);
      });
  }

  private async checkUpgrade(outputs: Outputs): Promise<void> {
    const { cloud, state } = this;
    if (!releaseChange(cloud, state, this.journal)?.needsHealth || !this.runs("health")) return;
    needCredentials(cloud, outputs);
    status(`${PHASE}health before the upgrade`);
    const deployed = { ...cloud, extensions: undefined, ...deployedCloud(state.resources) };
    const wrong = problems(await healthWithin(deployed, this.healthySeconds, status));
    if (wrong.length > 0)
      refuse([
        `release: expected a healthy cloud, got ${some(wrong, 3)}. Fix: repair it first. See ./cloud status`,
      ]);
  }

  login({ adminPassword: password }: Outputs, vip: "internal" | "public"): Promise<OpenStack> {
    return OpenStack.login({
      authUrl: keystoneUrl(this.cloud, vip),
      user: "admin",
      authority:
        vip === "internal" && usesTls(this.cloud)
          ? plainAuthorities(this.cloud, this.secrets, "controllers")
          : undefined,
      password,
      project: "admin",
      vip,
    });
  }
}

/** Those of the last update are better: this one may rotate the keys. */
export function needCredentials(cloud: Cloud, outputs: Outputs): void {
  if (!fs.existsSync(sshConfig(cloud.stack))) writeCredentials(cloud, outputs);
}

export function refuse(reasons: readonly string[]): void {
  if (reasons.length > 0) throw new Error([REFUSED, ...reasons].join("\n"));
}

/** A line of progress, which Pulumi leaves out of its summary. */
export function status(line: string): void {
  void pulumi.log.info(line, undefined, undefined, true);
}
