"""Relays requests to the server. It exits when the connection breaks, because its locks are then gone."""

import os
import socket
import sys
import time

server = None
for request in sys.stdin:
    try:
        server = server or socket.create_connection((os.environ["HOST"], int(os.environ["PORT"]))).makefile("rw")
    except OSError:
        time.sleep(0.05)
        print('{"type":"fail","error":"no connection"}', flush=True)
        continue
    print(request, end="", file=server, flush=True)
    response = server.readline()
    if not response.endswith("\n"):
        sys.exit("the server has closed the connection")
    print(response, end="", flush=True)
