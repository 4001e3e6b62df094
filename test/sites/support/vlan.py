"""An access port in one VLAN of a lab's bridge, for kernels without VLAN devices. It ends with its standard input.

Usage: vlan.py NAMESPACE BRIDGE VLAN ADDRESS...
"""

import fcntl
import os
import select
import struct
import subprocess
import sys

TUNSETIFF = 0x400454CA
TAP_WITHOUT_HEADER = 0x1002


def tap(name):
    device = os.open("/dev/net/tun", os.O_RDWR)
    fcntl.ioctl(device, TUNSETIFF, struct.pack("16sH", name.encode(), TAP_WITHOUT_HEADER))
    return device


namespace, bridge, vlan, *addresses = sys.argv[1:]
tag = struct.pack("!HH", 0x8100, int(vlan))
trunk, access = tap(f"osha-trunk{vlan}"), tap(f"osha-vlan{vlan}")
for command in (
    f"link set osha-trunk{vlan} netns {namespace}",
    f"-n {namespace} link set osha-trunk{vlan} master {bridge} up",
    f"link set osha-vlan{vlan} up",
    *(f"address add {address} dev osha-vlan{vlan}" for address in addresses),
):
    subprocess.run(["ip", *command.split()], check=True)
while sys.stdin not in (ready := select.select([trunk, access, sys.stdin], [], [])[0]):
    for source in ready:
        frame = os.read(source, 65536)
        if source == access:
            os.write(trunk, frame[:12] + tag + frame[12:])
        elif frame[12:16] == tag:
            os.write(access, frame[:12] + frame[16:])
