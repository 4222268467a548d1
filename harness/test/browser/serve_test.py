"""`assay serve` in a real browser."""
import pathlib
import signal
import subprocess
import sys
import urllib.parse

import browser

sys.path.append(str(pathlib.Path(__file__).parent.parent / "serve"))
from served import ASSAY, Server, make_run, write  # noqa: E402

HOSTILE = "\"'><script>window.ran=1</script><img src=x onerror=window.ran=1>"


class Serve(browser.Test):
    def serve(self):
        self.store = self.scratch / self.id()
        self.store.mkdir()
        self.server = Server(self.store)
        self.addCleanup(self.server.stop)
        self.addCleanup(self.browser.driver.get, "about:blank")

    def test_list_filter_sort_and_open(self):
        self.serve()
        make_run(self.store / "a/1", day=1, operations=900)
        make_run(self.store / "b/1", "invalid", day=2, operations=30000, fault="partition")
        make_run(self.store / "c/1", day=3, operations=5000, fault="partition")
        self.browser.open(self.server.url)
        self.expect("td.test", ["c", "b", "a"])
        self.browser.find("th.rate a").click()
        self.expect("td.test", ["b", "c", "a"])
        self.browser.find("option[value=partition]").click()
        self.expect("td.test", ["b", "c"])
        self.browser.find(".verdicts .valid").click()
        self.expect("td.test", ["c"])
        url = self.browser.driver.current_url
        self.assertEqual(dict(urllib.parse.parse_qsl(urllib.parse.urlsplit(url).query)),
                         {"sort": "-rate", "fault": "partition", "verdict": "valid"})
        self.browser.open(url)
        make_run(self.store / "d/1", day=4, operations=10, fault="partition")
        self.expect("td.test", ["c", "d"])  # The list updates without a reload.
        self.browser.find("input[name=q]").send_keys("store/d\n")
        self.expect("td.test", ["d"])
        self.browser.find("td.test").click()
        self.expect("h1", ["valid It is valid."])

    def test_follow_a_run_to_its_verdict_and_its_report(self):
        self.serve()
        self.browser.open(self.server.url)
        run = subprocess.Popen([ASSAY, "run", "--store", self.store, "--time", "10m", "--rate", "200", "--nemesis", "pause",
                                "--fault-interval", "1s", "--fault-duration", "2s", "--seed", "1"], stdout=subprocess.DEVNULL)
        self.addCleanup(run.wait)
        self.addCleanup(run.terminate)
        self.expect("td .state", ["running"])
        self.follow("td.time a")
        self.browser.find("#now")
        self.browser.run("window.stays = true")

        def now():
            return dict(zip(self.texts("#now dt"), self.texts("#now dd")))
        first = now()["ok"]
        self.browser.wait(lambda: now()["ok"] != first, "more operations")
        self.browser.wait(lambda: "pause" in now()["faults"], "a fault")
        self.browser.wait(lambda: ", term " in now()["primary"], "a primary")
        run.send_signal(signal.SIGINT)
        self.expect("h1 .state", ["interrupted"])
        self.assertTrue(self.browser.run("return window.stays"))
        self.follow("a[href='report.html']")
        self.browser.find("canvas")  # The report's script runs.
        self.assertEqual(self.browser.run("return window.origin"), "null")  # The sandbox gives the report an opaque origin.
        downloads = self.scratch / "downloads"
        self.browser.driver.execute_cdp_cmd("Browser.setDownloadBehavior", {"behavior": "allow", "downloadPath": str(downloads)})
        self.browser.find("a[href^='history.jsonl']").click()
        self.browser.wait(lambda: list(downloads.glob("history.jsonl*")), "the download of the history")

    def test_untrusted_text_is_escaped(self):
        self.serve()
        name = "\"'><script>window.ran=1;<img src=x onerror=window.ran=1>?#%"
        run = make_run(self.store / name / name, HOSTILE, fault=HOSTILE, system=HOSTILE, story={"sentence": HOSTILE},
                       counterexample_operations=[HOSTILE], explanation=HOSTILE, per_operation={HOSTILE: {"ok": 1}})
        write(run / "history.jsonl", [{"history": 1}, {"index": 0, "type": HOSTILE, "f": HOSTILE, "value": HOSTILE, HOSTILE: 1}])
        write(run / "schedule.json", {"faults": [{"fault": HOSTILE, "targets": [HOSTILE], "at_ms": HOSTILE}]})
        write(run / "system" / f"{name}.html", HOSTILE)
        write(self.store / "night/results.jsonl", [dict.fromkeys(("cell", "verdict", "sentence", "command"), HOSTILE)])
        write(self.store / "sim/1/plan.json", {})
        write(self.store / "sim/1/result.json", dict.fromkeys(("text", "kind", "command"), HOSTILE))

        def stays_text():
            self.browser.wait(lambda: HOSTILE in self.browser.run("return document.body.textContent"), "the text itself")
            self.assertEqual(self.browser.run("return [window.ran, document.querySelectorAll('body script, img').length]"),
                             [None, 0])
        for path in ("nights", "store/night/", "simulator", "store/sim/1/", "?q=" + urllib.parse.quote(HOSTILE)):
            self.browser.open(self.server.url + path)
            stays_text()
        self.browser.find("td.time a").click()
        self.browser.find("#files")
        stays_text()
        page = self.browser.driver.current_url
        self.assertIn(f"system/{name}.html", self.texts(".files a"))
        log = page + "system/" + urllib.parse.quote(name) + ".html"
        for url in (page + "history.jsonl?from=1", log + "?from=1", log):
            self.browser.open(url)
            stays_text()


browser.main()
