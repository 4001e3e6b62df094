"""Seeded random clouds in Nova's and Placement's own records, with Nova's real scheduler. No compute host runs.

scheduling.py agree SEED   boots random servers. Prints where the scheduler and `openstack-ha-capacity` differ
scheduling.py fill SEED    boots servers until all sizes are refused, then evacuates the fullest host as instance HA does
scheduling.py race SEED    asks for too many servers at once
scheduling.py large SEED   makes 500 hosts with 10,000 servers, for bench/capacity.ts
scheduling.py ask SEED     prints the seconds that the reserve takes to answer there
"""

import json
import os
import random
import socket
import subprocess
import sys
import threading
import time
import uuid
from contextlib import suppress

from nova import monkey_patch

# 2025.1 has no such function. It needs eventlet, which that import has loaded.
with suppress(AttributeError):
    monkey_patch.patch(backend="threading")

from nova import config, context, exception, objects

objects.register_all()

import oslo_messaging  # noqa: E402
from nova.scheduler import manager, utils  # noqa: E402
from nova.scheduler.client import report  # noqa: E402
from nova.virt import hardware  # noqa: E402
from oslo_serialization import jsonutils  # noqa: E402
from oslo_utils import timeutils  # noqa: E402

sys.path.insert(0, "/usr/local/lib/openstack-ha/capacity")
import report as explaining  # noqa: E402
import tables  # noqa: E402

config.parse_args([""], default_config_files=["/etc/nova/nova.conf"])
admin = context.get_admin_context()
admin.user_id, admin.project_id = "user", "tenant"
placement = report.report_client_singleton()
with open("/etc/openstack-ha/capacity.json", encoding="utf-8") as file:
    CONFIG = json.load(file)
dice = random.Random(sys.argv[2])
CELL = next(each for each in objects.CellMappingList.get_all(admin) if not each.is_cell0())
nodes, groups = {}, []


def sql(statements):
    subprocess.run(["mariadb", "--skip-ssl"], input=statements, text=True, check=True)


def empty():
    api = "aggregate_hosts aggregate_metadata aggregates host_mappings instance_group_member instance_group_policy instance_groups"
    tables = {
        "nova": "compute_nodes instance_extra instance_info_caches instance_metadata instances migrations services",
        "nova_api": f"{api} instance_mappings request_specs flavors flavor_extra_specs",
        "placement": "allocations consumers inventories resource_provider_aggregates resource_provider_traits resource_providers",
    }
    sql("SET foreign_key_checks = 0;" + "".join(f"DELETE FROM {name}.{table};" for name, each in tables.items() for table in each.split()))


def numa(pinned):
    def cell(i):
        own = set(range(100 * i, 100 * i + pinned))
        pages = [objects.NUMAPagesTopology(size_kb=4, total=2**21, used=0, reserved=0)]
        pages.append(objects.NUMAPagesTopology(size_kb=2048, total=1024, used=0, reserved=0))
        fields = {"cpuset": set(), "pcpuset": own, "pinned_cpus": set(), "siblings": [{each} for each in own], "socket": i}
        return objects.NUMACell(id=i, memory=10240, memory_usage=0, cpu_usage=0, mempages=pages, **fields)

    return objects.NUMATopology(cells=[cell(0), cell(1)])._to_json() if pinned else None


def add_host(name, memory, vcpus, pinned=0, traits=(), disabled=False):
    service = objects.Service(admin, host=name, binary="nova-compute", topic="compute", report_count=1, disabled=disabled)
    service.last_seen_up = timeutils.utcnow()
    service.create()
    sizes = {
        "memory_mb": memory,
        "vcpus": vcpus,
        "local_gb": 1000,
        "free_ram_mb": memory,
        "free_disk_gb": 1000,
        "disk_available_least": 1000,
    }
    unused = dict.fromkeys(("memory_mb_used", "local_gb_used", "vcpus_used", "current_workload", "running_vms"), 0)
    ratios = dict.fromkeys(("cpu_allocation_ratio", "ram_allocation_ratio", "disk_allocation_ratio"), 1.0)
    kind = {"hypervisor_type": "QEMU", "hypervisor_version": 1, "cpu_info": "{}", "host_ip": "192.0.2.1", "supported_hv_specs": []}
    node = nodes[name] = objects.ComputeNode(
        admin, uuid=str(uuid.uuid4()), host=name, hypervisor_hostname=name, **sizes, **unused, **ratios, **kind
    )
    node.numa_topology = numa(pinned)
    node.create()
    objects.HostMapping(admin, host=name, cell_mapping=CELL).create()
    placement.get_provider_tree_and_ensure_root(admin, node.uuid, name)
    offers = {"MEMORY_MB": {"total": memory + 512, "reserved": 512}, "DISK_GB": {"total": 1000}}
    offers["VCPU"] = {"total": vcpus, "allocation_ratio": 2.0, "max_unit": vcpus}
    placement.set_inventory_for_provider(admin, node.uuid, offers | ({"PCPU": {"total": 2 * pinned}} if pinned else {}))
    placement.set_traits_for_provider(admin, node.uuid, {*traits, *(["COMPUTE_STATUS_DISABLED"] if disabled else [])})


def add_aggregate(hosts, metadata):
    aggregate = objects.Aggregate(admin, name=str(uuid.uuid4()), metadata=metadata)
    aggregate.create()
    for name in hosts:
        aggregate.add_host(name)
        placement.aggregate_add_host(admin, aggregate.uuid, host_name=name)


def add_group(policy, **rules):
    group = objects.InstanceGroup(admin, name=policy, project_id="tenant", user_id="user", policy=policy, rules=rules)
    group.create()
    groups.append(group.uuid)


def request(memory, vcpus, extra=None, zone=None, group=None):
    """The records that Nova's API makes."""
    sizes = {"memory_mb": memory, "vcpus": vcpus, "root_gb": 1, "ephemeral_gb": 0, "swap": 0}
    flavor = objects.Flavor(id=1, flavorid="1", name="any", extra_specs=extra or {}, **sizes)
    id = str(uuid.uuid4())
    image = objects.ImageMeta.from_dict({})
    found = group and objects.InstanceGroup.get_by_uuid(admin, group)
    topology = hardware.numa_get_constraints(flavor, image)
    spec = objects.RequestSpec.from_components(
        admin, id, image, flavor, topology, None, {}, found, zone, project_id="tenant", user_id="user"
    )
    spec.is_bfv, spec.num_instances = False, 1
    spec.create()
    if group:
        objects.InstanceGroup.add_members(admin, group, [id])
    server = objects.Instance(admin, uuid=id, display_name=id, project_id="tenant", user_id="user", vm_state="building")
    server.create()
    objects.InstanceMapping(admin, instance_uuid=id, cell_mapping=CELL, project_id="tenant", user_id="user").create()
    return server


def schedule(scheduler, server, **changes):
    """Its host, or the scheduler's reason."""
    spec = objects.RequestSpec.get_by_instance_uuid(admin, server.uuid)
    for name, value in {"requested_resources": [], **changes}.items():
        setattr(spec, name, value)
    utils.setup_instance_group(admin, spec)
    try:
        chosen = scheduler.select_destinations(admin, spec_obj=spec, instance_uuids=[server.uuid], return_objects=True)
    except oslo_messaging.ExpectedException as error:
        assert isinstance(error.exc_info[1], exception.NoValidHost)
        return None, error.exc_info[1].format_message()
    node = nodes[chosen[0][0].service_host]
    server.update({"host": node.host, "node": node.host, "compute_id": node.id, "vm_state": "active"})
    server.save()
    # As nova-compute's resource tracker would.
    if spec.numa_topology:
        topology = objects.NUMATopology.obj_from_db_obj(node.numa_topology)
        fitted = hardware.numa_fit_instance_to_host(topology, spec.numa_topology, {})
        node.numa_topology = hardware.numa_usage_from_instance_numa(topology, fitted)._to_json()
        node.save()
    return node.host, None


def new_scheduler():
    # No compute host tells it of its servers.
    config.CONF.set_override("track_instance_changes", False, "filter_scheduler")
    return manager.SchedulerManager()


def ask(verb, given=None):
    return json.loads(
        subprocess.check_output(["openstack-ha-capacity", verb], input=json.dumps(given), text=True, env={"PATH": os.environ["PATH"]})
    )


def agree():
    names = [f"cmp{i}" for i in range(6)]
    fast, own = dice.sample(names, 3), dice.sample(names, 1)
    for name in names:
        traits = ["HW_CPU_X86_AVX2"] * (dice.random() < 0.5) + ["CUSTOM_GROUP_OWN"] * (name in own)
        add_host(name, dice.choice([8192, 16384, 24576]), dice.choice([2, 4, 8]), dice.choice([0, 0, 3, 4]), traits, dice.random() < 0.15)
    add_aggregate(names[:3], {"availability_zone": "east"})
    add_aggregate(names[3:], {"availability_zone": "west"})
    add_aggregate(fast, {"tier": "fast,new", "speed": "3"})
    add_aggregate(own, {"trait:CUSTOM_GROUP_OWN": "required"})
    add_group("anti-affinity")
    add_group("anti-affinity", max_server_per_host=2)
    add_group("affinity")
    extras = [
        *[{}] * 4,
        {"trait:HW_CPU_X86_AVX2": "required"},
        {"trait:HW_CPU_X86_AVX2": "forbidden"},
        {"trait:CUSTOM_GROUP_OWN": "required"},
        {"aggregate_instance_extra_specs:tier": "<or> old <or> new"},
        {"speed": dice.choice([">= 2", ">= 4"])},
        {"hw:cpu_policy": "dedicated"},
        {"hw:cpu_policy": "dedicated", "hw:numa_nodes": "2"},
        {"hw:cpu_policy": "dedicated", "hw:mem_page_size": "large"},
    ]
    scheduler, reader, differences, counts = new_scheduler(), tables.Records(CONFIG), [], {"placed": 0, "refused": 0}
    offered = []
    sort = scheduler._get_sorted_hosts
    scheduler._get_sorted_hosts = lambda *args: offered.extend(found := sort(*args)) or found
    for _ in range(40):
        wish = (dice.choice([1024, 2048, 4096, 12288]), dice.choice([2, 2, 4, 6]), dice.choice(extras))
        wish += (dice.choice([None, None, "east", "west"]), dice.choice([None, None, None, *groups]))
        server = request(*wish)
        cloud = reader.cloud()
        said = explaining.why(cloud, reader.named(server.uuid)[0], CONFIG | {"spare_hosts": 0})
        offered.clear()
        host, _ = schedule(scheduler, server)
        counts["placed" if host else "refused"] += 1
        if {each.host for each in offered} != set(names) - {name for each in said["reasons"] for name in each["hosts"]}:
            differences.append({"wish": wish, "nova": sorted(each.host for each in offered), "capacity": said["reasons"]})
    return {"differences": differences, **counts}


def fill():
    for i in range(4):
        add_host(f"cmp{i}", dice.choice([12288, 16384, 20480]), 8)
    add_group("anti-affinity")
    scheduler, sizes, servers, reasons = new_scheduler(), [1024, 3072, 5120, 7168], {}, set()
    for _ in range(3):
        server = request(2048, 1, group=groups[0])
        assert schedule(scheduler, server)[0]
        servers[server.uuid] = server
    while sizes:
        server = request(size := dice.choice(sizes), 1)
        host, reason = schedule(scheduler, server)
        if host:
            servers[server.uuid] = server
        else:
            sizes.remove(size)
            reasons.add(reason)
    [refusal] = ask("why", server.uuid)
    losses = ask("report")["losses"]
    lost = max(losses, key=lambda each: (len(each["down"]), each["servers"]))
    sql(f"UPDATE nova.services SET forced_down = 1 WHERE host = '{lost['name']}'")
    for id, host in ask("restart", [lost["name"]]).items():
        where = objects.Destination(host=host, node=host)
        schedule(scheduler, servers[id], ignore_hosts=[lost["name"]], requested_destination=where)
    for server in servers.values():
        if server.host == lost["name"]:
            schedule(scheduler, server, ignore_hosts=[lost["name"]])
    return {
        "had": lost["servers"],
        "named": sorted(each["id"] for each in lost["down"]),
        "down": sorted(id for id, server in servers.items() if server.host == lost["name"]),
        "reasons": sorted(reasons),
        "why": sorted({each["why"].partition(":")[0] for each in refusal["reasons"]}),
    }


def race():
    for i in range(3):
        add_host(f"cmp{i}", 8192, 8)
    objects.Flavor(admin, name="two", flavorid="two", memory_mb=2048, vcpus=1, root_gb=1, ephemeral_gb=0, swap=0).create()
    [before] = ask("report")["flavors"]
    scheduler, servers = new_scheduler(), [request(2048, 1) for _ in range(12)]
    threads = [threading.Thread(target=schedule, args=(scheduler, each)) for each in servers]
    for each in threads:
        each.start()
    for each in threads:
        each.join()
    placed = [each for each in servers if each.vm_state == "active"]
    found = {"promised": before["more"], "placed": len(placed), "left": ask("report")["flavors"][0]["more"]}
    sql("SET foreign_key_checks = 0; REPLACE INTO keystone.local_user (user_id, domain_id, name) VALUES ('chief', 'default', 'admin')")
    for admin.user_id in ("user", "chief"):
        found[f"a hint of {admin.user_id}"] = bool(schedule(scheduler, request(2048, 1), scheduler_hints={"use_reserve": ["true"]})[0])
    return found


def large():
    """One real host and server, copied."""
    add_host("cmp0", 262144, 64)
    server = request(4096, 2)
    assert schedule(new_scheduler(), server)[0]
    for i in range(30):
        objects.Flavor(
            admin, name=f"f{i}", flavorid=str(i), memory_mb=1024 * (i + 1), vcpus=1 + i // 2, root_gb=10, ephemeral_gb=0, swap=0
        ).create()

    def copies(table, count, **changes):
        said = subprocess.check_output(["mariadb", "--skip-ssl", "-BNe", f"SHOW COLUMNS FROM {table}"], text=True)
        fields = [line.split("\t")[0] for line in said.splitlines()]
        values = ", ".join(changes.get(name, "NULL" if name == "id" else f"`{name}`") for name in fields)
        return f"INSERT INTO {table} SELECT {values} FROM {table}, nova.seq_1_to_{count};"

    host, id, provider = "CONCAT('cmp', seq)", "CONCAT('server', seq)", "1000000 + seq"
    place = f"1000001 + (seq + seq DIV 7 * (seq MOD 3)) MOD {499}"
    sql(
        "SET foreign_key_checks = 0;"
        + copies("nova.services", 499, host=host, uuid=host)
        + copies("nova.compute_nodes", 499, host=host, hypervisor_hostname=host, uuid=host)
        + copies("placement.resource_providers", 499, id=provider, root_provider_id=provider, name=host, uuid=host)
        + copies("placement.inventories", 499, resource_provider_id=provider)
        + copies("nova.instances", 9999, uuid=id, display_name=id, host=f"CONCAT('cmp', {place} - 1000000)")
        + copies("nova_api.request_specs", 9999, instance_uuid=id)
        + copies("placement.allocations", 9999, consumer_id=id, resource_provider_id=place, used="used * (1 + seq MOD 4)")
    )


def questions():
    spec = objects.RequestSpec.get_by_instance_uuid(admin, request(4096, 2).uuid)
    question = jsonutils.dump_as_bytes(
        {"server": spec.instance_uuid, "user": "user", "providers": ["cmp1"], "spec": spec.obj_to_primitive()}
    )
    for _ in range(3):
        began = time.monotonic()
        with socket.socket(socket.AF_UNIX) as connection:
            connection.connect(CONFIG["socket"])
            connection.sendall(question + b"\n")
            assert connection.recv(1) == b"y"
        yield round(time.monotonic() - began, 2)


if sys.argv[1] == "ask":
    print(json.dumps(list(questions())))
else:
    empty()
    print(json.dumps({"agree": agree, "fill": fill, "race": race, "large": large}[sys.argv[1]]()))
