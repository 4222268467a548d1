"""Merges the records of the jobs NAME/1-of-N to NAME/N-of-N into one record for the whole seed range or mutant sample.

`assay sim` and `ci/tools/mutate` add up their own parts, and reject gaps, overlaps and parts from different builds. If a part is
missing or has no result, the parts keep their separate records.
"""

import os
import re
import shutil
import subprocess
from collections import Counter
from pathlib import Path

from . import checkout, jobs
from .files import Record
from .records import Finished, log_files, read_result
from .script import shell_status


def complete_jobs(records: list[Record]) -> list[str]:
    """Returns the names of the split jobs whose parts have all finished."""
    finished: Counter[tuple[str, int]] = Counter()
    for record in records:
        match = re.fullmatch(r"(.*)/[0-9]+-of-([0-9]+)", record["cell"])
        if match and "part" in record and not record.get("interrupted"):
            finished[match[1], int(match[2])] += 1
    return [name for (name, parts), count in sorted(finished.items()) if count == parts]


def run_merge(directory: Path, name: str, parts: list[Record]) -> Record:
    kind, selection = name.split("/", 1)
    folder = directory / "parts" / kind
    shutil.rmtree(folder, ignore_errors=True)
    folder.mkdir(parents=True)
    for part in parts:
        (folder / f"{kind}-{part['cell'].removeprefix(name + '/')}.jsonl").write_text(part["part"], encoding="utf-8")

    if kind == "seeds":
        # There may be thousands of files, so the command runs in their folder and gets short names.
        assay = os.path.realpath(f"{checkout.BIN}/assay")
        command, cwd = [assay, "sim", "--json", "--seeds", selection, "--merge", *sorted(os.listdir(folder))], folder
    else:
        command, cwd = [f"{checkout.TOOLS}/mutate", "--summary", str(folder), "--json"], Path()
    stdout, stderr = log_files(directory, name)
    with open(stdout, "wb") as output, open(stderr, "wb") as errors:
        try:
            status = subprocess.run(command, cwd=cwd, stdin=subprocess.DEVNULL, stdout=output, stderr=errors).returncode
        except OSError as error:
            errors.write(os.fsencode(f"{error}\n"))
            status = 127  # as in a shell
    return read_result(kind, Finished(shell_status(status), stdout, stderr))


def merged_record(directory: Path, name: str, parts: list[Record]) -> Record:
    if name.startswith("seeds/"):
        command = f"{jobs.ASSAY} sim --seeds {name.removeprefix('seeds/')}"
    else:
        command = re.sub(r" --part [0-9/]+$", "", parts[0]["command"])
    record = {"cell": name, "seconds": sum(part["seconds"] for part in parts), "parts": len(parts), "command": command}
    record |= run_merge(directory, name, parts)
    if lost := [reason for part in parts for reason in part.get("lost", [])]:
        record["lost"] = lost
    return record


def merge_parts(directory: Path, records: list[Record]) -> list[Record]:
    """Returns the merged records. A merged record takes the place of its first part."""
    for name in complete_jobs(records):
        parts = [record for record in records if record["cell"].startswith(f"{name}/")]
        position = records.index(parts[0])
        merged = merged_record(directory, name, parts)
        # A merge that fails must not hide what a part has found.
        kept = [part for part in parts if part["verdict"] == "invalid" and merged["verdict"] != "invalid"]
        records = [record for record in records if not record["cell"].startswith(f"{name}/")]
        records[position:position] = [merged, *kept]
    return records
