#!/usr/bin/python3
"""Offer libvirt's statistics of this host's servers to Prometheus. Usage: exporter.py ADDRESS PORT"""

import sys
import xml.etree.ElementTree as ET
from collections.abc import Iterator
from http import HTTPStatus
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from typing import Any, NamedTuple

import libvirt

PREFIX = "openstack_ha_server_"
GROUPS = (
    libvirt.VIR_DOMAIN_STATS_BALLOON | libvirt.VIR_DOMAIN_STATS_BLOCK | libvirt.VIR_DOMAIN_STATS_INTERFACE | libvirt.VIR_DOMAIN_STATS_VCPU
)
# libvirt would wait 30 s for a server that is migrating to this host, and the scrape would fail for all.
FLAGS = libvirt.VIR_CONNECT_GET_ALL_DOMAINS_STATS_ACTIVE | libvirt.VIR_CONNECT_GET_ALL_DOMAINS_STATS_NOWAIT
# Not the time of the whole process, which includes the work of a migration.
OF_PROCESSORS = {"cpu_seconds_total": "time", "stolen_seconds_total": "delay"}
OF_MEMORY = {"memory_bytes": "balloon.maximum", "memory_resident_bytes": "balloon.rss"}
OF_DEVICES = {
    "block": {
        "disk_read_bytes_total": "rd.bytes",
        "disk_reads_total": "rd.reqs",
        "disk_writes_total": "wr.reqs",
        "disk_written_bytes_total": "wr.bytes",
    },
    "net": {"network_received_bytes_total": "rx.bytes", "network_sent_bytes_total": "tx.bytes"},
}
ESCAPES = str.maketrans({"\\": r"\\", '"': r"\"", "\n": r"\n"})

type Labels = dict[str, str]
type Stats = dict[str, Any]


class Sample(NamedTuple):
    metric: str
    labels: Labels
    value: float


def labels_of(domain: Any) -> Labels | None:
    """None if it is no server of Nova, or has just gone."""
    try:
        server = ET.fromstring(domain.XMLDesc()).find("metadata/{*}instance")
    except libvirt.libvirtError:
        return None
    if server is None:
        return None
    return {"server": domain.UUIDString(), "name": server.findtext("{*}name", ""), "project": server.findtext("{*}owner/{*}project", "")}


def samples_of(labels: Labels, stats: Stats) -> Iterator[Sample]:
    """What libvirt leaves out is absent here too: a 0 would look like a counter's reset."""
    if count := stats.get("vcpu.current"):
        yield Sample("vcpus", labels, count)
        for metric, field in OF_PROCESSORS.items():
            keys = [f"vcpu.{i}.{field}" for i in range(count)]
            if all(key in stats for key in keys):
                yield Sample(metric, labels, sum(stats[key] for key in keys) / 1e9)
    for metric, key in OF_MEMORY.items():
        if key in stats:
            yield Sample(metric, labels, 1024 * stats[key])
    if "balloon.available" in stats and "balloon.usable" in stats:
        yield Sample("memory_used_bytes", labels, 1024 * max(0, stats["balloon.available"] - stats["balloon.usable"]))
    for kind, fields in OF_DEVICES.items():
        for i in range(stats.get(f"{kind}.count", 0)):
            for metric, field in fields.items():
                if (key := f"{kind}.{i}.{field}") in stats:
                    yield Sample(metric, labels | {"device": stats[f"{kind}.{i}.name"]}, stats[key])


def scrape() -> list[Sample]:
    with libvirt.openReadOnly("qemu:///system") as connection:
        found = connection.getAllDomainStats(GROUPS, FLAGS)
        return [each for domain, stats in found if (labels := labels_of(domain)) for each in samples_of(labels, stats)]


def exposition(samples: list[Sample]) -> str:
    families: dict[str, list[str]] = {}
    for metric, labels, value in samples:
        head = f"# TYPE {PREFIX}{metric} {'counter' if metric.endswith('_total') else 'gauge'}\n"
        pairs = ",".join(f'{key}="{text.translate(ESCAPES)}"' for key, text in labels.items())
        families.setdefault(metric, [head]).append(f"{PREFIX}{metric}{{{pairs}}} {value}\n")
    return "".join(line for lines in families.values() for line in lines)


class Handler(BaseHTTPRequestHandler):
    timeout = 30

    def do_GET(self) -> None:
        status, text = HTTPStatus.OK, "See /metrics\n"
        if self.path == "/metrics":
            try:
                text = exposition(scrape())
            except libvirt.libvirtError as error:
                status, text = HTTPStatus.SERVICE_UNAVAILABLE, f"libvirt: {error}\n"
                sys.stderr.write(text)
        body = text.encode()
        self.send_response_only(status)
        self.send_header("Content-Type", "text/plain; version=0.0.4; charset=utf-8")
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)


def main(address: str, port: str) -> None:
    # Its errors are exceptions already.
    libvirt.registerErrorHandler(lambda *_: None, None)
    ThreadingHTTPServer((address, int(port)), Handler).serve_forever()


if __name__ == "__main__":
    main(*sys.argv[1:])
