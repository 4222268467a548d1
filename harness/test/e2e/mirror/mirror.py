"""A store of keys whose followers pass all requests to n1 and copy its data, and its client: mirror.py serve | client.

BUG changes n2: with "stale" it reads its copy while it cannot reach n1, with "keeps" it keeps the first key that is deleted,
and with "deadlock" it takes a lock twice.
"""

import contextlib
import json
import os
import socket
import sys
import threading
import time
import zlib

PORT = int(os.environ["PORT"])
BUG = os.environ.get("BUG") if os.environ["NAME"] == "n2" else None
lock = threading.Lock()
data, kept = {}, {}
started = time.monotonic()


def call(address, request, timeout):
    with socket.create_connection(address, timeout) as peer:
        peer.sendall(json.dumps(request).encode())
        return json.loads(peer.makefile().read())


def ask_primary(request):
    return call(tuple(os.environ["PEERS"].split()[0].split(":")), request, 0.2)


def install_copy(copy):
    with lock:
        if BUG == "deadlock" and copy and time.monotonic() > started + 2:
            lock.acquire()
        for key in data.keys() - copy.keys():
            if BUG == "keeps" and not kept:
                kept[key] = data[key]
                print(f"keeping {key}", flush=True)
        data.clear()
        data.update(copy | kept)


def follow():
    while True:
        time.sleep(0.05)
        with contextlib.suppress(OSError, ValueError):
            install_copy(ask_primary({"f": "dump"})["value"])


def apply(request):
    function, key = request["f"], request.get("key")
    with lock:
        if function == "put":
            data[key] = request["value"]
        if function == "delete":
            data.pop(key, None)
        digest = zlib.crc32(json.dumps(data, sort_keys=True).encode()) if function == "digest" else None
        values = {"get": data.get(key), "exists": key in data, "dump": dict(data), "digest": digest}
        return {"type": "ok", "value": values.get(function)}


def answer(request):
    if os.environ["ID"] == "1" or request["f"] in ("dump", "digest"):
        return apply(request)
    with lock:
        print("forwarding a request", flush=True)
    try:
        return ask_primary(request)
    except (OSError, ValueError):
        return apply(request) if BUG == "stale" and request["f"] == "get" else {"type": "info", "error": "no primary"}


def respond(peer):
    with peer, contextlib.suppress(OSError, ValueError):
        peer.sendall(json.dumps(answer(json.loads(peer.recv(4096)))).encode())


def serve():
    if os.environ["ID"] != "1":
        threading.Thread(target=follow, daemon=True).start()
    with socket.create_server((os.environ["HOST"], PORT)) as server:
        while True:
            threading.Thread(target=respond, args=(server.accept()[0],), daemon=True).start()


if sys.argv[1] == "serve":
    serve()
for line in sys.stdin:
    try:
        response = call((os.environ["HOST"], PORT), json.loads(line), 1)
    except ConnectionRefusedError:
        response = {"type": "fail", "error": "refused"}
    except (OSError, ValueError):
        response = {"type": "info", "error": "timeout"}
    print(json.dumps(response), flush=True)
