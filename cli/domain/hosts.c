/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cli/domain/hosts.h"

#include "common/command_parts.h"
#include "common/json_output.h"
#include "common/word_list.h"

/* A command may end without the answer to these requests (cli/domain/requests.c). */
#define READING_VERBS                                                                         \
	"addresses choices compare connect domains drift fit inventory job look model ready " \
	"setting-params state users written"

const char *vrms_hosts_here(struct vrms_task *task)
{
	if (task->here == NULL) {
		task->here = vrms_task_text(task, "%s", vrms_own_name(task->cib));
	}
	return task->here;
}

int vrms_hosts_find(struct vrms_task *task, const char *name, const char **ret_name)
{
	struct vrms_command_guess guess = {.given = name};

	for (int i = 0; i < (task->cib == NULL ? 1 : vrms_cib_node_count(task->cib)); i++) {
		const char *known =
		    task->cib == NULL ? vrms_hosts_here(task) : vrms_cib_node(task->cib, i)->name;

		if (strcasecmp(known, name) == 0) {
			*ret_name = vrms_task_text(task, "%s", known);
			return 0;
		}
		vrms_command_guess_add(&guess, known);
	}
	return vrms_error_set(task->error, -ENOENT, "unknown host '%s'%s", name,
			      guess.name == NULL
				  ? ""
				  : vrms_task_text(task, "; did you mean '%s'?", guess.name));
}

json_t *vrms_hosts_common_params(struct vrms_task *task)
{
	json_t *params = vrms_task_own(task, vrms_gather_vm_params(task->cib, VRMS_CIB_NONE));

	json_object_set_new(params, "hypervisor", json_string(vrms_vm_options(task)->connect));
	for (size_t i = 0; i < vrms_vm_options(task)->params.count; i++) {
		const char *pair = vrms_vm_options(task)->params.rows[i],
			   *end = strchrnul(pair, '=');

		json_object_setn_new(params, pair, (size_t)(end - pair),
				     json_string(end + (*end == '=')));
	}
	return params;
}

static const json_t *params_of(struct vrms_task *task, const struct vrms_managed_vm *vm)
{
	int resource = vm == NULL ? VRMS_CIB_NONE : vrms_managed_vm_resource(task, vm);

	if (resource >= 0) {
		return vrms_task_own(task, vrms_gather_vm_params(task->cib, resource));
	}
	return vm != NULL && vm->params != NULL ? vm->params : vrms_hosts_common_params(task);
}

const char *vrms_hosts_param(struct vrms_task *task, const struct vrms_managed_vm *vm,
			     const char *name)
{
	int resource = vm == NULL ? VRMS_CIB_NONE : vrms_managed_vm_resource(task, vm);

	if (resource >= 0) {
		const char *value = vrms_cib_param(task->cib, resource, VRMS_CIB_NONE, name);

		return json_string_value(vrms_task_own(task, json_string(value)));
	}
	return json_string_value(json_object_get(params_of(task, vm), name));
}

bool vrms_hosts_saves_definition(struct vrms_task *task, const struct vrms_managed_vm *vm)
{
	return vrms_cib_is_true(vrms_hosts_param(task, vm, "save_config_on_stop"), false) ||
	       vrms_cib_is_true(vrms_hosts_param(task, vm, "sync_config_on_stop"), false);
}

int vrms_hosts_uri(struct vrms_task *task, const struct vrms_managed_vm *vm, const char *host,
		   const char **ret_uri)
{
	char *uri = NULL;

	if (host == NULL) {
		*ret_uri = vrms_hosts_param(task, vm, "hypervisor");
		return 0;
	}
	int rc = vrms_gather_vm_uri(params_of(task, vm), host, &uri, task->error);

	if (rc == 0) {
		*ret_uri = vrms_task_adopt(task, uri);
	}
	return rc;
}

struct vrms_vm_hosts vrms_hosts_reachable(struct vrms_task *task, const struct vrms_managed_vm *vm)
{
	return (struct vrms_vm_hosts){task->cib, vrms_hosts_here(task), params_of(task, vm),
				      .wants_offline = true};
}

static struct vrms_replies ask(struct vrms_task *task, const struct vrms_managed_vm *vm,
			       const char *host, json_t *request, bool wants_offline)
{
	const struct vrms_vm_hosts hosts = {task->cib, vrms_hosts_here(task), params_of(task, vm),
					    wants_offline};
	struct vrms_replies replies;

	request = vrms_task_own(task, request ?: json_object());
	if (vm != NULL) {
		json_object_update_missing_new(request, json_pack("{ss*}", "name", vm->name));
	}
	if (!vrms_text_has_word(READING_VERBS, " ", vrms_field_text(request, "verb"))) {
		vrms_interrupt_defer();
	}
	vrms_gather_vm(&hosts, host, request, &replies);
	vrms_task_adopt(task, replies.rows);
	vrms_task_own(task, replies.owned);
	return replies;
}

int vrms_hosts_ask(struct vrms_task *task, const struct vrms_managed_vm *vm, const char *host,
		   json_t *request, json_t **ret_answer)
{
	const struct vrms_reply *reply =
	    ask(task, vm, host ?: vrms_hosts_here(task), request, false).rows;

	if (vrms_reply_check(reply, task->error) < 0) {
		return -EIO;
	}
	if (ret_answer != NULL) {
		*ret_answer = reply->answer;
	}
	return 0;
}

int vrms_hosts_inspect(struct vrms_task *task, const struct vrms_managed_vm *vm, const char *host,
		       const char *key, json_t **ret_info, struct vrms_xml_edit *definition)
{
	int rc = vrms_hosts_ask(task, vm, host, VRMS_REQUEST("look"), ret_info);

	if (rc < 0) {
		return rc;
	}
	return vrms_xml_edit_open(definition, vrms_field_text(*ret_info, key), vm->name,
				  task->error);
}

struct vrms_replies vrms_hosts_ask_all(struct vrms_task *task, const struct vrms_managed_vm *vm,
				       json_t *request)
{
	return ask(task, vm, NULL, request, false);
}

struct vrms_replies vrms_hosts_ask_reachable(struct vrms_task *task, json_t *request)
{
	return ask(task, NULL, NULL, request, true);
}

int vrms_hosts_virsh(struct vrms_task *task, const struct vrms_managed_vm *vm, const char *verb,
		     const char *argv[VRMS_HOSTS_ARGS_MAX])
{
	const char *uri = NULL;
	bool is_here = vm->host == NULL || strcasecmp(vm->host, vrms_hosts_here(task)) == 0;
	int count = 0, rc = vrms_hosts_uri(task, vm, is_here ? NULL : vm->host, &uri);

	memset(argv, 0, VRMS_HOSTS_ARGS_MAX * sizeof(*argv));
	argv[count++] = "virsh";
	if (uri != NULL) {
		argv[count++] = "-c";
		argv[count++] = uri;
	}
	argv[count++] = verb;
	argv[count++] = "--domain";
	/* virsh reads a number as a domain id, which may be that of another domain.  So a VM whose
	 * name is a number is named by its UUID. */
	argv[count++] = vm->name[strspn(vm->name, "+0123456789")] == '\0' && vm->uuid != NULL &&
				vm->uuid[0] != '\0'
			    ? vm->uuid
			    : vm->name;
	return rc < 0 ? rc : count;
}

const char *vrms_hosts_state(const json_t *answer)
{
	return vrms_field_has(answer, "waits_for") ? "waiting" : vrms_field_text(answer, "state");
}

int vrms_hosts_act(struct vrms_task *task, struct vrms_managed_vm *vm, const char *verb)
{
	const char *argv[VRMS_HOSTS_ARGS_MAX];
	json_t *answer = NULL;
	int rc;

	if (task->options.dry_run && strcmp(verb, "state") != 0) {
		vrms_json_output_note_change();
		rc = vrms_hosts_virsh(task, vm, verb, argv);
		return rc < 0 ? rc : vrms_task_call(task, argv);
	}
	rc = vrms_hosts_ask(task, vm, vm->host, VRMS_REQUEST(verb), &answer);
	if (rc < 0) {
		return vrms_error_wrap(task->error, rc, "%s", vm->name);
	}
	if (strcmp(verb, "state") != 0 && !vrms_text_is(vm->state, vrms_hosts_state(answer))) {
		vrms_json_output_note_change();
	}
	vm->state = vrms_hosts_state(answer);
	return 0;
}

json_t *vrms_hosts_fit_request(struct vrms_task *task, const struct vrms_managed_vm *vm,
			       const char *xml, json_t *planned)
{
	return json_pack("{ss ss sO* sb}", "verb", "fit", "xml", xml, "planned", planned,
			 "start_resources",
			 vrms_cib_is_true(vrms_hosts_param(task, vm, "start_resources"), false));
}

void vrms_hosts_add_problems(const char *host, json_t *fit, json_t *home, json_t *problems)
{
	VRMS_EACH (problem, json_object_get(fit, "problems")) {
		VRMS_PROBLEM(problems, "%s: %s", host, json_string_value(problem) ?: "?");
	}
	VRMS_EACH_MEMBER (path, identity, json_object_get(fit, "unshared")) {
		const json_t *there = vrms_field_inner(home, "unshared", path);

		if (there != NULL && !json_equal(there, identity)) {
			VRMS_PROBLEM(
			    problems,
			    "%s: %s is on that host's own file system, not on shared storage", host,
			    path);
		}
	}
}
