/* SPDX-License-Identifier: MIT */
#include "dtss/client/prefetch.h"

#include <stdarg.h>
#include <stdlib.h>
#include <string.h>
#include "dtss/client/identity.h"
#include "dtss/client/members.h"
#include "dtss/client/pool.h"

struct request {
	struct call call; /* It is the first member, because CURLOPT_PRIVATE points to it. */
	struct request *next;
	char path[PREFETCH_PATH_MAX];
	struct text body; /* of a POST; empty for a GET */
	struct text head; /* The response headers take effect when the response is used. */
	prefetch_then *then;
	json_int_t id;
};

static struct request *first, **last = &first;
static size_t batch_end;
static int has_failed;

void prefetch_forget(void)
{
	for (struct request *r; (r = first); free(r)) {
		first = r->next;
		call_fini(&r->call);
		text_fini(&r->body);
		text_fini(&r->head);
	}
	last = &first;
}

/* A batch waits for the first response of the process, which selects the scheduler and identifies its store. */
size_t prefetch_batch(size_t at, size_t count)
{
	if ((at > 0 && at < batch_end) || has_failed)
		return at;
	prefetch_forget();
	batch_end = at;
	if (!identity_is_pending() && count - at >= PREFETCH_ITEMS_MIN)
		batch_end += count - at < PREFETCH_ITEMS_MAX ? count - at : PREFETCH_ITEMS_MAX;
	return batch_end;
}

void prefetch_operands(const struct cli *cli, int at, const char *suffix, prefetch_then *then)
{
	const size_t end = prefetch_batch((size_t)at, (size_t)cli->operand_count);
	int64_t id;

	for (size_t i = (size_t)at; i < end; i++)
		if (option_number(cli->operands[i], 1, DTSS_TASK_ID_MAX, &id) == 0)
			prefetch_get(then, id, "/tasks/%lld%s", (long long)id, suffix);
	if (end > (size_t)at)
		prefetch_send(cli);
}

static struct request *append(void)
{
	struct request *r = calloc(1, sizeof *r);

	if (!r)
		abort();
	*last = r;
	last = &r->next;
	return r;
}

void prefetch_get(prefetch_then *then, json_int_t id, const char *fmt, ...)
{
	struct request *r = append();
	va_list args;

	r->then = then;
	r->id = id;
	va_start(args, fmt);
	(void)vsnprintf(r->path, sizeof r->path, fmt, args);
	va_end(args);
}

const struct call *prefetch_post(const char *path, struct text *body)
{
	struct request *r = append();

	(void)snprintf(r->path, sizeof r->path, "%s", path);
	r->body = *body;
	*body = (struct text){ 0 };
	return &r->call;
}

static size_t keep_header(char *line, size_t one, size_t count, void *head)
{
	text_add(head, line, one * count);
	return ((struct text *)head)->failed ? 0 : one * count;
}

static int start(const struct cli *cli, CURLM *multi, struct request *r)
{
	const int is_post = r->body.len > 0;

	if (call_begin(cli, &r->call, is_post ? "POST" : "GET", r->path, is_post ? CALL_BYTES : CALL_JSON, NULL) != 0)
		return -1;
	(void)curl_easy_setopt(r->call.easy, CURLOPT_HEADERFUNCTION, keep_header); /* These cannot fail. */
	(void)curl_easy_setopt(r->call.easy, CURLOPT_HEADERDATA, &r->head);
	if (members_can_fail_over()) /* No probe watches these requests, so they must not delay a failover for long. */
		(void)curl_easy_setopt(r->call.easy, CURLOPT_LOW_SPEED_TIME, (long)PROBE_SILENCE_MS / 1000);
	if (is_post) {
		(void)curl_easy_setopt(r->call.easy, CURLOPT_POSTFIELDSIZE, (long)r->body.len);
		(void)curl_easy_setopt(r->call.easy, CURLOPT_POSTFIELDS, r->body.bytes);
	}
	return curl_multi_add_handle(multi, r->call.easy) == CURLM_OK ? 0 : -1;
}

static void finish(const struct cli *cli, CURLM *multi, const CURLMsg *done)
{
	struct request *r = NULL;

	(void)curl_easy_getinfo(done->easy_handle, CURLINFO_PRIVATE, &r);
	if (done->data.result == CURLE_OK)
		(void)curl_easy_getinfo(r->call.easy, CURLINFO_RESPONSE_CODE, &r->call.status);
	(void)curl_multi_remove_handle(multi, r->call.easy);
	r->call.is_open = 0;
	has_failed |= !call_succeeded(&r->call) && r->call.status != 404;
	if (r->call.status == 200 && r->then)
		r->then(cli, r->id, r->path, &r->call);
}

/* Starts the requests for which there is room. Returns the number of those in flight. */
static int fill_window(const struct cli *cli, CURLM *multi)
{
	/* A command that writes may need a new connection for that; see call_begin(). */
	const int window = POOL_CONNECTIONS_MAX - !!(cli->command->flags & (COMMAND_CHANGES_TASKS | COMMAND_ADDS_WORK));
	size_t bytes = 0;
	int active = 0;

	for (const struct request *r = first; r; r = r->next) {
		bytes += r->call.len;
		active += r->call.is_open;
	}
	has_failed |= bytes > PREFETCH_BYTES_MAX;
	for (struct request *r = first; r && active < window && bytes < PREFETCH_BYTES && !has_failed; r = r->next) {
		if (r->call.easy || !r->path[0])
			continue;
		has_failed = start(cli, multi, r) != 0;
		active++;
	}
	return active;
}

void prefetch_send(const struct cli *cli)
{
	CURLM *multi = has_failed ? NULL : pool_multi();
	int count;

	while (multi && fill_window(cli, multi) > 0 && !has_failed) {
		has_failed = curl_multi_poll(multi, NULL, 0, PROBE_MS, NULL) != CURLM_OK ||
			     curl_multi_perform(multi, &count) != CURLM_OK;
		for (const CURLMsg *done; (done = curl_multi_info_read(multi, &count));)
			finish(cli, multi, done);
	}
	if (!multi || !has_failed)
		return;
	for (const struct request *r = first; r; r = r->next)
		if (r->call.is_open)
			(void)curl_multi_remove_handle(multi, r->call.easy);
	pool_discard();
}

int prefetch_take(const struct cli *cli, struct call *call, const char *path)
{
	struct request *r = first;

	while (r && strcmp(r->path, path) != 0)
		r = r->next;
	if (!r)
		return 0;
	if (!r->call.easy)
		prefetch_send(cli);
	r->path[0] = '\0';
	if (r->call.status != 200)
		return 0;
	call_adopt(call, &r->call, &r->head);
	return 1;
}
