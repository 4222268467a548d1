"""A node that makes the system calls that a test sends to the socket $SOCKETS/$NAME. Each connection has a thread."""

import ctypes
import mmap
import os
import socket
import struct
import subprocess
import threading
import time
from multiprocessing.connection import Listener

libc = ctypes.CDLL(None, use_errno=True)
IO_SETUP, IO_SUBMIT, IO_GETEVENTS = {"x86_64": (206, 209, 208), "aarch64": (0, 2, 4)}[os.uname().machine]
URING_SETUP, URING_ENTER = 425, 426
mappings = []  # They stay, because unmapping sends their pages to the disk.


def c(name, *arguments):
    """Calls a function of libc."""
    result = getattr(libc, name)(*(ctypes.c_long(each) if isinstance(each, int) else each for each in arguments))
    if result < 0:
        raise OSError(ctypes.get_errno(), name)
    return result


def aligned(data):
    buffer = mmap.mmap(-1, len(data) or 1)
    buffer.write(data)
    return buffer


def address(buffer):
    return ctypes.addressof(ctypes.c_char.from_buffer(buffer))


def completed(result):
    if result < 0:
        raise OSError(-result, "completion")


def put(fd, data, offset, flags=0):
    assert os.pwritev(fd, [aligned(data)], offset, flags) == len(data)


def get(path, flags=0):
    """Returns the content of a file, or None if it is missing."""
    if not os.path.exists(path):
        return None
    fd = os.open(path, os.O_RDONLY | flags)
    buffer = mmap.mmap(-1, (os.fstat(fd).st_size // 4096 + 1) * 4096)
    try:
        return buffer[:os.preadv(fd, [buffer], 0)]
    finally:
        os.close(fd)


def put_mapped(fd, data, offset, msync_flags):
    mappings.append(mapping := mmap.mmap(fd, len(data), offset=offset))
    mapping.write(data)
    c("msync", address(mapping), len(data), msync_flags)


def aio(fd, data=b"", offset=0, flags=0):
    """Writes through Linux AIO, or syncs if there is no data."""
    context, buffer, event = ctypes.c_ulong(), aligned(data), aligned(bytes(32))
    request = aligned(struct.pack("12xIHxxIQQq16x", flags, 1 if data else 2, fd, address(buffer) if data else 0,
                                  len(data), offset))
    c("syscall", IO_SETUP, 1, ctypes.byref(context))
    c("syscall", IO_SUBMIT, context, 1, ctypes.byref(ctypes.c_void_p(address(request))))
    c("syscall", IO_GETEVENTS, context, 1, 1, address(event), 0)
    completed(struct.unpack_from("q", event, 16)[0])


def uring(fd, data=b"", offset=0, flags=0):
    """Writes through io_uring, or syncs if there is no data."""
    parameters, buffer = aligned(bytes(120)), aligned(data)
    ring = c("syscall", URING_SETUP, 1, address(parameters))
    tail, results = struct.unpack_from("44xI52xI", parameters)
    queues, entry = mmap.mmap(ring, results + 16), mmap.mmap(ring, 64, offset=0x10000000)
    entry.write(struct.pack("BxxxiQQII", 23 if data else 3, fd, offset, address(buffer) if data else 0, len(data), flags))
    struct.pack_into("I", queues, tail, 1)
    c("syscall", URING_ENTER, ring, 1, 0, 0, 0, 0)
    c("syscall", URING_ENTER, ring, 0, 1, 1, 0, 0)
    mappings.extend((queues, entry))  # Closing a ring interrupts a later call of this thread.
    completed(struct.unpack_from("i", queues, results + 8)[0])


def seconds(name, *arguments):
    began = time.monotonic()
    function(name)(*arguments)
    return time.monotonic() - began


def shell(command):
    return subprocess.run(command, shell=True, capture_output=True, text=True).stdout


def function(name):
    return globals().get(name) or getattr(os, name)


def serve(connection):
    while True:
        try:
            name, arguments = connection.recv()
        except EOFError:
            return
        try:
            connection.send(function(name)(*arguments))
        except Exception as error:
            connection.send(error)


os.chdir(os.environ["DATA"])
path = os.path.expandvars("$SOCKETS/$NAME")
listener = Listener(f"{path}.new", backlog=16)
os.rename(f"{path}.new", path)
port = socket.create_server((os.environ["HOST"], int(os.environ["PORT"])))
while True:
    threading.Thread(target=serve, args=[listener.accept()]).start()
