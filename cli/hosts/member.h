/* member.h - looks at a host and changes its files and services, over ssh.
 *
 * A host outside the ring cannot be reached through vrmsd, and vrmsd may not write corosync.conf.
 * So the command runs "ssh HOST vrms answer member".  The request travels as JSON on standard
 * input, which keeps keys and passwords out of process lists.  vrmsd does not carry this question.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_CLI_HOSTS_MEMBER_H
#define VRMS_CLI_HOSTS_MEMBER_H

#include "cli/base/task.h"
#include "cluster/gather.h"

/* Each file in this directory has the password of one fence device. */
#define VRMS_FENCE_SECRETS   VRMS_CONFDIR "/fence"
#define VRMS_MEMBER_RING_KEY "/etc/corosync/authkey"

/* The member "verb" of a request says what the host does:
 *
 * look     Answers with its "name" in Corosync, its "hostname", "conf" (its corosync.conf as a
 *          file, or null), "has_resources" (in its CIB), "domains" (the names of its running VMs)
 *          and "addresses" (its own address towards each of the request's "peers", or null).
 *          "lacks" is one of the request's "own" addresses that the host does not have, and
 *          "disabled" is one of the request's "units" that systemd does not start.
 *          For pacemaker_remote it has "has_remoted", "is_remote" (the daemon runs), "is_connected"
 *          (a Pacemaker is connected to it), "remote_key" and "relay_key" (in hexadecimal), and
 *          "remote_name" and "cluster_name" if vrmsd.conf has them.
 *          With "quorum" it also says whether it "is_quorate".
 * libvirt  Connects to the keys of "uris", whose values are hosts.  For each of these, "reached"
 *          has its "uuid", its "name" in libvirt, and whether this host "resolves" that name.
 *          "has_migration_host" says that this host's qemu.conf has that setting.
 * paths    Resolves names and tries ports, as paths.h describes.
 * write    Writes the "files".  A file may name its "group", and with that its "owner".
 * reset    Stops Pacemaker, pacemaker_remote, vrmsd and corosync, sets the saved CIB aside, and
 *          deletes the record of "vrms site off".
 * start    Starts corosync, vrmsd (with "vrmsd": true) and Pacemaker, now and at each boot.
 * start-remote
 *          Does the same with vrmsd and pacemaker_remote.  With "restart", vrmsd is stopped first.
 * start-device
 *          Does the same with corosync and corosync-qdevice alone.
 * check-device
 *          Fails unless the host has corosync-qdevice and reaches the TCP "port" of the "server".
 * try-fence
 *          Runs the fence "agent" with the "input", while the file "script" exists.  It answers
 *          with the exit "status", and with the agent's "errors" as a file.
 * sbd      Checks that sbd could run with the "disk", and says whether it "has_disk" already.
 *          With the "step" configure, the disk must have the "header", and sbd gets it and the name
 *          "host".  The step start also starts sbd.
 * leave    Does a reset, disables the services, sets corosync.conf, all keys and the vrmsd.conf of
 *          a remote host aside, and deletes the passwords of fence devices and notifications.
 *          Unless it "keeps_jobs", it disables the timers, sets backup.conf aside, and answers
 *          "has_ended_jobs".
 * setup    Runs "vrms setup --yes", with the options "beats", "backups" and "plan" if given.
 *          "is_incomplete" says that it has left something to the administrator.
 * undo     Runs "vrms setup --undo --yes".
 *
 * Each request can be repeated. */
vrms_gather_answer_fn vrms_member_answer;

/* Sends a request to a host, which may be this one, and takes over its reference.  The answer
 * belongs to the task, and ret_answer may be NULL.
 * Errors: -EHOSTUNREACH when ssh does not get through, -ENOSYS when the host does not know the
 * verb, and -EREMOTEIO when the host reports a failure. */
VRMS_MUST_CHECK int vrms_member_ask(struct vrms_task *task, const char *host, json_t *request,
				    json_t **ret_answer);

/* Returns a new copy of the first address of a name that other hosts could reach, or NULL. */
char *vrms_member_resolve(const char *name);

/* Returns this host's address on the route to a numeric address, as a new string or as null. */
json_t *vrms_member_address_towards(const char *peer);

/* Returns a new element of "files".  The content may be binary. */
json_t *vrms_member_file(const char *path, const char *content, size_t size, mode_t mode);

/* Appends a local file to "files" under the path `as`, unless the file does not exist. */
VRMS_MUST_CHECK int vrms_member_add_file(json_t *files, const char *path, const char *as,
					 struct vrms_error *error);

/* Does the same for each file that matches a pattern, which may have braces. */
VRMS_MUST_CHECK int vrms_member_add_matches(json_t *files, const char *pattern,
					    struct vrms_error *error);

/* Returns the content of such an element with a NUL behind it, which the caller frees. */
char *vrms_member_content(const json_t *file, size_t *ret_size);

/* Runs vrms with these arguments on this host.  The exit status 2 is no failure, because the
 * command has then done its work. */
VRMS_MUST_CHECK int vrms_member_run_vrms(const char *const *argv, struct vrms_error *error);

#endif
