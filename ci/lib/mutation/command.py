"""The command line of ci/tools/mutate."""
import argparse
import math
import os
import re
import shutil
import signal
from pathlib import Path
from time import monotonic
from typing import Iterable, Mapping, NoReturn, Sequence

from . import errors, measure, patches, summary
from .build import Build
from .mutant import Mutant, draw
from .results import Record, Results
from .simulator import format_seeds
from .survey import Survey
from .trial import Trials
from .workspace import Sources, Workspace, call, digest, log

ROOT = Path(__file__).resolve().parents[3]
LABELS = ROOT / "ci/tools/equivalent-mutants"
CORE = ["master/raft", "master/primary", "master/tables", "master/namespace"]
MUTANT_SEEDS, PATCH_SEEDS = range(1, 2001), range(1, 4001)
TEST_BUDGET_S = 4

CHOICE = {"names", "all", "count", "seed"}
EFFORT = {"seeds", "test_budget", "no_tests", "time_budget"}
# The first of these flags that is given selects the mode. Its entry lists the other flags that the mode accepts.
ALLOWED_WITH: dict[str, set[str]] = {
    "patches": {"seeds", "check", "keep", "output"}, "summary": set(), "again": EFFORT, "show": CHOICE, "list": CHOICE,
    **{name: CHOICE | EFFORT | {"part", "output"} for name in ("all", "count", "names")}}

ABOUT = """\
Injects defects into a copy of the master, one at a time, and reports those that no test catches (docs/internals/testing.md).

  ci/tools/mutate --seed N --count 30     test a sample of the mutants of the journal, the primary, the tables and the namespace
  ci/tools/mutate --all                   test every mutant of master/, or a sample of them with --count
  ci/tools/mutate NAME…                   test these mutants; a file or directory selects all of its mutants
  ci/tools/mutate --show NAME…            print these mutants as patches; --list prints one line for each
  ci/tools/mutate --again DIR             retest the survivors recorded in DIR, for example after adding tests
  ci/tools/mutate --summary DIR…          summarise existing results
  ci/tools/mutate --patches DIR|FILE…     test the defects in patches, and print the first simulator seed that finds each

To resume after an interruption, even by kill -9, repeat the command."""
ENDS = """\
Exits with 0 if all defects were caught, with 1 if one survived, with 2 if none survived but some were not tested,
with 3 if the measurement fails, or with 64 for wrong usage."""


class Parser(argparse.ArgumentParser):
    def error(self, message: str) -> NoReturn:
        raise errors.WrongUsage(message)


def positive(text: str) -> int:
    if not re.fullmatch(r"[0-9]{1,15}", text) or int(text) == 0:
        raise argparse.ArgumentTypeError(f"'{text}' is not a positive number")
    return int(text)


def seed_range(text: str) -> range:
    match = re.fullmatch(r"([0-9]{1,15})(?:\.\.([0-9]{1,15}))?", text)
    if not match or not 0 < int(match[1]) <= int(match[2] or match[1]):
        raise argparse.ArgumentTypeError(f"'{text}' is neither a seed nor a range of seeds such as 1..2000")
    return range(int(match[1]), int(match[2] or match[1]) + 1)


def part(text: str) -> tuple[int, int]:
    match = re.fullmatch(r"([0-9]{1,9})/([0-9]{1,9})", text)
    if not match or not 0 < int(match[1]) <= int(match[2]):
        raise argparse.ArgumentTypeError(f"'{text}' is not a part such as 1/4 or 4/4")
    return int(match[1]), int(match[2])


def absolute(text: str) -> Path:
    return Path(text).resolve()


def parse(arguments: Sequence[str]) -> argparse.Namespace:
    parser = Parser(prog="ci/tools/mutate", usage=argparse.SUPPRESS, description=ABOUT, epilog=ENDS, allow_abbrev=False,
                    formatter_class=argparse.RawDescriptionHelpFormatter)
    flag = parser.add_argument
    flag("names", nargs="*", help=argparse.SUPPRESS)
    for name in ("--all", "--show", "--list"):
        flag(name, action="store_true", help=argparse.SUPPRESS)
    flag("--again", type=absolute, help=argparse.SUPPRESS)
    flag("--summary", nargs="+", type=absolute, help=argparse.SUPPRESS)
    flag("--patches", nargs="+", type=Path, help=argparse.SUPPRESS)
    flag("--count", type=positive, metavar="N", help="test N random mutants; one that does not compile is replaced")
    flag("--seed", type=positive, metavar="N", help="seed for choosing the sample (default 1)")
    flag("--part", type=part, metavar="I/N", help="split the mutants into N parts and test part I")
    flag("--seeds", type=seed_range, metavar="A[..B]", help="simulator seeds (default 1..2000, or 1..4000 with --patches)")
    flag("--test-budget", type=positive, metavar="S", help=f"seconds of unit tests per mutant (default {TEST_BUDGET_S})")
    flag("--no-tests", action="store_true", help="run only the simulator, to see what it misses")
    flag("--time-budget", type=positive, metavar="S", help="start no further mutant after S seconds")
    flag("--check", action="store_true", help="with --patches: only check that the patches apply")
    flag("--keep", type=absolute, metavar="DIR", help="with --patches: keep each patched program as DIR/NAME/assay")
    flag("--jobs", type=positive, metavar="N", default=len(os.sched_getaffinity(0)), help="processors to use (default: all)")
    flag("--output", type=absolute, metavar="DIR", help="directory for the results (default: under results/ in --work)")
    flag("--work", type=absolute, metavar="DIR", default=ROOT / "build/mutate", help="build directory (default build/mutate)")
    flag("--json", action="store_true", help="print one JSON object per defect, followed by the totals")
    flags = parser.parse_intermixed_args(arguments)
    given = [name for name in sorted(set(ALLOWED_WITH).union(*ALLOWED_WITH.values())) if getattr(flags, name)]
    mode = next((name for name in ALLOWED_WITH if name in given), None)
    if not mode or (mode in ("show", "list") and not {"names", "count", "all"} & set(given)):
        raise errors.WrongUsage("select the defects with --count N, --all, names or --patches DIR")
    for name in given:
        if name != mode and name not in ALLOWED_WITH[mode]:
            raise errors.WrongUsage(f"{flag_name(name)} cannot be combined with {flag_name(mode)}")
    if flags.seed and not flags.count:
        raise errors.WrongUsage("--seed chooses a sample and requires --count (for the simulator's seeds, use --seeds)")
    if flags.no_tests and flags.test_budget:
        raise errors.WrongUsage("--no-tests cannot be combined with --test-budget")
    if flags.names and flags.all:
        raise errors.WrongUsage("--all cannot be combined with names")
    for name in ("work", "output", "keep"):
        if folder := getattr(flags, name):
            check_folder(name, folder, is_written=not (flags.summary or flags.check))
    return flags


def check_folder(name: str, folder: Path, is_written: bool) -> None:
    """Rejects an unusable directory before anything is built. The directory does not have to exist yet."""
    there = next(each for each in (folder, *folder.parents) if os.path.lexists(each))
    if is_written and not there.is_dir():
        raise errors.WrongUsage(f"--{name}: {there} is not a directory: choose one that exists or can be created")
    if is_written and not os.access(there, os.W_OK | os.X_OK):
        raise errors.WrongUsage(f"--{name}: {there} is not writable: choose another directory")
    if folder.is_relative_to(ROOT) and call(["git", "check-ignore", f"{folder}/x"], ROOT).returncode != 0:
        raise errors.WrongUsage(f"--{name}: {folder} would be treated as source code: choose a directory in build/ "
                                "or outside the checkout")


def flag_name(name: str) -> str:
    return name if name == "names" else "--" + name.replace("_", "-")


def named(build: Build, name: str) -> list[Mutant]:
    """Returns the mutants that `name` selects: a directory, a file, FILE:FUNCTION, or the full name of a mutant."""
    path = name.partition(":")[0].rstrip("/")
    files = [file for file in build.files(["master"]) if file == path or file.startswith(f"{path}/")]
    mutants = [mutant for file in files for mutant in build.places(file).mutants
               if ":" not in name or f"{mutant.name}:".startswith(f"{name}:")]
    if not mutants:
        hint = f"ci/tools/mutate --list {path} lists them" if files else "a name starts with a C file or a directory in master/"
        raise errors.WrongUsage(f"{name} matches no mutant; {hint}")
    return mutants


def chosen(build: Build, flags: argparse.Namespace) -> list[list[Mutant]]:
    """Returns the selected mutants as lists of candidates, in the form that draw() returns."""
    names = flags.names or (["master"] if flags.all else CORE)
    mutants = list({mutant.name: mutant for name in names for mutant in named(build, name)}.values())
    return draw(mutants, flags.seed or 1, flags.count) if flags.count else [[mutant] for mutant in mutants]


def report_stale_labels(build: Build, labels: Mapping[str, summary.Label]) -> None:
    for name in sorted(labels.keys() - existing_mutants(build, labels).keys()):
        log(f"the mutant {name} no longer exists: remove it from {LABELS.relative_to(ROOT)}")


def existing_mutants(build: Build, names: Iterable[str]) -> dict[str, Mutant]:
    wanted = set(names)
    files = {name.partition(":")[0] for name in wanted} & set(build.compilers)
    return {mutant.name: mutant for file in files for mutant in build.places(file).mutants if mutant.name in wanted}


def test_budget_s(flags: argparse.Namespace) -> int:
    return 0 if flags.no_tests else flags.test_budget or TEST_BUDGET_S


def trials_for(build: Build, lists: Sequence[Sequence[Mutant]], flags: argparse.Namespace) -> Trials:
    """The survey covers either the core or all of master/, so that different selections can share a cached survey."""
    core = build.files(CORE)
    files = core if {mutant.file for each in lists for mutant in each} <= set(core) else build.files(["master"])
    survey = Survey(build, {file: build.places(file) for file in files}, flags.seeds or MUTANT_SEEDS,
                    with_tests=not flags.no_tests)
    return Trials(build, survey, test_budget_s(flags))


def try_mutants(build: Build, flags: argparse.Namespace, deadline: float) -> tuple[list[Record], int]:
    lists, (index, parts) = chosen(build, flags), flags.part or (1, 1)
    run = {"sources": build.sources.fingerprint, "of": flags.names or (["master"] if flags.all else CORE),
           "seed": flags.count and (flags.seed or 1), "count": len(lists), "seeds": format_seeds(flags.seeds or MUTANT_SEEDS),
           "test_budget": test_budget_s(flags)}
    folder = f"seed-{run['seed']}" if flags.count else "all" if flags.all else digest(*flags.names)
    results = Results((flags.output or flags.work / "results" / folder) / f"mutants-{index}-of-{parts}.jsonl", run)
    own = lists[index - 1::parts]
    if left := [each for each in own if not measure.is_settled(each, results)]:
        log(f"{len(left)} of {len(own)} mutants remain to be tested; results are written to {results.path}")
        measure.settle(left, trials_for(build, lists, flags), results, deadline)
    return list(results.records.values()), len(own)


def try_again(build: Build, flags: argparse.Namespace, labels: Mapping[str, summary.Label], deadline: float) -> None:
    for path in summary.result_files([flags.again]):
        results, mark = Results(path, None), digest(build.sources.fingerprint, str(flags.seeds), str(test_budget_s(flags)))
        names = [name for name, record in results.records.items()
                 if summary.class_of(record, labels) == "survived" and record.get("again") != mark]
        there = existing_mutants(build, names)
        for name in names:
            if name not in there:
                log(f"the mutant {name} no longer exists: keeping its earlier result")
        if lists := [[there[name]] for name in names if name in there]:
            measure.settle(lists, trials_for(build, lists, flags), results, deadline, {"again": mark})


def dispatch(flags: argparse.Namespace) -> int:
    deadline = monotonic() + (flags.time_budget or math.inf)
    if flags.patches:
        found = patches.find(flags.patches)
        if flags.check:
            return patches.check(found, ROOT)
        return patches.measure(found, Sources(ROOT), Workspace(flags.work / "patches", flags.jobs), flags.seeds or PATCH_SEEDS,
                               flags.output or flags.work / "results", flags.keep, flags.json)
    labels = summary.read_labels(LABELS)
    if flags.summary:
        return summary.report(*summary.read_parts(flags.summary), labels, flags.json)
    if flags.again:
        summary.read_parts([flags.again])  # Report invalid results before anything is built.
    build = Build(Workspace(flags.work / "mutants", flags.jobs), Sources(ROOT))
    try:
        if flags.show or flags.list:
            for mutant, *_ in chosen(build, flags):
                source = build.sources.files[mutant.file]
                print(f"{mutant.name}\n{mutant.diff(source)}" if flags.show else
                      f"{mutant.name}  {mutant.line}: {mutant.change(source)}")
            return errors.ALL_CAUGHT
        report_stale_labels(build, labels)
        if flags.again:
            try_again(build, flags, labels, deadline)
            return summary.report(*summary.read_parts([flags.again]), labels, flags.json)
        return summary.report(*try_mutants(build, flags, deadline), labels, flags.json)
    finally:
        shutil.rmtree(build.scratch)


def main(arguments: Sequence[str]) -> int:
    # No clean-up is needed after a signal: the results are already on disk, and the kernel kills the child processes.
    signal.signal(signal.SIGINT, signal.SIG_DFL)
    signal.signal(signal.SIGPIPE, signal.SIG_DFL)
    try:
        return dispatch(parse(arguments))
    except errors.WrongUsage as wrong:
        log(f"mutate: {wrong}\nSee ci/tools/mutate --help.")
        return errors.WRONG_USAGE
    except (errors.Failure, OSError) as failure:
        log(f"mutate: {failure}")
        return errors.FAILED
