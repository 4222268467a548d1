"""Finds what the jobs have skipped, and fails those whose skips are not in the list of --allowed-skips."""

import re
from fnmatch import fnmatchcase
from pathlib import Path
from typing import NamedTuple

from .files import Record
from .script import UsageError


class Skip(NamedTuple):
    name: str  # of a test or a job; in the list, a pattern
    reason: str  # in the list, any part of the reason


def read_allowed(path: Path) -> list[Skip]:
    try:
        lines = path.read_text(encoding="utf-8-sig").splitlines()
    except (OSError, UnicodeError) as error:
        raise UsageError(f"--allowed-skips needs a readable file of UTF-8 text, and {path} is not one: {error}") from error
    allowed = []
    for number, line in enumerate(lines, 1):
        words = re.sub(r"(^|\s)#.*", "", line).strip().split(maxsplit=1)
        if not words:
            continue
        if len(words) < 2:
            raise UsageError(f"{path}:{number}: the reason is missing: write 'NAME REASON'")
        allowed.append(Skip(*words))
    return allowed


def printed_skips(output: str) -> list[Skip]:
    """Reads the summaries of ci/test and ci/docs, and a script's own skips. Only those of ci/test have a name."""
    skips = [Skip("", reason) for reason in re.findall(r"^skipped: (.*)", output, re.MULTILINE)]
    for paragraph in re.findall(r"^Skipped; to enable: .*((?:\n.+)*)", output, re.MULTILINE):
        for line in paragraph.strip().splitlines():
            reason, _, names = line.strip().rpartition(": ")
            skips += [Skip(name.removeprefix("part of "), reason) for name in names.split(", ")]
    for counts in re.findall(r"^docs: .* skipped \((.*)\)$", output, re.MULTILINE):
        skips += [Skip("", count.rpartition(": ")[0]) for count in counts.split("; ")]
    return skips


def enforce(record: Record, allowed: list[Skip] | None) -> Record:
    """Returns the record, as a failure if the job would pass with a skip that is not allowed. None allows all."""
    if allowed is None or record["verdict"] not in ("valid", "skipped"):
        return record
    skips = [Skip(name or record["cell"], reason) for name, reason in record.get("skips", [])]
    if record["verdict"] == "skipped":
        skips.append(Skip(record["cell"], record["sentence"]))
    unlisted = [f"{skip.name} ({skip.reason})" for skip in skips
                if not any(fnmatchcase(skip.name, entry.name) and entry.reason in skip.reason for entry in allowed)]
    if not unlisted:
        return record
    return record | {"verdict": "failed", "sentence": f"skipped, and not in --allowed-skips: {'; '.join(unlisted)}"}
