"""Summarises the JUnit file that ctest wrote, for ci/test.

ctest counts a skipped test as a success and hides its output. This program lists what was skipped, grouped by the command
that enables it. A test reports that it skips, wholly or in part, with a line of this form:

    skipped: REASON (to enable: COMMAND)

The program exits with 1 if a test failed, if a test was skipped without such a line, or, with --no-skips, if anything was
skipped.
"""

import argparse
import re
import sys
from collections import defaultdict
from dataclasses import dataclass
from pathlib import Path
from xml.etree import ElementTree

SKIP_LINE = re.compile(r"^skipped: (.*?)(?: \(to enable: (.*)\))?$", re.MULTILINE)


@dataclass(frozen=True)
class Skip:
    reason: str
    command: str  # empty if the test did not give one


@dataclass
class Result:
    name: str
    failure: str  # empty unless the test failed
    skipped_whole: bool
    skips: list[Skip]


def read_result(case: ElementTree.Element) -> Result:
    skips = list(dict.fromkeys(Skip(*match.groups("")) for match in SKIP_LINE.finditer(case.findtext("system-out", ""))))
    # ctest also writes <skipped> for a test whose program or fixture is missing.
    skipped = case.find("skipped")
    skipped_whole = skipped is not None and skipped.get("message", "").startswith("SKIP_RETURN_CODE")
    failure = ""
    if not skipped_whole and case.get("status") != "run":
        failure = "failed" if skipped is None else f"did not run: {skipped.get('message')}"
    elif (skipped_whole and not skips) or any(not skip.command for skip in skips):
        failure = "skipped without a line 'skipped: REASON (to enable: COMMAND)'"
    return Result(case.attrib["name"], failure, skipped_whole, skips)


def print_skips(results: list[Result]) -> None:
    tests: dict[str, dict[str, list[str]]] = defaultdict(lambda: defaultdict(list))
    for result in results:
        for skip in result.skips:
            tests[skip.command][skip.reason].append(result.name if result.skipped_whole else f"part of {result.name}")
    for command, reasons in sorted(tests.items()):
        print(f"\nSkipped; to enable: {command}")
        for reason, names in sorted(reasons.items()):
            print(f"  {reason}: {', '.join(sorted(names))}")


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--no-skips", action="store_true")
    parser.add_argument("--passed", action="store_true", help="only print a regex of the tests that passed without a skip")
    parser.add_argument("file", type=Path)
    arguments = parser.parse_args()
    try:
        results = [read_result(case) for case in ElementTree.parse(arguments.file).iter("testcase")]
    except (OSError, ElementTree.ParseError) as error:
        print(f"ctest left no results in {arguments.file}: {error}", file=sys.stderr)
        return 1
    if arguments.passed:
        print("|".join(re.escape(result.name) for result in results if not result.failure and not result.skips))
        return 0

    with_skips = [result for result in results if result.skips and not result.failure]
    print_skips(with_skips)
    if arguments.no_skips:
        for result in with_skips:
            result.failure = "skipped, and --no-skips was given"

    failed = [result for result in results if result.failure]
    if failed:
        print("\nFailed; to run one again: ci/test --only '^NAME$'")
    for result in failed:
        print(f"  {result.name}: {result.failure}")
    skipped = sum(result.skipped_whole and not result.failure for result in results)
    print(f"\n{len(results) - len(failed) - skipped} passed, {len(failed)} failed, {skipped} skipped")
    return 1 if failed or not results else 0


if __name__ == "__main__":
    sys.exit(main())
