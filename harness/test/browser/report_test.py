"""Tests the HTML report with mouse and keyboard input, and compares what it shows with the history."""
import json
import os
import random
import re
import subprocess
import urllib.parse

import browser
from selenium.webdriver import ActionChains, Keys
from selenium.webdriver.common.actions.wheel_input import ScrollOrigin

LANE = 20  # Height of one process row, in pixels.
HOSTILE = "</script><script>window.ran=1</script><img src=x onerror=window.ran=1><!--"


def registers(count, clients, seed):
    """Returns (lines, operations) of a random register history in which each operation takes effect at its completion."""
    rng, lines, operations, waiting, value, now = random.Random(seed), [], [], {}, None, 0
    while len(operations) < count or waiting:
        process = rng.randrange(clients)
        line = {"index": len(lines), "time": now, "process": process}
        if process in waiting:
            one = waiting.pop(process)
            value = one["index"] if one["f"] == "write" else value
            one.update(end=now, value=value)
            lines.append({**line, "type": "ok", "f": one["f"], "value": value})
        elif len(operations) < count:
            f = rng.choice(["read", "write"])
            waiting[process] = {"index": line["index"], "process": process, "f": f, "begin": now}
            operations.append(waiting[process])
            lines.append({**line, "type": "invoke", "f": f, "value": line["index"] if f == "write" else None})
        else:
            continue
        now += rng.randrange(50_000, 200_000)
    return lines, operations


def words(one):
    value = json.dumps(one["value"])
    return f"write {value} → ok {value}" if one["f"] == "write" else f"read → ok {value}"


def split_brain():
    """Returns (lines, events): n1 is isolated at 2 s, n2 takes over and creates /x, and at 4 s n1 reports /x as missing."""
    lines = []
    for step in range(800):
        at, (node, term) = 10**9 + step * 10**7, (1, 3) if step < 200 or step == 400 else (2, 4)
        f, path = {300: ("mkdir", "/x"), 400: ("exists", "/x")}.get(step, ("mkdir", f"/d{step}"))
        line = {"process": step % 5, "f": f, "op": step + 1}
        lines.append({**line, "index": 2 * step, "time": at, "type": "invoke", "value": {"path": path}})
        lines.append({**line, "index": 2 * step + 1, "time": at + 10**6, "type": "ok", "node": node, "term": term,
                      "value": {"exists": False} if f == "exists" else {}})
    fault = {"event": "fault", "number": 1, "fault": "partition-primary", "family": "partition", "targets": ["n1"],
             "grudge": {"n1": ["n2", "n3"]}}
    return [{"history": 1, "model": "fs"}] + lines, [
        {"event": "cluster", "nodes": ["n1", "n2", "n3"]},
        {"event": "role", "node": "n1", "role": "primary", "term": 3, "time_ns": 10**9},
        {**fault, "phase": "installed", "time_ns": 2995 * 10**6},
        {"event": "role", "node": "n2", "role": "primary", "term": 4, "time_ns": 3 * 10**9},
        {**fault, "phase": "healed", "time_ns": 6 * 10**9},
        {"event": "role", "node": "n1", "role": "standby", "term": 4, "time_ns": 6 * 10**9}]


class Report(browser.Test):
    def write(self, name, lines):
        path = self.scratch / name
        path.parent.mkdir(exist_ok=True)
        path.write_text("".join(json.dumps(line) + "\n" for line in lines))
        return path

    def report(self, history):
        page = self.scratch / "page.html"
        subprocess.run([browser.program("assay"), "report", history, "--output", page], check=True, stdout=subprocess.DEVNULL)
        return page

    def open(self, page, fragment=""):
        self.browser.look(1280, 1400)
        self.browser.open(page, fragment)
        return self.window()

    def window(self):
        """Waits until drawing has finished, and returns the visible time window from the URL fragment."""
        self.browser.find("#explorer[aria-busy=false]")
        fragment = urllib.parse.parse_qs(self.browser.run("return location.hash.slice(1)"))
        return float(fragment["from"][0]), float(fragment["to"][0])

    def after(self, actions):
        """Performs the actions and returns the new time window."""
        before = self.window()
        actions.perform()
        self.browser.wait(lambda: self.window() != before, "another window")
        return self.window()

    def actions(self):
        return ActionChains(self.browser.driver, duration=0)

    def x(self, time, window):
        left, right = self.browser.run("return [view.left, view.right]")
        return left + (right - left) * (time - window[0]) / (window[1] - window[0])

    def point(self, chart, time, y, actions=None):
        surface = self.browser.find(chart)
        return (actions or self.actions()).move_to_element_with_offset(
            surface, round(self.x(time, self.window()) - surface.size["width"] / 2), round(y - surface.size["height"] / 2))

    def table(self):
        """Returns the rows of all pages of the operation table."""
        if not self.browser.all("#listing[open]"):
            self.browser.run("document.getElementById('listing').open = true")
        rows = []
        while True:
            self.browser.wait(lambda: self.browser.text("#rows").startswith(f"{len(rows) + 1} to"), "a page of the table")
            self.window()
            rows += self.browser.run("return [...document.querySelectorAll('#listing tbody tr')]"
                                     ".map((row) => [...row.cells].map((cell) => cell.textContent))")
            if not self.browser.find("#next").is_enabled():
                return rows
            self.browser.run("document.getElementById('next').click()")

    def are_blue(self, points):
        return self.browser.run("""
            const canvas = document.getElementById("processes");
            const {data: pixels} = canvas.getContext("2d").getImageData(0, 0, canvas.width, canvas.height);
            return arguments[0].map(([x, y]) => 4 * (y * canvas.width + x)).map((at) => pixels[at + 2] > pixels[at] + 40);
        """, points)

    def painted(self):
        """Redraws the charts and returns the texts that were drawn."""
        return self.browser.run("""
            const texts = [], {fillText} = CanvasRenderingContext2D.prototype;
            CanvasRenderingContext2D.prototype.fillText = (text) => texts.push(text);
            view.draw();
            CanvasRenderingContext2D.prototype.fillText = fillText;
            return texts;
        """)

    def assert_window(self, window, expected):
        for got, wanted in zip(window, expected):
            self.assertAlmostEqual(got, wanted, delta=(expected[1] - expected[0]) / 50)
        for chart in ("latency", "throughput"):
            for got, wanted in zip(self.browser.run(f"return {chart}.graph.xAxisRange()"), window):
                self.assertAlmostEqual(got / 1e9, wanted, places=8, msg=f"{chart} shows a different time window")

    def test_zoom_and_pan(self):
        page = self.report(self.write("h.jsonl", registers(8000, 8, 1)[0]))
        whole = self.open(page)
        dragged = self.point("#latency", 1.0, 50, self.point("#latency", 0.6, 50).click_and_hold()).release()
        self.assert_window(self.after(dragged), (0.6, 1.0))
        self.assert_window(self.after(self.actions().send_keys("+")), (0.7, 0.9))
        self.assert_window(self.after(self.actions().send_keys(Keys.ARROW_RIGHT)), (0.75, 0.95))
        pulled = self.point("#axis", 0.9, 10, self.point("#axis", 0.8, 10).click_and_hold()).release()
        self.assert_window(self.after(pulled), (0.65, 0.85))
        over = ScrollOrigin.from_element(self.browser.find("#processes"))
        near = self.after(self.actions().key_down(Keys.CONTROL).scroll_from_origin(over, 0, -100).key_up(Keys.CONTROL))
        self.assertTrue(0.66 < near[0] < near[1] < 0.84, near)
        self.assertEqual(self.open(page, self.browser.run("return location.hash")), near)
        self.assertEqual(self.after(self.actions().click(self.browser.find("#whole"))), whole)
        self.assertEqual(self.open(page, "#from=x&to=1e999&operation=-5"), whole)

    def test_shows_every_operation_in_the_window(self):
        lines, operations = registers(9000, 8, 2)
        page = self.report(self.write("h.jsonl", lines))
        window = self.open(page, "#from=1&to=1.06")  # The window crosses a block boundary.
        inside = [one for one in operations if one["end"] >= 1e9 and one["begin"] <= 1.06e9]
        self.assertEqual([(row[0], row[1], row[5]) for row in self.table()],
                         [(str(one["index"]), str(one["process"]), words(one)) for one in inside])
        left, right = self.x(window[0], window), self.x(window[1], window)
        whole = [one for one in inside if one["begin"] > 1e9 and one["end"] < 1.06e9]
        # Sample the upper edge of each bar, where no grid line shows through.
        middles = [[int(left + (right - left) * ((one["begin"] + one["end"]) / 2 - 1e9) / 6e7), one["process"] * LANE + 2]
                   for one in whole]
        self.assertTrue(all(self.are_blue(middles)), "an operation is not drawn")
        self.assertIn(False, self.are_blue([[x, 2] for x in range(int(left), int(right))]), "a process row has no gap")
        one = max(whole, key=lambda one: one["end"] - one["begin"])
        self.point("#processes", (one["begin"] + one["end"]) / 2e9, one["process"] * LANE + 10).click().perform()
        self.browser.wait(lambda: f"index {one['index']}\n" in self.browser.text("#chosen"), "the operation's details")
        self.assertIn(words(one), self.browser.text("#chosen"))
        self.browser.find("#filter").send_keys("write p3")
        self.browser.wait(lambda: "p3" in self.browser.run("return location.hash"), "the filter")
        self.assertEqual([row[0] for row in self.table()],
                         [str(one["index"]) for one in inside if one["f"] == "write" and one["process"] == 3])

    def test_long_history_keeps_all_operations_and_details_near_the_violation(self):
        lines, operations = registers(140_000, 8, 3)
        bad_read = next(line for line in lines[-2000:] if line["type"] == "ok" and line["f"] == "read")
        bad_read["value"] = -1
        page = self.report(self.write("h.jsonl", lines))
        window = self.open(page)
        self.assertTrue(window[0] < bad_read["time"] / 1e9 < window[1])
        self.assertIn("[1] read → ok -1", [row[5] for row in self.table()])
        self.assertNotIn("–", [row[0] for row in self.table()])
        self.assertIn("nearest to the violation", self.browser.text("#kept"))
        self.open(page, "#from=0.1&to=0.12")
        self.assertEqual([(row[1], row[5]) for row in self.table()],
                         [(str(one["process"]), one["f"] + " … → ok") for one in operations
                          if one["end"] >= 1e8 and one["begin"] <= 1.2e8])
        self.after(self.actions().send_keys("0"))
        self.assertIn("140 000 operations", self.browser.text("#window"))
        self.assertEqual(self.are_blue([[600, 10], [600, 1]]), [True, False])

    def test_navigates_to_the_violation(self):
        lines, events = split_brain()
        self.write("run/events.jsonl", events)
        first = self.open(self.report(self.write("run/history.jsonl", lines)))
        self.assertTrue(1 < first[0] < 1.995 and 4.001 < first[1] < 5, f"{first} does not span the fault and the stale read")
        self.assertRegex(self.browser.text(".summary"), r"n1, cut off since 1.995 s \(partition-primary\).* at 4.001 s")
        self.assertIn("[2] at n1", self.browser.text("#impossible"))
        self.assertEqual(self.browser.run("return [...document.querySelectorAll('.when i.operation')]"
                                          ".map((bar) => getComputedStyle(bar).borderColor)"),
                         ["rgb(59, 118, 196)", "rgb(194, 47, 47)"])
        self.assertRegex(self.browser.text("#order"), r"of 400 operations.*before 4.001000 s.*\[2\] exists /x.*n1, term 3.*\[1\]")
        for time, y, label in [(3.5, 12, "partition-primary n1"), (1.8, 36, "n1 primary, term 3"),
                               (3.5, 36, "n1 still primary of term 3"), (3.5, 58, "cut off"), (3.5, 83, "n2 primary, term 4")]:
            self.point("#scene", time, y).perform()
            self.browser.wait(lambda: label in self.browser.text("#hover"), label)
        self.after(self.actions().send_keys("0"))
        self.assertEqual(self.after(self.point("#overview", 4.001, 10).click()), first)
        self.after(self.actions().click(self.browser.all("#places button")[2]))
        self.assertRegex(self.browser.text("#chosen"), r"(?s)served by n1, term 3.*during partition-primary")
        self.assertEqual(self.after(self.actions().click(self.browser.find("#violation"))), first)

    def test_reports_a_violation_earlier_than_the_counterexample(self):
        lines, _ = split_brain()
        self.write("old/counterexample.jsonl", [lines[0], *lines[601:603], *lines[801:803]])
        self.write("old/result.json", [{"verdict": "invalid", "history_verdict": "invalid",
                                        "calm": {"from_ns": 6 * 10**9, "to_ns": 7 * 10**9}}])
        self.write("old/test.json", [{"name": "old"}])
        self.write("old/events.jsonl", [{"event": "fault", "phase": "installed", "fault": "pause-one", "targets": ["n3"],
                                         "time_ns": 1500 * 10**6}])
        lines[201].update(f="exists", value={"path": "/d7"})
        lines[202].update(f="exists", value={"exists": False})
        run = self.write("old/history.jsonl", lines).parent
        subprocess.run([browser.program("assay"), "report", run], check=True, stdout=subprocess.DEVNULL)
        self.open(run / "report.html")
        self.assertRegex(self.browser.text("#order"), r"not the first.*of 100 operations.*exists /d7.*mkdir /d7 \(index 14\)")
        self.assertIn("Active faults: pause-one n3, from 0.500 s on", self.browser.text("#order"))
        self.assertTrue(any("outside this window: 6.000 s to 7.000 s" in text for text in self.painted()))
        window = self.after(self.actions().click(self.browser.find("#order button")))
        self.assertTrue(0.9 < window[0] < 1.001 < window[1] < 1.1, window)

    def test_rows_are_labelled_with_the_visible_processes(self):
        lines = []
        for second, process in enumerate([1, 11, "al", "bo"]):  # Each process reuses the row of the previous one.
            lines += [{"process": process, "type": kind, "f": "write", "value": second, "time": second * 10**9 + after}
                      for kind, after in [("invoke", 0), ("info", 512_345_678)]]
        page = self.report(self.write("h.jsonl", lines))
        for fragment, name, caption in [("#from=0&to=1.2", "p1, p11", "0.00 s to 1.20 s · 1.2 s"),
                                        ("#from=2.1&to=2.4", "al", "2.100 s to 2.400 s · 300 ms"),
                                        ("#from=0.6&to=0.9", None, "0.600 s to 0.900 s · 300 ms"),
                                        ("", "p1 … bo", "0.00 s to 3.51 s · 3.51 s")]:
            self.open(page, fragment)
            names = [text for text in self.painted() if re.fullmatch(r"(p-?\d+|al|bo)\b[^:]*", text)]
            self.assertEqual(names, [name] if name else [])
            self.assertIn(caption, self.browser.text("#window"))
        self.assertIn("p11: write 1", " ".join(self.painted()))
        self.assertEqual([row[1] for row in self.table()], ["1", "11", "al", "bo"])
        self.open(page, "#filter=bo")
        self.assertEqual([row[1] for row in self.table()], ["bo"])

    def test_long_process_numbers_get_short_names(self):
        lines = [{"process": process, "type": kind, "f": "write", "value": 1, "time": time + process % 7}
                 for kind, time in [("invoke", 10**9), ("ok", 2 * 10**9)] for process in (1, 2097153)]
        page = self.report(self.write("h.jsonl", lines))
        self.open(page)
        self.assertEqual(sorted(text for text in self.painted() if re.fullmatch(r"p\d+.*", text)), ["p1", "p2"])
        self.open(page, "#filter=p2")
        self.assertEqual([row[1] for row in self.table()], ["2"])

    def test_markup_in_names_is_not_executed(self):
        lines = [{"process": "nemesis", "type": "info", "f": HOSTILE, "value": HOSTILE, "time": 500}]
        for time, (f, value) in enumerate([("write", HOSTILE), ("write", "\t\n\u202e"), ("read", HOSTILE)], 1):
            lines += [{"process": 0, "type": "invoke", "f": f, "value": value if f == "write" else None, "time": time * 10**6},
                      {"process": 0, "type": "ok", "f": f, "value": value, "time": time * 10**6 + 500_000}]
        self.open(self.report(self.write(os.fsdecode(b"<img src=x onerror=window.ran=1>\xff.jsonl"), lines)))
        self.assertIn(HOSTILE, self.table()[0][5])
        self.point("#scene", 0.001, 12).perform()
        self.browser.wait(lambda: HOSTILE in self.browser.text("#hover"), "the fault's name")
        self.assertEqual(self.browser.run("return [window.ran, document.images.length, document.scripts.length]"), [None, 0, 3])
        self.assertEqual(self.browser.errors(), [])
        # Even if markup is injected, the Content-Security-Policy must prevent its execution.
        self.browser.run("document.body.insertAdjacentHTML('beforeend', '<p id=in onclick=window.ran=1>in</p>')")
        self.browser.run("document.getElementById('in').click()")
        self.browser.wait(lambda: any("Content Security Policy" in error for error in self.browser.errors()), "a CSP error")
        self.assertIsNone(self.browser.run("return window.ran"))

    def test_foreign_histories(self):
        examples = os.path.join(os.environ["ASSAY_SOURCE"], "histories/examples")
        for name, invalid in [("cas-register-invented.edn", True), ("cas-register.log", False), ("drained-lost.edn", True),
                              ("operations-stale.json", True), ("key-value.txt", False)]:
            with self.subTest(name):
                self.open(self.report(os.path.join(examples, name)))
                self.assertEqual(len(self.browser.all("#violation")), invalid)
                self.browser.find("#whole").click()
                self.assertEqual(len(self.table()), self.browser.run("return data.total"))

    def test_filter_ignores_case_and_knows_outcomes(self):
        lines, _ = split_brain()
        lines[-1].update(type="info", value=None)
        self.open(self.report(self.write("h.jsonl", lines)), "#from=0&to=9")
        for words, wanted in (("info", "1 of 1"), ("EXISTS N1", "1 of 1"), ("ok Mkdir", "798 of 798"), ("zz", "No operation")):
            self.browser.run("view.setFilter(arguments[0])", words)
            self.browser.wait(lambda: self.browser.text("#matches").startswith(wanted), f"{wanted} for {words}")

    def test_opens_on_the_split_brain(self):
        lines, events = split_brain()
        self.write("run/events.jsonl", events)
        self.open(self.report(self.write("run/history.jsonl", lines)))
        self.assertIn("split brain: n1 and n2", self.painted())

    def test_small_examples_are_readable(self):
        examples = os.path.join(os.environ["ASSAY_SOURCE"], "histories/examples")
        self.open(self.report(os.path.join(examples, "write-skew.edn")))
        self.assertIn('read "x" = […]', self.browser.text("#cycle"))
        self.assertNotIn("= []", self.browser.text("body"))
        self.open(self.report(os.path.join(examples, "fs-lost-file.jsonl")))
        self.assertIn("100 ns", self.painted())

    def test_a_history_without_times_counts_events(self):
        self.open(self.report(self.write("h.jsonl", [{"type": "invoke", "process": 0, "f": "read"},
                                                     {"type": "ok", "process": 0, "f": "read", "value": 9}])))
        self.assertIn("event 0 to event 1 · 2 events", self.browser.text("#window"))
        self.assertFalse(self.browser.find("#plots").is_displayed())
        self.assertIn("[1] read → ok 9 fits no order", self.browser.text("#order"))


browser.main()
