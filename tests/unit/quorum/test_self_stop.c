/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "quorum/daemon/self_stop.h"
#include "tests/unit/unit.h"

#define LUNS         "out iqn.2026-01.x:t/1 naa.6001abc iqn.2026-01.x:t/2 "
#define RUNS(inside) "<domstatus state='running'><domain>" inside "</domain></domstatus>"
#define DISK(source) RUNS("<devices><disk><source " source "/></disk></devices>")

START_TEST(only_vms_of_the_cluster_or_on_the_luns_are_ended)
{
	static const struct {
		const char *status;
		bool is_of_cluster, must_end;
	} rows[] = {
	    {DISK("file='/own.raw'"), true, true},
	    {DISK("file='/own.raw'"), false, false},
	    {"", true, true},
	    {DISK("protocol='iscsi' name='iqn.2026-01.x:t/2'"), false, true},
	    {DISK("protocol='iscsi' name='iqn.2026-01.x:t/12'"), false, false},
	    {DISK("dev='/dev/mapper/36001abc'"), false, true},
	    {DISK("dev='/dev/out/root'"), false, false},
	    {RUNS("<metadata><v:r xmlns:v='urn:vrms:resource'/></metadata>"), false, true},
	    {"<domstatus state='paused' reason='migration'/>", true, true},
	    {"<domstatus state='paused' reason='post-copy'/>", true, false},
	};

	for (size_t i = 0; i < VRMS_COUNT_OF(rows); i++) {
		ck_assert_msg(vrms_self_stop_must_kill(rows[i].status, rows[i].is_of_cluster,
						       LUNS) == rows[i].must_end,
			      "row %zu", i);
	}
}
END_TEST

START_TEST(a_remote_host_that_reaches_the_ring_may_have_been_fenced)
{
	static char name[] = "node4";
	static struct vrms_settings settings = {.remote_name = name};
	static struct vrms_daemon daemon = {.settings = &settings, .quorate = true};

	ck_assert(!vrms_self_stop_confirms_fence(&daemon));
	daemon.host_policy.is_disconnected = true;
	ck_assert(vrms_self_stop_confirms_fence(&daemon));
}
END_TEST

UNIT_MAIN("quorum_self_stop", a_remote_host_that_reaches_the_ring_may_have_been_fenced,
	  only_vms_of_the_cluster_or_on_the_luns_are_ended)
