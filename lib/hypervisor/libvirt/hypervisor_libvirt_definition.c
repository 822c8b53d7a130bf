/* SPDX-License-Identifier: GPL-2.0-or-later */
#include <errno.h>
#include <libvirt/virterror.h>
#include <stdio.h>
#include <string.h>

#include "hypervisor/drift.h"
#include "hypervisor/libvirt/libvirt_call.h"

/* --- Definitions ---------------------------------------------------------------------------- */

/* A driver without TPM state, or an older libvirt, rejects VIR_DOMAIN_UNDEFINE_KEEP_TPM.  The call
 * is then repeated without that flag. */
static int on_undefine(struct vrms_libvirt_call *call, virDomainPtr domain)
{
	/* If the managed save stayed, libvirt's next start would resume old memory on disks that
	 * have changed since. */
	if (virDomainHasManagedSaveImage(domain, 0) == 1 &&
	    virDomainManagedSaveRemove(domain, 0) < 0) {
		(void)vrms_libvirt_take_error(&call->job.error);
		return vrms_error_wrap(&call->job.error, -ENOTEMPTY, "its saved memory");
	}
	(void)virDomainSetAutostart(domain, 0);
	int rc = virDomainUndefineFlags(domain, call->flags | VIR_DOMAIN_UNDEFINE_KEEP_NVRAM |
						    VIR_DOMAIN_UNDEFINE_KEEP_TPM);
	if (rc < 0 && virGetLastErrorCode() == VIR_ERR_INVALID_ARG) {
		rc = virDomainUndefineFlags(domain, call->flags | VIR_DOMAIN_UNDEFINE_KEEP_NVRAM);
	}
	if (rc < 0 && virGetLastErrorCode() == VIR_ERR_OPERATION_INVALID) {
		(void)vrms_libvirt_take_error(&call->job.error);
		return -EBUSY;
	}
	return rc < 0 ? -1 : 0;
}

int vrms_libvirt_undefine(struct vrms_hypervisor *hypervisor, const char *uuid,
			  bool drops_snapshots, struct vrms_error *error)
{
	struct vrms_libvirt_call call = {.on_domain = on_undefine,
					 .flags = drops_snapshots
						      ? VIR_DOMAIN_UNDEFINE_SNAPSHOTS_METADATA |
							    VIR_DOMAIN_UNDEFINE_CHECKPOINTS_METADATA
						      : 0};

	return vrms_libvirt_run(hypervisor, uuid, &call, error);
}

static int on_define(struct vrms_libvirt_call *call, virConnectPtr connection)
{
	virDomainPtr domain = virDomainDefineXML(connection, call->text);

	if (domain == NULL) {
		return -1;
	}
	(void)virDomainFree(domain);
	return 0;
}

static int define(struct vrms_hypervisor *hypervisor, const char *xml, struct vrms_error *error)
{
	struct vrms_libvirt_call call = {.on_connection = on_define, .text = xml};

	return vrms_libvirt_run(hypervisor, NULL, &call, error);
}

static int on_forbid_autostart(struct vrms_libvirt_call *call, virDomainPtr domain)
{
	int is_on = 0;

	if (virDomainGetAutostart(domain, &is_on) < 0) {
		return -1;
	}
	call->number = is_on;
	return is_on == 0 || virDomainSetAutostart(domain, 0) == 0 ? 0 : -1;
}

static int forbid_autostart(struct vrms_hypervisor *hypervisor, const char *uuid, bool *ret_was_on,
			    struct vrms_error *error)
{
	struct vrms_libvirt_call call = {.on_domain = on_forbid_autostart};
	int rc = vrms_libvirt_run(hypervisor, uuid, &call, error);

	if (rc == 0) {
		*ret_was_on = call.number != 0;
	}
	return rc;
}

/* --- Marks ---------------------------------------------------------------------------------- */

/* A mark names a domain's Pacemaker resource.  It is an element in the <metadata> of the live
 * definition.  Libvirt keeps one element for each namespace and migrates it with the domain.
 * Source: formatdomain, "General metadata". */
enum { MARK_BYTES = 512 };

/* Pacemaker's names hold nothing that XML would have to escape. */
static int print_mark(const char *resource, char text[MARK_BYTES], struct vrms_error *error)
{
	int size = snprintf(text, MARK_BYTES, "<resource>%s</resource>", resource);

	if (size < 0 || size >= MARK_BYTES) {
		return vrms_error_set(error, -ENAMETOOLONG, "resource \"%.64s...\"", resource);
	}
	return 0;
}

static int on_mark(struct vrms_libvirt_call *call, virDomainPtr domain)
{
	return virDomainSetMetadata(domain, VIR_DOMAIN_METADATA_ELEMENT, call->text, "vrms",
				    VRMS_DOMAIN_MARK_SPACE, VIR_DOMAIN_AFFECT_LIVE);
}

static int mark(struct vrms_hypervisor *hypervisor, const char *uuid, const char *resource,
		struct vrms_error *error)
{
	char text[MARK_BYTES];
	struct vrms_libvirt_call call = {.on_domain = on_mark,
					 .text = resource == NULL ? NULL : text};
	int rc = resource == NULL ? 0 : print_mark(resource, text, error);

	return rc < 0 ? rc : vrms_libvirt_run(hypervisor, uuid, &call, error);
}

static bool has_mark(virDomainPtr domain, const char *wanted)
{
	char *found VRMS_CLEANUP(vrms_freep) =
	    virDomainGetMetadata(domain, VIR_DOMAIN_METADATA_ELEMENT, VRMS_DOMAIN_MARK_SPACE,
				 VIR_DOMAIN_AFFECT_LIVE);

	/* Libvirt gives the element back without its name space. */
	return found != NULL && strcmp(found, wanted) == 0;
}

static int on_find_marked(struct vrms_libvirt_call *call, virConnectPtr connection)
{
	virDomainPtr *domains = NULL;
	int count = virConnectListAllDomains(connection, &domains, VIR_CONNECT_LIST_DOMAINS_ACTIVE);
	int rc = count < 0 ? -1 : 0;

	for (int i = 0; i < count; i++) {
		if (!call->view.present && rc == 0 && has_mark(domains[i], call->text)) {
			rc = vrms_libvirt_view(domains[i], &call->view);
			rc = rc < 0 ? vrms_libvirt_take_error(&call->job.error) : 0;
		}
		(void)virDomainFree(domains[i]);
	}
	free(domains);
	return rc;
}

static int find_marked(struct vrms_hypervisor *hypervisor, const char *resource,
		       struct vrms_domain_view *ret_view, struct vrms_error *error)
{
	char text[MARK_BYTES];
	struct vrms_libvirt_call call = {.on_connection = on_find_marked, .text = text};
	int rc = print_mark(resource, text, error);

	if (rc < 0) {
		return rc;
	}
	rc = vrms_libvirt_run(hypervisor, NULL, &call, error);
	if (rc == 0) {
		*ret_view = call.view;
	}
	return rc;
}

static int on_get_start_mark(struct vrms_libvirt_call *call, virDomainPtr domain)
{
	return vrms_start_mark_read(domain, &call->start_mark);
}

static int get_start_mark(struct vrms_hypervisor *hypervisor, const char *uuid,
			  struct vrms_start_mark *ret_mark, struct vrms_error *error)
{
	struct vrms_libvirt_call call = {.on_domain = on_get_start_mark};
	int rc = vrms_libvirt_run(hypervisor, uuid, &call, error);

	if (rc == 0) {
		*ret_mark = call.start_mark;
	}
	return rc;
}

static int on_set_start_mark(struct vrms_libvirt_call *call, virDomainPtr domain)
{
	return vrms_start_mark_write(domain, &call->start_mark);
}

static int set_start_mark(struct vrms_hypervisor *hypervisor, const char *uuid,
			  const struct vrms_start_mark *start_mark, struct vrms_error *error)
{
	struct vrms_libvirt_call call = {.on_domain = on_set_start_mark, .start_mark = *start_mark};

	return vrms_libvirt_run(hypervisor, uuid, &call, error);
}

static int on_set_drift_mark(struct vrms_libvirt_call *call, virDomainPtr domain)
{
	return virDomainSetMetadata(domain, VIR_DOMAIN_METADATA_ELEMENT, call->text,
				    VRMS_DRIFT_MARK_PREFIX, VRMS_DRIFT_MARK_SPACE,
				    VIR_DOMAIN_AFFECT_LIVE);
}

static int set_drift_mark(struct vrms_hypervisor *hypervisor, const char *uuid, const char *element,
			  struct vrms_error *error)
{
	struct vrms_libvirt_call call = {.on_domain = on_set_drift_mark, .text = element};

	return vrms_libvirt_run(hypervisor, uuid, &call, error);
}

const struct vrms_hypervisor_definition_ops vrms_libvirt_definition_ops = {
    .define = define,
    .forbid_autostart = forbid_autostart,
    .mark = mark,
    .find_marked = find_marked,
    .get_start_mark = get_start_mark,
    .set_start_mark = set_start_mark,
    .set_drift_mark = set_drift_mark,
};
