"""Formats the job summary as Markdown."""

from collections.abc import Iterator
from dataclasses import dataclass

from nightly_run.escape import markdown, markdown_code, one_line, shell_word
from nightly_run.files import Record

from .results import Request, Row
from .search import overview_lines, search_lines

# GitHub drops a summary of more than 1 MiB.
ROWS_MAX = 100
TEXT_MAX = 500


@dataclass
class Outcome:
    exit_code: int
    rows: list[Row]  # one per seed or history
    problems: list[Row]  # other failures, such as that of the command as a whole
    search: Record | None = None  # the summary of a search

    @property
    def verdict(self) -> str:
        return {0: "valid", 1: "invalid", 2: "inconclusive"}.get(self.exit_code, "error")

    @property
    def failed(self) -> list[Row]:
        return [row for row in self.rows if row.verdict != "valid"]

    @property
    def warnings(self) -> list[str]:
        return list(dict.fromkeys(warning for row in self.rows for warning in row.warnings))[:ROWS_MAX]


def table(heading: str, rows: list[Row]) -> Iterator[str]:
    yield from ("", f"| {heading} | Verdict | Details |", "|---|---|---|")
    for row in rows[:ROWS_MAX]:
        yield "| " + " | ".join(markdown(one_line(text)[:TEXT_MAX]) for text in (row.name, row.verdict, row.details)) + " |"
    if len(rows) > ROWS_MAX:
        yield from ("", f"The JUnit report lists the other {len(rows) - ROWS_MAX}.")


def severity(row: Row) -> tuple[bool, bool]:
    return row.verdict != "invalid", row.verdict == "valid"


def summary(outcome: Outcome, log: list[str], request: Request) -> Iterator[str]:
    yield from (f"## Assay: {outcome.verdict}", "")
    for warning in outcome.warnings:
        yield from ("> [!WARNING]", f"> {markdown(one_line(warning))}", "")
    runs = f"runs of {markdown_code(request.system)}" if request.system else "runs"
    subject, count = runs if request.makes_runs else "histories", len(outcome.rows)
    tally = f"{count - len(outcome.failed)} of {count} {subject} are valid." if count else "Nothing was tested."
    yield f"{markdown(outcome.search['sentence']) if outcome.search else tally} Exit code: {outcome.exit_code}."
    heading = "Step" if not count else "Seed" if request.makes_runs else "History"
    if rows := outcome.problems + [row for row in outcome.rows if row.path or not outcome.search]:
        yield from table(heading, sorted(rows, key=severity))
    if outcome.verdict == "error" and log:
        yield from ("", "The log ends with:", "")
        yield from (f"    {one_line(line[:TEXT_MAX])}" for line in log[-5:])
    if outcome.search:
        yield from overview_lines(outcome.search)
        yield from search_lines(outcome.search["findings"][:ROWS_MAX])
    elif request.makes_runs and outcome.failed:
        system = ["--system", request.system] if request.system else []
        seed = min(outcome.failed, key=severity).name
        command = " ".join(map(shell_word, ["assay", "run", *system, "--seed", seed, *request.arguments]))
        yield from ("", f"To run seed {seed} again:", "", f"    {one_line(command)}")
