/* apply.h - takes a definition that somebody has written as the next version of a VM's.
 *
 * The text comes from "vrms vm apply", or is an edit by hand of a file that vrmsd keeps.  Both pass
 * the checks of "vrms vm edit".  Such a text may be older than the VM's present state, so it must
 * not lose a disk.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_CLI_VM_APPLY_H
#define VRMS_CLI_VM_APPLY_H

#include "cluster/definitions_change.h"

/* Checks an edit by hand.  It runs in a task of its own, and prints nothing. */
vrms_definition_check vrms_apply_check_edit;

#endif
