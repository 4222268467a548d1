"""Client for Redis. A register is a key.

A read is a script that also writes. Replicas refuse it, so only a node that considers itself the master responds.
"""

import json
import os
import socket
import sys
import time
from typing import Any

READ = "redis.call('set', 'assay', '1') return redis.call('get', KEYS[1])"
NOT_EXECUTED = ("READONLY", "LOADING", "MASTERDOWN", "MISCONF")
WRITES = {"write": "SET", "add": "INCRBY"}
TIMEOUT = 0.8 * float(os.environ.get("TIMEOUT", "5"))  # leaves time to report a time-out to Assay


class ServerError(Exception):
    """An error response."""


class Connection:
    def __init__(self, port: int = int(os.environ["PORT"]), host: str = os.environ["HOST"]) -> None:
        self.socket = socket.create_connection((host, port), TIMEOUT)
        self.input = self.socket.makefile("rb")

    def close(self) -> None:
        self.input.close()
        self.socket.close()

    def read(self, size: int) -> bytes:
        data = self.input.read(size)
        if len(data) < size:
            raise ConnectionError("the server has closed the connection")
        return data

    def read_line(self) -> str:
        line = self.input.readline()
        if not line.endswith(b"\n"):
            raise ConnectionError("the server has closed the connection")
        return line.decode(errors="replace").rstrip()

    def receive(self) -> Any:
        line = self.read_line()
        kind, rest = line[0], line[1:]
        if kind == "-":
            raise ServerError(rest)
        if kind == ":":
            return int(rest)
        if kind == "$":
            return None if rest == "-1" else self.read(int(rest) + 2)[:-2].decode()
        if kind == "*":
            return [self.receive() for _ in range(int(rest))]
        return rest

    def request(self, *words: str) -> Any:
        arguments = "".join(f"${len(word.encode())}\r\n{word}\r\n" for word in words)
        self.socket.sendall(f"*{len(words)}\r\n{arguments}".encode())
        return self.receive()


def perform(connection: Connection, operation: dict[str, Any]) -> dict[str, Any]:
    try:
        if operation["f"] in WRITES:
            connection.request(WRITES[operation["f"]], operation["key"], str(operation["value"]))
            return {"type": "ok"}
        if operation["f"] == "read":
            value = connection.request("EVAL", READ, "1", operation["key"])
            return {"type": "ok", "value": None if value is None else int(value)}
        if operation["f"] == "primary":
            return {"type": "ok", "value": connection.request("ROLE")[0] == "master"}
    except ServerError as error:
        unknown = operation["f"] in WRITES and not str(error).startswith(NOT_EXECUTED)
        return {"type": "info" if unknown else "fail", "error": str(error)}
    return {"type": "unsupported"}


def is_ready() -> bool:
    """Returns True once this node's sentinel knows all other sentinels and all replicas."""
    state = Connection(int(os.environ["PORT"]) + 1).request("SENTINEL", "MASTER", "assay")
    known = dict(zip(state[::2], state[1::2]))
    others = len(os.environ["NODES"].split()) - 1
    return int(known["num-slaves"]) == others and int(known["num-other-sentinels"]) == others


def serve() -> None:
    """Performs the operations on standard input, and reconnects after a connection error."""
    connection = None
    for line in sys.stdin:
        operation = json.loads(line)
        sent = False
        try:
            connection = connection or Connection()
            sent = True
            outcome = perform(connection, operation)
        except OSError as error:
            outcome = {"type": "info" if sent and operation["f"] in WRITES else "fail", "error": str(error)}
            if connection:
                connection.close()
            connection = None
            time.sleep(0.1)
        print(json.dumps(outcome), flush=True)


if __name__ == "__main__":
    if sys.argv[1:] == ["setup"]:
        sys.exit(0 if is_ready() else "the sentinels have not found all nodes yet")
    serve()
