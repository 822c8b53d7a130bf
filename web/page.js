/* What all pages of VRMS do; they read well without it.  SPDX-License-Identifier: GPL-2.0-or-later */
"use strict";
{
	const dark = matchMedia("(prefers-color-scheme: dark)");
	const follow = () => document.documentElement.classList.toggle("dark", dark.matches);
	let folded = [];

	dark.addEventListener("change", follow);
	follow();

	/* Paper cannot be unfolded. */
	addEventListener("beforeprint", () => {
		folded = [...document.querySelectorAll("details.printed:not([open])")];
		folded.forEach(part => { part.open = true; });
	});
	addEventListener("afterprint", () => folded.forEach(part => { part.open = false; }));
}
