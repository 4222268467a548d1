"""A lock server with fencing tokens. A client loses its locks when it disconnects.

DEFECT=forgets restarts the counter of tokens after a crash. DEFECT=trusts lets the holder release with any token.
DEFECT=wraps returns the token in an object.
"""

import json
import os
import socketserver
import threading
from pathlib import Path
from typing import Any

DEFECT = os.environ.get("DEFECT")
COUNTER = Path(os.environ["DATA"], "counter")
guard = threading.Lock()
grants: dict[str, tuple["Handler", int]] = {}


def next_token() -> int:
    """The size of the file is the counter. The tokens are too large for a double."""
    with COUNTER.open("ab") as file:
        file.write(b".")
        return 2**60 + file.tell()


class Handler(socketserver.StreamRequestHandler):
    """Speaks the client protocol."""

    def handle(self) -> None:
        for line in self.rfile:
            with guard:
                answer = self.decide(json.loads(line))
            self.wfile.write(json.dumps(answer).encode() + b"\n")

    def decide(self, request: dict[str, Any]) -> dict[str, Any]:
        key = request["key"]
        holder, token = grants.get(key, (None, None))
        if request["f"] == "acquire" and holder is None:
            grants[key] = (self, next_token())
            return {"type": "ok", "value": {"token": grants[key][1]} if DEFECT == "wraps" else grants[key][1]}
        if request["f"] == "release" and holder is self and (DEFECT in ("trusts", "wraps") or request["value"] == token):
            del grants[key]
            return {"type": "ok"}
        return {"type": "fail", "error": "held"}

    def finish(self) -> None:
        with guard:
            for key in [key for key, (holder, _) in grants.items() if holder is self]:
                del grants[key]


class Server(socketserver.ThreadingTCPServer):
    """Serves each connection in its own thread."""

    allow_reuse_address = True
    daemon_threads = True


if DEFECT == "forgets":
    COUNTER.unlink(missing_ok=True)
Server((os.environ["HOST"], int(os.environ["PORT"])), Handler).serve_forever()
