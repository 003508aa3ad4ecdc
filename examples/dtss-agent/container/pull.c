/* SPDX-License-Identifier: MIT */
#include "dtss-agent/container/pull.h"

#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include "common/utf8.h"
#include "dtss-agent/base/limits.h"
#include "dtss-agent/container/registry_auth.h"

#define REASON_MAX 1024
#define IMAGE_SHOWN_MAX 120
#define IMAGE_ID_LEN 64

/*
 *	AUTHENTICATING ──► DOWNLOADING ──► OVER
 *	                        │ failed    ▲
 *	                        ▼           │
 *	                     PINGING ───────┘
 *
 * An engine that shuts down or hangs makes a pull fail just as a registry does. The ping distinguishes the two.
 */
enum pull_phase { PHASE_AUTHENTICATING, PHASE_DOWNLOADING, PHASE_PINGING, PHASE_OVER };

struct pull {
	enum pull_phase phase;
	enum pull_state state;
	struct engine_client *client;
	struct engine_request request;
	struct registry_auth auth;
	uint64_t timeout_ms, deadline_ns;
	int timed_out;
	uint64_t progress_ns; /* when the next byte count may be logged */
	void (*log)(void *ctx, const char *text, size_t len);
	void *ctx;
	char image[DTSS_IMAGE_LEN_MAX + 1];
	char reason[REASON_MAX]; /* why it failed; "": it has not */
};

/* ---- messages ---- */

/* The text may come from a registry, so characters that control a terminal or break the line become blanks. */
static void pull_clean(char *text)
{
	while (*text) {
		uint32_t point;
		size_t len = utf8_decode(text, &point);

		if (len == 0 || point < ' ' || utf8_unsafe(point))
			memset(text, ' ', len = len ? len : 1);
		text += len;
	}
}

__attribute__((format(printf, 2, 3))) static void pull_log(const struct pull *pull, const char *format, ...)
{
	char line[DTSS_IMAGE_LEN_MAX + REASON_MAX + 64];
	va_list args;
	size_t len;

	va_start(args, format);
	vsnprintf(line, sizeof line, format, args);
	va_end(args);
	pull_clean(line);
	len = strlen(line);
	line[len] = '\n';
	pull->log(pull->ctx, line, len + 1);
}

static void pull_set_reason(struct pull *pull, const char *reason)
{
	size_t len = strlen(utf8_cut(pull->reason, sizeof pull->reason, reason));

	pull_clean(pull->reason);
	while (len > 0 && pull->reason[len - 1] == ' ')
		pull->reason[--len] = '\0';
	if (len == 0)
		snprintf(pull->reason, sizeof pull->reason, "the engine gave no reason");
}

/* Engines put the cause at the end of a long chain of contexts, so a reason that does not fit loses its beginning. */
static void pull_describe(const struct pull *pull, char detail[DTSS_DETAIL_LEN_MAX + 1])
{
	char image[IMAGE_SHOWN_MAX];
	const char *reason = pull->reason;
	size_t len = (size_t)sprintf(detail, "cannot pull image \"%s\": ", utf8_cut(image, sizeof image, pull->image));

	if (len + strlen(reason) > DTSS_DETAIL_LEN_MAX) {
		len += (size_t)sprintf(detail + len, "...");
		reason += strlen(reason) - (DTSS_DETAIL_LEN_MAX - len);
		while ((*reason & 0xc0) == 0x80)
			reason++;
	}
	snprintf(detail + len, DTSS_DETAIL_LEN_MAX + 1 - len, "%s", reason);
}

/* ---- the download ---- */

static void pull_progress(struct pull *pull, const json_t *message)
{
	const json_t *amounts = json_object_get(message, "progressDetail");
	const char *status = json_string_value(json_object_get(message, "status"));
	const char *id = json_string_value(json_object_get(message, "id"));
	const double done_mb = json_number_value(json_object_get(amounts, "current")) / 1e6;
	const double total_mb = json_number_value(json_object_get(amounts, "total")) / 1e6;
	const uint64_t now_ns = dtss_now().mono_ns;
	char amount[96] = "";

	if (!status || (done_mb > 0 && now_ns < pull->progress_ns))
		return;
	if (done_mb > 0) {
		pull->progress_ns = now_ns + PULL_PROGRESS_MS * NS_PER_MS;
		if (total_mb > 0)
			snprintf(amount, sizeof amount, " %.1f of %.1f MB", done_mb, total_mb);
		else
			snprintf(amount, sizeof amount, " %.1f MB", done_mb);
	}
	pull_log(pull, "%s%s%s%s", id ? id : "", id ? ": " : "", status, amount);
}

/* The status is 200 as soon as the download begins, so a later error arrives as one of the lines. */
static void pull_line(void *ctx, const char *line, size_t len)
{
	struct pull *pull = ctx;
	json_t *message = json_loadb(line, len, 0, NULL);
	const json_t *error = json_object_get(json_object_get(message, "errorDetail"), "message");

	if (json_string_length(error) == 0)
		error = json_object_get(message, "error");
	if (json_is_string(error))
		pull_set_reason(pull, json_string_value(error));
	else
		pull_progress(pull, message);
	json_decref(message);
}

/* Without a tag, the engine would pull every tag of the repository. A digest takes the place of the tag. */
static void pull_download(struct pull *pull)
{
	char name[sizeof pull->image], path[2 * sizeof pull->image + 64];
	char *digest, *slash, *tag;

	memcpy(name, pull->image, sizeof name);
	digest = strchr(name, '@');
	if (digest)
		*digest++ = '\0';
	slash = strrchr(name, '/');
	tag = strchr(slash ? slash : name, ':');
	if (tag)
		*tag++ = '\0';
	if (digest)
		tag = digest;
	snprintf(path, sizeof path, "/images/create?fromImage=%s&tag=%s", name, tag ? tag : "latest");
	engine_request_begin(pull->client, &pull->request,
			     &(struct engine_call){ .method = "POST",
						    .path = path,
						    .header = pull->auth.header,
						    .on_line = pull_line,
						    .ctx = pull });
	registry_auth_fini(&pull->auth);
	pull->phase = PHASE_DOWNLOADING;
}

/* ---- the phases ---- */

static void pull_end(struct pull *pull, enum pull_state state)
{
	pull->phase = PHASE_OVER;
	pull->state = state;
	if (state == PULL_DONE)
		pull_log(pull, "Pulled %s", pull->image);
	else
		pull_log(pull, "Pull failed: %s", pull->reason);
}

static void pull_authenticating(struct pull *pull)
{
	registry_auth_step(&pull->auth);
	if (pull->auth.state == REGISTRY_AUTH_DONE) {
		pull_download(pull);
	} else if (pull->auth.state == REGISTRY_AUTH_FAILED) {
		pull_set_reason(pull, pull->auth.error);
		pull_end(pull, pull->auth.timed_out ? PULL_TIMED_OUT : PULL_FAILED);
	}
}

/* request.error is too short for the errors of a pull. */
static void pull_refused(struct pull *pull)
{
	json_t *response = engine_request_json(&pull->request);
	const char *message = json_string_value(json_object_get(response, "message"));

	pull_set_reason(pull, message ? message : pull->request.error);
	json_decref(response);
}

static void pull_downloading(struct pull *pull, uint64_t now_ns)
{
	if (pull->request.state != ENGINE_DONE) {
		if (now_ns < pull->deadline_ns)
			return;
		pull->timed_out = 1;
		snprintf(pull->reason, sizeof pull->reason,
			 "the pull took longer than %g s; check the registry, or raise the agent's --pull-timeout",
			 (double)pull->timeout_ms / 1000);
	} else if (pull->request.status == 0) {
		pull_set_reason(pull, pull->request.error);
		pull_end(pull, PULL_ENGINE_LOST);
		return;
	} else if (pull->request.status / 100 != 2) {
		pull_refused(pull);
	} else if (!pull->reason[0]) {
		pull_end(pull, PULL_DONE);
		return;
	}
	engine_request_begin(pull->client, &pull->request,
			     &(struct engine_call){ .method = "GET", .path = "/_ping", .timeout_ms = PULL_PING_MS });
	pull->phase = PHASE_PINGING;
}

static void pull_pinging(struct pull *pull)
{
	if (pull->request.state != ENGINE_DONE)
		return;
	if (pull->request.status != 200) {
		pull_set_reason(pull, "the container engine does not respond");
		pull_end(pull, PULL_ENGINE_LOST);
		return;
	}
	pull_end(pull, pull->timed_out ? PULL_TIMED_OUT : PULL_FAILED);
}

/* Docker would look for sha256:ID on Docker Hub. */
static int pull_is_image_id(const char *image)
{
	const char *hex = strncmp(image, "sha256:", 7) == 0 ? image + 7 : image;

	return strlen(hex) == IMAGE_ID_LEN && strspn(hex, "0123456789abcdef") == IMAGE_ID_LEN;
}

struct pull *pull_begin(struct engine_client *client, const char *image, uint64_t timeout_ms,
			void (*log)(void *ctx, const char *text, size_t len), void *ctx)
{
	struct pull *pull = malloc(sizeof *pull);

	if (!pull)
		return NULL;
	*pull = (struct pull){ .client = client, .timeout_ms = timeout_ms, .log = log, .ctx = ctx };
	pull->deadline_ns = dtss_now().mono_ns + timeout_ms * NS_PER_MS;
	snprintf(pull->image, sizeof pull->image, "%s", image);
	pull_log(pull, "Pulling %s", image);
	if (pull_is_image_id(image)) {
		pull_set_reason(pull, "an image ID cannot be pulled; use NAME:TAG or NAME@DIGEST");
		pull_end(pull, PULL_FAILED);
		return pull;
	}
	registry_auth_begin(&pull->auth, image, timeout_ms < CREDENTIAL_HELPER_MS ? timeout_ms : CREDENTIAL_HELPER_MS);
	return pull;
}

enum pull_state pull_step(struct pull *pull, uint64_t now_ns, uint64_t *ret_again_ns,
			  char detail[DTSS_DETAIL_LEN_MAX + 1])
{
	uint64_t again_ns = DTSS_NEVER;

	if (pull->phase == PHASE_AUTHENTICATING)
		pull_authenticating(pull);
	if (pull->phase == PHASE_DOWNLOADING)
		pull_downloading(pull, now_ns);
	if (pull->phase == PHASE_PINGING)
		pull_pinging(pull);
	if (pull->phase == PHASE_AUTHENTICATING)
		again_ns = now_ns + TOOL_POLL_MS * NS_PER_MS;
	else if (pull->phase == PHASE_DOWNLOADING)
		again_ns = pull->deadline_ns;
	if (again_ns < *ret_again_ns)
		*ret_again_ns = again_ns;
	if (pull->state != PULL_BUSY && pull->state != PULL_DONE)
		pull_describe(pull, detail);
	return pull->state;
}

void pull_free(struct pull *pull)
{
	if (!pull)
		return;
	engine_request_fini(pull->client, &pull->request);
	registry_auth_fini(&pull->auth);
	free(pull);
}
