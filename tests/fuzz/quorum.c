/* The targets for quorum/.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#include "tests/fuzz/fuzz.h"

#include <gnutls/gnutls.h>
#include <sys/param.h>
#include <zlib.h>

#include "common/bytes.h"
#include "quorum/api/gather.h"
#include "quorum/api/relay.h"
#include "quorum/api/settings.h"
#include "quorum/api/verdict_socket.h"
#include "quorum/beat/beat_cache.h"
#include "quorum/corosync/message.h"
#include "quorum/daemon/daemon.h"
#include "quorum/watch/remote_views.h"

FUZZ(vrmsd_conf)
{
	struct vrms_settings settings;
	size_t count;
	char value[64];

	if (!fuzz_ok(vrms_settings_load(fuzz_file("conf", in->data, in->size), &settings,
					&fuzz_error))) {
		return;
	}
	for (const struct vrms_param *row = vrms_settings_table(&count); count > 0;
	     count--, row++) {
		struct vrms_settings again = settings;

		if (row->type == VRMS_PARAM_DURATION_MS || row->type == VRMS_PARAM_INTEGER) {
			vrms_param_print(row, &settings, value, sizeof(value));
			assert(vrms_param_read(row, value, &again, NULL) == 0);
			assert(memcmp(&again, &settings, sizeof(again)) == 0);
		}
	}
	vrms_settings_done(&settings);
}

/* Fills a record from the input, and ends it with the right checksum. */
static void seal(uint8_t *record, size_t bytes, const struct fuzz_input *in)
{
	memcpy(memset(record, 0, bytes), in->data, MIN(in->size, bytes));
	vrms_le32_put(record + bytes - 4, (uint32_t)crc32(0, record, bytes - 4));
}

/* The heartbeat area's header, a slot, and vrmsd's cache of the slots.  A record that was read can
 * be written and read again. */
FUZZ(heartbeat)
{
	uint8_t record[VRMS_BEAT_RECORD_BYTES], cache[VRMS_SEEN_BYTES];
	struct vrms_beat_header header;
	struct vrms_beat beat;
	struct vrms_seen seen;

	seal(record, sizeof(record), in);
	if (fuzz_ok(vrms_beat_header_decode(record, &header, &fuzz_error))) {
		assert(vrms_beat_header_encode(&header, record, NULL) == 0);
		assert(vrms_beat_header_decode(record, &header, NULL) == 0);
	}
	if (fuzz_ok(vrms_beat_decode(record, &beat, &fuzz_error))) {
		assert(vrms_beat_encode(&beat, record, NULL) == 0);
		assert(vrms_beat_decode(record, &beat, NULL) == 0);
	}
	seal(cache, sizeof(cache), in);
	if (fuzz_ok(vrms_seen_decode(cache, &seen, &fuzz_error))) {
		vrms_seen_since_ms(&seen, seen.rows[0].node_id, seen.rows[0].sequence, 1000, 500);
	}
}

static int send_nothing(void *context, const char *message, struct vrms_error *error)
{
	return 0;
}

static void echo(void *gather, const struct vrms_gather_request *request,
		 struct vrms_gather_ticket ticket)
{
	assert(json_is_object(request->arguments) && request->timeout_ms > 0);
	vrms_gather_reply(*(struct vrms_gather **)gather, ticket,
			  json_deep_copy(request->arguments), NULL);
}

/* A message of another vrmsd: one about the token, a request, or the answer to the request 1. */
FUZZ(vrmsd_peers)
{
	static const struct vrms_gather_host hosts[] = {{1, "a"}, {2, "b"}};
	struct vrms_gather *gather =
	    vrms_gather_new(&(struct vrms_gather_port){&gather, send_nothing, echo}, 1);
	json_auto_t *arguments = json_object();
	uint8_t again[VRMS_MESSAGE_BYTES];
	struct vrms_message message;
	int64_t id;

	if (vrms_message_decode(in->data, in->size, &message) == 0) {
		vrms_message_encode(&message, again);
		assert(memcmp(again + 8, in->data + 8, sizeof(again) - 8) == 0);
	}
	vrms_gather_take_group(gather, 1, (const uint32_t[]){1, 2}, 2);
	assert(vrms_gather_begin(gather, &(struct vrms_gather_request){"host", arguments, true, 9},
				 0, hosts, 2, &id, NULL) == 0);
	vrms_gather_take_message(gather, 2, (const char *)in->data, in->size);
	vrms_gather_tick(gather, 10);
	json_auto_t *reply = vrms_gather_collect(gather, id, 0);

	assert(vrms_field_true(reply, "done"));
	assert(json_object_size(json_object_get(reply, "hosts")) == 2);
	vrms_gather_free(gather);
}

/* A request of a client or of fence_vrms_verdict, to a vrmsd that is in no ring. */
FUZZ(vrmsd_clients)
{
	static const struct vrms_settings settings = {.journal = "", .hypervisor = ""};
	struct vrms_daemon daemon = {.settings = &settings};
	json_auto_t *request = json_loads(in->text, 0, NULL);
	json_auto_t *reply = vrms_daemon_answer(&daemon, request);
	struct vrms_claim_request claim;

	assert(vrms_field_true(reply, "ok") || vrms_field_has(reply, "error"));
	if (vrms_verdict_socket_unpack_request(request, &claim)) {
		json_auto_t *again = vrms_verdict_socket_pack_request(&claim);

		assert(vrms_verdict_socket_unpack_request(again, &claim));
	}
}

/* ---- the relay, whose TLS is replaced: the input is the text that arrives after the handshake */

static struct fuzz_input arriving;

int gnutls_handshake(gnutls_session_t session)
{
	return 0;
}

ssize_t gnutls_record_recv(gnutls_session_t session, void *buffer, size_t bytes)
{
	bytes = MIN(MIN(bytes, 100), arriving.size);
	memcpy(buffer, arriving.data, bytes);
	arriving.data += bytes;
	arriving.size -= bytes;
	return bytes;
}

ssize_t gnutls_record_send(gnutls_session_t session, const void *data, size_t bytes)
{
	return MIN(bytes, 100);
}

static json_t *answer_relay(const json_t *request, struct vrms_error *error)
{
	assert(json_is_boolean(json_object_get(request, "root")));
	return json_deep_copy(json_object_get(request, "arguments"));
}

FUZZ(relay)
{
	const char *key = fuzz_text_file("key", "key");
	const struct vrms_relay_keys keys = {key, key};
	json_auto_t *request = json_object(), *reply = NULL;
	struct vrms_cib_vm vm;

	arriving = *in;
	fuzz_ok(vrms_relay_answer(-1, &keys, "", answer_relay, &fuzz_error));
	arriving = *in;
	(void)!vrms_relay_ask(-1, &keys, true, request, 1000, &reply, &fuzz_error);
	VRMS_EACH (element, json_object_get(json_object_get(reply, "view"), "vms")) {
		vrms_remote_views_read_vm(element, &vm);
	}
}
