#!/usr/bin/env python3
"""Shows, without Assay, that a read makes jgroups-raft 1.1.4 acknowledge a write that no follower has.

    sh systems/jgroups-raft/fetch.sh
    READS=default docs/found/jgroups_raft_quorum.py     # READS=log is the control

It starts three nodes on loopback, freezes both followers, and sends the leader a write and then a read of another key.
Exit codes: 1 an acknowledged write was lost, 0 none was, 3 the nodes did not serve.
"""

import os
import signal
import socket
import subprocess
import sys
import tempfile
import threading
import time
from collections.abc import Iterable
from pathlib import Path

NODE_SCRIPT = Path(__file__).resolve().parents[2] / "systems/jgroups-raft/node.sh"
IDS = (1, 2, 3)
PORT, PEER_PORT, EXTRA_PORT = 27400, 27410, 27420  # Each node adds its id.
processes: dict[int, subprocess.Popen[bytes]] = {}


def ask(node: int, command: str) -> str:
    try:
        with socket.create_connection(("127.0.0.1", PORT + node), 3) as link:
            link.sendall(command.encode() + b"\n")
            return link.makefile().readline().strip()
    except OSError:
        return "no answer"


def wait_for(nodes: Iterable[int], command: str, prefix: str) -> tuple[int, str]:
    deadline = time.monotonic() + 60
    while time.monotonic() < deadline:
        for node in nodes:
            if (answer := ask(node, command)).startswith(prefix):
                return node, answer
        time.sleep(0.1)
    print(f"no node answered '{command}' with '{prefix}' within 60 s", file=sys.stderr)
    sys.exit(3)


def start(nodes: Iterable[int], directory: str) -> None:
    for node in nodes:
        data = Path(directory, str(node))
        data.mkdir(exist_ok=True)
        variables = {"NAME": f"n{node}", "HOST": "127.0.0.1", "DATA": str(data), "PORT": str(PORT + node),
                     "PEER_PORT": str(PEER_PORT + node), "EXTRA_PORT": str(EXTRA_PORT + node),
                     "PEERS": ",".join(f"127.0.0.1[{PEER_PORT + peer}]" for peer in IDS)}
        processes[node] = subprocess.Popen(["sh", NODE_SCRIPT], env=os.environ | variables, stdout=subprocess.DEVNULL)
        wait_for([node], "primary", "ok")


def kill_all() -> None:
    for process in processes.values():
        process.kill()
    for process in processes.values():
        process.wait()


def loses_write(directory: str) -> bool:
    start(IDS, directory)
    leader, _ = wait_for(IDS, "primary", "ok true")
    wait_for([leader], "write x 1", "ok")
    followers = [node for node in IDS if node != leader]
    for node in followers:
        processes[node].send_signal(signal.SIGSTOP)
        os.waitpid(processes[node].pid, os.WUNTRACED)
    threading.Timer(0.5, ask, [leader, "read y"]).start()
    answer = ask(leader, "write x 2")
    print("write x 2, without any follower:", answer)
    kill_all()
    start(followers, directory)
    wait_for(followers, "write y 1", "ok")
    _, value = wait_for(followers, "read x", "ok")
    print("read x, from the two followers:", value)
    return answer.startswith("ok") and value != "ok 2"


with tempfile.TemporaryDirectory() as scratch:
    try:
        sys.exit(1 if loses_write(scratch) else 0)
    finally:
        kill_all()
