"""The trial of many mutants: of all that reaches the place of each, what is cheap and likely first, up to its first catch.

Most are caught within milliseconds, so each meets the cheapest checks alone. Few of the others are ever caught, so they meet
the dear checks in groups, and a group that fails is halved. A catch is always of one mutant alone.
"""
import shutil
import tempfile
import threading
from dataclasses import dataclass, field, replace
from functools import cache, partial
from itertools import zip_longest
from pathlib import Path
from time import monotonic
from typing import Callable, Iterable, Iterator, Sequence

from .build import Build
from .errors import Failure
from .mutant import Mutant
from .programs import MASTER, SANITIZERS, Programs
from .results import Record
from .sandbox import Limits
from .schemata import compile_copies
from .survey import Block, Case, Check, Survey
from .workspace import digest, each_of, say

BATCH = 5000  # mutants, about; who is ended in the middle of one tries its survivors again
FIRST_GROUP, LARGEST_GROUP = 12, 64
ALONE_SHARE, SANITIZED_SHARE = 1 / 20, 1 / 8  # of the test budget
SANITIZED_FLAGS = [*SANITIZERS, "-O0", "-w", "-ftrivial-auto-var-init=pattern"]  # what is not set is seldom 0 then
SANITIZED_SLOWER = 4
LEAK_SEARCH_S = 0.02
THREADS_A_JOB = 3  # cases wait much, and those that hang do nothing else


def price_s(check: Check, sanitized: bool = False) -> float:
    """Waiting is cheaper than working, and not free."""
    return check.cpu_s + check.idle_s / 20 + sanitized * LEAK_SEARCH_S


def first_within(cases: Iterable[Case], budget_s: float, sanitized: bool = False) -> list[Case]:
    chosen = []
    for case in cases:
        if price_s(case, sanitized) < budget_s:
            budget_s -= price_s(case, sanitized)
            chosen.append(case)
    return chosen


def in_turns(cases: Iterable[Case]) -> list[Case]:
    """The cheapest of each test, then the next of each: only a test that makes a thing can leak it."""
    of_test: dict[str, list[Case]] = {}
    for case in sorted(cases, key=price_s):
        of_test.setdefault(case.test.name, []).append(case)
    return [case for turn in zip_longest(*of_test.values()) for case in turn if case]


@dataclass(eq=False)
class Suspect:
    """A mutant while it is tried."""
    mutant: Mutant
    number: int  # by which it is switched on
    cases: list[Case] = field(default_factory=list)  # that reach it, the likely and cheap first
    blocks: list[Block] = field(default_factory=list)
    passed: set[Check] = field(default_factory=set)
    other_digest: bool = False
    cpu_s: float = 0  # of tests and seeds; of a group's, its share
    is_decided: bool = False


def next_group(waiting: list[Suspect], size: int) -> list[Suspect]:
    """Takes them out of `waiting`. A function runs one of its copies at a time."""
    group: dict[tuple[str, str], Suspect] = {}
    others = []
    for suspect in waiting:
        function = suspect.mutant.file, suspect.mutant.function
        if suspect.is_decided:
            continue
        if len(group) < size and function not in group:
            group[function] = suspect
        else:
            others.append(suspect)
    waiting[:] = others
    return list(group.values())


class Trials:
    def __init__(self, build: Build, survey: Survey, test_budget_s: float) -> None:
        self.build, self.survey, self.test_budget_s = build, survey, test_budget_s
        self.jobs = build.workspace.jobs
        self.deciding = threading.Lock()
        self.catchers: dict[tuple[str, str], set[Check]] = {}  # of a function's mutants so far
        self.group_sizes: dict[tuple[str, bool], int] = {}  # of a test: such that about one group in four fails
        self.cases_for = cache(self.cases_in_order)
        self.healthy_code = cache(lambda file: self.code_of(file, build.sources.files[file]))

    def run(self, mutants: Sequence[Mutant], deadline: float, tell: Callable[[Mutant, Record], None]) -> None:
        """Tells the fate of each that was begun before `deadline`, from any thread."""
        self.tell = tell
        suspects = [Suspect(mutant, number) for number, mutant in enumerate(sorted(mutants, key=lambda each: digest(each.name)))]
        say(f"compiling {len(suspects)} mutants")
        plain = self.programs_with(suspects, sanitized=False)
        batches = max(1, round(len(suspects) / BATCH))  # a small last one would cost nearly as much as the others
        for first in range(batches):
            self.try_batch(plain, suspects[first::batches], deadline)
        shutil.rmtree(plain.folder)

    def try_batch(self, plain: Programs, batch: Sequence[Suspect], deadline: float) -> None:
        begun: list[Suspect] = []

        def begin(suspect: Suspect) -> None:
            if monotonic() < deadline and not suspect.is_decided:
                begun.append(suspect)
                self.try_alone(plain, suspect)

        each_of(batch, begin, THREADS_A_JOB * self.jobs)
        plain.end_servers()
        self.try_in_groups(plain, begun, self.dear_checks)
        if left := [suspect for suspect in begun if not suspect.is_decided and self.sanitized_cases(suspect)]:
            sanitized = self.programs_with(left, sanitized=True)
            self.try_in_groups(sanitized, left, self.sanitized_cases)
            shutil.rmtree(sanitized.folder)
        each_of([suspect for suspect in begun if not suspect.is_decided], self.judge_survivor, self.jobs)

    def programs_with(self, suspects: Sequence[Suspect], sanitized: bool) -> Programs:
        """Decides those that do not compile."""
        folder, objects = Path(tempfile.mkdtemp(dir=self.build.scratch)), {}

        def compile_file(file: str) -> None:
            own = {suspect.number: suspect for suspect in suspects if suspect.mutant.file == file}
            objects[file], refused = compile_copies(self.build, file, {number: each.mutant for number, each in own.items()},
                                                    folder, SANITIZED_FLAGS if sanitized else [])
            for number in refused:
                self.decide(own[number], {"outcome": "does-not-compile"})

        each_of(sorted({suspect.mutant.file for suspect in suspects}), compile_file, self.jobs)
        return Programs(self.build, dict(sorted(objects.items())), folder, sanitized)

    def decide(self, suspect: Suspect, outcome: Record) -> None:
        mutant = suspect.mutant
        with self.deciding:  # two checks may catch it at once
            is_first, suspect.is_decided = not suspect.is_decided, True
        if is_first:
            self.tell(mutant, {"name": mutant.name, "file": mutant.file, "line": mutant.line, "kind": mutant.kind,
                               "change": mutant.change(self.build.sources.files[mutant.file]), **outcome,
                               "cpu_seconds": round(suspect.cpu_s, 2)})

    # -- what a mutant meets --

    def cases_in_order(self, folder: Path) -> list[Case]:
        """A case that does little but in that folder is the folder's own, wherever its file lies."""
        beside = self.survey.bits_of(folder)
        return sorted((case for case in self.survey.cases if case.reaches(beside)),
                      key=lambda case: price_s(case) * case.reaches(-1) / case.reaches(beside))

    def try_alone(self, programs: Programs, suspect: Suspect) -> None:
        mutant, place = suspect.mutant, self.survey.bit(suspect.mutant)
        suspect.cases = [case for case in self.cases_for(Path(mutant.file).parent) if case.reaches(place)]
        reaching = [block for block in self.survey.blocks if block.reaches(place)]
        suspect.blocks = [block for block in reaching if block.journal == reaching[0].journal]
        catchers = self.catchers.get((mutant.file, mutant.function), set())
        likely = sorted(suspect.cases, key=lambda case: case not in catchers)
        for check in [*first_within(likely, ALONE_SHARE * self.test_budget_s), *suspect.blocks[:1]]:
            self.sift(programs, check, [suspect])
            if suspect.is_decided:
                return

    def dear_checks(self, suspect: Suspect) -> Iterator[Check]:
        budget_s = self.test_budget_s * (1 if suspect.blocks else 2)  # the time of the seeds, too
        return (check for check in [*first_within(suspect.cases, budget_s), *suspect.blocks] if check not in suspect.passed)

    def sanitized_cases(self, suspect: Suspect) -> list[Case]:
        return first_within(in_turns(case for case in suspect.cases if MASTER not in case.reached),
                            SANITIZED_SHARE * self.test_budget_s, sanitized=True)

    def try_in_groups(self, programs: Programs, suspects: Sequence[Suspect],
                      checks_of: Callable[[Suspect], Iterable[Check]]) -> None:
        waiting: dict[Check, list[Suspect]] = {}
        for suspect in suspects:
            for check in () if suspect.is_decided else checks_of(suspect):
                waiting.setdefault(check, []).append(suspect)
        each_of(sorted(waiting, key=price_s), partial(self.meet, programs, waiting), THREADS_A_JOB * self.jobs)
        programs.end_servers()

    def meet(self, programs: Programs, waiting: dict[Check, list[Suspect]], check: Check) -> None:
        """Each check makes other groups: a mutant that hides another does so once."""
        left = sorted(waiting[check], key=lambda suspect: digest(check.title, suspect.mutant.name))
        kind = check.test.name if isinstance(check, Case) else "", programs.sanitized
        if programs.sanitized and self.failure(programs, check, []):  # as a case does that counts its memory
            return
        while group := next_group(left, size := self.group_sizes.get(kind, FIRST_GROUP)):
            passed = self.sift(programs, check, group)
            self.group_sizes[kind] = min(size + size // 4 + 1, LARGEST_GROUP) if passed else (size + 1) // 2

    # -- one check --

    def sift(self, programs: Programs, check: Check, group: Sequence[Suspect]) -> bool:
        """Decides those of `group` that `check` catches. True if the group passed as a whole."""
        group = [suspect for suspect in group if not suspect.is_decided]
        failure = self.failure(programs, check, group) if group else None
        if not failure:
            for suspect in group:
                suspect.passed.add(check)
        elif len(group) > 1 and isinstance(check, Block) and len(check.seeds) > 1 and (seed := failure["seed"]):
            self.sift(programs, replace(check, seeds=range(seed, seed + 1), digest=""), group)  # that seed tells who
            if behind := range(seed + 1, check.seeds.stop):
                parts = [group] if any(suspect.is_decided for suspect in group) else [group[::2], group[1::2]]
                for part in parts:
                    self.sift(programs, replace(check, seeds=behind, digest=""), part)
        elif len(group) > 1:
            self.sift(programs, check, group[::2])
            self.sift(programs, check, group[1::2])
        elif self.is_catch(programs, check, group[0]):
            self.catchers.setdefault((group[0].mutant.file, group[0].mutant.function), set()).add(check)
            self.decide(group[0], {"outcome": "caught", **failure})
        return not failure

    def is_catch(self, programs: Programs, check: Check, suspect: Suspect) -> bool:
        """A seed is the same run whatever else the machine does. A case must fail again, and then pass without the mutant."""
        if isinstance(check, Block):
            return True
        return bool(self.failure(programs, check, [suspect])) and not self.failure(programs, check, [])

    def failure(self, programs: Programs, check: Check, group: Sequence[Suspect]) -> Record | None:
        """How it fails with all of `group` switched on, if it does."""
        numbers, slower = [suspect.number for suspect in group], SANITIZED_SLOWER if programs.sanitized else 1
        failure: Record | None = None
        if isinstance(check, Block):
            simulated = programs.simulate(check.journal, check.seeds, numbers, Limits(cpu_s=1 + 5 * check.cpu_s, wall_s=300))
            used_s = simulated.ending.cpu_s
            if len(group) == 1 and check.digest:
                group[0].other_digest |= simulated.digest != check.digest
            if found := simulated.finding:
                failure = {"by": "simulator", "journal": check.journal, **vars(found)}
        else:
            assert isinstance(check, Case)
            for program in check.reached:
                programs.path(program)
            outcome = programs.run_case(check.test, check.name, numbers, slower * (0.25 + 5 * check.cpu_s), 1 + 3 * check.idle_s)
            used_s = outcome.cpu_s
            if not outcome.passed:
                failure = {"by": "sanitizer" if programs.sanitized else "test", "test": check.test.name, "case": check.name}
        for suspect in group:
            suspect.cpu_s += used_s / len(group)
        return failure

    # -- survivors --

    def code_of(self, file: str, source: bytes) -> bytes | None:
        with tempfile.TemporaryDirectory(dir=self.build.scratch) as folder:
            compiled, _ = self.build.compile(file, source, Path(folder))
            return compiled.read_bytes() if compiled else None

    def judge_survivor(self, suspect: Suspect) -> None:
        """Compiled as the master is, it may prove to be no mutant."""
        file = suspect.mutant.file
        if not self.healthy_code(file):
            raise Failure(f"{file} does not compile as it is")
        code = self.code_of(file, suspect.mutant.applied_to(self.build.sources.files[file]))
        tried = len(suspect.passed.intersection(suspect.cases))
        self.decide(suspect, {"outcome": "does-not-compile"} if not code else
                    {"outcome": "same-code"} if code == self.healthy_code(file) else
                    {"outcome": "survived", "cases": tried, "cases_over_budget": len(suspect.cases) - tried,
                     "seeds": sum(len(block.seeds) for block in suspect.blocks), "other_digest": suspect.other_digest})
