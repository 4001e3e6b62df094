import {
  ApiError,
  eventually,
  Final,
  type Json,
  type OpenStack,
} from "../../components/access/openstack";

/** What an import reads of OpenStack's answers, in both clouds. */

export const COMPUTE = "compute";
export const IDENTITY = "identity";
export const IMAGE = "image";
export const NETWORK = "network";
export const VOLUME = "volumev3";

/** A cloud, or the records of one in a backup. */
export type Reader = Pick<OpenStack, "ask" | "get" | "offers">;

type Texts = Readonly<Record<string, string>>;

export interface Named {
  readonly id: string;
  readonly name: string;
}

export interface ApiProject extends Named {
  readonly domain_id: string;
  readonly description?: string | null;
  readonly enabled: boolean;
  readonly tags: readonly string[];
}

export interface ApiServer extends Named {
  readonly status: string;
  readonly "OS-EXT-STS:task_state": string | null;
  readonly "OS-EXT-SRV-ATTR:root_device_name": string | null;
  readonly "OS-EXT-SRV-ATTR:hostname": string;
  readonly host_status?: string;
  readonly "OS-EXT-SRV-ATTR:user_data"?: string | null;
  readonly addresses: Readonly<Record<string, readonly Texts[]>>;
  readonly config_drive: string;
  readonly description: string | null;
  readonly fault?: { readonly message: string };
  readonly flavor: Readonly<Record<"disk" | "ephemeral" | "ram" | "swap" | "vcpus", number>> & {
    readonly original_name: string;
    readonly extra_specs?: Texts;
  };
  readonly image: "" | { readonly id: string; readonly properties?: Texts };
  readonly key_name: string | null;
  readonly metadata: Texts;
  readonly tags: readonly string[];
  readonly user_id: string;
}

export interface ApiAttachment {
  readonly volumeId: string;
  readonly device?: string | null;
  readonly delete_on_termination: boolean;
}

/** What the hypervisor reports of a running server. */
export interface Diagnostics {
  readonly uptime: number;
  readonly disk_details: readonly Record<"read_bytes" | "write_bytes", number | null>[];
  readonly nic_details: readonly { mac_address: string; tx_packets: number | null }[];
}

export interface ApiVolume {
  readonly id: string;
  readonly name: string | null;
  readonly description: string | null;
  readonly status: string;
  readonly size: number;
  readonly bootable: string;
  readonly encrypted: boolean;
  readonly attachments: readonly { readonly server_id: string }[];
  readonly metadata: Texts;
  readonly updated_at: string | null;
  readonly volume_type: string;
  readonly volume_image_metadata?: Texts;
  readonly "os-vol-host-attr:host"?: string | null;
  readonly "os-vol-mig-status-attr:name_id"?: string | null;
}

export interface ApiImage extends Json {
  readonly id: string;
  readonly name: string | null;
  readonly status: string;
  readonly size: number | null;
  readonly virtual_size: number | null;
  readonly disk_format: string;
  readonly container_format: string;
  readonly visibility: "community" | "private" | "public" | "shared";
  readonly min_disk: number;
  readonly min_ram: number;
  readonly tags: readonly string[];
  readonly os_hash_algo: string | null;
  readonly os_hash_value: string | null;
}

interface OfNeutron extends Named {
  readonly project_id: string;
  readonly description: string;
  readonly tags: readonly string[];
}

type Routes = readonly Readonly<Record<"destination" | "nexthop", string>>[];

/** By the path of their lists. */
export interface Neutron {
  networks: OfNeutron & {
    readonly mtu?: number;
    readonly dns_domain?: string;
    readonly port_security_enabled?: boolean;
    readonly "router:external": boolean;
    readonly "provider:network_type"?: string;
  };
  subnets: OfNeutron & {
    readonly network_id: string;
    readonly cidr: string;
    readonly gateway_ip: string | null;
    readonly enable_dhcp: boolean;
    readonly allocation_pools: readonly Readonly<Record<"end" | "start", string>>[];
    readonly dns_nameservers: readonly string[];
    readonly host_routes: Routes;
    readonly ipv6_address_mode: string | null;
    readonly ipv6_ra_mode: string | null;
  };
  ports: OfNeutron & {
    readonly network_id: string;
    readonly device_id: string;
    readonly device_owner: string;
    readonly mac_address: string;
    readonly dns_name?: string;
    readonly status: string;
    readonly admin_state_up: boolean;
    readonly extra_dhcp_opts?: readonly {
      opt_name: string;
      opt_value: string;
      ip_version: 4 | 6;
    }[];
    readonly fixed_ips: readonly Readonly<Record<"ip_address" | "subnet_id", string>>[];
    readonly security_groups: readonly string[];
    readonly port_security_enabled?: boolean;
    readonly allowed_address_pairs?: readonly Readonly<
      Record<"ip_address" | "mac_address", string>
    >[];
  };
  routers: OfNeutron & {
    readonly admin_state_up: boolean;
    readonly external_gateway_info: {
      readonly network_id: string;
      readonly enable_snat?: boolean;
    } | null;
    readonly routes?: Routes;
  };
  floatingips: Omit<OfNeutron, "name"> & {
    readonly floating_network_id: string;
    readonly floating_ip_address: string;
    readonly fixed_ip_address: string | null;
    readonly port_id: string | null;
  };
  "security-groups": OfNeutron & {
    readonly stateful?: boolean;
    readonly security_group_rules: readonly {
      readonly id: string;
      readonly description: string | null;
      readonly direction: "egress" | "ingress";
      readonly ethertype: "IPv4" | "IPv6";
      readonly protocol: string | null;
      readonly port_range_min: number | null;
      readonly port_range_max: number | null;
      readonly remote_ip_prefix: string | null;
      readonly remote_group_id: string | null;
      readonly remote_address_group_id?: string | null;
    }[];
  };
  "rbac-policies": Readonly<Record<"action" | "object_id" | "target_tenant", string>>;
}

export const query = (values: Texts): string =>
  Object.keys(values).length > 0 ? `?${new URLSearchParams(values).toString()}` : "";

export const neutron = <K extends keyof Neutron>(
  api: Reader,
  kind: K,
  filter: Texts = {},
): Promise<Neutron[K][]> =>
  api.get(NETWORK, `/v2.0/${kind}${query(filter)}`, kind.replace("-", "_"));

export const serversOf = (api: Reader, project_id: string): Promise<ApiServer[]> =>
  api.get(COMPUTE, `/servers/detail${query({ all_tenants: "1", project_id })}`, "servers");

export const volumesOf = (api: Reader, project_id: string): Promise<ApiVolume[]> =>
  api.get(VOLUME, `/volumes/detail${query({ all_tenants: "1", project_id })}`, "volumes");

export const imagesOf = (api: Reader, owner: string, filter: Texts = {}): Promise<ApiImage[]> =>
  api.get(IMAGE, `/v2/images${query({ owner, visibility: "all", ...filter })}`, "images");

export const getServer = (api: Reader, id: string): Promise<ApiServer> =>
  api.get(COMPUTE, `/servers/${id}`, "server");

export const attachmentsOf = (api: Reader, id: string): Promise<ApiAttachment[]> =>
  api.get(COMPUTE, `/servers/${id}/os-volume_attachments`, "volumeAttachments");

/** Such as vda, also for /dev/vda1. */
export const deviceName = (device: string | null | undefined): string =>
  device?.replace(/^\/dev\/|\d+$/g, "") ?? "";

/** The volume that it boots from. Its image doesn't tell: a server from the snapshot of such a server has both. */
export const rootAttachment = (
  { "OS-EXT-SRV-ATTR:root_device_name": root }: ApiServer,
  attachments: readonly ApiAttachment[],
): ApiAttachment | undefined =>
  attachments.find(({ device }) => device && deviceName(device) === deviceName(root));

export const diagnosticsOf = async (api: Reader, id: string): Promise<Diagnostics> =>
  (await api.ask("GET", COMPUTE, `/servers/${id}/diagnostics`)) as Diagnostics & Json;

/** The newest is first. */
export const actionsOf = (
  api: Reader,
  id: string,
): Promise<Record<"action" | "request_id", string>[]> =>
  api.get(COMPUTE, `/servers/${id}/os-instance-actions`, "instanceActions");

export const getVolume = (api: Reader, id: string): Promise<ApiVolume> =>
  api.get(VOLUME, `/volumes/${id}`, "volume");

export const getImage = async (api: Reader, id: string): Promise<ApiImage> =>
  (await api.ask("GET", IMAGE, `/v2/images/${id}`)) as ApiImage;

/** Undefined if the API answers 404. */
export async function ifThere<T>(answer: Promise<T>): Promise<T | undefined> {
  try {
    return await answer;
  } catch (error) {
    if (error instanceof ApiError && error.status === 404) return undefined;
    throw error;
  }
}

const POLL_MS = 500;
/** Chosen, for what copies no data. */
export const API_SECONDS = 600;

/** Waits until it is at rest in one of these states. @throws Error as soon as it is in error or gone, unless that is among them. */
export function reaches<T extends { readonly status: string }>(
  what: string,
  states: readonly string[],
  seconds: number,
  look: () => Promise<T>,
): Promise<T> {
  const check = async (): Promise<T> => {
    const now = await ifThere(look());
    if (!now)
      throw new Final(
        `${what} has vanished. Fix: look at its cloud's logs, and run the command again`,
      );
    const { fault, "OS-EXT-STS:task_state": task } = now as Partial<ApiServer>;
    if (states.includes(now.status) && !task) return now;
    if (/^(error|killed)/i.test(now.status) && !task)
      throw new Final(
        `${what} is in error${fault ? `: ${fault.message.replace(/[.\s]+$/, "")}` : ""}. Fix: look at its cloud's logs, and run the command again`,
      );
    throw new Error(task ?? now.status);
  };
  return eventually(`${what} ${states.join(" or ")}`, seconds, check, POLL_MS);
}

/** Deletes it as soon as its cloud allows that, and waits until it is gone. */
export async function discard(
  api: OpenStack,
  type: string,
  path: string,
  seconds = API_SECONDS,
): Promise<void> {
  const attempt = async (): Promise<true> => {
    await api.remove(type, path);
    return true;
  };
  await eventually(`${path} deleted`, seconds, attempt, POLL_MS);
  await eventually(
    `${path} gone`,
    seconds,
    async () => ((await ifThere(api.ask("GET", type, path))) ? undefined : true),
    POLL_MS,
  );
}

/** Marks what an import creates: a key of metadata, and the start of descriptions and of temporary names. */
export const MARK = "openstack-ha-import";

/** An import, a restore or a failover must not end halfway, so it may use the room that is kept for a failure. Only `admin` can ask so. */
export const USE_RESERVE = { "os:scheduler_hints": { use_reserve: "true" } };
