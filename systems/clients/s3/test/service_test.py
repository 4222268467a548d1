"""Tests what assay-s3 does before and after the load: the access check, the probe and the removal."""

import collections
import json
import os
import subprocess
import time
import unittest

from store import CREDENTIALS, Store, document, error, is_completion, only_bare_etags, refusing, without

SHAPES = " put put:multipart put:parts cas cas:swap cas:create cas:multipart list "


class ServiceTest(unittest.TestCase):
    def setUp(self):
        self.store = Store()
        self.addCleanup(self.store.server_close)
        self.addCleanup(self.store.shutdown)

    def act(self, action, code=0, **variables):
        done = subprocess.run([os.environ["ASSAY_BIN"] + "/assay-s3", action, self.store.url, "7"], text=True, timeout=200,
                              env={**CREDENTIALS, "ASSAY_SHAPES": SHAPES, **variables}, check=False,
                              stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.STDOUT)
        self.assertEqual(done.returncode, code, done.stdout)
        return done.stdout

    def probe(self, **variables):
        self.store.objects.clear()
        return [f"{one['result']} {one['leave_out']}" for one in json.loads(self.act("probe", **variables))["findings"]]

    def assert_works(self, **variables):
        self.assertRegex(self.act("guard", **variables), r"^ready \S+\n$")
        self.assertEqual(self.probe(**variables), [])
        self.assertIn("is empty", self.act("remove", **variables))
        self.assertEqual((self.store.objects, self.store.uploads, self.store.versions), ({}, {}, set()))

    def test_the_probe_names_each_defect(self):
        def restart_pages(request):
            request.query.pop("continuation-token", None)

        def drop_second_part(request):
            if request.query.get("partNumber") == "2":
                request.body = b""

        for self.store.intercept, findings in [
            (without("If-Match"), ["ignored cas:swap"]),
            (without("If-None-Match"), ["ignored cas:create"]),
            (without("If-Match", method="POST"), ["ignored cas:multipart"]),
            (only_bare_etags, ["works cas:swap"]),
            (refusing(lambda request: "If-Match" in request.headers, 412, "PreconditionFailed"), ["failed cas:swap"]),
            (refusing(lambda request: "If-None-Match" in request.headers, 501, "NotImplemented"), ["unsupported cas:create"]),
            (refusing(lambda request: "uploads" in request.query, 400, "InvalidRequest"), ["unsupported multipart"]),
            (refusing(is_completion, 400, "InvalidPart"), ["failed multipart"]),
            (refusing(lambda request: len(request.body) > 1 << 20, 413, "EntityTooLarge"), ["unsupported put:parts"]),
            (drop_second_part, ["violated put:parts"]),
            (restart_pages, ["violated list"]),
            (refusing(lambda request: "continuation-token" in request.query, 400, "InvalidArgument"), ["failed list"]),
        ]:
            self.assertEqual(self.probe(), findings)
            self.assertEqual(self.store.uploads, {})
            self.assertEqual(self.probe(ASSAY_SHAPES=" put get "), [])

    def test_a_listing_in_another_order_is_a_warning(self):
        for self.store.defect in "descends", "reverses pages":
            self.assertEqual(self.probe(), ["works list"])

    def test_a_transient_error_is_no_refusal(self):
        for code in "RequestTimeout", "Throttling":
            errors = [error(400, code)] * 2
            self.store.intercept = lambda request, errors=errors: "uploads" in request.query and errors and errors.pop()
            self.assertEqual(self.probe(), [])
        self.store.intercept = refusing(lambda request: "uploads" in request.query, 400, "RequestTimeout")
        self.assertEqual(self.probe(), ["failed multipart"])

    def test_a_lost_response_is_no_defect(self):
        self.probe(S3_BODIES="small")
        for lost in range(1, len(self.store.requests) + 1):
            self.store.requests.clear()
            self.store.override = lambda _, response, lost=lost: None if len(self.store.requests) == lost else response
            self.assertEqual(self.probe(S3_BODIES="small"), [])

    def test_a_root_element_may_lack_its_suffix(self):
        self.store.override = lambda request, response: (
            (response[0], response[1].replace("Result", ""), {}) if request.command == "POST" else response)
        self.assert_works()

    def test_no_part_is_sent_if_uploads_cannot_be_aborted(self):
        self.store.intercept = refusing(lambda request: request.command == "DELETE" and "uploadId" in request.query)
        self.assertEqual(self.probe(), ["unsupported multipart"])
        self.assertIn("cannot delete uploads", self.act("remove", 64))
        self.assertEqual(list(self.store.uploads.values()), [[None]])

    def test_a_default_retention_is_refused_before_any_write(self):
        rule = "<Rule><DefaultRetention><Mode>GOVERNANCE</Mode></DefaultRetention></Rule>"
        self.store.intercept = lambda request: "object-lock" in request.query and document("ObjectLockConfiguration", rule)
        self.assertIn("default retention", self.act("guard", 64))
        self.assertIn("default retention", json.loads(self.act("probe"))["error"])
        self.assertEqual({method for method, _, _ in self.store.requests}, {"GET", "HEAD"})
        rule = "<ObjectLockEnabled>Enabled</ObjectLockEnabled>"
        self.assert_works()

    def test_a_hidden_retention_costs_one_version(self):
        self.store.intercept = refusing(lambda request: {"object-lock", "versionId"} & set(request.query))
        self.assertRegex(self.act("guard", 64), "(?s)may remain.*cannot delete a version")
        self.assertEqual(sum(kind == "Version" for _, _, kind in self.store.versions), 1)

    def test_a_refused_listing_is_not_an_empty_one(self):
        for listing in "versions", "uploads":
            self.store.intercept = refusing(lambda request, name=listing: request.command == "GET" and name in request.query)
            self.assertIn(f"may remain below assay-7/: cannot list {listing}", self.act("guard"))
            self.assertNotIn("empty", self.act("remove", 64))
            self.assertEqual(self.store.uploads, {})

    def test_a_listing_that_omits_objects_is_not_trusted(self):
        self.store.intercept = lambda request: "list-type" in request.query and document("ListBucketResult", "")
        self.assertIn("lists no objects but still returns one", self.act("guard"))

    def test_a_bucket_without_versions_need_not_list_them(self):
        self.store.intercept = refusing(lambda request: {"versions", "versioning"} & set(request.query))
        self.store.override = lambda _, response: (*response[:2], {})
        self.assertNotIn("warning", self.act("guard"))

    def test_uploads_are_found_if_only_a_later_page_of_the_whole_bucket_has_them(self):
        def list_uploads(request):
            if request.command != "GET" or "uploads" not in request.query or "key-marker" in request.query:
                return None
            return document("ListMultipartUploadsResult", "" if "prefix" in request.query else more)
        self.store.intercept = list_uploads
        self.store.uploads.update({("assay-7/k", "u"): [], ("assay-70/k", "u"): []})
        more = ""
        self.assertIn("does not list unfinished uploads", self.act("remove", 3))
        more = "<IsTruncated>true</IsTruncated><NextKeyMarker>a</NextKeyMarker>"
        self.act("remove")
        self.assertEqual(list(self.store.uploads), [("assay-70/k", "u")])

    def test_a_throttled_request_waits_as_long_as_the_server_asks(self):
        times = []

        def throttle(_):
            times.append(time.monotonic())
            return {1: (429, "", {"Retry-After": 1}), 2: error(503, "SlowDown")}.get(len(times))
        self.store.intercept = throttle
        self.assert_works()
        self.assertGreaterEqual(times[1] - times[0], 1)

    def test_the_region_comes_from_a_header_or_from_the_error(self):
        self.store.region = "garage"
        for named in (400, "", {"X-Amz-Bucket-Region": "garage"}), (400, "<Error><Region>garage</Region></Error>", {}):
            self.store.override = lambda _, response, named=named: named if response[0] == 400 else response
            self.assert_works()
        self.store.override = lambda *_: (301, "", {"X-Amz-Bucket-Region": "eu-west-1"})
        self.assertIn("region eu-west-1", self.act("guard", 64))

    def test_extra_headers_are_signed_and_sent_where_s3_accepts_them(self):
        seen = collections.defaultdict(set)
        names = "x-amz-server-side-encryption", "x-amz-server-side-encryption-customer-key", "x-tenant"

        def note(request):
            kind = " ".join([request.command, *request.query][:2]) if request.key else "bucket"
            seen[kind].add(tuple(request.headers[name] for name in names if name in request.headers))
            return "x-tenant" not in request.headers["Authorization"] and error(403, "AccessDenied")
        self.store.intercept = note
        self.assert_works(S3_HEADERS=f"{names[0]}: AES256\r\n\n{names[1]}:k\n X-Tenant:  a  b \n")
        self.assertEqual(seen["PUT"] | seen["POST uploads"], {("AES256", "k", "a b")})
        self.assertEqual(seen["GET"] | seen["PUT partNumber"], {("k", "a b")})
        self.assertEqual(seen["bucket"] | seen["DELETE"], {("a b",)})
        for line in "secret", "b:", "Host: secret", "A: secret", "b: secret\x1b", "x-amz-object-lock-mode: secret":
            self.assertRegex(self.act("guard", 64, S3_HEADERS="a: 1\n" + line), "^line 2 of S3_HEADERS(?!.*secret)")


unittest.main()
