"""Encrypt Heat's trusts and resource data with another key, which heat-manage does only for parameters.

Usage: heat_recrypt.py OLD_FILE NEW_FILE [--check]
"""

import base64
import sys
from pathlib import Path

import pymysql
from cryptography.fernet import Fernet, InvalidToken

COLUMNS = [("user_creds", "trust_id"), ("user_creds", "password"), ("resource_data", "value")]


def key_in(file: str) -> Fernet:
    """As heat.common.crypt makes it."""
    return Fernet(base64.b64encode((Path(file).read_bytes() * 2)[:32]))


def main() -> int:
    old, new = key_in(sys.argv[1]), key_in(sys.argv[2])
    cursor = pymysql.connect(unix_socket="/run/mysqld/mysqld.sock", user="root", database="heat", autocommit=True).cursor()
    cursor.execute("SET SESSION wsrep_sync_wait = 1")
    for table, column in COLUMNS:
        cursor.execute(f"SELECT id, {column} FROM {table} WHERE decrypt_method = 'cryptography_decrypt_v1' AND {column} IS NOT NULL")
        for row, value in cursor.fetchall():
            try:
                text = old.decrypt(value)
            except InvalidToken:
                # It has the new key already.
                continue
            if "--check" in sys.argv:
                return 1
            cursor.execute(f"UPDATE {table} SET {column} = %s WHERE id = %s AND {column} = %s", (new.encrypt(text).decode(), row, value))
    return 0


if __name__ == "__main__":
    sys.exit(main())
