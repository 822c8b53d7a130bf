/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cli/domain/backups.h"

#include <sys/stat.h>
#include <unistd.h>

#include "backup/policy/policy.h"
#include "cli/base/script.h"
#include "cli/domain/disk_guard.h"
#include "cli/domain/hosts.h"
#include "cli/domain/requests.h"
#include "cluster/vm_users.h"
#include "common/child.h"
#include "common/file.h"
#include "common/ini.h"
#include "common/word_list.h"
#include "common/text.h"
#include "pacemaker/cib_vm_settings.h"
#include "quorum/api/gather.h"
#include "common/alloc.h"
#include "common/host.h"
#include "common/interrupt.h"

#define POLICIES VRMS_CONFDIR "/backup.conf"

enum { POLICIES_BYTES_MAX = 1 << 20, OUTPUT_BYTES_MAX = 1 << 28, ARGS_MAX = 256 };
enum { RENAME_WAIT_MS = 24 * 60 * 60 * 1000 };

/* A command line of vrms-backup.  Some of its arguments point into the parsed backup.conf. */
struct command_line {
	const char *argv[ARGS_MAX + 1];
	size_t count;
	struct vrms_policies *policies;
};

static void command_line_done(struct command_line *command_line)
{
	vrms_policies_free(command_line->policies);
}

static void add(struct command_line *command_line, const char *const *more)
{
	while (*more != NULL && command_line->count < ARGS_MAX) {
		command_line->argv[command_line->count++] = *more++;
	}
}

static void add_option(struct command_line *command_line, const char *option, const char *value)
{
	if (value != NULL && value[0] != '\0') {
		add(command_line, VRMS_ARGV(option, value));
	}
}

static int build(struct command_line *command_line, const char *command, const char *repository,
		 const char *key_file, struct vrms_error *error)
{
	char *text VRMS_CLEANUP(vrms_freep) = NULL;
	int rc = vrms_text_read(POLICIES, POLICIES_BYTES_MAX, &text, NULL, error);

	if (rc < 0 && rc != -ENOENT) {
		return rc;
	}
	rc = vrms_policies_parse(text ?: "", POLICIES, &command_line->policies, error);
	if (rc < 0) {
		return rc;
	}
	const struct vrms_policies *file = command_line->policies;

	repository = repository ?: file->repository;
	add(command_line, VRMS_ARGV("vrms-backup", command, "--repository", repository));
	add_option(command_line, "--key-file", key_file);
	if (key_file == NULL && strcmp(repository, file->repository) == 0) {
		add_option(command_line, "--key-file", file->key_file);
		add_option(command_line, "--key-command", file->key_command);
	}
	if (repository[0] == '\0') {
		return vrms_error_set(error, -ENOENT,
				      "no repository for backups is named in " POLICIES
				      ": run \"vrms setup --backups DIR\", or \"vrms backup init\" "
				      "outside a cluster");
	}
	return 0;
}

static int build_for_task(struct vrms_task *task, struct command_line *command_line,
			  const char *command)
{
	return build(command_line, command, vrms_vm_options(task)->repository,
		     vrms_vm_options(task)->key_file, task->error);
}

/* Runs vrms-backup and parses its output.  Exit status 3 reports an alarm, and the output is valid
 * then too. */
static int read_json(const char *const *argv, int64_t timeout_ms, json_t **ret_value,
		     struct vrms_error *error)
{
	struct vrms_child_result result VRMS_CLEANUP(vrms_child_result_done) = {0};
	int rc = vrms_child_run(&(struct vrms_child_spec){.argv = argv,
							  .timeout_ms = timeout_ms,
							  .output_max = OUTPUT_BYTES_MAX},
				&result, error);

	if (rc < 0) {
		return rc;
	}
	*ret_value = result.exit_code == 0 || result.exit_code == 3
			 ? json_loads(result.output, 0, NULL)
			 : NULL;
	if (*ret_value == NULL) {
		const char *last = vrms_child_last_line(result.errors);

		return vrms_error_set(error, -EIO, "%s",
				      last[0] != '\0' ? last : "vrms-backup has given no answer");
	}
	return 0;
}

int vrms_backups_check(struct vrms_task *task)
{
	struct command_line command_line VRMS_CLEANUP(command_line_done) = {0};

	return build_for_task(task, &command_line, "list");
}

const char *vrms_backups_find_timer_problem(void)
{
	enum { SYSTEMCTL_MS = 10000 };

	if (!vrms_host_has_systemd()) {
		return "without systemd's timer, cron has to run \"vrms backup schedule run\"";
	}
	return VRMS_CHILD_CHECK(SYSTEMCTL_MS, NULL, "systemctl", "is-active", "vrms-backup.timer") <
		       0
		   ? "the timer is off; run \"vrms backup schedule install-timers\" on each host"
		   : NULL;
}

int vrms_backups_query(struct vrms_task *task, const char *command, const char *vm,
		       int64_t timeout_ms, json_t **ret_rows)
{
	struct command_line command_line VRMS_CLEANUP(command_line_done) = {0};
	int rc = build_for_task(task, &command_line, command);

	if (rc < 0) {
		return rc;
	}
	add(&command_line, VRMS_ARGV("--json", "--", vm));
	rc = read_json(command_line.argv, timeout_ms, ret_rows, task->error);
	if (rc == 0) {
		vrms_task_own(task, *ret_rows);
	}
	return rc;
}

static int build_take(struct command_line *command_line, const json_t *request,
		      struct vrms_error *error)
{
	int rc =
	    build(command_line, "take", json_string_value(json_object_get(request, "repository")),
		  json_string_value(json_object_get(request, "key_file")), error);

	if (rc < 0) {
		return rc;
	}
	add_option(command_line, "--connect", vrms_field_text(request, "uri"));
	add_option(command_line, "--scratch", command_line->policies->scratch);
	add(command_line,
	    VRMS_ARGV("--lock-wait", "10min", "--note", vrms_field_text(request, "note"),
		      vrms_field_true(request, "keep") ? "--keep" : NULL));
	add(command_line, VRMS_ARGV(vrms_field_true(request, "policy") ? "--policy" : NULL));
	add(command_line, VRMS_ARGV("--json", "--", vrms_field_text(request, "name")));
	return 0;
}

/* Escapes a word for systemd, which reads "$$" as a dollar sign (systemd.service(5), "Command
 * lines"). */
static const char *double_dollars(const char *word, json_t *owned)
{
	char *text VRMS_CLEANUP(vrms_freep) = vrms_xcalloc(strlen(word) + 1, 2);

	for (char *end = text; *word != '\0'; word++) {
		end = *word == '$' ? stpcpy(end, "$$") : mempcpy(end, word, 1);
	}
	json_t *copy = vrms_json_message("%s", text);

	json_array_append_new(owned, copy);
	return json_string_value(copy);
}

/* vrmsd's systemd unit allows neither the memory that a backup needs nor writing to the repository.
 * So the backup runs in a transient unit of its own. */
int vrms_request_take(struct vrms_request_call *call)
{
	struct command_line command_line VRMS_CLEANUP(command_line_done) = {0};
	bool needs_unit = getenv("INVOCATION_ID") != NULL && vrms_host_has_systemd();
	json_auto_t *owned = json_array();
	json_t *point = NULL;

	if (needs_unit) {
		add(&command_line,
		    VRMS_ARGV("systemd-run", "--quiet", "--wait", "--pipe", "--collect", "--"));
	}
	int rc = build_take(&command_line, call->request, call->error);

	if (rc < 0) {
		return rc;
	}
	for (size_t i = 0; needs_unit && i < command_line.count; i++) {
		command_line.argv[i] = double_dollars(command_line.argv[i], owned);
	}
	rc = read_json(command_line.argv, VRMS_GATHER_TIMEOUT_MS_MAX, &point, call->error);
	json_object_set_new(call->answer, "point", point);
	return rc;
}

int vrms_backups_take(struct vrms_task *task, const struct vrms_managed_vm *vm, const char *note,
		      enum vrms_backups_kind kind, json_t **ret_point)
{
	struct command_line command_line VRMS_CLEANUP(command_line_done) = {0};
	json_auto_t *request =
	    json_pack("{ss ss ss sb sb ss* ss* ss* si}", "verb", "take", "name", vm->name, "note",
		      note, "keep", kind == VRMS_BACKUPS_KEPT, "policy",
		      kind == VRMS_BACKUPS_BY_POLICY, "uri",
		      vrms_hosts_param(task, vm, "hypervisor"), "repository",
		      vrms_task_path(task, vrms_vm_options(task)->repository), "key_file",
		      vrms_task_path(task, vrms_vm_options(task)->key_file), "timeout_ms",
		      VRMS_GATHER_TIMEOUT_MS_MAX);
	const char *host = vm->host ?: vrms_hosts_here(task);
	json_t *answer = NULL;
	int rc = build_take(&command_line, request, task->error);

	*ret_point = NULL;
	if (rc < 0) {
		return rc;
	}
	rc = vrms_managed_vm_check_no_domain(task, vm);
	if (rc < 0) {
		return rc;
	}
	if (vrms_task_sleep(task, 0) < 0) {
		return -EINTR;
	}
	if (task->options.dry_run) {
		VRMS_SAY(task, "on %s:", host);
		vrms_task_print_command(task, command_line.argv);
		return 0;
	}
	vrms_task_progress(task, "%s is making a restore point; Ctrl-C does not stop that", host);
	vrms_interrupt_set_fatal(task->undo_count == 0);
	rc = vrms_hosts_ask(task, vm, host, json_incref(request), &answer);
	vrms_interrupt_set_fatal(false);
	*ret_point = json_object_get(answer, "point");
	return rc;
}

const char *vrms_backups_name(struct vrms_task *task, const char *vm, const json_t *point)
{
	return point == NULL
		   ? vrms_task_text(task, "%s@latest", vm)
		   : vrms_task_text(task, "%s@%lld", vm, vrms_field_int(point, "sequence"));
}

static void add_connect(struct vrms_task *task, struct command_line *command_line,
			const struct vrms_managed_vm *vm)
{
	add_option(command_line, "--connect",
		   vm != NULL ? vrms_hosts_param(task, vm, "hypervisor")
			      : vrms_vm_options(task)->connect);
}

int vrms_backups_pair(struct vrms_task *task, const struct vrms_managed_vm *vm, const json_t *point,
		      json_t **ret_pairs)
{
	struct command_line command_line VRMS_CLEANUP(command_line_done) = {0};
	int rc = build_for_task(task, &command_line, "show");

	if (rc < 0) {
		return rc;
	}
	add_connect(task, &command_line, vm);
	add(&command_line,
	    VRMS_ARGV("--pairs", "--json", "--", vrms_backups_name(task, vm->name, point)));
	rc = read_json(command_line.argv, VRMS_BACKUPS_LIST_MS, ret_pairs, task->error);
	if (rc == 0) {
		vrms_task_own(task, *ret_pairs);
	}
	return rc;
}

int vrms_backups_run(struct vrms_task *task, const struct vrms_managed_vm *vm, const char *command,
		     const char *const *options, json_t *targets, const char *point)
{
	struct command_line command_line VRMS_CLEANUP(command_line_done) = {0};
	int rc = build_for_task(task, &command_line, command);

	if (rc < 0) {
		return rc;
	}
	if (targets != NULL) {
		add_connect(task, &command_line, vm);
	}
	VRMS_EACH_MEMBER (part, path, targets) {
		add_option(&command_line, "--disk",
			   vrms_task_text(task, "%s=%s", part, json_string_value(path)));
	}
	if (!vrms_text_is(options[0], "--lock-wait")) {
		add(&command_line, VRMS_ARGV("--lock-wait", "10min"));
	}
	add(&command_line, options);
	if (point != NULL) {
		add(&command_line, VRMS_ARGV("--", point));
	}
	if (command_line.count == ARGS_MAX) {
		return vrms_error_set(task->error, -E2BIG, "%s has too many disks", point);
	}
	return vrms_task_spawn(task, command_line.argv);
}

int vrms_backups_restore(struct vrms_task *task, const struct vrms_managed_vm *vm,
			 const json_t *point, json_t *targets)
{
	setenv(VRMS_USERS_CONFIRMED, "1", 1);
	return vrms_backups_run(task, vm, "restore", VRMS_ARGV("--overwrite"), targets,
				vrms_backups_name(task, vm->name, point));
}

/* ---- the policies */

bool vrms_backups_has_policy(struct vrms_task *task, const char *vm)
{
	struct command_line command_line VRMS_CLEANUP(command_line_done) = {0};

	return build_for_task(task, &command_line, "list") == 0 &&
	       vrms_policies_find(command_line.policies, vm) != NULL;
}

bool vrms_backups_has_section(struct vrms_task *task, const char *vm)
{
	struct command_line command_line VRMS_CLEANUP(command_line_done) = {0};

	return build_for_task(task, &command_line, "list") == 0 &&
	       vrms_policies_has_section(command_line.policies, vm);
}

bool vrms_backups_is_declined(struct vrms_task *task, const struct vrms_managed_vm *vm)
{
	int resource = vrms_managed_vm_resource(task, vm);

	if (vrms_backups_has_section(task, vm->name)) {
		return !vrms_backups_has_policy(task, vm->name);
	}
	return resource >= 0 &&
	       strcasecmp(vrms_cib_vm_setting(task->cib, resource, VRMS_BACKUPS_META) ?: "",
			  "no") == 0;
}

static const char *section_of(struct vrms_task *task, const char *vm, const char *how_often)
{
	return vrms_task_text(task, "\n[vm \"%s\"] # by vrms vm\n%s = %s\n", vm,
			      strcmp(how_often, "no") == 0 ? "backup" : "incremental", how_often);
}

/* Replaces backup.conf, unless the text would be refused there. */
static int write_policies(struct vrms_task *task, const char *text)
{
	struct vrms_policies *policies VRMS_CLEANUP(vrms_policies_freep) = NULL;
	struct stat status;
	int rc = vrms_policies_parse(text, POLICIES, &policies, task->error);

	if (rc < 0) {
		return rc;
	}
	if (task->options.dry_run) {
		vrms_script_write(task, POLICIES, text, false);
		return 0;
	}
	if (stat(POLICIES, &status) < 0) {
		return vrms_error_errno(task->error, -errno, POLICIES);
	}
	vrms_interrupt_defer();
	return vrms_file_write_text(POLICIES, text, status.st_mode & 0777, task->error);
}

int vrms_backups_set_policy(struct vrms_task *task, const char *vm, const char *how_often)
{
	char *old VRMS_CLEANUP(vrms_freep) = NULL;

	if (access(POLICIES, F_OK) < 0) {
		return 0;
	}
	int rc = vrms_text_read(POLICIES, POLICIES_BYTES_MAX, &old, NULL, task->error);
	const char *text = old;

	for (const char *const *word = VRMS_ARGV(VRMS_BACKUPS_INTERVALS); rc == 0 && *word != NULL;
	     word++) {
		const char *section = section_of(task, vm, *word), *found = strstr(text, section);
		const char *behind = found == NULL ? NULL : found + strlen(section);

		/* A section to which the administrator has added lines is left alone. */
		if (found != NULL && strchr("[", behind[strspn(behind, "\n")]) != NULL) {
			text = vrms_task_text(task, "%.*s%s", (int)(found - text), text, behind);
		}
	}
	if (rc < 0 || (text == old && how_often == NULL)) {
		return rc;
	}
	return write_policies(task,
			      vrms_task_text(task, "%s%s", text,
					     how_often == NULL ? ""
							       : section_of(task, vm, how_often)));
}

/* Returns the header with `name` added or taken out, or NULL if its section is not that of `vm`.
 * `names` is the text between its brackets. */
static const char *rewrite_header(struct vrms_task *task, char *names, const char *vm,
				  const char *name, bool is_named)
{
	char quoted[2 * VRMS_POLICY_NAME_BYTES + 4];
	const char *header = "[vm";
	bool has_vm = false, has_name = false;

	if (strcasecmp(vrms_ini_word(&names, " \t") ?: "", "vm") != 0) {
		return NULL;
	}
	for (const char *word; (word = vrms_ini_word(&names, " \t")) != NULL;) {
		has_vm |= strcmp(word, vm) == 0;
		has_name |= strcmp(word, name) == 0;
		if (strcmp(word, name) != 0) {
			header = vrms_task_text(task, "%s %s", header,
						vrms_ini_quote(word, quoted, sizeof(quoted)));
		}
	}
	if (!has_vm || has_name == is_named) {
		return NULL;
	}
	return vrms_task_text(task, "%s%s%s]", header, is_named ? " " : "",
			      is_named ? vrms_ini_quote(name, quoted, sizeof(quoted)) : "");
}

int vrms_backups_name_in_section(struct vrms_task *task, const char *vm, const char *name,
				 bool is_named)
{
	struct vrms_ini ini VRMS_CLEANUP(vrms_ini_done) = {0};
	char *text VRMS_CLEANUP(vrms_freep) = NULL;
	int rc = vrms_text_read(POLICIES, POLICIES_BYTES_MAX, &text, NULL, task->error);

	if (rc < 0) {
		return rc == -ENOENT ? 0 : rc;
	}
	rc = vrms_ini_begin(&ini, POLICIES, text, task->error);
	while (rc == 0 && vrms_ini_next(&ini)) {
		const char *begin = text + (ini.text - ini.copy), *end = begin + strlen(ini.text);
		char *names = NULL;

		rc = vrms_ini_section(&ini, &names, task->error);
		const char *header = rewrite_header(task, names, vm, name, is_named);

		if (header != NULL) {
			rc = write_policies(task,
					    vrms_task_text(task, "%.*s%s%s", (int)(begin - text),
							   text, header, end));
			return rc < 0 ? rc
				      : vrms_task_call(task, VRMS_ARGV("vrms-backup", "schedule",
								       "sync"));
		}
	}
	return rc < 0 ? vrms_ini_fail(&ini, rc, task->error) : 0;
}

int vrms_backups_rename(struct vrms_task *task, const char *old, const char *name, const char *uuid)
{
	const char *last = NULL;
	json_t *points = NULL;
	int rc = vrms_backups_check(task);

	if (rc < 0) {
		return rc == -ENOENT ? 0 : rc;
	}
	rc = vrms_backups_query(task, "list", NULL, VRMS_BACKUPS_LIST_MS, &points);
	VRMS_EACH (point, points) {
		last = vrms_field_is(point, "vm", old) ? vrms_field_text(point, "uuid") : last;
	}
	if (rc < 0 || last == NULL || (last[0] != '\0' && strcasecmp(last, uuid) != 0)) {
		return rc;
	}
	/* The rename waits for the backups of all VMs, which can take hours. */
	const char *wait =
	    vrms_task_text(task, "%lldms", (long long)(task->options.timeout_ms ?: RENAME_WAIT_MS));

	return vrms_backups_run(task, NULL, "rename",
				VRMS_ARGV("--lock-wait", wait, "--", old, name), NULL, NULL);
}
