import * as fs from "node:fs";
import { isIPv4 } from "node:net";
import * as path from "node:path";
import { parse } from "yaml";
import type { Role } from "../../../components/config";
import { optionalServices } from "../../../components/config/catalogue";
import { formatAddress, formatCidr, parseCidr } from "../../../components/config/network";
import { contains } from "../../../components/config/spans";
import { readText } from "../../../components/config/yaml";
import { BUILT_IN } from "../../../components/services";
import { asMap, Inventory, type Variables } from "./ansible";
import type { Draft } from "./draft";
import type { Hints } from "./networks";
import { askProviderNetworks, hostIds } from "./propose";

const GROUPS = {
  control: "controller",
  compute: "compute",
  network: "network",
  storage: "storage",
} as const;
/** Every cloud here has them. */
const ALWAYS =
  /^enable_(?:cinder|glance|haproxy|horizon|keystone|mariadb|memcached|neutron|nova|openstack_core|ovn|placement|rabbitmq)$/;

interface KollaHost {
  readonly name: string;
  readonly roles: readonly Role[];
  readonly address: string;
  readonly user: string | undefined;
  readonly port: string | undefined;
}

const textOf = (value: unknown): string | undefined =>
  ["boolean", "number", "string"].includes(typeof value) && value !== ""
    ? String(value)
    : undefined;

/** A configuration of kolla-ansible. It notes what was asked for, to list the rest. passwords.yml is never read. */
export class Kolla {
  readonly hosts: readonly KollaHost[];
  private readonly files: readonly string[];
  private readonly globals: Variables;
  private readonly inventory: Inventory;
  private readonly used = new Set<string>();

  constructor(private readonly folder: string) {
    const isFile = (name: string): boolean =>
      fs.statSync(path.join(folder, name), { throwIfNoEntry: false })?.isFile() === true;
    if (!fs.statSync(folder, { throwIfNoEntry: false })?.isDirectory() || !isFile("globals.yml"))
      throw new Error(
        `--from-kolla: expected globals.yml in ${folder}, got none. Fix: name a folder such as /etc/kolla`,
      );
    this.files = fs
      .readdirSync(folder, { recursive: true, encoding: "utf8" })
      .filter((name) => !name.startsWith(".") && isFile(name))
      .sort();
    const more = this.files.filter((name) => /^globals\.d\/.*\.ya?ml$/.test(name));
    this.globals = Object.assign(
      {},
      ...["globals.yml", ...more].map((name) =>
        this.read(name, (text) => asMap(parse(text, { uniqueKeys: false, logLevel: "error" }))),
      ),
    ) as Variables;
    this.inventory = this.read(this.inventoryFile(), (text) => new Inventory(text));
    // In kolla-ansible, that group runs Cinder, and Ceph is someone else's.
    const groups = Object.entries(GROUPS).filter(
      ([name]) => name !== "storage" || !this.usesCeph(),
    );
    this.hosts = [...this.inventory.hosts.keys()]
      .map((name) => {
        const {
          ansible_host: address,
          ansible_port: port,
          ansible_ssh_user: oldUser,
          ansible_user: user = oldUser,
        } = this.inventory.variables(name);
        const roles = groups
          .filter(([group]) => this.inventory.members(group).includes(name))
          .map(([, role]) => role);
        return {
          name,
          roles,
          address: textOf(address) ?? name,
          user: textOf(user),
          port: textOf(port),
        };
      })
      .filter(({ roles }) => roles.length > 0);
    if (this.hosts.length === 0)
      throw new Error(
        `--from-kolla: expected hosts in the group control of ${this.inventoryFile()}, got none. Fix: add them`,
      );
  }

  private read<T>(name: string, as: (text: string) => T): T {
    try {
      return as(readText(path.join(this.folder, name), name));
    } catch (error) {
      throw new Error(
        `--from-kolla: ${name}: ${(error as Error).message.split(/:?\n/)[0]!}. Fix: correct it`,
        { cause: error },
      );
    }
  }

  private inventoryFile(): string {
    const found = this.files
      .filter(
        (name) =>
          /^(?:inventory\/)?[\w-]+(?:\.ini|\.ya?ml)?$/.test(name) &&
          !/passwords|globals/.test(name),
      )
      .filter((name) =>
        /^\s*(?:\[control(?::children)?\]|control:)/m.test(
          fs.readFileSync(path.join(this.folder, name), "utf8"),
        ),
      );
    // Its guide has people copy both samples.
    const [file, other] =
      found.length > 1 ? found.filter((name) => !name.endsWith("all-in-one")) : found;
    if (file && !other) return file;
    throw new Error(
      `--from-kolla: expected one inventory with the group control in ${this.folder}, got ${found.join(", ") || "none"}. Fix: copy globals.yml and your inventory into a new folder`,
    );
  }

  /** Follows `{{ name }}`. Undefined for any other template. */
  private get(name: string, depth = 0): string | undefined {
    const [first = ""] = this.inventory.members("control");
    const text = textOf(this.globals[name] ?? this.inventory.variables(first)[name])?.replace(
      /\{\{\s*(\w+)\s*\}\}/g,
      (all, other: string) => (depth < 5 ? this.get(other, depth + 1) : undefined) ?? all,
    );
    if (text?.includes("{")) return undefined;
    this.used.add(name);
    return text;
  }

  private isOn(name: string, fallback = "no"): boolean {
    return /^(?:yes|true|on|1)$/i.test(this.get(name) ?? fallback);
  }

  private usesCeph(): boolean {
    return (
      ["cinder", "glance", "nova"].filter((each) => this.isOn(`${each}_backend_ceph`)).length > 0
    );
  }

  get targets(): string[] {
    return this.hosts.map(
      ({ address, port, user }) => `${user ? `${user}@` : ""}${address}${port ? `:${port}` : ""}`,
    );
  }

  get hints(): Required<Omit<Hints, "api" | "replication">> {
    const usual = this.get("network_interface") ?? "eth0";
    const of = (name: string): string => this.get(`${name}_interface`) ?? usual;
    return {
      management: of("api"),
      tunnel: of("tunnel"),
      storage: of("storage"),
      external: of("kolla_external_vip"),
      provider: this.providerPorts()[0]!,
    };
  }

  private providerPorts(): string[] {
    return (this.get("neutron_external_interface") ?? "eth1").split(/\s*,\s*/);
  }

  private vips(): { internal: string; public: string } {
    const internal = this.get("kolla_internal_vip_address") ?? "";
    if (!isIPv4(internal))
      throw new Error(
        "--from-kolla: expected an IPv4 address as kolla_internal_vip_address in globals.yml, got none. Fix: write it there, without a template",
      );
    const external = this.get("kolla_external_vip_address") ?? "";
    return { internal, public: isIPv4(external) ? external : internal };
  }

  /** Hosts and networks, as far as the files tell without a look at the servers. */
  describeHosts(draft: Draft): void {
    const { hints, hosts } = this;
    const around = (address: string): string => formatCidr(parseCidr(`${address}/24`)!);
    const vips = this.vips();
    const cidr = around(vips.internal);
    const areSeveral = hosts.filter(({ roles }) => roles.includes("controller")).length > 1;
    draft.set("backend", "inventory");
    if (!areSeveral) draft.set("highAvailability", false);
    draft.ask("networks.management", { cidr }, "the prefix is a guess");
    draft.set("inventory.nics.management", { name: hints.management });
    for (const purpose of (["tunnel", "storage"] as const).filter(
      (each) => hints[each] !== hints.management,
    )) {
      draft.ask(`networks.${purpose}`, null, `write {cidr: …} for ${hints[purpose]}`);
      draft.set(`inventory.nics.${purpose}`, { name: hints[purpose] });
    }
    if (!contains(cidr, vips.public)) {
      draft.ask("networks.api", { cidr: around(vips.public) }, "the prefix is a guess");
      draft.set("inventory.nics.api", { name: hints.external });
    }
    const onCompute =
      this.isOn("enable_neutron_provider_networks") || this.isOn("neutron_ovn_distributed_fip");
    draft.set(
      "physicalNetworks",
      this.providerPorts().map((nic, i) => ({
        name: `physnet${i + 1}`,
        interface: nic,
        onCompute,
      })),
    );
    askProviderNetworks(draft, "physnet1");
    draft.set("hosts", []);
    const ids = hostIds(
      hosts.map(({ address }) => address),
      cidr,
    );
    for (const [i, { address, name, port, roles, user }] of hosts.entries()) {
      const at = `hosts.${i}`;
      draft.set(at, { name, id: ids[i], roles, ssh: { user, port: port && Number(port) } });
      if (isIPv4(name) || name === "localhost")
        draft.ask(`${at}.name`, null, `the host name of ${name}`);
      if (address !== formatAddress(parseCidr(cidr)!.base + ids[i]!))
        draft.ask(
          `${at}.addresses.management`,
          contains(cidr, address) ? address : null,
          `the address of ${name}`,
        );
      draft.ask(`${at}.ssh.hostKey`, null, `from ssh-keyscan -t ed25519 ${address}`);
      if (areSeveral) draft.ask(`${at}.bmc`, null, "write {address: …}");
      if (roles.includes("storage")) draft.ask(`${at}.disks`, null, "whole, empty disks for Ceph");
    }
  }

  /** VIPs, services and storage. */
  describeCloud(draft: Draft): void {
    const vips = this.vips();
    draft.ask("vips", vips, "the old cloud has to give these addresses up");
    if (vips.public === vips.internal)
      draft.ask(
        "vips.public",
        null,
        "a second free address: users and services don't share one here",
      );
    const region = this.get("openstack_region_name");
    if (region) draft.set("region", region);
    draft.set(
      "services",
      // kolla-ansible deploys no Ceph.
      optionalServices(BUILT_IN).filter(
        (name) =>
          !BUILT_IN.options[name]!.needsOwnCeph &&
          this.isOn(`enable_${name}`, name === "heat" ? "yes" : "no"),
      ),
    );
    if (this.isOn("neutron_ovn_distributed_fip")) draft.set("neutron.distributedFloatingIps", true);
    if (this.get("nova_compute_virt_type") === "qemu") draft.set("nova.virtType", "qemu");
    if (!this.isOn("nova_backend_ceph")) draft.set("nova.disks", "local");
    if (!this.usesCeph()) return;
    const file = this.files.find((name) => name.endsWith("/ceph.conf"));
    const option = (name: string): string | undefined =>
      file &&
      this.read(file, (text) => new RegExp(`^\\s*${name}\\s*=\\s*(.*\\S)`, "m").exec(text)?.[1]);
    const monitors = option("mon[ _]host")?.match(/\d+(?:\.\d+){3}/g);
    const named = (service: string, what: string): string | undefined =>
      this.get(`ceph_${service}_${what}`);
    draft.ask("ceph.external.fsid", option("fsid") ?? null, "what `ceph fsid` prints");
    draft.ask(
      "ceph.external.monitors",
      monitors ? [...new Set(monitors)] : null,
      "the addresses in `ceph mon dump`",
    );
    draft.set("ceph.external.pools", {
      images: named("glance", "pool_name"),
      vms: named("nova", "pool_name"),
      volumes: named("cinder", "pool_name"),
    });
    draft.set("ceph.external.users", {
      cinder: named("cinder", "user"),
      glance: named("glance", "user"),
    });
  }

  /** Names only: values can be secrets. */
  leftOut(): string[] {
    const rest = Object.keys(this.globals).filter((name) => !this.used.has(name));
    const isOff = (name: string): boolean =>
      /^(?:no|false|off|0)$/i.test(textOf(this.globals[name]) ?? "");
    const kinds = {
      "services and features": rest
        .filter((name) => name.startsWith("enable_") && !ALWAYS.test(name) && !isOff(name))
        .map((name) => name.slice("enable_".length)),
      "other options": rest.filter(
        (name) => !name.startsWith("enable_") || (ALWAYS.test(name) && isOff(name)),
      ),
      "variables of single hosts": [
        ...new Set([...this.inventory.hosts.values()].flatMap(Object.keys)),
      ].filter((name) => !name.startsWith("ansible_")),
      "hosts without a role here": [...this.inventory.hosts.keys()].filter(
        (name) => name !== "localhost" && !this.hosts.some((host) => host.name === name),
      ),
      files: this.files.filter((name) =>
        /^(?:inventory\/)?(?:config|certificates|host_vars|group_vars)\/|^passwords/.test(name),
      ),
    };
    return Object.entries(kinds)
      .filter(([, names]) => names.length > 0)
      .map(([kind, names]) => `${kind}: ${names.join(", ")}`);
  }
}
