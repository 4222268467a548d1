"""toy.py serve FILE | client: registers in fixed shards, without replication. Variables select its behaviour."""

import contextlib
import json
import os
import socket
import sys
import time
import zlib

HOME = f"{os.environ['HOST']}:{os.environ['PORT']}"
PORT = int(os.environ.get("OWN_PORT", os.environ["PORT"]))


def panic_at_first_restart():
    with open("starts", "a") as starts:
        earlier = starts.tell()
        starts.write(".")
    if earlier == 1 and "DIES" in os.environ:
        sys.exit(os.environ["DIES"])


def serve(path):
    panic_at_first_restart()
    writable_at = time.monotonic() + float(os.environ.get("READ_ONLY", "0"))
    with open(path, "a+") as journal, socket.create_server((os.environ["HOST"], PORT)) as server:
        journal.seek(0)
        data = dict(json.loads(line) for line in journal)
        while True:
            with server.accept()[0] as peer, contextlib.suppress(OSError, ValueError):
                request = json.loads(peer.recv(4096))
                refuses = request["f"] == "write" and time.monotonic() < writable_at
                if request["f"] == "write" and not refuses:
                    print(json.dumps([request["key"], request["value"]]), file=journal, flush=True)
                    os.fsync(journal.fileno())
                    data[request["key"]] = request["value"]
                peer.sendall(json.dumps({"type": "fail" if refuses else "ok", "value": data.get(request.get("key"))}).encode())


def perform(request):
    owners = os.environ["NODES"].split()[:int(os.environ.get("SHARDS", "1"))]
    node = HOME if request["f"] == "primary" else owners[zlib.crc32(request["key"].encode()) % len(owners)]
    outcome = "fail"
    try:
        with socket.create_connection((node.split(":")[0], PORT), 0.3) as peer:
            outcome = "info"
            peer.sendall(json.dumps(request).encode())
            response = json.loads(peer.recv(4096))
    except (OSError, ValueError):
        return {"type": outcome}
    if request["f"] == "primary":
        response["value"] = HOME in owners and json.loads(os.environ.get("CLAIM", "true").replace("HOME", HOME))
    return response


if sys.argv[1] == "serve":
    serve(sys.argv[2])
for text in sys.stdin:
    print(json.dumps(perform(json.loads(text))), flush=True)
