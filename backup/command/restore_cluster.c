/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "backup/command/restore_cluster.h"

#include <errno.h>
#include <libgen.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "backup/command/command_cluster.h"
#include "backup/vm/cluster_config.h"
#include "backup/vm/config_file.h"
#include "cluster/definitions.h"
#include "common/file.h"
#include "common/format.h"
#include "common/word_list.h"
#include "pacemaker/cib_change.h"

enum { SYNC_MS = 120000 };

static int read_saved(struct vrms_repository *repository, const struct vrms_point *point,
		      char **ret_text, struct vrms_error *error)
{
	const struct vrms_point_part *part = vrms_point_find_file(point, VRMS_CLUSTER_FILE);
	uint8_t *data = NULL;

	if (part == NULL) {
		return vrms_error_set(
		    error, -ENOENT,
		    "the point has no cluster configuration, because the VM was in no cluster");
	}
	int rc = vrms_restore_read(repository, part, &data, error);

	*ret_text = (char *)data;
	return rc;
}

/* Adds the constraints about this VM that the newest points of other VMs hold.  A constraint that
 * was created after this point exists only in the later points of the other VM, and the restore of
 * that VM had to leave it out while this one was missing. */
static int adopt_constraints(struct vrms_repository *repository, const struct vrms_point *point,
			     char **config, struct vrms_error *error)
{
	struct vrms_point_list list VRMS_CLEANUP(vrms_point_list_done) = {0};
	int rc = vrms_points_read(repository, NULL, &list, error);

	for (size_t i = 0; i < list.count; i++) {
		const struct vrms_point *other = &list.points[i];
		bool is_newest = i + 1 == list.count || strcmp(other->vm, other[1].vm) != 0;
		char *text VRMS_CLEANUP(vrms_freep) = NULL;

		/* A damaged point of another VM must not prevent this restore, so it is skipped. */
		if (is_newest && other->time_s >= point->time_s &&
		    strcmp(other->vm, point->vm) != 0 &&
		    read_saved(repository, other, &text, NULL) == 0) {
			vrms_cluster_config_adopt(config, text);
		}
	}
	return rc;
}

static bool is_of_another(const char *path, const char *vm)
{
	struct vrms_domain_xml *xml VRMS_CLEANUP(vrms_domain_xml_freep) =
	    vrms_domain_xml_load(path, NULL);

	return xml != NULL && strcmp(xml->name, vm) != 0;
}

/* Checks the id of the saved resource against the cluster.  A second resource for the VM would run
 * it twice, and a point must not change the resource of another VM. */
static int check_resource(const struct vrms_cluster *cluster, const char *vm, const char *saved,
			  struct vrms_error *error)
{
	const char *own = vrms_cluster_resource(cluster, vm);
	bool is_taken = vrms_cib_find_resource(vrms_cluster_cib(cluster), saved) >= 0;

	if (own != NULL && strcmp(own, saved) != 0) {
		return vrms_error_set(error, -EPERM,
				      "the VM's resource is '%s' now, the point has '%s'", own,
				      saved);
	}
	if ((own == NULL && is_taken) ||
	    is_of_another(vrms_cluster_param(cluster, vm, "config"), vm)) {
		return vrms_error_set(error, -EPERM,
				      "resource '%s' of this cluster does not run VM '%s'", saved,
				      vm);
	}
	return 0;
}

/* Checks the definition file that only the point names.  Without --define the restore writes no
 * such file, so Pacemaker would start whatever that path holds. */
static int check_file(const struct vrms_restore_request *request, const char *path,
		      struct vrms_error *error)
{
	char real[PATH_MAX], repository[PATH_MAX];
	struct stat status;

	if (realpath(path, real) == NULL || stat(real, &status) < 0) {
		vrms_sanitize_note(
		    &request->restored_vm->sanitizer,
		    "the resource starts from '%s', which is not there (--define writes "
		    "such a file)",
		    path);
		return 0;
	}
	if (!S_ISREG(status.st_mode) || status.st_uid != geteuid() ||
	    (status.st_mode & S_IWOTH) != 0 ||
	    (vrms_cli_refuse_remote(request->cli, NULL) == 0 &&
	     (realpath(request->cli->repository, repository) == NULL ||
	      (vrms_starts_with(real, repository) && real[strlen(repository)] == '/'))) ||
	    is_of_another(real, request->point->vm)) {
		return vrms_error_set(
		    error, -EPERM,
		    "'%s' is not this host's own definition of the VM (--define, or --trust)",
		    real);
	}
	return 0;
}

/* Merges the configuration into a copy of the CIB, to find errors before anything is changed. */
static int try_merge(const char *config, struct vrms_error *error)
{
	char *before VRMS_CLEANUP(vrms_freep) = NULL;
	char *after VRMS_CLEANUP(vrms_freep) = NULL;
	bool sets_managed;
	int rc = vrms_cib_fetch(&before, error);

	if (rc < 0) {
		return rc;
	}
	return vrms_cluster_config_merge(before, config, &after, &sets_managed, error);
}

/* Decides which definition file the resource will name.  The path that the cluster has now takes
 * precedence over the path in the point. */
static int choose_config_file(const struct vrms_restore_request *request, char **config,
			      struct vrms_error *error)
{
	const struct vrms_cluster *cluster = request->restored_vm->cluster;
	const char *own = vrms_cluster_param(cluster, request->point->vm, "config");
	char *resource VRMS_CLEANUP(vrms_freep) = NULL;
	char *path VRMS_CLEANUP(vrms_freep) = NULL;
	int rc = try_merge(*config, error);

	if (rc < 0) {
		return rc;
	}
	rc = vrms_config_file_find(*config, &resource, &path, error);
	if (rc < 0) {
		return rc;
	}
	rc = check_resource(cluster, request->point->vm, resource, error);
	if (rc < 0 || path == NULL) {
		return rc;
	}
	if (own == NULL && !request->cli->define && !request->cli->trust) {
		rc = check_file(request, path, error);
	}
	return rc < 0 ? rc : vrms_config_file_move(config, own != NULL ? own : path, error);
}

/* Turns the saved configuration, which it may extend, into the one that this cluster gets. */
static int adapt_config(const struct vrms_restore_request *request, char **saved, char **ret_config,
			struct vrms_error *error)
{
	const struct vrms_cluster *cluster = request->restored_vm->cluster;
	const struct vrms_point *point = request->point;
	const char *own = vrms_cluster_resource(cluster, point->vm);
	int rc = 0;

	if (point->taken_as != NULL) {
		vrms_cluster_config_follow_rename(saved, point->taken_as, point->vm, own);
	}
	if (own == NULL) {
		rc = adopt_constraints(request->repository, point, saved, error);
	}
	if (rc < 0) {
		return rc;
	}
	rc = vrms_sanitize_cluster_config(&request->restored_vm->sanitizer,
					  vrms_cluster_cib(cluster), *saved, ret_config, error);
	return rc < 0 ? rc : choose_config_file(request, ret_config, error);
}

int vrms_restore_cluster_read(const struct vrms_restore_request *request, char **ret_config,
			      struct vrms_error *error)
{
	char *saved VRMS_CLEANUP(vrms_freep) = NULL;
	char *config VRMS_CLEANUP(vrms_freep) = NULL;
	int rc = read_saved(request->repository, request->point, &saved, error);

	if (rc < 0) {
		return rc;
	}
	if (request->restored_vm->cluster == NULL) {
		return vrms_error_set(error, -ENOTCONN,
				      "--cluster-config: Pacemaker does not answer on this host");
	}
	rc = vrms_cib_confirm(error);
	if (rc < 0) {
		return rc;
	}
	rc = adapt_config(request, &saved, &config, error);
	if (rc < 0) {
		return vrms_error_wrap(error, rc, "cluster configuration");
	}
	*ret_config = VRMS_TAKE(config);
	return 0;
}

/* Whether the definition file names every restored disk with its present path and format. */
static bool is_current(const char *path, const struct vrms_definition *disks)
{
	struct vrms_domain_xml *xml VRMS_CLEANUP(vrms_domain_xml_freep) =
	    vrms_domain_xml_load(path, NULL);
	size_t found = 0;

	if (xml == NULL) {
		return false;
	}
	for (size_t i = 0; i < disks->disk_count; i++) {
		for (size_t k = 0; k < xml->drive_count; k++) {
			found += strcmp(xml->drives[k].path, disks->disks[i].path) == 0 &&
				 strcmp(xml->drives[k].format, disks->disks[i].format) == 0;
		}
	}
	return found == disks->disk_count;
}

/* Returns whether the VM's file was one that vrmsd copies to all hosts, and can be so again. */
static bool may_share_again(const struct vrms_restore_request *request, const char *saved)
{
	return vrms_text_is(saved,
			    vrms_format(VRMS_CONFDIR "/vm/%s.xml", request->point->vm).text) &&
	       access(saved, F_OK) < 0 && vrms_definitions_check_quorum(NULL) == 0;
}

/* Chooses the path DIR/VM.xml and creates DIR.  Unless vrmsd copies the file, DIR is the folder of
 * the VM's images where possible, because every host sees that.  ret_path has PATH_MAX bytes. */
static int name_file(const struct vrms_restore_request *request, const char *saved,
		     const struct vrms_definition *disks, char *ret_path, struct vrms_error *error)
{
	const char *folder = request->restored_vm->folder;
	char first[PATH_MAX];

	if (folder == NULL && !may_share_again(request, saved) && disks->disk_count > 0 &&
	    !vrms_starts_with(disks->disks[0].path, "/dev/")) {
		snprintf(first, sizeof(first), "%s", disks->disks[0].path);
		folder = dirname(first);
	}
	folder = folder != NULL ? folder : VRMS_CONFDIR "/vm";
	if (snprintf(ret_path, PATH_MAX, "%s/%s.xml", folder, request->point->vm) >= PATH_MAX) {
		return vrms_error_errno(error, -ENAMETOOLONG, "%s", folder);
	}
	return vrms_file_mkdir_all(folder, 0755, error);
}

void vrms_restore_share_file(const char *path)
{
	if (vrms_starts_with(path, VRMS_CONFDIR "/vm/")) {
		(void)!VRMS_CHILD_CHECK(SYNC_MS, NULL, "vrms", "vm", "sync", path);
	}
}

int vrms_restore_cluster_file(const struct vrms_restore_request *request, const char *xml,
			      const struct vrms_definition *disks, char **config,
			      struct vrms_error *error)
{
	bool is_trusted_path =
	    request->cli->trust ||
	    vrms_cluster_param(request->restored_vm->cluster, request->point->vm, "config") != NULL;
	char *resource VRMS_CLEANUP(vrms_freep) = NULL;
	char *saved VRMS_CLEANUP(vrms_freep) = NULL;
	char path[PATH_MAX];
	int rc = vrms_config_file_find(*config, &resource, &saved, error);

	if (rc < 0 || saved == NULL || (is_trusted_path && is_current(saved, disks))) {
		return rc;
	}
	rc = name_file(request, saved, disks, path, error);
	if (rc < 0) {
		return rc;
	}
	rc = vrms_file_write_text(path, xml, 0600, error);
	if (rc < 0) {
		return rc;
	}
	rc = vrms_config_file_move(config, path, error);
	if (rc < 0) {
		return rc;
	}
	vrms_restore_share_file(path); /* The other hosts need it before the resource is there. */
	printf("the VM's resource starts from '%s', which each host needs\n", path);
	return 0;
}

static void note_old_disks(const struct vrms_restore_request *request, const char *vm,
			   const struct vrms_restore_place *places, size_t count)
{
	bool has_new_disk = false;

	for (size_t i = 0; i < count; i++) {
		has_new_disk |= places[i].part->is_disk &&
				(places[i].owner == NULL || places[i].owner->file == NULL);
	}
	if (has_new_disk &&
	    vrms_cluster_param(request->restored_vm->cluster, vm, "config") != NULL) {
		vrms_cli_note("the VM's resource keeps its old disks; --cluster-config gives it "
			      "the restored ones");
	}
}

int vrms_restore_cluster_check(const struct vrms_restore_request *request, const char *vm,
			       const struct vrms_restore_place *places, size_t count,
			       struct vrms_error *error)
{
	bool may_replace = vrms_restore_may_replace(request, places, count);
	const struct vrms_cluster_guard guard = {
	    .vm = vm,
	    .needs_all_vms = !request->cli->force && may_replace,
	    .can_force = true,
	    .leads_to_start = request->cli->cluster_config,
	    .stop = request->cli->stop,
	};
	struct vrms_cluster *cluster VRMS_CLEANUP(vrms_cluster_closep) = NULL;
	int rc = vrms_cluster_refuse_active(guard, &cluster, error);

	/* The guard has made no query then, but --force is meant only for a Pacemaker that is down.
	 */
	if (vm == NULL && may_replace && request->cli->force) {
		(void)!vrms_cluster_open(&cluster, NULL);
	}
	if (rc == 0 && (vm != NULL || may_replace)) {
		rc = vrms_restored_vm_check_probe(request->restored_vm, cluster, error);
	}
	if (rc == 0 && request->cli->define && !request->cli->cluster_config) {
		note_old_disks(request, vm, places, count);
	}
	return rc;
}

int vrms_restore_forget_agents_memory(const struct vrms_restored_vm *restored_vm,
				      struct vrms_error *error)
{
	const char *folder = vrms_cluster_param(restored_vm->cluster, restored_vm->vm, "snapshot");
	char path[PATH_MAX];

	if (folder == NULL) {
		return 0;
	}
	snprintf(path, sizeof(path), "%s/%s.state", folder, restored_vm->vm);
	if (unlink(path) == 0) {
		printf("the saved memory '%s' is removed: it belongs to the old disks\n", path);
	} else if (errno != ENOENT) {
		return vrms_error_errno(error, -errno, "%s", path);
	}
	return 0;
}
