#!/usr/bin/python3
"""Copies of servers at a second site, on a controller. Usage: second_site.py FILE COMMAND

    serve       answer the other site. With the internal VIP, also send it the copies that are due
    notices     print lines for `status`
    status      print each server's state, and why the other site doesn't answer, as JSON
    sweep       remove the job's snapshots from the disks of this site's servers

`./cloud failover` runs the others. Each gets JSON with the server's `id` on standard input:

    ask         have the other site stop it, and send a last copy
    claim       take it over, and print its record
    pin, unpin  keep its copy as it is for a test, and print its record
    clone       give the new `volume` the data of its `disk`
    adopt       note the new `server` that it has become
    resume      start it, if it has run here before

docs/decisions/0077 explains the design.
"""

import json
import os
import socket
import ssl
import sys
import threading
import time
from contextlib import suppress
from pathlib import Path
from typing import Any

import rados
import takeover
from apis import has_vip
from here import Site, say
from link import FORMAT, Link, connect, context
from receive import receive
from records import in_order, summary
from rounds import Rounds

type Json = dict[str, Any]

ROUND_SECONDS = 15
# Of one address at a time. Strangers reach the port too.
HANDSHAKES, HANDSHAKE_SECONDS = 16, 10
TROUBLE = "second-site-trouble"


def answer(site: Site, link: Link) -> None:
    try:
        request = link.hear()
        if request["format"] != FORMAT:
            raise OSError(f"expected format {FORMAT}, got {request['format']}. Fix: update both clouds to the same version")
        match request["verb"]:
            case "list":
                link.say({"servers": {id: summary(each) for id, each in site.records.all().items()}})
            case "copy":
                receive(site, link, request)
            case "hand-over":
                takeover.hand_over(site, request["id"])
                link.say({})
    except Exception as error:
        say(f"a request of the other site has failed: {error}")
        with suppress(OSError):
            link.say({"failed": str(error) or type(error).__name__})


def listen(site: Site, listener: socket.socket) -> None:
    tls = context(site.config, ssl.PROTOCOL_TLS_SERVER)
    shaking: list[str] = []

    def handle(plain: socket.socket, address: str) -> None:
        plain.settimeout(HANDSHAKE_SECONDS)
        try:
            connection = tls.wrap_socket(plain, server_side=True)
        except OSError:
            return
        finally:
            shaking.remove(address)
        with connection:
            answer(site, Link(connection))

    while True:
        plain, (address, _) = listener.accept()
        if shaking.count(address) < HANDSHAKES:
            shaking.append(address)
            threading.Thread(target=handle, args=(plain, address), daemon=True).start()
        else:
            plain.close()


def serve(site: Site) -> None:
    listener = socket.create_server((site.config["listen"], site.config["port"]))
    listening = threading.Thread(target=listen, args=(site, listener), daemon=True)
    listening.start()
    rounds, last = Rounds(site), None
    while listening.is_alive():
        # After a restore, Nova's records may be older than the servers.
        if has_vip(site.config) and not Path(site.config["closed"]).exists():
            try:
                rounds.run()
                trouble = ""
            except Exception as error:
                trouble = str(error) or type(error).__name__
            if trouble != last:
                say(trouble or "the other site answers")
            site.pools.own.write_full(TROUBLE, (last := trouble).encode())
        time.sleep(ROUND_SECONDS * min(1, site.config["time_factor"]))
    raise OSError("it no longer listens")


def noted(site: Site, name: str) -> str:
    with suppress(rados.ObjectNotFound):
        return str(site.pools.own.read(name).decode())
    return ""


def states(site: Site) -> list[Json]:
    def state(id: str, record: Json) -> Json:
        every: int = site.config["every"] if record["active"] else record.get("every") or site.config["every"]
        age = time.time() - max(record["time"] or 0, record["since"])
        # A first copy has a day.
        is_late = age > (2 * every + 180 * site.config["time_factor"] if record["time"] else 24 * 3600) and not record.get("dropped")
        shown = {key: record.get(key) for key in ("active", "error", "name", "project", "server", "time")}
        flags = {key: bool(record.get(key)) for key in ("dropped", "held", "leaving", "starting")}
        return {"id": id, "late": is_late, **shown, **flags}

    return [state(id, record) for id, record in in_order(site.records.all())]


def notices(site: Site) -> list[str]:
    trouble = noted(site, TROUBLE)

    def problem(each: Json) -> str | None:
        if each["held"]:
            return "stays off, because the other site may have taken over. Fix: if it hasn't, start the server"
        if each["starting"] or each["leaving"]:
            return "is in the middle of a failover. Fix: run ./cloud failover again at the site that is to run it"
        if each["late"] or (each["error"] and not each["time"] and not each["dropped"]):
            return f"has a late copy: {each['error'] or trouble or 'none has arrived'}. Fix: see ./cloud failover --list"
        return None

    found = [f"{each['name']} of {each['project']} {text}" for each in states(site) if (text := problem(each))]
    unused = [f"secondSite.servers[{i}] names no server. Fix: correct it" for i in noted(site, "second-site-unused").split()]
    return [*found[:10], *([f"and {len(found) - 10} more servers"] if found[10:] else []), *unused]


def for_failover(site: Site, command: str, wish: Json) -> None:
    id = wish["id"]
    match command:
        case "ask":
            with connect(site.config, "hand-over", id=id) as link:
                link.hear()
        case "claim":
            print(json.dumps(takeover.claim(site, id)))
        case "pin":
            print(json.dumps(site.records.change(id, takeover.pin)))
        case "unpin":
            site.records.change(id, lambda record: record | {"pinned": None} if record and not record.get("starting") else record)
        case "clone":
            takeover.clone(site, id, wish["disk"], wish["volume"], wish["isTest"])
        case "adopt":
            takeover.adopt(site, id, wish["server"])
        case "resume":
            print(json.dumps({"runs": takeover.resume(site, id)}))


def main(file: str, command: str) -> None:
    config = json.loads(Path(file).read_text(encoding="utf-8"))
    site = Site(config | {"secret": Path(config["secret_file"]).read_text(encoding="utf-8")})
    match command:
        case "serve":
            serve(site)
        case "notices":
            for line in notices(site):
                print("attention", "second-site", " ".join(line.split()), sep="\t")
        case "status":
            silence = None
            try:
                with connect(site.config, "list") as link:
                    link.hear()
            except OSError as error:
                silence = str(error)
            print(json.dumps({"servers": states(site), "silence": silence}))
        case "sweep":
            for record in site.records.all().values():
                for disk in record["disks"].values() if record["active"] else []:
                    site.keep_only(disk)
        case _:
            for_failover(site, command, json.load(sys.stdin))


if __name__ == "__main__":
    status = 0
    try:
        main(*sys.argv[1:])
    except OSError as error:
        print(error, file=sys.stderr)
        status = 2
    sys.stdout.flush()
    # Without waiting for Ceph's threads.
    os._exit(status)
