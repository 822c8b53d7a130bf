/* The beginning of a disk image, or a VMDK's descriptor.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#include <assert.h>

#include "cli/import/image.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	struct vrms_import_image image = {"fuzz.vmdk", .head = data, .head_bytes = size,
					  .bytes = size};
	json_auto_t *layer = json_object();
	struct vrms_error error;

	if (size >= sizeof(image.tail)) {
		memcpy(image.tail, data + size - sizeof(image.tail), sizeof(image.tail));
	}
	if (vrms_import_image_read(&image, layer, &error) == 0) {
		VRMS_EACH (extent, json_object_get(layer, "extents")) {
			assert(vrms_field_has(extent, "name"));
		}
	}
	return 0;
}
