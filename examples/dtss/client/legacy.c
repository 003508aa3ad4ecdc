/* SPDX-License-Identifier: MIT */
#include "dtss/client/legacy.h"

#include <stdlib.h>
#include <string.h>
#include <dtss.h>
#include "dtss/base/cli.h"
#include "dtss/base/member.h"

void legacy_complete_error(json_t *body)
{
	static const struct {
		const char *words;
		uint32_t reason;
	} all[] = {
		{ "unknown field \"", DTSS_REASON_UNKNOWN_FIELD },
		{ "unknown parameter \"", DTSS_REASON_UNKNOWN_PARAMETER },
		{ "there is no path ", DTSS_REASON_UNKNOWN_PATH },
		{ "no valid token: ", DTSS_REASON_INVALID_TOKEN },
		{ "store is unavailable: ", DTSS_REASON_STORE_UNAVAILABLE },
		{ "queue: the queue is full", DTSS_REASON_QUEUE_FULL },
		{ "a number for cell ", DTSS_REASON_EVENTS_EVICTED },
	};
	const char *error = task_text(body, "error"), *at;
	const size_t len = strspn(error, "abcdefghijklmnopqrstuvwxyz_");

	if (!error[0] || json_object_get(body, "reason"))
		return;
	if (len > 0 && error[len] == ':' && !json_object_get(body, "field"))
		(void)json_object_set_new(body, "field", json_stringn(error, len));
	for (size_t i = 0; i < LENGTH(all); i++) {
		if (!(at = strstr(error, all[i].words)))
			continue;
		at += strlen(all[i].words);
		(void)json_object_set_new(body, "reason", json_string(dtss_reason_code(all[i].reason)));
		if (at[-1] == '"')
			(void)json_object_set_new(body, "field", json_stringn(at, strcspn(at, "\"")));
		if (all[i].reason == DTSS_REASON_EVENTS_EVICTED)
			(void)json_object_set_new(body, "cell", json_integer(strtol(at, NULL, 10)));
		return;
	}
}
