#!/usr/bin/python3
"""Start the servers of a dead compute host on other hosts.

Usage: instance-ha.py FILE

It runs on every controller and works on the one that has the internal VIP. A compute host that answers on none of its networks is switched
off through its BMC. Nova then evacuates its servers, and the host is switched on again. Nova remembers how far that is: the reason why the
host's service is disabled. Hosts that a person has disabled are left alone, and so are servers with the metadata HA_Enabled=False, as in
Masakari, and servers with disks on the host itself.

A host that has lost only the storage network counts as dead after a minute or more: its servers can't use their disks. A host that has lost
only the tunnel network keeps running: its servers migrate live to other hosts.

A compute host that is also a controller is fenced by Pacemaker instead: see cluster_host.py. A silent host that can't be switched off is cut
off from Ceph: see cut_off.py.
"""

import collections
import concurrent.futures
import functools
import json
import os
import random
import subprocess
import sys
import time

import cluster_host
import cut_off
from cluster_host import EVACUATING

# So long does a look take while a host is silent.
LOOK_SECONDS = 2
# Looks without an answer on one network after which a host has lost it, unless `silent_seconds` is longer.
STORAGE_LOOKS = 30
TUNNEL_LOOKS = 10
# Looks that a host gets to boot after a power cut of all: up to 20 minutes.
BOOT_LOOKS = 600
# So many hosts are evacuated at the same time.
AT_ONCE = 10
# Seconds in which a BMC that fails is asked again, and for a server to start elsewhere.
POWER_SECONDS = 60
SERVER_SECONDS = 600
# So often a server is sent to the host of the plan, and so long do those wait that it has no room for.
PLANNED_TRIES = 2
PLANNED_SECONDS = 120
EVACUATED = "openstack-ha: evacuated"
# The patch live_copies knows that a host with "cut off" may still run.
CUT_OFF = "openstack-ha: cut off from its disks"
CUTTING_OFF = f"{EVACUATING}, cut off from its disks"
NOT_FENCED = "openstack-ha: not fenced, may still run"
NO_TUNNEL = "openstack-ha: no answer on the tunnel network"
# Nova's power state of a server that is off. It outlasts an evacuation that found no room.
SHUTDOWN = 4
NO_FENCING = "/run/openstack-ha/no-fencing"
CLOSED = "/var/lib/openstack-ha/closed"

CUT = cut_off.Hosts()


def log(text):
    print(text, flush=True)


def silent(addresses):
    done = subprocess.run(["fping", "-u", "-r", "1", "-t", "400", *addresses], capture_output=True, text=True, check=False, timeout=30)
    return set(done.stdout.split())


def has_address(address):
    done = subprocess.run(["ip", "-oneline", "address", "show", "to", address], capture_output=True, check=False, timeout=10)
    return bool(done.stdout)


def quorate():
    done = subprocess.run(["crm_node", "--quorum"], capture_output=True, text=True, check=False, timeout=10)
    return done.stdout.strip() == "1"


def fence(host, action):
    """The agent's exit code; for `status` 0 is on, and 2 is off."""
    options = "".join(f"{key}={value}\n" for key, value in {**host["fence"]["parameters"], "action": action}.items())
    agent, seconds = host["fence"]["agent"], host["fence"]["seconds"]
    try:
        return subprocess.run([agent], input=options, text=True, check=False, timeout=seconds, capture_output=True).returncode
    except subprocess.TimeoutExpired:
        log(f"expected {agent} to end within {seconds} s, got no answer to {action}")
        return 1


def is_being_installed(name: str) -> bool:
    """`./cloud host install` has the host's power, and renews this file every minute."""
    try:
        return time.time() - os.stat(f"{NO_FENCING}/{name}").st_mtime < 300
    except FileNotFoundError:
        return False


def power(name, host, action, wanted=lambda: True, seconds=POWER_SECONDS):
    end = time.monotonic() + seconds
    while time.monotonic() < end:
        if not wanted() or is_being_installed(name):
            return False
        if fence(host, action) == 0 and fence(host, "status") == (0 if action == "on" else 2):
            return True
        time.sleep(1)
    log(f"{name}: expected its BMC to report power {action}, got none")
    return False


def opted_out(server) -> bool:
    return server.metadata.get("HA_Enabled", "").lower() == "false"


class Destinations:
    """Where the servers of a host can go. Nova would also choose a host that has just died, or one that doesn't see their disks."""

    def __init__(self, nova, source: str, config: dict):
        self.nova = nova
        services, hosts, disks = nova.services(), config["hosts"], config["disks"]
        cut = silent([host["storage"] for host in hosts.values()])
        self.offered = {name for name, each in services.items() if name != source and each.status == "enabled" and each.state == "up"}
        self.alive = self.offered - {name for name, host in hosts.items() if host["storage"] in cut}
        self.has_same_zone = any(services[name].availability_zone == services[source].availability_zone for name in self.alive)
        self.lost = sorted(
            {source, *(self.offered - self.alive)}
            | {name for name, each in services.items() if (each.disabled_reason or "").startswith(EVACUATING)}
        )
        self.planner: str = config["planner"]
        self.alike = {name for name in self.alive if disks.get(name) == disks[source]}

    def planned(self) -> dict[str, str]:
        """By server, from the highest priority: hosts on which as many fit as `./cloud capacity` has said. Nova would place each alone."""
        try:
            return json.loads(subprocess.check_output([self.planner, "restart"], input=json.dumps(self.lost), text=True, timeout=60))
        except (OSError, subprocess.SubprocessError) as error:
            log(f"expected a plan for the servers, got: {error}. Nova chooses their hosts")
            return {}

    def choose(self, server) -> dict | None:
        """The part of a request that names the host: empty if Nova may choose, None if there is no host."""
        fit = self.alike if self.alike == self.alive or not self.nova.only_volumes(server) else self.alive
        if not fit:
            return None
        # If that one has no room, the next attempt may find another.
        return {} if fit == self.offered else {"host": random.choice(sorted(fit))}


class Nova:
    def __init__(self, options):
        # It takes 50 MB of memory, which only the controller that works needs.
        import openstack  # pylint: disable=import-outside-toplevel

        # From 2.95 on, evacuated servers arrive stopped.
        self.cloud = openstack.connect(**options, compute_default_microversion="2.90")
        self.compute = self.cloud.compute

    def is_amphora(self, server) -> bool:
        """It would come back without its users' keys. The service amphora builds a new one instead."""
        return server.name.startswith("amphora-") and server.project_id == self.compute.get_project_id()

    def only_volumes(self, server) -> bool:
        """A server from the snapshot of one on a volume has an image too. Nova goes by its root device."""
        if server.flavor.ephemeral or not server.image:
            return not server.flavor.ephemeral
        answer = self.compute.get(f"/servers/{server.id}/os-volume_attachments")
        # Its owner has just deleted it.
        if answer.status_code == 404:
            return False
        answer.raise_for_status()
        return any(each.get("device") == server.root_device_name for each in answer.json()["volumeAttachments"] if each.get("device"))

    def is_in_ceph(self, server, backends: list[str]) -> bool:
        """Of its volumes. Cinder names a volume's place as HOST@BACKEND#POOL."""
        places = [self.cloud.block_storage.get_volume(each["id"]).host or "" for each in server.attached_volumes]
        return all(place.partition("@")[2].partition("#")[0] in backends for place in places)

    def is_tied_to_zone(self, server, destinations) -> bool:
        """Its owner has chosen the zone, and that has no other host left."""
        if destinations.has_same_zone:
            return False
        answer = self.compute.get(f"/servers/{server.id}", microversion="2.96")
        return answer.status_code == 200 and bool(answer.json()["server"]["pinned_availability_zone"])

    def services(self):
        return {service.host: service for service in self.compute.services(binary="nova-compute")}

    def put(self, service, **changes):
        answer = self.compute.put(f"/os-services/{service.id}", json=changes)
        return answer.status_code == 200

    def servers(self, host):
        return list(self.compute.servers(all_projects=True, compute_host=host))

    def act(self, host, server, action, microversion="2.90"):
        answer = self.compute.post(f"/servers/{server.id}/action", json=action, microversion=microversion)
        if answer.status_code >= 400:
            log(f"{host}: server {server.id}: {answer.text[:200]}")

    def migrate(self, host, config):
        """Nova moves the servers one after the other."""
        destinations = Destinations(self, host, config)
        for server in self.servers(host):
            if server.vm_state in ("active", "paused") and not (server.task_state or opted_out(server) or self.is_amphora(server)):
                if (where := destinations.choose(server)) is None:
                    log(f"{host}: server {server.id} stays: no host in service can take its disks")
                else:
                    self.act(host, server, {"os-migrateLive": {"host": None, "block_migration": "auto", **where}})

    def obstacle(self, host: str, server, config: dict, may_run: bool, destinations) -> str | None:
        """Why a server has to wait for its host."""
        disks = config["disks"]
        if opted_out(server):
            return "it has HA_Enabled=False"
        if self.is_amphora(server):
            return "it is an amphora, which gets replaced"
        if server.vm_state not in ("active", "stopped", "error"):
            return f"Nova evacuates no server that is {server.vm_state}"
        if "hw:tpm_version" in (server.flavor.extra_specs or {}):
            return "Nova evacuates no server with a TPM"
        if server.task_state in ("deleting", "soft-deleting"):
            return "it is being deleted"
        if not (disks[host].startswith("rbd:") and list(disks.values()).count(disks[host]) > 1) and not self.only_volumes(server):
            return f"no other host has its disks ({disks[host]})"
        if may_run and not self.is_in_ceph(server, config["cut_off"]["backends"]):
            return "it has a volume outside of Ceph, and may still run"
        if destinations and self.is_tied_to_zone(server, destinations):
            return "its owner has chosen this room's availability zone"
        if (server.task_state or "").startswith("rebuild"):
            moves = self.compute.get(f"/os-migrations?instance_uuid={server.id}&migration_type=evacuation").json()["migrations"]
            if not any(move["status"] in ("accepted", "pre-migrating") for move in moves):
                return "it was being rebuilt, so its disk may be incomplete"
        return None

    def evacuate(self, host, config, may_run=False):
        """Start the host's servers elsewhere, all at once, while this controller has the VIP. Those that fail are asked for again."""
        end = time.monotonic() + SERVER_SECONDS
        asked, obstacles, stopped = {}, {}, set()
        began, tries = time.monotonic(), collections.Counter()
        at_first = Destinations(self, host, config) if config["rooms"] else None
        while time.monotonic() < end:
            if not has_address(config["vip"]):
                return
            servers = self.servers(host)
            for server in servers:
                if server.id not in obstacles:
                    obstacles[server.id] = self.obstacle(host, server, config, may_run, at_first)
                    if obstacles[server.id]:
                        log(f"{host}: server {server.id} stays: {obstacles[server.id]}")
                    if server.vm_state == "stopped" or server.power_state == SHUTDOWN:
                        stopped.add(server.id)
            left = [server for server in servers if not obstacles[server.id]]
            if not left:
                log(f"{host}: {len(asked)} servers started on other hosts")
                return
            waiting = []
            for server in left:
                if server.id in asked:
                    # Nova ends the task a moment before it says that the server is elsewhere.
                    if server.task_state:
                        asked[server.id] = time.monotonic()
                    due = time.monotonic() > asked[server.id] + 20
                else:
                    # A task died with the host, but one that is rebuilt starts elsewhere already: another controller asked for it.
                    due = not (server.task_state or "").startswith("rebuild")
                    if not due:
                        asked[server.id] = time.monotonic()
                if due:
                    waiting.append(server)
            if waiting:
                destinations = Destinations(self, host, config)
                plan = destinations.planned()
                order = {id: i for i, id in enumerate(plan)}
                for server in sorted(waiting, key=lambda each: order.get(each.id, len(order))):
                    # It gets what is left when the others have claimed their room, also those of other hosts.
                    if plan and server.id not in plan and time.monotonic() < began + PLANNED_SECONDS:
                        asked[server.id] = time.monotonic()
                        continue
                    # Nova knows rules that the plan doesn't, so it has the last word.
                    is_planned = server.id in plan and tries[server.id] < PLANNED_TRIES
                    where = {"host": plan[server.id]} if is_planned else destinations.choose(server)
                    # The next controller with the VIP may let the host start this server.
                    if where is not None and has_address(config["vip"]):
                        asked[server.id] = time.monotonic()
                        tries[server.id] += 1
                        self.act(host, server, {"evacuate": where}, "2.95" if server.id in stopped else "2.90")
            # Each look costs Nova and Neutron a second on a small machine, and the servers start meanwhile.
            time.sleep(3)
        log(f"{host}: {len(left)} servers are still there after {SERVER_SECONDS} s: {', '.join(server.id for server in left[:5])}")
        for server in left:
            # Nova starts no server in ERROR when the host is back. It goes by the power state, so one that was off stays off.
            if server.vm_state == "error":
                self.act(host, server, {"os-resetState": {"state": "active"}})


def switched_off(name: str, host: dict, is_lost, seconds: int) -> bool:
    if "cluster" in host:
        if host["cluster"] and not cluster_host.is_fenced(name) and is_lost():
            cluster_host.ask_to_fence(name, **host["cluster"])
        return cluster_host.is_fenced(name)
    fenced = power(name, host, "off", is_lost, seconds)
    if fenced and silent(host["addresses"]) != set(host["addresses"]):
        log(f"{name} answers, but its BMC reports power off. Fix: check that it is the BMC of this host")
        return False
    return fenced


def take_over(nova, name, service, config):
    """The host may still run, so only servers move that have all their disks in Ceph."""
    if service.disabled_reason == CUT_OFF and name in CUT.names:
        return
    CUT.add(name, config["cut_off"])
    log(f"{name}: no answer, and no way to switch it off: cut off from its disks")
    if not nova.put(service, status="disabled", disabled_reason=CUTTING_OFF, forced_down=True):
        log(f"{name}: expected Nova to mark it as down, got an error")
        return
    nova.evacuate(name, config, may_run=True)
    # The next looks go on asking its BMC, for the servers that are left.
    if has_address(config["vip"]):
        nova.put(service, status="disabled", disabled_reason=CUT_OFF)


def rescue(nova, name, addresses, service, config):
    host = config["hosts"][name]
    # One that answers on some network doesn't silence its servers.
    can_cut_off = config["cut_off"] and addresses == set(host["addresses"])

    def is_lost() -> bool:
        # Nova or the BMC may have taken minutes to answer, and the host may be back.
        return silent(addresses) == addresses

    # Nova hears of it only afterwards: to disable a host that counts as up, the API waits a minute for that host.
    if not switched_off(name, host, is_lost, 1 if can_cut_off else POWER_SECONDS):
        service = nova.services()[name]
        if not is_lost() or not in_service(service) or is_being_installed(name):
            return
        try:
            if can_cut_off:
                take_over(nova, name, service, config)
        finally:
            if name not in CUT.names and service.disabled_reason != NOT_FENCED:
                nova.put(service, status="disabled", disabled_reason=NOT_FENCED)
        return
    log(f"{name}: no answer from {', '.join(sorted(addresses))}, switched off")
    # For Nova, forced_down means that the host is fenced. `bring_back` ends this.
    if not nova.put(service, status="disabled", disabled_reason=EVACUATING, forced_down=True):
        log(f"{name}: expected Nova to mark it as down, got an error")
        return
    # A controller may have started its servers meanwhile.
    if "cluster" not in host or cluster_host.is_fenced(name):
        nova.evacuate(name, config)
    # The controller that has the VIP now goes on. If the BMC fails, the next look tries again.
    if has_address(config["vip"]) and ("cluster" in host or power(name, host, "on")):
        nova.put(service, status="disabled", disabled_reason=EVACUATED)


def bring_back(nova, name, service):
    # Nova refuses until nova-compute has removed what is left of the servers.
    if (not service.is_forced_down or nova.put(service, forced_down=False)) and service.state == "up":
        nova.put(service, status="enabled")
        log(f"{name}: in service again")


def in_service(service):
    """Nova itself disables a host whose libvirt is gone, with a reason that begins with AUTO. Otherwise a person did."""
    return service.status == "enabled" or (service.disabled_reason or "").startswith((EVACUATING, CUT_OFF, NOT_FENCED, NO_TUNNEL, "AUTO: "))


class Network:
    """One network of the compute hosts. Its witnesses are other hosts there, which show that the network itself works."""

    def __init__(self, name, limit):
        self.name = name
        self.limit = limit
        self.cut = set()
        self.looks = {}

    def look(self, hosts, unreachable, gone, witnesses, limit):
        """The host that has long been silent here. If others or most witnesses are silent too, the network is at fault."""
        self.cut = {name for name, host in hosts.items() if host[self.name] in unreachable}
        others = set(witnesses) - {hosts[name][self.name] for name in self.cut}
        sure = len(self.cut) == 1 and not gone and len(silent(others)) < len(others) / 2
        self.looks = {name: self.looks.get(name, 0) + 1 for name in self.cut if sure}
        return {name for name, count in self.looks.items() if count >= max(limit, self.limit)}


class Watch:
    """Looks at the compute hosts from this controller."""

    # Of all watches: a rescue goes on when a new password or a VIP that returns begins another watch.
    pool = concurrent.futures.ThreadPoolExecutor(AT_ONCE)
    rescues = {}

    def __init__(self, cloud):
        self.cloud = cloud
        self.looks = {}
        self.storage = Network("storage", STORAGE_LOOKS)
        self.tunnel = Network("tunnel", TUNNEL_LOOKS)
        self.migrate_after = {}
        self.reports = {}
        self.asked = 0.0

    @functools.cached_property
    def nova(self):
        # After a power cut it answers minutes later than this begins to look.
        return Nova(self.cloud)

    def migrate(self, name, service, config):
        # Nova records each attempt, also for a server that can't move.
        if in_service(service) and time.monotonic() > self.migrate_after.get(name, 0):
            log(f"{name}: no answer on the tunnel network, its servers migrate")
            self.nova.put(service, status="disabled", disabled_reason=NO_TUNNEL)
            self.nova.migrate(name, config)
            self.migrate_after[name] = time.monotonic() + SERVER_SECONDS

    def look(self, config):
        hosts = config["hosts"]
        limit = config["silent_seconds"] / LOOK_SECONDS
        addresses = [address for host in hosts.values() for address in host["addresses"]]
        tunnels = [host["tunnel"] for host in hosts.values()]
        # A controller without other roles needs no address on the tunnel network. It then reaches no host there.
        unreachable = silent(addresses + tunnels) if has_address(config["tunnel_network"]) else silent(addresses).union(tunnels)
        gone = {name for name, host in hosts.items() if unreachable.issuperset(host["addresses"])}
        diskless = self.storage.look(hosts, unreachable, gone, config["monitors"], limit)
        isolated = self.tunnel.look(hosts, unreachable, gone, config["gateways"], limit)
        # Without its other networks, a host can't send its servers away.
        isolated = {name for name in isolated if unreachable.isdisjoint(hosts[name]["addresses"])}
        self.migrate_after = {name: due for name, due in self.migrate_after.items() if name in isolated}
        lost = gone | diskless
        self.looks = {name: self.looks.get(name, 0) + 1 if name in gone else 0 for name in hosts}
        # So many at once: the fault is more likely here or in the network, or they all lost power.
        # One of two rooms may have most hosts.
        many = len(gone) > max(1, len(hosts) // 2) and not any(gone.issubset(room) for room in config["rooms"])
        if many:
            self.looks = dict.fromkeys(gone, -BOOT_LOOKS)
        for name in [name for name, each in self.rescues.items() if each.done()]:
            if error := self.rescues.pop(name).exception():
                log(f"{name}: {type(error).__name__}: {error}")
        # A controller that Pacemaker has switched off is not just slow.
        members = [name for name in gone if "cluster" in hosts[name] and self.looks[name] > 0]
        fenced = {name for name in members if cluster_host.is_fenced(name) or (config["cut_off"] and cluster_host.is_given_up(name))}
        dead = [name for name, count in self.looks.items() if count >= limit or name in diskless | fenced]
        dead = [name for name in dead if name not in self.rescues and not is_being_installed(name)]
        new = [name for name, count in self.looks.items() if count == 1]
        if not dead and not new and time.monotonic() < self.asked + 10:
            return
        self.asked = time.monotonic()
        services = {name: service for name, service in self.nova.services().items() if name in hosts}
        self.reports.update({name: services[name].updated_at for name in new if name in services})
        for name, service in services.items():
            networks = {**dict.fromkeys((EVACUATING, EVACUATED, CUTTING_OFF, CUT_OFF, NOT_FENCED), self.storage), NO_TUNNEL: self.tunnel}
            network = networks.get(service.disabled_reason)
            if network and name not in network.cut and name not in self.rescues and name not in CUT.names:
                if "cluster" in hosts[name] and service.disabled_reason in (EVACUATING, CUTTING_OFF):
                    # Its nova-compute waits for this.
                    self.nova.put(service, status="disabled", disabled_reason=EVACUATED)
                bring_back(self.nova, name, service)
        if many:
            log(f"{len(gone)} of {len(hosts)} compute hosts don't answer: nothing is done")
            return
        left = []
        for name in [name for name in dead if name in services and in_service(services[name])]:
            report = services[name].updated_at
            # To disable a service counts as a report.
            is_begun = services[name].disabled_reason in (EVACUATING, CUTTING_OFF, CUT_OFF, NOT_FENCED)
            if name in diskless | fenced or report == self.reports.get(name) or is_begun:
                left.append(name)
            else:
                log(f"{name} doesn't answer here, but has just reported to Nova: nothing is done")
                self.looks[name], self.reports[name] = 1, report
        room = [name for name, service in services.items() if name not in lost and service.status == "enabled" and service.state == "up"]
        for name in isolated.intersection(services):
            if set(room) - isolated:
                self.migrate(name, services[name], config)
        if left and room and quorate():
            for name in left:
                addresses = unreachable.intersection(hosts[name]["addresses"])
                self.rescues[name] = self.pool.submit(rescue, self.nova, name, addresses, services[name], config)


def main():
    watch = None
    while True:
        time.sleep(1)
        # A new host needs no restart.
        with open(sys.argv[1], encoding="utf-8") as file:
            config = json.load(file)
        works = has_address(config["vip"])
        try:
            # It needs no Nova, which may be waiting for that host.
            if works and config["cut_off"]:
                CUT.take_back(config["cut_off"], [name for name, each in Watch.rescues.items() if not each.done()])
        except Exception as error:  # pylint: disable=broad-except # Ceph's library has errors of its own
            log(f"{type(error).__name__}: {error}")
        # After a restore, Nova's records may name servers that run elsewhere.
        if not works or os.path.exists(CLOSED):
            watch = None
            continue
        try:
            # Its password may be new.
            if not watch or watch.cloud != config["cloud"]:
                watch = Watch(config["cloud"])
            watch.look(config)
        except Exception as error:  # pylint: disable=broad-except # such as an API that is down, too
            log(f"{type(error).__name__}: {error}")
            time.sleep(5)


if __name__ == "__main__":
    main()
