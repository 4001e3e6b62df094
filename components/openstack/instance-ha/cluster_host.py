#!/usr/bin/python3
"""Instance HA for a compute host that is also a controller. Only Pacemaker fences it, and starts it again at once.

Usage: cluster_host.py FILE HOST    before nova-compute starts: wait until nobody evacuates this host

A node attribute says until when the host's servers may have run. Only a later fencing proves that they are off. The host raises the
attribute, then asks Nova for an evacuation. instance-ha.py tells Nova of its evacuation, then reads the attribute. So at most one of the
two starts the servers.
"""

import datetime
import json
import subprocess
import sys
import time
from xml.etree import ElementTree

EVACUATING = "openstack-ha: evacuating"
# fence_silent sets it too, because it switches nothing off.
ATTRIBUTE = "servers-ran-until"
# Each controller has its own time for the same fencing.
CLOCK_SECONDS = 30
# Between two requests to fence a host whose BMC doesn't answer.
RETRY_SECONDS = 300

asked: dict[str, float] = {}


def run(*command: str, seconds: float = 60) -> str:
    return subprocess.run(command, stdout=subprocess.PIPE, text=True, check=True, timeout=seconds).stdout


def attribute(name: str, *options: str) -> str:
    return run("crm_attribute", "--type", "nodes", "--node", name, "--name", ATTRIBUTE, "--quiet", *options)


def last_fenced(name: str) -> float:
    """Seconds since 1970, or 0."""
    events = ElementTree.fromstring(run("stonith_admin", "--history", name, "--verbose", "--output-as", "xml")).iter("fence_event")
    times = [each.attrib["completed"] for each in events if each.get("status") == "success" and each.get("action") != "on"]
    return max((datetime.datetime.fromisoformat(each.replace(" ", "T", 1).replace(" ", "")).timestamp() for each in times), default=0)


def is_fenced(name: str) -> bool:
    return last_fenced(name) > float(attribute(name, "--query", "--default", "0"))


def is_given_up(name: str) -> bool:
    """Pacemaker has just fenced it, or taken its silence for that."""
    return time.time() < last_fenced(name) + 2 * CLOCK_SECONDS


def ask_to_fence(name: str, option: str, seconds: int, controllers: int) -> None:
    """For a host that has shut down, or has lost only its storage. Pacemaker itself sees no reason to fence that one."""
    online = run("crm_node", "--partition").split()
    if (name in online and len(online) < controllers) or time.monotonic() < asked.get(name, 0):
        return
    # It has just tried, and would need as long again.
    if name not in online and is_given_up(name):
        return
    asked[name] = time.monotonic() + RETRY_SECONDS
    run("stonith_admin", option, name, "--timeout", str(seconds), seconds=4 * seconds)


def main() -> None:
    import openstack  # type: ignore[import-not-found]  # instance-ha.py loads it only where it works

    _, path, name = sys.argv
    with open(path, encoding="utf-8") as file:
        cloud = openstack.connect(**json.load(file)["cloud"], api_timeout=60)

    def is_evacuated() -> bool:
        services = cloud.compute.services(binary="nova-compute", host=name)
        return any((each.disabled_reason or "").startswith(EVACUATING) for each in services)

    while True:
        try:
            # Also before, so that an evacuation can go on when another controller takes it over.
            if not is_evacuated():
                attribute(name, "--update", str(round(max(time.time(), last_fenced(name) + CLOCK_SECONDS))))
                if not is_evacuated():
                    return
            print("waiting until the servers of this host have started elsewhere", flush=True)
        except Exception as error:  # pylint: disable=broad-except # Nova and Pacemaker may still be starting
            print(f"waiting for Nova and Pacemaker: {error}", flush=True)
        time.sleep(5)


if __name__ == "__main__":
    main()
