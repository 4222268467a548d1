"""A client that passes each line to the server and back."""

import os
import socket
import sys

server = socket.create_connection((os.environ["HOST"], int(os.environ["PORT"]))).makefile("rw")
for line in sys.stdin:
    print(line, end="", file=server, flush=True)
    print(server.readline() or sys.exit("the server has closed the connection"), end="", flush=True)
