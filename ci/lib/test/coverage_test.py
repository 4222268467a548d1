#!/usr/bin/python3
"""Tests how ci/tools/coverage reads its flags and combines the reports of several programs."""
import sys
import tempfile
import unittest
from pathlib import Path

sys.dont_write_bytecode = True
sys.path.insert(0, str(Path(__file__).resolve().parents[1]))

from nightly_run import coverage  # noqa: E402
from nightly_run.script import UsageError  # noqa: E402


class CoverageTest(unittest.TestCase):
    def test_a_line_counts_once_and_ran_if_any_program_ran_it(self):
        root = Path(self.enterContext(tempfile.TemporaryDirectory())).resolve()
        (root / "master/raft").mkdir(parents=True)
        (root / "master/raft/a.c").write_text("one\ntwo\nthree\n")
        (root / "master/main.c").write_text("one\n")
        found = coverage.parse_lcov(f"SF:{root}/master/raft/a.c\nDA:1,5\nDA:2,0\nDA:3,0\n"
                                    f"SF:{root}/base/b.c\nDA:3,1\n"
                                    f"SF:{root}/master/raft/../main.c\nDA:1,1\n"
                                    f"SF:{root}/master/raft/a.c\nDA:1,0\nDA:2,1\nDA:3,0\n", root)
        self.assertEqual([" ".join(line.split()) for line in coverage.summary(found)],
                         ["master 1 of 1 lines 100.0 %", "master/raft 2 of 3 lines 66.7 %", "total 3 of 4 lines 75.0 %"])
        self.assertEqual(coverage.missed_lines(found, root), ["master/raft/a.c:3: three"])

    def test_flags(self):
        self.assertEqual(coverage.parse_flags(["--time=3", "--seeds", "7"]), {"--time": 3, "--seeds": 7})
        for wrong in (["--time"], ["--time", "0"], ["--seeds=1..5"], ["5"]):
            self.assertRaises(UsageError, coverage.parse_flags, wrong)


unittest.main()
