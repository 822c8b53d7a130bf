"""A bucket with versions and object lock in the test's own process, with a clock, a quota and faults.

It checks no signature; tests/cli/backup_s3.sh does that with real servers.
Source: Amazon S3 API Reference, under the operations that backup/remote/s3.h names.

SPDX-License-Identifier: GPL-2.0-or-later
"""
import calendar
import dataclasses
import email.utils
import hashlib
import http.server
import itertools
import re
import sys
import threading
import time
import urllib.parse

DAY_S = 86400


@dataclasses.dataclass
class Version:
    key: str
    id: str
    data: bytes
    etag: str
    time_s: float
    mode: str
    until_s: float
    storage_class: str = "STANDARD"


@dataclasses.dataclass
class Request:
    """The operation is "list", "get", "put", "delete", "get-lock" or "put-lock".  A listing's key is its prefix."""
    operation: str
    key: str
    query: dict
    headers: dict
    body: bytes


def parse_time(text):
    return calendar.timegm(time.strptime(text, "%Y-%m-%dT%H:%M:%SZ"))


def print_time(time_s):
    return time.strftime("%Y-%m-%dT%H:%M:%S", time.gmtime(time_s)) + f".{int(time_s % 1 * 1000):03}Z"


def error(status, code):
    return status, {}, f"<Error><Code>{code}</Code></Error>".encode()


class Bucket:
    """A test replaces `fault` by a function that takes a request and returns the answer, usually that of answer()."""

    def __init__(self):
        self.versions = {}
        self.numbers = itertools.count(1000)
        self.day, self.quota_bytes, self.has_kms = 0, None, False
        self.fault, self.log = self.answer, []
        self.lock = threading.Lock()
        server = Server(("127.0.0.1", 0), Handler)
        server.bucket = self
        self.url = f"http://127.0.0.1:{server.server_address[1]}/bucket"
        threading.Thread(target=server.serve_forever, daemon=True).start()

    def now_s(self):
        return time.time() + self.day * DAY_S

    def find(self, prefix=""):
        return sorted((row for row in self.versions.values() if row.key.startswith(prefix)),
                      key=lambda row: (row.key, -int(row.id)))

    def store(self, key, data, mode="", until_s=0):
        name = str(next(self.numbers))
        etag = hashlib.md5(data + (name.encode() if self.has_kms else b"")).hexdigest()
        self.versions[name] = Version(key, name, data, etag, self.now_s(), mode, until_s)
        return self.versions[name]

    def list(self, request):
        after = (request.query.get("key-marker", ""), -int(request.query.get("version-id-marker", 0)))
        rows = [row for row in self.find(request.key) if (row.key, -int(row.id)) > after]
        page = rows[:1000]
        text = f"<IsTruncated>{'true' if len(rows) > len(page) else 'false'}</IsTruncated>"
        if len(rows) > len(page):
            text += f"<NextVersionIdMarker>{page[-1].id}</NextVersionIdMarker>"
        for row in page:
            text += (f"<Version><Key>{row.key}</Key><VersionId>{row.id}</VersionId><ETag>\"{row.etag}\"</ETag>"
                     f"<LastModified>{print_time(row.time_s)}</LastModified><Size>{len(row.data)}</Size>"
                     f"<StorageClass>{row.storage_class}</StorageClass></Version>")
        return 200, {}, f"<ListVersionsResult>{text}</ListVersionsResult>".encode()

    def put(self, request):
        used_bytes = sum(len(row.data) for row in self.versions.values())
        if self.quota_bytes is not None and used_bytes + len(request.body) > self.quota_bytes:
            return error(403, "QuotaExceeded")
        version = self.store(request.key, request.body, request.headers["x-amz-object-lock-mode"],
                             parse_time(request.headers["x-amz-object-lock-retain-until-date"]))
        return 200, {"x-amz-version-id": version.id}, b""

    def answer(self, request):
        if request.operation in ("list", "put"):
            return getattr(self, request.operation)(request)
        version = self.versions.get(request.query["versionId"])
        if version is None or version.key != request.key:
            return error(404, "NoSuchVersion")
        is_locked = version.until_s > self.now_s()
        if request.operation == "get":
            if version.storage_class != "STANDARD":
                return error(403, "InvalidObjectState")
            if request.headers["range"] == "bytes=-1":
                return 206, {}, version.data[-1:]
            first, last = map(int, re.findall(r"\d+", request.headers["range"]))
            return 206, {}, version.data[first:last + 1]
        if request.operation == "get-lock":
            return 200, {}, (f"<Retention><Mode>{version.mode}</Mode><RetainUntilDate>{print_time(version.until_s)}"
                             "</RetainUntilDate></Retention>").encode()
        if request.operation == "put-lock":
            mode, until = re.search("<Mode>(.*)</Mode><RetainUntilDate>([^<]*)", request.body.decode()).groups()
            if is_locked and (mode != version.mode or parse_time(until) < version.until_s):
                return error(403, "AccessDenied")
            version.mode, version.until_s = mode, parse_time(until)
            return 200, {}, b""
        if is_locked:
            return error(403, "AccessDenied")
        del self.versions[version.id]
        return 204, {}, b""


class Handler(http.server.BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"
    disable_nagle_algorithm = True

    def handle_request(self):
        bucket = self.server.bucket
        url = urllib.parse.urlsplit(self.path)
        query = dict(urllib.parse.parse_qsl(url.query, keep_blank_values=True))
        operation = "list" if "versions" in query else self.command.lower() + ("-lock" if "retention" in query else "")
        request = Request(operation, query.get("prefix", urllib.parse.unquote(url.path)[len("/bucket/"):]), query,
                          self.headers, self.rfile.read(int(self.headers["content-length"] or 0)))
        with bucket.lock:
            bucket.log.append(request)
            status, headers, body = bucket.fault(request)
        self.send_response_only(status)
        usual = {"date": email.utils.formatdate(bucket.now_s(), usegmt=True), "content-length": len(body)}
        for name, value in {**usual, **headers}.items():
            self.send_header(name, value)
        self.close_connection |= headers.get("content-length", 0) > len(body)
        self.end_headers()
        self.wfile.write(body)

    do_GET = do_PUT = do_DELETE = handle_request


class Server(http.server.ThreadingHTTPServer):
    request_queue_size = 64

    def handle_error(self, request, client_address):
        if not isinstance(sys.exc_info()[1], OSError):  # Clients are killed on purpose.
            super().handle_error(request, client_address)
