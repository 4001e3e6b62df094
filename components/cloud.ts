import type * as openstack from "@pulumi/openstack";
import * as pulumi from "@pulumi/pulumi";
import { hasCompute } from "./core/catalogue";
import type { CloudOutputs } from "./core/outputs";
import { withDeletedServices } from "./core/removal";
import type { Service } from "./core/service";
import { dashboardUrl } from "./core/url";
import {
  type Cloud,
  cloudOf,
  type CloudOptions,
  ConfigError,
  type Configuration,
  configurationOf,
  loadSource,
  loadStackSecrets,
  withCatalogue,
} from "./config";
import { firstValuesIn } from "./config/first-values";
import type { ServiceComponent } from "./engine/component";
import { type Deployed, Deployment } from "./engine/deploy";
import { Journal } from "./core/journal";
import { outputs } from "./engine/outputs";
import { Roster } from "./engine/roster";
import {
  currentState,
  deleteOnlyAfter,
  failAtEnd,
  forOperator,
  hasEngine,
  whenInterrupted,
} from "./core/runtime";
import { CLOUD, type Inputs, type State } from "./core/state";
import { Guards } from "./guards";
import { type PlannedInputs, plannedKey } from "./guards/changes/data";
import { withoutSkippedUpdate } from "./guards/due-updates";
import { checkFirstValues, firstValues, recordedValues } from "./guards/first-values";
import { refuseRsaKeys } from "./guards/host-keys";
import { knownHosts } from "./guards/host-life";
import { interrupted } from "./guards/messages";
import { refuseOlderOptions, refuseOlderState } from "./migration";
import { Sequence } from "./procedures/sequence";
import { hosts } from "./hosts/backend";
import { adminLogin } from "./openstack/registration";
import { siteSdk } from "./openstack/site-sdk";
import { deployedHistory, nextHistory } from "./release/history";
import { Secrets } from "./secrets";
import { useTimeFactor } from "./core/time";
import { floatingNetwork } from "./config/providers";
import { BUILT_IN, type ServiceName } from "./services";

/** The options of docs/options.md. Secrets stay in the stack file, where Pulumi encrypts them. */
export type OpenStackCloudArgs = CloudOptions;

/** The runs of Pulumi that have a cloud. A test has several in one process. */
const declared = new WeakSet<object>();

/**
 * A highly available OpenStack cloud: configuration ─▶ guards ─▶ hosts ─▶ services (components/services.ts) ─▶ health check.
 *
 * A stack has one. Its secrets and ids derive from the stack's name, never from the component's.
 */
export class OpenStackCloud extends pulumi.ComponentResource {
  /** All options with their defaults filled in, and no secret. */
  readonly configuration: Configuration;
  /** Addresses, hosts and keys. */
  readonly outputs: CloudOutputs;
  /** Keystone's public address. */
  readonly authUrl: pulumi.Output<string>;
  /** Undefined without compute hosts. */
  readonly dashboardUrl: pulumi.Output<string | undefined>;
  /** Secret: the password of the user `admin`. */
  readonly adminPassword: pulumi.Output<string>;

  // Private to JavaScript too: Pulumi copies all other fields to the stack's outputs if a program exports the cloud.
  readonly #deployed: Deployed;
  readonly #login: openstack.ProviderArgs;
  #provider: openstack.Provider | undefined;

  /** @param args Default: the options of the stack file. */
  constructor(name: string, args?: OpenStackCloudArgs, opts: pulumi.ComponentResourceOptions = {}) {
    const { cloud, state, journal, sequence } = prepare(args);
    // Every resource waits for its parent, so nothing reaches the engine until the guards have passed.
    let open!: (passed: Promise<void>) => void;
    const gate = new Promise<void>((resolve) => (open = resolve));
    // Another name or parent must not make it another cloud.
    const aliases = state.resources.filter(({ type }) => type === CLOUD).map(({ urn }) => urn);
    const resources = new Map<string, Inputs>();
    super(
      CLOUD,
      name,
      {},
      pulumi.mergeOptions(opts, {
        aliases,
        dependsOn: gate.then<pulumi.Resource[]>(() => []),
        transformations: [noteIn(resources)],
      }),
    );

    const inCloud = { parent: this };
    const secrets = new Secrets(cloud);
    const context = {
      cloud,
      secrets,
      journal,
      inCloud,
      hosts: hosts(cloud, secrets, inCloud, knownHosts(state.resources)),
    };
    const releases = nextHistory(cloud, deployedHistory(state, journal));
    this.#deployed = refusing(() => new Deployment(context, releases, sequence?.batches).all());
    this.#login = adminLogin(context);

    this.configuration = configurationOf(cloud);
    const planned = outputs(context);
    // A refused rotation must not put the new secrets into the stack's outputs.
    const gated = (secret: pulumi.Output<string>): pulumi.Output<string> =>
      secret.apply((value) => gate.then(() => value));
    this.outputs = {
      ...planned,
      adminPassword: gated(planned.adminPassword),
      sshPrivateKey: gated(planned.sshPrivateKey),
    };
    this.authUrl = pulumi.output(this.outputs.authUrl);
    this.dashboardUrl = pulumi.output(hasCompute(cloud) ? dashboardUrl(cloud) : undefined);
    this.adminPassword = this.outputs.adminPassword;
    // None of these may wait for a step: the journal has to be in the state before the first one.
    const earlierTexts = [...(state.texts ?? [])].flatMap(([name, text]) =>
      this.#deployed.texts.has(name) ? [] : text,
    );
    this.registerOutputs({
      ...planned,
      ...{ configuration: this.configuration, journal: journal.entries, releases },
      firstValues: recordedValues(state) ?? firstValuesIn(cloud),
      ...sequence?.guards.seedRecord,
      ...(earlierTexts.length > 0 && { earlierTexts }),
    });

    const login = sequence && (async () => sequence.guards.login(await plain(planned), "internal"));
    const roster = new Roster(context, this.#deployed, state, login);
    open(
      this.#guard(sequence, journal, planned, resources, roster).catch((error: unknown) => {
        throw forOperator(error);
      }),
    );
  }

  /** Logged in as `admin`. A resource with this provider is created when the cloud works, and deleted before it. */
  get provider(): openstack.Provider {
    this.#provider ??= new (siteSdk().Provider)("admin", this.#login, {
      parent: this,
      dependsOn: [...this.#deployed.last],
    });
    return this.#provider;
  }

  /**
   * A service with its hosts and endpoints. A resource that has it in `dependsOn` is created when the service works.
   *
   * @param which The name of a built-in one, or what an extension has defined.
   */
  service(which: ServiceName | Pick<Service, "name">): ServiceComponent {
    const name = typeof which === "string" ? which : which.name;
    const { services } = this.#deployed;
    const component = services.get(name);
    if (!component)
      throw new pulumi.RunError(
        `service("${name}"): the cloud has no such service. Fix: add it to services or extensions, or choose from ${[...services.keys()].join(", ")}`,
      );
    component.awaitable();
    return component;
  }

  /** Of the network `external` and the provider networks, by name. */
  get networkIds(): Readonly<Record<string, pulumi.Output<string>>> {
    return this.#deployed.networkIds;
  }

  /** The first external network, for a router's gateway. */
  get externalNetworkId(): pulumi.Output<string> {
    const id = this.networkIds[floatingNetwork(this.configuration) ?? ""];
    if (id) return id;
    throw new pulumi.RunError(
      "externalNetworkId: the cloud has no external network. Fix: add compute hosts, and leave content.enabled on",
    );
  }

  /** Ends when the steps may begin. */
  async #guard(
    sequence: Sequence | undefined,
    journal: Journal,
    planned: CloudOutputs,
    resources: PlannedInputs,
    roster: Roster,
  ): Promise<void> {
    const { commands, content, steps, texts } = this.#deployed;
    sequence?.plan(
      steps.map(({ document }) => document),
      resources,
    );
    const teams = await roster.complete;
    if (teams instanceof Error) throw teams;
    sequence?.guards.checkTeams(teams);
    if (!sequence || pulumi.runtime.isDryRun()) return;
    whenInterrupted(interrupted("pulumi up"));
    const values = await plain(planned);
    await sequence.beforeSteps(values, texts.size > 0, teams);
    // Not `stdout`: a new step that `--target` leaves out has none either, but it keeps its inputs.
    deleteOnlyAfter(pulumi.all(commands.map(({ create }) => create)));
    // The output of a step that failed, or waited for one that did, is unknown, and then this doesn't run.
    pulumi
      .all([
        ...commands.map(({ stdout }) => stdout),
        ...(content?.ids ?? []),
        ...Object.values(this.networkIds),
      ])
      .apply(() => sequence.afterSteps(values, journal.hasNewSteps).catch(failAtEnd));
  }
}

function plain(planned: CloudOutputs): Promise<pulumi.Unwrap<CloudOutputs>> {
  return new Promise((resolve) => pulumi.output(planned).apply(resolve));
}

/** Changes no resource, and notes those of its inputs that are known before anything is created. */
function noteIn(resources: Map<string, Inputs>): pulumi.ResourceTransformation {
  return ({ name, props, type }) => {
    const known = Object.entries(props).filter(([, value]) => !pulumi.Output.isInstance(value));
    resources.set(plannedKey(type, name), Object.fromEntries(known));
    return undefined;
  };
}

function refusing<T>(work: () => T): T {
  try {
    return work();
  } catch (error) {
    throw error instanceof ConfigError ? forOperator(error) : error;
  }
}

/** Reads the configuration and the state, and refuses what follows from these two alone. */
function prepare(args?: OpenStackCloudArgs): {
  cloud: Cloud;
  state: State;
  journal: Journal;
  sequence?: Sequence;
} {
  try {
    const run = pulumi.runtime.getMonitor() ?? {};
    if (declared.has(run))
      throw new Error(
        "expected one OpenStackCloud in a stack, got two, which would share their secrets. Fix: give each cloud its own stack",
      );
    declared.add(run);
    const given = loadSource(BUILT_IN, args);
    const state = currentState();
    const names = { project: pulumi.getProject(), stack: pulumi.getStack() };
    refuseOlderOptions(names, given.raw);
    refuseOlderState(names.stack, state);
    const source = { ...given, firstValues: firstValues(state, given.raw) };
    const configured = cloudOf(source);
    useTimeFactor(configured);
    refuseRsaKeys(configured);
    checkFirstValues(configured, state, given.raw);
    const catalogue = withDeletedServices(configured.catalogue, state.resources);
    const cloud = withoutSkippedUpdate(
      withCatalogue(configurationOf(configured), catalogue),
      state,
    );
    const journal = new Journal(state);
    if (!hasEngine()) return { cloud, state, journal };
    const guards = new Guards(cloud, source, loadStackSecrets(BUILT_IN), state, journal);
    guards.checkChange();
    return { cloud, state, journal, sequence: new Sequence(guards, journal) };
  } catch (error) {
    throw forOperator(error);
  }
}
