/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "quorum/api/ipc.h"

#include <errno.h>
#include <grp.h>
#include <pwd.h>
#include <qb/qbipcs.h>
#include <sched.h>
#include <signal.h>
#include <string.h>
#include <sys/mount.h>
#include <sys/prctl.h>
#include <sys/stat.h>
#include <sys/un.h>
#include <sys/wait.h>
#include <unistd.h>

#include "quorum/daemon/daemon.h"
#include "common/socket_peer.h"
#include "quorum/corosync/totem.h"
#include "tests/unit/own_run.h"
#include "tests/unit/unit.h"

START_TEST(only_root_and_the_group_may_ask)
{
	const struct group *group = getgrnam(VRMS_IPC_GROUP);
	const struct passwd *member = getpwnam("hacluster");

	ck_assert(vrms_ipc_is_allowed(0, 12345));
	ck_assert(!vrms_ipc_is_allowed(65534, 65534));
	if (group == NULL || member == NULL) {
		unit_skip("no user hacluster or group " VRMS_IPC_GROUP " here");
		return;
	}
	ck_assert(vrms_ipc_is_allowed(65534, group->gr_gid));
	ck_assert(vrms_ipc_is_allowed(member->pw_uid, 65534)); /* by the group data base */
}
END_TEST

enum { NOBODY = 65534 };

/* Gives the test its own /run, /dev/shm and abstract sockets. */
static bool isolate(void)
{
	if (getuid() != 0 || !unit_own_run(CLONE_NEWNET)) {
		unit_skip("needs root and namespaces");
		return false;
	}
	ck_assert_int_eq(mount("tmpfs", "/dev/shm", "tmpfs", 0, "mode=1777"), 0);
	return true;
}

static json_t *echo(void *context, const json_t *request)
{
	(void)context;
	return json_pack("{s:b, s:O}", "ok", 1, "request", request);
}

static int listen_as_vrmsd(void)
{
	static struct vrms_ipc_server *server;

	return vrms_ipc_serve(echo, NULL, &server, NULL);
}

static int32_t reply_by_libqb(qb_ipcs_connection_t *connection, void *data, size_t size)
{
	struct {
		struct qb_ipc_response_header header;
		char text[16];
	} reply = {.header.size = sizeof(reply), .text = "{\"ok\":true}"};

	(void)data;
	(void)size;
	return qb_ipcs_response_send(connection, &reply, sizeof(reply)) < 0 ? -EIO : 0;
}

static int32_t add_fd(enum qb_loop_priority priority, int32_t fd, int32_t events, void *data,
		      qb_ipcs_dispatch_fn_t function)
{
	return qb_loop_poll_add(NULL, priority, fd, events, data, function);
}

static int32_t remove_fd(int32_t fd)
{
	return qb_loop_poll_del(NULL, fd);
}

static int listen_by_libqb(const char *name)
{
	struct qb_ipcs_service_handlers handlers = {.msg_process = reply_by_libqb};
	struct qb_ipcs_poll_handlers poll_handlers = {.dispatch_add = add_fd,
						      .dispatch_mod = add_fd,
						      .dispatch_del = remove_fd};
	qb_ipcs_service_t *service = qb_ipcs_create(name, 0, QB_IPC_SHM, &handlers);

	qb_ipcs_poll_handlers_set(service, &poll_handlers);
	return qb_ipcs_run(service);
}

static int listen_as_old_vrmsd(void)
{
	return listen_by_libqb(VRMS_IPC_LIBQB_NAME);
}

static int listen_as_corosync(void)
{
	return listen_by_libqb("cmap") | listen_by_libqb("quorum") | listen_by_libqb("cpg");
}

/* Starts a server that ends with the test.  Returns its pid once it listens, or else -1. */
static pid_t start(int (*begin)(void), uid_t uid)
{
	int ready[2];
	char byte;

	ck_assert_int_eq(pipe(ready), 0);
	pid_t pid = fork();

	if (pid == 0) {
		qb_loop_t *loop = qb_loop_create();

		if (setuid(uid) == 0 && prctl(PR_SET_PDEATHSIG, SIGKILL) == 0 && begin() == 0 &&
		    write(ready[1], "", 1) == 1) {
			qb_loop_run(loop);
		}
		_exit(1);
	}
	close(ready[1]);
	bool listens = read(ready[0], &byte, 1) == 1;

	close(ready[0]);
	return listens ? pid : -1;
}

static void stop(pid_t pid)
{
	ck_assert_int_gt(pid, 0);
	kill(pid, SIGKILL);
	ck_assert_int_eq(waitpid(pid, NULL, 0), pid);
}

static int ask_server(void)
{
	json_auto_t *reply = NULL;

	return vrms_ipc_ask(json_object(), &reply, NULL);
}

static int connect_raw(void)
{
	const struct sockaddr_un address = {.sun_family = AF_UNIX, .sun_path = VRMS_IPC_PATH};
	int fd = socket(AF_UNIX, SOCK_STREAM, 0);

	ck_assert_int_eq(connect(fd, (const struct sockaddr *)&address, sizeof(address)), 0);
	return fd;
}

START_TEST(one_client_too_many_is_refused_until_another_leaves)
{
	int fd = -1, rc = -EBUSY;

	if (!isolate()) {
		return;
	}
	pid_t server = start(listen_as_vrmsd, 0);

	for (int i = 0; i < VRMS_IPC_CLIENTS_MAX; i++) {
		fd = connect_raw();
	}
	ck_assert_int_eq(ask_server(), -EBUSY);
	close(fd);
	for (int i = 0; i < 100 && rc == -EBUSY; i++) {
		usleep(10000);
		rc = ask_server();
	}
	ck_assert_int_eq(rc, 0);
	stop(server);
}
END_TEST

START_TEST(the_oldest_silent_client_makes_room_after_its_time_out)
{
	char byte;

	if (!isolate()) {
		return;
	}
	pid_t server = start(listen_as_vrmsd, 0);
	int oldest = connect_raw(), second = connect_raw();

	for (int i = 2; i < VRMS_IPC_CLIENTS_MAX; i++) {
		connect_raw();
	}
	ck_assert_int_eq(ask_server(), -EBUSY);
	sleep(VRMS_IPC_TIMEOUT_S + 1);
	ck_assert_int_eq(ask_server(), 0);
	ck_assert_int_eq(recv(oldest, &byte, 1, MSG_DONTWAIT), 0);
	ck_assert_int_eq(recv(second, &byte, 1, MSG_DONTWAIT), -1);
	stop(server);
}
END_TEST

START_TEST(a_long_request_is_answered_and_an_overlong_one_harms_nobody)
{
	static char text[VRMS_IPC_BYTES_MAX + 1];
	json_auto_t *reply = NULL;

	if (!isolate()) {
		return;
	}
	pid_t server = start(listen_as_vrmsd, 0);

	memset(text, 'x', VRMS_IPC_BYTES_MAX);
	ck_assert_int_lt(vrms_ipc_ask(json_pack("{s:s}", "text", text), &reply, NULL), 0);
	text[VRMS_IPC_BYTES_MAX - 100] = '\0';
	ck_assert_int_eq(vrms_ipc_ask(json_pack("{s:s, s:i}", "text", text, "uid", 7), &reply,
				      NULL),
			 0);
	json_auto_t *wanted = json_pack("{s:s, s:i}", "text", text, "uid", 0);

	ck_assert(json_equal(json_object_get(reply, "request"), wanted));
	stop(server);
}
END_TEST

static int ask_as(uid_t uid, gid_t gid)
{
	ck_assert(setgroups(0, NULL) == 0 && setegid(gid) == 0 && seteuid(uid) == 0);
	int rc = ask_server();

	ck_assert(seteuid(0) == 0 && setegid(0) == 0);
	return rc;
}

START_TEST(the_group_reaches_the_socket_and_other_users_do_not)
{
	const struct group *group = getgrnam(VRMS_IPC_GROUP);

	if (group == NULL) {
		unit_skip("no group " VRMS_IPC_GROUP " here");
		return;
	}
	if (!isolate()) {
		return;
	}
	umask(077);
	pid_t server = start(listen_as_vrmsd, 0);

	ck_assert_int_eq(ask_as(NOBODY, group->gr_gid), 0);
	ck_assert_int_eq(ask_as(NOBODY, NOBODY), -ECONNREFUSED);
	stop(server);
}
END_TEST

START_TEST(no_user_keeps_vrmsd_from_starting)
{
	if (!isolate()) {
		return;
	}
	stop(start(listen_as_vrmsd, 0));
	ck_assert_int_eq(start(listen_as_vrmsd, NOBODY), -1);
	pid_t users = start(listen_as_old_vrmsd, NOBODY), roots = start(listen_as_vrmsd, 0);

	ck_assert_int_eq(ask_server(), 0);
	ck_assert_int_eq(start(listen_as_vrmsd, 0), -1); /* but root's own vrmsd does */
	ck_assert_int_eq(ask_server(), 0);
	stop(roots);
	stop(users);
}
END_TEST

START_TEST(no_vrmsd_of_another_user_is_believed)
{
	if (!isolate()) {
		return;
	}
	ck_assert(mkdir(VRMS_IPC_FOLDER, 0755) == 0 && chown(VRMS_IPC_FOLDER, NOBODY, NOBODY) == 0);
	pid_t on_path = start(listen_as_vrmsd, NOBODY), old = start(listen_as_old_vrmsd, NOBODY);

	ck_assert_int_eq(ask_server(), -ECONNREFUSED);
	stop(on_path);
	stop(old);
}
END_TEST

START_TEST(roots_vrmsd_of_an_earlier_release_is_asked_and_gets_no_rival)
{
	if (!isolate()) {
		return;
	}
	pid_t old = start(listen_as_old_vrmsd, 0);

	ck_assert_int_eq(start(listen_as_vrmsd, 0), -1);
	ck_assert_int_eq(ask_server(), 0);
	stop(old);
}
END_TEST

START_TEST(only_roots_corosync_is_trusted)
{
	if (!isolate()) {
		return;
	}
	pid_t server = start(listen_as_corosync, NOBODY);
	struct vrms_error error;

	ck_assert(!vrms_ipc_is_corosync_trusted());
	kill(server, SIGSTOP); /* libqb would now wait for it without a time limit */
	ck_assert_int_eq(vrms_totem_restore(0, &error), -ENOTCONN);
	stop(server);
	server = start(listen_as_corosync, 0);
	ck_assert(vrms_ipc_is_corosync_trusted());
	stop(server);
}
END_TEST

/* json_pack()'s arguments follow. */
#define ASK(daemon, ...) ask(daemon, json_pack(__VA_ARGS__))

static json_t *ask(struct vrms_daemon *daemon, json_t *request)
{
	ck_assert_ptr_nonnull(request);
	json_t *reply = vrms_daemon_answer(daemon, request);

	ck_assert_ptr_nonnull(reply);
	json_decref(request);
	return reply;
}

static bool is_ok(json_t *reply)
{
	bool ok = json_is_true(json_object_get(reply, "ok"));

	ck_assert(ok || json_string_length(json_object_get(reply, "error")) > 0);
	json_decref(reply);
	return ok;
}

START_TEST(a_request_that_is_not_whole_changes_nothing)
{
	struct vrms_daemon vrmsd = {.mode = VRMS_SETTINGS_TUNING_ALWAYS};

	ck_assert(!is_ok(ASK(&vrmsd, "[]")));
	ck_assert(!is_ok(ASK(&vrmsd, "{s:s}", "command", "stop")));
	ck_assert(!is_ok(ASK(&vrmsd, "{s:s, s:s}", "command", "tune", "on", "no")));
	ck_assert_int_eq(vrmsd.mode, VRMS_SETTINGS_TUNING_ALWAYS);
	/* A time of 0 would end the load that others have announced. */
	ck_assert(!is_ok(ASK(&vrmsd, "{s:s, s:s}", "command", "announce", "what", "backup")));
	ck_assert(!is_ok(ASK(&vrmsd, "{s:s, s:s, s:s}", "command", "announce", "what", "backup",
			     "for_ms", "10s")));
	ck_assert(!is_ok(ASK(&vrmsd, "{s:s, s:i}", "command", "announce", "for_ms", 1000)));
	ck_assert(is_ok(
	    ASK(&vrmsd, "{s:s, s:s, s:i}", "command", "announce", "what", "backup", "for_ms", 0)));
}
END_TEST

/* Corosync's node ids have 32 bits, and those made of an address use them all. */
START_TEST(a_large_node_id_is_told_as_it_is)
{
	struct vrms_daemon vrmsd = {.beater = (struct vrms_beater *)&vrmsd,
				    .settings = &(struct vrms_settings){0}};

	vrmsd.beats.rows[0].node_id = 3232235777U;
	json_t *status = ASK(&vrmsd, "{s:s}", "command", "status");
	const json_t *slots = json_object_get(json_object_get(status, "beats"), "slots");

	ck_assert_int_eq(json_integer_value(json_object_get(json_array_get(slots, 0), "id")),
			 3232235777);
	json_decref(status);
}
END_TEST

UNIT_MAIN("quorum_ipc", only_root_and_the_group_may_ask,
	  one_client_too_many_is_refused_until_another_leaves,
	  the_oldest_silent_client_makes_room_after_its_time_out,
	  a_long_request_is_answered_and_an_overlong_one_harms_nobody,
	  the_group_reaches_the_socket_and_other_users_do_not, no_user_keeps_vrmsd_from_starting,
	  no_vrmsd_of_another_user_is_believed,
	  roots_vrmsd_of_an_earlier_release_is_asked_and_gets_no_rival,
	  only_roots_corosync_is_trusted, a_request_that_is_not_whole_changes_nothing,
	  a_large_node_id_is_told_as_it_is)
