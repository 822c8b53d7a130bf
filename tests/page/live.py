# live.py WORD...: see tests/lab/page.sh.  The words run vrms-lab for its lab.
# SPDX-License-Identifier: GPL-2.0-or-later
import subprocess
import time

from admin import LAB, browser, close_form, enter, in_node, log_in, open_form, row_says, run
from browser import run_cases, same

ODD = '<b>&"x"'


def the_page_shows_the_cluster():
    log_in()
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


def cockpits_switch_makes_it_dark():
    for style, count in ("dark", 1), ("auto", 0):
        browser.value(f"localStorage.setItem('shell:style', {style!r})")
        browser.until(f"all('html.dark').length == {count}")


def the_dry_run_refuses_a_migration():
    open_form("Migrate")
    enter(host="node1")
    browser.sees(".rehearsal .error", "cannot move, and stays on node2")
    browser.sees("dialog button:disabled", "Run")
    browser.photograph("error", colours="dark")
    close_form()


def a_button_migrates():
    browser.use("tr.vm button", ODD)
    same(browser.texts("tr.opened"), [])
    open_form("Migrate", ".shortcuts")
    enter(host="node3")
    run(f"vrms vm migrate '{ODD}' node3")
    row_says(ODD, "running", "node3")
    same(browser.texts(".chips"), ["", "", f"{ODD} web "])
    browser.sees("#storage", "/srv/disk/")
    assert ODD in in_node("node3", "virsh", "list")


def buttons_drain_and_undrain_a_host():
    browser.use(".tile", "node3")
    open_form("Drain", "#death")
    run("vrms drain node3")
    browser.sees(".tile[aria-expanded=true]", "node3 0 VMs drained")
    assert ODD in in_node("node2", "virsh", "list")
    browser.photograph("drained")
    open_form("Undrain", "#death")
    run("vrms undrain node3")
    browser.sees(".tile[aria-expanded=true] .ok", "online")
    for vm in ODD, "web":
        in_node("node1", "crm_resource", "--wait")
        if vm not in in_node("node3", "virsh", "list"):
            in_node("node1", "vrms", "vm", "migrate", vm, "node3")


def a_fence_test_can_be_called_off():
    open_form("Test fencing", "#death")
    browser.sees("dialog .line", "vrms fence test node3 --yes")
    browser.sees(".rehearsal pre", "A device with a wrong plug or address hits another host instead.")
    browser.sees("#dialog-title:focus")
    close_form()
    browser.sees("#death :focus", "Test fencing")
    open_form("Details", "#death")
    browser.sees("dialog .result", "Done")
    browser.sees("dialog pre", "node3")
    close_form()
    browser.use(".tile", "node3")


def a_backup_shows_in_its_section():
    browser.use("tr.vm button", ODD)
    open_form("Back up")
    run(f"vrms vm backup '{ODD}'")
    open_form("Restore points")
    browser.sees("dialog pre", f"{ODD}@1")
    close_form()
    browser.sees("#backups", "Next backup")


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


run_cases(browser, the_page_shows_the_cluster, cockpits_switch_makes_it_dark, the_dry_run_refuses_a_migration, a_button_migrates,
          buttons_drain_and_undrain_a_host, a_fence_test_can_be_called_off, a_backup_shows_in_its_section,
          a_crash_on_another_host_is_an_event, a_power_cut_is_told_without_a_reload)
