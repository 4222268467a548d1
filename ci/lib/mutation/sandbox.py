"""Runs a program that may hang, eat memory, fill disks or fork.

It gets namespaces of its own, with a loopback and an empty /tmp. When it ends, or we do (by kill -9, too), the kernel ends
all that it started and drops what it wrote.
"""
import os
import resource
import subprocess
import tempfile
from dataclasses import dataclass
from pathlib import Path
from time import monotonic
from typing import Mapping, Sequence

from .errors import Failure

MEMORY_MIB = 4096
FILE_MIB = 1024
PROCESSES = 512
OUTPUT_KEPT_BYTES = 1 << 16
NO_SANDBOX = 125

# $1 is the folder that stays in sight even if it lies in /tmp.
ENTER = f"""
cd "$1" && ip link set lo up && mount -t tmpfs -o size={MEMORY_MIB}m tmp /tmp && mount -t tmpfs -o size=1g shm /dev/shm &&
case $1 in /tmp/* | /dev/shm/*) mkdir -p "$1" && mount --no-canonicalize --bind . "$1" ;; esac && cd /tmp || exit {NO_SANDBOX}
shift
exec "$@"
"""


@dataclass(frozen=True)
class Limits:
    cpu_s: float  # of each process; what ends a loop, however busy the machine is
    wall_s: float  # of all; what ends a wait for nothing


@dataclass(frozen=True)
class Ending:
    status: int
    output: str  # the end of stdout and stderr
    cpu_s: float
    wall_s: float
    out_of_cpu: bool
    out_of_time: bool


def run(command: Sequence[str], visible: Path, limits: Limits, environment: Mapping[str, str] = {},
        sanitized: bool = False) -> Ending:
    """Runs `command` to its end or its limits. The sanitizers reserve terabytes, and so bound memory themselves."""
    cpu_s = int(limits.cpu_s) + 1
    bounds = [f"--cpu={cpu_s}:{cpu_s + 1}", f"--fsize={FILE_MIB << 20}", "--core=0"]
    if os.getuid() == 0 or resource.getrlimit(resource.RLIMIT_NPROC)[1] not in range(PROCESSES):
        bounds.append(f"--nproc={PROCESSES}")
    if not sanitized:
        bounds.append(f"--data={MEMORY_MIB << 20}")
    line = ["setpriv", "--pdeathsig", "KILL",
            "unshare", "--map-root-user", "--net", "--pid", "--mount-proc", "--kill-child",
            "sh", "-c", ENTER, "sh", str(visible),
            "timeout", "--foreground", "--signal=KILL", f"{limits.wall_s:.1f}", "prlimit", *bounds, *command]
    variables = {"PATH": os.environ.get("PATH", os.defpath) + ":/usr/sbin:/sbin", "HOME": "/tmp", "LC_ALL": "C.UTF-8",
                 "ASAN_OPTIONS": f"hard_rss_limit_mb={MEMORY_MIB}:symbolize=0", **environment}
    began = monotonic()
    with tempfile.TemporaryFile() as output:
        process = subprocess.Popen(line, stdin=subprocess.DEVNULL, stdout=output, stderr=output, env=variables,
                                   process_group=0)
        _, status, usage = os.wait4(process.pid, 0)
        process.returncode = os.waitstatus_to_exitcode(status)
        output.seek(max(0, output.seek(0, os.SEEK_END) - OUTPUT_KEPT_BYTES))
        text = output.read().decode(errors="replace")
    if process.returncode == NO_SANDBOX or text.startswith(("unshare: ", "setpriv: ", "prlimit: ")):
        raise Failure(f"cannot run {command[0]} in namespaces of its own (ci/setup says what they need): {text.strip()}")
    used_s, wall_s = usage.ru_utime + usage.ru_stime, monotonic() - began
    return Ending(process.returncode, text, used_s, wall_s, used_s >= limits.cpu_s, wall_s >= limits.wall_s)
