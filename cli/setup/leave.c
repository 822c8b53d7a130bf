/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The command "vrms leave" removes VRMS from a host or a cluster while the VMs keep running. */
#include <errno.h>
#include <unistd.h>

#include "cli/base/task.h"
#include "cli/setup/leave_cib.h"
#include "cli/setup/setup.h"
#include "cluster/state_table.h"
#include "common/alloc.h"
#include "common/child.h"
#include "common/host.h"
#include "common/printable.h"
#include "common/text.h"
#include "common/word_list.h"
#include "hypervisor/domain_xml.h"
#include "lvm/group.h"
#include "pacemaker/cib_change.h"
#include "pacemaker/controller.h"
#include "pacemaker/ipc_buffer.h"
#include "quorum/api/ipc.h"

enum { IDLE_S = 600, PROGRAM_MS = 660000 };

static int run_program(const char *const *argv, struct vrms_error *error)
{
	const struct vrms_child_spec spec = {.argv = argv, .timeout_ms = PROGRAM_MS};

	fflush(stdout);
	return vrms_child_check(&spec, error);
}

/* ---- the cluster */

static const struct vrms_leave_step all_steps[] = {
    {vrms_leave_verdicts},
    {vrms_leave_placement},
    {vrms_leave_pause},
    {vrms_leave_agents},
    {vrms_leave_resume, .probes_first = true},
};

/* A start is not allowed, because the VM may be running without the new agent having seen it. */
static bool is_allowed(void *context, const struct vrms_action *action)
{
	return action->kind == VRMS_ACTION_MIGRATE || vrms_leave_is_negligible(context, action);
}

static int refuse(void *context, const struct vrms_effects *effects, struct vrms_error *error)
{
	const struct vrms_action *first = &effects->rows[0];

	(void)context;
	return vrms_error_set(error, -EBUSY,
			      "Pacemaker would %s %s%s, so the next step is not taken", first->verb,
			      first->id, vrms_effect_when(first));
}

struct attempt {
	const struct vrms_leave_step *step;
	char *after, *text; /* the changed CIB or NULL, and the description of the change */
};

static int edit_step(void *context, const char *before, char **ret_after, struct vrms_error *error)
{
	struct attempt *attempt = context;
	struct vrms_cib_edit edit VRMS_CLEANUP(vrms_cib_edit_done) = {0};
	size_t size;
	int rc = vrms_cib_edit_open(&edit, before, error);

	if (rc < 0) {
		return rc;
	}
	free(VRMS_TAKE(attempt->after));
	free(VRMS_TAKE(attempt->text));
	FILE *out = VRMS_ALLOCATED(open_memstream(&attempt->text, &size));

	rc = attempt->step->change(&edit, out, error);
	fclose(out);
	if (rc < 0) {
		return rc;
	}
	rc = vrms_cib_edit_text(&edit, ret_after, error);
	attempt->after = vrms_xstrdup(*ret_after);
	return edit.changed ? rc : VRMS_CIB_SKIP;
}

/* `reader` points to the text of a CIB, which is replaced. */
static int read_when_idle(void *reader, const char **ret_cib, struct vrms_error *error)
{
	char **cib = reader;
	char *fresh = NULL;

	fflush(stdout);
	int rc = vrms_controller_wait_idle(IDLE_S, PROGRAM_MS / 1000, error);

	if (rc < 0) {
		return rc;
	}
	rc = vrms_cib_fetch(&fresh, error);
	if (rc == 0) {
		free(*cib);
		*cib = fresh;
		*ret_cib = fresh;
	}
	return rc;
}

/* Applies a step to *cib, and to the cluster unless this is a dry run. */
static int take_step(const struct vrms_leave_step *step, bool dry_run, char **cib,
		     struct vrms_error *error)
{
	struct attempt attempt = {step};
	/* Our own maintenance hides the restarts for the new agent on purpose.  New probes remove
	 * them, which a dry run cannot show.  An action that is due already would prevent the end
	 * of that maintenance, so the steps before it refuse that too. */
	const struct vrms_effect_policy policy = {is_allowed, refuse, .counts_pending = true,
						  .ignores_maintenance =
						      vrms_leave_is_paused(*cib)};
	bool probes = step->probes_first && !dry_run;
	/* --refresh returns before all hosts have probed, so a refusal is retried too. */
	const struct vrms_cib_commit commit = {edit_step,
					       &attempt,
					       .policy =
						   dry_run && step->probes_first ? NULL : &policy,
					       .is_dry_run = dry_run,
					       .before = dry_run ? *cib : NULL,
					       .read = read_when_idle,
					       .reader = cib,
					       .tries = 10,
					       .pause_ms = 1000,
					       .retries_busy = probes};
	int rc = 0;

	if (probes && vrms_leave_is_paused(*cib)) {
		rc = run_program(VRMS_ARGV("crm_resource", "--refresh"), error);
	}
	if (rc == 0) {
		rc = vrms_cib_commit(&commit, error);
	}
	if (rc == 0 && attempt.after != NULL) {
		fputs(attempt.text, stdout);
		free(*cib);
		*cib = VRMS_TAKE(attempt.after);
	}
	free(attempt.after);
	free(attempt.text);
	return rc;
}

int vrms_leave_take_steps(const struct vrms_leave_step *steps, size_t count, bool *ret_is_paused,
			  struct vrms_error *error)
{
	char *cib VRMS_CLEANUP(vrms_freep) = NULL;
	int rc = 0;

	for (size_t i = 0; rc == 0 && i < count; i++) {
		rc = take_step(&steps[i], false, &cib, error);
	}
	*ret_is_paused = vrms_leave_is_paused(cib);
	return rc;
}

static int take_steps(bool is_whole, bool dry_run, char **cib, struct vrms_error *error)
{
	size_t count = is_whole ? VRMS_COUNT_OF(all_steps) : 1;

	if (is_whole && strstr(*cib, "type=\"VirtualMachine\"") != NULL &&
	    run_program(VRMS_ARGV("crm_resource", "--show-metadata", "ocf:heartbeat:VirtualDomain"),
			error) < 0) {
		return vrms_error_set(error, -ENOENT,
				      "ocf:heartbeat:VirtualDomain is missing: install "
				      "resource-agents on every host");
	}
	if (!dry_run) {
		bool is_paused;
		int rc = vrms_leave_take_steps(all_steps, count, &is_paused, error);

		if (rc < 0 && is_paused) {
			return vrms_error_wrap(error, rc,
					       "the cluster stays in maintenance-mode until this "
					       "command succeeds");
		}
		return rc;
	}
	for (size_t i = 0; i < count; i++) {
		int rc = take_step(&all_steps[i], true, cib, error);

		if (rc < 0) {
			return rc;
		}
	}
	return 0;
}

static bool has_item(const struct vrms_cib *cib, int resource, const struct vrms_state_vm *vm,
		     const struct vrms_state_row *row)
{
	if (row->is_in_definition != NULL) {
		return vm->xml != NULL && row->is_in_definition(vm);
	}
	return vrms_param_is_set(row->place == VRMS_STATE_PARAMETER
				     ? vrms_cib_param(cib, resource, VRMS_CIB_NONE, row->name)
				     : vrms_cib_meta(cib, resource, row->name));
}

/* Refuses the VM's first item of that fate, or names them all and returns their number.  A VM that
 * has VirtualDomain already is named too, because an earlier run may have given it that agent. */
static int check_vm(const struct vrms_cib *cib, int resource, enum vrms_state_fate fate,
		    struct vrms_error *error)
{
	const char *id = vrms_cib_resource(cib, resource)->id;
	struct vrms_state_vm vm = {vrms_cib_param(cib, resource, VRMS_CIB_NONE, "config"),
				   .has_our_agent =
				       vrms_text_is(vrms_cib_resource(cib, resource)->provider,
						    "vrms")};
	char *xml VRMS_CLEANUP(vrms_freep) = NULL;
	struct vrms_error why;
	int count = 0;

	if (vm.config != NULL &&
	    vrms_text_read(vm.config, VRMS_DOMAIN_XML_BYTES_MAX, &xml, NULL, &why) < 0 &&
	    vm.has_our_agent && fate == VRMS_STATE_NAME) {
		printf("%s is not checked for a TPM, a snapshot or a moving disk: %s\n", id,
		       vrms_printable(why.text).text);
	}
	vm.xml = xml;
	VRMS_EACH_STATE_ROW (row) {
		if (row->at_leave != fate || !has_item(cib, resource, &vm, row)) {
			continue;
		}
		if (fate == VRMS_STATE_REFUSE) {
			return vrms_error_set(error, -EBUSY, "%s %s", id, row->leave_text);
		}
		printf("left to you: %s %s\n", id, row->leave_text);
		count++;
	}
	return count;
}

/* Does that for all VMs of a CIB. */
static int check_vms(const char *text, enum vrms_state_fate fate, struct vrms_error *error)
{
	struct vrms_cib *cib VRMS_CLEANUP(vrms_cib_freep) = NULL;
	int count = vrms_cib_read(text, strlen(text), "CIB", &cib, error);

	if (count < 0) {
		return count;
	}
	VRMS_EACH_VM (vm, cib) {
		int rc = check_vm(cib, vm, fate, error);

		if (rc < 0) {
			return rc;
		}
		count += rc;
	}
	return count;
}

/* The larger buffer comes from a file of our packages. */
static void warn_of_buffer(const char *text)
{
	struct vrms_cib *cib VRMS_CLEANUP(vrms_cib_freep) = NULL;

	if (vrms_cib_read_lean(text, "CIB", &cib, NULL) == 0 &&
	    2 * vrms_ipc_buffer_needed(cib) >= VRMS_IPC_BUFFER_DEFAULT_BYTES) {
		puts("before you remove the packages, add " VRMS_IPC_BUFFER_SETTING
		     " to /etc/default/pacemaker on each host, because this CIB may outgrow "
		     "Pacemaker's own buffer, and nothing fails over then");
	}
}

static int leave_cluster(bool is_whole, bool dry_run, struct vrms_error *error)
{
	struct vrms_cib_edit edit VRMS_CLEANUP(vrms_cib_edit_done) = {0};
	char *cib VRMS_CLEANUP(vrms_freep) = NULL;
	int rc = vrms_cib_fetch_joined(NULL, NULL, &cib, error);

	if (rc < 0) {
		return rc;
	}
	int named = is_whole ? check_vms(cib, VRMS_STATE_REFUSE, error) : 0;

	if (is_whole && named == 0) {
		named = check_vms(cib, VRMS_STATE_NAME, error);
	}
	if (named < 0) {
		return named;
	}
	rc = take_steps(is_whole, dry_run, &cib, error);
	if (rc < 0) {
		return rc;
	}
	const char *text = cib;

	rc = dry_run ? 0 : read_when_idle(&cib, &text, error);
	if (rc < 0) {
		return rc;
	}
	rc = dry_run ? 0 : vrms_cib_confirm(error);
	if (rc < 0) {
		return rc;
	}
	rc = vrms_cib_edit_open(&edit, text, error);
	if (rc < 0) {
		return rc;
	}
	vrms_error_clear(error);
	if (is_whole) {
		warn_of_buffer(text);
	}
	if (is_whole && named + vrms_leave_list_remaining(&edit, stdout) > 0) {
		return VRMS_EXIT_NOT_SO;
	}
	if (!dry_run) {
		puts(is_whole ? "the cluster no longer needs VRMS"
			      : "fencing no longer needs vrmsd");
	}
	return VRMS_EXIT_OK;
}

/* ---- this host */

/* Prints the command and runs it.  If it fails, this prints the reason and returns false. */
static bool print_and_run(struct vrms_task *task, const char *const *argv)
{
	struct vrms_error why = {""};

	vrms_task_print_command(task, argv);
	if (!task->options.dry_run && run_program(argv, &why) < 0) {
		printf("left to you: %s\n", why.text);
		return false;
	}
	return true;
}

static bool switch_off(struct vrms_task *task, const char *unit)
{
	return !vrms_host_has_systemd() ||
	       run_program(VRMS_ARGV("systemctl", "cat", unit), NULL) < 0 ||
	       print_and_run(task, VRMS_ARGV("systemctl", "disable", "--now", unit));
}

/* Returns true if no vrmsd runs.  One that systemd has not started cannot be stopped here, so it is
 * at least asked to restore the configured token. */
static bool is_daemon_gone(void)
{
	json_t *reply VRMS_CLEANUP(json_decrefp) = NULL;
	struct vrms_error why = {""};
	int rc = vrms_ipc_ask(json_pack("{s:s, s:b}", "command", "tune", "on", 0), &reply, &why);

	if (rc != -ECONNREFUSED) {
		printf("left to you: stop vrmsd, which systemd has not started (%s)\n",
		       rc == 0 ? "tuning is off now" : why.text);
	}
	return rc == -ECONNREFUSED;
}

/* Releases the backup bitmaps of the VMs that run on this host.  A VM that is only defined here may
 * have its images open on another host. */
static bool release_bitmaps(struct vrms_task *task)
{
	struct vrms_child_result list VRMS_CLEANUP(vrms_child_result_done) = {0};
	bool is_done = true;

	if (getenv("VRMS_BACKUP_REPOSITORY") == NULL &&
	    access(VRMS_CONFDIR "/backup.conf", F_OK) < 0) {
		puts("no repository is known here; if VMs were backed up, set "
		     "VRMS_BACKUP_REPOSITORY and repeat");
		return true;
	}
	if (VRMS_CHILD_RUN(PROGRAM_MS, &list, NULL, "virsh", "list", "--name") < 0 ||
	    list.exit_code != 0) {
		puts("left to you: the bitmaps of backups, since \"virsh list\" fails");
		return false;
	}
	for (char *rest, *vm = strtok_r(list.output, "\n", &rest); vm != NULL;
	     vm = strtok_r(NULL, "\n", &rest)) {
		is_done =
		    print_and_run(task, VRMS_ARGV("vrms-backup", "release", "--", vm)) && is_done;
	}
	return is_done;
}

static int leave_host(struct vrms_task *task)
{
	if (!task->options.dry_run && geteuid() != 0) {
		return vrms_error_set(task->error, -EPERM,
				      "only root can stop this host's services");
	}
	char *cib VRMS_CLEANUP(vrms_freep) = NULL;

	/* Only vrmsd can finish a move.  A host that is in no cluster any more has nothing to
	 * check. */
	if (vrms_cib_fetch(&cib, NULL) == 0 && check_vms(cib, VRMS_STATE_REFUSE, task->error) < 0) {
		return -EBUSY;
	}
	bool is_done = switch_off(task, "vrms-backup.timer");

	is_done = switch_off(task, "vrms-backup.service") && is_done;
	is_done = release_bitmaps(task) && is_done;
	is_done = switch_off(task, "vrmsd.service") && is_done;
	if (!task->options.dry_run && !is_daemon_gone()) {
		return VRMS_EXIT_NOT_SO;
	}
	int rc = task->options.dry_run ? 0 : vrms_setup_forget_host(task);

	return rc < 0 ? rc : is_done ? VRMS_EXIT_OK : VRMS_EXIT_NOT_SO;
}

static int run_leave(struct vrms_task *task)
{
	const char *what = task->args[0];
	bool is_host = strcmp(what, "host") == 0, is_whole = strcmp(what, "cluster") == 0;

	if (!is_host && !is_whole && strcmp(what, "fencing") != 0) {
		return vrms_error_set(task->error, -EINVAL, "'%s' is not host, fencing or cluster",
				      what);
	}
	if ((is_host || is_whole) && vrms_vg_is_any()) {
		return vrms_error_set(
		    task->error, -EBUSY,
		    "no other agent activates volumes: move those disks into files and give the "
		    "groups up (vrms storage list); see vrms-leave(8)");
	}
	if (task->options.dry_run) {
		puts("a dry run; these would be the steps:");
	}
	return is_host ? leave_host(task)
		       : leave_cluster(is_whole, task->options.dry_run, task->error);
}

const struct vrms_command *vrms_leave_rows(void)
{
	static const struct vrms_param options[] = {VRMS_OPTION_DRY_RUN};
	static const struct vrms_command rows[] = {
	    {"leave", "host|fencing|cluster",
	     "remove VRMS from the cluster while the VMs keep running",
	     .details = "First run \"vrms leave host\" on every host, and then \"vrms leave "
			"cluster\" once. See vrms-leave(8).",
	     VRMS_PLAIN_TASK(run_leave), .example = "vrms leave host --dry-run",
	     VRMS_COMMON_OPTIONS(options)},
	    {NULL},
	};

	return rows;
}
