/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cli/notify/send.h"

#include <ctype.h>
#include <curl/curl.h>
#include <errno.h>
#include <sys/mman.h>

#include "cli/notify/formats.h"
#include "common/alloc.h"
#include "common/clock.h"
#include "common/field.h"
#include "common/file.h"
#include "common/host.h"
#include "common/utf8.h"
#include "common/word_list.h"
#include "config.h"

/* Connecting has no shorter limit, because it includes the name's resolution and a mail server's
 * greeting, and both are slow while a name server is down: CURLOPT_CONNECTTIMEOUT(3). */
enum { DELIVERY_MS = 15000, ADDRESS_BYTES_MAX = 254, URL_BYTES_MAX = 2048 };

struct delivery {
	CURL *curl;
	const json_t *target;
	bool is_mail;
	bool is_test;
	bool is_tls_optional;
	struct vrms_format words; /* the beginning of the server's answer, on one line */
	char detail[CURL_ERROR_SIZE];
};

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

static bool is_local(const json_t *target)
{
	return vrms_text_has_word("localhost 127.0.0.1 [::1]", " ",
				  part_of_url(target, CURLUPART_HOST).text);
}

bool vrms_notify_is_plain_http(const json_t *target)
{
	return strcmp(part_of_url(target, CURLUPART_SCHEME).text, "http") == 0 && !is_local(target);
}

static bool has_login(const json_t *target)
{
	return vrms_field_has(target, "login") ||
	       part_of_url(target, CURLUPART_USER).text[0] != '\0' ||
	       part_of_url(target, CURLUPART_PASSWORD).text[0] != '\0';
}

static bool names_certificate(const json_t *target)
{
	return vrms_field_has(target, "ca") || vrms_field_has(target, "tls_name");
}

static int check_tls(const json_t *target, const char *scheme, struct vrms_error *error)
{
	const char *name = vrms_field_text(target, "tls_name"), *end = name;

	while ((isascii(*end) && isalnum(*end)) || *end == '.' || *end == '-' || *end == '_') {
		end++;
	}
	if (vrms_field_has(target, "tls_name") && (end == name || *end != '\0')) {
		return vrms_error_set(error, -EINVAL,
				      "--tls-name must be a name like mail.example.org");
	}
	if (strcmp(scheme, "http") == 0 && names_certificate(target)) {
		return vrms_error_set(error, -EINVAL, "--ca-file and --tls-name need https://");
	}
	return 0;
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
				      "the %s must be a valid URL with %ss:// or %s://, no blanks "
				      "and at most %d bytes",
				      is_mail ? "server" : "address", plain, plain, URL_BYTES_MAX);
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
	return check_tls(target, scheme.text, error);
}

/* Receives the body of an HTTP answer, or one line of a mail server: CURLOPT_HEADERFUNCTION(3). */
static size_t keep_words(char *bytes, size_t size, size_t count, void *context)
{
	struct delivery *delivery = context;
	char *words = delivery->words.text;
	size_t at = strlen(words);

	if (delivery->is_mail && count > 0 && bytes[0] != '4' && bytes[0] != '5') {
		return size * count;
	}
	for (size_t i = 0; i < count && at + 1 < sizeof(delivery->words.text); i++) {
		if ((unsigned char)bytes[i] > ' ') {
			words[at++] = bytes[i];
		} else if (at > 0 && words[at - 1] != ' ') {
			words[at++] = ' ';
		}
	}
	words[at] = '\0';
	return size * count;
}

static void hide(char *words, const char *secret)
{
	for (char *at = words; strlen(secret) > 1 && (at = strstr(at, secret)) != NULL; at++) {
		memset(at, '*', strlen(secret));
	}
}

/* Returns the end of a test's error.  Error pages often repeat the URL, which may be secret. */
static struct vrms_format explain(struct delivery *delivery, CURLcode code)
{
	char *words = delivery->words.text[0] != '\0' ? delivery->words.text : delivery->detail;

	if (!delivery->is_test || words[0] == '\0') {
		return (struct vrms_format){""};
	}
	hide(words, vrms_field_text(delivery->target, "password"));
	hide(words, part_of_url(delivery->target, CURLUPART_PATH).text);
	hide(words, part_of_url(delivery->target, CURLUPART_QUERY).text);
	return vrms_format(": %s%s", vrms_utf8_trim(words),
			   code == CURLE_PEER_FAILED_VERIFICATION
			       ? "; see --ca-file and --tls-name in vrms-notify(8)"
			       : "");
}

/* Returns whether the same request would fail again: RFC 5321, 4.2.1, and RFC 9110, 15.5. */
static bool is_refusal(long reply, bool is_mail)
{
	return is_mail ? reply / 100 == 5 : reply / 100 == 4 && reply != 408 && reply != 429;
}

static int perform(struct delivery *delivery, struct vrms_error *error)
{
	delivery->words.text[0] = '\0';
	CURLcode code = curl_easy_perform(delivery->curl);
	long reply = 0;

	/* libcurl goes on without TLS if STARTTLS is refused, but not if the handshake fails, as it
	 * does with an old relay: smtp_state_starttls_resp(). */
	if (code == CURLE_SSL_CONNECT_ERROR && delivery->is_tls_optional) {
		curl_easy_setopt(delivery->curl, CURLOPT_USE_SSL, (long)CURLUSESSL_NONE);
		code = curl_easy_perform(delivery->curl);
	}
	curl_easy_getinfo(delivery->curl, CURLINFO_RESPONSE_CODE, &reply);
	if (code == CURLE_OK && reply / 100 == 2) {
		return 0;
	}
	if (code != CURLE_OK && (reply < 400 || code == CURLE_LOGIN_DENIED)) {
		return vrms_error_set(error, -EIO, "%s%s", curl_easy_strerror(code),
				      explain(delivery, code).text);
	}
	return vrms_error_set(error, is_refusal(reply, delivery->is_mail) ? -EBADMSG : -EIO,
			      "the server has answered with the code %ld%s", reply,
			      explain(delivery, code).text);
}

/* A password is sent only to a verified server.  Other mail would also go to a server that offers
 * no TLS, so refusing an unknown certificate would protect nothing: RFC 7435, section 3. */
static void choose_starttls(struct delivery *delivery)
{
	CURL *curl = delivery->curl;
	const json_t *target = delivery->target;

	if (has_login(target) || names_certificate(target) ||
	    strcmp(part_of_url(target, CURLUPART_SCHEME).text, "smtps") == 0) {
		curl_easy_setopt(curl, CURLOPT_USE_SSL, (long)CURLUSESSL_ALL);
	} else if (!is_local(target)) {
		delivery->is_tls_optional = true;
		curl_easy_setopt(curl, CURLOPT_USE_SSL, (long)CURLUSESSL_TRY);
		curl_easy_setopt(curl, CURLOPT_SSL_VERIFYPEER, 0L);
		curl_easy_setopt(curl, CURLOPT_SSL_VERIFYHOST, 0L);
	}
}

static int send_mail(struct delivery *delivery, const json_t *message, struct vrms_error *error)
{
	CURL *curl = delivery->curl;
	const json_t *target = delivery->target;
	const char *to = vrms_field_text(target, "to");
	struct vrms_format from = vrms_field_has(target, "from")
				      ? vrms_format("%s", vrms_field_text(target, "from"))
				      : vrms_format("vrms@%s", vrms_host_name());
	char *mail VRMS_CLEANUP(vrms_freep) = vrms_notify_format_mail(message, from.text, to);
	FILE *in = VRMS_ALLOCATED(fmemopen(mail, strlen(mail), "r"));
	struct curl_slist *recipients = VRMS_ALLOCATED(curl_slist_append(NULL, to));

	choose_starttls(delivery);
	curl_easy_setopt(curl, CURLOPT_HEADERFUNCTION, keep_words);
	curl_easy_setopt(curl, CURLOPT_HEADERDATA, delivery);
	curl_easy_setopt(curl, CURLOPT_MAIL_FROM, from.text);
	curl_easy_setopt(curl, CURLOPT_MAIL_RCPT, recipients);
	curl_easy_setopt(curl, CURLOPT_UPLOAD, 1L);
	curl_easy_setopt(curl, CURLOPT_READDATA, in);
	int rc = perform(delivery, error);

	curl_slist_free_all(recipients);
	fclose(in);
	return rc;
}

static int post(struct delivery *delivery, const json_t *message, struct vrms_error *error)
{
	const char *type = vrms_field_is(delivery->target, "format", "text")
			       ? "Content-Type: text/plain; charset=utf-8"
			       : "Content-Type: application/json";
	struct curl_slist *headers = VRMS_ALLOCATED(curl_slist_append(NULL, type));
	json_auto_t *bodies = NULL;
	int rc = vrms_notify_format_webhook(message, delivery->target, vrms_clock_date_s(), &bodies,
					    error);

	curl_easy_setopt(delivery->curl, CURLOPT_HTTPHEADER, headers);
	for (size_t i = 0; rc == 0 && i < json_array_size(bodies); i++) {
		curl_easy_setopt(delivery->curl, CURLOPT_POSTFIELDS,
				 json_string_value(json_array_get(bodies, i)));
		rc = perform(delivery, error);
	}
	curl_slist_free_all(headers);
	return rc;
}

/* libcurl verifies the name in the URL, so that becomes the target's "tls_name", while the
 * connection still goes to the given host: CURLOPT_CONNECT_TO(3).  The caller frees the list. */
static struct curl_slist *expect_name(CURL *curl, const json_t *target)
{
	struct vrms_format rule = vrms_format("::%s:", part_of_url(target, CURLUPART_HOST).text);
	struct curl_slist *route = VRMS_ALLOCATED(curl_slist_append(NULL, rule.text));
	CURLU *url = VRMS_ALLOCATED(curl_url());
	char *text = NULL;

	curl_url_set(url, CURLUPART_URL, vrms_field_text(target, "url"), 0);
	curl_url_set(url, CURLUPART_HOST, vrms_field_text(target, "tls_name"), 0);
	curl_url_get(url, CURLUPART_URL, &text, 0);
	curl_easy_setopt(curl, CURLOPT_URL, text);
	curl_easy_setopt(curl, CURLOPT_CONNECT_TO, route);
	curl_free(text);
	curl_url_cleanup(url);
	return route;
}

/* By default libcurl verifies the certificate and its name, and follows no redirection:
 * CURLOPT_SSL_VERIFYPEER(3), CURLOPT_SSL_VERIFYHOST(3), CURLOPT_FOLLOWLOCATION(3). */
static void set_options(struct delivery *delivery, int ca_fd)
{
	CURL *curl = delivery->curl;
	const json_t *target = delivery->target;

	curl_easy_setopt(curl, CURLOPT_URL, vrms_field_text(target, "url"));
	curl_easy_setopt(curl, CURLOPT_USERAGENT, "vrms/" PACKAGE_VERSION);
	curl_easy_setopt(curl, CURLOPT_TIMEOUT_MS, (long)DELIVERY_MS);
	curl_easy_setopt(curl, CURLOPT_WRITEFUNCTION, keep_words);
	curl_easy_setopt(curl, CURLOPT_WRITEDATA, delivery);
	curl_easy_setopt(curl, CURLOPT_ERRORBUFFER, delivery->detail);
	if (vrms_field_has(target, "login")) {
		curl_easy_setopt(curl, CURLOPT_USERNAME, vrms_field_text(target, "login"));
		curl_easy_setopt(curl, CURLOPT_PASSWORD, vrms_field_text(target, "password"));
	}
	/* A proxy would carry a login for this host over the network. */
	if (is_local(target)) {
		curl_easy_setopt(curl, CURLOPT_PROXY, "");
	}
	if (ca_fd >= 0) {
		curl_easy_setopt(curl, CURLOPT_CAINFO, vrms_format("/proc/self/fd/%d", ca_fd).text);
		curl_easy_setopt(curl, CURLOPT_CAPATH, NULL);
	}
}

static int deliver(const json_t *target, const json_t *message, bool is_test,
		   struct vrms_error *error)
{
	int ca_fd VRMS_CLEANUP(vrms_closep) = -1;
	int rc = vrms_notify_check_target(target, error);

	if (rc < 0) {
		return rc;
	}
	/* With GnuTLS, libcurl 7.88 takes certificates only from a file: CURLOPT_CAINFO_BLOB(3). */
	if (vrms_field_has(target, "ca")) {
		ca_fd = memfd_create("ca", MFD_CLOEXEC);
		if (ca_fd < 0 || dprintf(ca_fd, "%s", vrms_field_text(target, "ca")) < 0) {
			return vrms_error_set(error, -EIO,
					      "the certificates cannot be passed on: %s",
					      strerror(errno));
		}
	}
	struct delivery delivery = {.curl = VRMS_ALLOCATED(curl_easy_init()),
				    .target = target,
				    .is_mail = vrms_field_is(target, "kind", "mail"),
				    .is_test = is_test};

	set_options(&delivery, ca_fd);
	struct curl_slist *route =
	    vrms_field_has(target, "tls_name") ? expect_name(delivery.curl, target) : NULL;

	if (delivery.is_mail) {
		rc = send_mail(&delivery, message, error);
	} else if (vrms_field_is(target, "kind", "webhook")) {
		rc = post(&delivery, message, error);
	} else {
		rc = perform(&delivery, error);
	}
	curl_easy_cleanup(delivery.curl);
	curl_slist_free_all(route);
	return rc;
}

int vrms_notify_send(const json_t *target, const json_t *message, struct vrms_error *error)
{
	return deliver(target, message, false, error);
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
	int rc = deliver(json_object_get(arguments, "target"), message,
			 !vrms_field_has(arguments, "message"), error);

	if (rc == 0) {
		*ret_answer = json_object();
	}
	return rc;
}
