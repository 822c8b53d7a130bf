/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cluster/vm_off.h"

#include <errno.h>
#include <sys/param.h>

#include "common/clock.h"
#include "common/field.h"
#include "common/file.h"
#include "common/remote_hosts.h"
#include "common/xml.h"
#include "common/xml_read.h"
#include "hypervisor/domain_xml.h"
#include "pacemaker/cib_change.h"
#include "pacemaker/cib_off.h"

/* Returns whether the definition in that file is that of the VM. */
static bool config_names(const char *path, const char *vm)
{
	char *text VRMS_CLEANUP(vrms_freep) = NULL;
	xmlDoc *document VRMS_CLEANUP(xmlFreeDocp) = NULL;
	size_t bytes;

	if (vrms_file_read(path, VRMS_DOMAIN_XML_BYTES_MAX, &text, &bytes, NULL) < 0 ||
	    vrms_xml_read(text, bytes, path, &document, NULL) < 0) {
		return false;
	}
	const xmlNode *root = xmlDocGetRootElement(document);
	const char *name = vrms_xml_text(vrms_xml_child(root, "name"));

	return vrms_xml_is_named(root, "domain") && name != NULL && strcmp(name, vm) == 0;
}

int vrms_off_find_resource(const struct vrms_cib *cib, const char *vm)
{
	if (cib == NULL || vm == NULL) {
		return VRMS_CIB_NONE;
	}
	int named = VRMS_CIB_NONE, count = vrms_cib_resource_count(cib);
	/* The search reads files, so it begins where it most likely ends. */
	int first = MAX(vrms_cib_find_resource(cib, vm), 0);

	for (int n = 0; n < count; n++) {
		int i = (first + n) % count;
		const struct vrms_cib_resource *resource = vrms_cib_resource(cib, i);
		const char *path;

		if (resource->kind != VRMS_CIB_PRIMITIVE || !vrms_cib_is_vm(cib, i)) {
			continue;
		}
		path = vrms_cib_param(cib, i, VRMS_CIB_NONE, "config");
		if (path != NULL && config_names(path, vm)) {
			return i;
		}
		/* The id counts only if no other resource's file names the VM. */
		if (named < 0 && strcmp(resource->id, vm) == 0) {
			named = i;
		}
	}
	return named;
}

/* ---- what Pacemaker knows */

const char *vrms_off_read_saved(struct vrms_cib **ret_saved)
{
	int rc = vrms_cib_read_saved(ret_saved, NULL);

	if (vrms_remote_is_this_host()) {
		return "Pacemaker is not connected to this remote host";
	}
	if (rc < 0 && rc != -ENOENT && rc != -EACCES) {
		return "Pacemaker does not answer on this host, and its cib.xml is damaged";
	}
	return rc < 0 ? NULL : vrms_cib_why_outdated(NULL, *ret_saved);
}

static int refuse_elsewhere(const char *vm, const char *id, const char *why,
			    struct vrms_error *error)
{
	return vrms_error_set(error, -EREMOTE, "VM '%s' may run elsewhere (resource '%s'): %s", vm,
			      id, why);
}

int vrms_off_refuse_active(const struct vrms_cib *cib, const char *vm, int resource,
			   struct vrms_error *error)
{
	const char *id = vrms_cib_resource(cib, resource)->id;
	int node = vrms_cib_host(cib, resource);

	if (node >= 0) {
		return vrms_error_set(error, -EREMOTE, "VM '%s' runs on host '%s' (resource '%s')",
				      vm, vrms_cib_node(cib, node)->name, id);
	}
	if (!vrms_cib_has_quorum(cib, vrms_cib_controller(cib) < 0)) {
		return refuse_elsewhere(vm, id, "this partition has no quorum", error);
	}
	return 0;
}

static int refuse_unknown(bool can_force, int rc, const char *why, struct vrms_error *error)
{
	return vrms_error_set(error, rc, "another host may run this VM or use its disks: %s%s", why,
			      can_force ? "; if you know that none does, use --force" : "");
}

/* Either there is no Pacemaker, or it is stopped on this host only.  The CIB that it has left on
 * the disk tells whether the VM is the cluster's.  A remote host has no such file, so any VM may
 * be. */
static int check_saved(struct vrms_off_guard guard, struct vrms_error *error)
{
	struct vrms_cib *saved VRMS_CLEANUP(vrms_cib_freep) = NULL;
	const char *why = vrms_off_read_saved(&saved);
	int resource = vrms_off_find_resource(saved, guard.vm);
	const char *id = resource < 0 ? guard.resource : vrms_cib_resource(saved, resource)->id;

	if (guard.vm != NULL && vrms_remote_is_this_host()) {
		return vrms_error_set(error, -ENOTCONN, "VM '%s' may run elsewhere: %s", guard.vm,
				      why);
	}
	if (id != NULL) {
		return refuse_elsewhere(guard.vm, id, "Pacemaker does not answer on this host",
					error);
	}
	if (why != NULL && guard.needs_all_vms) {
		return refuse_unknown(guard.can_force, -ENOTCONN, why, error);
	}
	return 0;
}

/* Decides from one copy of the CIB, and then has the cluster confirm that copy.  Returns -EAGAIN or
 * -ESTALE if the CIB has to be read again. */
static int check_live(struct vrms_off_guard guard, const char *text, const struct vrms_cib *cib,
		      struct vrms_error *error)
{
	const char *why = vrms_cib_why_outdated(cib, NULL);
	int resource = guard.resource != NULL ? vrms_cib_find_resource(cib, guard.resource)
					      : vrms_off_find_resource(cib, guard.vm);

	if (guard.vm != NULL && vrms_cib_is_unjoined(cib)) {
		return vrms_error_set(error, -ENOTCONN, "VM '%s' may run elsewhere: %s", guard.vm,
				      why);
	}
	if (resource >= 0) {
		if (vrms_off_refuse_active(cib, guard.vm, resource, error) < 0) {
			return -EREMOTE;
		}
		int rc = vrms_cib_check_off(cib, resource, error);

		if (rc < 0) {
			return rc;
		}
	} else if (!guard.needs_all_vms) {
		return 0;
	} else if (why != NULL) {
		return refuse_unknown(guard.can_force, -ENOTCONN, why, error);
	}
	int rc = vrms_cib_check_current(text, false, error);

	if (rc < 0) {
		return refuse_unknown(guard.can_force && resource < 0, rc, error->text, error);
	}
	return 0;
}

static int fetch_and_check(struct vrms_off_guard guard, char **text, struct vrms_cib **cib,
			   struct vrms_error *error)
{
	char *fetched VRMS_CLEANUP(vrms_freep) = NULL;
	struct vrms_cib *parsed = NULL;

	if (guard.stop != NULL && atomic_load(guard.stop)) {
		return vrms_error_set(error, -ECANCELED, "cancelled");
	}
	int rc = vrms_cib_fetch(&fetched, error);

	if (rc == -ENOTCONN) {
		vrms_error_clear(error);
		return check_saved(guard, error);
	}
	if (rc < 0) {
		return rc;
	}
	rc = vrms_cib_read(fetched, strlen(fetched), "CIB", &parsed, error);
	if (rc < 0) {
		return rc;
	}
	vrms_cib_free(*cib);
	free(*text);
	*cib = parsed;
	*text = VRMS_TAKE(fetched);
	return check_live(guard, *text, *cib, error);
}

int vrms_off_check_cib(struct vrms_off_guard guard, char **text, struct vrms_cib **cib,
		       struct vrms_error *error)
{
	const struct vrms_deadline deadline = vrms_deadline_in(NULL, VRMS_CIB_OFF_WAIT_MS);
	int rc = *cib != NULL ? check_live(guard, *text, *cib, error)
			      : fetch_and_check(guard, text, cib, error);

	while ((rc == -EAGAIN || rc == -ESTALE) &&
	       vrms_deadline_pause(&deadline, VRMS_CIB_OFF_POLL_MS)) {
		rc = guard.on_wait != NULL ? guard.on_wait(guard.context) : 0;
		if (rc < 0) {
			return rc;
		}
		rc = fetch_and_check(guard, text, cib, error);
	}
	return rc;
}

/* ---- what libvirt knows */

/* An older release gives no UUID. */
static bool has_other_uuid(const json_t *domain, const char *uuid)
{
	return uuid != NULL && uuid[0] != '\0' && vrms_field_has(domain, "uuid") &&
	       !vrms_field_is(domain, "uuid", uuid);
}

json_t *vrms_off_find_domains(const struct vrms_vm_hosts *hosts, const char *vm, const char *uuid,
			      json_t *inactive, json_t *notes)
{
	json_auto_t *request = json_pack("{ss si}", "verb", vm != NULL ? "state" : "domains",
					 "timeout_ms", VRMS_DOMAINS_ASK_MS);
	struct vrms_replies replies VRMS_CLEANUP(vrms_replies_done) = {0};
	json_t *active = json_object();

	json_object_set_new(request, "name", json_string(vm));
	vrms_gather_vm(hosts, NULL, request, &replies);
	VRMS_EACH_REPLY (reply, &replies) {
		json_auto_t *one =
		    vrms_field_has(reply->answer, "state") ? json_pack("[O]", reply->answer) : NULL;

		if (reply->failure != NULL && hosts->cib != NULL &&
		    !vrms_host_only_votes(hosts->cib, reply->host)) {
			json_array_append_new(
			    notes, json_sprintf("libvirt on %s does not answer, so a VM that was "
						"started there by hand is not seen",
						reply->host));
		}
		VRMS_EACH (row, one ?: json_object_get(reply->answer, "domains")) {
			const char *name = vm ?: vrms_field_text(row, "name");

			vrms_field_set_text(row, "host", reply->host);
			if (vrms_field_is(row, "state", "stopped")) {
				json_array_append(inactive, row);
			} else if (!vrms_field_has(active, name) && !has_other_uuid(row, uuid)) {
				json_object_set(active, name, row);
			}
		}
	}
	return active;
}
