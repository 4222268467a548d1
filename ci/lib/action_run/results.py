"""Collects the verdicts that assay has left in the work directory, even if it was killed or never started."""

from dataclasses import dataclass, field
from pathlib import Path
from xml.etree import ElementTree

from nightly_run.escape import printable
from nightly_run.files import Record, read_document, replace_file, scan_records
from nightly_run.records import run_account, run_warnings
from nightly_run.stored import recover_result, stored_runs

EMPTY_JUNIT = '<testsuites name="assay" failures="0" errors="0"><testsuite name="assay" failures="0" errors="0"/></testsuites>'


@dataclass
class Request:
    """What the report needs to know about the test. It is stored as WORK/request.json."""

    assay: str = ""
    system: str = ""
    arguments: list[str] = field(default_factory=list)
    with_cores: bool = False
    makes_runs: bool = False  # False if it checks histories


@dataclass
class Row:
    """The result of a seed, of a history, or of the command as a whole."""

    name: str
    verdict: str  # "failed" if there is none
    details: str
    path: str = ""  # of the run or the history
    warnings: list[str] = field(default_factory=list)


def run_row(result: Record) -> Row:
    settings = read_document(Path(result["run"], "test.json")) if result.get("run") else None
    if settings and settings.get("provider") == "host" and not settings.get("provider_reason"):
        result = result | {"faults_unavailable": {}}  # The user chose to do without them.
    verdict = result.get("verdict") or "failed"
    return Row(str(result.get("seed")), verdict, run_account(result), result.get("run", ""), run_warnings(result))


def run_rows(assay: str, output: Path, store: Path) -> list[Row]:
    results = [result for result in scan_records(output) if "seed" in result]
    reported = {Path(result.get(member, "")).resolve() for result in results for member in ("run", "crowded_run")}
    unreported = sorted(stored_runs(store) - reported)
    return [run_row(result) for result in results + [recover_result(assay, run) for run in unreported]]


def history_row(result: Record) -> Row:
    details = result.get("error") or result.get("explanation") or f"{result.get('operations')} operations"
    return Row(result["file"], result.get("verdict") or "failed", details, result["file"])


def reconcile_junit(path: Path, rows: list[Row]) -> list[Row]:
    """Adds the rows whose verdict the JUnit report lacks, and returns its failures whose verdict no row has."""
    try:
        report = ElementTree.parse(path).getroot()
    except (OSError, ElementTree.ParseError):
        report = ElementTree.fromstring(EMPTY_JUNIT)
    reported = [
        Row(case.get("name", ""), outcome.get("type", "failed"), outcome.get("message", ""))
        for case in report.iter("testcase")
        for outcome in case
        if outcome.tag in ("failure", "error")
    ]
    known = {"valid", *(row.verdict for row in reported)}
    missing = [row for row in rows if row.verdict not in known]
    for row in missing:
        tag = "error" if row.verdict == "failed" else "failure"
        case = ElementTree.SubElement(report[0], "testcase", classname="assay.action", name=printable(row.name))
        ElementTree.SubElement(case, tag, type=row.verdict, message=printable(row.details))
        for parent in (report, report[0]):
            parent.attrib |= {total: str(int(parent.get(total, 0)) + 1) for total in ("tests", f"{tag}s")}
    if missing:
        replace_file(path, ['<?xml version="1.0" encoding="UTF-8"?>', ElementTree.tostring(report, encoding="unicode")])
    verdicts = {row.verdict for row in rows}
    return [row for row in reported if row.verdict not in verdicts]
