/* SPDX-License-Identifier: GPL-2.0-or-later */
#include <dirent.h>
#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <sys/random.h>
#include <sys/stat.h>
#include <unistd.h>

#include "common/alloc.h"
#include "common/clock.h"
#include "common/file.h"
#include "lab/node/disk.h"
#include "lab/node/down.h"
#include "lab/node/internal.h"
#include "lab/node/iscsi.h"
#include "lab/node/lvm.h"
#include "lab/node/network.h"
#include "lab/node/node.h"
#include "lab/node/power.h"
#include "lab/node/powerd.h"
#include "lab/node/requirements.h"
#include "lab/node/switch_daemon.h"
#include "lab/node/wait.h"

void vrms_lab_options_init(struct vrms_lab_options *options)
{
	*options = (struct vrms_lab_options){
	    .setup = {.node_count = 3, .boot_delay_ms = 5000},
	    .timeout_ms = 300000,
	};
}

static int make_id(char id[VRMS_LAB_ID_SIZE], struct vrms_error *error)
{
	uint64_t number = 0;

	if (getrandom(&number, sizeof(number), 0) != (ssize_t)sizeof(number)) {
		return vrms_error_errno(error, -errno, "getrandom");
	}
	snprintf(id, VRMS_LAB_ID_SIZE, "%016llx", (unsigned long long)number);
	return 0;
}

static int check_stage(const char *stage, struct vrms_error *error)
{
	char path[VRMS_LAB_DIR_SIZE + 8];
	struct stat status;
	int rc = vrms_lab_dir_check(stage, "stage", error);

	if (rc < 0) {
		return rc;
	}
	snprintf(path, sizeof(path), "%s/usr", stage);
	if (stat(path, &status) < 0 || !S_ISDIR(status.st_mode)) {
		return vrms_error_set(error, -ENOENT,
				      "stage \"%s\" has no directory usr: it is made by \"make "
				      "install DESTDIR=%s\" with --prefix=/usr",
				      stage, stage);
	}
	return 0;
}

static int take_stage_of(const char *text, struct vrms_lab_setup *setup, struct vrms_error *error)
{
	const char *equals = strchr(text, '=');
	char node[64];
	int index = 0;

	if (equals == NULL) {
		return vrms_error_set(error, -EINVAL, "--stage-of \"%s\" is not HOST=DIR", text);
	}
	snprintf(node, sizeof(node), "%.*s", (int)(equals - text), text);
	int rc = vrms_lab_node_name_parse(vrms_lab_setup_prefix(setup), node, setup->node_count,
					  &index, error);

	rc = rc < 0 ? rc : check_stage(equals + 1, error);
	if (rc < 0) {
		return vrms_error_wrap(error, rc, "--stage-of");
	}
	snprintf(setup->stage_of[index], VRMS_LAB_DIR_SIZE, "%s", equals + 1);
	return 0;
}

/* What the options ask for; checked by the same function that reads lab.json. */
static int make_setup(const struct vrms_lab_options *options, const char *name,
		      struct vrms_lab_setup *ret_setup, struct vrms_error *error)
{
	struct vrms_lab_setup setup = options->setup;
	const char *stage = options->place.stage;
	int rc = make_id(setup.id, error);

	setup.has_libvirt = !options->without_libvirt;
	setup.has_vrmsd |= setup.has_lvm;
	setup.has_qemu_user |= setup.is_stock;
	if (rc == 0) {
		rc = vrms_lab_setup_set_prefix(&setup, options->host_prefix ?: "", error);
	}
	if (rc == 0 && stage != NULL && stage[0] != '\0') {
		rc = check_stage(stage, error);
		snprintf(setup.stage, sizeof(setup.stage), "%s", stage);
	}
	for (size_t i = 0; rc == 0 && i < options->stage_of_count; i++) {
		rc = take_stage_of(options->stages_of[i], &setup, error);
	}
	snprintf(setup.name, sizeof(setup.name), "%s", name);
	char *text VRMS_CLEANUP(vrms_freep) =
	    rc == 0 ? VRMS_ALLOCATED(vrms_lab_setup_print(&setup)) : NULL;

	return rc < 0 ? rc : vrms_lab_setup_parse(text, ret_setup, error);
}

/* A folder that is neither empty nor a lab is somebody else's: "down" would delete it. */
static int check_folder(const char *dir, struct vrms_error *error)
{
	DIR *folder = opendir(dir);
	bool is_lab = false;
	bool is_empty = true;

	if (folder == NULL) {
		return errno == ENOENT ? 0 : vrms_error_errno(error, -errno, "%s", dir);
	}
	for (const struct dirent *entry = readdir(folder); entry != NULL; entry = readdir(folder)) {
		is_lab = is_lab || strcmp(entry->d_name, "lab.json") == 0;
		/* "lock" alone is what an interrupted beginning leaves. */
		is_empty =
		    is_empty && (entry->d_name[0] == '.' || strcmp(entry->d_name, "lock") == 0);
	}
	closedir(folder);
	if (!is_lab && !is_empty) {
		return vrms_error_set(error, -EEXIST, "%s holds something that is no lab", dir);
	}
	return 0;
}

static bool is_up(const struct vrms_lab *lab)
{
	bool is_any_on = vrms_lab_network_is_there(lab) || vrms_lab_powerd_is_running(lab);

	for (int i = 0; !is_any_on && i < vrms_lab_node_count(lab); i++) {
		struct vrms_lab_process init;
		is_any_on = vrms_lab_node_find(lab, i, &init, NULL) == 0;
	}
	return is_any_on;
}

/* Takes over the identity of a lab that was kept, so that its nodes stay who they were. */
static int adopt_kept(const struct vrms_lab_place *place, struct vrms_lab_setup *setup,
		      bool *ret_was_kept, struct vrms_error *error)
{
	struct vrms_lab *before VRMS_CLEANUP(vrms_lab_freep) = NULL;
	int rc = vrms_lab_open(place, &before, error);

	*ret_was_kept = rc == 0;
	if (rc == -ENOENT) {
		vrms_error_clear(error);
		return 0;
	}
	if (rc < 0) {
		return rc;
	}
	if (is_up(before)) {
		return vrms_error_set(error, -EEXIST,
				      "lab \"%s\" is up already, or a crash left parts of it: "
				      "\"vrms-lab down\" first",
				      vrms_lab_name(before));
	}
	if (before->setup.remote_count + setup->remote_count > 0 &&
	    vrms_lab_ring_count(before) != vrms_lab_setup_ring_count(setup)) {
		return vrms_error_set(error, -EEXIST,
				      "the kept lab \"%s\" has a ring of %d hosts, which cannot "
				      "change while there are remote hosts",
				      vrms_lab_name(before), vrms_lab_ring_count(before));
	}
	memcpy(setup->id, before->setup.id, sizeof(setup->id));
	return 0;
}

static int write_state(const struct vrms_lab *lab, struct vrms_error *error)
{
	char *text VRMS_CLEANUP(vrms_freep) = VRMS_ALLOCATED(vrms_lab_setup_print(&lab->setup));

	int rc = vrms_file_write_text(vrms_lab_path(lab, "lab.json").text, text, 0644, error);
	rc = rc < 0 ? rc : vrms_lab_remove_tree(vrms_lab_path(lab, "run").text, error);
	rc = rc < 0 ? rc : vrms_file_mkdir_all(vrms_lab_path(lab, "run").text, 0700, error);
	return rc < 0 ? rc : vrms_file_mkdir_all(vrms_lab_path(lab, "log").text, 0755, error);
}

static int lay_disks(const struct vrms_lab *lab, const struct vrms_lab_wait *wait,
		     struct vrms_error *error)
{
	int rc = vrms_lab_san_lay(lab, error);

	rc = rc < 0 || !lab->setup.has_lvm ? rc : vrms_lab_lvm_create_images(lab, error);

	for (int i = 0; rc == 0 && i < vrms_lab_node_count(lab); i++) {
		rc = vrms_lab_wait_check(wait, error);
		rc = rc < 0 ? rc : vrms_lab_disk_lay(lab, i, error);
	}
	return rc;
}

static int start_nodes(const struct vrms_lab *lab, const struct vrms_lab_wait *wait,
		       struct vrms_error *error)
{
	int rc = 0;

	for (int i = 0; rc == 0 && i < vrms_lab_node_count(lab); i++) {
		rc = vrms_lab_wait_check(wait, error);
		rc = rc < 0 ? rc : vrms_lab_power_on(lab, i, error);
	}
	return rc;
}

static int start(const struct vrms_lab *lab, const struct vrms_lab_options *options,
		 struct vrms_error *error)
{
	const struct vrms_lab_wait wait = {
	    .deadline = vrms_deadline_in(NULL, options->timeout_ms),
	    .interrupted = options->interrupted,
	    .progress = options->progress,
	    .progress_context = options->progress_context,
	};
	int rc = lay_disks(lab, &wait, error);

	rc = rc < 0 ? rc : vrms_lab_network_create(lab, error);
	if (rc == 0 && lab->setup.has_iscsi) {
		rc = vrms_lab_iscsi_start(lab, error);
	}
	if (rc == 0 && lab->setup.has_qnetd) {
		rc = vrms_lab_qnetd_start(lab, error);
	}
	rc = rc < 0 ? rc : vrms_lab_powerd_start(lab, error);
	rc = rc < 0 ? rc : start_nodes(lab, &wait, error);
	rc = rc < 0 ? rc : vrms_lab_wait_booted(lab, &wait, error);
	if (rc == 0 && !options->without_wait) {
		rc = vrms_lab_wait_members(lab, vrms_lab_ring_count(lab), &wait, error);
	}
	return rc;
}

/* With the folder's lock held. */
static int up_locked(const struct vrms_lab_options *options, const struct vrms_lab *lab,
		     bool was_kept, struct vrms_error *error)
{
	int rc = write_state(lab, error);

	rc = rc < 0 ? rc : start(lab, options, error);
	if (rc < 0) {
		struct vrms_error second = {.text = ""};

		if (vrms_lab_take_down(lab, was_kept, &second) < 0) {
			return vrms_error_wrap(error, rc, "and cannot be taken down (%.200s)",
					       second.text);
		}
	}
	return rc;
}

int vrms_lab_up(const struct vrms_lab_options *options, struct vrms_lab **ret_lab,
		struct vrms_error *error)
{
	char name[VRMS_LAB_NAME_MAX + 1];
	char dir[VRMS_LAB_DIR_SIZE];
	struct vrms_lab_setup setup;
	struct vrms_lab *lab VRMS_CLEANUP(vrms_lab_freep) = NULL;
	int lock VRMS_CLEANUP(vrms_closep) = -1;
	bool was_kept = false;
	int rc = vrms_lab_place_resolve(&options->place, name, dir, error);

	rc = rc < 0 ? rc : make_setup(options, name, &setup, error);
	rc = rc < 0 ? rc : vrms_lab_requirements_check(&setup, error);
	rc = rc < 0 ? rc : check_folder(dir, error);
	rc = rc < 0 ? rc : vrms_file_mkdir_all(dir, 0755, error);
	if (rc < 0) {
		return rc;
	}
	lab = vrms_lab_new(&setup, dir);
	rc = vrms_lab_lock(vrms_lab_path(lab, "lock").text, 0, &lock, error);
	rc = rc < 0 ? rc : adopt_kept(&options->place, &lab->setup, &was_kept, error);
	rc = rc < 0 ? rc : up_locked(options, lab, was_kept, error);
	if (rc == 0) {
		*ret_lab = VRMS_TAKE(lab);
	}
	return rc;
}
