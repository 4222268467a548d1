"""Stores the evidence of a run as a small archive, from which `assay judge` reaches the run's findings again."""

import json
import os
import subprocess
import tempfile
from pathlib import Path

EVIDENCE = ("test.json", "evidence.json", "events.jsonl", "history.jsonl*", "logs/sizes.jsonl", "nodes/*/log")
DEFINITION = "case.txt"


class Unusable(Exception):
    """A recording is missing, damaged or outdated."""


def without_paths(content: bytes, paths: list[Path]) -> bytes:
    """Keeps the length, because a run stores the sizes of its files and offsets into its logs."""
    for path in sorted(map(os.fsencode, paths), key=len, reverse=True):
        content = content.replace(path, b"/".ljust(len(path), b"x"))
    return content


def save(run: Path, archive: Path, definition: str, private_paths: list[Path]) -> None:
    """`definition` describes how the run was made. The archive has neither its result nor any of the private paths."""
    with tempfile.TemporaryDirectory() as scratch:
        Path(scratch, DEFINITION).write_text(definition)
        for file in (file for pattern in EVIDENCE for file in run.glob(pattern)):
            copy = Path(scratch, str(file.relative_to(run)).removesuffix(".zst"))
            copy.parent.mkdir(parents=True, exist_ok=True)
            content = subprocess.check_output(["zstd", "-dcq", file]) if file.suffix == ".zst" else file.read_bytes()
            copy.write_bytes(without_paths(content, private_paths))
        test = Path(scratch, "test.json")
        members = json.loads(test.read_bytes())
        test.write_text(json.dumps({name: value for name, value in members.items() if name != "machine"}))
        archive.parent.mkdir(exist_ok=True)
        subprocess.run(["tar", "-I", "zstd -19", "--sort=name", "--mtime=@0", "--owner=0", "--group=0", "--numeric-owner",
                        "-cf", archive, "-C", scratch, "."], check=True)


def restore(archive: Path, run: Path, definition: str) -> None:
    """Unpacks a recording into a new directory. Raises Unusable unless it was saved with this definition."""
    run.mkdir(parents=True)
    unpacked = subprocess.run(["tar", "--no-same-owner", "-xf", archive, "-C", run], capture_output=True)
    if unpacked.returncode != 0 or not (run / DEFINITION).exists():
        raise Unusable(f"{archive} is missing or damaged")
    if (run / DEFINITION).read_text() != definition:
        raise Unusable("the case has changed since its recording")
