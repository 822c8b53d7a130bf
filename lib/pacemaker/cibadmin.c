/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "pacemaker/cibadmin.h"

#include <errno.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>

enum {
	ASK_MS = 30000,
	NO_SUCH_OBJECT = 105, /* CRM_EX_NOSUCH */
	SIGN_ON_ATTEMPTS = 2,
};

/* cibadmin prints this before it has sent its request (do_init() in cibadmin.c of Pacemaker). */
static bool has_not_signed_on(const struct vrms_child_result *result)
{
	return result->exit_code != 0 &&
	       strstr(result->errors ?: "", "Could not connect to the CIB") != NULL;
}

static int run_until_signed_on(const struct vrms_cibadmin_query *query,
			       const struct vrms_child_spec *spec, struct vrms_child_result *result,
			       struct vrms_error *error)
{
	for (int attempt = 1;; attempt++) {
		int rc = query != NULL && query->run != NULL
			     ? query->run(query->context, spec, result, error)
			     : vrms_child_run(spec, result, error);

		if (rc < 0 || attempt == SIGN_ON_ATTEMPTS || !has_not_signed_on(result)) {
			return rc;
		}
		vrms_child_result_done(result);
	}
}

int vrms_cibadmin_run(const struct vrms_child_spec *spec, struct vrms_child_result *result,
		      struct vrms_error *error)
{
	return run_until_signed_on(NULL, spec, result, error);
}

int vrms_cibadmin_query(const struct vrms_cibadmin_query *query, struct vrms_child_result *answer,
			struct vrms_error *error)
{
	const char *argv[10] = {"cibadmin", "--query"}, **next = &argv[2];
	const struct vrms_child_spec spec = {.argv = argv,
					     .timeout_ms = query->timeout_ms ?: ASK_MS,
					     .output_max = VRMS_CIBADMIN_BYTES_MAX};

	if (query->node != NULL) {
		*next++ = "--node";
		*next++ = query->node;
	}
	if (query->no_children) {
		*next++ = "--no-children";
	}
	if (query->scope != NULL) {
		*next++ = "--scope";
		*next++ = query->scope;
	}
	if (query->xpath != NULL) {
		*next++ = "--xpath";
		*next = query->xpath;
	}
	int rc = run_until_signed_on(query, &spec, answer, error);

	if (rc < 0 || answer->exit_code == 0) {
		return rc;
	}
	rc = query->xpath != NULL && answer->exit_code == NO_SUCH_OBJECT ? -ENXIO : -ENOTCONN;
	return vrms_error_set(error, rc, "cibadmin --query: %s",
			      answer->errors != NULL ? vrms_child_last_line(answer->errors) : "");
}

int vrms_cibadmin_has(int64_t timeout_ms, const char *format, ...)
{
	struct vrms_child_result answer VRMS_CLEANUP(vrms_child_result_done) = {0};
	va_list arguments;
	char *xpath;

	va_start(arguments, format);
	int rc = vasprintf(&xpath, format, arguments);
	va_end(arguments);
	if (rc < 0) {
		return -ENOMEM;
	}
	const struct vrms_cibadmin_query query = {.xpath = xpath, .timeout_ms = timeout_ms};

	rc = vrms_cibadmin_query(&query, &answer, NULL);
	free(xpath);
	return rc == 0 ? 1 : rc == -ENXIO ? 0 : rc;
}

int vrms_cib_fetch(char **ret_text, struct vrms_error *error)
{
	struct vrms_child_result answer VRMS_CLEANUP(vrms_child_result_done) = {0};
	int rc = vrms_cibadmin_query(&(struct vrms_cibadmin_query){0}, &answer, error);

	if (rc == -ENOENT) {
		return vrms_error_set(error, -ENOTCONN, "no cibadmin on this host");
	}
	if (rc == 0) {
		*ret_text = VRMS_TAKE(answer.output);
	}
	return rc;
}
