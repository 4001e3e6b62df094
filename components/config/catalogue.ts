import { options as haproxy } from "../ha/haproxy/options";
import { options as pacemaker } from "../ha/pacemaker/options";
import { options as barbican } from "../openstack/barbican/options";
import { options as cinderBackup } from "../openstack/cinder-backup/options";
import { options as cinder } from "../openstack/cinder/options";
import { options as designate } from "../openstack/designate/options";
import { options as glance } from "../openstack/glance/options";
import { options as heat } from "../openstack/heat/options";
import { options as horizon } from "../openstack/horizon/options";
import { options as instanceHa } from "../openstack/instance-ha/options";
import { options as keystone } from "../openstack/keystone/options";
import { options as manila } from "../openstack/manila/options";
import { options as neutronMetadata } from "../openstack/neutron-metadata/options";
import { options as neutron } from "../openstack/neutron/options";
import { options as novaCompute } from "../openstack/nova-compute/options";
import { options as nova } from "../openstack/nova/options";
import { options as objectStorage } from "../openstack/object-storage/options";
import { options as octavia } from "../openstack/octavia/options";
import { options as placement } from "../openstack/placement/options";
import { options as backup } from "../operations/backup/options";
import { options as exporters } from "../operations/exporters/options";
import { options as housekeeping } from "../operations/housekeeping/options";
import { options as logs } from "../operations/logs/options";
import { options as time } from "../operations/time/options";
import { options as updates } from "../operations/updates/options";
import { options as ceph } from "../shared/ceph/options";
import { options as mariadb } from "../shared/mariadb/options";
import { options as memcached } from "../shared/memcached/options";
import { options as rabbitmq } from "../shared/rabbitmq/options";
import type { ServiceOptions } from "./service-options";
import { options as cinderBackends } from "../openstack/cinder-backends/options";
import { options as ldap } from "../openstack/ldap/options";
import { options as openid } from "../openstack/openid/options";

/** The options.ts of every service that has one, in the order of components/services.ts. */
export const SERVICE_OPTIONS = {
  pacemaker,
  haproxy,
  mariadb,
  rabbitmq,
  memcached,
  keystone,
  ldap,
  openid,
  ceph,
  glance,
  placement,
  nova,
  neutron,
  cinder,
  "cinder-backends": cinderBackends,
  barbican,
  heat,
  "cinder-backup": cinderBackup,
  "object-storage": objectStorage,
  octavia,
  designate,
  manila,
  horizon,
  "nova-compute": novaCompute,
  "instance-ha": instanceHa,
  "neutron-metadata": neutronMetadata,
  housekeeping,
  time,
  logs,
  updates,
  backup,
  exporters,
};

type All = typeof SERVICE_OPTIONS;

type Optional = { [K in keyof All]: All[K] extends { optional: string } ? K : never }[keyof All];

/** Services that a cloud has only if its option `services` names them. */
export const optionalServices: readonly Optional[] = Object.entries(SERVICE_OPTIONS).flatMap(
  ([name, each]) => ("optional" in each ? [name as Optional] : []),
);

type Blocks = Extract<All[keyof All], { blocks: object }>["blocks"];

/** `A & B` from `A | B`. */
type Joined<T> = (T extends unknown ? (each: T) => void : never) extends (all: infer J) => void
  ? J
  : never;

/** The services' blocks of the stack file, by name. */
export const serviceBlocks = Object.fromEntries(
  Object.values<ServiceOptions>(SERVICE_OPTIONS).flatMap(({ blocks = {} }) =>
    Object.entries(blocks),
  ),
) as Joined<Blocks>;
