"""A client with the defect that $BUG names. Its functions have names that mean something else in the built-in models."""

import json
import os
import sys
import uuid

BUG, FILES, MODEL = os.environ.get("BUG", ""), os.environ["FILES"], os.environ["ASSAY_WORKLOAD"]
is_final = False


def choose(question):
    global is_final
    is_final = question.get("final", False) and BUG != "ignores-final"
    ids = [write["result"] for write in question["written"]]
    if BUG == "malformed":
        return {"function": "txn"}
    if MODEL == "unique-ids":
        return {"f": "generate", "value": question["key"]}
    if MODEL == "bank":
        reads = is_final or question["seed"] % 2
        return {"f": "read"} if reads else {"f": "transfer", "value": {"from": 0, "to": 1, "amount": 1}}
    if is_final and BUG == "dies-at-final" and question["step"] > 0:
        raise KeyError("planted")
    if is_final and BUG == "reads-for-ever":
        return {"f": "Get", "value": "absent", "more": True}
    if is_final:
        step = len(ids) if BUG == "reads-nothing" else question["step"]
        return {"f": "Get", "value": ids[step], "more": True} if step < len(ids) else {"f": None}
    if question.get("read") and not ids:
        return {"f": None}
    if question.get("read") or (ids and question["seed"] % 3 == 0):
        return {"f": "Get", "value": ids[-1] if question["seed"] % 5 else "absent"}
    if BUG == "never-pops" and question["seed"] % 3 == 1:
        return {"f": "pop"}
    return {"f": "txn", "value": question["unique"]}


def append(name, value):
    """Returns the offset after the line."""
    with open(f"{FILES}/{name}", "a") as file:
        print(json.dumps(value), file=file, flush=True)
        return file.tell()


def last_line(name):
    try:
        with open(f"{FILES}/{name}") as file:
            return json.loads(([*file] or ["null"])[-1])
    except FileNotFoundError:
        return None


def perform(f, key, value):
    if f == "generate":
        return {"type": "ok", "value": append(value if BUG == "ids-by-key" else "ids", 0)}
    if MODEL == "bank":  # It makes no transfer.
        return {"type": "ok", "value": [5, 4 if BUG == "lacks-money" else 5] if f == "read" else None}
    if f == "write":
        append(key, value)
        return {"type": "ok"}
    if f == "read":
        return {"type": "ok", "value": last_line(key)}
    if f == "pop":
        return {"type": "fail", "error": "internal"}
    if f == "txn":
        name = uuid.uuid4().hex
        append(name, value + int(os.environ.get("OFFSET", 0)))
        return {"type": "ok", "value": name}
    found = last_line(value)
    # Each of these defects is on its own keys. The first shows only in the final read at one node.
    if "loses" in BUG and is_final and os.environ["NAME"] == "n2" and "-999-" in key:
        found = None
    if "alters" in BUG and found and key.endswith("-0-0-0"):
        found += 1
    if not found:
        return {"type": "fail", "error": "Not Found" if BUG == "misspells" else "not-found"}
    return {"type": "ok", "value": found}


for line in sys.stdin:
    request = json.loads(line)
    answer = choose(request) if request["f"] == "next" else perform(request["f"], request.get("key"), request.get("value"))
    print(json.dumps(answer), flush=True)
