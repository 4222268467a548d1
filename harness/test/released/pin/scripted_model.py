"""A bank account for `--model-command`. It appends every request to requests.jsonl."""

import json
import sys
from typing import Any


def answer(request: dict[str, Any]) -> dict[str, object]:
    if request["f"] == "balance":
        return {"ok": request["type"] == "info" or request["result"] == request["state"]}
    after = request["state"] + {"deposit": 1, "withdraw": -1}[request["f"]] * request["value"]
    if request["type"] == "fail":
        return {"ok": after < 0}
    return {"ok": after >= 0, "state": after}


print(json.dumps({"initial": 0, "reads": ["balance"], "errors": ["insufficient"], "by_process": True}), flush=True)
with open("requests.jsonl", "ab", buffering=0) as log:
    for line in sys.stdin:
        log.write(line.encode())
        print(json.dumps(answer(json.loads(line))), flush=True)
