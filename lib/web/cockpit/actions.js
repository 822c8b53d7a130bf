/* Puts the buttons of the forms into the page.
 * SPDX-License-Identifier: GPL-2.0-or-later */
/* global CLUSTER_FORMS, HOST_FORMS, VM_FORMS, VmScreen, ask, button, byId, cockpit, counted, drawVms, fill, groupBy,
   isOff, keyOfVm, look, make, named, openForm, openScreen, page, shellLine, showOutput, vrms */
"use strict";

/* This only hides the buttons.  Cockpit itself refuses their commands (AS_ADMIN in commands.js). */
const access = cockpit.permission({admin: true});
const ticked = new Set();

const formsFor = (rows, subject) => rows.filter(row => (row.shows || access.allowed) && (row.when?.(subject) ?? true));
/* A button outlasts the status from which it was drawn. */
const vmNow = vm => page.status.vms.find(one => keyOfVm(one) === keyOfVm(vm)) ?? vm;
/* A command could take a name that two VMs have for the other one. */
const hasOwnName = vm => page.status.vms.filter(one => one.name === vm.name).length === 1;
const screenRow = {group: "Run", label: "Screen", when: vm => !isOff(vm), open: openScreen};
const formsOfVm = vm => hasOwnName(vm) ? formsFor([screenRow, ...VM_FORMS], vm) : [];

const vmButton = (row, vm, more) => button(row.label, event => {
	event.stopPropagation();
	return row.open ? row.open(vmNow(vm)) : openForm(row, vmNow(vm));
}, more);

function tick(vms, isOn) {
	vms.forEach(vm => ticked[isOn ? "add" : "delete"](keyOfVm(vm)));
	drawVms(page.status);
}

/* A button acts on those of the ticked VMs to which it applies. */
function severalButtons() {
	const tickedVms = () => page.status.vms.filter(vm => ticked.has(keyOfVm(vm)) && hasOwnName(vm));
	const vms = tickedVms();

	return vms.length > 0 && [make("strong", `${counted(vms.length, "VM")} ticked`),
		VM_FORMS.filter(row => row.isForSeveral && vms.some(row.when)).map(row =>
			button(row.label, () => openForm(row, {vms: tickedVms().filter(row.when)}))),
		button("Untick all", () => tick(page.status.vms, false), {class: "link"})];
}

page.tools = {
	host: host => make("div.buttons", make("strong", named(host.name)),
		formsFor(HOST_FORMS, host).map(row => button(row.label, () => openForm(row, host)))),

	/* Returns a button for a command of vrms that changes nothing. */
	reader: (label, words) => make("div.buttons", button(label, () => showOutput(label, words), {title: shellLine(words)})),

	doctor() {
		return this.reader("Ask the doctor now", vrms("doctor"));
	},

	/* Returns the check box for one VM, or for all that the table has found. */
	checkBox(key, label, vmsNow) {
		const isOn = vmsNow().length > 0 && vmsNow().every(vm => ticked.has(keyOfVm(vm)));

		return access.allowed && make("input", {type: "checkbox", "data-key": `tick ${key}`, "aria-label": label, checked: isOn ? "" : null,
			onclick: event => {
				event.stopPropagation();
				tick(vmsNow(), event.target.checked);
			}});
	},

	/* Returns all that a VM's row shows besides its status. */
	markOf: vm => [access.allowed, ticked.has(keyOfVm(vm))].join(),

	/* Returns the last cell of a VM's row.  The open row has the same buttons, so Tab skips these. */
	shortcuts: vm => make("td.shortcuts", formsOfVm(vm).filter(({label}) => ["Screen", "Start", "Stop", "Migrate"].includes(label))
		.map(row => vmButton(row, vm, {tabindex: -1, "aria-label": `${row.label} ${vm.name}`}))),

	/* It is called at each drawing of the table. */
	drawTable() {
		fill(byId("vms-tools"), make("div.buttons", formsFor(CLUSTER_FORMS).map(row => button(row.label, () => openForm(row)))));
		fill(byId("several"), access.allowed && severalButtons());
		VmScreen.shown?.update();
	},

	/* Adds buttons to a VM's panel.  Returns a function that is called with the VM at each drawing, and that returns
	 * what "vrms vm show" has said of it. */
	machine(panel) {
		const buttons = make("dl.facts.actions");
		let asked = null, failed = null, shown = {};

		panel.prepend(buttons);
		return vm => {
			const state = [vm.state, vm.host, vm.since_s, page.endedJobs].join();

			fill(buttons, [...groupBy(formsOfVm(vm), row => row.group)].map(([group, rows]) =>
				[make("dt", group), make("dd.buttons", rows.map(row => vmButton(row, vm)))]),
			!hasOwnName(vm) && make("dd.dim", "Several VMs have this name, so use \"vrms vm\" on its host."));
			if ((asked !== state || (shown.error && failed !== page.status)) && hasOwnName(vm)) {
				asked = state;
				shown = {disks: shown.disks, networks: shown.networks, events: shown.events};
				ask(vrms("vm show --json", vm.name)).then(answer => {
					shown = asked === state ? answer : shown;
					failed = page.status;
					drawVms(page.status);
				});
			}
			return shown;
		};
	},
};

access.addEventListener("changed", () => {
	if (!access.allowed)
		VmScreen.shown?.close();
	look();
});
byId("filter").after(make("div.buttons", {id: "several", role: "group", "aria-label": "The ticked VMs"}));
fill(byId("help"), make("a", {href: "manual/index.html", target: "_blank", rel: "noopener"}, "Help"));
