"""Tests `assay serve` over HTTP on loopback."""
import fcntl
import io
import json
import os
import pathlib
import random
import re
import shutil
import signal
import subprocess
import tarfile
import tempfile
import time
import unittest

from served import ASSAY, TIMEOUT_S, Server, make_run, unpack_released, write


def snapshot(directory):
    return {path: (path.lstat().st_size, path.lstat().st_ctime_ns) for path in [directory, *directory.rglob("*")]}


class Serve(unittest.TestCase):
    def setUp(self):
        scratch = tempfile.TemporaryDirectory(prefix="assay-serve-")
        self.addCleanup(scratch.cleanup)
        self.scratch = pathlib.Path(scratch.name)
        self.store, self.nights = self.scratch / "store", self.scratch / "nights"
        self.url = unpack_released(self.store)
        self.run_directory = self.scratch / self.url[1:]
        self.nights.mkdir()
        self.server = Server(self.store, "--nightly", self.nights)
        self.addCleanup(self.server.stop)

    def states(self, path="/runs.json"):
        return {row["path"].split("/")[-1]: row["state"] for row in self.server.rows(path)}

    def test_shows_a_run_stored_by_a_release(self):
        [row] = self.server.rows()
        self.assertEqual([row[name] for name in ("url", "state", "system", "faults", "operations", "rate")],
                         [self.url, "valid", "assay", 3, 2377, 237])
        self.assertIn("kill-primary", self.server.get(self.url).text)
        self.assertIn("sandbox allow-scripts", self.server.get(self.url + "report.html").headers["Content-Security-Policy"])
        report = self.server.get(self.url + "report.html?download").body
        self.assertEqual(report, (self.run_directory / "report.html").read_bytes())
        served = self.server.get(self.url + "report.html").body
        self.assertEqual(re.subn(b'<p class="dim"><a id="back".*?</p>', b"", served), (report, 1))
        log = self.server.get(self.url + "nodes/n1/log")
        self.assertEqual(log.body, (self.run_directory / "nodes/n1/log").read_bytes())
        self.assertEqual([log.headers["Content-Type"], log.headers["X-Content-Type-Options"]],
                         ["text/plain; charset=utf-8", "nosniff"])

    def test_a_history_reads_the_same_when_it_is_compressed(self):
        history = self.run_directory / "history.jsonl"
        plain, url = history.read_bytes(), self.url + "history.jsonl"
        last = plain.count(b"\n")
        for compressed in (False, True):
            if compressed:
                subprocess.run(["zstd", "-q", "--rm", history], check=True)
            self.assertEqual(self.server.get(url + "?download").body, plain)
            self.assertIn(f'<tr id="{last}"', self.server.get(url + "?from=end").text)
            self.assertEqual(self.server.get(url + "?from=1000").text.count("<tr id="), 300)
            self.assertEqual(self.server.get(url + "?find=kill-one").text.count("<tr id="),
                             sum(b"kill-one" in line for line in plain.splitlines()))
        os.truncate(f"{history}.zst", 9000)
        self.assertIn("is corrupt or truncated", self.server.get(url + "?from=end").text)

    def test_reports_the_state_of_broken_runs_without_writing(self):
        write(make_run(self.store / "t/cut") / "result.json", '{"verdict": "val')
        (make_run(self.store / "t/killed") / "result.json").unlink()
        write(self.store / "t/killed/parts/client-0.jsonl", [{"history": 1, "model": "fs"}])
        write(self.store / "t/headless/events.jsonl", "")
        make_run(self.store / "t/odd", seconds="long", faults=[1], per_operation={"get": 5}, counterexample_operations=[None])
        make_run(self.store / "t/stopped", interrupted=True)
        before = snapshot(self.store)
        self.assertEqual(self.states("/runs.json?q=store/t/"),
                         {"cut": "damaged", "killed": "unfinished", "headless": "damaged", "odd": "valid",
                          "stopped": "interrupted"})
        for row in self.server.rows():
            self.assertEqual(self.server.get(row["url"]).status, 200)
            self.server.get(row["url"] + "history.jsonl?from=1")
            self.server.get(row["url"] + "?pack")
        for method in ("POST", "PUT", "DELETE"):
            self.assertEqual(self.server.get(self.url, method).status, 405)
        self.assertEqual(snapshot(self.store), before)

    def test_list_and_server_agree_on_damaged_runs(self):
        rng = random.Random(1)
        for number in range(300):
            run = make_run(self.store / f"t/20250101T000000Z-{number}")
            path = run / rng.choice(["test.json", "result.json"])
            content = bytearray(path.read_bytes())
            content[rng.randrange(len(content))] = rng.choice(b'\0\n\xff"\\x,} 0')
            path.write_bytes(content if number % 20 else b"")
        listed = subprocess.check_output([ASSAY, "list", "--json", "--store", self.store]).splitlines()
        self.assertEqual({row["time"]: row["state"] for row in map(json.loads, listed)}, self.states())
        damaged = self.server.rows("/runs.json?verdict=damaged")
        self.assertGreater(len(damaged), 100)
        self.assertEqual({row["time"] for row in damaged}, {"2025-01-01T00:00:00Z"})
        self.assertEqual(self.server.get("/latest").headers["Location"], self.url)
        self.assertEqual(self.server.get("/?verdict=invlid").status, 400)

    def test_latest_link_redirects_only_to_runs_in_the_store(self):
        link = self.store / "latest"
        make_run(self.scratch / "outside")
        for target in ("../outside", self.scratch / "outside", "gone", "released/20261224T025723Z"):
            link.unlink(missing_ok=True)
            link.symlink_to(target)
            self.assertEqual(self.server.get("/store/latest/").status, 302 if "released" in str(target) else 404)
        for rest, wanted in (("", ""), ("/", ""), ("/?pack", "?pack="), ("/history.jsonl?from=5", "history.jsonl?from=5")):
            self.assertEqual(self.server.get("/store/latest" + rest).headers["Location"], self.url + wanted)

    def test_formats_fault_counts_explanations_and_times(self):
        run = make_run(self.store / "t/shown", "invalid", story={"sentence": "n3 lied"})
        self.assertEqual(self.server.rows("/runs.json?test=t")[0]["fault_families"], "2 × kill")
        self.assertIn('<p class="reason">n3 lied', self.server.get("/store/t/shown/").text)
        (run / "result.json").unlink()
        write(run / "test.json", {"began_monotonic_ns": 1000})
        write(run / "events.jsonl", [{"event": "phase", "phase": "running", "time_ns": 999}])
        self.assertIn("<td>0.0 s", self.server.get("/store/t/shown/").text)

    def test_cached_list_follows_changes_in_the_store(self):
        changed, gone = make_run(self.store / "t/changed"), make_run(self.store / "t/gone")
        while time.time() < (gone / "result.json").stat().st_ctime + 3:  # Newer runs are not cached.
            self.server.rows()
            time.sleep(0.2)
        self.assertEqual(self.states("/runs.json?test=t"), {"changed": "valid", "gone": "valid"})
        write(changed / "result.json", {"verdict": "invalid"})
        shutil.rmtree(gone)
        make_run(self.store / "t/new")
        self.assertEqual(self.states("/runs.json?test=t"), {"changed": "invalid", "new": "valid"})

    def test_pages(self):
        for number in range(130):
            make_run(self.store / f"t/{number}", operations=number)
        self.assertEqual([row["operations"] for row in self.server.rows("/runs.json?test=t&sort=operations&page=2")],
                         list(range(100, 130)))
        self.assertIn("101 to 131 of 131", self.server.get("/?page=2").text)
        self.assertEqual(self.server.get("/?page=two").status, 400)

    def test_rejects_path_traversal_and_foreign_hosts(self):
        write(self.scratch / "secret", "secret")
        for path in ("/store/../secret", "/store/%2e%2e/secret", "/store/..%2fsecret", "/store/%252e%252e/secret",
                     "/store/..%00/secret"):
            self.assertEqual(self.server.get(path).status, 404, path)
        self.assertEqual(self.server.get("/", Host="a.invalid").status, 403)

    def test_a_pack_has_the_run_without_its_keys(self):
        write(self.run_directory / "tls/master.key", "secret")
        pack = self.server.get(self.url + "?pack")
        self.assertIn('"released-20261224T025723Z.tar.gz"', pack.headers["Content-Disposition"])
        with tarfile.open(fileobj=io.BytesIO(pack.body)) as tar:
            names = {name.split("/")[-1] for name in tar.getnames()}
        self.assertLessEqual({"README", "history.jsonl", "result.json"}, names)
        self.assertNotIn("master.key", names)
        self.assertEqual(self.server.get(self.url + "?pack", "HEAD").body, b"")

    def test_stalled_downloads_block_neither_requests_nor_shutdown(self):
        (self.run_directory / "traffic.pcap").write_bytes(os.urandom(24 << 20))
        with self.server.begin(self.url + "traffic.pcap"), self.server.begin(self.url + "?pack") as pack:
            pack.read(1)
            self.assertEqual(len(self.server.rows()), 1)
            self.server.stop(signal.SIGINT)

    def test_nightly_runs(self):
        night = self.nights / "first"
        make_run(night / "store/mixed/1", "invalid")
        write(night / "logs/run-a.log", "words")
        write(night / "results.jsonl", [{"cell": "run/a", "verdict": "invalid", "run": "/elsewhere/first/store/mixed/1"},
                                        {"cell": "canary/b", "verdict": "found"}])
        lock = os.open(night, os.O_RDONLY)
        fcntl.flock(lock, fcntl.LOCK_EX)
        self.assertEqual(self.states("/nights.json"), {"first": "running"})
        os.close(lock)
        self.assertEqual(self.states("/nights.json"), {"first": "unfinished"})
        write(night / "night.json", {"title": "The first night"})
        self.assertEqual(self.states("/nights.json"), {"first": "invalid"})
        page = self.server.get("/nightly/first/").text
        self.assertIn('href="./store/mixed/1/"', page)
        self.assertIn('href="./logs/run-a.log?from=1"', page)
        self.assertEqual(self.states("/runs.json?q=nightly/first/"), {"1": "invalid"})
        write(night / "results.jsonl", [{"verdict": "valid"}, {"verdict": "skipped"}])
        self.assertEqual(self.states("/nights.json"), {"first": "valid"})
        write(night / "night.json", {"strict": True})  # In a strict nightly run, a skipped job does not count as a pass.
        self.assertEqual(self.states("/nights.json"), {"first": "unknown"})

    def test_comparison_links_to_its_smallest_case(self):
        subprocess.run([ASSAY, "compare", "--designs", "none", "--seeds", "1..30", "--no-processes", "--store", self.store],
                       check=True, stdout=subprocess.DEVNULL)
        [row] = self.server.rows("/comparisons.json")
        self.assertEqual([row["state"], row["designs"]], ["expected", "ZooKeeper + none broke"])
        page = self.server.get(row["url"]).text
        [seed] = [seed for seed in self.server.rows("/simulator.json") if f'href="../none/sim/{seed["name"]}/"' in page]
        self.assertIn("sequence.svg", self.server.get(seed["url"]).text)

    def test_reports_startup_errors(self):
        for flags, code, words in ((["--listen", "nowhere"], 64, "--listen must be"),
                                   (["--listen", "65536"], 64, "--listen must be"),
                                   (["--listen", str(self.server.port)], 3, "in use"),
                                   (["--listen", "0", "--store", self.scratch / "none"], 3,
                                    "select another with --store")):
            result = subprocess.run([ASSAY, "serve", "--store", self.store, *flags], capture_output=True, text=True,
                                    timeout=TIMEOUT_S)
            self.assertEqual(result.returncode, code, flags)
            self.assertIn(words, result.stderr)


unittest.main(verbosity=2)
