"""Tests `assay run --dir`, --inject and --heal on local directories. DEFECTS is the library of defects.c."""

import json
import os
import shutil
import signal
import subprocess
import tempfile
import time
import unittest
from pathlib import Path

BIN = os.environ["ASSAY_BIN"]
MOUNT = "it's a $mount\n"
TWICE = "--dir", MOUNT, "--dir", "other", "--allow=uncompared-mounts"
SHORT = "--time=1s", "--final=0s", "--floor=10"
FEW_FUNCTIONS = "--leave-out=link,create,mkdir,rename,unlink,rmdir,lstat,readdir"  # A slow run misses a rare success.
UNTIL_FOUND = "--time=100s", "--final=0s", "--stop-at-first"
FAULTS = "--fault-interval=100ms", "--fault-duration=200ms"


def environment(**variables):
    if "DEFECT" in variables:
        folder, name = os.path.split(os.environ["DEFECTS"])  # LD_PRELOAD cannot hold a path with a space.
        variables.update(LD_LIBRARY_PATH=folder, LD_PRELOAD=name, ASAN_OPTIONS="verify_asan_link_order=0")
    return {**os.environ, **variables}


class Fixture(unittest.TestCase):
    def setUp(self):
        scratch = tempfile.TemporaryDirectory()
        self.addCleanup(scratch.cleanup)
        self.here = Path(scratch.name)
        self.mount, self.latest = self.here / MOUNT, self.here / "store/latest"
        self.mount.mkdir()
        (self.mount / "mine").write_text("mine")
        (self.here / "other").symlink_to(MOUNT)

    def start(self, *words, **variables):
        return subprocess.Popen(["env", "--default-signal", BIN + "/assay", *words], env=environment(**variables),
                                stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True,
                                cwd=self.here, start_new_session=True)

    def finish(self, run, code):
        """Reads to the end of the output, which the guard holds too."""
        output = run.communicate(timeout=200)[0]
        self.assertEqual(run.returncode, code, output)
        self.assertEqual(os.listdir(self.mount), ["mine"], output)
        return output

    def expect(self, code, *flags, **variables):
        return self.finish(self.start("run", *flags, **variables), code)


class Quick(Fixture):
    def test_a_local_file_system_is_valid(self):
        output = self.expect(0, *TWICE, *SHORT, "--no-compress", "--pcap")
        self.assertIn("the final read found no lost write", output)
        self.assertRegex(output, r"\nNote: .* and other share one cache")
        self.assertEqual(output.count("--pcap does not apply"), 1, output)
        self.assertNotIn("primary", output)
        subprocess.run([BIN + "/assay-verify", "history.jsonl", "certificate"], cwd=self.latest, check=True)

    def test_wrong_flags_are_refused_before_the_load(self):
        (self.here / "both").write_text('{"schedule": 1, "faults": [{"fault": "command", "at_ms": 1, "targets": "all"}]}')
        for words, *flags in [
            ("cannot open missing: No such file", *TWICE, "--dir=missing"),
            ("Not a directory", "--dir=other/mine"),
            ("did not appear in .", *TWICE, "--dir=."),
            ("is empty", "--dir="),
            ("at most 8", *["--dir=other"] * 9),
            ("omit one", *TWICE, "--s3=http://127.0.0.1:1/bucket"),
            ("omit --system", *TWICE, "--nodes=3"),
            ("--workers applies only to the reference master and cannot be combined with --dir", *TWICE, "--workers=2"),
            ("--fence applies only", *TWICE, "--fence=names"),
            ("--clocks does not apply", *TWICE, "--clocks=own"),
            ("--inject", *TWICE, "--nemesis=kill"),
            ("only one node", *TWICE, "--inject=true", "--heal=true", "--schedule=both"),
            ("give both", *TWICE, "--inject=true"),
            ("give both", *TWICE, "--inject=true", "--heal="),
            ("use posix, lock, append", *TWICE, "--workload=apend"),
            ("keep flock", *TWICE, "--workload=lock", "--leave-out=fcntl,flock"),
            ("keep create", *TWICE, "--leave-out=replace,link,create"),
            ("keep lstat", *TWICE, "--leave-out=readfile,lstat"),
        ]:
            self.assertIn(words, self.expect(64, *flags))
        self.assertIn("Read-only file system", self.expect(64, *TWICE, DEFECT="read-only"))
        self.assertFalse((self.here / "store").exists())

    def call(self, function, key, value, **variables):
        request = json.dumps({"f": function, "key": key, "value": value})
        response = json.loads(subprocess.check_output([BIN + "/assay-posix", "client", "1", self.here], input=request, text=True,
                                                      env=environment(**variables)))
        return response.get("error", response.get("value"))

    def test_an_error_is_checked_unless_a_retransmission_or_a_cache_explains_it(self):
        (self.here / "assay-1").mkdir()
        self.assertEqual(self.call("create", "k", "x", DEFECT="hidden-parent"), "ENOENT")
        self.assertEqual(self.call("create", "k", "x", DEFECT="hidden-parent"), "parent: ENOENT")
        self.assertEqual(self.call("link", "k", ["x", 1], DEFECT="repeated"), "retransmitted: EEXIST")
        self.assertEqual(self.call("link", "k", ["x", 2], DEFECT="repeated"), "EEXIST")
        self.assertEqual(self.call("replace", "k", ["x", 3], DEFECT="repeated"), "retransmitted: ENOENT")
        self.assertEqual(self.call("replace", "k", ["x", 4], DEFECT="refused-rename"), "ENOENT")

    def test_no_symbolic_link_is_followed(self):
        root = self.here / "assay-1"
        (root / "k").mkdir(parents=True)
        (root / "link").symlink_to(self.mount)
        (root / "k/a").symlink_to(self.mount)
        (root / "k/x").symlink_to(self.mount / "mine")
        self.assertEqual(self.call("unlink", "link", "mine"), "parent: ENOTDIR")
        self.assertEqual(self.call("rename", "k", ["x", "a/mine"]), "parent: ENOTDIR")
        self.assertEqual(self.call("readfile", "k", "x"), "ELOOP")
        self.assertEqual(self.call("unlink", "..", "other"), "malformed request")
        subprocess.run([BIN + "/assay-posix", "remove", "1", self.here], check=True)
        self.assertEqual(self.call("create", "k", "x"), "root: ENOENT")
        root.symlink_to(self.mount)
        self.assertEqual(self.call("create", "k", "x"), "root: ENOTDIR")
        subprocess.run([BIN + "/assay-posix", "remove", "1", self.here], check=True)
        self.assertFalse(root.exists())
        self.assertEqual([path.read_text() for path in self.mount.iterdir()], ["mine"])

    def test_damaged_contents_are_no_number(self):
        (self.here / "assay-1").mkdir()
        path = self.here / "assay-1/k/x"
        for number in 2, 17, 10**15:
            self.assertIsNone(self.call("replace", "k", ["x", number]))
            self.assertEqual(self.call("readfile", "k", "x"), number)
            whole = path.read_bytes()
            for damaged in whole[:len(str(number)) + 1], whole + b"\0", whole[:-1] + b"x", bytes(len(whole)), whole * 9:
                path.write_bytes(damaged)
                self.assertRegex(self.call("readfile", "k", "x"), "^corrupt")

    def test_only_a_partial_last_record_is_ignored(self):
        (self.here / "assay-1").mkdir()
        for number in 7, 8:
            self.assertIsNone(self.call("add", "k/append-0", number))
        path = self.here / "assay-1/k/append-0"
        whole = path.read_bytes()
        for contents, expected in [
            (whole * 2, [7, 8, 7, 8]),
            *[(whole[:size], [7]) for size in (201, 218, 219, 399)],
            (whole + bytes(3), [7, 8, "corrupt: 3 zero bytes from offset 400"]),
            (whole[:100] + whole[200:], [8, "corrupt: 100 bytes of no record from offset 0"]),
            (whole[:100] + whole[300:], ["corrupt: 200 bytes of no record from offset 0"]),
        ]:
            path.write_bytes(contents)
            self.assertEqual(self.call("read", "k/append-0", None), expected)


class Workloads(Fixture):
    def results(self, file="latest/result.json"):
        return {row["name"]: row["result"] for row in json.loads((self.here / "store" / file).read_text())["features"]}

    def search(self, code, *flags, **variables):
        output = self.expect(code, *TWICE, *SHORT, "--for=1s", "--leave-out=mkdir,rmdir,link", *flags, **variables)
        results = self.results("search-posix.json")
        self.assertEqual((results.pop("unlocked appends"), len(results)), ("not exercised", 7))
        return output, {name: result for name, result in results.items() if result != "holds"}

    def test_a_local_file_system_keeps_all_guarantees(self):
        self.assertEqual(self.search(0, "--require=readdir:pages,acquire:flock,add,write")[1], {})
        self.expect(0, *TWICE, *SHORT, "--workload=unlocked-append")

    def test_a_mount_is_tested_for_what_it_supports(self):
        self.assertIn("use --leave-out replace", self.expect(2, *TWICE, *SHORT, DEFECT="object-store"))
        output, results = self.search(0, "--allow=no-replace,no-locks", DEFECT="object-store")
        self.assertEqual(results, dict.fromkeys(["fcntl locks", "flock locks", "appends"], "unsupported"))
        self.assertRegex(output, r"Not fully tested: names \(without replace.* rename.* overwrites \(without fcntl")
        self.assertIn("lock is unsupported", self.expect(2, *TWICE, "--workload=lock", DEFECT="object-store"))
        self.assertIn("Not exercised: acquire:flock",
                      self.expect(0, *TWICE, *SHORT, "--workload=lock", "--consistency=stale:1ms", "--verbose",
                                  DEFECT="no-flock"))

    def test_a_call_that_works_at_only_one_mount_does_not_pass(self):
        output = self.expect(2, *TWICE, *SHORT, "--time=3s", "--workload=lock", DEFECT="no-flock-n2")
        self.assertIn("no flock lock succeeded at the mount n2", output)
        self.assertEqual(self.results()["flock locks"], "not exercised")

    def test_a_broken_lock_does_not_hide_the_other_guarantees(self):
        output, results = self.search(1, DEFECT="local-fcntl")
        self.assertEqual(results, {"fcntl locks": "violated"})
        self.assertIn("inconsistent responses: fcntl locks", output)

    def test_each_defect_is_found_in_its_row(self):
        for defect, workload, row, words, *flags in [
            ("lost-append", "append", "appends", "the file"),
            ("racy-append", "unlocked-append", "unlocked appends", "the file"),
            ("silent-tear", "overwrite", "overwrites", "the file", "--leave-out=lock"),
            ("stale-size", "overwrite", "sizes", "a wrong size"),
            ("local-flock", "lock", "flock locks", "flock lock"),
            ("stuck-lock", "lock", "flock locks", "flock lock"),
            ("duplicate-entry", "posix", "listings", "a listing repeated"),
            ("omitted-entry", "posix", "listings", "a listing omitted"),
        ]:
            self.expect(1, *TWICE, *UNTIL_FOUND, "--workload", workload, *flags, DEFECT=defect)
            self.assertIn(words, json.loads((self.latest / "result.json").read_text())["findings"][0]["detail"])
            self.assertEqual([name for name, result in self.results().items() if result == "violated"], [row])
            self.finish(self.start("check", "store/latest/"), 1)

    def test_a_write_that_fails_halfway_is_no_violation(self):
        self.assertIn("with write: EIO", self.expect(0, *TWICE, *SHORT, "--workload=append", DEFECT="torn-write"))
        self.assertIn("may have torn", self.expect(0, *TWICE, *SHORT, "--workload=overwrite", DEFECT="torn-write"))


class Runs(Fixture):
    def test_planted_defects_are_found(self):
        """Which operation meets a defect first is a race, so the defective one need not be in the counterexample."""
        for defect in "two-step-rename", "ignored-excl", "stale-lookup":
            self.assertIn("In one order of the earlier operations", self.expect(1, *TWICE, *UNTIL_FOUND, DEFECT=defect))

    def test_the_counterexample_shows_the_defective_function(self):
        """No name is ever removed in these loads, so every violation needs the defective function."""
        others = "link,unlink,rename,mkdir,rmdir,readdir,readfile"
        for defect, function, left_out in [
            ("two-step-rename", "replace", others + ",create"),
            ("ignored-excl", "create", others),
            ("stale-lookup", "lstat", others + ",create"),
        ]:
            output = self.expect(1, *TWICE, *UNTIL_FOUND, "--leave-out", left_out, DEFECT=defect)
            self.assertRegex(output, rf"\[\d+\] index \d+ +{function} ")

    def test_a_file_system_without_links_is_valid(self):
        self.assertIn("link is unsupported", self.expect(0, *TWICE, *SHORT, "--verbose", DEFECT="no-links"))

    def test_links_stay_in_use_if_only_some_fail_with_eperm(self):
        output = self.expect(0, *TWICE, *SHORT, "--verbose", DEFECT="vague-links")
        self.assertNotIn("unsupported", output)
        self.assertRegex(output, r"\nlink +[1-9][\d ]*?  +0  +[1-9]")

    def test_calls_that_hang_or_fail_during_faults_are_no_violation(self):
        for defect in "hang", "unknown-outcome":
            output = self.expect(0, *TWICE, *FAULTS, "--time=2s", "--final=0s", "--floor=10", "--request-timeout=500ms",
                                 '--inject=test -d "$DIR" && touch on', "--heal=rm on", "--verbose",
                                 DEFECT=defect, DEFECT_WHILE=str(self.here / "on"))
            self.assertRegex(output, r"\nre(place|name) +\d[\d ]*?  +\d[\d ]*?  +[1-9]\d*  ")

    def test_a_function_that_stops_working_is_not_live(self):
        output = self.expect(1, *TWICE, *FAULTS, "--time=3s", "--floor=10", "--inject=sleep 0.5; touch on", "--heal=true",
                             "--live-within=5s", DEFECT="unknown-outcome", DEFECT_WHILE=str(self.here / "on"))
        self.assertRegex(output, "Not live.*stopped serving (rename|replace)")

    def test_every_mount_must_come_back(self):
        self.expect(0, *TWICE, *TWICE, *SHORT)
        self.assertRegex(self.expect(1, *TWICE, *SHORT, "--live-within=2s", DEFECT="read-only-n2"), "Not live.*n2")
        output = self.expect(1, *TWICE, *SHORT, *FAULTS, "--live-within=2s", "--inject=rm -f other", "--heal=true")
        self.assertRegex(output, "Not live.*n2.*root: ENOENT")

    def test_the_final_read_finds_lost_files(self):
        output = self.expect(1, *TWICE, *SHORT, *FAULTS, "--inject=rm other/assay-*/k*-999-0/a/*", "--heal=true")
        self.assertRegex(output, "lost [12] ")

    def test_an_interrupted_run_heals_before_it_cleans_up(self):
        for stop, code in (signal.SIGINT, 2), (signal.SIGKILL, -signal.SIGKILL):
            run = self.start("run", *TWICE, "--time=100s", "--rate=500", "--fault-interval=100ms", "--fault-duration=60s",
                             "--inject=touch on", "--heal=sleep 2; test -d other/assay-* && rm on")
            while not (self.here / "on").exists() and run.poll() is None:
                time.sleep(0.02)
            os.killpg(run.pid, stop)
            self.finish(run, code)
            self.assertFalse((self.here / "on").exists())

    def test_commands_that_fail_do_not_pass(self):
        output = self.expect(2, *TWICE, *SHORT, *FAULTS, "--inject=echo why; exit 7", "--heal=echo undone")
        self.assertIn("--inject command exited with code 7", output)
        self.assertRegex((self.latest / "logs/commands.log").read_text(), "why\n.*\nundone")
        self.assertIn("heal it by hand", self.expect(3, *TWICE, *SHORT, *FAULTS, "--inject=true", "--heal=false"))

    def test_a_received_run_executes_nothing_unasked(self):
        self.expect(0, *TWICE, *SHORT, *FAULTS, "--inject=touch on", "--heal=touch on")
        (self.here / "on").unlink()
        shutil.copytree(self.latest, self.here / "received", copy_function=shutil.copyfile)
        self.assertIn("--inject 'touch on'", self.finish(self.start("replay", "received"), 64))
        self.assertFalse((self.here / "on").exists())
        self.start("replay", "received", "--trust").communicate(timeout=200)
        self.assertTrue((self.here / "on").exists())

    def test_a_description_uses_the_client_and_the_commands(self):
        (self.here / "mine").mkdir()
        (self.here / "mine/system").write_text("external 127.0.0.1:1 127.0.0.1:2\nmodel posix\nclient builtin posix $NAME\n"
                                               "setup mkdir -p n1; ln -sfn n1 n2\n")
        self.finish(self.start("system", "try", "./mine"), 0)
        self.expect(0, "--system=./mine", *SHORT, *FAULTS, "--inject=echo $NAME $HOST:$PORT >>log", "--heal=echo $NAME >>log")
        self.assertRegex((self.here / "log").read_text(), r"^(n(\d) 127.0.0.1:\2\nn\2\n)+$")


class NetworkMounts(Fixture):
    def test_a_dead_mount_is_reported(self):
        self.assertIn("did not respond", self.expect(3, *TWICE, "--live-within=1s", DEFECT="dead"))

    def test_the_start_waits_for_a_cache_and_for_a_grace_period(self):
        for defect, seconds, flag in ("hidden-root", 0, "--settle=1h"), ("dead", 7, "--live-within=1h"):
            (self.here / "on").touch()
            run = self.start("run", *TWICE, "--rate=100", flag, DEFECT=defect, DEFECT_WHILE=str(self.here / "on"))
            self.assertIn("waiting for", run.stdout.readline())
            time.sleep(seconds)
            (self.here / "on").unlink()
            self.assertIn("share one cache", run.stdout.readline())
            os.killpg(run.pid, signal.SIGKILL)
            self.finish(run, -signal.SIGKILL)

    def test_the_wait_for_a_cache_can_be_interrupted(self):
        run = self.start("run", *TWICE, "--consistency=stale:1h", DEFECT="hidden-root")
        self.assertIn("waiting for", run.stdout.readline())
        run.terminate()
        self.finish(run, -signal.SIGTERM)

    def test_a_search_repeats_the_warnings_of_its_runs(self):
        self.assertRegex(self.expect(0, *TWICE, *SHORT, FEW_FUNCTIONS, "--for=1s", "--workload=posix"),
                         "Note in 1 run.* share one cache")

    def test_a_corrupt_read_violates_even_the_level_writes(self):
        output = self.expect(1, *TWICE, *SHORT, FEW_FUNCTIONS, "--consistency=writes", "--settle=1ms", DEFECT="corrupt-once")
        self.assertRegex(output, r"\d+ reads? returned contents that no write stored")

    def test_a_pass_counts_the_retransmissions(self):
        output = self.expect(0, *TWICE, *SHORT, FEW_FUNCTIONS, "--rate=300", DEFECT="repeated")
        self.assertRegex(output, r"Note: \d+ changes returned an error but may have taken effect")


if __name__ == "__main__":
    unittest.main()
