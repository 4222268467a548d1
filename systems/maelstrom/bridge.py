"""Runs the Maelstrom node that BIN names, and carries its messages over TCP, one JSON object per line.

As in Maelstrom, a message has any size, arrives at most once, and is dropped if its destination is unreachable.
A client named cNNN-n2 is connected to the bridge of n2. The services run in the bridge of the first node.
"""

import asyncio
import json
import os
import shlex
import socket
import sys
from typing import Any

import services
from names import node_id

NAME = node_id(os.environ["NAME"])
PEERS = {node_id(name): address for name, address in (peer.split("=") for peer in os.environ["PEERS"].split())}
SERVICE_NODE = next(iter(PEERS))
MESSAGE_BYTES_MAX = 1 << 30
UNREACHABLE_SECONDS = 1.0
START_SECONDS = 30.0
TCP_USER_TIMEOUT = 18  # from linux/tcp.h


class Link:
    """The connection to another node's bridge."""

    def __init__(self, address: str) -> None:
        self.host, self.port = address.split(":")
        self.messages: asyncio.Queue[bytes] = asyncio.Queue()
        self.reached = asyncio.Event()
        self.task = asyncio.create_task(self.run())

    async def run(self) -> None:
        while True:
            try:
                await self.transmit()
            except (OSError, asyncio.TimeoutError):
                self.messages = asyncio.Queue()
                await asyncio.sleep(0.05)

    async def transmit(self) -> None:
        _, writer = await asyncio.wait_for(asyncio.open_connection(self.host, self.port), UNREACHABLE_SECONDS)
        try:
            # Without this option TCP would back off during a partition, and stay silent long after it.
            milliseconds = int(1000 * UNREACHABLE_SECONDS)
            writer.get_extra_info("socket").setsockopt(socket.IPPROTO_TCP, TCP_USER_TIMEOUT, milliseconds)
            self.reached.set()
            while True:
                writer.write(await self.messages.get())
                await writer.drain()
        finally:
            writer.transport.abort()


class Bridge:
    def __init__(self, node_input: asyncio.StreamWriter) -> None:
        self.node_input = node_input
        self.links = {name: Link(address) for name, address in PEERS.items() if name != NAME}
        self.services = services.create()
        self.clients: dict[str, asyncio.StreamWriter] = {}
        self.init_sent = asyncio.Event()
        self.initialized = asyncio.Event()

    def send(self, source: str, destination: str, body: dict[str, Any]) -> None:
        message = {"src": source, "dest": destination, "body": body}
        self.route(message, json.dumps(message).encode() + b"\n")

    def route(self, message: dict[str, Any], line: bytes) -> None:
        destination, body = message["dest"], message["body"]
        node = SERVICE_NODE if destination in self.services else destination.rpartition("-")[2]
        if destination == "c0":
            if body.get("type") != "init_ok":
                stop(f"the node responded to init with {json.dumps(body)}")
            self.initialized.set()
        elif node in self.links:
            self.links[node].messages.put_nowait(line)
        elif node != NAME:
            stop(f"the node sent a message to {destination!r}, which is not a node, a client or a service")
        elif destination == NAME:
            self.node_input.write(line)
        elif destination in self.services:
            response = self.services[destination](message["src"], body)
            self.send(destination, message["src"], response | {"in_reply_to": body.get("msg_id")})
        elif destination in self.clients:
            self.clients[destination].write(line)

    async def accept(self, reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        """Serves another bridge or a client. A client begins with its name, and gets it back once the node is ready."""
        client = ""
        try:
            await self.init_sent.wait()
            while (line := await reader.readline()).endswith(b"\n"):
                message = json.loads(line)
                if isinstance(message, str):
                    await self.initialized.wait()
                    client = message
                    self.clients[client] = writer
                    writer.write(line)
                else:
                    self.route(message, line)
        except OSError:
            pass
        finally:
            self.clients.pop(client, None)
            writer.close()

    async def initialize(self) -> None:
        """Sends init once the other bridges listen, so that the node's first messages are not dropped."""
        waits = [asyncio.create_task(link.reached.wait()) for link in self.links.values()]
        if waits:
            await asyncio.wait(waits, timeout=START_SECONDS)
        self.send("c0", NAME, {"type": "init", "msg_id": 1, "node_id": NAME, "node_ids": list(PEERS)})
        self.init_sent.set()


def stop(reason: str, status: int = 1) -> None:
    """Exits at once. The node sees the end of its input."""
    print(f"maelstrom: {reason}", file=sys.stderr, flush=True)
    os._exit(status)


def is_message(value: Any) -> bool:
    members = {"src": str, "dest": str, "body": dict}
    return isinstance(value, dict) and all(isinstance(value.get(name), kind) for name, kind in members.items())


async def main() -> None:
    program = os.environ.get("BIN", "").strip()
    try:
        command = [program] if os.path.exists(program) else shlex.split(program)
        if not command:
            raise ValueError("it is empty")
        pipe = asyncio.subprocess.PIPE
        node = await asyncio.create_subprocess_exec(*command, stdin=pipe, stdout=pipe, limit=MESSAGE_BYTES_MAX)
    except (OSError, ValueError) as error:
        sys.exit(f"maelstrom: cannot run BIN: {error}. Set BIN to the absolute path of a Maelstrom node.")
    assert node.stdin and node.stdout
    bridge = Bridge(node.stdin)
    await asyncio.start_server(bridge.accept, os.environ["HOST"], int(os.environ["PORT"]), limit=MESSAGE_BYTES_MAX)
    await bridge.initialize()
    while (line := await node.stdout.readline()).endswith(b"\n"):
        try:
            message = json.loads(line)
        except ValueError:
            message = None
        if not is_message(message):
            stop(f"the node printed {line[:200]!r}, which is not a message with src, dest and body. Log to standard error.")
        bridge.route(message, line)
    status = await node.wait()
    stop(f"the node exited with status {status}" if status >= 0 else f"the node was killed by signal {-status}")


asyncio.run(main())
