"""A store whose nodes forward every request to n1, which replicates each write to the other nodes.

The node named in $FORGETS discards the replicated writes. With $STREAMS, n1 sends them over lasting connections without
waiting, and the other nodes serve reads themselves and refuse writes. With $LAG, they apply each write that many seconds late.
"""

import hashlib
import os
import socket
import socketserver
import threading
import time

PEERS = os.environ["PEERS"].split()
is_leader = os.environ["NAME"] == "n1"
values: dict[str, str] = {}
order = threading.Lock()
streams: dict[str, socket.socket] = {}


def call_peer(peer: str, line: str) -> str:
    """Sends a line to the node at `peer` and returns its response."""
    host, port = peer.split(":")
    with socket.create_connection((host, int(port))) as connection:
        connection.sendall(line.encode() + b"\n")
        return connection.makefile().readline().strip()


def put(key: str, value: str) -> str:
    with order:
        values[key] = value
        for peer in PEERS[1:]:
            if "STREAMS" not in os.environ:
                call_peer(peer, f"keep {key} {value}")
                continue
            streams[peer].sendall(f"keep {key} {value}\n".encode())
    return "ok"


def answer(line: str) -> str:
    word, *rest = line.split()
    if word == "keep":
        if "LAG" in os.environ:
            threading.Timer(float(os.environ["LAG"]), values.update, [{rest[0]: rest[1]}]).start()
        elif os.environ["NAME"] != os.environ.get("FORGETS"):
            values[rest[0]] = rest[1]
        return "ok"
    if word == "sum":
        return hashlib.sha256(repr(sorted(values.items())).encode()).hexdigest()[:16]
    if not is_leader and "STREAMS" in os.environ:
        return "fail" if word == "put" else values.get(rest[0], "none")
    if not is_leader:
        return call_peer(PEERS[0], line)
    return put(*rest) if word == "put" else values.get(rest[0], "none")


class Handler(socketserver.StreamRequestHandler):
    """Writes one response line for each request line."""

    def handle(self) -> None:
        for line in self.rfile:
            self.wfile.write(answer(line.decode()).encode() + b"\n")


class Server(socketserver.ThreadingTCPServer):
    """Serves each connection in its own thread."""

    allow_reuse_address = True
    daemon_threads = True


def open_stream(peer: str) -> socket.socket:
    """Waits until the peer listens. A stream that the first write opened could meet a partition and block all writes."""
    host, port = peer.split(":")
    while True:
        try:
            return socket.create_connection((host, int(port)))
        except OSError:
            time.sleep(0.05)


if is_leader and "STREAMS" in os.environ:
    streams.update((peer, open_stream(peer)) for peer in PEERS[1:])
Server((os.environ["HOST"], int(os.environ["PORT"])), Handler).serve_forever()
