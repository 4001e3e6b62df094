#!/usr/bin/python3
"""Act on one line of news from Pacemaker, on standard input. Usage: after-fencing.py FILE

    fenced HOST    end the connections to that controller, run the services' scripts, and tell the hosts that are no controllers
    vip NAME       this controller has taken that VIP: reset the clients that still wait for the former one

The news is not authenticated. So nothing here harms a host that runs, and a host that answers a ping doesn't count as fenced.
"""

import json
import socket
import subprocess
import sys
from concurrent import futures
from pathlib import Path
from typing import Any

import waiting_clients

# Clients try the next server at once, and Ceph marks an OSD down that refuses. It ends with the first packet from that host.
REFUSE = """
table inet openstack_ha_fenced
flush table inet openstack_ha_fenced
table inet openstack_ha_fenced {
    set hosts { type ipv4_addr; flags dynamic, timeout; timeout 30s; }
    chain refuse {
        type filter hook output priority filter;
        ip daddr @hosts tcp flags & (syn | ack) == syn reject with tcp reset
    }
    chain is_back {
        type filter hook input priority raw;
        iif != lo ip saddr @hosts delete @hosts { ip saddr }
    }
}
add element inet openstack_ha_fenced hosts { %s }
"""


def run(*command: str, text: str = "", check: bool = True) -> str:
    return subprocess.run(command, input=text, stdout=subprocess.PIPE, text=True, check=check).stdout


def end_connections(addresses: list[str]) -> None:
    run("nft", "--file", "-", text=REFUSE % ", ".join(addresses))
    ended = run("ss", "--kill", "--tcp", "--numeric", "--no-header", " or ".join(f"dst {each}" for each in addresses))
    print(f"ended {len(ended.splitlines())} connections to {', '.join(addresses)}", flush=True)


def tell(address: str, port: int, news: str) -> None:
    with socket.create_connection((address, port), timeout=3) as connection:
        connection.sendall(f"{news}\n".encode())


def fenced(name: str, config: dict[str, Any]) -> None:
    addresses = config["controllers"][name]
    # It ends with 1 if an address is silent.
    if alive := run("fping", "--alive", "--retry=1", "--backoff=1", "--timeout=100", *addresses, check=False).split():
        sys.exit(f"expected silence from the fenced {name}, got an answer from {', '.join(alive)}: nothing is done")
    with futures.ThreadPoolExecutor(64) as pool:
        work: dict[str, futures.Future[Any]] = {"connections": pool.submit(end_connections, addresses)}
        work |= {script.name: pool.submit(run, str(script), name) for script in Path(config["scripts"]).iterdir()}
        work |= {address: pool.submit(tell, address, config["port"], f"fenced {name}") for address in config["others"]}
    if problems := [f"{what}: {each.exception()}" for what, each in work.items() if each.exception()]:
        sys.exit("\n".join(problems))
    print(f"nothing here waits for {name} any more")


def main() -> None:
    config = json.loads(Path(sys.argv[1]).read_text(encoding="utf-8"))
    match sys.stdin.readline(300).split():
        case ["fenced", name] if name in config["controllers"]:
            fenced(name, config)
        case ["vip", name] if name in config["vips"]:
            print(f"reset {waiting_clients.reset(config['vips'][name], config['waiting'])} clients that waited at the {name} VIP")
        case other:
            sys.exit(f"expected news of another controller or of a VIP, got {other!r}")


if __name__ == "__main__":
    main()
