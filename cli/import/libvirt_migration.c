/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cli/import/libvirt_migration.h"

#include <dlfcn.h>
#include <libvirt/virterror.h>
#include <libxml/uri.h>
#include <stdatomic.h>

#include "common/alloc.h"
#include "common/clock.h"
#include "common/progress.h"
#include "common/thread.h"
#include "common/word_list.h"
#include "common/xml.h"
#include "common/xml_read.h"
#include "common/port.h"
#include "hypervisor/libvirt/libvirt_connect.h"

enum {
	STACK_BYTES = 1 << 20,
	POLL_MS = 200,
	KEEPALIVE_S = 5,
	KEEPALIVE_COUNT = 12,
	DESTINATION_FLAGS = VIR_MIGRATE_LIVE | VIR_MIGRATE_NON_SHARED_DISK | VIR_MIGRATE_PAUSED,
	SOURCE_FLAGS = DESTINATION_FLAGS | VIR_MIGRATE_AUTO_CONVERGE | VIR_MIGRATE_ABORT_ON_ERROR |
		       VIR_MIGRATE_CHANGE_PROTECTION,
};

VRMS_DEFINE_CLEANUP(xmlURI *, xmlFreeURI);

/* libvirt exports these calls for libvirtd and declares them in libvirt_internal.h.  They mirror
 * its remote protocol, which never changes, but their symbols carry the number of the release.  So
 * they are looked up at run time, and an upgrade of libvirt does not keep vrms from starting. */
static struct {
	char *(*begin)(virDomainPtr, virTypedParameterPtr, int, char **, int *, unsigned int);
	int (*prepare)(virConnectPtr, virTypedParameterPtr, int, const char *, int, char **, int *,
		       char **, unsigned int);
	int (*perform)(virDomainPtr, const char *, virTypedParameterPtr, int, const char *, int,
		       char **, int *, unsigned int);
	virDomainPtr (*finish)(virConnectPtr, virTypedParameterPtr, int, const char *, int, char **,
			       int *, unsigned int, int);
	int (*confirm)(virDomainPtr, virTypedParameterPtr, int, const char *, int, unsigned int,
		       int);
} calls;

static bool find_calls(void)
{
	*(void **)&calls.begin = dlsym(RTLD_DEFAULT, "virDomainMigrateBegin3Params");
	*(void **)&calls.prepare = dlsym(RTLD_DEFAULT, "virDomainMigratePrepare3Params");
	*(void **)&calls.perform = dlsym(RTLD_DEFAULT, "virDomainMigratePerform3Params");
	*(void **)&calls.finish = dlsym(RTLD_DEFAULT, "virDomainMigrateFinish3Params");
	*(void **)&calls.confirm = dlsym(RTLD_DEFAULT, "virDomainMigrateConfirm3Params");
	return calls.begin != NULL && calls.prepare != NULL && calls.perform != NULL &&
	       calls.finish != NULL && calls.confirm != NULL;
}

/* ---- connections */

int vrms_import_libvirt_error(struct vrms_task *task, const char *what)
{
	return vrms_error_set(task->error, -EIO, "%s: %s", what, virGetLastErrorMessage());
}

static void *run_events(void *unused)
{
	while (virEventRunDefaultImpl() == 0) {
	}
	return unused;
}

/* libvirt sends its keepalive messages only from an event loop. */
static int start_events(struct vrms_task *task)
{
	static bool is_started;

	if (is_started) {
		return 0;
	}
	vrms_libvirt_silence();
	if (virEventRegisterDefaultImpl() < 0) {
		return vrms_import_libvirt_error(task, "libvirt's event loop");
	}
	int rc = vrms_thread_start(&(struct vrms_thread_job){run_events, NULL, STACK_BYTES}, NULL,
				   NULL, task->error);

	is_started = rc == 0;
	return rc;
}

int vrms_import_connect(struct vrms_task *task, const char *uri, virConnectPtr *ret_connection)
{
	int rc = start_events(task);

	if (rc < 0) {
		return rc;
	}
	virConnectPtr connection = vrms_libvirt_connect_to(uri, 0);

	if (connection == NULL) {
		return vrms_import_libvirt_error(task, uri ?: "this host's libvirt");
	}
	(void)virConnectSetKeepAlive(connection, KEEPALIVE_S, KEEPALIVE_COUNT);
	*ret_connection = connection;
	return 0;
}

/* By default libvirt tells the source this host's name, which a host outside the cluster may not
 * resolve.  Returns the address from which this host reaches the source, or NULL. */
static const char *find_own_address(struct vrms_task *task, const char *source_uri)
{
	xmlURI *uri VRMS_CLEANUP(xmlFreeURIp) = xmlParseURI(source_uri);
	struct vrms_route route;

	if (uri == NULL || !vrms_route_find(uri->server, AF_INET, 0, &route)) {
		return NULL;
	}
	/* A source on the loopback interface is the end of a tunnel. */
	return vrms_starts_with(route.from, "127.") ? NULL : vrms_task_text(task, "%s", route.from);
}

static const xmlNode *find_x86(const xmlDoc *capabilities)
{
	VRMS_XML_FOR_EACH (guest, xmlDocGetRootElement(capabilities), "guest") {
		if (vrms_xml_find(guest, "arch", "name", "x86_64") != NULL) {
			return vrms_xml_child(guest, "arch");
		}
	}
	return NULL;
}

const char *vrms_import_common_machine(struct vrms_task *task, virConnectPtr here,
				       virConnectPtr old)
{
	xmlDoc *ours VRMS_CLEANUP(xmlFreeDocp) =
	    vrms_xml_parse(vrms_task_adopt(task, virConnectGetCapabilities(here)));
	xmlDoc *theirs VRMS_CLEANUP(xmlFreeDocp) =
	    vrms_xml_parse(vrms_task_adopt(task, virConnectGetCapabilities(old)));
	const char *best = NULL;

	VRMS_XML_FOR_EACH (our, find_x86(ours), "machine") {
		const char *name = vrms_xml_text(our) ?: "";

		VRMS_XML_FOR_EACH (their, find_x86(theirs), "machine") {
			if (vrms_starts_with(name, "pc-i440fx-") &&
			    strcmp(name, vrms_xml_text(their) ?: "") == 0 &&
			    strverscmp(name, best ?: "") > 0) {
				best = vrms_task_text(task, "%s", name);
			}
		}
	}
	return best;
}

/* ---- the five calls.  Each passes a cookie on to the next one. */

#define PARAMS(migration) (migration)->params, (migration)->param_count

static void add_param(struct vrms_import_migration *migration, const char *name, const char *value)
{
	if (value != NULL && virTypedParamsAddString(&migration->params, &migration->param_count,
						     &migration->param_max, name, value) < 0) {
		vrms_out_of_memory();
	}
}

static void set_params(struct vrms_import_migration *migration, const char *name, const char *xml,
		       const char *uri)
{
	virTypedParamsFree(VRMS_TAKE(migration->params), migration->param_count);
	migration->param_count = migration->param_max = 0;
	add_param(migration, VIR_MIGRATE_PARAM_DEST_NAME, name);
	add_param(migration, VIR_MIGRATE_PARAM_DEST_XML, xml);
	add_param(migration, VIR_MIGRATE_PARAM_URI, uri);
}

struct cookie {
	char *text;
	int bytes;
};

static struct cookie take_cookie(struct vrms_task *task, struct vrms_import_migration *migration)
{
	struct cookie cookie = {vrms_task_adopt(task, VRMS_TAKE(migration->cookie)),
				migration->cookie_bytes};

	migration->cookie_bytes = 0;
	return cookie;
}

static int prepare(struct vrms_task *task, struct vrms_import_migration *migration)
{
	const char *address = find_own_address(task, migration->source_uri);
	const char *wanted = address == NULL ? NULL : vrms_task_text(task, "tcp://%s", address);
	struct cookie cookie = take_cookie(task, migration);
	char *uri VRMS_CLEANUP(vrms_freep) = NULL;

	set_params(migration, migration->name, migration->xml, wanted);
	add_param(migration, VIR_MIGRATE_PARAM_LISTEN_ADDRESS, address);
	if (calls.prepare(migration->destination, PARAMS(migration), cookie.text, cookie.bytes,
			  &migration->cookie, &migration->cookie_bytes, &uri,
			  DESTINATION_FLAGS) < 0) {
		return vrms_import_libvirt_error(task, "this host cannot take the VM");
	}
	set_params(migration, migration->name, NULL, uri ?: wanted);
	return 0;
}

struct performance {
	struct vrms_import_migration *migration;
	struct cookie cookie;
	struct vrms_error error;
	int rc;
	atomic_bool is_over;
};

static void *run_perform(void *context)
{
	struct performance *job = context;
	struct vrms_import_migration *migration = job->migration;

	if (calls.perform(migration->source, NULL, PARAMS(migration), job->cookie.text,
			  job->cookie.bytes, &migration->cookie, &migration->cookie_bytes,
			  SOURCE_FLAGS) < 0) {
		job->rc = vrms_error_set(&job->error, -EIO, "the migration has failed: %s",
					 virGetLastErrorMessage());
	}
	job->is_over = true;
	return NULL;
}

/* The guest is paused from the end of this call on, so the wait ends with the thread and not with
 * the next report of progress. */
static int perform(struct vrms_task *task, struct vrms_import_migration *migration)
{
	struct performance job = {migration, take_cookie(task, migration)};
	int64_t began_ms = vrms_now_ms();
	pthread_t thread;
	int rc = vrms_thread_start(&(struct vrms_thread_job){run_perform, &job, STACK_BYTES}, NULL,
				   &thread, task->error);

	if (rc < 0) {
		return rc;
	}
	for (int round = 0; !job.is_over; round++) {
		virDomainJobInfo info;
		char text[80];

		if (rc == 0) {
			rc = vrms_task_sleep(task, POLL_MS / 20);
		}
		if (rc < 0) {
			(void)virDomainAbortJob(migration->source);
			vrms_sleep_ms(POLL_MS);
		} else if (round % 20 == 19 && virDomainGetJobInfo(migration->source, &info) == 0) {
			vrms_progress_print(info.dataProcessed, info.dataTotal,
					    vrms_now_ms() - began_ms, text);
			vrms_task_progress(task, "copying %s: %s", migration->name, text);
		}
	}
	pthread_join(thread, NULL);
	/* A migration that has completed in spite of the abort is kept. */
	if (rc == 0 && job.rc < 0) {
		*task->error = job.error;
	}
	if (rc < 0 && job.rc < 0) {
		return -EINTR;
	}
	return job.rc;
}

static int finish(struct vrms_task *task, struct vrms_import_migration *migration, int performed)
{
	struct cookie cookie = take_cookie(task, migration);
	virDomainPtr arrived =
	    calls.finish(migration->destination, PARAMS(migration), cookie.text, cookie.bytes,
			 &migration->cookie, &migration->cookie_bytes, DESTINATION_FLAGS,
			 performed < 0);

	if (arrived != NULL) {
		virDomainFree(arrived);
		return performed;
	}
	/* If QEMU has died here, the source only knows that its connection broke. */
	if (performed == -EINTR ||
	    (performed < 0 && virGetLastErrorCode() == VIR_ERR_MIGRATE_FINISH_OK)) {
		return performed;
	}
	const char *before = performed < 0 ? vrms_task_text(task, "%s; ", task->error->text) : "";

	return vrms_import_libvirt_error(task, vrms_task_text(task, "%son this host", before));
}

int vrms_import_migrate(struct vrms_task *task, struct vrms_import_migration *migration,
			bool *has_begun)
{
	if (!find_calls()) {
		return vrms_error_set(task->error, -ENOSYS,
				      "this release of libvirt does not export the steps of a "
				      "migration: copy the VM's XML and disks, and import the XML");
	}
	set_params(migration, migration->name, migration->xml, NULL);
	char *ignored VRMS_CLEANUP(vrms_freep) =
	    calls.begin(migration->source, PARAMS(migration), &migration->cookie,
			&migration->cookie_bytes, SOURCE_FLAGS);

	if (ignored == NULL) {
		return vrms_import_libvirt_error(task, "the old host cannot migrate the VM");
	}
	*has_begun = true;
	int rc = prepare(task, migration);

	if (rc < 0) {
		vrms_import_migration_confirm(migration, true);
		return rc;
	}
	int performed = perform(task, migration);

	rc = finish(task, migration, performed);
	if (rc < 0 && performed == 0) {
		vrms_import_migration_confirm(migration, true);
	}
	return rc;
}

void vrms_import_migration_confirm(struct vrms_import_migration *migration, bool is_cancelled)
{
	(void)calls.confirm(migration->source, PARAMS(migration), migration->cookie,
			    migration->cookie_bytes, SOURCE_FLAGS, is_cancelled);
}

void vrms_import_migration_done(struct vrms_import_migration *migration)
{
	virTypedParamsFree(migration->params, migration->param_count);
	free(migration->cookie);
}
