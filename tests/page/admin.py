# What an admin does in the page of a lab.  The arguments of the program run vrms-lab for that lab.
# Inside a form the admin has only the keyboard.
# SPDX-License-Identifier: GPL-2.0-or-later
import subprocess
import sys

from browser import Browser, same

LAB = sys.argv[1:]
browser = Browser("/run/browser", [*LAB, "exec", "node1"])


def in_node(node, *words):
    return subprocess.run([*LAB, "exec", node, *words], stdout=subprocess.PIPE, text=True, check=True).stdout


def log_in(*as_user):
    """Ends the last Cockpit, and opens the page in a new one.  `as_user` are words that run a program as another user.
    Whoever reaches the port of a --local-session is its user, so the port is on the node's own loopback.
    The bridge of Cockpit 337 dies without a system bus, and an empty one will do."""
    browser.call("Page.navigate", url="about:blank")
    script = """set -e
        [ ! -e /run/admin/pid ] || ! kill "$(cat /run/admin/pid)" || tail --pid "$(cat /run/admin/pid)" -f /dev/null
        rm -rf /run/admin
        install -d -m 777 /run/admin
        unset VRMS_SSH
        export HOME=/run/admin XDG_RUNTIME_DIR=/run/admin DBUS_SYSTEM_BUS_ADDRESS=unix:path=/run/admin/system
        "$@" dbus-daemon --session --fork --address $DBUS_SYSTEM_BUS_ADDRESS >/run/admin/log 2>&1
        "$@" /usr/lib/cockpit/cockpit-ws --no-tls --address 127.0.0.1 --port 9090 \\
            --local-session cockpit-bridge >/run/admin/log 2>&1 &
        echo $! >/run/admin/pid
        timeout 60 bash -c 'until : </dev/tcp/127.0.0.1/9090; do sleep 0.1; done 2>/dev/null'
        no_proxy='*' timeout 60 python3 -c 'import urllib.request as u; u.urlopen("http://127.0.0.1:9090/vrms")' ||
            { cat /run/admin/log >&2; exit 1; }"""
    in_node("node1", "sh", "-c", script, "-", *as_user)
    browser.open("http://127.0.0.1:9090/vrms")


def row_says(*cells):
    browser.sees("tr.vm", "".join(cells))


def open_form(label, place="tr.opened"):
    browser.use(f"{place} button[data-key={label!r}]")
    browser.sees("dialog[open]")


def close_form():
    browser.press("Escape")
    browser.until("!find('dialog')")


def tab_to(what):
    browser.sees(f"dialog {what}")
    for _ in range(40):
        if browser.texts(f"dialog {what}:focus"):
            return
        if browser.texts("dialog .buttons :focus:last-of-type"):
            break
        browser.press("Tab")
    for _ in range(40):
        if browser.texts(f"dialog {what}:focus"):
            return
        browser.press("Tab", with_shift=True)
    raise AssertionError(f"Tab does not reach {what}")


def enter(**values):
    """Fills fields in.  True ticks a check box."""
    for key, value in values.items():
        tab_to(f"[name={key}]")
        field = f"find('dialog [name={key}]')"
        if value is True:
            browser.press(" ")
        elif browser.texts(f"select[name={key}]"):
            browser.press("Home")
            for _ in range(browser.value(f"[...{field}.options].map(one => one.value)").index(value)):
                browser.press("ArrowDown")
        else:
            browser.type(f"dialog [name={key}]", value)


def begin(line):
    browser.until(f"find('dialog .line')?.textContent == {line!r} && find('.rehearsal :is(.ok, .warning, .error)')")
    same(browser.texts(".rehearsal .error"), [])
    tab_to("button.primary")
    browser.press("Enter")
    browser.until(f"!find('dialog') && find('.job code')?.textContent == {line!r}")


def await_end(result="Done"):
    browser.sees(".job:first-child :is(.ok, .warning, .error)")
    said = "\n".join(browser.texts(".job:first-child :is(code, pre)"))
    print("#  ", said.strip().replace("\n", "\n#     "), flush=True)
    same(browser.texts(".job:first-child [role=status]"), [result])


def run(line):
    begin(line)
    await_end()
