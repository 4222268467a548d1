"""Results as JSON lines, each on the disk before the next is begun."""
import itertools
import json
import os
import threading
from pathlib import Path
from typing import Any

from .errors import Failure
from .workspace import lock, say

Record = dict[str, Any]


def read(path: Path) -> list[Record]:
    """A last line without its end, which a kill may leave, is none."""
    records = []
    for number, line in enumerate(path.read_bytes().split(b"\n")[:-1], 1):
        try:
            record = json.loads(line)
        except ValueError:
            record = None
        if not isinstance(record, dict) or not ({"run"} if number == 1 else {"name", "outcome"}) <= record.keys():
            raise Failure(f"{path}:{number}: this is no result of ci/mutate; remove the line, or name another folder")
        records.append(record)
    return records


class Results:
    """A file whose first line says what is run on which sources; each other line is of one defect, and its last counts."""

    def __init__(self, path: Path, run: Record | None) -> None:
        """Goes on with the file if it is of `run` (None: of whichever), and else puts it aside."""
        self.path = path
        self.mutex = threading.Lock()
        self.held = lock(path.with_suffix(".lock"))
        records = read(path) if path.exists() else []
        if records and run is not None and records[0]["run"] != run:
            aside = next(each for number in itertools.count(1)
                         if not (each := path.with_name(f"{path.name}.{number}")).exists())
            say(f"{path} is of other sources or flags: it is now {aside.name}")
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
