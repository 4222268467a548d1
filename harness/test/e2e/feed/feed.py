"""feed.py serve | client. See the file `system`. BUG is one of:

edge      a subscription at the first remaining offset misses that change
silent    a subscription before it begins there without a word
greedy    one change fewer is kept than the description says
overtrim  a trim also drops the change that it names
replay    a subscription that has lasted for a second gets its last change again
deletes   some deletes are not pushed
stall     a subscription that has lasted for a second gets nothing more
"""

import json
import os
import queue
import socket
import socketserver
import sys
import threading
import time

ADDRESS, BUG = (os.environ["HOST"], int(os.environ["PORT"])), os.environ.get("BUG")
KEEP = 3 if BUG == "greedy" else 4
lock, feeds = threading.Lock(), {}


class Feed:
    def __init__(self):
        self.changes, self.first, self.subscribers = [], 1, []

    def change(self, value):
        self.changes.append([len(self.changes) + 1, value])
        self.first = max(self.first, len(self.changes) - KEEP + 1)
        if not (BUG == "deletes" and value is None and len(self.changes) % 5 == 0):
            self.subscribers = [push for push in self.subscribers if push(self.changes[-1])]
        return len(self.changes)

    def subscribe(self, start, send):
        began = time.monotonic()

        def push(change):
            copies = {"replay": 2, "stall": 0}.get(BUG, 1) if time.monotonic() > began + 1 else 1
            return change[0] < start or all(send(change) for _ in range(copies))

        if max(start, 1) < self.first and BUG != "silent":
            send({"trimmed": self.first})
            return
        start = max(start, self.first)
        for change in self.changes[start - 1 + (BUG == "edge" and start == self.first > 1):]:
            send(change)
        self.subscribers.append(push)
        send("subscribed")


class Handler(socketserver.StreamRequestHandler):
    disable_nagle_algorithm = True

    def send(self, message):
        try:
            self.wfile.write(json.dumps(message).encode() + b"\n")
        except (OSError, ValueError):
            return False
        return True

    def handle(self):
        for line in self.rfile:
            f, key, value = json.loads(line)
            with lock:
                feed = feeds.setdefault(key, Feed())
                if f == "subscribe":
                    feed.subscribe(value, self.send)
                elif f == "trim":
                    feed.first = max(feed.first, value + (BUG == "overtrim"))
                    self.send(None)
                else:
                    self.send(None if f == "ping" else feed.change(value))


class Link:
    def __init__(self):
        self.socket = socket.create_connection(ADDRESS, 0.8 * float(os.environ["TIMEOUT"]))
        self.lines = self.socket.makefile()

    def call(self, *request):
        self.socket.sendall(json.dumps(request).encode() + b"\n")
        return json.loads(self.lines.readline())


class Subscription:
    def __init__(self, key, position):
        self.link, self.position, self.arrived = Link(), position, queue.SimpleQueue()
        message = self.link.call("subscribe", key, position)
        while isinstance(message, list):
            self.arrived.put(message)
            message = json.loads(self.link.lines.readline())
        self.trimmed = message if isinstance(message, dict) else None
        self.link.socket.settimeout(None)
        threading.Thread(target=self.receive, daemon=True).start()

    def receive(self):
        try:
            for line in self.link.lines:
                self.arrived.put(json.loads(line))
        except (OSError, ValueError):
            pass
        self.link.socket.close()


def poll(link, subscriptions, key, offset):
    own = subscriptions.get(key)
    if not own or own.position != offset or own.trimmed:
        if own:
            subscriptions.pop(key).link.socket.shutdown(socket.SHUT_RDWR)
        own = subscriptions[key] = Subscription(key, offset)
    if own.arrived.empty():
        link.call("ping", key, None)
    changes = [own.arrived.get() for _ in range(own.arrived.qsize())]
    own.position = max([offset] + [change[0] + 1 for change in changes])
    return own.trimmed or changes


def run_client():
    link, subscriptions = None, {}
    for line in sys.stdin:
        request = json.loads(line)
        f, key, value = request["f"], request["key"], request.get("value")
        try:
            link = link or Link()
            answer = {"type": "ok", "value": poll(link, subscriptions, key, value) if f == "poll" else link.call(f, key, value)}
        except (OSError, ValueError) as error:
            link, answer = None, {"type": "info", "error": str(error)}
        print(json.dumps(answer), flush=True)


if sys.argv[1] == "client":
    run_client()
else:
    socketserver.ThreadingTCPServer.daemon_threads = True
    socketserver.ThreadingTCPServer.request_queue_size = 128
    socketserver.ThreadingTCPServer(ADDRESS, Handler).serve_forever()
