"""Runs assay and reports its results, for ci/action. Both commands exit with the action's exit code.

    action_main.py test WORK COUNT COMMAND...   runs assay and reports; the last COUNT words are the input `arguments`
    action_main.py report WORK CODE MESSAGE     reports after `test` was killed or never ran, for the reason in MESSAGE

WORK/results becomes the artifact. WORK/outputs, a copy of the step's outputs, is written last and marks the report as complete.
"""

import os
import secrets
import subprocess
import sys
import traceback
from dataclasses import asdict
from pathlib import Path

from action_run.page import PAGE, copy_shard_reports, write_page
from action_run.results import Request, Row, history_row, reconcile_junit, run_rows
from action_run.search import read_search, search_rows
from action_run.summary import Outcome, summary
from action_run.uploads import copy_histories, copy_masked, mask_in_place, pack_runs
from nightly_run import files
from nightly_run.escape import one_line
from nightly_run.report import worst_code
from nightly_run.script import STOP_SIGNALS, ignore_stop_signals, on_signals, shell_status, write_line
from nightly_run.stored import wait_until_unlocked

USAGE_ERROR = 64


def annotate(level: str, message: str) -> None:
    write_line(f"::{level} title=Assay::{one_line(message).replace('%', '%25')}")


def run_assay(work: Path, command: list[str]) -> int:
    """Returns the exit status. The first stop signal makes assay heal its faults and check what it has recorded."""
    with open(work / "stdout", "wb") as output:
        files.lock_until_exit(output.fileno())  # assay inherits the lock.
        child = subprocess.Popen(
            ["setpriv", "--pdeathsig", "TERM", *command],
            stdin=subprocess.DEVNULL, stdout=output, stderr=subprocess.PIPE, start_new_session=True)

    def stop() -> None:
        ignore_stop_signals()  # The runner sends a second signal, which would make assay give up the check.
        child.terminate()

    on_signals(stop, *STOP_SIGNALS)
    # The log includes text from the system under test, so the runner must not take it for workflow commands.
    token = f"assay-{secrets.token_hex(8)}"
    files.write_lines(work / "resume", [f"::{token}::"])  # for `ci/action finish`, if this process is killed
    write_line(f"::stop-commands::{token}")
    assert child.stderr
    try:
        with open(work / "results/assay.log", "wb", buffering=0) as log:
            for line in child.stderr:
                log.write(line)
                write_line(line.decode(errors="replace").removesuffix("\n"))
    finally:
        write_line(f"::{token}::")
        (work / "resume").unlink()
    return shell_status(child.wait())


def decide(work: Path, request: Request, status: int, ending: str) -> Outcome:
    """Derives the exit code from the rows, the JUnit report and the exit status together, so that all of them agree."""
    output, junit = work / "stdout", work / "results/junit.xml"
    if search := read_search(work / "store"):
        rows = search_rows(search, output)
    elif request.makes_runs:
        rows = run_rows(request.assay, output, work / "store")
    else:
        rows = [history_row(result) for result in files.scan_records(output)]
    problems = reconcile_junit(junit, rows)
    implied = {0: "valid" if rows else "failed", 1: "invalid", 2: "unknown"}.get(status, "failed")
    if worst_code([implied]) not in (0, *(worst_code([row.verdict]) for row in rows + problems)):
        problems.append(Row("action", "unknown" if status == 2 else "failed", ending))
        reconcile_junit(junit, problems)
    code = worst_code(row.verdict for row in rows + problems)
    assert code != 0 or status == 0
    return Outcome(USAGE_ERROR if (code, status) == (3, USAGE_ERROR) else code, rows, problems, search)


def report(work: Path, status: int, ending: str) -> Outcome:
    request = Request(**files.read_document(work / "request.json") or {})
    results = work / "results"
    mask_in_place(request.assay, results / "assay.log")
    if not request.makes_runs:  # Markdown would disguise a secret. A run masks its own results.
        copy_masked(request.assay, work / "stdout", work / "stdout")
    outcome = decide(work, request, status, ending)
    log = files.split_lines(files.read_text(results / "assay.log"))
    if outcome.search:
        files.write_lines(results / "search.json", [files.to_json(outcome.search)])
    files.write_lines(results / "summary.md", summary(outcome, log, request))
    if request.arguments:  # The rest of the summary is from masked text.
        mask_in_place(request.assay, results / "summary.md")
    lines = files.split_lines(files.read_text(results / "summary.md"))
    is_merge = outcome.search and not request.makes_runs  # The shards have uploaded their runs.
    kept = [row for row in outcome.failed if row.path and not is_merge]
    if request.makes_runs:
        lost = pack_runs(request.assay, kept, results, request.with_cores, outcome.search is not None)
    else:
        lost = copy_histories(request.assay, kept, results)
    for warning in (*outcome.warnings, *lost):
        annotate("warning", warning)
    if outcome.search:  # The page links only to the reports that are in the artifact by now.
        copy_shard_reports(outcome.search, results)
        for warning in write_page(request.assay, results):
            annotate("warning", warning)
    seeds = " ".join(dict.fromkeys(row.name for row in outcome.failed if request.makes_runs and row.name.isdigit()))
    values = {"verdict": outcome.verdict, "exit-code": outcome.exit_code, "failed-seeds": seeds}
    values["page"] = str(results / PAGE) if (results / PAGE).exists() else ""
    outputs = [f"{name}<<end\n{value}\nend" for name, value in values.items()]
    files.write_lines(Path(os.environ["GITHUB_STEP_SUMMARY"]), lines, "a")
    files.write_lines(Path(os.environ["GITHUB_OUTPUT"]), outputs, "a")
    files.replace_file(work / "outputs", outputs)
    return outcome


def main(step: str, directory: str, number: str, *words: str) -> int:
    work = Path(directory)
    for name in ("stdout", "results/assay.log"):
        (work / name).touch()
    if step == "report":
        wait_until_unlocked(work / "stdout")
        return report(work, int(number), words[0]).exit_code
    arguments = list(words[len(words) - int(number) :])
    with_cores = os.environ.get("INPUT_WITH_CORES") == "true"
    request = Request(words[0], os.environ.get("INPUT_SYSTEM", ""), arguments, with_cores, words[1] == "run")
    files.replace_file(work / "request.json", [files.to_json(asdict(request))])
    status = run_assay(work, list(words))
    try:
        outcome = report(work, status, f"assay exited with code {status} and no matching result")
    except OSError as error:
        annotate("error", f"assay exited with code {status}, and the report cannot be written: {error}")
        return 1 if status == 1 else 3
    if outcome.exit_code != 0:
        annotate("error", f"the verdict is '{outcome.verdict}' (exit code {outcome.exit_code}): see the job summary")
    return outcome.exit_code


try:
    sys.exit(main(*sys.argv[1:]))
except Exception:  # Python would exit with 1, which here means that a violation was found.
    traceback.print_exc()
    sys.exit(3)
