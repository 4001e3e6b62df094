import * as openstack from "@pulumi/openstack";
import * as pulumi from "@pulumi/pulumi";
import { stringify } from "yaml";
import type { CloudOutputs } from "../core/outputs";
import { accountKey, DEFAULT_DOMAIN } from "../core/teams";
import { adminLogin } from "../openstack/registration";
import { ciUser } from "./arguments";
import type { Scope } from "./scope";

export interface TeamCredential {
  readonly id: string;
  readonly secret: string;
}

/** Keystone creates an application credential only for the user who asks. So it gets a user with no other role, whose password stays here. */
export function credential(scope: Scope, version: number): pulumi.Output<TeamCredential> {
  const { options, projectId, roster, team } = scope;
  const name = ciUser(team);
  // Not the first password that a person of this name may once have had.
  const password = roster.context.secrets.ofUser(`::${name}`);
  const user = new openstack.identity.User(
    name,
    {
      name,
      password,
      description: `Owns the credential of team ${team.name}`,
      // Otherwise anyone could stop `up` with wrong passwords.
      ignoreLockoutFailureAttempts: true,
    },
    options,
  );
  const key = accountKey("users", { domain: DEFAULT_DOMAIN, name });
  roster.accounts.set(key, { team: team.name, id: user.id });
  const args = { projectId, userId: user.id };
  const role = roster.deployed.registration.assign(name, "member", args, options);
  const provider = new openstack.Provider(
    name,
    { ...adminLogin(roster.context), password, tenantName: team.project, userName: name },
    { parent: options.parent!, dependsOn: [user, role] },
  );
  const { id, secret } = new openstack.identity.ApplicationCredential(
    name,
    // The former one exists until the end of `up`, and a name is allowed once.
    { name: `ci-${version}`, roles: ["member", "reader"], unrestricted: false },
    {
      ...options,
      provider,
      dependsOn: role,
      // The provider asks for the opposite for whatever has a name.
      deleteBeforeReplace: false,
      // Keystone adds the roles that these imply, which would replace it at every `up`.
      ignoreChanges: ["roles"],
    },
  );
  return pulumi.secret({ id, secret });
}

/** https://docs.openstack.org/keystone/latest/user/application_credentials.html */
export function cloudsYaml(
  name: string,
  { authority, authUrl, region }: Pick<CloudOutputs, "authority" | "authUrl" | "region">,
  { id, secret }: TeamCredential,
): string {
  return stringify({
    clouds: {
      [name]: {
        auth: {
          application_credential_id: id,
          application_credential_secret: secret,
          auth_url: authUrl,
        },
        auth_type: "v3applicationcredential",
        ...(authority === undefined ? {} : { cacert: "authority.pem" }),
        identity_api_version: 3,
        interface: "public",
        region_name: region,
      },
    },
  });
}
