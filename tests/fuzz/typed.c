/* The target for a new VM's networks and keys, and for the texts in which secrets are masked.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#include "tests/fuzz/fuzz.h"

#include "cli/domain/builder.h"
#include "common/secret.h"

/* Their readers are static. */
#include "cli/hosts/fence_try.c"
#include "cli/vm/seed.c"

/* Each reader gets the whole input. */
FUZZ(typed)
{
	struct vrms_task task VRMS_CLEANUP(vrms_task_done) = {0};
	xmlDoc *document VRMS_CLEANUP(xmlFreeDocp) = vrms_xml_new("interface");
	xmlNode *card = xmlDocGetRootElement(document);
	json_auto_t *keys = json_array(), *settings = json_object();
	json_auto_t *errors = vrms_member_file("errors", in->text, in->size, 0600);

	vrms_task_init(&task, &(struct vrms_task_options){0}, fuzz_nowhere, &fuzz_error);
	vrms_xml_add(card, "mac", "address", "52:54:00:00:00:01", NULL);
	fuzz_ok(vrms_builder_connect_card(card, in->text, &fuzz_error));
	fuzz_ok(configure_card(&task, card, in->text, settings));
	fuzz_ok(read_keys(fuzz_file("keys", in->data, in->size), keys, &fuzz_error));
	assert(strstr(pass_on(&task, "sesame", errors), "sesame") == NULL);
	vrms_secret_mask(in->text);
	assert(strstr(in->text, "password=sesame") == NULL);
}
