"""A register server that grants read leases, and its client: store.py server | client. A write waits for the leases.

CLIENT_CLOCK  the clock of the client's leases: monotonic, raw, or ticks, which Assay cannot change
EXITS         after its first restart, the server aborts: `always`, or `when-slow` if its watchdog thinks that it has stalled.
              With `when-old`, it aborts once after 12 s instead.
"""

import json
import os
import socket
import socketserver
import struct
import sys
import threading
import time

LEASE = 0.4
CLOCKS = {"monotonic": time.monotonic, "raw": lambda: time.clock_gettime(time.CLOCK_MONOTONIC_RAW),
          "ticks": lambda: os.times().elapsed}
data, leases, waiting = {}, {}, {}
lock = threading.Lock()


def perform(request):
    key = request["key"]
    with lock:
        if request["f"] == "read":
            lease = 0 if waiting.get(key) else LEASE
            leases[key] = max(leases.get(key, 0), time.monotonic() + lease)
            return {"type": "ok", "value": data.get(key), "lease": lease}
        waiting[key] = waiting.get(key, 0) + 1
    time.sleep(max(0, leases.get(key, 0) - time.monotonic()))
    with lock, open(os.environ["DATA"] + "/log", "a") as log:
        log.write(json.dumps([key, request["value"]]) + "\n")
        data[key] = request["value"]
        waiting[key] -= 1
    return {"type": "ok"}


class Handler(socketserver.StreamRequestHandler):
    def handle(self):
        for line in self.rfile:
            self.wfile.write(json.dumps(perform(json.loads(line))).encode() + b"\n")


def seems_slow():
    """The timeout of a socket is in true time. The shortest of several waits ignores a busy machine."""
    waiter, other = socket.socketpair()
    waiter.setsockopt(socket.SOL_SOCKET, socket.SO_RCVTIMEO, struct.pack("ll", 0, 30000))
    waits = []
    for _ in range(4):
        began = time.monotonic()
        try:
            waiter.recv(1)
        except BlockingIOError:
            waits.append(time.monotonic() - began)
    other.close()
    return min(waits) > 0.1


def serve():
    print(int(time.time()), flush=True)
    path, exits = os.environ["DATA"] + "/log", os.environ.get("EXITS")
    with open(path, "a+") as log, open(path + ".starts", "a") as starts:
        log.seek(0)
        data.update(json.loads(line) for line in log)
        has_served = bool(data) and starts.tell() == 0
        starts.write("x" * has_served)
    if has_served and (exits == "always" or (exits == "when-slow" and seems_slow())):
        os.abort()
    if exits == "when-old" and not data:
        threading.Timer(12, os.abort).start()
    time.sleep(LEASE)  # The leases of the last process
    socketserver.ThreadingTCPServer.allow_reuse_address = True
    socketserver.ThreadingTCPServer.request_queue_size = 64
    socketserver.ThreadingTCPServer((os.environ["HOST"], int(os.environ["PORT"])), Handler).serve_forever()


def ask_server():
    now, cache, stream = CLOCKS[os.environ.get("CLIENT_CLOCK", "monotonic")], {}, None
    for line in sys.stdin:
        request = json.loads(line)
        value, until = cache.get(request["key"], (None, 0))
        began = now()
        response = {"type": "ok", "value": value}
        if request["f"] != "read" or began >= until:
            try:
                stream = stream or socket.create_connection((os.environ["HOST"], int(os.environ["PORT"]))).makefile("rw")
                print(line, end="", file=stream, flush=True)
                response = json.loads(stream.readline())
                cache[request["key"]] = response.get("value"), began + 0.9 * response.pop("lease", 0)
            except (OSError, ValueError):
                response, stream = {"type": "info"}, None
                time.sleep(0.05)
        print(json.dumps(response), flush=True)


serve() if sys.argv[1] == "server" else ask_server()
