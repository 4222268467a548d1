"""Turns JSON documents into facts, and reads and writes the files that hold the facts of a release.

A fact is one line of text, such as `exit 1`, `.calm.bounds.errors integer` or `.verdict = "valid"`. A build is
compatible with a release if it produces every fact that was recorded from that release.
"""

import json
import re
from collections.abc import Iterator
from dataclasses import dataclass
from pathlib import Path
from typing import Any

Facts = dict[str, set[str]]  # The key is the name of a scenario.

# Members whose values come from a fixed set. The values of all other members are free.
ENUMERATED = frozenset("""
    accepted broken case code committed design down effect error_code event evidence exists f family fault fence history
    history_verdict holds interrupted journal kind live liveness log_level member model ok operation outcome part phase
    promise provider reads replicas role schedule state step system type verdict violation workload""".split())
# Members that distinguish the kinds of lines in one file.
TAGS = ("event", "phase", "type", "f")
WORD = re.compile(r"[a-z][a-z0-9-]*( [a-z]+)?")
TYPES = {type(None): "null", bool: "boolean", int: "integer", float: "number", str: "string", list: "array", dict: "object"}


@dataclass(frozen=True)
class Filter:
    """Selects the facts that do not depend on timing or on the machine. Each field is a regular expression."""

    only: str = ""  # If set, only matching facts are pinned.
    ignore: str = ""  # Matching facts are not pinned.
    untyped: str = ""  # Members with a matching path must exist, and may have any type.
    maps: str = ""  # Objects with a matching path have arbitrary keys, written as `*`.
    enumerated: str = ""  # Members with a matching path are enumerations, in addition to ENUMERATED.

    def keeps(self, fact: str) -> bool:
        return bool(re.search(self.only, fact)) and not (self.ignore and re.search(self.ignore, fact))


def _matches(pattern: str, path: str) -> bool:
    return bool(pattern and re.search(f"(?:{pattern})$", path))


def _walk(value: Any, path: str, name: str, rules: Filter) -> Iterator[str]:
    if _matches(rules.untyped, path):
        yield f"{path} present"
        return
    yield f"{path or '.'} {TYPES[type(value)]}"
    if isinstance(value, dict):
        for key, member in value.items():
            shown = "*" if _matches(rules.maps, path) else key
            yield from _walk(member, f"{path}.{shown}", shown, rules)
    elif isinstance(value, list):
        for element in value:
            yield from _walk(element, f"{path}[]", name, rules)
    elif _matches(rules.enumerated, path):
        yield f"{path} = {json.dumps(value)}"
    elif name in ENUMERATED and (isinstance(value, bool) or (isinstance(value, str) and WORD.fullmatch(value))):
        yield f"{path} = {json.dumps(value)}"


def of_documents(documents: list[Any], rules: Filter) -> set[str]:
    """Returns the member paths, types and enumerated values that occur in any of the documents."""
    found: set[str] = set()
    for document in documents:
        tags = [document[tag] for tag in TAGS if isinstance(document, dict) and isinstance(document.get(tag), str)]
        found.update(_walk(document, f"<{' '.join(tags)}>" if tags else "", "", rules))
    return {fact for fact in found if rules.keeps(fact)}


def parse(text: str) -> list[Any]:
    """Returns the JSON objects and arrays that start a line of the text. Other lines are human-readable output."""
    documents = []
    decoder = json.JSONDecoder()
    end = 0
    for start in re.finditer(r"^[{\[]", text, re.MULTILINE):
        if start.start() >= end:
            try:
                document, end = decoder.raw_decode(text, start.start())
            except json.JSONDecodeError:
                continue
            documents.append(document)
    return documents


def missing(recorded: set[str], observed: set[str]) -> list[str]:
    """Describes each recorded fact that was not observed, together with what was observed for the same member."""
    observed = observed | {fact.removesuffix("integer") + "number" for fact in observed if fact.endswith(" integer")}
    lines = []
    for fact in sorted(recorded - observed):
        subject = fact.partition(" = ")[0] + " = " if " = " in fact else fact.rpartition(" ")[0] + " "
        instead = sorted(other.removeprefix(subject) for other in observed - recorded if other.startswith(subject))
        if fact.startswith(("accepts ", "switch ", "file ", "variable ")):  # These facts are members of a set.
            instead = []
        lines.append(f"{fact} (now: {', '.join(instead[:5]) or 'absent'})")
    return lines


def read(path: Path) -> Facts:
    facts: Facts = {}
    current: set[str] = set()
    for line in path.read_text(encoding="utf-8").splitlines():
        if line.startswith("  "):
            current.add(line[2:])
        else:
            current = facts.setdefault(line, set())
    return facts


def write(path: Path, facts: Facts) -> None:
    if not facts:
        path.unlink(missing_ok=True)
        return
    path.parent.mkdir(exist_ok=True)
    with path.open("w", encoding="utf-8") as out:
        for scenario, lines in sorted(facts.items()):
            out.write(f"{scenario}\n" + "".join(f"  {line}\n" for line in sorted(lines)))
