/* Quorum, failure detection, fence devices and storage.
 * SPDX-License-Identifier: GPL-2.0-or-later */
/* global bar, byId, counted, duration, fact, figure, fill, groupBy, inOrder, listed, make, marked, named, page, shortened, size */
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
	return make("dl.facts", fact("Quorum", tellQuorum(status)), status.remote ?
		fact("Token time-out", "Only the hosts of the ring know it, and the heartbeats.") : status.attached ?
		[fact("Token time-out", tellToken(status.tuning)), fact("Heartbeats", tellHeartbeats(status.beats))] :
		fact("Token time-out", status.no_vrmsd ? "Not known without vrmsd." : "Not known without Corosync."));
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

	if (devices.length === 0)
		return make("p", status.fence_devices ? "No fence device is configured." : "Not known without Pacemaker.");
	return [devices.map(device => deviceRow(device, status.hosts.length)), more];
}

function storageRow({kind, name, bytes, free_bytes, disks, error}) {
	const title = name && [kind === "group" && "Volume group ", named(name)];

	if (error)
		return make("p", marked("warning", title && [title, ": "], error));
	return make("div.store", make("span.apart", make("span", title), " ", make("span.dim.small", counted(disks, "disk"))),
		bar(["used", 1 - free_bytes / bytes]), make("div.dim.small", `${size(free_bytes)} of ${size(bytes)} free`));
}

function storageOf(status) {
	const all = status.storage ?? page.storage;
	const [rows, more] = shortened("storage", all ?? [], 3);
	const waiting = status.hosts.filter(host => host.state === "waiting").map(host => host.name);

	return [waiting.length > 0 && make("p", marked("warning", "Waiting for the storage: ", listed(waiting, 3))),
		rows.map(storageRow), more,
		rows.length === 0 && make("p", all ? [named(status.node), " sees no disk image and no volume group."] : "Measuring\u2026")];
}

function drawEquipment(status) {
	fill(byId("detection"), detectionOf(status));
	fill(byId("devices"), devicesOf(status));
	fill(byId("storage"), storageOf(status));
}
