/* Quorum, failure detection, fence devices and storage.
 * SPDX-License-Identifier: GPL-2.0-or-later */
/* global bar, counted, drawFold, duration, fact, figure, groupBy, inOrder, listed, make, marked, named, page, problemLines, shortened, size */
"use strict";

function tellQuorum({quorate, votes}) {
	return [marked(quorate ? "ok" : "error", quorate ? "yes" : "no"),
		votes && [`, ${figure(votes.total)} of ${counted(votes.expected, "vote")}`, make("div.dim.small", ` ${figure(votes.needed)} needed`)]];
}

function tellToken({token_ms, configured_ms, reason}) {
	return [duration(token_ms), configured_ms > token_ms && `, tuned down from ${duration(configured_ms)}`,
		make("div.dim.small", reason)];
}

function tellHeartbeats(beats) {
	const states = [["silent", "warning", "silent"], ["stopped", "off", "stopped"], ["fresh", "ok", "arriving"]];
	const slots = groupBy([...beats?.slots ?? [], ...beats?.remotes ?? []], slot => slot.state);

	if (!beats?.open)
		return beats?.text ? marked("warning", beats.text) : "No heartbeat area is set up.";
	return slots.size === 0 ? "None has arrived yet." : states.map(([state, level, word]) => slots.has(state) &&
		make("div", marked(level, `${word}: `, listed(slots.get(state).map(slot => slot.name).sort(inOrder), 3))));
}

function detectionOf(status) {
	const {quorate, votes, tuning} = status;
	const facts = make("dl.facts", fact("Quorum", tellQuorum(status)), status.remote ?
		fact("Token time-out", "Only the hosts of the ring know it, and the heartbeats.") : status.attached ?
		[fact("Token time-out", tellToken(tuning)), fact("Heartbeats", tellHeartbeats(status.beats))] :
		fact("Token time-out", status.no_vrmsd ? "Not known without vrmsd." : "Not known without Corosync."));

	return {
		gist: [quorate ? "quorate" : "no quorum", votes && ` with ${figure(votes.total)} of ${counted(votes.expected, "vote")}`,
			status.attached && !status.remote && `; token time-out ${duration(tuning.token_ms)}`],
		body: [problemLines(/^(quorum|ring|beats|detection|vrmsd)\./), facts],
	};
}

function deviceRow(device, hostCount) {
	const isUnable = device.cannot_fence.length > 0 && !device.second_opinion;
	const hosts = device.hosts.length === hostCount ? "all hosts" : device.hosts.length > 0 ? listed(device.hosts, 3) : "no host";

	return make("p", marked(!device.enabled ? "off" : isUnable ? "warning" : "ok", make("strong", named(device.name)),
		!device.enabled ? " is disabled" : isUnable ? [" cannot fence ", listed(device.cannot_fence, 3)] :
		[device.second_opinion ? " gives a second opinion on " : " fences ", hosts],
		make("div.dim.small", device.agent)));
}

function devicesOf(status) {
	const rank = device => Number(device.enabled && (device.second_opinion || device.cannot_fence.length === 0));
	const [devices, more] = shortened("devices", [...status.fence_devices ?? []].sort((one, other) => rank(one) - rank(other)), 3);
	const real = (status.fence_devices ?? []).filter(device => device.enabled && !device.second_opinion);
	const covered = new Set(real.flatMap(device => device.hosts.filter(host => !device.cannot_fence.includes(host))));
	const bare = status.hosts.map(host => host.name).filter(host => !covered.has(host));

	return {
		gist: !status.fence_devices ? "not known without Pacemaker" : devices.length === 0 ? "none is configured" :
			bare.length > 0 ? ["none for ", listed(bare, 3)] : `${counted(real.length, "device")} for all hosts`,
		body: [problemLines(/^fence\.|^host\.lost$/), devices.map(device => deviceRow(device, status.hosts.length)), more],
		isUnknown: !status.fence_devices || bare.length > 0,
	};
}

/* Disk images grow as their guests write, and a volume does not. */
const isNearlyFull = row => row.kind === "directory" && row.free_bytes < row.bytes / 20;
const tellFree = row => `${size(row.free_bytes)} of ${size(row.bytes)} free`;

function storageRow(row) {
	const {kind, name, bytes, free_bytes, disks, error} = row;
	const title = name && [kind === "group" && "Volume group ", named(name)];

	if (error)
		return make("p", marked("warning", title && [title, ": "], error));
	return make("div.store", make("span.apart", make("span", title), " ", make("span.dim.small", counted(disks, "disk"))),
		bar(["used", 1 - free_bytes / bytes]),
		make("div.dim.small", isNearlyFull(row) ? marked("warning", "only ", tellFree(row)) : tellFree(row)));
}

function storageOf(status) {
	const all = status.storage ?? page.storage;
	const rank = row => row.error ? -2 : isNearlyFull(row) ? -1 : row.free_bytes / row.bytes;
	const [rows, more] = shortened("storage", [...all ?? []].sort((one, other) => rank(one) - rank(other)), 3);
	const [worst] = rows;

	return {
		gist: !all ? "measuring\u2026" : !worst ? [named(status.node), " sees no disk image and no volume group"] :
			worst.error ? "cannot be measured" : [tellFree(worst), " in ", named(worst.name), all.length > 1 && `, the fullest of ${all.length}`],
		body: [problemLines(/^san\.|^host\.waiting$/), rows.map(storageRow), more],
		isUnknown: !worst,
	};
}

function drawEquipment(status) {
	drawFold("detection", detectionOf(status));
	drawFold("devices", devicesOf(status));
	drawFold("storage", storageOf(status));
}
