/* status_file.h - puts libvirt's status file of one domain into a folder of the test.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_TESTS_UNIT_QUORUM_STATUS_FILE_H
#define VRMS_TESTS_UNIT_QUORUM_STATUS_FILE_H

#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "common/file.h"
#include "hypervisor/qemu_process.h"
#include "tests/unit/unit.h"

static char status_folder[] = "status.XXXXXX";
static char status_path[PATH_MAX];

const struct vrms_qemu_roots *__wrap_vrms_qemu_roots_system(void);
const struct vrms_qemu_roots *__wrap_vrms_qemu_roots_system(void)
{
	static const struct vrms_qemu_roots roots = {.proc = "/proc",
						     .run = status_folder,
						     .lib = status_folder};

	return &roots;
}

static inline void write_status(const char *domain, const char *text)
{
	ck_assert_ptr_nonnull(mkdtemp(status_folder));
	snprintf(status_path, sizeof(status_path), "%s/%s.xml", status_folder, domain);
	ck_assert_int_eq(vrms_file_write(status_path, text, strlen(text), 0600, NULL), 0);
}

static inline void remove_status(void)
{
	ck_assert_int_eq(unlink(status_path), 0);
	ck_assert_int_eq(rmdir(status_folder), 0);
}

#endif
