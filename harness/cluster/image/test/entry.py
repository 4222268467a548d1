"""The entry point of a test image. It logs what it sees, writes a file as entry points do, and runs its arguments."""

import json
import mmap
import os
import socket
import sys
import time
from pathlib import Path

Path("/settings").write_text("written at every start")
os.chown("/settings", 1234, 1234)
os.setgroups([])
os.setuid(os.getuid())
seen = {"uid": os.getuid(), "gid": os.getgid(), "directory": os.getcwd(), "host": socket.gethostname(), "env": dict(os.environ),
        "files": {path: Path(path).read_text() for path in ("/data/first", "/etc/toy.conf", "/keys/key") if os.path.exists(path)},
        "addresses": {name: socket.gethostbyname(name) for name in os.environ.get("RESOLVE", "").split()}}
print("seen", json.dumps(seen), flush=True)
if not os.path.exists("/data/id"):  # Like myid of ZooKeeper, it is written once and not synced.
    Path("/data/id").write_text("1")
    if "ASSERTS" in os.environ:
        failure = {"id": "in an image", "assert_type": "always", "hit": True, "must_hit": True, "condition": False}
        Path(os.environ["ANTITHESIS_SDK_LOCAL_OUTPUT"]).write_text(json.dumps({"antithesis_assert": failure}) + "\n")
assert Path("/data/id").read_text() == "1"
if "MAPPED" in os.environ and os.fork() == 0:
    with open(os.environ["MAPPED"], "w+b") as file:
        file.truncate(1 << 30)
        page = mmap.mmap(file.fileno(), 4096)
    while True:
        page[:8] = os.urandom(8)
        time.sleep(0.05)
os.execv(sys.executable, [sys.executable, "-S", *sys.argv[1:]])
