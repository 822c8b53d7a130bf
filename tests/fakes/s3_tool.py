"""An S3 client that shares no code with the product, and a proxy that adds faults to a real server.

    s3_tool.py port                      prints a free port
    s3_tool.py bucket NAME [plain]       waits for the server and makes a bucket, with object lock unless it is plain
    s3_tool.py list PREFIX               prints the key and the end of the lock of each version
    s3_tool.py put KEY FILE              stores a file without a lock
    s3_tool.py get KEY                   prints an object
    s3_tool.py destroy PREFIX            overwrites, hides, unlocks and deletes all that the server lets it
    s3_tool.py proxy STEM [CERTIFICATE]  prints its port, and then forwards requests with the fault in STEM.mode

The environment has S3_HOST, S3_KEY and S3_SECRET (tests/cli/s3_lib.sh).  Keys are in the bucket "backup".

SPDX-License-Identifier: GPL-2.0-or-later
"""
import base64
import calendar
import email.utils
import hashlib
import hmac
import http.client
import http.server
import os
import random
import re
import signal
import socket
import ssl
import sys
import threading
import time
import urllib.parse
import xml.etree.ElementTree as ElementTree

SKEW_S = 7200
EPOCH = "1970-01-01T00:00:00.000001Z"


def quote(text, safe=""):
    return urllib.parse.quote(text, safe=safe)


def forward(method, target, headers, body):
    connection = http.client.HTTPConnection(os.environ["S3_HOST"], timeout=300)
    try:
        connection.request(method, target, body, headers)
        answer = connection.getresponse()
        return answer.status, {name.lower(): value for name, value in answer.getheaders()}, answer.read()
    finally:
        connection.close()


def send(method, path, query=None, headers=None, body=b""):
    now = time.strftime("%Y%m%dT%H%M%SZ", time.gmtime())
    payload = hashlib.sha256(body).hexdigest()
    headers = {**(headers or {}), "host": os.environ["S3_HOST"], "x-amz-date": now, "x-amz-content-sha256": payload}
    if method == "PUT":
        headers["content-md5"] = base64.b64encode(hashlib.md5(body).digest()).decode()
    path = quote(path, "/")
    query = "&".join(f"{name}={quote(value)}" for name, value in sorted((query or {}).items()))
    names = ";".join(sorted(headers))
    lines = [method, path, query, *(f"{name}:{headers[name]}" for name in sorted(headers)), "", names, payload]
    scope = f"{now[:8]}/us-east-1/s3/aws4_request"
    key = ("AWS4" + os.environ["S3_SECRET"]).encode()
    digest = hashlib.sha256("\n".join(lines).encode()).hexdigest()
    for text in [*scope.split("/"), f"AWS4-HMAC-SHA256\n{now}\n{scope}\n{digest}"]:
        key = hmac.digest(key, text.encode(), "sha256")
    headers["authorization"] = (f"AWS4-HMAC-SHA256 Credential={os.environ['S3_KEY']}/{scope},"
                                f"SignedHeaders={names},Signature={key.hex()}")
    return forward(method, path + ("?" + query if query else ""), headers, body)


def must(answer):
    assert answer[0] < 300, answer
    return answer[2]


def free_port():
    """The port is below those that the kernel gives to clients, so none of them takes it before the server does."""
    while True:
        with socket.socket() as probe:
            try:
                probe.bind(("127.0.0.1", random.randrange(12000, 32000)))
            except OSError:
                continue
            return print(probe.getsockname()[1])


def make_bucket(name, plain=None):
    end = time.monotonic() + 300
    while True:
        try:
            answer = send("PUT", "/" + name, headers={} if plain else {"x-amz-bucket-object-lock-enabled": "true"})
        except OSError as error:
            answer = (599, error)
        if answer[0] < 500 or time.monotonic() > end:
            return must(answer)
        time.sleep(0.2)


def versions(prefix):
    root = ElementTree.fromstring(must(send("GET", "/backup", {"versions": "", "prefix": prefix})))
    assert root.findtext("{*}IsTruncated") == "false"
    return [(row.findtext("{*}Key"), row.findtext("{*}VersionId")) for row in root.findall("{*}Version")]


def list_versions(prefix):
    for key, version in versions(prefix):
        status, _, body = send("GET", "/backup/" + key, {"retention": "", "versionId": version})
        until = ElementTree.fromstring(body).findtext("{*}RetainUntilDate") if status == 200 else None
        print(key, calendar.timegm(time.strptime(until[:19], "%Y-%m-%dT%H:%M:%S")) if until else 0)


def put(key, path):
    with open(path, "rb") as file:
        must(send("PUT", "/backup/" + key, body=file.read()))


def destroy(prefix):
    bypass = {"x-amz-bypass-governance-retention": "true"}
    soon = time.strftime("%Y-%m-%dT%H:%M:%SZ", time.gmtime(time.time() + 5))
    weak = f"<Retention><Mode>GOVERNANCE</Mode><RetainUntilDate>{soon}</RetainUntilDate></Retention>".encode()
    rows, deleted = versions(prefix), 0
    for key, version in rows:
        must(send("PUT", "/backup/" + key, body=b"overwritten"))
        must(send("PUT", "/backup/" + key, headers={"x-minio-source-mtime": EPOCH}, body=b"older"))
        must(send("DELETE", "/backup/" + key))
        send("PUT", "/backup/" + key, {"retention": "", "versionId": version}, bypass, weak)
        deleted += send("DELETE", "/backup/" + key, {"versionId": version}, bypass)[0] < 300
    visible = must(send("GET", "/backup", {"prefix": prefix})).count(b"<Key>")
    print(f"{len(rows)} versions, {deleted} deleted, {visible} visible")


def refusal(status, code):
    return status, {}, f"<Error><Code>{code}</Code><Message>by the proxy</Message></Error>".encode()


class Proxy(http.server.BaseHTTPRequestHandler):
    """STEM.mode names one of the methods mode_*, and its arguments.  Each returns an answer, or None to hang up."""

    protocol_version = "HTTP/1.1"
    disable_nagle_algorithm = True
    stem = ""
    lock = threading.Lock()
    count = 0
    last_mode = None

    def mode_plain(self):
        return forward(self.command, self.path, dict(self.headers), self.body)

    def resend(self, change_headers=dict, **more):
        url = urllib.parse.urlsplit(self.path)
        query = dict(urllib.parse.parse_qsl(url.query, keep_blank_values=True))
        headers = {name.lower(): value for name, value in self.headers.items()
                   if name.lower().startswith(("x-amz-", "range"))}
        return send(self.command, urllib.parse.unquote(url.path), {**query, **more}, change_headers(headers), self.body)

    def mode_flaky(self):
        """The first attempt at each request fails, in one of five ways."""
        with self.lock:
            request = (self.command, self.path, self.headers["range"])
            is_again = request in self.server.seen
            self.server.seen ^= {request}
            self.server.faults += not is_again
            way = self.server.faults % 5
        if is_again:
            return self.mode_plain()
        if way < 3:
            return refusal(*[(503, "SlowDown"), (500, "InternalError"), (400, "RequestTimeout")][way])
        status, headers, body = self.mode_plain()
        self.close_connection = True
        headers["content-length"] = len(body)  # radosgw sends a listing in chunks, without this header.
        return (status, headers, body[:len(body) // 2]) if way == 3 and body else None

    def mode_deny(self, part):
        return refusal(403, "AccessDenied") if part in self.path else self.mode_plain()

    def mode_no_deletes(self):
        return refusal(403, "AccessDenied") if self.command == "DELETE" else self.mode_plain()

    def mode_lose(self, part):
        return refusal(404, "NoSuchVersion") if part in self.path else self.mode_plain()

    def mode_rot(self, part):
        """The object has a wrong byte at the offset 5000."""
        status, headers, body = self.mode_plain()
        if self.command == "GET" and part in self.path:
            at = 5000 - int(re.search("[0-9]+", self.headers["range"])[0])
            body = body[:at] + bytes([body[at] ^ 1]) + body[at + 1:] if 0 <= at < len(body) else body
        return status, headers, body

    def mode_no_locks(self):
        """The server takes the headers of a lock, and ignores them."""
        if "retention" in self.path:
            return 200, {}, b""
        return self.resend(lambda headers: {name: value for name, value in headers.items() if "lock" not in name})

    def mode_no_extensions(self):
        return (200, {}, b"") if self.command == "PUT" and "retention" in self.path else self.mode_plain()

    def mode_no_versions(self):
        status, headers, body = self.mode_plain()
        return status, {name: value for name, value in headers.items() if name != "x-amz-version-id"}, body

    def mode_governance(self):
        """The server locks in the mode that a header overrides."""
        self.body = self.body.replace(b"COMPLIANCE", b"GOVERNANCE")
        return self.resend(lambda headers: {name: value.replace("COMPLIANCE", "GOVERNANCE")
                                            for name, value in headers.items()})

    def mode_weakens(self, what):
        """The server lets a client shorten a lock or change its mode, but not both at once."""
        if "retention" not in self.path:
            return self.mode_plain()
        status, headers, body = self.mode_plain()
        if self.command == "GET":
            return (200, {}, self.server.retention) if self.server.retention else (status, headers, body)
        is_weak = b"GOVERNANCE" in self.body
        is_same_time = self.body.replace(b"GOVERNANCE", b"COMPLIANCE") == self.server.accepted
        if status < 300:
            self.server.accepted, self.server.retention = self.body, None
        elif (is_weak, is_same_time) == (what == "mode", what == "mode"):
            self.server.retention = self.body
            return 200, {}, b""
        return status, headers, body

    def mode_2106(self, year):
        """The server takes the year 2106 for another one."""
        return self.resend(lambda headers: {name: text.replace("2106-", year + "-") for name, text in headers.items()})

    def mode_overflow(self):
        """A lock that ends in 2106 protects nothing."""
        return self.mode_no_locks() if "-2106" in self.path else self.mode_plain()

    def mode_unreadable_first(self):
        """Each state has an older version that the server refuses to send."""
        if "versionId=unreadable" in self.path:
            return refusal(400, "InvalidRequest")
        status, headers, body = self.mode_plain()
        if "versions" in self.path:
            older = (b"<Version>\\1<VersionId>unreadable</VersionId><Size>1</Size><LastModified>" + EPOCH.encode() +
                     b"</LastModified></Version>")
            rows = b"".join(row.expand(older) for row in re.finditer(b"(<Key>[^<]*state-[^<]*</Key>)", body))
            body = body.replace(b"</ListVersionsResult>", rows + b"</ListVersionsResult>")
            headers["content-length"] = len(body)
        return status, headers, body

    def mode_small_pages(self):
        return self.resend(**({"max-keys": "3"} if "versions" in self.path else {}))

    def mode_skew(self):
        """The server's clock is ahead of the host's."""
        signed = calendar.timegm(time.strptime(self.headers["x-amz-date"], "%Y%m%dT%H%M%SZ"))
        is_off = abs(signed - time.time() - SKEW_S) > 900
        status, headers, body = refusal(403, "RequestTimeTooSkewed") if is_off else self.resend()
        return status, {**headers, "date": email.utils.formatdate(time.time() + SKEW_S, usegmt=True)}, body

    def mode_kill(self, number, when, pid):
        """Kills the test's client at its request of that number, before or after the server has carried it out."""
        if self.number != int(number):
            return self.mode_plain()
        if when == "after":
            self.mode_plain()
        os.kill(int(pid), signal.SIGKILL)
        return None

    def mode_stop(self, pid):
        """Asks the test's client to stop at its first request."""
        if self.number == 1:
            os.kill(int(pid), signal.SIGTERM)
        return self.mode_plain()

    def handle_request(self):
        length = int(self.headers["content-length"] or 0)
        self.body = self.rfile.read(length)
        del self.headers["expect"]
        with self.lock, open(self.stem + ".mode") as mode, open(self.stem + ".requests", "a") as log:
            words = mode.read().split() or ["plain"]
            Proxy.count = self.number = Proxy.count + 1 if words == Proxy.last_mode else 1
            Proxy.last_mode = words
            print(self.command, self.path, file=log)
        answer = getattr(self, "mode_" + words[0])(*words[1:]) if len(self.body) == length else None
        if answer is None:
            self.close_connection = True
            return
        status, headers, body = answer
        self.send_response_only(status)
        for name, value in {"content-length": len(body), **headers}.items():
            if name not in ("transfer-encoding", "connection"):
                self.send_header(name, value)
        self.end_headers()
        self.wfile.write(body)

    do_GET = do_PUT = do_DELETE = do_HEAD = do_POST = handle_request


class Server(http.server.ThreadingHTTPServer):
    request_queue_size = 64
    seen = frozenset()
    faults = 0
    accepted = retention = None

    def handle_error(self, request, client_address):
        if not isinstance(sys.exc_info()[1], OSError):  # Clients are killed on purpose.
            super().handle_error(request, client_address)


def proxy(stem, certificate=None):
    Proxy.stem = stem
    server = Server(("127.0.0.1", 0), Proxy)
    if certificate:
        context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        context.load_cert_chain(certificate)
        server.socket = context.wrap_socket(server.socket, server_side=True)
    print(server.server_address[1], flush=True)
    server.serve_forever()


COMMANDS = {"port": free_port, "bucket": make_bucket, "list": list_versions, "put": put, "destroy": destroy,
            "get": lambda key: sys.stdout.buffer.write(must(send("GET", "/backup/" + key))), "proxy": proxy}
COMMANDS[sys.argv[1]](*sys.argv[2:])
