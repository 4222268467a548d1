"""The model of client.py. It marks each start in $FILES, and fails as $MODEL_BUG says."""

import json
import os
import sys

BUG = os.environ.get("MODEL_BUG")
open(os.environ["FILES"] + "/model-started", "w").close()
print(json.dumps({"initial": {}, "reads": ["Get"], "errors": ["not-found"]}), flush=True)
for line in sys.stdin:
    call = json.loads(line)
    state = call["state"]
    if BUG == "crashes":
        raise KeyError("planted")
    if call["f"] == "txn" and call["type"] == "ok":
        state[call["result"]] = call["value"] + int(os.environ.get("OFFSET", 0))
    answer = {"ok": True, "state": state}
    if BUG != "lenient" and call["f"] == "Get" and state.get(call["value"]) != call["result"]:
        name = "wrong value" if call["result"] else "lost object"
        answer = {"ok": False, "class": name, "why": "it holds <%s>" % state.get(call["value"])}
    print("hello" if BUG == "chats" else json.dumps(answer, sort_keys=True), flush=True)
