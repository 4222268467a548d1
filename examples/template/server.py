"""A store on several nodes: server.py MODEL. The first node keeps the data in SQLite, and the others relay requests to it.

The store is correct. With SPLIT_BRAIN=yes, a node that cannot reach the first one uses its own data; assay run finds that.
"""

import json
import os
import socket
import socketserver
import sqlite3
import sys
import threading
from typing import Any

from models import MODELS, Refused

MODEL = MODELS[sys.argv[1]]
HOST, PORT = os.environ["HOST"], os.environ["PORT"]
FIRST_HOST, FIRST_PORT = os.environ["PEERS"].split()[0].split(":")
RELAY_SECONDS = 1

os.makedirs(os.environ["DATA"], exist_ok=True)
one_at_a_time = threading.Lock()
database = sqlite3.connect(os.environ["DATA"] + "/store.db", check_same_thread=False)
database.executescript("""PRAGMA locking_mode = EXCLUSIVE; PRAGMA journal_mode = WAL; PRAGMA synchronous = FULL;
                          CREATE TABLE IF NOT EXISTS objects (key TEXT PRIMARY KEY, state TEXT)""")


def apply(f: str, key: str, value: Any) -> Any:
    row = database.execute("SELECT state FROM objects WHERE key = ?", [key]).fetchone()
    before = json.loads(row[0]) if row else None
    after, result = MODEL(before, f, value)
    if after != before:
        database.execute("REPLACE INTO objects VALUES (?, ?)", [key, json.dumps(after)])
    return result


def execute(line: bytes) -> Any:
    """Applies a list of steps [f, key, value] atomically, and returns their results."""
    try:
        with one_at_a_time, database:
            return {"results": [apply(*step) for step in json.loads(line)]}
    except Refused as error:
        return {"refused": str(error)}


def relay(line: bytes) -> Any:
    try:
        connection = socket.create_connection((FIRST_HOST, int(FIRST_PORT)), RELAY_SECONDS)
    except OSError:
        return execute(line) if os.environ.get("SPLIT_BRAIN") == "yes" else {"refused": "the first node is unreachable"}
    try:
        with connection:
            connection.sendall(line)
            return json.loads(connection.makefile().readline())
    except (OSError, ValueError):
        return {"unknown": "the first node did not respond"}


class Handler(socketserver.StreamRequestHandler):
    """Replies to each line with one line."""

    def handle(self) -> None:
        for line in self.rfile:
            response = execute(line) if (HOST, PORT) == (FIRST_HOST, FIRST_PORT) else relay(line)
            self.wfile.write(json.dumps(response).encode() + b"\n")


class Server(socketserver.ThreadingTCPServer):
    """Serves each connection in its own thread."""

    allow_reuse_address = True
    daemon_threads = True
    request_queue_size = 128


Server((HOST, int(PORT)), Handler).serve_forever()
