"""Tries many mutants, several at a time, and keeps each result."""
import math
from concurrent.futures import ThreadPoolExecutor
from time import monotonic
from typing import Callable, Sequence, TypeVar

from .mutant import Mutant
from .results import Record, Results
from .summary import COUNTED, fate
from .workspace import say

Item = TypeVar("Item")


def each_of(items: Sequence[Item], work: Callable[[Item], None], jobs: int, deadline: float) -> None:
    """Begins none after `deadline`, of monotonic(), nor after one has failed."""
    pool = ThreadPoolExecutor(jobs)
    try:
        list(pool.map(lambda item: work(item) if monotonic() < deadline else None, items))
    finally:
        pool.shutdown(cancel_futures=True)


def is_settled(candidates: Sequence[Mutant], results: Results) -> bool:
    return any(results.records.get(mutant.name, {}).get("settles") for mutant in candidates)


def settle(lists: Sequence[Sequence[Mutant]], trial: Callable[[Mutant], Record], results: Results, jobs: int,
           deadline: float = math.inf, marks: Record = {}) -> None:
    """Tries the candidates of each list until one counts, or none is left: that record `settles` the list."""
    def settle_one(candidates: Sequence[Mutant]) -> None:
        for mutant in candidates:
            if mutant.name in results.records and not marks:
                continue
            record = trial(mutant) | marks
            record["settles"] = record["outcome"] in COUNTED or mutant is candidates[-1]
            results.add(record)
            say(f"{mutant.name} {fate(record)}")
            if record["settles"]:
                return

    each_of(lists, settle_one, jobs, deadline)
