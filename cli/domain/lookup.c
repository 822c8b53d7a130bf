/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cli/domain/lookup.h"

#include <fnmatch.h>

#include "cli/domain/delta.h"
#include "cli/domain/hosts.h"
#include "common/command_parts.h"
#include "common/file.h"
#include "common/parse.h"
#include "common/text.h"
#include "pacemaker/cib_hold.h"
#include "placement/io/cib_write.h"
#include "placement/io/import.h"

#define LEFT_CIB "/var/lib/pacemaker/cib/cib.xml"

enum { CIB_BYTES_MAX = 1 << 30 };

struct vrms_machine *vrms_machine_add(struct vrms_errand *errand,
				      const struct vrms_machine *machine)
{
	struct vrms_machine **end = &errand->machines;

	while (*end != NULL) {
		end = &(*end)->next;
	}
	*end = malloc(sizeof(**end));
	if (*end == NULL) {
		vrms_error_set(errand->error, -ENOMEM, "out of memory");
		return NULL;
	}
	**end = *machine;
	return *end;
}

void vrms_machines_free(struct vrms_machine *machines)
{
	while (machines != NULL) {
		struct vrms_machine *next = machines->next;

		free(machines);
		machines = next;
	}
}

int vrms_machine_resource(const struct vrms_errand *errand, const struct vrms_machine *machine)
{
	return errand->cib == NULL ? VRMS_CIB_NONE
				   : vrms_cib_find_resource(errand->cib, machine->id);
}

bool vrms_machine_is(const struct vrms_machine *machine, const char *state)
{
	return strcmp(machine->state, state) == 0;
}

/* The abort of a migration erases the VM's history on the source.  If Pacemaker leaves that host
 * before it has probed the VM again, the VM may still run there. */
static int find_silent_source(const struct vrms_cib *cib, int resource, const char *source)
{
	int node = vrms_cib_find_node(cib, source);

	return node >= 0 && !vrms_cib_node(cib, node)->is_online &&
		       !vrms_cib_is_fenced(cib, node) && vrms_cib_run(cib, resource, node).call < 0
		   ? node
		   : VRMS_CIB_NONE;
}

void vrms_machine_locate(struct vrms_errand *errand, struct vrms_machine *machine)
{
	int resource = vrms_machine_resource(errand, machine);

	if (resource < 0) {
		return;
	}
	int node = vrms_cib_host(errand->cib, resource);

	if (node < 0) {
		node = find_silent_source(errand->cib, resource, machine->source);
	}
	machine->host = NULL;
	machine->state = "stopped";
	if (node < 0) {
		return;
	}
	const struct vrms_cib_node *host = vrms_cib_node(errand->cib, node);
	struct vrms_cib_run run = vrms_cib_run(errand->cib, resource, node);

	machine->host = vrms_errand_text(errand, "%s", host->name);
	machine->state = !host->is_online                  ? "lost"
			 : run.is_moving || run.is_leaving ? "migrating"
			 : run.is_busy                     ? "changing"
			 : run.is_stuck                    ? "failed"
							   : "running";
}

/* Without the file, the name is guessed from the file's, as the agent does. */
static void identify(struct vrms_errand *errand, struct vrms_machine *machine)
{
	char *text VRMS_CLEANUP(vrms_freep) = NULL;
	struct vrms_domain_xml *xml VRMS_CLEANUP(vrms_domain_xml_freep) = NULL;
	size_t size;

	if (vrms_text_read(machine->config, VRMS_DOMAIN_XML_BYTES_MAX, &text, &size, NULL) < 0 ||
	    vrms_domain_xml_parse(text, size, machine->config, &xml, NULL) < 0) {
		const char *file = basename(machine->config), *dot = strrchr(file, '.');

		machine->name = dot == NULL
				    ? machine->id
				    : vrms_errand_text(errand, "%.*s", (int)(dot - file), file);
		return;
	}
	machine->name = vrms_errand_text(errand, "%s", xml->name);
	machine->uuid = vrms_errand_text(errand, "%s", xml->uuid);
	machine->disks = vrms_errand_keep(errand, json_object());
	for (size_t i = 0; i < xml->drive_count; i++) {
		json_object_set_new(machine->disks, xml->drives[i].path,
				    json_string(xml->drives[i].format));
	}
}

static int take_resources(struct vrms_errand *errand, const struct vrms_cib *cib)
{
	for (int i = 0; i < vrms_cib_resource_count(cib); i++) {
		if (!vrms_cib_is_vm(cib, i)) {
			continue;
		}
		struct vrms_machine machine = {
		    .id = vrms_errand_text(errand, "%s", vrms_cib_resource(cib, i)->id),
		    .config =
			vrms_errand_text(errand, "%s",
					 vrms_cib_param(cib, i, VRMS_CIB_NONE, "config") ?: ""),
		    .state = "unknown",
		};

		identify(errand, &machine);
		vrms_machine_locate(errand, &machine);
		if (vrms_machine_add(errand, &machine) == NULL) {
			return -ENOMEM;
		}
	}
	return 0;
}

int vrms_machines_open(struct vrms_errand *errand)
{
	const char *path = getenv("VRMS_CIB") ?: LEFT_CIB; /* as vrms-backup has it, for tests */
	char *text VRMS_CLEANUP(vrms_freep) = NULL;
	struct vrms_cib *left VRMS_CLEANUP(vrms_cib_freep) = NULL;
	size_t size;
	int rc = vrms_errand_refresh(errand);

	if (rc != -ENOTCONN) {
		return rc ?: take_resources(errand, errand->cib);
	}
	rc = vrms_file_read(path, CIB_BYTES_MAX, &text, &size, errand->error);
	if (rc == -ENOENT) {
		return 0;
	}
	rc = rc ?: vrms_cib_read(text, size, path, &left, errand->error);
	return rc < 0 ? vrms_error_wrap(
			    errand->error, rc,
			    "Pacemaker does not answer, and which VMs it has cannot be read")
		      : take_resources(errand, left);
}

static bool is_resource(const struct vrms_errand *errand, const char *name)
{
	for (const struct vrms_machine *at = errand->machines; at != NULL; at = at->next) {
		if (at->id != NULL && (strcmp(at->name, name) == 0 ||
				       (at->uuid == NULL && strcmp(at->id, name) == 0))) {
			return true;
		}
	}
	return false;
}

void vrms_machines_ask_hosts(struct vrms_errand *errand)
{
	const char *host;
	json_t *answer, *row;
	size_t i;

	if (errand->domains != NULL) {
		return;
	}
	errand->domains = vrms_hosts_ask_all(errand, NULL, VRMS_VERB("domains"));
	errand->silent = vrms_errand_keep(errand, json_object());
	json_object_foreach(errand->domains, host, answer)
	{
		json_object_set(errand->silent, host, json_object_get(answer, "failure"));
		json_array_foreach(json_object_get(answer, "domains"), i, row)
		{
			const struct vrms_machine machine = {.name = vrms_field_text(row, "name"),
							     .uuid = vrms_field_text(row, "uuid"),
							     .host = host,
							     .state = vrms_field_text(row, "state"),
							     .disks =
								 json_object_get(row, "disks")};

			if (!is_resource(errand, machine.name) &&
			    vrms_machine_add(errand, &machine) == NULL) {
				json_object_set_new(errand->silent, host,
						    json_string("out of memory"));
			}
		}
	}
}

static bool is_called(const struct vrms_machine *machine, const char *word)
{
	return strcmp(machine->name, word) == 0 || strcmp(machine->id ?: "", word) == 0;
}

static const char *describe(struct vrms_errand *errand, const struct vrms_machine *machine)
{
	return vrms_errand_text(errand, "the domain '%s' of %s '%s'", machine->name,
				machine->id != NULL ? "resource" : "host",
				machine->id ?: machine->host);
}

/* Of a domain that several hosts have defined, the copy that runs is meant, else this host's. */
static int rank(struct vrms_errand *errand, const struct vrms_machine *machine)
{
	return machine->id != NULL || !vrms_machine_is(machine, "stopped")
		   ? 2
		   : strcmp(machine->host, vrms_hosts_here(errand)) == 0;
}

static int find_known(struct vrms_errand *errand, const char *word,
		      struct vrms_machine **ret_machine)
{
	struct vrms_machine *best = NULL;
	const struct vrms_machine *rival = NULL;

	for (struct vrms_machine *at = errand->machines; at != NULL; at = at->next) {
		if (!is_called(at, word)) {
			continue;
		}
		if (best == NULL || rank(errand, at) > rank(errand, best)) {
			best = at;
			rival = NULL;
		} else if (best->id != NULL || rank(errand, at) == rank(errand, best)) {
			rival = at;
		}
	}
	if (rival != NULL) {
		return vrms_error_set(errand->error, -ENOTUNIQ, "'%s' may be %s or %s", word,
				      describe(errand, best), describe(errand, rival));
	}
	if (best != NULL && best->id != NULL && errand->cib == NULL) {
		return vrms_error_set(errand->error, -ENOTCONN,
				      "%s is the cluster's (resource '%s') and may run elsewhere: "
				      "Pacemaker does not answer on this host",
				      best->name, best->id);
	}
	*ret_machine = best;
	return best != NULL ? 0 : -ENOENT;
}

int vrms_machine_find(struct vrms_errand *errand, const char *word,
		      struct vrms_machine **ret_machine)
{
	struct vrms_command_guess guess = {.given = word};
	int rc = find_known(errand, word, ret_machine);

	/* An id that is not its domain's name may be that of a domain outside the cluster. */
	if (rc == -ENOENT || (rc == 0 && strcmp((*ret_machine)->name, word) != 0)) {
		vrms_machines_ask_hosts(errand);
		rc = find_known(errand, word, ret_machine);
	}
	if (rc != -ENOENT) {
		return rc;
	}
	for (const struct vrms_machine *at = errand->machines; at != NULL; at = at->next) {
		vrms_command_guess_add(&guess, at->name);
	}
	const char *silent = json_object_iter_key(json_object_iter(errand->silent));

	return vrms_error_set(errand->error, rc, "unknown VM '%s'%s", word,
			      guess.name != NULL
				  ? vrms_errand_text(errand, "; did you mean '%s'?", guess.name)
			      : silent != NULL
				  ? vrms_errand_text(errand, " (%s: %s)", silent,
						     vrms_field_text(errand->silent, silent))
				  : "");
}

int vrms_machine_open(struct vrms_errand *errand, struct vrms_machine **ret_machine)
{
	return vrms_machines_open(errand)
		   ?: vrms_machine_find(errand, errand->words[0], ret_machine);
}

static int mark_matches(struct vrms_errand *errand, const char *pattern)
{
	int count = 0;

	vrms_machines_ask_hosts(errand);
	for (struct vrms_machine *at = errand->machines; at != NULL; at = at->next) {
		struct vrms_machine *meant = at;

		if (fnmatch(pattern, at->name, 0) != 0 &&
		    (at->id == NULL || fnmatch(pattern, at->id, 0) != 0)) {
			continue;
		}
		int rc = at->id != NULL && errand->cib != NULL
			     ? 0
			     : find_known(errand, at->name, &meant);

		if (rc < 0) {
			return rc;
		}
		meant->is_chosen = true;
		count++;
	}
	return count > 0 ? 0
			 : vrms_error_set(errand->error, -ENOENT, "no VM matches '%s'", pattern);
}

static int mark(struct vrms_errand *errand, bool *ret_is_typed)
{
	int rc = 0;

	*ret_is_typed = errand->word_count > 0;
	if (*ret_is_typed ? errand->options.all
			  : !errand->options.all && errand->options.on == NULL) {
		return vrms_error_set(errand->error, -EINVAL,
				      "which VMs? Either names, --all or --on NODE");
	}
	for (int i = 0; rc == 0 && i < errand->word_count; i++) {
		struct vrms_machine *machine = NULL;

		rc = vrms_machine_find(errand, errand->words[i], &machine);
		if (rc == 0) {
			machine->is_chosen = true;
		} else if (rc == -ENOENT && strpbrk(errand->words[i], "*?[") != NULL) {
			rc = mark_matches(errand, errand->words[i]);
			*ret_is_typed = false;
		}
	}
	return errand->word_count > 0 ? rc : mark_matches(errand, "*");
}

int vrms_machines_choose(struct vrms_errand *errand, const char *verb,
			 struct vrms_machine **ret_first)
{
	struct vrms_machine **end = ret_first;
	const char *on = errand->options.on;
	bool is_typed = true;
	int count = 0,
	    rc = (on == NULL ? 0 : vrms_hosts_find(errand, on, &on)) ?: mark(errand, &is_typed);

	*end = NULL;
	for (struct vrms_machine *at = errand->machines; rc == 0 && at != NULL; at = at->next) {
		if (at->is_chosen && (on == NULL || strcmp(on, at->host ?: "") == 0)) {
			*end = at;
			end = &at->next_chosen;
			count++;
		}
	}
	if (rc < 0 || count == 0) {
		return rc
			   ?: vrms_error_set(errand->error, -ENOENT, "no such VM is on %s",
					     on ?: "any host");
	}
	if (is_typed || count == 1) {
		return 0;
	}
	for (const struct vrms_machine *at = *ret_first; at != NULL; at = at->next_chosen) {
		vrms_errand_say(errand, "chosen", "%s", at->name);
	}
	return vrms_errand_confirm(errand,
				   vrms_errand_text(errand, "this would %s %d VMs", verb, count));
}

int vrms_machine_check_managed(struct vrms_errand *errand, const struct vrms_machine *machine)
{
	const struct vrms_cib *cib = errand->cib;
	int resource = vrms_machine_resource(errand, machine);
	const char *why = NULL;

	if (resource < 0) {
		return 0;
	}
	if (!vrms_cib_is_true(vrms_xml_get(vrms_cib_root(cib), "have-quorum"), true)) {
		why = "this partition has no quorum";
	} else if (vrms_cib_resource(cib, vrms_cib_resource(cib, resource)->top)->kind ==
		   VRMS_CIB_CLONE) {
		why = "the VM's resource is a clone, which crm or pcs steers";
	} else if (vrms_cib_is_true(vrms_cib_property(cib, "maintenance-mode"), false)) {
		why = "the cluster is in maintenance (maintenance-mode)";
	} else if (!vrms_cib_is_managed(cib, resource, vrms_cib_host(cib, resource))) {
		why =
		    vrms_delta_find(cib, VRMS_DELTA_HOLD_PREFIX, machine->id) != NULL
			? "the VM's resource is held; \"vrms vm resume\" gives it back to Pacemaker"
			: "Pacemaker does not manage it now (is-managed, or maintenance of the "
			  "resource or its host)";
	}
	return why == NULL ? 0
			   : vrms_error_set(errand->error, -EPERM, "%s: %s", machine->name, why);
}

int vrms_machine_check_here(struct vrms_errand *errand, const struct vrms_machine *machine)
{
	return machine->id != NULL || strcmp(machine->host, vrms_hosts_here(errand)) == 0
		   ? 0
		   : vrms_error_set(errand->error, -EREMOTE,
				    "%s is a VM of %s alone: give this command there",
				    machine->name, machine->host);
}

int vrms_machine_check_lasting(struct vrms_errand *errand, const struct vrms_machine *machine)
{
	json_t *look = NULL;
	int rc = machine->id != NULL
		     ? 0
		     : vrms_hosts_ask(errand, machine, machine->host, VRMS_VERB("look"), &look);

	return json_is_false(json_object_get(look, "persistent"))
		   ? vrms_error_set(errand->error, -ENOTSUP,
				    "%s is transient: libvirt forgets it when it stops",
				    machine->name)
		   : rc;
}

int64_t vrms_machine_timeout_ms(const struct vrms_errand *errand,
				const struct vrms_machine *machine, const char *operation)
{
	int index = vrms_machine_resource(errand, machine);

	if (index < 0) {
		return 0;
	}
	const struct vrms_cib_resource *resource = vrms_cib_resource(errand->cib, index);
	const xmlNode *places[] = {resource->element, resource->template,
				   vrms_cib_section(errand->cib, "op_defaults")};
	int64_t longest_ms = 0, ms;

	for (size_t i = 0; i < VRMS_COUNT_OF(places); i++) {
		for (const xmlNode *at = places[i]; at != NULL; at = vrms_xml_walk(places[i], at)) {
			const char *text =
			    vrms_xml_has(at, "name", operation)   ? vrms_xml_get(at, "timeout")
			    : vrms_xml_has(at, "name", "timeout") ? vrms_xml_get(at, "value")
								  : NULL;

			if (text != NULL && vrms_duration_parse(text, &ms, NULL) == 0 &&
			    ms > longest_ms) {
				longest_ms = ms;
			}
		}
	}
	return longest_ms;
}

json_t *vrms_machine_next_hosts(struct vrms_errand *errand, const struct vrms_machine *machine)
{
	struct vrms_model *model VRMS_CLEANUP(vrms_model_freep) = NULL;
	struct vrms_failover *planned VRMS_CLEANUP(vrms_failover_freep) = NULL;
	json_t *hosts = vrms_errand_keep(errand, json_array());
	int top = vrms_cib_resource(errand->cib, vrms_machine_resource(errand, machine))->top,
	    count = VRMS_LIST_MAX;
	int vm = vrms_import_text(errand->cib_text, "CIB", NULL, &model, NULL)
		     ?: vrms_model_find_vm(model, vrms_cib_resource(errand->cib, top)->id);
	int *written VRMS_CLEANUP(vrms_freep) =
	    vm < 0 ? NULL : calloc((size_t)vrms_model_vm_count(model), VRMS_LIST_MAX * sizeof(int));

	if (written == NULL || vrms_cib_read_lists(errand->cib_text, model, written, NULL) < 0) {
		return hosts;
	}
	const int *list = written + (size_t)vm * VRMS_LIST_MAX;

	if (list[0] == VRMS_NODE_NONE) {
		struct vrms_failover_config config;

		vrms_failover_config_default(&config, model);
		config.losses = 1;
		planned = vrms_failover_new(model, NULL, &config);
		list = planned == NULL ? list : vrms_failover_list(planned, vm, &count);
	}
	for (int i = 0; i < count && list[i] != VRMS_NODE_NONE; i++) {
		if (list[i] != vrms_model_vm_host(model, vm)) {
			json_array_append_new(hosts,
					      json_string(vrms_model_node_name(model, list[i])));
		}
	}
	return hosts;
}

int vrms_machine_read(struct vrms_errand *errand, const struct vrms_machine *machine,
		      struct vrms_blueprint *blueprint)
{
	char *text VRMS_CLEANUP(vrms_freep) = NULL;
	json_t *look = NULL;

	if (machine->id != NULL) {
		return vrms_text_read_some(machine->config, VRMS_DOMAIN_XML_BYTES_MAX, &text,
					   errand->error)
			   ?: vrms_blueprint_open(blueprint, text, machine->config, errand->error);
	}
	return vrms_hosts_ask(errand, machine, machine->host, VRMS_VERB("look"), &look)
		   ?: vrms_blueprint_open(blueprint, vrms_field_text(look, "definition"),
					  machine->name, errand->error);
}

void vrms_machine_tell(struct vrms_errand *errand, const struct vrms_machine *machine,
		       const char *what)
{
	const char *through = machine->id != NULL ? "Pacemaker" : "libvirt";

	if (errand->options.dry_run != NULL) {
		return;
	}
	if (what == NULL) {
		what = errand->options.no_wait ? "asked for, not waited for"
		       : machine->host == NULL
			   ? machine->state
			   : vrms_errand_text(errand, "%s on %s", machine->state, machine->host);
	}
	vrms_errand_report(errand, "vms",
			   json_pack("{ss ss? ss? ss ss}", "name", machine->name, "resource",
				     machine->id, "host", machine->host, "state", machine->state,
				     "through", through));
	vrms_errand_say(errand, "results", "%s: %s (%s, %.1f s)", machine->name, what, through,
			(double)vrms_errand_elapsed_ms(errand) / 1000);
}
