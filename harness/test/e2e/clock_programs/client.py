"""A client that needs no server: each register is a file, which a write replaces atomically."""

import json
import os
import sys
from pathlib import Path

folder = Path("registers", os.environ["RUN"])
folder.mkdir(parents=True, exist_ok=True)
for line in sys.stdin:
    request = json.loads(line)
    register, draft = folder / request["key"], folder / f"draft-{os.getpid()}"
    if request["f"] == "write":
        draft.write_text(json.dumps(request["value"]))
        draft.replace(register)
    value = json.loads(register.read_text()) if request["f"] == "read" and register.exists() else None
    print(json.dumps({"type": "ok", "value": value}), flush=True)
