"""Reports a search from the summary that it keeps in its store. Its verdict is not the worst one of its runs."""

import json
from collections.abc import Iterator
from pathlib import Path

from nightly_run.escape import markdown, one_line
from nightly_run.files import Record, read_document, scan_records
from nightly_run.records import run_account, run_warnings

from .page import PAGE
from .results import Row

MESSAGES_MAX = 50


def read_search(store: Path) -> Record | None:
    return next(map(read_document, store.glob("search-*.json")), None)


def search_rows(search: Record, output: Path) -> list[Row]:
    """Returns a row for the search, and one for each run that explains why it did not pass."""
    verdict = search["verdict"] or "failed"
    warnings = [warning for result in scan_records(output) for warning in run_warnings(result)]
    caveats = [f"{caveat.get('kind', 'note')} ({caveat['name']}): {caveat['text']}" for caveat in search.get("caveats", [])]
    rows = [Row("search", verdict, "\n".join([search["sentence"], *caveats]), warnings=warnings)]
    for finding in search["findings"]:
        if not finding["known"]:
            rows.append(Row(str(finding["seed"]), "invalid", f"{finding['title']}: {finding['sentence']}", finding["run"]))
    for run in search["runs"]:
        if verdict not in ("valid", "invalid") and run["verdict"] not in ("valid", "invalid") and run["run"]:
            rows.append(Row(str(run["seed"]), verdict, run_account(run), run["run"]))
    return rows


def overview_lines(search: Record) -> Iterator[str]:
    """Summarises the gaps and the coverage of the search's page in Markdown."""
    faults = [fault["count"] > 0 for fault in search["faults"] if fault["count"] > 0 or "unavailable" not in fault]
    situations = [bool(situation.get("reached")) for situation in search.get("situations", [])]
    rounds, points = search.get("rounds") or {}, search.get("crash_points") or {}
    shares = (
        ("Faults that took effect", sum(faults), len(faults)),
        ("Situations reached", sum(situations), len(situations)),
        ("Pairs covered by rounds", rounds.get("pairs", 0), rounds.get("pairs_possible", 0)),
        ("Places crashed at", points.get("covered", 0), points.get("seen", 0)),
    )
    yield from ("", f"`{PAGE}` in the artifact shows the findings, the gaps and the coverage.", "")
    yield from (f"- {title}: {part} of {whole}" for title, part, whole in shares if whole)
    yield from (f"- Not shown: {markdown(one_line(gap))}" for gap in search.get("gaps", [])[:MESSAGES_MAX])


def search_lines(findings: list[Record]) -> Iterator[str]:
    """Describes the findings in Markdown."""
    for finding in findings:
        state = "Known" if finding["known"] else "New"
        yield from ("", f"### {state}: {markdown(one_line(finding['title']))}", "")
        yield f"Runs with this finding: {finding['count']}. {markdown(one_line(finding.get('note', '')))}".rstrip()
        if messages := list(finding.get("messages", {})):
            yield from ("", "It absorbed these messages:", "", *(f"    {one_line(text)}" for text in messages[:MESSAGES_MAX]))
            if len(messages) > MESSAGES_MAX:
                yield f"    and {len(messages) - MESSAGES_MAX} more, which search.json lists"
        if not finding["known"]:
            if faults := finding.get("injected"):
                label = "Shrunk to" if (finding.get("shrunk") or {}).get("found") else "Under"
                names = ", ".join(f"{count} × {name}" for name, count in faults.items())
                yield from ("", f"{label}: {markdown(one_line(names))}.")
            version = 2 if finding["class"].startswith("log error") else 1
            mark = json.dumps({"finding": version, "class": finding["class"], "faults": finding["faults"]})
            yield from ("", "To run it again:", "", f"    {one_line(finding['command'])}")
            yield from ("", "To mark it as known, commit this as `known/NAME.json` in the system's folder (see `--known`):")
            yield from ("", f"    {mark}")
