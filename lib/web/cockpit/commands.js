/* Turns a command into its words, and runs those on the host that serves the page.
 * A command is {command, names, options, input}, such as {command: "vm stop", names: ["web1"], options: {force: true}}.
 * Source: Cockpit's guide, "cockpit.js: Spawning Processes".
 * SPDX-License-Identifier: GPL-2.0-or-later */
/* global cockpit, shellLine */
"use strict";

const PROBLEMS = {"not-found": "the command vrms is not installed", "access-denied": "this needs administrative access",
	disconnected: "the connection to the host is lost", terminated: "it was ended"};
/* Pacemaker's programs are in sbin, which Debian gives to root alone. */
const PLACE = {directory: "/", environ: ["LC_ALL=C.UTF-8", "PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin"]};
/* Cockpit refuses a channel with this option unless the user has administrative access. */
const AS_ADMIN = {superuser: "require", ...PLACE};
/* An option whose value is "" is left out.  One with this value is given the empty word. */
const NOTHING = Symbol("the empty word");

function wordsOf({command, names = [], options = {}}) {
	const flags = Object.entries(options).flatMap(([name, value]) =>
		value === true ? [`--${name}`] : value === NOTHING ? [`--${name}`, ""] : !value ? [] :
		value.startsWith("-") ? [`--${name}=${value}`] : [`--${name}`, value]);

	return ["vrms", ...command.split(" "), ...names.some(name => name.startsWith("-")) ? [...flags, "--", ...names] : [...names, ...flags]];
}

/* Returns the line that makes bash run the command, with its standard input. */
const lineOf = command => shellLine(wordsOf(command)) + (command.input ? ` <<<${shellLine([command.input])}` : "");
const withOptions = (command, options) => ({...command, options: {...command.options, ...options}});

/* Runs a program without a shell, as root if the user has administrative access.  It never throws, and gives
 * {output, remarks, failure, status}, where the remarks are the standard error.
 * `take` gets the output as it comes, `signal` ends the program, and the other settings are Cockpit's. */
function run(words, {take, signal, ...settings} = {}) {
	const process = cockpit.spawn(words, {superuser: "try", err: "message", ...PLACE, ...settings});
	const tell = error => PROBLEMS[error.problem] ?? error.problem ?? (settings.err !== "out" ? error.message :
		error.exit_signal ? `signal ${error.exit_signal}` : `exit status ${error.exit_status}`);

	process.input(null);
	signal?.addEventListener("abort", () => process.close("cancelled"));
	if (take)
		process.stream(text => { take(text); });
	return new Promise(resolve => process.then((output, remarks) => resolve({output, remarks, status: 0}),
		(error, output) => resolve({output, remarks: error.message, failure: tell(error), status: error.exit_status})));
}

/* Gives the object that the program prints, also if it then fails, or else {error}. */
async function ask(words, settings) {
	const {output, failure, remarks} = await run(words, settings);

	try {
		return {...JSON.parse(output), remarks};
	} catch {
		return {error: failure ?? `"${shellLine(words)}" printed no JSON`};
	}
}

/* Gives the report of the command's dry run, which has "error" if the command would be refused. */
async function rehearse(command, signal) {
	const report = await ask(["bash", "-c", `exec ${lineOf(withOptions(command, {"dry-run": true, json: true}))}`], {...AS_ADMIN, signal});

	/* An import reports on each of its sources, and a plan that does not hold has no "error". */
	return {...report.sources?.[0], ...report,
		/* The standard error ends with the refusal. */
		remarks: report.remarks?.split("\n").filter(line => !report.error || !line.includes(report.error)).join("\n").trim(),
		error: report.error ?? (report.holds === false && (report.reason || "Not all VMs would keep running."))};
}
