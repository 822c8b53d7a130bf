/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "hypervisor/records/start_mark.h"

#include <libvirt/virterror.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "common/cleanup.h"

#define OPENING "<start>"

/* libvirt gives the element back without its namespace. */
int vrms_start_mark_read(virDomainPtr domain, struct vrms_start_mark *ret_mark)
{
	char *text VRMS_CLEANUP(vrms_freep) =
	    virDomainGetMetadata(domain, VIR_DOMAIN_METADATA_ELEMENT, VRMS_START_MARK_SPACE,
				 VIR_DOMAIN_AFFECT_LIVE);

	if (text == NULL && virGetLastErrorCode() != VIR_ERR_NO_DOMAIN_METADATA) {
		return -1;
	}
	*ret_mark = (struct vrms_start_mark){0};
	if (text == NULL || strncmp(text, OPENING, strlen(OPENING)) != 0) {
		return 0;
	}
	char *rest;
	long long since_ms = strtoll(text + strlen(OPENING), &rest, 10);

	if (since_ms > 0) {
		rest += strspn(rest, " ");
		ret_mark->since_ms = since_ms;
		(void)snprintf(ret_mark->awaited, sizeof(ret_mark->awaited), "%.*s",
			       (int)strcspn(rest, "<"), rest);
	}
	return 0;
}

int vrms_start_mark_write(virDomainPtr domain, const struct vrms_start_mark *mark)
{
	char text[VRMS_AWAITED_BYTES + 64];

	if (mark->has_answered) {
		(void)virDomainSetMetadata(domain, VIR_DOMAIN_METADATA_ELEMENT, NULL, NULL,
					   VRMS_READY_SPACE, VIR_DOMAIN_AFFECT_LIVE);
	}
	(void)snprintf(text, sizeof(text), OPENING "%lld %s</start>", (long long)mark->since_ms,
		       mark->awaited);
	return virDomainSetMetadata(domain, VIR_DOMAIN_METADATA_ELEMENT,
				    mark->since_ms == 0 ? NULL : text, "vrms-start",
				    VRMS_START_MARK_SPACE, VIR_DOMAIN_AFFECT_LIVE);
}

bool vrms_start_mark_waits(virDomainPtr domain, int state, struct vrms_start_mark *ret_mark)
{
	return state == VIR_DOMAIN_PAUSED && vrms_start_mark_read(domain, ret_mark) == 0 &&
	       ret_mark->awaited[0] != '\0';
}
