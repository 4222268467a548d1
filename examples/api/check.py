"""Two rules over a whole history of notes: assay check --check-command 'python3 check.py' history.jsonl"""

import json
import sys
from typing import Any

Operation = dict[str, Any]


def report(name: str, why: str, *operations: Operation) -> None:
    print(json.dumps({"class": name, "why": why, "operations": [operation["index"] for operation in operations]}))


replaced: dict[str, Operation] = {}  # By version: the update that replaced it
deleted: dict[str, Operation] = {}  # By id
checked = 0
for call in map(json.loads, sys.stdin):  # In the order in which the calls began
    if call["type"] != "ok":
        continue
    if call["f"] == "update":
        checked += 1
        first = replaced.setdefault(call["value"]["version"], call)
        if first is not call:
            report("lost update", f"two updates replaced the version {call['value']['version']}", first, call)
    elif call["f"] == "delete":
        deleted[call["value"]["id"]] = call
    elif call["f"] == "list":
        checked += 1
        for note in call["result"]:
            if note in deleted and deleted[note]["end"] < call["start"]:
                report("deleted note", f"the note {note} is listed after its deletion", deleted[note], call)
print(json.dumps({"checked": checked}))
