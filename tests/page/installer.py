# installer.py CD DISK: builds installer.S into a CD that boots, and into a raw disk.
# Source: the El Torito specification.
# SPDX-License-Identifier: GPL-2.0-or-later
import struct
import subprocess
import sys
import tempfile
from pathlib import Path

with tempfile.TemporaryDirectory() as work:
    subprocess.run(["as", "--32", "-o", f"{work}/sector.o", Path(__file__).with_suffix(".S")], check=True)
    subprocess.run(["ld", "-m", "elf_i386", "-Ttext", "0x7c00", "--oformat", "binary",
                    "-o", f"{work}/sector", f"{work}/sector.o"], check=True)
    sector = Path(f"{work}/sector").read_bytes()[:512]

boot_record = b"\0CD001\1EL TORITO SPECIFICATION".ljust(71, b"\0") + struct.pack("<I", 19)
catalog = b"\1".ljust(28, b"\0") + b"\xaa\x55\x55\xaa" + struct.pack("<BBHBBHI", 0x88, 0, 0, 0, 0, 1, 20)
blocks = [b""] * 16 + [b"\1CD001\1", boot_record, b"\xffCD001\1", catalog, sector]
Path(sys.argv[1]).write_bytes(b"".join(block.ljust(2048, b"\0") for block in blocks))
Path(sys.argv[2]).write_bytes(sector.ljust(1 << 20, b"\0"))
