"""A mutant, and how a sample of them is drawn."""
import difflib
from dataclasses import dataclass, field
from typing import Sequence

from .workspace import digest

KINDS = ("comparison", "constant", "drop", "swap", "return")


@dataclass(frozen=True)
class Mutant:
    name: str  # FILE:FUNCTION:KIND:MARK
    file: str
    line: int
    kind: str
    start: int  # the bytes of the file that are replaced
    end: int
    replacement: str
    statement: int  # of its file's: no run that does not come there can tell it from the healthy program

    @property
    def function(self) -> str:
        return self.name.split(":")[1]

    def applied_to(self, source: bytes) -> bytes:
        return source[:self.start] + self.replacement.encode() + source[self.end:]

    def diff(self, source: bytes) -> str:
        """As git apply takes it."""
        before, after = (text.decode().splitlines(keepends=True) for text in (source, self.applied_to(source)))
        return "".join(difflib.unified_diff(before, after, f"a/{self.file}", f"b/{self.file}"))

    def change(self, source: bytes) -> str:
        """In one line."""
        def short(text: bytes) -> str:
            words = " ".join(text.decode().split())
            return words if len(words) <= 90 else words[:89] + "…"

        before = source[source.rfind(b"\n", 0, self.start) + 1:self.start]
        old, after = source[self.start:self.end], source[self.end:].partition(b"\n")[0]
        if self.kind in ("drop", "swap"):
            return f"{'without' if self.kind == 'drop' else 'swapped'}: {short(old)}"
        if self.kind == "return":
            return f"{self.replacement}before: {short(after)}"
        return short(before[-60:].decode(errors="ignore").encode() + f"[{old.decode()} → {self.replacement}]".encode() + after)


@dataclass(frozen=True)
class Definition:
    """Of a function; places are bytes of its file."""
    start: int
    name: int
    body: int  # its opening brace
    end: int
    parameters: list[str]
    is_variadic: bool


@dataclass
class Places:
    """Of one file."""
    mutants: list[Mutant] = field(default_factory=list)
    statements: list[tuple[int, int, bool]] = field(default_factory=list)  # start, end, whether it stands in a block
    functions: dict[str, Definition] = field(default_factory=dict)


def draw(mutants: Sequence[Mutant], seed: int, count: int) -> list[list[Mutant]]:
    """`count` lists of candidates, no mutant in two: of each list, the first that compiles to other code is in the sample.

    Every mutant is as likely as any other. Its rank follows from the seed and its name alone, so an edit leaves the sample
    nearly as it was; and the lists do not depend on each other, so machines can share them out without a word.
    """
    ranked = sorted(mutants, key=lambda mutant: digest(str(seed), mutant.name))
    return [ranked[first::count] for first in range(min(count, len(ranked)))]
