"""ci/tools/coverage: runs the gate's jobs on an instrumented build, and reports the lines of master/ that they execute."""

import os
import re
import shutil
import subprocess
from collections import defaultdict
from pathlib import Path

from . import checkout
from .files import write_lines
from .gate import master_jobs
from .runner import Runner
from .script import ROOT, Failure, UsageError, log, write_line

RESULTS = ROOT / "build/coverage/results"
PROGRAMS = ("assay-master", "assay-worker", "assay")

Coverage = dict[Path, dict[int, bool]]  # for each source file and each of its lines of code, whether the line ran


def parse_flags(arguments: list[str]) -> dict[str, int]:
    flags = {"--time": 15, "--seeds": 2000}
    words = iter([word for argument in arguments for word in argument.split("=", 1)])
    for flag in words:
        value = next(words, "")
        if flag not in flags:
            raise UsageError(f"unknown argument '{flag}'")
        if not re.fullmatch("[1-9][0-9]{0,5}", value):
            raise UsageError(f"{flag} takes a number from 1 to 999999, not '{value}'")
        flags[flag] = int(value)
    return flags


def output_of(*command: str | Path) -> str:
    done = subprocess.run(command, stdin=subprocess.DEVNULL, capture_output=True, text=True)
    if done.returncode != 0:
        raise Failure(f"{command[0]} failed: {done.stderr.strip()}")
    return done.stdout


def export_lcov() -> str:
    """Returns one LCOV report after the other. In a joint report, llvm-cov would count only one program's main()."""
    merged = RESULTS / "merged.profdata"
    output_of("llvm-profdata-22", "merge", "-o", merged, *RESULTS.glob("*.profraw"))
    return "".join(output_of("llvm-cov-22", "export", "--format=lcov", f"--instr-profile={merged}", f"{checkout.BIN}/{program}")
                   for program in PROGRAMS)


def parse_lcov(text: str, root: Path) -> Coverage:
    """Returns the coverage of the files below `root`/master. A line ran if any report says so."""
    coverage: Coverage = {}
    lines: dict[int, bool] = {}
    for record in text.splitlines():
        kind, _, value = record.partition(":")
        if kind == "SF":
            file = Path(value).resolve()
            lines = coverage.setdefault(file.relative_to(root), {}) if file.is_relative_to(root / "master") else {}
        elif kind == "DA":
            number, count = map(int, value.split(",")[:2])
            lines[number] = lines.get(number, False) or count > 0
    return {file: lines for file, lines in coverage.items() if lines}


def summary(coverage: Coverage) -> list[str]:
    folders: dict[str, list[bool]] = defaultdict(list)
    for file, lines in coverage.items():
        for name in ("/".join(file.parent.parts[:2]), "total"):
            folders[name] += lines.values()
    return [f"{name:<18} {sum(ran):>6} of {len(ran):>6} lines {100 * sum(ran) / len(ran):5.1f} %"
            for name, ran in sorted(folders.items())]


def missed_lines(coverage: Coverage, root: Path) -> list[str]:
    missed = []
    for file, lines in sorted(coverage.items()):
        source = (root / file).read_text(encoding="utf-8").split("\n")
        missed += [f"{file}:{number}: {source[number - 1]}" for number, ran in sorted(lines.items()) if not ran]
    return missed


def main(arguments: list[str], _caller: str) -> int:
    flags = parse_flags(arguments)
    for tool in ("clang-22", "llvm-profdata-22", "llvm-cov-22"):
        if not shutil.which(tool):
            raise Failure(f"{tool} is missing: run ci/setup lint")
    checkout.build("coverage")
    shutil.rmtree(RESULTS, ignore_errors=True)
    # All processes of a program share one file (%m) and count directly in it (%c). Parallel simulations would contend for it.
    os.environ["LLVM_PROFILE_FILE"] = f"{RESULTS}/%m%c.profraw"
    runner = Runner(RESULTS, processors=1)
    runner.run(master_jobs(flags["--time"], flags["--seeds"]))
    coverage = parse_lcov(export_lcov(), ROOT)
    if not coverage:
        raise Failure(f"the programs in {checkout.BIN} have no counters for master/: remove build/coverage")
    write_lines(RESULTS / "missed.txt", missed_lines(coverage, ROOT))
    write_line("\n".join(["", *summary(coverage), "", f"The lines that never ran are in {RESULTS}/missed.txt."]))
    verdicts = {record["verdict"] for record in runner.records}
    if "invalid" in verdicts:
        log(f"a job found a violation: see {RESULTS}/logs", 2)
        return 1
    if "failed" in verdicts or runner.interrupted:
        raise Failure(f"not all jobs completed, so the figures are too low: see {RESULTS}/logs")
    return 0
