"""Shows two races of Linux's NFS without Assay: python3 nfs_races.py MOUNT OTHER SECONDS

OTHER is another mount of the same empty directory, or that directory on the server. Each race is tried for SECONDS.
"""

import contextlib
import os
import sys
import time
from concurrent.futures import ThreadPoolExecutor
from typing import Callable


def count_successes(action: Callable[[str], None], path: str, deadline: float) -> tuple[int, int]:
    """Also returns the number of calls that gave ENOENT."""
    successes = missing = 0
    while time.monotonic() < deadline:
        try:
            action(path)
            successes += 1
        except OSError as error:
            missing += isinstance(error, FileNotFoundError)
        time.sleep(0.001)
    return successes, missing


def create(path: str) -> None:
    os.close(os.open(path, os.O_CREAT | os.O_EXCL | os.O_WRONLY))


def remove(path: str) -> None:
    with contextlib.suppress(FileNotFoundError):
        os.unlink(path)


def make_file_then_directory(path: str) -> None:
    create(path)
    time.sleep(0.002)
    remove(path)
    os.mkdir(path)
    time.sleep(0.01)
    os.rmdir(path)


def race_unlink(pool: ThreadPoolExecutor, path: str, other: str, deadline: float) -> None:
    remover = pool.submit(count_successes, os.unlink, path, deadline)
    kept, lost = count_successes(make_file_then_directory, other, deadline)
    remover.result()
    print(f"unlink removed {lost} of {kept + lost} directories")


def race_create(pool: ThreadPoolExecutor, path: str, other: str, deadline: float) -> None:
    calls = twice = 0
    while time.monotonic() < deadline:
        creation = pool.submit(create, path)
        while not creation.done() and not os.path.exists(other):
            time.sleep(0.0001)
        remove(other)
        calls += 1
        twice += creation.exception() is None and os.path.exists(other)
        remove(other)
    print(f"{twice} of {calls} exclusive creates made their file twice")


if __name__ == "__main__":
    if len(sys.argv) != 4:
        sys.exit(__doc__)
    with ThreadPoolExecutor(1) as threads:
        for race in race_unlink, race_create:
            race(threads, sys.argv[1] + "/x", sys.argv[2] + "/x", time.monotonic() + float(sys.argv[3]))
