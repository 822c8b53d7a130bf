/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The released forms of replies are written and read, and hosts are named as in the CIB. */
#include <errno.h>

#include "agents/vm/vm_peers.h"
#include "cluster/gather_vm.h"
#include "tests/unit/unit.h"

/* The texts of this test have apostrophes in the place of JSON's quotation marks. */
static json_t *parse(const char *text)
{
	char copy[256];

	snprintf(copy, sizeof(copy), "%s", text);
	for (char *at = copy; (at = strchr(at, '\'')) != NULL;) {
		*at = '"';
	}
	return json_loads(copy, 0, NULL);
}

START_TEST(each_form_is_unpacked)
{
	static const char unread[] = "the answer cannot be read";
	static const struct {
		const char *question, *body, *failure;
		int rc;
		bool has_answer, is_too_old, is_late, is_busy;
	} rows[] = {
	    {"vm", "{'answer': {}}", NULL, 0, true},
	    {"vm", "{'error': 'no vrmsd runs there'}", "no vrmsd runs there", -EREMOTEIO},
	    {"vm", "{'answer': {'failure': 'x'}}", "x", -EREMOTEIO, true},
	    {"vm", "{'answer': {'failure': 7}}", "", -EREMOTEIO, true},
	    {"reboot", "{'answer': {'refused': 'x'}}", "x", -EREMOTEIO, true},
	    {"volume", "{'answer': {'errno': 0, 'text': ''}}", NULL, 0, true},
	    {"volume", "{'answer': {'errno': 28, 'text': 'x'}}", "x", -ENOSPC, true},
	    {"volume", "{'answer': {'errno': 4294967296}}", "", -EHWPOISON, true},
	    {"storage", "{'answer': {'failure': 'x', 'refused': 'x', 'errno': 1}}", NULL, 0, true},
	    {"site", "{'error': 'vrmsd knows no question'}", "vrmsd knows no question", -EREMOTEIO,
	     .is_too_old = true},
	    {"member", "{'error': 'vrms knows no such question'}", "vrms knows no such question",
	     -EREMOTEIO, .is_too_old = true},
	    {"vm", "{'answer': {'failure': 'does not know the request'}}",
	     "does not know the request", -EREMOTEIO, true, true},
	    {"turns", "{'error': 'the host has not answered in time'}",
	     "the host has not answered in time", -EREMOTEIO, .is_late = true},
	    {"turns", "{'error': 'too many questions are open'}", "too many questions are open",
	     -EREMOTEIO, .is_busy = true},
	    {"vm", "{'answer': {'failure': 'too many disks'}}", "too many disks", -EREMOTEIO, true},
	    {"vm", "{'answer': []}", unread, -EREMOTEIO},
	    {"vm", "{'answer': null, 'error': 1}", unread, -EREMOTEIO},
	    {"vm", "[]", unread, -EREMOTEIO},
	    {"vm", "no JSON", unread, -EREMOTEIO},
	};
	struct vrms_replies replies VRMS_CLEANUP(vrms_replies_done) = {0};

	for (size_t i = 0; i < VRMS_COUNT_OF(rows); i++) {
		json_t *body = parse(rows[i].body);
		const struct vrms_reply *reply =
		    vrms_replies_unpack(&replies, "a", rows[i].question, body);

		json_decref(body);
		ck_assert_pstr_eq(reply->failure, rows[i].failure);
		ck_assert_int_eq(reply->rc, rows[i].rc);
		ck_assert_int_eq(reply->answer != NULL, rows[i].has_answer);
		ck_assert_int_eq(reply->is_too_old, rows[i].is_too_old);
		ck_assert_int_eq(reply->is_late, rows[i].is_late);
		ck_assert_int_eq(reply->is_busy, rows[i].is_busy);
	}
	ck_assert_uint_eq(replies.count, 1);
	ck_assert_str_eq(vrms_replies_find(&replies, "A")->host, "a");
	ck_assert_ptr_null(vrms_replies_find(&replies, NULL)->host);
	ck_assert_int_lt(vrms_replies_find(&replies, "b")->rc, 0);
}
END_TEST

static int run_full(const json_t *arguments, json_t **ret_answer, struct vrms_error *error)
{
	(void)arguments;
	*ret_answer = json_object();
	return vrms_error_set(error, -ENOSPC, "full\xff");
}

START_TEST(each_failure_is_packed_as_released)
{
	static const char *const rows[][2] = {
	    {"site", "{'error': 'full?'}"},
	    {"vm", "{'answer': {'failure': 'full?'}}"},
	    {"reboot", "{'answer': {'refused': 'full?'}}"},
	    {"volume", "{'answer': {'errno': 28, 'text': 'full?'}}"},
	};

	for (size_t i = 0; i < VRMS_COUNT_OF(rows); i++) {
		json_auto_t *made = vrms_reply_make(rows[i][0], run_full, NULL);
		json_auto_t *expected = parse(rows[i][1]);

		ck_assert_msg(json_equal(made, expected), "%s", rows[i][0]);
	}
}
END_TEST

START_TEST(names_are_spelled_as_in_the_cib)
{
	static const char xml[] = "<cib><configuration><nodes><node id='1' uname='Alpha'/>"
				  "<node id='2' uname='1'/><node id='3' uname='c'/></nodes>"
				  "<resources/></configuration><status/></cib>";
	struct vrms_cib *cib VRMS_CLEANUP(vrms_cib_freep) = NULL;

	ck_assert_int_eq(vrms_cib_read(xml, strlen(xml), "CIB", &cib, NULL), 0);
	ck_assert_str_eq(vrms_node_name(cib, "alpha"), "Alpha");
	ck_assert_str_eq(vrms_node_name(cib, "3"), "c");
	ck_assert_str_eq(vrms_node_name(cib, "1"), "1");
	ck_assert_str_eq(vrms_node_name(cib, "c.example"), "c.example");
	ck_assert_str_eq(vrms_node_name(NULL, "3"), "3");
	setenv("PATH", "/nonexistent", 1); /* The machine's crm_node must not be asked. */
	ck_assert_str_eq(vrms_own_name_in(cib, "alpha.example"), "Alpha");
	ck_assert_str_eq(vrms_own_name_in(cib, "stranger"), "stranger");
}
END_TEST

/* These two functions replace the transports.  vrmsd fails with the request's "why", and libvirt
 * answers. */
int vrms_gather(const struct vrms_question *question, struct vrms_replies *replies,
		struct vrms_error *error)
{
	json_auto_t *body =
	    question->route == VRMS_VIA_CHILD
		? parse("{'answer': {}}")
		: json_pack("{sO}", "error", json_object_get(question->arguments, "why"));

	(void)error;
	vrms_replies_unpack(replies, question->host, question->name, body);
	return 0;
}

int vrms_vm_peer_uri(const struct vrms_vm_config *config, const char *local_uri, const char *node,
		     char ret_uri[VRMS_URI_BYTES], struct vrms_error *error)
{
	(void)config;
	(void)error;
	snprintf(ret_uri, VRMS_URI_BYTES, "%s/%s", local_uri, node);
	return 0;
}

static bool reaches_libvirt(const char *verb, const char *why)
{
	struct vrms_replies replies VRMS_CLEANUP(vrms_replies_done) = {0};
	json_auto_t *request = json_pack("{ss ss}", "verb", verb, "why", why);

	vrms_gather_vm(&(struct vrms_vm_hosts){.here = "a"}, "b", request, &replies);
	return vrms_replies_find(&replies, "b")->failure == NULL;
}

START_TEST(libvirt_is_asked_when_vrmsd_brings_no_answer)
{
	ck_assert(reaches_libvirt("start", "no vrmsd runs there, or an older one"));
	ck_assert(reaches_libvirt("state", "the host has not answered in time"));
	ck_assert(reaches_libvirt("start", "the host has not answered in time"));
	ck_assert(reaches_libvirt("destroy", "its vrmsd left before it answered"));
}
END_TEST

UNIT_MAIN("reply", libvirt_is_asked_when_vrmsd_brings_no_answer, each_form_is_unpacked,
	  each_failure_is_packed_as_released, names_are_spelled_as_in_the_cib)
