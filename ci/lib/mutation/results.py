"""Stores results as JSON lines. Each line is synced to disk before the next is written."""
import itertools
import json
import os
import threading
from pathlib import Path
from typing import Any

from .errors import Failure
from .workspace import lock, log

Record = dict[str, Any]


def read(path: Path) -> list[Record]:
    """Reads a results file. An unterminated last line, which a kill can leave, is ignored."""
    records = []
    for number, line in enumerate(path.read_bytes().split(b"\n")[:-1], 1):
        try:
            record = json.loads(line)
        except ValueError:
            record = None
        if not isinstance(record, dict) or not ({"run"} if number == 1 else {"name", "outcome"}) <= record.keys():
            raise Failure(f"{path}:{number}: not a result of ci/tools/mutate; remove the line or choose another directory")
        records.append(record)
    return records


class Results:
    """A results file. Its first line identifies the sources and flags. Each other line is a defect's result; the last wins."""

    def __init__(self, path: Path, run: Record | None) -> None:
        """Continues the file if its header equals `run` or `run` is None. Otherwise renames it and starts a new file."""
        self.path = path
        self.mutex = threading.Lock()
        self.held = lock(path.with_suffix(".lock"))
        records = read(path) if path.exists() else []
        if records and run is not None and records[0]["run"] != run:
            aside = next(each for number in itertools.count(1)
                         if not (each := path.with_name(f"{path.name}.{number}")).exists())
            log(f"{path} has results for other sources or flags: renamed it to {aside.name}")
            path.rename(aside)
            records = []
        self.file = path.open("ab")
        self.file.truncate(path.read_bytes().rfind(b"\n") + 1)
        self.run: Record = records[0]["run"] if records else run or {}
        self.records = {record["name"]: record for record in records[1:]}
        if not records:
            self.append({"run": run})

    def append(self, record: Record) -> None:
        self.file.write(json.dumps(record).encode() + b"\n")
        self.file.flush()
        os.fsync(self.file.fileno())

    def add(self, record: Record) -> None:
        with self.mutex:
            self.append(record)
            self.records[record["name"]] = record
