/* What the sections of the page are made of.  No text is ever parsed as HTML.
 * SPDX-License-Identifier: GPL-2.0-or-later */
"use strict";

/* What is drawn. */
const page = {
	status: null, /* of "vrms status --json" */
	storage: null, /* in Cockpit: the last answer about the storage, which is asked for less often */
	addresses: null, /* in Cockpit: a Map from the key of a VM to its guest's IP addresses */
	endedJobs: 0, /* in Cockpit: counts the commands that have ended, after which a VM's details are old */
	doubt: "",    /* why that may not be true any more */
	tools: null,  /* in Cockpit: what runs commands (cockpit/actions.js) */
};

const byId = id => document.getElementById(id);
const present = children => children.flat(Infinity).filter(child => child || child === 0);

/* make("p.dim", {title: "..."}, "text", element, [more]); what is false or null is left out. */
function make(what, ...children) {
	const [tag, ...classes] = what.split(".");
	const element = document.createElement(tag);
	const attributes = children[0]?.constructor === Object ? children.shift() : {};

	element.classList.add(...classes.filter(Boolean));
	for (const [key, value] of Object.entries(attributes)) {
		if (key.startsWith("on"))
			element[key] = value;
		else if (key.startsWith("--")) /* Cockpit's policy forbids the attribute "style" */
			element.style.setProperty(key, value);
		else if (value !== null && value !== undefined)
			element.setAttribute(key, value);
	}
	element.append(...present(children));
	return element;
}

/* Replaces only what has changed, so that selections stay and screen readers do not repeat
 * themselves.  The focus goes to the new element with the same data-key. */
function fill(parent, ...children) {
	const wanted = present(children).map(child => child instanceof Node ? child : new Text(child));
	const focused = document.activeElement, staying = new Set(wanted);

	[...parent.childNodes].filter(old => old.lasts && !staying.has(old)).forEach(old => old.remove());
	wanted.forEach((child, at) => {
		const old = parent.childNodes[at];

		if (old === child)
			return;
		if (!old || old.lasts || child.lasts)
			parent.insertBefore(child, old ?? null);
		else if (!old.isEqualNode(child))
			old.replaceWith(child);
	});
	while (parent.childNodes.length > wanted.length)
		parent.lastChild.remove();
	if (focused && focused !== document.activeElement) {
		const twin = focused.isConnected ? focused :
			[...parent.querySelectorAll("[data-key]")].find(one => one.dataset.key === focused.dataset.key);

		twin?.focus({preventScroll: true});
	}
}

/* The element that a map has for the key, made at the first call: it outlasts each drawing. */
function lasting(map, key, create) {
	if (!map.has(key))
		map.set(key, Object.assign(create(), {lasts: true}));
	return map.get(key);
}

function groupBy(rows, keyOf) {
	const groups = new Map();

	for (const row of rows) {
		if (!groups.has(keyOf(row)))
			groups.set(keyOf(row), []);
		groups.get(keyOf(row)).push(row);
	}
	return groups;
}

/* ---- words */

const inOrder = new Intl.Collator("en", {numeric: true}).compare;
const figure = number => number.toLocaleString("en");
const counted = (count, one, many = `${one}s`) => `${figure(count)} ${count === 1 ? one : many}`;
const percent = share => `${Math.round(100 * share)}\u00a0%`;
const named = text => make("bdi", text); /* a name from right to left turns nothing else round */

function listed(names, most = Infinity, last = " and ") {
	const parts = names.slice(0, names.length > most + 1 ? most : Infinity).map(named);

	if (parts.length < names.length)
		parts.push(`${figure(names.length - most)} more`);
	return parts.map((part, at) => [at > 0 && (at === parts.length - 1 ? last : ", "), part]);
}

function duration(ms) {
	const s = ms / 1000;
	const [amount, unit] = s < 120 ? [s.toFixed(s < 10 ? 2 : 1), "s"] : s < 7200 ? [Math.round(s / 60), "min"] :
		s < 172800 ? [Math.round(s / 3600), "h"] : [Math.round(s / 86400), "days"];

	return `${amount}\u00a0${unit}`;
}

/* By the host's clock, and in a file as of its writing. */
function ago(time_s) {
	const age_s = page.status.at_s - time_s;

	return age_s < 60 ? "just now" : age_s < 120 ? "a minute ago" : `${duration(1000 * age_s)} ago`;
}

/* Returns the reader's local time in the form that the commands print: 2026-12-25 22:15:44. */
function moment(time_ms) {
	const local = new Date(time_ms - 60000 * new Date(time_ms).getTimezoneOffset());

	return local.toISOString().slice(0, 19).replace("T", " ");
}

/* A time to the minute, as the commands print it. */
const minute = time_s => moment(1000 * time_s).slice(0, -3);

function size(bytes) {
	const power = Math.max(2, Math.min(4, Math.floor(Math.log2(bytes) / 10)));

	return `${Number((bytes / 1024 ** power).toFixed(1))}\u00a0${["MiB", "GiB", "TiB"][power - 2]}`;
}

/* The line that makes a shell run these words. */
const shellLine = words =>
	words.map(word => /^[\w@%+=:,./-]+$/.test(word) ? word : `'${word.replaceAll("'", "'\\''")}'`).join(" ");

/* The words of a command of vrms: vrms("vm stop --force", name). */
const vrms = (command, ...names) =>
	["vrms", ...command.split(" "), ...names.some(one => one.startsWith("-")) ? ["--"] : [], ...names];

/* ---- elements */

/* level: ok, warning, error, note, busy or off; each has a shape of its own. */
const sign = level => make(`i.sign.${level}`, {"aria-hidden": true});
const marked = (level, ...words) => make(`span.marked.${level}`, sign(level), make("span", words));
const spokenLevel = level => make("span.unseen", {ok: "Good: ", warning: "Warning: ", error: "Error: "}[level]);
const fact = (title, ...words) => [make("dt", title), make("dd", words)];
const button = (label, onclick, more = {}) => make("button", {type: "button", "data-key": label, onclick, ...more}, label);

/* parts: [class, share of the width].  What a bar shows stands beside it in words. */
const bar = (...parts) => make("span.bar", {"aria-hidden": true},
	parts.map(([kind, share]) => share > 0 && make(`span.${kind}`, {"--share": share.toFixed(4)})));

function copyable(line) {
	const code = make("code", line);
	const copy = button("Copy", () => {
		/* navigator.clipboard is missing without TLS. */
		getSelection().selectAllChildren(code);
		copy.textContent = document.execCommand("copy") ? "Copied" : "Selected";
		setTimeout(() => { copy.textContent = "Copy"; }, 2000);
	}, {"aria-label": `Copy ${line}`, "data-key": line});

	return make("span.command", code, copy);
}

/* The first rows of a list, and the button that shows the others. */
const unfolded = new Set();

function shortened(key, rows, most, label = `Show all ${figure(rows.length)}`) {
	const isWhole = unfolded.has(key);
	const toggle = () => {
		unfolded[isWhole ? "delete" : "add"](key);
		draw();
		if (isWhole) /* The button has moved up with the end of the list. */
			document.activeElement.closest("button")?.scrollIntoView({block: "nearest"});
	};

	return [isWhole ? rows : rows.slice(0, most), rows.length > most &&
		button(isWhole ? "Show fewer" : label, toggle, {class: "link", "data-key": key, "aria-expanded": isWhole})];
}
