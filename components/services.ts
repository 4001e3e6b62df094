import { type Cloud, hostsWith } from "./config";
import { optionalServices } from "./config/catalogue";
import { acme } from "./ha/acme/acme";
import { haproxy } from "./ha/haproxy/haproxy";
import { pacemaker } from "./ha/pacemaker/pacemaker";
import { tlsProxy } from "./ha/tls-proxy/tls-proxy";
import { base } from "./hosts/base/base";
import { watchdog } from "./hosts/watchdog/watchdog";
import { barbican } from "./openstack/barbican/barbican";
import { bind } from "./openstack/bind/bind";
import { cinderBackup } from "./openstack/cinder-backup/cinder-backup";
import { cinder } from "./openstack/cinder/cinder";
import { designate } from "./openstack/designate/designate";
import { glance } from "./openstack/glance/glance";
import { heat } from "./openstack/heat/heat";
import { horizon } from "./openstack/horizon/horizon";
import { instanceHa } from "./openstack/instance-ha/instance-ha";
import { keystone } from "./openstack/keystone/keystone";
import { manilaShare } from "./openstack/manila-share/manila-share";
import { manila } from "./openstack/manila/manila";
import { neutron } from "./openstack/neutron/neutron";
import { neutronMetadata } from "./openstack/neutron-metadata/neutron-metadata";
import { nova } from "./openstack/nova/nova";
import { novaCompute } from "./openstack/nova-compute/nova-compute";
import { objectStorage } from "./openstack/object-storage/object-storage";
import { octavia } from "./openstack/octavia/octavia";
import { ovn } from "./openstack/ovn/ovn";
import { ovnChassis } from "./openstack/ovn-chassis/ovn-chassis";
import { placement } from "./openstack/placement/placement";
import type { Service } from "./core/service";
import { unfinished } from "./openstack/unfinished/unfinished";
import { backup } from "./operations/backup/backup";
import { exporters } from "./operations/exporters/exporters";
import { housekeeping } from "./operations/housekeeping/housekeeping";
import { logs } from "./operations/logs/logs";
import { mariadbExporter } from "./operations/mariadb-exporter/mariadb-exporter";
import { metricsProxy } from "./operations/metrics-proxy/metrics-proxy";
import { prometheus } from "./operations/prometheus/prometheus";
import { release } from "./operations/release/release";
import { restore } from "./operations/restore/restore";
import { time } from "./operations/time/time";
import { updates } from "./operations/updates/updates";
import { cephMds } from "./shared/ceph-mds/ceph-mds";
import { ceph } from "./shared/ceph/ceph";
import { cephClient } from "./shared/ceph-client/ceph-client";
import { mariadb } from "./shared/mariadb/mariadb";
import { memcached } from "./shared/memcached/memcached";
import { rabbitmq } from "./shared/rabbitmq/rabbitmq";
import { type Carrier, runsOn } from "./core/runs-on";
import { cinderBackends } from "./openstack/cinder-backends/cinder-backends";
import { ldap } from "./openstack/ldap/ldap";
import { openid } from "./openstack/openid/openid";

export { hostsRunning } from "./core/runs-on";

/** Every service by its name, in the order in which a controller needs them. */
const ALL = {
  base,
  watchdog,
  pacemaker,
  "tls-proxy": tlsProxy,
  haproxy,
  mariadb,
  rabbitmq,
  memcached,
  acme,
  keystone,
  ldap,
  openid,
  "ceph-client": cephClient,
  ceph,
  "ceph-mds": cephMds,
  glance,
  placement,
  nova,
  ovn,
  "ovn-chassis": ovnChassis,
  neutron,
  cinder,
  "cinder-backends": cinderBackends,
  barbican,
  heat,
  "cinder-backup": cinderBackup,
  "object-storage": objectStorage,
  octavia,
  bind,
  designate,
  manila,
  "manila-share": manilaShare,
  unfinished,
  horizon,
  "nova-compute": novaCompute,
  "instance-ha": instanceHa,
  "neutron-metadata": neutronMetadata,
  housekeeping,
  time,
  logs,
  updates,
  release,
  backup,
  restore,
  "metrics-proxy": metricsProxy,
  exporters,
  "mariadb-exporter": mariadbExporter,
  prometheus,
};

export type ServiceName = keyof typeof ALL;

export const SERVICES: readonly Service[] = Object.values(ALL);

export function service(name: ServiceName): Service {
  return ALL[name];
}

/** Whether a cloud runs servers, and so has all services. */
export function hasCompute(cloud: Pick<Cloud, "hosts">): boolean {
  return hostsWith(cloud, "compute").length > 0;
}

/** A whole cloud, or what decides the packages in a lab's images. */
type Choice = Cloud | Pick<Cloud, "hosts" | "services">;

/** The services that a cloud has. */
export function servicesIn(cloud: Choice): readonly Service[] {
  const compute = hasCompute(cloud);
  const left: string[] = optionalServices.filter((name) => !cloud.services.includes(name));
  return SERVICES.filter(
    ({ name, needsCompute, rare, when }) =>
      (compute || !needsCompute) &&
      !left.includes(name) &&
      ("stack" in cloud ? (when?.(cloud) ?? true) : !rare),
  );
}

/** The services that run on a host. */
export function servicesOf(cloud: Choice, host: Carrier): readonly Service[] {
  return servicesIn(cloud).filter((each) => runsOn(host, each));
}
