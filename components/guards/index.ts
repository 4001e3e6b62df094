import * as fs from "node:fs";
import * as pulumi from "@pulumi/pulumi";
import { writeCredentials } from "../access/credentials";
import { OpenStack } from "../access/openstack";
import { restoreOf, tagOf } from "../config/restore";
import { missingPasswords } from "../config/secret-options";
import type { Outputs } from "../core/outputs";
import { Repository } from "../operations/backup/client";
import { sshConfig } from "../access/ssh";
import {
  type Cloud,
  type HostConfig,
  presentHosts,
  type Source,
  type StackSecrets,
} from "../config";
import type { StepDocument } from "../core/document";
import type { Journal } from "../core/journal";
import { scriptPath } from "../util/paths";
import { collect } from "../util/process";
import { currentStack } from "../core/runtime";
import { deployedCloud, readState, type State } from "../core/state";
import { some } from "../util/text";
import { labOwner } from "../hosts/lab-owner";
import { keystoneUrl } from "../openstack/oslo";
import { CONTROL_PLANE } from "../operations/backup/repository";
import { usesTls } from "../core/tls-stages";
import { Batches } from "./batches";
import { authorityRefusals, certificateKey, checkPair, plainAuthorities } from "./certificate";
import { deadHosts, removalObjections } from "./dead-hosts";
import { depart, departureObjections } from "./departures";
import { exposures, noteExposures } from "./exposure";
import { standsIn } from "./first-values";
import { firstServers } from "./first-server";
import { healthWithin, problems } from "./health";
import { healthTable } from "./health-table";
import { type HostLife, hostLife, type KnownHost, knownHosts, objections } from "./host-life";
import { removeLeftovers } from "./leftovers";
import { hasOwnPassphrase, parallelRefusals, proxyRefusals } from "./machine";
import { PHASE, REFUSED } from "./messages";
import { endOrphans } from "./orphans";
import { precheck, table as findingsTable } from "./precheck";
import { releaseChange } from "./release";
import { checkBackup, endsRestore, isClosed, restoreObjections, STAYS_CLOSED } from "./restore";
import { Rollout } from "./rollout";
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
import { replaceSshKeys } from "./ssh-keys";
import { backUpState } from "./state-backup";
import { storageObjections } from "./storage-life";
import { stillHasDatabases } from "./one-controller";
import { isOnlyController } from "../config/availability";
import { dataRefusals, type PlannedInputs } from "./changes/data";
import { tiedRefusals } from "./tied-content";
import { changeRefusals } from "./verdict";

/** The program has no terminal to ask for its width. */
const COLUMNS = 120;

/** What keeps a cloud safe, in the order in which it runs. docs/guards.md describes it for operators. */
export class Guards {
  readonly batches: Batches;
  private readonly known: readonly KnownHost[];
  private readonly life: HostLife;
  private planned: readonly StepDocument[] = [];
  private readonly skipped = skipped();
  private readonly healthySeconds = healthySeconds();

  constructor(
    private readonly cloud: Cloud,
    private readonly source: Source,
    private readonly secrets: StackSecrets,
    private readonly state: State,
    private readonly journal: Journal,
  ) {
    this.batches = new Batches(cloud, journal);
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
    refuse(seedRefusals(cloud, secrets, this.state, decryptedState));
    if (cloud.security.rotation && secrets.nextSeed === undefined && !pulumi.runtime.isDryRun())
      refuse([
        "nextSeed is missing. Fix: use the stack file that ./cloud secret rotate --all wrote",
      ]);
    refuse([
      ...(standsIn(this.state) ? [] : changeRefusals(cloud, this.state)),
      ...tiedRefusals(this.state.resources, life.rebuilt),
      ...keptSecretRefusals(cloud, secrets, this.state),
    ]);
    const change = releaseChange(cloud, this.state, this.journal);
    if (change) void pulumi.log.info(change.line);
    for (const line of [...life.lines, ...securityLines(cloud, this.state)])
      void pulumi.log.info(line);
    for (const { text } of exposures(cloud, this.state)) void pulumi.log.warn(text);
  }

  /** Names the batches, and judges the planned resources, and the steps by the rules. It connects to no host. */
  checkPlan(documents: readonly StepDocument[], resources: PlannedInputs): void {
    if (!standsIn(this.state)) refuse(dataRefusals(this.cloud, this.state.resources, resources));
    this.planned = documents;
    if (this.batches.line) void pulumi.log.info(this.batches.line);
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

  /**
   * Before the first step of an update: asks the hosts, and clears away what an interrupted update left.
   * @param sharesTexts The steps need `ssh`, with the keys and hosts of this update.
   */
  async beforeSteps(outputs: Outputs, sharesTexts: boolean): Promise<void> {
    const { cloud, known } = this;
    // Not in a preview: that of a pull request has another seed, and so another key.
    checkPair(cloud, certificateKey(cloud, this.secrets));
    refuse(authorityRefusals(cloud, this.secrets));
    refuse([...proxyRefusals(cloud), ...(known.length === 0 ? parallelRefusals(cloud) : [])]);
    const ended = await endOrphans();
    if (ended) await pulumi.log.info(ended);
    if (cloud.backend === "lab") await this.resumeLab();
    else if (cloud.security.rotation === "used")
      await replaceSshKeys(cloud, this.lasting(), this.secrets, outputs);
    if (cloud.backend === "inventory" && this.runs("precheck")) await this.precheck();
    await this.checkRepaired(outputs);
    await this.checkQuorum(outputs);
    await this.checkUpgrade(outputs);
    await this.noteExposures(outputs);
    await this.retire(outputs);
    await this.repair(outputs);
    if (this.runs("updates")) await this.update(outputs);
    // If a step of a new cloud fails, `./cloud ssh` and `logs` have to work.
    // A reinstalled host has new keys.
    if (sharesTexts || this.life.rebuilt.length > 0 || (known.length === 0 && this.runs("health")))
      writeCredentials(cloud, outputs);
    const seconds = this.runs("health") ? this.healthySeconds : undefined;
    if (seconds !== undefined && this.batches.line) needCredentials(cloud, outputs);
    status(`${PHASE}deploy`);
    // It goes on beside the steps. An error in it ends the program.
    void this.batches.run({ seconds, say: status });
  }

  /**
   * After the last step of an update.
   * @param hasNewSteps A lab that has something new is tested with servers.
   */
  async afterSteps(outputs: Outputs, hasNewSteps: boolean): Promise<void> {
    const { cloud, life } = this;
    if (!this.runs("health")) return;
    status(`${PHASE}credentials`);
    await pulumi.log.info(writeCredentials(cloud, outputs));
    status(`${PHASE}health`);
    const health = await healthWithin(cloud, this.healthySeconds, status);
    await pulumi.log.info(
      healthTable(cloud, health, { columns: Number(process.env.COLUMNS) || COLUMNS }),
    );
    if (cloud.backup)
      await backUpState(cloud, currentStack()).catch((error: unknown) =>
        pulumi.log.warn(`the stack's state is not backed up: ${(error as Error).message}`),
      );
    if (health.some(({ ok }) => !ok))
      throw new Error(
        "the change is applied, but the cloud is not healthy. Fix: see the failed checks, then ./cloud status",
      );
    if (restoreOf(cloud) && (await isClosed(cloud))) return pulumi.log.warn(STAYS_CLOSED);
    if (
      cloud.backend === "lab" &&
      (hasNewSteps || life.rebuilt.length > 0) &&
      this.runs("first-server")
    ) {
      status(`${PHASE}test servers`);
      // Node may not trust the CA of the public address.
      await firstServers(
        cloud,
        () => this.login(outputs, cloud.tls ? "internal" : "public"),
        status,
      );
    }
  }

  /** The hosts that were deployed, are there, and are not reinstalled. */
  private lasting(): HostConfig[] {
    return presentHosts(this.cloud.hosts).filter(
      (host) =>
        this.known.some(({ name }) => name === host.name) &&
        !this.life.rebuilt.some(({ name }) => name === host.name),
    );
  }

  private runs(guard: Skippable): boolean {
    return !this.skipped.includes(guard);
  }

  /** The state says that the lab's hosts exist; only this machine knows whether they run. One that is reinstalled or absent stays off. */
  private async resumeLab(): Promise<void> {
    const { hosts, stack } = this.cloud;
    const owner = labOwner(stack);
    if (owner === undefined) return;
    if (owner !== pulumi.getProject())
      refuse([
        `the project ${owner} has a lab named ${stack} on this machine. Fix: destroy that lab, or use a stack with another name and other networks`,
      ]);
    const off = [
      ...this.life.rebuilt,
      ...deadHosts(this.known, this.cloud),
      ...hosts.filter(({ state }) => state === "absent"),
    ];
    const done = await collect(scriptPath("lab/lab"), [
      "resume",
      stack,
      ...off.map(({ name }) => name),
    ]);
    if (done.status !== 0) refuse([`the lab's hosts did not start: ${done.stderr.trim()}`]);
    status(done.stdout.trim());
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

  private async retire(outputs: Outputs): Promise<void> {
    const { cloud, life, planned, state } = this;
    if (life.departing.length === 0) return;
    needCredentials(cloud, outputs);
    refuse(await departureObjections(cloud, life.departing));
    status(`${PHASE}retire`);
    await depart(cloud, life.departing, state, planned, status);
  }

  private async noteExposures(outputs: Outputs): Promise<void> {
    const found = exposures(this.cloud, this.state);
    if (found.length === 0) return;
    needCredentials(this.cloud, outputs);
    await noteExposures(this.cloud, this.lasting(), found);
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

  /** Before all steps, so that the state has an update only when all hosts have it. */
  private async update(outputs: Outputs): Promise<void> {
    const { cloud, life, state } = this;
    if (!cloud.update) return;
    const rollout = new Rollout(cloud, state, status);
    if (rollout.hosts.length === 0) return;
    if (life.rebuilt.length > 0)
      refuse([
        "hosts can't be reinstalled and updated at once. Fix: ./cloud config unset updates.record, and update afterwards",
      ]);
    needCredentials(cloud, outputs);
    status(`${PHASE}update`);
    await rollout.run();
  }

  private async repair(outputs: Outputs): Promise<void> {
    try {
      const removed = await removeLeftovers(this.cloud.stack, this.state, () =>
        this.login(outputs, "internal"),
      );
      for (const name of removed)
        await pulumi.log.info(`removed ${name}, left by an interrupted run`);
    } catch (error) {
      // This update may be what repairs the API.
      await pulumi.log.warn(
        `${(error as Error).message}. The next up removes what an interrupted one left`,
      );
    }
  }

  private login(
    { adminPassword: password }: Outputs,
    vip: "internal" | "public",
  ): Promise<OpenStack> {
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
function needCredentials(cloud: Cloud, outputs: Outputs): void {
  if (!fs.existsSync(sshConfig(cloud.stack))) writeCredentials(cloud, outputs);
}

/** A second pulumi lacks a passphrase that was typed at Pulumi's prompt. */
function decryptedState(): State | undefined {
  try {
    return readState(currentStack(), { secrets: true });
  } catch (error) {
    void pulumi.log.warn(`the seed was not compared with the cloud's: ${(error as Error).message}`);
    return undefined;
  }
}

function refuse(reasons: readonly string[]): void {
  if (reasons.length > 0) throw new Error([REFUSED, ...reasons].join("\n"));
}

/** A line of progress, which Pulumi leaves out of its summary. */
function status(line: string): void {
  void pulumi.log.info(line, undefined, undefined, true);
}
