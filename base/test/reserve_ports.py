"""Prints the first of 15 consecutive loopback ports that belong to the process PID until it exits.

    reserve_ports.py PID

Tests run in parallel and restart servers, so a port that is merely free now is not enough. The ports are below the kernel's
ephemeral range, so no outgoing connection takes one. A background process keeps the port before them bound, which tells other
callers that the block is taken.
"""
import ctypes
import os
import random
import select
import socket
import sys

BLOCK = 16


def claim(first):
    marker = socket.create_server(("127.0.0.1", first))
    for port in range(first + 1, first + BLOCK):
        socket.create_server(("127.0.0.1", port)).close()
    return marker


# A Python that was built for old kernels has no os.pidfd_open().
owner = ctypes.CDLL(None, use_errno=True).pidfd_open(int(sys.argv[1]), 0)
if owner < 0:
    sys.exit(f"cannot watch process {sys.argv[1]}: {os.strerror(ctypes.get_errno())}")
for first in random.sample(range(20000, 32000, BLOCK), 100):
    try:
        marker = claim(first)
    except OSError:
        continue
    print(first + 1, flush=True)
    if os.fork() == 0:
        os.closerange(0, 3)
        select.select([owner], [], [])
    sys.exit(0)
sys.exit("there is no free block of ports between 20000 and 32000")
