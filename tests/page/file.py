# See tests/lab/page-file.sh.
# SPDX-License-Identifier: GPL-2.0-or-later
import shlex
import time

from browser import Browser, run_cases, same
from scenes import NOW_S, WORK, loss, scene

NAMES = ['<b>&"x"', "</script><!--<img src=x>", "__proto__", "-it's  $(two)", "שרת 7", "long" * 30]
ERROR = {"id": "host.autostart", "level": "error", "text": "libvirt of n2 starts a second web1 at each boot",
         "host": "n2", "mend": "virsh autostart --disable --domain=web1"}
browser = Browser(f"{WORK}/browser")


def photograph(name):
    for width in 1280, 390:
        for colours in "light", "dark":
            browser.photograph(name, width, colours)


def open_folds():
    return browser.texts(".fold[open] h2")


def vms_begin_above(desktop_px, phone_px):
    for width, limit in (390, phone_px), (1280, desktop_px):
        browser.resize(width)
        top = browser.value("find('tr.vm').getBoundingClientRect().top + scrollY")
        assert top < limit, f"at a width of {width}, the first VM is at {top}"


def a_sound_cluster_is_green():
    browser.open(scene("sound", 3, 26))
    same(browser.texts("#verdict.ok"), ["Good: All 26 VMs run. Any one host may fail: every VM comes back."])
    same(browser.texts("h2"), ["To do", "Hosts", "Virtual machines", "Quorum", "Fence devices", "Storage", "Backups", "Last failures"])
    same((open_folds(), len(browser.texts(".gist > .ok"))), ([], 6))
    same(browser.texts(".tile:first-child .chip"), [f"web{number}" for number in range(1, 27, 3)])
    vms_begin_above(500, 844)
    photograph("sound")
    browser.sees("#backups-note", "26 of 26 VMs up to date")
    browser.unfold("detection", "devices", "storage", "backups", "failures")
    browser.sees("#backups", "passed 2\xa0days ago")
    browser.sees("#backups .facts", "Next backup" + time.strftime("%F %R", time.gmtime(NOW_S + 5 * 3600)))
    browser.sees("#detection", "Quorumyes, 3 of 3 votes 2 neededToken time-out3.00\xa0s")
    same(browser.texts("#devices .ok"), ["power fences all hostsfence_vrms_libvirt", ""])
    browser.sees("#storage", "/run/work/ 1 disk")
    same(browser.texts(".gauges")[0], "Memory52\xa0%CPU5\xa0%")
    browser.photograph("unfolded")


def failures_share_one_scale():
    widths = browser.value("all('#failures .bar').map(bar => [...bar.children].reduce((sum, part) => sum + part.offsetWidth, 0))")
    same([round(4 * width / widths[1], 1) for width in widths], [2.0, 4.0, 0.5])
    browser.sees("#failures", "second opinion 0.02\xa0s")


def each_part_of_a_fail_over_has_the_right_name():
    def parts(steps, **more):
        story = loss("n3", 1, 1000, steps, {"web3": 9000}) | more
        browser.open(scene("parts", 3, 3, told_first={"losses": [story], "vm_failures": []}))
        return [text.strip().replace("\xa0s", "") for text in browser.texts("#failures .legend > span")]

    same(parts({"asked": 3000, "verdict": 3020, "fenced": 4000}),
         ["detection 2.20", "Pacemaker 3.00", "second opinion 0.02", "fencing 0.98", "VM start 5.00"])
    same(parts({"fenced": 4000}), ["detection 2.20", "Pacemaker and fencing 4.00", "VM start 5.00"])
    same(open_folds(), ["Last failures"])
    same(parts({"asked": -900, "verdict": -880, "fenced": -500}), ["second opinion 0.02", "fencing 0.38", "new membership 0.50", "VM start 9.00"])
    browser.sees("#failures-fold:not([open]) .gist:has(.note)", "n3 was fenced by Pacemaker or an admin")
    late_line = {"stop": {"resource": "web1", "operation": "stop", "node": "n1", "after_ms": 3200}}
    same(parts({"asked": 3000, "verdict": 3020, "fenced": 4000}, actions=late_line),
         ["detection 2.20", "waiting for a running action 3.00", "Pacemaker 0.00", "second opinion 0.02", "fencing 0.98", "VM start 5.00"])


def an_offline_host_says_since_when():
    def tile(expected, *absences):
        state = [('(uname="n3") crmd="online" in_ccm="true" join="member" expected="member">(?s:.*?)</node_state>',
                  f'\\1 crmd="offline" in_ccm="false" join="down" expected="{expected}"></node_state>')]
        told = [{"host": "n3", "at_ms": 1000 * (NOW_S - age_s), "fenced": fenced, "orderly": orderly} for age_s, fenced, orderly in absences]
        browser.open(scene("offline", 3, 6, edits=state, told_first={"absences": told}, renamed={"web4": "new"}))
        return browser.texts(".tile.dead .small:not(.chips)")

    since = time.strftime("since %F %T (3\xa0h ago)", time.gmtime(NOW_S - 10800))
    same(tile("down"), ["offline", "No journal says since when."])
    same(tile("member", (10800, False, False)), ["lost, not fenced yet", since])
    same(tile("down", (10800, False, True), (90000, True, False)), ["offline, shut down", since])
    same(tile("down", (10800, True, False), (10799, False, False)), ["offline, fenced", since])
    browser.sees("#detection .warning", "silent: n3")
    browser.sees("#backups", "No backup yetnewNext backupdue now")
    same(browser.texts("#backups .late"), [])
    photograph("offline")


def keys_do_what_the_mouse_does():
    browser.value("find('.tile').focus()")
    browser.press("Tab")
    browser.press("Enter")
    browser.sees("#spoken", "If n2 failed now: 9 VMs would start again elsewhere.")
    browser.sees(".tile:focus[aria-expanded=true]", "n2")
    same(browser.texts("tr.vm > :nth-child(3)"), ["n2"] * 9)
    browser.press("Escape")
    same((browser.texts("#death"), browser.texts("#vms-note")), ([], ["26"]))
    browser.use("tr.vm button", "web1")
    browser.sees("tr.opened", "vda /run/work/web1.qcow2")
    browser.sees("tr.vm :focus", "web1")
    controls = [node for node in browser.call("Accessibility.getFullAXTree")["nodes"]
                if node.get("role", {}).get("value") in ("button", "searchbox", "region", "table")]
    assert len(controls) > 20 and all(node["name"]["value"] for node in controls), controls


def green_needs_the_doctors_word():
    browser.open(scene("unexamined", 3, 3, findings=None))
    browser.sees("#verdict.busy", "the doctor has not run")
    browser.open(scene("error", 3, 3, findings=[ERROR]))
    browser.sees("#verdict.error", "Do not count on a fail-over: 1 error must be fixed.")
    same(browser.texts(".tasks code"), [ERROR["mend"]])
    browser.open(scene("unfenced", 3, 3, edits=[('"n1 n2 n3"', '"n1 n2"')]))
    browser.sees("#verdict.error", "If n3 fails, its VMs do not come back: nothing can fence it.")
    browser.sees("#devices-note", "Error: none for n3")
    browser.sees("#devices", "power fences n1 and n2")
    browser.click(".tile", "n3")
    same(browser.texts(".places dt, .places dd"), ["not started", "web3"])


def no_error_is_hidden_and_no_warning_has_a_tick():
    errors = [ERROR | {"id": f"vm.check{number}", "text": f"error {number}"} for number in range(4)]
    warning = {"id": "fence.wrong-host", "level": "warning", "text": "power would switch another host off"}
    browser.open(scene("hidden", 3, 3, findings=[*errors, warning]))
    same((len(browser.texts("#tasks li")), open_folds()), (4, ["To do", "Fence devices"]))
    browser.sees("#devices .warning", warning["text"])


def a_fold_follows_its_trouble_and_the_reader():
    def after(change):
        browser.value(f"page.status = structuredClone(page.status); page.status.{change}; draw()")
        return open_folds()

    browser.open(scene("folds", 3, 3))
    browser.unfold("devices")
    same(after("storage[0].free_bytes = 1"), ["Fence devices", "Storage"])
    browser.sees("summary:focus", "Fence devices")
    same(after("storage = []"), ["Fence devices"])
    same(after("beats.slots[2].state = 'silent'"), ["Quorum", "Fence devices"])
    browser.use("summary", "Quorum")
    same(after("at_s += 60"), ["Fence devices"])
    same(after("quorate = false"), ["Quorum", "Fence devices"])
    same(after("vm_failures[0].at_ms = Date.now()"), ["Quorum", "Fence devices", "Last failures"])
    after("vms.forEach(vm => Object.assign(vm, {host: 'n1'}, vm.name === 'web3' && {state: 'paused'}))")
    same(browser.texts(".chip:first-child"), ["paused: web3"])
    browser.open(browser.value("location.href") + "?again")
    same(open_folds(), ["Fence devices"])


def a_silent_repository_does_not_look_empty():
    browser.open(scene("silent", 3, 3))
    browser.value("page.status = structuredClone(page.status); page.status.backups = {slow: true, vms: null}; draw()")
    same(browser.texts("tr.vm > :last-child"), ["not known"] * 3)


def only_commands_can_be_copied():
    fixes = {"add a second level, a switched outlet or fence_vrms_scsi (vrms_luns(7))": [],
             "sbd does not run: enable it on each host": [],
             "give 'a: vrms leave' a host name of its own": [],
             "repair the device, then: stonith_admin --reboot n2": ["stonith_admin --reboot n2"],
             "on n2: systemctl enable vrmsd; systemctl restart vrmsd": ["systemctl enable vrmsd; systemctl restart vrmsd"],
             r"vrms vm edit 'it'\''s, # odd' # give it its own": [r"vrms vm edit 'it'\''s, # odd'"],
             "crm_attribute -n a -v b,c; delete any value, then: vrms setup": ["crm_attribute -n a -v b,c", "vrms setup"]}
    browser.open(scene("fixes", 3, 3, findings=[{"id": ERROR["id"], "level": "error", "text": f"fault {at}", "mend": fix}
                                                for at, fix in enumerate(fixes)]))
    same(browser.texts(".tasks li > :nth-child(2)"), ["fault 0 Show 6 similar"])
    browser.use(".tasks button", "Show 6 similar")
    same(browser.value("all('.mend').map(fix => [...fix.querySelectorAll('code')].map(one => one.textContent))"), list(fixes.values()))
    same([text.replace("Copy", "") for text in browser.texts(".mend")], [fix.replace("# give", "give") for fix in fixes])
    browser.photograph("fixes")


def a_roll_shows_its_progress_and_its_trouble():
    def roll(state, reason):
        record = dict(id=1, state=state, hosts="n1 n2", done=1, phase="drain", reason=reason, since=1, boot=1, timeout=1, attempt=1, risk=0)
        pairs = "".join(f'<nvpair id="r-{key}" name="vrms-roll-{key}" value="{value}"/>' for key, value in record.items())
        browser.open(scene("roll", 3, 3, edits=[('<nvpair id="p-cluster__name"', pairs + r"\g<0>")]))

    roll("running", "")
    browser.sees("#roll", "Roll: 1 of 2 hosts done; n2 is being drained.")
    browser.photograph("roll")
    roll("failed", "n3 has left the cluster")
    browser.sees("#tasks", "the roll has stopped: n3 has left the cluster")


def a_forecast_names_who_finds_no_room():
    browser.open(scene("tight", 3, 26, edits=[('(n[13]-hv_memory" name="hv_memory" value=)"\\d+', '\\1"12288')],
                       findings=[ERROR], late=["web4"], renamed={"-数据 库": "db1"}))
    same(browser.texts(".tile.fatal strong"), ["n2"])
    browser.click(".tile", "n2")
    browser.sees("#death", "7 VMs would start again elsewhere; 2 would stay down.")
    same(browser.texts(".places dt"), ["no room", "to n1", "to n3"])
    same(browser.texts(".tile em"), [" +3", "100\xa0%", "6\xa0%", " +4", "100\xa0%", "6\xa0%"])
    browser.sees("#backups", "web4: too old (31\xa0h ago)")
    browser.unfold("failures")
    browser.click("#failures summary")
    browser.click("tr.vm", "web5")
    photograph("tight")


def names_stay_text():
    browser.open(scene("names", 3, 9, renamed={f"web{3 + at}": name for at, name in enumerate(NAMES)}, late=NAMES))
    browser.click(".tile", "n3")
    for name in NAMES:
        browser.type("#filter", name)
        same(browser.texts("tr.vm th"), [name])
        browser.click("tr.vm")
        same(shlex.split(browser.texts("tr.opened .command code")[0])[3:], ["--"] * (name[0] == "-") + [name])
    same(browser.texts("img, bdi *"), [])
    browser.photograph("names", 390)
    assert "&lt;/script&gt;" in (WORK / "names.html").read_text(), "not in the text for readers without scripts"


def a_thousand_vms_begin_near_the_top():
    browser.open(scene("large", 40, 1000, edits=[('(n17-standby" name="standby" value=)"off', '\\1"on')], late=["web4", "web70"]))
    same((len(browser.texts(".tile")), len(browser.texts("tr.vm"))), (8, 20))
    same(browser.texts(".chips")[1], "web1 web41 web81 web121 web161 20 more")
    photograph("large")
    vms_begin_above(900, 1600)
    same([text for text in browser.texts(".tasks code") if "n17" in text], ["vrms drain n17"])
    browser.use("#more button", "Show all 1,000")
    same(len(browser.texts("tr.vm")), 1000)
    browser.click(".tile", "n17")
    browser.sees("#vms-note", "25 on n17")
    browser.value("page.status.hosts.find(host => host.name === 'n17').state = 'online'; draw()")
    same(browser.texts(".tile[aria-expanded=true] strong"), ["n17"])
    browser.type("#filter", "N40 web10")
    same(browser.texts("tr.vm th, #vms-note"), ["1 of 1,000", "web1000"])


def of_many_hosts_those_in_trouble_come_first():
    browser.open(scene("many", 250, 250, edits=[('(n170-standby" name="standby" value=)"off', '\\1"on')], ring=["3"]))
    same((len(browser.texts(".tile")), browser.texts(".tile strong")[:5]), (8, ["n170", "n251", "n252", "n253", "n1"]))
    browser.photograph("many", 1280, "light")
    browser.click("#hosts-note button", "Show all 253")
    same(len(browser.texts(".tile")), 253)


run_cases(browser, a_sound_cluster_is_green, failures_share_one_scale, keys_do_what_the_mouse_does,
          each_part_of_a_fail_over_has_the_right_name, an_offline_host_says_since_when,
          no_error_is_hidden_and_no_warning_has_a_tick,
          green_needs_the_doctors_word, a_fold_follows_its_trouble_and_the_reader, only_commands_can_be_copied,
          a_silent_repository_does_not_look_empty, a_roll_shows_its_progress_and_its_trouble,
          a_forecast_names_who_finds_no_room, names_stay_text,
          a_thousand_vms_begin_near_the_top, of_many_hosts_those_in_trouble_come_first)
