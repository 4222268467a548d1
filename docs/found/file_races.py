"""Tries locks, appends, overwrites and listings without Assay: python3 file_races.py MOUNT OTHER SECONDS [TRIAL...]

MOUNT and OTHER are two mounts of one directory. In each trial, four processes share one file for SECONDS.
They count in shared memory, which does not depend on the file system.
"""

import fcntl
import multiprocessing
import os
import sys
import tempfile
import time
from typing import Callable

FORK = multiprocessing.get_context("fork")
TRIES, WRONG, HOLDERS, LAST = range(4)
COUNTS = FORK.Array("q", 4)
TURN = FORK.Lock()
RECORD = b"x" * 199 + b"\n"
FIXED = [f"{index:0128}" for index in range(300)]


def add(counter: int, amount: int = 1) -> int:
    with COUNTS.get_lock():
        COUNTS[counter] += amount
        return int(COUNTS[counter])


def hold(path: str, lock: Callable[[int, int], object]) -> None:
    with open(path, "r+b") as file:
        try:
            lock(file.fileno(), fcntl.LOCK_EX | fcntl.LOCK_NB)
        except (BlockingIOError, PermissionError):
            return
        add(TRIES)
        add(WRONG, add(HOLDERS) > 1)
        time.sleep(0.002)
        add(HOLDERS, -1)
        lock(file.fileno(), fcntl.LOCK_UN)


def append(path: str, locks: bool = True) -> None:
    file = os.open(path, os.O_WRONLY | os.O_APPEND)
    if locks:
        fcntl.lockf(file, fcntl.LOCK_EX)
    os.write(file, RECORD)
    os.close(file)
    add(TRIES)


def append_in_turn(path: str) -> None:
    os.stat(path)
    with TURN:
        append(path, locks=False)


def contents(number: int) -> bytes:
    return b"%d\n" % number * (number % 7)


def overwrite(path: str) -> None:
    file = os.open(path, os.O_RDWR)
    fcntl.lockf(file, fcntl.LOCK_EX)
    add(TRIES)
    add(WRONG, os.read(file, 4096) != contents(add(LAST, 0)))
    os.ftruncate(file, os.pwrite(file, contents(add(LAST)), 0))
    os.close(file)


def list_and_change(path: str) -> None:
    own = f"{path}{os.getpid()}"
    os.mkdir(own)
    add(TRIES)
    add(WRONG, sorted(filter(str.isdigit, os.listdir(os.path.dirname(path)))) != FIXED)
    os.rmdir(own)


TRIALS: dict[str, tuple[Callable[[str], None], str]] = {
    "fcntl": (lambda path: hold(path, fcntl.lockf), "locks had another holder"),
    "flock": (lambda path: hold(path, fcntl.flock), "locks had another holder"),
    "append": (append, "records were lost"),
    "turn-append": (append_in_turn, "records were lost"),
    "unlocked-append": (lambda path: append(path, locks=False), "records were lost"),
    "overwrite": (overwrite, "reads differed from the last write"),
    "listing": (list_and_change, "listings repeated or omitted an entry"),
}


def repeat(step: Callable[[str], None], path: str, deadline: float) -> None:
    while time.monotonic() < deadline:
        step(path)


def run(name: str, mounts: list[str], seconds: float) -> None:
    step, meaning = TRIALS[name]
    COUNTS[:] = [0] * len(COUNTS)
    with tempfile.TemporaryDirectory(dir=mounts[0]) as directory:
        for entry in ["file"] + (FIXED if name == "listing" else []):
            os.close(os.open(f"{directory}/{entry}", os.O_CREAT, 0o600))
        paths = [f"{mount}/{os.path.basename(directory)}/file" for mount in mounts * 2]
        processes = [FORK.Process(target=repeat, args=(step, path, time.monotonic() + seconds)) for path in paths]
        for process in processes:
            process.start()
        for process in processes:
            process.join()
        time.sleep(2)  # Lets the caches expire.
        if name.endswith("append"):
            with open(paths[0], "rb") as file:
                add(WRONG, COUNTS[TRIES] - file.read().count(RECORD))
    print(f"{name}: {COUNTS[WRONG]} of {COUNTS[TRIES]} {meaning}", flush=True)
    if any(process.exitcode for process in processes):
        sys.exit("a process failed, so these counts prove nothing")


if __name__ == "__main__":
    if len(sys.argv) < 4 or not set(sys.argv[4:]) <= set(TRIALS):
        sys.exit(f"{__doc__}The trials are {', '.join(TRIALS)}.")
    for trial in sys.argv[4:] or TRIALS:
        run(trial, sys.argv[1:3], float(sys.argv[3]))
