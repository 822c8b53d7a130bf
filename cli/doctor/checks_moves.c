/* Checks of the settings under which a migration or the return of a host harms a guest.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#include <libvirt/libvirt.h>

#include "cli/doctor/check.h"
#include "hypervisor/migrate_options.h"
#include "pacemaker/cib_start_order.h"
#include "pacemaker/cib_vm_settings.h"

static void migrate_options(struct vrms_check_ctx *ctx, int vm, const char *id)
{
	struct vrms_migrate_options options;
	struct vrms_error error;
	const char *text = vrms_cib_migration_setting(ctx->cib, vm, VRMS_MIGRATE_DEFAULTS);

	if (vrms_migrate_defaults_parse(text, &options, &error) < 0) {
		vrms_check_report(ctx, id, "%s cannot migrate: %s", id, error.text);
		vrms_check_advise(ctx, "crm_attribute -n %s -v OPTIONS", VRMS_MIGRATE_DEFAULTS);
	}
}

static bool is_on(const struct vrms_check_ctx *ctx, int vm, const char *param, bool fallback)
{
	return vrms_cib_is_true(vrms_check_param(ctx->cib, vm, param), fallback);
}

/* agents/vm/migration/plan.c has the reason, and combines the settings in the same way. */
static void tls_alone(struct vrms_check_ctx *ctx, int vm, const char *id)
{
	const char *text = vrms_cib_migration_setting(ctx->cib, vm, VRMS_MIGRATE_DEFAULTS);
	struct vrms_migrate_options own, defaults;

	if (!vrms_check_may_migrate(ctx->cib, vm) ||
	    vrms_migrate_defaults_parse(text, &defaults, NULL) < 0 ||
	    vrms_migrate_options_parse(vrms_check_param(ctx->cib, vm, "migrate_options"), &own,
				       NULL) < 0) {
		return;
	}
	bool is_ours = vrms_value_is(vrms_cib_resource(ctx->cib, vm)->provider, "vrms");
	bool has_tls =
	    (own.flags & VIR_MIGRATE_TLS) != 0 ||
	    (is_ours && is_on(ctx, vm, "migration_tls", (defaults.flags & VIR_MIGRATE_TLS) != 0));
	bool is_single = !is_ours || is_on(ctx, vm, "migration_post_copy", false) ||
			 (own.flags & (VIR_MIGRATE_POSTCOPY | VIR_MIGRATE_COMPRESSED)) != 0;

	if (has_tls && is_single && !is_on(ctx, vm, "migration_tunnelled", false) &&
	    (own.flags & (VIR_MIGRATE_PARALLEL | VIR_MIGRATE_TUNNELLED)) == 0) {
		vrms_check_report(
		    ctx, id,
		    "%s migrates with TLS over one connection, which can crash it after 64 GiB",
		    id);
		vrms_check_advise(ctx,
				  is_ours ? "give %s neither post-copy nor compression"
					  : "add --parallel to the migrate_options of %s",
				  id);
	}
}

static bool is_clone(const struct vrms_cib *cib, int resource)
{
	return vrms_cib_resource(cib, vrms_cib_resource(cib, resource)->top)->kind ==
	       VRMS_CIB_CLONE;
}

/* Returns the other clone after which this one starts, or NULL. */
static const char *find_earlier_clone(const struct vrms_cib *cib, int clone)
{
	VRMS_XML_FOR_EACH (order, vrms_cib_section(cib, "constraints"), "rsc_order") {
		const char *first = vrms_xml_get(order, "first");
		int named = vrms_cib_find_resource(cib, first);

		if (vrms_xml_has(order, "kind", "Optional") ||
		    vrms_xml_has(order, "kind", "Serialize") || vrms_xml_has(order, "score", "0")) {
			continue;
		}
		if (named >= 0 && is_clone(cib, named) &&
		    vrms_cib_name_covers(cib, vrms_xml_get(order, "then"), clone + 1)) {
			return first;
		}
		first = NULL;
		for (const xmlNode *at = order; at != NULL; at = vrms_xml_walk(order, at)) {
			named = vrms_xml_is_named(at, "resource_ref")
				    ? vrms_cib_find_resource(cib, vrms_xml_get(at, "id"))
				    : VRMS_CIB_NONE;
			if (named == clone && first != NULL) {
				return first;
			}
			first = named >= 0 && is_clone(cib, named) ? vrms_xml_get(at, "id") : first;
		}
	}
	return NULL;
}

static bool precedes_vm(const struct vrms_cib *cib, int clone)
{
	VRMS_EACH_VM (vm, cib) {
		if (vrms_cib_starts_after(cib, vm, clone + 1) > 0) {
			return true;
		}
	}
	return false;
}

/* The later clone's attribute decides (can_interleave_actions() in Pacemaker's scheduler).  The
 * first member of a clone follows it at once. */
static void not_interleaved(struct vrms_check_ctx *ctx)
{
	VRMS_EACH_RESOURCE (clone, ctx->cib) {
		const char *first =
		    clone->kind == VRMS_CIB_CLONE ? find_earlier_clone(ctx->cib, clone_at) : NULL;

		if (first != NULL &&
		    !vrms_cib_is_true(vrms_cib_meta(ctx->cib, clone_at, "interleave"), false) &&
		    precedes_vm(ctx->cib, clone_at)) {
			vrms_check_report(ctx, clone->id,
					  "%s starts after %s and lacks interleave=true, so the "
					  "return of a host restarts the VMs above it",
					  clone->id, first);
			vrms_check_fix_meta(ctx, clone_at, "interleave", "true");
		}
	}
}

const struct vrms_check vrms_checks_moves[] = {
    {"vm.migrate-options", VRMS_ERROR, "cib",
     "The cluster property vrms-migrate-options is wrong, so every migration fails. It "
     "takes --migrateuri, --tls, --parallel and --parallel-connections.",
     .vm = migrate_options},
    {"vm.migrate-tls", VRMS_WARNING, "cib",
     "When a migration has sent 64 GiB over one connection with TLS, GnuTLS can crash the source's "
     "QEMU. All passes over the memory count. Our agent avoids that by parallel connections, but "
     "QEMU cannot combine those with post-copy or with compression.",
     .vm = tls_alone},
    {"vm.interleave", VRMS_ERROR, "cib",
     "A clone below VMs is ordered after another clone. Without interleave=true, Pacemaker "
     "restarts "
     "it on all hosts whenever the earlier clone starts on one host, and so restarts the VMs. The "
     "fix restarts nothing.",
     .once = not_interleaved},
    {0},
};
