/* The last failures, and the backups.
 * SPDX-License-Identifier: GPL-2.0-or-later */
"use strict";

/* The steps at which a part of a bar ends, and the work that leads to each. */
const PHASES = new Map([["noticed", "detection"], ["waited", "waiting for a running action"], ["asked", "Pacemaker"],
	["verdict", "second opinion"], ["fence-failed", "failed fencing"], ["fenced", "fencing"], ["started", "VM start"]]);
const RECENT_MS = 86400000; /* For so long, a failure keeps its section open. */
const failureRows = new Map();

/* A VM's failure in the form of a host's. */
function storyOfVm(failure) {
	const isBack = failure.down_ms >= 0;

	return {
		at_ms: failure.at_ms, vms: [], explain: vrms("vm log", failure.vm),
		text: [named(failure.vm), ` failed: ${failure.text}; `,
			isBack ? `it ran again after ${duration(failure.down_ms)}` : "no journal shows its start"],
		steps: present([{after_ms: 0, text: `on ${failure.host}: ${failure.text}`},
			isBack && {step: "started", after_ms: failure.down_ms, text: `runs on ${failure.to}`}]),
	};
}

/* Names a part of a bar.  Where the journals lack the step before it, the part also holds that
 * step's time, and its name says so. */
function labelOf(step, before, story) {
	const isDecided = ["asked", "verdict", "fence-failed", "fenced"].some(one => before.has(one));

	if (step === "noticed" && story.on_request)
		return "new membership";
	if (["verdict", "fence-failed", "fenced"].includes(step) && !isDecided)
		return `Pacemaker and ${PHASES.get(step)}`;
	if (["fence-failed", "fenced"].includes(step) && before.has("asked") && !before.has("verdict"))
		return `second opinion and ${PHASES.get(step)}`;
	if (step === "started" && before.has("noticed") && !before.has("fenced"))
		return "recovery and VM start";
	return PHASES.get(step);
}

function phasesOf(story) {
	const timeOf = name => story.steps.find(step => step.step === name)?.after_ms;
	const before = new Set(), phases = [];
	/* The end of an action may be logged just after the request for the fence that it has delayed. */
	const steps = story.steps.filter(step => PHASES.has(step.step))
		.map(step => step.step === "waited" ? {...step, after_ms: Math.min(step.after_ms, timeOf("asked") ?? Infinity)} : step)
		.sort((one, other) => one.after_ms - other.after_ms || (other.step === "waited") - (one.step === "waited"));

	for (const step of steps) {
		/* A step before the loss was noticed has delayed nothing.  A fence on request has no detection, and
		 * its first step only starts the clock. */
		if (step.after_ms >= (story.on_request ? 1 : timeOf("noticed") ?? 0))
			phases.push({...step, label: labelOf(step.step, before, story), ms: step.after_ms - (phases.at(-1)?.after_ms ?? 0)});
		before.add(step.step);
	}
	return phases;
}

/* Round times, the last of which is not shorter than this. */
function ticksTo(longest_ms) {
	const [unit_ms, unit] = longest_ms > 7200000 ? [3600000, "h"] : longest_ms > 200000 ? [60000, "min"] : [1000, "s"];
	const least = longest_ms / unit_ms / 5, power = 10 ** Math.floor(Math.log10(least));
	const step = power * [1, 2, 5, 10].find(times => times * power >= least);

	return Array.from({length: Math.ceil(longest_ms / unit_ms / step) + 1},
		(_, at) => ({ms: at * step * unit_ms, text: `${Number((at * step).toFixed(2))}\u00a0${unit}`}));
}

function failureRow(story, scale_ms) {
	const row = lasting(failureRows, `${story.at_ms} ${story.explain}`, () => make("details.printed", make("summary"),
		make("div.panel", make("dl.steps"), page.tools?.reader("Explain", story.explain) ?? copyable(shellLine(story.explain)))));
	const phases = phasesOf(story);
	const steps = story.steps.concat(story.vms.map(vm => ({after_ms: vm.down_ms ?? Infinity,
		text: [named(vm.name), vm.to ? [" runs on ", named(vm.to)] : " was not seen to start"]})));

	fill(row.firstChild, make("strong", moment(story.at_ms)), " ", story.text,
		bar(...phases.map(phase => [phase.step, phase.ms / scale_ms])),
		make("span.legend", phases.map(phase =>
			make("span", make(`i.key.${phase.step}`), ` ${phase.label} `, make("b", duration(phase.ms))))));
	fill(row.querySelector("dl"), steps.filter(step => step.step !== "started" || story.vms.length === 0)
		.sort((one, other) => one.after_ms - other.after_ms)
		.map(step => [make("dt", isFinite(step.after_ms) ? duration(step.after_ms) : "\u2013"), make("dd", step.text)]));
	return row;
}

function drawFailures(status) {
	const all = (status.failovers ?? [])
		.map(story => ({...story, explain: vrms("explain fence", story.host)}))
		.concat((status.vm_failures ?? []).map(storyOfVm))
		.sort((one, other) => other.at_ms - one.at_ms);
	const recent = all.filter(story => 1000 * status.at_s - story.at_ms < RECENT_MS);
	const [stories, more] = shortened("failures", all, 3);
	const ticks = ticksTo(Math.max(100, ...stories.flatMap(phasesOf).map(phase => phase.after_ms)));

	drawFold("failures", {
		gist: all.length === 0 ? "none in the journals" :
			[all[0].on_request ? [named(all[0].host), " was fenced by Pacemaker or an admin "] : "the last was ", ago(all[0].at_ms / 1000)],
		body: all.length > 0 && [stories.map(story => failureRow(story, ticks.at(-1).ms)),
			make("div.scale", {"aria-hidden": true}, ticks.map(tick => make("span", tick.text))), more],
		/* The journals do not say whether an admin or Pacemaker has requested a fence, so it is neither good nor bad. */
		levels: recent.map(story => story.on_request ? "note" : "warning"),
		isUnknown: recent.length > 0 || Boolean(status.no_vrmsd),
	});
}

/* ---- backups */

const isLate = row => row.last_s && row.alarms.some(alarm => ["late", "too-old"].includes(alarm));
const alarmWords = row => row.alarms.map(alarm => alarm.replace("test", "test restore").replace("-", " ")
	.replace(/^failed$/, "last attempt failed").replace("found", "found damage")).join(", ");

function tellRestoreTest(rows) {
	const last = rows.filter(row => row.test_s).sort((one, other) => other.test_s - one.test_s)[0];

	return !last ? marked("warning", "never") : [
		marked(last.test_good ? "ok" : "error", last.test_good ? "passed " : "failed ", ago(last.test_s)),
		make("div.dim.small", named(last.vm), last.test_text && `: ${last.test_text}`)];
}

/* A backup that is due begins at the next run of the timer. */
const tellNextBackup = time_s => time_s <= page.status.at_s ? "due now" : minute(time_s);

function backupsOf(status) {
	const {vms: all, free_bytes, used_bytes} = status.backups;
	const planned = all.filter(row => row.has_policy), names = new Set(planned.map(row => row.vm));
	const without = status.vms.filter(vm => vm.protected && !names.has(vm.name)).map(vm => vm.name);
	const never = planned.filter(row => !row.last_s).map(row => row.vm), late = planned.filter(isLate).length;
	const fresh = planned.length - late - never.length, whole = planned.length + without.length;
	const next = planned.filter(row => row.next_s).sort((one, other) => one.next_s - other.next_s)[0];
	const [alarms, more] = shortened("alarms", all.filter(row => row.alarms.length > 0 && (row.last_s || row.failed_s)), 3);
	const body = [
		bar(["fresh", fresh / whole], ["late", late / whole]),
		alarms.map(row => make("p", marked("warning", named(row.vm), `: ${alarmWords(row)}`,
			row.last_s && make("span.dim", ` (${ago(row.last_s)})`)))), more,
		make("dl.facts",
			never.length > 0 && fact("No backup yet", marked("warning", listed(never, 3))),
			without.length > 0 && fact("No schedule", listed(without, 3)),
			next && fact("Next backup", tellNextBackup(next.next_s)),
			fact("Last test restore", tellRestoreTest(all)),
			free_bytes + used_bytes > 0 && [make("dt", "Repository"),
				make("dd", `${size(free_bytes)} free (${percent(free_bytes / (free_bytes + used_bytes))})`)])];

	return {gist: [`${figure(fresh)} of ${counted(whole, "VM")} up to date`, late > 0 && `, ${figure(late)} late`], body, isUnknown: fresh < whole};
}

function drawBackups(status) {
	const backups = status.backups;

	drawFold("backups", backups?.vms ? backupsOf(status) : backups ?
		{gist: "not known", body: [make("p", marked("warning", backups.slow ? "The repository is slow to answer." : backups.error)),
			copyable("vrms backup status")]} :
		{gist: ["not set up on ", named(status.node)], body: copyable("man vrms_backup.conf"), isUnknown: true});
}
