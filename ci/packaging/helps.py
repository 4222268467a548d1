"""Parses the programs' --help output into a tree of commands, the only source of the manual pages and the completion.

base/manual/help.c and harness/common/dispatch.c define the format. A line in any other format fails the build.
"""

import re
import subprocess
from collections.abc import Iterator
from dataclasses import dataclass, field
from pathlib import Path

TIMEOUT_S = 60


@dataclass
class Flag:
    name: str  # without the dashes
    placeholder: str  # empty if the flag takes no value
    help: str
    heading: str  # the heading of its section, such as "flags for faults"


@dataclass
class Command:
    words: tuple[str, ...]  # ("assay", "fs", "ls")
    line: str = ""  # the summary in the parent's list of commands; empty for a program
    heading: str = ""  # the heading above that line
    usages: list[str] = field(default_factory=list)  # the text after the command's name in each usage line
    text: str = ""  # paragraphs
    examples: list[tuple[str, ...]] = field(default_factory=list)  # a command and its purpose
    flags: list[Flag] = field(default_factory=list)
    commands: list["Command"] = field(default_factory=list)

    @property
    def name(self) -> str:
        return " ".join(self.words)

    def walk(self) -> Iterator["Command"]:
        """Yields this command and all its subcommands."""
        yield self
        for command in self.commands:
            yield from command.walk()


def output_of(programs: Path, *words: str) -> str:
    """Runs the program words[0] from the directory `programs` and returns its output. It must exit with 0."""
    return subprocess.run([programs / words[0], *words[1:]], stdin=subprocess.DEVNULL, stdout=subprocess.PIPE,
                          encoding="utf-8", check=True, timeout=TIMEOUT_S).stdout


def _fields(pattern: str, line: str, command: Command) -> tuple[str, ...]:
    match = re.fullmatch(pattern, line)
    if not match:
        raise SystemExit(f"{command.name} --help: line is not in the format of base/manual/help.c: {line!r}")
    return match.groups("")


def _unwrapped(text: str) -> str:
    """Joins the lines of each row. Two spaces remain between a flag and a text that began below it."""
    return re.sub(r"\n {4,}", " ", re.sub(r"(?m)^(  --\S+(?: \S+)?)\n {4,}", r"\1  ", text))


def read(programs: Path, *words: str, line: str = "", heading: str = "") -> Command:
    """Parses the help of the command `words` and, recursively, of its subcommands."""
    command = Command(words, line, heading)
    text = []
    for paragraph in _unwrapped(output_of(programs, *words, "--help")).strip("\n").split("\n\n"):
        head, *rows = paragraph.split("\n")
        if head.startswith("usage: ") or not command.usages:
            command.usages += _fields(rf"usage: {re.escape(command.name)} ?(.*)", paragraph, command)
        elif re.fullmatch(r"flags( for .+)?:", head):
            for row in rows:
                name, placeholder, help_text = _fields(r"  --([a-z0-9-]+)(?: (\S+))? +(.+)", row, command)
                command.flags.append(Flag(name, placeholder, help_text, head[:-1]))
        elif head == "examples:":
            command.examples += [_fields(r"  (\S.*?)  +# (.+)", row, command) for row in rows]
        elif re.fullmatch(r"commands( .+)?:", head):
            for row in rows:
                name, summary = _fields(r"  ([a-z0-9-]+) +(.+)", row, command)
                command.commands.append(read(programs, *words, name, line=summary, heading=head[:-1]))
        elif not head.startswith(f"{command.name} COMMAND --help"):
            text.append(paragraph)
    command.text = "\n\n".join(text)
    return command
