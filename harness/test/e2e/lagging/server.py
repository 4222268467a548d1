"""A store of registers whose reads return the state of $LAG seconds ago.

With $SESSIONS, a connection never reads a state older than one that it has seen. With $LOSES, every fifth write is dropped.
With $HEALS, the lag ends after that many reads.
"""

import bisect
import collections
import itertools
import json
import os
import socketserver
import threading
import time

LAG = float(os.environ.get("LAG", "0"))
HEALS = float(os.environ.get("HEALS", "inf"))
versions = collections.defaultdict(lambda: [(float("-inf"), None)])
reads, writes = itertools.count(1), itertools.count(1)
order = threading.Lock()


def answer(request, seen):
    function, key, value = request["f"], request.get("key"), request.get("value")
    log = versions[key]
    if function == "read":
        lag = LAG if next(reads) <= HEALS else 0
        due = bisect.bisect(log, time.monotonic() - lag, key=lambda version: version[0]) - 1
        return {"type": "ok", "value": log[max(due, seen.get(key, 0)) if "SESSIONS" in os.environ else due][1]}
    if function not in ("write", "cas"):
        return {"type": "unsupported"}
    matches = function == "write" or value[0] == log[-1][1]
    if matches and ("LOSES" not in os.environ or next(writes) % 5 != 0):
        log.append((time.monotonic(), value if function == "write" else value[1]))
    seen[key] = len(log) - 1
    return {"type": "ok"} if matches else {"type": "fail", "error": "mismatch"}


class Handler(socketserver.StreamRequestHandler):
    """Writes one response line for each request line."""

    def handle(self):
        seen = {}
        for line in self.rfile:
            with order:
                response = answer(json.loads(line), seen)
            self.wfile.write(json.dumps(response).encode() + b"\n")


class Server(socketserver.ThreadingTCPServer):
    """Serves each connection in a thread."""

    allow_reuse_address = daemon_threads = True
    request_queue_size = 64


Server((os.environ["HOST"], int(os.environ["PORT"])), Handler).serve_forever()
