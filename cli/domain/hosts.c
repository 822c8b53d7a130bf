/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cli/domain/hosts.h"

#include "agents/vm/vm_peers.h"
#include "cluster/gather.h"
#include "common/child.h"
#include "common/command_parts.h"
#include "common/host.h"
#include "common/remote_hosts.h"

enum { ASK_MS = 90000, NAME_MS = 5000 };

const char *vrms_hosts_here(struct vrms_task *task)
{
	struct vrms_child_result result VRMS_CLEANUP(vrms_child_result_done) = {0};
	const struct vrms_child_spec spec = {.argv = VRMS_ARGV("crm_node", "--name"),
					     .timeout_ms = NAME_MS};

	if (task->here != NULL) {
		return task->here;
	}
	const char *own = vrms_remote_own_name() ?: vrms_host_name();
	int node = task->cib == NULL ? VRMS_CIB_NONE : vrms_cib_find_node(task->cib, own);

	if (task->cib != NULL && node < 0 && vrms_child_run(&spec, &result, NULL) == 0) {
		*strchrnul(result.output, '\n') = '\0';
		node = vrms_cib_find_node(task->cib, result.output);
	}
	task->here =
	    vrms_task_text(task, "%s", node < 0 ? own : vrms_cib_node(task->cib, node)->name);
	return task->here;
}

static bool is_here(struct vrms_task *task, const char *host)
{
	return host == NULL || strcasecmp(host, vrms_hosts_here(task)) == 0;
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

static const char *common_param(const struct vrms_cib *cib, const char *name)
{
	const char *common = NULL;

	for (int i = 0; cib != NULL && i < vrms_cib_resource_count(cib); i++) {
		if (!vrms_cib_is_vm(cib, i)) {
			continue;
		}
		const char *value = vrms_cib_param(cib, i, VRMS_CIB_NONE, name);

		if (value == NULL || (common != NULL && strcmp(common, value) != 0)) {
			return NULL;
		}
		common = value;
	}
	return common;
}

json_t *vrms_hosts_common_params(struct vrms_task *task)
{
	static const char *const names[] = {"hypervisor",     "migration_transport",
					    "migration_user", "migration_network_suffix",
					    "remoteuri",      "migrateuri",
					    "migration_p2p",  "migration_tunnelled",
					    "migration_tls",  "start_resources"};
	json_t *params = vrms_task_own(task, json_object());

	for (size_t i = 0; i < VRMS_COUNT_OF(names); i++) {
		json_object_set_new(params, names[i],
				    json_string(common_param(task->cib, names[i])));
	}
	json_object_set_new(params, "hypervisor", json_string(task->options.connect));
	for (size_t i = 0; i < task->options.params.count; i++) {
		const char *pair = task->options.params.rows[i], *end = strchrnul(pair, '=');

		json_object_setn_new(params, pair, (size_t)(end - pair),
				     json_string(end + (*end == '=')));
	}
	return params;
}

const char *vrms_hosts_param(struct vrms_task *task, const struct vrms_managed_vm *vm,
			     const char *name)
{
	int resource = vm == NULL ? VRMS_CIB_NONE : vrms_managed_vm_resource(task, vm);

	if (resource >= 0) {
		const char *value = vrms_cib_param(task->cib, resource, VRMS_CIB_NONE, name);

		return json_string_value(vrms_task_own(task, json_string(value)));
	}
	const json_t *params = vm == NULL ? NULL : vm->params;

	return json_string_value(json_object_get(params ?: vrms_hosts_common_params(task), name));
}

int vrms_hosts_uri(struct vrms_task *task, const struct vrms_managed_vm *vm, const char *host,
		   const char **ret_uri)
{
	const char *own = vrms_hosts_param(task, vm, "hypervisor");
	char uri[VRMS_URI_BYTES];

	if (host == NULL) {
		*ret_uri = own;
		return 0;
	}
	const struct vrms_vm_config config = {
	    .remoteuri = vrms_hosts_param(task, vm, "remoteuri"),
	    .migration_transport = vrms_hosts_param(task, vm, "migration_transport"),
	    .migration_user = vrms_hosts_param(task, vm, "migration_user"),
	    .migration_network_suffix = vrms_hosts_param(task, vm, "migration_network_suffix"),
	};
	int rc = vrms_vm_peer_uri(&config, own ?: "qemu:///system", host, uri, task->error);

	if (rc == 0) {
		*ret_uri = vrms_task_text(task, "%s", uri);
	}
	return rc;
}

static json_t *failure(struct vrms_task *task, const char *reason)
{
	return vrms_task_own(task, json_pack("{so}", "failure", vrms_json_message("%s", reason)));
}

static json_t *ask_child(struct vrms_task *task, const json_t *request)
{
	struct vrms_error reason = {"\"vrms answer vm\" has ended without an answer"};
	json_t *body = NULL;
	int rc = vrms_gather_run_answer("vm", request, vrms_field_int(request, "timeout_ms"), false,
					&body, &reason);

	return json_object_get(vrms_task_own(task, body), "answer")
		   ?: failure(task, rc == -ETIMEDOUT ? "libvirt or the storage does not answer"
						     : reason.text);
}

/* Returns the host's answer from those that vrmsd has gathered.  If it is not among them, a child
 * of this process asks that host's libvirt. */
static json_t *answer_of(struct vrms_task *task, const struct vrms_managed_vm *vm, const char *host,
			 json_t *request, const json_t *gathered)
{
	json_t *answer = json_object_get(json_object_get(gathered, host), "answer");
	const char *uri = NULL;

	if (answer != NULL || is_here(task, host)) {
		return answer ?: ask_child(task, request);
	}
	if (vrms_hosts_uri(task, vm, host, &uri) < 0) {
		return failure(task, task->error->text);
	}
	json_t *remote = vrms_task_own(task, json_pack("{ss sb}", "uri", uri, "afar", true));

	json_object_update_missing(remote, request);
	answer = ask_child(task, remote);
	json_object_set_new(answer, "afar", json_true());
	return answer;
}

static json_t *ask_vrmsd(struct vrms_task *task, const json_t *request, const char *host)
{
	json_t *hosts = NULL;

	return vrms_gather("vm", request, host, vrms_field_int(request, "timeout_ms"), &hosts,
			   NULL) < 0
		   ? NULL
		   : vrms_task_own(task, hosts);
}

static json_t *complete_request(struct vrms_task *task, const struct vrms_managed_vm *vm,
				json_t *request)
{
	request = vrms_task_own(task, request ?: json_object());
	json_object_update_missing_new(request, json_pack("{ss* ss* si}", "uri",
							  vrms_hosts_param(task, vm, "hypervisor"),
							  "name", vm == NULL ? NULL : vm->name,
							  "timeout_ms", ASK_MS));
	return request;
}

int vrms_hosts_ask(struct vrms_task *task, const struct vrms_managed_vm *vm, const char *host,
		   json_t *request, json_t **ret_answer)
{
	request = complete_request(task, vm, request);
	json_t *answer = answer_of(task, vm, host, request,
				   is_here(task, host) ? NULL : ask_vrmsd(task, request, host));

	if (json_object_get(answer, "failure") != NULL) {
		return vrms_error_set(task->error, -EIO, "%s: %s", host ?: vrms_hosts_here(task),
				      vrms_field_text(answer, "failure"));
	}
	if (ret_answer != NULL) {
		*ret_answer = answer;
	}
	return 0;
}

int vrms_hosts_inspect(struct vrms_task *task, const struct vrms_managed_vm *vm, const char *host,
		       const char *key, json_t **ret_info, struct vrms_xml_edit *definition)
{
	int rc = vrms_hosts_ask(task, vm, host, VRMS_REQUEST("look"), ret_info);

	return rc < 0 ? rc
		      : vrms_xml_edit_open(definition, vrms_field_text(*ret_info, key), vm->name,
					   task->error);
}

static json_t *ask_many(struct vrms_task *task, const struct vrms_managed_vm *vm, json_t *request,
			bool wants_offline)
{
	json_t *answers = vrms_task_own(task, json_object());
	const char *here = vrms_hosts_here(task);

	request = complete_request(task, vm, request);
	json_t *gathered = task->cib == NULL ? NULL : ask_vrmsd(task, request, NULL);

	json_object_set(answers, here, answer_of(task, vm, here, request, gathered));
	for (int i = 0; task->cib != NULL && i < vrms_cib_node_count(task->cib); i++) {
		const struct vrms_cib_node *node = vrms_cib_node(task->cib, i);

		if (node->is_online && node->kind != VRMS_CIB_NODE_GUEST &&
		    !is_here(task, node->name)) {
			json_object_set(answers, node->name,
					answer_of(task, vm, node->name, request, gathered));
		}
	}
	VRMS_EACH_MEMBER (host, entry, gathered) {
		json_t *answer = json_object_get(entry, "answer");

		if (wants_offline && !vrms_field_true(entry, "self") &&
		    !vrms_field_has(answers, host) && !vrms_field_has(answer, "failure")) {
			json_object_set_new(answer, "offline", json_true());
			json_object_set(answers, host, answer);
		}
	}
	return answers;
}

json_t *vrms_hosts_ask_all(struct vrms_task *task, const struct vrms_managed_vm *vm,
			   json_t *request)
{
	return ask_many(task, vm, request, false);
}

json_t *vrms_hosts_ask_reachable(struct vrms_task *task, json_t *request)
{
	return ask_many(task, NULL, request, true);
}

int vrms_hosts_virsh(struct vrms_task *task, const struct vrms_managed_vm *vm, const char *verb,
		     const char *argv[VRMS_HOSTS_ARGS_MAX])
{
	const char *uri = NULL;
	int count = 0,
	    rc = vrms_hosts_uri(task, vm, is_here(task, vm->host) ? NULL : vm->host, &uri);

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

	if (task->options.dry_run != NULL && strcmp(verb, "state") != 0) {
		rc = vrms_hosts_virsh(task, vm, verb, argv);
		return rc < 0 ? rc : vrms_task_call(task, argv);
	}
	rc = vrms_hosts_ask(task, vm, vm->host, VRMS_REQUEST(verb), &answer);
	if (rc < 0) {
		return vrms_error_wrap(task->error, rc, "%s", vm->name);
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
	if (json_object_get(fit, "failure") != NULL) {
		VRMS_PROBLEM(problems, "%s: %s", host, vrms_field_text(fit, "failure"));
	}
	VRMS_EACH (problem, json_object_get(fit, "problems")) {
		VRMS_PROBLEM(problems, "%s: %s", host, json_string_value(problem) ?: "?");
	}
	VRMS_EACH_MEMBER (path, identity, json_object_get(fit, "unshared")) {
		const json_t *there = json_object_get(json_object_get(home, "unshared"), path);

		if (there != NULL && !json_equal(there, identity)) {
			VRMS_PROBLEM(
			    problems,
			    "%s: %s is on that host's own file system, not on shared storage", host,
			    path);
		}
	}
}
