"""Recovers the results of runs from their store, when `assay run` has ended without printing them."""

import os
import subprocess
from pathlib import Path

from .files import Record, lock_until_exit, parse_record, read_document

SHUTDOWN_SECONDS = 60  # for a run that has outlived the process that started it
CHECK_SECONDS = 30


def stored_runs(store: Path) -> set[Path]:
    return {file.parent.resolve() for file in store.glob("*/*/test.json")}


def wait_until_unlocked(path: Path) -> None:
    descriptor = os.open(path, os.O_RDONLY)
    lock_until_exit(descriptor, SHUTDOWN_SECONDS)
    os.close(descriptor)


def check_history(assay: str, run: Path) -> Record:
    command = [assay, "check", "--json", "--time-budget", f"{CHECK_SECONDS}s", str(run)]
    try:
        output = subprocess.run(command, stdin=subprocess.DEVNULL, capture_output=True, timeout=2 * CHECK_SECONDS).stdout
    except (OSError, subprocess.TimeoutExpired):
        return {}
    return parse_record(output.decode(errors="replace")) or {}


def recover_result(assay: str, run: Path) -> Record:
    """Returns result.json or a substitute. A run that was killed has no verdict, unless its history is already invalid."""
    wait_until_unlocked(run)
    if result := read_document(run / "result.json"):
        return result
    result = {"seed": (read_document(run / "test.json") or {}).get("seed"), "run": str(run)}
    checked = check_history(assay, run)
    if checked.get("verdict") == "invalid":
        return result | {"verdict": "invalid", "sentence": f"Not linearizable, and unfinished: {checked.get('explanation')}"}
    return result | {"sentence": "The run did not finish."}
