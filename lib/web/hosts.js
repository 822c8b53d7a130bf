/* The hosts, and what would happen if one failed.  The status has the planner's answer to that.
 * SPDX-License-Identifier: GPL-2.0-or-later */
"use strict";

let victimName = null;
const hostPanels = new Map();
const HOSTS_ALL = 12, HOSTS_OF_MANY = 8; /* Of more hosts than the first, the second are shown at first. */
const HOSTS_FEW = 4; /* So many hosts get wide tiles. */

/* {host, arrivals: Map of a host's name to VMs, down, unprotected}; null: nobody is chosen. */
function deathOf(status) {
	const host = status.hosts.find(one => one.name === victimName);
	const vms = status.vms.filter(vm => vm.host === victimName && vm.state !== "stopped");
	const returns = vm => vm.next_host && !host.if_lost?.barred;

	return !host ? null : {
		host,
		arrivals: groupBy(vms.filter(returns), vm => vm.next_host),
		down: vms.filter(vm => vm.protected && !returns(vm)),
		unprotected: vms.filter(vm => !vm.protected),
	};
}

function chooseVictim(host) {
	victimName = victimName === host ? null : host;
	drawHosts(page.status);
	drawVms(page.status);
}

const HOST_STATES = new Map([["drained", "drained, takes no VMs"], ["waiting", "waits for its storage"],
	["ill", "unhealthy"], ["maintenance", "in maintenance"], ["unknown", "state not known"]]);

/* Returns the problem of the status that says what the host lacks, and what happens to its VMs. */
const sicknessOf = host => page.status.problems.find(one => ["host.sick", "host.recovering"].includes(one.id) && one.names.includes(host.name));

function tellHost(host) {
	const loss = host.if_lost, sickness = sicknessOf(host);

	if (host.state === "lost")
		return marked("error", "lost, not fenced yet");
	if (host.state === "offline")
		return marked("error", "offline", host.fenced ? ", fenced" : host.orderly ? ", shut down" : host.fenced === false && ", no fence on record");
	if (sickness)
		return marked(sickness.level, sickness.id === "host.sick" && "sick: ", sickness.what);
	if (host.state === "drained" && host.vms > 0)
		return marked("warning", `draining, still runs ${counted(host.vms, "VM")}`);
	if (host.state !== "online")
		return marked(host.state === "joining" ? "busy" : "warning", HOST_STATES.get(host.state) ?? host.state);
	return marked("ok", "online", loss?.survived === false &&
		make("span.risk", "; if it fails: ", loss.barred ?? `${counted(loss.down.length, "VM")} down`));
}

const tellAbsence = host => host.offline_since_s ?
	`since ${moment(1000 * host.offline_since_s)} (${ago(host.offline_since_s)})` : "No journal says since when.";

/* Draws a share of the host, and what the VMs of a failed host would add to it. */
const gauge = (title, share, more) => typeof share === "number" && [make("span.dim", title),
	bar(["used", share], ["coming", more]), make(more > 0 ? "em" : "span", percent(share + more))];

/* Names the first VMs of a host.  A VM that does not simply run has the sign of its state. */
function vmChips(vms) {
	const most = page.status.hosts.length <= HOSTS_FEW ? 12 : 5;
	const shown = vms.sort(troubledFirst).slice(0, vms.length > most + 1 ? most : Infinity);

	return make("span.chips.small", shown.map(vm => [make(`span.chip.${levelOfVm(vm)}`, {title: `${vm.name}: ${vm.state}`},
		vm.state !== "running" && [sign(levelOfVm(vm)), make("span.unseen", `${vm.state}: `)], named(vm.name)), " "]),
	shown.length < vms.length && make("span.dim", `${figure(vms.length - shown.length)} more`));
}

function hostTile(host, vms, death, hasRemote) {
	const coming = death?.arrivals.get(host.name) ?? [];
	const added = key => coming.reduce((sum, vm) => sum + (vm[key] ?? 0), 0);
	const isAway = ["lost", "offline"].includes(host.state);
	const look = isAway ? "dead" : sicknessOf(host)?.id === "host.sick" ? "sick" : host.if_lost?.survived === false ? "fatal" : "";

	return make(`button.tile.${look}`,
		{type: "button", "data-key": host.name, "aria-expanded": death?.host === host, onclick: () => chooseVictim(host.name)},
		make("span.apart", make("strong", named(host.name)), " ",
			make("span.count", counted(host.vms, "VM"), coming.length > 0 && make("em", ` +${coming.length}`))), " ",
		make("span.small.state", tellHost(host), hasRemote && !host.remote && make("span.dim", ", in the ring")), " ",
		isAway ? make("span.small", tellAbsence(host)) : make("span.gauges.small",
			gauge("Memory", host.memory, added("memory_bytes") / host.memory_bytes),
			gauge("CPU", host.cpu, added("load") / host.cpus)), " ",
		vmChips(vms));
}

function tellDeath({host, arrivals, down}) {
	const loss = host.if_lost, back = [...arrivals.values()].flat().length;

	if (!loss)
		return [named(host.name), host.online ? ": no fail-over plan is known." : ` is ${host.state}, so it cannot take VMs.`];
	return [make("strong", "If ", named(host.name), " failed now: "),
		loss.barred ? `nothing would start again: ${barWords(loss.barred)}` :
		back + down.length === 0 ? "no VM of the cluster runs there" :
		[counted(back, "VM"), " would start again elsewhere",
			loss.migrations > 0 && `, once ${counted(loss.migrations, "other VM has", "other VMs have")} moved to make room`,
			down.length > 0 && `; ${figure(down.length)} would stay down`], "."];
}

function deathPanel(death) {
	const {host, arrivals, down, unprotected} = death;
	const group = (title, vms) => vms.length > 0 &&
		make("div", make("dt", title), make("dd", listed(vms.map(vm => vm.name).sort(inOrder), Infinity, ", ")));

	const panel = lasting(hostPanels, host.name, () => make("div.panel", {id: "death"}));

	fill(panel, page.tools?.host(host), make("p", tellDeath(death)), host.if_lost && [
		make("dl.places",
			[...groupBy(down, vm => host.if_lost.barred && vm.managed ? "not started" : vm.stays_down ?? "stays down")]
				.map(([why, vms]) => group(marked("error", why), vms)),
			group(marked("warning", "not protected"), unprotected),
			[...arrivals.keys()].sort(inOrder).map(to => group(["to ", named(to)], arrivals.get(to)))),
		[...arrivals.values()].flat().some(vm => !vm.listed) && make("p.dim.small",
			"Pacemaker may pick other hosts until it has the fail-over lists: ", copyable("vrms plan --apply")),
		make("p.dim.small", "This is only a forecast. To ask Pacemaker's scheduler as well: ",
			copyable(shellLine(["vrms", "plan", "--fail", host.name])))]);
	return panel;
}

/* Returns the hosts to draw, and the button for the others.  Among many hosts, those in trouble come first.
 * The chosen host stays when its trouble ends. */
function chooseHosts(hosts) {
	const sorted = [...hosts].sort((one, other) => inOrder(one.name, other.name));
	const rank = host => !host.online ? 0 : host.state !== "online" ? 1 : host.if_lost?.survived === false ? 2 : host.remote ? 4 : 3;

	if (hosts.length <= HOSTS_ALL)
		return [sorted, false];
	const [first, more] = shortened("all-hosts", sorted.sort((one, other) => rank(one) - rank(other)), HOSTS_OF_MANY);

	return [sorted.filter((host, at) => at < first.length || host.name === victimName), more];
}

function drawHosts(status) {
	const death = deathOf(status), hasRemote = status.hosts.some(host => host.remote);
	const [hosts, more] = chooseHosts(status.hosts);
	const vms = groupBy(status.vms.filter(vm => vm.state !== "stopped"), vm => vm.host);

	byId("hosts").style.setProperty("--count", status.hosts.length || 1);
	byId("hosts").classList.toggle("few", status.hosts.length <= HOSTS_FEW);
	fill(byId("hosts-note"), `Choose one to ${page.tools ? "drain it or to " : ""}forecast its failure.`,
		more && [` ${figure(status.hosts.filter(host => host.online).length)} of ${figure(status.hosts.length)} are online. `, more]);
	fill(byId("hosts"), hosts.map(host =>
		[hostTile(host, vms.get(host.name) ?? [], death, hasRemote), death?.host === host && deathPanel(death)]));
	fill(byId("spoken"), death && tellDeath(death));
}
