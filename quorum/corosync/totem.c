/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "quorum/corosync/totem.h"

#include <errno.h>
#include <sys/random.h>

#include "common/clock.h"
#include "quorum/core/agree.h"
#include "common/socket_peer.h"

#define KEY_RUNTIME     "runtime.config.totem.token"
#define KEY_TOKEN       "totem.token"
#define KEY_COEFFICIENT "totem.token_coefficient"
#define KEY_CONSENSUS   "totem.consensus"
/* What the admin had; 0 in the last two: the key was absent. */
#define KEY_KEPT             "vrms.totem.configured"
#define KEY_KEPT_TOKEN       "vrms.totem.token"
#define KEY_KEPT_COEFFICIENT "vrms.totem.token_coefficient"
/* Only where the admin has set it; and what stands in its place now. */
#define KEY_KEPT_CONSENSUS "vrms.totem.consensus"
#define KEY_SET_CONSENSUS  "vrms.totem.consensus_set"
/* The last two values that vrmsd gave totem.token, written before it: any other is the admin's. */
#define KEY_SET_TOKEN        "vrms.totem.token_set"
#define KEY_SET_TOKEN_BEFORE "vrms.totem.token_set_before"
/* A number that lives as long as this corosync. */
#define KEY_LIFE "vrms.life"

int vrms_corosync_errno(cs_error_t code)
{
	switch (code) {
	case CS_OK:
		return 0;
	case CS_ERR_TRY_AGAIN:
		return -EAGAIN;
	case CS_ERR_NOT_EXIST:
		return -ENOENT;
	case CS_ERR_ACCESS:
		return -EACCES;
	case CS_ERR_NO_MEMORY:
		return -ENOMEM;
	case CS_ERR_INVALID_PARAM:
		return -EINVAL;
	default:
		return -ENOTCONN;
	}
}

static int check(cs_error_t code, const char *what, const char *key, struct vrms_error *error)
{
	int rc = vrms_corosync_errno(code);

	return rc == 0
		   ? 0
		   : vrms_error_set(error, rc, "corosync: %s %s: %s", what, key, cs_strerror(code));
}

int vrms_totem_read(cmap_handle_t cmap, int64_t *ret_token_ms, struct vrms_error *error)
{
	uint32_t value;
	int rc = check(cmap_get_uint32(cmap, KEY_RUNTIME, &value), "get", KEY_RUNTIME, error);

	if (rc == 0) {
		*ret_token_ms = value;
	}
	return rc;
}

static int set(cmap_handle_t cmap, const char *key, uint32_t value, struct vrms_error *error)
{
	return check(cmap_set_uint32(cmap, key, value), "set", key, error);
}

/* Returns 1, or 0 and leaves the value as it is if the key is missing.  Any other failure is an
 * error, because cmap does not answer while corosync forms a ring. */
static int get(cmap_handle_t cmap, const char *key, uint32_t *value, struct vrms_error *error)
{
	cs_error_t code = cmap_get_uint32(cmap, key, value);

	if (code == CS_OK || code == CS_ERR_NOT_EXIST) {
		return code == CS_OK;
	}
	return check(code, "get", key, error);
}

uint32_t vrms_cmap_get(cmap_handle_t cmap, const char *key)
{
	uint32_t value;

	return cmap_get_uint32(cmap, key, &value) == CS_OK ? value : 0;
}

/* The admin has set a token, and no vrmsd has seen that: it hung, or died in that moment. */
static bool is_overruled(cmap_handle_t cmap)
{
	uint32_t token, ours, before;

	return cmap_get_uint32(cmap, KEY_TOKEN, &token) == CS_OK &&
	       cmap_get_uint32(cmap, KEY_SET_TOKEN, &ours) == CS_OK &&
	       cmap_get_uint32(cmap, KEY_SET_TOKEN_BEFORE, &before) == CS_OK && token != ours &&
	       token != before;
}

static int set_token(cmap_handle_t cmap, uint32_t token, struct vrms_error *error)
{
	int rc = set(cmap, KEY_SET_TOKEN_BEFORE, vrms_cmap_get(cmap, KEY_TOKEN), error);

	rc = rc != 0 ? rc : set(cmap, KEY_SET_TOKEN, token, error);
	return rc != 0 ? rc : set(cmap, KEY_TOKEN, token, error);
}

int vrms_totem_configured(cmap_handle_t cmap, int64_t *ret_token_ms, struct vrms_error *error)
{
	uint32_t value;
	int rc = get(cmap, KEY_KEPT, &value, error);

	if (rc > 0) {
		*ret_token_ms = value;
		return 0;
	}
	return rc < 0 ? rc : vrms_totem_read(cmap, ret_token_ms, error);
}

int64_t vrms_totem_consensus_ms(cmap_handle_t cmap)
{
	uint32_t kept = vrms_cmap_get(cmap, KEY_KEPT_CONSENSUS);

	return kept != 0 ? kept : vrms_cmap_get(cmap, KEY_CONSENSUS);
}

/* One that corosync.conf sets does not follow the token: then a lost host is noticed as late as
 * ever.  token_ms: 0 for the admin's value. */
static int follow_consensus(cmap_handle_t cmap, int64_t token_ms, struct vrms_error *error)
{
	uint32_t admins = 0;
	int64_t wanted = token_ms * 12 / 10;
	int rc = get(cmap, KEY_KEPT_CONSENSUS, &admins, error);

	if (rc == 0) {
		rc = get(cmap, KEY_CONSENSUS, &admins, error);
	}
	if (rc < 0 || admins == 0) {
		return rc < 0 ? rc : 0;
	}
	if (token_ms == 0 || wanted >= admins) {
		rc = get(cmap, KEY_SET_CONSENSUS, &(uint32_t){0}, error);
		rc = rc <= 0 ? rc : set(cmap, KEY_CONSENSUS, admins, error);
		if (rc < 0) {
			return rc;
		}
		cmap_delete(cmap, KEY_KEPT_CONSENSUS);
		cmap_delete(cmap, KEY_SET_CONSENSUS);
		return 0;
	}
	rc = set(cmap, KEY_KEPT_CONSENSUS, admins, error);
	rc = rc != 0 ? rc : set(cmap, KEY_SET_CONSENSUS, (uint32_t)wanted, error);
	return rc != 0 ? rc : set(cmap, KEY_CONSENSUS, (uint32_t)wanted, error);
}

/* The configured value goes last: once it is there, all of it is there. */
static int keep(cmap_handle_t cmap, struct vrms_error *error)
{
	uint32_t token = 0, coefficient;
	int64_t token_ms = 0;
	int rc = get(cmap, KEY_KEPT, &(uint32_t){0}, error);

	if (rc != 0) {
		return rc < 0 ? rc : 0;
	}
	rc = vrms_totem_read(cmap, &token_ms, error);
	rc = rc < 0 ? rc : get(cmap, KEY_TOKEN, &token, error);
	rc = rc < 0 ? rc : set(cmap, KEY_KEPT_TOKEN, token, error);
	/* An absent coefficient counts 650; only a present one may be 0. */
	rc = rc < 0 ? rc : get(cmap, KEY_COEFFICIENT, &coefficient, error);
	if (rc > 0) {
		rc = set(cmap, KEY_KEPT_COEFFICIENT, coefficient, error);
	}
	return rc < 0 ? rc : set(cmap, KEY_KEPT, (uint32_t)token_ms, error);
}

void vrms_totem_forget(cmap_handle_t cmap)
{
	uint32_t now = vrms_cmap_get(cmap, KEY_CONSENSUS);

	/* A reload of corosync.conf has set it anew, another hand has left ours. */
	if (now != 0 && now == vrms_cmap_get(cmap, KEY_SET_CONSENSUS)) {
		(void)follow_consensus(cmap, 0, NULL);
	}
	cmap_delete(cmap, KEY_KEPT_CONSENSUS);
	cmap_delete(cmap, KEY_SET_CONSENSUS);
	cmap_delete(cmap, KEY_KEPT);
	cmap_delete(cmap, KEY_KEPT_TOKEN);
	cmap_delete(cmap, KEY_KEPT_COEFFICIENT);
	cmap_delete(cmap, KEY_SET_TOKEN);
	cmap_delete(cmap, KEY_SET_TOKEN_BEFORE);
}

int vrms_totem_life(cmap_handle_t cmap, uint64_t *ret_life, struct vrms_error *error)
{
	uint64_t life = 0;
	cs_error_t code = cmap_get_uint64(cmap, KEY_LIFE, &life);

	if (code == CS_ERR_NOT_EXIST) {
		if (getrandom(&life, sizeof(life), 0) < 0) {
			return vrms_error_errno(error, -errno, "getrandom");
		}
		code = cmap_set_uint64(cmap, KEY_LIFE, life);
	}
	if (code == CS_OK) {
		*ret_life = life;
	}
	return check(code, "get or create", KEY_LIFE, error);
}

static int put_back(cmap_handle_t cmap, struct vrms_error *error)
{
	enum { TOKEN_DEFAULT = 3000, COEFFICIENT_DEFAULT = 650 };
	uint32_t token = 0, coefficient = COEFFICIENT_DEFAULT;
	int rc = get(cmap, KEY_KEPT, &(uint32_t){0}, error);

	if (rc <= 0) {
		return rc; /* Without that key, nothing was ever changed. */
	}
	rc = get(cmap, KEY_KEPT_TOKEN, &token, error);
	rc = rc < 0 ? rc : get(cmap, KEY_KEPT_COEFFICIENT, &coefficient, error);
	bool has_coefficient = rc > 0;

	/* First by value, so that corosync takes it up; then as it was, when it was absent. */
	rc = rc < 0 ? rc : set_token(cmap, token != 0 ? token : TOKEN_DEFAULT, error);
	rc = rc != 0 ? rc : set(cmap, KEY_COEFFICIENT, coefficient, error);
	rc = rc != 0 ? rc : follow_consensus(cmap, 0, error);
	if (rc != 0) {
		return rc;
	}
	if (token == 0) {
		cmap_delete(cmap, KEY_TOKEN);
	}
	if (!has_coefficient) {
		cmap_delete(cmap, KEY_COEFFICIENT);
	}
	vrms_totem_forget(cmap);
	return 0;
}

int vrms_totem_apply(cmap_handle_t cmap, int64_t token_ms, struct vrms_error *error)
{
	int64_t configured_ms;
	int rc = vrms_totem_configured(cmap, &configured_ms, error);

	if (rc < 0) {
		return rc;
	}
	if (token_ms < 1 || token_ms > INT32_MAX) {
		return vrms_error_set(error, -EINVAL, "token: %lld ms", (long long)token_ms);
	}
	if (token_ms == configured_ms) {
		return put_back(cmap, error);
	}
	rc = keep(cmap, error);
	rc = rc != 0 ? rc : set_token(cmap, (uint32_t)token_ms, error);
	rc = rc != 0 ? rc : set(cmap, KEY_COEFFICIENT, 0, error);
	return rc != 0 ? rc : follow_consensus(cmap, token_ms, error);
}

int vrms_totem_restore(int64_t step_ms, struct vrms_error *error)
{
	cmap_handle_t cmap;
	int64_t configured_ms = 0, token_ms = 0;

	if (!vrms_ipc_is_corosync_trusted()) {
		return vrms_error_set(error, -ENOTCONN, "no corosync of root runs here");
	}
	int rc = check(cmap_initialize(&cmap), "connect to", "cmap", error);

	if (rc < 0) {
		return rc;
	}
	if (is_overruled(cmap)) {
		vrms_totem_forget(cmap);
	}
	rc = vrms_totem_configured(cmap, &configured_ms, error);
	rc = rc != 0 ? rc : vrms_totem_read(cmap, &token_ms, error);
	while (rc == 0 && token_ms != configured_ms) {
		token_ms = vrms_agree_rung_ms(token_ms, token_ms, configured_ms);
		rc = vrms_totem_apply(cmap, token_ms, error);
		if (rc == 0 && token_ms != configured_ms) {
			vrms_sleep_ms(step_ms);
		}
	}
	cmap_finalize(cmap);
	return rc;
}
