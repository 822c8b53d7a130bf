/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cli/hosts/qdevice.h"

#include "cli/domain/hosts.h"
#include "cli/hosts/member.h"
#include "cli/hosts/ring_conf.h"
#include "cli/planning/votes.h"
#include "cluster/value.h"
#include "common/clock.h"
#include "common/host.h"

#define SERVER_DATABASE "/etc/corosync/qnetd/nssdb"
#define SERVER_PORT     "5403"

enum { RUN_MS = 120000, SYNC_TIMEOUT_MS = 30000, TOKEN_MS = 3000, POLL_MS = 500 };

/* ---- the certificates */

/* Files travel as one line of base64, because root's login scripts may print lines of their own. */
static const char print_authority[] = "base64 -w0 " SERVER_DATABASE "/qnetd-cacert.crt";

/* These scripts take the steps of "corosync-qdevice-net-certutil -Q", which itself needs scp and
 * cannot be repeated.  Both certutil scripts go on after an error, so their results are checked. */
static const char make_request[] =
    "db=" VRMS_QDEVICE_DATABASE "; "
    "if [ -d $db ]; then rm -rf $db.before-vrms; mv $db $db.before-vrms; fi; "
    "mkdir -p -m 770 $db; base64 -d >$db/qnetd-cacert.crt; "
    "corosync-qdevice-net-certutil -i -c $db/qnetd-cacert.crt; "
    "corosync-qdevice-net-certutil -r -n \"$name\"; "
    "base64 -w0 $db/qdevice-net-node.crq";
static const char sign_request[] = "file=" SERVER_DATABASE "/cluster-$name; "
				   "base64 -d >\"$file.crq\"; rm -f \"$file.crt\"; "
				   "corosync-qnetd-certutil -s -c \"$file.crq\" -n \"$name\"; "
				   "rm \"$file.crq\"; base64 -w0 \"$file.crt\"";
static const char import_certificate[] =
    "db=" VRMS_QDEVICE_DATABASE "; base64 -d >$db/cluster.crt; "
    "corosync-qdevice-net-certutil -M -c $db/cluster.crt; "
    "certutil -L -d $db -n 'Cluster Cert'; rm -f $db/qdevice-net-node.p12";

/* Runs a script on the server, or here for NULL.  *line is its input, and becomes its last line. */
static int run_script(struct vrms_change *change, const char *server, const char *script,
		      const char **line)
{
	struct vrms_task *task = change->task;
	const char *name =
	    vrms_task_quote(task, vrms_field_text(change->conf, "totem.cluster_name"));
	const char *text = vrms_task_text(task, "set -e; echo; name=%s; %s", name, script);
	const char *login = vrms_task_text(task, "%s", vrms_gather_ssh_line().text);
	const struct vrms_child_spec spec = {.argv = server == NULL ? VRMS_ARGV("sh", "-c", text)
								    : VRMS_ARGV("sh", "-c", login,
										"sh", server, text),
					     .input = *line,
					     .timeout_ms = RUN_MS};
	struct vrms_child_result result VRMS_CLEANUP(vrms_child_result_done) = {0};
	int rc = vrms_child_run(&spec, &result, task->error);

	if (rc < 0) {
		return rc;
	}
	if (result.exit_code != 0) {
		vrms_task_print_lines(task, "notes", result.errors);
		return vrms_error_set(task->error, -EIO, "%s: %s", server ?: "this host",
				      vrms_child_last_line(result.errors));
	}
	*line = vrms_task_text(task, "%s", vrms_child_last_line(result.output));
	return 0;
}

int vrms_qdevice_check_server(struct vrms_change *change, const char *server)
{
	const char *line = NULL;
	int rc = run_script(change, server, print_authority, &line);

	if (rc < 0) {
		return vrms_error_wrap(
		    change->task->error, rc,
		    "for the certificates, \"ssh root@%s\" has to work without a password, and "
		    "\"corosync-qnetd-certutil -i\" must have run there",
		    server);
	}
	return 0;
}

int vrms_qdevice_certify(struct vrms_change *change, const char *server)
{
	const char *const steps[][2] = {{server, print_authority},
					{NULL, make_request},
					{server, sign_request},
					{NULL, import_certificate}};
	const char *line = NULL;
	int rc = 0;

	for (size_t i = 0; rc == 0 && i < VRMS_COUNT_OF(steps); i++) {
		rc = run_script(change, steps[i][0], steps[i][1], &line);
	}
	return rc;
}

int vrms_qdevice_collect(struct vrms_change *change)
{
	if (!vrms_ring_conf_has_device(change->conf)) {
		return 0;
	}
	return vrms_member_add_matches(change->files,
				       VRMS_QDEVICE_DATABASE "/{*.db,pkcs11.txt,pwdfile.txt}",
				       change->task->error);
}

/* ---- the vote */

int vrms_qdevice_check_host(struct vrms_change *change, const char *host)
{
	const char *server = vrms_field_text(change->conf, "quorum.device.net.host");
	const char *port =
	    json_string_value(json_object_get(change->conf, "quorum.device.net.port"))
		?: SERVER_PORT;

	if (!vrms_ring_conf_has_device(change->conf)) {
		return 0;
	}
	return vrms_member_ask(change->task, host,
			       json_pack("{ssssss}", "verb", "check-device", "server", server,
					 "port", port),
			       NULL);
}

const char *vrms_qdevice_find_voteless(struct vrms_change *change, const json_t *hosts)
{
	const json_t *conf = vrms_change_parse_conf(change, change->conf_text);
	json_auto_t *votes = vrms_votes_count(NULL);
	const json_t *voters = json_object_get(votes, "with_device");

	VRMS_EACH (host, hosts) {
		const json_t *entry = vrms_ring_conf_find(conf, json_string_value(host));

		if (!vrms_field_lists(voters, vrms_field_text(entry, "nodeid"))) {
			return json_string_value(host);
		}
	}
	return NULL;
}

/* The ring has to form first, and then waits for the device for up to sync_timeout. */
int vrms_qdevice_start(struct vrms_change *change, const json_t *hosts)
{
	struct vrms_task *task = change->task;
	int64_t limit_ms =
	    5 * vrms_value_setting(change->conf, "totem.token", TOKEN_MS) +
	    vrms_value_setting(change->conf, "quorum.device.sync_timeout", SYNC_TIMEOUT_MS);
	int rc = 0;

	VRMS_EACH (host, hosts) {
		if (rc == 0) {
			rc = vrms_member_ask(task, json_string_value(host),
					     VRMS_REQUEST("start-device"), NULL);
		}
	}
	struct vrms_deadline deadline = vrms_deadline_in(NULL, limit_ms);

	for (const char *host;
	     rc == 0 && (host = vrms_qdevice_find_voteless(change, hosts)) != NULL;) {
		if (vrms_deadline_has_passed(&deadline)) {
			return vrms_error_set(
			    task->error, -ETIMEDOUT,
			    "%s has not joined the ring with the vote of the quorum device: see "
			    "\"journalctl -u corosync -u corosync-qdevice\" there",
			    host);
		}
		rc = vrms_task_sleep(task, POLL_MS);
	}
	return rc;
}
