"""Writes night.json, summary.md and junit.xml, and derives the exit code from the records."""

import json
import math
import os
from collections import Counter, defaultdict
from collections.abc import Iterable, Iterator
from dataclasses import asdict, dataclass, field, replace
from pathlib import Path

from . import checkout
from .escape import as_text, markdown, markdown_code, one_line, shell_word, xml_attribute, xml_text
from .files import Record, replace_file
from .records import PASSING_VERDICTS, was_cut_short
from .script import now

HARMLESS_VERDICTS = (*PASSING_VERDICTS, "skipped")
JUNIT_FAILURES = ("invalid", "missed", "vacuous", "unknown")
SURVIVORS_LISTED = 50
EXIT_CODES = {"invalid": 1, "vacuous": 2, "unknown": 2, "incomplete": 2} | dict.fromkeys(HARMLESS_VERDICTS, 0)  # otherwise 3
UNFINISHED = "The run has not finished: it was killed, or it is still running. Look for later results in store/ or tasks/."
OUTCOMES = ("passed", "a violation was found", "inconclusive", "the harness failed")  # by exit code


def this_machine() -> str:
    system = os.uname()
    return f"{len(os.sched_getaffinity(0))} processors, {system.sysname} {system.release}"


@dataclass
class Overview:
    """The facts about a nightly run as a whole. The fields are the members of night.json."""

    title: str
    seed: str
    began: str
    ended: str = field(default_factory=now)
    commit: str = field(default_factory=checkout.commit)
    machine: str = field(default_factory=this_machine)
    interrupted: bool = False
    not_begun: int = 0  # number of jobs that were not started
    strict: bool = False  # true for the gate, where a skipped job makes the result inconclusive
    omitted: str | None = None  # what the jobs do not exercise
    trouble: str | None = None  # the error that aborted the run


def worst_code(verdicts: Iterable[str]) -> int:
    """Returns the code of the worst outcome: 1 for a violation, then 3 for a harness failure, then 2 if inconclusive."""
    return min((EXIT_CODES.get(verdict, 3) for verdict in verdicts), key=(1, 3, 2, 0).index, default=0)


def shortfall(overview: Overview, records: list[Record]) -> list[Record]:
    """Returns a record for the run as a whole, if it cannot pass even though no job has failed."""
    verdicts = {record["verdict"] for record in records}
    if overview.trouble:
        sentence = overview.trouble
    elif overview.interrupted:
        sentence = "The run was interrupted."
    elif verdicts <= {"skipped"}:
        sentence = "No job could run."
    elif overview.strict and "skipped" in verdicts:
        sentence = "The gate does not pass with a skipped job."
    elif overview.strict and any(map(was_cut_short, records)):
        sentence = "The gate does not pass with a job that was interrupted or had no time for all its seeds."
    else:
        return []
    verdict = "failed" if overview.trouble else "incomplete"
    return [{"cell": "nightly/whole run", "verdict": verdict, "sentence": sentence, "command": sentence, "seconds": 0}]


def exit_code(overview: Overview, records: list[Record]) -> int:
    return worst_code(record["verdict"] for record in records + shortfall(overview, records))


def headline(overview: Overview, records: list[Record]) -> str:
    counts = sorted(Counter(as_text(record["verdict"]) for record in records).items())
    unfinished = overview.trouble == UNFINISHED
    text = "No job has finished." if unfinished else "Nothing was run."
    if records:
        noun = "job" if len(records) == 1 else "jobs"
        text = f"{len(records)} {noun}: {', '.join(f'{count} {verdict}' for verdict, count in counts)}."
    if overview.not_begun > 0:
        text += f" Jobs not {'finished' if unfinished else 'started'}: {overview.not_begun}."
    if overview.interrupted and not overview.trouble:
        text += " The run was interrupted, so these results are incomplete."
    return text


def table_row(record: Record) -> str:
    verdict = record["verdict"] if record["verdict"] in HARMLESS_VERDICTS else f"**{record['verdict']}**"
    figures = ["" if record.get(member) is None else as_text(record[member]) for member in ("operations", "faults")]
    command = markdown_code(record["command"]).replace("|", r"\|")
    return "| " + " | ".join([record["cell"], verdict, *figures, str(math.floor(record["seconds"])), command]) + " |"


def list_item(record: Record, text: object, separator: str = ": ") -> str:
    return f"- {record['cell']}{separator}{markdown(one_line(text))}"


def figures(record: Record) -> Iterator[str]:
    yield list_item(record, record["note"])
    survivors = record.get("survivors", [])
    for survivor in survivors[:SURVIVORS_LISTED]:
        yield f"  - survived: {markdown_code(survivor)}"
    if len(survivors) > SURVIVORS_LISTED:
        yield f"  - {len(survivors) - SURVIVORS_LISTED} more are listed in results.jsonl"


def failure_details(record: Record) -> Iterator[str]:
    reason = markdown(record.get("sentence") or "no reason is known").replace("\n", "  \n")
    yield from ("", f"### {record['cell']}: {record['verdict']}", "", reason, "", f"    {one_line(record['command'])}", "")
    for member in ("run", "pack"):
        if record.get(member):
            yield f"- {member}: {markdown_code(record[member])}"
    if record.get("run") and record["cell"].startswith("run/"):
        yield f"- to replay the same faults: {markdown_code('assay replay ' + shell_word(record['run']))}"


def section(title: str, lines: list[str]) -> list[str]:
    return ["", f"## {title}", "", *lines] if lines else []


def summary(overview: Overview, records: list[Record]) -> Iterator[str]:
    code = exit_code(overview, records)
    outcome = UNFINISHED if overview.trouble == UNFINISHED else f"Exit code {code}: {OUTCOMES[code]}."
    yield from (f"# {overview.title}", "", headline(overview, records), "", outcome, "")
    if overview.trouble not in (None, UNFINISHED):
        yield from (f"The run was aborted: {markdown(one_line(overview.trouble))}", "")
    if overview.strict and not overview.trouble and not overview.interrupted:
        yield from (f"{record['sentence']}\n" for record in shortfall(overview, records))
    for warning, count in Counter(warning for record in records for warning in record.get("warnings", [])).items():
        yield from (f"> **Warning**, in {count} of the jobs: {markdown(one_line(warning))}", "")
    yield f"Commit {overview.commit} · seed {overview.seed} · {overview.began} to {overview.ended} · {overview.machine}"
    yield from ("", "| job | verdict | operations | faults | seconds | command |", "|---|---|--:|--:|--:|---|")
    yield from map(table_row, records)

    noted = [line for record in records if record.get("note") for line in figures(record)]
    lost = [list_item(record, reason) for record in records for reason in record.get("lost", [])]
    failures = [line for record in records if record["verdict"] not in HARMLESS_VERDICTS for line in failure_details(record)]
    skipped = [list_item(record, record["sentence"], ", because ") for record in records if record["verdict"] == "skipped"]
    yield from section("Figures", noted)
    yield from section("Lost attempts", lost)
    yield from section("Jobs that did not pass", failures[1:])  # without the blank line before the first job
    yield from section("Skipped", skipped)
    yield from section("Not exercised", [overview.omitted] if overview.omitted else [])


def junit_totals(records: list[Record]) -> str:
    counts = Counter(record["verdict"] for record in records)
    failures = sum(counts[verdict] for verdict in JUNIT_FAILURES)
    errors, skipped = len(records) - failures - sum(counts[verdict] for verdict in HARMLESS_VERDICTS), counts["skipped"]
    seconds = math.floor(sum(record["seconds"] for record in records))
    return f'tests="{len(records)}" failures="{failures}" errors="{errors}" skipped="{skipped}" time="{seconds}"'


def junit_outcome(record: Record) -> str:
    verdict, message = record["verdict"], xml_attribute(record.get("sentence"))
    paths = "".join(f"\n{member}: {record[member]}" for member in ("run", "pack") if record.get(member))
    details = xml_text(record["command"] + paths)
    if verdict in JUNIT_FAILURES:
        return f'<failure type="{verdict}" message="{message}">{details}</failure>'
    if verdict not in HARMLESS_VERDICTS:
        return f'<error type="{xml_attribute(verdict)}" message="{message}">{details}</error>'
    if verdict == "skipped":
        return f'<skipped message="{message}"/>'
    return f"<system-out>{details}</system-out>"


def junit(overview: Overview, records: list[Record]) -> Iterator[str]:
    """Yields the lines of a JUnit report with one test suite per kind of job."""
    records = records + shortfall(overview, records)
    suites = defaultdict(list)
    for record in records:
        suites[record["cell"].split("/")[0]].append(record)
    yield '<?xml version="1.0" encoding="UTF-8"?>'
    yield f'<testsuites name="{xml_attribute(overview.title)}" {junit_totals(records)}>'
    for kind, cases in sorted(suites.items()):
        yield f'<testsuite name="{kind}" timestamp="{overview.began.removesuffix("Z")}" {junit_totals(cases)}>'
        for record in cases:
            name = xml_attribute(record["cell"].partition("/")[2])
            seconds = as_text(math.floor(record["seconds"] * 1000) / 1000)
            warnings = xml_text("\n".join(record.get("warnings", [])))
            body = junit_outcome(record) + (f"<system-err>{warnings}</system-err>" if warnings else "")
            yield f'<testcase classname="assay.{kind}" name="{name}" time="{seconds}">{body}</testcase>'
        yield "</testsuite>"
    yield "</testsuites>"


def write_results(directory: Path, overview: Overview, records: list[Record]) -> None:
    replace_file(directory / "summary.md", summary(overview, records))
    replace_file(directory / "junit.xml", junit(overview, records))


def write_unfinished(directory: Path, overview: Overview, records: list[Record]) -> None:
    """Writes reports that are true if the script is killed. Only a finished run has night.json."""
    (directory / "night.json").unlink(missing_ok=True)
    write_results(directory, replace(overview, ended=now(), trouble=UNFINISHED), records)


def write_reports(directory: Path, overview: Overview, records: list[Record]) -> None:
    members = {name: value for name, value in asdict(overview).items() if value is not None}
    replace_file(directory / "night.json", [json.dumps(members, ensure_ascii=False, indent=2)])
    write_results(directory, overview, records)
