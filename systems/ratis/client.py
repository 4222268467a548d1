"""Sends each request to the node as a line of words. The node responds with an outcome and its value or error."""

import json
import os
import socket
import sys
import time
from typing import Any, TextIO

ADDRESS = (os.environ["HOST"], int(os.environ["PORT"]))
TIMEOUT_SECONDS = 0.8 * float(os.environ["TIMEOUT"])


class Client:
    def __init__(self) -> None:
        self.node: TextIO | None = None

    def perform(self, request: dict[str, Any]) -> dict[str, Any]:
        try:
            self.node = self.node or socket.create_connection(ADDRESS, TIMEOUT_SECONDS).makefile("rw")
        except OSError as error:
            return {"type": "fail", "error": str(error)}
        value = request.get("value", [])
        arguments = value if isinstance(value, list) else [value]
        try:
            print(request["f"], request.get("key", "-"), *arguments, file=self.node, flush=True)
            line = self.node.readline()
            if not line.endswith("\n"):
                raise ConnectionError("the node has closed the connection")
        except OSError as error:
            self.node = None
            return {"type": "info", "error": str(error)}
        outcome, text = line.strip().split(" ", 1)
        return {"type": "ok", "value": json.loads(text)} if outcome == "ok" else {"type": outcome, "error": text}


def main() -> None:
    client = Client()
    for line in sys.stdin:
        response = client.perform(json.loads(line))
        if response.get("error", "mismatch") != "mismatch":
            time.sleep(0.1)  # Leaves the processors to the nodes that serve.
        print(json.dumps(response), flush=True)


main()
