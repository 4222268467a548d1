"""Asks a node of NATS JetStream: a register is a subject, and its value the last message there."""

import base64
import itertools
import json
import os
import socket
import sys
from typing import Any

STREAM = "ASSAY"
NO_MESSAGE = 10037  # the error code of a subject that has none
NO_STREAM = 10059

connection = socket.create_connection((os.environ["HOST"], int(os.environ["PORT"])))
server = connection.makefile("rwb")
server.readline()
inbox = f"_INBOX.{os.getpid()}.{os.environ['NAME']}"
requests = itertools.count()
server.write(b'CONNECT {"verbose":false,"headers":true,"no_responders":true}\r\n' + f"SUB {inbox}.* 1\r\n".encode())


def ask(subject: str, body: bytes) -> dict[str, Any]:
    """What JetStream answers; an error when nobody is there to answer.

    While leaders change, a request may be answered twice: so each has a subject of its own for its answer.
    """
    reply = f"{inbox}.{next(requests)}"
    server.write(f"PUB {subject} {reply} {len(body)}\r\n".encode() + body + b"\r\n")
    server.flush()
    while True:
        words = server.readline().split()
        if not words:
            sys.exit("the node has closed the connection")
        if words[0] == b"PING":
            server.write(b"PONG\r\n")
            server.flush()
        elif words[0] in (b"MSG", b"HMSG"):
            message = server.read(int(words[-1]) + 2)
            if words[1] == reply.encode():
                return json.loads(message) if words[0] == b"MSG" else {"error": {"description": "nobody answers"}}


def create() -> bool:
    """Makes the stream, as applications do when they miss it; nothing happens when it is there."""
    settings = {
        "name": STREAM,
        "subjects": ["assay.*"],
        "num_replicas": len(os.environ["NODES"].split()),
        "max_msgs_per_subject": 1,
        "retention": "limits",
        "storage": "file",
        "discard": "old",
        "max_consumers": -1,
        "max_msgs": -1,
        "max_bytes": -1,
        "max_age": 0,
    }
    return "error" not in ask(f"$JS.API.STREAM.CREATE.{STREAM}", json.dumps(settings).encode())


def write(key: str, value: int) -> dict[str, Any]:
    return {"type": "ok" if "seq" in ask(f"assay.{key}", str(value).encode()) else "info"}


def read(key: str) -> dict[str, Any]:
    answer = ask(f"$JS.API.STREAM.MSG.GET.{STREAM}", json.dumps({"last_by_subj": f"assay.{key}"}).encode())
    if "message" in answer:
        return {"type": "ok", "value": int(base64.b64decode(answer["message"]["data"]))}
    code = answer.get("error", {}).get("err_code")
    if code == NO_MESSAGE:
        return {"type": "ok", "value": None}
    if code == NO_STREAM:
        create()
    return {"type": "fail"}


if sys.argv[1:] == ["setup"]:
    sys.exit(0 if create() else "the stream cannot be made")
for line in sys.stdin:
    operation = json.loads(line)
    if operation["f"] == "write":
        said = write(operation["key"], operation["value"])
    elif operation["f"] == "read":
        said = read(operation["key"])
    else:
        said = {"type": "unsupported"}
    print(json.dumps(said), flush=True)
