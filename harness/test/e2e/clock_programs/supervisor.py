"""supervisor.py SECONDS COMMAND...: listens on $PORT, starts the command later on another port, and keeps reading the time."""

import os
import socket
import subprocess
import sys
import time

with socket.create_server(("", int(os.environ["PORT"]))):
    time.sleep(float(sys.argv[1]))
    server = subprocess.Popen(sys.argv[2:], env={**os.environ, "PORT": os.environ["PEER_PORT"]})
    while server.poll() is None:
        time.sleep(0.05)
