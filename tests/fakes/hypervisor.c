/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "tests/fakes/hypervisor.h"

#include <errno.h>
#include <libvirt/libvirt.h>
#include <stdio.h>
#include <string.h>
#include <sys/param.h>
#include <unistd.h>

#include "tests/fakes/vm_world.h"

/* --- The hypervisor ------------------------------------------------------------------------ */

static struct fake_hypervisor *of(struct vrms_hypervisor *port)
{
	return port->context;
}

static int take_fault(struct fake_hypervisor *hypervisor, const char *operation,
		      struct vrms_error *error)
{
	for (size_t i = 0; i < VRMS_COUNT_OF(hypervisor->faults); i++) {
		struct fake_fault *fault = &hypervisor->faults[i];

		if (fault->operation == NULL || strcmp(fault->operation, operation) != 0) {
			continue;
		}
		if (fault->skip > 0) {
			fault->skip--;
			continue;
		}
		int rc = vrms_error_set(error, fault->rc, "%s", fault->text);
		if (fault->count > 0 && --fault->count == 0) {
			fault->operation = NULL;
		}
		return rc;
	}
	return 0;
}

int fake_enter(struct vrms_hypervisor *port, const char *operation, struct vrms_error *error)
{
	struct fake_hypervisor *hypervisor = of(port);

	fake_append(hypervisor->calls, sizeof(hypervisor->calls), operation, " ");
	if (hypervisor->is_stuck) {
		fake_world_pass(hypervisor->world, port->deadline_ms - hypervisor->world->now_ms);
		return vrms_error_set(error, -ETIMEDOUT, "it does not answer");
	}
	if (hypervisor->is_down) {
		return vrms_error_set(error, -ENOTCONN, "connection refused");
	}
	return take_fault(hypervisor, operation, error);
}

static struct fake_domain *lookup(struct fake_hypervisor *hypervisor, const char *name,
				  const char *uuid)
{
	for (size_t i = 0; i < hypervisor->domain_count; i++) {
		struct fake_domain *domain = &hypervisor->domains[i];

		if (domain->view.present &&
		    (uuid[0] == '\0' ? strcmp(domain->view.id.name, name) == 0
				     : strcmp(domain->view.id.uuid, uuid) == 0)) {
			return domain;
		}
	}
	return NULL;
}

int fake_enter_domain(struct vrms_hypervisor *port, const char *operation, const char *uuid,
		      struct fake_domain **ret_domain, struct vrms_error *error)
{
	int rc = fake_enter(port, operation, error);

	if (rc < 0) {
		return rc;
	}
	*ret_domain = lookup(of(port), "", uuid);
	return *ret_domain == NULL ? vrms_error_set(error, -ESRCH, "no such domain") : 0;
}

static int get_uri(struct vrms_hypervisor *port, char *buffer, size_t bytes,
		   struct vrms_error *error)
{
	int rc = fake_enter(port, "get_uri", error);

	if (rc == 0) {
		(void)snprintf(buffer, bytes, "qemu:///system");
	}
	return rc;
}

static int find(struct vrms_hypervisor *port, const char *name, struct vrms_domain_view *ret_view,
		struct vrms_error *error)
{
	int rc = fake_enter(port, "find", error);

	if (rc == 0) {
		const struct fake_domain *domain = lookup(of(port), name, "");
		*ret_view =
		    domain == NULL ? (struct vrms_domain_view){.present = false} : domain->view;
	}
	return rc;
}

static int get_size(struct vrms_hypervisor *port, const char *uuid,
		    struct vrms_domain_size *ret_size, struct vrms_error *error)
{
	struct fake_domain *domain;
	int rc = fake_enter_domain(port, "get_size", uuid, &domain, error);

	if (rc == 0) {
		*ret_size = (struct vrms_domain_size){.cpu_count = 2, .memory_mib = 512};
	}
	return rc;
}

static int get_xml(struct vrms_hypervisor *port, const char *uuid, char **ret_xml,
		   struct vrms_error *error)
{
	struct fake_domain *domain;
	int rc = fake_enter_domain(port, "get_xml", uuid, &domain, error);

	if (rc == 0) {
		*ret_xml = strdup(of(port)->xml);
	}
	return rc;
}

static int create(struct vrms_hypervisor *port, const char *text, bool is_paused,
		  struct vrms_error *error)
{
	struct vrms_domain_xml *xml VRMS_CLEANUP(vrms_domain_xml_freep) = NULL;
	int rc = fake_enter(port, "create", error);

	if (rc == 0) {
		rc = vrms_domain_xml_parse(text, strlen(text), "create", &xml, error);
	}
	const struct fake_domain *other =
	    rc == 0 && xml->uuid[0] != '\0' ? lookup(of(port), "", xml->uuid) : NULL;
	if (other != NULL && strcmp(other->view.id.name, xml->name) != 0) {
		rc = vrms_error_set(error, -EEXIST, "domain '%s' already exists with uuid",
				    other->view.id.name);
	}
	if (rc < 0) {
		return rc;
	}
	fake_world_add(of(port), xml->name, xml->uuid[0] == '\0' ? FAKE_UUID : xml->uuid,
		       is_paused ? VIR_DOMAIN_PAUSED : of(port)->created_state ?: VIR_DOMAIN_RUNNING,
		       is_paused ? VIR_DOMAIN_PAUSED_USER : of(port)->created_reason);
	of(port)->world->has_process = true;
	(void)snprintf(of(port)->created, sizeof(of(port)->created), "%s", text);
	(void)snprintf(of(port)->world->process_name, VRMS_DOMAIN_NAME_BYTES, "%s", xml->name);
	return 0;
}

static int undefine(struct vrms_hypervisor *port, const char *uuid, bool drops_snapshots,
		    struct vrms_error *error)
{
	struct fake_domain *domain;
	int rc = fake_enter_domain(port, drops_snapshots ? "undefine_all" : "undefine", uuid,
				   &domain, error);

	if (rc == 0) {
		if (of(port)->undefine_removes_config) {
			(void)unlink(of(port)->world->config_path);
		}
		domain->view.persistent = false;
		domain->view.present = domain->view.state != VIR_DOMAIN_SHUTOFF;
	}
	return rc;
}

static int shut_down(struct vrms_hypervisor *port, const char *uuid, unsigned int flags,
		     struct vrms_error *error)
{
	struct fake_domain *domain;
	struct fake_hypervisor *hypervisor = of(port);
	char text[16];

	(void)snprintf(text, sizeof(text), "%u ", flags);
	fake_append(hypervisor->shutdown_flags, sizeof(hypervisor->shutdown_flags), text, "");
	int rc = fake_enter_domain(port, "shutdown", uuid, &domain, error);
	if (rc == 0 && hypervisor->deaf_count > 0) {
		hypervisor->deaf_count--;
	} else if (rc == 0 && hypervisor->shutdown_ms != FAKE_NEVER && domain->off_at_ms == 0) {
		domain->off_at_ms = hypervisor->world->now_ms + hypervisor->shutdown_ms;
	}
	return rc;
}

static int destroy(struct vrms_hypervisor *port, const char *uuid, struct vrms_error *error)
{
	struct fake_domain *domain;
	struct fake_world *world = of(port)->world;
	int rc = fake_enter_domain(port, "destroy", uuid, &domain, error);

	if (rc == 0) {
		fake_domain_end(domain);
		if (of(port) == &world->local && !world->destroy_leaves_process) {
			world->has_process = false;
		}
	}
	return rc;
}

static int resume(struct vrms_hypervisor *port, const char *uuid, struct vrms_error *error)
{
	struct fake_domain *domain;
	int rc = fake_enter_domain(port, "resume", uuid, &domain, error);

	if (rc == 0 && !of(port)->resume_fails_again) {
		domain->view.state = VIR_DOMAIN_RUNNING;
		domain->view.reason = VIR_DOMAIN_RUNNING_UNPAUSED;
	}
	return rc;
}

static int ping_agent(struct vrms_hypervisor *port, const char *uuid, struct vrms_error *error)
{
	struct fake_domain *domain;

	return fake_enter_domain(port, "ping_agent", uuid, &domain, error);
}

static int get_silence(struct vrms_hypervisor *port, const char *uuid, int64_t *ret_ms,
		       struct vrms_error *error)
{
	struct fake_domain *domain;
	int64_t since_ms = of(port)->silent_since_ms;

	*ret_ms = since_ms == 0 ? 0 : of(port)->world->now_ms - since_ms;
	return fake_enter_domain(port, "get_silence", uuid, &domain, error);
}

static bool is_stranded(struct vrms_hypervisor *port, const char *uuid)
{
	struct fake_domain *domain;

	return fake_enter_domain(port, "is_stranded", uuid, &domain, NULL) == 0 &&
	       of(port)->is_stranded;
}

static int get_written(struct vrms_hypervisor *port, const char *uuid, int64_t *ret_bytes,
		       struct vrms_error *error)
{
	struct fake_domain *domain;

	*ret_bytes = of(port)->written_bytes += of(port)->bytes_per_question;
	return fake_enter_domain(port, "get_written", uuid, &domain, error);
}

static int ping(struct vrms_hypervisor *port, struct vrms_error *error)
{
	return fake_enter(port, "ping", error);
}

static const struct vrms_hypervisor_ops ops = {
    .get_uri = get_uri,
    .ping = ping,
    .find = find,
    .get_size = get_size,
    .get_xml = get_xml,
    .create = create,
    .undefine = undefine,
    .shutdown = shut_down,
    .destroy = destroy,
    .resume = resume,
    .ping_agent = ping_agent,
    .get_silence = get_silence,
    .is_stranded = is_stranded,
    .get_written = get_written,
};

/* --- Storage --------------------------------------------------------------------------------- */

static int save(struct vrms_hypervisor *port, const char *uuid, const char *path,
		struct vrms_error *error)
{
	struct fake_domain *domain;
	int rc = fake_enter_domain(port, "save", uuid, &domain, error);

	if (rc == 0) {
		FILE *file = fopen(path, "w");
		if (file == NULL) {
			return -errno;
		}
		(void)fclose(file);
		fake_domain_end(domain);
		of(port)->world->has_process = false;
	}
	return rc;
}

static int restore(struct vrms_hypervisor *port, const char *path, struct vrms_error *error)
{
	int rc = fake_enter(port, "restore", error);

	if (rc == 0 && access(path, F_OK) == 0) {
		fake_world_boot(of(port)->world);
	}
	return rc;
}

static int start_pool(struct vrms_hypervisor *port, const char *name, struct vrms_error *error)
{
	(void)name;
	return fake_enter(port, "start_pool", error);
}

static int start_network(struct vrms_hypervisor *port, const char *name, struct vrms_error *error)
{
	(void)name;
	return fake_enter(port, "start_network", error);
}

/* Every pool is the world's folder. */
static int find_volume(struct vrms_hypervisor *port, const char *pool, const char *volume,
		       char ret_path[PATH_MAX], struct vrms_error *error)
{
	(void)pool;
	(void)snprintf(ret_path, PATH_MAX, "%s/%s", of(port)->world->folder, volume);
	return fake_enter(port, "find_volume", error);
}

static int get_disk_errors(struct vrms_hypervisor *port, const char *uuid, char *buffer,
			   size_t bytes, struct vrms_error *error)
{
	struct fake_domain *domain;
	int rc = fake_enter_domain(port, "get_disk_errors", uuid, &domain, error);

	if (rc == 0) {
		(void)snprintf(buffer, bytes, "%s", of(port)->disk_errors);
	}
	return rc;
}

static int get_disk_room(struct vrms_hypervisor *port, const char *uuid, const char *target,
			 int64_t *ret_bytes, struct vrms_error *error)
{
	struct fake_domain *domain;

	(void)target;
	*ret_bytes = of(port)->disk_room_bytes;
	return fake_enter_domain(port, "get_disk_room", uuid, &domain, error);
}

static const struct vrms_hypervisor_storage_ops storage_ops = {
    .save = save,
    .restore = restore,
    .start_pool = start_pool,
    .start_network = start_network,
    .find_volume = find_volume,
    .get_disk_errors = get_disk_errors,
    .get_disk_room = get_disk_room,
    .hold_block_jobs = fake_hold_block_jobs,
};

/* --- Definitions ---------------------------------------------------------------------------- */

static int define(struct vrms_hypervisor *port, const char *xml, struct vrms_error *error)
{
	(void)xml;
	return fake_enter(port, "define", error);
}

static int forbid_autostart(struct vrms_hypervisor *port, const char *uuid, bool *ret_was_on,
			    struct vrms_error *error)
{
	struct fake_domain *domain;
	int rc = fake_enter_domain(port, "forbid_autostart", uuid, &domain, error);

	if (rc == 0) {
		*ret_was_on = domain->starts_with_host;
		domain->starts_with_host = false;
	}
	return rc;
}

static int mark(struct vrms_hypervisor *port, const char *uuid, const char *resource,
		struct vrms_error *error)
{
	struct fake_domain *domain;
	int rc =
	    fake_enter_domain(port, resource == NULL ? "unmark" : "mark", uuid, &domain, error);

	if (rc == 0) {
		(void)snprintf(domain->mark, sizeof(domain->mark), "%s",
			       resource == NULL ? "" : resource);
	}
	return rc;
}

static int find_marked(struct vrms_hypervisor *port, const char *resource,
		       struct vrms_domain_view *ret_view, struct vrms_error *error)
{
	struct fake_hypervisor *hypervisor = of(port);
	int rc = fake_enter(port, "find_marked", error);

	for (size_t i = 0; rc == 0 && i < hypervisor->domain_count; i++) {
		if (strcmp(hypervisor->domains[i].mark, resource) == 0) {
			*ret_view = hypervisor->domains[i].view;
		}
	}
	return rc;
}

static int get_start_mark(struct vrms_hypervisor *port, const char *uuid,
			  struct vrms_start_mark *ret_mark, struct vrms_error *error)
{
	struct fake_domain *domain;
	int rc = fake_enter_domain(port, "get_start_mark", uuid, &domain, error);

	if (rc == 0) {
		*ret_mark = domain->start_mark;
	}
	return rc;
}

static int set_start_mark(struct vrms_hypervisor *port, const char *uuid,
			  const struct vrms_start_mark *start_mark, struct vrms_error *error)
{
	struct fake_domain *domain;
	int rc = fake_enter_domain(port, "set_start_mark", uuid, &domain, error);

	if (rc == 0) {
		domain->start_mark = *start_mark;
	}
	return rc;
}

static int set_drift_mark(struct vrms_hypervisor *port, const char *uuid, const char *element,
			  struct vrms_error *error)
{
	struct fake_domain *domain;

	(void)element;
	return fake_enter_domain(port, "set_drift_mark", uuid, &domain, error);
}

static const struct vrms_hypervisor_definition_ops definition_ops = {
    .define = define,
    .forbid_autostart = forbid_autostart,
    .mark = mark,
    .find_marked = find_marked,
    .get_start_mark = get_start_mark,
    .set_start_mark = set_start_mark,
    .set_drift_mark = set_drift_mark,
};

void fake_hypervisor_init(struct fake_world *world, struct fake_hypervisor *hypervisor)
{
	hypervisor->world = world;
	hypervisor->shutdown_ms = 2000;
	hypervisor->xml = FAKE_CONFIG;
	hypervisor->port = (struct vrms_hypervisor){
	    .ops = &ops,
	    .storage = &storage_ops,
	    .migration = &fake_migration_ops,
	    .definition = &definition_ops,
	    .context = hypervisor,
	};
}
