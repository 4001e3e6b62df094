"""When a backup is due or overdue, and what `status` says. Pure."""

from collections.abc import Iterator
from datetime import datetime, time, timedelta
from typing import Any

type Json = dict[str, Any]

# Chosen: a long run has ended by then, and a failure has had its retries.
OVERDUE_SECONDS = 12 * 3600
RETRY_SECONDS = 3600
CHECK_SECONDS = 20 * 3600
# An alert has room for no more names.
MOST_LINES = 50


def moments(at: list[str], around: float) -> list[float]:
    """Those of the day before, the same day and the next, in the host's time zone."""
    day = datetime.fromtimestamp(around).date()
    return [datetime.combine(day + timedelta(days), time.fromisoformat(each)).timestamp() for days in (-1, 0, 1) for each in at]


def last_moment(at: list[str], now: float) -> float:
    return max(each for each in moments(at, now) if each <= now)


def next_moment(at: list[str], after: float) -> float:
    return min(each for each in moments(at, after) if each > after)


def is_due(policy: Json, item: Json, now: float) -> bool:
    """A new server waits for the next run."""
    return bool(item["policy"] and not item["unprotected"]) and (item["good"] or item["created"]) < last_moment(policy["at"], now)


def has_work(config: Json, notes: Json, now: float) -> bool:
    """Without a look at the APIs."""
    if now - notes.get("tried", 0) < RETRY_SECONDS and notes.get("error"):
        return False
    ran = notes.get("ran", {})
    is_new = any(ran.get(name, 0) < last_moment(policy["at"], now) for name, policy in config["policies"].items())
    has_failed = any(each["error"] for each in notes.get("items", {}).values())
    return is_new or bool(notes.get("error")) or (has_failed and now - notes["tried"] >= RETRY_SECONDS)


def is_overdue(config: Json, notes: Json, item: Json, now: float) -> bool:
    policy = config["policies"].get(item["policy"])
    since = item["good"] or max(item["created"], notes["since"])
    return bool(policy) and not item["unprotected"] and now > next_moment(policy["at"], since) + OVERDUE_SECONDS


def ago(then: float | None, now: float) -> str:
    minutes = int((now - (then or 0)) / 60)
    return "never" if not then else f"{minutes} min ago" if minutes < 120 else f"{minutes // 60} h ago"


def notices(config: Json, notes: Json, now: float) -> Iterator[tuple[str, str, str]]:
    """Kind, topic and text, as in scripts/lib/notices.sh."""
    items = [each for each in notes.get("items", {}).values() if each["policy"]]
    name = "the {kind} {name} of {project}".format_map
    overdue = [each for each in items if is_overdue(config, notes, each, now)]
    problems = {
        "server-backup": [
            f"the backup of {name(each)} is overdue (last: {ago(each['good'], now)}): {each['error'] or notes.get('error') or 'no job ran'}"
            ". Fix: correct that, and run ./cloud server-backup now"
            for each in overdue
        ],
        "unprotected": [
            f"{name(each)} gets no backup: {each['unprotected']}. Fix: move it to Ceph, or set its property backup_policy to none"
            for each in items
            if each["unprotected"]
        ],
    }
    if notes.get("error"):
        problems["server-backup"].insert(0, f"the backup of servers has failed: {notes['error']}. Fix: ./cloud server-backup now")
    check = notes.get("check", {})
    if check.get("error"):
        problems["server-backup"].insert(0, f"the check of a server's backup has failed: {check['error']}. Fix: see docs/server-backups.md")
    if notes.get("untidy"):
        problems["server-backup"].append(f"old backups or snapshots weren't removed: {notes['untidy']}. Fix: ./cloud server-backup check")
    if notes and now - (notes.get("tried") or notes["since"]) > 24 * 3600 + OVERDUE_SECONDS:
        problems["server-backup"].insert(
            0, f"the last backup of servers began {ago(notes.get('tried'), now)}. Fix: ./cloud server-backup now"
        )
    for topic, lines in problems.items():
        more = [f"and {len(lines) - MOST_LINES} more. Fix: see ./cloud server-backup status"] if len(lines) > MOST_LINES else []
        yield from (("attention", topic, line) for line in lines[:MOST_LINES] + more)
    good = sum(1 for each in items if each["good"] and each not in overdue)
    yield "metric", "server_backups_overdue", str(len(overdue))
    yield "info", "-", f"Servers and volumes with a backup: {good} of {len(items)}. Restored and compared: {ago(check.get('good'), now)}."
