"""The pages of real searches in a browser, from `assay serve` and from files."""
import os
import pathlib
import shutil
import subprocess
import sys

import browser

sys.path.append(str(pathlib.Path(__file__).parent.parent / "serve"))
from served import ASSAY, Server, finding, make_search  # noqa: E402

HOSTILE = "\"'><script>window.ran=1</script><img src=x onerror=window.ran=1>"
SHORT_RUNS = ("--time 1s --final 0s --nodes 1 --clients 2 --rate 2000 --floor 1 --provider host --request-timeout 30s "
              "--jobs 1").split()
FORGETFUL = 'print("ALARM <b>", flush=True)\nvalues = type("Forgetful", (dict,), {"__setitem__": lambda *_: None})()'


class Searches(browser.Test):
    def setUp(self):
        self.directory = self.scratch / self.id().rpartition(".")[2]
        self.store = self.directory / "my store"
        self.store.mkdir(parents=True)
        self.system = shutil.copytree(pathlib.Path(os.environ["ASSAY_SOURCE"], "examples/toy"), self.directory / "toy")
        self.server = Server(self.store)
        self.addCleanup(self.server.stop)
        self.addCleanup(self.browser.driver.get, "about:blank")
        self.browser.look(1280, 900)

    def break_twice(self):
        server = self.system / "server.py"
        server.write_text(server.read_text().replace("values: dict[str, str] = {}", FORGETFUL))
        with open(self.system / "system", "a") as description:
            description.write("log-errors ALARM\n")

    def start(self, *flags, store=None):
        command = [ASSAY, "run", "--system", self.system, "--store", store or self.store, *SHORT_RUNS, *flags]
        search = subprocess.Popen(command, stdin=subprocess.DEVNULL, stdout=subprocess.DEVNULL)
        self.addCleanup(search.wait)
        self.addCleanup(search.terminate)
        return search

    def search(self, exit_code, *flags, **options):
        self.assertEqual(self.start("--for", "1s", "--nemesis", "none", *flags, **options).wait(300), exit_code)

    def open_newest(self, state):
        self.browser.open(self.server.url)
        self.expect(".of-searches tbody:first-of-type .state:first-child", [state])
        self.follow(".of-searches td.time a")
        self.expect("h1 .state:first-child", [state])

    def assert_fits_a_phone(self):
        fits = "return document.documentElement.scrollWidth <= document.documentElement.clientWidth"
        for is_dark in (False, True):
            self.browser.look(400, 900, is_dark)
            self.browser.wait(lambda: self.browser.run(fits), "the page to fit 400 pixels")
        self.browser.look(1280, 900)

    def test_a_pass_shows_its_coverage(self):
        self.search(0)
        self.open_newest("valid")
        self.assertEqual(self.browser.all(".finding"), [])
        self.assertGreater(self.browser.find(".totals rect.valid").size["width"], 100)
        self.assertIn("read", self.texts("#situations div:not(.missed) > span"))
        self.assert_fits_a_phone()
        self.follow("a[href^='/runs?search=']")
        self.follow(".of-runs td.time a")
        self.follow("#origin a")
        self.browser.find("#coverage")

    def test_an_inconclusive_search_is_not_green_although_its_runs_are(self):
        self.search(2, "--nemesis", "pause-one", "--time", "3s", "--fault-interval", "500ms", "--fault-duration", "200ms",
                    "--require", "removal")
        self.open_newest("vacuous")
        self.assertIn("--require removal was not met", self.browser.text("#reason.warning"))
        self.assertIn("--require removal was not met", self.browser.text(".gaps"))
        self.assertEqual({row["state"] for row in self.server.rows()}, {"valid"})

    def test_two_findings_lead_to_their_run_and_back(self):
        self.search(0)
        self.break_twice()
        self.search(1)
        self.open_newest("invalid")
        self.assertRegex("; ".join(self.texts(".finding h3")), "^new lost data .*; new log error: ALARM")
        self.assertIn("Only this search has it, of the 2", self.browser.text("#finding-1 .recurrence"))
        self.assert_fits_a_phone()
        mark = self.texts("#finding-2 details pre")[0]
        self.follow("#finding-2 nav a:last-child")
        self.assertEqual(len(self.browser.wait(lambda: self.texts("#origin a"))), 3)
        self.assert_fits_a_phone()
        self.follow("#origin a:last-child")
        self.assertIn("log error", self.browser.text(".finding:target"))
        self.follow("#finding-1 nav a:first-child")
        self.browser.find("#explorer[aria-busy=false]")
        self.follow("#back")
        self.browser.find("#origin")

        subprocess.run(mark, shell=True, check=True)
        self.search(1)
        self.open_newest("invalid")
        self.assertEqual(self.texts(".finding h3 .state"), ["new", "known"])
        self.assertRegex(self.browser.text("#finding-2 .recurrence"), "In 2 of 3 searches. First: 20.* Last: this search")
        self.browser.open(self.server.url + "findings?sort=verdict")
        self.expect("td.verdict", ["known", "new"])
        self.assert_fits_a_phone()

    def test_a_shrunk_finding_opens_from_a_file_that_was_moved(self):
        self.assertEqual(self.start("--for", "90s", "--nemesis", "kill-all", "--stop-at-first", "--seed", "1").wait(300), 1)
        moved = shutil.copytree(self.store, self.directory / "moved #1", symlinks=True)
        shutil.rmtree(self.store / "toy")
        [page] = moved.glob("searches/*.html")
        self.browser.open(page)
        self.assertIn("kill", self.browser.text("#finding-1 table"))
        self.assertIn("schedule-shrunk.json", self.browser.text("#finding-1 pre"))
        self.assertIn("kill-all", self.browser.text("#faults .family .hidden"))
        self.assertEqual(self.browser.run("return performance.getEntriesByType('resource').length"), 0)
        self.follow("#finding-1 nav a")
        self.browser.find("#explorer[aria-busy=false]")
        self.assertTrue(self.browser.driver.current_url.startswith(moved.as_uri()))
        self.assertRegex(self.browser.text("#again + .command pre"), "^assay replay ")
        self.assert_fits_a_phone()

    def test_a_merge_links_to_the_report_of_a_shard(self):
        self.break_twice()
        for shard in ("1", "2"):
            self.search(1, "--shard", f"{shard}/2", store=self.store / shard)
        merge = subprocess.run([ASSAY, "merge", "1", "2"], cwd=self.store, stdout=subprocess.DEVNULL, check=False)
        self.assertEqual(merge.returncode, 1)
        self.browser.open(self.store / "merged.html")
        self.assertEqual(len(self.browser.all(".finding")), 2)
        self.follow("#finding-1 nav a")
        self.browser.find("#explorer[aria-busy=false]")
        self.assertEqual([row["searches"] for row in self.server.rows("/findings.json")], [1, 1])

    def test_a_running_search_updates_its_page_until_it_is_killed(self):
        search = self.start("--for", "10m", "--nemesis", "none")
        self.open_newest("running")
        self.browser.run("window.stays = true")
        self.browser.wait(lambda: self.texts("#running .state") == ["running"], "a running run")
        first = self.browser.text("h1")
        self.browser.wait(lambda: self.texts("h1") != [first] and self.texts("#coverage"), "another run")
        self.assertNotIn("interrupted", self.browser.text("main"))
        search.kill()
        self.expect("h1 .state", ["interrupted"])
        self.assertTrue(self.browser.run("return window.stays"))
        self.browser.wait(lambda: "running" not in {row["state"] for row in self.server.rows()}, "the end of its last run")

    def test_untrusted_text_stays_text(self):
        texts = dict.fromkeys(("sentence", "note", "replay", "mark", "command", "run"), HOSTILE)
        for day in (1, 2):
            summary = make_search(
                self.store, day, tested={"system": HOSTILE, "version": HOSTILE}, sentence=f"{HOSTILE}. {HOSTILE}",
                findings=[finding(HOSTILE, HOSTILE, injected={HOSTILE: 1}, rounds=[HOSTILE], messages={HOSTILE: HOSTILE},
                                  **texts)],
                faults=[{"name": HOSTILE, "unavailable": HOSTILE}], faults_excluded=HOSTILE, gaps=[HOSTILE], advice=HOSTILE,
                situations=[{"name": HOSTILE, "description": HOSTILE}], caveats=[{"text": HOSTILE}],
                failed_variations=[{"name": HOSTILE, "sentence": HOSTILE}], assertions={"list": [{"name": HOSTILE}]})
        subprocess.run([ASSAY, "report", summary], check=True, stdout=subprocess.DEVNULL)
        served = [self.server.url + path for path in ("", "searches", "findings", f"store/searches/{summary.stem}.html")]
        for where in (*served, summary.with_suffix(".html")):
            self.browser.open(where)
            self.assertIn(HOSTILE, self.browser.run("return document.body.textContent"))
            self.assertEqual(self.browser.run("return [window.ran, document.querySelectorAll('body script, img').length]"),
                             [None, 0])
            self.assert_fits_a_phone()


browser.main()
