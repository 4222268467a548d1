"""Runs a command under a seccomp filter that fails one system call.   usage: deny.py CALL COMMAND...

CALL is netfilter for socket(AF_NETLINK, ..., NETLINK_NETFILTER), userns for clone(CLONE_NEWUSER), seccomp or ptrace.
"""
import ctypes
import errno
import os
import platform
import struct
import sys

socket, clone, seccomp, ptrace = {"x86_64": (41, 56, 317, 101), "aarch64": (198, 220, 277, 117)}[platform.machine()]
LOAD, EQUAL, HAS_BIT, RETURN = 0x20, 0x15, 0x45, 0x06
tests, error = {"netfilter": ([(0, EQUAL, socket), (16, EQUAL, 16), (32, EQUAL, 12)], errno.EPROTONOSUPPORT),
                "seccomp": ([(0, EQUAL, seccomp)], errno.EPERM),
                "ptrace": ([(0, EQUAL, ptrace)], errno.EPERM),
                "userns": ([(0, EQUAL, clone), (16, HAS_BIT, 0x10000000)], errno.EPERM)}[sys.argv[1]]
code = []
for i, (offset, jump, value) in enumerate(tests):
    code += [(LOAD, 0, 0, offset), (jump, 0, 2 * (len(tests) - i) - 1, value)]
code += [(RETURN, 0, 0, 0x50000 | error), (RETURN, 0, 0, 0x7fff0000)]
rules = ctypes.create_string_buffer(b"".join(struct.pack("HBBI", *line) for line in code))
prctl = ctypes.CDLL(None).prctl
assert prctl(38, 1, 0, 0, 0) == 0  # PR_SET_NO_NEW_PRIVS
assert prctl(22, 2, struct.pack("HP", len(code), ctypes.addressof(rules)), 0, 0) == 0  # PR_SET_SECCOMP
os.execvp(sys.argv[2], sys.argv[2:])
