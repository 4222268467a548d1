"""Tries lists of candidates, and keeps each result."""
import math
from time import monotonic
from typing import Sequence

from .mutant import Mutant
from .results import Record, Results
from .summary import COUNTED, fate
from .trial import Trials
from .workspace import say


def is_settled(candidates: Sequence[Mutant], results: Results) -> bool:
    return any(results.records.get(mutant.name, {}).get("settles") for mutant in candidates)


def settle(lists: Sequence[Sequence[Mutant]], trials: Trials, results: Results, deadline: float = math.inf,
           marks: Record = {}) -> None:
    """Tries the candidates of each list until one counts, or none is left: that record `settles` the list."""
    behind: dict[Mutant, list[Mutant]] = {}  # those whose turn it is, each with the rest of its list

    def offer(candidates: Sequence[Mutant]) -> None:
        if untried := [mutant for mutant in candidates if marks or mutant.name not in results.records]:
            behind[untried[0]] = untried[1:]

    def keep(mutant: Mutant, record: Record) -> None:
        others = behind.pop(mutant)
        record |= marks | {"settles": record["outcome"] in COUNTED or not others}
        results.add(record)
        say(f"{mutant.name} {fate(record)}")
        if not record["settles"]:
            offer(others)

    for candidates in lists:
        offer(candidates)
    while behind and monotonic() < deadline:
        trials.run(list(behind), deadline, keep)
