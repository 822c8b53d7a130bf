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
	for (const section of [drawTasks, drawHosts, drawVms, drawEquipment, drawBackups, drawFailures])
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
		make("div", {id: "sections"}, make("section.folds", foldFrame("tasks", "To do")),
			section("hosts", "Hosts"), section("vms", "Virtual machines", vmsFrame()),
			make("section.folds", foldFrame("detection", "Quorum"), foldFrame("devices", "Fence devices"),
				foldFrame("storage", "Storage"), foldFrame("backups", "Backups"), foldFrame("failures", "Last failures"))),
		make("p.unseen", {id: "spoken", role: "status"})));
	byId("vms-note").setAttribute("role", "status");
	byId("hosts").addEventListener("keydown", event => event.key === "Escape" && chooseVictim(null));
	page.status = JSON.parse(byId("status")?.textContent ?? "null");
	draw();
	byId("plain")?.remove();
}
