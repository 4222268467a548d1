"""An in-memory S3 server for tests. It checks signatures, gives opaque ETags, and has optional defects."""

import hashlib
import hmac
import itertools
import re
import sys
import threading
import time
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from urllib.parse import parse_qsl, quote, unquote

CREDENTIALS = {"AWS_ACCESS_KEY_ID": "TESTKEYID", "AWS_SECRET_ACCESS_KEY": "test/secret+", "AWS_SESSION_TOKEN": "test-token=="}


def error(status, code):
    """The message repeats the credentials, as those of real servers can."""
    return status, f"<Error><Code>{code}</Code><Message>{CREDENTIALS}</Message></Error>", {}


def document(root, content):
    return 200, f' \n<?xml version="1.0"?><{root} xmlns="s3">{content}</{root}>', {}


def without(*headers, method=None):
    """Returns an `intercept` that makes the store ignore these headers."""
    def intercept(request):
        for header in headers if method in (None, request.command) else ():
            del request.headers[header]
    return intercept


def refusing(condition, status=403, code="AccessDenied"):
    """Returns an `intercept` that refuses the requests for which the condition is true."""
    return lambda request: error(status, code) if condition(request) else None


def only_bare_etags(request):
    if "If-Match" in request.headers:
        request.headers.replace_header("If-Match", f'"{request.headers["If-Match"]}"')


def is_completion(request):
    return request.command == "POST" and "uploadId" in request.query


class Store(ThreadingHTTPServer):
    request_queue_size = 128

    def __init__(self, defect=None):
        super().__init__(("127.0.0.1", 0), Handler)
        self.url = f"http://127.0.0.1:{self.server_port}/bucket"
        self.defect = defect
        self.lock = threading.Condition()
        self.numbers = itertools.count(1)
        self.objects, self.uploads, self.versions, self.requests = {}, {}, set(), []
        self.region = "us-east-1"
        self.intercept = lambda request: None  # A response replaces the execution.
        self.override = lambda request, response: response  # None closes the connection.
        threading.Thread(target=self.serve_forever, args=(0.01,), daemon=True).start()

    def handle_error(self, request, client_address):
        if not isinstance(sys.exc_info()[1], ConnectionError):
            super().handle_error(request, client_address)

    def yield_to_others(self, defect):
        if self.defect == defect:
            self.lock.wait(0.03)

    def list(self, query):
        if "object-lock" in query:
            return error(404, "ObjectLockConfigurationNotFoundError")
        if "versioning" in query:
            return document("VersioningConfiguration", "<Status>Enabled</Status>")
        prefix = "" if self.defect == "ignores prefix" else query.get("prefix", "")
        if "uploads" in query:
            return document("ListMultipartUploadsResult", "".join(
                f"<Upload><Key>{key}</Key><UploadId>{number}</UploadId></Upload>"
                for key, number in self.uploads if key.startswith(prefix)))
        if "versions" in query:
            return document("ListVersionsResult", "".join([
                f"<{kind}><Key>{key}</Key><VersionId>{number}</VersionId></{kind}>"
                for key, number, kind in self.versions if key.startswith(prefix)][:50]))
        after = query.get("continuation-token", "")[len("+/="):]
        keys = sorted(key for key in self.objects if key.startswith(prefix) and key > after)
        if self.defect == "descends":
            keys = sorted((key for key in self.objects if key.startswith(prefix) and key < (after or "~")), reverse=True)
        page = keys[:int(query.get("max-keys", 20))]
        end = f"<NextContinuationToken>+/={page[-1]}</NextContinuationToken>" if page != keys else ""
        if after and self.defect == "repeats":
            page.insert(0, after)
        if self.defect == "reverses pages":
            page.reverse()
        return document("ListBucketResult", f"<IsTruncated>{str(bool(end)).lower()}</IsTruncated>{end}" + "".join(
            f"<Contents><Key>{key}</Key><ETag>&#34;{self.objects[key][1]['ETag'][1:-1]}&quot;</ETag></Contents>"
            for key in page if key in self.objects))

    def put(self, request, body, metadata):
        key, headers = request.key, request.headers
        if "If-Match" in headers and key not in self.objects:
            return error(404, "NoSuchKey")
        etag = self.objects[key][1]["ETag"] if key in self.objects else None
        if etag and ("If-None-Match" in headers or headers["If-Match"] not in (None, etag)):
            return error(412, "PreconditionFailed")
        if "If-Match" in headers:
            self.yield_to_others("racy If-Match")
        if "If-None-Match" in headers:
            self.yield_to_others("racy If-None-Match")
        number = str(next(self.numbers))
        self.objects[key] = body, {"ETag": f'"e{number}"', "X-Amz-Meta-Assay": metadata, "X-Amz-Version-Id": number}
        self.versions.add((key, number, "Version"))
        if request.command == "POST":
            del self.uploads[key, request.query["uploadId"]]
            return document("CompleteMultipartUploadResult", f"<ETag>e{number}</ETag>")
        return 200, "", self.objects[key][1]

    def upload(self, request):
        name = request.key, request.query.get("uploadId") or f"u+{next(self.numbers)}"
        if "uploads" in request.query:
            self.uploads[name] = [request.headers["x-amz-meta-assay"]]
            return document("InitiateMultipartUploadResult", f"<UploadId>{name[1]}</UploadId>")
        if name not in self.uploads:
            return error(404, "NoSuchUpload")
        if request.command == "PUT":
            self.uploads[name].append(request.body)
            return 200, "", {"ETag": '"part"'}
        if request.command == "DELETE":
            self.uploads.pop(name, None)
            return 204, "", {}
        metadata, *parts = self.uploads[name]
        if request.body.count(b'<ETag>"part"</ETag>') != len(parts) or any(len(part) < 5 << 20 for part in parts[:-1]):
            return error(400, "InvalidPart")
        return self.put(request, b"".join(parts), metadata)

    def execute(self, request):
        key, query = request.key, request.query
        if request.bucket != "bucket":
            return error(404, "NoSuchBucket")
        if not key:
            return self.list(query) if request.command == "GET" else (200, "", {})
        if "uploads" in query or "uploadId" in query:
            return self.upload(request)
        if request.command == "PUT":
            return self.put(request, request.body, request.headers["x-amz-meta-assay"])
        if request.command != "DELETE":
            return (200, *self.objects[key]) if key in self.objects else error(404, "NoSuchKey")
        if "versionId" in query:
            self.versions -= {(key, query["versionId"], kind) for kind in ("Version", "DeleteMarker")}
        else:
            self.objects.pop(key, None)
            self.versions.add((key, str(next(self.numbers)), "DeleteMarker"))
        return 204, "", {}

    def wait_until(self, condition):
        deadline = time.monotonic() + 60
        while not condition():
            assert time.monotonic() < deadline
            time.sleep(0.02)


class Handler(BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"
    disable_nagle_algorithm = True

    def log_message(self, *arguments):
        pass

    def authenticate(self, path):
        if "Authorization" not in self.headers or self.headers["x-amz-security-token"] != CREDENTIALS["AWS_SESSION_TOKEN"]:
            return error(403, "AccessDenied")
        key_id, scope, names, signature = re.fullmatch(
            r"AWS4-HMAC-SHA256 Credential=(\w+)/(\S+), SignedHeaders=(\S+), Signature=(\w+)",
            self.headers["Authorization"]).groups()
        if key_id != CREDENTIALS["AWS_ACCESS_KEY_ID"]:
            return error(403, "InvalidAccessKeyId")
        if f"/{self.server.region}/" not in scope:
            return error(400, "AuthorizationHeaderMalformed")
        canonical = "\n".join([
            self.command, quote(path), "&".join(f"{name}={quote(value, '')}" for name, value in sorted(self.query.items())),
            *(f"{name}:{self.headers[name]}" for name in sorted(names.split(";"))),
            "", names, hashlib.sha256(self.body).hexdigest()])
        message = f"AWS4-HMAC-SHA256\n{self.headers['x-amz-date']}\n{scope}\n{hashlib.sha256(canonical.encode()).hexdigest()}"
        key = ("AWS4" + CREDENTIALS["AWS_SECRET_ACCESS_KEY"]).encode()
        for step in *scope.split("/"), message:
            key = hmac.digest(key, step.encode(), "sha256")
        return None if key.hex() == signature else error(403, "SignatureDoesNotMatch")

    def serve(self):
        path, _, query = self.path.partition("?")
        self.bucket, _, self.key = unquote(path)[1:].partition("/")
        self.query = dict(parse_qsl(query, keep_blank_values=True))
        self.body = self.rfile.read(int(self.headers["Content-Length"] or 0))
        with self.server.lock:
            self.server.requests.append((self.command, self.key, self.query))
            response = self.authenticate(unquote(path)) or self.server.intercept(self) or self.server.execute(self)
            response = self.server.override(self, response)
        if response is None:
            self.close_connection = True
            return
        status, body, headers = response
        self.send_response(status)
        for name, value in {"Content-Length": len(body), "X-Amz-Request-Id": "1", **headers}.items():
            if value is not None:
                self.send_header(name, value)
        self.end_headers()
        if self.command != "HEAD":
            self.wfile.write(body.encode() if isinstance(body, str) else body)

    do_GET = do_HEAD = do_PUT = do_POST = do_DELETE = serve
