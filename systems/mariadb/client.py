"""Client for transactions in MariaDB. A key is a row whose text is a register's value, or a list's elements with commas."""

import json
import os
import sys
import time
from contextlib import suppress
from typing import Any

import pymysql

INSERT = "INSERT INTO assay.items VALUES (%s, %s) ON DUPLICATE KEY UPDATE v = "
WRITES = {"w": INSERT + "VALUES(v)", "append": INSERT + "CONCAT(v, ',', VALUES(v))"}
# The row has changed since the snapshot; a deadlock
ROLLED_BACK = (1020, 1213)


def connect() -> Any:
    level = os.environ["LEVEL"].removeprefix("strict-").removeprefix("strong-").removeprefix("session-")
    isolation = os.environ.get("ISOLATION") or level.replace("snapshot-isolation", "repeatable-read").replace("-", " ")
    return pymysql.connect(host=os.environ["HOST"], port=int(os.environ["PORT"]), user="root", autocommit=True,
                           init_command=f"SET SESSION TRANSACTION ISOLATION LEVEL {isolation}").cursor()


def execute(cursor: Any, name: str, key: str, value: Any) -> list[Any]:
    """Returns the step with its result."""
    if name != "r":
        cursor.execute(WRITES[name], (key, value))
        return [name, key, value]
    cursor.execute("SELECT v FROM assay.items WHERE k = %s", (key,))
    row = cursor.fetchone()
    return [name, key, row and json.loads(row[0] if os.environ["ASSAY_WORKLOAD"] == "rw-register" else f"[{row[0]}]")]


def recover(cursor: Any) -> Any:
    """Returns the cursor outside any transaction, or None. BEGIN would commit a transaction that an error has left open."""
    if cursor:
        with suppress(pymysql.MySQLError):
            cursor.execute("ROLLBACK")
            return cursor
        with suppress(pymysql.MySQLError):
            cursor.connection.close()
    time.sleep(0.1)
    return None


def serve() -> None:
    cursor = None
    for line in sys.stdin:
        outcome = "fail"  # A transaction can take effect only once COMMIT is sent.
        try:
            cursor = cursor or connect()
            cursor.execute("BEGIN")
            steps = [execute(cursor, *step) for step in json.loads(line)["value"]]
            outcome = "info"
            cursor.execute("COMMIT")
            response = {"type": "ok", "value": steps}
        except pymysql.MySQLError as error:
            response = {"type": "fail" if error.args[0] in ROLLED_BACK else outcome, "error": str(error)}
            cursor = recover(cursor)
        print(json.dumps(response), flush=True)


def set_up() -> None:
    cursor = connect()
    cursor.execute("CREATE DATABASE IF NOT EXISTS assay")
    cursor.execute("CREATE TABLE IF NOT EXISTS assay.items (k VARBINARY(64) PRIMARY KEY, v MEDIUMTEXT)")


if sys.argv[1:] == ["setup"]:
    set_up()
else:
    serve()
