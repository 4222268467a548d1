"""The entry point of a test image. It logs what it sees, writes a file as entry points do, and runs its arguments."""

import json
import os
import socket
import sys
from pathlib import Path

Path("/settings").write_text("written at every start")
os.chown("/settings", 1234, 1234)
os.setgroups([])
os.setuid(os.getuid())
seen = {"uid": os.getuid(), "gid": os.getgid(), "directory": os.getcwd(), "host": socket.gethostname(), "env": dict(os.environ),
        "files": {path: Path(path).read_text() for path in ("/data/first", "/etc/toy.conf", "/keys/key") if os.path.exists(path)},
        "addresses": {name: socket.gethostbyname(name) for name in os.environ.get("RESOLVE", "").split()}}
print("seen", json.dumps(seen), flush=True)
os.execv(sys.executable, [sys.executable, "-S", *sys.argv[1:]])
