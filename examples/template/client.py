"""The client: reads one operation per line, translates it into the server's protocol, and prints the outcome."""

import json
import os
import socket
import sys
import time
import uuid
from typing import Any, TextIO

ADDRESS = (os.environ["HOST"], int(os.environ["PORT"]))
LOCK_OWNER = str(uuid.uuid4())


def steps_of(operation: dict[str, Any]) -> Any:
    if operation["f"] == "txn":
        return operation["value"]
    value = LOCK_OWNER if operation["f"] in ("acquire", "release") else operation.get("value")
    return [[operation["f"], operation["key"], value]]


def perform(server: TextIO, operation: dict[str, Any]) -> dict[str, Any]:
    steps = steps_of(operation)
    print(json.dumps(steps), file=server, flush=True)
    line = server.readline()
    if not line.endswith("\n"):
        raise ConnectionError("the server has closed the connection")
    response = json.loads(line)
    if "refused" in response:  # Respond with fail only if the operation certainly had no effect.
        return {"type": "fail", "error": response["refused"]}
    if "unknown" in response:
        return {"type": "info", "error": response["unknown"]}
    if operation["f"] == "txn":
        return {"type": "ok", "value": [[f, key, result] for (f, key, _), result in zip(steps, response["results"])]}
    return {"type": "ok", "value": response["results"][0]}


server = None
for text in sys.stdin:
    operation = json.loads(text)
    try:
        server = server or socket.create_connection(ADDRESS).makefile("rw")
    except OSError as error:  # Nothing was sent, so the operation certainly failed.
        time.sleep(0.1)
        answer = {"type": "fail", "error": str(error)}
    else:
        try:
            answer = perform(server, operation)
        except OSError as error:  # The request may have arrived, so it must not be repeated.
            server = None
            answer = {"type": "info", "error": str(error)}
    print(json.dumps(answer), flush=True)
