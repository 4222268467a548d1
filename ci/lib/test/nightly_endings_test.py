#!/usr/bin/python3
"""However ci/nightly ends, its exit code, summary.md and junit.xml agree, and no violation is lost.

The programs that it runs are stand-ins.
"""

import itertools
import json
import os
import re
import shutil
import signal
import subprocess
import sys
import tempfile
import time
import unittest
from pathlib import Path
from xml.etree import ElementTree

ROOT = Path(__file__).resolve().parents[3]
sys.dont_write_bytecode = True
sys.path.insert(0, str(ROOT / "ci/lib"))

from nightly_run import report  # noqa: E402

ONE_RUN = ["--seed", "1", "--only", "run/*/1001"]
TWO_RUNS = ["--seed", "1", "--only", "run/*/100[12]"]
SEEDS = ["--seeds", "1..4", "--parts", "2", "--only", "seeds/*"]
PRELUDE = """#!/bin/bash
say() { echo "{\\"verdict\\":\\"$1\\",\\"sentence\\":\\"it is $1\\"${2:+,$2}}"; }
hang() { touch "$SCRATCH/hanging"; sleep 60; }
[ "$1" != pack ] || exec touch "$4"
last=${*: -1}
"""
FAILED_SEED = """say invalid '"text":"two leaders","command":"assay sim --seed 3"'"""
TOTALS = """'"seeds":2,"simulated_seconds":1,"failed":1,"unknown":0'"""


class EndingsTest(unittest.TestCase):
    def setUp(self):
        self.scratch = Path(self.enterContext(tempfile.TemporaryDirectory(prefix="assay endings-")))
        self.out = self.scratch / "out"
        self.nightly = ROOT / "ci/nightly"
        path = f"{self.scratch}:{os.environ['PATH']}"
        self.environment = os.environ | {"SCRATCH": str(self.scratch), "ASSAY_BIN": str(self.scratch), "PATH": path}

    def program(self, text, name="assay"):
        (self.scratch / name).write_text(PRELUDE + text)
        (self.scratch / name).chmod(0o755)

    def start(self, *flags):
        """The output has no reader, as in `ci/nightly | tee log` after Ctrl-C."""
        command = ["env", "--default-signal", self.nightly, *flags, "--output", self.out]
        process = subprocess.Popen(command, env=self.environment, stdout=subprocess.PIPE)
        self.addCleanup(process.kill)
        process.stdout.close()
        return process

    def run_nightly(self, *flags):
        return self.start(*flags).wait(100)

    def stop(self, number, *flags):
        process = self.start(*flags)
        while not (self.scratch / "hanging").exists():
            self.assertIsNone(process.poll())
            time.sleep(0.02)
        (self.scratch / "hanging").unlink()
        process.send_signal(number)
        return process.wait(100)

    def junit_code(self):
        root = ElementTree.parse(self.out / "junit.xml").getroot()
        for total, tag in (("tests", "testcase"), ("failures", "failure"), ("errors", "error")):
            self.assertEqual(int(root.get(total)), len(root.findall(f".//{tag}")))
        types = {element.get("type") for element in root.findall(".//*[@type]")}
        return 1 if "invalid" in types else 3 if types - {"unknown", "vacuous", "incomplete"} else 2 if types else 0

    def assert_ending(self, status, expected, *texts):
        summary = (self.out / "summary.md").read_text()
        self.assertEqual((status, self.junit_code()), (expected, expected), summary)
        for text in (f"Exit code {expected}:", *texts):
            self.assertIn(text, summary)

    def test_reports_agree_for_all_combinations(self):
        self.out.mkdir()
        verdicts = ("valid", "skipped", "vacuous", "missed", "failed", "invalid")
        for chosen, interrupted, strict, trouble in itertools.product(
                [(), *itertools.combinations_with_replacement(verdicts, 2)], (False, True), (False, True), (None, "no disk")):
            overview = report.Overview("title", "1", "now", commit="c", interrupted=interrupted, strict=strict, trouble=trouble)
            records = [{"cell": "run/a", "command": "c", "seconds": 1, "sentence": "s", "verdict": name} for name in chosen]
            (self.out / "summary.md").write_text("\n".join(report.summary(overview, records)))
            (self.out / "junit.xml").write_text("\n".join(report.junit(overview, records)))
            passes = not interrupted and set(chosen) in ({"valid"}, {"valid"} if strict else {"valid", "skipped"})
            expected = 1 if "invalid" in chosen else 3 if trouble or {"missed", "failed"} & set(chosen) else 0 if passes else 2
            self.assert_ending(report.exit_code(overview, records), expected)

    def test_signal_during_a_job(self):
        for number, verdict, code, expected in ((signal.SIGINT, "invalid", 1, 1), (signal.SIGHUP, "valid", 0, 2)):
            self.out = self.scratch / verdict
            self.program(f"trap 'say {verdict}; exit {code}' TERM; hang")
            self.assert_ending(self.stop(number, *TWO_RUNS), expected, "interrupted", "Jobs not started: 1")

    def test_killed_script_leaves_its_results_and_does_not_pass(self):
        for verdict, code, expected in (("invalid", 1, 1), ("valid", 0, 3)):
            self.out = self.scratch / verdict
            self.program(f'[[ $* != *"--seed 1002"* ]] || hang; say {verdict}; exit {code}')
            self.stop(signal.SIGKILL, *TWO_RUNS)
            self.assertEqual(self.junit_code(), expected)
            self.assertRegex((self.out / "summary.md").read_text(), rf"(?s)1 job: 1 {verdict}.*has not finished")

    def test_time_limit(self):
        for verdict, expected in (("invalid", 1), ("valid", 3)):
            self.out = self.scratch / verdict
            self.program(f"trap 'say {verdict}; exit' TERM; hang")
            self.run_nightly("--plan", *ONE_RUN)
            tasks = self.out / "tasks.txt"
            tasks.write_text(re.sub(r" \d+ ", " -99 ", tasks.read_text(), count=1))  # a limit of 3 s
            self.assertEqual(self.run_nightly("--task", "1"), 0)
            self.assert_ending(self.run_nightly("--gather"), expected, "timed out after 3 s")

    def test_job_that_ends_badly(self):
        begin = 'run=$last/test/1; mkdir -p "$run"; touch "$run/test.json"; '
        cases = [
            (ONE_RUN, "say invalid; kill -KILL $$", 1, "was killed"),
            (ONE_RUN, "say invalid; echo noise; exit 3", 1, "it is invalid"),
            (ONE_RUN, begin + r'say invalid "\"run\":\"$run\"" >"$run/result.json"; kill -KILL $$', 1, "- pack: "),
            (ONE_RUN, begin + "kill -KILL $$", 3, "- pack: "),
            (ONE_RUN, "[ $1 != check ] || { say invalid; exit 1; }; " + begin + "kill -KILL $$", 1, "and unfinished"),
            (ONE_RUN, "say valid; exit 139", 3, "exit code 139"),
            (ONE_RUN, "say splendid", 3, "splendid"),
            (SEEDS, FAILED_SEED + "; printf '{\"ver'; kill -KILL $$", 1, "assay sim --seed 3"),
            (SEEDS, f"{FAILED_SEED}; say invalid {TOTALS}; exit 3", 1, "two leaders"),
            (SEEDS, f'[[ $* != *--merge* ]] || exit 3; touch "$last"; {FAILED_SEED}; say invalid {TOTALS}', 1,
             "1 failed, 2 invalid"),
        ]
        for number, (jobs, script, expected, text) in enumerate(cases):
            with self.subTest(script):
                self.out = self.scratch / str(number)
                self.program(script)
                self.assert_ending(self.run_nightly(*jobs), expected, text)

    def test_violation_outlives_an_interrupted_task_and_a_damaged_plan(self):
        self.program(f"{FAILED_SEED}; stop() {{ say invalid {TOTALS}; exit 1; }}; trap stop TERM; hang")
        self.run_nightly("--plan", *SEEDS)
        self.assertEqual(self.stop(signal.SIGTERM, "--task", "2"), 2)
        (self.out / "logs").touch()  # The links to the logs cannot be made.
        self.assert_ending(self.run_nightly("--gather"), 1, "two leaders", "task 1 has no result")
        (self.out / "plan.json").write_text("{")
        self.assert_ending(self.run_nightly("--gather"), 1, "two leaders", "is damaged")

    def test_sbatch_refuses(self):
        programs = {"scontrol": "echo 'MaxArraySize = 9'", "squeue": "", "scancel": "", "sbatch": "echo No account >&2; exit 1"}
        for name, text in programs.items():
            self.program(text, name)
        self.assert_ending(self.run_nightly("--slurm", *TWO_RUNS), 3, "No account")

    def test_build_fails_or_is_interrupted(self):
        shutil.copytree(ROOT / "ci", self.scratch / "ci", symlinks=True)
        (self.scratch / "docs").symlink_to(ROOT / "docs")
        self.nightly = self.scratch / "ci/nightly"
        del self.environment["ASSAY_BIN"]
        self.program("exit 1", "ci/build")
        self.assert_ending(self.run_nightly(*ONE_RUN), 3, "ci/build release programs failed")
        self.out = self.scratch / "interrupted"
        self.program("hang", "ci/build")
        self.assert_ending(self.stop(signal.SIGINT, *ONE_RUN), 2, "interrupted")

    def test_violation_outranks_reports_that_cannot_be_written(self):
        self.program('mkdir "$last/../summary.new"; say invalid; exit 1')
        self.assertEqual(self.run_nightly(*ONE_RUN), 1)
        self.assertEqual(json.loads((self.out / "results.jsonl").read_text())["verdict"], "invalid")

    def test_unavailable_faults_are_named_above_the_table(self):
        self.program("""say valid '"faults_unavailable":{"partition":"no <netns>","link":"no <netns>"}'""")
        warning = "> **Warning**, in 2 of the jobs: No partition or link fault could be injected: no \\<netns>\n\nCommit"
        self.assert_ending(self.run_nightly(*TWO_RUNS), 0, warning)
        self.assertIn("no <netns>", ElementTree.parse(self.out / "junit.xml").findtext(".//system-err"))


if __name__ == "__main__":
    unittest.main()
