"""A primary with a standby, and its client: standby.py serve | client.

The standby takes over after TAKEOVER seconds without contact. Nothing stops the old primary, so a partition causes a
split brain. The primary also never waits for its standby, so a failover can lose its last writes.
"""

import contextlib
import json
import os
import socket
import sys
import threading
import time
from typing import Any

PORT = int(os.environ["PORT"])
TAKEOVER = float(os.environ.get("TAKEOVER", "1"))
state: dict[str, Any] = {"term": 0, "data": {}}


def call(host: str, request: dict[str, Any]) -> Any:
    with socket.create_connection((host, PORT), 0.3) as peer:
        peer.sendall(json.dumps(request).encode())
        return json.loads(peer.makefile().read())


def is_primary() -> bool:
    return int(state["term"]) % 2 == int(os.environ["ID"]) - 1


def follow() -> None:
    heard = time.monotonic()
    while True:
        time.sleep(0.05)
        with contextlib.suppress(OSError, ValueError):
            other = call(os.environ["OTHERS"].split(":")[0], {"f": "state"})
            heard = time.monotonic()
            if other["term"] > state["term"] or not is_primary():
                state.update(other)
        if not is_primary() and time.monotonic() - heard > TAKEOVER:
            state["term"] += 1


def answer(request: dict[str, Any]) -> dict[str, Any]:
    function, key, data = request["f"], request.get("key"), state["data"]
    if function == "state":
        return state
    if function == "primary":
        return {"type": "ok", "value": is_primary()}
    if not is_primary():
        return {"type": "fail", "error": "not the primary"}
    if function == "read":
        return {"type": "ok", "value": data.get(key)}
    data[key] = request["value"] + (data.get(key, 0) if request["model"] == "counter" else 0)
    return {"type": "ok"}


def serve() -> None:
    threading.Thread(target=follow, daemon=True).start()
    with socket.create_server((os.environ["HOST"], PORT)) as server:
        while True:
            with server.accept()[0] as peer, contextlib.suppress(OSError, ValueError):
                peer.settimeout(0.1)
                peer.sendall(json.dumps(answer(json.loads(peer.recv(4096)))).encode())


if sys.argv[1] == "serve":
    serve()
for line in sys.stdin:
    try:
        response = call(os.environ["HOST"], {**json.loads(line), "model": os.environ["ASSAY_WORKLOAD"]})
    except (OSError, ValueError):
        response = {"type": "info"}
    print(json.dumps(response), flush=True)
