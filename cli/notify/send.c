/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cli/notify/send.h"

#include <ctype.h>
#include <curl/curl.h>
#include <errno.h>

#include "cli/notify/formats.h"
#include "common/alloc.h"
#include "common/clock.h"
#include "common/field.h"
#include "common/host.h"
#include "common/word_list.h"
#include "config.h"

/* Connecting has no shorter limit, because it includes the name's resolution and a mail server's
 * greeting, and both are slow while a name server is down: CURLOPT_CONNECTTIMEOUT(3). */
enum { DELIVERY_MS = 15000, ADDRESS_BYTES_MAX = 254, URL_BYTES_MAX = 2048 };

/* Returns "" if the URL is malformed or lacks that part. */
static struct vrms_format part_of_url(const json_t *target, CURLUPart part)
{
	CURLU *url = VRMS_ALLOCATED(curl_url());
	struct vrms_format found = {""};
	char *text = NULL;

	if (curl_url_set(url, CURLUPART_URL, vrms_field_text(target, "url"), 0) == CURLUE_OK &&
	    curl_url_get(url, part, &text, 0) == CURLUE_OK) {
		found = vrms_format("%s", text);
	}
	curl_free(text);
	curl_url_cleanup(url);
	return found;
}

struct vrms_format vrms_notify_target_server(const json_t *target)
{
	return vrms_format("%s://%s", part_of_url(target, CURLUPART_SCHEME).text,
			   part_of_url(target, CURLUPART_HOST).text);
}

/* Accepts only the forms that need no quoting in a header or an SMTP command: RFC 5322, 3.2.3. */
static bool is_mail_address(const char *text)
{
	const char *at = strchr(text, '@');

	for (const char *c = text; *c != '\0'; c++) {
		if (c != at && !(isascii(*c) && isalnum(*c)) &&
		    !strchr(".!#$%&'*+-/=?^_`{|}~", *c)) {
			return false;
		}
	}
	return at != NULL && at != text && at[1] != '\0' && strlen(text) <= ADDRESS_BYTES_MAX;
}

int vrms_notify_check_target(const json_t *target, struct vrms_error *error)
{
	bool is_mail = vrms_field_is(target, "kind", "mail");
	const char *plain = is_mail ? "smtp" : "http";
	struct vrms_format scheme = part_of_url(target, CURLUPART_SCHEME);

	if ((strcmp(scheme.text, plain) != 0 &&
	     strcmp(scheme.text, is_mail ? "smtps" : "https") != 0) ||
	    strlen(vrms_field_text(target, "url")) > URL_BYTES_MAX) {
		return vrms_error_set(error, -EINVAL,
				      "the %s must be a URL that begins with %ss:// or %s://",
				      is_mail ? "server" : "address", plain, plain);
	}
	if (is_mail && part_of_url(target, CURLUPART_USER).text[0] != '\0') {
		return vrms_error_set(
		    error, -EINVAL, "the server's URL must not contain a login; use --login-file");
	}
	if (is_mail && !is_mail_address(vrms_field_text(target, "to"))) {
		return vrms_error_set(error, -EINVAL,
				      "the recipient must be one address like ops@example.org");
	}
	if (vrms_field_has(target, "from") && !is_mail_address(vrms_field_text(target, "from"))) {
		return vrms_error_set(error, -EINVAL,
				      "--from must be one address like vrms@example.org");
	}
	return 0;
}

static size_t discard(char *bytes, size_t size, size_t count, void *context)
{
	(void)bytes;
	(void)context;
	return size * count;
}

/* Returns whether the same request would fail again: RFC 5321, 4.2.1, and RFC 9110, 15.5. */
static bool is_refusal(long reply, bool is_mail)
{
	return is_mail ? reply / 100 == 5 : reply / 100 == 4 && reply != 408 && reply != 429;
}

/* libcurl's detailed messages name the server, so the error is made from its codes. */
static int perform(CURL *curl, bool is_mail, struct vrms_error *error)
{
	CURLcode code = curl_easy_perform(curl);
	long reply = 0;

	curl_easy_getinfo(curl, CURLINFO_RESPONSE_CODE, &reply);
	if (code == CURLE_OK && reply / 100 == 2) {
		return 0;
	}
	if (code != CURLE_OK && (reply < 400 || code == CURLE_LOGIN_DENIED)) {
		return vrms_error_set(error, -EIO, "%s", curl_easy_strerror(code));
	}
	return vrms_error_set(error, is_refusal(reply, is_mail) ? -EBADMSG : -EIO,
			      "the server has answered with the code %ld", reply);
}

/* A password is never sent without TLS.  A mail server on this host needs no TLS, and its
 * certificate is seldom made out to "localhost". */
static long choose_starttls(const json_t *target)
{
	struct vrms_format host = part_of_url(target, CURLUPART_HOST);

	if (vrms_field_has(target, "login")) {
		return CURLUSESSL_ALL;
	}
	bool is_local = vrms_text_has_word("localhost 127.0.0.1 [::1]", " ", host.text);

	return is_local ? CURLUSESSL_NONE : CURLUSESSL_TRY;
}

static int send_mail(CURL *curl, const json_t *target, const json_t *message,
		     struct vrms_error *error)
{
	const char *to = vrms_field_text(target, "to");
	struct vrms_format from = vrms_field_has(target, "from")
				      ? vrms_format("%s", vrms_field_text(target, "from"))
				      : vrms_format("vrms@%s", vrms_host_name());
	char *mail VRMS_CLEANUP(vrms_freep) = vrms_notify_format_mail(message, from.text, to);
	FILE *in = VRMS_ALLOCATED(fmemopen(mail, strlen(mail), "r"));
	struct curl_slist *recipients = VRMS_ALLOCATED(curl_slist_append(NULL, to));

	curl_easy_setopt(curl, CURLOPT_USE_SSL, choose_starttls(target));
	curl_easy_setopt(curl, CURLOPT_MAIL_FROM, from.text);
	curl_easy_setopt(curl, CURLOPT_MAIL_RCPT, recipients);
	curl_easy_setopt(curl, CURLOPT_UPLOAD, 1L);
	curl_easy_setopt(curl, CURLOPT_READDATA, in);
	int rc = perform(curl, true, error);

	curl_slist_free_all(recipients);
	fclose(in);
	return rc;
}

static int post(CURL *curl, const json_t *target, const json_t *message, struct vrms_error *error)
{
	const char *format = vrms_field_text(target, "format");
	char *body VRMS_CLEANUP(vrms_freep) = vrms_notify_format_webhook(message, format);
	struct curl_slist *headers =
	    VRMS_ALLOCATED(curl_slist_append(NULL, strcmp(format, "text") == 0
						       ? "Content-Type: text/plain; charset=utf-8"
						       : "Content-Type: application/json"));

	curl_easy_setopt(curl, CURLOPT_HTTPHEADER, headers);
	curl_easy_setopt(curl, CURLOPT_POSTFIELDS, body);
	int rc = perform(curl, false, error);

	curl_slist_free_all(headers);
	return rc;
}

int vrms_notify_send(const json_t *target, const json_t *message, struct vrms_error *error)
{
	int rc = vrms_notify_check_target(target, error);

	if (rc < 0) {
		return rc;
	}
	/* By default libcurl verifies the certificate and its name, and follows no redirection:
	 * CURLOPT_SSL_VERIFYPEER(3), CURLOPT_SSL_VERIFYHOST(3), CURLOPT_FOLLOWLOCATION(3). */
	CURL *curl = VRMS_ALLOCATED(curl_easy_init());

	curl_easy_setopt(curl, CURLOPT_URL, vrms_field_text(target, "url"));
	curl_easy_setopt(curl, CURLOPT_USERAGENT, "vrms/" PACKAGE_VERSION);
	curl_easy_setopt(curl, CURLOPT_TIMEOUT_MS, (long)DELIVERY_MS);
	curl_easy_setopt(curl, CURLOPT_WRITEFUNCTION, discard);
	if (vrms_field_has(target, "login")) {
		curl_easy_setopt(curl, CURLOPT_USERNAME, vrms_field_text(target, "login"));
		curl_easy_setopt(curl, CURLOPT_PASSWORD, vrms_field_text(target, "password"));
	}
	if (vrms_field_is(target, "kind", "mail")) {
		rc = send_mail(curl, target, message, error);
	} else if (vrms_field_is(target, "kind", "webhook")) {
		rc = post(curl, target, message, error);
	} else {
		rc = perform(curl, false, error);
	}
	curl_easy_cleanup(curl);
	return rc;
}

static json_t *make_test_message(void)
{
	struct vrms_format subject = vrms_format("Test of VRMS from %s", vrms_own_name(NULL));

	return json_pack("{s:s, s:I, s:s, s:b, s:s, s:s}", "id",
			 vrms_format("test-%lld", (long long)vrms_wall_us()).text, "at_s",
			 (json_int_t)vrms_clock_date_s(), "level", "note", "resolved", false,
			 "subject", subject.text, "text",
			 "\"vrms notify test\" has sent this message.\n");
}

int vrms_notify_send_answer(const json_t *arguments, json_t **ret_answer, struct vrms_error *error)
{
	json_auto_t *message =
	    json_incref(json_object_get(arguments, "message")) ?: make_test_message();
	int rc = vrms_notify_send(json_object_get(arguments, "target"), message, error);

	if (rc == 0) {
		*ret_answer = json_object();
	}
	return rc;
}
