"""Let a migration of a schema go on after an interruption.

MariaDB can't roll back a change of a table. If a controller dies before the migration has recorded its version, the next run repeats
those changes, and would fail for ever. So a statement whose change is already there counts as done.
"""

import re
import sys
from collections.abc import Callable
from typing import Any

from after_import import after_import

CHANGES_SCHEMA = re.compile(r"\s*(ALTER|CREATE|DROP)\s", re.IGNORECASE)
# It exists: a table, a column, an index, a primary key, a constraint. It is gone: a table, anything else.
IS_DONE = (1050, 1060, 1061, 1068, 1826, 1051, 1091)
# "Can't create table" is also MariaDB's answer to a foreign key that exists.
FOREIGN_KEY_EXISTS = re.compile(r"\(1005, .*errno: 121 ")


def resumable(execute: Callable[..., int]) -> Callable[..., int]:
    def call(cursor: Any, query: Any, args: Any = None) -> int:
        try:
            return execute(cursor, query, args)
        except cursor.connection.DatabaseError as error:
            if not (CHANGES_SCHEMA.match(str(query)) and (error.args[0] in IS_DONE or FOREIGN_KEY_EXISTS.match(str(error)))):
                raise
            print(f"done before: {' '.join(query.split())}: {error}", file=sys.stderr)
            return execute(cursor, "DO 0")

    return call


@after_import("pymysql.cursors")
def skip_what_is_done(cursors: Any) -> None:
    cursors.Cursor.execute = resumable(cursors.Cursor.execute)
