/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "backup/command/command_cluster.h"

#include "backup/vm/live_list.h"

#include <errno.h>

#include "backup/command/cli.h"
#include "cluster/vm_off.h"
#include "hypervisor/records/restore_record.h"

int vrms_cluster_save(const char *vm, char **ret_text, struct vrms_format *ret_record,
		      bool *ret_lacks_uuid, struct vrms_error *error)
{
	struct vrms_cluster *cluster VRMS_CLEANUP(vrms_cluster_closep) = NULL;
	struct vrms_error why = {0};
	int rc = vrms_cluster_open(&cluster, &why);

	*ret_text = NULL;
	if (rc == -ENOTCONN) {
		vrms_cluster_read_saved(&cluster);
	} else if (rc < 0) {
		return vrms_error_set(error, rc, "%s", why.text);
	}
	const char *resource = vrms_cluster_resource(cluster, vm);
	const struct vrms_cib *cib = vrms_cluster_cib(cluster);

	*ret_record = vrms_format("%s", vrms_cluster_param(cluster, vm, VRMS_RESTORE_PARAM) ?: "");
	*ret_lacks_uuid =
	    resource != NULL && vrms_stopped_lacks_uuid(cib, vrms_cib_find_resource(cib, resource));
	*ret_text = resource != NULL ? vrms_cluster_config(cluster, vm, resource) : NULL;
	return 0;
}

/* *ret_cluster stays NULL after an error, and if Pacemaker does not answer. */
static int check(struct vrms_cluster_guard guard, struct vrms_cluster **ret_cluster,
		 struct vrms_error *error)
{
	const struct vrms_off_guard off = {guard.vm, NULL, guard.needs_all_vms, guard.can_force,
					   guard.stop};
	struct vrms_cib *cib VRMS_CLEANUP(vrms_cib_freep) = NULL;
	char *text VRMS_CLEANUP(vrms_freep) = NULL;
	int rc = vrms_off_check_cib(off, &text, &cib, error);

	if (rc == 0) {
		*ret_cluster = vrms_cluster_new(VRMS_TAKE(cib), "");
	}
	return rc;
}

int vrms_cluster_refuse_active(struct vrms_cluster_guard guard, struct vrms_cluster **ret_cluster,
			       struct vrms_error *error)
{
	struct vrms_cluster *cluster VRMS_CLEANUP(vrms_cluster_closep) = NULL;
	int rc = guard.vm != NULL || guard.needs_all_vms ? check(guard, &cluster, error) : 0;

	if (cluster == NULL) {
		return rc;
	}
	const struct vrms_cib *cib = vrms_cluster_cib(cluster);
	int resource = vrms_cib_find_resource(cib, vrms_cluster_resource(cluster, guard.vm));

	if (guard.needs_stopped_role && resource >= 0 && !vrms_cib_is_stopped(cib, resource)) {
		return vrms_error_set(
		    error, -EBUSY,
		    "Pacemaker is meant to run VM '%s', and could start a second copy: "
		    "use \"vrms vm stop\" first, or --name",
		    guard.vm);
	}
	if (guard.vm != NULL && (resource >= 0 || guard.needs_all_vms || guard.leads_to_start)) {
		rc =
		    vrms_cluster_refuse_domain(cluster, guard.vm, resource >= 0 ? NULL : guard.uuid,
					       vrms_cli_note, error);
	}
	if (rc == 0 && ret_cluster != NULL) {
		*ret_cluster = VRMS_TAKE(cluster);
	}
	return rc;
}
