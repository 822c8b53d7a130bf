/* Runs all checks on a set of facts and sorts their findings into a report.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#include <assert.h>

#include "cli/doctor/check.h"
#include "cli/doctor/mute.h"
#include "cluster/devices.h"

const struct vrms_check *vrms_check_at(size_t index)
{
	static const struct vrms_check *const tables[] = {vrms_checks_guards, vrms_checks_devices,
							  vrms_checks_fence,  vrms_checks_qdevice,
							  vrms_checks_ring,   vrms_checks_remote,
							  vrms_checks_host,   vrms_checks_limits,
							  vrms_checks_san,    vrms_checks_domain,
							  vrms_checks_vm,     vrms_checks_moves,
							  vrms_checks_drift,  vrms_checks_plan};

	for (size_t i = 0; i < VRMS_COUNT_OF(tables); i++) {
		for (const struct vrms_check *check = tables[i]; check->id != NULL; check++) {
			if (index-- == 0) {
				return check;
			}
		}
	}
	return NULL;
}

const struct vrms_check *vrms_check_find(const char *id)
{
	size_t index = 0;

	while (vrms_check_at(index) != NULL && strcmp(vrms_check_at(index)->id, id) != 0) {
		index++;
	}
	return vrms_check_at(index);
}

static bool has_needs(const struct vrms_check_ctx *ctx, const json_t *host)
{
	const char *rest = ctx->check->needs;

	for (char fact[32]; vrms_next_word(&rest, fact, sizeof(fact));) {
		bool is_known = json_object_get(ctx->cluster, fact) != NULL ||
				json_object_get(host, fact) != NULL;

		if (strcmp(fact, "cib") == 0 ? ctx->cib == NULL : !is_known) {
			return false;
		}
	}
	return true;
}

/* Returns false if the facts that the check needs are missing. */
static bool run_check(struct vrms_check_ctx *ctx)
{
	const struct vrms_check *check = ctx->check;
	bool is_evaluated = has_needs(ctx, NULL);

	VRMS_EACH (host, ctx->hosts) {
		bool has = has_needs(ctx, host);

		if (has && check->host != NULL) {
			check->host(ctx, host, vrms_field_text(host, "host"));
		}
		is_evaluated = is_evaluated || has;
	}
	if (!is_evaluated) {
		return false;
	}
	/* A check of nodes or resources must name "cib" among its needs. */
	assert(ctx->cib != NULL || (check->node == NULL && check->vm == NULL &&
				    check->verdict == NULL && check->device == NULL));
	if (check->once != NULL) {
		check->once(ctx);
	}
	for (int i = 0; check->node != NULL && i < vrms_cib_node_count(ctx->cib); i++) {
		if (vrms_cib_node(ctx->cib, i)->kind != VRMS_CIB_NODE_GUEST) {
			check->node(ctx, i, vrms_cib_node(ctx->cib, i)->name);
		}
	}
	for (int i = 0; ctx->cib != NULL && i < vrms_cib_resource_count(ctx->cib); i++) {
		if (check->vm != NULL && vrms_cib_is_vm(ctx->cib, i)) {
			check->vm(ctx, i, vrms_cib_resource(ctx->cib, i)->id);
		} else if (check->verdict != NULL && vrms_devices_is_verdict(ctx->cib, i)) {
			check->verdict(ctx, i, vrms_cib_resource(ctx->cib, i)->id);
		} else if (check->device != NULL && vrms_devices_is_real(ctx->cib, i)) {
			check->device(ctx, i, vrms_cib_resource(ctx->cib, i)->id);
		}
	}
	return true;
}

json_t *vrms_doctor_evaluate(const struct vrms_doctor_facts *facts)
{
	json_t *report =
	    json_pack("{s:[], s:[], s:[], s:[]}", "findings", "muted", "fine", "unjudged");
	json_auto_t *findings = json_array();
	json_auto_t *texts = json_array();
	struct vrms_check_ctx ctx = {
	    .cib = facts->cib,
	    .cluster = facts->cluster,
	    .hosts = facts->hosts,
	    .ring = json_object_get(facts->cluster, "ring"),
	    .now_s = vrms_value_int(facts->cluster, "now_s"),
	    .find_check = vrms_check_find,
	    .findings = findings,
	    .texts = texts,
	};

	for (size_t i = 0; (ctx.check = vrms_check_at(i)) != NULL; i++) {
		size_t before = json_array_size(findings);
		bool is_evaluated = run_check(&ctx);

		if (json_array_size(findings) == before) {
			vrms_field_push(report, is_evaluated ? "fine" : "unjudged",
					json_string(ctx.check->id));
		}
	}
	json_auto_t *mutes = vrms_mutes_read(facts->cib);

	vrms_mutes_apply(mutes, findings, ctx.now_s);
	for (int level = VRMS_ERROR; level >= VRMS_NOTE; level--) {
		VRMS_EACH (finding, findings) {
			const char *key = vrms_field_has(finding, "muted") ? "muted" : "findings";

			if ((int)vrms_level_of(finding) == level) {
				json_array_append(json_object_get(report, key), finding);
			}
		}
	}
	return report;
}
