/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cli/vm/fit.h"

#include <libxml/relaxng.h>
#include <unistd.h>

#include "cli/doctor/check.h"
#include "cli/domain/hosts.h"
#include "common/format.h"
#include "common/word_list.h"
#include "hypervisor/domain_drive.h"
#include "pacemaker/cib_allowed.h"

#define SCHEMA "/usr/share/libvirt/schemas/domain.rng"

enum { HOSTS_SHOWN = 8 };

bool vrms_fit_is_banned(const struct vrms_task *task, const struct vrms_managed_vm *vm,
			const char *host)
{
	int resource = vrms_managed_vm_resource(task, vm);
	int node = task->cib == NULL ? VRMS_CIB_NONE : vrms_cib_find_node(task->cib, host);

	return node < 0 || (resource >= 0 && !vrms_cib_may_run(task->cib, resource, node));
}

bool vrms_fit_may_run_on(struct vrms_task *task, const struct vrms_managed_vm *vm, const char *host)
{
	if (vm->id == NULL) {
		return strcmp(host, vm->host) == 0;
	}
	if (vrms_vm_options(task)->only != NULL) {
		return vrms_vm_options(task)->only[0] == '\0'
			   ? !vrms_host_only_votes(task->cib, host)
			   : vrms_text_has_word(vrms_vm_options(task)->only, ",", host);
	}
	return !vrms_fit_is_banned(task, vm, host);
}

static void report_unchecked(struct vrms_task *task, const struct vrms_managed_vm *vm,
			     const struct vrms_replies *replies)
{
	for (int i = 0; task->cib != NULL && i < vrms_cib_node_count(task->cib); i++) {
		const struct vrms_cib_node *node = vrms_cib_node(task->cib, i);
		const struct vrms_reply *reply = vrms_replies_find(replies, node->name);
		bool is_remote = reply->is_direct && !reply->is_self;

		if ((is_remote || !node->is_online) && node->kind != VRMS_CIB_NODE_GUEST &&
		    vrms_fit_may_run_on(task, vm, node->name)) {
			VRMS_SAY(task,
				 is_remote ? "vrmsd does not answer on %s, so its files and "
					     "bridges were not checked"
					   : "%s is offline and was not checked",
				 node->name);
		}
	}
}

/* `fits` is {host: its answer to "fit"} in all functions below, for the hosts that may get the VM.
 */

static void report_local_state(struct vrms_task *task, const struct vrms_managed_vm *vm,
			       json_t *fits, const json_t *home)
{
	VRMS_EACH_MEMBER (path, state, json_object_get(home, "state")) {
		bool is_shared = true;

		VRMS_EACH_MEMBER (host, fit, fits) {
			is_shared &= json_equal(vrms_field_inner(fit, "state", path), state);
		}
		if (!is_shared) {
			VRMS_SAY(
			    task,
			    "the %s %s is not on shared storage, and vrmsd does not copy it to all "
			    "hosts, so %s may find a blank or an old one after a fail-over",
			    vrms_field_text(state, "what"), path, vm->name);
		}
	}
}

static void report_left_out(struct vrms_task *task, const struct vrms_managed_vm *vm, json_t *fits)
{
	json_auto_t *lacking = json_object();

	VRMS_EACH_MEMBER (host, fit, fits) {
		VRMS_EACH (path, json_object_get(fit, "left_out")) {
			vrms_field_push(lacking, json_string_value(path) ?: "?", json_string(host));
		}
	}
	VRMS_EACH_MEMBER (path, hosts, lacking) {
		VRMS_SAY(task, "%s is missing on %s, where %s starts without it", path,
			 vrms_format_list(hosts, HOSTS_SHOWN).text, vm->name);
	}
}

/* Huge pages that others use are a problem only for a VM that is about to start. */
static void report_used_pages(struct vrms_task *task, json_t *fits, bool starts)
{
	VRMS_EACH_MEMBER (host, fit, fits) {
		json_t *text = vrms_field_inner(fit, "lacks", "free_pages");

		if (json_is_string(text) && starts) {
			vrms_field_push(fit, "problems", json_incref(text));
		} else if (json_is_string(text)) {
			VRMS_SAY(task, "%s: %s", host, json_string_value(text));
		}
	}
}

/* The meaning of "q35" changes with QEMU's version, and a newer QEMU keeps the older versions. */
static int pin_machine_type(struct vrms_task *task, struct vrms_xml_edit *definition, json_t *fits)
{
	xmlNode *type = vrms_xml_child(vrms_xml_child(definition->root, "os"), "type");
	const char *oldest = NULL;

	VRMS_EACH_MEMBER (host, fit, fits) {
		const char *own = json_string_value(json_object_get(fit, "machine"));

		if (own == NULL && vrms_field_count(fit, "problems") == 0) {
			return 0; /* This host does not say which version it has. */
		}
		if (own != NULL && (oldest == NULL || strverscmp(own, oldest) < 0)) {
			oldest = own;
		}
	}
	if (oldest == NULL || vrms_xml_has(type, "machine", oldest)) {
		return 0;
	}
	vrms_xml_set(type, "machine", oldest);
	return vrms_xml_edit_serialize(definition, task->error);
}

/* Returns libvirt's reason if some host refuses the definition and none accepts it, or NULL. */
static const char *find_refusal(const struct vrms_replies *replies)
{
	const char *reason = NULL;

	VRMS_EACH_REPLY (reply, replies) {
		if (vrms_field_true(reply->answer, "valid")) {
			return NULL;
		}
		if (vrms_field_has(reply->answer, "invalid")) {
			reason = vrms_field_text(reply->answer, "invalid");
		}
	}
	return reason;
}

/* `unable` is {host: true}.  The host that runs the VM stays in any case, and so does one to which
 * another resource brings the storage at the start. */
static void keep_to_able_hosts(struct vrms_task *task, const struct vrms_managed_vm *vm,
			       const json_t *unable)
{
	int resource = vrms_managed_vm_resource(task, vm);
	const char *able = "";
	bool is_narrower = false;

	VRMS_EACH_NODE (node, task->cib) {
		if (vrms_field_has(unable, node->name) && strcmp(vm->host ?: "", node->name) != 0 &&
		    (resource < 0 || vrms_check_must_be_ready(task->cib, resource, node_at))) {
			is_narrower = true;
		} else if (node->kind != VRMS_CIB_NODE_GUEST &&
			   vrms_fit_may_run_on(task, vm, node->name)) {
			able = vrms_task_text(task, "%s,%s", able, node->name);
		}
	}
	if (is_narrower && able[0] != '\0') {
		vrms_vm_options(task)->only = able + 1;
		VRMS_SAY(task,
			 "%s may run only on %s; \"vrms vm edit --only\" allows more hosts once "
			 "they can start it",
			 vm->name, vrms_vm_options(task)->only);
	}
}

static int report_problems(struct vrms_task *task, const struct vrms_managed_vm *vm,
			   const struct vrms_replies *replies, json_t *fits, json_t *home,
			   json_t *unable)
{
	json_auto_t *problems = json_array();
	bool has_several = json_object_size(fits) > 1;

	VRMS_EACH_MEMBER (host, fit, fits) {
		const char *failure = vrms_replies_find(replies, host)->failure;
		size_t before = json_array_size(problems);

		if (failure != NULL) {
			VRMS_PROBLEM(problems, "%s: %s", host, failure);
		}
		vrms_hosts_add_problems(host, fit, home, problems);
		if (json_array_size(problems) > before && failure == NULL) {
			vrms_field_set_bool(unable, host, true);
		}
	}
	vrms_task_print_all(task, "reasons", problems);
	if (json_array_size(problems) > 0 && !vrms_vm_options(task)->force) {
		return vrms_error_set(task->error, -ENODEV, "%s can run %s%s",
				      has_several ? "not every host" : "no host", vm->name,
				      has_several ? "; --only HOST,... restricts it to the others"
						  : "");
	}
	return 0;
}

/* Hosts that are containers on one kernel can share a local file system.  libvirt cannot know that,
 * and would refuse to migrate. */
static void allow_unsafe_migration(const struct vrms_managed_vm *vm, json_t *fits,
				   const json_t *home)
{
	const json_t *unshared = json_object_get(home, "unshared");

	VRMS_EACH_MEMBER (host, fit, fits) {
		if (!json_equal(json_object_get(fit, "unshared"), unshared)) {
			return;
		}
	}
	if (json_object_size(fits) > 1 && json_object_size(unshared) > 0) {
		json_object_update_missing_new(vm->params,
					       json_pack("{ss}", "migrate_options", "--unsafe"));
	}
}

int vrms_fit_check(struct vrms_task *task, const struct vrms_managed_vm *vm,
		   struct vrms_xml_edit *definition, json_t *planned, enum vrms_fit_step step)
{
	json_t *request = vrms_hosts_fit_request(task, vm, definition->text, planned);
	json_auto_t *fits = json_object(), *unable = json_object();

	vrms_task_progress(task, "asking the hosts");
	vrms_field_set_bool(request, "validate", step <= VRMS_FIT_EDITED);
	const struct vrms_replies replies = vrms_hosts_ask_all(task, vm, request);

	VRMS_EACH_REPLY (reply, &replies) {
		const char *host = reply->host;

		if (!vrms_fit_may_run_on(task, vm, host)) {
			continue;
		}
		/* A host that only votes needs no libvirt.  The new VM is kept away from it too. */
		if (vm->id != NULL && vrms_vm_options(task)->only == NULL &&
		    reply->failure != NULL && vrms_host_only_votes(task->cib, host)) {
			vrms_field_set_bool(unable, host, true);
		} else {
			json_object_set(fits, host, reply->answer ?: json_null());
		}
	}
	json_t *home =
	    json_object_get(fits, vm->host) ?: json_object_iter_value(json_object_iter(fits));

	if (step == VRMS_FIT_EDITED && find_refusal(&replies) != NULL) {
		return vrms_error_set(task->error, -EINVAL, "libvirt refuses the definition: %s",
				      find_refusal(&replies));
	}
	if (step != VRMS_FIT_AGAIN) {
		report_unchecked(task, vm, &replies);
	}
	if (step <= VRMS_FIT_EDITED) {
		report_local_state(task, vm, fits, home);
		report_left_out(task, vm, fits);
		report_used_pages(task, fits,
				  step == VRMS_FIT_NEW && !vrms_vm_options(task)->no_start);
	}
	allow_unsafe_migration(vm, fits, home);
	int rc = report_problems(task, vm, &replies, fits, home, unable);

	if (rc == 0 && vm->id != NULL && vrms_vm_options(task)->only == NULL &&
	    step != VRMS_FIT_MOVED) {
		keep_to_able_hosts(task, vm, unable);
	}
	if (rc < 0 || vm->id == NULL || step > VRMS_FIT_EDITED) {
		return rc;
	}
	return pin_machine_type(task, definition, fits);
}

/* Returns what a restart would fail for, or NULL.  The agent creates a disk that has a backingfile.
 * A processor model that libvirt doubts may work, and the VM's own huge pages become free. */
static const json_t *find_lack(struct vrms_task *task, const struct vrms_managed_vm *vm,
			       const json_t *fit)
{
	static const char *const kinds[] = {"network", "device", "machine", "pages"};
	bool makes_disk = vrms_hosts_param(task, vm, "backingfile") != NULL;
	const json_t *lack = makes_disk ? NULL : vrms_field_inner(fit, "lacks", "disk");

	for (size_t i = 0; lack == NULL && i < VRMS_COUNT_OF(kinds); i++) {
		lack = vrms_field_inner(fit, "lacks", kinds[i]);
	}
	return lack;
}

/* Only a start can tell if the definition cannot be read or the host does not answer.  The agent
 * starts a VM without a CD that is missing. */
int vrms_fit_check_restart(struct vrms_task *task, struct vrms_managed_vm *vm)
{
	struct vrms_xml_edit definition VRMS_CLEANUP(vrms_xml_edit_done) = {0};
	json_t *fit = NULL;

	if (vrms_hosts_saves_definition(task, vm)) {
		return 0; /* The start will use the running domain's definition. */
	}
	int rc = vrms_managed_vm_read(task, vm, &definition);
	char *bare VRMS_CLEANUP(vrms_freep) =
	    rc == 0 ? vrms_domain_eject_cds(definition.text, NULL, NULL) : NULL;

	if (rc < 0 ||
	    vrms_hosts_ask(task, vm, vm->host,
			   vrms_hosts_fit_request(task, vm, bare ?: definition.text, NULL),
			   &fit) < 0) {
		vrms_error_clear(task->error);
		return 0;
	}
	const json_t *lack = find_lack(task, vm, fit);

	if (lack == NULL) {
		return 0;
	}
	return vrms_error_set(task->error, -ENODEV,
			      "%s keeps running, because it would not start again on %s: %s",
			      vm->name, vm->host, json_string_value(lack) ?: "?");
}

/* ---- the schema */

VRMS_DEFINE_CLEANUP(xmlRelaxNGParserCtxt *, xmlRelaxNGFreeParserCtxt);
VRMS_DEFINE_CLEANUP(xmlRelaxNG *, xmlRelaxNGFree);
VRMS_DEFINE_CLEANUP(xmlRelaxNGValidCtxt *, xmlRelaxNGFreeValidCtxt);

VRMS_PRINTF(2, 3) static void ignore_message(void *context, const char *format, ...)
{
	(void)context;
	(void)format;
}

int vrms_fit_check_schema(struct vrms_task *task, const struct vrms_xml_edit *old,
			  const struct vrms_xml_edit *new)
{
	if (vrms_vm_options(task)->force || access(SCHEMA, R_OK) < 0) {
		return 0;
	}
	xmlRelaxNGParserCtxt *parser VRMS_CLEANUP(xmlRelaxNGFreeParserCtxtp) =
	    xmlRelaxNGNewParserCtxt(SCHEMA);
	xmlRelaxNG *schema VRMS_CLEANUP(xmlRelaxNGFreep) = xmlRelaxNGParse(parser);
	xmlRelaxNGValidCtxt *validator VRMS_CLEANUP(xmlRelaxNGFreeValidCtxtp) =
	    xmlRelaxNGNewValidCtxt(schema);

	xmlRelaxNGSetValidErrors(validator, ignore_message, ignore_message, NULL);
	if ((old != NULL && xmlRelaxNGValidateDoc(validator, old->document) != 0) ||
	    xmlRelaxNGValidateDoc(validator, new->document) <= 0) {
		return 0;
	}
	const xmlError *cause = xmlGetLastError();
	const char *message = cause != NULL && cause->message != NULL ? cause->message : "";

	return vrms_error_set(
	    task->error, -EINVAL,
	    "the definition does not follow libvirt's schema (%.*s); --force keeps "
	    "it if libvirt can use it",
	    (int)strcspn(message, "\n"), message);
}
