#!/usr/bin/python3
"""ci/gate passes only if every job ran to its end on one version, and continuing it neither repeats nor forgets a result.

The gate runs in a small Git repository, and its programs are stand-ins.
"""

import json
import os
import random
import shutil
import signal
import subprocess
import sys
import tempfile
import time
import unittest
from pathlib import Path

ROOT = Path(__file__).resolve().parents[3]
sys.dont_write_bytecode = True
sys.path.insert(0, str(ROOT / "ci/lib"))

from nightly_run import gate  # noqa: E402

JOBS = [job.name for job in gate.planned_jobs()]
RUN = "run/mixed/standard/1001"
STAND_IN = """#!/bin/bash
say() { echo '{"verdict":"'$1'","sentence":"s","seeds":1,"simulated_seconds":1,"failed":0,"unknown":0'"${2:+,$2}}"; }
hang() { touch "$ASSAY_BIN/hanging"; for _ in {1..600}; do sleep 0.1; done; }
job=$(readlink /proc/$$/fd/1)
job=${job##*/}
echo "${job%.out}" >>"$ASSAY_BIN/calls"
[ ! -e "$ASSAY_BIN/$job" ] || source "$ASSAY_BIN/$job"
say valid '"episodes":{},"findings":[],"faults":[]'
"""


class GateTest(unittest.TestCase):
    def setUp(self):
        self.scratch = Path(self.enterContext(tempfile.TemporaryDirectory(prefix="assay gate-")))
        self.tree = self.scratch / "tree"
        # The gate syncs its reports after each job, which is slow on a disk that other tests load.
        self.out = Path(self.enterContext(tempfile.TemporaryDirectory(prefix="assay gate-", dir="/dev/shm")), "out")
        shutil.copytree(ROOT / "ci/lib/nightly_run", self.tree / "ci/lib/nightly_run")
        shutil.copy(ROOT / "ci/gate", self.tree / "ci")
        for name in ("assay", "test", "check", "faults"):
            (self.scratch / name).write_text(STAND_IN)
            (self.scratch / name).chmod(0o755)
        self.environment = {"PATH": os.environ["PATH"]}
        self.environment |= dict.fromkeys(("ASSAY_BIN", "ASSAY_BUGS_BIN", "ASSAY_LEGS"), str(self.scratch))
        self.shell("git init -q; git config user.name test; git config user.email test@localhost; "
                   "touch file; git add .; git commit -qm first")

    def shell(self, command):
        subprocess.run(["bash", "-ec", command], cwd=self.tree, env=self.environment, check=True)

    def start(self, scripts):
        """`scripts` maps a job to what its program does before it passes."""
        for file in self.scratch.glob("*.out"):
            file.unlink()
        for job, script in scripts.items():
            (self.scratch / f"{job.replace('/', '-')}.out").write_text(script)
        (self.scratch / "calls").write_text("")
        process = subprocess.Popen(["env", "--default-signal", self.tree / "ci/gate", self.out], env=self.environment,
                                   stdout=subprocess.DEVNULL)
        self.addCleanup(process.kill)
        return process

    def start_hanging(self, scripts):
        process = self.start(scripts)
        while not (self.scratch / "hanging").exists():
            self.assertIsNone(process.poll())
            time.sleep(0.02)
        (self.scratch / "hanging").unlink()
        return process

    def stop(self, scripts, number=signal.SIGTERM):
        process = self.start_hanging(scripts)
        process.send_signal(number)
        self.assertNotEqual(process.wait(100), 0)

    def check(self, code, ran, scripts=None, text=""):
        status = self.start(scripts or {}).wait(200)
        summary = (self.out / "summary.md").read_text()
        self.assertEqual(status, code, summary)
        self.assertIn(text, summary)
        self.assert_ran(ran)

    def assert_ran(self, ran):
        self.assertEqual((self.scratch / "calls").read_text().split(), [job.replace("/", "-") for job in ran])

    def test_a_finished_gate_is_replaced(self):
        self.check(3, JOBS, {"tests/tsan": "exit 1"})
        (self.out / "precious").touch()
        self.check(0, JOBS, text="## Not exercised")
        (self.scratch / "faults").unlink()
        self.check(2, [job for job in JOBS if job != "table/faults"])
        self.assertTrue((self.out / "precious").exists())
        self.assertEqual(["tests/tsan: failed" in file.read_text() for file in self.out.glob("earlier-*/summary.md")], [True])

    def test_continuing_runs_the_stopped_job_and_the_later_ones(self):
        last = 1
        stops = sorted(random.Random(1).sample(range(2, len(JOBS)), 3))
        for index, number in zip(stops, (signal.SIGINT, signal.SIGKILL, signal.SIGTERM)):
            self.stop({JOBS[index]: "trap 'say valid; exit' TERM; hang"}, number)
            self.assert_ran([JOBS[0], *JOBS[last:index + 1]])
            last = index
        with open(self.out / "results.jsonl", "a") as results:
            results.write('{"cell":"tests/full","verdict":"valid"}\n{"cell":')
        self.check(0, [JOBS[0], *JOBS[last:]])
        self.assertCountEqual([json.loads(line)["cell"] for line in (self.out / "results.jsonl").read_text().splitlines()], JOBS)

    def test_a_failure_is_not_retried(self):
        self.stop({"tests/quick": "exit 1", JOBS[-1]: "hang"})
        self.check(3, [JOBS[0], JOBS[-1]], text="tests/quick: failed")
        self.stop({JOBS[-1]: "echo '1/9 Test #5: e2e-disk ......***Failed  1.0 sec'; hang"})
        self.check(3, JOBS[:1], text="e2e-disk failed before")
        self.stop({"tests/docs": r"printf 'docs: a.md: assay run\n  exited with 1:\n' >&2; hang"})
        self.check(3, [JOBS[0], *JOBS[JOBS.index("tests/docs") + 1:]], text="assay run failed before")

    def test_a_violation_of_the_stopped_job_is_kept(self):
        store = """run=${*: -1}/a/1; mkdir -p "$run"; echo '{"seed":1001}' >"$run/test.json"; say invalid >"$run/result.json";"""
        late = "trap 'trap \"\" TERM; sleep 1; say invalid; exit 1' TERM;"
        for number, script in ((signal.SIGTERM, late), (signal.SIGKILL, late), (signal.SIGKILL, store)):
            self.stop({RUN: f"{script} hang"}, number)
            self.check(1, [JOBS[0], *JOBS[JOBS.index(RUN) + 1:]], text=f"{RUN}: invalid")

    def test_another_version_starts_again(self):
        for change in ("echo a >file", "echo b >file", "git commit -qam b", "git commit -qm c --allow-empty",
                       "echo a >new.c", "echo b >new.c", "rm -rf .git", ":"):
            self.stop({JOBS[3]: "hang"})
            self.assert_ran(JOBS[:4])
            self.shell(change)
        self.check(0, JOBS)

    def test_a_canary_with_a_wrong_counterexample_says_so(self):
        script = """echo '{"bug":"no-fsync","found":true,"other_reasons":1}'; exit 1"""
        self.check(3, JOBS, {"canary/no-fsync": script}, "gives another reason: no-fsync")

    def test_other_programs_repeat_their_jobs(self):
        self.stop({JOBS[-1]: "hang"})
        (self.scratch / "other").symlink_to(".")
        self.environment["ASSAY_BUGS_BIN"] += "/other"
        self.shell("touch gate.log")
        self.check(0, [JOBS[0], *(job for job in JOBS if job.startswith("canary/")), JOBS[-1]])

    def test_a_change_during_the_gate_voids_its_results(self):
        self.check(3, JOBS[:3], {JOBS[2]: "echo a >file"}, "the checkout changed")
        self.shell("git checkout -q file")
        self.check(0, JOBS)

    def test_a_skipped_or_shortened_job_does_not_pass(self):
        self.check(2, JOBS[:1], {JOBS[0]: "echo no ZooKeeper; exit 77"}, "no ZooKeeper")
        skip = r"printf 'Skipped; to enable: get a disk\n  no disk: part of a\n\n'"
        self.check(2, JOBS, {"journal/restore": skip}, "get a disk")
        self.check(0, [JOBS[0], "journal/restore"])
        self.check(2, JOBS, {RUN: """say valid '"interrupted":true'; exit"""})
        self.check(0, [JOBS[0], RUN])
        self.check(2, JOBS, {"simulator/1..6000": """say valid '"out_of_time":true'; exit"""}, "no time for all its seeds")

    def test_other_files_and_a_running_gate_are_left_alone(self):
        self.out.mkdir()
        (self.out / "results.jsonl").touch()
        self.assertEqual(self.start({}).wait(100), 64)
        (self.out / "results.jsonl").unlink()
        running = self.start_hanging({JOBS[2]: "hang"})
        self.assertEqual(self.start({}).wait(100), 3)
        running.terminate()
        self.assertEqual(running.wait(100), 2)
        self.check(0, [JOBS[0], *JOBS[2:]])

    def test_the_tests_of_the_journal_exist(self):
        listing = subprocess.check_output(["ctest", "--test-dir", Path(os.environ["ASSAY_BIN"]).parent, "--show-only=json-v1"])
        named = {test for _, tests in gate.JOURNAL_TESTS.values() for test in tests}
        self.assertEqual(named - {test["name"] for test in json.loads(listing)["tests"]}, set())


if __name__ == "__main__":
    unittest.main()
