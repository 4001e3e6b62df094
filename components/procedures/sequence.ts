import * as pulumi from "@pulumi/pulumi";
import { writeCredentials } from "../access/credentials";
import { hasCompute } from "../config/layout";
import { restoreOf } from "../config/restore";
import type { Outputs } from "../core/outputs";
import { type HostConfig, presentHosts } from "../config";
import type { StepDocument } from "../core/document";
import type { Journal } from "../core/journal";
import { scriptPath } from "../util/paths";
import { collect } from "../util/process";
import { currentStack } from "../core/runtime";
import type { PlannedTeam } from "../core/teams";
import { labOwner } from "../hosts/lab-owner";
import { Batches } from "./batches";
import { deadHosts } from "../guards/dead-hosts";
import { depart } from "./depart";
import { departureObjections } from "../guards/departures";
import { noteExposures } from "./note-exposures";
import { exposures } from "../guards/exposure";
import { firstServers } from "./first-server";
import { healthWithin } from "../guards/health";
import { healthTable } from "../guards/health-table";
import { holdBalancing } from "./hold-balancing";
import { removeLeftovers } from "./leftovers";
import { PHASE } from "../guards/messages";
import { endOrphans } from "./orphans";
import { isClosed, STAYS_CLOSED } from "../guards/restore";
import { Rollout } from "./rollout";
import { replaceSshKeys } from "./ssh-keys";
import { backUpState } from "./state-backup";
import type { PlannedInputs } from "../guards/changes/data";
import { type Guards, needCredentials, refuse, status } from "../guards";

/** The program has no terminal to ask for its width. */
const COLUMNS = 120;

/** What an update does besides its steps, in the order in which it runs. docs/guards.md describes it for operators. */
export class Sequence {
  readonly batches: Batches;
  private planned: readonly StepDocument[] = [];
  private releaseBalancing: (() => Promise<void>) | undefined;

  constructor(
    readonly guards: Guards,
    journal: Journal,
  ) {
    this.batches = new Batches(guards.cloud, journal);
  }

  /** Names the batches, and has the plan judged. It connects to no host. */
  plan(documents: readonly StepDocument[], resources: PlannedInputs): void {
    this.planned = documents;
    if (this.batches.line) void pulumi.log.info(this.batches.line);
    this.guards.checkPlan(documents, resources);
  }

  /**
   * Before the first step of an update: asks the hosts, and clears away what an interrupted update left.
   * @param sharesTexts The steps need `ssh`, with the keys and hosts of this update.
   */
  async beforeSteps(
    outputs: Outputs,
    sharesTexts: boolean,
    teams: readonly PlannedTeam[],
  ): Promise<void> {
    const { cloud, known } = this.guards;
    this.guards.checkMachine();
    const ended = await endOrphans();
    if (ended) await pulumi.log.info(ended);
    if (cloud.backend === "lab") await this.resumeLab();
    else if (cloud.security.rotation === "used")
      await replaceSshKeys(cloud, this.lasting(), this.guards.secrets, outputs);
    await this.guards.checkTeamsInUse(teams, outputs);
    await this.guards.checkHosts(outputs);
    await this.holdBalancing(outputs);
    await this.noteExposures(outputs);
    await this.retire(outputs);
    await this.repair(outputs);
    if (this.guards.runs("updates")) await this.update(outputs);
    // If a step of a new cloud fails, `./cloud ssh` and `logs` have to work.
    // A reinstalled host has new keys.
    if (
      sharesTexts ||
      this.guards.life.rebuilt.length > 0 ||
      (known.length === 0 && this.guards.runs("health"))
    )
      writeCredentials(cloud, outputs);
    const seconds = this.guards.runs("health") ? this.guards.healthySeconds : undefined;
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
    const { cloud, life } = this.guards;
    if (!this.guards.runs("health")) return;
    status(`${PHASE}credentials`);
    await pulumi.log.info(writeCredentials(cloud, outputs));
    status(`${PHASE}health`);
    const [health] = await Promise.all([
      healthWithin(cloud, this.guards.healthySeconds, status),
      this.releaseBalancing?.(),
    ]);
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
      this.guards.runs("first-server")
    ) {
      status(`${PHASE}test servers`);
      // Node may not trust the CA of the public address.
      await firstServers(
        cloud,
        () => this.guards.login(outputs, cloud.tls ? "internal" : "public"),
        status,
      );
    }
  }

  /** The hosts that were deployed, are there, and are not reinstalled. */
  private lasting(): HostConfig[] {
    return presentHosts(this.guards.cloud.hosts).filter(
      (host) =>
        this.guards.known.some(({ name }) => name === host.name) &&
        !this.guards.life.rebuilt.some(({ name }) => name === host.name),
    );
  }

  /** The state says that the lab's hosts exist; only this machine knows whether they run. One that is reinstalled or absent stays off. */
  private async resumeLab(): Promise<void> {
    const { hosts, stack } = this.guards.cloud;
    const owner = labOwner(stack);
    if (owner === undefined) return;
    if (owner !== pulumi.getProject())
      refuse([
        `the project ${owner} has a lab named ${stack} on this machine. Fix: destroy that lab, or use a stack with another name and other networks`,
      ]);
    const off = [
      ...this.guards.life.rebuilt,
      ...deadHosts(this.guards.known, this.guards.cloud),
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

  private async retire(outputs: Outputs): Promise<void> {
    const { cloud, life, state } = this.guards;
    if (life.departing.length === 0) return;
    needCredentials(cloud, outputs);
    refuse(await departureObjections(cloud, life.departing));
    status(`${PHASE}retire`);
    await depart(cloud, life.departing, state, this.planned, status);
  }

  private async holdBalancing(outputs: Outputs): Promise<void> {
    const { cloud, known } = this.guards;
    if (known.length === 0 || !hasCompute(cloud.hosts) || !this.guards.runs("health")) return;
    needCredentials(cloud, outputs);
    this.releaseBalancing = await holdBalancing(cloud, this.lasting(), status);
  }

  private async noteExposures(outputs: Outputs): Promise<void> {
    const found = exposures(this.guards.cloud, this.guards.state);
    if (found.length === 0) return;
    needCredentials(this.guards.cloud, outputs);
    await noteExposures(this.guards.cloud, this.lasting(), found);
  }

  /** Before all steps, so that the state has an update only when all hosts have it. */
  private async update(outputs: Outputs): Promise<void> {
    const { cloud, life, state } = this.guards;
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
      const removed = await removeLeftovers(this.guards.state, () =>
        this.guards.login(outputs, "internal"),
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
}
