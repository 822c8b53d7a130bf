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


def run(line, result, place="tr.opened"):
    browser.until(f"find('{place} .job .line')?.textContent == {line!r}")
    browser.use(f"{place} .job button", "Run")
    browser.sees(f"{place} .result :is(.ok, .error, .warning)")
    print("#", *browser.texts(f"{place} .job :is(.line, pre, .result)"), sep="\n#   ")
    same(browser.texts(f"{place} .result"), [result])


def choose(value):
    browser.value(f"find('select').value = {value!r}; find('select').dispatchEvent(new Event('change'))")


def migrate(host, result, place="tr.opened"):
    browser.use(f"{place} button", "Migrate")
    browser.sees("#vms .job button", "Run")
    choose(host)
    run(f"vrms vm migrate '{ODD}' {host}", result)


def the_page_shows_the_cluster():
    browser.open("http://127.0.0.1:9090/vrms")
    browser.value("view.isFirstLoad = true")
    same(browser.texts(".tile strong"), ["node1", "node2", "node3"])
    same(browser.texts("tr.vm th"), [ODD, "web"])
    browser.sees("#tasks-note", "the doctor ran")
    browser.sees("#verdict", "Both VMs run.")
    browser.sees("#live .ok")
    same(browser.texts(".chips"), ["", f"{ODD} ", "web "])
    same(browser.texts("#failures-fold[open]"), [])
    browser.unfold("detection", "devices", "storage")
    browser.sees("#detection", "yes, 3 of 3 votes 2 needed")
    browser.sees("#detection .ok", "arriving: node1, node2 and node3")
    browser.sees("#devices .ok", "gives a second opinion on all hosts")
    browser.sees("#devices .ok", "fence_vrms_lab")
    browser.sees("#storage", "/srv/disk/ 2 disks")
    browser.sees("#backups", "No backup yet")
    browser.sees(".gauges", "CPU")
    assert "VRMS" in browser.value("view.fetch(find('#help a').href).then(answer => answer.ok ? answer.text() : '')")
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
    browser.use("#vms .job button", "Close")
    browser.use("tr.vm button", ODD)
    same(browser.texts("tr.opened"), [])
    migrate("node3", "Done", ".shortcuts")
    row_says(ODD, "running", "node3")
    same(browser.texts(".chips"), ["", "", f"{ODD} web "])
    browser.sees("#storage", "/srv/disk/")
    assert ODD in in_node("node3", "virsh", "list")


def buttons_drain_and_undrain_a_host():
    browser.use(".tile", "node3")
    browser.use("#death button", "Drain")
    run("vrms drain node3", "Done", "#death")
    browser.sees(".tile[aria-expanded=true]", "node3 0 VMs drained")
    assert ODD in in_node("node2", "virsh", "list")
    browser.photograph("drained")
    browser.use("#death button", "Undrain")
    run("vrms undrain node3", "Done", "#death")
    browser.sees(".tile[aria-expanded=true] .ok", "online")
    for vm in ODD, "web":
        in_node("node1", "crm_resource", "--wait")
        if vm not in in_node("node3", "virsh", "list"):
            in_node("node1", "vrms", "vm", "migrate", vm, "node3")


def a_fence_test_asks_first():
    browser.use("#death button", "Test fencing")
    run("vrms fence test node3", "The command needs your confirmation. Run it with --yes?", "#death")
    same(browser.texts("#death .line"), ["vrms fence test --yes node3"])
    browser.use("#death .job button", "Close")
    browser.use(".tile", "node3")


def every_restore_point_can_be_restored():
    for label, command in ("Back up", "backup"), ("Snapshot", "snapshot"):
        browser.use("tr.opened button", label)
        run(f"vrms vm {command} '{ODD}'", "Done")
    browser.use("tr.opened button", "Restore points")
    browser.sees("tr.opened .job pre", f"{ODD}@2")
    browser.use("tr.opened button[data-key=Restore]")
    browser.sees(".job .line", f"vrms vm restore '{ODD}' @2")
    same([text.split(" \u00b7 ")[0:3:2] for text in browser.texts("option")], [["@2", "snapshot"], ["@1", "backup"]])
    choose("@1")
    browser.photograph("restore", 390)
    run(f"vrms vm restore '{ODD}' @1", "Done")
    browser.sees("tr.opened .job pre", f"{ODD}@1")
    browser.sees("#backups", "Next backup")
    if ODD not in in_node("node3", "virsh", "list"):
        in_node("node1", "vrms", "vm", "migrate", ODD, "node3")


def a_button_adds_a_vm():
    browser.use("#vms-tools button", "Add a VM")
    browser.sees("#vms-tools input")
    browser.type("#vms-tools input", "/srv/vm/third.xml")
    run("vrms vm add /srv/vm/third.xml", "Done", "#vms-tools")
    row_says("third", "running")
    browser.photograph("added", colours="dark")
    browser.use("#vms-tools .job button", "Close")
    in_node("node1", "vrms", "vm", "remove", "--yes", "--force", "third")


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
    browser.sees(".tile.dead", "offline, fenced since 20")
    row_says(ODD, "running", "node2")
    browser.sees("#verdict:not(.ok)", "Both VMs run. node3 is offline.")
    print(f"# {time.monotonic() - began:.1f} s after the cut:", browser.texts("#failures summary")[0])
    assert browser.value("view.isFirstLoad")
    browser.photograph("cut")


run_cases(browser, the_page_shows_the_cluster, cockpits_switch_makes_it_dark, an_action_that_fails_shows_its_error, a_button_migrates,
          buttons_drain_and_undrain_a_host, a_fence_test_asks_first, every_restore_point_can_be_restored, a_button_adds_a_vm,
          a_crash_on_another_host_is_an_event, a_power_cut_is_told_without_a_reload)
