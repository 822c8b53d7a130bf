/* SPDX-License-Identifier: GPL-2.0-or-later */
#include <errno.h>
#include <string.h>

#include "agents/vm/vm_peers.h"
#include "tests/unit/unit.h"

static const char *peer_uri(const struct vrms_vm_config *config, const char *local,
			    const char *node)
{
	static char uri[VRMS_URI_BYTES];
	struct vrms_error error = {.text = ""};

	ck_assert_msg(vrms_vm_peer_uri(config, local, node, uri, &error) == 0, "%s", error.text);
	return uri;
}

START_TEST(connection_uris_are_those_of_virtualdomain)
{
	struct vrms_vm_config config = {.config = NULL};

	ck_assert_str_eq(peer_uri(&config, "qemu:///system", "b"), "qemu://b/system");
	ck_assert_str_eq(peer_uri(&config, "qemu://a:9999/system", "b"), "qemu://b:9999/system");
	ck_assert_str_eq(peer_uri(&config, "xen:///", "b"), "xen://b/");
	config.migration_transport = "ssh";
	ck_assert_str_eq(peer_uri(&config, "qemu+tcp:///system", "b"), "qemu+ssh://b/system");
	config.migration_user = "Root";
	ck_assert_str_eq(peer_uri(&config, "qemu:///system", "b"), "qemu+ssh://b/system");
	config.migration_user = "mover-1";
	config.migration_network_suffix = "-mig";
	ck_assert_str_eq(peer_uri(&config, "qemu:///system", "b.example.org"),
			 "qemu+ssh://mover-1@b-mig.example.org/system");
	config.remoteuri = "qemu+tls://%n.lan/system?x=%n";
	ck_assert_str_eq(peer_uri(&config, "qemu:///system", "b"), "qemu+tls://b.lan/system?x=b");
}
END_TEST

static const char *migrate_uri(const struct vrms_vm_config *config, const char *local,
			       const char *options_uri)
{
	static char uri[VRMS_URI_BYTES];
	struct vrms_error error = {.text = ""};

	ck_assert_msg(vrms_vm_migrate_uri(config, local, "b", options_uri, uri, &error) == 0, "%s",
		      error.text);
	return uri;
}

START_TEST(migration_uris_are_those_of_virtualdomain)
{
	struct vrms_vm_config config = {.config = NULL};

	ck_assert_str_eq(migrate_uri(&config, "qemu:///system", NULL), "");
	config.migration_network_suffix = "-mig";
	ck_assert_str_eq(migrate_uri(&config, "qemu:///system", NULL), "tcp://b-mig");
	config.migrateport = 50001;
	ck_assert_str_eq(migrate_uri(&config, "qemu:///system", NULL), "tcp://b-mig:50001");
	ck_assert_str_eq(migrate_uri(&config, "xen:///", NULL), "b-mig");
	ck_assert_str_eq(migrate_uri(&config, "lxc:///", NULL), "");
	ck_assert_str_eq(migrate_uri(&config, "qemu:///system", "rdma://%n"), "rdma://b-mig");
	config.migrateuri = "tcp://%n:1";
	ck_assert_str_eq(migrate_uri(&config, "qemu:///system", "rdma://%n"), "tcp://b-mig:1");
	config.migrateuri = "%n"; /* libvirt wants a scheme */
	ck_assert_str_eq(migrate_uri(&config, "qemu:///system", NULL), "tcp://b-mig");
	config.migrateuri = "10.0.0.2:49152";
	ck_assert_str_eq(migrate_uri(&config, "qemu:///system", NULL), "tcp://10.0.0.2:49152");
	config.migrateuri = "fd00::2";
	ck_assert_str_eq(migrate_uri(&config, "qemu:///system", NULL), "tcp://[fd00::2]");
	config.migrateuri = "tcp:b:1";
	ck_assert_str_eq(migrate_uri(&config, "qemu:///system", NULL), "tcp:b:1");
	config.migrateuri = "tcp://%n:1";
	config.remoteuri = "qemu://x/system";
	ck_assert_str_eq(migrate_uri(&config, "qemu:///system", NULL), "tcp://b:1");
}
END_TEST

START_TEST(uris_that_do_not_fit_are_errors)
{
	struct vrms_vm_config config = {.config = NULL};
	char uri[VRMS_URI_BYTES];
	static char text[2 * VRMS_URI_BYTES];
	struct vrms_error error;

	memset(text, 'x', sizeof(text) - 1);
	ck_assert_int_eq(vrms_vm_peer_uri(&config, "qemu:///system", text, uri, &error),
			 -ENAMETOOLONG);
	ck_assert_int_eq(vrms_vm_peer_uri(&config, "no uri", "b", uri, &error), -EINVAL);
	ck_assert_int_eq(vrms_vm_migrate_uri(&config, "qemu:///s", text, NULL, uri, &error),
			 -ENAMETOOLONG);
	config.remoteuri = text;
	ck_assert_int_eq(vrms_vm_peer_uri(&config, "qemu:///system", "b", uri, &error),
			 -ENAMETOOLONG);
	config.remoteuri = NULL;
	config.migration_transport = text;
	ck_assert_int_eq(vrms_vm_peer_uri(&config, "qemu:///system", "b", uri, &error),
			 -ENAMETOOLONG);
	text[VRMS_URI_BYTES - 20] = '\0';
	ck_assert_int_eq(vrms_vm_peer_uri(&config, "qemu:///system", "b234567890", uri, &error),
			 -ENAMETOOLONG);
	config.migration_network_suffix = "y";
	text[VRMS_URI_BYTES - 20] = 'x';
	text[VRMS_URI_BYTES - 4] = '\0';
	ck_assert_int_eq(vrms_vm_migrate_uri(&config, "qemu:///s", text, NULL, uri, &error),
			 -ENAMETOOLONG);
}
END_TEST

UNIT_MAIN("vm_peers", connection_uris_are_those_of_virtualdomain,
	  migration_uris_are_those_of_virtualdomain, uris_that_do_not_fit_are_errors)
