"""The trial of one mutant: of all that reaches its place, what is cheap and likely first, up to the first catch."""
import re
import tempfile
import threading
from itertools import zip_longest
from pathlib import Path
from typing import Iterator, Sequence

from .build import Build, Test
from .errors import Failure
from .mutant import Mutant
from .results import Record
from .sandbox import Ending, Limits
from .simulator import simulate
from .survey import MASTER, SIMULATOR, Block, Case, Check, Survey, run_cases

SANITIZERS = ["-fsanitize=address,undefined", "-fno-sanitize-recover=all"]
SANITIZED_SLOWER = 4
START_SHARE = 0.75  # of a case that does next to nothing: the sandbox and the start of its program


def limits_for(checks: Sequence[Check], slower: float = 1) -> Limits:
    return Limits(cpu_s=1 + 5 * slower * max(check.cpu_s for check in checks),
                  wall_s=10 + slower * sum(2 * check.wall_s + 20 * check.cpu_s for check in checks))


def price_s(case: Case) -> float:
    """Waiting is cheaper than working, and not free."""
    return case.cpu_s + case.wall_s / 20


def first_within(cases: Sequence[Case], budget_s: float, start_s: float = 0) -> tuple[list[Case], float]:
    """With their price, in which the cases of one test pay `start_s` once: they are one run of its program."""
    chosen, started, spent_s = [], set(), 0.0
    for case in cases:
        own_s = price_s(case) - start_s * (case.test in started)
        if spent_s + own_s <= budget_s:
            spent_s += own_s
            started.add(case.test)
            chosen.append(case)
    return chosen, spent_s


def by_test(cases: Sequence[Case]) -> dict[Test, list[Case]]:
    of_test: dict[Test, list[Case]] = {}
    for case in cases:
        of_test.setdefault(case.test, []).append(case)
    return of_test


def in_turns(cases: Sequence[Case]) -> list[Case]:
    """The cheapest of each test, then the next of each: only a test that makes a thing can leak it."""
    return [case for turn in zip_longest(*by_test(sorted(cases, key=price_s)).values()) for case in turn if case]


def failed(ending: Ending) -> bool:
    """Criterion lets a case pass whose leak is reported when its process ends."""
    return ending.status != 0 or "Sanitizer" in ending.output


class Variant:
    """The programs with one object file in the place of a file's own; each is linked when it is first needed."""

    def __init__(self, build: Build, file: str, compiled: Path, sanitized: bool) -> None:
        self.build, self.objects, self.folder, self.sanitized = build, {file: compiled}, compiled.parent, sanitized

    def program(self, name: str) -> Path:
        return self.build.link(name, self.objects, self.folder, SANITIZERS if self.sanitized else [])

    def run(self, cases: Sequence[Case]) -> Ending:
        """Cases of one test."""
        for name in {cases[0].test.program, *(program for case in cases for program in case.reached)}:
            self.program(name)
        return run_cases(self.build, cases[0].test, [case.name for case in cases], self.folder,
                         limits_for(cases, SANITIZED_SLOWER if self.sanitized else 1), sanitized=self.sanitized)


class Trials:
    def __init__(self, build: Build, survey: Survey, test_budget_s: float) -> None:
        self.build, self.survey, self.test_budget_s = build, survey, test_budget_s
        self.start_s = START_SHARE * min(map(price_s, survey.cases), default=0)
        self.healthy: dict[tuple[str, bool], Path] = {}
        self.mutex = threading.Lock()

    def healthy_object(self, file: str, sanitized: bool) -> Path:
        with self.mutex:
            if (file, sanitized) not in self.healthy:
                folder = self.build.scratch / ("sanitized" if sanitized else "healthy") / file
                compiled = self.build.compile(file, self.build.sources.files[file], folder, self.flags(sanitized))
                if not compiled:
                    raise Failure(f"{file} does not compile as it is: see {folder}")
                self.healthy[file, sanitized] = compiled
            return self.healthy[file, sanitized]

    @staticmethod
    def flags(sanitized: bool) -> list[str]:
        return [*SANITIZERS, "-O0", "-w"] if sanitized else []

    def of(self, mutant: Mutant) -> Record:
        with tempfile.TemporaryDirectory(dir=self.build.scratch) as folder:
            trial = Trial(self, mutant, Path(folder))
            outcome = trial.run()
        return {"name": mutant.name, "file": mutant.file, "line": mutant.line, "kind": mutant.kind,
                "change": mutant.change(self.build.sources.files[mutant.file]), **outcome,
                "cpu_seconds": round(trial.cpu_s, 2)}


class Trial:
    def __init__(self, trials: Trials, mutant: Mutant, folder: Path) -> None:
        self.trials, self.build, self.mutant, self.folder = trials, trials.build, mutant, folder
        self.cpu_s = 0.0  # of tests and seeds
        self.other_digest = False
        self.tried: list[Case] = []
        self.spent_s = 0.0  # their price
        place, beside = trials.survey.bit(mutant), trials.survey.bits_beside(mutant)
        self.blocks = [block for block in trials.survey.blocks if block.reaches(place)]
        # A case that does little but in the mutant's folder is that folder's own, wherever its file lies.
        self.cases = sorted((case for case in trials.survey.cases if case.reaches(place)),
                            key=lambda case: price_s(case) * case.reaches(-1) / case.reaches(beside))

    def variant(self, sanitized: bool) -> Variant | None:
        file = self.mutant.file
        compiled = self.build.compile(file, self.mutant.applied_to(self.build.sources.files[file]),
                                      self.folder / ("sanitized" if sanitized else "plain"), self.trials.flags(sanitized))
        return Variant(self.build, file, compiled, sanitized) if compiled else None

    def next_cases(self, share: float) -> list[Case]:
        """Those not tried yet that fit into that share of the budget, beside those that were."""
        more, more_s = first_within([case for case in self.cases if case not in self.tried],
                                    share * self.trials.test_budget_s - self.spent_s, self.trials.start_s)
        self.tried += more
        self.spent_s += more_s
        return more

    def run(self) -> Record:
        plain = self.variant(sanitized=False)
        if not plain:
            return {"outcome": "does-not-compile"}
        if plain.objects[self.mutant.file].read_bytes() == self.trials.healthy_object(self.mutant.file, False).read_bytes():
            return {"outcome": "same-code"}
        if catch := next(self.catches(plain), None):
            return {"outcome": "caught", **catch}
        tried = len(self.tried)
        return {"outcome": "survived", "cases": tried, "cases_over_budget": len(self.cases) - tried,
                "seeds": sum(len(block.seeds) for block in self.blocks), "other_digest": self.other_digest}

    def catches(self, plain: Variant) -> Iterator[Record]:
        yield from self.by_tests(plain, self.next_cases(0.05))
        yield from self.by_seeds(plain, self.blocks[:2])
        yield from self.by_tests(plain, self.next_cases(0.25))
        yield from self.by_seeds(plain, self.blocks[2:6])
        few, _ = first_within(in_turns([case for case in self.cases if MASTER not in case.reached]),
                              self.trials.test_budget_s / 4)
        if few and (sanitized := self.variant(sanitized=True)):
            yield from self.by_tests(sanitized, few)
        yield from self.by_tests(plain, self.next_cases(1 if self.blocks else 3))  # the time of the seeds, too
        yield from self.by_seeds(plain, self.blocks[6:])

    def by_seeds(self, variant: Variant, blocks: Sequence[Block]) -> Iterator[Record]:
        """A seed is the same run whatever else the machine does, so only processor time bounds it."""
        for block in blocks:
            simulated = simulate(variant.program(SIMULATOR), block.seeds, self.build.workspace.folder,
                                 Limits(limits_for([block]).cpu_s, wall_s=300))
            self.cpu_s += simulated.ending.cpu_s
            self.other_digest |= simulated.digest != block.digest
            if found := simulated.finding:
                yield {"by": "simulator", "seed": found.seed, "evidence": found.evidence, "text": found.text}

    def by_tests(self, variant: Variant, cases: Sequence[Case]) -> Iterator[Record]:
        for test, left in by_test(cases).items():
            while left and failed(ending := self.counted(variant.run(left))):
                suspect = self.suspect(left, ending)
                if self.is_catch(variant, suspect):
                    yield {"by": "sanitizer" if variant.sanitized else "test", "test": test.name, "case": suspect.name}
                left.remove(suspect)

    def counted(self, ending: Ending) -> Ending:
        self.cpu_s += ending.cpu_s
        return ending

    @staticmethod
    def suspect(cases: Sequence[Case], ending: Ending) -> Case:
        """The case that was the last to begin before a report, or at all."""
        begun = re.findall(r"\[RUN \] (\w+)::(\w+)", re.split(r"Sanitizer|\[FAIL\]", ending.output)[0])
        return next((case for case in cases if begun and case.name == "/".join(begun[-1])), cases[0])

    def is_catch(self, variant: Variant, case: Case) -> bool:
        """It fails again alone, and the healthy program then passes it; with time to spare, if time was what ran out."""
        again = self.counted(variant.run([case]))
        if not failed(again):
            return False
        folder = variant.folder / "healthy"
        folder.mkdir(exist_ok=True)
        (folder / "source.o").write_bytes(self.trials.healthy_object(self.mutant.file, variant.sanitized).read_bytes())
        healthy = self.counted(Variant(self.build, self.mutant.file, folder / "source.o", variant.sanitized).run([case]))
        return not failed(healthy) and (not again.out_of_time or 2 * healthy.wall_s < again.wall_s)
