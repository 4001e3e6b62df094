#!/usr/bin/python3
"""The audit trail, on a controller. Usage: audit.py FILE COMMAND

collect   copy the APIs' lines from this host's journal to the database, and remove old ones. The unit runs this
find      print the newest lines that fit the JSON on standard input, as JSON
"""

import json
import pwd
import select
import subprocess
import sys
import time
from collections.abc import Iterator
from datetime import UTC, datetime
from pathlib import Path
from typing import Any

import pymysql

type Json = dict[str, Any]

CURSOR = Path("/var/lib/openstack-ha-audit/cursor")
# As in scripts/lib/patches/api_audit.py. The service is the account that has written the line.
FIELDS = (
    *("time", "id", "service", "action", "resource", "name", "status", "user", "domain", "user_id", "credential"),
    *("project", "project_id", "address", "method", "path", "request"),
)
# Debian gives Nova, Cinder and Glance fixed ids of the second range.
SERVICE_ACCOUNTS = range(1, 1000), range(60000, 65000)
# With its indexes. Estimated.
ROW_BYTES = 1024
# Galera copies a transaction in one piece.
AT_ONCE = 1000
PURGE_SECONDS = 600


def connect() -> Any:
    place = {"unix_socket": "/run/mysqld/mysqld.sock", "user": "root", "database": "openstack_ha"}
    return pymysql.connect(**place, charset="utf8mb4", autocommit=True, read_timeout=600, cursorclass=pymysql.cursors.DictCursor).cursor()


def row_of(config: Json, entry: Json) -> list[Any] | None:
    """Any account can write to the journal, but can't choose its _UID. Only the services' own count."""
    try:
        if not any(int(entry["_UID"]) in each for each in SERVICE_ACCOUNTS):
            return None
        record = json.loads(entry["MESSAGE"]) | {"service": pwd.getpwuid(int(entry["_UID"])).pw_name}
        record["time"] = datetime.fromisoformat(record["time"]).astimezone(UTC).replace(tzinfo=None)
        if record["address"] in config["dashboards"]:
            record["address"] = record["claimed_address"] or record["address"]
        # JSON can have halves of characters.
        return [str(record[key]).encode(errors="replace").decode() if record[key] is not None else None for key in FIELDS]
    except (KeyError, TypeError, ValueError) as error:
        print(f"the journal's line {entry['__CURSOR']} is no record: {error!r}", flush=True)
        return None


def batches() -> Iterator[list[Json]]:
    """What the journal has got since the last batch, and now and then an empty one."""
    # A power cut can leave the file empty.
    start = [f"--after-cursor={CURSOR.read_text(encoding='ascii')}"] if CURSOR.exists() and CURSOR.stat().st_size else []
    command = [
        "journalctl",
        "--follow",
        "--no-tail",
        "--all",
        "--output=json",
        "--output-fields=MESSAGE,_UID",
        "--identifier=openstack-audit",
    ]
    with subprocess.Popen([*command, *start], stdout=subprocess.PIPE, bufsize=0) as journal:
        assert journal.stdout
        rest = b""
        try:
            while True:
                if select.select([journal.stdout], [], [], PURGE_SECONDS)[0]:
                    rest += journal.stdout.read(1 << 20) or sys.exit("journalctl has ended")
                *lines, rest = rest.split(b"\n")
                yield [json.loads(line) for line in lines]
        finally:
            journal.kill()


def purge(sql: Any, config: Json) -> None:
    """Over its size, the oldest lines of the busiest project go. So no flood of requests pushes out those of another."""
    old = f"DELETE FROM audit WHERE time < UTC_TIMESTAMP() - INTERVAL %s DAY ORDER BY time, id LIMIT {AT_ONCE}"
    while sql.execute(old, [config["keep_days"]]):
        pass
    sql.execute("SELECT project_id, COUNT(*) AS count FROM audit GROUP BY project_id")
    counts = {row["project_id"]: row["count"] for row in sql.fetchall()}
    while (surplus := sum(counts.values()) - (config["keep_mib"] << 20) // ROW_BYTES) > 0:
        busiest, count = max(counts, key=counts.__getitem__), min(surplus, AT_ONCE)
        sql.execute(f"DELETE FROM audit WHERE project_id <=> %s ORDER BY time, id LIMIT {count}", [busiest])
        counts[busiest] = max(0, counts[busiest] - count)


def has_vip(config: Json) -> bool:
    return bool(subprocess.run(["ip", "-oneline", "address", "show", "to", config["vip"]], capture_output=True, check=True).stdout)


def collect(config: Json) -> None:
    insert = f"INSERT IGNORE INTO audit ({', '.join(f'`{key}`' for key in FIELDS)}) VALUES ({', '.join(['%s'] * len(FIELDS))})"
    purged = -float(PURGE_SECONDS)
    for entries in batches():
        rows = [row for entry in entries if (row := row_of(config, entry))]
        is_due = time.monotonic() - purged >= PURGE_SECONDS
        # The journal keeps them while the database is down.
        while rows or is_due:
            try:
                sql = connect()
                with sql.connection:
                    sql.executemany(insert, rows)
                    if is_due and has_vip(config):
                        purge(sql, config)
                break
            except pymysql.Error as error:
                print(f"the trail waits for the database: {error}", flush=True)
                time.sleep(10)
        purged = time.monotonic() if is_due else purged
        if entries:
            CURSOR.with_suffix(".new").write_text(entries[-1]["__CURSOR"], encoding="ascii")
            CURSOR.with_suffix(".new").replace(CURSOR)
        # A busy API's lines then share a transaction.
        time.sleep(0.2)


def find(wish: Json) -> list[Json]:
    """A deletion has no name, so it gets the last one that the trail knows of that resource."""
    tests = {
        "from": "time >= %(from)s",
        "to": "time < %(to)s",
        "user": "(user = %(user)s OR user_id = %(user)s)",
        "project": "(project = %(project)s OR project_id = %(project)s)",
        # A rule's name has the id of its security group, and a path those of a thing's parents.
        "resource": """(resource = %(resource)s OR LOCATE(%(id)s, path)
            OR resource IN (SELECT resource FROM audit WHERE name = %(resource)s OR LOCATE(%(id)s, name)))""",
    }
    wish["id"] = wish["resource"] if len(wish.get("resource", "")) >= 32 else None
    where = " AND ".join(["TRUE", *(test for key, test in tests.items() if wish.get(key) is not None)])
    known = "SELECT name FROM audit other WHERE other.resource = found.resource AND name IS NOT NULL ORDER BY time DESC LIMIT 1"
    sql = connect()
    sql.execute("SET wsrep_sync_wait = 1")
    newest = f"SELECT * FROM audit WHERE {where} ORDER BY time DESC, id DESC LIMIT %(limit)s"
    sql.execute(f"SELECT found.*, COALESCE(name, ({known})) AS known FROM ({newest}) found ORDER BY time, id", wish)
    return [{key: row[key] for key in FIELDS} | {"name": row["known"], "time": f"{row['time'].isoformat()}Z"} for row in sql.fetchall()]


def main(file: str, command: str) -> None:
    if command == "find":
        print(json.dumps(find(json.load(sys.stdin))))
    else:
        collect(json.loads(Path(file).read_text(encoding="utf-8")))


main(*sys.argv[1:])
