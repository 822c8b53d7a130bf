/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * "vrms-lab demo-san", and the check that this machine can play it.
 */
#include "lab/demo/demo_san.h"

#include <errno.h>
#include <glob.h>
#include <stdio.h>

#include "lab/node/requirements.h"
#include "lab/node/setup.h"

static int check_requirements(struct vrms_error *error)
{
	static const char pattern[] = "/usr/lib/*/qemu/block-iscsi.so";
	const struct vrms_lab_setup setup = {.has_libvirt = true, .has_iscsi = true};
	glob_t found = {0};
	int rc = vrms_lab_requirements_check(&setup, error);

	if (rc == 0 && glob(pattern, 0, NULL, &found) != 0) {
		rc =
		    vrms_error_set(error, -ENOENT,
				   "QEMU has no iscsi:// disks (Debian package: qemu-block-extra)");
	}
	globfree(&found);
	return rc;
}

static int run_demo_san(const struct vrms_call *call, struct vrms_error *error)
{
	const struct vrms_lab_context *context = vrms_lab_context_of(call);
	struct vrms_demo_style style;

	vrms_demo_style_init(&style, stdout);
	int rc = check_requirements(error);
	rc = rc < 0 ? rc : vrms_demo_san_play(context, &style, error);
	return rc < 0 ? VRMS_LAB_EXIT_FAILED : VRMS_LAB_EXIT_OK;
}

const struct vrms_command *vrms_lab_demo_san_rows(void)
{
	static const struct vrms_command rows[] = {
	    {
		.name = "demo-san",
		.summary = "A demo of SAN fencing: a power controller that dies with its host",
		.details =
		    "The power fence gets no answer, the topology falls to the storage, which\n"
		    "cuts the node off; its VMs come back elsewhere.  Then the storage is the\n"
		    "first level, and the power follows.  Needs tgt and qemu-block-extra.",
		.run = run_demo_san,
	    },
	    {NULL},
	};

	return rows;
}
