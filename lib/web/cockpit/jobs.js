/* Runs commands.  A job shows its command, runs exactly that without a shell, and shows the result.
 * Source: Cockpit's guide, "cockpit.js: Spawning Processes".
 * SPDX-License-Identifier: GPL-2.0-or-later */
/* global button, cockpit, fill, look, make, marked, shellLine */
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
 * action: {label, words(choice), note, choose, choices, example, isHarmless, after()}.  `choose` names
 * what the admin picks from `choices`, which are [value, text], or types like `example`. */
class Job {
	constructor(action, close) {
		this.action = action;
		this.choice = action.choices ? make("select", {"aria-label": action.choose, onchange: () => this.choose()},
			action.choices.map(([value, text]) => make("option", {value}, text))) : action.example &&
			make("input", {"aria-label": action.choose, placeholder: action.example, oninput: () => this.choose()});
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
		this.start.hidden = Boolean(this.action.example) && !this.choice.value;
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
		if (failure && !this.action.isHarmless && !this.words.includes("--yes") && / --yes\b/.test(this.output.textContent)) {
			this.offer([...this.words.slice(0, 3), "--yes", ...this.words.slice(3)]);
			fill(this.result, marked("warning", "The command needs your confirmation. Run it with --yes?"));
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
