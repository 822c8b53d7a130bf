"""A line to an HTTP server that adds distance and outages, and counts the downloads.

usage: slow_line.py ADDRESS:PORT STEM MILLISECONDS

It prints its port on the loopback, and delays each request by that time.  STEM.requests gets a line for each GET or
HEAD, and STEM.bytes a line with the size of each piece of an answer.  While STEM.budget exists, the line breaks every
connection once it has carried the number of bytes in that file, and then makes the file STEM.down.

SPDX-License-Identifier: GPL-2.0-or-later
"""
import asyncio
import pathlib
import sys

HOST, PORT = sys.argv[1].split(":")
STEM = sys.argv[2]
DELAY_S = int(sys.argv[3]) / 1000
REQUESTS, BYTES = (open(f"{STEM}.{name}", "a", buffering=1) for name in ("requests", "bytes"))
spent = 0


def is_down(size):
    global spent
    try:
        budget = int(pathlib.Path(STEM + ".budget").read_text() or 0)
    except FileNotFoundError:
        spent = 0
        return False
    spent += size
    if spent > budget:
        pathlib.Path(STEM + ".down").touch()
    return spent > budget


async def carry(reader, writer, is_answer):
    try:
        while piece := await reader.read(1 << 18):
            if is_answer:
                if is_down(len(piece)):
                    break
                print(len(piece), file=BYTES)
            elif piece.startswith((b"GET /", b"HEAD /")):
                print(piece.split(b"\r")[0].decode(), file=REQUESTS)
                await asyncio.sleep(DELAY_S)
            writer.write(piece)
            await writer.drain()
    except OSError:  # Clients are killed on purpose.
        pass
    writer.close()


async def connect(client_reader, client_writer):
    reader, writer = await asyncio.open_connection(HOST, int(PORT))
    await asyncio.gather(carry(client_reader, writer, False), carry(reader, client_writer, True))


async def main():
    server = await asyncio.start_server(connect, "127.0.0.1", 0)
    print(server.sockets[0].getsockname()[1], flush=True)
    await server.serve_forever()


asyncio.run(main())
