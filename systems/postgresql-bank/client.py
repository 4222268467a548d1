"""Client for a bank in PostgreSQL. Each key has its own accounts, which the first client to use it opens."""

import json
import os
import random
import sys
import time
from typing import Any

import psycopg2

ACCOUNTS, BALANCE = 5, 20  # Their product is the description's bank-total.
OPEN = "INSERT INTO accounts SELECT %s, generate_series(0, %s - 1), %s ON CONFLICT DO NOTHING"
READ = "SELECT id, balance FROM accounts WHERE key = %s"
WRITE = "UPDATE accounts SET balance = %s WHERE key = %s AND id = %s"
# serialization_failure and deadlock_detected. Their class also has "completion unknown".
ROLLED_BACK = ("40001", "40P01")


def choose(question: dict[str, Any]) -> dict[str, Any]:
    dice = random.Random(question["seed"])
    if question.get("final") or question.get("read") or dice.random() < 0.3:
        return {"f": "read"}
    source, target = dice.sample(range(ACCOUNTS), 2)
    return {"f": "transfer", "value": {"from": source, "to": target, "amount": dice.randint(1, 5)}}


def connect() -> Any:
    connection = psycopg2.connect(user="postgres", password=os.environ["ASSAY_SECRET"], dbname="postgres",
                                  host=os.environ["HOST"], port=os.environ["PORT"])
    connection.autocommit = True
    return connection


def execute(cursor: Any, call: dict[str, Any]) -> dict[str, Any]:
    """Returns the response that applies if the transaction commits."""
    cursor.execute(READ, [call["key"]])
    balances = dict(cursor.fetchall())
    if call["f"] == "read":
        return {"type": "ok", "value": balances}
    transfer = call["value"]
    if balances.get(transfer["from"], 0) < transfer["amount"]:
        return {"type": "fail", "error": "insufficient"}
    # In the order of the accounts, so that two transfers cannot deadlock.
    for account, change in sorted([(transfer["from"], -transfer["amount"]), (transfer["to"], transfer["amount"])]):
        cursor.execute(WRITE, [balances.get(account, 0) + change, call["key"], account])
    return {"type": "ok"}


class Client:
    def __init__(self) -> None:
        self.connection: Any = None
        self.opened: set[str] = set()

    def transact(self, call: dict[str, Any]) -> dict[str, Any]:
        """A transfer can take effect only once COMMIT is sent."""
        is_committing = False
        try:
            self.connection = self.connection or connect()
            cursor = self.connection.cursor()
            if call["key"] not in self.opened:
                cursor.execute(OPEN, [call["key"], ACCOUNTS, BALANCE])
                self.opened.add(call["key"])
            cursor.execute("BEGIN ISOLATION LEVEL " + (os.environ.get("ISOLATION") or "serializable"))
            response = execute(cursor, call)
            is_committing = True
            cursor.execute("COMMIT")
            return response
        except psycopg2.Error as error:
            is_rolled_back = error.pgcode in ROLLED_BACK
            if is_rolled_back and self.roll_back():
                return {"type": "fail", "error": "aborted"}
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
    if sys.argv[1:] == ["setup"]:
        connect().cursor().execute("CREATE TABLE IF NOT EXISTS accounts (key text, id int, balance int, PRIMARY KEY (key, id))")
        return
    client = Client()
    for line in sys.stdin:
        request = json.loads(line)
        print(json.dumps(choose(request) if request["f"] == "next" else client.transact(request)), flush=True)


main()
