"""The client: chooses a call when Assay asks for the next one, and sends the calls that Assay has recorded."""

import json
import os
import random
import socket
import sys
import time
from typing import Any, TextIO

ADDRESS = (os.environ["HOST"], int(os.environ["PORT"]))


def choose(question: dict[str, Any]) -> dict[str, Any]:
    if question.get("final"):
        return {"f": "list"}
    dice = random.Random(question["seed"])
    # The last successful writes to this key, by any client. Some of their versions are outdated, and should be refused.
    notes = [write["result"] for write in question["written"] if write["result"]]
    if not notes:
        return {"f": "list"} if question.get("read") else {"f": "create", "value": {"text": question["unique"]}}
    note = dice.choice(notes[-2:])
    reads: list[dict[str, Any]] = [{"f": "get", "value": {"id": note["id"]}}, {"f": "list"}]
    writes: list[dict[str, Any]] = [
        {"f": "update", "value": {"id": note["id"], "version": note["version"], "text": question["unique"]}},
        {"f": "create", "value": {"text": question["unique"]}},
        {"f": "delete", "value": {"id": note["id"]}},
    ]
    return dice.choice(reads) if question.get("read") else dice.choices(reads + writes, [2, 1, 8, 1, 1])[0]


def perform(server: TextIO, call: dict[str, Any]) -> dict[str, Any]:
    print(json.dumps({"call": call["f"], "folder": call["key"], **call.get("value", {})}), file=server, flush=True)
    line = server.readline()
    if not line.endswith("\n"):
        raise ConnectionError("the server has closed the connection")
    response = json.loads(line)
    if "error" in response:
        return {"type": "fail", "error": response["error"]}
    return {"type": "ok", "value": response["result"]}


server = None
for text in sys.stdin:
    request = json.loads(text)
    if request["f"] == "next":
        print(json.dumps(choose(request)), flush=True)
        continue
    try:
        server = server or socket.create_connection(ADDRESS).makefile("rw")
    except OSError as error:  # Nothing was sent, so the call certainly failed.
        time.sleep(0.1)
        answer = {"type": "fail", "error": str(error)}
    else:
        try:
            answer = perform(server, request)
        except OSError as error:  # The request may have arrived, so it must not be repeated.
            server = None
            answer = {"type": "info", "error": str(error)}
    print(json.dumps(answer), flush=True)
