"""ci/gate: a nightly run with a fixed list of jobs."""

import math
import os
import shutil
from pathlib import Path

from . import jobs
from .ending import run_here
from .report import Overview
from .runner import Runner
from .script import UsageError, now

TITLE = "Assay, gate"
SEED = 1
LOAD_SECONDS = 40
SEEDS = 6000


def master_jobs(load_seconds: int, seeds: int) -> list[jobs.Job]:
    """Returns the jobs that test the master: real runs, and the simulator with each journal."""
    return [*jobs.cluster_runs(SEED, 0, 9, load_seconds), *jobs.focused_runs(SEED, load_seconds),
            jobs.timed_seeds(1, seeds, 180), *jobs.timed_shared_seeds(1, (seeds + 1) // 2, 90)]


def main(arguments: list[str], caller: str) -> int:
    if len(arguments) > 1 or (arguments and (not arguments[0] or arguments[0].startswith("-"))):
        raise UsageError("expected at most one argument, a directory")
    directory = Path(caller, arguments[0]) if arguments else Path("build/gate")
    if directory.exists():
        # The directory is deleted, so it must be the output of an earlier run. Like rm, refuse to delete "." and "..".
        is_dots = any(os.path.basename(name.rstrip("/")) in (".", "..") for name in arguments)
        if is_dots or not (directory / "results.jsonl").exists():
            raise UsageError(f"cannot replace {directory}: choose a new directory, or the output of an earlier gate")
        if directory.is_symlink():
            directory.unlink()
        else:
            shutil.rmtree(directory)

    planned = [jobs.FAULT_TABLE, *jobs.canaries(SEED), *master_jobs(LOAD_SECONDS, SEEDS)]
    overview = Overview(TITLE, str(SEED), now(), strict=True)
    return run_here(Runner(directory), overview, planned + jobs.TESTS, budget_seconds=math.inf, unbudgeted_kinds=())
