import { randomBytes } from "node:crypto";
import { isIn } from "../../../../cli/import/target/addresses";
import type { Json } from "../../../../components/access/openstack";
import { type Core, must, only, type Row } from "./core";
import { view } from "./views";

type Addresses = Record<"ip_address" | "subnet_id", string>[];

const KEYS = {
  networks: "name shared dns_domain port_security_enabled router:external provider:network_type",
  subnets:
    "name network_id! cidr! ip_version! gateway_ip enable_dhcp allocation_pools dns_nameservers host_routes ipv6_address_mode ipv6_ra_mode",
  ports:
    "name network_id! mac_address fixed_ips port_security_enabled security_groups allowed_address_pairs admin_state_up extra_dhcp_opts",
  routers: "name admin_state_up external_gateway_info",
  floatingips: "floating_network_id! floating_ip_address",
  "rbac-policies": "object_type! object_id! action! target_tenant!",
  "security-groups": "name stateful",
  "security-group-rules":
    "security_group_id! direction! ethertype protocol port_range_min port_range_max remote_ip_prefix remote_group_id",
};

/** With Geneve, on a network of 1500. */
const MTU = 1442;

const NO_RULE = {
  description: null,
  protocol: null,
  port_range_min: null,
  port_range_max: null,
  remote_ip_prefix: null,
  remote_group_id: null,
};

export function neutron(cloud: Core): void {
  const taken = (network_id: unknown): string[] =>
    cloud
      .all("ports", { network_id })
      .flatMap(({ fixed_ips }) => (fixed_ips as Addresses).map(({ ip_address }) => ip_address));

  /** It takes the lowest free address. */
  function addPort(fields: Json): Row {
    const { network_id } = fields;
    const subnets = cloud.all("subnets", { network_id });
    const lowest = [2, 3, 4, 5, 6, 7, 8, 9]
      .map((n) => String(subnets[0]?.cidr).replace(/\d+\/.*/, String(n)))
      .find((each) => !taken(network_id).includes(each));
    const fixed_ips = ((fields.fixed_ips ?? [{ ip_address: lowest }]) as Addresses).map(
      ({ ip_address }) => {
        const subnet = subnets.find(({ cidr }) => isIn(String(cidr), ip_address));
        must(subnet, 400, `IP address ${ip_address} is not a valid IP for any of the subnets`);
        must(
          !taken(network_id).includes(ip_address),
          409,
          `IP address ${ip_address} already allocated`,
        );
        must(
          subnet.ipv6_address_mode !== "slaac" || fields.device_owner,
          400,
          "can not be directly assigned to a port, as the subnet is configured for automatic addresses",
        );
        return { ip_address, subnet_id: subnet.id };
      },
    );
    const mac_address =
      fields.mac_address ?? `fa:16:3e:${randomBytes(3).toString("hex").match(/../g)!.join(":")}`;
    must(!cloud.all("ports", { network_id, mac_address })[0], 409, "The mac address is in use");
    const groups = (fields.security_groups ?? []) as unknown[];
    for (const id of groups)
      cloud.one("security-groups", { id: String(id), project_id: fields.project_id });
    must(
      fields.port_security_enabled !== false || groups.length === 0,
      400,
      "Port security must be enabled to use security groups",
    );
    return cloud.add("ports", {
      name: "",
      description: "",
      device_id: "",
      device_owner: "",
      admin_state_up: true,
      status: "DOWN",
      security_groups: [],
      ...fields,
      mac_address,
      fixed_ips,
    });
  }

  function addRule(fields: Json): Row {
    const { id, security_group_rules: rules } = cloud.one(
      "security-groups",
      String(fields.security_group_id),
    );
    if (fields.remote_group_id) cloud.one("security-groups", { id: fields.remote_group_id });
    const whole: Json = { ethertype: "IPv4", ...NO_RULE, ...fields, security_group_id: id };
    must(
      !cloud.all("security-group-rules", {
        ...whole,
        description: undefined,
        tags: undefined,
        project_id: undefined,
      })[0],
      409,
      "Security group rule already exists",
    );
    const rule = cloud.add("security-group-rules", whole);
    (rules as Row[]).push(rule);
    return rule;
  }

  function addGroup(fields: Json): Row {
    const group = cloud.add("security-groups", {
      stateful: true,
      tags: [],
      description: "",
      ...fields,
      security_group_rules: [],
    });
    for (const ethertype of ["IPv4", "IPv6"]) {
      addRule({ security_group_id: group.id, direction: "egress", ethertype });
      if (fields.name === "default")
        addRule({
          security_group_id: group.id,
          direction: "ingress",
          ethertype,
          remote_group_id: group.id,
        });
    }
    return group;
  }

  function startDhcp({ enable_dhcp, ip_version, network_id, project_id }: Row): void {
    if (enable_dhcp && ip_version === 4)
      addPort({
        network_id,
        project_id,
        device_owner: "network:distributed",
        device_id: "ovnmeta",
      });
  }

  const create: Record<keyof typeof KEYS, (fields: Json) => Row> = {
    networks(fields) {
      const network = cloud.add("networks", {
        mtu: MTU,
        "router:external": false,
        "provider:network_type": "geneve",
        ...fields,
      });
      if (network.shared)
        cloud.add("rbac-policies", {
          action: "access_as_shared",
          object_type: "network",
          object_id: network.id,
          target_tenant: "*",
        });
      return network;
    },
    subnets(fields) {
      must(
        fields.enable_dhcp !== false || !fields.ipv6_address_mode,
        400,
        "ipv6_address_mode cannot be set when enable_dhcp is set to False",
      );
      must(
        !cloud.all("subnets", { network_id: fields.network_id, cidr: fields.cidr })[0],
        400,
        "overlaps with another subnet",
      );
      const subnet = cloud.add("subnets", {
        name: "",
        enable_dhcp: true,
        allocation_pools: [],
        dns_nameservers: [],
        host_routes: [],
        ipv6_address_mode: null,
        ipv6_ra_mode: null,
        ...fields,
      });
      startDhcp(subnet);
      return subnet;
    },
    ports: addPort,
    routers(fields) {
      const router = cloud.add("routers", { external_gateway_info: null, routes: [], ...fields });
      const gateway = fields.external_gateway_info as Json | undefined;
      if (gateway)
        addPort({
          network_id: gateway.network_id,
          device_id: router.id,
          device_owner: "network:router_gateway",
        });
      return router;
    },
    floatingips(fields) {
      addPort({
        network_id: fields.floating_network_id,
        device_owner: "network:floatingip",
        fixed_ips: [{ ip_address: fields.floating_ip_address }],
      });
      return cloud.add("floatingips", { port_id: null, fixed_ip_address: null, ...fields });
    },
    "security-groups"(fields) {
      must(fields.name !== "default", 409, "Default security group already exists");
      return addGroup(fields);
    },
    "security-group-rules": addRule,
    "rbac-policies"({ action, object_id, object_type, target_tenant }) {
      const rule = { action, object_id, object_type, target_tenant };
      cloud.one(object_type === "network" ? "networks" : "security-groups", String(object_id));
      must(!cloud.all("rbac-policies", rule)[0], 409, "An RBAC policy already exists");
      return cloud.add("rbac-policies", rule);
    },
  };

  const isShared = (object_id: unknown, project: unknown): boolean =>
    ["*", project].some(
      (target_tenant) => cloud.all("rbac-policies", { object_id, target_tenant })[0],
    );

  cloud.on("GET /network/v2.0/ports/*", ({ ids: [id] }) => ({
    port: view("ports", cloud.one("ports", id)),
  }));
  cloud.on("PUT /network/v2.0/networks/*", ({ body, ids: [id] }) => {
    const changes = only(body, "network", "mtu");
    must(Number(changes.mtu) <= MTU, 400, "Requested MTU is too big");
    Object.assign(cloud.one("networks", id), changes);
  });
  cloud.on("GET /network/v2.0/*", (call) => {
    const [[kind], { project_id }] = [call.ids, call.query];
    if (kind === "security-groups" && !cloud.all(kind, { project_id, name: "default" })[0])
      addGroup({ project_id, name: "default" });
    return cloud.page(
      call,
      kind.replace("-", "_"),
      cloud.all(kind, { ...call.query, marker: undefined }).map((row) => ({
        ...view(kind, row),
        // It is computed for the caller.
        ...(kind === "networks" && { shared: isShared(row.id, call.project) }),
      })),
    );
  });
  cloud.on("POST /network/v2.0/*", ({ body, ids, project }) => {
    const kind = ids[0] as keyof typeof KEYS;
    const key = kind.replaceAll("-", "_").replace(/ies$/, "ys").slice(0, -1);
    return {
      [key]: create[kind]({
        project_id: project,
        description: "",
        tags: [],
        ...only(body, key, `project_id description ${KEYS[kind]}`),
      }),
    };
  });
  cloud.on("DELETE /network/v2.0/*/*", ({ ids: [kind, id] }) => {
    const row = cloud.one(kind, id);
    cloud.drop(kind, row);
    for (const group of cloud.all("security-groups"))
      group.security_group_rules = (group.security_group_rules as Row[]).filter(
        (each) => each !== row,
      );
  });
  cloud.on("PUT /network/v2.0/*/*/tags/*", ({ ids: [kind, id, tag] }) =>
    (cloud.one(kind, id).tags as string[]).push(tag),
  );
  cloud.on("PUT /network/v2.0/subnets/*", ({ body, ids: [id] }) => {
    startDhcp(Object.assign(cloud.one("subnets", id), only(body, "subnet", "enable_dhcp")));
  });
  cloud.on("PUT /network/v2.0/security-groups/*", ({ body, ids: [id] }) =>
    Object.assign(cloud.one("security-groups", id), only(body, "security_group", "stateful")),
  );
  cloud.on("PUT /network/v2.0/routers/*", ({ body, ids: [id] }) => {
    const changes = only(body, "router", "routes");
    must(
      cloud.all("ports", { device_id: id, device_owner: "network:router_interface" })[0],
      400,
      "the nexthop is not connected with router",
    );
    Object.assign(cloud.one("routers", id), changes);
  });
  cloud.on("PUT /network/v2.0/routers/*/add_router_interface", ({ body, ids: [id] }) => {
    const device = { device_id: id, device_owner: "network:router_interface" };
    if (body.port_id)
      return Object.assign(cloud.one("ports", { id: body.port_id, device_id: "" }), device);
    const { gateway_ip, network_id, project_id } = cloud.one("subnets", { id: body.subnet_id });
    return addPort({ network_id, project_id, fixed_ips: [{ ip_address: gateway_ip }], ...device });
  });
  cloud.on("PUT /network/v2.0/floatingips/*", ({ body, ids: [id] }) => {
    const changes = only(body, "floatingip", "port_id fixed_ip_address");
    const { network_id } = cloud.one("ports", {
      id: changes.port_id,
      project_id: cloud.one("floatingips", id).project_id,
    });
    must(
      cloud.all("ports", { network_id, device_owner: "network:router_interface" })[0],
      404,
      "External network is not reachable from subnet",
    );
    Object.assign(cloud.one("floatingips", id), changes);
  });
}
