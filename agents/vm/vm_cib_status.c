/* vm_cib_status.c - changes the CIB's status section without starting an election.
 *
 *     vm-cib-status --modify XML          updates or creates the element
 *     vm-cib-status --delete XPATH        deletes the first match, if there is one
 *     vm-cib-status --delete-all XPATH    deletes all matches
 *
 * Since Pacemaker 2.1.7, the DC starts an election when cibadmin or an unknown client changes that
 * section (do_cib_updated() in controld_control.c).  The election cancels the transition, so a
 * running migrate_to is ordered again, and it writes back any history that was deleted.  Pacemaker
 * tells clients apart only by their names (cib__client_triggers_refresh()), and none of its trusted
 * tools makes these changes, so this program connects under the name of one.  It is meant only for
 * changes that contradict no state of a daemon: our own records, and history that is to be probed
 * again.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#include <crm/cib.h>
#include <crm/common/xml.h>
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "common/xml.h"
#include "common/xml_read.h"

static int modify(cib_t *cib, const char *text)
{
	xmlDoc *element VRMS_CLEANUP(xmlFreeDocp) = vrms_xml_parse(text);

	if (element == NULL) {
		return -EBADMSG;
	}
	return cib->cmds->modify(cib, "status", xmlDocGetRootElement(element),
				 cib_can_create | cib_sync_call);
}

static int change(cib_t *cib, const char *option, const char *text)
{
	int flags =
	    cib_xpath | cib_sync_call | (strcmp(option, "--delete-all") == 0 ? cib_multiple : 0);
	int rc = cib->cmds->signon(cib, "crm_resource", cib_command);

	if (rc < 0) {
		return rc;
	}
	rc = strcmp(option, "--modify") == 0 ? modify(cib, text)
					     : cib->cmds->remove(cib, text, NULL, flags);
	(void)cib->cmds->signoff(cib);
	return rc;
}

int main(int argc, char **argv)
{
	if (argc != 3 || (strcmp(argv[1], "--modify") != 0 && strcmp(argv[1], "--delete") != 0 &&
			  strcmp(argv[1], "--delete-all") != 0)) {
		fputs("usage: vm-cib-status --modify XML | --delete XPATH | --delete-all XPATH\n",
		      stderr);
		return 2;
	}
	if (getenv("CIB_file") != NULL) {
		crm_xml_init(); /* A CIB in a file is validated on this side. */
	}
	cib_t *cib = cib_new();
	int rc = cib == NULL ? -ENOMEM : change(cib, argv[1], argv[2]);

	if (rc < 0) {
		fprintf(stderr, "vm-cib-status %s: %s\n", argv[1], pcmk_strerror(rc));
	}
	cib_delete(cib);
	return rc < 0;
}
