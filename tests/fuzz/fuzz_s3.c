/* What an S3 server sends: listings, locks, refusals and the states of copies.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#include <assert.h>
#include <stdlib.h>

#include "backup/remote/state.h"
#include "tests/fuzz/one_file.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	struct vrms_s3_versions versions VRMS_CLEANUP(vrms_s3_versions_done) = {0};
	struct vrms_s3_state state VRMS_CLEANUP(vrms_s3_state_done) = {0};
	struct vrms_s3_marker marker = {"", ""};
	const char *text = (const char *)data;

	/* A server that sends the same page again must not keep the client busy for ever. */
	if (vrms_s3_page_parse(text, size, &marker, &versions, NULL) > 0) {
		vrms_s3_versions_sort(&versions);
		assert(vrms_s3_page_parse(text, size, &marker, &versions, NULL) < 0);
	}
	vrms_s3_retention_parse(text, size);
	vrms_s3_reason_parse(text, size);
	if (vrms_s3_state_decode(text, size, &state, NULL) == 0) {
		for (size_t i = 0; i < state.count; i++) {
			assert(vrms_s3_state_find(&state, state.files[i].path) == &state.files[i]);
		}
	}
	return 0;
}
