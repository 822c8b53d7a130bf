/* The manifest of an OVF.  OpenSSL knows each algorithm that is accepted.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#include <assert.h>
#include <openssl/evp.h>

#include "cli/import/pairs.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	json_auto_t *sums = json_object();
	struct vrms_error error;
	const struct vrms_import_pairs pairs = {sums, "fuzz.mf", &error};

	if (vrms_import_pairs_read_sums(&pairs, (const char *)data, size) == 0) {
		VRMS_EACH_MEMBER (name, entry, sums) {
			assert(EVP_get_digestbyname(vrms_field_text(entry, "algorithm")) != NULL);
			assert(vrms_field_text(entry, "sum")[0] != '\0');
		}
	}
	return 0;
}
