"""Runs a cluster of node.py, and injects faults into n1 with `assay nemesis`."""

import contextlib
import json
import os
import shutil
import subprocess
import tempfile
import time
import unittest
from multiprocessing.connection import Client
from pathlib import Path

TIMEOUT_S = 60  # Reached only if something hangs.
PAGE = os.sysconf("SC_PAGESIZE")
OLD, NEW = b"o" * PAGE, b"n" * PAGE


def wait_for(condition):
    deadline = time.monotonic() + TIMEOUT_S
    while not (result := condition()):
        assert time.monotonic() < deadline, "timed out"
        time.sleep(0.01)
    return result


class Thread:
    """A thread inside a node. Its methods are the functions of node.py and of `os`."""

    def __init__(self, path):
        def connect():
            with contextlib.suppress(FileNotFoundError, ConnectionRefusedError):
                return Client(str(path))

        self.connection = wait_for(connect)

    def begin(self, name, *arguments):
        self.connection.send((name, arguments))

    def result(self):
        assert self.connection.poll(TIMEOUT_S), "the node does not respond"
        result = self.connection.recv()
        if isinstance(result, Exception):
            raise result
        return result

    def __getattr__(self, name):
        return lambda *arguments: self.begin(name, *arguments) or self.result()


class ClusterTest(unittest.TestCase):
    keys = ""  # Further lines of the description.

    @classmethod
    def assay(cls, *words):
        done = subprocess.run([os.environ["ASSAY_BIN"] + "/assay", *words, "--store", cls.top / "store"],
                              env=os.environ | {"SOCKETS": str(cls.top)}, stdin=subprocess.DEVNULL, capture_output=True,
                              text=True, timeout=TIMEOUT_S)
        assert done.returncode == 0, done
        return done.stdout + done.stderr

    @classmethod
    def setUpClass(cls):
        cls.top = Path(tempfile.mkdtemp(dir=os.environ["SCRATCH"]))
        system = shutil.copytree(Path(__file__).parent, cls.top / "system")
        with open(system / "system", "a") as description:
            print(cls.keys, file=description)
        cls.addClassCleanup(cls.assay, "cluster", "down")
        cls.assay("cluster", "up", "--system", system, "--faults", "disk,store,kill")

    def setUp(self):
        self.node = self.thread()
        self.node.shell("rm -rf ./*")

    def thread(self, node="n1"):
        return Thread(self.top / node)

    def start(self, fault, **numbers):
        targets = [] if fault.endswith(("-all", "store-full")) else ["--targets", "n1"]
        self.assay("nemesis", "start", fault, *targets, *(f"--number={name}={value}" for name, value in numbers.items()))

    def heal(self):
        self.assay("nemesis", "heal")
        self.node = self.thread()

    @contextlib.contextmanager
    def fault(self, fault, **numbers):
        self.start(fault, **numbers)
        try:
            yield
        finally:
            self.heal()

    def kill(self):
        self.start("kill-one")
        self.heal()

    def lose_power(self, keeps=0, draw=1):
        """Returns the evidence that the nemesis records."""
        self.start("disk-power-loss-one", keeps=keeps, draw=draw)
        self.heal()
        lines = (self.top / "store/cluster/nemesis.jsonl").read_text().splitlines()
        return [json.loads(line)["value"]["evidence"] for line in lines if "bytes_lost" in line][-1]

    def sync_directory(self, path="."):
        self.node.fsync(self.node.open(path, os.O_RDONLY))

    def file(self, name, content=b"", flags=0):
        """Creates a durable file that is not in the cache, and opens it."""
        fd = self.node.open(name, os.O_CREAT | os.O_TRUNC | os.O_RDWR)
        self.node.write(fd, content)
        self.node.fsync(fd)
        self.node.posix_fadvise(fd, 0, 0, os.POSIX_FADV_DONTNEED)
        self.node.close(fd)
        self.sync_directory()
        return self.node.open(name, os.O_RDWR | flags)

    def assert_fails(self, number, name, *arguments):
        with self.assertRaises(OSError) as caught:
            getattr(self.node, name)(*arguments)
        self.assertEqual(caught.exception.errno, number)

    def intercepts_sync(self):
        """A test must not call sync(2) otherwise, because it would reach the machine's file systems."""
        count = "grep Seccomp_filters /proc/self/status"
        found = self.node.shell(count).strip() != subprocess.getoutput(count)
        if not found:
            print("skipped: sync(2) cannot be intercepted (to enable: use Linux 5.19 or later, with seccomp)")
        return found

    def interfaces(self):
        """Returns the functions of node.py that write. CI must pass where io_uring is disabled."""
        try:
            self.node.uring(self.file("probe"))
        except OSError:
            print("io_uring is not available, so it is left out")
            return ["put", "aio"]
        return ["put", "aio", "uring"]
