/* Buttons: each shows its command, runs exactly that without a shell, and shows what came of it.
 * Source: Cockpit's guide, "cockpit.js: Spawning Processes".
 * SPDX-License-Identifier: GPL-2.0-or-later */
"use strict";

const PROBLEMS = {"not-found": "the command vrms is not installed", "access-denied": "not permitted",
	disconnected: "the connection to the host is lost", terminated: "it was ended"};
/* Pacemaker's programs are in sbin, which Debian gives to root alone. */
const ENVIRONMENT = ["LC_ALL=C.UTF-8", "PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin"];

/* As root only while the admin has switched Cockpit to administrative access.
 * take: gets the output as it comes, with the errors.  Gives {output, failure}, and never throws. */
function run(words, take = null, err = take ? "out" : "message") {
	const process = cockpit.spawn(words, {superuser: "try", err, environ: ENVIRONMENT});
	const tell = error => PROBLEMS[error.problem] ?? error.problem ?? (err === "message" ? error.message :
		error.exit_signal ? `signal ${error.exit_signal}` : `exit status ${error.exit_status}`);

	process.input(null);
	if (take)
		process.stream(text => { take(text); });
	return new Promise(resolve => process.then(output => resolve({output}),
		(error, output) => resolve({output, failure: tell(error)})));
}

/* Its object, also at exit status 2; or {error}. */
async function ask(words) {
	const {output, failure} = await run(words);

	try {
		return JSON.parse(output);
	} catch {
		return {error: failure ?? `"${shellLine(words)}" printed no JSON`};
	}
}

/* A command that is shown, and run when the admin says so.
 * action: {label, words(choice), note, choose (what), choices: [[value, text]], isHarmless, after()}. */
class Job {
	constructor(action, close) {
		this.action = action;
		this.choice = action.choices && make("select", {"aria-label": action.choose, onchange: () => this.choose()},
			action.choices.map(([value, text]) => make("option", {value}, text)));
		this.line = make("code.line");
		this.start = button("Run", () => this.run(), {class: "primary"});
		this.close = button("Cancel", close);
		this.result = make("span.result", {role: "status"});
		this.output = make(action.isHarmless ? "pre.columned" : "pre", {tabindex: 0, role: "log", "aria-label": "Output"});
		this.element = make("div.job", {role: "group", "aria-label": action.label, tabindex: -1},
			make("p", action.note, " ", this.choice), this.line, this.output,
			make("div.buttons", this.start, this.close, this.result));
		this.offer();
	}

	offer(words = this.action.words(this.choice?.value)) {
		this.words = words;
		this.line.textContent = shellLine(words);
		this.start.hidden = false;
	}

	choose() {
		fill(this.output);
		fill(this.result);
		this.offer();
	}

	setRunning(isRunning) {
		this.isRunning = this.close.hidden = isRunning;
		this.choice?.toggleAttribute("disabled", isRunning);
	}

	async run() {
		const hold = event => this.action.isHarmless || event.preventDefault(); /* leaving ends the command */

		this.element.focus();
		this.setRunning(true);
		this.start.hidden = true;
		this.close.textContent = "Close";
		fill(this.output);
		fill(this.result, marked("busy", "Running\u2026"));
		addEventListener("beforeunload", hold);
		const {failure} = await run(this.words, text => this.output.append(text));
		const isAnswer = this.action.isHarmless && failure === "exit status 2"; /* vrms(8) */

		removeEventListener("beforeunload", hold);
		this.setRunning(false);
		fill(this.result, isAnswer ? marked("note", `Done: ${failure}`) :
			failure ? marked("error", `Failed: ${failure}`) : marked("ok", "Done"));
		/* The question that the command would ask at a terminal. */
		if (failure && !this.action.isHarmless && this.output.textContent.includes("; --yes goes on all the same")) {
			this.offer([...this.words.slice(0, 3), "--yes", ...this.words.slice(3)]);
			fill(this.result, marked("warning", "Not done. Run it with --yes?"));
		}
		look();
		this.action.after?.();
	}
}

/* A row of buttons, and below it the place for one job. */
class Desk {
	constructor() {
		this.buttons = make("div.buttons");
		this.place = make("div");
		this.element = Object.assign(make("div.desk", this.buttons, this.place), {lasts: true});
	}

	button(action) {
		return button(action.label, () => this.open(action), {title: shellLine(action.words())});
	}

	async open(action) {
		const turn = this.turn = {};
		const {choices, error} = await action.prepare?.() ?? {};

		if (this.job?.isRunning || turn !== this.turn)
			return this.job?.element.focus();
		if (error)
			return fill(this.place, make("p", {role: "alert"}, marked("error", error)));
		this.job = new Job({...action, choices}, () => {
			fill(this.place);
			[...this.buttons.children].find(one => one.dataset.key === action.label)?.focus();
		});
		this.place.replaceChildren(this.job.element);
		return action.isHarmless ? this.job.run() : this.job.element.focus();
	}
}

async function snapshotsOf(vm) {
	const {snapshots, error} = await ask(vrms("vm snapshots --json", vm.name));

	return snapshots?.length > 0 ?
		{choices: snapshots.reverse().map(point => [`@${point.sequence}`, `${point.note} (${moment(1000 * point.time)})`])} :
		{error: error ?? "This VM has no snapshot to go back to."};
}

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
		vm.state === "paused" && {label: "Resume", words: of("resume"), note: "Lets the VM go on."},
		vm.state !== "stopped" && {label: "Stop", words: of("stop"), note: "Shuts the guest down. It stays off until it is started."},
		!isOff && {label: "Migrate", words: of("migrate"), note: "Moves the running VM to", choose: "Host",
			prepare: () => targetsOf(vm)},
		{label: "Back up", words: of("snapshot"), note: "Takes a restore point that is kept as a snapshot.",
			after: () => run(vrms("checkup")).then(look)}, /* the status may have kept the repository's last answer */
		{label: "Revert", words: of("revert"), note: "Stops the VM, saves its disks, and puts back those of", choose: "Snapshot",
			prepare: () => snapshotsOf(vm)},
		{label: "Whole log", words: of("log"), isHarmless: true}]);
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

page.tools = {
	/* A button for a command that changes nothing. */
	reader(label, words) {
		const desk = new Desk();

		fill(desk.buttons, desk.button({label, words: () => words, isHarmless: true}));
		return desk.element;
	},

	doctor() {
		return this.doctorsDesk ??= this.reader("Ask the doctor now", vrms("doctor"));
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
