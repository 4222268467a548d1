"""toy.py serve|join BUILD | client | add | remove: registers whose nodes share one journal and one list of members.

The build `old` calls a record's value "val", and `new` calls it "value". `forgetful` reads only the new name.
With LEADER=n1, the other nodes refuse requests and removals.
"""

import contextlib
import fcntl
import json
import os
import socket
import sys
from pathlib import Path

NAME = os.environ["NAME"]
ADDRESS = (os.environ["HOST"], int(os.environ["PORT"]))
SHARED = Path(os.environ.get("SHARED") or os.environ.get("DATA", "."))
MEMBERSHIP = SHARED / f"member-{NAME}"


def perform(request, journal, data, build):
    fcntl.flock(journal, fcntl.LOCK_EX)
    for record in map(json.loads, journal.readlines()):
        data[record["key"]] = record.get("value", None if build == "forgetful" else record.get("val"))
    if request["f"] == "write":
        with open(journal.name, "a") as end:
            print(json.dumps({"key": request["key"], "val" if build == "old" else "value": request["value"]}), file=end)
    fcntl.flock(journal, fcntl.LOCK_UN)
    return {"type": "ok", "value": data.get(request["key"])}


def serve(joins, build):
    identity, initial = (Path(os.environ["DATA"], name) for name in ("identity", "initial"))
    if build == "broken":
        sys.exit("unknown format")
    if not joins and not initial.exists():
        MEMBERSHIP.touch()
        initial.touch()
    elif joins and initial.exists():
        print("PANIC: an emptied node has its old data", flush=True)
    elif joins and not identity.exists() and MEMBERSHIP.exists() and MEMBERSHIP.read_text() != "added":
        print("PANIC: a member has lost its data", flush=True)
    if joins and "EXITS_EARLY" in os.environ and not MEMBERSHIP.exists():
        sys.exit("this node has not been added")
    identity.touch()
    data = {}
    (SHARED / "journal").touch()
    with open(SHARED / "journal") as journal, socket.create_server(ADDRESS) as server:
        print(f"{'joining' if joins else 'serving'} as {build} with {os.environ.get('MEMBERS')}", flush=True)
        while True:
            with server.accept()[0] as peer, contextlib.suppress(OSError, ValueError):
                request = json.loads(peer.recv(4096))
                if not MEMBERSHIP.exists():
                    sys.exit("this node is not a member")
                is_stuck = os.environ.get("NEEDS_ALL") and len(list(SHARED.glob("member-*"))) < 3
                is_stuck = is_stuck or NAME != os.environ.get("LEADER", NAME)
                peer.sendall(json.dumps({"type": "fail"} if is_stuck else perform(request, journal, data, build)).encode())


def send(line):
    outcome = "fail"
    with contextlib.suppress(OSError, ValueError), socket.create_connection(ADDRESS, 1) as peer:
        outcome = "info"
        peer.sendall(line.encode())
        return json.loads(peer.recv(4096))
    return {"type": outcome}


def print_members():
    print(*sorted(path.name for path in SHARED.glob("member-*")))


def remove():
    """REMOVAL selects what goes wrong: it is `refused`, its first answer is `lost`, or it is `unconfirmed` forever."""
    failure, was_member = os.environ.get("REMOVAL"), MEMBERSHIP.exists()
    if failure == "refused" or os.environ["PRIMARY"] != os.environ["NODES"].split()[0] and "LEADER" in os.environ:
        sys.exit(os.EX_TEMPFAIL)
    MEMBERSHIP.unlink(missing_ok=True)
    print_members()
    sys.exit(failure == "unconfirmed" or (failure == "lost" and was_member))


if sys.argv[1] == "client":
    for text in sys.stdin:
        print(json.dumps(send(text)), flush=True)
elif sys.argv[1] == "add":
    MEMBERSHIP.write_text("added")
    print_members()
elif sys.argv[1] == "remove":
    remove()
else:
    serve(sys.argv[1] == "join", sys.argv[2])
