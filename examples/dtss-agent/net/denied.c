/* SPDX-License-Identifier: MIT */
#include "dtss-agent/net/denied.h"

#include <jansson.h>
#include <stdio.h>
#include <string.h>
#include "common/limits.h"
#include "common/problem.h"
#include "common/utf8.h"

int post_denied(const struct post *post)
{
	json_t *body = post->status == 403 && post->len ? json_loadb(post->response, post->len, 0, NULL) : NULL;
	const char *code = json_string_value(json_object_get(body, "code"));
	const int denied = code && strcmp(code, problem_code_name(DTSS_E_DENIED)) == 0;

	json_decref(body);
	return denied;
}

int post_rejected(const struct post *post)
{
	const long status = post->status;
	json_t *body = status == 404 && post->len ? json_loadb(post->response, post->len, 0, NULL) : NULL;
	const int is_unknown = json_object_get(body, "error") != NULL;

	json_decref(body);
	return is_unknown || status == 400 || status == 409 || status == 410 || status == 413 || status == 422;
}

void post_explain(const struct post *post, char *text, size_t cap)
{
	json_t *body = post->status && post->len ? json_loadb(post->response, post->len, 0, NULL) : NULL;
	const char *error = json_string_value(json_object_get(body, "error"));

	if (error || !post->status)
		(void)utf8_cut(text, cap, error ? error : post->error);
	else
		snprintf(text, cap, "HTTP %ld%s", post->status, post->status == 413 ? "; " HTTP_TOO_LARGE_ADVICE : "");
	json_decref(body);
}
