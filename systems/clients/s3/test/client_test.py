"""Tests what the S3 client concludes from each kind of response."""

import json
import os
import subprocess
import unittest

from store import CREDENTIALS, Store, document, error, is_completion, refusing

OK, MISMATCH = {"type": "ok"}, {"type": "fail", "error": "mismatch"}


class ClientTest(unittest.TestCase):
    def setUp(self):
        self.store = Store()
        self.addCleanup(self.store.server_close)
        self.addCleanup(self.store.shutdown)
        self.call = self.start_client()

    def start_client(self, bodies="small", timeout="60"):
        command = [os.environ["ASSAY_BIN"] + "/assay-s3", "client", self.store.url, "7"]
        client = subprocess.Popen(command, text=True, stdin=subprocess.PIPE,
                                  stdout=subprocess.PIPE, env={**CREDENTIALS, "S3_BODIES": bodies, "TIMEOUT": timeout})
        self.addCleanup(lambda: self.assertEqual((client.communicate()[0], client.returncode), ("", 0)))

        def call(function, value=None, key="k-1"):
            print(json.dumps({"f": function, "key": key, "value": value}), file=client.stdin, flush=True)
            return json.loads(client.stdout.readline())
        return call

    def respond(self, response):
        self.store.override = lambda *_: response

    def test_every_kind_of_body_is_read_back_and_replaced_by_another_process(self):
        clients, sizes = [self.start_client("mixed"), self.start_client("mixed")], set()
        for value in range(1, 500):
            call = clients[value % 2]
            self.assertEqual(call("cas", [value - 1 or None, value]), OK)
            self.assertEqual(call("cas", [value + 1 if value % 3 else None, value]), MISMATCH)
            self.assertEqual(call(("get", "head", "list")[value % 3])["value"], value)
            sizes.add(len(self.store.objects["assay-7/k-1"][0]) >> 10)
        self.assertEqual(sizes, {0, 300, 5 << 10})
        self.store.wait_until(lambda: not self.store.uploads)

    def test_an_upload_is_aborted_after_a_timeout_and_after_an_unknown_completion(self):
        def stall_parts(request):
            if "partNumber" in request.query:
                self.store.lock.wait(60)
        call = self.start_client("mixed", timeout="3")
        for self.store.intercept, outcome in (stall_parts, "fail"), (refusing(is_completion, 500, "InternalError"), "info"):
            self.assertEqual(next(reply for value in range(100) if (reply := call("put", value)) != OK)["type"], outcome)
            self.store.wait_until(lambda: not self.store.uploads)

    def test_if_match_uses_the_etag_of_a_head(self):
        self.call("put", 1)
        self.store.override = lambda _, response: (*response[:2], {**response[2], "ETag": '"x"'})
        self.call("head")
        self.assertEqual(self.call("cas", [1, 2]), MISMATCH)

    def test_a_request_is_not_repeated_when_a_reused_connection_closes(self):
        self.store.override = lambda request, response: None if request.command == "PUT" else response
        for _ in range(20):
            for _ in range(5):
                self.call("delete")
            self.store.requests.clear()
            self.assertEqual(self.call("cas", [None, 1]), {"type": "info", "error": "connection-lost"})
            self.assertEqual(len(self.store.requests), 1)

    def test_only_a_definite_refusal_is_a_fail(self):
        self.call("put", 1)
        for status, code, outcome in [(500, "InternalError", "info"), (503, "SlowDown", "info"), (400, "RequestTimeout", "info"),
                                      (404, "NoSuchBucket", "info"), (200, "InternalError", "info"), (429, "Busy", "info"),
                                      (409, "ConditionalRequestConflict", "fail"), (403, "AccessDenied", "fail"),
                                      (501, "NotImplemented", "fail"), (307, "TemporaryRedirect", "fail")]:
            self.respond(error(status, code))
            for request in ("put", 2), ("cas", [1, 2]), ("cas", [None, 2]), ("delete",):
                self.assertEqual(self.call(*request), {"type": outcome, "error": code})
            for request in ("get",), ("list",), ("exists",), ("cas", [5, 6]):
                self.assertEqual(self.call(*request), {"type": "fail", "error": code})

    def test_a_timeout_is_unknown_and_a_refused_connection_a_fail(self):
        with self.store.lock:
            self.respond(None)
            self.assertEqual(self.start_client(timeout="2")("put", 1), {"type": "info", "error": "timeout"})
        self.store.shutdown()
        self.store.server_close()
        self.assertEqual(self.call("put", 1), {"type": "fail", "error": "no-connection"})

    def test_a_completion_without_its_result_is_unknown(self):
        call = self.start_client("mixed")
        self.store.override = lambda request, response: (200, "  ", {}) if request.body.startswith(b"<") else response
        self.assertEqual({tuple(call("put", value).values()) for value in range(100)}, {("ok",), ("info", "malformed-response")})

    def test_only_a_404_for_the_key_means_absent(self):
        for function in "get", "head", "list":
            self.assertEqual(self.call(function), {"type": "ok", "value": None})
        self.assertEqual(self.call("exists")["value"], False)
        self.assertEqual(self.call("cas", [1, 2]), MISMATCH)
        for headers in {"X-Amz-Request-Id": None}, {"X-Minio-Error-Code": "NoSuchBucket"}:
            self.respond((404, "no such page", headers))
            self.assertEqual({self.call(function)["type"] for function in ("get", "head", "list") * 3}, {"fail"})

    def test_a_wrong_body_is_a_result_and_a_broken_transfer_is_not(self):
        self.call("put", 1)
        body = self.store.objects["assay-7/k-1"][0]
        for wrong in b"", body[:-1], body + b"x", body[:-1] + bytes([body[-1] ^ 1]):
            self.respond((200, wrong, {}))
            self.assertRegex(self.call("get")["value"], f"^corrupt body of {len(wrong)} bytes,")
        self.respond((200, b'a\0"\xff' + b"b" * 99, {"ETag": '"e\x1b"', "X-Amz-Request-Id": "R7"}))
        self.assertEqual(self.call("get")["value"],
                         "corrupt body of 103 bytes, request id R7, ETag e%1B, begins a%00%22%FF" + "b" * 28)
        for length in len(body), None:
            self.respond((200, body[:-1], {"Content-Length": length, "Connection": "close"}))
            self.assertEqual(self.call("get")["type"], "fail")

    def test_wrong_metadata_sizes_and_keys_are_results(self):
        self.call("put", 1)
        body, headers = self.store.objects["assay-7/k-1.tmp"] = self.store.objects["assay-7/k-1"]
        self.assertEqual(self.call("list")["value"], "listed beside the unknown key k-1.tmp")
        self.respond((200, body, {"X-Amz-Meta-Assay": 2}))
        self.assertEqual(self.call("get")["value"], "body of 1 with the metadata of 2")
        self.respond((200, b"", headers))
        self.assertEqual(self.call("head")["value"], "metadata of 1 with the wrong size 0")

    def test_listings_read_every_page(self):
        for number in range(4):
            self.call("put", number, f"k-{number}")
        self.assertEqual({self.call("list", key="k-3")["value"] for _ in range(30)}, {3})
        self.assertIs(self.start_client()("list")["value"], True)
        self.store.defect = "repeats"
        self.assertEqual({self.call("list")["value"] for _ in range(30)}, {1, "listed 2 times"})
        truncated = "<IsTruncated>true</IsTruncated>"
        for content in "", "<Contents>", truncated, truncated + "<NextContinuationToken>a</NextContinuationToken>":
            self.respond(document("ListBucketResult", content))
            self.assertEqual(self.call("list")["type"], "fail")

    def test_a_key_cannot_leave_the_prefix(self):
        for key in "", "..", "../other":
            self.assertEqual(self.call("delete", key=key)["error"], "bad-key")
        self.assertEqual(self.store.requests, [])


unittest.main()
