# Headless Chromium through its debugging pipe, with mouse and keys as a user has them.
# Source: the Chrome DevTools Protocol.
# SPDX-License-Identifier: GPL-2.0-or-later
import base64
import json
import os
import select
import subprocess
import sys
import time
import traceback

FLAGS = ["--headless", "--remote-debugging-pipe", "--disable-gpu", "--disable-quic", "--no-first-run",
         "--disable-background-networking", "--disable-component-update", "--disable-sync", "--no-proxy-server",
         "--disable-dev-shm-usage", "--hide-scrollbars", "--host-resolver-rules=MAP * ~NOTFOUND, EXCLUDE 127.0.0.1"]
# In Cockpit our page is a frame.
PRELUDE = """const frame = document.querySelector("iframe[name$='/vrms']"), view = frame?.contentWindow ?? window;
const all = what => [...view.document.querySelectorAll(what)];
const find = (what, text = "") => all(what).find(one => one.checkVisibility() && one.textContent.includes(text));"""
KEYS = {"Tab": (9, "Tab", ""), "Enter": (13, "Enter", "\r"), "Escape": (27, "Escape", ""), " ": (32, "Space", " "),
        "Home": (36, "Home", ""), "ArrowDown": (40, "ArrowDown", ""), "F12": (123, "F12", "")}
PATIENCE_S = int(os.environ.get("VRMS_PAGE_PATIENCE_S", "120"))


class Browser:
    def __init__(self, home, prefix=()):
        """home: a folder that goes with the test.  prefix: words that run a program elsewhere."""
        flags = FLAGS + [f"--user-data-dir={home}/profile"] + ["--no-sandbox"] * (os.geteuid() == 0)
        script = 'mkdir -p "$0"; HOME=$0 TMPDIR=$0 exec chromium "$@" 3<&0 4>&1 </dev/null >"$0/log" 2>&1'
        self.process = subprocess.Popen([*prefix, "sh", "-c", script, home, *flags, "about:blank"],
                                        stdin=subprocess.PIPE, stdout=subprocess.PIPE)
        self.count, self.unread, self.session, self.errors = 0, b"", {}, []
        target = self.call("Target.createTarget", url="about:blank")
        self.session = self.call("Target.attachToTarget", flatten=True, **target)
        for domain in "Page", "Runtime", "Log":
            self.call(f"{domain}.enable")
        self.call("Emulation.setFocusEmulationEnabled", enabled=True)
        self.resize(1280)

    def close(self):
        self.process.stdin.close()
        self.process.wait(PATIENCE_S)

    def receive(self):
        while b"\0" not in self.unread:
            assert select.select([self.process.stdout], [], [], PATIENCE_S)[0], "Chromium does not answer"
            more = os.read(self.process.stdout.fileno(), 1 << 20)
            assert more, "Chromium has ended"
            self.unread += more
        message, _, self.unread = self.unread.partition(b"\0")
        return json.loads(message)

    def call(self, method, **params):
        self.count += 1
        self.process.stdin.write(json.dumps({"id": self.count, "method": method, "params": params, **self.session}).encode() + b"\0")
        self.process.stdin.flush()
        while (message := self.receive()).get("id") != self.count:
            told = message.get("params", {})
            trouble = told.get("exceptionDetails") or told.get("entry", {})
            is_ours = "/vrms/" in trouble.get("url", "") or trouble.get("url", "").startswith("file:")
            # noVNC 1.6 does not close the frame with which it tries H.264 (core/util/browser.js).
            is_ours &= not trouble.get("text", "").startswith("A VideoFrame was garbage collected")
            if is_ours and trouble.get("level", "error") == "error":
                self.errors.append(trouble)
        assert "error" not in message, message
        return message["result"]

    def value(self, code):
        answer = self.call("Runtime.evaluate", expression=f"{{{PRELUDE} {code}}}", returnByValue=True, awaitPromise=True)
        assert "exceptionDetails" not in answer, (code, answer["result"])
        return answer["result"].get("value")

    def texts(self, what):
        return self.value(f"all({what!r}).map(one => one.textContent)")

    def until(self, code):
        end = time.monotonic() + PATIENCE_S
        while not self.value(f"Boolean({code})"):
            assert time.monotonic() < end and not self.errors, (code, self.errors, self.value("view.document.body.innerText"))
            time.sleep(0.1)

    def sees(self, what, text=""):
        self.until(f"find({what!r}, {text!r})")

    def open(self, url):
        self.call("Page.navigate", url=url)
        self.until(f"location.href.startsWith({url!r}) && find('#hosts .tile')")

    def click(self, what, text=""):
        """For a page that stands still; on one that may move under the mouse, use()."""
        self.sees(what, text)
        place = self.value(f"""const it = find({what!r}, {text!r}); it.scrollIntoView({{block: "nearest"}});
            const box = it.getBoundingClientRect(), outer = frame?.getBoundingClientRect() ?? {{x: 0, y: 0}};
            ({{x: outer.x + box.x + box.width / 2, y: outer.y + box.y + box.height / 2}})""")
        for kind in "mousePressed", "mouseReleased":
            self.call("Input.dispatchMouseEvent", type=kind, button="left", clickCount=1, **place)

    def use(self, what, text=""):
        self.until(f"(it => it && (it.focus(), true))(find({what!r}, {text!r}))")
        self.press("Enter")

    def unfold(self, *folds):
        for fold in folds:
            if not self.texts(f"#{fold}-fold[open]"):
                self.use(f"#{fold}-fold > summary")

    def press(self, key, with_shift=False):
        number, code, text = KEYS.get(key) or (ord(key.upper()), f"Key{key.upper()}", key)
        event = {"key": key, "code": code, "windowsVirtualKeyCode": number, "modifiers": 8 * with_shift}
        self.call("Input.dispatchKeyEvent", type="keyDown", text=text, **event)
        self.call("Input.dispatchKeyEvent", type="keyUp", **event)

    def type(self, what, text):
        self.value(f"find({what!r}).focus(); find({what!r}).select()")
        self.call("Input.insertText", text=text)

    def resize(self, width, height=900, colours="light"):
        self.call("Emulation.setDeviceMetricsOverride", width=width, height=height, deviceScaleFactor=1, mobile=False)
        self.call("Emulation.setEmulatedMedia", features=[{"name": "prefers-color-scheme", "value": colours}])

    def photograph(self, name, width=1280, colours="light"):
        """Into tests/page of the present folder; nothing may stick out."""
        self.resize(width, 900, colours)
        self.until(f"all('html.dark').length == {int(colours == 'dark')}")
        assert self.value("view.document.documentElement.scrollWidth <= view.innerWidth"), f"wider than {width}"
        assert self.value("all('dialog').every(one => one.scrollWidth <= one.clientWidth)"), f"a dialog is wider than {width}"
        if not self.texts("dialog"):
            self.resize(width, min(4000, self.value("view.document.body.offsetHeight + innerHeight - view.innerHeight")), colours)
        os.makedirs("tests/page", exist_ok=True)
        with open(f"tests/page/{name}-{width}-{colours}.png", "wb") as file:
            file.write(base64.b64decode(self.call("Page.captureScreenshot", optimizeForSpeed=True)["data"]))
        self.resize(1280)


def same(got, wanted):
    assert got == wanted, f"{got!r} instead of {wanted!r}"


def run_cases(browser, *cases):
    """Each goes on where the one before has ended, so the first that fails is the last."""
    try:
        for case in cases:
            began = time.monotonic()
            case()
            same(browser.errors, [])
            print(f"# ok: {case.__name__.replace('_', ' ')} ({time.monotonic() - began:.1f} s)", flush=True)
    except AssertionError:
        traceback.print_exc()
        browser.photograph("failed")
        sys.exit(1)
    finally:
        browser.close()
