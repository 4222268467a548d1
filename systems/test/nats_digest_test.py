"""Tests that the digest of the NATS client covers the content of one node's own replica.

    nats_digest_test.py SERVER     SERVER is the program nats-server
"""

import contextlib
import json
import os
import socket
import subprocess
import sys
import tempfile
import time
from pathlib import Path

CLIENT = Path(__file__).resolve().parent.parent / "nats" / "client.py"
HOST, NAMES = "127.0.0.1", ("n1", "n2", "n3")
VALUE = 123456789

with contextlib.ExitStack() as stack:
    ports = [stack.enter_context(socket.create_server((HOST, 0))).getsockname()[1] for _ in NAMES * 2]
PORTS, PEERS = dict(zip(NAMES, ports)), {name: f"nats://{HOST}:{port}" for name, port in zip(NAMES, ports[len(NAMES):])}


def start(folder, name):
    return subprocess.Popen([sys.argv[1], "-js", "-sd", folder / name, "-n", name, "-a", HOST, "-p", str(PORTS[name]),
                             "--cluster_name", "assay", "--cluster", PEERS[name], "--routes", ",".join(PEERS.values())])


def run_client(name, *arguments, line=""):
    variables = {"NAME": name, "HOST": HOST, "PORT": str(PORTS[name]), "NODES": " ".join(f"{HOST}:{p}" for p in PORTS.values())}
    return subprocess.run([sys.executable, "-B", CLIENT, *arguments], env=os.environ | variables, input=line, text=True,
                          capture_output=True, timeout=60)


def ask(name, **request):
    return json.loads(run_client(name, line=json.dumps(request) + "\n").stdout)


def until(what, holds):
    deadline = time.monotonic() + 60
    while not holds():
        assert time.monotonic() < deadline, f"timed out: {what}"
        time.sleep(0.2)


def values(question):
    return [ask(name, f=question).get("value") for name in NAMES]


def agree(digests):
    return None not in digests and len(set(digests)) == 1


with tempfile.TemporaryDirectory() as scratch:
    folder = Path(scratch)
    servers = [start(folder, name) for name in NAMES]
    try:
        until("the stream exists", lambda: run_client("n1", "setup").returncode == 0)
        for key, value in (("a", VALUE), ("b", 2), ("c", 3)):
            until("a write succeeds", lambda: ask("n1", f="write", key=key, value=value)["type"] == "ok")
        until("the digests agree", lambda: agree(values("digest")))
        roles = values("primary")
        assert roles.count(True) == 1 and roles.count(False) == 2, roles

        # A change of one digit keeps the number, the size and the offsets of the messages.
        damaged = roles.index(False)
        servers[damaged].terminate()
        servers[damaged].wait()
        assert ask(NAMES[damaged], f="primary")["type"] == "fail"
        block, = (folder / NAMES[damaged]).glob("jetstream/$G/streams/ASSAY/msgs/*.blk")
        block.write_bytes(block.read_bytes().replace(b"%d" % VALUE, b"%d" % (VALUE - 1)))
        servers[damaged] = start(folder, NAMES[damaged])
        until("the damaged node has rejoined", lambda: ask(NAMES[damaged], f="primary")["type"] == "ok")
        for _ in range(3):  # Version 2.9 stops at the damaged message, and so gives no digest.
            digests = values("digest")
            odd = digests.pop(damaged)
            assert agree(digests) and odd != digests[0], (odd, digests)
    finally:
        for server in servers:
            server.kill()
            server.wait()
