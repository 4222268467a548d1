"""The client: fill in connect() and perform(). docs/reference/client-protocol.md lists the functions of each model."""

import json
import os
import socket
import sys
import time
from typing import Any

HOST, PORT = os.environ["HOST"], int(os.environ["PORT"])


def connect() -> Any:
    """Returns a connection to this one node. If you use a library, turn off its retries and its failover."""
    return socket.create_connection((HOST, PORT))


def perform(connection: Any, function: str, key: str, value: Any) -> dict[str, Any]:
    """Sends one operation, and returns its outcome:

    {"type": "ok"}                    after a write
    {"type": "ok", "value": 17}       after a read, with None for an absent key
    {"type": "fail", "error": "why"}  only if the operation certainly had no effect

    An exception leaves the outcome unknown.
    """
    sys.exit(f"client.py cannot {function} yet: fill in perform()")


server = None
for line in sys.stdin:
    operation = json.loads(line)
    try:
        server = server or connect()
    except Exception as error:  # Nothing was sent, so the operation certainly failed.
        time.sleep(0.1)
        answer = {"type": "fail", "error": str(error)}
    else:
        try:
            answer = perform(server, operation["f"], operation.get("key"), operation.get("value"))
        except Exception as error:  # The request may have arrived, so it must not be repeated.
            server = None
            answer = {"type": "info", "error": str(error)}
    print(json.dumps(answer), flush=True)
