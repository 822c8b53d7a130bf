/* The verdict, and what to do.
 * SPDX-License-Identifier: GPL-2.0-or-later */
"use strict";

const LEVELS = ["error", "warning", "note"];
const isUp = vm => ["running", "migrating"].includes(vm.state);

/* Why Pacemaker would start nothing: "barred" of vrms-status(8). */
const barWords = barred => ({
	"no quorum": "too few hosts would be left for quorum",
	"no fence device": "nothing can fence it",
	"in maintenance": "it is in maintenance",
})[barred] ?? barred;

/* A problem of the status, and the doctor's check that says the same. */
const SAME_CHECK = new Map([["plan.unwritten", "plan.stale"], ["host.lost", "fence.failed"], ["host.drained", "vm.left"]]);

function tasksOf(status) {
	const findings = (status.checkup?.findings ?? []).filter(one => one.id !== "backup.late" || !status.backups?.vms?.length);
	/* The status repeats the first urgent finding of each check, with their number and age behind its text. */
	const problems = status.problems.filter(one =>
		!findings.some(({id, text}) => one.text === text || (one.id === id && one.text.startsWith(text))));
	const isSaid = finding => problems.some(one => one.level === finding.level && (SAME_CHECK.get(one.id) ?? one.id) === finding.id &&
		(!one.id.startsWith("host.") || one.names.includes(finding.object)));
	const checks = groupBy(findings.filter(one => !isSaid(one)), one => `${one.level} ${one.id}`);

	return problems
		.concat([...checks.values()].map(all => ({...all[0], others: all.slice(1)})))
		.sort((one, other) => LEVELS.indexOf(one.level) - LEVELS.indexOf(other.level));
}

function tellVms(status) {
	const meant = status.vms.filter(vm => vm.protected && vm.state !== "stopped");
	const stopped = status.vms.filter(vm => vm.protected && vm.state === "stopped").length;
	const up = meant.filter(isUp).length;

	if (!status.checkup) /* no CIB */
		return `${counted(status.vms.filter(isUp).length, "VM is", "VMs are")} seen to run.`;
	if (up < meant.length)
		return `${figure(up)} of ${counted(meant.length, "VM")} ${up === 1 ? "runs" : "run"}.`;
	if (up === 0)
		return "The cluster runs no VM.";
	if (stopped > 0)
		return `${counted(up, "VM runs", "VMs run")}, ${counted(stopped, "is", "are")} stopped.`;
	return up === 1 ? "1 VM runs." : up === 2 ? "Both VMs run." : `All ${figure(up)} VMs run.`;
}

function tellFatal(fatal, known) {
	const {barred, down, why} = fatal[0].if_lost;
	const alike = fatal.filter(host => host.if_lost.barred === barred).map(host => host.name);
	const who = alike.length === known && known > 1 ? "any host" : listed(alike, 2, " or ");

	if (barred)
		return ["If ", who, ` fails, its VMs do not come back: ${barWords(barred)}.`];
	const isOne = alike.length === 1 && down.length === 1;
	const lacksRoom = fatal.every(host => host.if_lost.barred || host.if_lost.why === "no room");
	const reason = alike.length === 1 && why && why !== "stays down" && `: ${why}`;

	return ["If ", who, " fails, ", alike.length > 1 ? "some VMs" : listed(down, 2),
		lacksRoom ? (isOne ? " finds no room" : " find no room") : [isOne ? " stays down" : " stay down", reason], "."];
}

/* The worst that is true; the promise comes last. */
function tellRisk(status, errors, warnings) {
	const inState = state => status.hosts.filter(host => host.state === state).map(host => host.name);
	const are = names => [listed(names, 2), names.length === 1 ? " is" : " are"];
	const known = status.hosts.filter(host => host.if_lost);
	const fatal = known.filter(host => !host.if_lost.survived);
	const down = status.vms.filter(vm => ["down", "failed"].includes(vm.state)).map(vm => vm.name);
	const starting = status.vms.filter(vm => vm.state === "starting").map(vm => vm.name);
	const offline = inState("offline").length > 0 && [are(inState("offline")), " offline. "];

	if (!status.checkup)
		return ["Pacemaker does not answer on ", named(status.node), "."];
	if (!status.quorate)
		return "There is no quorum: no VM is started.";
	if (inState("lost").length > 0)
		return [are(inState("lost")), " lost, and not fenced yet."];
	if (down.length > 0)
		return [offline, are(down), " down."];
	if (starting.length > 0)
		return [offline, are(starting), " starting."];
	if (fatal.length > 0)
		return [offline, tellFatal(fatal, known.length)];
	if (errors > 0)
		return [offline, `Do not count on a fail-over: ${counted(errors, "error")} must be fixed.`];
	if (!status.survives)
		return [offline, "It is not certain that every VM comes back when a host fails."];
	if (status.fence_needs_power)
		return [offline, "Any one host may crash, but its VMs stay down if it loses its power."];
	if (!status.checkup.current)
		return [offline, `There is room to lose a host; the doctor has not run ${status.checkup.at_s ? "since the last change" : "yet"}.`];
	return [offline, "Any one host may fail: every ",
		status.vms.some(vm => !vm.protected && isUp(vm)) && "protected ", "VM comes back.",
		warnings > 0 && ` See the ${warnings === 1 ? "warning" : `${warnings} warnings`} below.`];
}

function verdictOf(status) {
	if (page.doubt || !status)
		return [page.doubt ? "warning" : "busy", page.doubt || "Looking at the cluster\u2026"];
	const tasks = tasksOf(status);
	const [errors, warnings] = LEVELS.map(level => tasks.filter(task => task.level === level).length);
	const isMoving = status.vms.some(vm => ["starting", "stopping"].includes(vm.state));
	const level = errors > 0 || status.health === "error" ? "error" :
		status.health !== "ok" || !status.survives ? "warning" : isMoving || !status.checkup.current ? "busy" : "ok";

	return [level, tellVms(status), " ", tellRisk(status, errors, warnings)];
}

function drawVerdict(status) {
	const [level, ...words] = verdictOf(status);

	byId("verdict").className = level;
	fill(byId("verdict"), sign(level), make("span", spokenLevel(level), words));
}

/* A fix mixes prose and commands.  A command begins with one of these programs, at the start or behind
 * a colon or semicolon.  It ends before a comment or the next clause.  Quoted names are passed over. */
const PROGRAM = "(?:vrms|vrms-backup|crm|crm_[a-z]+|pcs|cibadmin|stonith_admin|corosync-[a-z-]+|sbd(?= -)|virsh|" +
	"systemctl|journalctl|timedatectl|multipath|lvchange|df|echo|man|mkdir)(?=[ ,;]|$)";
const PIECES = String.raw`(?:[^'\\]|\\.|'[^']*')*?`;
const FIRST_COMMAND = new RegExp(`^(|${PIECES}[:;] )(${PROGRAM}${PIECES})($|(?: +#|,|;(?! ${PROGRAM})) .*)`, "s");

function withCopyButtons(fix) {
	const [, before, command, after] = fix.match(FIRST_COMMAND) ?? [];

	return command ? [before, copyable(command), withCopyButtons(after.replace(/^ +#/, ""))] : fix;
}

const mendOf = ({mend, host}) => make("span.mend.dim", host && ["on ", named(host), ": "], withCopyButtons(mend ?? ""));

/* Returns the row of a task, and if the reader has asked for them, those of the same check's other findings. */
function taskRows(task) {
	const [others, more] = shortened(`${task.level} ${task.id}`, task.others ?? [], 0, `Show ${task.others?.length} similar`);

	return [make("li", marked(task.level, task.level), make("span", task.text, " ", more), mendOf(task)), others.map(taskRows)];
}

function drawTasks(status) {
	const all = tasksOf(status), {at_s, current} = status.checkup ?? {};
	const urgent = all.filter(task => task.level !== "note").length;
	const most = Math.max(Math.min(3, urgent || all.length), all.filter(task => task.level === "error").length);
	const [tasks, more] = shortened("tasks", all, most, `Show ${all.length - most} more`);
	const counts = [...groupBy(all, task => task.level)].map(([level, rows]) => counted(rows.length, level));

	drawFold("tasks", {
		gist: [all.length === 0 ? "nothing" : [urgent === 0 && "nothing urgent, ", counts.join(", ")], make("span.dim", "; the doctor ",
			at_s ? `ran ${ago(at_s)}${current ? "" : ", before the last change"}` : "has not run yet")],
		body: [make("ul.tasks", tasks.map(taskRows)), more, page.tools?.doctor()],
		levels: all.map(task => task.level), isUnknown: !current,
	});
}
