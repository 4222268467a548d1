"""Tests `assay run --s3` against the store of store.py."""

import json
import os
import shlex
import signal
import subprocess
import tempfile
import unittest
from pathlib import Path

from store import CREDENTIALS, Store, error, is_completion, only_bare_etags, refusing, without

BIN = os.environ["ASSAY_BIN"]
ENVIRONMENT = {**{name: value for name, value in os.environ.items() if not name.startswith(("AWS_", "S3_"))}, **CREDENTIALS}
FOREIGN = {key: (b"mine", {"ETag": '"mine"'}) for key in ("assay-1/probe", "a=b/mine", "probe")}
SHORT = "--time=3s", "--final=0s", "--floor=10", "--rate=300"


class RunTest(unittest.TestCase):
    def setUp(self):
        self.store = Store()
        self.store.objects.update(FOREIGN)
        self.addCleanup(self.store.server_close)
        self.addCleanup(self.store.shutdown)
        scratch = tempfile.TemporaryDirectory()
        self.addCleanup(scratch.cleanup)
        self.runs = Path(scratch.name)

    def start(self, *flags, url=None, **variables):
        command = ["env", "--default-signal", BIN + "/assay", "run", "--s3", url or self.store.url, "--store", self.runs]
        return subprocess.Popen([*command, "--json", "--no-compress", "--seed=1", *flags], env={**ENVIRONMENT, **variables},
                                stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.PIPE, text=True,
                                start_new_session=True)

    def finish(self, run, code):
        """Reads to the end of standard error, which the guard holds too."""
        result, messages = run.communicate(timeout=200)
        self.assertEqual(run.returncode, code, messages)
        written = [result.encode(), messages.encode(), *(path.read_bytes() for path in self.runs.rglob("*") if path.is_file())]
        for secret in CREDENTIALS.values():
            self.assertFalse(any(secret.encode() in text for text in written), secret)
        return messages

    def result(self):
        return json.loads((self.runs / "latest/result.json").read_text())

    def features(self):
        return {row["name"]: row["result"] for row in self.result()["features"]}

    def assert_clean(self):
        self.assertEqual((self.store.objects, self.store.uploads, self.store.versions), (FOREIGN, {}, set()))

    def test_a_correct_store_is_valid_despite_lost_responses(self):
        def unreliable(request, response):
            turn = len(self.store.requests)
            return {0: None, 1: error(500, "InternalError")}.get((turn - 1) % 40, response)
        self.store.override = unreliable
        self.finish(self.start(*SHORT, url=self.store.url + "/a=b"), 0)
        self.assert_clean()
        self.assertEqual(len({key.rpartition("/")[0] for _, key, _ in self.store.requests if key}), 1)
        self.assertRegex(self.store.requests[0][2]["prefix"], r"^a=b/assay-\d+/$")
        subprocess.run([BIN + "/assay-verify", "history.jsonl", "certificate"], cwd=self.runs / "latest", check=True)

    def test_races_are_found_at_the_default_rate(self):
        for self.store.defect in "racy If-Match", "racy If-None-Match":
            self.assertIn("cas [", self.finish(self.start("--stop-at-first", "--time=100s", "--final=0s"), 1))
            self.assertEqual(json.loads((self.runs / "latest/test.json").read_text())["rate"], 50)
            self.assert_clean()

    def test_commands_inject_an_outage(self):
        flag = self.runs / "outage"
        self.store.override = lambda request, response: error(500, "InternalError") if flag.exists() else response
        self.finish(self.start(*SHORT, '--inject=touch "$FLAG"', '--heal=rm "$FLAG"', "--fault-interval=500ms",
                               "--fault-duration=300ms", FLAG=str(flag)), 0)
        self.assertIn("InternalError", (self.runs / "latest/history.jsonl").read_text())
        self.assert_clean()

    def test_a_corrupt_body_is_a_violation(self):
        self.store.override = lambda request, response: (200, b"", {}) if isinstance(response[1], bytes) else response
        self.assertIn("corrupt body", self.finish(self.start(*SHORT), 1))

    def test_a_store_that_refuses_a_condition_does_not_pass(self):
        for header in "If-Match", "If-None-Match":
            self.store.intercept = refusing(lambda request, header=header: header in request.headers, 501, "NotImplemented")
            self.finish(self.start(*SHORT), 2)
            self.assertEqual(self.features()[header], "unsupported")

    def test_an_ignored_condition_fails_the_run_unless_it_is_left_out(self):
        self.store.intercept = without("If-Match")
        self.assertIn("ignores If-Match. To accept that, use --leave-out cas:swap.", self.finish(self.start(*SHORT), 1))
        self.assertEqual((self.result()["violation"], self.result()["history_verdict"]), ("probe", "valid"))
        self.assertEqual((self.features()["If-Match"], self.features()["put and get"]), ("ignored", "holds"))
        self.finish(self.start(*SHORT, "--leave-out=cas:swap"), 0)
        self.assertEqual(self.features()["If-Match"], "not exercised")

    def test_a_pass_says_that_listings_have_another_order(self):
        self.store.defect = "descends"
        self.assertRegex(self.finish(self.start(*SHORT), 0), "Note.*lexicographical order")

    def test_uploads_that_never_complete_do_not_pass(self):
        self.store.intercept = refusing(is_completion, 400, "InvalidPart")
        self.finish(self.start(*SHORT), 2)
        self.assertEqual(self.features()["multipart"], "not exercised")
        self.assert_clean()

    def test_the_clients_use_the_region_and_the_etags_that_the_probe_found(self):
        self.store.region, self.store.intercept = "eu-west-1", only_bare_etags
        self.store.override = lambda _, response: (*response[:2], {**response[2], "X-Amz-Bucket-Region": "eu-west-1"})
        self.finish(self.start(*SHORT), 0)
        self.assert_clean()

    def test_credentials_that_expire_during_the_load_give_no_verdict(self):
        for refusal, flags in ((400, "ExpiredToken"), ["--time=1h"]), ((403, "InvalidAccessKeyId"), [*SHORT, "--live-within=1s"]):
            self.store.requests.clear()
            self.store.intercept = refusing(lambda _: sum("/k" in key for _, key, _ in self.store.requests) > 16, *refusal)
            self.assertIn("may remain", self.finish(self.start(*flags), 3))
            self.assertIn("credentials", self.result()["error"])
            self.assertNotIn("holds", self.features().values())

    def test_the_prefix_is_removed_after_a_signal(self):
        self.store.defect = "ignores prefix"
        for number, code in (signal.SIGINT, 2), (signal.SIGTERM, 2), (signal.SIGHUP, 2), (signal.SIGKILL, -9):
            run = self.start("--time=100s")
            self.store.wait_until(lambda: len(self.store.versions) > 30)
            os.killpg(run.pid, number)
            self.finish(run, code)
            self.assert_clean()

    def test_a_failed_removal_prints_the_command_that_completes_it(self):
        self.store.override = lambda request, response: error(403, "AccessDenied") if "versions" in request.query else response
        command = shlex.split(self.finish(self.start(*SHORT), 0).partition("to remove it later:")[2])
        self.assertTrue(self.store.versions)
        self.store.override = lambda request, response: response
        subprocess.run([f"{BIN}/{command[0]}", *command[1:]], env=ENVIRONMENT, check=True)
        self.assert_clean()

    def test_mistakes_are_reported_before_anything_is_written(self):
        url = self.store.url
        for words, flags, settings in [
            ("NoSuchBucket (HTTP 404); create the bucket", [], {"url": url + "s"}),
            ("names no bucket", [], {"url": url.removesuffix("bucket")}),
            ('must not contain "/.."', [], {"url": url + "/../bucket"}),
            ("cannot read missing", [], {"url": url.replace("http", "https"), "AWS_CA_BUNDLE": "missing"}),
            ("must begin with http", [], {"url": "s3://bucket"}),
            ("malformed host or port", [], {"url": "http://127.0.0.1:99999/bucket"}),
            ("must not contain credentials", [], {"url": url.replace("//", "//TESTKEYID:x@")}),
            ("in AWS_ACCESS_KEY_ID", [], {"AWS_ACCESS_KEY_ID": "other"}),
            ("in AWS_SECRET_ACCESS_KEY", [], {"AWS_SECRET_ACCESS_KEY": "other"}),
            ("set both", [], {"AWS_SECRET_ACCESS_KEY": ""}),
            ("set the credentials", [], {"AWS_ACCESS_KEY_ID": "", "AWS_SECRET_ACCESS_KEY": ""}),
            ("line ending", [], {"AWS_ACCESS_KEY_ID": "TESTKEYID\r"}),
            ("set AWS_REGION", [], {"AWS_DEFAULT_REGION": "eu-west-1"}),
            ("mixed or small", [], {"S3_BODIES": "big"}),
            ("omit --system", ["--system=minio"], {}),
            ("combined with faults", ["--nemesis=kill"], {}),
        ]:
            self.assertIn(words, self.finish(self.start(*flags, **settings), 64))
        self.store.override = lambda *_: (200, "<html></html>", {})
        self.assertIn("in an S3 API", self.finish(self.start(), 64))
        self.store.override = lambda *_: None
        self.assertIn("that the server runs", self.finish(self.start(), 3))
        self.assertEqual({method for method, _, _ in self.store.requests}, {"GET"})
        self.store.override = lambda request, response: error(403, "AccessDenied") if request.command == "PUT" else response
        self.assertIn("cannot put an object", self.finish(self.start(), 64))
        self.store.override = lambda request, response: None if len(response[1]) > 100000 else response
        self.assertIn("S3_BODIES=small", self.finish(self.start(), 3))
        self.assertEqual(list(self.runs.iterdir()), [])
        self.assert_clean()


unittest.main()
