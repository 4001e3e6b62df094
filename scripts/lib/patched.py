#!/usr/bin/python3
"""Fail if what we patch in OpenStack has changed. Usage: patched.py SITE_PACKAGES [PATCH...]

A patch of something that was renamed would do nothing, and its protection would be gone. This reads the sources, and imports nothing.
By default, it checks the patches of the packages that are there. docs/patches.md says what each is for.
"""

import re
import sys
from pathlib import Path

VERBS = "pause reboot rebuild rescue restore resume shelve shelve_offload start stop suspend unpause unrescue"
OVSDB = "neutron/plugins/ml2/drivers/ovn/mech_driver/ovsdb"
# For each patch, by file: what it relies on. White space doesn't count.
RELIES_ON = {
    "nova-compute": {
        "nova/service.py": ["rpc.get_server(target, endpoints, serializer)", "endpoints = [self.manager,"],
        "nova/rpc.py": ["def get_server(target, endpoints, serializer=None)"],
        "nova/virt/libvirt/driver.py": ["def spawn(self, context, instance,", "block_device_info=None, power_on=True, accel_info=None)"],
        "nova/compute/manager.py": [
            "self.driver.spawn(context, instance,",
            "def _prep_resize(self, context, image, instance,",
            "self._prep_resize(context, image, instance,",
            "self.driver.check_can_live_migrate_destination(ctxt, instance,",
            "self.network_api.get_instance_nw_info(context, instance)",
            "bdms, recreate,",
            "target_state):",
            *(f"def {verb}_instance(self, context, instance" for verb in VERBS.split()),
            *(f"def {name}(self, context," for name in ("attach_volume", "detach_interface", "detach_volume")),
        ],
    },
    "live_copies": {
        "nova/service.py": ["class Service(", "def start(self)", "self.manager.init_host("],
        "nova/compute/utils.py": ["def is_volume_backed_instance(context, instance,"],
        "nova/volume/cinder.py": ["def cinderclient(context, microversion=None", "def attachment_delete(self, context, attachment_id)"],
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
    "ceph_snapshots": {
        "nova/image/glance.py": [
            "class GlanceImageServiceV2",
            "def _add_location(self, context, image_id, location)",
            "self._add_location(context, image_id, location)",
        ],
    },
    "nova_events": {
        "nova/api/openstack/compute/server_external_events.py": [
            "class ServerExternalEventsController",
            "def create(self, req, body)",
            "context = req.environ['nova.context']",
            "context.can(see_policies.POLICY_ROOT % 'create', target={})",
        ],
    },
    "nova_locations": {
        "nova/image/glance.py": [
            "def _translate_to_glance(image_meta)",
            "sent_service_image_meta = _translate_to_glance(image_meta)",
            "location = sent_service_image_meta.pop('location', None)",
        ],
    },
    "fail_builds": {
        "nova/conductor/manager.py": [
            "def _bury_in_cell0(self, context, request_spec, exc, build_requests=None, instances=None, block_device_mapping=None,",
            "def _create_block_device_mapping(self, cell, flavor, instance_uuid, block_device_mapping)",
            "def _map_instance_to_cell(context, instance, cell)",
        ],
    },
    "neutron_ring": {
        "neutron/common/ovn/hash_ring_manager.py": [
            "def _load_hash_ring(self, refresh=False)",
            "self._last_time_loaded = timeutils.utcnow()",
        ],
        "neutron/db/ovn_hash_ring_db.py": [
            "def add_node(context, group_name, node_uuid, created_at=None)",
            "def remove_node_by_uuid(context, node_uuid)",
        ],
        "neutron/plugins/ml2/drivers/ovn/mech_driver/mech_driver.py": ["ovn_hash_ring_db.add_node(context, self.hash_ring_group,"],
    },
    "neutron_vlans": {
        "neutron/plugins/ml2/drivers/type_vlan.py": [
            "class VlanTypeDriver(",
            "def allocate_tenant_segment(self, context, filters=None)",
            "def reserve_provider_segment(self, context, segment, filters=None)",
            "raise exc.NoNetworkAvailable()",
        ],
        "neutron/plugins/ml2/managers.py": ["driver.obj.allocate_tenant_segment(context, filters)"],
    },
    "amphora_worker": {
        "octavia/controller/worker/v2/controller_worker.py": [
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
        "octavia/controller/worker/v2/tasks/compute_tasks.py": ["self.compute.build(", "server_group_id=server_group_id"],
    },
    "metadata-agent": {
        "neutron/agent/ovn/metadata/driver.py": ["class HaproxyConfigurator(", "HEADER_CONFIG_TEMPLATE = _HEADER_CONFIG_TEMPLATE"],
        "neutron/agent/metadata/driver_base.py": ["self.HEADER_CONFIG_TEMPLATE"],
    },
    # Those of scripts/lib/patches name nothing that upstream's fix changes, so that they hold back no version that has it.
    "access_rules": {
        "keystonemiddleware/auth_token/__init__.py": ["def _path_matches(request_path, path_pattern)", "_path_matches(request.path, path)"],
    },
    "cinder_clones": {
        "cinder/volume/drivers/rbd.py": [
            "def _delete_volume(self, volume: Volume, client: RADOSClient)",
            "def _find_clone_snap(rbd_image",
            "def _get_clone_info(",
            "self._delete_clone_parent_refs(client, parent, parent_snap)",
        ],
    },
    "cinder_initiator": {
        "cinder/volume/targets/lio.py": [
            "class LioAdm(",
            "def initialize_connection(self, volume, connector)",
            "def terminate_connection(self, volume, connector, **kwargs)",
        ],
    },
    "cinder_messages": {
        "cinder/message/api.py": ["def get_all(self, context, filters=None,"],
        "cinder/api/v3/messages.py": ["self.message_api.get_all(context, filters=filters,"],
    },
    "glance_owner": {
        "glance/api/v2/images.py": ["def _do_add(self, req, image, api_pol, change)", "'_do_%s' % change['op']"],
    },
    "horizon_openrc": {
        "horizon/templatetags/shellfilter.py": ["def shellfilter(value)", "import safestring"],
        "openstack_dashboard/dashboards/project/api_access/templates/api_access/openrc.sh.template": ['="{{ tenant_name|shellfilter }}"'],
    },
    "keystone_credentials": {
        "keystone/api/_shared/delegation.py": ["def is_delegated_method(token)"],
        "keystone/common/rbac_enforcer/enforcer.py": [
            "def _enforce(self, credentials, action,",
            "._enforce(credentials=ctxt, action=action,",
            "def _extract_policy_check_credentials()",
        ],
    },
    "keystone_ec2": {
        "keystone/api/_shared/EC2_S3_Resource.py": ["self._check_signature(cred_data, credentials)", "'app_cred_id': loaded.get("],
        "keystone/api/ec2tokens.py": ["class EC2TokensResource("],
        "keystone/api/s3tokens.py": ["class S3Resource("],
    },
    "keystone_requests": {
        "keystone/server/flask/request_processing/middleware/auth_context.py": [
            "class AuthContextMiddleware(",
            "def process_request(self, request)",
        ],
        "keystone/common/cache/_context_cache.py": ["oslo_context.get_current()"],
    },
    "neutron_virtual": {
        "neutron/common/ovn/utils.py": ["def ovn_name(id)", "def get_allowed_address_pairs_ip_addresses_from_ovn_port(ovn_port)"],
        f"{OVSDB}/impl_idl_ovn.py": [
            "def set_lswitch_port_to_virtual_type(self, lport_name, vip, virtual_parent, if_exists=True)",
            "def unset_lswitch_port_to_virtual_type(self, lport_name, virtual_parent, if_exists=True)",
        ],
        f"{OVSDB}/maintenance.py": ["def has_lock_periodic(", "class DBInconsistenciesPeriodics(", "common.ovn import utils"],
        f"{OVSDB}/ovn_client.py": ["def _set_unset_virtual_port_type(self, context, txn, parent_port, addresses, unset=False)"],
    },
    "nova_reimage": {
        "nova/compute/api.py": ["def rebuild(self, context, instance,", "reimage_boot_volume=False"],
        "nova/api/openstack/compute/servers.py": ["self.compute_api.rebuild(", "kwargs['reimage_boot_volume'] = True"],
    },
    "pymysql_tls": {
        "pymysql/connections.py": ["def _request_authentication(self)", "self._request_authentication()", "self.ssl = False"],
        "pymysql/constants/CR.py": ["CR_SSL_CONNECTION_ERROR"],
    },
}
# Later releases don't need them.
ONLY_FOR_DEBIANS = {"access_rules", "ceph_snapshots", "cinder_initiator", "cinder_messages", "pymysql_tls"}


def patches_for(site: str) -> list[str]:
    return [
        patch
        for patch, files in RELIES_ON.items()
        if any(Path(site, name.split("/")[0]).is_dir() for name in files)
        and (Path(site).name == "dist-packages" or patch not in ONLY_FOR_DEBIANS)
    ]


def dense(text: str) -> str:
    return re.sub(r"\s", "", text)


def main(site: str, *patches: str) -> None:
    for patch in patches or patches_for(site):
        for name, parts in RELIES_ON[patch].items():
            file = Path(site, name)
            source = dense(file.read_text(encoding="utf-8")) if file.exists() else ""
            for part in parts:
                if dense(part) not in source:
                    sys.exit(f"the patch {patch} expected `{part}` in {file}, got other code. Fix: update openstack-ha, or undo the update")


if __name__ == "__main__":
    main(*sys.argv[1:])
