/* A description of a VM, for the reader that READER names.  What the reader accepts must be fit for
 * a report and a definition.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "cli/import/description.h"
#include "common/alloc.h"
#include "common/utf8.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	struct vrms_import_description *vm = vrms_xcalloc(1, sizeof(*vm));
	struct vrms_error error;

	if (READER((const char *)data, size, "fuzz.x", vm, &error) == 0) {
		assert(vrms_utf8_is(vm->name) && strchr(vm->name, '/') == NULL);
		assert(vm->memory_mib > 0 && vm->memory_mib <= VRMS_IMPORT_MEMORY_MIB_MAX);
		for (size_t i = 0; i < vm->disk_count; i++) {
			const struct vrms_import_disk *disk = &vm->disks[i];

			assert(vrms_utf8_is(disk->file) && vrms_utf8_is(disk->key));
			assert(disk->bytes >= 0 && disk->bytes <= VRMS_IMPORT_DISK_BYTES_MAX);
		}
		for (size_t i = 0; i < vm->card_count; i++) {
			assert(vm->cards[i].model != NULL && vrms_utf8_is(vm->cards[i].network));
		}
	}
	free(vm);
	return 0;
}
