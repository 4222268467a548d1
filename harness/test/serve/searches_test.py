"""Tests how `assay serve` and `assay report` show made-up and released summaries of searches."""
import html
import json
import os
import pathlib
import random
import re
import shutil
import subprocess
import tempfile
import unittest
import unittest.mock
import urllib.parse

from served import ASSAY, RELEASED, Server, finding, make_run, make_search, write

SECRET = 'pw<7>&"x9z'


class Searches(unittest.TestCase):
    def setUp(self):
        self.scratch = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory(prefix="assay-searches-"))).resolve()
        self.store = self.scratch / "store"
        self.store.mkdir()
        self.enterContext(unittest.mock.patch.dict(os.environ, DB_PASSWORD=SECRET))
        self.server = Server(self.store)
        self.addCleanup(self.server.stop)

    def page(self, summary):
        return self.server.get(urllib.parse.quote(f"/store/{summary.relative_to(self.store).with_suffix('.html')}")).text

    def findings(self):
        return {row["title"]: (row["state"], int(row["first_time"][8:10]), int(row["time"][8:10]), row["searches_since"])
                for row in self.server.rows("/findings.json")}

    def links(self, url):
        links = re.findall('href="([^"]*)"', self.server.get(url).text)
        return [urllib.parse.urljoin(url, html.unescape(link)) for link in links]

    def test_a_search_that_did_not_pass_is_never_valid(self):
        for day, members in enumerate(({}, {"verdict": "vacuous"}, {"verdict": None}, {"verdict": "unknown", "interrupted": True},
                                       {"findings": [finding("lost data")], "interrupted": True}, {"search": 2}), 1):
            make_search(self.store, day, **members)
        make_search(self.store, 7).write_text("")
        make_search(self.store, 8).write_text('{"verdict": "valid"')
        rows = self.server.rows("/searches.json?sort=time")
        self.assertEqual([row["state"] for row in rows],
                         ["valid", "vacuous", "failed", "interrupted", "invalid", "newer", "unfinished", "damaged"])
        for row in rows:
            self.assertRegex(self.server.get(row["url"]).text, f'<h1 [^>]*><span class="state [a-z]+">{row["state"]}<')

    def test_a_note_that_weakens_a_pass_is_in_its_row(self):
        make_search(self.store, 1, caveats=[{"text": "Weak search.", "weakens": True}, {"text": "A fact.", "weakens": False}])
        make_run(self.store / "t/1", findings=[{"check": "history", "status": "held"},
                                               {"status": "caveat", "class": "locks", "text": "Weak run."}])
        page = self.server.get("/").text
        self.assertLess(page.index("Weak search."), page.index("Weak run."))
        self.assertNotIn("A fact.", page)

    def test_a_pass_that_tested_little_has_a_note(self):
        for day, members in enumerate(({}, {"faults": []}, {"valid": 0, "invalid": 2}, {"shard": 1, "plan": {"shards": 2}},
                                       {"faults": [{"name": "kill-one", "count": 2, "in_valid_runs": 0}]}), 1):
            make_search(self.store, day, **members)
        self.assertEqual([len(row["notes"]) for row in self.server.rows("/searches.json?sort=time")], [0, 1, 1, 1, 1])
        self.assertEqual(self.server.get("/searches").text.count(">note</span>"), 4)

    def test_only_a_search_with_its_faults_counts_against_a_finding(self):
        make_search(self.store, 1, findings=[finding("crash", "kill"), finding("crash", "pause"), finding("crash", "action-x")])
        make_search(self.store, 2, faults=[{"name": "disk-power-loss-one", "count": 1}, {"name": "pause-one", "count": 0}])
        make_search(self.store, 3, faults=[{"name": "action-x", "count": 1}])
        make_search(self.store, 4, verdict=None, valid=0)
        self.assertEqual({title: facts[3] for title, facts in self.findings().items()},
                         {"crash (kill)": 1, "crash (pause)": 0, "crash (action-x)": 1})

    def test_commands_follow_a_store_that_was_moved(self):
        run = make_run(self.store / "new place/db/1", day=5)
        write(run / "schedule.json", {})
        replay = "assay replay '/old one/db/1' --store '/old one' --schedule '/old one/db/1/s.json'"
        summary = make_search(run.parent.parent, 1, findings=[
            finding("crash", run="/old one/db/1", seed=5, replay=replay, shrunk={"schedule": "/old one/db/1/s.json"})])
        self.assertIn(replay.replace("/old one", str(run.parent.parent)), html.unescape(self.page(summary)))

    def test_a_damaged_summary_is_named(self):
        whole, damaged = make_search(self.store, 2), make_search(self.store, 1)
        for content in ("", '{"verdict": "val'):
            damaged.write_text(content)
            report = subprocess.run([ASSAY, "report", damaged], capture_output=True, text=True, check=False)
            self.assertEqual((report.returncode, "the summary is incomplete" in report.stderr), (3, True), report.stderr)
        self.assertIn("1 other search of this test cannot be read", self.page(whole))

    def test_other_files_among_artifacts_are_masked(self):
        write(self.store / "job.sh", "export OTHER_PASSWORD=Zq7vTk29xLmPw\n")
        write(self.store / "db-password.txt", "sunflower\n")
        self.assertEqual(self.server.get("/store/job.sh?download").text, "export OTHER_PASSWORD=XXXXXXXXXXXXX\n")
        self.assertEqual(self.server.get("/store/db-password.txt").status, 403)

    def test_released_searches_open_once_with_working_links(self):
        for release in ("2c83d4f7", "a25ff351"):
            (self.store / release).mkdir()
            archive = RELEASED.parent.parent / release / "search.tar.zst"
            subprocess.run(["tar", "-xf", archive, "-C", self.store / release], check=True)
        rows = self.server.rows("/searches.json")
        self.assertEqual([(row["system"], row["state"], row["new"]) for row in rows], [("scripted", "invalid", 1)] * 2)
        for row in rows:
            [run] = [link for link in self.links(row["url"]) if re.search(r"/scripted/\w+/$", link)]
            self.assertIn(row["url"] + "#finding-1", self.links(run))
            self.assertIn(f"assay replay {self.scratch}{run[:-1]}", self.server.get(row["url"]).text)  # The store has moved.
        self.assertEqual([row["searches"] for row in self.server.rows("/findings.json")], [2])

    def test_first_and_last_occurrence_match_a_simple_count(self):
        rng, classes = random.Random(1), ("lost data", "stale read", "crash", "no recovery")
        days = {day: rng.sample(classes, rng.randrange(3)) for day in rng.sample(range(1, 29), 20)}
        for day, found in days.items():
            make_search(self.store, day, findings=[finding(name, "kill") for name in found])
        make_search(self.store, 30, "other", findings=[finding("panic")])
        wanted = {"panic (no fault)": ("new", 30, 30, 0)}
        for name in classes:
            seen = [day for day in days if name in days[day]]
            wanted[f"{name} (kill)"] = ("new", min(seen), max(seen), sum(day > max(seen) for day in days))
        self.assertEqual(self.findings(), wanted)

    def test_only_a_finding_that_was_not_shrunk_joins_one_with_fewer_kinds(self):
        make_search(self.store, 1, findings=[finding("lost data", "kill", "pause", shrunk=None)])
        make_search(self.store, 2, findings=[finding("lost data", "kill")])
        make_search(self.store, 3, findings=[finding("lost data", "kill", "partition")])
        self.assertEqual(self.findings(), {"lost data (kill)": ("new", 1, 2, 1), "lost data (kill, partition)": ("new", 3, 3, 0)})

    def test_a_known_finding_keeps_its_first_occurrence(self):
        make_search(self.store, 1, findings=[finding("log error: disk sda failed"), finding("crash", "kill")])
        make_search(self.store, 2, findings=[finding("log error: disk * failed", known=True),
                                             finding("crash", "kill", earlier=True)])
        make_search(self.store, 3, findings=[finding("crash", "kill", known=True, count=0),
                                             finding("panic", known=True, count=0)])
        self.assertEqual(self.findings(), {"log error: disk * failed (no fault)": ("known", 1, 2, 1),
                                           "crash (kill)": ("known", 1, 1, 1)})

    def test_copies_and_merged_shards_count_once(self):
        shards = [make_search(self.store / f"shard-{number}", 1, shard=number, findings=[finding("crash")]) for number in (1, 2)]
        shutil.copy(shards[0], self.store / "shard-1/search-db.json")
        joined = [{name: json.loads(path.read_text())[name] for name in ("shard", "file", "began")} for path in shards]
        make_search(self.store, 1, joined=joined, findings=[finding("crash")])
        make_search(self.store, 2, joined=joined[1:], findings=[finding("crash")])
        self.assertEqual(len(self.server.rows("/searches.json")), 4)
        self.assertIn('search-db-20260101T000000Z.html">its merge', self.page(shards[1]))
        self.assertEqual([row["searches"] for row in self.server.rows("/findings.json")], [1])

    def test_links_lead_only_to_the_run_of_the_finding(self):
        runs = [make_run(self.store / "db/own", day=5), make_run(self.store / "db/namesake", day=6),
                make_run(self.scratch / "db/out", day=5)]
        for run in runs:
            write(run / "report.html", "<body>")
        summary = make_search(self.store, 1, findings=[finding("crash", run=str(run), seed=5) for run in runs])
        self.assertEqual(re.findall('href="([^"]*report.html)"', self.page(summary)), ["./../db/own/report.html"])

    def test_secrets_are_masked(self):
        summary = make_search(self.store, 1, findings=[finding(f"log error: {SECRET}", replay=SECRET)], advice=SECRET)
        url = self.server.rows("/searches.json")[0]["url"]
        written = subprocess.run([ASSAY, "report", summary, "--output", "-"], check=True, capture_output=True, text=True).stdout
        served = [self.server.get(path).text for path in ("/", "/findings", "/findings.json", url, url + "?download")]
        for text in (written, *served):
            self.assertIn("log error: XXXXXXXXXX", text)
            self.assertNotIn("x9z", text)

    def test_a_summary_with_wrong_types_is_shown(self):
        rng = random.Random(2)
        good = json.loads(make_search(self.store, 1, findings=[finding("crash", "kill", run="a/b", replay="r")]).read_text())

        def damage(value):
            if rng.random() < 0.08:
                return rng.choice((None, -1, 2**62, -2**63, 1e300, "", "/", [], [None], {}, True))
            if isinstance(value, dict):
                return {name: damage(member) for name, member in value.items()}
            return [damage(element) for element in value] if isinstance(value, list) else value
        for number in range(150):
            write(self.store / f"search-{number}.json", json.dumps(damage(good | {"file": str(number)})))
        for path in ("/", "/findings", *(f"/store/search-{number}.html" for number in range(150))):
            self.assertEqual(self.server.get(path).status, 200, path)

    def test_a_log_is_searched_in_any_case_and_across_colours(self):
        write(make_run(self.store / "t/1") / "nodes/n1/log", "\x1b[1;31mERROR\x1b[0m\x1b[K Disk full\nfine\n")
        self.assertEqual(re.findall('colspan="1">(.*)</td>', self.server.get("/store/t/1/nodes/n1/log?find=error%20disk").text),
                         ["ERROR Disk full"])


unittest.main()
