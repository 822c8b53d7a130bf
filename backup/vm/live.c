/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "backup/vm/live.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include <jansson.h>

#include <libvirt/libvirt-qemu.h>
#include <libvirt/libvirt.h>
#include <libvirt/virterror.h>

#include "backup/vm/job_xml.h"
#include "common/alloc.h"
#include "common/field.h"
#include "common/word_list.h"
#include "hypervisor/libvirt/libvirt_connect.h"
#include "hypervisor/libvirt_versions.h"

enum { ANSWER_S = 3 }; /* of a guest's agent that is there */

struct vrms_live {
	virConnectPtr connection;
	virDomainPtr domain;
};

static const struct {
	int code;
	int rc;
} meanings[] = {
    {VIR_ERR_NO_DOMAIN, -ENOENT},
    {VIR_ERR_NO_DOMAIN_CHECKPOINT, -ENOENT},
    {VIR_ERR_NO_DOMAIN_BACKUP, -ENOENT},
    {VIR_ERR_CHECKPOINT_INCONSISTENT, -ESTALE},
    {VIR_ERR_OPERATION_TIMEOUT, -EBUSY},
    {VIR_ERR_OPERATION_INVALID, -EINVAL},
    {VIR_ERR_AGENT_UNRESPONSIVE, -ETIMEDOUT},
    {VIR_ERR_AGENT_UNSYNCED, -ETIMEDOUT},
    {VRMS_LIBVIRT_AGENT_TIMEOUT, -ETIMEDOUT},
    {VIR_ERR_ARGUMENT_UNSUPPORTED, -EOPNOTSUPP},
};

int vrms_live_error(int rc, struct vrms_error *error)
{
	virErrorPtr failure = virGetLastError();

	return vrms_error_set(error, rc, "libvirt: %s",
			      failure != NULL && failure->message != NULL ? failure->message
									  : "no reason given");
}

static int fail(struct vrms_error *error)
{
	virErrorPtr failure = virGetLastError();
	int rc = -EIO;

	for (size_t i = 0; i < VRMS_COUNT_OF(meanings) && failure != NULL; i++) {
		rc = meanings[i].code == failure->code ? meanings[i].rc : rc;
	}
	return vrms_live_error(rc, error);
}

/* Returns a connection that has no domain yet, or NULL with libvirt's error set. */
static struct vrms_live *connect_live(const char *uri)
{
	struct vrms_live *live VRMS_CLEANUP(vrms_live_closep) = vrms_xcalloc(1, sizeof(*live));

	vrms_libvirt_silence();
	live->connection = virConnectOpen(uri);
	return live->connection != NULL ? VRMS_TAKE(live) : NULL;
}

/* -ENOENT is only what libvirt says to be no domain.  A lookup that failed for another reason,
 * since libvirtd ended just now for one, is no answer: the VM may run. */
static int find_domain(struct vrms_live *live, const char *vm, struct vrms_error *error)
{
	int by_name, by_uuid;

	live->domain = virDomainLookupByName(live->connection, vm);
	by_name = live->domain == NULL ? virGetLastErrorCode() : VIR_ERR_OK;
	if (by_name == VIR_ERR_NO_DOMAIN) {
		live->domain = virDomainLookupByUUIDString(live->connection, vm);
	}
	if (live->domain != NULL) {
		return 0;
	}
	by_uuid = virGetLastErrorCode(); /* INVALID_ARG: it is a name */
	return by_name == VIR_ERR_NO_DOMAIN &&
		       (by_uuid == VIR_ERR_NO_DOMAIN || by_uuid == VIR_ERR_INVALID_ARG)
		   ? vrms_error_set(error, -ENOENT, "libvirt of this host knows no VM '%s'", vm)
		   : vrms_live_error(-ENOTCONN, error);
}

int vrms_live_open(const char *uri, const char *vm, struct vrms_live **ret_live,
		   struct vrms_error *error)
{
	struct vrms_live *live VRMS_CLEANUP(vrms_live_closep) = connect_live(uri);

	if (live == NULL) {
		return vrms_live_error(-ENOTCONN, error);
	}
	int rc = find_domain(live, vm, error);

	if (rc < 0) {
		return rc;
	}
	*ret_live = VRMS_TAKE(live);
	return 0;
}

void vrms_live_close(struct vrms_live *live)
{
	if (live == NULL) {
		return;
	}
	if (live->domain != NULL) {
		virDomainFree(live->domain);
	}
	if (live->connection != NULL) {
		virConnectClose(live->connection);
	}
	free(live);
}

virDomainPtr vrms_live_domain(struct vrms_live *live)
{
	return live->domain;
}

int vrms_live_is_active(struct vrms_live *live, bool *ret_is_active, struct vrms_error *error)
{
	int active = virDomainIsActive(live->domain);

	*ret_is_active = active == 1;
	return active < 0 ? fail(error) : 0;
}

int vrms_live_xml(struct vrms_live *live, bool is_next_start, char **ret_xml,
		  struct vrms_error *error)
{
	unsigned int flags = VIR_DOMAIN_XML_SECURE;

	if (is_next_start) {
		flags |= VIR_DOMAIN_XML_INACTIVE;
	}
	*ret_xml = virDomainGetXMLDesc(live->domain, flags);
	return *ret_xml == NULL ? fail(error) : 0;
}

int vrms_live_disk_bytes(struct vrms_live *live, const char *disk, uint64_t *ret_bytes,
			 struct vrms_error *error)
{
	virDomainBlockInfo info;

	if (virDomainGetBlockInfo(live->domain, disk, &info, 0) < 0) {
		return fail(error);
	}
	*ret_bytes = info.capacity;
	return 0;
}

int vrms_live_create_checkpoint(struct vrms_live *live, const char *xml, unsigned int flags,
				struct vrms_error *error)
{
	virDomainCheckpointPtr checkpoint = virDomainCheckpointCreateXML(live->domain, xml, flags);

	if (checkpoint == NULL) {
		return fail(error);
	}
	virDomainCheckpointFree(checkpoint);
	return 0;
}

int vrms_live_remove(struct vrms_live *live, const char *name, bool with_bitmaps,
		     struct vrms_error *error)
{
	virDomainCheckpointPtr checkpoint = virDomainCheckpointLookupByName(live->domain, name, 0);
	unsigned int flags = with_bitmaps ? 0 : VIR_DOMAIN_CHECKPOINT_DELETE_METADATA_ONLY;
	int rc = 0;

	if (checkpoint == NULL) {
		rc = fail(error);
		return rc == -ENOENT ? 0 : rc;
	}
	if (virDomainCheckpointDelete(checkpoint, flags) < 0) {
		rc = fail(error);
		/* A bitmap that was never saved is not there to be removed. */
		if (with_bitmaps &&
		    virDomainCheckpointDelete(checkpoint,
					      VIR_DOMAIN_CHECKPOINT_DELETE_METADATA_ONLY) == 0) {
			rc = 0;
		}
	}
	virDomainCheckpointFree(checkpoint);
	return rc;
}

int vrms_live_each(struct vrms_live *live, const char *prefix,
		   int (*seen)(void *context, const char *name, struct vrms_error *error),
		   void *context, struct vrms_error *error)
{
	virDomainCheckpointPtr *list = NULL;
	int count = virDomainListAllCheckpoints(live->domain, &list, 0);
	int rc = count < 0 ? fail(error) : 0;

	for (int i = 0; i < count; i++) {
		const char *name = virDomainCheckpointGetName(list[i]);

		if (rc == 0 && name != NULL && strncmp(name, prefix, strlen(prefix)) == 0) {
			rc = seen(context, name, error);
		}
		virDomainCheckpointFree(list[i]);
	}
	free(list);
	return rc;
}

/* With a time limit of its own: virDomainFSFreeze() has only that of the VM, which is not ours to
 * change. */
static int ask_agent(struct vrms_live *live, const char *command, int wait_s, json_t **ret_answer,
		     struct vrms_error *error)
{
	char *request VRMS_CLEANUP(vrms_freep) = vrms_xasprintf("{\"execute\":\"%s\"}", command);
	char *answer VRMS_CLEANUP(vrms_freep) =
	    virDomainQemuAgentCommand(live->domain, request, wait_s, 0);

	if (answer == NULL) {
		return fail(error);
	}
	json_auto_t *value = json_loads(answer, 0, NULL);

	*ret_answer = json_incref(json_object_get(value, "return"));
	return *ret_answer != NULL
		   ? 0
		   : vrms_error_set(error, -EPROTO, "the guest's agent: %s", answer);
}

static int ask_count(struct vrms_live *live, const char *command, int wait_s,
		     struct vrms_error *error)
{
	json_t *answer VRMS_CLEANUP(json_decrefp) = NULL;
	int rc = ask_agent(live, command, wait_s, &answer, error);

	return rc < 0 ? rc : (int)json_integer_value(answer);
}

int vrms_live_freeze(struct vrms_live *live, int wait_s, struct vrms_error *error)
{
	return ask_count(live, "guest-fsfreeze-freeze", wait_s, error);
}

int vrms_live_is_frozen(struct vrms_live *live, int wait_s, struct vrms_error *error)
{
	json_t *answer VRMS_CLEANUP(json_decrefp) = NULL;
	int rc = ask_agent(live, "guest-fsfreeze-status", wait_s, &answer, error);

	return rc < 0 ? rc : vrms_text_is(json_string_value(answer), "frozen");
}

const char *vrms_live_freeze_kind(struct vrms_live *live)
{
	json_t *answer VRMS_CLEANUP(json_decrefp) = NULL;
	int rc = ask_agent(live, "guest-get-osinfo", ANSWER_S, &answer, NULL);

	return rc == 0 && vrms_field_is(answer, "id", "mswindows") ? "application" : "filesystem";
}

int vrms_live_thaw(struct vrms_live *live, struct vrms_error *error)
{
	return ask_count(live, "guest-fsfreeze-thaw", ANSWER_S, error);
}

int vrms_live_begin(struct vrms_live *live, const char *backup_xml, const char *checkpoint_xml,
		    struct vrms_error *error)
{
	return virDomainBackupBegin(live->domain, backup_xml, checkpoint_xml, 0) < 0 ? fail(error)
										     : 0;
}

bool vrms_live_has_job(struct vrms_live *live)
{
	virDomainJobInfo info;

	return virDomainGetJobInfo(live->domain, &info) == 0 && info.type != VIR_DOMAIN_JOB_NONE;
}

bool vrms_live_is_own_job(struct vrms_live *live, const char *socket)
{
	char *xml VRMS_CLEANUP(vrms_freep) = virDomainBackupGetXMLDesc(live->domain, 0);

	return xml != NULL && vrms_job_xml_has_socket(xml, socket);
}

int vrms_live_end(struct vrms_live *live, const char *socket, struct vrms_error *error)
{
	char *xml VRMS_CLEANUP(vrms_freep) = virDomainBackupGetXMLDesc(live->domain, 0);
	int rc;

	if (xml == NULL) { /* no VM any more: its job ended with it */
		rc = fail(error);
		return rc == -ENOENT || rc == -EINVAL ? 0 : rc;
	}
	if (!vrms_job_xml_has_socket(xml, socket)) {
		return 0;
	}
	return virDomainAbortJob(live->domain) < 0 ? fail(error) : 0;
}

bool vrms_live_is_paused(virDomainPtr domain, int wanted_reason)
{
	int state, reason;

	return virDomainGetState(domain, &state, &reason, 0) == 0 && state == VIR_DOMAIN_PAUSED &&
	       reason == wanted_reason;
}

void vrms_live_resume(struct vrms_live *live)
{
	if (vrms_live_is_paused(live->domain, VIR_DOMAIN_PAUSED_IOERROR)) {
		/* This fails if the VM has ended, or if somebody else was faster. */
		(void)!virDomainResume(live->domain);
	}
}

int vrms_live_reconnect(struct vrms_live *live, const char *uri, const char *vm,
			struct vrms_error *error)
{
	struct vrms_live *fresh VRMS_CLEANUP(vrms_live_closep) = NULL;
	struct vrms_live old = *live;
	int rc;

	if (virConnectIsAlive(live->connection) == 1) {
		return 0;
	}
	rc = vrms_live_open(uri, vm, &fresh, error);
	if (rc == 0) {
		*live = *fresh;
		*fresh = old;
	}
	return rc;
}

void vrms_live_folder(struct vrms_live *live, char *ret_path, size_t size)
{
	/* The folder has the domain's ID and the beginning of its name, whose length depends on
	 * libvirtd's locale (virDomainDefGetShortName()).  The ID alone is not enough, because a
	 * power cut leaves the folders behind, and libvirt then counts from 1 again. */
	const char *name = vrms_live_name(live);

	for (int bytes = (int)strlen(name); bytes > 0; bytes--) {
		if (snprintf(ret_path, size, "/var/lib/libvirt/qemu/domain-%u-%.*s",
			     virDomainGetID(live->domain), bytes, name) < (int)size &&
		    access(ret_path, F_OK) == 0) {
			return;
		}
	}
	ret_path[0] = '\0';
}

int vrms_live_redefine(struct vrms_live *live, const char *xml, struct vrms_error *error)
{
	virDomainPtr domain = virDomainDefineXML(live->connection, xml);

	return domain == NULL ? fail(error) : virDomainFree(domain);
}

int vrms_live_define(const char *uri, const char *xml, struct vrms_error *error)
{
	struct vrms_live *live VRMS_CLEANUP(vrms_live_closep) = connect_live(uri);

	if (live == NULL) {
		return vrms_live_error(-ENOTCONN, error);
	}
	return vrms_live_redefine(live, xml, error);
}

bool vrms_live_has_memory(struct vrms_live *live)
{
	return virDomainHasManagedSaveImage(live->domain, 0) == 1;
}

int vrms_live_forget_memory(struct vrms_live *live, struct vrms_error *error)
{
	return virDomainManagedSaveRemove(live->domain, 0) < 0 ? fail(error) : 0;
}

const char *vrms_live_name(struct vrms_live *live)
{
	return virDomainGetName(live->domain);
}

int vrms_live_start(struct vrms_live *live, struct vrms_error *error)
{
	return virDomainCreate(live->domain) < 0 ? fail(error) : 0;
}

int vrms_live_undefine(struct vrms_live *live, struct vrms_error *error)
{
	unsigned int flags = VIR_DOMAIN_UNDEFINE_KEEP_NVRAM | VIR_DOMAIN_UNDEFINE_KEEP_TPM;

	return virDomainUndefineFlags(live->domain, flags) < 0 ? fail(error) : 0;
}

int vrms_live_try(const char *uri, const char *xml, struct vrms_live **ret_live,
		  struct vrms_error *error)
{
	struct vrms_live *live VRMS_CLEANUP(vrms_live_closep) = connect_live(uri);

	if (live == NULL) {
		return vrms_live_error(-ENOTCONN, error);
	}
	live->domain = virDomainCreateXML(live->connection, xml, VIR_DOMAIN_START_AUTODESTROY);
	if (live->domain == NULL) {
		return fail(error);
	}
	*ret_live = VRMS_TAKE(live);
	return 0;
}

int vrms_live_destroy(struct vrms_live *live, struct vrms_error *error)
{
	int rc = virDomainDestroy(live->domain) < 0 ? fail(error) : 0;

	return rc == -ENOENT || rc == -EINVAL ? 0 : rc;
}

int vrms_live_ping(struct vrms_live *live, int wait_s, struct vrms_error *error)
{
	char *answer VRMS_CLEANUP(vrms_freep) =
	    virDomainQemuAgentCommand(live->domain, "{\"execute\":\"guest-ping\"}", wait_s, 0);

	return answer == NULL ? fail(error) : 0;
}
