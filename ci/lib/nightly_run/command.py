"""The modes of ci/nightly."""

import contextlib
import os
from collections.abc import Callable
from datetime import datetime, timezone
from pathlib import Path

from . import checkout, tasks
from .ending import run_and_report, run_here
from .files import Record, mark_running, take_lock_file
from .jobs import Job, has_kind
from .options import Options, parse_options
from .plan import selected_jobs
from .report import Overview
from .runner import Runner
from .script import ROOT, Failure, UsageError, log, now, write_line
from .skips import enforce
from .slurm import Submitter
from .slurm_cli import require_slurm
from .tasks import Plan


def title(seed: int) -> str:
    return f"Assay, nightly of seed {seed}"


def create_directory(directory: Path) -> None:
    with contextlib.suppress(OSError):
        directory.mkdir(parents=True, exist_ok=True)
    if not directory.is_dir() or not os.access(directory, os.W_OK):
        raise Failure(f"cannot write to {directory}: choose another directory with --output")


def lock_directory(directory: Path) -> None:
    """Ensures that only one process at a time submits or gathers."""
    if not take_lock_file(directory / "lock"):
        raise Failure(f"another ci/nightly is using {directory}: wait for it or stop it")
    mark_running(directory)


def run_jobs(directory: Path, jobs: list[Job], seed: int, options: Options) -> int:
    log(f"{len(jobs)} jobs, seed {seed}, {options.minutes} minutes, output in {directory}")
    unbudgeted_kinds = ("tests", "seeds", "mutants") if options.mutants else ("tests", "seeds")
    overview = Overview(title(seed), str(seed), now())
    runner = Runner(directory, options.processors, allowed_skips=options.allowed_skips)
    return run_here(runner, overview, jobs, options.minutes * 60 + 60, unbudgeted_kinds)


def report_tasks(plan: Plan, options: Options, work: Callable[[Overview], None], must_have_result: Callable[[int], bool]) -> int:
    overview = Overview(title(plan.seed), str(plan.seed), plan.began, commit=plan.commit)

    def collect() -> list[Record]:
        records = [enforce(record, options.allowed_skips) for record in tasks.gather(plan, must_have_result)]
        hosts = len({record["host"] for record in records if "host" in record})
        overview.machine = "1 machine" if hosts == 1 else f"{hosts} machines"
        overview.not_begun = len(plan.jobs) - len(records)
        return records

    return run_and_report(plan.directory, overview, lambda: work(overview), collect)


def gather(plan: Plan, options: Options) -> int:
    def prepare(_overview: Overview) -> None:
        if has_kind(plan.jobs, "seeds"):  # Merging their parts needs `assay`.
            tasks.require_planned_commit(plan)
            checkout.build_programs(with_bugs=False)

    lock_directory(plan.directory)
    return report_tasks(plan, options, prepare, lambda task: True)


def report_damaged_plan(directory: Path, error: Exception) -> int:
    lock_directory(directory)
    log(str(error), 2)
    overview = Overview("Assay, nightly", "unknown", now(), trouble=str(error))
    return run_and_report(directory, overview, lambda: None, lambda: tasks.gather_without_plan(directory))


def run_on_slurm(directory: Path, jobs: list[Job], seed: int, options: Options) -> int:
    lock_directory(directory)
    # Another process may have written the plan before this one got the lock.
    plan = tasks.read_plan(directory) or tasks.write_plan(directory, jobs, seed)
    submitter = Submitter(plan, options)

    def submit(overview: Overview) -> None:
        require_slurm()
        tasks.require_planned_commit(plan)
        checkout.build_programs(has_kind(plan.jobs, "canary"))
        log(f"{len(plan.jobs)} tasks, seed {plan.seed}, output in {directory}")
        submitter.run()
        overview.interrupted = submitter.stopped_early()
        if submitter.error:
            raise Failure(submitter.error)

    return report_tasks(plan, options, submit, lambda task: task not in submitter.unfinished or submitter.out_of_tries(task))


def check_resumable(plan: Plan, options: Options) -> None:
    if not options.mode:
        raise UsageError(f"{plan.directory} contains a plan: continue with --slurm, --task or --gather, or use another directory")
    if options.selection_flag and (options.seed not in (None, plan.seed) or selected_jobs(options, plan.seed) != plan.jobs):
        raise UsageError(
            f"{plan.directory} contains a plan with other jobs: use another directory, "
            f"or omit {options.selection_flag} and the other SELECTION flags to continue that plan"
        )


def main(arguments: list[str], caller: str) -> int:
    options = parse_options(arguments, caller)
    try:
        plan = tasks.read_plan(options.output) if options.output else None
    except (Failure, OSError) as error:
        if options.output and options.mode in ("--gather", "--slurm"):
            return report_damaged_plan(options.output, error)
        raise
    if plan:
        check_resumable(plan, options)
        directory, jobs, seed = plan.directory, plan.jobs, plan.seed
    else:
        today = datetime.now(timezone.utc)
        seed = options.seed or int(f"{today:%Y%m%d}")
        jobs = selected_jobs(options, seed)
        if not jobs:
            raise UsageError(f"no job matches {' '.join(options.only)}: --list shows the jobs")
        directory = options.output or ROOT / "build" / "nightly" / f"{seed}-{today:%H%M%S}"
        if options.mode != "--list" and (directory / "results.jsonl").exists():
            raise UsageError(f"{directory} already contains the results of a nightly run")

    if options.mode == "--list":
        write_line("\n".join(map(str, jobs)))
        return 0
    create_directory(directory)
    if options.mode == "--slurm":
        return run_on_slurm(directory, jobs, seed, options)
    if options.mode == "--plan":
        if not plan:
            tasks.write_plan(directory, jobs, seed)
        write_line(f"[{','.join(str(task) for task in range(1, len(jobs) + 1))}]")
        return 0
    if not plan:
        return run_jobs(directory, jobs, seed, options)
    return tasks.run_task(plan, options.task, options.processors) if options.mode == "--task" else gather(plan, options)
