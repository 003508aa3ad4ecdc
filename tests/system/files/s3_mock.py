# SPDX-License-Identifier: MIT
"""An S3 server on loopback whose faults a test can switch on and off. It needs only the standard library.

    with S3Mock() as s3:
        start dtssd with files = s3.location and the environment s3.env
        with s3.fault("expired_token"):
            ...
        s3.faults["unavailable"] = 0.01  # until s3.faults.clear()

The value of a fault is the share of the requests that it hits, among those to which it applies.
It checks access keys, but no signatures: the tests on SeaweedFS do that.
"""
import base64
import collections
import contextlib
import hashlib
import random
import re
import sys
import threading
import time
from email.utils import formatdate
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from urllib.parse import parse_qsl, unquote
from xml.sax.saxutils import escape

# name: the requests to which it applies, HTTP status, error code, message. WRITE is a PUT with a body.
ERRORS = {
    "unavailable": ("ANY", 503, "SlowDown", "Please reduce your request rate."),
    "expired_token": ("ANY", 400, "ExpiredToken", "The provided token has expired."),
    "clock_skew": ("ANY", 403, "RequestTimeTooSkewed",
                   "The difference between the request time and the current time is too large."),
    "wrong_region": ("ANY", 301, "PermanentRedirect", "The bucket must be addressed using the specified endpoint."),
    "full": ("WRITE", 507, "XMinioStorageFull", "Storage backend has reached its minimum free drive threshold."),
    "quota_ceph": ("WRITE", 403, "QuotaExceeded", ""),
    "quota_minio": ("WRITE", 400, "XMinioAdminBucketQuotaExceeded", "Bucket quota exceeded"),
    # Without s3:ListBucket, S3 also does not reveal that an object is missing.
    "no_list_permission": ("LIST MISSING", 403, "AccessDenied", "Access Denied"),
    "no_key_permission": ("WRITE", 403, "AccessDenied", f"User: arn:aws:sts::123456789012:assumed-role/{'r' * 64}/"
                          f"{'s' * 64} is not authorized to perform: kms:GenerateDataKey on resource: arn:aws:kms:key"),
    "wrong_signature": ("WRITE", 403, "SignatureDoesNotMatch", "The request signature does not match."),
    "no_delete_permission": ("DELETE", 403, "AccessDenied", "Access Denied"),
}
# These have status 200. The first ends after a complete entry; the second has only a continuation token.
LISTING_FAULTS = "truncated_listing", "empty_page"
REGION = "eu-central-1"  # of the bucket, with the fault wrong_region

Request = collections.namedtuple("Request", "method key host access_key status")  # The method may be LIST.


class Handler(BaseHTTPRequestHandler):
    protocol_version, disable_nagle_algorithm, wbufsize = "HTTP/1.1", True, -1

    def log_message(self, *_):
        pass

    def handle(self):
        with contextlib.suppress(ConnectionError):  # Tests kill schedulers.
            super().handle()

    def handle_expect_100(self):
        super().handle_expect_100()
        self.wfile.flush()
        return True

    def serve(self):
        length = int(self.headers.get("Content-Length", 0))
        body = self.rfile.read(length)
        if len(body) < length:
            raise ConnectionError
        status, data, headers = self.server.mock.respond(self.command, self.path, self.headers, body)
        self.send_response(status)
        for name, value in {"Content-Length": len(data), **headers}.items():
            self.send_header(name, value)
        self.end_headers()
        self.wfile.write(b"" if self.command == "HEAD" else data)

    do_GET = do_HEAD = do_PUT = do_DELETE = serve


def error(status, code, message):
    xml = f'<?xml version="1.0" encoding="UTF-8"?>\n<Error><Code>{code}</Code><Message>{message}</Message></Error>'
    return status, xml.encode(), {"x-amz-bucket-region": REGION} if status == 301 else {}


class MockServer(ThreadingHTTPServer):
    def handle_error(self, *arguments):
        """A scheduler may be killed before it has read the whole response."""
        if not isinstance(sys.exc_info()[1], ConnectionError):
            super().handle_error(*arguments)


class S3Mock:
    """One bucket, in memory. The methods keys(), find(), copies(), put() and remove() are those of storages.py."""

    def __init__(self, seed=0, page_size=1000):
        self.random, self.page_size, self.lock = random.Random(seed), page_size, threading.RLock()
        self.faults, self.hits = {}, collections.Counter()
        self.only = ""  # Faults hit only the requests whose key or listed prefix matches this regular expression.
        self.access_keys = {"test"}  # Any other key gets the error unknown_key.
        self.unknown_key = ERRORS["expired_token"][1:]
        self.object_lock = False  # True: a PUT needs Content-MD5.
        self.has_virtual_hosts = True  # False: the bucket is always in the path.
        self.objects = {}  # key: (data, time of modification)
        self.requests = collections.deque(maxlen=100000)
        self.server = MockServer(("127.0.0.1", 0), Handler, bind_and_activate=False)
        self.server.mock, self.server.request_queue_size = self, 128
        self.server.server_bind()
        self.server.server_activate()
        self.port, self.prefix, self.location = self.server.server_port, "files/", "s3://bucket/files"
        self.env = {"AWS_ENDPOINT_URL": f"http://127.0.0.1:{self.port}", "AWS_ACCESS_KEY_ID": "test",
                    "AWS_SECRET_ACCESS_KEY": "secret"}

    def __enter__(self):
        threading.Thread(target=self.server.serve_forever, args=[0.05], daemon=True).start()
        return self

    def __exit__(self, *_):
        self.server.shutdown()
        self.server.server_close()

    @contextlib.contextmanager
    def fault(self, name, share=1):
        assert name in ERRORS or name in LISTING_FAULTS, name
        self.faults[name] = share
        try:
            yield
        finally:
            self.faults.pop(name, None)

    def keys(self):
        with self.lock:
            return [key.removeprefix(self.prefix) for key in self.objects if key.startswith(self.prefix)]

    def find(self, pattern="/(blocks|sent|refs)/"):
        return {key for key in self.keys() if re.search(pattern, key)}

    def copies(self, block):
        return self.find(f"/blocks/{hashlib.sha256(block).hexdigest()}$")

    def put(self, key, data):
        with self.lock:
            self.objects[self.prefix + key] = data, time.time()

    def remove(self, key):
        with self.lock:
            del self.objects[self.prefix + key]

    def strikes(self, name, key):
        is_hit = bool(re.search(self.only, key)) and self.random.random() < self.faults.get(name, 0)
        self.hits[name] += is_hit
        return is_hit

    def respond(self, method, target, headers, body):
        path, _, query = target.partition("?")
        host, query = headers["Host"], dict(parse_qsl(query))
        is_virtual = self.has_virtual_hosts and host.startswith("bucket.")
        bucket, _, key = (("bucket" if is_virtual else "") + unquote(path)).lstrip("/").partition("/")
        if method == "GET" and not key:
            method, key = "LIST", query.get("prefix", "")
        access_key = headers.get("Authorization", "").partition("Credential=")[2].partition("/")[0]
        with self.lock:
            response = self.refuse(method, bucket, key, access_key, body) or (
                self.list(key, query) if method == "LIST" else self.access(method, key, headers, body))
            self.requests.append(Request(method, key, host, access_key, response[0]))
        return response

    def refuse(self, method, bucket, key, access_key, body):
        kinds = {"ANY", method, "WRITE" if body else "",
                 "MISSING" if method in ("GET", "HEAD") and key not in self.objects else ""}
        if access_key not in self.access_keys:
            return error(*self.unknown_key)
        if bucket != "bucket":
            return error(404, "NoSuchBucket", "The specified bucket does not exist")
        for name, (applies, *response) in ERRORS.items():
            if kinds & set(applies.split()) and self.strikes(name, key):
                return error(*response)
        return None

    def access(self, method, key, headers, body):
        if method == "PUT":
            md5 = base64.b64encode(hashlib.md5(body).digest()).decode()
            if self.object_lock and "Content-MD5" not in headers:
                return error(400, "InvalidRequest", "Content-MD5 is required for requests with Object Lock")
            if headers.get("Content-MD5", md5) != md5:
                return error(400, "BadDigest", "The Content-MD5 you specified did not match what we received.")
            self.objects[key] = body, time.time()
            return 200, b"", {}
        if method == "DELETE":
            self.objects.pop(key, None)
            return 204, b"", {}
        if key not in self.objects:
            return error(404, "NoSuchKey", "The specified key does not exist.")
        return 200, self.objects[key][0], {"Last-Modified": formatdate(self.objects[key][1], usegmt=True)}

    def list(self, prefix, query):
        """A token has characters that XML and URLs must escape. An empty page never follows another one."""
        kind, _, after = query.get("continuation-token", "").partition("&+/=")
        after = after if kind else query.get("start-after", "")
        keys = sorted(key for key in self.objects if key.startswith(prefix) and key > after)
        page, token = keys[:min(self.page_size, int(query.get("max-keys", 1000)))], None
        if kind != "empty" and self.strikes("empty_page", prefix):
            page, token = [], "empty&+/=" + after
        elif len(page) < len(keys):
            token = "page&+/=" + page[-1]
        parts = ['<?xml version="1.0" encoding="UTF-8"?>\n'
                 '<ListBucketResult xmlns="http://s3.amazonaws.com/doc/2006-03-01/">'
                 f"<Name>bucket</Name><Prefix>{escape(prefix)}</Prefix><KeyCount>{len(page)}</KeyCount>"
                 + (f"<NextContinuationToken>{escape(token)}</NextContinuationToken>" if token else "")
                 + f"<IsTruncated>{'true' if token else 'false'}</IsTruncated>"]
        for key in page:
            data, modified = self.objects[key]
            parts.append(f"<Contents><Key>{escape(key)}</Key><LastModified>"
                         f"{time.strftime('%Y-%m-%dT%H:%M:%S.000Z', time.gmtime(modified))}</LastModified>"
                         f"<Size>{len(data)}</Size></Contents>")
        is_cut = self.strikes("truncated_listing", prefix)
        return 200, "".join(parts[:1 + len(page) // 2] if is_cut else [*parts, "</ListBucketResult>"]).encode(), {}
