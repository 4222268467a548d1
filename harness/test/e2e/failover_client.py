"""A client for failover_test.sh. All clients keep their data in one locked file, $STATE, so the nodes have nothing to do.

Responses name the node ANSWERED_BY, except that "empty" comes from n1. With PRIMARY, the clients of other nodes refuse.
With LOSE, a queue of cold data keeps only its first item.
"""

import fcntl
import json
import os
import sys
import time

SERVES = os.environ.get("PRIMARY", os.environ["NAME"]) == os.environ["NAME"]


def apply(state, function, key, value):
    if function == "read":
        return {"type": "ok", "value": state.get(key)}
    if function == "dequeue":
        return {"type": "ok", "value": state[key].pop(0)} if state.get(key) else {"type": "fail", "error": "empty"}
    if function == "enqueue":
        if not (os.environ.get("LOSE") and "-999-" in key and state.get(key)):
            state.setdefault(key, []).append(value)
    else:
        state[key] = value[1] if function == "cas" else value  # The cas is wrong: it does not compare.
    return {"type": "ok"}


def respond(request):
    if request["f"] == "primary":
        return {"type": "ok", "value": SERVES}
    if not SERVES:
        time.sleep(0.01)
        return {"type": "fail", "error": "not the primary"}
    with open(os.environ["STATE"], "a+") as file:
        fcntl.flock(file, fcntl.LOCK_EX)
        file.seek(0)
        state = json.loads(file.read() or "{}")
        response = apply(state, request["f"], request["key"], request.get("value"))
        file.truncate(0)
        json.dump(state, file)
    return response | {"node": "n1" if response.get("error") == "empty" else os.environ.get("ANSWERED_BY")}


for line in sys.stdin:
    print(json.dumps(respond(json.loads(line))), flush=True)
