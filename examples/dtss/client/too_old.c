/* SPDX-License-Identifier: MIT */
#include "dtss/client/too_old.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include "dtss/base/member.h"
#include "dtss/client/call.h"

/* Returns the release of a scheduler, such as 9 for version 0.9.0, or 0 if the document names none. */
static long release_of(const json_t *document)
{
	const char *version = task_text(json_object_get(document, "info"), "version");

	return strncmp(version, "0.", strlen("0.")) == 0 ? strtol(version + strlen("0."), NULL, 10) : 0;
}

int too_old_is_unsupported(const json_t *document)
{
	const long release = release_of(document);

	return release > 0 && release < DTSS_RELEASE - 1;
}

const char *too_old_hint(const struct cli *cli)
{
	static char hint[SENTENCE_MAX];
	struct call call = { .timeout_ms = RELEASE_QUERY_MS };
	long release = 0;

	if (call_begin(cli, &call, "GET", TOO_OLD_DOCUMENT, CALL_JSON, NULL) == 0) {
		call_perform(cli, &call);
		release = release_of(call.json);
	}
	call_fini(&call);
	if (release <= 0 || release >= DTSS_RELEASE)
		return "";
	(void)snprintf(
		hint, sizeof hint,
		"; this client has release 0.%d, but the scheduler runs release 0.%ld, which is too old for this "
		"request; upgrade the scheduler first",
		DTSS_RELEASE, release);
	return hint;
}

/* An error without a reason does not tell what was wrong with the request, so any of its parts may be unknown. */
static int may_reject_unknown(long status, const json_t *body)
{
	const uint32_t reason = dtss_reason_parse(task_text(body, "reason"));

	if (!json_object_get(body, "reason"))
		return status == 400 || status == 404 || status == 405;
	return status == 405 || reason == DTSS_REASON_UNKNOWN_FIELD || reason == DTSS_REASON_UNKNOWN_PARAMETER ||
	       reason == DTSS_REASON_UNKNOWN_PATH;
}

void too_old_explain(const struct cli *cli, long status, json_t *body)
{
	const char *error = task_text(body, "error");
	json_t *explained;

	if (!error[0] || !may_reject_unknown(status, body))
		return;
	explained = json_sprintf("%s%s", error, too_old_hint(cli));
	(void)json_object_set_new(body, "error", explained); /* Without memory, the error stays as it is. */
}
