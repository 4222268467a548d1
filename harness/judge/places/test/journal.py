"""Registers with a log and a snapshot, for the client in verdict/test/felt/toy.py. BUGS lists the defects."""

import contextlib
import json
import os
import socket
import sys
from pathlib import Path

BUGS = os.environ.get("BUGS", "").split()


def replace(name, text, in_place=False):
    with open(name if in_place else f"{name}.{os.getpid()}", "w") as file:
        print(text, file=file, flush=True)
        os.fsync(file.fileno())
    if not in_place:
        os.rename(file.name, name)
    os.fsync(DIRECTORY)


def snapshot():
    print("taking a snapshot", flush=True)
    if "truncates-first" in BUGS:
        log.truncate(0)
    replace("state", json.dumps(data).ljust(1000), "state-in-place" in BUGS)
    log.truncate(0)
    os.fsync(log.fileno())


def recover():
    if not os.path.exists("identity"):
        Path("identity").write_text("journal")
        replace("state", "{}")
        replace("epoch", "0")
        if "unsynced-identity" not in BUGS:
            replace("identity", "journal")
    for remains in Path().glob("state.*"):
        if "cleanup-moves-state" in BUGS:
            Path("state").rename("old")
            Path("old").rename("state")
        remains.unlink()
    for name in ("identity", "state", "epoch"):
        if not Path(name).read_text():
            sys.exit(f"fatal: the {name} is empty")
    replace("epoch", os.getpid(), "epoch-in-place" in BUGS)
    data.update(json.loads(Path("state").read_text()))
    with contextlib.suppress(ValueError):  # A torn record ends the log.
        data.update(json.loads(line) for line in Path("log").read_text().splitlines())


os.chdir(os.environ["DATA"])
DIRECTORY = os.open(".", os.O_RDONLY)
data, writes = {}, 0
with open("log", "a") as log, socket.create_server((os.environ["HOST"], int(os.environ["PORT"]))) as server:
    recover()
    snapshot()
    while True:
        with server.accept()[0] as peer, contextlib.suppress(ConnectionError, ValueError):
            request = json.loads(peer.recv(4096))
            if request["f"] == "write":
                print(json.dumps([request["key"], request["value"]]), file=log, flush=True)
                os.fsync(log.fileno())
                data[request["key"]] = request["value"]
                writes += 1
                if writes % 30 == 0:
                    snapshot()
            peer.sendall(json.dumps({"type": "ok", "value": data.get(request["key"])}).encode())
