"""Does what main.go does."""

import os
import signal
import time
from pathlib import Path

from antithesis.assertions import always, reachable

reachable("the node has started", {})
time.sleep(0.5)
if not Path("failed").exists() and os.environ.get("FAILS") == os.environ["NAME"]:
    Path("failed").touch()
    always(False, "planted", {"term": 7})
    os.kill(os.getpid(), signal.SIGKILL)
time.sleep(3600)
