/* domain_xml.h - what agents, daemon and backup need to know from a libvirt domain's XML.
 *
 * Source: libvirt's formatdomain documentation.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_HYPERVISOR_DOMAIN_XML_H
#define VRMS_HYPERVISOR_DOMAIN_XML_H

#include <stdbool.h>
#include <stddef.h>

#include "common/error.h"
#include "hypervisor/domain_drive.h"

enum {
	VRMS_UUID_TEXT_BYTES = 37,    /* 36 characters and the NUL */
	VRMS_DOMAIN_NAME_BYTES = 256, /* longest name that the agent takes, with the NUL */
	VRMS_DOMAIN_XML_BYTES_MAX = 16U << 20U, /* larger files are refused */
};

struct vrms_domain_id {
	char name[VRMS_DOMAIN_NAME_BYTES];
	char uuid[VRMS_UUID_TEXT_BYTES]; /* "": not known */
};

/* Name space of the mark that the agent gives a domain for its migration. */
#define VRMS_DOMAIN_MARK_SPACE "urn:vrms:resource"

struct vrms_domain_xml {
	char name[VRMS_DOMAIN_NAME_BYTES];
	char uuid[VRMS_UUID_TEXT_BYTES]; /* lower case with dashes; "" when the XML has none */
	char type[32];                   /* "kvm", "qemu", "xen", "lxc", ... */
	bool has_guest_agent;            /* a channel named org.qemu.guest_agent.* */
	bool loses_tpm_state; /* an emulated TPM whose state ends with a transient domain */
	struct vrms_domain_drive *drives; /* all disk devices, in their order */
	size_t drive_count;
	bool has_tpm; /* an emulated one, whose state is the VM's */
};

/* Reads a domain's XML.
 *
 * text:   `bytes` bytes; no external entity or DTD is loaded.
 * origin: names the text in errors, e.g. the file's path.
 * Errors: -EINVAL: not well-formed (with the line), not a <domain>, no usable
 * <name> (empty, with '/', too long) or a malformed <uuid>; -ENOMEM.
 */
VRMS_MUST_CHECK int vrms_domain_xml_parse(const char *text, size_t bytes, const char *origin,
					  struct vrms_domain_xml **ret_xml,
					  struct vrms_error *error);

/* Reads and parses a file.  Returns NULL after an error, and also if the path is NULL. */
struct vrms_domain_xml *vrms_domain_xml_load(const char *path, struct vrms_error *error);

void vrms_domain_xml_free(struct vrms_domain_xml *xml); /* accepts NULL */
VRMS_DEFINE_CLEANUP(struct vrms_domain_xml *, vrms_domain_xml_free);

/* Returns the drive that has the target, such as "vda", or NULL. */
const struct vrms_domain_drive *vrms_domain_xml_find_drive(const struct vrms_domain_xml *xml,
							   const char *target);

/* Takes a drive out of the list. */
void vrms_domain_xml_drop_drive(struct vrms_domain_xml *xml, size_t index);

/* Gives a copy of the XML in which an emulated TPM keeps its state when the domain ends.
 *
 * Without persistent_state="yes" libvirt deletes it at the end of a transient
 * domain, and a guest that sealed its disk key in it would not boot again.
 * Source: libvirt's formatdomain, "TPM device", persistent_state (since 7.0).
 * ret_text: freed by the caller.
 * Errors: those of vrms_domain_xml_parse().
 */
VRMS_MUST_CHECK int vrms_domain_xml_keep_tpm_state(const char *text, size_t bytes, char **ret_text,
						   struct vrms_error *error);

/* Gives a copy of `text` with the <cpu> of `config`, or without one when `config` has none.
 *
 * What libvirt tells of a running domain has the host's processor, feature by feature, where the
 * config said "host-model"; another host could not start it.
 * text, config: XML of a domain each.
 * ret_text: freed by the caller.
 * Errors: those of vrms_domain_xml_parse().
 */
VRMS_MUST_CHECK int vrms_domain_xml_keep_processor(const char *text, const char *config,
						   char **ret_text, struct vrms_error *error);

/* Writes a UUID as libvirt does: lower case, with dashes.
 *
 * text: 32 hexadecimal digits, dashes and blanks anywhere between them are ignored.
 * Source: virUUIDParse() of libvirt.
 * Returns 0 or -EINVAL.
 */
VRMS_MUST_CHECK int vrms_uuid_normalise(const char *text, char ret_uuid[VRMS_UUID_TEXT_BYTES]);

#endif
