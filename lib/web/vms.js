/* The VMs: a filter, and rows that open.
 * SPDX-License-Identifier: GPL-2.0-or-later */
"use strict";

const VM_LEVELS = {running: "ok", stopped: "off", paused: "warning", waiting: "warning", down: "error", lost: "error", failed: "error"};
const VM_COLUMNS = ["Name", "State", "Host", "Fails over to", "Memory", "CPU", "Last backup"];
const ROWS_FIRST = 20;
const vmList = {rows: new Map(), panels: new Map(), open: new Set()};

/* Outside the cluster two hosts may have a VM of one name. */
const keyOfVm = vm => vm.resource ?? `${vm.host}/${vm.name}`;

const levelOfVm = vm => VM_LEVELS[vm.state] ?? "busy";
const isTroubled = vm => ["error", "warning"].includes(levelOfVm(vm));
const troubledFirst = (one, other) => isTroubled(other) - isTroubled(one) || inOrder(one.name, other.name);

function vmsFrame() {
	addEventListener("beforeprint", () => {
		unfolded.add("all-vms");
		draw();
	});
	return [
		make("div", {id: "vms-tools"}),
		make("input", {id: "filter", type: "search", placeholder: "Filter by name, host or state", autocomplete: "off",
			"aria-label": "Filter by name, host or state", oninput: () => drawVms(page.status)}),
		make("table", {"aria-labelledby": "vms-title"},
			make("thead", make("tr", VM_COLUMNS.map(title => make("th", {scope: "col"}, title)))), make("tbody", {id: "rows"})),
		make("div", {id: "more"})];
}

function tellNextHost(vm) {
	const loss = page.status.hosts.find(host => host.name === vm.host)?.if_lost;

	if (!page.status.checkup) /* no CIB */
		return "not known";
	if (!vm.protected)
		return marked("note", "not protected");
	if (!loss)
		return "\u2013";
	return loss.barred || !vm.next_host ?
		marked("warning", vm.stays_down ?? "stays down") : named(vm.next_host);
}

function tellBackup(row) {
	const age = row?.last_s ? ago(row.last_s) : row ? "none" : "\u2013";

	return row?.alarms.length > 0 ? marked("warning", age, make("span.unseen", `, ${alarmWords(row)}`)) : age;
}

function reasonsOf(vm, shown) {
	const reasons = present([shown.why ?? vm.why, shown.failures, vm.trouble,
		page.status.problems.filter(one => one.id.startsWith("vm.") && one.id !== "vm.down" && one.names.includes(vm.name))
			.map(one => one.text),
		page.status.checkup?.findings.filter(one => one.level !== "note" && one.id !== "backup.late" &&
			one.object?.split("/").some(part => part === vm.name || part === vm.resource)).map(one => one.text)]);

	return reasons.length === 0 && vm.protected && vm.state === "stopped" ? ["It was told to stop."] : [...new Set(reasons)];
}

/* A line of "vrms explain", without its milliseconds, its host and its kind. */
function logLine(line) {
	const [, time, text] = line.match(/^(\S+ \S+)\.\d+ +(?:\S+ ms )?\S+ +vm +(\S.*)/) ?? [];

	return time ? [make("span.dim", time), " ", text] : make("code", line);
}

/* shown: of "vrms vm show --json", where commands can be run. */
function vmFacts(vm, backup, shown) {
	const facts = (title, lines) => lines?.length > 0 && fact(title, lines.map(line => make("div", line)));

	return [
		facts("State", [[vm.state, vm.host && [" on ", named(vm.host)],
			vm.since_s && ["running", "stopped", "down"].includes(vm.state) && ` since ${moment(1000 * vm.since_s)}`]]),
		facts("Why", reasonsOf(vm, shown)),
		facts("Starts after", vm.after?.map(name => [named(name), vm.waits_for?.includes(name) && ", which is not ready yet"])),
		facts("Fails over to", vm.host && [tellNextHost(vm)]),
		facts("Differs from its definition", shown.differences),
		facts("Cannot run on", shown.other_hosts),
		facts("Size", vm.memory_bytes && [[size(vm.memory_bytes), vm.cpus && `, ${counted(vm.cpus, "processor")}`,
			vm.load >= 0 && vm.cpus && `, ${percent(vm.load / vm.cpus)} busy`]]),
		facts("Disks", (shown.disks ?? vm.disks)?.map(disk => make("code", disk))),
		facts("Backup", backup && [[tellBackup(backup), `, ${counted(backup.points, "restore point")}`,
			backup.next_s && `; next backup: ${tellNextBackup(backup.next_s)}`]]),
		facts("Restore points", !page.tools && backup?.points > 0 && [copyable(shellLine(vrms("vm points", vm.name)))]),
		facts("Log", page.tools ? shown.events?.map(logLine) : [copyable(shellLine(vrms("vm log", vm.name)))]),
		facts("Not known", shown.error && [marked("warning", shown.error)])];
}

function vmPanel(vm, backup) {
	const row = lasting(vmList.panels, keyOfVm(vm), () => make("tr.opened", make("td", make("div.panel", make("dl.facts")))));

	row.firstChild.colSpan = VM_COLUMNS.length;
	row.update ??= page.tools?.machine(row.querySelector(".panel"));
	fill(row.querySelector("dl"), vmFacts(vm, backup, row.update?.(vm) ?? {}));
	return row;
}

function vmRow(vm, backup) {
	const key = keyOfVm(vm), isOpen = vmList.open.has(key);
	const row = lasting(vmList.rows, key, () => make("tr.vm", {onclick: () => {
		vmList.open[vmList.open.has(key) ? "delete" : "add"](key);
		drawVms(page.status);
	}}));

	if (row.vm !== vm || row.isOpen !== isOpen) {
		fill(Object.assign(row, {vm, isOpen}),
			make("th", {scope: "row"}, make("button", {type: "button", "data-key": key, "aria-expanded": isOpen}, named(vm.name))),
			[marked(levelOfVm(vm), vm.state, vm.waits_for && [" for ", named(vm.waits_for.join(", "))]),
				named(vm.host ?? "\u2013"), tellNextHost(vm),
				vm.memory_bytes ? size(vm.memory_bytes) : "\u2013",
				vm.load >= 0 && vm.cpus ? percent(vm.load / vm.cpus) : "\u2013", tellBackup(backup)].map(cell => make("td", cell)),
			page.tools?.shortcuts(vm));
	}
	return [row, isOpen && vmPanel(vm, backup)];
}

function drawVms(status) {
	const folded = text => text.normalize().toLowerCase();
	const words = folded(byId("filter").value).split(/\s+/).filter(Boolean);
	/* The filter searches all hosts.  Without it, the list has the VMs of the chosen host. */
	const host = words.length === 0 && status.hosts.find(one => one.name === victimName)?.name;
	const isWanted = vm => host ? vm.host === host :
		words.every(word => folded([vm.name, vm.resource, vm.host, vm.state].join(" ")).includes(word));
	const backups = new Map(status.backups?.vms?.map(row => [row.vm, row]));
	/* A row in which a command was chosen stays when that changes its host or state. */
	const isInUse = vm => vmList.open.has(keyOfVm(vm)) && vmList.panels.get(keyOfVm(vm))?.querySelector(".job");
	const found = status.vms.filter(vm => isInUse(vm) || isWanted(vm)).sort(troubledFirst);
	const [first, more] = shortened("all-vms", found, ROWS_FIRST);

	fill(byId("rows"), found.filter((vm, at) => at < first.length || isInUse(vm)).map(vm => vmRow(vm, backups.get(vm.name))));
	fill(byId("vms-note"), host ?
		[figure(found.filter(isWanted).length), " on ", named(host), " ", button("Show all hosts' VMs", () => chooseVictim(null), {class: "link"})] :
		[found.length < status.vms.length && `${figure(found.length)} of `, figure(status.vms.length)]);
	fill(byId("more"), more);
}
