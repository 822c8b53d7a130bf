/* The VMs: a filter, and rows that open.
 * SPDX-License-Identifier: GPL-2.0-or-later */
"use strict";

const VM_LEVELS = {running: "ok", stopped: "off", paused: "warning", waiting: "warning", down: "error", lost: "error", failed: "error"};
const ROWS_FIRST = 20;
const vmList = {rows: new Map(), panels: new Map(), open: new Set(), found: [], sortedBy: null, direction: 1};

/* Outside the cluster two hosts may have a VM of one name. */
const keyOfVm = vm => vm.resource ?? `${vm.host}/${vm.name}`;

const levelOfVm = vm => VM_LEVELS[vm.state] ?? "busy";
const isTroubled = vm => ["error", "warning"].includes(levelOfVm(vm));
const troubledFirst = (one, other) => isTroubled(other) - isTroubled(one) || inOrder(one.name, other.name);

const addressesOf = vm => page.addresses?.get(keyOfVm(vm)) ?? [];
const loadOf = vm => vm.load >= 0 && vm.cpus ? vm.load / vm.cpus : undefined;

/* `order` returns the text or the number by which a column is sorted, and `width` is its share of the table. */
const VM_COLUMNS = [
	{title: "Name", width: 4, order: vm => vm.name},
	{title: "State", width: 3, order: vm => vm.state,
		cell: vm => marked(levelOfVm(vm), vm.state, vm.waits_for && [" for ", named(vm.waits_for.join(", "))])},
	{title: "Host", width: 2.6, order: vm => vm.host, cell: vm => named(vm.host ?? "\u2013")},
	{title: "Address", width: 3.6, order: vm => addressesOf(vm)[0], isShown: () => page.addresses?.size > 0,
		cell: vm => named(addressesOf(vm)[0] ?? "\u2013")},
	{title: "Fails over to", width: 3.2, order: vm => vm.next_host, cell: tellNextHost},
	{title: "Memory", width: 2.4, order: vm => vm.memory_bytes, cell: vm => vm.memory_bytes ? size(vm.memory_bytes) : "\u2013"},
	{title: "CPU", width: 1.7, order: loadOf, cell: vm => loadOf(vm) >= 0 ? percent(loadOf(vm)) : "\u2013"},
	{title: "Last backup", width: 3.2, order: (vm, backup) => backup && (backup.last_s ?? 0), cell: (vm, backup) => tellBackup(backup)}];

/* A VM without a value comes last in both directions. */
function orderOfVms(backups) {
	const valueOf = vm => vmList.sortedBy.order(vm, backups.get(vm.name)) ?? null;
	const compare = (one, other) => one === null || other === null ? (one === null) - (other === null) :
		vmList.direction * (typeof one === "string" ? inOrder(one, other) : one - other);

	return !vmList.sortedBy ? troubledFirst : (one, other) => compare(valueOf(one), valueOf(other)) || inOrder(one.name, other.name);
}

function columnHead(column) {
	const isSorted = vmList.sortedBy === column;
	const sort = () => {
		Object.assign(vmList, {direction: vmList.sortedBy === column ? -vmList.direction : 1, sortedBy: column});
		drawVms(page.status);
	};

	return make("th", {scope: "col", "aria-sort": isSorted ? vmList.direction > 0 ? "ascending" : "descending" : null},
		!column.cell && page.tools?.checkBox("", "Tick all VMs that were found", () => vmList.found), button(column.title, sort));
}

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
			make("thead", make("tr", {id: "heads"})), make("tbody", {id: "rows"})),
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
	if (page.status.backups && !page.status.backups.vms)
		return "not known";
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
			loadOf(vm) >= 0 && `, ${percent(loadOf(vm))} busy`]]),
		facts("Disks", (shown.disks ?? vm.disks)?.map(disk => make("code", disk))),
		facts("Network cards", shown.networks?.map(card => make("code", card))),
		facts("Addresses", addressesOf(vm)),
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
	fill(row.querySelector("dl:last-child"), vmFacts(vm, backup, row.update?.(vm) ?? {}));
	return row;
}

function vmRow(vm, backup, columns) {
	const key = keyOfVm(vm), isOpen = vmList.open.has(key);
	const mark = [isOpen, columns.length, addressesOf(vm), page.tools?.markOf(vm)].join();
	const row = lasting(vmList.rows, key, () => make("tr.vm", {onclick: () => {
		vmList.open[vmList.open.has(key) ? "delete" : "add"](key);
		drawVms(page.status);
	}}));

	if (row.vm !== vm || row.mark !== mark) {
		fill(Object.assign(row, {vm, mark}),
			make("th", {scope: "row"}, page.tools?.checkBox(key, `Tick ${vm.name}`, () => [vm]),
				make("button", {type: "button", "data-key": key, "aria-expanded": isOpen}, named(vm.name))),
			columns.slice(1).map(column => make("td", column.cell(vm, backup))),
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
		words.every(word => folded([vm.name, vm.resource, vm.host, vm.state, ...addressesOf(vm)].join(" ")).includes(word));
	const backups = new Map(status.backups?.vms?.map(row => [row.vm, row]));
	const found = vmList.found = status.vms.filter(isWanted).sort(orderOfVms(backups));
	const [first, more] = shortened("all-vms", found, ROWS_FIRST);
	const columns = VM_COLUMNS.filter(column => column.isShown?.() ?? true);

	byId("vms").style.setProperty("--columns", columns.map(column => `minmax(0, ${column.width}fr)`).join(" "));
	fill(byId("heads"), columns.map(columnHead), page.tools && make("th.shortcuts", {scope: "col"}, make("span.unseen", "Commands")));
	fill(byId("rows"), first.map(vm => vmRow(vm, backups.get(vm.name), columns)));
	page.tools?.drawTable();
	fill(byId("vms-note"), host ?
		[figure(found.length), " on ", named(host), " ", button("Show all hosts' VMs", () => chooseVictim(null), {class: "link"})] :
		[found.length < status.vms.length && `${figure(found.length)} of `, figure(status.vms.length)]);
	fill(byId("more"), more);
}
