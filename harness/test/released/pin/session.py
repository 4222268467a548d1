"""Runs the programs of one build in a scratch directory and collects facts about their behaviour."""

import os
import shlex
import signal
import subprocess
import sys
import time
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from dataclasses import dataclass
from pathlib import Path
from typing import Any

from . import facts
from .facts import Facts, Filter

ROOT = Path(__file__).resolve().parent.parent
TIMEOUT_S = 150  # Bounds every wait. It is reached only if something hangs.
RESERVED_PORTS = 15  # The size of a block of reserve_ports.py.
STAYS_OPEN = "\n"  # As standard input: the input does not end. `assay client` stops at the end of its input.


class Failure(Exception):
    """A scenario cannot continue."""


def releases() -> list[Path]:
    """Returns the folders of the releases, oldest first."""
    return [ROOT / name for name in (ROOT / "releases.txt").read_text().split()]


def last_release() -> Path:
    """Returns the folder of the one release whose interface is pinned."""
    return releases()[-1]


def pinned(group: str = "*") -> Facts:
    """Returns the facts of one group, or of all groups."""
    union: Facts = {}
    for file in last_release().glob(f"interface/{group}.txt"):
        for scenario, found in facts.read(file).items():
            union.setdefault(scenario, set()).update(found)
    return union


def commands() -> dict[str, list[str]]:
    """Returns the flags of each command of the last release."""
    lines = (line.split(" --") for line in (last_release() / "flags.txt").read_text().splitlines())
    return {command: [f"--{flag}" for flag in flags] for command, *flags in lines}


def wait_until(what: str, condition: Callable[[], object]) -> None:
    deadline = time.monotonic() + TIMEOUT_S
    while not condition():
        if time.monotonic() > deadline:
            raise Failure(f"timed out after {TIMEOUT_S} s while waiting for {what}")
        time.sleep(0.02)


@dataclass(frozen=True)
class Result:
    code: int
    stdout: bytes
    stderr: bytes

    @property
    def text(self) -> str:
        return (self.stdout + self.stderr).decode(errors="replace")

    @property
    def documents(self) -> list[Any]:
        return facts.parse(self.stdout.decode(errors="replace"))

    @property
    def last(self) -> Any:
        if not self.documents:
            raise Failure(f"the command exited with {self.code} and printed no JSON: {self.text[-2000:]}")
        return self.documents[-1]


class Session:
    """Scenario code uses this class both to record a release and to check the current build."""

    def __init__(self, programs: Path, scratch: Path, recording: bool, recorded: Facts) -> None:
        self.programs = programs
        self.scratch = scratch
        self.recording = recording  # False during a check.
        self.recorded = recorded  # The pinned facts of the group. They are empty while recording.
        self.releases = releases()  # Each has stored data.
        self.facts: Facts = {}
        self.output: dict[str, str] = {}
        self.skipped: set[str] = set()
        self.environment = {"PATH": os.environ["PATH"] + ":/usr/sbin", "TMPDIR": str(scratch), "LC_ALL": "C.UTF-8"}
        self.environment |= {name: value for name, value in os.environ.items() if name.endswith("SAN_OPTIONS")}
        self._ports: list[int] = []
        self._started = 0

    def _argv(self, command: str, arguments: str) -> list[str]:
        program, *words = command.split()
        return [str(self.programs / program), *words, *shlex.split(arguments)]

    def call(self, command: str, arguments: str = "", stdin: str = "", **environment: str) -> Result:
        """Runs a command and pins nothing."""
        reader, writer = os.pipe()
        os.write(writer, stdin.encode())
        if stdin != STAYS_OPEN:
            os.close(writer)
        try:
            done = subprocess.run(self._argv(command, arguments), stdin=reader, capture_output=True, cwd=self.scratch,
                                  env=self.environment | environment, timeout=TIMEOUT_S, check=False)
        except subprocess.TimeoutExpired as error:
            raise Failure(f"`{command} {arguments}` did not exit within {TIMEOUT_S} s") from error
        finally:
            os.close(reader)
            if stdin == STAYS_OPEN:
                os.close(writer)
        return Result(done.returncode, done.stdout, done.stderr)

    def must(self, command: str, arguments: str = "", stdin: str = "", **environment: str) -> Result:
        """Runs a command that prepares a scenario and has to succeed."""
        result = self.call(command, arguments, stdin, **environment)
        if result.code != 0:
            raise Failure(f"`{command} {arguments}` exited with {result.code}: {result.text[-2000:]}")
        return result

    @staticmethod
    def require(condition: object, problem: str) -> None:
        if not condition:
            raise Failure(problem)

    def note(self, scenario: str, *found: str, output: str = "") -> None:
        self.facts.setdefault(scenario, set()).update(found)
        self.output[scenario] = output

    def pin_result(self, case: str, command: str, arguments: str, result: Result, rules: Filter = Filter()) -> None:
        """Pins the exit code of a command and the JSON on its standard output."""
        name = f"{command} --json: {case}" if "--json" in arguments.split() else f"{command}: {case}"
        self.note(name, f"exit {result.code}", *facts.of_documents(result.documents, rules),
                  output=f"$ {command} {arguments}\n{result.text[-3000:]}")

    def pin(self, case: str, command: str, arguments: str = "", rules: Filter = Filter(), stdin: str = "",
            **environment: str) -> Result:
        """Runs a command and pins its result."""
        result = self.call(command, arguments, stdin, **environment)
        self.pin_result(case, command, arguments, result, rules)
        return result

    def pin_file(self, scenario: str, path: str | Path, rules: Filter = Filter()) -> None:
        """Pins the JSON in a file, which may have been compressed to PATH.zst."""
        file = self.scratch / path
        text = ""
        if file.exists():
            text = file.read_text(encoding="utf-8")
        elif Path(f"{file}.zst").exists():
            text = subprocess.run(["zstd", "-dcq", f"{file}.zst"], capture_output=True, check=True).stdout.decode()
        self.note(scenario, *facts.of_documents(facts.parse(text), rules), output=f"{path}:\n{text[:3000]}")

    def pin_names(self, scenario: str, folder: str | Path) -> None:
        """Pins the names of the entries of a directory."""
        names = {path.name.removesuffix(".zst") for path in (self.scratch / folder).glob("*")}
        self.note(scenario, *(f"file {name}" for name in names - {"kernel.log"}))  # Only root can read the kernel's log.

    def write(self, name: str, text: str) -> None:
        (self.scratch / name).parent.mkdir(parents=True, exist_ok=True)
        (self.scratch / name).write_text(text, encoding="utf-8")

    def unpack(self, archive: Path, folder: str) -> None:
        (self.scratch / folder).mkdir(parents=True, exist_ok=True)
        subprocess.run(["tar", "--no-same-owner", "-C", self.scratch / folder, "-xf", archive], check=True)

    def address(self) -> str:
        """Returns a loopback HOST:PORT that is reserved for this test."""
        if not self._ports:
            helper = ROOT.parents[2] / "base/test/reserve_ports.py"
            first = int(subprocess.check_output([sys.executable, helper, str(os.getpid())]))
            self._ports = list(range(first, first + RESERVED_PORTS))
        return f"127.0.0.1:{self._ports.pop()}"

    @contextmanager
    def background(self, command: str, arguments: str, case: str = "", rules: Filter = Filter()) -> Iterator[Path]:
        """Runs a command during the block, then sends it SIGTERM. Yields the file that has its standard output.

        The result is pinned if `case` is set.
        """
        self._started += 1
        out, err = (self.scratch / f"background-{self._started}.{name}" for name in ("out", "err"))
        with out.open("wb") as stdout, err.open("wb") as stderr:
            process = subprocess.Popen(self._argv(command, arguments), stdin=subprocess.PIPE, stdout=stdout, stderr=stderr,
                                       cwd=self.scratch, env=self.environment)
        with process:
            try:
                yield out
            except Failure as error:
                raise Failure(f"{error}\n`{command} {arguments}` printed: {err.read_text()[-2000:]}") from error
            finally:
                process.send_signal(signal.SIGTERM)
                try:
                    process.wait(TIMEOUT_S)
                except subprocess.TimeoutExpired:
                    process.kill()
        if case:
            self.pin_result(case, command, arguments, Result(process.returncode, out.read_bytes(), err.read_bytes()), rules)

    @contextmanager
    def cluster(self, store: str, arguments: str) -> Iterator[Result]:
        """Keeps a cluster up during the block."""
        try:
            yield self.must("assay cluster up", f"--store {store} {arguments}")
        finally:
            self.call("assay cluster down", f"--store {store}")
