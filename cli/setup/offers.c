/* Plans what "vrms setup" does only at the administrator's wish: leaving sick hosts, scheduled
 * backups, and fail-over lists that vrmsd keeps current.  The last two need each host, so their
 * answers are kept in setup's record.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#include <errno.h>

#include "backup/policy/policy.h"
#include "cli/domain/backups.h"
#include "cli/setup/setup.h"
#include "common/host.h"
#include "common/ini.h"
#include "common/printable.h"
#include "common/text.h"
#include "pacemaker/cib_sick.h"
#include "pacemaker/cib_vm_settings.h"

#define TIMER "vrms-backup.timer"

enum { FILE_BYTES_MAX = 1 << 20 };

/* The other hosts of a first setup follow the first one, and are not asked again. */
static bool is_open(const struct vrms_setup *setup, const char *answer)
{
	const char *hosts = vrms_cib_property(setup->facts.cib, VRMS_SETUP_HOSTS);

	return answer == NULL && (hosts == NULL || vrms_setup_has_word(hosts, setup->host));
}

/* A run that has failed before its change of the CIB has applied its answer only on this host. */
static const char *resume(struct vrms_setup *setup, const char *property, const char *option)
{
	const char *answer = vrms_setup_pending(setup, property);

	if (answer != NULL) {
		VRMS_SETUP_NOTE(setup, "The unfinished last run has chosen \"%s %s\", which stays.",
				option, answer);
	}
	return answer;
}

void vrms_setup_choose_plan(struct vrms_setup *setup, const char *typed)
{
	typed = typed ?: resume(setup, VRMS_SETUP_PLAN, "--plan");
	setup->plan = typed ?: vrms_cib_property(setup->facts.cib, VRMS_SETUP_PLAN);
	if (!vrms_setup_has_word("keep advise", setup->plan ?: "")) {
		setup->plan = NULL;
	}
	if (!is_open(setup, setup->plan) || vrms_setup_conf_has(setup, "plan")) {
		return;
	}
	if (vrms_task_offer(setup->task,
			    "vrmsd can keep the fail-over lists current, so that each new VM gets "
			    "one. It then\nalso migrates VMs where one that has failed over finds "
			    "no room. Allow that?")) {
		setup->plan = "keep";
	} else {
		vrms_setup_note(setup,
				"A VM that is added later gets no fail-over list before \"vrms "
				"plan --apply\" or \"vrms setup --plan keep\".");
	}
}

void vrms_setup_choose_sick_hosts(struct vrms_setup *setup)
{
	const struct vrms_cib *cib = setup->facts.cib;

	if (!is_open(setup, vrms_cib_property(cib, VRMS_CIB_SICK_PROPERTY))) {
		return;
	}
	setup->leaves_sick_hosts =
	    vrms_check_count_vms(cib) == 0 ||
	    vrms_task_offer(
		setup->task,
		"vrmsd can move the VMs from a host that has lost its storage or the "
		"guests' network.\nIt fences a host whose storage stays away. Allow that?");
	if (!setup->leaves_sick_hosts) {
		vrms_setup_note(setup, "VMs stay on a host without storage or network before "
				       "\"vrms doctor --fix host.unprobed\".");
	}
}

/* ---- backups */

struct conf {
	const char *text, *repository; /* "" if there is none */
	bool prunes;
};

static int read_conf(struct vrms_setup *setup, struct conf *ret_conf)
{
	struct vrms_policies *policies VRMS_CLEANUP(vrms_policies_freep) = NULL;
	char *text VRMS_CLEANUP(vrms_freep) = NULL;
	int rc = vrms_text_read(VRMS_SETUP_BACKUP_CONF, FILE_BYTES_MAX, &text, NULL, setup->error);

	if (rc < 0 && rc != -ENOENT) {
		return rc;
	}
	rc = vrms_policies_parse(text ?: "", VRMS_SETUP_BACKUP_CONF, &policies, setup->error);
	if (rc == 0) {
		*ret_conf = (struct conf){VRMS_SETUP_TEXT("%s", text ?: ""),
					  VRMS_SETUP_TEXT("%s", policies->repository),
					  policies->prune.count > 0};
	}
	return rc;
}

static bool has_timer(void)
{
	return vrms_host_has_systemd() &&
	       vrms_setup_shell("systemctl is-enabled " TIMER, NULL) == 0;
}

static const char *ask_repository(struct vrms_setup *setup)
{
	const char *text;
	struct conf conf;

	if (read_conf(setup, &conf) == 0 && conf.repository[0] != '\0') {
		const char *question = VRMS_SETUP_TEXT("Take scheduled backups into %s?",
						       vrms_printable(conf.repository).text);

		return vrms_task_offer(setup->task, question) ? conf.repository : NULL;
	}
	fputs("Scheduled backups need a repository: a directory on shared storage, with the same\n",
	      stderr);
	text = vrms_task_prompt(setup->task, "path on all hosts. Its path (Enter for no backups):");
	return text[0] != '\0' ? text : NULL;
}

static bool is_empty(const char *folder)
{
	return vrms_setup_shell(VRMS_SETUP_SHELL("test ! -e %s || test -z \"$(ls -A %s)\"", folder,
						 folder),
				NULL) == 0;
}

static int check_repository(struct vrms_setup *setup, const char *path, const char *known)
{
	if (!vrms_setup_is_plain_path(path)) {
		return vrms_error_set(setup->error, -EINVAL, "'%s' " VRMS_SETUP_NO_PLAIN_PATH,
				      vrms_printable(path).text);
	}
	if (known[0] != '\0' && strcmp(known, path) != 0) {
		return vrms_error_set(setup->error, -EEXIST, "the repository is %s already",
				      vrms_printable(known).text);
	}
	return 0;
}

static void note_rest(struct vrms_setup *setup)
{
	const struct vrms_cib *cib = setup->facts.cib;
	json_auto_t *without = json_array();

	VRMS_EACH_VM (vm, cib) {
		if (vrms_cib_vm_setting(cib, vm, VRMS_BACKUPS_META) == NULL) {
			vrms_field_append(without, vrms_cib_resource(cib, vm)->id);
		}
	}
	if (json_array_size(without) > 0) {
		VRMS_SETUP_NOTE(setup, "For backups of %s: \"vrms vm edit VM --backup daily\".",
				vrms_check_list(vrms_setup_pool(), without));
	}
}

/* Only a repository without points gets a retention.  Any host may have to prune, and the first
 * points may be taken before the last host is set up, so the record names the hosts that are left.
 * A host that joins later gets none, because the others may have other rules by then. */
static void plan_retention(struct vrms_setup *setup, const char *path, bool is_new,
			   const struct conf *conf)
{
	const char *left = vrms_cib_property(setup->facts.cib, VRMS_SETUP_PRUNE);
	bool has_conf = conf->text[0] != '\0';
	bool may_choose =
	    !has_conf || (conf->prunes && vrms_setup_pending(setup, VRMS_SETUP_PRUNE) != NULL);
	bool is_first = is_new && may_choose && is_empty(VRMS_SETUP_TEXT("%s/points", path));

	if (is_first || vrms_setup_has_word(left, setup->host)) {
		setup->prune_hosts = "";
		VRMS_EACH_NODE (node, setup->facts.cib) {
			if (strcmp(node->name, setup->host) != 0 &&
			    (is_first || vrms_setup_has_word(left, node->name))) {
				setup->prune_hosts =
				    VRMS_SETUP_TEXT("%s %s", setup->prune_hosts, node->name);
			}
		}
	}
	if (setup->prune_hosts != NULL && !has_conf) {
		setup->backup_conf =
		    VRMS_SETUP_TEXT("%sprune = daily" VRMS_SETUP_MARK "\n", setup->backup_conf);
		vrms_setup_step(setup,
				VRMS_SETUP_TEXT("Of each VM with scheduled backups, %d daily and "
						"%d weekly points are kept.",
						VRMS_POLICY_KEEP_DAILY, VRMS_POLICY_KEEP_WEEKLY),
				"#   in " VRMS_SETUP_BACKUP_CONF ": prune = daily", NULL);
	} else if (!conf->prunes) {
		VRMS_SETUP_NOTE(setup,
				"Nothing is pruned by %s, unless it gets such a policy from the "
				"other hosts. To choose a rule, put \"prune = daily\" and keep_ "
				"settings into backup.conf.",
				setup->host);
	}
}

/* A repository is made only in the run in which the administrator names it, because on a later
 * host an empty folder means that the storage is not shared. */
static int plan_host_backups(struct vrms_setup *setup, const char *path, bool is_new)
{
	const char *why = "A timer takes the backups that are due.";
	struct conf conf;
	char quoted[1024];
	int rc = read_conf(setup, &conf);

	if (rc < 0) {
		return rc;
	}
	rc = check_repository(setup, path, conf.repository);
	if (rc < 0) {
		return rc;
	}
	if (vrms_setup_shell("command -v vrms-backup", NULL) < 0) {
		return vrms_error_set(setup->error, -ENOENT,
				      "the package vrms-backup is not installed");
	}
	if (is_new && is_empty(path)) {
		vrms_setup_add_command(setup, why,
				       VRMS_SETUP_SHELL("vrms-backup init --repository %s", path),
				       NULL);
	} else {
		/* Only without --repository does vrms-backup take the key from backup.conf. */
		rc = vrms_setup_shell(conf.repository[0] != '\0'
					  ? "env -u VRMS_BACKUP_REPOSITORY vrms-backup list"
					  : VRMS_SETUP_SHELL("vrms-backup list --repository %s",
							     path),
				      setup->error);
	}
	if (rc == 0 && conf.repository[0] == '\0') {
		const char *line = VRMS_SETUP_TEXT("repository = %s",
						   vrms_ini_quote(path, quoted, sizeof(quoted)));

		setup->backup_conf = VRMS_SETUP_TEXT("%s" VRMS_SETUP_MARK "\n%s", line, conf.text);
		vrms_setup_step(setup, why,
				VRMS_SETUP_TEXT("#   in " VRMS_SETUP_BACKUP_CONF ": %s", line),
				NULL);
		note_rest(setup);
	}
	if (rc == 0) {
		plan_retention(setup, path, is_new, &conf);
	}
	return rc;
}

static void plan_timer(struct vrms_setup *setup)
{
	if (!vrms_host_has_systemd()) {
		vrms_setup_note(setup, "No systemd, so no timer: let cron run \"vrms backup "
				       "schedule run\" every ten minutes.");
	} else if (!has_timer()) {
		vrms_setup_add_command(setup, "A timer takes the backups that are due.",
				       "vrms-backup schedule install-timers",
				       "systemctl disable --now " TIMER
				       " && rm -f /etc/systemd/system/" TIMER ".d/times.conf");
	}
}

int vrms_setup_plan_backups(struct vrms_setup *setup, const char *typed)
{
	const char *recorded = vrms_cib_property(setup->facts.cib, VRMS_SETUP_BACKUPS);
	const char *pending = vrms_setup_pending(setup, VRMS_SETUP_BACKUPS);
	const char *path = typed ?: recorded;
	int rc = typed != NULL ? check_repository(setup, typed, recorded ?: "") : 0;

	setup->repository = path;
	if (rc < 0 || setup->conf_path == NULL) { /* a rehearsal has no host */
		return rc;
	}
	/* The last run may have failed just because it could not make the repository. */
	if (path == NULL && pending != NULL && !is_empty(pending)) {
		path = resume(setup, VRMS_SETUP_BACKUPS, "--backups");
	}
	if (is_open(setup, path) && !has_timer() &&
	    vrms_setup_shell("command -v vrms-backup", NULL) == 0) {
		path = vrms_task_is_interactive(setup->task) ? ask_repository(setup) : NULL;
		if (path == NULL) {
			vrms_setup_note(setup, "No timer takes scheduled backups before \"vrms "
					       "setup --backups DIR\".");
		}
	}
	if (path == NULL) {
		return 0;
	}
	rc = plan_host_backups(setup, path, recorded == NULL);
	if (rc == 0) {
		setup->repository = path;
		plan_timer(setup);
	} else if (typed == NULL) { /* the VMs are protected all the same */
		VRMS_SETUP_NOTE(setup, "No scheduled backups on %s: %s.", setup->host,
				setup->error->text);
		setup->is_incomplete = true;
		return 0;
	}
	return rc;
}
