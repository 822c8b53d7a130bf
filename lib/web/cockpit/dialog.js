/* Shows a form of forms.js.  The dialog knows no rule: it shows the command, and what that command's dry run says.
 * SPDX-License-Identifier: GPL-2.0-or-later */
/* global button, counted, fill, lineOf, make, marked, named, present, rehearse, run, shellLine, startJob, withOptions, wordsOf */
"use strict";

const TYPING_MS = 400;

/* Opens a modal dialog, and returns it.  The browser keeps the focus inside, and closes the dialog at Escape. */
function openDialog(title, ...content) {
	const key = document.activeElement?.dataset.key, place = document.activeElement?.closest("tr, .panel, section");
	const dialog = make("dialog", {"aria-labelledby": "dialog-title"}, make("h2", {id: "dialog-title", tabindex: -1}, title), content);

	dialog.addEventListener("close", () => {
		dialog.remove();
		/* The button may have been drawn anew meanwhile. */
		[...place?.querySelectorAll("[data-key]") ?? []].find(one => one.dataset.key === key)?.focus();
	});
	document.body.append(dialog);
	dialog.showModal();
	dialog.firstChild.focus();
	return dialog;
}

/* Runs a command that changes nothing, and shows its output. */
async function showOutput(title, words) {
	const output = make("pre.columned", {tabindex: 0, role: "log", "aria-label": "Output"}), ending = new AbortController();
	const result = make("span.result", {role: "status"}, marked("busy", "Running\u2026"));
	const dialog = openDialog(title, make("code.line", shellLine(words)), output,
		make("div.buttons", button("Close", () => dialog.close()), result));

	dialog.classList.add("wide");
	dialog.addEventListener("close", () => ending.abort());
	const {failure, status} = await run(words, {err: "out", signal: ending.signal, take: text => output.append(text)});

	/* The status 2 is an answer too (vrms(8)). */
	fill(result, !failure ? marked("ok", "Done") : status === 2 ? marked("note", `Done: ${failure}`) : marked("error", `Failed: ${failure}`));
}

function controlOf({key, choices, offers, value, example, isCheck, isOptional}) {
	const common = {name: key, required: isOptional || isCheck ? null : ""};

	if (isCheck)
		return make("input", {...common, type: "checkbox", checked: value ? "" : null});
	if (choices?.length > 0)
		return make("select", {name: key}, choices.map(([one, text]) => make("option", {value: one, selected: one === value ? "" : null}, text)));
	/* Blanks alone would satisfy "required", and the command would then lack the option. */
	return [make("input", {...common, value, placeholder: example, list: offers && `${key}-offers`, autocomplete: "off",
		pattern: isOptional ? null : ".*\\S.*", autocapitalize: "none", spellcheck: "false"}),
	offers && make("datalist", {id: `${key}-offers`}, offers.map(one => make("option", {value: one})))];
}

const fieldOf = field => make(`label.${field.isCheck ? "check" : "field"}`, {"data-field": field.key},
	make("span", field.label, field.isOptional && make("span.dim", " (optional)")), controlOf(field), field.hint && make("span.dim.small", field.hint));

const titleOf = (row, subject) => [row.title ?? row.label, subject && [": ", subject.name ? named(subject.name) : counted(subject.vms.length, "VM")]];

class Form {
	constructor(row, subject) {
		Object.assign(this, {row, subject, fields: []});
		this.inputs = make("div.fields", marked("busy", "Asking the cluster\u2026"));
		this.line = make("code.line");
		this.verdict = make("div.rehearsal", {role: "status"});
		this.loss = make("p.news");
		this.consent = make("div", {hidden: ""}, this.loss,
			fieldOf({key: "consent", label: ["To go on, type the VM's name, ", make("strong", named(subject?.name ?? ""))]}));
		this.start = make("button.primary", {type: "submit", disabled: ""}, "Run");
		this.element = make("form", {novalidate: "", onsubmit: event => this.submit(event),
			oninput: event => event.target.name === "consent" ? this.arm() : this.change()},
		make("p", row.note), this.inputs, this.line, this.verdict, this.consent,
		make("div.buttons", this.start, button("Cancel", () => this.dialog.close())));
		this.dialog = openDialog(titleOf(row, subject), this.element);
		this.dialog.addEventListener("close", () => this.rehearsal?.abort());
		this.load();
	}

	async load() {
		this.facts = await this.row.ask?.(this.subject) ?? {};
		if (this.facts.error)
			return fill(this.inputs, make("p", {role: "alert"}, marked("error", this.facts.error)));
		this.fields = present(this.row.fields?.(this.facts, this.subject) ?? []);
		fill(this.inputs, this.facts.warning && make("p", marked("warning", this.facts.warning)), this.fields.map(fieldOf));
		this.inputs.querySelector("input, select")?.focus();
		return this.change(0);
	}

	/* Returns the values of the fields, and hides those that do not apply. */
	read() {
		const values = {};

		for (const field of this.fields) {
			const label = this.inputs.querySelector(`[data-field="${field.key}"]`);

			label.hidden = field.when?.(values) === false;
			if (!label.hidden)
				values[field.key] = field.isCheck ? label.control.checked : field.choices?.length > 0 ? label.control.value : label.control.value.trim();
		}
		return values;
	}

	async change(wait_ms = TYPING_MS) {
		const values = this.read(), missing = [...this.inputs.querySelectorAll("label:not([hidden]) :invalid")];
		const command = this.row.command(values, this.subject, this.facts);

		this.rehearsal?.abort();
		const {signal} = this.rehearsal = new AbortController();

		/* The name that was typed has confirmed another command. */
		this.element.elements.consent.value = "";
		this.offer(command, null, values);
		if (missing.length > 0 || !command) {
			return fill(this.verdict, marked("note", missing.length === 0 ? "Nothing is changed yet." :
				`Still to fill in: ${missing.map(one => one.labels[0].firstChild.textContent).join("; ")}.`));
		}
		fill(this.verdict, marked("busy", "Checking with a dry run\u2026"));
		await new Promise(resolve => setTimeout(resolve, wait_ms));
		const report = signal.aborted || !this.dialog.open ? null : await rehearse(command, signal);

		return report && !signal.aborted && this.judge(command, report, values);
	}

	judge(command, report, values) {
		const lines = (key, level) => report[key]?.filter(text => !text.endsWith(":")).map(text => make("div", marked(level, text)));

		fill(this.verdict, report.error ? marked("error", report.error) : lines("questions", "warning") ?? marked("ok", "The dry run has passed."),
			lines("reasons", "error"), !this.row.loses && lines("effects", "warning"), lines("notes", "note"),
			report.remarks && make("pre", {tabindex: 0, "aria-label": "What the dry run says"}, report.remarks));
		this.offer(report.questions ? withOptions(command, {yes: true}) : command, report.error ? null : report, values);
	}

	/* `report` is that of a dry run that has passed, or null. */
	offer(command, report, values) {
		const lost = report && this.row.loses?.(values, this.subject, this.facts);

		Object.assign(this, {command, isRehearsed: Boolean(report)});
		this.line.textContent = command ? lineOf(command) : "";
		this.consent.hidden = !lost;
		fill(this.loss, lost, report?.effects?.map?.(text => make("div", text)));
		this.arm();
	}

	arm() {
		this.start.disabled = !this.isRehearsed || (!this.consent.hidden && this.element.elements.consent.value.trim() !== this.subject.name.trim());
	}

	submit(event) {
		event.preventDefault();
		this.dialog.close();
		startJob(this.command, this.row.renewsBackups);
	}
}

const openForm = (row, subject) => row.shows ? showOutput(titleOf(row, subject), wordsOf(row.shows(subject))) : new Form(row, subject);
