"""Client for Redis Cluster. A register is a key.

Each request goes to the client's own node first and then follows redirections, so a deposed master keeps getting requests.
"""

import json
import os
import sys
import time
from typing import Any

from single import NOT_EXECUTED, WRITES, Connection, ServerError

HOME = f"{os.environ['HOST']}:{os.environ['PORT']}"
SLOTS = 16384
SHARDS = 3
REDIRECTIONS_MAX = 4
# The slots with which each shard begins. The last one never moves, so it identifies the shard.
GROUPS = [range(SLOTS * index // SHARDS, SLOTS * (index + 1) // SHARDS) for index in range(SHARDS)]
connections: dict[str, Connection] = {}


def connect(node: str) -> Connection:
    if node not in connections:
        host, port = node.rsplit(":", 1)
        connections[node] = Connection(int(port), host)
    return connections[node]


def members(node: str) -> list[list[str]]:
    """Returns the rows of CLUSTER NODES, with the node's own first."""
    rows = [line.split() for line in connect(node).request("CLUSTER", "NODES").splitlines()]
    return sorted(rows, key=lambda row: "myself" not in row[2])


def slots_of(row: list[str]) -> list[range]:
    bounds = [word.split("-") for word in row[8:] if not word.startswith("[")]
    return [range(int(bound[0]), int(bound[-1]) + 1) for bound in bounds]


def execute(node: str, operation: dict[str, Any]) -> dict[str, Any]:
    if operation["f"] in WRITES:
        connect(node).request(WRITES[operation["f"]], operation["key"], str(operation["value"]))
        return {"type": "ok"}
    if operation["f"] == "read":
        value = connect(node).request("GET", operation["key"])
        return {"type": "ok", "value": None if value is None else int(value)}
    if operation["f"] == "primary":  # A group is a shard, and its term is the master's configuration epoch.
        own = members(node)[0]
        led = [group for group in GROUPS if any(group[-1] in slots for slots in slots_of(own))]
        return {"type": "ok", "value": {f"{group[0]}-{group[-1]}": int(own[6]) for group in led}}
    return {"type": "unsupported"}


def perform(operation: dict[str, Any]) -> dict[str, Any]:
    node, asking = HOME, False
    for _ in range(REDIRECTIONS_MAX):
        may_apply = False
        try:
            connection = connect(node)
            if asking:
                connection.request("ASKING")
            may_apply = operation["f"] in WRITES
            return {**execute(node, operation), "node": node}
        except ServerError as error:
            message = str(error)
            if message.startswith(("MOVED ", "ASK ")):
                node, asking = message.split()[2], message.startswith("ASK")
                continue
            may_apply &= not message.startswith((*NOT_EXECUTED, "CLUSTERDOWN", "TRYAGAIN"))
        except OSError as error:
            message = str(error)
            if node in connections:
                connections.pop(node).close()
        time.sleep(0.05)
        return {"type": "info" if may_apply else "fail", "error": message, "node": node}
    return {"type": "fail", "error": "too many redirections"}


def set_up(nodes: list[str]) -> bool:
    """Takes the steps that are still missing. Returns True once all nodes know all replicas, and those have their data."""
    masters = nodes[:SHARDS]
    host, port = nodes[0].rsplit(":", 1)
    bus_port = members(nodes[0])[0][1].split("@")[1].split(",")[0]
    for index, node in enumerate(masters):
        if not members(node)[0][8:]:
            connect(node).request("CLUSTER", "SET-CONFIG-EPOCH", str(index + 1))
            connect(node).request("CLUSTER", "ADDSLOTSRANGE", str(GROUPS[index][0]), str(GROUPS[index][-1]))
    for node in nodes[1:]:
        if len(members(node)) == 1:
            connect(node).request("CLUSTER", "MEET", host, port, bus_port)
    for index, node in enumerate(nodes[SHARDS:]):
        if "slave" not in members(node)[0][2]:
            connect(node).request("CLUSTER", "REPLICATE", members(masters[index % SHARDS])[0][0])
    return all(
        "cluster_state:ok" in connect(node).request("CLUSTER", "INFO")
        and sum("slave" in row[2] for row in members(node)) == len(nodes) - len(masters)
        and "master_link_status:down" not in connect(node).request("INFO", "replication")
        for node in nodes
    )


if sys.argv[1:] == ["setup"]:
    try:
        sys.exit(0 if set_up(os.environ["NODES"].split()) else "the cluster has not formed yet")
    except (OSError, ServerError) as failure:
        sys.exit(f"the cluster has not formed yet: {failure}")
if __name__ == "__main__":
    for request in sys.stdin:
        print(json.dumps(perform(json.loads(request))), flush=True)
