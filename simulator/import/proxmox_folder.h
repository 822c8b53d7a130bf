/* proxmox_folder.h - connects the files that import a scenario folder of the Proxmox HA simulator.
 * Each of them reads some of the folder's files, and they share the parsed JSON and the scenario
 * that they fill.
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

/* The following functions are in proxmox_service.c.  Their errors name neither folder nor file. */

/* Adds a service on a node, and returns its index.  The service is not yet meant to run, and its
 * sizes apply from at_us on. */
VRMS_MUST_CHECK int vrms_sim_proxmox_add(const struct vrms_sim_folder *folder, const char *name,
					 const char *node, int64_t at_us);

/* Sets a size of a service.  `key` is "maxcpu", "maxmem", "cpu" or "mem", and `unit` is the number
 * of bytes in which memory is counted. */
VRMS_MUST_CHECK int vrms_sim_proxmox_size(const struct vrms_sim_folder *folder,
					  struct vrms_sim_size size, const char *key, double unit);

/* Reads a number that is not negative.  It may also be written as a string, or as true or false.
 * If the key is missing, the output is left unchanged. */
VRMS_MUST_CHECK int vrms_sim_proxmox_number(const json_t *object, const char *key,
					    double *ret_number, struct vrms_error *error);

/* Adds a fault of a node or a VM to the scenario. */
void vrms_sim_proxmox_fault(const struct vrms_sim_folder *folder, int64_t at_us, int kind,
			    int first, int second);

/* Adds a note for each key of the object that is not in `known`.  That list has a blank before and
 * after each key. */
void vrms_sim_proxmox_note_others(const struct vrms_sim_folder *folder, const char *file,
				  json_t *object, const char *known);

VRMS_MUST_CHECK int vrms_sim_proxmox_services(const struct vrms_sim_folder *folder);
VRMS_MUST_CHECK int vrms_sim_proxmox_status(const struct vrms_sim_folder *folder);

/* Reads the file cmdlist (proxmox_commands.c). */
VRMS_MUST_CHECK int vrms_sim_proxmox_commands(const struct vrms_sim_folder *folder);

/* Reads the text of rules_config or of groups (proxmox_rules.c).  Its errors name the path and the
 * line. */
VRMS_MUST_CHECK int vrms_sim_proxmox_rules(const struct vrms_sim_folder *folder, const char *path,
					   const char *text);

#endif
