#!/usr/bin/python3
"""Answer HTTP 200 while the local Galera node can take writes, 503 while it can't, with the reason in the body.

Usage: galera-check.py ADDRESS PORT SECONDS VIP

HAProxy asks this on every controller, from every controller, several times a second: one connection to the server is
kept open, and an answer is used again for REUSE seconds. It logs in over the socket as the account it runs as (mysql).

HAProxy gets 200 only from the elected writer, and 409 from the other healthy nodes. Another member that asks for /disk gets 200 only
while this one's disk answers too.
"""

import os
import socketserver
import sys
import threading
import time
from concurrent import futures

import pymysql
from galera_disk import Disk
from galera_writer import PROXY, Election, members

TIME_FACTOR = int(os.environ.get("TIME_FACTOR", "1"))
# A failover waits for it, so it stays below the time that Galera needs to notice one.
REUSE = min(2.0, 0.2 * TIME_FACTOR)
# Seconds after which a server that does not answer counts as down. HAProxy then cuts all sessions, so a busy disk must not look like
# that.
TIMEOUT = float(sys.argv[3])
QUERY = "SHOW STATUS WHERE variable_name IN ('wsrep_local_state', 'wsrep_ready', 'wsrep_local_state_comment')"


def connect() -> pymysql.Connection:
    return pymysql.connect(
        unix_socket="/run/mysqld/mysqld.sock",
        user="mysql",
        autocommit=True,
        connect_timeout=TIMEOUT,
        read_timeout=TIMEOUT,
        write_timeout=TIMEOUT,
    )


class Node:
    """The local server, asked by one thread at a time."""

    def __init__(self):
        self.lock = threading.Lock()
        self.connection = None
        self.answer = (False, "not asked yet")
        self.asked = 0.0

    def healthy(self):
        with self.lock:
            if time.monotonic() - self.asked > REUSE:
                self.answer = self.ask()
                self.asked = time.monotonic()
            return self.answer

    def ask(self):
        try:
            if self.connection is None:
                self.connection = connect()
            with self.connection.cursor() as cursor:
                cursor.execute(QUERY)
                status = dict(cursor.fetchall())
        except (pymysql.Error, OSError) as error:
            self.connection = None
            return False, f"no answer from the server: {error}"
        # 4 is Synced, 2 is Donor: mariabackup does not block a donor, and with two nodes left it is the only one.
        good = status.get("wsrep_local_state") in ("2", "4") and status.get("wsrep_ready") == "ON"
        return good, status.get("wsrep_local_state_comment", "Galera is off")


class Voter:
    """Has its own connection: a claim can wait for the cluster, and health checks must not."""

    def __init__(self) -> None:
        self.connection: pymysql.Connection | None = None
        self.election = Election(self.query, int(sys.argv[2]), TIMEOUT, sys.argv[4])
        self.problem = ""

    def query(self, statement: str, *arguments: object) -> list[tuple]:
        self.connection = self.connection or connect()
        with self.connection.cursor() as cursor:
            cursor.execute(statement, arguments)
            return list(cursor.fetchall())

    def vote(self) -> None:
        if not NODE.healthy()[0]:
            self.election.pause()
            return
        try:
            self.election.take_part()
            self.problem = ""
        except (pymysql.Error, OSError) as error:
            self.election.pause()
            self.connection = None
            if str(error) != self.problem:
                print(f"election: {error}", flush=True)
            self.problem = str(error)


def others_can_go_on() -> bool:
    """If the disks of most members hang, as on shared storage, it is better to wait for them."""
    others = [address for address in members().values() if address != sys.argv[1]]
    working = sum(bool(VOTER.election.serves(address, "/disk")) for address in others)
    # Two members have the witness's arbitrator beside them.
    return 2 * working > len(others) + 1 or working == len(others) == 1


NODE = Node()
VOTER = Voter()
# Linux gives a SCSI or NVMe command 30 s.
DISK = Disk(30 * TIME_FACTOR, others_can_go_on)


class Handler(socketserver.StreamRequestHandler):
    timeout = 5

    def handle(self):
        # HAProxy sends one small request a connection.
        is_for_disk = self.rfile.readline(4096).startswith(b"GET /disk ")
        is_proxy = False
        while line := self.rfile.readline(4096).strip():
            is_proxy |= line.lower() == f"user-agent: {PROXY}".encode()
        good, reason = (False, "its disk doesn't answer") if is_for_disk and DISK.is_slow else NODE.healthy()
        body = (reason + "\n").encode()
        status = "200 OK" if good else "503 Service Unavailable"
        if good and is_proxy and not is_for_disk and not VOTER.election.is_won:
            status = "409 Not The Writer"
        self.wfile.write(
            f"HTTP/1.1 {status}\r\nContent-Length: {len(body)}\r\nConnection: close\r\n\r\n".encode() + body
        )


class Server(socketserver.ThreadingTCPServer):
    allow_reuse_address = True
    request_queue_size = 64
    # Its threads are used again.
    pool = futures.ThreadPoolExecutor(256)

    def process_request(self, request: object, client_address: object) -> None:
        self.pool.submit(self.process_request_thread, request, client_address)

    def handle_error(self, request, client_address):
        # A client that left early is not worth a word.
        pass


if __name__ == "__main__":
    with Server((sys.argv[1], int(sys.argv[2])), Handler) as server:
        # First, so that a writer whose daemon restarts never denies it.
        VOTER.vote()
        threading.Thread(target=server.serve_forever, daemon=True).start()
        threading.Thread(target=DISK.watch, daemon=True).start()
        while True:
            time.sleep(REUSE)
            VOTER.vote()
