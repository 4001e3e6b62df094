import { execFileSync, spawnSync } from "node:child_process";
import * as fs from "node:fs";
import * as path from "node:path";
import { TEST_IMAGE } from "../config/images";
import { eventually, Final, ignoring, type Json, type OpenStack, type Thing } from "./openstack";
import { cloudFolder } from "../util/paths";
import { collect } from "../util/process";
import { stretched } from "../core/time";
import { discard, privateFolder } from "../util/files";
import { type Booting, whileBooting } from "./booting";

/** Servers (VMs) for commands, tests and benches: a network with a router, floating addresses, volumes, and ssh into them. */

const COMPUTE = "compute";
const NETWORK = "network";
const VOLUME = "volumev3";
/** Enough for the test image. */
export const SMALLEST = "m1.nano";
/** The account of the test image. */
const USER = "debian";
/** Until Nova has started a server. */
const START_SECONDS = 300;
/** Of each server that is not reached. */
const CONSOLE_LINES = 80;

/** Creates the folder for the key of servers that outlive a command. */
export function keyFolder(stack: string): string {
  const folder = path.join(cloudFolder(stack), "servers");
  fs.mkdirSync(folder, { recursive: true, mode: 0o700 });
  return folder;
}

export interface Named {
  readonly id: string;
  readonly name: string;
}

export interface Guest {
  readonly name: string;
  readonly id: string;
  readonly floating: string;
}

/** Work with servers that are removed at the end, also after an error. */
export async function withGuests<T>(
  api: OpenStack,
  prefix: string,
  work: (guests: Guests) => Promise<T>,
): Promise<T> {
  const guests = new Guests(api, prefix);
  try {
    await guests.clear();
    await guests.prepare();
    const result = await work(guests);
    await guests.clear();
    return result;
  } catch (error) {
    // The first error says more than one of the removal.
    await guests.clear().catch(() => undefined);
    throw error;
  } finally {
    guests.close();
  }
}

/** Everything is made with names of one prefix, by which it is found and removed, also what an earlier run left. */
export class Guests {
  private network = "";
  private router = "";
  private external = "";
  private image = TEST_IMAGE;
  /** The account for SSH. */
  user = USER;

  constructor(
    private readonly api: OpenStack,
    private readonly prefix: string,
    /** Where the servers' key is. */
    private readonly folder = privateFolder("guests"),
  ) {}

  private readonly isOurs = ({ name }: Thing): boolean =>
    name?.startsWith(`${this.prefix}-`) === true;

  private name(what: string): string {
    return `${this.prefix}-${what}`;
  }

  /** Boot servers from this image, instead of the test image. */
  async useImage(name: string): Promise<void> {
    this.image = name;
    const { image_original_user: user = USER, os_admin_user: admin = user } =
      await this.findImage();
    this.user = String(admin);
  }

  private async findImage(): Promise<Json> {
    const { api, image: name } = this;
    const image = await api.offered(
      "image",
      `/v2/images?name=${encodeURIComponent(name)}`,
      "images",
      name,
    );
    if (image) return { ...image };
    const fix = name === TEST_IMAGE ? "set content.testImage" : "add it to content.images";
    throw new Error(`expected the image ${name}, got none. Fix: ${fix}`);
  }

  /** Security group and key for the servers, as far as they are missing. */
  async prepareAccess(): Promise<void> {
    const { api, key } = this;
    if (!fs.existsSync(key))
      execFileSync("ssh-keygen", ["-q", "-t", "ed25519", "-N", "", "-f", key]);
    // It may be an earlier one, of another machine.
    await api.remove(COMPUTE, `/os-keypairs/${this.name("key")}`);
    await api.post(COMPUTE, "/os-keypairs", "keypair", {
      keypair: {
        name: this.name("key"),
        type: "ssh",
        public_key: fs.readFileSync(`${key}.pub`, "utf8").trim(),
      },
    });
    const group = await this.ensure("security_group", "group", {});
    for (const rule of [
      { protocol: "icmp" },
      { protocol: "tcp", port_range_min: 22, port_range_max: 22 },
    ]) {
      await ignoring(409, () =>
        api.ask("POST", NETWORK, "/v2.0/security-group-rules", {
          security_group_rule: { security_group_id: group, direction: "ingress", ...rule },
        }),
      );
    }
  }

  /** The same, and a network with a router. */
  async prepare(): Promise<void> {
    const { api } = this;
    const external =
      (await api.offered(NETWORK, "/v2.0/networks?name=external", "networks", "external")) ??
      (
        await api.get<Thing[]>(
          NETWORK,
          "/v2.0/networks?router:external=true&sort_key=name&sort_dir=asc",
          "networks",
        )
      ).find((each) => api.owns(each));
    if (!external)
      throw new Error(
        "expected an external network, got none. Fix: set networks.external and content.enabled, or providerNetworks",
      );
    this.external = external.id;
    await this.prepareAccess();
    this.network = await this.ensure("network", "network", {});
    const subnet = await this.ensure("subnet", "subnet", {
      network_id: this.network,
      ip_version: 4,
      cidr: "192.168.99.0/24",
    });
    this.router = await this.ensure("router", "router", {
      external_gateway_info: { network_id: external.id },
    });
    // 400: it has the subnet already.
    await ignoring(400, () =>
      api.ask("PUT", NETWORK, `/v2.0/routers/${this.router}/add_router_interface`, {
        subnet_id: subnet,
      }),
    );
  }

  /** The id of a thing of Neutron, which is made if it is missing. */
  private async ensure(kind: string, what: string, body: Json): Promise<string> {
    const name = this.name(what);
    const where = `/v2.0/${kind.replace("_", "-")}s`;
    const query = `${where}?name=${name}&project_id=${this.api.projectId}`;
    const [found] = await this.api.get<Named[]>(NETWORK, query, `${kind}s`);
    const made = found ?? this.api.post<Named>(NETWORK, where, kind, { [kind]: { name, ...body } });
    return (await made).id;
  }

  private get key(): string {
    return path.join(this.folder, "key");
  }

  /** Further routes of the router. */
  async route(routes: readonly { destination: string; nexthop: string }[]): Promise<void> {
    await this.api.ask("PUT", NETWORK, `/v2.0/routers/${this.router}`, { router: { routes } });
  }

  /** A server with a floating address, as soon as Nova says it runs; it may still boot. */
  async boot(what: string, host?: string): Promise<Guest> {
    return this.bootNamed(this.name(what), SMALLEST, host);
  }

  /** A server in any network, without a floating address. Its id, as soon as it runs. */
  async create(name: string, size: string, network: string, host?: string): Promise<string> {
    const server = { ...(await this.request(name, size, network)), ...(host ? { host } : {}) };
    const { id } = await this.api.post<Named>(COMPUTE, "/servers", "server", { server });
    await this.isActive(id);
    return id;
  }

  /** What Nova needs to create a server. */
  async request(name: string, size = SMALLEST, network = this.network): Promise<Json> {
    const { api } = this;
    const image = await this.findImage();
    const flavors = await api.get<Named[]>(COMPUTE, "/flavors", "flavors");
    const flavor = flavors.find((each) => each.name === size);
    if (!flavor)
      throw new Error(
        `expected the flavor ${size}, got ${flavors.map((each) => each.name).join(", ")}. Fix: choose one of these, or add it to content.flavors`,
      );
    return {
      name,
      imageRef: image.id,
      flavorRef: flavor.id,
      key_name: this.name("key"),
      networks: [{ uuid: network }],
      security_groups: [{ name: this.name("group") }],
    };
  }

  /** Like `boot`, under a name without the prefix: clear() leaves it alone. */
  async bootNamed(name: string, size: string, host?: string): Promise<Guest> {
    const { api } = this;
    const server = { id: await this.create(name, size, this.network, host) };
    const [port] = await api.get<Named[]>(NETWORK, `/v2.0/ports?device_id=${server.id}`, "ports");
    const address = await api.post<Json>(NETWORK, "/v2.0/floatingips", "floatingip", {
      floatingip: {
        floating_network_id: this.external,
        port_id: (port as Named).id,
        description: this.name("address"),
      },
    });
    return { name, id: server.id, floating: address.floating_ip_address as string };
  }

  async isActive(id: string): Promise<Json> {
    return eventually(`server ${id} ACTIVE`, START_SECONDS, async () => {
      const server = await this.api.get<Json>(COMPUTE, `/servers/${id}`, "server");
      if (server.status === "ERROR") {
        const fault = server.fault as { message?: string } | undefined;
        throw new Final(`server ${id}: ${fault?.message ?? "in error, without a reason"}`);
      }
      if (server.status === "ACTIVE" && server["OS-EXT-STS:task_state"] === null) return server;
      throw new Error(`it is ${String(server.status)}`);
    });
  }

  /**
   * It answers to ping, and then to ssh.
   * @param say Gets a line each minute while the server's console shows that it still boots.
   */
  async reached({ floating, id, name }: Guest, say: Booting["say"] = console.error): Promise<void> {
    await whileBooting({ name, say, console: () => this.console(id) }, async () => {
      const ping = await collect("ping", ["-n", "-c", "1", "-W", "1", floating]);
      if (ping.status !== 0) throw new Error(`no answer to ping from ${floating}`);
      await this.ssh(floating, "true", 20);
    });
  }

  private console(id: string): Promise<string> {
    return this.api.post<string>(COMPUTE, `/servers/${id}/action`, "output", {
      "os-getConsoleOutput": { length: CONSOLE_LINES },
    });
  }

  /** What there is to see of servers that are not reached, before they are gone: where they and their gateway are, and their consoles. */
  async evidence(): Promise<string> {
    const { api } = this;
    const servers = await api.get<Named[]>(COMPUTE, "/servers", "servers");
    const ports = await api.get<Json[]>(NETWORK, "/v2.0/ports", "ports");
    const consoles = await Promise.all(
      servers.filter(this.isOurs).map(async ({ id, name }) => {
        const output = await this.console(id).catch(
          (error: unknown) => `no console: ${String(error)}`,
        );
        return `== console of ${name}\n${output}`;
      }),
    );
    const lines = ports.map((port) =>
      [
        ...[port.device_owner, port.status, port["binding:host_id"], port.mac_address],
        JSON.stringify(port.fixed_ips),
      ].join("  "),
    );
    const neighbours = spawnSync("ip", ["neighbour"], { encoding: "utf8" }).stdout;
    return [
      "== ports: owner, status, host, MAC, addresses",
      ...lines,
      "== who this machine knows",
      neighbours,
      ...consoles,
      "",
    ].join("\n");
  }

  /** Run a command in a guest; its standard output. */
  async ssh(floating: string, command: string, limitSeconds = 60): Promise<string> {
    const args = [
      ...["-i", this.key, "-o", "IdentitiesOnly=yes", "-o", "BatchMode=yes"],
      // The server made its host key at boot, so it can't be known.
      ...["-o", "StrictHostKeyChecking=no", "-o", "UserKnownHostsFile=/dev/null"],
      ...["-o", "LogLevel=ERROR", "-o", `ConnectTimeout=${stretched(10)}`],
      ...["-l", this.user, floating, command],
    ];
    const { status, stdout, stderr } = await collect("ssh", args, {
      timeout: stretched(limitSeconds) * 1000,
    });
    if (status !== 0)
      throw new Error(`ssh ${floating} ended with ${String(status)}: ${stderr.trim().slice(-300)}`);
    return stdout;
  }

  /** An empty volume of one GiB. */
  async volume(what: string, type?: string): Promise<string> {
    const volume = await this.api.post<Named>(VOLUME, "/volumes", "volume", {
      volume: { name: this.name(what), size: 1, ...(type ? { volume_type: type } : {}) },
    });
    await this.volumeIs(volume.id, "available");
    return volume.id;
  }

  async volumeIs(id: string, status: string): Promise<void> {
    await eventually(`volume ${id} ${status}`, 180, async () => {
      const volume = await this.api.get<Json>(VOLUME, `/volumes/${id}`, "volume");
      if (String(volume.status).startsWith("error")) throw new Final(`volume ${id} is in error`);
      if (volume.status === status) return true;
      throw new Error(`it is ${String(volume.status)}`);
    });
  }

  /** Attach a volume; the device's name in the guest. */
  async attach(guest: Guest, volume: string): Promise<string> {
    const disks = async (): Promise<string[]> =>
      (await this.ssh(guest.floating, "ls /sys/block"))
        .split(/\s+/)
        .filter((each) => each.startsWith("vd"));
    const before = await disks();
    await this.api.post(COMPUTE, `/servers/${guest.id}/os-volume_attachments`, "volumeAttachment", {
      volumeAttachment: { volumeId: volume },
    });
    await this.volumeIs(volume, "in-use");
    const device = await eventually(`a new disk in ${guest.name}`, 90, async () =>
      (await disks()).find((each) => !before.includes(each)),
    );
    return `/dev/${device}`;
  }

  async detach(guest: Guest, volume: string): Promise<void> {
    const attachments = `/servers/${guest.id}/os-volume_attachments`;
    await this.api.remove(COMPUTE, `${attachments}/${volume}`);
    await this.volumeIs(volume, "available");
    // Nova refuses another server until it has forgotten this one, a moment after Cinder gave the volume free.
    await eventually(`volume ${volume} forgotten by ${guest.name}`, 60, async () => {
      const left = await this.api.get<Json[]>(COMPUTE, attachments, "volumeAttachments");
      return left.every(({ volumeId }) => volumeId !== volume) || undefined;
    });
  }

  /** Remove everything with the prefix, also from earlier runs, and wait until it is gone. */
  async clear(): Promise<void> {
    const { api, isOurs } = this;
    const project = `?project_id=${api.projectId}`;
    const isAddress = ({ description }: Thing): boolean => description === this.name("address");
    await api.removeAll(NETWORK, "/v2.0/floatingips", "floatingips", isAddress, project);
    await api.removeAll(COMPUTE, "/servers", "servers", isOurs);
    if (api.offers(VOLUME)) await api.removeAll(VOLUME, "/volumes", "volumes", isOurs);
    const subnets = await api.get<Named[]>(NETWORK, `/v2.0/subnets${project}`, "subnets");
    const routers = await api.get<Named[]>(NETWORK, `/v2.0/routers${project}`, "routers");
    for (const router of routers.filter(isOurs)) {
      for (const subnet of subnets.filter(isOurs)) {
        await ignoring(404, () =>
          api.ask("PUT", NETWORK, `/v2.0/routers/${router.id}/remove_router_interface`, {
            subnet_id: subnet.id,
          }),
        );
      }
    }
    await api.removeAll(NETWORK, "/v2.0/routers", "routers", isOurs, project);
    await api.removeAll(NETWORK, "/v2.0/networks", "networks", isOurs, project);
    await api.removeAll(NETWORK, "/v2.0/security-groups", "security_groups", isOurs, project);
    await api.remove(COMPUTE, `/os-keypairs/${this.name("key")}`);
  }

  async find(name: string): Promise<Named | undefined> {
    const servers = await this.api.get<Named[]>(COMPUTE, "/servers", "servers");
    return servers.find((each) => each.name === name);
  }

  /** Remove one server, and its floating address. */
  async remove(name: string): Promise<void> {
    const { api } = this;
    const server = await this.find(name);
    if (!server) throw new Error(`expected a server ${name} in the project admin, got none`);
    for (const { id: port } of await api.get<Named[]>(
      NETWORK,
      `/v2.0/ports?device_id=${server.id}`,
      "ports",
    )) {
      const where = `/v2.0/floatingips?port_id=${port}`;
      for (const { id } of await api.get<Named[]>(NETWORK, where, "floatingips"))
        await api.remove(NETWORK, `/v2.0/floatingips/${id}`);
    }
    await api.remove(COMPUTE, `/servers/${server.id}`);
  }

  /** Forget the key. */
  close(): void {
    discard(this.folder);
  }
}
