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
        return self.server.get(f"/store/{summary.relative_to(self.store).with_suffix('.html')}").text

    def findings(self):
        return {row["title"]: (row["state"], int(row["first_time"][8:10]), int(row["time"][8:10]), row["searches_since"])
                for row in self.server.rows("/findings.json")}

    def links(self, url):
        return [urllib.parse.urljoin(url, html.unescape(link)) for link in re.findall('href="([^"]*)"', self.server.get(url).text)]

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

    def test_released_searches_open_once_with_working_links(self):
        for release in ("2c83d4f7", "a25ff351"):
            (self.store / release).mkdir()
            subprocess.run(["tar", "-xf", RELEASED.parent.parent / release / "search.tar.zst", "-C", self.store / release], check=True)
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
        make_search(self.store, 2, findings=[finding("log error: disk * failed", known=True), finding("crash", "kill", earlier=True)])
        make_search(self.store, 3, findings=[finding("crash", "kill", known=True, count=0), finding("panic", known=True, count=0)])
        self.assertEqual(self.findings(), {"log error: disk * failed (no fault)": ("known", 1, 2, 1), "crash (kill)": ("known", 1, 1, 2)})

    def test_copies_and_merged_shards_count_once(self):
        shards = [make_search(self.store / f"shard-{number}", 1, shard=number, findings=[finding("crash")]) for number in (1, 2)]
        shutil.copy(shards[0], self.store / "shard-1/search-db.json")
        joined = [{name: json.loads(path.read_text())[name] for name in ("shard", "file", "began")} for path in shards]
        make_search(self.store, 1, joined=joined, findings=[finding("crash")])
        self.assertEqual(len(self.server.rows("/searches.json")), 3)
        self.assertEqual([row["searches"] for row in self.server.rows("/findings.json")], [1])

    def test_links_lead_only_to_the_run_of_the_finding(self):
        runs = [make_run(self.store / "db/own", day=5), make_run(self.store / "db/namesake", day=6), make_run(self.scratch / "db/out", day=5)]
        for run in runs:
            write(run / "report.html", "<body>")
        summary = make_search(self.store, 1, findings=[finding("crash", run=str(run), seed=5) for run in runs])
        self.assertEqual(re.findall('href="([^"]*report.html)"', self.page(summary)), ["./../db/own/report.html"])

    def test_secrets_are_masked(self):
        summary = make_search(self.store, 1, findings=[finding(f"log error: {SECRET}", replay=SECRET)], advice=SECRET)
        url = self.server.rows("/searches.json")[0]["url"]
        written = subprocess.run([ASSAY, "report", summary, "--output", "-"], check=True, capture_output=True, text=True).stdout
        for text in (written, *(self.server.get(path).text for path in ("/", "/findings", "/findings.json", url, url + "?download"))):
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
