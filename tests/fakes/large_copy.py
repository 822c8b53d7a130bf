"""Serves a small repository that is not encrypted as part of a large copy in S3, and prints its port.

    large_copy.py REPOSITORY GIB LOG [--delay MS] [--fault NAME]

The copy has the rows of so many GiB of full packs and of 60 restore points for each 256 GiB.  It has an index entry
for each block of 64 KiB, most of them in one file as after a prune.  That file also has the repository's own entries.
The other entries are computed when they are read, and the other packs and points are lost.  Index files
have no checksum of their entries, and one of their tables only if those have less than 1 MB.

LOG gets the key, the size and the time in milliseconds of each answer, and the word "blocks" if it has blocks of a
disk.  The formats are those of vrms_backup_repository(5) and vrms_backup_remote(7).

SPDX-License-Identifier: GPL-2.0-or-later
"""
import argparse
import bisect
import ctypes
import hashlib
import hmac
import http.server
import json
import os
import pathlib
import random
import struct
import time
import urllib.parse

FAULTS = {
    "version-1": "the state is one of release 0.3",
    "no-index": "the index lacks the repository's own entries",
    "bad-index": "the index has wrong offsets, and a table that does not match its checksum",
    "small-pieces": "the index is in pieces of 10,000 bytes",
    "wrong-page": "the list names another version of each pack than was signed",
}
NAME = "state-20260101T000000Z"
PACK_BYTES, PACK_BLOCKS, RECORD_BYTES = 256 << 20, 4096, 65536 + 56
xxhash = ctypes.CDLL("libxxhash.so.0")
xxhash.XXH3_64bits.restype = ctypes.c_uint64
draw = random.Random(1)


def checksum(data):
    return struct.pack("<Q", xxhash.XXH3_64bits(data, ctypes.c_size_t(len(data))))


def sealed(data):
    return data + checksum(data)


class Index:
    """An index file with `count` made-up entries of `packs`, and with the entries of `own_packs`."""

    def __init__(self, repository, packs, count, own_packs=()):
        self.made_up, self.packs = count, len(packs)
        self.table = b"".join(packs) + b"".join(row for row, _ in own_packs)
        self.own = sorted(entry[:32] + struct.pack("<I", len(packs) + number) + entry[32:]
                          for number, (_, entries) in enumerate(own_packs) for entry in entries)
        self.count = count + len(self.own)
        self.bits = min(24, (self.count // 17).bit_length())
        self.own_buckets = [int.from_bytes(entry[:4], "big") >> 32 - self.bits for entry in self.own]
        self.fan_at = 64 + len(self.table)
        self.entries_at = self.fan_at + 4 * ((1 << self.bits) + 1)
        self.size = self.entries_at + 44 * self.count + 8
        self.header = bytes(64)
        tables = checksum(self.read(64, self.entries_at)) if self.entries_at < 10 ** 6 else bytes(8)
        self.header = sealed(b"VRMSIDX\n" + struct.pack("<II16sI4xQ", 1, self.bits, repository, len(self.table) // 32,
                                                        self.count) + tables)

    def first_of(self, bucket):
        """The sizes of the buckets vary by up to half of their mean."""
        shift = bucket * bucket * 2654435761 % 1009 if bucket < 1 << self.bits else 0
        made_up = (bucket * 2018 + shift) * self.made_up // 2018 >> self.bits
        return made_up + bisect.bisect_left(self.own_buckets, bucket)

    def entries_of(self, bucket):
        rows = self.own[bisect.bisect_left(self.own_buckets, bucket):bisect.bisect_right(self.own_buckets, bucket)]
        own = random.Random(bucket)
        for _ in range(self.first_of(bucket + 1) - self.first_of(bucket) - len(rows)):
            name = (bucket << 256 - self.bits | own.getrandbits(256 - self.bits)).to_bytes(32, "big")
            offset = 64 + own.randrange(4000) * RECORD_BYTES
            rows.append(name + struct.pack("<III", own.randrange(self.packs), offset, 65536))
        return b"".join(sorted(rows))

    def read(self, start, end):
        data = self.header[start:end] + self.table[max(start - 64, 0):max(end - 64, 0)]
        low, high = max(start, self.fan_at) - self.fan_at, min(end, self.entries_at) - self.fan_at
        if low < high:
            fan = b"".join(struct.pack("<I", self.first_of(bucket)) for bucket in range(low // 4, (high + 3) // 4))
            data += fan[low % 4:][:high - low]
        low, high = max(start - self.entries_at, 0), min(end, self.size - 8) - self.entries_at
        if low < high:
            first, last = (bisect.bisect_right(range(1 << self.bits), at // 44, key=self.first_of) - 1
                           for at in (low, high - 1))
            entries = b"".join(map(self.entries_of, range(first, last + 1)))
            data += entries[low - 44 * self.first_of(first):][:high - low]
        return data.ljust(end - start, b"\0")


class Copy:
    def __init__(self, root, gib, fault):
        self.rows, self.readers, self.block_ends, self.fault = {}, {}, {}, fault
        self.id = bytes.fromhex(json.loads((root / "repository").read_bytes()[56:])["id"])
        own_packs = []
        patterns = "repository*", "keys/*", "points/*/*", "packs/*/*"
        for path in sorted(path for pattern in patterns for path in root.glob(pattern)):
            file, size = os.open(path, os.O_RDONLY), path.stat().st_size
            key = str(path.relative_to(root))
            self.add(key, size, lambda start, end, file=file: os.pread(file, end - start, start))
            if path.parent.parent.name == "packs":
                head, (count, at) = os.pread(file, 64, 0), struct.unpack("<8xI4xQ16x", os.pread(file, 40, size - 40))
                entries = [entry for entry, in struct.iter_unpack("40s", os.pread(file, 40 * count, at))]
                self.block_ends[key] = at if head[52] == 1 else 0
                own_packs.append((head[16:32] + head[48:56] + struct.pack("<Q", size), entries))
        for number in range(gib * 60 // 256):
            self.add(f"points/other{number // 60}/{number % 60 + 1:010}", 1500, head=draw.randbytes(64))
        # The backups since the prune have left ten smaller index files, with a hundredth of the packs.
        packs = [self.add_pack() for _ in range(gib * 4)]
        for _ in range(10 if len(packs) >= 1000 else 0):
            self.add_index([packs.pop() for _ in range(gib * 4 // 1000)])
        self.add_index(packs, () if fault == "no-index" else own_packs)
        self.add_state()

    def add(self, path, size, read=None, head=None):
        self.readers[path] = read
        self.rows[path] = (f'{{"path":"{path}","version_id":"{draw.randbytes(16).hex()}","bytes":{size},'
                           f'"locked_until":1800000000,"md5":"{draw.randbytes(16).hex()}",'
                           f'"head":"{(head or read(0, 64)).hex():0<128}","damaged":false}}')

    def add_pack(self):
        name = draw.randbytes(16)
        self.add(f"packs/{name.hex()[:2]}/{name.hex()}", PACK_BYTES,
                 head=sealed(b"VRMSPAK\n" + struct.pack("<II16s16sII", 1, 0, name, self.id, 1, 1)))
        return name + struct.pack("<IIQ", 1, 1, PACK_BYTES)

    def add_index(self, packs, own_packs=()):
        index, name = Index(self.id, packs, len(packs) * PACK_BLOCKS, own_packs), draw.randbytes(16).hex()
        piece = 10000 if self.fault == "small-pieces" else 1 << 30
        if self.fault == "bad-index":
            index.table = bytes(32) + index.table[32:]
            index.own = [entry[:36] + bytes(4) + entry[40:] for entry in index.own]
        for at in range(0, index.size, piece):
            self.add(f"index/{name}" if index.size <= piece else f"pieces/{name}/{at // piece:04}",
                     min(piece, index.size - at), lambda start, end, at=at: index.read(at + start, at + end))

    def add_state(self):
        paths = sorted(self.rows)
        if self.fault == "version-1":
            members = f'"version":1,"files":[{",".join(map(self.rows.get, paths))}]'
        else:
            pages = [f'[{",".join(map(self.rows.get, paths[at:at + 256]))}]\n'.encode()
                     for at in range(0, len(paths), 256)]
            heads = [{"first": paths[256 * number], "bytes": len(page), "sha256": hashlib.sha256(page).hexdigest()}
                     for number, page in enumerate(pages)]
            if self.fault == "wrong-page":
                pages[1:-1] = [page.replace(b'"version_id":"a', b'"version_id":"b') for page in pages[1:-1]]
            text = b"".join(pages)
            self.add("list" + NAME[5:], len(text), lambda start, end: text[start:end])
            members = f'"version":2,"list":{self.rows["list" + NAME[5:]]},"pages":{json.dumps(heads, separators=",:")}'
        body = f'{{"format":"vrms-backup-state",{members}}}'.encode()
        key = hmac.digest(hmac.digest(self.id, bytes(32), "sha256"), b"state\1", "sha256")  # HKDF, RFC 5869
        state = hmac.digest(key, hashlib.sha256(body).digest() + NAME.encode(), "sha256").hex().encode() + b"\n" + body
        name = f"{NAME}-{hashlib.sha256(state).hexdigest()[:32]}"
        self.readers[name] = lambda start, end: state[start:end]
        self.listing = (f"<ListVersionsResult><IsTruncated>false</IsTruncated><Version><Key>{name}</Key>"
                        "<VersionId>1</VersionId><LastModified>2026-01-01T00:00:00.000Z</LastModified>"
                        f"<Size>{len(state)}</Size></Version></ListVersionsResult>").encode()


class Handler(http.server.BaseHTTPRequestHandler):
    protocol_version, disable_nagle_algorithm = "HTTP/1.1", True

    def do_GET(self):
        due = time.monotonic() + options.delay / 1000
        url = urllib.parse.urlsplit(self.path)
        key, query = urllib.parse.unquote(url.path[1:].partition("/")[2]), dict(urllib.parse.parse_qsl(url.query))
        status, body, is_of_blocks = 404, b"<Error><Code>NoSuchVersion</Code></Error>", False
        if query.get("prefix") == "state-":
            status, body = 200, copy.listing
        elif copy.readers.get(key) and (key not in copy.rows or f'"{query["versionId"]}"' in copy.rows[key]):
            first, last = map(int, self.headers["Range"][6:].split("-"))
            status, body = 206, copy.readers[key](first, last + 1)
            is_of_blocks = first < copy.block_ends.get(key, 0) and len(body) >= RECORD_BYTES
        time.sleep(max(due - time.monotonic(), 0))
        kind = "blocks" if is_of_blocks else "-"
        os.write(log, f"{key or '-'} {len(body)} {time.time() * 1000:.0f} {kind}\n".encode())
        self.send_response_only(status)
        self.send_header("Content-Length", len(body))
        self.end_headers()
        self.wfile.write(body)


class Server(http.server.ThreadingHTTPServer):
    request_queue_size = 128


parser = argparse.ArgumentParser()
parser.add_argument("repository", type=pathlib.Path)
parser.add_argument("gib", type=int)
parser.add_argument("log")
parser.add_argument("--delay", type=int, default=0)
parser.add_argument("--fault", choices=FAULTS)
options = parser.parse_args()
copy = Copy(options.repository, options.gib, options.fault)
log = os.open(options.log, os.O_WRONLY | os.O_CREAT | os.O_APPEND)
server = Server(("127.0.0.1", 0), Handler)
print(server.server_port, flush=True)
server.serve_forever()
