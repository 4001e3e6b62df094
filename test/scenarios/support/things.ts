import { randomUUID } from "node:crypto";
import { SMALLEST } from "../../../components/access/guests";
import type { Json, OpenStack, Thing } from "../../../components/access/openstack";
import { TEST_IMAGE } from "../../../components/config/images";
import type { Call } from "./calls";

/** What the scenarios of roles try in each API. This file needs no lab, so that a unit test can read its list. */

export interface Tried {
  /** It makes the thing. A list of such things is at the same path. */
  readonly create: Call;
  /** For a thing that is made at its own path. */
  readonly id?: string;
  readonly path?: (id: string) => string;
  /** What its text has when it takes changes. */
  readonly ready?: RegExp;
  /** Only an administrator can make it. */
  readonly byAdmin?: true;
  /** Not even a reader of the project sees it. */
  readonly hidden?: true;
  /** Calls that work for the owner, in this order. The test then deletes the thing. */
  readonly changes: (path: string, id: string) => readonly Call[];
}

const unique = (): string => `roles-${randomUUID().slice(0, 8)}`;

/** Its one change is a new name. */
const renamed = (type: string, path: string, key: string, more: Json = {}): Tried => ({
  create: ["POST", type, path, { [key]: { name: unique(), ...more } }],
  changes: (own) => [["PUT", type, own, { [key]: { name: "changed" } }]],
});

type Things = (owner: OpenStack, admin: OpenStack) => Promise<Tried[]> | Tried[];

export const DEFAULT_APIS: Readonly<Record<string, Things>> = {
  async keystone({ projectId, userId }, admin) {
    const [role] = await admin.get<Thing[]>("identity", "/roles?name=member", "roles");
    return [
      {
        create: ["POST", "identity", "/users", { user: { name: unique() } }],
        byAdmin: true,
        hidden: true,
        changes: (path, id) => [
          ["PATCH", "identity", path, { user: { password: randomUUID() } }],
          ["PUT", "identity", `/projects/${projectId}/users/${id}/roles/${role!.id}`],
          ["PATCH", "identity", `/projects/${projectId}`, { project: { description: "changed" } }],
        ],
      },
      {
        create: [
          "POST",
          "identity",
          `/users/${userId}/application_credentials`,
          { application_credential: { name: unique() } },
        ],
        hidden: true,
        changes: () => [],
      },
    ];
  },

  glance: () => [
    {
      create: [
        "POST",
        "image",
        "/v2/images",
        { name: unique(), container_format: "bare", disk_format: "raw" },
      ],
      changes: (path) => [
        [
          "PATCH",
          "image",
          path,
          [{ op: "replace", path: "/name", value: "changed" }],
          { "Content-Type": "application/openstack-images-v2.1-json-patch" },
        ],
        ["PUT", "image", `${path}/tags/changed`],
        ["POST", "image", `${path}/members`, { member: "another" }],
        ["PUT", "image", `${path}/file`, "data", { "Content-Type": "application/octet-stream" }],
        ["POST", "image", `${path}/actions/deactivate`],
      ],
    },
  ],

  placement: () => [
    {
      create: ["POST", "placement", "/resource_providers", { name: unique() }],
      byAdmin: true,
      hidden: true,
      changes: (path) => [
        ["PUT", "placement", path, { name: unique() }],
        ["PUT", "placement", `${path}/traits`, { resource_provider_generation: 0, traits: [] }],
      ],
    },
  ],

  async nova(owner) {
    const image = await owner.offered("image", "/v2/images", "images", TEST_IMAGE);
    const flavors = await owner.get<Thing[]>("compute", "/flavors", "flavors");
    const flavorRef = flavors.find(({ name }) => name === SMALLEST)!.id;
    const server = { name: unique(), flavorRef, imageRef: image!.id, networks: "none" };
    const console = { remote_console: { protocol: "vnc", type: "novnc" } };
    return [
      {
        create: ["POST", "compute", "/servers", { server }],
        ready: /"status": "(ACTIVE|SHUTOFF)"/,
        changes: (path) => [
          ["PUT", "compute", path, { server: { name: "changed" } }],
          ["POST", "compute", `${path}/metadata`, { metadata: { changed: "yes" } }],
          ["POST", "compute", `${path}/remote-consoles`, console],
          ...["lock", "unlock", "os-stop"].map((action): Call => [
            "POST",
            "compute",
            `${path}/action`,
            { [action]: null },
          ]),
        ],
      },
    ];
  },

  neutron: () => [
    {
      ...renamed("network", "/v2.0/networks", "network"),
      changes: (path, id) => [
        ["PUT", "network", path, { network: { name: "changed" } }],
        ["PUT", "network", `${path}/tags/changed`],
        [
          "POST",
          "network",
          "/v2.0/subnets",
          { subnet: { network_id: id, ip_version: 4, cidr: "192.168.9.0/24", enable_dhcp: false } },
        ],
      ],
    },
    renamed("network", "/v2.0/routers", "router"),
    {
      ...renamed("network", "/v2.0/security-groups", "security_group"),
      changes: (_, id) => [
        [
          "POST",
          "network",
          "/v2.0/security-group-rules",
          { security_group_rule: { security_group_id: id, direction: "ingress" } },
        ],
      ],
    },
  ],

  cinder: () => [
    {
      ...renamed("volumev3", "/volumes", "volume", { size: 1 }),
      ready: /"status": "available"/,
      changes: (path) => [
        ["PUT", "volumev3", path, { volume: { name: "changed" } }],
        ["POST", "volumev3", `${path}/metadata`, { metadata: { changed: "yes" } }],
        ["POST", "volumev3", `${path}/action`, { "os-set_bootable": { bootable: true } }],
        ["POST", "volumev3", `${path}/action`, { "os-extend": { new_size: 2 } }],
      ],
    },
  ],
};

export const OPTIONAL_APIS: Readonly<Record<string, Things>> = {
  barbican: () => [
    {
      create: ["POST", "key-manager", "/v1/secrets", { name: unique() }],
      // Barbican shows readers no secret.
      hidden: true,
      changes: (path) => [
        ["PUT", "key-manager", path, "secret", { "Content-Type": "text/plain" }],
        ["PUT", "key-manager", `${path}/acl`, { read: { users: ["another"] } }],
      ],
    },
  ],

  heat() {
    const name = unique();
    const template = {
      heat_template_version: "2021-04-16",
      resources: { handle: { type: "OS::Heat::WaitConditionHandle" } },
    };
    return [
      {
        create: ["POST", "orchestration", "/stacks", { stack_name: name, template }],
        path: (id) => `/stacks/${name}/${id}`,
        ready: /"stack_status": "\w+_COMPLETE"/,
        changes: (path) => [
          ["POST", "orchestration", `${path}/resources/handle/signal`, {}],
          ["POST", "orchestration", `${path}/actions`, { check: null }],
          ["PUT", "orchestration", path, { template }],
        ],
      },
    ];
  },

  async octavia(owner) {
    const { id } = await owner.post<Thing>("network", "/v2.0/networks", "network", { network: {} });
    const subnet = await owner.post<Thing>("network", "/v2.0/subnets", "subnet", {
      subnet: { network_id: id, ip_version: 4, cidr: "192.168.8.0/24" },
    });
    return [
      {
        ...renamed("load-balancer", "/v2/lbaas/loadbalancers", "loadbalancer", {
          vip_subnet_id: subnet.id,
        }),
        ready: /"provisioning_status": "ACTIVE"/,
      },
    ];
  },

  designate() {
    const name = `${unique()}.example.org.`;
    return [
      {
        create: ["POST", "dns", "/v2/zones", { name, email: "admin@example.org" }],
        ready: /"status": "ACTIVE"/,
        changes: (path) => [
          ["PATCH", "dns", path, { description: "changed" }],
          ["POST", "dns", `${path}/recordsets`, { name, type: "A", records: ["192.0.2.1"] }],
          ["POST", "dns", `${path}/tasks/transfer_requests`, {}],
        ],
      },
    ];
  },

  manila: () => [
    {
      ...renamed("sharev2", "/shares", "share", { share_proto: "CEPHFS", size: 1 }),
      ready: /"status": "available"/,
      changes: (path) => [
        ["PUT", "sharev2", path, { share: { display_name: "changed" } }],
        ["POST", "sharev2", `${path}/action`, { extend: { new_size: 2 } }],
      ],
    },
  ],

  // Ceph 18 has no role that only reads.
  "object-storage": ({ projectId }) =>
    ["object-store", "s3"].map((type): Tried => {
      const id = unique();
      const path = `/${type === "s3" ? `${projectId}:` : ""}${id}`;
      return {
        create: ["PUT", type, path],
        id,
        path: () => path,
        hidden: true,
        changes: () => [
          ["PUT", type, `${path}/note`, "changed"],
          ["DELETE", type, `${path}/note`],
        ],
      };
    }),
};

/** Pages behind HAProxy's password, which take no token. */
export const PAGES: readonly string[] = ["prometheus"];
