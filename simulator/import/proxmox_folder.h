/* proxmox_folder.h - a folder of the Proxmox HA simulator while it is read.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_SIMULATOR_IMPORT_PROXMOX_FOLDER_H
#define VRMS_SIMULATOR_IMPORT_PROXMOX_FOLDER_H

#include <jansson.h>

#include "simulator/scenario/scenario.h"

struct vrms_sim_folder {
	struct vrms_sim_scenario *scenario;
	const char *path;
	bool skip_bad;
	json_t *hardware, *services, *rounds;
	json_t *limits, *usage, *datacenter, *status; /* NULL: the folder has no such file */
	struct vrms_error *error;
};

/* proxmox_service.c.  Errors name neither folder nor file. */

/* A new service on its node, not yet meant to run, whose sizes count from at_us on.  Its index. */
VRMS_MUST_CHECK int vrms_sim_proxmox_add(const struct vrms_sim_folder *folder, const char *name,
					 const char *node, int64_t at_us);

/* One of "maxcpu", "maxmem", "cpu" and "mem"; unit: of memory, in bytes. */
VRMS_MUST_CHECK int vrms_sim_proxmox_size(const struct vrms_sim_folder *folder,
					  struct vrms_sim_size size, const char *key, double unit);

/* A number from 0 on, also as a text or as true and false; a missing key leaves the output alone.
 */
VRMS_MUST_CHECK int vrms_sim_proxmox_number(const json_t *object, const char *key,
					    double *ret_number, struct vrms_error *error);

/* A fault of a node or a VM. */
void vrms_sim_proxmox_fault(const struct vrms_sim_folder *folder, int64_t at_us, int kind,
			    int first, int second);

/* Notes the keys that are not in `known`, a list with a blank before and behind each. */
void vrms_sim_proxmox_note_others(const struct vrms_sim_folder *folder, const char *file,
				  json_t *object, const char *known);

VRMS_MUST_CHECK int vrms_sim_proxmox_services(const struct vrms_sim_folder *folder);
VRMS_MUST_CHECK int vrms_sim_proxmox_status(const struct vrms_sim_folder *folder);

/* proxmox_commands.c: cmdlist */
VRMS_MUST_CHECK int vrms_sim_proxmox_commands(const struct vrms_sim_folder *folder);

/* proxmox_rules.c: the text of rules_config or of groups; errors name path and line. */
VRMS_MUST_CHECK int vrms_sim_proxmox_rules(const struct vrms_sim_folder *folder, const char *path,
					   const char *text);

#endif
