/* SPDX-License-Identifier: MIT */
#include "dtss/client/old_delay.h"

#include <stdlib.h>
#include <string.h>
#include "common/json/json_start.h"
#include "common/rfc3339.h"
#include "dtss/client/again.h"

#define MEMBER "\"not_before\":\""
#define UNIT "ms"

/* If the scheduler cannot be asked, the request itself reports the problem. */
static int scheduler_is_old(const struct cli *cli)
{
	struct call call = { 0 };
	int old = 0;

	if (call_round(cli, &call, "GET", "/openapi.json", CALL_JSON, NULL) == 0)
		old = call_succeeded(&call) && call.text && !strstr(call.text, JSON_DELAY_MARK);
	call_fini(&call);
	return old;
}

/* Finds the next delay in the form that --in produces. Returns where its value starts, or NULL. */
static const char *next_delay(const char *at, int64_t *ret_ms, const char **ret_end)
{
	while ((at = strstr(at, MEMBER "+")) != NULL) {
		char *end;

		at += strlen(MEMBER);
		*ret_ms = strtoll(at, &end, 10);
		if (*ret_ms <= DTSS_DURATION_MS_MAX && strncmp(end, UNIT "\"", strlen(UNIT "\"")) == 0) {
			*ret_end = end + strlen(UNIT);
			return at;
		}
	}
	return NULL;
}

char *old_delay_convert(const struct cli *cli, const char *body)
{
	const char *value, *end = NULL;
	struct text t = { 0 };
	int64_t ms;

	if (!body || !next_delay(body, &ms, &end) || !scheduler_is_old(cli))
		return NULL;
	while ((value = next_delay(body, &ms, &end)) != NULL) {
		char instant[RFC3339_LEN];

		rfc3339_format(instant, dtss_now().wall_ns + ms * 1000000, 9);
		text_add(&t, body, (size_t)(value - body));
		text_add(&t, instant, strlen(instant));
		body = end;
	}
	text_add(&t, body, strlen(body) + 1);
	if (t.failed)
		abort();
	return t.bytes;
}
