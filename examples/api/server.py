"""A store of notes in folders. The server chooses the id of each note, and a new version for each change.

The store is correct. With EARLY_CHECK=yes, an update compares its version before it takes the lock; assay run finds that.
"""

import json
import os
import secrets
import socketserver
import sqlite3
import threading
from typing import Any

CHECKS_EARLY = os.environ.get("EARLY_CHECK") == "yes"

os.makedirs(os.environ["DATA"], exist_ok=True)
one_at_a_time = threading.Lock()
database = sqlite3.connect(os.environ["DATA"] + "/notes.db", check_same_thread=False, isolation_level=None)
database.executescript("""PRAGMA locking_mode = EXCLUSIVE; PRAGMA journal_mode = WAL; PRAGMA synchronous = FULL;
                          CREATE TABLE IF NOT EXISTS notes (folder, id, version, text, PRIMARY KEY (folder, id))""")
print("recovered", database.execute("SELECT count(*) FROM notes").fetchone()[0], "notes", flush=True)


def notes_in(folder: str) -> dict[str, dict[str, Any]]:
    rows = database.execute("SELECT id, version, text FROM notes WHERE folder = ?", [folder])
    return {note_id: {"version": version, "text": text} for note_id, version, text in rows}


def store(folder: str, note_id: str, text: Any) -> dict[str, Any]:
    version = secrets.token_hex(8)
    database.execute("INSERT OR REPLACE INTO notes VALUES (?, ?, ?, ?)", [folder, note_id, version, text])
    return {"result": {"id": note_id, "version": version}}


def execute(request: dict[str, Any], is_checked: bool) -> dict[str, Any]:
    call, folder = request["call"], request["folder"]
    if call == "create":
        return store(folder, secrets.token_hex(8), request["text"])
    notes = notes_in(folder)
    if call == "list":
        return {"result": notes}
    note = notes.get(request["id"])
    if note is None:
        return {"error": "not-found"}
    if call == "get":
        return {"result": note}
    if call == "delete":
        database.execute("DELETE FROM notes WHERE folder = ? AND id = ?", [folder, request["id"]])
        return {"result": None}
    if not is_checked and note["version"] != request["version"]:
        return {"error": "conflict"}
    return store(folder, request["id"], request["text"])


class Handler(socketserver.StreamRequestHandler):
    def handle(self) -> None:
        for line in self.rfile:
            request, is_checked = json.loads(line), False
            if CHECKS_EARLY and request["call"] == "update":
                with one_at_a_time:
                    is_checked = notes_in(request["folder"]).get(request["id"], {}).get("version") == request["version"]
            with one_at_a_time:
                response = execute(request, is_checked)
            self.wfile.write(json.dumps(response).encode() + b"\n")


class Server(socketserver.ThreadingTCPServer):
    allow_reuse_address = daemon_threads = True
    request_queue_size = 128


Server((os.environ["HOST"], int(os.environ["PORT"])), Handler).serve_forever()
