#!/usr/bin/env python3
"""qm, pvesm and ha-manager, by the name that it is called with. They behave as Proxmox's source says.

$PVE has etc/ in the place of /etc/pve, and state.json: each VM's status, HA's resources, and the volumes.
"""

import json
import os
import re
import subprocess
import sys
from pathlib import Path

ROOT = Path(os.environ["PVE"])
STATE = json.loads((ROOT / "state.json").read_text())
PROGRAM, WORDS = Path(sys.argv[0]).name, sys.argv[1:]


def die(message):
    print(message, file=sys.stderr)
    sys.exit(255)


def parsed(*known):
    """The arguments after the command, and the options."""
    arguments, options, words = [], {}, iter(WORDS[1:])
    for word in words:
        if word == "--":
            arguments += words
        elif not word.startswith("-"):
            arguments.append(word)
        elif word[2:] in known:
            options[word[2:]] = next(words)
        else:
            die(f"Unknown option: {word.lstrip('-')}")
    return arguments, options


def need_quorum():
    if not STATE["quorum"]:
        die("cluster not ready - no quorum?")


def power_off(vm):
    STATE["status"][vm] = "stopped"
    for volume in STATE["volumes"].values():
        if "device" in volume:
            Path(volume["path"]).unlink(missing_ok=True)


def shut_down(vm, settings, options):
    if STATE["status"][vm] in ("paused", "suspended"):
        die("VM is paused - cannot shutdown")
    is_managed = STATE["ha"].get(vm, "ignored") != "ignored"
    if STATE["status"][vm] == "stopped":
        return
    if "lock" in settings:
        die(f"VM is locked ({settings['lock']})")
    if STATE["shutdownSeconds"] > int(options.get("timeout", 60)):
        if not is_managed and options.get("forceStop") != "1":
            die("VM quit/powerdown failed - got timeout")
    else:
        subprocess.run(STATE["lastWords"], check=True, stdout=subprocess.DEVNULL)
    power_off(vm)
    if is_managed:
        STATE["ha"][vm] = "stopped"
    elif vm in STATE["managed"]:
        # The manager hasn't seen yet that it is to ignore the VM.
        STATE["status"][vm] = "running"


def qm(command):
    (vm,), options = parsed(
        *{"config": ["current"], "set": ["lock", "onboot", "tags"], "shutdown": ["forceStop", "timeout"]}.get(command, [])
    )
    file = ROOT / f"etc/qemu-server/{vm}.conf"
    if not file.exists():
        die(f"Configuration file 'nodes/pve1/qemu-server/{vm}.conf' does not exist")
    current, bracket, sections = file.read_text().partition("\n[")
    settings = dict(re.findall(r"^(\w+): (.*)$", current, re.MULTILINE))
    STATE["status"].setdefault(vm, "stopped")
    if command == "status":
        print("status:", STATE["status"][vm])
    elif command == "config":
        print("".join(f"{key}: {value}\n" for key, value in sorted(settings.items())), end="")
    elif command == "shutdown":
        shut_down(vm, settings, options)
    elif command == "set":
        need_quorum()
        if "lock" in settings:
            die(f"VM is locked ({settings['lock']})")
        file.write_text("".join(f"{key}: {value}\n" for key, value in (settings | options).items()) + bracket + sections)
    else:
        die(f"ERROR: unknown command 'qm {command}'")


def ha_manager(command):
    arguments, options = parsed("state", "verbose")
    if command == "config":
        # The usual state has no line.
        print(
            "".join(f"vm:{vm}\n" + (f"\tstate {state}\n" if state != "started" else "") + "\n" for vm, state in STATE["ha"].items()), end=""
        )
    elif command == "set":
        need_quorum()
        STATE["ha"][arguments[0].removeprefix("vm:")] = options["state"]
    elif command == "status":
        print("quorum OK\nfull cluster state:")
        services = {f"vm:{vm}": {"state": "started"} for vm in STATE["managed"]}
        print(json.dumps({"manager_status": {"service_status": services}}, indent=3))
        STATE["managed"] = [vm for vm, state in STATE["ha"].items() if state != "ignored"]
    else:
        die(f"ERROR: unknown command 'ha-manager {command}'")


def pvesm(command):
    (name,), _ = parsed("content")
    storage = name.split(":")[0]
    volumes = {key: each for key, each in STATE["volumes"].items() if key.startswith(f"{storage}:")}
    if not volumes:
        die(f"storage '{storage}' does not exist")
    if command == "path":
        print(volumes[name]["path"])
    elif command == "list":
        print(f"{'Volid':40} Format  Type      Size VMID")
        for key, each in volumes.items():
            is_unknown = each["format"] == "qcow2" and "device" in each and not Path(each["path"]).exists()
            size = f"~{each['bytes'] + 2**22}" if is_unknown else each["bytes"]
            print(f"{key:40} {each['format']:7} images    {size} 100")
    else:
        die(f"ERROR: unknown command 'pvesm {command}'")


def activate(name):
    """For PVE::Storage."""
    volume = STATE["volumes"][name]
    if "device" in volume and not Path(volume["path"]).exists():
        Path(volume["path"]).symlink_to(volume["device"])


before = json.dumps(STATE)
{"qm": qm, "ha-manager": ha_manager, "pvesm": pvesm, "activate": activate}[PROGRAM](WORDS[0])
if json.dumps(STATE) != before:
    (ROOT / f"{os.getpid()}.json").write_text(json.dumps(STATE))
    (ROOT / f"{os.getpid()}.json").replace(ROOT / "state.json")
