/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "quorum/api/relay.h"

#include <errno.h>
#include <fcntl.h>
#include <gnutls/gnutls.h>
#include <netdb.h>
#include <netinet/tcp.h>
#include <poll.h>
#include <stdio.h>
#include <strings.h>
#include <sys/param.h>
#include <unistd.h>

#include "common/clock.h"
#include "common/field.h"
#include "common/file.h"
#include "common/remote_hosts.h"
#include "common/utf8.h"
#include "quorum/api/gather.h"
#include "quorum/api/ipc.h"

/* Only the key authenticates, and each connection has a secret of its own. */
#define PRIORITIES "NORMAL:-VERS-ALL:+VERS-TLS1.3:-KX-ALL:+ECDHE-PSK"
#define ROOT       "root"
#define OTHERS     "haclient"

const struct vrms_relay_keys vrms_relay_keys = {VRMS_REMOTE_RELAY_KEY_PATH,
						"/etc/pacemaker/authkey"};

enum {
	KEY_BYTES_MAX = 65536,
	REPLY_BYTES_MAX = 32 << 20,
	HANDSHAKE_MS = 10000,
	SEND_MS = 30000,
	/* The kernel gives up a host that dies while it is being waited for. */
	KEEPALIVE_S = 2,
	SILENCE_MS = 8000,
};

struct link {
	int fd;
	const struct vrms_relay_keys *keys;
	bool is_root; /* of the client; a server knows it after the handshake */
	gnutls_session_t session;
	gnutls_psk_client_credentials_t client;
	gnutls_psk_server_credentials_t server;
	struct vrms_deadline deadline;
	size_t room_bytes; /* that may still be received */
	int rc;            /* why nothing more was received */
};

static void link_done(struct link *link)
{
	if (link->session != NULL) {
		gnutls_deinit(link->session);
	}
	if (link->client != NULL) {
		gnutls_psk_free_client_credentials(link->client);
	}
	if (link->server != NULL) {
		gnutls_psk_free_server_credentials(link->server);
	}
}

/* ---- TCP */

static int connect_to(const struct addrinfo *address, const struct vrms_deadline *deadline)
{
	int fd = socket(address->ai_family, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
	struct pollfd wait = {.fd = fd, .events = POLLOUT};
	int number = ETIMEDOUT;

	if (fd < 0 ||
	    (connect(fd, address->ai_addr, address->ai_addrlen) < 0 && errno != EINPROGRESS)) {
		number = errno;
	} else if (TEMP_FAILURE_RETRY(poll(&wait, 1, (int)vrms_deadline_left_ms(deadline))) > 0) {
		(void)getsockopt(fd, SOL_SOCKET, SO_ERROR, &number, &(socklen_t){sizeof(number)});
	}
	if (number != 0) {
		vrms_closep(&fd);
	}
	return number == 0 ? fd : -number;
}

int vrms_relay_connect(const char *address, int64_t timeout_ms, struct vrms_error *error)
{
	const struct addrinfo hints = {.ai_socktype = SOCK_STREAM, .ai_flags = AI_NUMERICSERV};
	struct addrinfo *found = NULL;
	char port[8];
	int fd = -EHOSTUNREACH;

	snprintf(port, sizeof(port), "%d", VRMS_RELAY_PORT);
	int code = getaddrinfo(address, port, &hints, &found);

	if (code != 0) {
		return vrms_error_set(error, fd, "%s: %s", address, gai_strerror(code));
	}
	for (const struct addrinfo *at = found; at != NULL && fd < 0; at = at->ai_next) {
		const struct vrms_deadline deadline = vrms_deadline_in(NULL, timeout_ms);

		fd = connect_to(at, &deadline);
	}
	freeaddrinfo(found);
	if (fd == -ECONNREFUSED) {
		return vrms_error_set(error, fd, "no vrmsd listens on port %s of %s", port,
				      address);
	}
	if (fd < 0) {
		return vrms_error_errno(error, fd, "port %s of %s", port, address);
	}
	return fd;
}

/* Source: tcp(7).  A socket of another family refuses these options, and needs none of them. */
static void prepare_socket(int fd)
{
	static const int options[][3] = {
	    {SOL_SOCKET, SO_KEEPALIVE, 1},
	    {IPPROTO_TCP, TCP_NODELAY, 1},
	    {IPPROTO_TCP, TCP_KEEPIDLE, KEEPALIVE_S},
	    {IPPROTO_TCP, TCP_KEEPINTVL, KEEPALIVE_S},
	    {IPPROTO_TCP, TCP_USER_TIMEOUT, SILENCE_MS},
	};

	for (size_t i = 0; i < VRMS_COUNT_OF(options); i++) {
		(void)setsockopt(fd, options[i][0], options[i][1], &options[i][2], sizeof(int));
	}
	(void)fcntl(fd, F_SETFL, O_NONBLOCK);
}

/* ---- TLS */

/* Takes the result of a call of GnuTLS.  If the call has to be repeated, this waits for the socket
 * and returns true.  It returns false at the deadline, and the result then stays a failure. */
static bool must_repeat(const struct link *link, ssize_t code)
{
	if (code >= 0 || gnutls_error_is_fatal((int)code) ||
	    vrms_deadline_has_passed(&link->deadline)) {
		return false;
	}
	struct pollfd wait = {.fd = link->fd,
			      .events =
				  gnutls_record_get_direction(link->session) ? POLLOUT : POLLIN};

	if (gnutls_record_check_pending(link->session) == 0) {
		(void)poll(&wait, 1, (int)vrms_deadline_left_ms(&link->deadline));
	}
	return true;
}

static const char *key_path(const struct link *link)
{
	return link->is_root ? link->keys->of_root : link->keys->of_others;
}

/* GnuTLS may free the key, because it has used malloc() and free() since its version 3.3. */
static int read_key(const char *path, gnutls_datum_t *ret_key, struct vrms_error *error)
{
	char *key VRMS_CLEANUP(vrms_freep) = NULL;
	size_t bytes = 0;

	if (vrms_file_read(path, KEY_BYTES_MAX, &key, &bytes, error) < 0) {
		return -ENOTCONN;
	}
	if (bytes == 0) {
		return vrms_error_set(error, -ENOTCONN, "%s is empty", path);
	}
	*ret_key = (gnutls_datum_t){(uint8_t *)VRMS_TAKE(key), (unsigned)bytes};
	return 0;
}

/* A client may offer several identities, and only one of them is proved.  So all that it offers
 * must be root's for it to count as root. */
static int give_key(gnutls_session_t session, const char *identity, gnutls_datum_t *ret_key)
{
	struct link *link = gnutls_session_get_ptr(session);
	bool is_root = strcmp(identity, ROOT) == 0;

	link->is_root = link->is_root && is_root;
	if (read_key(is_root ? link->keys->of_root : link->keys->of_others, ret_key, NULL) < 0) {
		return -1;
	}
	return 0;
}

/* Returns a code of GnuTLS.  Only a client has a key at this point. */
static int set_credentials(struct link *link, const gnutls_datum_t *key)
{
	int code = key == NULL ? gnutls_psk_allocate_server_credentials(&link->server)
			       : gnutls_psk_allocate_client_credentials(&link->client);

	if (code < 0) {
		return code;
	}
	if (key == NULL) {
		gnutls_session_set_ptr(link->session, link);
		gnutls_psk_set_server_credentials_function(link->server, give_key);
		return gnutls_credentials_set(link->session, GNUTLS_CRD_PSK, link->server);
	}
	code = gnutls_psk_set_client_credentials(link->client, link->is_root ? ROOT : OTHERS, key,
						 GNUTLS_PSK_KEY_RAW);
	if (code < 0) {
		return code;
	}
	return gnutls_credentials_set(link->session, GNUTLS_CRD_PSK, link->client);
}

static int shake_hands(struct link *link, unsigned side, const gnutls_datum_t *key)
{
	int code = gnutls_init(&link->session,
			       side | GNUTLS_NONBLOCK | GNUTLS_NO_SIGNAL | GNUTLS_NO_TICKETS);

	if (code < 0) {
		return code;
	}
	code = gnutls_priority_set_direct(link->session, PRIORITIES, NULL);
	if (code < 0) {
		return code;
	}
	code = set_credentials(link, side == GNUTLS_CLIENT ? key : NULL);
	if (code < 0) {
		return code;
	}
	gnutls_transport_set_int(link->session, link->fd);
	while (must_repeat(link, code = gnutls_handshake(link->session))) {
	}
	return code;
}

static int open_link(struct link *link, unsigned side, struct vrms_error *error)
{
	gnutls_datum_t key = {0};

	if (side == GNUTLS_CLIENT && read_key(key_path(link), &key, error) < 0) {
		return -ENOTCONN;
	}
	prepare_socket(link->fd);
	int code = shake_hands(link, side, &key);

	free(key.data);
	if (code == GNUTLS_E_AGAIN) {
		return vrms_error_set(error, -ENOTCONN, VRMS_GATHER_LATE);
	}
	if (code != 0) {
		return vrms_error_set(error, -ENOTCONN,
				      "the TLS handshake has failed; is %s the same on both "
				      "hosts? (%s)",
				      key_path(link), gnutls_strerror(code));
	}
	return 0;
}

/* ---- messages */

static int failure_of(ssize_t code)
{
	return code == GNUTLS_E_AGAIN ? -ETIMEDOUT : -ECONNRESET;
}

static int describe(int rc, struct vrms_error *error)
{
	return vrms_error_set(error, rc, "%s",
			      rc == -ETIMEDOUT    ? VRMS_GATHER_LATE
			      : rc == -ECONNRESET ? "the connection ended before the answer"
						  : "the message is too long, or no JSON object");
}

static int send_object(const struct link *link, const json_t *object, struct vrms_error *error)
{
	char *text VRMS_CLEANUP(vrms_freep) = json_dumps(object, JSON_COMPACT);

	if (text == NULL) {
		return vrms_error_set(error, -ENOMEM, "out of memory");
	}
	for (size_t done = 0, bytes = strlen(text); done < bytes;) {
		ssize_t sent = gnutls_record_send(link->session, text + done, bytes - done);

		if (sent < 0 && !must_repeat(link, sent)) {
			return describe(failure_of(sent), error);
		}
		done += (size_t)MAX(sent, 0);
	}
	return 0;
}

/* Follows the contract of json_load_callback(). */
static size_t receive_bytes(void *buffer, size_t bytes, void *context)
{
	struct link *link = context;
	ssize_t got;

	while (must_repeat(link, got = gnutls_record_recv(link->session, buffer, bytes))) {
	}
	if (got <= 0 || (size_t)got > link->room_bytes) {
		link->rc = got <= 0 ? failure_of(got) : -EPROTO;
		return (size_t)-1;
	}
	link->room_bytes -= (size_t)got;
	return (size_t)got;
}

/* A message ends with the brace that closes its object. */
static int receive_object(struct link *link, size_t bytes_max, json_t **ret_object,
			  struct vrms_error *error)
{
	link->room_bytes = bytes_max;
	link->rc = -EPROTO;
	json_auto_t *object =
	    json_load_callback(receive_bytes, link, JSON_DISABLE_EOF_CHECK | JSON_REJECT_DUPLICATES,
			       NULL);

	if (!json_is_object(object)) {
		return describe(link->rc, error);
	}
	*ret_object = VRMS_TAKE(object);
	return 0;
}

int vrms_relay_ask(int fd, const struct vrms_relay_keys *keys, bool is_root, const json_t *request,
		   int64_t timeout_ms, json_t **ret_reply, struct vrms_error *error)
{
	const struct vrms_deadline deadline = vrms_deadline_in(NULL, timeout_ms);
	struct link link VRMS_CLEANUP(link_done) = {
	    .fd = fd,
	    .keys = keys,
	    .is_root = is_root,
	    .deadline = vrms_deadline_in(NULL, MIN(timeout_ms, HANDSHAKE_MS)),
	};
	json_auto_t *reply = NULL;
	int rc = open_link(&link, GNUTLS_CLIENT, error);

	if (rc < 0) {
		return rc;
	}
	link.deadline = deadline;
	rc = send_object(&link, request, error);
	if (rc < 0) {
		return rc;
	}
	rc = receive_object(&link, REPLY_BYTES_MAX, &reply, error);
	if (rc < 0) {
		return rc;
	}
	if (vrms_field_has(reply, "error")) {
		return vrms_error_set(error, -EREMOTEIO, "%s", vrms_field_text(reply, "error"));
	}
	*ret_reply = VRMS_TAKE(reply);
	return 0;
}

int vrms_relay_ask_ring(const json_t *hosts, const json_t *request, int64_t timeout_ms,
			json_t **ret_reply, struct vrms_error *error)
{
	int rc = vrms_error_set(error, -ENOENT, "no host of the ring is known yet");

	VRMS_EACH (host, hosts) {
		if (vrms_field_true(host, "remote")) {
			continue;
		}
		int fd VRMS_CLEANUP(vrms_closep) =
		    vrms_relay_connect(vrms_field_text(host, "address"), VRMS_RELAY_CONNECT_MS,
				       error);

		if (fd < 0) {
			rc = fd;
			continue;
		}
		rc = vrms_relay_ask(fd, &vrms_relay_keys, geteuid() == 0, request, timeout_ms,
				    ret_reply, error);
		if (rc != -ENOTCONN && rc != -EREMOTEIO) {
			break;
		}
	}
	return rc;
}

int vrms_relay_answer(int fd, const struct vrms_relay_keys *keys, const char *own_name,
		      vrms_relay_answer_fn *answer, struct vrms_error *error)
{
	struct link link VRMS_CLEANUP(link_done) = {
	    .fd = fd,
	    .keys = keys,
	    .is_root = true, /* until give_key() sees another identity */
	    .deadline = vrms_deadline_in(NULL, HANDSHAKE_MS),
	};
	json_auto_t *request = NULL, *reply = NULL;
	struct vrms_error why = {"out of memory"};
	int rc = open_link(&link, GNUTLS_SERVER, error);

	if (rc < 0) {
		return rc;
	}
	rc = receive_object(&link, VRMS_IPC_BYTES_MAX, &request, error);
	if (rc < 0) {
		return rc;
	}
	/* A client that has given up has reported a failure, so its request is not carried out. */
	if (poll(&(struct pollfd){.fd = fd, .events = POLLRDHUP}, 1, 0) > 0) {
		return describe(-ECONNRESET, error);
	}
	json_object_set_new(request, "root", json_boolean(link.is_root));
	if (strcasecmp(vrms_field_text(request, "to"), own_name) == 0) {
		reply = answer(request, &why);
	} else {
		vrms_error_set(&why, -EINVAL, "its address leads to %s",
			       own_name[0] != '\0' ? own_name : "a host without remote_name");
	}
	if (reply == NULL) {
		vrms_utf8_mend(why.text);
		reply = json_pack("{s:s}", "error", why.text);
	}
	link.deadline = vrms_deadline_in(NULL, SEND_MS);
	return send_object(&link, reply, error);
}
