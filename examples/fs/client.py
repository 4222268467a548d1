"""Speaks for one client of a file system: reads an operation a line, asks the server, answers a line."""

import json
import os
import socket
import sys

CODES = {"ENOENT": "not-found", "ENOTDIR": "not-directory", "EISDIR": "is-directory", "EEXIST": "exists",
         "ENOTEMPTY": "not-empty", "EINVAL": "invalid"}
server = socket.create_connection((os.environ["HOST"], int(os.environ["PORT"]))).makefile("rw")


def ask(function: str, arguments: dict[str, object]) -> dict[str, object]:
    """The answer to one operation. The server has no options, such as "parents", and tells no creators or versions."""
    if function not in ("mkdir", "create", "delete", "rename", "stat", "list") or arguments.keys() - {"path", "src", "dst"}:
        return {"type": "unsupported"}
    print(function, *(arguments[name] for name in ("path", "src", "dst") if name in arguments), file=server, flush=True)
    status, *words = server.readline().split() or sys.exit("the server has closed the connection")
    if status != "ok":
        return {"type": "fail", "error": CODES[status]} if status in CODES else {"type": "info"}
    if function == "stat":
        return {"type": "ok", "value": {"kind": words[0]}}
    if function == "list":
        return {"type": "ok", "value": {"entries": [{"name": name} for name in words]}}
    return {"type": "ok"}


for text in sys.stdin:
    operation = json.loads(text)
    print(json.dumps(ask(operation["f"], operation["value"])), flush=True)
