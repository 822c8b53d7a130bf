/* read_records.c - prints the records of released_records.sh that only a daemon or an agent reads.
 *
 * usage: read_records CIB DOMAIN, with the host's files in their places.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#include <assert.h>
#include <stdio.h>

#include "backup/vm/known_disks.h"
#include "cluster/site_state.h"
#include "common/remote_hosts.h"
#include "common/xml.h"
#include "hypervisor/records/definition_record.h"
#include "hypervisor/records/overlay_record.h"
#include "hypervisor/records/start_mark.h"
#include "pacemaker/cib_migration.h"
#include "pacemaker/cib_start_order.h"
#include "pacemaker/cib_vm_settings.h"

/* Its reader is static. */
#include "quorum/daemon/daemon_lock.c"

enum { FILE_BYTES_MAX = 1 << 20 };

static void print_cib(const char *path)
{
	char *text VRMS_CLEANUP(vrms_freep) = vrms_file_load(FILE_BYTES_MAX, "%s", path);
	struct vrms_cib *cib VRMS_CLEANUP(vrms_cib_freep) = NULL;
	json_auto_t *overlays = json_object();
	char overlay[PATH_MAX] = "";
	int rc = vrms_cib_read(text, strlen(text), path, &cib, NULL);

	assert(rc == 0);
	int db = vrms_cib_find_resource(cib, "db"), app = vrms_cib_find_resource(cib, "app");

	printf("db migrates to %s\n",
	       vrms_xml_get(vrms_cib_migration_record(cib, VRMS_CIB_MIGRATION_PREFIX, db), "target")
		   ?: "no host");
	printf("db has backup=%s\n", vrms_cib_vm_setting(cib, db, "vrms-backup"));
	printf("app has balance=%s\n", vrms_cib_vm_setting(cib, app, "vrms-balance"));
	VRMS_EACH_AWAITED (first, cib, app) {
		printf("app starts after %s\n", vrms_cib_resource(cib, first)->id);
	}
	vrms_overlay_record_parse(overlays, vrms_cib_meta(cib, app, VRMS_OVERLAY_ATTRIBUTE));
	vrms_overlay_record_get(overlays, "vda", 0, overlay);
	printf("app writes to %s\n", overlay);
}

static void print_start_mark(const char *path)
{
	char *xml VRMS_CLEANUP(vrms_freep) = vrms_file_load(FILE_BYTES_MAX, "%s", path);
	virConnectPtr connection = virConnectOpen("test:///default");
	virDomainPtr domain = virDomainCreateXML(connection, xml, 0);
	struct vrms_start_mark mark;

	if (vrms_start_mark_read(domain, &mark) == 0) {
		printf("app waits for %s\n", mark.awaited);
	}
	virDomainFree(domain);
	virConnectClose(connection);
}

static void print_files(void)
{
	json_auto_t *site = vrms_site_record(), *hosts = vrms_remote_hosts();
	struct vrms_daemon_lock lock = {0};

	printf("win has the definition %s\n",
	       vrms_record_read_copy("/etc/vrms/vm/win.xml").taken.text);
	printf("the disk of lost is %s\n",
	       vrms_known_disks_has("lost", "/srv/disk/lost.qcow2") ? "known" : "unknown");
	printf("the site waits %lld ms for %zu hosts of the ring\n",
	       vrms_field_int(site, "boot_wait_ms"), vrms_field_count(site, "hosts"));
	printf("node2 is %s\n", vrms_remote_find(hosts, "node2") != NULL ? "listed" : "missing");
	if (load_hosts(&lock, ABSENT_HOLDERS_PATH) == 1) {
		printf("node %u may have the lock\n", lock.ids[0]);
	}
}

int main(int argc, char **argv)
{
	assert(argc == 3);
	print_cib(argv[1]);
	print_start_mark(argv[2]);
	print_files();
	return 0;
}
