/* guestfish.h - a dialogue with guestfish(1), which runs as a user without rights.
 *
 * libguestfs parses a guest's file systems in a small VM, its appliance.  guestfish is a child and
 * not a library here, so that VRMS works without libguestfs, and so that the parts of libguestfs
 * which run on the host do not run as root.  Whatever it answers is the guest's word.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_BACKUP_FILES_GUESTFISH_H
#define VRMS_BACKUP_FILES_GUESTFISH_H

#include <stdatomic.h>
#include <sys/types.h>

#include "common/error.h"

struct vrms_guestfish;

/* Starts guestfish, as the user "nobody" if this process is root's, and waits until it answers.
 * The caller owns the result.  Returns -ENOENT, and names the package, if it is not installed.
 *
 * stop: ends every later wait with -ECANCELED. */
VRMS_MUST_CHECK int vrms_guestfish_start(const atomic_bool *stop, struct vrms_guestfish **ret_fish,
					 struct vrms_error *error);

/* Kills guestfish and its appliance, and removes their files.  Accepts NULL. */
void vrms_guestfish_end(struct vrms_guestfish *fish);
VRMS_DEFINE_CLEANUP(struct vrms_guestfish *, vrms_guestfish_end);

/* Returns the borrowed path for the socket of the disks, which only guestfish's user can reach. */
const char *vrms_guestfish_socket(const struct vrms_guestfish *fish);

/* Gives that socket, once it exists, to guestfish's user. */
VRMS_MUST_CHECK int vrms_guestfish_grant(const struct vrms_guestfish *fish,
					 struct vrms_error *error);

/* Sends a command with its arguments, which may hold any bytes.  guestfish ends when the command
 * fails, unless its name begins with a hyphen.  What is left of the last answer is skipped. */
VRMS_MUST_CHECK int vrms_guestfish_send(struct vrms_guestfish *fish, const char *const *words,
					struct vrms_error *error);

/* Returns the size of the next piece of the answer, 0 at its end, or a negative errno with the
 * message of libguestfs.  *ret_data is valid until the next call. */
VRMS_MUST_CHECK ssize_t vrms_guestfish_read(struct vrms_guestfish *fish, const void **ret_data,
					    struct vrms_error *error);

/* Sends a command and reads its whole answer, without the last newline.  The caller frees
 * *ret_text; ret_text may be NULL. */
VRMS_MUST_CHECK int vrms_guestfish_ask(struct vrms_guestfish *fish, const char *const *words,
				       char **ret_text, struct vrms_error *error);

/* Returns -EIO with its message if the last command, whose name began with a hyphen, has failed. */
VRMS_MUST_CHECK int vrms_guestfish_check(struct vrms_guestfish *fish, struct vrms_error *error);

#endif
