/* What the forms ask the cluster, and the fields that several of them have.
 * SPDX-License-Identifier: GPL-2.0-or-later */
/* global ask, counted, moment, page, present, size, vrms */
"use strict";

const MIB = 2 ** 20;
const asChoices = words => words.map(word => [word, word]);
const withUnit = (number, unit) => number && `${number}${unit}`;

/* A form can do without these choices, because each can also be typed. */
async function askChoices() {
	const {error, notes, ...found} = await ask(vrms("vm choices --json"));

	return {groups: [], directories: [], networks: [], cds: [], images: [], ...found, warning: error ?? notes?.join("; ")};
}

async function askHardware(vm) {
	const {error, hardware, definition, backup_policy} = await ask(vrms("vm show --json", vm.name));

	return hardware ? {...hardware, backup_policy, disks: hardware.disks.filter(disk => !disk.removable),
		cd: hardware.disks.find(disk => disk.removable)?.path} : {error: error ?? definition?.[0] ?? "The definition is not known."};
}

const askBoth = async vm => Object.assign(...await Promise.all([askChoices(), askHardware(vm)]));

/* Makes a question fail with `error` if the list `key` of its answer is empty. */
const needing = (question, key, error) => async vm => {
	const facts = await question(vm);

	return facts.error || facts[key].length > 0 ? facts : {error};
};

/* Gives the restore points, the newest first. */
async function askPoints(vm) {
	const {points = [], error} = await ask(vrms("vm points --json", vm.name));

	return {error, points: points.reverse(), snapshots: points.filter(point => point.keep)};
}

const keyOfPoint = point => `@${point.sequence}`;
const tellPoint = point => present([keyOfPoint(point), moment(1000 * point.time), point.keep ? "snapshot" : "backup", point.note]).join(" \u00b7 ");
const pointChoices = points => points.map(point => [keyOfPoint(point), tellPoint(point)]);

function storageField({groups, directories}) {
	const free = name => page.storage?.find(row => row.kind === "group" ? row.name === name : `${name}/`.startsWith(row.name))?.free_bytes;
	const choice = (kind, name) => [name, `${kind} ${name}${free(name) ? `, ${size(free(name))} free` : ""}`];

	return {key: "storage", label: "Storage", example: "/srv/disk",
		choices: [...groups.map(name => choice("volume group", name)), ...directories.map(name => choice("directory", name))]};
}

/* The file's name has nothing that --disk would read as a separator. */
const imageOf = (directory, name) => `${directory}/${name.replace(/\.qcow2$/, "").replace(/[^\w.-]/g, "_")}.qcow2`;
const newDisk = (storage, name, gib) => storage.startsWith("/") ? `${imageOf(storage, name)},size=${gib}G` : `${storage}:${gib}G`;

/* A renamed or removed VM keeps its files, so the name that the page derives may be taken. */
const FILE_FIELD = {key: "file", label: "Name of the disk's file", isOptional: true, when: ({storage}) => storage.startsWith("/")};

/* Returns a name such as "web1-disk2" for a further disk, which neither a disk of the VM nor an unused image has. */
function freeName(vm, storage, {disks, images}) {
	const taken = new Set([...disks.map(disk => disk.path), ...images]);
	let number = 2;

	while (taken.has(imageOf(storage, `${vm.name}-disk${number}`)))
		number++;
	return `${vm.name}-disk${number}`;
}

const networkFields = ({networks}, more = []) => [
	{key: "net", label: "Network", example: "br0", isOptional: networks.length === 0 && more.length > 0,
		choices: networks.length > 0 ? [...networks.map(name => [name, name.replace(/^network=/, "libvirt's network ")]), ...more] : []},
	{key: "vlan", label: "VLAN", isOptional: true, when: ({net}) => net !== ""}];
const networkOf = ({net, vlan}) => vlan ? `${net},vlan=${vlan}` : net;

const cdField = ({cds}) => ({key: "iso", label: "ISO file", offers: cds, example: "/srv/debian.iso",
	hint: `The file has to lie on storage that all hosts have. The field offers the ${counted(cds.length, "file")} found there.`});
const diskField = ({disks}) => ({key: "disk", label: "Disk", choices: disks.map(disk => [disk.target, `${disk.target} \u00b7 ${disk.path}`])});
const SWITCH_OFF = {key: "force", isCheck: true, label: "Switch the VM off without a shutdown. The guest loses what it has not saved."};
const SCHEDULES = [["hourly", "every hour"], ["daily", "every day"], ["weekly", "every week"], ["no", "never"]];

function hostField(vms) {
	const hosts = page.status.hosts.filter(host => host.state === "online" && !vms.every(vm => vm.host === host.name));

	return {key: "host", label: "Host", choices: [["", "the host that the planner picks"], ...asChoices(hosts.map(host => host.name))]};
}
