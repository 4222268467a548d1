"""Derives a job's verdict and figures from its exit code and its output. Each kind of job has its own reader."""

import math
import re
from collections import defaultdict
from collections.abc import Callable
from dataclasses import dataclass
from pathlib import Path
from typing import Any

from .escape import as_text
from .files import Record, last_line, last_record, read_records, read_text, scan_records
from .jobs import CLUSTER_KINDS, SIMULATOR_KINDS
from .skips import printed_skips

PASSING_VERDICTS = ("valid", "found")
EXPECTED_SURVIVAL_RATE = 0.05  # of mutants that are not equivalent


@dataclass(frozen=True)
class Finished:
    """A command that has exited."""

    status: int
    stdout: Path
    stderr: Path


def log_files(directory: Path, job_name: str) -> tuple[Path, Path]:
    """Returns the files for a job's standard output and standard error."""
    stem = job_name.replace("/", "-")
    return directory / "logs" / f"{stem}.out", directory / "logs" / f"{stem}.log"


def verdict(name: str, sentence: str) -> Record:
    return {"verdict": name, "sentence": sentence}


def failed_exit(command: Finished, prefix: str = "") -> Record:
    return verdict("failed", f"{prefix}exit code {command.status}: {last_line(command.stderr)}")


def fault_counts(result: Record) -> list[Any]:
    faults = result.get("faults")
    if isinstance(faults, dict):
        return list(faults.values())
    return faults if isinstance(faults, list) else []


def interruption(result: Record) -> Record:
    return {"interrupted": result["interrupted"]} if result.get("interrupted") else {}


def was_cut_short(record: Record) -> bool:
    return bool(record.get("interrupted") or record.get("totals", {}).get("out_of_time"))


def run_warnings(result: Record) -> list[str]:
    """Returns what weakens the verdict of `assay run`. Faults that are unavailable for the same reason share a line."""
    faults = defaultdict(list)
    for fault, reason in result.get("faults_unavailable", {}).items():
        faults[reason].append(fault)
    warnings = [f"No {' or '.join(names)} fault could be injected: {reason}" for reason, names in faults.items()]
    return warnings + [result[member] for member in ("disk_warning", "teardown_error") if result.get(member)]


def run_account(result: Record) -> str:
    """Returns the sentence of a run, and a line for each violation, doubt and caveat. A pass also lists its gaps."""
    lines = [result.get("sentence") or ""]
    for finding in result.get("findings", []):
        is_minor = finding["status"] == "not exercised" and not finding.get("essential") and result.get("verdict") != "valid"
        if finding["status"] != "held" and not is_minor:
            lines.append(f"{finding['status']} ({finding['class']}): {finding['text']} {finding.get('detail', '')}".rstrip())
    return "\n".join(lines)


def run_record(result: Record) -> Record:
    warnings = run_warnings(result)
    return {
        "verdict": result.get("verdict") or "failed",
        "sentence": result.get("error") or run_account(result),
        "operations": result.get("operations"),
        "faults": sum(fault.get("installed") or 0 for fault in fault_counts(result)),
        **{member: result.get(member) for member in ("run", "live", "replicas")},
        **interruption(result),
        **({"warnings": warnings} if warnings else {}),
    }


def read_run(command: Finished) -> Record:
    result = last_record(command.stdout)
    return failed_exit(command, "no result, ") if result is None else run_record(result)


def read_search(command: Finished) -> Record:
    """The summary follows the results of the runs. The first new finding names the run that is packed."""
    summary = last_record(command.stdout)
    if summary is None or "episodes" not in summary:
        return failed_exit(command, "no summary, ")
    findings = [finding for finding in summary["findings"] if not finding["known"]]
    lines = [summary["sentence"]]
    for finding in findings:
        lines += [f"{finding['title']}: {finding['sentence']}", *finding.get("rounds", []), finding["replay"]]
    return {
        "verdict": summary.get("verdict") or "failed",
        "sentence": "\n".join(lines),
        "faults": sum(fault["count"] for fault in summary["faults"]),
        **({"run": findings[0]["run"]} if findings else {}),
        **interruption(summary),
    }


def read_simulator(command: Finished) -> Record:
    totals = last_record(command.stdout)
    if totals is None:
        return failed_exit(command, "no result, ")
    record = {
        "verdict": "failed" if command.status == 3 and totals.get("verdict") != "invalid" else totals["verdict"],
        "operations": totals.get("operations"),
        "faults": sum(fault_counts(totals)),
        "totals": totals,
        "sentence": f"{totals['seeds']} seeds, {math.floor(totals['simulated_seconds'])} simulated seconds: "
        f"{totals['failed']} failed, {totals['unknown']} undecided",
    }
    failures = [line for line in read_records(command.stdout) if line.get("command")]
    if failures:
        record["sentence"] += f": {as_text(failures[0].get('text'))}"
        record["command"] = failures[0]["command"]
    return record | interruption(totals)


def read_seeds(command: Finished) -> Record:
    record = read_simulator(command)
    if totals := record.get("totals"):
        record["note"] = f"{totals['seeds']} seeds, digest {as_text(totals.get('digest'))}"
    return record


def read_guided(command: Finished) -> Record:
    record = read_simulator(command)
    if corpus := record.get("totals", {}).get("corpus"):
        record["note"] = (
            f"{record['totals']['seeds']} runs, {corpus['replayed']} of them replays; "
            f"{corpus['kept']} plans were added to the corpus, which has {corpus['plans']}"
        )
    return record


def mutate_has_totals(command: Finished) -> bool:
    return command.status in (0, 1, 2) and last_record(command.stdout) is not None


def read_mutants(command: Finished) -> Record:
    """A few mutants of any sample survive. The job fails if they exceed the expected number by three standard deviations."""
    if not mutate_has_totals(command):
        return failed_exit(command)
    *mutants, totals = read_records(command.stdout)
    count = totals["mutants"] - totals["equivalent"]
    untested = totals.get("missing") or 0
    expected = count * EXPECTED_SURVIVAL_RATE
    if count - totals["caught"] > expected + 3 * math.sqrt(expected * (1 - EXPECTED_SURVIVAL_RATE)):
        outcome = "missed"
    elif command.status == 2 or untested > 0 or count == 0:
        outcome = "unknown"
    else:
        outcome = "found"
    note = f"{totals['caught']} of {count} mutants that are not equivalent were caught"
    return {
        "verdict": outcome,
        "totals": totals,
        "sentence": f"{note}; {untested} were not tested" if untested > 0 else note,
        "note": note,
        "survivors": [
            f"{mutant['file']}:{mutant['line']}: {mutant['change']} ({mutant['name']})"
            for mutant in mutants
            if mutant.get("outcome") == "survived" and mutant.get("label") is None
        ],
    }


def read_defects(command: Finished) -> Record:
    if not mutate_has_totals(command):
        return failed_exit(command)
    *defects, totals = read_records(command.stdout)
    note = f"{totals['caught']} of {totals['patches']} defects were found in seeds {totals['seeds']}"
    missed = [f"{defect['name']}: {defect['outcome']}" for defect in defects if defect["outcome"] != "caught"]
    outcome = ("found", "missed", "unknown")[command.status]
    return {"verdict": outcome, "totals": totals, "note": note, "sentence": "; ".join([note, *missed])}


def read_canary(command: Finished) -> Record:
    """A canary runs a master with a planted bug, so the job passes if the harness reports a violation."""
    bugs = scan_records(command.stdout)
    if command.status == 0:
        return verdict("found", f"{len(bugs)} planted bugs were found")
    if command.status == 1:
        missed = ", ".join(bug["bug"] for bug in bugs if bug.get("found") is False)
        doubtful = ", ".join(bug["bug"] for bug in bugs if bug.get("other_reasons"))
        if doubtful and not missed:
            return verdict("missed", f"the counterexample alone passes or gives another reason: {doubtful}")
        return verdict("missed", f"planted bugs were not found: {missed}")
    return failed_exit(command)


def read_script(command: Finished) -> Record:
    """A script exits with 0 if it passes and with 77 if it cannot run here. Its last line gives the reason."""
    reason = last_line(command.stdout)
    if command.status == 0:
        skips = printed_skips(read_text(command.stdout))
        return verdict("valid", reason) | ({"skips": skips} if skips else {})
    if command.status == 77:
        return verdict("skipped", reason or "it cannot run on this machine")
    return verdict("failed", f"exit code {command.status}: {reason or last_line(command.stderr)}")


def read_table(command: Finished) -> Record:
    """The last line counts the faults, including those that this user cannot inject."""
    return read_script(command) | {"note": last_line(command.stdout)}


def read_gallery(command: Finished) -> Record:
    if command.status in (0, 1):
        return verdict("missed" if command.status else "found", last_line(command.stdout))
    if command.status == 77:
        return verdict("skipped", last_line(command.stderr))
    return read_script(command)


def read_tests(command: Finished) -> Record:
    """Adds a note with the skipped tests and the commands that enable them, as ci/test and ci/docs print them."""
    record = read_script(command)
    paragraphs = re.findall(r"^Skipped; to enable: .*(?:\n.+)*|^docs: .* skipped .*", read_text(command.stdout), re.MULTILINE)
    if paragraphs:
        record["note"] = re.sub("[\n ]+", " ", " ".join(paragraphs))
    return record


def read_journal(command: Finished) -> Record:
    """The job counts as skipped if any part of its tests was skipped."""
    record = read_tests(command)
    return verdict("skipped", record["note"]) if record["verdict"] == "valid" and "note" in record else record


def read_vm(command: Finished) -> Record:
    """ci/vagrant prints the result of `assay run`, while ci/faults-vm is an ordinary script."""
    return read_script(command) if last_record(command.stdout) is None else read_run(command)


READERS: dict[str, Callable[[Finished], Record]] = {
    "run": read_run,
    "search": read_search,
    "simulator": read_seeds,
    "seeds": read_seeds,
    "guided": read_guided,
    "mutants": read_mutants,
    "defects": read_defects,
    "canary": read_canary,
    "gallery": read_gallery,
    "tests": read_tests,
    "journal": read_journal,
    "table": read_table,
    "long": read_script,
    "vm": read_vm,
}


def read_result(kind: str, command: Finished) -> Record:
    try:
        record = READERS[kind](command)
    except (ArithmeticError, AttributeError, KeyError, OSError, TypeError, ValueError):
        return verdict("failed", f"cannot parse the output in {command.stdout}")
    if record["verdict"] == "valid" and command.status != 0:
        return record | failed_exit(command, "valid, but then ")
    return record


def find_violation(kind: str, outputs: list[Record]) -> Record | None:
    """Returns a record for the first violation among the objects that a job has printed or stored, however the job ended."""
    found = next((output for output in outputs if output.get("verdict") == "invalid"), None)
    if found and kind in (*CLUSTER_KINDS, "search") and "episodes" not in found:
        return run_record(found)
    if found and kind in SIMULATOR_KINDS:
        command = {"command": found["command"]} if found.get("command") else {}
        return verdict("invalid", as_text(found.get("text", "a seed failed"))) | command
    return None  # The other jobs provoke violations on purpose.
