"""Client for Maelstrom nodes: translates operations to messages of the lin-kv workload, for many clients at once."""

import asyncio
import hashlib
import itertools
import json
import os
import sys
from typing import Any

from names import node_id

NODE = node_id(os.environ["NAME"])
KEY_DOES_NOT_EXIST, PRECONDITION_FAILED = 20, 22
DEFINITE_ERRORS = (1, 10, 11, 12, 14, 20, 21, 22, 30)
TIMEOUT = 0.8 * float(os.environ.get("TIMEOUT", "5"))  # leaves time to report a time-out to Assay


class Connection:
    """A connection to the node's bridge. Its name is new, so it gets no response that was meant for an earlier one."""

    def __init__(self) -> None:
        self.name = f"c{int.from_bytes(os.urandom(6), 'big')}-{NODE}"
        self.ids = itertools.count(1)
        self.pending: dict[int, asyncio.Future[dict[str, Any]]] = {}
        self.opened = asyncio.create_task(self.open())
        self.broken = False

    async def open(self) -> None:
        try:
            reader, self.writer = await asyncio.open_connection(os.environ["HOST"], int(os.environ["PORT"]), limit=1 << 30)
            self.writer.write(json.dumps(self.name).encode() + b"\n")
            await reader.readuntil()
        except (OSError, EOFError) as error:
            await asyncio.sleep(0.1)
            self.broken = True
            raise ConnectionError(f"cannot connect: {error}") from error
        self.receiver = asyncio.create_task(self.receive(reader))

    async def receive(self, reader: asyncio.StreamReader) -> None:
        try:
            while True:
                body = json.loads(await reader.readuntil())["body"]
                response = self.pending.get(body.get("in_reply_to"))
                if response and not response.done():
                    response.set_result(body)
        except (OSError, EOFError):
            self.broken = True
            self.writer.close()
            for response in self.pending.values():
                if not response.done():
                    response.set_exception(ConnectionError("the node has closed the connection"))

    async def request(self, body: dict[str, Any]) -> dict[str, Any]:
        number = next(self.ids)
        self.pending[number] = asyncio.get_running_loop().create_future()
        self.writer.write(json.dumps({"src": self.name, "dest": NODE, "body": body | {"msg_id": number}}).encode() + b"\n")
        try:
            return await self.pending[number]
        finally:
            del self.pending[number]


def request_of(operation: dict[str, Any]) -> dict[str, Any]:
    """Maelstrom's keys are integers, and typed nodes accept nothing else. 53 bits fit a double and make collisions negligible."""
    key = int.from_bytes(hashlib.sha256(operation["key"].encode()).digest()[:8], "big") >> 11
    body = {"type": operation["f"], "key": key}
    if operation["f"] == "write":
        body["value"] = operation["value"]
    elif operation["f"] == "cas":
        body["from"], body["to"] = operation["value"]
    return body


def outcome_of(function: str, response: dict[str, Any]) -> dict[str, Any]:
    if response.get("type") == f"{function}_ok":
        return {"type": "ok", "value": response.get("value")} if function == "read" else {"type": "ok"}
    if response.get("type") != "error":
        return {"type": "info", "error": f"unexpected response of type {response.get('type')}"}
    code = response.get("code")
    if function == "read" and code == KEY_DOES_NOT_EXIST:
        return {"type": "ok", "value": None}
    if function == "cas" and code in (KEY_DOES_NOT_EXIST, PRECONDITION_FAILED):
        return {"type": "fail", "error": "mismatch"}
    definite = function == "read" or code in DEFINITE_ERRORS
    return {"type": "fail" if definite else "info", "error": f"error {code}: {response.get('text', '')}"}


async def perform(connection: Connection, operation: dict[str, Any]) -> None:
    function = operation["f"]
    outcome: dict[str, Any] = {"type": "unsupported"}
    sent = False

    async def exchange() -> dict[str, Any]:
        nonlocal sent
        await asyncio.shield(connection.opened)
        sent = True
        return await connection.request(request_of(operation))

    try:
        if function in ("read", "write", "cas"):
            outcome = outcome_of(function, await asyncio.wait_for(exchange(), TIMEOUT))
    except (OSError, asyncio.TimeoutError) as error:
        outcome = {"type": "info" if sent and function != "read" else "fail", "error": str(error) or "timed out"}
    if "client" in operation:
        outcome["client"] = operation["client"]
    print(json.dumps(outcome), flush=True)


async def serve() -> None:
    operations = asyncio.StreamReader()
    await asyncio.get_running_loop().connect_read_pipe(lambda: asyncio.StreamReaderProtocol(operations), sys.stdin)
    connection = None
    tasks: set[asyncio.Task[None]] = set()
    async for line in operations:
        if not connection or connection.broken:
            connection = Connection()
        task = asyncio.create_task(perform(connection, json.loads(line)))
        tasks.add(task)
        task.add_done_callback(tasks.discard)
    await asyncio.gather(*tasks)


asyncio.run(serve())
