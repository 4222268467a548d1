"""quorum.py serve | client. The nodes only store versions, and the client finds the majorities through its own node."""
import json
import os
import socket
import socketserver
import sys
import threading
import time
from concurrent.futures import ThreadPoolExecutor, as_completed

HOST, PORT = os.environ["HOST"], int(os.environ["PORT"])
OTHERS = [peer.split(":")[0] for peer in os.environ.get("OTHERS", "").split()]
versions, lock, recovered, pool = {}, threading.Lock(), threading.Event(), ThreadPoolExecutor(64)


def call(host, request, timeout):
    with socket.create_connection((host, PORT), timeout) as link:
        link.sendall(json.dumps(request).encode() + b"\n")
        return json.loads(link.makefile().readline())


def store(offered):
    """A version is [counter, writer, value]. Returns the newest one of each offered key."""
    with lock:
        newer = {key: version for key, version in offered.items() if version[:2] > versions.get(key, [0, ""])[:2]}
        if newer:
            os.write(journal, b"\n" + json.dumps(newer).encode())
            if os.environ.get("SYNC") != "no":
                os.fsync(journal)
            versions.update(newer)
        return {key: versions.get(key, version) for key, version in offered.items()}


def at_majority(key, version):
    own = store({key: version})[key]
    for done in as_completed([pool.submit(call, peer, {"f": "store", "versions": {key: version}}, 0.3) for peer in OTHERS]):
        if not done.exception():
            return max(own, done.result()[key], key=lambda found: found[:2])
    raise OSError("no majority")


def answer(request):
    if request["f"] == "all":
        with lock:
            return dict(versions)
    if not recovered.is_set():
        raise OSError("recovering")
    if request["f"] == "store":
        return store(request["versions"])
    newest = at_majority(request["key"], [0, "", None])
    if request["f"] == "write":
        newest = [newest[0] + 1, os.urandom(8).hex(), request["value"]]
    at_majority(request["key"], newest)
    return {"type": "ok"} if request["f"] == "write" else {"type": "ok", "value": newest[2]}


def copy_from(peer):
    try:
        store(call(peer, {"f": "all"}, 0.3))
        return True
    except (OSError, ValueError):
        return False


def keep_copying():
    """A node recovers from every peer that it can reach, and needs one."""
    while True:
        if any(list(pool.map(copy_from, OTHERS))):
            recovered.set()
        time.sleep(0.3)


class Handler(socketserver.StreamRequestHandler):
    def handle(self):
        try:
            self.wfile.write(json.dumps(answer(json.loads(self.rfile.readline()))).encode() + b"\n")
        except (OSError, ValueError):
            pass  # The caller sees the connection close.


class Server(socketserver.ThreadingTCPServer):
    allow_reuse_address = daemon_threads = True
    request_queue_size = 128


if sys.argv[1] == "serve":
    path = os.environ["DATA"] + "/journal"
    journal = os.open(path, os.O_CREAT | os.O_WRONLY | os.O_APPEND)
    os.fsync(os.open(os.environ["DATA"], os.O_RDONLY))
    with open(path, errors="replace") as lines:
        for line in lines:
            try:
                versions.update(json.loads(line.strip("\0\n")))
            except (TypeError, ValueError):
                pass  # A power loss has torn it.
    server = Server((HOST, PORT), Handler)
    threading.Thread(target=keep_copying, daemon=True).start()
    server.serve_forever()
for line in sys.stdin:
    try:
        reply = call(HOST, json.loads(line), 1)
    except (OSError, ValueError):
        reply = {"type": "info"}
        time.sleep(0.1)
    print(json.dumps(reply), flush=True)
