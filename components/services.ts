import type { Catalogue } from "./config/catalogue";
import type { Purposes } from "./core/catalogue";
import { extensible } from "./engine/extensions";
import { acme } from "./ha/acme/acme";
import { afterFencing } from "./ha/after-fencing/after-fencing";
import { haproxy } from "./ha/haproxy/haproxy";
import { options as haproxyOptions } from "./ha/haproxy/options";
import { options as pacemakerOptions } from "./ha/pacemaker/options";
import { pacemaker } from "./ha/pacemaker/pacemaker";
import { qdevice } from "./ha/qdevice/qdevice";
import { tlsProxy } from "./ha/tls-proxy/tls-proxy";
import { witness } from "./ha/witness/witness";
import { base } from "./hosts/base/base";
import { watchdog } from "./hosts/watchdog/watchdog";
import { barbican } from "./openstack/barbican/barbican";
import { options as barbicanOptions } from "./openstack/barbican/options";
import { bind } from "./openstack/bind/bind";
import { cinderBackends } from "./openstack/cinder-backends/cinder-backends";
import { options as cinderBackendsOptions } from "./openstack/cinder-backends/options";
import { cinderLvm } from "./openstack/cinder-lvm/cinder-lvm";
import { cinderBackup } from "./openstack/cinder-backup/cinder-backup";
import { options as cinderBackupOptions } from "./openstack/cinder-backup/options";
import { cinder } from "./openstack/cinder/cinder";
import { options as cinderOptions } from "./openstack/cinder/options";
import { designate } from "./openstack/designate/designate";
import { options as designateOptions } from "./openstack/designate/options";
import { glance } from "./openstack/glance/glance";
import { options as glanceOptions } from "./openstack/glance/options";
import { heat } from "./openstack/heat/heat";
import { options as heatOptions } from "./openstack/heat/options";
import { horizon } from "./openstack/horizon/horizon";
import { options as horizonOptions } from "./openstack/horizon/options";
import { instanceHa } from "./openstack/instance-ha/instance-ha";
import { options as instanceHaOptions } from "./openstack/instance-ha/options";
import { keystone } from "./openstack/keystone/keystone";
import { options as keystoneOptions } from "./openstack/keystone/options";
import { ldap } from "./openstack/ldap/ldap";
import { options as ldapOptions } from "./openstack/ldap/options";
import { manilaShare } from "./openstack/manila-share/manila-share";
import { manila } from "./openstack/manila/manila";
import { options as manilaOptions } from "./openstack/manila/options";
import { neutronMetadata } from "./openstack/neutron-metadata/neutron-metadata";
import { options as neutronMetadataOptions } from "./openstack/neutron-metadata/options";
import { neutron } from "./openstack/neutron/neutron";
import { options as neutronOptions } from "./openstack/neutron/options";
import { novaCompute } from "./openstack/nova-compute/nova-compute";
import { options as novaComputeOptions } from "./openstack/nova-compute/options";
import { nova } from "./openstack/nova/nova";
import { options as novaOptions } from "./openstack/nova/options";
import { objectStorage } from "./openstack/object-storage/object-storage";
import { options as objectStorageOptions } from "./openstack/object-storage/options";
import { amphora } from "./openstack/octavia/amphora/amphora";
import { amphoraRooms } from "./openstack/octavia/amphora/rooms";
import { octavia } from "./openstack/octavia/octavia";
import { options as octaviaOptions } from "./openstack/octavia/options";
import { openid } from "./openstack/openid/openid";
import { options as openidOptions } from "./openstack/openid/options";
import { controllerChassis, ovnChassis } from "./openstack/ovn-chassis/ovn-chassis";
import { ovn } from "./openstack/ovn/ovn";
import { options as placementOptions } from "./openstack/placement/options";
import { placement } from "./openstack/placement/placement";
import { options as selfFencingOptions } from "./openstack/self-fencing/options";
import { selfFencing } from "./openstack/self-fencing/self-fencing";
import { unfinished } from "./openstack/unfinished/unfinished";
import { auditTrail } from "./operations/audit-trail/audit-trail";
import { options as auditOptions } from "./operations/audit-trail/options";
import { backup } from "./operations/backup/backup";
import { options as backupOptions } from "./operations/backup/options";
import { capacity } from "./operations/capacity/capacity";
import { options as capacityOptions } from "./operations/capacity/options";
import { exporters } from "./operations/exporters/exporters";
import { options as exportersOptions } from "./operations/exporters/options";
import { housekeeping } from "./operations/housekeeping/housekeeping";
import { options as housekeepingOptions } from "./operations/housekeeping/options";
import { logs } from "./operations/logs/logs";
import { options as logsOptions } from "./operations/logs/options";
import { mariadbExporter } from "./operations/mariadb-exporter/mariadb-exporter";
import { metricsProxy } from "./operations/metrics-proxy/metrics-proxy";
import { prometheus } from "./operations/prometheus/prometheus";
import { release } from "./operations/release/release";
import { restore } from "./operations/restore/restore";
import { options as secondSiteOptions } from "./operations/second-site/options";
import { secondSite } from "./operations/second-site/second-site";
import { options as serverBackupOptions } from "./operations/server-backup/options";
import { serverBackup } from "./operations/server-backup/server-backup";
import { serverExporter } from "./operations/server-exporter/server-exporter";
import { serverHold } from "./operations/server-hold/server-hold";
import { options as timeOptions } from "./operations/time/options";
import { time } from "./operations/time/time";
import { options as undeleteOptions } from "./operations/undelete/options";
import { undelete } from "./operations/undelete/undelete";
import { options as updatesOptions } from "./operations/updates/options";
import { updates } from "./operations/updates/updates";
import { arbitrator } from "./shared/arbitrator/arbitrator";
import { cephClient } from "./shared/ceph-client/ceph-client";
import { cephMds } from "./shared/ceph-mds/ceph-mds";
import { ceph } from "./shared/ceph/ceph";
import { options as cephOptions } from "./shared/ceph/options";
import { mariadb } from "./shared/mariadb/mariadb";
import { options as mariadbOptions } from "./shared/mariadb/options";
import { memcached } from "./shared/memcached/memcached";
import { options as memcachedOptions } from "./shared/memcached/options";
import { options as rabbitmqOptions } from "./shared/rabbitmq/options";
import { rabbitmq } from "./shared/rabbitmq/rabbitmq";

/** The only list of the built-in services. */

/** Every service by its name, in the order in which a controller needs them. That order is part of the bundles' text. */
const ALL = {
  base,
  watchdog,
  witness,
  pacemaker,
  qdevice,
  "tls-proxy": tlsProxy,
  haproxy,
  "after-fencing": afterFencing,
  mariadb,
  arbitrator,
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
  "controller-chassis": controllerChassis,
  neutron,
  cinder,
  "cinder-backends": cinderBackends,
  "cinder-lvm": cinderLvm,
  barbican,
  heat,
  "cinder-backup": cinderBackup,
  "object-storage": objectStorage,
  octavia,
  amphora,
  "amphora-rooms": amphoraRooms,
  bind,
  designate,
  manila,
  "manila-share": manilaShare,
  unfinished,
  horizon,
  "nova-compute": novaCompute,
  "instance-ha": instanceHa,
  "self-fencing": selfFencing,
  "neutron-metadata": neutronMetadata,
  housekeeping,
  time,
  logs,
  updates,
  release,
  backup,
  restore,
  capacity,
  undelete,
  "server-hold": serverHold,
  "server-backup": serverBackup,
  "second-site": secondSite,
  "audit-trail": auditTrail,
  "metrics-proxy": metricsProxy,
  exporters,
  "mariadb-exporter": mariadbExporter,
  "server-exporter": serverExporter,
  prometheus,
};

export type ServiceName = keyof typeof ALL;

/** The options.ts of every service that has one, in the same order. */
const OPTIONS = {
  pacemaker: pacemakerOptions,
  haproxy: haproxyOptions,
  mariadb: mariadbOptions,
  rabbitmq: rabbitmqOptions,
  memcached: memcachedOptions,
  keystone: keystoneOptions,
  ldap: ldapOptions,
  openid: openidOptions,
  ceph: cephOptions,
  glance: glanceOptions,
  placement: placementOptions,
  nova: novaOptions,
  neutron: neutronOptions,
  cinder: cinderOptions,
  "cinder-backends": cinderBackendsOptions,
  barbican: barbicanOptions,
  heat: heatOptions,
  "cinder-backup": cinderBackupOptions,
  "object-storage": objectStorageOptions,
  octavia: octaviaOptions,
  designate: designateOptions,
  manila: manilaOptions,
  horizon: horizonOptions,
  "nova-compute": novaComputeOptions,
  "instance-ha": instanceHaOptions,
  "self-fencing": selfFencingOptions,
  "neutron-metadata": neutronMetadataOptions,
  housekeeping: housekeepingOptions,
  time: timeOptions,
  logs: logsOptions,
  updates: updatesOptions,
  backup: backupOptions,
  capacity: capacityOptions,
  undelete: undeleteOptions,
  "server-backup": serverBackupOptions,
  "second-site": secondSiteOptions,
  "audit-trail": auditOptions,
  exporters: exportersOptions,
};

type Listed = typeof OPTIONS;

declare module "./config/catalogue" {
  // eslint-disable-next-line @typescript-eslint/no-empty-object-type
  interface BuiltInOptions extends Listed {}
}

const PURPOSES: Purposes<ServiceName> = {
  host: "base",
  proxy: "haproxy",
  database: "mariadb",
  bus: "rabbitmq",
  identity: "keystone",
  networks: "neutron",
  content: ["glance", "nova", "neutron", "cinder"],
  drains: ["nova-compute", "ceph"],
  evacuates: "nova",
  environment: "release",
  backup: "backup",
  savedBeforeUpgrade: ["ovn"],
  checks: "exporters",
};

export const BUILT_IN: Catalogue = extensible({
  services: Object.values(ALL),
  options: OPTIONS,
  purposes: PURPOSES,
  rules: [],
});
