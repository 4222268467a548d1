"""Decides which results of an earlier gate still count.

Every finished job keeps its result, also a failure, so continuing never retries a test. gate.json ties the results to a checkout.
"""

import os
import re
import shutil
import tempfile
from dataclasses import asdict, dataclass
from pathlib import Path

from . import checkout
from .files import Record, lock_until_exit, read_document, read_text, replace_file, scan_records, take_lock_file, to_json
from .jobs import CLUSTER_KINDS, Job
from .records import PASSING_VERDICTS, find_violation, log_files, verdict, was_cut_short
from .runner import SHUTDOWN_SECONDS
from .script import Failure, UsageError, log
from .stored import recover_result, stored_runs

# gate.json is first, so that a directory that is partly cleared is not continued.
OUTPUTS = ("gate.json", "night.json", "summary.md", "junit.xml", "results.jsonl", "logs", "packs", "store")
FAILED_TEST = re.compile(r"(\S+) \.*(?:\*{3}(?:Failed|Timeout|Exception)|Subprocess aborted)")  # in the output of ctest
FAILED_COMMAND = re.compile(r"^docs: (.+)\n  exited with", re.MULTILINE)  # in the standard error of ci/docs


@dataclass(frozen=True)
class Start:
    """The members of gate.json."""

    checkout: str  # checkout.identity()
    began: str


def claim(directory: Path) -> None:
    """Creates and locks the directory. Its contents may be deleted, so they must be the output of an earlier run."""
    is_empty = not directory.exists() or (directory.is_dir() and not os.listdir(directory))
    is_output = (directory / "gate.lock").exists() or all((directory / name).exists() for name in ("results.jsonl", "packs"))
    if not is_empty and not is_output:
        raise UsageError(f"cannot replace {directory}: choose a new directory, or the output of an earlier gate")
    directory.mkdir(parents=True, exist_ok=True)
    if not take_lock_file(directory / "gate.lock"):
        raise Failure(f"another ci/gate is using {directory}: wait for it or stop it")


def wait_for_job(directory: Path, job: Job) -> None:
    """After a gate is killed, its job still heals the faults and checks the history."""
    output = log_files(directory, job.name)[0]
    if not output.exists():
        return
    with open(output, "ab") as file:
        if not lock_until_exit(file.fileno(), 0):
            log(f"waiting for {job.name} of the earlier gate to end")
            if not lock_until_exit(file.fileno(), SHUTDOWN_SECONDS):
                raise Failure(f"a process of {job.name} still has {output} open: stop it, or choose another directory")


def unrecorded_failure(directory: Path, job: Job) -> Record | None:
    """Returns the violation or the failed test that a stopped job has printed or stored. A second run might miss it."""
    output, errors = log_files(directory, job.name)
    if not output.exists() or not errors.exists():
        return None
    results = scan_records(output)
    if job.kind in CLUSTER_KINDS:  # The store also has the runs of other jobs, which have other seeds.
        seed = job.name.split("/")[-1]
        results += [recover_result(f"{checkout.BIN}/assay", run) for run in sorted(stored_runs(directory / "store"))
                    if str((read_document(run / "test.json") or {}).get("seed")) == seed]
    failure = find_violation(job.kind, results)
    if not failure and (tests := FAILED_TEST.findall(read_text(output)) + FAILED_COMMAND.findall(read_text(errors))):
        failure = verdict("failed", f"{', '.join(tests)} failed before the job was stopped")
    return failure and {"cell": job.name, "command": job.command, "seconds": 0} | failure


def is_final(record: Record) -> bool:
    if not record.keys() >= {"command", "seconds", "verdict"}:
        return False
    return record["verdict"] == "invalid" or (record["verdict"] != "skipped" and not was_cut_short(record))


def final_records(directory: Path) -> list[Record]:
    file = directory / "results.jsonl"
    return list(filter(is_final, scan_records(file))) if file.exists() else []


def unfinished_results(directory: Path, jobs: list[Job]) -> list[Record]:
    """Returns the records to keep. There are none if the earlier gate has run to its end and finished all jobs."""
    final = {record.get("cell"): record for record in final_records(directory)}
    ending = read_document(directory / "night.json")
    if ending and not ending.get("interrupted") and all(job.name in final for job in jobs):
        return []
    records = ((job, final.get(job.name) or unrecorded_failure(directory, job)) for job in jobs)
    # ASSAY_BIN changes the commands. In the record of a violation, the command is the one that reproduces it.
    return [record for job, record in records
            if record and (record["command"] == job.command or record["verdict"] not in PASSING_VERDICTS)]


def clear(directory: Path, jobs: list[Job]) -> None:
    """Deletes the earlier results, or moves them aside if they hold a failure, which may not be reproducible."""
    has_failure = any(record["verdict"] not in PASSING_VERDICTS for record in final_records(directory))
    has_failure = has_failure or any(unrecorded_failure(directory, job) for job in jobs)
    aside = Path(tempfile.mkdtemp(prefix="earlier-", dir=directory))
    for name in OUTPUTS:
        if (directory / name).exists():
            (directory / name).rename(aside / name)
    if has_failure:
        log(f"the earlier gate did not pass: its results are now in {aside}")
    else:
        shutil.rmtree(aside)


def continue_or_clear(directory: Path, new: Start, jobs: list[Job]) -> tuple[Start, list[Record]]:
    """Returns the start and the results of the gate that can be continued. If there is none, prepares for the new one."""
    assert len({job.name for job in jobs}) == len(jobs)
    for job in jobs:
        wait_for_job(directory, job)
    earlier = read_document(directory / "gate.json") or {}
    if new.checkout and earlier.get("checkout") == new.checkout and (kept := unfinished_results(directory, jobs)):
        return Start(new.checkout, str(earlier.get("began"))), kept
    clear(directory, jobs)
    replace_file(directory / "gate.json", [to_json(asdict(new))])
    return new, []


def require_same_checkout(directory: Path, start: Start) -> None:
    """Jobs rebuild the programs, so after a change the results would belong to no single version."""
    if checkout.identity() != start.checkout:
        (directory / "gate.json").unlink(missing_ok=True)
        raise Failure("the checkout changed while the gate was running: run the gate again, in a clone of its own")
