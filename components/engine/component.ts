import * as command from "@pulumi/command";
import * as pulumi from "@pulumi/pulumi";
import { servicesIn } from "../core/catalogue";
import type { Context } from "../core/context";
import { hostsRunning } from "../core/runs-on";
import { componentType, type Service } from "../core/service";
import { endpointUrl } from "../openstack/registration";

/** Where clients find an API or a page. */
export interface ServiceEndpoint {
  readonly internal?: string;
  readonly public?: string;
}

/** A service of the cloud, with its steps below it. */
export class ServiceComponent extends pulumi.ComponentResource {
  /** Names of the hosts that run it. */
  readonly hosts: pulumi.Output<readonly string[]>;
  /** Its URLs at the VIPs, by their names in HAProxy. The first API has the service's name. */
  readonly endpoints: pulumi.Output<Readonly<Record<string, ServiceEndpoint>>>;

  readonly #name: string;
  readonly #last: () => readonly pulumi.Resource[];
  #ready: pulumi.Output<true> | undefined;

  /** @param last What has to be there before the service is used. */
  constructor({ cloud, inCloud }: Context, entry: Service, last: () => readonly pulumi.Resource[]) {
    super(componentType(entry), entry.name, {}, inCloud);
    this.#name = entry.name;
    this.#last = last;
    const runs = servicesIn(cloud).includes(entry);
    const hosts = runs ? hostsRunning(cloud, entry).map(({ name }) => name) : [];
    const endpoints = Object.fromEntries(
      (runs ? (entry.frontends ?? []) : [])
        .filter(({ mode, vips }) => mode === "http" && vips.length > 0)
        .map((frontend) => [
          frontend.name,
          Object.fromEntries(frontend.vips.map((vip) => [vip, endpointUrl(cloud, frontend, vip)])),
        ]),
    );
    this.hosts = pulumi.output(hosts);
    this.endpoints = pulumi.output(endpoints);
    this.registerOutputs({ hosts, endpoints });
  }

  /** Known when all of its steps have passed on all hosts, and Keystone has its endpoints. */
  get ready(): pulumi.Output<true> {
    return this.awaitable();
  }

  /**
   * `dependsOn` waits for a component's children, and bundles and endpoints have other parents. So it gets a child that waits for them,
   * and runs nothing. Only a service that a program asks for has one.
   *
   * @internal
   */
  awaitable(): pulumi.Output<true> {
    this.#ready ??= new command.local.Command(
      `${this.#name}-ready`,
      {},
      { parent: this, dependsOn: [...this.#last()] },
    ).id.apply(() => true as const);
    return this.#ready;
  }
}
