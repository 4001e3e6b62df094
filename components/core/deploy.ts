import * as pulumi from "@pulumi/pulumi";
import { type Cloud, presentHosts } from "../config";
import { remember } from "../config/once";
import { copyEnvironment } from "../release/copy";
import { nextHistory } from "../release/history";
import { Moves } from "../release/moves";
import type { Secrets } from "../secrets";
import { claimsOf } from "../secrets/versions";
import { hostTlsFiles } from "../security/identities";
import { offersTls } from "../security/stages";
import { type DocumentArgs, type Files, secretsIn, type Stage, type StepContent } from "./document";
import type { Host } from "../hosts/host";
import { Member } from "../hosts/members";
import {
  installRunner,
  joinedSecrets,
  secretsDocument,
  type Sent,
  storeSecrets,
} from "../hosts/runner";
import { Content } from "../openstack/content";
import { Registration } from "../openstack/registration";
import { operatorOptions, osloValidator, refuseUnusedOptions } from "./options";
import { digest, ini, merged } from "./render";
import {
  installContent,
  isApi,
  type Service,
  type ServiceFiles,
  type StagePlan,
  type StepName,
  type Target,
} from "./service";
import {
  hostsRunning,
  hasCompute,
  type ServiceName,
  service,
  servicesIn,
  servicesOf,
} from "../services";
import { Step } from "./step";
import type { Journal } from "./journal";
import { removedServices, stopContent } from "./removal";
import { ProviderNetworks } from "../openstack/neutron/provider-networks";
import { EXTERNAL } from "../config/layout";

export interface Context {
  readonly cloud: Cloud;
  readonly secrets: Secrets;
  readonly hosts: readonly Host[];
  readonly journal: Journal;
  /** Options of the components directly below the cloud. */
  readonly inCloud: pulumi.ComponentResourceOptions;
}

/** What a deployment has declared. */
export interface Deployed {
  readonly steps: readonly Step[];
  /** Undefined without compute hosts, or with `content.enabled: false`. */
  readonly content: Content | undefined;
  /** Of the external network and the provider networks, by name. */
  readonly networkIds: Readonly<Record<string, pulumi.Output<string>>>;
  /** What has to be there before the cloud is used. */
  readonly last: readonly pulumi.Resource[];
}

/**
 * The services on their hosts: one step for each stage and host, named `SERVICE-STAGE-HOST`. A step is created when something first asks
 * for it, after all that it waits for. So the order follows from the services' definitions alone.
 */
export class Deployment {
  private readonly components = new Map<string, Component>();
  private readonly steps = new Map<StepName, ReadonlyMap<string, Step>>();
  private readonly unfinished = new Set<StepName>();
  private readonly runners = new Map<string, pulumi.Resource>();
  private readonly stores = new Map<string, pulumi.Resource>();
  private readonly prepared = new Map<string, readonly pulumi.Resource[]>();
  private readonly secretsOfRoles = new Map<string, Sent>();
  private registered: Registration | undefined;

  private readonly moves: Moves;

  constructor(
    private readonly context: Context,
    releases = nextHistory(context.cloud, undefined),
  ) {
    this.moves = new Moves(context, releases, this);
  }

  /** All steps of all services, and what the cloud's API makes. */
  all(): Deployed {
    const { cloud, hosts, inCloud } = this.context;
    if (Object.keys(cloud.config).length > 0) refuseUnusedOptions(cloud, iniFiles(this.context));
    const whole = hasCompute(cloud);
    for (const each of servicesIn(cloud)) {
      for (const stage of stagesOf(each)) this.on(stepName(each, stage));
    }
    const stops = removedServices(this.context).flatMap((each) => this.stop(each));
    const moves = this.moves.all();
    const registration = this.registration();
    const content =
      whole && cloud.content.enabled
        ? new Content(
            this.context,
            (["glance", "nova", "neutron", "cinder"] as const).flatMap((name) =>
              this.onAll(`${name}.start`),
            ),
          )
        : undefined;
    const providers =
      whole && (cloud.providerNetworks.length > 0 || cloud.neutron.ipv6Pool)
        ? new ProviderNetworks(this.context, this.onAll("neutron.start"))
        : undefined;
    for (const host of hosts) {
      const isAbsent = host.state === "absent";
      const drains =
        host.state === "drained" ? (["nova-compute.start", "ceph.start"] as const) : [];
      const drained = drains.flatMap((name) => this.on(name).get(host.name) ?? []);
      new Member(cloud, host, isAbsent ? [] : [...this.ready(host), ...drained], inCloud);
    }
    const ends = servicesIn(cloud).flatMap((each) =>
      this.onAll(stepName(each, stagesOf(each).at(-1)!)),
    );
    return {
      steps: [...[...this.steps.keys()].flatMap((name) => this.onAll(name)), ...stops, ...moves],
      content,
      networkIds: {
        ...(content?.externalNetworkId && { [EXTERNAL]: content.externalNetworkId }),
        ...providers?.ids,
      },
      last: [...ends, registration, ...[content, providers].filter((each) => each !== undefined)],
    };
  }

  /** Stops a service that was removed, once no HAProxy sends requests to it. */
  private stop(entry: Service): Step[] {
    return presentHosts(hostsRunning(this.context, entry)).map((host) =>
      this.declare(entry, "stop", host, stopContent(entry), this.onAll("haproxy.start")),
    );
  }

  /** One step. It also waits until its host is ready for steps. */
  declare(
    entry: Service,
    stage: Stage,
    host: Host,
    content: StepContent & Pick<DocumentArgs, "configuration">,
    after: readonly pulumi.Resource[],
  ): Step {
    const { cloud, journal, secrets: secretsFrom } = this.context;
    const ready =
      entry.name === "base" ? [...host.up, this.runner(host), this.store(host)] : this.ready(host);
    return new Step(
      `${entry.name}-${stage}-${host.name}`,
      {
        ...content,
        host,
        journal,
        secretsFrom,
        service: entry.name,
        stage,
        timeFactor: cloud.timeFactor,
      },
      { parent: this.component(entry), dependsOn: [...ready, ...after] },
    );
  }

  /** A stage's step on each host, by the host's name. */
  on(name: StepName): ReadonlyMap<string, Step> {
    return remember(this.steps, name, () => {
      if (this.unfinished.has(name)) {
        const chain = [...this.unfinished, name].join(", ");
        throw new Error(`these steps wait for each other: ${chain}`);
      }
      this.unfinished.add(name);
      const [of, stage] = name.split(".") as [ServiceName, Stage];
      const made = this.create(service(of), stage);
      this.unfinished.delete(name);
      return made;
    });
  }

  private onAll(name: StepName): readonly Step[] {
    return [...this.on(name).values()];
  }

  private create(entry: Service, stage: Stage): ReadonlyMap<string, Step> {
    if (!servicesIn(this.context.cloud).includes(entry)) return new Map();
    const plan = planOf(entry, stage);
    // An absent host counts as a member, and gets no steps.
    const hosts = presentHosts(hostsRunning(this.context, entry));
    const stages = stagesOf(entry);
    const before = stages.slice(0, stages.indexOf(stage)).slice(-1);
    const here = [...before.map((each) => stepName(entry, each)), ...(plan.after ?? [])];
    if (stage === "configure" && entry.upgrade) here.push("release.configure");
    const inOrder = this.moves.before(entry, stage);
    const steps = new Map<string, Step>();
    const create = (host: Host, others: readonly Step[]): void => {
      const reads = [
        ...(stage === "start" && entry.stages.configure ? [stepName(entry, "configure")] : []),
        ...(plan.reads ?? []),
      ].flatMap((name) => this.on(name).get(host.name)?.document ?? []);
      const halt = stage === "start" ? this.moves.halt(entry, host) : [];
      reads.push(...halt.map(({ document }) => document));
      const content = {
        ...contentOf(this.context, entry, stage, host),
        ...(reads.length > 0 ? { configuration: digest(reads.join("")) } : {}),
      };
      const after = [
        ...here.flatMap((name) => this.on(name).get(host.name) ?? []),
        ...(plan.afterAll ?? []).flatMap((name) => this.onAll(name)),
        ...(stage === "start" ? this.needs(entry, host) : []),
        ...(stepName(entry, stage) === "release.configure"
          ? [
              copyEnvironment(this.context.cloud, host, {
                parent: this.component(entry),
                dependsOn: [...this.ready(host)],
              }),
            ]
          : []),
        ...inOrder,
        ...halt,
        ...others,
      ];
      steps.set(host.name, this.declare(entry, stage, host, content, after));
    };
    const trial = stage === "start" && this.moves.hasTrial(entry) ? hosts[0] : undefined;
    const last = (host: Host): boolean => (trial ? host !== trial : (plan.last?.(host) ?? false));
    for (const host of hosts) if (!last(host)) create(host, []);
    const others = [...steps.values()];
    for (const host of hosts) if (last(host)) create(host, others);
    return steps;
  }

  /** What has to work before a service starts on a host. */
  private needs(entry: Service, host: Host): readonly pulumi.Resource[] {
    const own = isApi(entry) && entry.name !== "keystone" ? [entry.name as ServiceName] : [];
    const { cloud } = this.context;
    // A daemon moves to loopback when no HAProxy looks for it at its former address.
    const proxied =
      offersTls(cloud) && entry.frontends?.some(({ mode }) => mode === "http")
        ? (["haproxy"] as const)
        : [];
    // Services use each other's accounts too.
    const accounts =
      cloud.security.rotation && own.length > 0
        ? servicesIn(cloud)
            .filter(isApi)
            .map(({ name }) => name as ServiceName)
        : [];
    return [...(entry.needs ?? []), ...own, ...proxied, ...accounts].flatMap((name) => {
      const needed = service(name);
      if (isApi(entry) && isApi(needed)) return this.registration().of(name);
      const works: StepName = `${name}.${needed.stages.start ? "start" : "verify"}`;
      return needed.mode === "per host" ? (this.on(works).get(host.name) ?? []) : this.onAll(works);
    });
  }

  /** Accounts and endpoints in Keystone, which needs all controllers' Keystone behind the VIP. */
  private registration(): Registration {
    this.registered ??= new Registration(
      this.context,
      [...this.onAll("keystone.start"), ...this.onAll("haproxy.start")],
      this.onAll("keystone.verify")[0]!.answers,
    );
    return this.registered;
  }

  private component({ layer, name }: Service): Component {
    const type = `openstack-ha:${layer}:${name.charAt(0).toUpperCase()}${name.slice(1)}`;
    return remember(this.components, name, () => new Component(type, name, this.context.inCloud));
  }

  /** What every service needs on its host: the secrets, and what `base` configures. */
  private ready(host: Host): readonly pulumi.Resource[] {
    return remember(this.prepared, host.name, () => {
      return [...host.up, this.store(host), this.on("base.configure").get(host.name)!];
    });
  }

  private store(host: Host): pulumi.Resource {
    return remember(this.stores, host.name, () => {
      const options = { parent: this.component(service("base")), dependsOn: [this.runner(host)] };
      return storeSecrets(host, this.context.journal, this.secretsOf(host), options);
    });
  }

  private runner(host: Host): pulumi.Resource {
    const parent = this.component(service("base"));
    return remember(this.runners, host.name, () =>
      installRunner(host, this.context.journal, parent),
    );
  }

  /** Most of it is made once for all hosts of the same roles: it holds a key of each compute host, and there may be hundreds. */
  private secretsOf(host: Host): Sent {
    const { cloud, secrets } = this.context;
    const own = secretsIn(hostTlsFiles(cloud, host) as Files).filter((name) =>
      claimsOf(cloud, name),
    );
    const shared = remember(this.secretsOfRoles, [host.state, ...host.roles].join(" "), () =>
      secretsDocument(
        secrets,
        secretNames(this.context, host).filter((name) => !own.includes(name)),
      ),
    );
    return own.length === 0 ? shared : joinedSecrets(shared, secretsDocument(secrets, own));
  }
}

/** What a service's steps are shown under. */
class Component extends pulumi.ComponentResource {
  constructor(type: string, name: string, options: pulumi.ComponentResourceOptions) {
    super(type, name, {}, options);
    this.registerOutputs({});
  }
}

/** The secrets that the steps of a host name, be it drained or not. */
function secretNames(context: Context, host: Host): readonly string[] {
  const active: Host = { ...host, state: "active" };
  const names = servicesOf(context.cloud, active).flatMap((entry) =>
    stagesOf(entry).flatMap((stage) => {
      const { files = {}, secrets = [] } = contentOf(context, entry, stage, active);
      const ofDrain = host.state === "drained" ? entry.check(context.cloud, host).secrets : [];
      return [...secretsIn(files), ...secrets, ...(ofDrain ?? [])];
    }),
  );
  return [...new Set(names)].sort();
}

export function contentOf(context: Context, entry: Service, stage: Stage, host: Host): StepContent {
  const { files, ...content } = planOf(entry, stage).content(target(context, entry, host));
  return files ? { ...content, files: rendered(files, context.cloud, host) } : content;
}

function target({ cloud, hosts }: Context, entry: Service, host: Host): Target {
  return { cloud, host, hosts, peers: hostsRunning({ hosts }, entry), services: servicesIn(cloud) };
}

export function iniFiles(context: Context): [Host, string][] {
  return context.hosts.flatMap((host) =>
    // Its files are the same while it is drained.
    servicesOf(context.cloud, { ...host, state: "active" }).flatMap((entry) =>
      Object.values(entry.stages)
        .flatMap(({ content }) => Object.entries(content(target(context, entry, host)).files ?? {}))
        .filter(([, { content }]) => typeof content === "object")
        .map(([file]): [Host, string] => [host, file]),
    ),
  );
}

function rendered(files: ServiceFiles, cloud: Cloud, host: Host): Files {
  return Object.fromEntries(
    Object.entries(files).map(([path, { content, options, ...file }]) => {
      if (typeof content === "string") return [path, { ...file, content }];
      const own = operatorOptions(cloud, host, path);
      const checked = own.length > 0 && options ? { validate: osloValidator(options, cloud) } : {};
      return [path, { ...file, ...checked, content: ini(merged([content, ...own])) }];
    }),
  );
}

function planOf(entry: Service, stage: Stage): StagePlan {
  return entry.stages[stage] ?? { content: (target) => installContent(entry, target) };
}

export function stagesOf({ stages }: Service): readonly Stage[] {
  return ["install", ...(Object.keys(stages) as Stage[])];
}

function stepName({ name }: Service, stage: Stage): StepName {
  return `${name as ServiceName}.${stage}`;
}
