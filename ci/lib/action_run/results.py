"""Collects the verdicts that assay has left in the work directory, even if it was killed or never started."""

import contextlib
import os
import re
import shutil
import subprocess
from collections import Counter
from collections.abc import Iterator
from dataclasses import dataclass, field
from pathlib import Path
from xml.etree import ElementTree

from nightly_run.escape import printable
from nightly_run.files import Record, read_document, replace_file, scan_records
from nightly_run.records import run_account, run_warnings
from nightly_run.stored import recover_result, stored_runs

EMPTY_JUNIT = '<testsuites name="assay" failures="0" errors="0"><testsuite name="assay" failures="0" errors="0"/></testsuites>'
DUMP_SIGNATURES = (b"\x7fELF", b"JAVA PROFILE")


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
    unreported = sorted(stored_runs(store) - {Path(result.get("run", "")).resolve() for result in results})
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


def pack_runs(assay: str, rows: list[Row], results: Path, with_cores: bool) -> Iterator[str]:
    """Yields a warning for each run that could not be packed. The findings of a search can share a run or a seed."""
    seeds: Counter[str] = Counter()
    for row in {row.path: row for row in rows}.values():
        seeds[row.name] += 1
        name = row.name if seeds[row.name] == 1 else f"{row.name}-{seeds[row.name]}"
        flags = ["--force", "--output", str(results / f"seed-{name}.tar.gz"), *(["--with-cores"] if with_cores else [])]
        with contextlib.suppress(OSError, subprocess.CalledProcessError), open(results / "assay.log", "ab") as log:
            subprocess.run([assay, "pack", row.path, *flags], stdout=subprocess.DEVNULL, stderr=log, check=True)
            continue
        yield f"the run of seed {row.name} could not be packed: see assay.log"


def copy_histories(rows: list[Row], results: Path) -> Iterator[str]:
    """Yields a warning for each file that was not copied. A pattern such as out/* can also match a core dump."""
    for number, path in enumerate((Path(row.path) for row in rows if os.path.isfile(row.path)), 1):
        name = re.sub("[^A-Za-z0-9._-]", "_", path.name)[-200:]  # upload-artifact rejects characters such as ":".
        try:
            with open(path, "rb") as file:
                if file.read(16).startswith(DUMP_SIGNATURES):
                    yield f"{path} is not uploaded, because it is a program or a memory dump"
                    continue
            shutil.copyfile(path, results / f"history-{number}-{name}")
        except OSError as error:
            yield f"{path} is not uploaded: {error.strerror}"
