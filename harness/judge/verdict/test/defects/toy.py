"""toy.py serve | client: registers that n1 keeps in a synced file, and that other nodes relay. $BUG plants a defect."""

import contextlib
import json
import os
import resource
import signal
import socket
import sys
import threading
import time

BUG = os.environ.get("BUG", "")
HOME = (os.environ["HOST"], int(os.environ["PORT"]))
UNAVAILABLE = {"type": "fail", "error": "unavailable"}


def ask(address, request):
    outcome = "fail"
    try:
        with socket.create_connection(address) as peer:
            outcome = "info"
            peer.sendall(json.dumps(request).encode())
            return json.loads(peer.recv(4096))
    except (OSError, ValueError):
        return {"type": outcome, "error": "no answer"}


def is_first_time(name):
    """Returns true once for each path."""
    with contextlib.suppress(FileExistsError), open(name, "x"):
        return True
    return False


def die():
    if BUG == "segfault":
        os.kill(os.getpid(), signal.SIGSEGV)
        signal.pause()
    with open(os.path.expandvars(os.environ.get("LOG", "/dev/stderr")), "a") as log:
        print(os.environ["WORDS"], file=log)
    os._exit(1)


class Server:
    def __init__(self):
        self.is_restarted = not is_first_time("started")
        self.calls = 0
        self.began = self.called = time.monotonic()
        self.has_idled = False
        self.journal = open(f"{os.environ['DATA']}/registers", "a+b", buffering=0)
        self.journal.seek(0)
        self.data = dict(json.loads(line) for line in self.journal.read().splitlines())
        self.leader = (os.environ["PEERS"].split(":")[0], HOME[1])

    def refuses(self, request):
        if BUG == "n2-stops-in-final-read":
            return os.environ["NAME"] == "n2" and self.has_idled
        if not self.is_restarted:
            return False
        return {"no-cas": request["f"] == "cas" and self.data.get(request["key"]) == request["value"][0],
                "few-writes": request["f"] == "write" and self.calls % 20 != 0,
                "late-cas": request["f"] == "cas" and time.monotonic() - self.began < 1.5,
                "n2-no-reads": request["f"] == "read" and os.environ["NAME"] == "n2"}.get(BUG)

    def answer(self, request):
        self.calls += 1
        self.has_idled |= self.calls > 50 and time.monotonic() - self.called > 2.5
        self.called = time.monotonic()
        if self.refuses(request):
            return UNAVAILABLE
        if self.leader != HOME:
            return UNAVAILABLE if "REFUSE" in os.environ else ask(self.leader, request)
        key, value = request["key"], request.get("value")
        if request["f"] == "exists":
            return {"type": "ok", "value": self.data.get(key) is not None}
        if request["f"] in ("read", "get"):
            is_garbled = BUG == "garbage" and self.calls > 200 and is_first_time("garbled")
            return {"type": "ok", "value": "?" if is_garbled else self.data.get(key)}
        if request["f"] == "cas" and self.data.get(key) != value[0]:
            return {"type": "fail", "error": "mismatch"}
        value = value[1] if request["f"] == "cas" else value
        if BUG != "unlogged-deletes" or request["f"] != "delete":
            record, size = json.dumps([key, value]).encode() + b"\n", self.journal.seek(0, os.SEEK_END)
            if self.journal.write(record) < len(record):
                self.journal.truncate(size)
                raise OSError("the disk is full")
            os.fsync(self.journal.fileno())
        self.data[key] = value
        return {"type": "ok"}


def serve():
    resource.setrlimit(resource.RLIMIT_CORE, (0, 0))
    server = Server()
    if BUG in ("segfault", "exit") and not server.is_restarted:
        threading.Timer(1.5, die).start()
    if BUG == "segfault-at-end":
        signal.signal(signal.SIGTERM, lambda *_: os.kill(os.getpid(), signal.SIGSEGV))
    if "HANG" in os.environ and server.is_restarted and is_first_time(os.environ["ONCE"]):
        time.sleep(float(os.environ["HANG"]))
    with socket.create_server(HOME) as listener:
        while True:
            with listener.accept()[0] as peer, contextlib.suppress(OSError, ValueError):
                peer.sendall(json.dumps(server.answer(json.loads(peer.recv(4096)))).encode())


if sys.argv[1] == "serve":
    serve()
for text in sys.stdin:
    response = ask(HOME, json.loads(text))
    if "FRAGILE" in os.environ:
        assert response.get("error") != "no answer"
        int(response.get("value") or 0)
    print(json.dumps(response), flush=True)
