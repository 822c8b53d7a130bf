/* The list of the commands that pages have begun on this host.  job.sh runs them, and keeps their output.
 * SPDX-License-Identifier: GPL-2.0-or-later */
/* global AS_ADMIN, button, byId, counted, fill, groupBy, lineOf, look, make, marked, moment, page, run, vrms */
"use strict";

const OPEN_MS = 3000;
const jobs = new Map();
const jobScript = fetch("job.sh").then(answer => answer.text());
const runJobScript = async (words, take) => run(["sh", "-c", await jobScript, "job.sh", ...words], {...AS_ADMIN, err: "out", take});

/* Returns what a terminal would show of a line, which a command overwrites with its progress. */
// eslint-disable-next-line no-control-regex
const visible = line => line.replace(/\r+$/, "").split("\r").pop().replace(/\x1b\[[0-9;?]*[A-Za-z]/g, "");

/* `about` is {id, line}, and the id is the time of the start in microseconds. */
class Job {
	constructor(about) {
		Object.assign(this, about, {level: "busy", rest: "", last: ""});
		this.state = make("span", {role: "status"});
		this.progress = make("span.progress.dim");
		this.output = make("pre", {tabindex: 0, role: "log", "aria-label": "Output"});
		this.buttons = make("div.buttons");
		this.element = make("details.job", make("summary", this.state, " ", make("code", this.line), " ", this.progress),
			make("div.dim.small", `Begun at ${moment(this.id / 1000)}`), this.output, this.buttons);
		this.element.lasts = true;
		jobs.set(this.id, this);
	}

	take(text) {
		const lines = (this.rest + text).split("\n");

		this.rest = lines.pop().replace(/^[^]*\r(?=[^\r])/, "");
		for (const line of lines.map(visible).filter(Boolean))
			this.output.append(this.last = line, "\n");
		this.progress.textContent = visible(this.rest) || this.last;
	}

	show(level, words, ...buttons) {
		this.level = level;
		fill(this.state, marked(level, words));
		fill(this.buttons, buttons);
		drawJobs();
	}

	async follow(words) {
		this.show("busy", "Running", button("Interrupt", () => runJobScript(["interrupt", this.id])));
		/* A job that another page has begun opens the list only if it still runs. */
		const opener = setTimeout(() => { byId("jobs").open = true; }, OPEN_MS);
		const {failure, status} = await runJobScript(words, text => this.take(text));

		clearTimeout(opener);
		this.take("\n");
		this.element.open ||= Boolean(failure);
		if (!failure)
			this.show("ok", "Done");
		else if (!Number.isInteger(status))
			this.show("warning", `The result is not known, because ${failure}`);
		else
			this.show("error", `Failed with ${failure}`);
		page.endedJobs++;
		look();
	}
}

function drawJobs() {
	const all = [...jobs.values()].sort((one, other) => other.id - one.id), levels = groupBy(all, job => job.level);
	const count = (level, word) => levels.has(level) && [marked(level, `${levels.get(level).length} ${word}`), " "];

	byId("jobs").hidden = all.length === 0;
	fill(byId("jobs-note"), make("strong", counted(all.length, "command")), " ", count("busy", "running"), count("error", "failed"));
	fill(byId("jobs-list"), all.map(job => job.element));
}

async function startJob(command, renewsBackups) {
	const about = {id: String(1000 * Date.now() + Math.floor(1000 * Math.random())), line: lineOf(command)};

	byId("jobs").open = true;
	byId("jobs-list").scrollTop = 0;
	await new Job(about).follow(["start", about.id, JSON.stringify(about), about.line]);
	/* The status may have kept the repository's last answer, which "vrms checkup" renews. */
	if (renewsBackups)
		run(vrms("checkup")).then(look);
}

/* Follows the jobs that another page has begun, and drops those that are gone.  `verb` is "list" or "clear". */
async function findJobs(verb = "list") {
	const known = [...jobs.values()].filter(job => job.isListed || (verb === "clear" && job.level !== "busy"));
	const {output, failure} = await runJobScript([verb]);

	if (failure)
		return;
	const found = output.split("\n").filter(line => line.endsWith("}")).map(line => JSON.parse(line));

	known.filter(job => !found.some(about => about.id === job.id)).forEach(job => jobs.delete(job.id));
	for (const about of found) {
		if (!jobs.has(about.id))
			new Job(about).follow(["follow", about.id]);
		jobs.get(about.id).isListed = true;
	}
	drawJobs();
}

document.querySelector("main").append(make("details", {id: "jobs", hidden: ""}, make("summary", {id: "jobs-note"}),
	button("Clear ended", () => findJobs("clear"), {class: "link"}), make("div", {id: "jobs-list"})));
