"""Client for PostgreSQL under Patroni. A register is a row.

A read also writes, so that it waits for the standby as a write does: a deposed primary cannot complete it.
"""

import json
import os
import select
import sys
import time
from typing import Any

import psycopg2
from psycopg2.extensions import POLL_OK, POLL_READ, set_wait_callback

WRITE = "INSERT INTO registers VALUES (%s, %s) ON CONFLICT (key) DO UPDATE SET value = excluded.value"
READ = "INSERT INTO registers VALUES (%s, NULL) ON CONFLICT (key) DO UPDATE SET key = excluded.key RETURNING value"
TIMEOUT = 0.8 * float(os.environ.get("TIMEOUT", "5"))  # leaves time to report a time-out to Assay


def wait(connection: Any) -> None:
    """Waits for the server with a time-out, which libpq does not have for queries."""
    while (state := connection.poll()) != POLL_OK:
        readers, writers = ([connection], []) if state == POLL_READ else ([], [connection])
        if not any(select.select(readers, writers, [], TIMEOUT)):
            raise TimeoutError("timed out")


def connect(host: str, port: str, **options: str) -> Any:
    connection = psycopg2.connect(user="postgres", dbname="postgres", host=host, port=port, **options)
    connection.autocommit = True
    return connection


def execute(connection: Any, statement: str, *parameters: Any) -> Any:
    """Runs a statement as its own transaction, and returns the first value of the result."""
    cursor = connection.cursor()
    cursor.execute(statement, parameters)
    if connection.notices:  # A cancelled wait for the standby is reported as a success with a warning.
        raise psycopg2.OperationalError(connection.notices[0].strip())
    return cursor.fetchone()[0] if cursor.description else None


def perform(connection: Any, operation: dict[str, Any]) -> dict[str, Any]:
    try:
        if operation["f"] == "write":
            execute(connection, WRITE, operation["key"], operation["value"])
            return {"type": "ok"}
        if operation["f"] == "read":
            return {"type": "ok", "value": execute(connection, READ, operation["key"])}
        if operation["f"] == "primary":
            return {"type": "ok", "value": execute(connection, "SELECT NOT pg_is_in_recovery()")}
    except psycopg2.errors.ReadOnlySqlTransaction as error:
        return {"type": "fail", "error": str(error).strip()}
    return {"type": "unsupported"}


def serve() -> None:
    """Performs the operations on standard input, and reconnects after a connection error."""
    connection = None
    for line in sys.stdin:
        operation = json.loads(line)
        sent = False
        try:
            connection = connection or connect(os.environ["HOST"], os.environ["PORT"])
            sent = True
            outcome = perform(connection, operation)
        except (OSError, psycopg2.Error) as error:
            outcome = {"type": "info" if sent and operation["f"] == "write" else "fail", "error": str(error).strip()}
            if connection:
                connection.close()
            connection = None
            time.sleep(0.1)
        print(json.dumps(outcome), flush=True)


for name in [name for name in os.environ if name.startswith("PG")]:
    del os.environ[name]  # libpq would take the server's address and settings from it.
if sys.argv[1:] == ["setup"]:
    hosts, ports = zip(*(node.split(":") for node in os.environ["NODES"].split()))
    primary = connect(",".join(hosts), ",".join(ports), target_session_attrs="read-write")
    primary.cursor().execute("CREATE TABLE IF NOT EXISTS registers (key text PRIMARY KEY, value bigint)")
    sys.exit()
set_wait_callback(wait)
serve()
