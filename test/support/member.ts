import { randomUUID } from "node:crypto";
import { eventually, type Json, OpenStack, type Thing } from "../../components/access/openstack";
import type { Site } from "../sites/support/site";

/** A user who is only a member of a new project. Both are in a new domain, and all three have the same name. */
export class Member {
  /** The controller on which its stock clients run. Default: the first. */
  host: string | undefined;

  private constructor(
    private readonly site: Site,
    readonly api: OpenStack,
    readonly name: string,
    readonly password: string,
  ) {}

  static async create(site: Site): Promise<Member> {
    const admin = await site.admin();
    const [name, password] = [`member-${randomUUID().slice(0, 8)}`, randomUUID()];
    const domain = await admin.post<Thing>("identity", "/domains", "domain", { domain: { name } });
    const project = await admin.post<Thing>("identity", "/projects", "project", {
      project: { domain_id: domain.id, name },
    });
    const user = await admin.post<Thing>("identity", "/users", "user", {
      user: { domain_id: domain.id, name, password },
    });
    const [role] = await admin.get<Thing[]>("identity", "/roles?name=member", "roles");
    await admin.ask(
      "PUT",
      "identity",
      `/projects/${project.id}/users/${user.id}/roles/${role!.id}`,
    );
    return Member.logIn(site, name, password);
  }

  static async logIn(site: Site, name: string, password: string): Promise<Member> {
    const { authUrl } = site.lab.outputs;
    return new Member(
      site,
      await OpenStack.login({ authUrl, domain: name, password, project: name, user: name }),
      name,
      password,
    );
  }

  /** A token has the catalogue of its time. */
  async logInAgain(): Promise<void> {
    Object.assign(this.api, (await Member.logIn(this.site, this.name, this.password)).api);
  }

  /** Runs a script in an empty folder on a controller, which has the stock clients. */
  shell(script: string): Promise<string> {
    const { cloud, outputs } = this.site.lab;
    return this.site.on(
      this.host ?? cloud.hosts[0]!.name,
      "bash -euo pipefail",
      `export OS_AUTH_URL=${outputs.authUrl} OS_USERNAME=${this.name} OS_PROJECT_NAME=${this.name} OS_PASSWORD=${this.password}
export OS_USER_DOMAIN_NAME=${this.name} OS_PROJECT_DOMAIN_NAME=${this.name}
cd "$(mktemp -d)"
echo '${cloud.tls?.authority ?? ""}' >ca
export OS_CACERT=$PWD/ca AWS_CA_BUNDLE=$PWD/ca
{ ${script}
} </dev/null`,
    );
  }

  /** For a plugin of the client that no service has brought along. */
  async installClient(service: string): Promise<void> {
    await this.shell(`apt-get -qq install python3-${service}client`);
  }

  async openstack(command: string): Promise<Json & Thing> {
    return JSON.parse(await this.shell(`openstack ${command} -f json`)) as Json & Thing;
  }

  /** A thing, as soon as a field has this value. */
  when(type: string, path: string, value: string, field = "status"): Promise<Json> {
    return eventually(`${path} ${value}`, 120, async () => {
      const answer = await this.api.ask("GET", type, path);
      const thing = ("id" in answer ? answer : Object.values(answer)[0]) as Json;
      if (thing[field] === value) return thing;
      throw new Error(String(thing[field]));
    });
  }
}
