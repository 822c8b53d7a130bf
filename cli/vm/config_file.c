/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cli/vm/config_file.h"

#include <sys/stat.h>
#include <unistd.h>

#include "cli/status/definitions.h"
#include "cli/domain/hosts.h"
#include "cli/domain/explain.h"
#include "common/file.h"

static bool may_get(struct vrms_errand *errand, const struct vrms_machine *machine,
		    const char *host)
{
	int resource = vrms_machine_resource(errand, machine);

	if (machine->id == NULL) {
		return strcmp(host, machine->host) == 0;
	}
	if (errand->options.only != NULL) {
		return strstr(vrms_errand_text(errand, ",%s,", errand->options.only),
			      vrms_errand_text(errand, ",%s,", host)) != NULL;
	}
	int node = vrms_cib_find_node(errand->cib, host);

	return node >= 0 && (resource < 0 || !vrms_why_is_banned(errand->cib, resource, node));
}

static int conclude(struct vrms_errand *errand, const json_t *problems, const char *text)
{
	vrms_errand_say_all(errand, "reasons", problems);
	return json_array_size(problems) == 0 || errand->options.force
		   ? 0
		   : vrms_error_set(errand->error, -ENODEV, "%s", text);
}

static void tell_unchecked(struct vrms_errand *errand, const struct vrms_machine *machine,
			   const json_t *answers)
{
	for (int i = 0; errand->cib != NULL && i < vrms_cib_node_count(errand->cib); i++) {
		const struct vrms_cib_node *node = vrms_cib_node(errand->cib, i);
		bool is_afar =
		    json_is_true(json_object_get(json_object_get(answers, node->name), "afar"));

		if ((is_afar || !node->is_online) && node->kind != VRMS_CIB_NODE_GUEST &&
		    may_get(errand, machine, node->name)) {
			vrms_errand_say(errand, "notes", "%s %s", node->name,
					is_afar
					    ? "has no vrmsd: its files and bridges were not checked"
					    : "is offline and was not checked");
		}
	}
}

int vrms_config_check_hosts(struct vrms_errand *errand, const struct vrms_machine *machine,
			    const char *xml, json_t *planned)
{
	json_auto_t *problems = json_array();
	const char *host;
	int sharing = 0, count = 0;

	vrms_errand_progress(errand, "asking the hosts");
	json_t *answers = vrms_hosts_ask_all(errand, machine,
					     vrms_hosts_fit_request(errand, machine, xml, planned));
	json_t *home = NULL, *fit;

	json_object_foreach(answers, host, fit)
	{
		if (may_get(errand, machine, host)) {
			home = home ?: fit;
			vrms_hosts_judge_fit(host, fit, home, problems);
			sharing += json_equal(json_object_get(fit, "unshared"),
					      json_object_get(home, "unshared"));
			count++;
		}
	}
	if (json_object_size(planned) == 0 || errand->options.dry_run != NULL) {
		tell_unchecked(errand, machine, answers);
	}
	/* Hosts that are containers of one kernel share a local file system, which libvirt cannot
	 * know. */
	if (count > 1 && sharing == count &&
	    json_object_size(json_object_get(home, "unshared")) > 0) {
		json_object_update_missing_new(machine->params,
					       json_pack("{ss}", "migrate_options", "--unsafe"));
	}
	return conclude(errand, problems,
			vrms_errand_text(errand, "%s can run %s%s",
					 count > 1 ? "not every host" : "no host", machine->name,
					 count > 1 ? "; --only NODE,... keeps it to the others"
						   : ""));
}

/* The name under which vrmsd spreads the file; NULL: it does not. */
static const char *spread_name(struct vrms_errand *errand, const char *path)
{
	const char *file = basename(path);
	const char *name =
	    vrms_errand_text(errand, "%.*s", (int)((strrchr(file, '.') ?: file) - file), file);

	return strcmp(path, vrms_errand_text(errand, VRMS_DEFINITIONS_FOLDER "/%s.xml", name)) == 0
		   ? name
		   : NULL;
}

/* xml NULL: removes it. */
static int write_file(struct vrms_errand *errand, const char *path, const char *xml)
{
	const char *name = spread_name(errand, path);
	char *real VRMS_CLEANUP(vrms_freep) = realpath(path, NULL);
	struct stat status;

	if (name != NULL) {
		return xml != NULL ? vrms_definitions_put(name, xml, NULL, errand->error)
				   : vrms_definitions_remove(name, NULL, errand->error);
	}
	if (xml == NULL) {
		return unlink(path) < 0 ? vrms_error_errno(errand->error, -errno, "%s", path) : 0;
	}
	return vrms_file_write(real ?: path, xml, strlen(xml),
			       stat(path, &status) == 0 ? status.st_mode & 0777 : 0600,
			       errand->error);
}

/* A host without vrmsd cannot be asked; it has a shared file, perhaps, but never a spread one. */
static int check_copies(struct vrms_errand *errand, const struct vrms_machine *machine,
			const char *xml)
{
	json_t *answers = vrms_hosts_ask_all(errand, machine,
					     json_pack("{ss ss ss}", "verb", "compare", "path",
						       machine->config, "xml", xml)),
	       *answer;
	json_auto_t *problems = json_array();
	const char *host;

	json_object_foreach(answers, host, answer)
	{
		if (may_get(errand, machine, host) &&
		    (spread_name(errand, machine->config) != NULL ||
		     !json_is_true(json_object_get(answer, "afar")))) {
			vrms_hosts_judge_fit(host, answer, NULL, problems);
		}
	}
	return conclude(
	    errand, problems,
	    "the definition has not reached every host; --force leaves the copying to you");
}

int vrms_config_put(struct vrms_errand *errand, const struct vrms_machine *machine, const char *xml,
		    const char *old)
{
	const char *path = machine->config;

	if (machine->id != NULL && old == NULL && access(path, F_OK) == 0) {
		return vrms_error_set(errand->error, -EEXIST, "%s exists already", path);
	}
	if (errand->options.dry_run != NULL) {
		vrms_errand_say(errand, "commands", "%s <<'END OF XML'%s",
				machine->id == NULL
				    ? "virsh define /dev/stdin"
				    : vrms_errand_text(errand, "cat >%s",
						       vrms_errand_quote(errand, path)),
				machine->id == NULL ? "" : " # for every host");
		vrms_errand_say_lines(errand, "commands",
				      vrms_errand_text(errand, "%s\nEND OF XML", xml));
		return 0;
	}
	if (machine->id == NULL) {
		return vrms_hosts_ask(errand, machine, machine->host,
				      json_pack("{ss ss}", "verb", "define", "xml", xml), NULL);
	}
	int rc = write_file(errand, path, xml);

	if (rc < 0) {
		return rc != -ECONNREFUSED || old != NULL
			   ? rc
			   : vrms_error_wrap(errand->error, rc,
					     "name a shared folder by --config-folder, for nothing "
					     "spreads the definition");
	}
	vrms_errand_push_undo(errand,
			      (struct vrms_errand_undo){
				  write_file, path, old,
				  old == NULL
				      ? vrms_errand_text(errand, "rm %s # on every host",
							 vrms_errand_quote(errand, path))
				      : vrms_errand_text(errand,
							 "vrms vm edit %s # back to what it was",
							 machine->id)});
	return check_copies(errand, machine, xml);
}

int vrms_config_remove(struct vrms_errand *errand, const char *path)
{
	if (spread_name(errand, path) == NULL) {
		vrms_errand_say(errand, "notes", "%s stays: vrmsd does not keep it", path);
		return 0;
	}
	return errand->options.dry_run != NULL ? vrms_errand_call(errand, VRMS_ARGV("rm", path))
					       : write_file(errand, path, NULL);
}
