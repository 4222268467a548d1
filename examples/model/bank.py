"""A model of a bank account: assay check --model-command 'python3 bank.py' history.jsonl"""

import json
import sys
from typing import Any


def step(balance: int, call: dict[str, Any]) -> tuple[bool, int]:
    """Returns whether the call can end as recorded, and the balance after it."""
    if call["f"] == "balance":
        return call["result"] == balance, balance
    after = balance + {"deposit": 1, "withdraw": -1}[call["f"]] * call["value"]
    if call["type"] == "fail":
        return after < 0, balance
    return after >= 0, after


print(json.dumps({"initial": 0, "reads": ["balance"], "errors": ["insufficient"]}), flush=True)
for line in sys.stdin:
    request = json.loads(line)
    ok, state = step(request["state"], request)
    print(json.dumps({"ok": ok, "state": state}), flush=True)
