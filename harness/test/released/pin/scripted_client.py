"""A client for system descriptions that needs no server. It appends every request to $LOG/requests.jsonl.

$ANSWERS selects its behaviour:
  correct   It implements one register or list per key. This is linearizable if there is a single client process.
  wrong     Its reads return a value that was never written.
  diverged  It is a queue that accepts only enqueue, and each node reports a different digest.
  refusing  It is correct, but it refuses every second request.
  garbage   It violates the protocol.
  cycle     It answers each function with ok, fail and info in turn, for any model.

$PULSE may name a pipe that the node keeps full. A write then waits while the node is paused.
"""

import fcntl
import json
import os
import sys
from collections import Counter
from typing import Any

MODE = os.environ["ANSWERS"]
MODEL_ERRORS = {"cas": "mismatch", "dequeue": "empty", "pop": "empty", "acquire": "held", "mkdir": "exists"}
READ_RESULTS: dict[str, object] = {
    "read": [1] if os.environ.get("MODEL") == "set" else 1, "get": 1, "dequeue": 1, "pop": 1, "contains": True,
    "exists": {"exists": True} if os.environ.get("MODEL") == "fs" else True, "list": {"entries": [{"name": "f0"}]}}
if os.environ.get("MODEL") == "versioned-key-value":
    READ_RESULTS["get"] = [1, 1]
elif os.environ.get("MODEL") == "s3":
    READ_RESULTS |= {"head": 1, "list": True}
elif os.environ.get("MODEL") == "posix":
    READ_RESULTS |= {"readfile": 1, "lstat": "file", "readdir": True}
    MODEL_ERRORS |= {"create": "EEXIST", "mkdir": "EEXIST", "rename": "ENOENT", "readfile": "ENOENT"}
NODE = {"node": os.environ["ANSWERING_NODE"]} if "ANSWERING_NODE" in os.environ else {}
registers: dict[str, object] = {}
lists: dict[str, list[int]] = {}
calls: Counter[str] = Counter()


def transaction(steps: list[list[Any]]) -> dict[str, object]:
    for step in steps:
        elements = lists.setdefault(step[1], [])
        if step[0] == "append":
            elements.append(step[2])
        elif step[0] == "w":
            registers[step[1]] = step[2]
        elif os.environ.get("MODEL") == "rw-register":
            step[2] = registers.get(step[1])
        else:
            step[2] = [-1] if MODE == "wrong" else list(elements)
    return {"type": "ok", "value": steps}


def cycle(request: dict[str, Any]) -> dict[str, object]:
    function = request["f"]
    calls[function] += 1
    if function == "batch":
        return {"type": "unsupported"}
    if calls[function] % 8 == 2:
        return {"type": "fail", "error": MODEL_ERRORS.get(function, "refused")}
    if calls[function] == 3:
        return {"type": "info"}
    if function == "txn":
        return transaction(request["value"])
    return {"type": "ok", "value": READ_RESULTS.get(function)}


def answer(request: dict[str, Any]) -> dict[str, object]:
    function = request["f"]
    if function == "primary":
        return {"type": "ok", "value": os.environ["NAME"] == "n1"}
    if function == "digest":
        return {"type": "ok", "value": os.environ["NAME"] if MODE == "diverged" else "equal"}
    if function == "write" and "PULSE" in os.environ:
        with open(os.environ["PULSE"], "rb") as pulse:
            pulse.read(fcntl.fcntl(pulse, fcntl.F_GETPIPE_SZ) + 1)
    if MODE == "cycle":
        return cycle(request)
    calls["any"] += 1
    if MODE == "refusing" and calls["any"] % 2 == 0:
        return {"type": "fail", "error": "refused"}
    if MODE == "diverged":
        return {"type": "ok" if function == "enqueue" else "unsupported"}
    if MODE == "garbage":
        return {"type": "no-such-type"}
    if function == "txn":
        return transaction(request["value"])
    if function == "write":
        registers[request["key"]] = request["value"]
        return {"type": "ok"}
    return {"type": "ok", "value": -1 if MODE == "wrong" else registers.get(request.get("key", ""))}


with open(os.environ["LOG"] + "/requests.jsonl", "ab", buffering=0) as log:
    for line in sys.stdin:
        log.write(line.encode())
        received = json.loads(line)
        client = {name: received[name] for name in ("client",) if name in received}
        print(json.dumps(answer(received) | client | NODE), flush=True)
