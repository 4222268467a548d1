"""Gives a nightly run its reports and its exit code, however it ends."""

import math
import traceback
from collections.abc import Callable, Container
from pathlib import Path

from . import checkout
from .files import Record, replace_file, to_json
from .jobs import Job, has_kind
from .parts import merge_parts
from .report import Overview, exit_code, write_reports, write_unfinished
from .runner import Runner
from .script import STOP_SIGNALS, Failure, ignore_stop_signals, log, now, on_signals


class Interrupted(BaseException):
    """A stop signal arrived while nothing else handled it, for example during a build."""


def interrupt() -> None:
    ignore_stop_signals()
    raise Interrupted


def note_trouble(overview: Overview, error: Exception) -> None:
    message = str(error)
    if not isinstance(error, (Failure, OSError)):
        traceback.print_exception(error)
        message = f"internal error ({type(error).__name__}): see the standard error of the script"
    log(message, 2)
    overview.trouble = overview.trouble or message


def run_and_report(directory: Path, overview: Overview, work: Callable[[], None], collect: Callable[[], list[Record]]) -> int:
    """Calls work(), writes the reports and returns the exit code. collect() returns the records that exist so far.

    Both functions may update the overview. The caller must own the directory.
    """
    try:
        try:
            on_signals(interrupt, *STOP_SIGNALS)
            write_unfinished(directory, overview, collect())
            work()
        finally:
            ignore_stop_signals()  # The remaining work is short and must complete.
    except Interrupted:
        overview.interrupted = True
    except Exception as error:
        note_trouble(overview, error)

    records: list[Record] = []
    try:
        records = collect()
        if not overview.trouble:  # Otherwise the programs that merge may be missing or of another commit.
            records = merge_parts(directory, records)
        lines = (to_json({member: value for member, value in record.items() if member != "part"}) for record in records)
        replace_file(directory / "results.jsonl", lines)
    except Exception as error:
        note_trouble(overview, error)

    overview.ended = now()
    try:
        write_reports(directory, overview, records)
    except OSError as error:
        note_trouble(overview, error)
    code = exit_code(overview, records)
    log(f"{directory}/summary.md, {directory}/junit.xml: exit code {code}")
    return code


def run_here(
    runner: Runner,
    overview: Overview,
    jobs: list[Job],
    budget_seconds: float = math.inf,
    unbudgeted_kinds: Container[str] = (),
    is_ready: Callable[[], bool] = lambda: True,
    after_job: Callable[[], None] = lambda: None,
) -> int:
    """Builds the programs and runs the jobs on this machine, unless is_ready() returns False."""
    def work() -> None:
        if is_ready():
            checkout.build_programs(has_kind(jobs, "canary"))
            runner.run(jobs, budget_seconds, unbudgeted_kinds, report_progress)

    def report_progress() -> None:
        after_job()
        write_unfinished(runner.directory, overview, collect())

    def collect() -> list[Record]:
        overview.interrupted |= runner.interrupted
        overview.not_begun = len(jobs) - len(runner.records)
        return runner.records

    return run_and_report(runner.directory, overview, work, collect)
