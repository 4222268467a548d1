"""Prints a history of 5 clients of a simulated bank account: record.py OPERATIONS [WRONG]

With WRONG, the first balance that is read after that many operations is too high by 1,000.
"""

import json
import random
import sys
from typing import Any


def main(count: int, wrong: int = sys.maxsize) -> None:
    """Moves a random client one step on: it invokes a call, the call takes effect, or it completes."""
    rng = random.Random(1)
    calls: dict[int, dict[str, Any]] = {}
    balance = invoked = 0
    while invoked < count or calls:
        process = rng.randrange(5)
        call = calls.get(process)
        if call is None:
            if invoked < count:
                invoked += 1
                function = rng.choice(["deposit", "withdraw", "balance"])
                value = None if function == "balance" else rng.randint(1, 100)
                calls[process] = {"process": process, "type": "invoke", "f": function, "value": value}
                print(json.dumps(calls[process]))
        elif call["type"] != "invoke":
            print(json.dumps(calls.pop(process)))
        elif call["f"] == "balance":
            call.update(type="ok", value=balance)
            if invoked > wrong:
                call["value"] += 1000
                wrong = sys.maxsize
        elif call["f"] == "withdraw" and call["value"] > balance:
            call.update(type="fail", error="insufficient")
        else:
            balance += call["value"] if call["f"] == "deposit" else -call["value"]
            call["type"] = "ok"


main(*map(int, sys.argv[1:]))
