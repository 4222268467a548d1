"""Splits a nightly run into tasks that any machine can run, in any order and any number of times, under any scheduler.

The output directory contains:

    tasks.txt                     the jobs; task I is line I
    plan.json                     seed, commit, start time and number of tasks; written last, so it marks a complete plan
    tasks/I/ATTEMPT/              logs, store and packs of one attempt; only one process writes here
    tasks/I/ATTEMPT/result.json   the attempt's record, renamed into place when the job has finished
    tasks/I/lost.txt              one line for each attempt that the scheduler lost

Attempts take no shared locks and overwrite nothing. If a task has several results, gather() selects one.
"""

import json
import os
import secrets
import shutil
import socket
import time
from collections.abc import Callable, Iterable, Iterator
from dataclasses import dataclass
from operator import itemgetter
from pathlib import Path

from . import checkout
from .files import Record, parse_record, read_text, replace_file, split_lines, to_json, write_lines
from .jobs import Job, has_kind
from .records import log_files, verdict
from .runner import Runner
from .script import ROOT, Failure, UsageError, log, now


@dataclass(frozen=True)
class Plan:
    directory: Path
    jobs: list[Job]
    seed: int
    began: str
    commit: str
    id: str  # unique; part of the name of the Slurm jobs

    def task_directory(self, task: int) -> Path:
        return self.directory / "tasks" / str(task)


def write_plan(directory: Path, jobs: list[Job], seed: int) -> Plan:
    plan = Plan(directory, jobs, seed, now(), checkout.commit(), f"{seed}-{secrets.randbits(32)}")
    (directory / "tasks").mkdir(exist_ok=True)
    write_lines(directory / "tasks.txt", map(str, jobs))
    members = {"seed": str(seed), "began": plan.began, "commit": plan.commit, "id": plan.id, "tasks": len(jobs)}
    replace_file(directory / "plan.json", [json.dumps(members, indent=2)])
    return plan


def read_plan(directory: Path) -> Plan | None:
    """Returns None if the directory has no plan."""
    if not (directory / "plan.json").exists():
        return None
    remedy = "copy it again from the machine that created the plan"
    try:
        members = json.loads(read_text(directory / "plan.json"))
        text = read_text(directory / "tasks.txt")
        if members.get("tasks") not in (None, text.count("\n")):
            raise Failure(f"{directory}/tasks.txt does not have the planned {members['tasks']} lines: {remedy}")
        jobs = [Job.parse(line) for line in split_lines(text)]
        return Plan(directory, jobs, int(members["seed"]), members["began"], members["commit"], members["id"])
    except (AttributeError, KeyError, TypeError, ValueError) as error:
        raise Failure(f"the plan in {directory} is damaged ({error}): {remedy}") from error


def require_planned_commit(plan: Plan) -> None:
    """Keeps results of different commits out of one report. The check passes if either machine has no Git checkout."""
    here, planned = (commit.removesuffix(checkout.DIRTY_SUFFIX) for commit in (checkout.commit(), plan.commit))
    if "unknown" not in (here, planned) and not here.startswith(planned) and not planned.startswith(here):
        raise Failure(
            f"{plan.directory} was planned at commit {planned}, but {ROOT} is at {here}: check out {planned} or create a new plan"
        )


def first_records(files: Iterable[Path]) -> Iterator[Record]:
    """Yields each file's record. A file without a complete line is skipped: a network file system may show its data late."""
    for file in sorted(files):
        try:
            line, newline, _ = read_text(file).partition("\n")
        except OSError:
            continue
        if newline and (record := parse_record(line)):
            yield record


def has_result(plan: Plan, task: int) -> bool:
    return any(first_records(plan.task_directory(task).glob("*/result.json")))


def select_result(task_directory: Path, is_of_task: Callable[[Record], bool]) -> Record | None:
    """Prefers a violation, even that of an interrupted attempt, and otherwise the earliest result."""
    finished = sorted(filter(is_of_task, first_records(task_directory.glob("*/result.json"))), key=itemgetter("ended"))
    attempted = filter(is_of_task, first_records(task_directory.glob("*/results.jsonl")))
    violations = [record for record in (*finished, *attempted) if record["verdict"] == "invalid"]
    return next(iter(violations + finished), None)


def counts_as_result(record: Record, interrupted: bool) -> bool:
    """An interrupted job must be repeated, unless it found a violation on real processes, which may not be reproducible."""
    if record["verdict"] == "invalid" and "totals" not in record:
        return True
    return not interrupted and not record.get("interrupted")


def run_task(plan: Plan, task: int, processors: int | None) -> int:
    """Makes one attempt. Returns 0 if the task then has a result, whatever its verdict, and 2 otherwise."""
    if task > len(plan.jobs):
        raise UsageError(f"there is no task {task}: {plan.directory}/tasks.txt has {len(plan.jobs)}")
    if has_result(plan, task):
        log(f"task {task} already has a result")
        return 0
    jobs = [plan.jobs[task - 1]]
    require_planned_commit(plan)
    checkout.build_programs(has_kind(jobs, "canary"))
    host = os.environ.get("HOSTNAME") or socket.gethostname()
    attempt = f"{host}-{secrets.randbits(32)}"
    runner = Runner(plan.task_directory(task) / attempt, processors)
    runner.run(jobs)
    if not runner.records or not counts_as_result(runner.records[0], runner.interrupted):
        log(f"task {task} was interrupted and has no result")
        return 2
    record = runner.records[0] | {"task": task, "attempt": attempt, "host": host, "ended": time.time()}
    replace_file(runner.directory / "result.json", [to_json(record)])
    return 0


def record_loss(plan: Plan, task: int, reason: str) -> None:
    plan.task_directory(task).mkdir(parents=True, exist_ok=True)
    write_lines(plan.task_directory(task) / "lost.txt", [reason], "a")


def gather(plan: Plan, must_have_result: Callable[[int], bool]) -> list[Record]:
    """Returns one record per task, and links the logs and packs to where a run on one machine would have put them.

    A task without a result has failed if must_have_result(task) is true, and is omitted otherwise.
    """
    records = []
    for task, job in enumerate(plan.jobs, 1):
        losses = plan.task_directory(task) / "lost.txt"
        lost = split_lines(read_text(losses)) if losses.exists() else []
        record = select_result(plan.task_directory(task), lambda result: result.get("cell") == job.name)
        if not record and must_have_result(task):
            reason = f"task {task} was lost: {'; '.join(lost)}" if lost else f"task {task} has no result"
            record = {"cell": job.name, "command": job.command, "seconds": 0} | verdict("failed", reason)
        if record:
            records.append(record | {"task": task} | ({"lost": lost} if lost else {}))
    try:
        link_files(plan, records)
    except OSError as error:
        log(f"the logs and packs are only in {plan.directory}/tasks: {error}", 2)
    return records


def gather_without_plan(directory: Path) -> list[Record]:
    selected = (select_result(task, lambda result: "cell" in result) for task in sorted(directory.glob("tasks/*")))
    return [record for record in selected if record]


def link_files(plan: Plan, records: list[Record]) -> None:
    """Fills logs/ and packs/ with symbolic links, which can be created before a slow file system shows their targets."""
    for folder in ("logs", "packs"):
        shutil.rmtree(plan.directory / folder, ignore_errors=True)
        (plan.directory / folder).mkdir()
    for record in records:
        if "attempt" not in record or record["verdict"] == "skipped":
            continue
        files = list(log_files(Path(), record["cell"]))
        if record.get("pack"):
            files.append(Path("packs", Path(record["pack"]).name))
        for file in files:
            (plan.directory / file).unlink(missing_ok=True)
            (plan.directory / file).symlink_to(Path("../tasks", str(record["task"]), record["attempt"], file))
