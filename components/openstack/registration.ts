import * as openstack from "@pulumi/openstack";
import * as pulumi from "@pulumi/pulumi";
import type { Cloud } from "../config";
import { OTHER } from "../config/secret-names";
import { servicesIn } from "../core/catalogue";
import type { Context } from "../core/context";
import type { Answers } from "../core/document";
import { type Frontend, isApi, type Service } from "../core/service";
import { authorities } from "../security/identities";
import { offersTls, requiresTls } from "../core/tls-stages";
import { COMPUTE_ACCOUNT, keystoneUrl, standIn } from "./oslo";
import { removedServices } from "../core/removal";
import { vipUrl } from "../core/url";
import { hasOneController } from "../config/availability";
import { withDatabases } from "./databases";

/** With `service`, an account validates tokens, and acts for a user whose token has run out. */
function rolesOf(cloud: Cloud, { needsAdmin }: Service): string[] {
  return needsAdmin || !requiresTls(cloud) ? ["admin", "service"] : ["service"];
}

/**
 * What the cloud's own services need in Keystone, through its API: their accounts, and their place in the catalogue.
 * Keystone's own endpoints are there already (keystone-manage bootstrap): the provider finds the API by them.
 *
 * All that the provider is told is known from the configuration, so a preview shows these resources in full without a
 * cloud. Only the roles' ids are Keystone's; they are known once it has answered.
 */
export class Registration extends pulumi.ComponentResource {
  private readonly entries = new Map<string, pulumi.Resource[]>();
  /** Options with which other content of the databases ends when the cloud or its databases do. */
  readonly lifetime: pulumi.CustomResourceOptions;

  /**
   * @param identity Steps after which the Identity API works behind the VIP.
   * @param roles Ids of Keystone's own roles, by name.
   */
  constructor(
    private readonly context: Context,
    identity: readonly pulumi.Resource[],
    private readonly roles: pulumi.Output<Answers | undefined>,
  ) {
    super("openstack-ha:openstack:Registration", "registration", {}, context.inCloud);

    const { cloud } = context;
    const options = apiOptions(this, context, "registration", identity);
    this.lifetime = Object.fromEntries(
      Object.entries(options).filter(([key]) =>
        ["deletedWith", "replacementTrigger"].includes(key),
      ),
    );
    const project = new openstack.identity.Project(
      "registration-project-service",
      { name: "service", description: "Accounts of the cloud's own services" },
      options,
    );
    for (const entry of servicesIn(cloud)) {
      const { name, frontends = [] } = entry;
      if (name === "keystone" || !isApi(entry)) continue;
      this.entries.set(name, [
        ...this.account(context, name, rolesOf(cloud, entry), project, options),
        ...(name === "nova" && offersTls(cloud)
          ? this.account(context, COMPUTE_ACCOUNT, ["service"], project, options)
          : []),
        ...frontends
          .flatMap(withSecond)
          .filter(({ endpoint }) => cloud.release <= (endpoint?.until ?? cloud.release))
          .flatMap((frontend) => this.endpoints(cloud, frontend, options)),
      ]);
    }
    // Data refers to an account by its id, as the trusts of Heat's stacks do. So it stays, without roles or a login.
    for (const { name } of removedServices(context)) {
      if (context.journal.has(`${ACCOUNT}${name}`))
        user(context, name, { enabled: false }, options);
    }
    this.registerOutputs({});
  }

  /** A service's account and endpoints. */
  of(name: string): readonly pulumi.Resource[] {
    return this.entries.get(name) ?? [];
  }

  /** Gives one of Keystone's own roles to a user or a group. */
  assign(
    name: string,
    role: string,
    args: Omit<openstack.identity.RoleAssignmentArgs, "roleId">,
    options: pulumi.CustomResourceOptions,
  ): openstack.identity.RoleAssignment {
    // If the step that asks for the ids is left out, Pulumi creates nothing that depends on it.
    const roleId = this.roles.apply((ids) => (ids ? (ids[role] ?? missingRole(role)) : ""));
    return new openstack.identity.RoleAssignment(
      name,
      { ...args, roleId },
      // Keystone's own roles keep their ids. To ask for them again, as after a rotation, is no reason to plan another one.
      // They get new ones only when the only controller is reinstalled.
      { ...options, ignoreChanges: hasOneController(this.context.cloud) ? [] : ["roleId"] },
    );
  }

  private account(
    context: Context,
    account: string,
    granted: readonly string[],
    project: openstack.identity.Project,
    options: pulumi.CustomResourceOptions,
  ): pulumi.Resource[] {
    const { cloud, secrets } = context;
    const users: [string, openstack.identity.UserArgs][] = [[account, {}]];
    if (cloud.security.rotation) {
      const next = cloud.security.rotation === "offered" ? OTHER + account : account;
      users.push([standIn(account), { password: secrets.value(next) }]);
    }
    return users.flatMap(([name, more]) => {
      const { id: userId } = user(context, name, more, options);
      const args = { projectId: project.id, userId };
      return granted.map((role) =>
        this.assign(`registration-role-${name}-${role}`, role, args, options),
      );
    });
  }

  private endpoints(
    cloud: Cloud,
    frontend: Frontend,
    options: pulumi.CustomResourceOptions,
  ): pulumi.Resource[] {
    const { endpoint, name } = frontend;
    if (!endpoint) return [];
    const { type, description } = endpoint;
    const service = new openstack.identity.ServiceV3(
      `registration-service-${name}`,
      { name, type, description },
      options,
    );
    return (["internal", "public"] as const).map(
      (vip) =>
        new openstack.identity.EndpointV3(
          `registration-endpoint-${name}-${vip}`,
          {
            endpointRegion: cloud.region,
            interface: vip,
            serviceId: service.id,
            url: endpointUrl(cloud, frontend, vip),
          },
          options,
        ),
    );
  }
}

function withSecond(frontend: Frontend): Frontend[] {
  const { name, secondEndpoint: endpoint } = frontend;
  return endpoint
    ? [frontend, { ...frontend, name: `${name}-${endpoint.type}`, endpoint }]
    : [frontend];
}

/** Before a service's name, in that of its account's resource. */
export const ACCOUNT = "registration-user-";

function user(
  { cloud, secrets }: Context,
  name: string,
  more: openstack.identity.UserArgs,
  options: pulumi.CustomResourceOptions,
): openstack.identity.User {
  return new openstack.identity.User(
    `${ACCOUNT}${name}`,
    {
      name,
      password: more.password ?? secrets.value(name),
      description: `Account of ${name}`,
      // Otherwise anyone could stop the service with wrong passwords.
      ...(offersTls(cloud) && { ignoreLockoutFailureAttempts: true }),
      ...more,
    },
    options,
  );
}

function missingRole(role: string): never {
  throw new Error(
    `expected the role ${role} in Keystone, got none. Fix: run \`./cloud up\`, which bootstraps Keystone`,
  );
}

/**
 * Options of what is made through the cloud's API, with a provider of its own: it reads the catalogue once, so what is
 * made after a service was registered needs another than the one that registered it.
 */
export function apiOptions(
  parent: pulumi.Resource,
  { cloud, hosts, secrets }: Context,
  name: string,
  dependsOn: readonly pulumi.Resource[],
): pulumi.CustomResourceOptions {
  // It goes with the cloud: nothing is deleted through an API that is about to vanish.
  // Not with a machine: Pulumi would replace it when that host is reinstalled.
  const backend = hosts[0]?.backend;
  const provider = new openstack.Provider(`${name}-provider`, adminLogin({ cloud, secrets }), {
    parent,
  });
  return {
    parent,
    provider,
    dependsOn: [...dependsOn],
    ...(backend ? { deletedWith: backend } : {}),
    ...withDatabases(cloud, name, parent),
  };
}

/** How a provider logs in as the cloud's administrator. */
export function adminLogin({
  cloud,
  secrets,
}: Pick<Context, "cloud" | "secrets">): openstack.ProviderArgs {
  return {
    authUrl: keystoneUrl(cloud, "internal"),
    endpointType: "internal",
    ...(offersTls(cloud) && {
      cacertFile: pulumi.concat(
        ...authorities(cloud, "controllers").map((name) => secrets.value(name)),
      ),
    }),
    // A VIP that moves while a request is under way is no reason to fail.
    maxRetries: 5,
    password: secrets.value("keystone-admin"),
    projectDomainName: "Default",
    region: cloud.region,
    tenantName: "admin",
    userDomainName: "Default",
    userName: "admin",
  };
}

/** Where clients find an API. */
export function endpointUrl(cloud: Cloud, frontend: Frontend, vip: "internal" | "public"): string {
  return `${vipUrl(cloud, vip, frontend.port)}${frontend.endpoint?.path ?? ""}`;
}
