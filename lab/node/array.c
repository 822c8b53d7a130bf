/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "lab/node/array.h"

#include <arpa/inet.h>
#include <errno.h>
#include <fcntl.h>
#include <netinet/tcp.h>
#include <poll.h>
#include <pthread.h>
#include <string.h>
#include <sys/mman.h>
#include <unistd.h>

#include "common/alloc.h"
#include "common/clock.h"
#include "common/file.h"
#include "lab/node/internal.h"
#include "common/bytes.h"

/* Source: RFC 7143, 11.2 to 11.7.  Digests are not handled, because tgt does not offer them by
 * default. */
enum { AT_STATUS = 3, AT_LENGTHS = 4, AT_LUN = 9, AT_TAG = 16, AT_CDB = 32, HEADER_BYTES = 48 };
enum { OPCODE_MASK = 0x3f, COMMAND = 0x01, RESPONSE = 0x21, DATA_IN = 0x25 };
/* Source: SPC-4. */
enum { INQUIRY = 0x12, PR_IN = 0x5e, PR_OUT = 0x5f, NO_COMMAND = 0xff };
enum { REGISTER = 0, CAPABILITIES = 2, REGISTER_ANYWAY = 6, AT_NEW_KEY = 8, AT_APTPL = 20 };
enum { CHECK_CONDITION = 2, BUSY = 8, SENSE_BYTES = 18 };
enum { PDU_BYTES_MAX = 1 << 20, TAGS = 1024, SILENT_MS = 50 };

static const struct {
	uint8_t status, key, asc, ascq;
} responses[] = {
    [VRMS_LAB_ARRAY_BUSY] = {BUSY, 0, 0, 0},
    [VRMS_LAB_ARRAY_CHANGING] = {CHECK_CONDITION, 2, 0x04, 0x0a},
    [VRMS_LAB_ARRAY_STANDBY] = {CHECK_CONDITION, 2, 0x04, 0x0b},
    [VRMS_LAB_ARRAY_FULL] = {CHECK_CONDITION, 5, 0x55, 0x04},
    [VRMS_LAB_ARRAY_UNSAVED] = {CHECK_CONDITION, 2, 0x08, 0x00},
};

/* A SCSI command whose response has not come yet. */
struct command {
	int state; /* the array's state, which decides the response */
	uint8_t lun, opcode, action;
	bool aptpl;
};

struct connection {
	struct vrms_lab_array *array;
	int portal, initiator, target;
	pthread_mutex_t lock;
	struct command command[TAGS];
};

static size_t body_bytes(const uint8_t *pdu)
{
	return pdu[AT_LENGTHS] * 4U + ((vrms_be32_get(pdu + AT_LENGTHS) & 0xffffff) + 3) / 4 * 4;
}

static bool is_register(const struct command *command)
{
	return command->opcode == PR_OUT &&
	       (command->action == REGISTER || command->action == REGISTER_ANYWAY);
}

static bool is_affected(const struct connection *connection, const struct command *command,
			const uint8_t *body)
{
	switch (command->state) {
	case VRMS_LAB_ARRAY_BUSY:
	case VRMS_LAB_ARRAY_CHANGING:
		return command->opcode != INQUIRY;
	case VRMS_LAB_ARRAY_STANDBY: /* as Linux, core_alua_state_standby() */
		return connection->portal == 0 && command->opcode != INQUIRY &&
		       command->opcode != PR_IN && command->opcode != PR_OUT;
	case VRMS_LAB_ARRAY_FULL:
		return is_register(command) && (vrms_be32_get(body + AT_NEW_KEY) |
						vrms_be32_get(body + AT_NEW_KEY + 4)) != 0;
	case VRMS_LAB_ARRAY_UNSAVED:
		return is_register(command);
	default:
		return false;
	}
}

/* A command that is to fail is not dropped but gets an unknown opcode, so that tgt's sequence
 * numbers stay right. */
static void filter_command(struct connection *connection, struct command *command, uint8_t *pdu)
{
	uint8_t *body = pdu + HEADER_BYTES;

	*command = (struct command){.state = connection->array->state,
				    .lun = pdu[AT_LUN] <= VRMS_LAB_LUNS ? pdu[AT_LUN] : 0,
				    .opcode = pdu[AT_CDB],
				    .action = pdu[AT_CDB + 1] & 0x1f};
	if (is_register(command) && body_bytes(pdu) > AT_APTPL) {
		command->aptpl = (body[AT_APTPL] & 1) != 0;
		body[AT_APTPL] &= 0xfe;
	}
	if (!is_affected(connection, command, body)) {
		command->state = VRMS_LAB_ARRAY_NORMAL;
	} else if (command->state != VRMS_LAB_ARRAY_UNSAVED) {
		pdu[AT_CDB] = NO_COMMAND;
	}
}

static void filter_response(struct vrms_lab_array_lun *lun, const struct command *command,
			    uint8_t *pdu)
{
	const uint8_t sense[2 + SENSE_BYTES] = {0,
						SENSE_BYTES,
						0x70,
						0,
						responses[command->state].key,
						[9] = SENSE_BYTES - 8,
						[14] = responses[command->state].asc,
						responses[command->state].ascq};
	bool is_done = pdu[AT_STATUS] == 0;

	if (is_register(command) && is_done) {
		lun->is_persistent = command->aptpl && command->state == VRMS_LAB_ARRAY_NORMAL;
	}
	if (command->state != VRMS_LAB_ARRAY_NORMAL &&
	    (is_done || command->state != VRMS_LAB_ARRAY_UNSAVED)) {
		pdu[AT_STATUS] = responses[command->state].status;
		vrms_be32_put(pdu + AT_LENGTHS,
			      pdu[AT_STATUS] == CHECK_CONDITION ? sizeof(sense) : 0);
		memcpy(pdu + HEADER_BYTES, sense, sizeof(sense));
	}
}

static void filter_reservations(struct vrms_lab_array_lun *lun, const struct command *command,
				uint8_t *body)
{
	if (command->action == CAPABILITIES) {
		body[2] |= 1;                          /* PTPL_C */
		body[3] |= lun->is_persistent ? 1 : 0; /* PTPL_A */
		return;
	}
	if (!lun->has_base) {
		lun->base = vrms_be32_get(body);
		lun->has_base = true;
	}
	vrms_be32_put(body, vrms_be32_get(body) - lun->base);
}

static void filter_pdu(struct connection *connection, uint8_t *pdu)
{
	struct command *command = &connection->command[vrms_be32_get(pdu + AT_TAG) % TAGS];
	int opcode = pdu[0] & OPCODE_MASK;

	pthread_mutex_lock(&connection->lock);
	struct vrms_lab_array_lun *lun = &connection->array->luns[command->lun];
	if (opcode == COMMAND) {
		filter_command(connection, command, pdu);
	} else if (opcode == RESPONSE) {
		filter_response(lun, command, pdu);
	} else if (opcode == DATA_IN && command->opcode == PR_IN &&
		   command->state == VRMS_LAB_ARRAY_NORMAL) {
		filter_reservations(lun, command, pdu + HEADER_BYTES);
	}
	pthread_mutex_unlock(&connection->lock);
}

static bool receive(int from, uint8_t *bytes, size_t count)
{
	return count == 0 || recv(from, bytes, count, MSG_WAITALL) == (ssize_t)count;
}

static void forward(struct connection *connection, int from, int to)
{
	uint8_t *pdu VRMS_CLEANUP(vrms_freep) =
	    VRMS_ALLOCATED(malloc(HEADER_BYTES + PDU_BYTES_MAX));
	const int yes = 1;

	setsockopt(to, IPPROTO_TCP, TCP_NODELAY, &yes, sizeof(yes));
	while (receive(from, pdu, HEADER_BYTES) && body_bytes(pdu) <= PDU_BYTES_MAX &&
	       receive(from, pdu + HEADER_BYTES, body_bytes(pdu))) {
		while (connection->array->state == VRMS_LAB_ARRAY_SILENT) {
			vrms_sleep_ms(SILENT_MS);
		}
		filter_pdu(connection, pdu);
		if (send(to, pdu, HEADER_BYTES + body_bytes(pdu), MSG_NOSIGNAL) < 0) {
			break;
		}
	}
	shutdown(from, SHUT_RDWR);
	shutdown(to, SHUT_RDWR);
}

static void *forward_responses(void *connection_)
{
	struct connection *connection = connection_;

	forward(connection, connection->target, connection->initiator);
	return NULL;
}

static struct sockaddr_in address_of(int port)
{
	return (struct sockaddr_in){.sin_family = AF_INET,
				    .sin_port = htons((uint16_t)port),
				    .sin_addr.s_addr = inet_addr(VRMS_LAB_ISCSI_PORTAL)};
}

static void *serve_connection(void *connection_)
{
	struct connection *connection = connection_;
	struct sockaddr_in address = address_of(VRMS_LAB_TGT_PORT);
	pthread_t back;

	connection->target = socket(AF_INET, SOCK_STREAM, 0);
	if (connect(connection->target, (struct sockaddr *)&address, sizeof(address)) == 0 &&
	    pthread_create(&back, NULL, forward_responses, connection) == 0) {
		forward(connection, connection->initiator, connection->target);
		pthread_join(back, NULL);
	}
	vrms_closep(&connection->target);
	vrms_closep(&connection->initiator);
	free(connection);
	return NULL;
}

static void accept_one(struct vrms_lab_array *array, int portal, int listener)
{
	struct connection *connection = vrms_xcalloc(1, sizeof(*connection));
	pthread_t thread;

	*connection = (struct connection){.array = array,
					  .portal = portal,
					  .initiator = accept(listener, NULL, NULL),
					  .lock = PTHREAD_MUTEX_INITIALIZER};
	if (connection->initiator >= 0 &&
	    pthread_create(&thread, NULL, serve_connection, connection) == 0) {
		pthread_detach(thread);
		return;
	}
	vrms_closep(&connection->initiator);
	free(connection);
}

/* Accepted connections inherit the keep-alive options, so those of a node without power end after
 * half a minute. */
static int listen_at(int port)
{
	struct sockaddr_in address = address_of(port);
	int fd = socket(AF_INET, SOCK_STREAM, 0);
	const int yes = 1, seconds = 3;

	setsockopt(fd, SOL_SOCKET, SO_REUSEADDR, &yes, sizeof(yes));
	setsockopt(fd, SOL_SOCKET, SO_KEEPALIVE, &yes, sizeof(yes));
	setsockopt(fd, IPPROTO_TCP, TCP_KEEPIDLE, &seconds, sizeof(seconds));
	setsockopt(fd, IPPROTO_TCP, TCP_KEEPINTVL, &seconds, sizeof(seconds));
	if (bind(fd, (struct sockaddr *)&address, sizeof(address)) < 0 ||
	    listen(fd, SOMAXCONN) < 0) {
		int rc = -errno;

		vrms_closep(&fd);
		return rc;
	}
	return fd;
}

int vrms_lab_array_serve(struct vrms_lab_array *array, int ready)
{
	struct pollfd portals[VRMS_LAB_ARRAY_PORTALS];

	for (int i = 0; i < VRMS_LAB_ARRAY_PORTALS; i++) {
		portals[i] =
		    (struct pollfd){.fd = listen_at(VRMS_LAB_ARRAY_PORT + i), .events = POLLIN};
		if (portals[i].fd < 0) {
			return portals[i].fd;
		}
	}
	if (write(ready, "", 1) != 1) {
		return -errno;
	}
	while (poll(portals, VRMS_LAB_ARRAY_PORTALS, -1) > 0) {
		for (int i = 0; i < VRMS_LAB_ARRAY_PORTALS; i++) {
			if (portals[i].revents != 0) {
				accept_one(array, i, portals[i].fd);
			}
		}
	}
	return -errno;
}

int vrms_lab_array_map(const struct vrms_lab *lab, struct vrms_lab_array **ret_array,
		       struct vrms_error *error)
{
	struct vrms_lab_path path = vrms_lab_path(lab, "run/array.state");
	int fd VRMS_CLEANUP(vrms_closep) = open(path.text, O_RDWR | O_CREAT | O_CLOEXEC, 0600);
	void *array =
	    fd < 0 || ftruncate(fd, sizeof(**ret_array)) < 0
		? MAP_FAILED
		: mmap(NULL, sizeof(**ret_array), PROT_READ | PROT_WRITE, MAP_SHARED, fd, 0);

	if (array == MAP_FAILED) {
		return vrms_error_errno(error, -errno, "%s", path.text);
	}
	*ret_array = array;
	return 0;
}
