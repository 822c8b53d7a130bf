# live.py WORD...: see tests/lab/page.sh.  The words run vrms-lab for its lab.
# SPDX-License-Identifier: GPL-2.0-or-later
import subprocess
import sys
import time

from browser import Browser, run_cases, same

LAB = sys.argv[1:]
ODD = '<b>&"x"'
browser = Browser("/run/browser", [*LAB, "exec", "node1"])


def in_node(node, *words):
    return subprocess.run([*LAB, "exec", node, *words], stdout=subprocess.PIPE, text=True, check=True).stdout


def row_says(*cells):
    browser.sees("tr.vm", "".join(cells))


def run(line, result):
    browser.until(f"find('#vms .job .line')?.textContent == {line!r}")
    browser.use("#vms .job button", "Run")
    browser.sees("#vms .result :is(.ok, .error, .warning)")
    print("#", *browser.texts("#vms .job :is(.line, pre, .result)"), sep="\n#   ")
    same(browser.texts("#vms .result"), [result])


def migrate(host, result):
    browser.use("tr.opened button", "Migrate")
    browser.sees("#vms .job button", "Run")
    browser.value(f"find('select').value = {host!r}; find('select').dispatchEvent(new Event('change'))")
    run(f"vrms vm migrate '{ODD}' {host}", result)


def the_page_shows_the_cluster():
    browser.open("http://127.0.0.1:9090/vrms")
    browser.value("view.isFirstLoad = true")
    same(browser.texts(".tile strong"), ["node1", "node2", "node3"])
    same(browser.texts("tr.vm th"), [ODD, "web"])
    browser.sees("#tasks-note", "the doctor looked")
    browser.sees("#verdict", "Both VMs run.")
    browser.sees("#live .ok")
    browser.use("tr.vm button", ODD)
    browser.sees("tr.opened", "/srv/disk/odd.raw")
    same(browser.value("find('a.button').href"), "http://node2:9090/machines#/vm?name=%3Cb%3E%26%22x%22&connection=system")


def cockpits_switch_makes_it_dark():
    for style, count in ("dark", 1), ("auto", 0):
        browser.value(f"localStorage.setItem('shell:style', {style!r})")
        browser.until(f"all('html.dark').length == {count}")


def an_action_that_fails_shows_its_error():
    migrate("node1", "Failed: exit status 1")
    browser.sees(".job pre", "cannot move, and stays on node2")
    browser.photograph("error", colours="dark")


def a_button_migrates():
    migrate("node3", "Done")
    row_says(ODD, "running", "node3")
    assert ODD in in_node("node3", "virsh", "list")


def a_button_backs_up():
    browser.use("tr.opened button", "Back up")
    run(f"vrms vm snapshot '{ODD}'", "Done")
    browser.use("tr.opened button", "Revert")
    browser.sees(".job .line", f"vrms vm revert '{ODD}' @1")
    browser.photograph("revert", 400)
    browser.use(".job button", "Cancel")


def a_crash_on_another_host_is_an_event():
    # From here on without the look that the page takes after a quiet minute.
    browser.value("view.setTimeout = (wait => (work, ms, ...more) => ms < 60000 && wait(work, ms, ...more))(view.setTimeout); view.look()")
    in_node("node3", "virsh", "destroy", "web")
    browser.sees("#failures", "it ran again after")
    row_says("web", "running", "node3")
    assert '"started":"web","on":"node3"' in in_node("node1", "vrms", "events", "--json")


def a_power_cut_is_told_without_a_reload():
    in_node("node1", "crm_resource", "--wait")
    began = time.monotonic()
    subprocess.run([*LAB, "power", "off", "node3"], check=True)
    browser.sees(".tile.dead", "node3")
    print(f"# {time.monotonic() - began:.1f} s after the cut:", *browser.texts("#verdict"))
    browser.sees("#failures", "2 VMs ran again")
    row_says(ODD, "running", "node2")
    browser.sees("#verdict:not(.ok)", "Both VMs run. node3 is offline.")
    print(f"# {time.monotonic() - began:.1f} s after the cut:", browser.texts("summary")[0])
    assert browser.value("view.isFirstLoad")
    browser.photograph("cut")


run_cases(browser, the_page_shows_the_cluster, cockpits_switch_makes_it_dark, an_action_that_fails_shows_its_error, a_button_migrates,
          a_button_backs_up, a_crash_on_another_host_is_an_event, a_power_cut_is_told_without_a_reload)
