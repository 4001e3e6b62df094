import * as net from "node:net";
import type { OpenStack } from "../../../components/access/openstack";
import { neutron, type Neutron } from "../api";
import type { FloatingIp, Port, Project, Server } from "../plan";
import { refuse } from "./target";

/** Which networks and addresses a plan means. */

export const family = (address: string): 4 | 6 => (address.includes(":") ? 6 : 4);

export function isIn(cidr: string, address: string): boolean {
  const [first, bits] = cidr.split("/") as [string, string];
  const range = new net.BlockList();
  range.addSubnet(first, Number(bits), `ipv${family(first)}`);
  return family(first) === family(address) && range.check(address, `ipv${family(address)}`);
}

/** An IPv6 address has many spellings. */
export const isSameAddress = (a: string, b: string): boolean =>
  isIn(`${a}/${family(a) === 6 ? 128 : 32}`, b);

/** Neutron derives its addresses from the MAC address. */
export const isAutomatic = ({ ipv6_address_mode: mode }: Neutron["subnets"]): boolean =>
  mode === "slaac" || mode === "dhcpv6-stateless";

export interface PlannedPort extends Port {
  readonly id: string;
  readonly name: string;
}

export const portsOfServer = ({ id, name, ports }: Server): PlannedPort[] =>
  ports.map((port, i) => ({ ...port, id: `${id}-port${i}`, name: port.name ?? name }));

/** A project that brings networks or routers reserves the addresses of all its servers, before Neutron gives one away. */
export function portsOf(project: Project, chosen: readonly Server[]): PlannedPort[] {
  const reserves = project.networks.length + project.routers.length > 0;
  return [
    ...project.servers.filter((each) => reserves || chosen.includes(each)).flatMap(portsOfServer),
    ...project.ports,
  ];
}

export const floatingIpsOf = (project: Project, ports: readonly Port[]): FloatingIp[] => [
  ...ports.flatMap(({ floatingIps }) => floatingIps),
  ...project.floatingIps,
];

type Network = Neutron["networks"];

/** The cloud's networks at one moment. */
export class Networks {
  private constructor(
    private readonly all: readonly Network[],
    private readonly grants: readonly Neutron["rbac-policies"][],
  ) {}

  static async of(admin: OpenStack): Promise<Networks> {
    return new Networks(
      await neutron(admin, "networks"),
      await neutron(admin, "rbac-policies", { action: "access_as_shared" }),
    );
  }

  private one(name: string, found: readonly Network[]): Network | undefined {
    if (found.length > 1)
      refuse(
        name,
        `expected one network of this name, got ${found.length}`,
        "rename one, or name it by its id",
      );
    return found[0];
  }

  private named(name: string): Network[] {
    return this.all.filter((each) => [each.id, each.name].includes(name));
  }

  own(project: string | undefined, name: string): Network | undefined {
    return this.one(
      name,
      this.named(name).filter(({ project_id }) => project_id === project),
    );
  }

  /** The project's own, or else one that is shared with it. */
  usable(project: string | undefined, name: string): Network | undefined {
    const isShared = ({ id }: Network): boolean =>
      this.grants.some(
        ({ object_id, target_tenant }) =>
          object_id === id && ["*", project].includes(target_tenant),
      );
    return this.own(project, name) ?? this.one(name, this.named(name).filter(isShared));
  }

  external(name: string): Network {
    const all = this.all.filter((each) => each["router:external"]);
    return (
      this.one(
        name,
        this.named(name).filter((each) => all.includes(each)),
      ) ??
      refuse(
        name,
        `expected an external network of this name, got ${all.map((each) => each.name).join(", ") || "none"}`,
        "correct the name in the plan",
      )
    );
  }
}
