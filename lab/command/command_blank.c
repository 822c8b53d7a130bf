/* The commands with which the replacement of a host can be rehearsed: "reinstall" makes a node
 * blank, and "node-ssh" stands in for ssh between the nodes.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <sys/socket.h>

#include "common/file.h"
#include "lab/node/command_rows.h"
#include "lab/node/disk.h"
#include "lab/node/down.h"
#include "lab/node/internal.h"
#include "lab/node/node.h"
#include "lab/node/power_client.h"
#include "lab/node/wait.h"

enum { BOOT_TIMEOUT_MS = 300000, EXIT_NO_CONNECTION = 255 /* as that of ssh(1) */ };

/* The lock keeps a fence device from switching the node on meanwhile. */
static int wipe(const struct vrms_lab *lab, int index, struct vrms_error *error)
{
	int lock VRMS_CLEANUP(vrms_closep) = -1;
	int rc = vrms_lab_node_lock(lab, index, &lock, error);

	if (rc < 0) {
		return rc;
	}
	rc = vrms_lab_node_kill(lab, index, error);
	if (rc < 0) {
		return rc;
	}
	rc = vrms_lab_remove_tree(
	    vrms_lab_path(lab, "nodes/%s", vrms_lab_node_name(lab, index)).text, error);
	return rc < 0 ? rc : vrms_lab_disk_lay_blank(lab, index, error);
}

static int run_reinstall(const struct vrms_call *call, struct vrms_error *error)
{
	const struct vrms_lab_wait wait = {.deadline = vrms_deadline_in(NULL, BOOT_TIMEOUT_MS),
					   .interrupted = vrms_lab_context_of(call)->interrupted};
	struct vrms_lab *lab VRMS_CLEANUP(vrms_lab_freep) = NULL;
	int index = 0;
	int rc = vrms_lab_open_node(call, &lab, &index, error);

	if (rc < 0) {
		return rc;
	}
	rc = wipe(lab, index, error);
	if (rc < 0) {
		return rc;
	}
	rc = vrms_lab_power(lab, index, VRMS_LAB_POWER_ON, NULL, error);
	return rc < 0 ? rc : vrms_lab_wait_booted(lab, &wait, error);
}

static int run_ssh(const struct vrms_call *call, struct vrms_error *error)
{
	int fd = vrms_lab_power_connect(VRMS_LAB_POWER_PATH);
	FILE *answer = fd < 0 ? NULL : fdopen(fd, "r");
	char line[512] = "the power switch does not answer\n", *rest;
	int status = EXIT_NO_CONNECTION;

	(void)error;
	if (answer != NULL && dprintf(fd, "shell %s\n", call->argv[0]) > 0 &&
	    fgets(line, sizeof(line), answer) != NULL && strcmp(line, "ok\n") == 0) {
		dprintf(fd, "%s\n", call->argv[1]);
		for (size_t size; (size = fread(line, 1, sizeof(line), stdin)) > 0;) {
			send(fd, line, size, MSG_NOSIGNAL);
		}
		shutdown(fd, SHUT_WR);
		if (fgets(line, sizeof(line), answer) != NULL && strstr(line, "error") != line) {
			status = (int)strtol(line, &rest, 10);
			long output = strtol(rest, NULL, 10);

			for (int byte; (byte = getc(answer)) != EOF; output--) {
				putc(byte, output > 0 ? stdout : stderr);
			}
			line[0] = '\0';
		}
	}
	fputs(line, stderr);
	if (answer != NULL) {
		fclose(answer);
	}
	return status;
}

const struct vrms_command *vrms_lab_blank_rows(void)
{
	static const struct vrms_command rows[] = {
	    {
		.name = "reinstall",
		.arguments = "HOST",
		.summary = "Cut a host's power, erase its disk, and boot it outside the cluster",
		.example = "vrms-lab reinstall node3",
		.run = run_reinstall,
	    },
	    {.name = "node-ssh", .arguments = "HOST COMMAND", .run = run_ssh},
	    {NULL},
	};

	return rows;
}
