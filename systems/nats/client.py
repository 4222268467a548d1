"""Client for NATS JetStream. A key is a subject. A register holds its last message, and a log has the offsets of the stream."""

import base64
import hashlib
import json
import os
import socket
import sys
import time
from typing import Any

STREAM = "ASSAY"
IS_LOG = os.environ.get("ASSAY_WORKLOAD") == "log"
POLL_ENTRIES = 10
LOG_MESSAGES = 10000  # as in the key retention of the description
DIGEST_BATCH = 5000
WRITES = ("write", "append")
CHANGES = (*WRITES, "trim")
NO_MESSAGE = 10037
NO_STREAM = 10059
NO_RESPONDERS = {"description": "no responders"}  # The server found no subscriber, and delivered nothing.
TIMEOUT = 0.8 * float(os.environ.get("TIMEOUT", "5"))  # leaves time to report a time-out to Assay
ROLE_TIMEOUT = min(TIMEOUT, 0.7)  # Only a leader responds, so a node that knows of none stays silent.
IS_SINGLE = len(os.environ["NODES"].split()) == 1


class Connection:
    def __init__(self) -> None:
        self.socket = socket.create_connection((os.environ["HOST"], int(os.environ["PORT"])), TIMEOUT)
        self.input = self.socket.makefile("rb")
        self.inbox = f"_INBOX.{os.urandom(8).hex()}"
        self.requests = 0
        self.read_line()  # INFO
        options = json.dumps({"verbose": False, "headers": True, "no_responders": True})
        self.socket.sendall(f"CONNECT {options}\r\nSUB {self.inbox}.* 1\r\n".encode())

    def close(self) -> None:
        self.input.close()
        self.socket.close()

    def read(self, size: int) -> bytes:
        data = self.input.read(size)
        if len(data) < size:
            raise ConnectionError("the server has closed the connection")
        return data

    def read_line(self) -> str:
        line = self.input.readline()
        if not line.endswith(b"\n"):
            raise ConnectionError("the server has closed the connection")
        return line.decode(errors="replace").rstrip()

    def send(self, subject: str, body: str) -> str:
        """Returns the reply subject. Each request has its own, because a leader change can yield two responses."""
        self.requests += 1
        reply = f"{self.inbox}.{self.requests}"
        self.socket.sendall(f"PUB {subject} {reply} {len(body)}\r\n{body}\r\n".encode())
        return reply

    def receive(self) -> tuple[str, list[str], str]:
        """Returns the next message: MSG or HMSG, the other words of its first line, and its content."""
        while True:
            line = self.read_line()
            kind, *words = line.split(" ")
            if kind == "PING":
                self.socket.sendall(b"PONG\r\n")
            elif kind == "-ERR":
                raise ConnectionError(line)
            elif kind in ("MSG", "HMSG"):
                return kind, words, self.read(int(words[-1]) + 2).decode(errors="backslashreplace").strip()

    def request(self, subject: str, body: str) -> Any:
        """Returns JetStream's response."""
        reply = self.send(subject, body)
        while True:
            kind, words, message = self.receive()
            if words[0] != reply:
                continue
            if kind == "MSG":
                return json.loads(message)
            return {"error": NO_RESPONDERS if message == "NATS/1.0 503" else {"description": message}}


def create_stream(connection: Connection) -> Any:
    """Creates the stream unless it exists. Returns the error, or None."""
    settings = {
        "name": STREAM,
        "subjects": ["assay.*"],
        "num_replicas": len(os.environ["NODES"].split()),
        "max_msgs_per_subject": -1 if IS_LOG else 1,
        "retention": "limits",
        "storage": "file",
        "discard": "old",
        "max_consumers": -1,
        "max_msgs": LOG_MESSAGES if IS_LOG else -1,
        "max_bytes": -1,
        "max_age": 0,
    }
    return connection.request(f"$JS.API.STREAM.CREATE.{STREAM}", json.dumps(settings)).get("error")


def write(connection: Connection, key: str, value: int) -> dict[str, Any]:
    """A refusal has "seq" too. It may come from one replica while the others have stored the message."""
    response = connection.request(f"assay.{key}", str(value))
    error = response.get("error")
    if error is None:
        return {"type": "ok", "value": response["seq"]} if IS_LOG else {"type": "ok"}
    return {"type": "fail" if error is NO_RESPONDERS else "info", "error": error.get("description", str(error))}


def refuse_read(connection: Connection, error: dict[str, Any]) -> dict[str, Any]:
    if error.get("err_code") == NO_STREAM:  # as applications do
        create_stream(connection)
    return {"type": "fail", "error": error.get("description", str(error))}


def read(connection: Connection, key: str) -> dict[str, Any]:
    response = connection.request(f"$JS.API.STREAM.MSG.GET.{STREAM}", json.dumps({"last_by_subj": f"assay.{key}"}))
    error = response.get("error")
    if error is None:
        return {"type": "ok", "value": int(base64.b64decode(response["message"]["data"]))}
    if error.get("err_code") == NO_MESSAGE:
        return {"type": "ok", "value": None}
    return refuse_read(connection, error)


def poll(connection: Connection, key: str, start: int) -> dict[str, Any]:
    """NATS passes over removed messages without a word, so this asks for the stream's first one afterwards."""
    entries: list[list[int]] = []
    offset = start
    while len(entries) < POLL_ENTRIES:
        query = {"seq": max(offset, 1), "next_by_subj": f"assay.{key}"}
        response = connection.request(f"$JS.API.STREAM.MSG.GET.{STREAM}", json.dumps(query))
        error = response.get("error")
        if error is not None and (entries or error.get("err_code") == NO_MESSAGE):
            break
        if error is not None:
            return refuse_read(connection, error)
        entries.append([response["message"]["seq"], int(base64.b64decode(response["message"]["data"]))])
        offset = entries[-1][0] + 1
    info = connection.request(f"$JS.API.STREAM.INFO.{STREAM}", "")
    if "error" in info:
        return refuse_read(connection, info["error"])
    first = info["state"]["first_seq"]
    return {"type": "ok", "value": {"trimmed": first} if first > max(start, 1) else entries}


def trim(connection: Connection, first: int) -> dict[str, Any]:
    if first <= 1:  # Nothing precedes it, and some versions take it for a purge of everything.
        return {"type": "ok"}
    error = connection.request(f"$JS.API.STREAM.PURGE.{STREAM}", json.dumps({"seq": first})).get("error")
    return {"type": "ok"} if error is None else {"type": "info", "error": error.get("description", str(error))}


def is_local(info: dict[str, Any]) -> bool:
    """Tells whether this node leads the stream or consumer that `info` describes."""
    return IS_SINGLE or info.get("cluster", {}).get("leader") == os.environ["NAME"]


def primary(connection: Connection) -> dict[str, Any]:
    connection.socket.settimeout(ROLE_TIMEOUT)
    info = connection.request(f"$JS.API.STREAM.INFO.{STREAM}", "")
    connection.socket.settimeout(TIMEOUT)
    return {"type": "ok", "value": "error" not in info and is_local(info)}


def hash_messages(connection: Connection, consumer: str) -> dict[str, Any]:
    """Hashes the offset, subject and content of each message that the consumer delivers."""
    total, count = hashlib.sha256(), 0
    while True:
        reply = connection.send(f"$JS.API.CONSUMER.MSG.NEXT.{STREAM}.{consumer}",
                                json.dumps({"batch": DIGEST_BATCH, "no_wait": True}))
        before = count
        while count < before + DIGEST_BATCH:
            _, words, message = connection.receive()
            if words[0] == reply:  # a status, which ends the batch
                break
            if words[0].startswith("assay."):
                offset = words[2].split(".")[5 if words[2].count(".") == 8 else 7]  # in the subject for acknowledgements
                total.update(f"{offset} {words[0]} {message}\n".encode())
                count += 1
        if count > before:
            continue
        if not message.startswith("NATS/1.0 404"):
            return {"type": "fail", "error": message}
        return {"type": "ok", "value": f"{total.hexdigest()[:16]} of {count} messages"}


def digest(connection: Connection) -> dict[str, Any]:
    """Reads this node's own replica. Requests for messages go to the leader, but a consumer reads the replica of the node
    that it runs on. NATS chooses that node at random, so this creates consumers until one is here."""
    config = {"ack_policy": "none", "num_replicas": 1, "mem_storage": True}
    deadline = time.monotonic() + TIMEOUT / 2
    while time.monotonic() < deadline:
        info = connection.request(f"$JS.API.CONSUMER.CREATE.{STREAM}", json.dumps({"stream_name": STREAM, "config": config}))
        if "error" in info:
            return {"type": "fail", "error": info["error"].get("description", str(info["error"]))}
        outcome = hash_messages(connection, info["name"]) if is_local(info) else None
        connection.send(f"$JS.API.CONSUMER.DELETE.{STREAM}.{info['name']}", "")
        if outcome:
            return outcome
    return {"type": "fail", "error": "no consumer was placed on this node"}


def perform(connection: Connection, operation: dict[str, Any]) -> dict[str, Any]:
    if operation["f"] == "primary":
        return primary(connection)
    if operation["f"] == "digest":
        return digest(connection)
    if operation["f"] in WRITES:
        return write(connection, operation["key"], operation["value"])
    if operation["f"] == "read":
        return read(connection, operation["key"])
    if operation["f"] == "poll":
        return poll(connection, operation["key"], operation["value"])
    if operation["f"] == "trim":
        return trim(connection, operation["value"])
    return {"type": "unsupported"}


def serve() -> None:
    """Performs the operations on standard input, and reconnects after a connection error."""
    connection = None
    for line in sys.stdin:
        operation = json.loads(line)
        sent = False
        try:
            connection = connection or Connection()
            sent = True
            outcome = perform(connection, operation)
        except OSError as error:
            outcome = {"type": "info" if sent and operation["f"] in CHANGES else "fail", "error": str(error)}
            if connection:
                connection.close()
            connection = None
            time.sleep(0.1)
        print(json.dumps(outcome), flush=True)


if sys.argv[1:] == ["setup"]:
    sys.exit(create_stream(Connection()))
serve()
