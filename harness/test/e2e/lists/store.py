"""A server and its client. With LOSES, the server acknowledges the appends to cold keys without storing them."""

import json
import os
import socket
import socketserver
import sys
import threading
import time

lists = {}
lock = threading.Lock()


def transact(level, steps):
    with lock:
        snapshot = {key: lists.get(key, []) for _, key, _ in steps}
        if "snapshot" in level:
            lock.release()
            time.sleep(0.002)
            lock.acquire()
        written = {key for f, key, _ in steps if f == "append"}
        if any(lists.get(key, []) != snapshot[key] for key in written):
            return {"type": "fail", "error": "conflict"}
        for step in steps:
            if step[0] == "append":
                snapshot[step[1]] = snapshot[step[1]] + [step[2]]
            else:
                step[2] = snapshot[step[1]]
        lists.update({key: snapshot[key] for key in written if not (os.environ.get("LOSES") and "-999-" in key)})
    return {"type": "ok", "value": steps}


class Handler(socketserver.StreamRequestHandler):
    def handle(self):
        for line in self.rfile:
            self.wfile.write(json.dumps(transact(*json.loads(line))).encode() + b"\n")


def serve_requests(address):
    connection = None
    for line in sys.stdin:
        try:
            connection = connection or socket.create_connection(address).makefile("rw")
        except OSError as error:
            print(json.dumps({"type": "fail", "error": str(error)}), flush=True)
            continue
        level = os.environ.get("PROVIDES") or os.environ["LEVEL"]
        print(json.dumps([level, json.loads(line)["value"]]), file=connection, flush=True)
        print(connection.readline().strip() or '{"type":"info"}', flush=True)


if sys.argv[1] == "server":
    socketserver.ThreadingTCPServer.allow_reuse_address = True
    socketserver.ThreadingTCPServer((os.environ["HOST"], int(os.environ["PORT"])), Handler).serve_forever()
serve_requests((os.environ["HOST"], int(os.environ["PORT"])))
