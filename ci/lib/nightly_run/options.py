"""Parses the command line of ci/nightly. argparse cannot do that, because the value of --sbatch starts with "--"."""

import os
import re
from dataclasses import dataclass, field
from pathlib import Path

from .script import UsageError
from .skips import Skip, read_allowed

MODES = ("--list", "--slurm", "--plan", "--task", "--gather")
SELECTION_FLAGS = ("--minutes", "--seed", "--seeds", "--mutants", "--parts", "--corpus", "--only")
SLURM_FLAGS = ("--sbatch", "--tries", "--queue", "--latency-wait")
FLAGS_WITH_VALUE = (*SELECTION_FLAGS, *SLURM_FLAGS, "--task", "--jobs", "--output", "--allowed-skips")
RESERVED_SBATCH_OPTIONS = "--array --job-name --nodes --ntasks --requeue --chdir --output --wrap --wait --test-only".split()


@dataclass
class Options:
    mode: str = ""  # one of MODES, or empty to run all jobs on this machine
    task: int = 0
    processors: int | None = None
    output: Path | None = None
    allowed_skips: list[Skip] | None = None

    selection_flag: str = ""  # the last of SELECTION_FLAGS that was given
    minutes: int = 60
    seed: int | None = None
    seeds: tuple[int, int] | None = None  # first and last
    mutants: str = ""  # a number or "all"
    parts: int | None = None
    corpus: str = "build/corpus"
    only: list[str] = field(default_factory=list)

    slurm_flag: str = ""  # the last of SLURM_FLAGS that was given
    sbatch: list[str] = field(default_factory=list)
    tries: int = 3
    queue_max: int = 1000
    latency_seconds: int = 90


def parse_number(flag: str, value: str, digits: int) -> int:
    if not re.fullmatch("[1-9][0-9]*", value) or len(value) > digits:
        raise UsageError(f"invalid value for {flag}: expected a number from 1 to {'9' * digits}, not '{value}'")
    return int(value)


def parse_seeds(value: str) -> tuple[int, int]:
    match = re.fullmatch(r"([1-9][0-9]{0,14})\.\.([1-9][0-9]{0,14})", value)
    if not match or int(match[1]) > int(match[2]):
        raise UsageError(f"invalid value for --seeds: expected a range such as 1..100000, not '{value}'")
    first, last = int(match[1]), int(match[2])
    if last - first >= 10_000_000:
        raise UsageError("--seeds accepts at most 10 000 000 seeds")
    return first, last


def parse_sbatch_option(value: str) -> str:
    name = value.split("=")[0]
    if name in RESERVED_SBATCH_OPTIONS:
        raise UsageError(f"--sbatch {value} is not allowed: this script controls that option")
    if name == "--clusters":
        raise UsageError(f"--sbatch {value} would not apply to squeue and scancel: set SLURM_CLUSTERS to one cluster")
    if not name.startswith("--") or name == "--":
        raise UsageError(f"invalid value for --sbatch: expected one long option such as --partition=NAME, not '{value}'")
    return value


def set_option(options: Options, flag: str, value: str, caller: str) -> None:
    match flag:
        case "--minutes":
            options.minutes = parse_number(flag, value, 5)
        case "--seed":
            options.seed = parse_number(flag, value, 9)
        case "--seeds":
            options.seeds = parse_seeds(value)
        case "--mutants":
            options.mutants = value if value == "all" else str(parse_number(flag, value, 5))
        case "--parts":
            options.parts = parse_number(flag, value, 4)
        case "--corpus":
            options.corpus = os.path.join(caller, value)
        case "--only":
            options.only.append(value)
        case "--sbatch":
            options.sbatch.append(parse_sbatch_option(value))
        case "--tries":
            options.tries = parse_number(flag, value, 3)
        case "--queue":
            options.queue_max = parse_number(flag, value, 5)
        case "--latency-wait":
            options.latency_seconds = parse_number(flag, value, 4)
        case "--task":
            options.task = parse_number(flag, value, 9)
        case "--jobs":
            options.processors = parse_number(flag, value, 3)
        case "--output":
            options.output = Path(caller, value)
        case "--allowed-skips":
            options.allowed_skips = read_allowed(Path(caller, value))


def check_combination(options: Options) -> None:
    if options.slurm_flag and options.mode != "--slurm":
        raise UsageError(f"{options.slurm_flag} requires --slurm")
    if options.parts and not (options.seeds or options.mutants):
        raise UsageError("--parts requires --seeds or --mutants")
    if options.allowed_skips is not None and options.mode in ("--plan", "--task"):
        raise UsageError(f"{options.mode} decides no exit code for the jobs: pass --allowed-skips to --gather")
    if options.mode not in ("--plan", "--task", "--gather"):
        return
    if not options.output:
        raise UsageError(f"{options.mode} requires --output DIR")
    if options.mode == "--plan":
        return
    if options.selection_flag:
        raise UsageError(f"{options.mode} reads the jobs from the plan: pass {options.selection_flag} to --plan")
    if not (options.output / "plan.json").exists():
        raise UsageError(f"{options.output} contains no plan: create one with --plan and copy it to this machine")


def parse_options(arguments: list[str], caller: str) -> Options:
    """Relative paths in the arguments start at the directory `caller`."""
    options = Options()
    remaining = iter(arguments)
    for flag in remaining:
        if flag in MODES:
            if options.mode:
                raise UsageError(f"{options.mode} cannot be combined with {flag}")
            options.mode = flag
        elif flag in SELECTION_FLAGS:
            options.selection_flag = flag
        elif flag in SLURM_FLAGS:
            options.slurm_flag = flag
        elif flag not in FLAGS_WITH_VALUE:
            raise UsageError(f"unknown argument: {flag}")
        if flag in FLAGS_WITH_VALUE:
            value = next(remaining, "")
            if not value:
                raise UsageError(f"{flag} needs a value")
            set_option(options, flag, value, caller)
    check_combination(options)
    return options
