/* setup.h - what a lab was made with: kept in its folder as lab.json.
 *
 * Pure but for the caller's memory.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_LAB_NODE_SETUP_H
#define VRMS_LAB_NODE_SETUP_H

#include <stdbool.h>
#include <stdint.h>

#include "lab/node/lab.h"

#define VRMS_LAB_PREFIX "node"

/* Checks a lab's name: a lower case letter, then letters, digits and '-'. */
VRMS_MUST_CHECK int vrms_lab_name_check(const char *name, struct vrms_error *error);

/* Checks a folder's path: absolute, of safe characters, short enough for what is built on it.
 *
 * Neither ':' nor ',' nor '\\' may be in it: overlay mounts have no other way to say where a
 * path ends.  what: how the text calls it.
 */
VRMS_MUST_CHECK int vrms_lab_dir_check(const char *dir, const char *what, struct vrms_error *error);

int vrms_lab_setup_ring_count(const struct vrms_lab_setup *setup);

/* Returns the letters with which the names of the lab's hosts begin. */
const char *vrms_lab_setup_prefix(const struct vrms_lab_setup *setup);

VRMS_MUST_CHECK int vrms_lab_setup_set_prefix(struct vrms_lab_setup *setup, const char *prefix,
					      struct vrms_error *error);

/* Writes "<prefix><index + 1>". */
void vrms_lab_node_name_print(const char *prefix, int index, char name[VRMS_LAB_NODE_NAME_SIZE]);

/* Reads a node's name; -EINVAL when the lab has no such node. */
VRMS_MUST_CHECK int vrms_lab_node_name_parse(const char *prefix, const char *name, int node_count,
					     int *ret_index, struct vrms_error *error);

/* JSON text of a configuration; NULL only when out of memory.  The caller frees it. */
char *vrms_lab_setup_print(const struct vrms_lab_setup *setup);

/* Reads and checks what vrms_lab_setup_print() wrote.  -EINVAL names what is wrong. */
VRMS_MUST_CHECK int vrms_lab_setup_parse(const char *text, struct vrms_lab_setup *ret_setup,
					 struct vrms_error *error);

#endif
