/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "agents/vm/ready.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>

#include "common/parse.h"

#define TCP             "tcp:"
#define NAME_CHARACTERS "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789.-_"

/* An IPv6 address stands in brackets, as it does in a URI (RFC 3986, section 3.2.2). */
static bool parse_endpoint(const char *text, struct vrms_ready *ready)
{
	bool is_ipv6 = text[0] == '[';
	const char *address = text + is_ipv6, *separator = is_ipv6 ? "]:" : ":";
	size_t length = strspn(address, is_ipv6 ? NAME_CHARACTERS ":%" : NAME_CHARACTERS);
	int64_t port;

	if (length == 0 || length >= sizeof(ready->address) ||
	    strncmp(address + length, separator, strlen(separator)) != 0 ||
	    vrms_int_parse(address + length + strlen(separator), 1, UINT16_MAX, &port, NULL) < 0) {
		return false;
	}
	memcpy(ready->address, address, length);
	(void)snprintf(ready->port, sizeof(ready->port), "%hu", (unsigned short)port);
	return true;
}

int vrms_ready_parse(const char *text, struct vrms_ready *ret_ready, struct vrms_error *error)
{
	struct vrms_ready ready = {.kind = VRMS_READY_DELAY};
	bool is_valid = true;

	text = text ?: "";
	if (strncmp(text, TCP, strlen(TCP)) == 0) {
		ready.kind = VRMS_READY_TCP;
		is_valid = parse_endpoint(text + strlen(TCP), &ready);
	} else if (strcmp(text, "agent") == 0) {
		ready.kind = VRMS_READY_AGENT;
	} else if (text[0] != '\0') {
		is_valid = vrms_duration_parse(text, &ready.delay_ms, NULL) == 0 &&
			   ready.delay_ms <= VRMS_READY_MS_MAX;
	}
	if (!is_valid) {
		return vrms_error_set(error, -EINVAL,
				      "'%.200s' is not tcp:ADDRESS:PORT (with an IPv6 address in "
				      "brackets), agent, or a time of at most 24h, such as 45s",
				      text);
	}
	*ret_ready = ready;
	return 0;
}

int64_t vrms_ready_timeout_ms(const char *text)
{
	int64_t timeout_ms;

	if (text == NULL || vrms_duration_parse(text, &timeout_ms, NULL) < 0) {
		return 0;
	}
	return timeout_ms < VRMS_READY_MS_MAX ? timeout_ms : VRMS_READY_MS_MAX;
}

int64_t vrms_ready_limit_ms(const char *text, int64_t timeout_ms)
{
	struct vrms_ready ready;

	if (timeout_ms > 0) {
		return timeout_ms;
	}
	return VRMS_READY_TIMEOUT_MS +
	       (vrms_ready_parse(text, &ready, NULL) < 0 ? 0 : ready.delay_ms);
}
