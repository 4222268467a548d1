"""Moves half of the slots of the target's shard to the next one, as Redis's manual describes, or fails that shard over."""

import sys
import time
from typing import Any

from client import GROUPS, HOME, connect, members, slots_of
from single import ServerError

BATCH = 200
FAILOVER_SECONDS = 6


def address(row: list[str]) -> str:
    return row[1].split("@")[0]


def masters() -> list[list[str]]:
    """Returns each shard's master as it describes itself, beginning with that of the target."""
    own, *_ = rows = members(HOME)
    owners = [row for group in GROUPS for row in rows if any(group[-1] in slots for slots in slots_of(row))]
    found = [members(address(row))[0] for row in owners]
    names = [row[0] for row in found if "master" in row[2]]
    name = own[0] if "master" in own[2] else own[3]
    if len(names) < len(GROUPS) or name not in names:
        sys.exit("a failover is under way")
    return found[names.index(name) :] + found[: names.index(name)]


def request_all(node: list[str], requests: list[list[str]]) -> list[Any]:
    """Sends batches, because a node under load syncs its files between two round trips. No word may contain a blank."""
    connection = connect(address(node))
    responses = []
    for first in range(0, len(requests), BATCH):
        batch = requests[first : first + BATCH]
        connection.socket.sendall("".join(" ".join(words) + "\r\n" for words in batch).encode())
        responses += [connection.receive() for _ in batch]
    return responses


def set_slots(node: list[str], slots: list[int], state: str, other: list[str]) -> None:
    request_all(node, [["CLUSTER", "SETSLOT", str(slot), state, other[0]] for slot in slots])


def open_slots(slots: list[int], source: list[str], destination: list[str]) -> None:
    set_slots(destination, slots, "IMPORTING", source)
    set_slots(source, slots, "MIGRATING", destination)


def begin() -> None:
    source, destination, *_ = masters()
    kept = {group[-1] for group in GROUPS}
    movable = [slot for slots in slots_of(source) for slot in slots if slot not in kept]
    if not movable:
        sys.exit("the shard has no slot to spare")
    open_slots(movable[: (len(movable) + 1) // 2], source, destination)


def finish() -> None:
    """A replica does not learn of a migration, so after a failover only one side may show it."""
    source, destination, *_ = masters()
    opened = sorted({int(word[1:].split("-")[0]) for word in source[8:] + destination[8:] if word.startswith("[")})
    taken = {slot for slots in slots_of(destination) for slot in slots}
    pending = [slot for slot in opened if slot not in taken]
    set_slots(destination, pending, "NODE", source)  # While it imports a slot, a node ignores a change of its owner.
    open_slots(pending, source, destination)
    migrate = ["MIGRATE", *address(destination).rsplit(":", 1), '""', "0", "2000", "REPLACE", "KEYS"]
    while any(found := request_all(source, [["CLUSTER", "GETKEYSINSLOT", str(slot), "100"] for slot in pending])):
        request_all(source, [migrate + keys for keys in found if keys])
    for node in (destination, source):
        set_slots(node, opened, "NODE", destination)


def failover() -> None:
    master = masters()[0]
    replicas = [address(row) for row in members(address(master)) if row[3] == master[0]]
    if not replicas:
        sys.exit("the shard has no replica")
    connect(replicas[0]).request("CLUSTER", "FAILOVER")
    deadline = time.monotonic() + FAILOVER_SECONDS
    while "master" not in members(replicas[0])[0][2]:
        if time.monotonic() > deadline:
            sys.exit("the replica has not taken over")
        time.sleep(0.05)


try:
    {"begin": begin, "finish": finish, "failover": failover}[sys.argv[1]]()
except (OSError, ServerError) as error:
    sys.exit(str(error))
