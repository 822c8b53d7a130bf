/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cli/hosts/member.h"

#include <fnmatch.h>
#include <glob.h>
#include <grp.h>
#include <libgen.h>
#include <netdb.h>
#include <pwd.h>
#include <sys/stat.h>
#include <unistd.h>

#include "cli/doctor/remote_settings.h"
#include "cli/domain/hosts.h"
#include "cli/hosts/paths.h"
#include "cli/hosts/qdevice.h"
#include "cli/hosts/sbd.h"
#include "cli/hosts/services.h"
#include "cli/setup/setup.h"
#include "cluster/site_state.h"
#include "cluster/state_table.h"
#include "cluster/verbs.h"
#include "common/alloc.h"
#include "common/file.h"
#include "common/format.h"
#include "common/host.h"
#include "common/port.h"
#include "common/remote_hosts.h"
#include "pacemaker/cib.h"
#include "quorum/api/settings.h"
#include "quorum/corosync/corosync_file.h"

#define ASIDE ".before-vrms"

enum {
	FILE_BYTES_MAX = 1 << 20,
	CIB_BYTES_MAX = 1 << 28,
	CONNECT_MS = 60000,
	RUN_MS = 900000,
	AGENT_MS = 120000,
	MESSAGE_BYTES_MAX = 1 << 16
};

/* ---- files */

/* The file that is replaced stays beside the new one. */
static int write_file(const json_t *file, struct vrms_error *error)
{
	const char *path = vrms_field_text(file, "path");
	char *directory VRMS_CLEANUP(vrms_freep) = vrms_xstrdup(path);
	char *aside VRMS_CLEANUP(vrms_freep) = vrms_xasprintf("%s" ASIDE, path);
	char *old VRMS_CLEANUP(vrms_freep) = NULL;
	size_t size, old_size;
	char *content VRMS_CLEANUP(vrms_freep) = vrms_member_content(file, &size);
	int rc = vrms_file_mkdir_all(dirname(directory), 0755, error);

	if (rc == 0 && vrms_file_read(path, FILE_BYTES_MAX, &old, &old_size, NULL) == 0) {
		if (old_size == size && memcmp(old, content, size) == 0) {
			return 0;
		}
		rc = vrms_file_write(aside, old, old_size, 0600, error);
	}
	if (rc < 0) {
		return rc;
	}
	return vrms_file_write(path, content, size, vrms_field_int(file, "mode") & 0777, error);
}

static int set_group(const json_t *file, struct vrms_error *error)
{
	const char *path = vrms_field_text(file, "path");
	const struct group *group = getgrnam(vrms_field_text(file, "group"));
	const struct passwd *owner =
	    getpwnam(json_string_value(json_object_get(file, "owner")) ?: "root");

	if (group == NULL || owner == NULL) {
		return vrms_error_set(
		    error, -ENOENT,
		    "%s needs the group %s and its user, which Pacemaker's package makes", path,
		    vrms_field_text(file, "group"));
	}
	if (chown(path, owner->pw_uid, group->gr_gid) < 0 ||
	    chmod(path, vrms_field_int(file, "mode") & 0777) < 0) {
		return vrms_error_errno(error, -errno, "%s", path);
	}
	return 0;
}

static int set_aside(const char *path, struct vrms_error *error)
{
	if (access(path, F_OK) < 0) {
		return 0;
	}
	return vrms_file_rename(path, vrms_format("%s" ASIDE, path).text, error);
}

static int remove_matches(const char *pattern, struct vrms_error *error)
{
	glob_t found VRMS_CLEANUP(globfree) = vrms_glob(GLOB_BRACE, "%s", pattern);

	for (size_t i = 0; i < found.gl_pathc; i++) {
		if (unlink(found.gl_pathv[i]) < 0) {
			return vrms_error_errno(error, -errno, "%s", found.gl_pathv[i]);
		}
	}
	return 0;
}

/* ---- the verbs */

json_t *vrms_member_address_towards(const char *peer)
{
	struct vrms_route route;

	return vrms_route_find(peer, AF_UNSPEC, AI_NUMERICHOST, &route) ? json_string(route.from)
									: json_null();
}

/* Returns false for an address that no other host could reach. */
static bool print_address(const struct addrinfo *address, char ret_text[NI_MAXHOST])
{
	return getnameinfo(address->ai_addr, address->ai_addrlen, ret_text, NI_MAXHOST, NULL, 0,
			   NI_NUMERICHOST) == 0 &&
	       fnmatch("@(127.*|0.0.0.0|::|::1|*%*)", ret_text, FNM_EXTMATCH) != 0;
}

char *vrms_member_resolve(const char *name)
{
	const struct addrinfo hints = {.ai_socktype = SOCK_DGRAM};
	struct addrinfo *found = NULL;
	char text[NI_MAXHOST], *address = NULL;

	if (getaddrinfo(name, NULL, &hints, &found) != 0) {
		return NULL;
	}
	for (const struct addrinfo *at = found; at != NULL && address == NULL; at = at->ai_next) {
		address = print_address(at, text) ? vrms_xstrdup(text) : NULL;
	}
	freeaddrinfo(found);
	return address;
}

/* The ring may have names as addresses.  Corosync uses the first address of a name (totemip_parse()
 * in its totemip.c), even the 127.0.1.1 that Debian's installer gives to a host's own name. */
static bool has_address(const char *name)
{
	const struct addrinfo hints = {.ai_socktype = SOCK_DGRAM};
	struct addrinfo *found = NULL;
	char text[NI_MAXHOST];

	if (getaddrinfo(name, NULL, &hints, &found) != 0) {
		return false;
	}
	int fd VRMS_CLEANUP(vrms_closep) = socket(found->ai_family, SOCK_DGRAM | SOCK_CLOEXEC, 0);
	bool is_bound = fd >= 0 && print_address(found, text) &&
			bind(fd, found->ai_addr, found->ai_addrlen) == 0;

	freeaddrinfo(found);
	return is_bound;
}

/* libvirt keeps a pid file for each running domain, which also serves while its daemon is down.
 * driver.pid is that of the daemon (qemuStateInitialize() in its qemu_driver.c). */
static json_t *list_domains(void)
{
	json_t *names = json_array();
	glob_t found VRMS_CLEANUP(globfree) = vrms_glob(0, "/run/libvirt/qemu/*.pid");

	for (size_t i = 0; i < found.gl_pathc; i++) {
		const char *name = strrchr(found.gl_pathv[i], '/') + 1;

		if (strcmp(name, "driver.pid") != 0) {
			json_array_append_new(names,
					      vrms_json_message("%.*s", (int)(strlen(name) - 4),
								name));
		}
	}
	return names;
}

/* The kernel lists each socket as "NUMBER: ADDRESS:PORT PEER:PORT STATE" in hexadecimal, and the
 * state 1 is ESTABLISHED (Documentation/networking/proc_net_tcp.rst). */
static bool has_remote_connection(const char *table)
{
	char *text VRMS_CLEANUP(vrms_freep) = vrms_file_load(CIB_BYTES_MAX, "%s", table);
	bool is_found = false;
	unsigned port, state;

	for (char *rest = text, *line; !is_found && (line = strsep(&rest, "\n")) != NULL;) {
		is_found = sscanf(line, "%*s %*[0-9A-F]:%4x %*s %2x", &port, &state) == 2 &&
			   port == VRMS_CIB_REMOTE_PORT && state == 1;
	}
	return is_found;
}

static int look_at_key(json_t *answer, const char *name, const char *path, struct vrms_error *error)
{
	json_auto_t *files = json_array();
	int rc = vrms_member_add_file(files, path, path, error);

	json_object_set(answer, name, json_object_get(json_array_get(files, 0), "hex"));
	return rc;
}

static int look_at_remote_role(json_t *answer, struct vrms_error *error)
{
	int rc = look_at_key(answer, "remote_key", VRMS_REMOTE_KEY, error);

	if (rc < 0) {
		return rc;
	}
	vrms_field_set_bool(answer, "has_remoted", vrms_services_is_installed("pacemaker-remoted"));
	vrms_field_set_bool(answer, "is_connected",
			    has_remote_connection("/proc/net/tcp") ||
				has_remote_connection("/proc/net/tcp6"));
	json_object_update_new(answer, json_pack("{ss*ss*}", "remote_name", vrms_remote_own_name(),
						 "cluster_name", vrms_remote_cluster_name()));
	return look_at_key(answer, "relay_key", VRMS_REMOTE_RELAY_KEY_PATH, error);
}

static int look(const json_t *request, json_t *answer, struct vrms_error *error)
{
	json_auto_t *files = json_array();
	char *cib VRMS_CLEANUP(vrms_freep) = vrms_file_load(CIB_BYTES_MAX, VRMS_SAVED_CIB);
	int rc = vrms_member_add_file(files, VRMS_COROSYNC_FILE, VRMS_COROSYNC_FILE, error);

	json_object_set(answer, "conf", json_array_get(files, 0) ?: json_null());
	json_object_set_new(answer, "name", vrms_json_message("%s", vrms_own_name(NULL)));
	json_object_set_new(answer, "hostname", vrms_json_message("%s", vrms_host_name()));
	vrms_field_set_bool(answer, "is_remote", vrms_services_runs_remote());
	if (vrms_field_true(request, "quorum")) {
		vrms_field_set_bool(answer, "is_quorate",
				    VRMS_CHILD_CHECK(CONNECT_MS, NULL, "corosync-quorumtool", "-s",
						     "-i") == 0);
	}
	if (cib != NULL && vrms_field_has(request, "node")) {
		struct vrms_format name =
		    vrms_format(" uname=\"%s\"", vrms_field_text(request, "node"));

		vrms_field_set_bool(answer, "has_node", strcasestr(cib, name.text) != NULL);
	}
	json_object_set_new(answer, "domains", list_domains());
	vrms_field_set_bool(answer, "has_resources",
			    cib != NULL && strstr(cib, "<primitive") != NULL);
	VRMS_EACH (peer, json_object_get(request, "peers")) {
		vrms_field_push(answer, "addresses",
				vrms_member_address_towards(json_string_value(peer)));
	}
	VRMS_EACH (address, json_object_get(request, "own")) {
		if (!has_address(json_string_value(address) ?: "")) {
			json_object_set(answer, "lacks", address);
		}
	}
	VRMS_EACH (unit, json_object_get(request, "units")) {
		if (vrms_services_is_disabled(json_string_value(unit) ?: "")) {
			json_object_set(answer, "disabled", unit);
		}
	}
	return rc < 0 ? rc : look_at_remote_role(answer, error);
}

/* virsh makes the connection, because libvirt's own calls have no time limit.  It must not use the
 * administrator's ssh-agent, which Pacemaker's agents do not have. */
static int reach(const char *uri, const char *host, json_t *reached, struct vrms_error *error)
{
	struct vrms_child_result result VRMS_CLEANUP(vrms_child_result_done) = {0};

	if (VRMS_CHILD_RUN(CONNECT_MS, &result, error, "env", "-u", "SSH_AUTH_SOCK", "virsh",
			   "--connect", uri, "capabilities; hostname") < 0) {
		return vrms_error_wrap(error, -EIO, "%s", uri);
	}
	/* The host's UUID is the first one in the capabilities. */
	const char *uuid = strstr(result.output, "<uuid>");

	if (result.exit_code != 0 || uuid == NULL) {
		return vrms_error_set(error, -EIO, "%s: %s", uri,
				      result.exit_code != 0 ? vrms_child_last_line(result.errors)
							    : "libvirt reports no host UUID");
	}
	const char *name = vrms_child_last_line(result.output);
	char *address VRMS_CLEANUP(vrms_freep) = vrms_member_resolve(name);

	json_object_set_new(reached, host,
			    json_pack("{sososb}", "uuid",
				      vrms_json_message("%.36s", uuid + strlen("<uuid>")), "name",
				      vrms_json_message("%s", name), "resolves", address != NULL));
	return 0;
}

static bool has_migration_host(void)
{
	char *text VRMS_CLEANUP(vrms_freep) =
	    vrms_file_load(FILE_BYTES_MAX, "/etc/libvirt/qemu.conf");

	for (char *rest = text, *line; (line = strsep(&rest, "\n")) != NULL;) {
		if (fnmatch("*([ \t])migration_host[ \t=]*", line, FNM_EXTMATCH) == 0) {
			return true;
		}
	}
	return false;
}

static int reach_libvirt(const json_t *request, json_t *answer, struct vrms_error *error)
{
	json_t *reached = vrms_field_need(answer, "reached", json_object);

	vrms_field_set_bool(answer, "has_migration_host", has_migration_host());
	VRMS_EACH_MEMBER (uri, host, json_object_get(request, "uris")) {
		int rc = reach(uri, json_string_value(host) ?: "", reached, error);

		if (rc < 0) {
			return rc;
		}
	}
	return 0;
}

/* The agent must not use the administrator's ssh-agent, which Pacemaker does not have. */
static int try_fence(const json_t *request, json_t *answer, struct vrms_error *error)
{
	const struct vrms_child_spec spec = {.argv = VRMS_ARGV("env", "-u", "SSH_AUTH_SOCK",
							       vrms_field_text(request, "agent")),
					     .input = vrms_field_text(request, "input"),
					     .timeout_ms = AGENT_MS,
					     .output_max = MESSAGE_BYTES_MAX};
	const json_t *script = json_object_get(request, "script");
	struct vrms_child_result result VRMS_CLEANUP(vrms_child_result_done) = {0};
	size_t size;
	char *text VRMS_CLEANUP(vrms_freep) = vrms_member_content(script, &size);
	int rc = script == NULL ? 0 : vrms_file_mkdir_all(VRMS_FENCE_SECRETS, 0755, error);

	if (rc == 0 && script != NULL) {
		rc = vrms_file_write(vrms_field_text(script, "path"), text, size, 0700, error);
	}
	if (rc < 0) {
		return rc;
	}
	rc = vrms_child_run(&spec, &result, error);
	if (script != NULL) {
		unlink(vrms_field_text(script, "path"));
	}
	if (rc < 0) {
		return vrms_error_wrap(error, rc, "%s", vrms_field_text(request, "agent"));
	}
	vrms_field_set_int(answer, "status", result.exit_code);
	json_object_set_new(answer, "errors",
			    vrms_member_file("", result.errors, strlen(result.errors), 0));
	return 0;
}

static int check_device(const json_t *request, json_t *answer, struct vrms_error *error)
{
	const char *server = vrms_field_text(request, "server"),
		   *port = vrms_field_text(request, "port");

	(void)answer;
	if (!vrms_services_is_installed("corosync-qdevice")) {
		return vrms_error_set(
		    error, -ENOENT,
		    "the quorum device needs the package corosync-qdevice: install it");
	}
	if (!vrms_port_is_open(server, port)) {
		return vrms_error_set(error, -EHOSTUNREACH,
				      "the quorum device %s does not answer on TCP port %s: look "
				      "at its unit corosync-qnetd and at the firewall",
				      server, port);
	}
	return 0;
}

static int write_files(const json_t *request, json_t *answer, struct vrms_error *error)
{
	(void)answer;
	VRMS_EACH (file, json_object_get(request, "files")) {
		int rc = write_file(file, error);

		if (rc == 0 && vrms_field_has(file, "group")) {
			rc = set_group(file, error);
		}
		if (rc < 0) {
			return rc;
		}
	}
	return 0;
}

/* A saved CIB with a higher epoch would replace the cluster's.  Without cib.xml, Pacemaker falls
 * back on its older copies (readCibXmlFile() in daemons/based/based_io.c), so they go too.
 * The record of "vrms site off" would make Pacemaker wait for the hosts of the old cluster. */
static int reset(const json_t *request, json_t *answer, struct vrms_error *error)
{
	int rc = vrms_services_stop(vrms_field_is(request, "verb", "leave"), error);

	(void)answer;
	if (rc < 0) {
		return rc;
	}
	rc = remove_matches("{/var/lib/pacemaker/cib/cib{-*,.last,.xml.sig}," VRMS_SITE_RECORD "}",
			    error);
	return rc < 0 ? rc : set_aside(VRMS_SAVED_CIB, error);
}

/* Without a CIB, vrms-backup takes the repository for this host's own and prunes it.  cron may
 * run it too, so its settings have to go, and before the CIB does. */
static int end_jobs(json_t *answer, struct vrms_error *error)
{
	int rc = vrms_services_stop_timers(error);

	vrms_field_set_bool(answer, "has_ended_jobs", true);
	if (rc < 0 || access(VRMS_SETUP_BACKUP_CONF, F_OK) < 0) {
		return rc;
	}
	return vrms_file_rename(VRMS_SETUP_BACKUP_CONF, VRMS_SETUP_BACKUP_CONF ".removed", error);
}

static int leave(const json_t *request, json_t *answer, struct vrms_error *error)
{
	int rc = vrms_field_true(request, "keeps_jobs") ? 0 : end_jobs(answer, error);

	if (rc == 0) {
		rc = reset(request, answer, error);
	}
	if (rc < 0) {
		return rc;
	}
	VRMS_EACH_STATE_ROW (row) {
		if (rc == 0 && row->at_node_remove == VRMS_STATE_DELETE) {
			rc = remove_matches(row->name, error);
		} else if (rc == 0 && row->at_node_remove == VRMS_STATE_SET_ASIDE) {
			rc = set_aside(row->name, error);
		}
	}
	if (rc == 0 && vrms_remote_is_this_host()) {
		rc = set_aside(VRMS_SETTINGS_PATH, error);
	}
	if (rc < 0) {
		return rc;
	}
	rc = remove_matches(VRMS_REMOTE_IDENTITY_PATH, error);
	return rc < 0 ? rc : set_aside(VRMS_COROSYNC_FILE, error);
}

static int start(const json_t *request, json_t *answer, struct vrms_error *error)
{
	(void)answer;
	return vrms_services_start(vrms_field_true(request, "vrmsd"), error);
}

static int start_device(const json_t *request, json_t *answer, struct vrms_error *error)
{
	(void)request;
	(void)answer;
	return vrms_services_start_device(error);
}

static int start_remote(const json_t *request, json_t *answer, struct vrms_error *error)
{
	(void)answer;
	return vrms_services_start_remote(vrms_field_true(request, "vrmsd"),
					  vrms_field_true(request, "restart"), error);
}

/* Returns the exit status 0 or 2, or a negative errno. */
static int run_vrms(const char *const *argv, struct vrms_error *error)
{
	const struct vrms_child_spec spec = {.argv = argv, .timeout_ms = RUN_MS};
	struct vrms_child_result result VRMS_CLEANUP(vrms_child_result_done) = {0};
	int rc = vrms_child_run(&spec, &result, error);

	if (rc < 0) {
		return rc;
	}
	if (result.exit_code != VRMS_EXIT_OK && result.exit_code != VRMS_EXIT_NOT_SO) {
		return vrms_error_set(error, -EIO, "%s", vrms_child_last_line(result.errors));
	}
	return result.exit_code;
}

int vrms_member_run_vrms(const char *const *argv, struct vrms_error *error)
{
	int rc = run_vrms(argv, error);

	return rc < 0 ? rc : 0;
}

static int setup(const json_t *request, json_t *answer, struct vrms_error *error)
{
	static const char *const options[] = {"--beats", "--backups", "--plan"};
	const char *argv[4 + 2 * VRMS_COUNT_OF(options)] = {"vrms", "setup", "--yes"};
	size_t count = 3;

	for (size_t i = 0; i < VRMS_COUNT_OF(options); i++) {
		if (vrms_field_has(request, options[i] + 2)) {
			argv[count++] = options[i];
			argv[count++] = vrms_field_text(request, options[i] + 2);
		}
	}
	int rc = run_vrms(argv, error);

	vrms_field_set_bool(answer, "is_incomplete", rc == VRMS_EXIT_NOT_SO);
	return rc < 0 ? rc : 0;
}

static int undo(const json_t *request, json_t *answer, struct vrms_error *error)
{
	(void)request;
	(void)answer;
	return vrms_member_run_vrms(VRMS_ARGV("vrms", "setup", "--undo", "--yes"), error);
}

int vrms_member_answer(const json_t *request, json_t **ret_answer, struct vrms_error *error)
{
	static const struct vrms_verb verbs[] = {{"look", look},
						 {"write", write_files},
						 {"reset", reset},
						 {"start", start},
						 {"leave", leave},
						 {"setup", setup},
						 {"undo", undo},
						 {"libvirt", reach_libvirt},
						 {"start-remote", start_remote},
						 {"paths", vrms_paths_answer},
						 {"try-fence", try_fence},
						 {"sbd", vrms_sbd_answer},
						 {"start-device", start_device},
						 {"check-device", check_device}};
	const struct vrms_verb *verb =
	    VRMS_VERB_FIND(verbs, vrms_field_text(request, "verb"), NULL);

	if (verb == NULL) {
		return vrms_error_set(error, -EINVAL, VRMS_GATHER_UNKNOWN_QUESTION);
	}
	return vrms_verb_run(verb, request, ret_answer, error);
}

/* ---- asking */

int vrms_member_ask(struct vrms_task *task, const char *host, json_t *request, json_t **ret_answer)
{
	bool is_here = strcasecmp(host, vrms_hosts_here(task)) == 0;
	const struct vrms_question question = {"member",
					       vrms_task_own(task, request),
					       RUN_MS,
					       host,
					       .route = is_here ? VRMS_VIA_CALL : VRMS_VIA_SSH,
					       .answer_here = vrms_member_answer};
	json_t *answer = NULL;
	int rc = vrms_gather_one(&question, &answer, task->error);

	vrms_task_own(task, answer);
	if (ret_answer != NULL) {
		*ret_answer = answer;
	}
	return rc < 0 && strstr(task->error->text, VRMS_GATHER_TOO_OLD) != NULL ? -ENOSYS : rc;
}
