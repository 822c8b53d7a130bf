/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "agents/vm/disks/cd.h"

#include <errno.h>
#include <unistd.h>

#include "common/log.h"
#include "hypervisor/qemu_user.h"

static bool is_missing(void *context, const struct vrms_domain_drive *drive)
{
	struct vrms_vm *vm = context;
	struct vrms_error why;
	char path[PATH_MAX];
	bool is_gone = drive->pool[0] != '\0';

	if (vrms_vm_find_drive(vm, drive, path)) {
		if (vrms_qemu_user_check(vm->xml_text, path, false, &why) < 0) {
			vrms_log(LOG_WARNING, "%s: %s", vrms_vm_name(vm), why.text);
			return true;
		}
		is_gone = access(path, F_OK) < 0 && errno == ENOENT;
	}
	if (is_gone) {
		vrms_log(LOG_WARNING, "%s: the image %s%s of drive %s is missing", vrms_vm_name(vm),
			 drive->path, drive->volume, drive->target);
	}
	return is_gone;
}

char *vrms_vm_spare_missing_cds(struct vrms_vm *vm, const char *text)
{
	return vrms_domain_eject_cds(text, is_missing, vm);
}
