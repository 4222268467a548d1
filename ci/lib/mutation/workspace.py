"""A copy of the checkout with its own build. ci/tools/mutate modifies only this copy."""
import fcntl
import hashlib
import os
import shutil
import subprocess
import sys
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from typing import IO, Callable, Sequence, TypeVar

from .errors import Failure

# These directories contain no source of the master or its tests, so changing them does not invalidate results.
NO_SOURCES = ("ci/", ".ci/", "docs/", "simulator/defects/")

Item = TypeVar("Item")


def log(text: str) -> None:
    """Prints a progress message to stderr. stdout is reserved for results."""
    print(f"{text}\n", end="", file=sys.stderr, flush=True)  # A single write keeps lines from different threads apart.


def each_of(items: Sequence[Item], work: Callable[[Item], None], threads: int) -> None:
    """Calls `work` on each item in a thread pool. After a call fails, the remaining items are not started."""
    pool = ThreadPoolExecutor(threads)
    try:
        list(pool.map(work, items))
    finally:
        pool.shutdown(cancel_futures=True)


def digest(*parts: str | bytes) -> str:
    whole = hashlib.sha256()
    for part in parts:
        whole.update(hashlib.sha256(part.encode() if isinstance(part, str) else part).digest())
    return whole.hexdigest()[:16]


def call(command: Sequence[str | Path], folder: Path) -> subprocess.CompletedProcess[str]:
    """Runs a trusted tool without a timeout. The tool receives SIGTERM if this process is killed."""
    if not shutil.which(command[0]):
        raise Failure(f"{command[0]} is missing: run ci/setup master test lint")
    return subprocess.run(["setpriv", "--pdeathsig", "TERM", *command], cwd=folder, stdin=subprocess.DEVNULL,
                          capture_output=True, text=True, errors="replace")


def output_of(command: Sequence[str | Path], folder: Path) -> str:
    done = call(command, folder)
    if done.returncode != 0:
        raise Failure(f"{' '.join(map(str, command[:4]))} failed in {folder}:\n{(done.stdout + done.stderr)[-4000:]}")
    return done.stdout


def write_atomically(path: Path, content: bytes) -> None:
    """Replaces the file atomically. Even after a kill, a reader sees either the old or the complete new content."""
    path.parent.mkdir(parents=True, exist_ok=True)
    partial = path.with_name(f".{path.name}.{os.getpid()}")
    partial.write_bytes(content)
    partial.replace(path)


def lock(path: Path, mode: int = fcntl.LOCK_EX) -> IO[str]:
    """Takes a lock, which is held until the returned file is closed or the process exits."""
    path.parent.mkdir(parents=True, exist_ok=True)
    file = path.open("a")
    try:
        fcntl.flock(file, mode | fcntl.LOCK_NB)
    except BlockingIOError:
        log(f"waiting for another ci/tools/mutate, which holds {path}")
        fcntl.flock(file, mode)
    return file


class Sources:
    """A snapshot of the checkout's files, including uncommitted changes."""

    def __init__(self, root: Path) -> None:
        names = output_of(["git", "ls-files", "-z", "--cached", "--others", "--exclude-standard"], root).split("\0")
        self.files = {name: (root / name).read_bytes() for name in sorted(names) if (root / name).is_file()}
        self.executable = {name for name in self.files if os.access(root / name, os.X_OK)}
        self.fingerprint = digest(*(digest(name, content) for name, content in self.files.items()
                                    if not name.startswith(NO_SOURCES) and not name.endswith(".md")))


class Workspace:
    """The source copy in `folder`/tree and its build. The caller must lock the workspace."""

    def __init__(self, folder: Path, jobs: int) -> None:
        self.folder = folder
        self.tree = folder / "tree"
        self.build = self.tree / "build" / "release"  # the preset's usual path, so that a compiler cache gets hits
        self.jobs = jobs

    def copy(self, sources: Sources) -> None:
        """Makes the tree equal to `sources`, regardless of its current content. Unchanged files keep their modification time."""
        for folder, folders, names in os.walk(self.tree):
            if Path(folder) == self.tree and "build" in folders:
                folders.remove("build")
            for path in (Path(folder, name) for name in names):
                if str(path.relative_to(self.tree)) not in sources.files:
                    path.unlink()
        for name, content in sources.files.items():
            path = self.tree / name
            if not path.is_file() or path.read_bytes() != content:
                write_atomically(path, content)
            if name in sources.executable:
                path.chmod(0o755)

    def configure(self) -> None:
        if not shutil.which("ld.lld"):
            raise Failure("the linker lld is missing: run ci/setup lint")
        command = ["cmake", "--preset", "release", "-DCMAKE_EXE_LINKER_FLAGS=-fuse-ld=lld", "-DASSAY_LTO=OFF"]
        if call(command, self.tree).returncode != 0:  # The CMake cache may be stale, for example after a move.
            output_of([*command, "--fresh"], self.tree)

    def make(self, targets: Sequence[str]) -> None:
        output_of(["ninja", "--quiet", f"-j{self.jobs}", *targets], self.build)
