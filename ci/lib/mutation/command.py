"""The command line of ci/mutate."""
import argparse
import os
import re
import signal
import sys
from pathlib import Path
from typing import NoReturn, Sequence

from . import errors, patches
from .workspace import Sources, Workspace, say

ROOT = Path(__file__).resolve().parents[3]

ABOUT = """\
Puts defects into a copy of the master, one at a time, and says which of them nothing catches (docs/mutation.md).

  ci/mutate --patches DIR|FILE…     defects that somebody wrote: the first seed by which the simulator finds each

A call that was ended, by kill -9 too, goes on where it was when it is repeated."""
ENDS = """\
Ends 0 when all were caught, 1 when one survived, 2 when none survived but not all could be tried,
3 when nothing can be measured, 64 for wrong usage."""


class Parser(argparse.ArgumentParser):
    def error(self, message: str) -> NoReturn:
        raise errors.WrongUsage(message)


def positive(text: str) -> int:
    if not re.fullmatch(r"[0-9]{1,15}", text) or int(text) == 0:
        raise argparse.ArgumentTypeError(f"'{text}' is no number above 0")
    return int(text)


def seed_range(text: str) -> range:
    match = re.fullmatch(r"([0-9]{1,15})\.\.([0-9]{1,15})", text)
    if not match or not 0 < int(match[1]) <= int(match[2]):
        raise argparse.ArgumentTypeError(f"'{text}' is no range of seeds such as 1..2000")
    return range(int(match[1]), int(match[2]) + 1)


def absolute(text: str) -> Path:
    return Path(text).resolve()


def parse(arguments: Sequence[str]) -> argparse.Namespace:
    parser = Parser(prog="ci/mutate", usage=argparse.SUPPRESS, description=ABOUT, epilog=ENDS, allow_abbrev=False,
                    formatter_class=argparse.RawDescriptionHelpFormatter)
    flag = parser.add_argument
    flag("--patches", nargs="+", type=Path, metavar="PATH", required=True, help="patches for git apply, or folders of them")
    flag("--check", action="store_true", help="of patches: only say whether they apply")
    flag("--keep", type=absolute, metavar="DIR", help="of patches: keep each program, as DIR/NAME/assay")
    flag("--seeds", type=seed_range, metavar="A..B", help="of the simulator (default 1..4000)")
    flag("--jobs", type=positive, metavar="N", default=len(os.sched_getaffinity(0)), help="default: the processors")
    flag("--output", type=absolute, metavar="DIR", help="where results are kept (default: results in --work)")
    flag("--work", type=absolute, metavar="DIR", default=ROOT / "build/mutate", help="for the copy (default build/mutate)")
    flag("--json", action="store_true", help="one JSON object a defect, the totals last")
    return parser.parse_args(arguments)


def dispatch(flags: argparse.Namespace) -> int:
    found = patches.find(flags.patches)
    if flags.check:
        return patches.check(found, ROOT)
    return patches.measure(found, Sources(ROOT), Workspace(flags.work / "patches", flags.jobs),
                           flags.seeds or range(1, 4001), flags.output or flags.work / "results", flags.keep, flags.json)


def main(arguments: Sequence[str]) -> int:
    # Nothing needs tidying up: results are on the disk, and the kernel ends what we started.
    signal.signal(signal.SIGINT, signal.SIG_DFL)
    signal.signal(signal.SIGPIPE, signal.SIG_DFL)
    try:
        return dispatch(parse(arguments))
    except errors.WrongUsage as wrong:
        say(f"mutate: {wrong}\nSee ci/mutate --help.")
        return errors.WRONG_USAGE
    except (errors.Failure, OSError) as failure:
        print(f"mutate: {failure}", file=sys.stderr)
        return errors.FAILED
