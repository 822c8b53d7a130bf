/* The buttons of the page in Cockpit, and the commands behind them.
 * SPDX-License-Identifier: GPL-2.0-or-later */
/* global Desk, ask, button, byId, cockpit, drawVms, fill, isUp, keyOfVm, lasting, look, make, moment, named, page, present, run, vmList, vrms */
"use strict";

async function pointsOf(vm) {
	const {points, error} = await ask(vrms("vm points --json", vm.name));
	const describe = point => present([`@${point.sequence}`, moment(1000 * point.time), point.keep ? "snapshot" : "backup", point.note]);

	/* The first choice is preselected, so the VM's own backups come before other points. */
	points?.reverse().sort((one, other) => other.backup - one.backup);
	return points?.length > 0 ? {choices: points.map(point => [`@${point.sequence}`, describe(point).join(" \u00b7 ")])} :
		{error: error ?? "This VM has no restore point yet."};
}

/* The status may have kept the repository's last answer, which "vrms checkup" renews. */
const askRepository = () => run(vrms("checkup")).then(look);

function targetsOf(vm) {
	const now = page.status.vms.find(one => keyOfVm(one) === keyOfVm(vm));
	const hosts = page.status.hosts.filter(host => host.state === "online" && host.name !== now?.host);

	return {choices: [["", "the host that the planner picks"], ...hosts.map(host => [host.name, host.name])]};
}

function actionsOf(vm) {
	const isOff = ["stopped", "down"].includes(vm.state);
	const isAlone = page.status.vms.filter(one => one.name === vm.name).length === 1;
	const of = command => choice => vrms(`vm ${command}`, ...present([vm.name, choice]));

	/* Else the name may mean the other one. */
	return !isAlone ? [] : present([
		isOff && {label: "Start", words: of("start"), note: "Starts the VM."},
		vm.state === "waiting" && {label: "Boot now", words: of("resume"), note: "Lets the VM boot without waiting for the others."},
		vm.state === "paused" && {label: "Resume", words: of("resume"), note: "Resumes the paused VM."},
		vm.state !== "stopped" && {label: "Stop", words: of("stop"), note: "Shuts the guest down. It stays off until it is started."},
		!isOff && {label: "Migrate", words: of("migrate"), note: "Moves the running VM to", choose: "Host",
			prepare: () => targetsOf(vm)},
		{label: "Back up", words: of("backup"), after: askRepository,
			note: "Takes a restore point now. It is pruned like those of the scheduled backups."},
		{label: "Snapshot", words: of("snapshot"), after: askRepository, note: "Takes a restore point that is kept until you remove it."},
		{label: "Restore points", words: of("points"), isHarmless: true},
		{label: "Restore", words: of("restore"), after: askRepository, choose: "Restore point", prepare: () => pointsOf(vm),
			note: "Stops the VM, saves its present disks as a snapshot, and restores them from"},
		{label: "Whole log", words: of("log"), isHarmless: true}]);
}

function hostActionsOf(host) {
	const of = command => () => vrms(command, host.name);

	return present([
		host.online && {label: "Drain", words: of("drain"),
			note: "Migrates the host's VMs to other hosts. The host takes no VMs until you undrain it."},
		host.state !== "online" && {label: "Undrain", words: of("undrain"), note: "Lets the host take VMs again."},
		/* The command would end with the host that runs it. */
		host.online && host.name !== page.status.node && {label: "Test fencing", words: of("fence test"),
			note: "Drains the host, really fences it, and waits until it is back."},
		{label: "Details", words: of("node show"), isHarmless: true}]);
}

/* Another host's page is opened in that host's Cockpit: whether one Cockpit connects to
 * other hosts depends on AllowMultiHost in cockpit.conf(5). */
function screenLink(vm) {
	const path = `/machines#/vm?name=${encodeURIComponent(vm.name)}&connection=system`;
	const title = `Cockpit's page for machines on ${vm.host} (package cockpit-machines)`;
	const label = ["Screen on ", named(vm.host)];

	if (vm.host === page.status.node && parent !== window) {
		return make("a.button", {href: path, title, "data-key": "screen", onclick: event => {
			event.preventDefault();
			cockpit.jump(path);
		}}, label);
	}
	const address = new URL(path, location.href);
	const own = `${page.status.node}.`.toLowerCase(); /* node1.example.org: the others are in that domain */

	address.hostname = vm.host + (address.hostname.startsWith(own) && !vm.host.includes(".") ? address.hostname.slice(own.length - 1) : "");
	return make("a.button", {href: address, title, "data-key": "screen", target: "_blank", rel: "noopener"}, label);
}

const hostDesks = new Map();

page.tools = {
	/* Returns the buttons of a host, with the command that was last chosen there. */
	host(host) {
		const desk = lasting(hostDesks, host.name, () => new Desk());

		fill(desk.buttons, make("strong", named(host.name)), hostActionsOf(host).map(action => desk.button(action)));
		return desk.element;
	},

	/* A button for a command that changes nothing. */
	reader(label, words) {
		const desk = new Desk();

		fill(desk.buttons, desk.button({label, words: () => words, isHarmless: true}));
		return desk.element;
	},

	doctor() {
		return this.doctorsDesk ??= this.reader("Ask the doctor now", vrms("doctor"));
	},

	/* Returns the last cell of a VM's row.  Its buttons open the row and press their twins there, so Tab skips them. */
	shortcuts(vm) {
		const press = label => event => {
			event.stopPropagation();
			vmList.open.add(keyOfVm(vm));
			drawVms(page.status);
			vmList.panels.get(keyOfVm(vm)).querySelector(`[data-key="${label}"]`).click();
		};

		return make("td.shortcuts", actionsOf(vm).filter(({label}) => ["Start", "Stop", "Migrate", "Back up"].includes(label))
			.map(({label}) => button(label, press(label), {tabindex: -1, "aria-label": `${label} ${vm.name}`})));
	},

	/* Adds buttons to a VM's panel.  Returns what is called with the VM at each drawing, and gives
	 * what "vrms vm show" has said of it. */
	machine(panel) {
		const desk = new Desk();
		let asked = null, failed = null, shown = {};

		panel.prepend(desk.element);
		return vm => {
			const state = [vm.state, vm.host, vm.since_s].join(), actions = actionsOf(vm);

			fill(desk.buttons, actions.map(action => desk.button(action)),
				(isUp(vm) || vm.state === "paused") && screenLink(vm),
				actions.length === 0 && make("span.dim", "Several VMs have this name: use \"vrms vm\" on its host."));
			if ((asked !== state || (shown.error && failed !== page.status)) && actions.length > 0) {
				asked = state;
				shown = {disks: shown.disks, events: shown.events};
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

{
	const desk = new Desk();

	fill(desk.buttons,
		desk.button({label: "Add a VM", words: path => vrms("vm add", path || "FILE"), choose: "File", example: "/srv/vm/web1.xml",
			note: "Adds a VM to the cluster and starts it. Its libvirt XML is on this host, in the file"}),
		desk.button({label: "Import a VM", words: name => vrms("vm import", name || "VM"), choose: "Name", example: "web1",
			note: "Protects a VM that this host's libvirt already has, without stopping it. Its name is"}));
	fill(byId("vms-tools"), desk.element);
	byId("vms").querySelector("thead tr").append(make("th.shortcuts", {scope: "col"}, make("span.unseen", "Commands")));
	fill(byId("help"), make("a", {href: "manual/index.html", target: "_blank", rel: "noopener"}, "Help"));
}
