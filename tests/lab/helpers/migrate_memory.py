# SPDX-License-Identifier: GPL-2.0-or-later
"""Migrates a guest between two bare QEMUs in several passes, and compares their memory in the current directory."""
import json
import socket
import subprocess
import time
from contextlib import contextmanager
from pathlib import Path

ROUNDS, PASSES, COMPARED_BYTES = 5, 3, 0x50000
# The guest counts in 64 pages from 0x10000 on:
# cli; again: mov ax, 0x1000; page: mov ds, ax; inc dword [0]; add ax, 0x100; cmp ax, 0x5000; jne page; jmp again
GUEST = bytes.fromhex("fa b80010 8ed8 66ff060000 050001 3d0050 75f1 ebec")


@contextmanager
def qemu(*options):
    ours, theirs = socket.socketpair()
    process = subprocess.Popen(["qemu-system-x86_64", "-accel", "tcg", "-m", "32", "-nodefaults", "-display", "none",
                                "-drive", "file=guest,format=raw,if=virtio,readonly=on", "-mon", "qmp,mode=control",
                                "-chardev", f"socket,id=qmp,fd={theirs.fileno()}", *options],
                               pass_fds=[theirs.fileno()])
    theirs.close()
    replies = (reply for reply in map(json.loads, ours.makefile()) if "return" in reply or "error" in reply)

    def ask(command, **arguments):
        ours.sendall(json.dumps({"execute": command, "arguments": arguments}).encode())
        reply = next(replies)
        assert "return" in reply, reply
        return reply["return"]

    try:
        ask("qmp_capabilities")
        yield ask
    finally:
        process.kill()
        process.wait()


def wait_for(condition):
    deadline = time.monotonic() + 120
    while not condition():
        assert time.monotonic() < deadline, "QEMU makes no progress"
        time.sleep(.05)


def memory(ask):
    ask("pmemsave", val=0, size=COMPARED_BYTES, filename="memory")
    return Path("memory").read_bytes()


def has_made_passes(ask):
    state = ask("query-migrate")
    return state["status"] == "completed" or state.get("ram", {}).get("dirty-sync-count", 0) >= PASSES


def loses_writes():
    with qemu() as source, qemu("-S", "-incoming", "defer") as target:
        wait_for(lambda: memory(source)[0x7c00:].startswith(GUEST))
        target("migrate-incoming", uri="unix:stream")
        source("migrate-set-parameters", **{"max-bandwidth": 1 << 20, "downtime-limit": 1})
        source("migrate", uri="unix:stream")
        wait_for(lambda: has_made_passes(source))
        source("migrate-set-parameters", **{"downtime-limit": 60000})
        wait_for(lambda: source("query-migrate")["status"] == target("query-migrate")["status"] == "completed")
        assert any(memory(source)[0x4f000:]), "the guest has not counted"
        return memory(source) != memory(target)


Path("guest").write_bytes((GUEST.ljust(510, b"\0") + b"\x55\xaa").ljust(1 << 20, b"\0"))
losses = sum(loses_writes() for _ in range(ROUNDS))
assert losses == 0, f"{losses} of {ROUNDS} migrations have lost writes"
