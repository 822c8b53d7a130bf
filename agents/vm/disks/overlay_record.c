/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "agents/vm/disks/overlay_record.h"

#include <errno.h>
#include <sys/param.h>

#include "common/field.h"
#include "common/remote_hosts.h"
#include "common/word_list.h"
#include "common/xml.h"
#include "common/xml_read.h"
#include "pacemaker/cib_change.h"

enum { PROGRAM_MS = 10000, XPATH_BYTES = 1024 };

static int64_t timeout_ms(const struct vrms_vm *vm)
{
	return MIN(vrms_ocf_call_left_ms(vm->call, 0) / 4 + 1, PROGRAM_MS);
}

/* A volume of a pool may be a block device.  A network disk has no directory for a link either. */
static bool may_have_device(const struct vrms_domain_xml *xml)
{
	for (size_t i = 0; xml != NULL && i < xml->drive_count; i++) {
		if (vrms_text_has_word("volume block network", " ", xml->drives[i].type)) {
			return true;
		}
	}
	return false;
}

static json_t *parse(const xmlNode *primitive)
{
	json_t *record = json_object();

	VRMS_XML_FOR_EACH (set, primitive, "meta_attributes") {
		const xmlNode *pair = vrms_xml_find(set, "nvpair", "name", VRMS_OVERLAY_ATTRIBUTE);
		char *text VRMS_CLEANUP(vrms_freep) = vrms_xml_attribute(pair, "value");

		vrms_overlay_record_parse(record, text);
	}
	return record;
}

/* Pacemaker passes a resource's meta attributes to no action, so the CIB has to be asked.  An agent
 * that is run by hand may find no cluster.  On a remote host an action also goes on when the host
 * that holds the connection dies, and the CIB is then out of reach although it has a record. */
int vrms_vm_overlays_read(const struct vrms_vm *vm, const struct vrms_domain_xml *live,
			  json_t **ret_record, struct vrms_error *error)
{
	struct vrms_child_result answer VRMS_CLEANUP(vrms_child_result_done) = {0};
	char xpath[XPATH_BYTES];
	const struct vrms_cibadmin_query query = {.xpath = xpath,
						  .timeout_ms = timeout_ms(vm),
						  .run = vm->host->run_program,
						  .context = vm->host->context};

	(void)snprintf(xpath, sizeof(xpath), "/cib/configuration/resources//primitive[@id='%s']",
		       vm->call->instance);
	bool is_needed = may_have_device(vm->xml) || may_have_device(live);
	int rc = is_needed ? vrms_cibadmin_query(&query, &answer, error) : -ENXIO;
	bool has_no_cluster = (rc == -ENOTCONN || rc == -ENOENT) && !vrms_remote_is_this_host();

	if (rc < 0 && rc != -ENXIO && !has_no_cluster) {
		return vrms_error_wrap(error, -EIO, "cannot tell whether a disk has a snapshot");
	}
	xmlDoc *document VRMS_CLEANUP(xmlFreeDocp) = rc < 0 ? NULL : vrms_xml_parse(answer.output);

	*ret_record = document == NULL ? NULL : parse(xmlDocGetRootElement(document));
	return 0;
}

int vrms_vm_overlays_write(const struct vrms_vm *vm, const json_t *record, struct vrms_error *error)
{
	struct vrms_child_result result VRMS_CLEANUP(vrms_child_result_done) = {0};
	json_auto_t *option = json_string("--parameter-value=");
	const char *between = "";

	VRMS_EACH_MEMBER (target, path, record) {
		json_auto_t *before = option;

		option = json_sprintf("%s%s%s=%s", json_string_value(before) ?: "", between, target,
				      json_string_value(path));
		between = " ";
	}
	bool is_empty = json_object_size(record) == 0;
	const char *const *argv =
	    VRMS_ARGV("crm_resource", "--resource", vm->call->instance, "--meta",
		      is_empty ? "--delete-parameter" : "--set-parameter", VRMS_OVERLAY_ATTRIBUTE,
		      is_empty ? NULL : json_string_value(option));

	if (vrms_vm_run_program(vm, argv, timeout_ms(vm), &result, error) < 0) {
		return -EIO;
	}
	if (result.exit_code != 0) {
		return vrms_error_set(error, -EIO, "crm_resource: %s",
				      vrms_child_last_line(result.errors));
	}
	return 0;
}
