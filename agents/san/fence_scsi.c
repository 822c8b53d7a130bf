/* fence_scsi.c - fence_vrms_scsi: a node is cut off from its disks by persistent reservations.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "agents/san/san_reregister.h"
#include "agents/san/san_off.h"
#include "agents/san/san_params.h"
#include "agents/san/san_unames.h"
#include "agents/san/san_users.h"
#include "agents/san/san_watch.h"
#include "common/field.h"
#include "common/remote_hosts.h"
#include "common/log.h"
#include "common/shut_out_marks.h"
#include "config.h"
#include "ocf/fence.h"
#include "san/key_file.h"
#include "san/members.h"
#include "san/wait.h"

/* The texts of enum vrms_san_foreign. */
static const char *const foreign_choices[] = {"refuse", "allow", NULL};

static const struct vrms_param params[] = {
    {
	.name = "luns",
	VRMS_STRING_IN(struct vrms_san_settings, luns),
	.required = true,
	.option = 'l',
	.shortdesc = "LUNs to fence on",
	.longdesc =
	    "Every LUN to which a host may write, separated by spaces. Write an iSCSI LUN as "
	    "iscsi://host[:port]/target/lun, with an IP address as the host, because a name lookup "
	    "may take longer than any time-out here. Separate several portals of one LUN with |, "
	    "and the agent tries them in that order. You may append #ID, where ID is the LUN's "
	    "identifier (naa.6001..., as the monitor action shows it with verbose), and the agent "
	    "then refuses any other LUN at that address. Name a LUN that the kernel provides "
	    "(Fibre Channel, SAS, iSCSI) by its multipath device or SCSI disk, with a name that "
	    "means the same LUN on every host, such as /dev/disk/by-id/dm-uuid-mpath-3600... "
	    "Change the list with vrms fence add-lun and remove-lun, because Pacemaker restarts "
	    "all VMs after any other change.",
    },
    VRMS_SAN_PARAMS(struct vrms_san_settings, ),
    {
	.name = "settle",
	VRMS_DURATION_IN(struct vrms_san_settings, settle_ms),
	.fallback = "500ms",
	.maximum = 120000,
	.shortdesc = "Wait after a preempt without abort",
	.longdesc =
	    "This is for targets without PREEMPT AND ABORT, such as tgt. It is the time in which "
	    "the target completes the writes that it accepted before the preempt. The agent waits "
	    "this long before it checks the keys and that writes are refused. It also waits if the "
	    "key was already gone, because another host may have removed it just now.",
    },
    {
	.name = "foreign_keys",
	VRMS_CHOICE_IN(struct vrms_san_settings, foreign_keys, foreign_choices),
	.fallback = "refuse",
	.shortdesc = "How to treat a key that belongs to no host",
	.longdesc =
	    "Such a key may be the one with which a host's kernel writes, as with mpathpersist, "
	    "fence_mpath or fence_scsi. With refuse, the actions off and monitor fail while a LUN "
	    "has such a key, so list the key in the parameter keys or remove it. With allow, the "
	    "agent assumes that these keys belong to no host of the cluster, and ignores them. A "
	    "key that is derived from this cluster's name is never foreign.",
    },
    {
	.name = "behind",
	VRMS_STRING_IN(struct vrms_san_settings, behind),
	.shortdesc = "Command to start once the host is cut off",
	.longdesc = "The agent starts this shell command when it has proved the fence, and does "
		    "not wait for it. Use it to switch the host off without delaying the recovery. "
		    "The variable VRMS_FENCE_NODE has the host's name. The fence succeeds whatever "
		    "the result of the command is.",
    },
    {
	.name = "key_file",
	VRMS_STRING_IN(struct vrms_san_settings, key_file),
	.fallback = VRMS_SAN_KEY_FILE,
	.advanced = true,
	.shortdesc = "File to which the action on writes this host's keys",
	.longdesc =
	    "iscsi-guest.so reads this file for the VMs whose QEMU connects to the LUNs itself.",
    },
};

static void note(const char *line)
{
	vrms_san_log(LOG_INFO, line);
}

static int make(const struct vrms_fence_call *call, const void *settings, struct vrms_san *san,
		struct vrms_error *error)
{
	int rc = vrms_san_make(settings, call->plug, san, error);

	san->access.deadline_ms = call->deadline_ms != 0 ? call->deadline_ms : INT64_MAX;
	san->access.note = call->verbose ? note : NULL;
	return rc;
}

static int run_off(const struct vrms_fence_call *call, const void *settings_,
		   struct vrms_error *error)
{
	const struct vrms_san_settings *settings = settings_;
	struct vrms_san san VRMS_CLEANUP(vrms_san_done);
	int rc = make(call, settings, &san, error);

	rc = rc < 0 ? rc : vrms_san_off(&san, error);
	/* The node is fenced, whatever becomes of this. */
	if (rc == 0 && settings->behind != NULL &&
	    vrms_san_start_behind(settings->behind, call->plug, error) < 0) {
		return VRMS_FENCE_OK;
	}
	return rc;
}

static int let_self_in(const struct vrms_san *san, struct vrms_error *error)
{
	if (access(VRMS_SHUT_OUT_HOLD, F_OK) == 0) {
		return vrms_error_set(error, -EBUSY,
				      "this host was fenced, and vrmsd has not seen it join the "
				      "others with all old VMs ended (%s)",
				      VRMS_SHUT_OUT_HOLD);
	}
	int rc = vrms_san_unfence_self(san, error);

	if (rc == 0) {
		(void)unlink(VRMS_SHUT_OUT_MARK); /* else vrmsd does, when it sees the key */
	}
	return rc;
}

static int run_watch(const struct vrms_fence_call *call, const void *settings,
		     struct vrms_error *error)
{
	struct vrms_san san VRMS_CLEANUP(vrms_san_done);
	int rc = make(call, settings, &san, error);

	return rc < 0 ? rc : vrms_san_watch(&san, error);
}

static int run_on(const struct vrms_fence_call *call, const void *settings,
		  struct vrms_error *error)
{
	struct vrms_san san VRMS_CLEANUP(vrms_san_done);
	int rc = make(call, settings, &san, error);

	if (rc < 0) {
		return rc;
	}
	return san.node == san.self ? let_self_in(&san, error)
				    : vrms_san_run_all(&san, VRMS_PR_ON, error);
}

/* Of a member, keys that vanish together would look like an array that has forgotten them. */
static int run_release(const struct vrms_fence_call *call, const void *settings,
		       struct vrms_error *error)
{
	struct vrms_san san VRMS_CLEANUP(vrms_san_done);
	struct vrms_san_cluster ring = {.node_count = 0};
	json_auto_t *hosts = vrms_remote_hosts();
	int rc = make(call, settings, &san, error);

	if (rc == 0 && vrms_field_true(vrms_remote_find(hosts, san.node->name), "remote")) {
		return vrms_error_set(error, -EBUSY, "%s is still a remote host in the CIB",
				      call->plug);
	}
	if (rc == 0 && vrms_san_members_read(&ring, NULL) == 0 &&
	    vrms_san_node_find(&ring, san.node->name) != NULL) {
		return vrms_error_set(error, -EBUSY, "%s is still in corosync's nodelist",
				      call->plug);
	}
	return rc < 0 ? rc : vrms_san_run_all(&san, VRMS_PR_RELEASE, error);
}

static uint64_t foreign_key(const struct vrms_san *san, const struct vrms_pr_view *view)
{
	struct vrms_pr_job job = vrms_san_job(san, VRMS_PR_OFF);

	return san->lets_foreign_be ? 0 : vrms_pr_foreign_key(&job, view);
}

struct status {
	bool is_on, is_unreserved, is_forgetful, lacks_key, lacks_marker;
};

static int look_for_keys(const struct vrms_san *san, size_t index, void *all,
			 struct vrms_error *error)
{
	struct vrms_pr_view view;
	int rc = vrms_san_look_at(san, &san->luns.luns[index], &view, error);

	if (rc < 0) {
		return rc;
	}
	bool has_key = vrms_pr_view_has(&view, san->node->key);
	((struct status *)all)[index] = (struct status){
	    .is_on = has_key || vrms_pr_view_has(&view, san->node->guests_key) ||
		     foreign_key(san, &view) != 0 || !vrms_pr_view_shuts_out(&view),
	    .is_unreserved = !view.is_reserved,
	    .is_forgetful = view.is_reserved && !view.is_persistent,
	    .lacks_key = !has_key,
	    .lacks_marker = has_key && !vrms_san_is_kernels(&san->luns.luns[index]) &&
			    !vrms_pr_view_has(&view, san->node->marker_key),
	};
	return 0;
}

static void print_lacks(const struct vrms_san *san, size_t index, const struct status *status)
{
	const char *name = vrms_san_url_address(san->luns.luns[index].paths[0]);

	if (status->lacks_key) {
		fprintf(stderr, "%s: " VRMS_PR_NO_KEY_TEXT "\n", name);
	}
	if (status->is_unreserved) {
		fprintf(stderr, "%s: not reserved: it keeps no fenced node out\n", name);
	}
	if (status->is_forgetful) {
		fprintf(stderr,
			"%s: keys do not persist through a power loss of the target (APTPL); "
			"Linux's target needs the directory pr in /etc/target or /var/target for "
			"that\n",
			name);
	}
	if (status->lacks_marker) {
		fprintf(
		    stderr,
		    "%s: no witness key: the target needs room for one more key, and has to let in "
		    "%s; then run \"on\"\n",
		    name, san->of_node.marker);
	}
}

/* Off only when no LUN lets it write. */
static int run_status(const struct vrms_fence_call *call, const void *settings,
		      struct vrms_error *error)
{
	struct vrms_san san VRMS_CLEANUP(vrms_san_done);
	struct status all[VRMS_SAN_LUNS_MAX] = {{.is_on = false}};
	bool is_on_anywhere = false;
	int rc = make(call, settings, &san, error);

	rc = rc < 0 ? rc : vrms_san_each(&san, look_for_keys, all, error);
	for (size_t i = 0; rc == 0 && i < san.luns.count; i++) {
		is_on_anywhere = is_on_anywhere || all[i].is_on;
		print_lacks(&san, i, &all[i]);
	}
	return rc < 0 ? rc : is_on_anywhere ? VRMS_FENCE_OK : VRMS_FENCE_IS_OFF;
}

/* ---- monitor ---- */

/* What a monitor finds out about one LUN. */
struct checked {
	unsigned path_count, good_count, standby_count;
	bool is_reserved;
	struct vrms_error trouble;    /* of the first path that does not work */
	char id[VRMS_ISCSI_ID_BYTES]; /* over the first path that works; "": it has none */
};

static void note_lun(const struct vrms_san_lun *lun, unsigned path, const char *id,
		     const struct vrms_pr_view *view)
{
	char name[VRMS_ISCSI_ID_BYTES * 2], line[VRMS_ISCSI_ID_BYTES * 4];

	snprintf(line, sizeof(line), "%s path %u: %s, %zu keys, holder %016" PRIx64 " type %u",
		 vrms_san_lun_name(lun, name, sizeof(name)), path,
		 id[0] != '\0' ? id : "no identifier", view->key_count, view->holder, view->type);
	note(line);
	for (size_t i = 0; i < view->key_count; i++) {
		snprintf(line, sizeof(line), "%s path %u: key %016" PRIx64, name, path,
			 view->keys[i]);
		note(line);
	}
}

/* The paths of a LUN lead to one LUN, else a fence over one of them would fence on another. */
static int check_identity(struct checked *checked, const char *id, struct vrms_error *error)
{
	if (checked->good_count == 0) {
		snprintf(checked->id, sizeof(checked->id), "%s", id);
	}
	return strcmp(checked->id, id) == 0
		   ? 0
		   : vrms_error_set(error, -ESTALE,
				    "the portals lead to different LUNs, \"%s\" and \"%s\"",
				    checked->id, id);
}

static int check_path(const struct vrms_san *san, const struct vrms_san_wait *wait, unsigned path,
		      struct checked *checked, struct vrms_error *error)
{
	struct vrms_san_session *session VRMS_CLEANUP(vrms_san_session_closep) = NULL;
	struct vrms_pr_view view;
	char id[VRMS_ISCSI_ID_BYTES] = "";
	int rc =
	    vrms_san_session_open(wait->lun, path, &wait->access, VRMS_PR_CLUSTER, &session, error);

	rc = rc < 0 ? rc : vrms_san_session_read_keys(session, &view, error);
	if (rc < 0) {
		return rc;
	}
	rc = vrms_san_session_identify(session, id, error);
	if (vrms_san_is_transient(rc)) {
		return rc;
	}
	note_lun(wait->lun, path, id, &view);
	checked->is_reserved = view.is_reserved;
	uint64_t foreign = foreign_key(san, &view);
	if (foreign != 0) {
		return vrms_error_set(error, -EPERM, "%s: 0x%" PRIx64,
				      vrms_pr_reason_text(VRMS_PR_REASON_FOREIGN), foreign);
	}
	rc = check_identity(checked, id, error);
	vrms_san_session_count(session, &checked->path_count, &checked->good_count,
			       &checked->trouble);
	return rc;
}

/* Every path is tried.  Fails when no path works, or by what is not a matter of the path. */
static int check_paths(const struct vrms_san *san, const struct vrms_san_wait *wait,
		       struct checked *checked, struct vrms_error *error)
{
	int result = 0;

	for (unsigned path = 0; path < wait->lun->path_count; path++) {
		struct vrms_error trouble = {""};
		int rc = check_path(san, wait, path, checked, &trouble);

		checked->good_count += rc == 0;
		checked->standby_count += rc == -EHOSTDOWN;
		if (rc < 0 && (result == 0 || result == -EHOSTDOWN)) {
			result = rc;
			checked->trouble = trouble;
		}
		if (rc == -ESTALE || rc == -ENOTSUP || rc == -EPERM) {
			*error = trouble;
			return rc;
		}
	}
	*error = checked->trouble;
	return checked->good_count > 0 ? 0 : result;
}

static int check_lun(const struct vrms_san *san, size_t index, void *all, struct vrms_error *error)
{
	struct vrms_san_wait wait = vrms_san_wait_begin(&san->luns.luns[index], &san->access);
	struct checked *checked = (struct checked *)all + index;
	int rc;

	do {
		*checked = (struct checked){.path_count = wait.lun->path_count};
		rc = check_paths(san, &wait, checked, error);
	} while (vrms_san_wait_again(&wait, rc, error));
	return rc;
}

/* iscsi-guest.so registers a session only if the key file exists when QEMU logs in. */
static void warn_of_keyless_vm(const struct vrms_san *san, const struct checked *all,
			       struct vrms_error *error)
{
	bool will_reserve = false;

	for (size_t i = 0; i < san->luns.count; i++) {
		will_reserve |= !all[i].is_reserved && !vrms_san_is_kernels(&san->luns.luns[i]);
	}
	pid_t qemu = will_reserve && access(san->key_file, F_OK) < 0 ? vrms_san_find_qemu(san) : 0;

	if (qemu != 0) {
		vrms_error_set(error, 0, VRMS_PR_KEYLESS_VM_TEXT " (QEMU, process %d)", (int)qemu);
	}
}

/* A LUN that cannot be fenced on is a failure, a path less is a warning. */
static int run_monitor(const struct vrms_fence_call *call, const void *settings,
		       struct vrms_error *error)
{
	struct vrms_san san VRMS_CLEANUP(vrms_san_done);
	struct checked all[VRMS_SAN_LUNS_MAX] = {{.good_count = 0}};
	int rc = make(call, settings, &san, error);

	rc = rc < 0 ? rc : vrms_san_each(&san, check_lun, all, error);
	for (size_t i = 0; rc == 0 && i < san.luns.count; i++) {
		const struct vrms_san_lun *lun = &san.luns.luns[i];
		char name[VRMS_ISCSI_ID_BYTES * 2];

		if (all[i].good_count + all[i].standby_count < all[i].path_count) {
			vrms_error_set(error, 0, "%.200s: %u of %u portals: %.200s",
				       vrms_san_lun_name(lun, name, sizeof(name)),
				       all[i].good_count, all[i].path_count, all[i].trouble.text);
		}
	}
	if (rc == 0) {
		warn_of_keyless_vm(&san, all, error);
	}
	return rc < 0 ? rc : VRMS_FENCE_OK;
}

/* Pacemaker asks for this list unless the device has a pcmk_host_list. */
static void list_remote_hosts(const struct vrms_san_settings *settings, const struct vrms_san *san)
{
	json_auto_t *hosts = vrms_remote_hosts();

	VRMS_EACH (host, hosts) {
		const char *name = vrms_field_text(host, "name");
		struct vrms_san other VRMS_CLEANUP(vrms_san_done) = {0};

		if (vrms_field_true(host, "remote") && settings->nodes == NULL &&
		    vrms_san_node_find(&san->cluster, name) == NULL &&
		    vrms_san_make(settings, name, &other, NULL) == 0) {
			printf("%s,0x%016" PRIx64 "\n", name, other.node->key);
		}
	}
}

static int run_list(const struct vrms_fence_call *call, const void *settings,
		    struct vrms_error *error)
{
	struct vrms_san san VRMS_CLEANUP(vrms_san_done);
	int rc = make(call, settings, &san, error);

	if (rc < 0) {
		return rc;
	}
	vrms_san_unames_read(&san.cluster);
	for (size_t i = 0; i < san.cluster.node_count; i++) {
		const struct vrms_san_node *node = &san.cluster.nodes[i];

		printf("%s,0x%016" PRIx64 "\n", node->name, node->key);
		if (node->uname[0] != '\0') {
			printf("%s,0x%016" PRIx64 "\n", node->uname, node->key);
		}
	}
	list_remote_hosts(settings, &san);
	return VRMS_FENCE_OK;
}

static int run_validate(const struct vrms_fence_call *call, const void *settings,
			struct vrms_error *error)
{
	struct vrms_san san VRMS_CLEANUP(vrms_san_done);
	int rc = make(call, settings, &san, error);

	return rc < 0 ? rc : VRMS_FENCE_OK;
}

static const struct vrms_fence_action actions[] = {
    {.name = "off", .run = run_off, .needs_plug = true},
    {.name = "on", .run = run_on, .needs_plug = true, .automatic = true, .on_target = true},
    {.name = "release", .run = run_release, .needs_plug = true, .success = "Success: Released"},
    {.name = "status", .run = run_status, .needs_plug = true},
    {.name = "monitor", .run = run_monitor},
    {.name = "list", .run = run_list},
    {.name = "watch", .run = run_watch, .needs_plug = true},
    {.name = "metadata"},
    {.name = "validate-all", .run = run_validate},
};

static const struct vrms_fence_agent agent = {
    .name = "fence_vrms_scsi",
    .version = PACKAGE_VERSION,
    .shortdesc = "Fences by SCSI-3 persistent reservations, over iSCSI or the kernel's paths",
    .longdesc =
	"This agent cuts a host off from its LUNs. It needs no power controller, and for iSCSI no "
	"kernel driver either, because it can talk to the target itself.\n\n"
	"Every host has a key, which is registered when the host joins the cluster (unfencing). "
	"The LUNs are reserved as Write Exclusive, Registrants Only, by a key that belongs to the "
	"cluster and not to any host. The action \"off\" preempts the host's key on every LUN, and "
	"aborts its outstanding commands if the target supports that. It then proves the fence by "
	"checking that the key is gone and that a write of zero blocks in the host's name is "
	"refused. It succeeds if the key was already gone, and fails if it cannot prove the fence "
	"on every LUN. It also fails while a key is registered that belongs to no host; see "
	"foreign_keys. The agent reports a reservation that somebody else holds, and never takes "
	"it over.\n\n"
	"The fenced host keeps running, and can still read. Before it may rejoin, a power device, "
	"vrmsd or an admin has to stop its VMs or reboot it, because \"on\" refuses while a QEMU "
	"from before the fence uses the LUNs. \"off\" fails on a host whose own key is gone. "
	"\"release\" removes the keys of a host that was removed from the cluster.\n\n"
	"If a target is busy, does not answer or is changing its paths, the agent retries until "
	"power_timeout has passed. \"status\" also says which features a LUN lacks.\n\n"
	"\"watch\" runs until it is killed, and prints a line whenever the host's key appears or "
	"disappears. vrmsd uses it to kill the VMs of a fenced host; see vrms_failures(7).\n\n"
	"If luns names block devices, each host registers its own paths, and the reservation is "
	"Write Exclusive, All Registrants. The agent then proves a fence by reading back that the "
	"key is gone and the reservation exists. \"on\" also refuses while a volume from before "
	"the fence cannot be deactivated, or while a write from before the fence may be queued.\n\n"
	"Pacemaker runs fence agents only in the ring, so it cannot unfence a remote host. Such a "
	"host registers its key when ocf:vrms:SanLun starts there; see vrms_luns(7).\n\n"
	"VMs whose QEMU connects to the LUNs itself register through iscsi-guest.so; see "
	"vrms_luns(7).",
    .vendor_url = "",
    .params = params,
    .param_count = VRMS_COUNT_OF(params),
    .actions = actions,
    .action_count = VRMS_COUNT_OF(actions),
    .default_action = "off",
    .provides_unfencing = true,
    .config_size = sizeof(struct vrms_san_settings),
    .man_examples =
	"Fence at the SAN first and then switch off, or only switch off if the SAN fails:\n"
	".Bd -literal -offset indent\n"
	"crm configure primitive san stonith:fence_vrms_scsi \\e\n"
	"    params luns=\"iscsi://10.0.0.1/iqn.2026-01.org.example:t/1\" \\e\n"
	"           behind='fence_ipmilan -o off -a $VRMS_FENCE_NODE-bmc ...' \\e\n"
	"    meta provides=unfencing\n"
	"crm configure fencing_topology node1: san power node2: san power\n"
	".Ed\n"
	".Pp\n"
	"Show the keys of the hosts, and the keys that the LUNs have:\n"
	".Dl fence_vrms_scsi -o list -l iscsi://10.0.0.1/iqn.2026-01.org.example:t/1\n"
	".Dl fence_vrms_scsi -o monitor -v -l iscsi://10.0.0.1/iqn.2026-01.org.example:t/1\n",
    .man_see_also =
	".Xr vrms_luns 7 ,\n.Xr fence_mpath 8 ,\n.Xr fence_scsi 8 ,\n.Xr stonith_admin 8\n",
};

int main(int argc, char **argv)
{
	return vrms_fence_main(&agent, argc, argv);
}
