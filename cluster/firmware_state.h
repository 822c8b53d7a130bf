/* firmware_state.h - makes a VM's UEFI variables and the state of its TPM follow it between hosts.
 *
 * swtpm needs a directory, which a volume or a LUN does not offer, and libvirt cannot safely
 * migrate a VM whose directory is shared.  So the guest works on its host's own files, that host
 * sends each change to the others (cluster/firmware_record.h), and a start fetches the newest copy.
 * The ring orders the requests, so a start sees all that a dead host has sent.
 *
 * The request "firmware" has one of these forms:
 *
 *   {record}                 -> {record}, if the host has a newer one; otherwise it stores this one
 *                              "has_unsent" says that its files are newer although it is no owner.
 *   {stamps: {uuid: stamp}}  -> {stamps: the host's own, where they differ}
 *   {probe: N}               -> {shared: whether the host sees that file of the asking host}
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_CLUSTER_FIRMWARE_STATE_H
#define VRMS_CLUSTER_FIRMWARE_STATE_H

#include "cluster/firmware_record.h"
#include "cluster/gather.h"

/* This set of cluster properties has vrms-tpm-UUID=EPOCH for each VM that has had a TPM's state. */
#define VRMS_FIRMWARE_SET "vrms-firmware"

/* Returns whether this host has a record of the VM, which is so once it has been a resource. */
bool vrms_firmware_is_kept(const char *uuid);

/* Sends the VM's state to the other hosts.  If the guest runs here, this host becomes the owner.
 * sent: {uuid: stamp} of what the hosts have confirmed, which is not sent again.  It may be NULL.
 */
VRMS_MUST_CHECK int vrms_firmware_send(const struct vrms_firmware_files *files, json_t *sent,
				       struct vrms_error *error);

enum vrms_firmware_fetch {
	VRMS_FIRMWARE_READ,
	VRMS_FIRMWARE_START, /* This host also becomes the owner. */
	VRMS_FIRMWARE_FORCE, /* This host becomes the owner, and no silent host stops a start. */
};

/* Puts the newest state of a stopped VM into libvirt's files of this host.
 *
 * doubt: receives a sentence if the state may be blank or old for a reason that no waiting removes.
 *        It may be NULL.
 * Returns -ESTALE if a host that is up may have a newer state and cannot be asked.  A start
 * gets a doubt instead if the VM has no TPM, or has run last on this host.
 * It also returns -ESTALE if the VM has had a TPM's state, and no host that answers has one. */
VRMS_MUST_CHECK int vrms_firmware_fetch(const struct vrms_firmware_files *files,
					enum vrms_firmware_fetch purpose, struct vrms_error *doubt,
					struct vrms_error *error);

/* Fetches the state for a command that reads the files of the VM with that definition.  It does
 * nothing if the VM runs here or has no record. */
VRMS_MUST_CHECK int vrms_firmware_fetch_to_read(const char *xml, struct vrms_error *error);

/* Writes a restored file.  If it is one of `files`, it replaces that part on all hosts.  A host
 * that cannot be reached gets it at the next comparison. */
VRMS_MUST_CHECK int vrms_firmware_restore(const struct vrms_firmware_files *files, const char *path,
					  const void *data, size_t bytes, struct vrms_error *error);

/* Replaces the state that the hosts have kept of a VM by the files with which it has come back. */
VRMS_MUST_CHECK int vrms_firmware_import(const char *xml, struct vrms_error *error);

/* Deletes the state on all hosts, in the same way.  `nvram` is the file to delete, or "". */
VRMS_MUST_CHECK int vrms_firmware_remove(const char *uuid, const char *nvram,
					 struct vrms_error *error);

/* Brings all records to all hosts, and makes one for each VM of the CIB that lacks it.  It notes
 * the TPMs in the CIB.  A record that fails does not keep the others from their turn.  `cib` may be
 * NULL. */
VRMS_MUST_CHECK int vrms_firmware_compare(const struct vrms_cib *cib, struct vrms_error *error);

/* Returns -EXDEV if the target shares this host's directory of TPM states.  libvirt deletes one
 * host's state after each migration, also after a failed one (qemuTPMEmulatorCleanupHost()). */
VRMS_MUST_CHECK int vrms_firmware_check_migration(const char *target, struct vrms_error *error);

/* Answers "firmware". */
vrms_gather_answer_fn vrms_answer_firmware;

#endif
