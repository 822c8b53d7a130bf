/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cli/domain/requests.h"

#include <fcntl.h>
#include <libvirt/virterror.h>
#include <limits.h>
#include <string.h>
#include <unistd.h>

#include "cli/domain/readiness.h"
#include "cli/volume/peers.h"
#include "cluster/verbs.h"
#include "cluster/vm_users_here.h"
#include "common/child.h"
#include "common/clock.h"
#include "common/file.h"
#include "hypervisor/libvirt/domain_stats.h"
#include "hypervisor/domain_xml.h"
#include "hypervisor/libvirt/hypervisor_libvirt.h"
#include "hypervisor/libvirt/block_jobs.h"
#include "hypervisor/libvirt/drift_libvirt.h"
#include "hypervisor/libvirt/libvirt_connect.h"
#include "hypervisor/records/move_record.h"
#include "hypervisor/qemu_storage.h"
#include "hypervisor/records/start_mark.h"
#include "hypervisor/vm_state.h"
#include "lvm/group.h"

enum { LOG_BYTES = 8192, EVENTS_MAX = 200, EVENTS_MS = 30000 };

static int check_libvirt(const struct vrms_request_call *call, bool is_done)
{
	if (!is_done) {
		return vrms_error_set(call->error, -EIO, "libvirt: %s", virGetLastErrorMessage());
	}
	return 0;
}

/* A transient domain disappears when it is switched off, so a missing domain counts as stopped.
 * Any other error of libvirt must not be reported as "stopped". */
static int report_state(virDomainPtr domain, json_t *into)
{
	int state = VIR_DOMAIN_SHUTOFF, reason = 0;
	struct vrms_start_mark mark;

	if (domain != NULL && vrms_domain_stats_state(domain, &state, &reason) < 0 &&
	    virGetLastErrorCode() != VIR_ERR_NO_DOMAIN) {
		return -EIO;
	}
	enum vrms_vm_health health = vrms_vm_health_from(state, reason);
	bool has_failed = vrms_vm_health_is_failure(health);
	bool is_paused = state == VIR_DOMAIN_PAUSED || state == VIR_DOMAIN_PMSUSPENDED;

	json_object_set_new(into, "state",
			    json_string(state == VIR_DOMAIN_SHUTOFF ? "stopped"
					: has_failed                ? "failed"
					: is_paused                 ? "paused"
								    : "running"));
	if (health == VRMS_VM_IO_ERROR) {
		vrms_field_set_bool(into, "io_error", true);
	}
	if (state == VIR_DOMAIN_PMSUSPENDED) {
		vrms_field_set_bool(into, "sleeps", true);
	} else if (vrms_vm_health_trouble(health) != NULL) {
		json_object_set_new(into, "illness", json_string(vrms_vm_health_text(health)));
	} else if (vrms_start_mark_waits(domain, state, &mark)) {
		vrms_field_set_text(into, "waits_for", mark.awaited);
	}
	return 0;
}

static json_t *describe(virDomainPtr domain)
{
	char *text VRMS_CLEANUP(vrms_freep) = virDomainGetXMLDesc(domain, 0);
	struct vrms_domain_xml *xml VRMS_CLEANUP(vrms_domain_xml_freep) = NULL;

	if (text == NULL || vrms_domain_xml_parse(text, strlen(text), "libvirt", &xml, NULL) < 0) {
		return NULL; /* The domain has just ended. */
	}
	json_t *row = json_pack("{ss ss ss s{}}", "name", xml->name, "uuid", xml->uuid, "state",
				"unknown", "disks");

	for (size_t i = 0; i < xml->drive_count; i++) {
		json_object_set_new(json_object_get(row, "disks"), xml->drives[i].path,
				    json_string(xml->drives[i].format));
		if (xml->drives[i].is_readonly) {
			vrms_field_set_bool(vrms_field_need(row, "read_only_disks", json_object),
					    xml->drives[i].path, true);
		}
	}
	report_state(domain, row);
	return row;
}

static int report_uuid(struct vrms_request_call *call)
{
	char uuid[VIR_UUID_STRING_BUFLEN];

	if (call->domain != NULL && virDomainGetUUIDString(call->domain, uuid) == 0) {
		vrms_field_set_text(call->answer, "uuid", uuid);
	}
	return 0;
}

static bool lacks_storage(virDomainPtr domain)
{
	enum { READ_MS = 2000 };
	char *xml VRMS_CLEANUP(vrms_freep) = virDomainGetXMLDesc(domain, 0);
	int state = VIR_DOMAIN_NOSTATE, reason = 0;

	(void)virDomainGetState(domain, &state, &reason, 0);
	return vrms_vm_health_from(state, reason) == VRMS_VM_IO_ERROR ||
	       (xml != NULL &&
		vrms_qemu_storage_inspect(virDomainGetName(domain), xml, READ_MS).state ==
		    VRMS_STORAGE_HANGS);
}

/* A QEMU whose storage hangs may not answer, so it is not asked. */
static int report_written(struct vrms_request_call *call)
{
	if (lacks_storage(call->domain)) {
		vrms_field_set_bool(call->answer, "lacks_storage", true);
		return 0;
	}
	int64_t bytes = vrms_domain_stats_written_bytes(call->domain);

	vrms_field_set_int(call->answer, "bytes", bytes);
	return check_libvirt(call, bytes >= 0);
}

static int list_domains(struct vrms_request_call *call)
{
	virDomainPtr *domains VRMS_CLEANUP(vrms_freep) = NULL;
	int count = virConnectListAllDomains(call->connection, &domains, 0);
	json_t *rows = vrms_field_need(call->answer, "domains", json_array);

	for (int i = 0; i < count; i++) {
		json_array_append_new(rows, describe(domains[i]));
		virDomainFree(domains[i]);
	}
	return check_libvirt(call, count >= 0);
}

static int report_inventory(struct vrms_request_call *call)
{
	return vrms_users_answer_inventory(call->connection, call->request, call->answer,
					   call->error);
}

static int report_users(struct vrms_request_call *call)
{
	vrms_users_answer(vrms_users_host(call->connection, true), call->request, call->answer);
	return 0;
}

static int report_xml(struct vrms_request_call *call, const char *key, unsigned int flags)
{
	char *text VRMS_CLEANUP(vrms_freep) = virDomainGetXMLDesc(call->domain, flags);

	json_object_set_new(call->answer, key, json_string(text));
	return check_libvirt(call, text != NULL);
}

static int inspect(struct vrms_request_call *call)
{
	bool is_persistent = virDomainIsPersistent(call->domain) == 1;
	int snapshots = virDomainSnapshotNum(call->domain, 0);

	json_object_update_new(call->answer,
			       json_pack("{sb sb si}", "persistent", is_persistent, "saved",
					 is_persistent &&
					     virDomainHasManagedSaveImage(call->domain, 0) == 1,
					 "snapshots", snapshots > 0 ? snapshots : 0));
	vrms_field_set_bool(call->answer, "plugs", true);
	int rc = report_xml(call, "live", 0);

	if (rc < 0) {
		return rc;
	}
	return report_xml(call, "definition", VIR_DOMAIN_XML_SECURE | VIR_DOMAIN_XML_INACTIVE);
}

/* Compares the domain with the "xml" of the file "config", and with "marks" updates its mark.  Only
 * the migratable XML shows a card on its network, and not on what this host has made of that.  The
 * answer has "block_job" if the request names a "disk" that has one, and else its "bytes". */
static int report_drift(struct vrms_request_call *call)
{
	const json_t *request = call->request;
	virDomainBlockJobInfo job;
	virDomainBlockInfo disk;
	json_t *rows =
	    vrms_drift_query(call->connection, vrms_field_text(request, "name"),
			     vrms_field_text(request, "config"), vrms_field_text(request, "xml"),
			     vrms_field_true(request, "marks"));

	if (json_object_set_new(call->answer, "drift", rows) < 0) {
		return vrms_error_set(call->error, -ESRCH, "the domain does not run");
	}
	if (vrms_field_has(request, "disk") &&
	    virDomainGetBlockJobInfo(call->domain, vrms_field_text(request, "disk"), &job, 0) ==
		1) {
		vrms_field_set_bool(call->answer, "block_job",
				    job.type != VIR_DOMAIN_BLOCK_JOB_TYPE_BACKUP);
	} else if (vrms_field_has(request, "disk") &&
		   vrms_block_jobs_query_disk(call->domain, vrms_field_text(request, "disk"),
					      &disk) == 0) {
		vrms_field_set_int(call->answer, "bytes", (json_int_t)disk.capacity);
	}
	return report_xml(call, "live", VIR_DOMAIN_XML_MIGRATABLE);
}

/* Answers with the statistics of an outgoing migration under libvirt's names (VIR_DOMAIN_JOB_*), if
 * there is one.  "kind" names the domain's job, even if that is not a migration. */
static int report_job(struct vrms_request_call *call)
{
	bool is_over = vrms_field_true(call->request, "completed");
	virTypedParameterPtr stats = NULL;
	int type, count = 0, operation = 0;

	if (virDomainGetJobStats(call->domain, &type, &stats, &count,
				 is_over ? VIR_DOMAIN_JOB_STATS_COMPLETED : 0) < 0) {
		return check_libvirt(call, false);
	}
	virTypedParamsGetInt(stats, count, VIR_DOMAIN_JOB_OPERATION, &operation);
	json_object_set_new(call->answer, "kind",
			    json_string(vrms_domain_stats_job_kind(operation)));
	for (int i = 0;
	     i < count && (is_over || operation == VIR_DOMAIN_JOB_OPERATION_MIGRATION_OUT); i++) {
		if (stats[i].type == VIR_TYPED_PARAM_ULLONG) {
			vrms_field_set_int(call->answer, stats[i].field,
					   (json_int_t)stats[i].value.ul);
		}
	}
	virTypedParamsFree(stats, count);
	return 0;
}

/* Grows the disk "path" to "bytes".  The size is checked first, because QEMU would also shrink the
 * disk.  libvirt refuses the call during a migration. */
static int grow_disk(struct vrms_request_call *call)
{
	const char *path = vrms_field_text(call->request, "path");
	json_int_t bytes = vrms_field_int(call->request, "bytes");
	virDomainBlockInfo now;

	if (vrms_block_jobs_query_disk(call->domain, path, &now) != 0) {
		return check_libvirt(call, false);
	}
	if (bytes < (json_int_t)now.capacity) {
		return vrms_error_set(call->error, -EINVAL, "%s is larger already", path);
	}
	return check_libvirt(call,
			     virDomainBlockResize(call->domain, path, (unsigned long long)bytes,
						  VIR_DOMAIN_BLOCK_RESIZE_BYTES) == 0);
}

/* Maps the domain's volumes before it starts.  A VM outside the cluster has no agent to do that. */
static int map_volumes(struct vrms_request_call *call)
{
	if (!vrms_vg_is_any()) {
		return 0;
	}
	char *xml VRMS_CLEANUP(vrms_freep) = virDomainGetXMLDesc(call->domain, 0);
	json_auto_t *request = json_pack("{ss ss*}", "verb", "domain", "xml", xml);
	json_auto_t *answer = NULL;

	return xml == NULL ? check_libvirt(call, false)
			   : vrms_peers_answer(request, &answer, call->error);
}

static int define(struct vrms_request_call *call)
{
	virDomainPtr domain =
	    virDomainDefineXML(call->connection, vrms_field_text(call->request, "xml"));

	return check_libvirt(call, domain != NULL && virDomainFree(domain) == 0);
}

/* Answers with the end of QEMU's log.  libvirt keeps one file for each domain, also after the
 * domain has ended (libvirt's knowledge base, "Debug Logs"). */
static int report_log(struct vrms_request_call *call)
{
	const char *name = vrms_field_text(call->request, "name");
	char path[PATH_MAX], text[LOG_BYTES + 1] = "";

	if (strchr(name, '/') != NULL) {
		return vrms_error_set(call->error, -EINVAL, "'%s' is no domain's name", name);
	}
	snprintf(path, sizeof(path), "/var/log/libvirt/qemu/%s.log", name);
	int fd VRMS_CLEANUP(vrms_closep) = open(path, O_RDONLY | O_CLOEXEC);
	bool is_cut = fd >= 0 && lseek(fd, -LOG_BYTES, SEEK_END) > 0;

	if (fd < 0 || read(fd, text, LOG_BYTES) < 0) {
		return vrms_error_errno(call->error, -errno, "%s", path);
	}
	json_object_set_new(call->answer, "log",
			    vrms_json_message("%s", is_cut ? strchrnul(text, '\n') : text));
	return 0;
}

/* Answers with the last "count" lines of "vrms explain vm". */
static int report_events(struct vrms_request_call *call)
{
	struct vrms_child_result result VRMS_CLEANUP(vrms_child_result_done) = {0};
	const char *name = vrms_field_text(call->request, "name");
	long long most = vrms_field_int(call->request, "count") ?: EVENTS_MAX;
	json_t *events = vrms_field_need(call->answer, "events", json_array);
	int rc = VRMS_CHILD_RUN(EVENTS_MS, &result, call->error, "/proc/self/exe", "explain", "--",
				"vm", name);

	for (char *rest = rc == 0 && result.exit_code == 0 ? result.output : NULL, *line;
	     (line = strsep(&rest, "\n")) != NULL && rest != NULL;) {
		json_array_append_new(events, vrms_json_message("%s", line));
		if ((long long)json_array_size(events) > most) {
			json_array_remove(events, 0);
		}
	}
	return rc;
}

static int compare_file(struct vrms_request_call *call)
{
	const char *path = vrms_field_text(call->request, "path");
	char *text VRMS_CLEANUP(vrms_freep) = NULL;
	int rc = vrms_file_read(path, VRMS_DOMAIN_XML_BYTES_MAX, &text, NULL, call->error);

	if (rc < 0 || strcmp(text, vrms_field_text(call->request, "xml")) == 0) {
		return rc;
	}
	return vrms_error_set(call->error, -ESTALE, "%s is another file there", path);
}

/* Makes vrmsd look at the move of the "resource", if one is given, and answers with its progress.
 */
static int report_move(struct vrms_request_call *call)
{
	const char *id = vrms_field_text(call->request, "resource");

	vrms_field_set_bool(call->answer, "copies",
			    true); /* Release 0.4 knows only a block pull. */
	if (id[0] != '\0' && strchr(id, '/') == NULL) {
		vrms_move_record_announce(id);
		json_object_update_new(call->answer,
				       json_load_file(vrms_format(VRMS_MOVE_PROGRESS_PATH, id).text,
						      0, NULL));
	}
	return 0;
}

/* A host that knows this verb also reads the start order from the constraints. */
static int try_readiness(struct vrms_request_call *call)
{
	vrms_readiness_try(vrms_field_text(call->request, "test"),
			   vrms_field_true(call->request, "runs"), call->answer);
	return 0;
}

/* A guest that waits for other VMs is paused already.  It stays so once its mark says that it
 * boots, and that mark still keeps later VMs and monitor_scripts waiting for it. */
static int end_waiting(struct vrms_request_call *call)
{
	struct vrms_start_mark mark, booting = {.since_ms = vrms_wall_ms()};

	return check_libvirt(call, !vrms_start_mark_waits(call->domain, VIR_DOMAIN_PAUSED, &mark) ||
				       vrms_start_mark_write(call->domain, &booting) == 0);
}

/* With MAYBE_LIBVIRT the connection is NULL when libvirt does not answer. */
enum need { HOST, HOST_AND_LIBVIRT, MAYBE_LIBVIRT, LIBVIRT, ANY_DOMAIN, DOMAIN };

/* The answer to a request about a domain also has the domain's "state" after the request, and an
 * "illness" if the domain has failed or lacks space.  cluster/gather_vm.c lists the verbs that may
 * be repeated. */
static const struct handler {
	const char *name;
	enum need need;
	int (*run)(struct vrms_request_call *call);
	/* The call of libvirt, for a request that is named like a virsh command. */
	int (*act)(virDomainPtr domain);
} handlers[] = {
    {"log", HOST, report_log},
    {"events", HOST, report_events},
    {"setting-params", HOST}, /* A host that knows this verb has pacemaker/cib_vm_settings.h. */
    {"ready", HOST, try_readiness},
    {"compare", HOST, compare_file},
    {"move-disk", HOST, report_move},
    {"take", HOST, vrms_request_take},
    {"inventory", MAYBE_LIBVIRT, report_inventory},
    {"users", MAYBE_LIBVIRT, report_users},
    {"connect", LIBVIRT},
    {"domains", LIBVIRT, list_domains},
    {"fit", LIBVIRT, vrms_request_fit},
    {"model", LIBVIRT, vrms_request_model},
    {"choices", HOST_AND_LIBVIRT, vrms_request_choices},
    {"addresses", LIBVIRT, vrms_request_addresses},
    {"define", LIBVIRT, define},
    {"state", ANY_DOMAIN, report_uuid},
    {"look", DOMAIN, inspect},
    {"drift", DOMAIN, report_drift},
    {"job", DOMAIN, report_job},
    {"written", DOMAIN, report_written},
    {"blockresize", DOMAIN, grow_disk},
    {"attach-device", DOMAIN, vrms_request_plug},
    {"detach-device", DOMAIN, vrms_request_plug},
    {"update-device", DOMAIN, vrms_request_plug},
    {"setvcpus", DOMAIN, vrms_request_plug},
    {"start", DOMAIN, map_volumes, virDomainCreate},
    {"shutdown", DOMAIN, .act = virDomainShutdown},
    {"destroy", DOMAIN, .act = virDomainDestroy},
    {"suspend", DOMAIN, end_waiting, virDomainSuspend},
    {"resume", DOMAIN, .act = vrms_libvirt_resume},
    {"domjobabort", DOMAIN, .act = virDomainAbortJob},
    {"undefine", DOMAIN, .act = vrms_request_undefine},
};

static int open_libvirt(enum need need, struct vrms_request_call *call)
{
	if ((need == HOST || need == HOST_AND_LIBVIRT) && vrms_field_true(call->request, "afar")) {
		return vrms_error_set(call->error, -ENOTCONN, "no vrmsd answers for that host");
	}
	if (need == HOST) {
		return 0;
	}
	call->connection =
	    vrms_libvirt_connect_to(json_string_value(json_object_get(call->request, "uri")), 0);
	if (call->connection == NULL || need <= LIBVIRT) {
		return check_libvirt(call, call->connection != NULL || need == MAYBE_LIBVIRT);
	}
	call->domain =
	    virDomainLookupByName(call->connection, vrms_field_text(call->request, "name"));
	return check_libvirt(call,
			     call->domain != NULL || (need == ANY_DOMAIN &&
						      virGetLastErrorCode() == VIR_ERR_NO_DOMAIN));
}

static int handle(const struct handler *handler, struct vrms_request_call *call)
{
	int rc = open_libvirt(handler->need, call);

	if (rc < 0) {
		return rc;
	}
	rc = handler->run == NULL ? 0 : handler->run(call);
	if (rc < 0 || handler->need < ANY_DOMAIN) {
		return rc;
	}
	return check_libvirt(call, (handler->act == NULL || handler->act(call->domain) == 0) &&
				       report_state(call->domain, call->answer) == 0);
}

int vrms_requests_answer(const json_t *request, json_t **ret_answer, struct vrms_error *error)
{
	json_t *answer = json_object();
	struct vrms_request_call call = {.request = request, .answer = answer, .error = error};
	const struct handler *handler =
	    VRMS_VERB_FIND(handlers, vrms_field_text(request, "verb"), error);

	vrms_libvirt_silence();
	int rc = handler != NULL ? handle(handler, &call) : -ENOSYS;

	if (call.domain != NULL) {
		virDomainFree(call.domain);
	}
	if (call.connection != NULL) {
		virConnectClose(call.connection);
	}
	*ret_answer = answer;
	return rc;
}
