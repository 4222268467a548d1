"""Runs a program that may hang, exhaust memory, fill a disk or fork.

bubblewrap gives the program its own namespaces, with only a loopback interface, an empty /tmp and read-only access to other
files. When the program or ci/tools/mutate exits, even by kill -9, the kernel kills all its processes and discards its files.
"""
import os
import resource
import shutil
import socket
import subprocess
import tempfile
from contextlib import suppress
from dataclasses import dataclass
from pathlib import Path
from time import monotonic
from typing import Mapping, Sequence

from .errors import Failure

MEMORY_MIB = 4096
FILE_MIB = 1024
PROCESSES = 512
OUTPUT_KEPT_BYTES = 1 << 16


@dataclass(frozen=True)
class Limits:
    cpu_s: float  # per process; stops an endless loop regardless of the machine's load
    wall_s: float  # for the whole command; stops an endless wait


@dataclass(frozen=True)
class Ending:
    status: int
    output: str  # the end of stdout and stderr
    cpu_s: float
    wall_s: float
    out_of_time: bool


@dataclass(frozen=True)
class Outcome:
    """The result of one test case. serve.c defines idle time."""
    passed: bool
    cpu_s: float
    idle_s: float


def confined(visible: Path, sanitized: bool, marks: Path | None) -> list[str]:
    """Returns the prefix that sandboxes a command. `visible` is readable even if it is in /tmp, and probe.c writes to `marks`.

    The sanitizers reserve terabytes of address space, so a sanitized program gets its memory limit from ASAN_OPTIONS.
    """
    bounds = [f"--fsize={FILE_MIB << 20}", "--core=0"]
    if os.getuid() == 0 or resource.getrlimit(resource.RLIMIT_NPROC)[1] not in range(PROCESSES):
        bounds.append(f"--nproc={PROCESSES}")
    if not sanitized:
        bounds.append(f"--data={MEMORY_MIB << 20}")
    if not shutil.which("bwrap"):
        raise Failure("bubblewrap is missing: run ci/setup lint")
    return ["bwrap", "--unshare-all", "--unshare-user", "--die-with-parent", "--new-session", "--as-pid-1",
            "--ro-bind", "/", "/", "--proc", "/proc", "--dev", "/dev", "--size", str(FILE_MIB << 20), "--tmpfs", "/dev/shm",
            "--size", str(MEMORY_MIB << 20), "--tmpfs", "/tmp", "--ro-bind", str(visible), str(visible), "--chdir", "/tmp",
            *(["--bind", str(marks), str(marks), "--setenv", "MUTATION_REACHED", str(marks)] if marks else []),
            "prlimit", *bounds]


def variables_with(environment: Mapping[str, str]) -> dict[str, str]:
    return {"PATH": os.environ.get("PATH", os.defpath), "HOME": "/tmp", "LC_ALL": "C.UTF-8",
            "ASAN_OPTIONS": f"hard_rss_limit_mb={MEMORY_MIB}:symbolize=0", **environment}


def cannot_run(program: str, text: str) -> Failure:
    return Failure(f"cannot run {program} in a sandbox (user namespaces are needed): {text.strip()}")


def run(command: Sequence[str], visible: Path, limits: Limits, environment: Mapping[str, str] = {},
        sanitized: bool = False, marks: Path | None = None) -> Ending:
    """Runs `command` in the sandbox until it exits or exceeds a limit."""
    cpu_s = int(limits.cpu_s) + 1
    line = [*confined(visible, sanitized, marks), f"--cpu={cpu_s}:{cpu_s + 1}",
            "timeout", "--foreground", "--signal=KILL", f"{limits.wall_s:.1f}", *command]
    began = monotonic()
    with tempfile.TemporaryFile() as output:
        process = subprocess.Popen(line, stdin=subprocess.DEVNULL, stdout=output, stderr=output, env=variables_with(environment))
        _, status, usage = os.wait4(process.pid, 0)
        process.returncode = os.waitstatus_to_exitcode(status)
        output.seek(max(0, output.seek(0, os.SEEK_END) - OUTPUT_KEPT_BYTES))
        text = output.read().decode(errors="replace")
    if text.startswith(("bwrap: ", "prlimit: ")):
        raise cannot_run(command[0], text)
    used_s, wall_s = usage.ru_utime + usage.ru_stime, monotonic() - began
    return Ending(process.returncode, text, used_s, wall_s, wall_s >= limits.wall_s)


class Server:
    """A test program linked with serve.c, which runs cases on request. It is killed when the thread that started it exits."""

    def __init__(self, program: str, visible: Path, environment: Mapping[str, str] = {}, sanitized: bool = False,
                 marks: Path | None = None) -> None:
        ours, theirs = socket.socketpair()
        with ours, theirs:
            self.program, self.line = program, ours.makefile("rw", errors="replace")
            self.process = subprocess.Popen([*confined(visible, sanitized, marks), program], stdin=theirs.fileno(),
                                            stdout=theirs.fileno(), stderr=subprocess.STDOUT,
                                            env=variables_with({**environment, "LD_BIND_NOW": "1"}))

    def run(self, case: str, cpu_s: float, idle_s: float, mutants: str) -> Outcome:
        """Runs a case. It fails if one of its processes uses `cpu_s` of CPU time, or if all of them are idle for `idle_s`."""
        with suppress(ConnectionError):  # If the server has died, its output below gives the reason.
            print(case, cpu_s, idle_s, mutants, file=self.line, flush=True)
        answer = self.line.readline()
        if answer.startswith(("bwrap: ", "prlimit: ")):
            raise cannot_run(self.program, answer)
        if not answer.startswith(("0 ", "1 ")):
            raise Failure(f"{self.program} could not run {case}: {answer.strip() or 'the program has exited'}")
        passed, used_s, was_idle_s = answer.split()
        return Outcome(passed == "1", float(used_s), float(was_idle_s))

    def close(self) -> None:
        self.line.close()
        self.process.wait()
