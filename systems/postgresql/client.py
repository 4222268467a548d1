"""Client for transactions in PostgreSQL. A list is a row with an array, and a register one with an array of one element."""

import json
import os
import sys
import time
from typing import Any

import psycopg2

READ = "SELECT elements FROM lists WHERE key = %s"
INSERT = "INSERT INTO lists VALUES (%s, ARRAY[%s]) ON CONFLICT (key) DO UPDATE SET elements = "
WRITES = {"append": INSERT + "lists.elements || excluded.elements", "w": INSERT + "excluded.elements"}
# By the end of the level's name. PostgreSQL has nothing weaker than read committed.
ISOLATIONS = {"committed": "read committed", "snapshot-isolation": "repeatable read", "serializable": "serializable"}
# serialization_failure and deadlock_detected. Their class also has "completion unknown".
ROLLED_BACK = ("40001", "40P01")


def choose_isolation() -> str:
    return os.environ.get("ISOLATION") or next(name for level, name in ISOLATIONS.items() if os.environ["LEVEL"].endswith(level))


def connect() -> Any:
    connection = psycopg2.connect(user="postgres", password=os.environ["ASSAY_SECRET"], dbname="postgres",
                                  host=os.environ["HOST"], port=os.environ["PORT"])
    connection.autocommit = True
    return connection


def execute(cursor: Any, steps: list[list[Any]]) -> None:
    """Executes the steps, and stores the result of each read in its step."""
    for step in steps:
        if step[0] in WRITES:
            cursor.execute(WRITES[step[0]], step[1:])
        else:
            cursor.execute(READ, step[1:2])
            step[2] = (cursor.fetchone() or [[]])[0]
            if os.environ["ASSAY_WORKLOAD"] == "rw-register":
                step[2] = step[2][0] if step[2] else None


class Client:
    def __init__(self, isolation: str) -> None:
        self.begin = f"BEGIN ISOLATION LEVEL {isolation}"
        self.connection: Any = None

    def transact(self, steps: list[list[Any]]) -> dict[str, Any]:
        """A transaction can take effect only once COMMIT is sent."""
        is_committing = False
        try:
            self.connection = self.connection or connect()
            cursor = self.connection.cursor()
            cursor.execute(self.begin)
            execute(cursor, steps)
            is_committing = True
            cursor.execute("COMMIT")
            return {"type": "ok", "value": steps}
        except psycopg2.Error as error:
            is_rolled_back = error.pgcode in ROLLED_BACK
            if not (is_rolled_back and self.roll_back()):
                self.disconnect()
            return {"type": "info" if is_committing and not is_rolled_back else "fail", "error": str(error).partition("\n")[0]}

    def roll_back(self) -> bool:
        try:
            self.connection.cursor().execute("ROLLBACK")
        except psycopg2.Error:
            return False
        return True

    def disconnect(self) -> None:
        if self.connection:
            self.connection.close()
        self.connection = None
        time.sleep(0.1)


def main() -> None:
    for name in [name for name in os.environ if name.startswith("PG")]:
        del os.environ[name]  # libpq would take the server's address and settings from it.
    client = Client(choose_isolation())
    if sys.argv[1:] == ["setup"]:
        connect().cursor().execute("CREATE TABLE IF NOT EXISTS lists (key text PRIMARY KEY, elements bigint[])")
        return
    for line in sys.stdin:
        print(json.dumps(client.transact(json.loads(line)["value"])), flush=True)


main()
