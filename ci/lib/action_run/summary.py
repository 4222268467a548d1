"""Formats the job summary as Markdown."""

from collections.abc import Iterator
from dataclasses import dataclass

from nightly_run.escape import markdown, markdown_code, one_line, shell_word

from .results import Row

# GitHub drops a summary of more than 1 MiB.
ROWS_MAX = 100
TEXT_MAX = 500


@dataclass
class Outcome:
    exit_code: int
    rows: list[Row]  # one per seed or history
    problems: list[Row]  # other failures, such as that of the command as a whole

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


def summary(outcome: Outcome, log: list[str], system: str, arguments: list[str]) -> Iterator[str]:
    """`system` is empty if histories were checked."""
    yield from (f"## Assay: {outcome.verdict}", "")
    for warning in outcome.warnings:
        yield from ("> [!WARNING]", f"> {markdown(one_line(warning))}", "")
    subject, count = f"runs of {markdown_code(system)}" if system else "histories", len(outcome.rows)
    tally = f"{count - len(outcome.failed)} of {count} {subject} are valid." if count else "Nothing was tested."
    yield f"{tally} Exit code: {outcome.exit_code}."
    heading = "Step" if not count else "Seed" if system else "History"
    yield from table(heading, sorted(outcome.problems + outcome.rows, key=severity))
    if outcome.verdict == "error" and log:
        yield from ("", "The log ends with:", "")
        yield from (f"    {one_line(line[:TEXT_MAX])}" for line in log[-5:])
    if system and outcome.failed:
        seed = min(outcome.failed, key=severity).name
        command = " ".join(map(shell_word, ["assay", "run", "--system", system, "--seed", seed, *arguments]))
        yield from ("", f"To run seed {seed} again:", "", f"    {one_line(command)}")
