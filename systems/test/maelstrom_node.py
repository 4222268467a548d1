"""A Maelstrom node that uses every route of the bridge.

A node sends each client request to its successor, in a message of more than 64 KB. The successor passes the request to the
service that the first argument names, and responds directly to the client.
"""

import itertools
import json
import sys
from typing import Any

ids = itertools.count(1)
waiting: dict[int, dict[str, Any]] = {}


def send(source: str, destination: str, body: dict[str, Any]) -> None:
    print(json.dumps({"src": source, "dest": destination, "body": body}), flush=True)


def call(node: str, service: str, body: dict[str, Any], request: dict[str, Any]) -> None:
    number = next(ids)
    waiting[number] = request
    send(node, service, body | {"msg_id": number})


for line in sys.stdin:
    message = json.loads(line)
    node, body = message["dest"], message["body"]
    if body["type"] == "init":
        nodes = body["node_ids"]
        assert nodes == ["n0", "n1", "n2"], nodes
        call(node, "lin-tso", {"type": "ts"}, message)
    elif "in_reply_to" in body:
        request = waiting.pop(body["in_reply_to"])
        response = {"type": "init_ok"} if body["type"] == "ts_ok" else body
        send(node, request["src"], response | {"in_reply_to": request["body"]["msg_id"]})
    elif body["type"] == "forward":
        call(node, sys.argv[1], body["request"]["body"], body["request"])
    else:
        assert isinstance(body["key"], int)
        successor = nodes[(nodes.index(node) + 1) % len(nodes)]
        send(node, successor, {"type": "forward", "request": message, "padding": "x" * 70_000})
