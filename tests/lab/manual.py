#!/usr/bin/python3
# SPDX-License-Identifier: GPL-2.0-or-later
"""Finds the commands in README.md, in doc/*.md and in the man pages.

manual.py show PAGE BEGINNING [COUNT]   prints the command that begins so, and the rest of its block
manual.py whole PAGE                    prints all commands of the page, each followed by a null character
manual.py settings PAGE BEGINNING       prints the fence "ini" that begins so
manual.py output PAGE BEGINNING         prints the output that the page shows behind that block
manual.py record PAGE BEGINNING TEXT    makes standard input that output
manual.py check SCRIPT...               fails unless each command is in a "typed" line or in manual.unrun,
                                        and no page has a lab's settings, a second spelling or a diary

PAGE is a file's name without its directory.  As in "hosts.md#reboot-a-host", it may name the heading at which the
search begins.  The man pages are the files in MAN_PAGES, or else those under VRMS_LAB_STAGE.

In Markdown, commands stand in a fence "sh", and their output in a fence "text" right behind it.  Where that output
has the line "[...]", record keeps only as many lines before and behind it as the page has now, unless TEXT would
be lost.  Lines that only a lab prints always become "[...]".
"""
import itertools
import os
import re
import shlex
import sys
import textwrap
from pathlib import Path

TOP = Path(__file__).resolve().parents[2]
GAP = "[...]"
# In a man page, other blocks show files, output or formats.
COMMAND = re.compile(r"(\./|vrms|fence_|crm|pcs |cibadmin|corosync-|stonith_|systemctl|apt|export |for |"
                     r"virsh|qemu-|sg_|[lvp][vg][a-z]+ |sudo |primitive |fencing_topology )")
LINES = r"(?:(?! *```).*\n)*"
EXAMPLE = re.compile(rf"(?m)^(?P<indent> *)```sh\n(?P<commands>{LINES}) *```\n"
                     rf"(?:\n* *```text\n(?P<output>{LINES}) *```\n)?")
# No example has these, because they are wrong or meaningless on real hosts.  A test adds what it needs.
LAB_ONLY = re.compile(r"--unsafe|migration_transport=tcp|qemu\+tcp:|--virt-type qemu|--token\b|token: \d{5}|"
                      r"realtime = no|(?i:(?:without|no) (?:systemd|KVM))|setsid -f|\bcron\b|fence_vrms_lab|"
                      r"lab-lun|Trial of .*: [\d.]+ (?:s|min)\b|\b0 showed a sign of life|\.console' of this host|"
                      r"--disk(?:-size | \w+=)\d+M|--memory (?:\d\d|[1-4]\d\d)M")
LAB_PAGES = {"rehearsing.md", "figures.md", "vrms-lab.8", "fence_vrms_lab.8"}
# The command is "vrms backup", except on the pages for a machine that may have only the package vrms-backup.
SECOND_SPELLING = re.compile(r"(?:^ *|`|^\.(?:Dl|Ic|Li|Ql) )vrms-backup [a-z]+")
BACKUP_PAGES = {"backup-apart.md", "vrms-backup.8"}
DIARY = re.compile(r"(?i)\b(?:for this manual|this run (?:had|was)|in a run (?:of|on)|output on this page is from|"
                   r"this (?:section|table) was)\b")


def pages():
    man = [Path(name) if Path(name).exists() else TOP / name for name in os.environ.get("MAN_PAGES", "").split()]
    staged = [path for path in Path(os.environ.get("VRMS_LAB_STAGE") or "/none").glob("usr/share/man/man?/*")
              if not path.is_symlink()]
    # The README of doc/ has no commands, and gives way to the one at the top.
    return {path.name: path for path in [*TOP.glob("doc/*.md"), TOP / "README.md", *(man or staged)]}


def split(block):
    """A command keeps its continuation lines and its comment."""
    return re.split(r"(?<!\\)\n+", block.strip())


def blocks(path):
    """Returns the offset and the commands of each block."""
    text = path.read_text()
    if path.suffix == ".md":
        return [(found.start(), split(textwrap.dedent(found["commands"]))) for found in EXAMPLE.finditer(text)]
    escapes = {"e": "\\", "\\": "\\", "-": "-", "&": "", "(dq": '"'}
    literal = [(found.start(), re.sub(r"\\(\(dq|[e\\&-])", lambda m: escapes[m[1]], found[1] or found[2]))
               for found in re.finditer(r"(?ms)^\.Dl (.*?\n)|^\.Bd -literal.*?\n(.*?)^\.Ed", text)]
    return [(offset, split(block)) for offset, block in literal if COMMAND.match(block)]


def heading_offset(path, anchor):
    for heading in re.finditer(r"(?m)^#+ (.*)", path.read_text()):
        if re.sub(r"[^\w -]", "", heading[1]).lower().replace(" ", "-") == anchor:
            return heading.start()
    sys.exit(f"{path.name} has no heading '{anchor}'")


def find(page, beginning):
    """Returns the page's path, the block's offset, and the block's commands from the wanted one on."""
    name, _, anchor = page.partition("#")
    path = pages().get(name) or sys.exit(f"there is no page {name}")
    start = heading_offset(path, anchor) if anchor else 0
    for offset, block in blocks(path):
        for at, command in enumerate(block):
            if offset >= start and command.startswith(beginning):
                return path, offset, block[at:]
    sys.exit(f"{page} has no command that begins with '{beginning}'")


def show(page, beginning, count=999):
    return find(page, beginning)[2][:int(count)]


def whole(name):
    for _, block in blocks(find(name, "")[0]):
        sys.stdout.write("".join(f"{command}\0" for command in block))
    return []


def settings(name, beginning):
    for block in re.findall(rf"(?m)^ *```ini\n({LINES})", find(name, "")[0].read_text()):
        if block.lstrip().startswith(beginning):
            return textwrap.dedent(block).splitlines()
    sys.exit(f"{name} has no settings that begin with '{beginning}'")


def output(page, beginning):
    path, offset, _ = find(page, beginning)
    example = EXAMPLE.match(path.read_text(), offset)
    return textwrap.dedent(example["output"] or "").splitlines() if example else []


def merge_gaps(lines):
    return [line for key, equal in itertools.groupby(lines) for line in ([GAP] if key == GAP else equal)]


def shorten(lines, shown):
    if GAP not in shown or len(lines) <= len(shown):
        return lines
    behind = shown[::-1].index(GAP)
    return merge_gaps([*lines[:len(shown) - behind - 1], GAP, *lines[len(lines) - behind:]])


def record(page, beginning, wanted):
    said = sys.stdin.read().strip("\n").splitlines()
    lines = merge_gaps(GAP if LAB_ONLY.search(line) else line.rstrip() for line in said)
    short = shorten(lines, output(page, beginning))
    if wanted in "\n".join(short):
        lines = short
    path, offset, _ = find(page, beginning)
    text = path.read_text()
    example = EXAMPLE.match(text, offset)
    fence = textwrap.indent("\n".join(["```", "", "```text", *lines, "```", ""]), example["indent"])
    path.write_text(text[:example.end("commands")] + fence + text[example.end():])
    return []


def commands(page, *selection):
    path, offset, _ = find(page, selection[0])
    # A task page needs each of its blocks typed, even if another one has the same command.
    return {(path.name, offset if path.suffix == ".md" else 0, command) for command in show(page, *selection)}


def has_indented_block(path):
    prose = re.sub(rf"(?m)^ *```.*\n{LINES} *```\n", "", path.read_text())
    return re.search(r"(?m)^\n {4}", prose)


def wording_faults(path):
    text = path.read_text()
    if path.suffix == ".md":
        examples = "".join(re.findall(rf"(?m)^ *```.*\n({LINES}) *```\n", text))
    else:
        examples = "\n".join(command for _, block in blocks(path) for command in block)
    rules = [(LAB_ONLY, examples, LAB_PAGES, "only a lab has"),
             (SECOND_SPELLING, text, BACKUP_PAGES, 'write "vrms backup" in'),
             (DIARY, " ".join(text.split()), set(), "a diary has")]
    return [f"{path.name}: {fault}: {found.strip('` ')}"
            for pattern, part, exempt, fault in rules if path.name not in exempt
            for line in part.splitlines() for found in pattern.findall(line)]


def check(*scripts):
    typed, unrun = set(), set()
    for script in scripts:
        for line in re.findall(r"""(?m)^\s*(?:\w+=(?:'[^']*'|"[^"]*"|\S*) )*typed (.*)""", Path(script).read_text()):
            typed |= commands(*shlex.split(line.partition(" # ")[0])[1:])
    for line in (TOP / "tests/lab/manual.unrun").read_text().splitlines():
        if not line.startswith("#"):
            page, beginning, _reason = line.split(" | ")
            unrun |= commands(page, beginning.removesuffix(" ..."), 999 if beginning.endswith(" ...") else 1)
    every = {(page, offset if path.suffix == ".md" else 0, command)
             for page, path in pages().items() for offset, block in blocks(path) for command in block}
    whole_pages = re.findall(r"(?m)^\s*typed_page (\S+)", "".join(Path(script).read_text() for script in scripts))
    typed |= {command for command in every if command[0] in whole_pages}
    faults = [f"{page}: neither typed nor in manual.unrun: {command}" for page, _, command in every - typed - unrun]
    faults += [f"{page}: an indented block needs a fence that says what it holds"
               for page, path in pages().items() if path.suffix == ".md" and has_indented_block(path)]
    faults += [fault for path in pages().values() for fault in wording_faults(path)]
    if faults:
        sys.exit("\n".join(sorted(faults)))
    return [f"{len(typed)} commands are typed, and {len(unrun)} are in manual.unrun"]


VERBS = {verb.__name__: verb for verb in (show, whole, settings, output, record, check)}
if len(sys.argv) < 3 or sys.argv[1] not in VERBS:
    sys.exit(__doc__)
for printed in VERBS[sys.argv[1]](*sys.argv[2:]):
    print(printed)
