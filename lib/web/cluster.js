/* The page of a cluster: a function of one status, from a file or from cockpit/live.js.
 * SPDX-License-Identifier: GPL-2.0-or-later */
"use strict";

function draw() {
	const status = page.status;

	drawVerdict(status);
	byId("sections").hidden = !status;
	byId("sections").classList.toggle("doubted", Boolean(page.doubt));
	byId("roll").hidden = !status?.roll;
	fill(byId("roll"), status?.roll && `Roll: ${status.roll.text}.`);
	if (!status)
		return;
	document.title = `${status.cluster ?? status.node} \u2013 VRMS`;
	fill(byId("cluster"), status.cluster ?? status.node);
	fill(byId("seen"), "as ", named(status.node), " saw it at ", moment(1000 * status.at_s),
		!page.tools && ` (${Intl.DateTimeFormat().resolvedOptions().timeZone})`);
	for (const section of [drawTasks, drawHosts, drawEquipment, drawFailures, drawBackups, drawVms])
		section(status);
}

{
	const section = (id, title, ...fixed) => make("section", {"aria-labelledby": `${id}-title`},
		make("div.head", make("h2", {id: `${id}-title`}, title), make("span.dim.small", {id: `${id}-note`})),
		make("div", {id}, fixed));

	document.body.append(make("main",
		make("div.head", make("h1", {id: "cluster"}, "VRMS cluster"), make("span.dim.small", {id: "seen"}),
			make("span.small", {id: "live", role: "status"}), make("span.small", {id: "help"})),
		make("p", {id: "verdict", role: "status"}),
		make("p", {id: "roll", role: "status"}),
		make("div", {id: "sections"}, section("tasks", "To do"), section("hosts", "Hosts"),
			make("div.trio", section("detection", "Quorum and detection"), section("devices", "Fence devices"),
				section("storage", "Storage")),
			make("div.pair", section("failures", "Last failures"), section("backups", "Backups")),
			section("vms", "Virtual machines", vmsFrame())),
		make("p.unseen", {id: "spoken", role: "status"})));
	byId("vms-note").setAttribute("role", "status");
	byId("hosts").addEventListener("keydown", event => event.key === "Escape" && chooseVictim(null));
	page.status = JSON.parse(byId("status")?.textContent ?? "null");
	draw();
	byId("plain")?.remove();
}
