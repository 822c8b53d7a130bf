#!/usr/bin/env python3
# relay.py FROM TO - passes connections on.  Each end is a port on the loopback or the path of a socket.
#
# A lab's hosts have no way out, but a socket in the shared directory crosses network namespaces.  So two
# relays let a host reach a server on this machine's loopback.
# SPDX-License-Identifier: GPL-2.0-or-later
import asyncio
import contextlib
import sys


async def pump(reader, writer):
    with contextlib.suppress(ConnectionError), contextlib.closing(writer):
        while data := await reader.read(1 << 16):
            writer.write(data)
            await writer.drain()


async def relay(reader, writer):
    to = sys.argv[2]
    far = await (asyncio.open_connection("127.0.0.1", to) if to.isdigit() else asyncio.open_unix_connection(to))
    await asyncio.gather(pump(reader, far[1]), pump(far[0], writer))


async def main():
    at = sys.argv[1]
    server = await (asyncio.start_server(relay, "127.0.0.1", at) if at.isdigit()
                    else asyncio.start_unix_server(relay, at))
    await server.serve_forever()

asyncio.run(main())
