"""Start one network's proxy as the agent does, on loopback.

Sends the JSON list of requests on stdin, and prints each status with who Neutron's handler thinks has asked.
"""

import http.client
import json
import socket
import socketserver
import sys
import threading
from pathlib import Path
from unittest import mock

from neutron.agent.linux import external_process
from neutron.agent.ovn.metadata import driver, server_socket
from neutron.common import config
from neutron.conf.agent import common
from neutron.conf.agent.metadata import config as options
from neutron.privileged import default
from oslo_config import cfg

PORT = 8080
SOCKET = "/run/metadata.sock"
seen: list[str] = []


class Handler(server_socket.MetadataProxyHandler):
    _conf = cfg.CONF

    def get_port(self, remote_address: str, network_id: str, **_: object) -> tuple[None, None]:
        """Stands for the look-up in OVN's database, and finds no port."""
        seen.append(f"{remote_address} in {network_id}")
        return None, None


def ask(request: str) -> str:
    seen.clear()
    with socket.create_connection(("127.0.0.1", PORT)) as client:
        client.sendall(request.encode())
        response = http.client.HTTPResponse(client)
        response.begin()
    return seen[0] if seen else f"HTTP {response.status}"


def main() -> None:
    config.register_common_config_options()
    common.register_root_helper(cfg.CONF)
    options.register_meta_conf_opts(options.SHARED_OPTS)
    options.register_meta_conf_opts(options.METADATA_RATE_LIMITING_OPTS, group=options.RATE_LIMITING_GROUP)
    cfg.CONF.set_override("metadata_proxy_socket", SOCKET)
    cfg.CONF.set_override("root_helper", "env", "AGENT")
    default.set_client_mode(False)
    Path(SOCKET).unlink(missing_ok=True)
    server = socketserver.UnixStreamServer(SOCKET, Handler)
    threading.Thread(target=server.serve_forever, daemon=True).start()
    monitor = mock.Mock(external_process.ProcessMonitor)
    driver.MetadataDriver.spawn_monitored_metadata_proxy(monitor, None, PORT, cfg.CONF, "127.0.0.1", "own-network")
    print(json.dumps([ask(each) for each in json.load(sys.stdin)]))


main()
