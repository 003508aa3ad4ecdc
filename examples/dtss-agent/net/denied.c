/* SPDX-License-Identifier: MIT */
#include "dtss-agent/net/denied.h"

#include <jansson.h>
#include <string.h>
#include "common/problem.h"

int post_denied(const struct post *post)
{
	json_t *body = post->status == 403 && post->len ? json_loadb(post->response, post->len, 0, NULL) : NULL;
	const char *code = json_string_value(json_object_get(body, "code"));
	const int denied = code && strcmp(code, problem_code_name(DTSS_E_DENIED)) == 0;

	json_decref(body);
	return denied;
}
