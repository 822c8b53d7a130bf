# tasks.py WORD...: see tests/lab/page-forms.sh.  The guest is installer.S.
# SPDX-License-Identifier: GPL-2.0-or-later
import json
import subprocess

from admin import LAB, await_end, begin, browser, enter, in_node, log_in, open_form, row_says, run
from browser import run_cases, same

ODD = "-<i>$(id) 'x"
QUOTED = "'-<i>$(id) '\\''x'"
KEY = "ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIGhrtJUTAV4g2a3dVbXY8kLQmXxH0kYxF5W7xkC1n0Qp admin"
COLOURS = {"blue": "false,false,true", "green": "false,true,false", "red": "true,false,false",
           "magenta": "true,false,true"}


def shown(vm):
    return json.loads(in_node("node1", "vrms", "vm", "show", "--json", "--", vm))


def virsh(vm, *words):
    return in_node(shown(vm)["host"], "virsh", "-q", words[0], "--domain", vm, *words[1:])


def choose_vm(name):
    for _ in browser.texts("tr.opened"):
        browser.use("tr.vm button[aria-expanded=true]")
    browser.until(f"(it => it && (it.focus(), true))(all('tr.vm th button').find(one => one.textContent == {name!r}))")
    browser.press("Enter")


def names():
    return browser.texts("tr.vm th")


def options(key):
    browser.sees(f"dialog [name={key}]")
    return browser.value(f"(it => [...(it.list ?? it).options].map(one => one.value))(find('dialog [name={key}]'))")


def screen_is(colour, host=""):
    browser.sees("#screen .ok", f"Connected to {host}")
    browser.until("(it => it?.width > 100 && [...it.getContext('2d').getImageData(90, 90, 1, 1).data].slice(0, 3)"
                  f".map(part => part > 100).join())(find('#screen canvas')) == {COLOURS[colour]!r}")


def type_into_guest(key, colour):
    browser.use("#screen button", "Type into it")
    browser.press(key)
    screen_is(colour)


def photograph(name):
    for width in 1280, 390:
        for colours in "light", "dark":
            browser.photograph(name, width, colours)


def migrate(vm, host):
    if shown(vm)["host"] != host:
        row_says(vm, "running", shown(vm)["host"])
        open_form("Migrate")
        enter(host=host)
        run(f"vrms vm migrate {vm} {host}")
    same(shown(vm)["host"], host)


def the_form_offers_what_all_hosts_have():
    log_in()
    browser.sees("#verdict", "1 VM runs.")
    open_form("Create a VM", "#vms-tools")
    same(options("net"), ["guests", ""])
    same(options("storage"), ["/srv/disk", "/srv"])
    same(options("iso"), ["/srv/installer.iso"])
    browser.sees(".rehearsal", "Still to fill in: Name.")


def the_dry_run_refuses_before_the_button():
    in_node("node1", "cp", "/srv/installer.iso", "/root/here.iso")
    enter(name="old", iso="/srv/installer.iso", memory="32", cpus="1", gib="1")
    browser.sees(".rehearsal .error", "the name is taken")
    enter(name="web", iso="/root/here.iso")
    browser.sees(".rehearsal .error", "/root/here.iso")
    browser.press("Enter")
    browser.sees("dialog button:disabled", "Run")
    same(browser.texts(".job"), [])
    photograph("refusal")


def a_vm_is_created_with_a_cd():
    enter(iso="/srv/installer.iso")
    run("vrms vm add web --memory 32M --cpus 1 --net guests --disk /srv/disk/web.qcow2,size=1G "
        "--iso /srv/installer.iso")


def keys_install_the_guest_on_another_host():
    choose_vm("web")
    migrate("web", "node2")
    browser.click("tr.opened button", "Screen")
    screen_is("blue", "node2")
    browser.press("g")
    screen_is("green")
    browser.press("Tab")
    browser.sees("#screen canvas:focus")
    browser.press("F12", with_shift=True)
    browser.sees("#screen :focus", "Close")
    photograph("screen")


def the_screen_follows_migrations():
    for host, key, colour in ("node1", "r", "red"), ("node3", "g", "green"):
        migrate("web", host)
        browser.sees("#screen .ok", host)
        type_into_guest(key, colour)


def the_guest_boots_from_its_disk():
    open_form("CD")
    enter(ejects=True)
    run("vrms vm edit web --iso ''")
    assert "installer.iso" not in virsh("web", "domblklist")
    before = virsh("web", "domid")
    open_form("Restart")
    run("vrms vm restart web")
    assert virsh("web", "domid") != before
    screen_is("green")
    open_form("CD")
    enter(iso="/srv/installer.iso")
    run("vrms vm edit web --iso /srv/installer.iso")
    assert "installer.iso" in virsh("web", "domblklist")


def the_hardware_changes():
    open_form("Memory and processors")
    browser.sees(".rehearsal", "Nothing is changed yet.")
    enter(memory="48", cpus="2")
    run("vrms vm edit web --memory 48M --cpus 2")
    open_form("Enlarge a disk")
    enter(gib="1")
    run("vrms vm edit web --disk vda=+1G")
    assert str(2 << 30) in virsh("web", "domblkinfo", "vda")
    open_form("Add a disk")
    enter(gib="1")
    browser.sees("dialog .line", "/srv/disk/web-disk2.qcow2")
    enter(file="data.qcow2")
    run("vrms vm edit web --disk /srv/disk/data.qcow2,size=1G")
    open_form("Add a network card")
    run("vrms vm edit web --net guests")
    hardware = shown("web")["hardware"]
    same((hardware["memory_bytes"] >> 20, hardware["cpus"]), (48, 2))
    same((len(hardware["disks"]), len(hardware["cards"])), (3, 2))
    open_form("Stop")
    run("vrms vm stop web")
    browser.sees("#screen", "The VM does not run.")
    open_form("Unplug a disk")
    run("vrms vm edit web --remove vdb")
    open_form("Unplug a network card")
    run(f"vrms vm edit web --remove {hardware['cards'][1]['mac']}")
    same([len(shown("web")["hardware"][key]) for key in ("disks", "cards")], [2, 1])
    open_form("Start")
    run("vrms vm start web")
    screen_is("green")


def the_newest_backup_is_restored_in_place():
    open_form("Schedule")
    enter(backup="weekly")
    run("vrms vm edit web --backup weekly")
    same(shown("web")["backup_policy"], "weekly")
    open_form("Back up")
    run("vrms vm backup web")
    type_into_guest("r", "red")
    open_form("Snapshot")
    enter(name="all <b>red")
    run("vrms vm snapshot web 'all <b>red'")
    open_form("Restore")
    same(options("point"), ["@2", "@1"])
    browser.sees("dialog .news", "will lose all changes, also of their size, since @1")
    browser.sees(".rehearsal", "saved as the snapshot")
    enter(consent="wen")
    browser.sees("dialog button:disabled", "Run")
    photograph("restore")
    enter(consent="web")
    run("vrms vm restore web @1")
    screen_is("green")


def a_snapshot_is_restored_as_a_copy_and_deleted():
    open_form("Restore")
    same(options("point"), ["@3", "@2", "@1"])
    browser.sees("dialog .line", "vrms vm restore web @1")
    enter(point="@2", where="copy", name=" ")
    browser.sees(".rehearsal", "Still to fill in: Name of the copy.")
    browser.sees("dialog button:disabled", "Run")
    enter(name="web-restored")
    run("vrms vm restore web @2 --name web-restored --yes")
    open_form("Delete a snapshot")
    enter(point="@2")
    browser.sees("dialog .news", "snapshot \u00b7 all <b>red")
    enter(consent="web")
    run("vrms vm remove-snapshot web @2")
    assert "red" not in in_node("node1", "vrms", "vm", "snapshots", "web")
    choose_vm("web-restored")
    browser.use("tr.opened button", "Screen")
    browser.sees("#screen h2", "web-restored")
    screen_is("red")


def a_name_stays_text_until_its_vm_is_removed():
    open_form("Rename")
    enter(name=ODD)
    browser.sees(".rehearsal .warning", "would be restarted")
    run(f"vrms vm rename --yes -- web-restored {QUOTED}")
    browser.sees("#screen", "The status no longer lists this VM.")
    choose_vm(ODD)
    migrate_line = f"vrms vm migrate -- {QUOTED} node2"
    if shown(ODD)["host"] == "node1":
        open_form("Migrate")
        enter(host="node2")
        run(migrate_line)
    browser.use("tr.opened button", "Screen")
    browser.sees("#screen h2", ODD)
    screen_is("red")
    browser.use("#screen button", "Close")
    disk = shown(ODD)["hardware"]["disks"][0]["path"]
    open_form("Remove")
    browser.sees("dialog .news", "Its disks stay")
    enter(consent=f"{ODD} ")
    browser.sees("dialog button:enabled", "Run")
    enter(deletes=True)
    browser.sees("dialog .news", f"{disk} would be deleted")
    browser.sees("dialog button:disabled", "Run")
    photograph("remove")
    enter(consent=ODD)
    run(f"vrms vm remove --delete-disks -- {QUOTED} <<<{QUOTED}")
    same(in_node("node1", "find", "/srv/disk", "-path", disk), "")
    browser.until("all('tr.vm').length == 2")


def a_cloud_image_gets_its_key_and_is_cloned():
    open_form("Create a VM", "#vms-tools")
    enter(name="cloud", source="cloud")
    assert "/srv/cloud.qcow2" in options("image") and "/srv/disk/web.qcow2" not in options("image"), options("image")
    enter(image="/srv/cloud.qcow2", key=KEY, memory="32", cpus="1", gib="1", address="192.0.2.12/24")
    browser.sees(".rehearsal .ok")
    photograph("create")
    run("vrms vm import /srv/cloud.qcow2 --name cloud --memory 32M --cpus 1 --net guests --to /srv/disk --disk-size 1G "
        f"--address 192.0.2.12/24 --ssh-key /dev/stdin <<<'{KEY}'")
    in_node("node1", "grep", "-qF", KEY, shown("cloud")["hardware"]["disks"][-1]["path"])
    choose_vm("cloud")
    open_form("Clone")
    enter(name="twin")
    run("vrms vm clone cloud twin --running")
    row_says("twin", "running")


def the_table_is_sorted_and_has_addresses():
    facts = shown("web")
    in_node(facts["host"], "ip", "neighbour", "add", "192.0.2.77", "dev", "guests",
            "lladdr", facts["hardware"]["cards"][0]["mac"])
    log_in()
    row_says("web", "running", facts["host"], "192.0.2.77")
    same(names(), ["cloud", "old", "twin", "web"])
    for title, order in (("Address", "web cloud old twin"), ("Memory", "old cloud twin web"),
                         ("Memory", "web cloud twin old")):
        browser.click("#heads button", title)
        same(names(), order.split())
    browser.sees("[aria-sort=descending]", "Memory")


def several_vms_are_paused_at_once():
    for name in "cloud", "twin":
        browser.click(f"[aria-label='Tick {name}']")
    open_form("Pause", "#several")
    run("vrms vm pause cloud twin")
    same([shown(name)["state"] for name in ("cloud", "twin", "web")], ["paused", "paused", "running"])
    row_says("twin", "paused")
    photograph("several")
    browser.use("#heads input")
    browser.press(" ")
    browser.sees("#several", "4 VMs ticked")
    open_form("Resume", "#several")
    run("vrms vm resume cloud twin")
    same(shown("twin")["state"], "running")
    browser.use("#several button", "Untick all")


def long_work_outlasts_the_page_and_cockpit():
    choose_vm("web")
    browser.use("tr.opened button", "Screen")
    screen_is("green")
    type_into_guest("h", "magenta")
    open_form("Stop")
    begin("vrms vm stop web")
    browser.sees(".job:first-child .progress", "web: shutting down")
    log_in()
    browser.sees(".job:first-child:has(.busy) .progress", "web: shutting down")
    virsh("web", "destroy")
    await_end()
    same(shown("web")["state"], "stopped")
    lines = in_node("node1", "grep", "-F", "vrms vm stop web", "/var/log/vrms/journal.jsonl").splitlines()
    records = map(json.loads, lines)
    same([(record["origin"], record.get("status")) for record in records][-2:], [("Cockpit", None), ("Cockpit", 0)])


def a_command_can_be_interrupted():
    browser.use("#jobs button", "Clear ended")
    browser.until("!find('#jobs')")
    same(in_node("node1", "ls", "/run/vrms/jobs"), "")
    choose_vm("cloud")
    browser.use("tr.opened button", "Screen")
    screen_is("blue")
    type_into_guest("h", "magenta")
    open_form("Restart")
    begin("vrms vm restart cloud")
    browser.sees(".job .progress", "cloud: shutting down")
    browser.use(".job summary")
    browser.use(".job button", "Interrupt")
    await_end("Failed with exit status 1")
    browser.sees(".job[open] pre", "interrupted")
    photograph("failed")


def a_sick_host_says_what_it_lacks():
    host = shown("twin")["host"]
    subprocess.run([*LAB, "unplug", host, "guests"], check=True)
    browser.sees(".tile.sick", "sick: ")
    browser.until("/guests.*; .*VM/.test(find('.tile.sick .state').textContent)")
    print("#", *browser.texts(".tile.sick .state"))
    photograph("sick")
    subprocess.run([*LAB, "plug", host, "guests"], check=True)


def a_user_without_administrative_access_only_looks():
    log_in("setpriv", "--reuid", "nobody", "--regid", "nogroup", "--groups", "haclient")
    choose_vm("old")
    browser.sees("tr.opened button", "Whole log")
    same(browser.texts("#vms-tools button, .actions button, .shortcuts button, #vms input[type=checkbox], .job"),
         ["Restore points", "Whole log"])
    browser.value("view.startJob({command: 'vm stop', names: ['old']})")
    browser.sees(".job", "this needs administrative access")
    browser.value("view.openScreen({name: 'old', resource: 'old'})")
    browser.sees("#screen .warning", "this needs administrative access")
    same(shown("old")["state"], "running")


run_cases(browser, the_form_offers_what_all_hosts_have, the_dry_run_refuses_before_the_button,
          a_vm_is_created_with_a_cd, keys_install_the_guest_on_another_host, the_screen_follows_migrations,
          the_guest_boots_from_its_disk, the_hardware_changes, the_newest_backup_is_restored_in_place,
          a_snapshot_is_restored_as_a_copy_and_deleted, a_name_stays_text_until_its_vm_is_removed,
          a_cloud_image_gets_its_key_and_is_cloned, the_table_is_sorted_and_has_addresses,
          several_vms_are_paused_at_once, long_work_outlasts_the_page_and_cockpit, a_command_can_be_interrupted,
          a_sick_host_says_what_it_lacks, a_user_without_administrative_access_only_looks)
