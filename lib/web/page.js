/* What all pages of VRMS do; they read well without it.  SPDX-License-Identifier: GPL-2.0-or-later */
"use strict";
{
	const dark = matchMedia("(prefers-color-scheme: dark)");
	/* Cockpit has a switch of its own.  Source: pkg/lib/cockpit-dark-theme.ts there. */
	const follow = event => {
		const style = event?.detail?.style || (window.cockpit && localStorage.getItem("shell:style")) || "auto";

		document.documentElement.classList.toggle("dark", style === "auto" ? dark.matches : style === "dark");
	};
	let folded = [];

	dark.addEventListener("change", follow);
	addEventListener("storage", follow);
	addEventListener("cockpit-style", follow);
	follow();

	/* Paper cannot be unfolded. */
	addEventListener("beforeprint", () => {
		folded = [...document.querySelectorAll("details.printed:not([open])")];
		folded.forEach(part => { part.open = true; });
	});
	addEventListener("afterprint", () => folded.forEach(part => { part.open = false; }));
}
