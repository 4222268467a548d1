"""Shows without Assay that unlink(2) can remove a directory over NFS 4: python3 nfs4_remove.py MOUNT OTHER SECONDS

OTHER is another mount of the same empty directory, or that directory on the server. Exits with 1 if a directory vanishes.
"""

import contextlib
import os
import sys
import threading
import time


def unlink_until(path: str, done: threading.Event) -> None:
    while not done.is_set():
        with contextlib.suppress(OSError):
            os.unlink(path)


def directory_survives(path: str) -> bool:
    os.close(os.open(path, os.O_CREAT | os.O_WRONLY))
    time.sleep(0.002)
    with contextlib.suppress(FileNotFoundError):
        os.unlink(path)
    os.mkdir(path)
    time.sleep(0.01)
    try:
        os.rmdir(path)
    except FileNotFoundError:
        return False
    return True


def main(mount: str, other: str, seconds: str) -> int:
    done = threading.Event()
    remover = threading.Thread(target=unlink_until, args=(mount + "/x", done), daemon=True)
    remover.start()
    deadline = time.monotonic() + float(seconds)
    results = []
    while time.monotonic() < deadline:
        results.append(directory_survives(other + "/x"))
    done.set()
    remover.join()
    print(f"unlink removed {results.count(False)} of {len(results)} directories")
    return int(not all(results))


if __name__ == "__main__":
    sys.exit(main(*sys.argv[1:]) if len(sys.argv) == 4 else __doc__)
