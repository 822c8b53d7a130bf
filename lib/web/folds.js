/* The sections that are folded to one line while all is well in them.
 * SPDX-License-Identifier: GPL-2.0-or-later */
/* global byId, fill, make, marked, page, sign, spokenLevel, tasksOf */
"use strict";

/* Returns what the browser keeps while the tab is open.  A browser that blocks cookies throws. */
function tabMemory() {
	try {
		return sessionStorage ?? {};
	} catch {
		return {};
	}
}

/* The elements are made once, so a fold stays as the reader has left it when a new status is drawn. */
function foldFrame(id, title) {
	const key = `vrms-fold ${location.pathname} ${id}`;
	const fold = make("details.fold.printed", {id: `${id}-fold`, onclick: () => { fold.closesItself = false; }},
		make("summary", {onclick: () => { tabMemory()[key] = fold.open ? "closed" : "open"; }},
			make("h2", title), make("span.gist", {id: `${id}-note`})),
		make("div", {id}));

	return Object.assign(fold, {open: tabMemory()[key] === "open", errors: 0, troubles: 0});
}

/* Returns a line for each warning and error of "To do" whose id matches. */
const problemLines = pattern => tasksOf(page.status).filter(one => one.level !== "note" && pattern.test(one.id))
	.map(one => make("p", marked(one.level, one.text, one.others?.length > 0 && `, and ${one.others.length} similar`)));

/* Draws a fold.  It opens when it gets worse, and closes when it is well again, unless the reader has used it.
 * gist:      the words behind its title.
 * isUnknown: the page has nothing that would earn a green tick.
 * levels:    the level of each item; by default those of the signs in the body. */
function drawFold(id, {gist, body, isUnknown, levels}) {
	const fold = byId(`${id}-fold`);

	fill(byId(id), body);
	const [errors, warnings] = ["error", "warning"].map(level =>
		(levels?.filter(one => one === level) ?? byId(id).querySelectorAll(`.sign.${level}`)).length);
	const troubles = errors + warnings;
	const level = errors > 0 ? "error" : warnings > 0 ? "warning" : isUnknown ? "note" : "ok";

	if (!fold.open && (errors > fold.errors || troubles > fold.troubles))
		fold.open = fold.closesItself = true;
	else if (troubles === 0 && fold.closesItself && !byId(id).contains(document.activeElement))
		fold.open = fold.closesItself = false;
	Object.assign(fold, {errors, troubles});
	fill(byId(`${id}-note`), sign(level), make("span", spokenLevel(level), gist));
}
