/* SPDX-License-Identifier: MIT */
#include "common/bundle/courier.h"

#include <errno.h>
#include <fcntl.h>
#include <jansson.h>
#include <stdarg.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>
#include "common/away.h"
#include "common/clock.h"
#include "common/curl_stale.h"
#include "common/descriptors.h"

#define RESPONSE_BYTES_MAX (MANIFEST_BYTES_MAX + TIMES_BYTES_MAX + MODES_BYTES_MAX)
#define TICK_MS 100
#define BACKOFF_MS_MIN 25U
#define DOUBLINGS_MAX 6         /* up to 1.6 seconds */
#define DOUBLINGS_REFUSED_MAX 9 /* Up to 13 seconds, because a full storage receives each block before it refuses it. */
#define STALL_S 60L             /* A request without any traffic is repeated after this time. */

static int no_memory(struct courier *c)
{
	return problem_set(&c->problem, DTSS_E_NOMEM, "out of memory");
}

int bundle_read_error(int err)
{
	switch (err) {
	case EIO:
	case ENOMEM:
	case EMFILE:
	case ENFILE:
	case ESTALE:
		return DTSS_E_IO;
	default:
		return DTSS_E_INVALID;
	}
}

static int courier_open(struct courier *c)
{
	if (!c->state) {
		c->state = calloc(1, sizeof *c->state);
		if (!c->state)
			return no_memory(c);
		c->state->home_fd = c->state->dir_fd = -1;
		c->state->multi = c->borrow_multi ? NULL : curl_multi_init();
	}
	if (c->borrow_multi)
		c->state->multi = c->borrow_multi();
	return c->state->multi ? 0 : no_memory(c);
}

static void abandon(struct courier_state *s)
{
	for (struct parcel *p = s->parcels; p < s->parcels + COURIER_WINDOW; p++) {
		if (p->state == PARCEL_BUSY)
			curl_multi_remove_handle(s->multi, p->easy);
		free(p->body);
		text_fini(&p->response);
		*p = (struct parcel){ .easy = p->easy };
	}
	s->failing_ms = 0;
	s->is_serial = 0;
}

void courier_fini(struct courier *c)
{
	if (!c->state)
		return;
	abandon(c->state);
	for (int i = 0; i < COURIER_WINDOW; i++)
		curl_easy_cleanup(c->state->parcels[i].easy);
	if (!c->borrow_multi)
		curl_multi_cleanup(c->state->multi);
	free(c->state);
	c->state = NULL;
}

void courier_switch(struct courier *c, int is_inside)
{
	if (c->state->dir_fd < 0)
		return;
	if (!is_inside && c->as_user)
		c->as_user(c->ctx, 0);
	if (fchdir(is_inside ? c->state->dir_fd : c->state->home_fd) != 0 && is_inside)
		abort(); /* courier_enter() could enter it. Continuing would write into another directory. */
	if (is_inside && c->as_user)
		c->as_user(c->ctx, 1);
}

int courier_enter(struct courier *c, const char *dir)
{
	struct courier_state *s;

	if (bundle_unsupported())
		return problem_set(&c->problem, DTSS_E_UNSUPPORTED, "%s", bundle_unsupported());
	if (courier_open(c) != 0)
		return DTSS_E_NOMEM;
	s = c->state;
	s->done_bytes = s->total_bytes = 0;
	s->home_fd = descriptor_directory(".");
	s->dir_fd = descriptor_directory(dir);
	if (s->dir_fd < 0 || fchdir(s->dir_fd) != 0) {
		problem_set(&c->problem, bundle_read_error(errno), "cannot enter %s: %s", dir, strerror(errno));
		courier_leave(c);
		return c->problem.code;
	}
	courier_switch(c, 1);
	return 0;
}

void courier_leave(struct courier *c)
{
	courier_switch(c, 0);
	abandon(c->state);
	close(c->state->home_fd);
	close(c->state->dir_fd);
	c->state->home_fd = c->state->dir_fd = -1;
}

void courier_queue(struct parcel *parcel, const char *method, const char *fmt, ...)
{
	va_list args;

	va_start(args, fmt);
	vsnprintf(parcel->path, sizeof parcel->path, fmt, args);
	va_end(args);
	parcel->method = method;
	parcel->state = PARCEL_DUE;
	parcel->due_ms = parcel->failures = 0;
}

static size_t parcel_receive(char *data, size_t size, size_t count, void *ctx)
{
	struct text *response = ctx;

	text_add(response, data, size * count);
	return response->failed || response->len > RESPONSE_BYTES_MAX ? 0 : size * count;
}

static int parcel_start(struct courier *c, struct parcel *p)
{
	const char *method = p->is_offer ? "GET" : p->method;
	const int may_be_silent = p->is_manifest || (p->has_timed_out && !p->is_offer);

	if (c->prepare(c->ctx, &p->easy, method, p->path) != 0)
		return no_memory(c);
	curl_avoid_stale(p->easy, c->state->stale_ms);
	p->response.len = 0;
	p->error[0] = '\0';
	curl_easy_setopt(p->easy, CURLOPT_PRIVATE, p);
	curl_easy_setopt(p->easy, CURLOPT_ERRORBUFFER, p->error);
	curl_easy_setopt(p->easy, CURLOPT_WRITEFUNCTION, parcel_receive);
	curl_easy_setopt(p->easy, CURLOPT_WRITEDATA, &p->response);
	curl_easy_setopt(p->easy, CURLOPT_BUFFERSIZE, 262144L);
	curl_easy_setopt(p->easy, CURLOPT_UPLOAD_BUFFERSIZE, 262144L);
	curl_easy_setopt(p->easy, CURLOPT_LOW_SPEED_LIMIT, 1L);
	/* The scheduler looks for every block of a manifest before it responds, and buffers may hide a slow line's traffic. */
	curl_easy_setopt(p->easy, CURLOPT_LOW_SPEED_TIME,
			 STALL_S + (may_be_silent ? (long)p->body_len / HTTP_BODY_RATE : 0));
	if (strcmp(method, "GET") != 0) {
		curl_easy_setopt(p->easy, CURLOPT_POSTFIELDSIZE, (long)p->body_len);
		curl_easy_setopt(p->easy, CURLOPT_POSTFIELDS, p->body);
	}
	if (curl_multi_add_handle(c->state->multi, p->easy) != CURLM_OK)
		return no_memory(c);
	p->state = PARCEL_BUSY;
	return 0;
}

static void parcel_explain(struct courier *c, const struct parcel *p, int code, CURLcode result)
{
	json_t *body = c->status && p->response.len ? json_loadb(p->response.bytes, p->response.len, 0, NULL) : NULL;
	const char *error = json_string_value(json_object_get(body, "error"));
	const char *name = json_string_value(json_object_get(body, "code"));

	snprintf(c->code, sizeof c->code, "%s", name ? name : "");
	if (error)
		problem_set(&c->problem, code, "%s", error);
	else if (c->status)
		problem_set(&c->problem, code, "the scheduler or its proxy returned HTTP %ld%s", c->status,
			    c->status == 413 ? "; " HTTP_TOO_LARGE_ADVICE : "");
	else
		problem_set(&c->problem, code, "cannot reach the scheduler: %s",
			    p->error[0] ? p->error : curl_easy_strerror(result));
	json_decref(body);
}

/* Returns 1 for a block that the scheduler may have stored although the request has failed. */
static int may_have_arrived(const struct parcel *p, long status)
{
	return !p->is_manifest && p->body_len >= OFFER_MIN && (status == 0 || away_of(status) == AWAY_MAYBE);
}

static int should_repeat(const struct courier *c, int is_temporary, uint64_t failing_ms)
{
	if (c->repeats)
		return c->repeats(c->ctx, failing_ms);
	return is_temporary && failing_ms <= c->retry_ms;
}

static int parcel_finish(struct courier *c, struct parcel *p, CURLcode result)
{
	struct courier_state *s = c->state;
	const uint64_t now_ms = clock_ms();
	int is_temporary, is_refused;

	c->status = 0;
	if (result == CURLE_OK)
		curl_easy_getinfo(p->easy, CURLINFO_RESPONSE_CODE, &c->status);
	curl_multi_remove_handle(s->multi, p->easy);
	p->state = PARCEL_DUE;
	if (c->status / 100 == 2 || (p->is_offer && c->status == 404)) {
		p->state = c->status == 404 ? PARCEL_DUE : PARCEL_DONE;
		p->is_offer = 0;
		/* After a repeated offer, the block itself may fail again, so the outage is not over. */
		if (c->status == 404 && p->failures > 0)
			return 0;
		c->problem.sentence[0] = '\0';
		s->failing_ms = 0;
		return 0;
	}
	if (p->response.len > RESPONSE_BYTES_MAX)
		return problem_set(&c->problem, DTSS_E_TOO_BIG, "the scheduler's response exceeds the limit of 6 MiB");
	/* On a slow line, blocks that share it would all miss the scheduler's time limit again. */
	s->is_serial |= p->body_len > 0 && !p->is_offer && (c->status == 0 || c->status == 408);
	p->has_timed_out |= result == CURLE_OPERATION_TIMEDOUT;
	if (result == CURLE_OPERATION_TIMEDOUT)
		s->stale_ms = now_ms;
	p->is_offer |= may_have_arrived(p, c->status);
	is_temporary = c->status == 0 || c->status == 307 || c->status == 429 || away_of(c->status) != AWAY_NOT;
	is_refused = !is_temporary && (c->status >= 500 || c->status == 413);
	parcel_explain(c, p, is_temporary ? DTSS_E_AGAIN : DTSS_E_STATE, result);
	s->failing_ms = s->failing_ms ? s->failing_ms : now_ms;
	if (!should_repeat(c, is_temporary, now_ms - s->failing_ms))
		return c->problem.code;
	if (c->status != 429 && c->recover && c->recover(c->ctx, p->easy, result) != 0)
		return c->problem.code;
	p->due_ms = now_ms + (BACKOFF_MS_MIN << p->failures);
	p->failures += p->failures < (is_refused ? DOUBLINGS_REFUSED_MAX : DOUBLINGS_MAX);
	return 0;
}

static int report(struct courier *c)
{
	c->state->reported_ms = clock_ms();
	if (c->progress && c->progress(c->ctx, c->state->done_bytes, c->state->total_bytes) != 0)
		return problem_set(&c->problem, DTSS_E_AGAIN, "the transfer was interrupted");
	return 0;
}

static int may_start(const struct courier_state *s, const struct parcel *p)
{
	for (int i = 0; s->is_serial && i < COURIER_WINDOW; i++)
		if (s->parcels[i].state == PARCEL_BUSY)
			return 0;
	return p->state == PARCEL_DUE && p->due_ms <= s->reported_ms;
}

/* Sets how long the caller may sleep. */
static int advance(struct courier *c, int *ret_ms)
{
	struct courier_state *s = c->state;
	int rc = report(c), count;
	CURLMsg *message;

	*ret_ms = TICK_MS;
	for (struct parcel *p = s->parcels; rc == 0 && p < s->parcels + COURIER_WINDOW; p++)
		if (may_start(s, p))
			rc = parcel_start(c, p);
	if (rc == 0 && curl_multi_perform(s->multi, &count) != CURLM_OK)
		rc = no_memory(c);
	while (rc == 0 && (message = curl_multi_info_read(s->multi, &count))) {
		char *parcel = NULL;

		curl_easy_getinfo(message->easy_handle, CURLINFO_PRIVATE, &parcel);
		rc = parcel_finish(c, (void *)parcel, message->data.result);
		*ret_ms = 0;
	}
	return rc;
}

int courier_wait(struct courier *c, struct parcel *parcel)
{
	int rc, ms;

	courier_switch(c, 0);
	while ((rc = advance(c, &ms)) == 0 && parcel && (parcel->state == PARCEL_DUE || parcel->state == PARCEL_BUSY))
		curl_multi_poll(c->state->multi, NULL, 0, ms, NULL);
	if (rc == 0 && parcel)
		parcel->state = PARCEL_IDLE;
	courier_switch(c, 1);
	return rc;
}

int courier_tick(struct courier *c)
{
	return clock_ms() - c->state->reported_ms < TICK_MS ? 0 : courier_wait(c, NULL);
}

int courier_get(struct courier *c, const char *path, char **ret_body, size_t *ret_len)
{
	struct parcel *p;
	int rc = courier_open(c);

	*ret_body = NULL;
	*ret_len = 0;
	if (rc != 0)
		return rc;
	p = c->state->parcels;
	courier_queue(p, "GET", "%s", path);
	rc = courier_wait(c, p);
	if (rc == 0 && c->status != 204) {
		*ret_len = p->response.len;
		text_add(&p->response, "", 1);
		*ret_body = p->response.bytes;
		rc = p->response.failed ? no_memory(c) : 0;
		p->response = (struct text){ 0 };
	}
	abandon(c->state);
	return rc;
}

int courier_get_all(struct courier *c, char paths[][HTTP_TARGET_MAX], size_t count, struct text *ret_bodies)
{
	int rc = courier_open(c);

	if (rc != 0)
		return rc;
	for (size_t i = 0; i < count; i++)
		courier_queue(&c->state->parcels[i], "GET", "%s", paths[i]);
	for (size_t i = 0; rc == 0 && i < count; i++)
		rc = courier_wait(c, &c->state->parcels[i]);
	for (size_t i = 0; rc == 0 && i < count; i++) {
		ret_bodies[i] = c->state->parcels[i].response;
		c->state->parcels[i].response = (struct text){ 0 };
	}
	abandon(c->state);
	return rc;
}

int bundle_manifest(struct courier *c, const char *path, struct manifest *ret)
{
	char timed[HTTP_TARGET_MAX], *text;
	size_t len;
	int rc;

	snprintf(timed, sizeof timed, "%s&times=1&modes=1", path);
	rc = courier_get(c, timed, &text, &len);
	*ret = (struct manifest){ 0 };
	if (text && manifest_parse(ret, text, len, &c->problem) != 0) /* The scheduler has parsed it before. */
		return c->problem.code == DTSS_E_INVALID ? DTSS_E_CORRUPT : c->problem.code;
	return rc;
}
