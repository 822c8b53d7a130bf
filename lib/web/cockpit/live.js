/* When the status is asked for: after events in the journal, at most once a second.
 * SPDX-License-Identifier: GPL-2.0-or-later */
"use strict";

const PAUSE_MS = 1000, OVERDUE_MS = 20000, RETRY_MS = 5000, QUIET_MS = 60000, DOCTOR_REST_MS = 10000, STORAGE_REST_MS = 60000;
const ADDRESSES_REST_MS = 45000;
const DULL_EVENT = /"event":"(need|token|load)"|^\{"error"/;
const live = {isLooking: false, isWanted: false, deaf: "", quiet: null, misses: 0, isDoctorBusy: false, doctorOld_s: 60,
	isStorageBusy: false, isFindingAddresses: false};
const sleep = ms => new Promise(resolve => setTimeout(resolve, ms));

function drawLive() {
	const why = live.deaf || page.status?.no_vrmsd || (page.status && !page.status.machines && "vrmsd has vm_watch off");

	fill(byId("live"), why || page.doubt ? [marked("warning", "not live", !page.doubt && `: ${why}`), " ", button("Refresh", look)] :
		marked("ok", "live"));
}

function doubt(why) {
	page.doubt = (why.includes("answers only root") ? "Turn on administrative access to see the cluster." :
		`The cluster cannot be seen: ${why.replace(/^vrms status: /, "")}.`) + (page.status ? " What follows is old." : "");
	draw();
	drawLive();
}

/* The doctor takes seconds and asks all hosts: not while VMs are on their way, and a tenth of the time
 * at most.  Who opens the page gets a fresh word; later vrmsd's own runs will do. */
async function callDoctor() {
	const {checkup, backups, at_s, hosts, vms} = page.status;
	const isDue = checkup && (!checkup.current || at_s - checkup.at_s > live.doctorOld_s || backups?.slow);
	const isCalm = ![...hosts, ...vms].some(one => ["lost", "starting", "migrating"].includes(one.state));

	if (!isDue || !isCalm || live.isDoctorBusy)
		return;
	const began = performance.now();

	Object.assign(live, {isDoctorBusy: true, doctorOld_s: 900});
	const {failure} = await run(vrms("checkup"));

	if (!failure)
		look();
	await sleep(Math.max(DOCTOR_REST_MS, 10 * (performance.now() - began)));
	live.isDoctorBusy = false;
	if (!failure && page.status.checkup?.current === false)
		look();
}

/* The storage may be slow or hang, so it has a request of its own, at most once a minute. */
async function measureStorage() {
	if (live.isStorageBusy)
		return;
	live.isStorageBusy = true;
	const {storage, error} = await ask(vrms("status --json --storage"));

	page.storage = storage ?? [{error}];
	drawEquipment(page.status);
	await sleep(STORAGE_REST_MS);
	live.isStorageBusy = false;
}

/* The guests' agents may be slow too.  Only root may ask them. */
async function findAddresses() {
	if (live.isFindingAddresses || !access.allowed)
		return;
	live.isFindingAddresses = true;
	const {vms} = await ask(vrms("vm list --json --addresses"));

	page.addresses = new Map(vms?.filter(vm => vm.addresses.length > 0).map(vm => [keyOfVm(vm), vm.addresses]));
	drawVms(page.status);
	await sleep(ADDRESSES_REST_MS);
	live.isFindingAddresses = false;
}

async function lookOnce() {
	const overdue = setTimeout(doubt, OVERDUE_MS, "the host does not answer");
	const status = await ask(vrms("status --json"));

	clearTimeout(overdue);
	clearTimeout(live.quiet);
	live.misses = status.error || status.problems.some(one => one.id === "host.silent") ? live.misses + 1 : 0;
	/* A late answer, load, backups and a vrmsd that was killed make no event.  Root's CIB is vrmsd's copy. */
	if (!live.deaf && !status.no_vrmsd)
		live.quiet = setTimeout(look, live.misses > 0 ? Math.min(QUIET_MS, live.misses * RETRY_MS) : QUIET_MS);
	if (status.error) {
		doubt(status.error);
		return;
	}
	Object.assign(page, {status, doubt: ""});
	draw();
	drawLive();
	callDoctor();
	measureStorage();
	findAddresses();
	if (access.allowed)
		findJobs();
}

async function look() {
	live.isWanted = true;
	if (live.isLooking)
		return;
	live.isLooking = true;
	while (live.isWanted && !cockpit.hidden) {
		live.isWanted = false;
		await Promise.all([lookOnce().catch(error => doubt(error.message)), sleep(PAUSE_MS)]);
	}
	live.isLooking = false;
}

async function listen() {
	for (;; await sleep(RETRY_MS)) {
		const back = live.deaf && setTimeout(() => {
			live.deaf = "";
			look();
		}, 2 * PAUSE_MS);
		/* --since: what happens while the command starts. */
		const {failure} = await run(vrms("events --follow --json --since 2s"),
			{take: text => text.split("\n").some(line => line && !DULL_EVENT.test(line)) && look()});

		clearTimeout(back);
		if (!live.deaf)
			look();
		live.deaf = failure ?? "the events have ended";
		drawLive();
	}
}

cockpit.addEventListener("visibilitychange", () => live.isWanted && look());
listen();
look();
