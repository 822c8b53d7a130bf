/* machine.h - chooses the machine of a new VM by the options and by what the hosts offer.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_CLI_VM_MACHINE_H
#define VRMS_CLI_VM_MACHINE_H

#include "cli/domain/builder.h"
#include "cli/domain/options.h"

/* Returns whether --os begins with this prefix, such as "win". */
bool vrms_machine_os_is(const struct vrms_task *task, const char *prefix);

/* Fills the guest's side of a model from the options of "vrms vm add", and says if Windows 11 would
 * not install on it. */
struct vrms_builder_model vrms_machine_from_options(struct vrms_task *task, const char *name);

/* Completes the model with the hypervisor and the machine type of this host, and with a processor
 * that all hosts have.  It then opens a definition without disks and cards. */
VRMS_MUST_CHECK int vrms_machine_open(struct vrms_task *task, struct vrms_builder_model model,
				      struct vrms_xml_edit *definition);

/* Adds the watchdog, the guest agent's channel and the TPM as the options say. */
void vrms_machine_add_devices(struct vrms_task *task, struct vrms_xml_edit *definition);

#endif
