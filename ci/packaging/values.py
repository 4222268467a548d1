"""Infers the possible values of a flag or argument from its placeholder, its help text and the programs' list commands."""

import json
import re
from dataclasses import dataclass
from pathlib import Path

from helps import Command, Flag, output_of

FILES = {"FILE", "OUT", "PAGE", "PROGRAM", "HISTORY", "CERTIFICATE", "LOCAL"}
FOLDERS = {"DIR", "DIRECTORY"}
CHOSEN = {"NAME", "KIND", "MODE", "MODEL", "FORMAT", "PLACE", "WHERE", "UNIT", "NAME,…"}
WORD = r"[a-z][a-z0-9-]*"


@dataclass(frozen=True)
class Values:
    words: tuple[str, ...] = ()
    # Any of "files", "folders", "runs" (in the store), "tests" (the store's directories) and "list" (comma-separated values).
    kinds: tuple[str, ...] = ()


def _enumerated(text: str) -> tuple[str, ...]:
    """Returns the single words that the text enumerates: raft and shared for "raft (the default), or shared: some text"."""
    text = re.sub(r"\(.*?\)", "", re.sub(rf"\((or {WORD})\)", r", \1", text))
    parts = [part.strip() for part in re.split(r"[,;:]| or | and ", text)]
    words = tuple(dict.fromkeys(part for part in parts if re.fullmatch(WORD, part)))
    return words if len(words) > 1 else ()


def _choices_of(flag: Flag) -> tuple[str, ...]:
    """Returns the values that the flag's help enumerates, without an introduction such as "node to read from:"."""
    introduction, colon, rest = flag.help.partition(": ")
    is_introduction = introduction == flag.name or (" " in introduction and not re.search(r"[,(]| or ", introduction))
    return _enumerated(rest if colon and is_introduction else flag.help)


def _own_families(flag: Flag) -> tuple[str, ...]:
    """Returns the fault families that the flag's help lists after "families ...:", or () if it accepts the usual ones."""
    match = re.match(r"[^:(]*families[^:(]*: ([^(]*)", flag.help)
    return tuple(item.split()[-1] for item in re.split(r",| and ", match[1]) if item.strip()) if match else ()


class Known:
    """The possible values for `commands`, which belong to the programs in the directory `programs`."""

    def __init__(self, programs: Path, commands: list[Command], examples: list[str]) -> None:
        listed = output_of(programs, "assay", "nemesis", "list")
        self._choices = tuple(dict.fromkeys([*re.findall(rf"^ *(?!mixes$)({WORD})", listed, re.MULTILINE), "all", "none",
                                             "swarm"]))
        faults = output_of(programs, "assay", "nemesis", "list", "--json").splitlines()
        self._faults = tuple(json.loads(line)["fault"] for line in faults)
        shipped = [system["system"] for system in json.loads(output_of(programs, "assay", "system", "list", "--json"))]
        self._systems = Values((*shipped, *examples), ("folders",))
        self._tabled = sorted({tuple(line.split()) for line in output_of(programs, "assay", "values").splitlines()})
        # Not every command's help lists a flag's values. Those that do not use the first list found for the same flag.
        self._listed_values: dict[tuple[str, str], tuple[str, ...]] = {}
        for flag in (flag for command in commands for flag in command.flags if flag.placeholder in CHOSEN):
            words = _choices_of(flag)
            if words:
                self._listed_values.setdefault((flag.name, flag.placeholder), words)

    def of_flag(self, flag: Flag) -> Values:
        if flag.name == "system":
            return self._systems
        if flag.placeholder in ("LEVEL", "NAMES"):
            words = tuple(value for name, value in self._tabled if name == flag.name)
            return Values(words, ("list",) if flag.placeholder == "NAMES" else ())
        if flag.placeholder in ("FAULTS", "FAULTS=TIME"):
            own = _own_families(flag)
            return Values((*own, "all", "none") if own else self._choices, ("list",))
        if flag.placeholder == "WORD,…":  # "only runs that are valid, invalid or unknown"
            return Values(_enumerated(re.sub(r"^[^,]* ", "", flag.help)), ("list",))
        if flag.placeholder in CHOSEN:
            words = _choices_of(flag) or self._listed_values.get((flag.name, flag.placeholder), ())
            return Values(words, ("list",) if flag.placeholder.endswith(",…") else ())
        return self.of_argument(flag.placeholder)

    def of_argument(self, placeholder: str) -> Values:
        """Returns all values that fit any part of a placeholder such as "FILE|RUN…" or "create|probe", or a sequence of them."""
        words: list[str] = []
        kinds: list[str] = []
        for name in re.split(r"[ |]", re.sub(r"\[flags\]|--.*|[\[\]…]", "", placeholder)):
            words += {"FAULT": self._faults, "SYSTEM": self._systems.words}.get(name, [name] if re.fullmatch(WORD, name) else [])
            kinds += ["files"] * (name in FILES) + ["folders"] * (name in FOLDERS or name == "SYSTEM")
            kinds += ["runs"] * (name == "RUN") + ["tests"] * (name == "TEST")
        return Values(tuple(words), tuple(dict.fromkeys(kinds)))
