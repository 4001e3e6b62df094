import type { Cloud } from "../config";
import { keepsDeleted } from "../config/operations";
import { offersTls } from "../core/tls-stages";

/**
 * Every change to upstream's code. components/release/patches.ts loads them.
 * `npm run snapshots` writes docs/patches.md and scripts/lib/patched.json from this table.
 */

export interface Patch {
  /** Also its file in scripts/lib/patches, with `_` for `-`. Units on hosts name it, so don't rename it. */
  readonly name: string;
  /** The units that load it, and that don't start unless it fits. `apis` stands for all of each service with an API. */
  readonly daemons: readonly string[];
  readonly alsoIn?: "all daemons" | "all of Debian's Python programs" | "migrations";
  /** Code that relies on upstream's private parts, and changes none. Its service installs it, and `daemons` only check it. */
  readonly ownFile?: string;
  /** Default: in every cloud. */
  readonly when?: (cloud: Cloud) => boolean;
  /** The lock files of later releases have the fix. */
  readonly onlyDebian?: true;
  /**
   * By file: the source that it relies on. White space doesn't count. Name nothing that upstream's fix of an advisory changes, or updates
   * would hold back the version that has it.
   */
  readonly expects: Readonly<Record<string, readonly string[]>>;
  readonly what: string;
  readonly why: string;
  readonly drop: string;
  /** Upstream's bug or advisory. */
  readonly upstream?: string;
  /** The draft of a report, for what upstream doesn't know yet. The page leaves it out. */
  readonly report?: string;
  /** The report describes access across projects, and goes to upstream's security team. Keep its details out of all other fields. */
  readonly isPrivate?: true;
}

export const hasTenantVlans = ({ physicalNetworks }: Cloud): boolean =>
  physicalNetworks.some(({ tenantVlans }) => tenantVlans);

const OVSDB = "neutron/plugins/ml2/drivers/ovn/mech_driver/ovsdb";
const VERBS =
  "pause reboot rebuild rescue restore resume shelve shelve_offload start stop suspend unpause unrescue";

export const PATCHES: readonly Patch[] = [
  {
    name: "access_rules",
    daemons: ["apis"],
    onlyDebian: true,
    expects: {
      "keystonemiddleware/auth_token/__init__.py": [
        "def _path_matches(request_path, path_pattern)",
        "_path_matches(request.path, path)",
      ],
    },
    what: "matches the path of an access rule as text with wildcards.",
    why: "keystonemiddleware runs it as a regular expression, so a user could make an API hang.",
    drop: "together with 2025.1.",
    upstream: "OSSA-2026-052",
  },
  {
    name: "amphora_worker",
    daemons: ["octavia-worker"],
    expects: {
      "octavia/controller/worker/v2/controller_worker.py": [
        "from octavia.common import constants",
        "class ControllerWorker",
        "def run_flow(self, func, *args, **kwargs)",
        "store = kwargs.pop('store', None)",
        "constants.LOADBALANCER_ID:",
      ],
      "octavia/compute/drivers/nova_driver.py": [
        "class VirtualMachineManager(",
        "def build(self,",
        "self.manager = self._nova_client.servers",
      ],
      "octavia/controller/worker/v2/tasks/compute_tasks.py": [
        "self.compute.build(",
        "server_group_id=server_group_id",
      ],
    },
    what:
      "while Octavia's worker works on a load balancer, it renews that one's `updated_at` every 30 s. It asks Nova for the second " +
      "server of a pair when the first runs.",
    why:
      "a job that [died with its controller](decisions/0050-lost-requests-end-in-errors.md) would look like one that waits for an " +
      "amphora to boot. Nova would send both servers to the same host, and refuse them there, up to three times.",
    drop: "when Octavia can resume jobs without Redis, ZooKeeper or etcd, and Nova's scheduler sees servers that are being built.",
    report: `Two bugs in the amphora provider.
1. Without a jobboard, a load balancer whose worker dies stays in PENDING_*, and nothing tells it from one whose flow still runs.
   Proposal: the worker renews updated_at during a flow, and housekeeping fails those that aren't renewed.
2. With anti-affinity, both amphorae of a pair are built at once. Nova's scheduler can send both to one host, which refuses one late.
   Proposal: build the second when the first has a host.`,
  },
  {
    name: "api_audit",
    daemons: ["apis"],
    when: (cloud) => cloud.audit.enabled,
    expects: {
      "keystonemiddleware/auth_token/__init__.py": [
        "class BaseAuthProtocol(",
        "self._app = app",
        "request.token_info = data",
      ],
      "keystonemiddleware/audit/__init__.py": [
        "def _create_event(self, req)",
        "self._process_request(req)",
        "self._process_response(req, response)",
      ],
    },
    what: "puts keystonemiddleware's audit filter behind each API's check of tokens, and writes its events to the journal, as one short line for each change.",
    why:
      "[the audit trail](audit.md) covers all APIs. Several have no pipeline that a file could add the filter to. Its own events lack " +
      "the id and name of what was created, and take the client's word for its address.",
    drop: "when every API can turn the filter on by an option, and its events name the resource.",
    report: `The audit filter's events don't have the id of a resource that a POST has created, so they can't be joined with its later changes.
The initiator's address is the first of X-Forwarded-For, which a client chooses. Proposal: take the id from the answer, and REMOTE_ADDR.`,
  },
  {
    name: "ceph_snapshots",
    daemons: ["nova-compute"],
    onlyDebian: true,
    expects: {
      "nova/image/glance.py": [
        "class GlanceImageServiceV2",
        "def _add_location(self, context, image_id, location)",
        "self._add_location(context, image_id, location)",
      ],
    },
    what: "nova-compute registers a snapshot with Glance's newer call for locations, which only services may use.",
    why:
      "[snapshots stay in Ceph](decisions/0051-snapshots-stay-in-ceph.md). The older call needs `show_multiple_locations`, which " +
      "lets users point an image at another project's data.",
    drop: "together with 2025.1.",
    upstream: "fixed. Nova 33 uses the newer call",
  },
  {
    name: "cinder_clones",
    daemons: ["cinder-volume", "cinder-backends"],
    expects: {
      "cinder/volume/drivers/rbd.py": [
        "def _delete_volume(self, volume: Volume, client: RADOSClient)",
        "def _find_clone_snap(rbd_image",
        "def _get_clone_info(",
        "self._delete_clone_parent_refs(client, parent, parent_snap)",
      ],
    },
    what: "when Cinder deletes a clone in Ceph, it also removes the clone's snapshot on the original volume.",
    why: "with that snapshot, Cinder only renames the original when a user deletes it. Its data would stay for good, outside any quota.",
    drop: "when the RBD driver's `_delete_volume` cleans up after each successful removal.",
    report: `With the RBD driver, clone a volume, delete the clone, then delete the original. _delete_volume calls _delete_clone_parent_refs only
for a clone that goes to the trash, so the original keeps a snapshot *.clone_snap, is renamed to *.deleted, and stays for good.
Proposal: remove that snapshot after each successful removal.`,
  },
  {
    name: "cinder_hosts",
    daemons: ["cinder-scheduler"],
    ownFile: "components/openstack/cinder/cinder_hosts.py",
    expects: {
      "cinder/scheduler/host_manager.py": [
        "class HostManager(",
        "def get_backup_host(self,",
        "self.backup_service_states = {}",
      ],
    },
    what: "gives new backups only to backup services that run. Cinder's scheduler loads it by the option `scheduler_host_manager`.",
    why: "while one of three controllers is off, every third backup would wait for it.",
    drop: "when Cinder skips backup services that are down.",
    report: `Run three cinder-backup services, and power off the host of one. The scheduler keeps it in backup_service_states, so every third
backup stays in creating until that host is back. Proposal: get_backup_host skips services that are down.`,
  },
  {
    name: "cinder_initiator",
    daemons: ["cinder-backends", "cinder-lvm"],
    onlyDebian: true,
    expects: {
      "cinder/volume/targets/lio.py": [
        "class LioAdm(",
        "def initialize_connection(self, volume, connector)",
        "def terminate_connection(self, volume, connector, **kwargs)",
      ],
    },
    what: "Cinder's LIO target refuses an initiator's name with characters that such names don't have.",
    why: "LIO's tools make a path of it, as root.",
    drop: "together with 2025.1.",
    upstream: "OSSA-2026-051",
  },
  {
    name: "cinder_messages",
    daemons: ["cinder-api"],
    onlyDebian: true,
    expects: {
      "cinder/message/api.py": ["def get_all(self, context, filters=None,"],
      "cinder/api/v3/messages.py": ["self.message_api.get_all(context, filters=filters,"],
    },
    what: "Cinder lists only the messages of a user's own project.",
    why: "it would list those of all projects.",
    drop: "together with 2025.1.",
    upstream: "OSSA-2026-045",
  },
  {
    name: "fail_builds",
    daemons: ["nova-compute"],
    ownFile: "components/openstack/nova/fail_builds.py",
    expects: {
      "nova/conductor/manager.py": [
        "def _bury_in_cell0(self, context, request_spec, exc, build_requests=None, instances=None, block_device_mapping=None,",
        "def _create_block_device_mapping(self, cell, flavor, instance_uuid, block_device_mapping)",
        "def _map_instance_to_cell(context, instance, cell)",
      ],
    },
    what: "a timer's program calls private methods of Nova's conductor, to put a new server into `ERROR`. It changes no daemon.",
    why:
      "a server whose [request was lost](decisions/0050-lost-requests-end-in-errors.md) would stay in `BUILD`. " +
      "`instance_build_timeout` covers only servers that have reached a compute host.",
    drop: "when Nova's build requests time out.",
    report: `Power off a controller while its conductor runs schedule_and_build_instances. The message is acknowledged already, so the server stays
in BUILD for ever. instance_build_timeout covers only servers on a compute host.
Proposal: a periodic task of the conductor buries old build requests in cell0.`,
  },
  {
    name: "glance_owner",
    daemons: ["glance-api"],
    expects: {
      "glance/api/v2/images.py": [
        "def _do_add(self, req, image, api_pol, change)",
        "'_do_%s' % change['op']",
      ],
    },
    what: "only an administrator can change an image's owner.",
    why: "a member could give an image to another project, or to none.",
    drop: "when both releases have the fix.",
    upstream: "OSSA-2026-061",
  },
  {
    name: "horizon_openrc",
    daemons: ["apache2"],
    expects: {
      "horizon/templatetags/shellfilter.py": ["def shellfilter(value)", "import safestring"],
      "openstack_dashboard/dashboards/project/api_access/templates/api_access/openrc.sh.template": [
        '="{{ tenant_name|shellfilter }}"',
      ],
    },
    what: "escapes `$` in the names of an RC file.",
    why: "a project's name could run commands in its users' shells.",
    drop: "when both releases have the fix.",
    upstream: "OSSN-0097",
  },
  {
    name: "dashboard_address",
    daemons: ["apache2"],
    when: (cloud) => cloud.audit.enabled,
    expects: { "django/core/handlers/wsgi.py": ["def __call__(self, environ, start_response)"] },
    what: "adds the user's address to each request that the dashboard sends to an API.",
    why: "[the audit trail](audit.md) would have a controller's address for each change through the dashboard.",
    drop: "when Horizon passes the address on.",
    report: `Horizon calls the APIs from its own address, so their audit events don't say where its user was.
Proposal: pass the client's address to each session as original_ip, as it does for Keystone.`,
  },
  {
    name: "keep_deleted",
    daemons: ["cinder-volume", "nova-compute"],
    when: keepsDeleted,
    expects: {
      "cinder/volume/drivers/rbd.py": [
        "def delete_volume(self, volume: Volume)",
        "def RBDProxy(self)",
        "class RADOSClient(",
      ],
      "nova/virt/libvirt/driver.py": [
        "from nova.storage import rbd_utils",
        "def _cleanup_rbd(self, instance)",
        "self._cleanup_rbd(instance)",
        "disk.endswith('disk.local')",
      ],
      "nova/storage/rbd_utils.py": ["class RbdProxy(", "class RADOSClient("],
    },
    what: "Nova and Cinder rename a disk in Ceph instead of removing it. A timer removes it later.",
    why:
      "[a deletion can be undone](undelete.md). And the snapshot of a [backup](server-backups.md) would keep Nova from removing a " +
      "disk, so a rebuild would keep the old one.",
    drop: "when both can put a disk into Ceph's trash for a time. Cinder's deferred deletion does that only for some volumes.",
    report: `Nova's RBD backend removes a disk at once. If the disk has a snapshot of another tool, _destroy_volume gives up without an error, and
a rebuild then boots the old disk. Proposal: an option like Cinder's deferred_deletion_delay, and the trash for a disk with snapshots.`,
  },
  {
    name: "keystone_credentials",
    daemons: ["keystone"],
    expects: {
      "keystone/api/_shared/delegation.py": ["def is_delegated_method(token)"],
      "keystone/common/rbac_enforcer/enforcer.py": [
        "def _enforce(self, credentials, action,",
        "._enforce(credentials=ctxt, action=action,",
        "def _extract_policy_check_credentials()",
      ],
    },
    what: "tokens from an application credential, a trust or OAuth can't read or change credentials, such as EC2 keys.",
    why: "they could take keys that open more than they do. A policy can't recognize a trust.",
    drop: "when both releases have the fix.",
    upstream: "CVE-2026-90460",
  },
  {
    name: "keystone_ec2",
    daemons: ["keystone"],
    expects: {
      "keystone/api/_shared/EC2_S3_Resource.py": [
        "self._check_signature(cred_data, credentials)",
        "'app_cred_id': loaded.get(",
      ],
      "keystone/api/ec2tokens.py": ["class EC2TokensResource("],
      "keystone/api/s3tokens.py": ["class S3Resource("],
    },
    what: "an EC2 key works only if the trust, application credential or OAuth token that it names belongs to its user.",
    why: "a member could write another user's trust into a key, and pose as that user in object storage.",
    drop: "when both releases have the fix.",
    upstream: "2165281",
  },
  {
    name: "keystone_requests",
    daemons: ["keystone"],
    expects: {
      "keystone/server/flask/request_processing/middleware/auth_context.py": [
        "class AuthContextMiddleware(",
        "def process_request(self, request)",
      ],
      "keystone/common/cache/_context_cache.py": ["oslo_context.get_current()"],
    },
    what: "a request to Keystone gets nothing from another one.",
    why: "each thread would accept a revoked token for one more request.",
    drop: "when both releases keep requests apart.",
    upstream: "2171986, for the revoked token",
    report: `AuthContextMiddleware keeps the validated token in self.token, and all threads share one instance. With several threads in a
process, a request can be judged by the token of another user's request. test/daemons/advisories.test.ts reproduces it.
Proposal: keep the token in the request's environment.`,
    isPrivate: true,
  },
  {
    name: "live_copies",
    daemons: ["nova-compute"],
    expects: {
      "nova/service.py": ["class Service(", "def start(self)", "self.manager.init_host("],
      "nova/compute/utils.py": ["def is_volume_backed_instance(context, instance,"],
      "nova/volume/cinder.py": [
        "def cinderclient(context, microversion=None",
        "def attachment_delete(self, context, attachment_id)",
      ],
      "nova/compute/manager.py": [
        "messaging.Target(version='6.",
        "def _init_instance(self, context, instance)",
        "self._init_instance(context, instance)",
        "def _do_rebuild_instance(self, context, instance,",
        "self._do_rebuild_instance(context, instance,",
        "def _destroy_evacuated_instances(self, context, node_cache)",
        "return evacuations",
        "def _get_power_state(self, instance)",
        "def _set_instance_obj_error_state(self, instance, clean_task_state=False)",
        "def get_instance_diagnostics(self, context, instance)",
        "def rollback_live_migration_at_destination(self, context, instance, destroy_disks, migrate_data)",
      ],
    },
    what:
      "before nova-compute evacuates a server, or starts it after a reboot, it ends the copy that an unfinished live migration has " +
      "left on the destination. If the destination doesn't answer, or has newer local disks, the server doesn't start.",
    why: "the source may have died after the server moved, and before Nova recorded that. The server would run twice, on the same disks.",
    drop: "when Nova asks the destination itself.",
    report: `Power off the source of a live migration after QEMU has switched over, and before post_live_migration_at_destination. The server
runs on the destination, and Nova has it on the source. An evacuation, or the returning source, starts it again on the same disks.
Proposal: if a live migration is still running, ask its destination to end its copy first, and fail without an answer.`,
  },
  {
    name: "metadata-agent",
    daemons: ["neutron-ovn-metadata-agent"],
    expects: {
      "neutron/agent/ovn/metadata/driver.py": [
        "class HaproxyConfigurator(",
        "HEADER_CONFIG_TEMPLATE = _HEADER_CONFIG_TEMPLATE",
      ],
      "neutron/agent/metadata/driver_base.py": ["self.HEADER_CONFIG_TEMPLATE"],
    },
    what: "the metadata proxy accepts only ordinary requests.",
    why: "to keep projects apart.",
    drop: "when both releases have a fix.",
    report: `The OVN metadata agent's handler reads only the first 4096 bytes of a request. HAProxy appends X-Forwarded-For and
X-OVN-Network-ID, and keeps a client's headers of those names. In a long request only the client's are read, so a server can get the
metadata of a server in another project. test/daemons/metadata.test.ts reproduces it.
Proposal: read the whole request, and have HAProxy delete those headers, also with underscores, before it adds its own.`,
    isPrivate: true,
  },
  {
    name: "neutron_ring",
    daemons: ["neutron-api"],
    expects: {
      "neutron/common/ovn/hash_ring_manager.py": [
        "def _load_hash_ring(self, refresh=False)",
        "self._last_time_loaded = timeutils.utcnow()",
      ],
      "neutron/db/ovn_hash_ring_db.py": [
        "def add_node(context, group_name, node_uuid, created_at=None)",
        "def remove_node_by_uuid(context, node_uuid)",
      ],
      "neutron/plugins/ml2/drivers/ovn/mech_driver/mech_driver.py": [
        "ovn_hash_ring_db.add_node(context, self.hash_ring_group,",
      ],
    },
    what:
      "a worker of Neutron's API removes its id from OVN's hash ring before it adds it. It keeps its copy of the ring for 5 s " +
      "instead of 60 s.",
    why:
      "a killed worker stays in the ring. Its successor has the same id, and couldn't join. And a worker would leave events to a " +
      "fenced controller for a minute.",
    drop: "when Neutron's `add_node` replaces an existing row, and the time is an option.",
    report: `Two bugs in OVN's hash ring.
1. Kill a uWSGI worker of the API with SIGKILL. Its successor has the same node id, and add_node fails on the row that is left.
   Proposal: replace the row.
2. Workers keep the ring for 60 s, and meanwhile leave events to the workers of a dead host. Proposal: make that time an option.`,
  },
  {
    name: "neutron_virtual",
    daemons: ["neutron-api", "neutron-ovn-maintenance-worker"],
    expects: {
      "neutron/common/ovn/utils.py": [
        "def ovn_name(id)",
        "def get_allowed_address_pairs_ip_addresses_from_ovn_port(ovn_port)",
      ],
      [`${OVSDB}/impl_idl_ovn.py`]: [
        "def set_lswitch_port_to_virtual_type(self, lport_name, vip, virtual_parent, if_exists=True)",
        "def unset_lswitch_port_to_virtual_type(self, lport_name, virtual_parent, if_exists=True)",
      ],
      [`${OVSDB}/maintenance.py`]: [
        "def has_lock_periodic(",
        "class DBInconsistenciesPeriodics(",
        "common.ovn import utils",
      ],
      [`${OVSDB}/ovn_client.py`]: [
        "def _set_unset_virtual_port_type(self, context, txn, parent_port, addresses, unset=False)",
      ],
    },
    what:
      "Neutron tells OVN of each port that may take a shared address, as in a keepalived pair or a pair of amphorae. Every five " +
      "minutes, it adds those that OVN lacks.",
    why:
      "any update binds the port of an address that is in use, and Neutron looks only at unbound ports. A new server could not take " +
      "the address from its partner.",
    drop: "when Neutron finds a bound virtual port, or never binds one.",
    report: `Let a server use an address from its allowed_address_pairs, update the port of that address, then allow the address to a second
port. The update has bound the virtual port, and _set_unset_virtual_port_type looks only at unbound ones, so virtual-parents lacks the
second port. Proposal: find virtual ports by their type in OVN, and let the maintenance worker add missing parents.`,
  },
  {
    name: "neutron_vlans",
    daemons: ["neutron-api"],
    when: hasTenantVlans,
    expects: {
      "neutron/plugins/ml2/drivers/type_vlan.py": [
        "class VlanTypeDriver(",
        "def allocate_tenant_segment(self, context, filters=None)",
        "def reserve_provider_segment(self, context, segment, filters=None)",
        "raise exc.NoNetworkAvailable()",
      ],
      "neutron/plugins/ml2/managers.py": ["driver.obj.allocate_tenant_segment(context, filters)"],
    },
    what: "a project's network gets a VLAN only on physical networks with `tenantVlans`. Only a cloud with that option has this patch.",
    why: "Neutron would also hand out all 4,094 VLANs of each other physical network, and with them the site's own networks.",
    drop: "when a physical network can carry provider VLANs without a range for projects.",
    report: `A physical network needs an entry in network_vlan_ranges to carry provider VLANs. An entry without a range also gives all its VLANs
to projects' networks, as documented. So a cloud can't have vlan in tenant_network_types and a physical network only for providers.
Proposal: an entry without a range allocates nothing for projects.`,
  },
  {
    name: "nova-compute",
    daemons: ["nova-compute"],
    expects: {
      "nova/service.py": [
        "rpc.get_server(target, endpoints, serializer)",
        "endpoints = [self.manager,",
      ],
      "nova/rpc.py": ["def get_server(target, endpoints, serializer=None)"],
      "nova/virt/libvirt/driver.py": [
        "def spawn(self, context, instance,",
        "block_device_info=None, power_on=True, accel_info=None)",
      ],
      "nova/compute/manager.py": [
        "self.driver.spawn(context, instance,",
        "def _prep_resize(self, context, image, instance,",
        "self._prep_resize(context, image, instance,",
        "self.driver.check_can_live_migrate_destination(ctxt, instance,",
        "self.network_api.get_instance_nw_info(context, instance)",
        "bdms, recreate,",
        "target_state):",
        ...VERBS.split(" ").map((verb) => `def ${verb}_instance(self, context, instance`),
        "def attach_volume(self, context,",
        "def detach_interface(self, context,",
        "def detach_volume(self, context,",
      ],
    },
    what:
      "drops queued requests for a server that has left the host. Doesn't boot a stopped server that it evacuates. Refuses a resize " +
      "between hosts that store disks differently, such as in Ceph and locally. Before a live migration, it asks Neutron for MTUs " +
      "that Nova has forgotten.",
    why:
      "a host that returns would [start an evacuated server a second time](decisions/0031-evacuate-after-fencing.md), on the same " +
      "disk. Nova would boot a stopped server, then cut its power. The resize would give the server a new disk from its image. And " +
      "when a server gets another port, Nova forgets the MTU of the others. libvirt would refuse to migrate that server, and Nova " +
      "would put it into `ERROR`.",
    drop: "part by part, when Nova does the same.",
    report: `Four bugs in nova-compute.
1. Power off a compute host, call server start for one of its stopped servers, evacuate that server, and boot the host. It takes the
   request from its queue and starts a second copy on the same disk. Proposal: drop a request if instance.host is another host.
2. Evacuate a stopped server. rebuild_instance boots it, then powers it off. Proposal: pass power_on=False to spawn.
3. Resize a server from a host with images_type = rbd to one with local disks. It gets a new disk from its image, and no error.
   Proposal: refuse that in _prep_resize.
4. Attach a second port, then live-migrate. The cache of the first port has lost its MTU, libvirt refuses the changed XML, and the server
   ends in ERROR. Proposal: keep the MTU when the cache is refreshed for one port.`,
  },
  {
    name: "nova_events",
    daemons: ["nova-api"],
    when: offersTls,
    expects: {
      "nova/api/openstack/compute/server_external_events.py": [
        "import server_external_events as see_policies",
        "class ServerExternalEventsController",
        "def create(self, req, body)",
        "context = req.environ['nova.context']",
        "context.can(see_policies.POLICY_ROOT % 'create', target={})",
      ],
    },
    what:
      "Nova's API checks the policy for external events, then handles them with an elevated context. A cloud with `security.tls: " +
      "off` doesn't have this patch.",
    why:
      "Neutron can then report events without the role `admin`. Nova would look for the server only in the caller's project, " +
      "whatever that policy says. Widening `context_is_admin` would make the caller an administrator of Nova.",
    drop: "when the role `service` is enough for servers of all projects.",
    report: `Allow os_compute_api:os-server-external-events:create to the role service, and send an event as an account without admin. Nova
answers 404, because it looks for the server only in the caller's project. Proposal: elevate the context after the policy has passed.`,
  },
  {
    name: "nova_locations",
    daemons: ["nova-api"],
    expects: {
      "nova/image/glance.py": [
        "from nova import exception",
        "def _translate_to_glance(image_meta)",
        "sent_service_image_meta = _translate_to_glance(image_meta)",
        "location = sent_service_image_meta.pop('location', None)",
      ],
    },
    what: "Nova's API refuses a reserved key in the metadata of an image or a snapshot.",
    why: "to keep projects apart.",
    drop: "when both releases have a fix.",
    report: `GlanceImageServiceV2 passes the key location of an image's metadata to Glance as the place of its data, with Nova's service
token. The metadata of createImage comes from the user, who can so name another project's data in the store.
Proposal: take a location only from the virt driver, and refuse the key in the API.`,
    isPrivate: true,
  },
  {
    name: "nova_reimage",
    daemons: ["nova-api"],
    expects: {
      "nova/compute/api.py": ["def rebuild(self, context, instance,", "reimage_boot_volume=False"],
      "nova/api/openstack/compute/servers.py": [
        "self.compute_api.rebuild(",
        "kwargs['reimage_boot_volume'] = True",
      ],
    },
    what: "Nova's API refuses to write a new image to a boot volume, unless all of the server's volumes are in Ceph or on NFS.",
    why: "if that fails with iSCSI or Fibre Channel, the server's next start can open another project's volume.",
    drop: "when both releases have the fix.",
    upstream: "OSSA-2026-055",
  },
  {
    name: "nova_reserve",
    daemons: ["nova-scheduler"],
    when: ({ capacity }) => capacity.spareHosts > 0,
    expects: {
      "nova/scheduler/manager.py": [
        "from nova import exception",
        "from nova.scheduler import utils",
        "def _schedule(self, context, spec_obj, instance_uuids,",
        "self._schedule(context, spec_obj, instance_uuids,",
        "utils.claim_resources(elevated, self.placement_client, spec_obj, instance_uuid, alloc_req, allocation_request_version=",
      ],
      "nova/scheduler/utils.py": ["def request_is_rebuild(spec_obj)"],
    },
    what: "before Nova's scheduler claims room for a new or resized server, it asks whether that [leaves room for a failure](capacity.md#the-reserve).",
    why: "Placement's reserve also holds against evacuations, and a filter can't keep two requests from counting on the same room.",
    drop: "when Nova can reserve room that only moves may use.",
    report: `Nothing keeps room for evacuations. An inventory's reserved amount holds against them too, and a filter runs before the claim, so that
requests at the same time all pass it.

Proposal: a hook around the scheduler's claim that can veto a host, and give NoValidHost a reason.`,
  },
  {
    name: "pymysql_tls",
    daemons: ["apis"],
    alsoIn: "all of Debian's Python programs",
    onlyDebian: true,
    expects: {
      "pymysql/connections.py": [
        "def _request_authentication(self)",
        "self._request_authentication()",
        "self.ssl = False",
      ],
      "pymysql/constants/CR.py": ["CR_SSL_CONNECTION_ERROR"],
    },
    what: "a connection to the database that asks for TLS fails if the server offers none.",
    why: "PyMySQL would go on in clear text, so a machine that takes the internal VIP could pose as the database.",
    drop: "together with 2025.1.",
    upstream: "fixed. PyMySQL 1.2.4 refuses",
  },
  {
    name: "resumable",
    daemons: [],
    alsoIn: "migrations",
    expects: {
      "pymysql/cursors.py": ["class Cursor", "def execute(self, query, args=None)"],
    },
    what: "while an upgrade migrates a schema, a statement whose change is already there counts as done.",
    why: "MariaDB can't roll back a change of a table. If a controller died in the middle of a migration, every later run would fail.",
    drop: "when each of OpenStack's migrations can run twice.",
    report: `For oslo.db and each service with Alembic: MariaDB commits each DDL statement. End db sync between a statement and the record of its
revision, and every later run fails with "already exists". Proposal: migrations use if_not_exists and if_exists, with a test in oslo.db
that runs each revision twice.`,
  },
  {
    name: "rpc_replies",
    daemons: [],
    alsoIn: "all daemons",
    expects: {
      "oslo_messaging/_drivers/amqpdriver.py": ["class ReplyWaiters", "def get(self, msg_id,"],
    },
    what: "oslo.messaging looks for the answer to a call every 20 ms instead of every 500 ms.",
    why: "starting a server takes 20 calls, and each could wait half a second.",
    drop: "when `ReplyWaiters.get` no longer polls.",
    report: `Since the fix of bug 2035113, ReplyWaiters.get polls its queue and sleeps for 0.5 s. So a call that is answered in 10 ms takes 500 ms,
and Nova makes 20 calls to start a server. Proposal: wait for an event, or begin with a short pause and raise it.`,
  },
  {
    name: "second_site",
    daemons: ["nova-compute"],
    when: ({ secondSite }) => secondSite !== undefined,
    expects: {
      "nova/compute/manager.py": [
        "from nova.compute import power_state",
        "from nova.compute import vm_states",
        "def _resume_guests_state(self, context, instance, net_info)",
        "self._resume_guests_state(context, instance, net_info)",
      ],
    },
    what: "after a boot, nova-compute leaves a server off that is copied to a second site.",
    why: "[that site may have taken it over](second-site.md#when-the-first-site-returns). Its answer starts the server.",
    drop: "when Nova can choose for each server whether it starts after a boot.",
    report: `resume_guests_state_on_host_boot holds for all servers of a host. A server that is replicated to another cloud must not start before that
cloud has been asked.

Proposal: honour a key of the server's system metadata that leaves it stopped.`,
  },
  {
    name: "tls_errors",
    daemons: [],
    alsoIn: "all daemons",
    expects: {},
    what: "Python's TLS sockets clear OpenSSL's error queue after a failed system call.",
    why: "one connection would get another's error, so a restart of RabbitMQ would break a database query.",
    drop: "when Debian's Python has the fix. `test/daemons/tls-errors.test.ts` then fails.",
    upstream: "CPython 148594",
  },
];
