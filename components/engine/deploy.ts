import * as pulumi from "@pulumi/pulumi";
import type { HostConfig } from "../config";
import { EXTERNAL } from "../config/layout";
import { leavesCeph } from "../config/storage";
import { hasCompute, type Purposes, service, servicesIn } from "../core/catalogue";
import type { Context } from "../core/context";
import { remember } from "../util/once";
import type { Host } from "../core/host";
import { Member } from "../hosts/member";
import {
  installRunner,
  joinedSecrets,
  runnerScript,
  secretsDocument,
  type Sent,
  storeSecrets,
} from "../hosts/runner";
import { SharedTexts } from "../hosts/shared-texts";
import { Content } from "../openstack/content";
import { ProviderNetworks } from "../openstack/neutron/provider-networks";
import { Registration } from "../openstack/registration";
import { serviceImage } from "../openstack/service-image";
import { copyEnvironment } from "../release/copy";
import { nextHistory } from "../release/history";
import { claimsOf } from "../secrets/versions";
import { hostTlsFiles } from "../security/identities";
import { type BundleKind, bundleName, BUNDLES } from "../core/bundle";
import { ServiceComponent } from "./component";
import { iniFiles, secretNames, stagesOf } from "./contents";
import { type Files, secretsIn } from "../core/document";
import { refuseUnusedOptions } from "../core/options";
import { refuseBrokenSteps } from "./extension-steps";
import { type Awaited, Order, type PlannedStep } from "./order";
import { componentType, type Service } from "../core/service";
import { Library, type Texts } from "../core/shared";
import { bundleWork, Step, stepWork } from "./step";
import { grouped } from "../util/text";

/** A bundle, before it is declared. */
export interface PlannedBundle {
  readonly kind: BundleKind;
  readonly host: HostConfig;
  readonly steps: readonly PlannedStep[];
  /** Those that this update runs. */
  readonly due: readonly PlannedStep[];
  readonly after: readonly pulumi.Resource[];
  readonly parent: pulumi.Resource;
}

/** Decides when each bundle may begin. */
export interface Batching {
  add(planned: PlannedBundle, declare: (after: pulumi.Input<pulumi.Resource[]>) => Step): Step;
}

/** What a deployment has declared. */
export interface Deployed {
  readonly steps: readonly PlannedStep[];
  /** The resources that run them. */
  readonly commands: readonly Step[];
  /** Of the services that the cloud has, by name. */
  readonly services: ReadonlyMap<string, ServiceComponent>;
  /** What many hosts have alike. */
  readonly texts: Texts;
  readonly registration: Registration;
  /** Undefined without compute hosts, or with `content.enabled: false`. */
  readonly content: Content | undefined;
  /** Of the external network and the provider networks, by name. */
  readonly networkIds: Readonly<Record<string, pulumi.Output<string>>>;
  /** What has to be there before the cloud is used. */
  readonly last: readonly pulumi.Resource[];
}

/** The resources of the services on their hosts. Each is declared when something first asks for it, after all that it waits for. */
export class Deployment {
  private readonly order: Order;
  /** The steps of each command, by its name. */
  private readonly parts: ReadonlyMap<string, readonly PlannedStep[]>;
  private readonly shared: SharedTexts;
  private readonly components = new Map<string, ServiceComponent>();
  private readonly purposes: Purposes;
  private ofBundles: pulumi.Resource | undefined;
  private readonly commands = new Map<string, Step>();
  private readonly unfinished = new Set<string>();
  private readonly runners = new Map<string, pulumi.Resource>();
  private readonly images = new Map<string, pulumi.Resource>();
  private readonly stores = new Map<string, pulumi.Resource>();
  private readonly secretsOfRoles = new Map<string, Sent>();
  private registered: Registration | undefined;

  /** @param batches Without them, each bundle runs as soon as it can. */
  constructor(
    private readonly context: Context,
    releases = nextHistory(context.cloud, undefined),
    private readonly batches?: Batching,
  ) {
    const { cloud } = context;
    this.purposes = cloud.catalogue.purposes;
    refuseBrokenSteps(context);
    if (Object.keys(cloud.config).length > 0) refuseUnusedOptions(cloud, iniFiles(context));
    this.order = new Order(context, releases);
    const inCatalogueOrder = orderOf(cloud.catalogue.services);
    const bundled = this.order.steps.filter(({ bundle }) => bundle).sort(inCatalogueOrder);
    const library = new Library(
      bundled.map(({ document }) => document),
      runnerScript(),
    );
    this.shared = new SharedTexts(cloud, library, () => this.bundlesComponent());
    this.parts = new Map(
      grouped(this.order.steps, commandName).map((steps) => [
        commandName(steps[0]!),
        steps.sort(inCatalogueOrder),
      ]),
    );
  }

  /** All steps of all services, and what the cloud's API makes. */
  all(): Deployed {
    const { context, order, purposes } = this;
    const { cloud, hosts, inCloud } = context;
    // Also of a service whose steps are all in bundles: Pulumi would report it as deleted.
    const services = new Map(servicesIn(cloud).map((entry) => [entry.name, this.component(entry)]));
    const commands = this.commandsOf(order.steps);
    const registration = this.registration();
    const whole = hasCompute(cloud);
    const content = whole && cloud.content.enabled ? new Content(context, this.apis()) : undefined;
    // Also those that no step waits for.
    const images = servicesIn(cloud).flatMap((entry) => (entry.image ? this.image(entry) : []));
    const providers =
      whole && (cloud.providerNetworks.length > 0 || cloud.neutron.ipv6Pool)
        ? new ProviderNetworks(context, this.commandsOf(order.onAll(`${purposes.networks}.start`)))
        : undefined;
    for (const host of hosts) {
      const drains = host.state === "drained" || leavesCeph(host) ? purposes.drains : [];
      const steps = [
        ...order.here(`${purposes.host}.configure`, host),
        ...drains.flatMap((name) => order.here(`${name}.start`, host)),
        ...(host.state === "drained" ? order.onAll(`${purposes.evacuates}.evacuate`) : []),
      ];
      new Member(cloud, host, host.state === "absent" ? [] : this.before(host, steps), inCloud);
    }
    return {
      steps: order.steps,
      commands,
      services,
      texts: this.shared.library.texts,
      registration,
      content,
      networkIds: {
        ...(content?.externalNetworkId && { [EXTERNAL]: content.externalNetworkId }),
        ...providers?.ids,
      },
      last: [
        ...this.commandsOf(order.ends()),
        registration,
        ...images,
        ...[content, providers].filter((each) => each !== undefined),
      ],
    };
  }

  /** Only this step of all hosts, and what it waits for. */
  on(step: Parameters<Order["onAll"]>[0]): Step[] {
    return this.commandsOf(this.order.onAll(step));
  }

  private commandsOf(steps: readonly PlannedStep[]): Step[] {
    return [...new Set(steps.map(commandName))].map((name) => this.command(name));
  }

  private command(name: string): Step {
    return remember(this.commands, name, () => {
      if (this.unfinished.has(name))
        throw new Error(
          `these steps wait for each other: ${[...this.unfinished, name].join(", ")}`,
        );
      this.unfinished.add(name);
      const steps = this.parts.get(name)!;
      const { bundle, entry, host } = steps[0]!;
      // A step that waits for a later one of its bundle is left in, and ends in the error above.
      const awaited = steps.flatMap(({ after }, i) =>
        after.filter((each) => !steps.slice(0, i).includes(each as PlannedStep)),
      );
      const dependsOn = this.before(host, awaited);
      if (entry.name === this.purposes.host) dependsOn.push(this.runner(host));
      this.unfinished.delete(name);
      return bundle
        ? this.bundle(bundle, host, steps, dependsOn)
        : new Step(name, stepWork(this.context.journal, steps[0]!), {
            parent: this.component(entry),
            dependsOn,
          });
    });
  }

  private bundle(
    kind: BundleKind,
    host: Host,
    steps: readonly PlannedStep[],
    awaited: readonly pulumi.Resource[],
  ): Step {
    const { context, shared } = this;
    const name = bundleName(kind, host.name);
    const work = bundleWork(context.journal, shared.library, name, steps);
    const parent = this.bundlesComponent();
    const after = [...awaited, ...shared.before(work.stdin)];
    const declare = (dependsOn: pulumi.Input<pulumi.Resource[]>): Step =>
      new Step(name, work, { parent, dependsOn, hooks: shared.hooksFor(host, work.stdin) });
    return this.batches
      ? this.batches.add({ kind, host, steps, due: work.due, after, parent }, declare)
      : declare(after);
  }

  /** The resources that something on a host waits for. */
  private before(host: Host, awaited: readonly Awaited[]): pulumi.Resource[] {
    const resources = awaited.flatMap((each) => {
      if ("registered" in each) return this.registration().of(each.registered);
      if ("imageOf" in each) return this.image(each.imageOf);
      if (!("copied" in each)) return this.command(commandName(each));
      return copyEnvironment(this.context.cloud, each.copied, {
        parent: this.serving("environment"),
        dependsOn: [this.runner(each.copied)],
      });
    });
    return [...new Set([...host.up, this.store(host), ...resources])];
  }

  /** Accounts and endpoints, which need the Identity API of all controllers behind the VIP. */
  private registration(): Registration {
    const { context, order } = this;
    const { identity, proxy } = this.purposes;
    this.registered ??= new Registration(
      context,
      this.commandsOf([...order.onAll(`${identity}.start`), ...order.onAll(`${proxy}.start`)]),
      this.commandsOf(order.onAll(`${identity}.verify`))[0]!.answers,
    );
    return this.registered;
  }

  private image(entry: Service): pulumi.Resource {
    return remember(this.images, entry.name, () =>
      serviceImage(this.context, entry, this.component(entry), this.apis()),
    );
  }

  /** After these, the cloud takes images, flavors and networks. */
  private apis(): Step[] {
    return this.commandsOf(
      this.purposes.content.flatMap((name) => this.order.onAll(`${name}.start`)),
    );
  }

  private component(entry: Service): ServiceComponent {
    const last = (): pulumi.Resource[] => [
      ...this.commandsOf(this.order.steps.filter((step) => step.entry === entry)),
      ...this.registration().of(entry.name),
      // Clients reach it through the VIPs.
      ...(entry.frontends ? this.commandsOf(this.order.onAll(`${this.purposes.proxy}.start`)) : []),
    ];
    return remember(
      this.components,
      entry.name,
      () => new ServiceComponent(this.context, entry, last),
    );
  }

  private serving(purpose: "environment" | "host"): ServiceComponent {
    return this.component(service(this.context.cloud.catalogue, this.purposes[purpose]));
  }

  private bundlesComponent(): pulumi.Resource {
    return (this.ofBundles ??= new Bundles(this.context.inCloud));
  }

  private store(host: Host): pulumi.Resource {
    return remember(this.stores, host.name, () => {
      const options = { parent: this.serving("host"), dependsOn: [this.runner(host)] };
      return storeSecrets(host, this.context.journal, this.secretsOf(host), options);
    });
  }

  private runner(host: Host): pulumi.Resource {
    const parent = this.serving("host");
    return remember(this.runners, host.name, () =>
      installRunner(host, this.context.journal, this.shared, parent),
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

/** What the bundles are shown under. */
class Bundles extends pulumi.ComponentResource {
  constructor(options: pulumi.ComponentResourceOptions) {
    super(componentType({ layer: "hosts", name: BUNDLES }), BUNDLES, {}, options);
    this.registerOutputs({});
  }
}

function commandName({ bundle, host, name }: PlannedStep): string {
  return bundle ? bundleName(bundle, host.name) : name;
}

/** Not the order in which they were planned: an upgrade changes that, and the next preview has to be empty. */
function orderOf(services: readonly Service[]): (a: PlannedStep, b: PlannedStep) => number {
  return (a, b) => {
    const stages = stagesOf(a.entry);
    return (
      services.indexOf(a.entry) - services.indexOf(b.entry) ||
      stages.indexOf(a.stage) - stages.indexOf(b.stage)
    );
  };
}
