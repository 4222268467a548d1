"""Reads and writes the text and JSON files of a nightly run."""

import fcntl
import json
import os
import re
import time
from collections.abc import Iterable
from pathlib import Path
from typing import Any

Record = dict[str, Any]


def read_text(path: Path) -> str:
    """Reads a file without translating line endings. Invalid UTF-8 becomes U+FFFD."""
    return path.read_bytes().decode(errors="replace")


def split_lines(text: str) -> list[str]:
    """Splits at newlines only. str.splitlines() would also split at characters that may occur inside a JSON string."""
    return text.removesuffix("\n").split("\n") if text else []


def write_lines(path: Path, lines: Iterable[str], mode: str = "w") -> None:
    text = re.sub("[\ud800-\udfff]", "\ufffd", "".join(f"{line}\n" for line in lines))
    with open(path, mode, encoding="utf-8") as file:
        file.write(text)


def replace_file(path: Path, lines: Iterable[str]) -> None:
    """Writes a file atomically and durably, so that a reader sees all of it or none of it."""
    temporary = path.with_suffix(".new")
    write_lines(temporary, lines)
    with open(temporary, "rb") as file:
        os.fsync(file.fileno())
    os.replace(temporary, path)


def to_json(value: object) -> str:
    return json.dumps(value, ensure_ascii=False, separators=(",", ":"))


def parse_record(line: str) -> Record | None:
    """Returns the JSON object in the line, or None if the line holds anything else."""
    try:
        value = json.loads(line)
    except ValueError:
        return None
    return value if isinstance(value, dict) else None


def read_records(path: Path) -> list[Record]:
    """Reads a file with one JSON object per line. Raises ValueError if a line is not JSON."""
    return [json.loads(line) for line in split_lines(read_text(path)) if line.strip()]


def scan_records(path: Path) -> list[Record]:
    """Returns the JSON objects among the lines of a file. A program that was killed may have left half a line."""
    return [record for record in map(parse_record, split_lines(read_text(path))) if record is not None]


def read_document(path: Path) -> Record | None:
    """Returns None unless the file is readable and holds a JSON object."""
    try:
        return parse_record(read_text(path))
    except OSError:
        return None


def last_record(path: Path) -> Record | None:
    lines = split_lines(read_text(path))
    return parse_record(lines[-1]) if lines else None


def last_line(path: Path) -> str:
    """Returns up to 500 characters of the last line that is not blank, or "" if there is no such line or file."""
    try:
        lines = split_lines(read_text(path))
    except OSError:
        return ""
    return next((line[:500] for line in reversed(lines) if line.strip()), "")


def lock_until_exit(descriptor: int, seconds: float = 1) -> bool:
    """Takes an exclusive lock. Returns False if another process holds it for more than `seconds`.

    On a file system without locks the run continues unprotected, and the result is True.
    """
    deadline = time.monotonic() + seconds
    while True:
        try:
            fcntl.flock(descriptor, fcntl.LOCK_EX | fcntl.LOCK_NB)
        except BlockingIOError:
            if time.monotonic() > deadline:
                return False
            time.sleep(0.05)
            continue
        except OSError:
            pass
        return True


def take_lock_file(path: Path) -> bool:
    """Like lock_until_exit(), for a file that is created if it is missing."""
    return lock_until_exit(os.open(path, os.O_WRONLY | os.O_CREAT, 0o666))


def mark_running(directory: Path) -> None:
    """Locks the directory. `assay serve` shows a nightly run as in progress while its directory is locked."""
    lock_until_exit(os.open(directory, os.O_RDONLY))
