/* SPDX-License-Identifier: MIT */
#include "runtime/output/reader.h"
#include <inttypes.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include "base/units.h"
#include "runtime/output/output.h"

#define READER_RESPONSE_MS 2000 /* Even after its timeout, a request has this long for its response. */
#define READER_PAUSE_MS 100     /* after an error that says nothing about the task */

/* ---- logs ---- */

struct reader_log {
	char *text;
	size_t len;
	uint32_t attempt; /* of the first response, so that a retry cannot change it halfway */
	size_t page_len;
};

static void reader_keep_log(struct hub_ask *ask, const struct dtss_answer *answer)
{
	struct reader_log *log = ask->out;
	char *text = realloc(log->text, log->len + answer->u.log.len + 1);

	if (text == NULL) {
		free(log->text);
		log->text = NULL;
		return;
	}
	if (answer->u.log.len > 0)
		memcpy(text + log->len, answer->u.log.data, answer->u.log.len);
	log->text = text;
	log->page_len = answer->u.log.len;
	log->len += log->page_len;
	log->attempt = answer->u.log.attempt;
	text[log->len] = '\0';
}

static int reader_add_log(struct hub *h, uint64_t task, uint32_t stream, struct reader_log *log, char *message)
{
	const size_t start = log->len;
	int rc;

	do {
		struct hub_ask ask = { .keep = reader_keep_log, .out = log, .message = message };

		ask.request.u.log_read.task.v = task;
		ask.request.u.log_read.attempt = log->attempt;
		ask.request.u.log_read.chunk = (struct dtss_log_chunk){ .stream = stream,
									.offset = log->len - start,
									.len = DTSS_LOG_CHUNK_MAX };
		rc = hub_ask(h, &ask, DTSS_REQUEST_LOG_READ);
		if (rc == 0 && log->text == NULL)
			rc = DTSS_E_NOMEM;
	} while (rc == 0 && log->page_len == DTSS_LOG_CHUNK_MAX);
	return rc;
}

int hub_reader_logs(struct hub *h, uint64_t task, char **ret_text, size_t *ret_len, struct hub_problem *problem)
{
	struct reader_log log = { 0 };
	int rc = reader_add_log(h, task, DTSS_LOG_STDOUT, &log, problem->message);

	if (rc == 0)
		rc = reader_add_log(h, task, DTSS_LOG_STDERR, &log, problem->message);
	if (rc < 0) {
		problem->reason = (uint32_t)hub_failure(rc, NULL);
		free(log.text);
		return rc;
	}
	*ret_text = log.text;
	*ret_len = log.len;
	return 0;
}

/* ---- values ---- */

/* Consumes a decimal number of at most max and the byte after it, which must be end. Returns 0 for any other text. */
static int reader_take_number(const char **text, char end, uint64_t max, uint64_t *ret_number)
{
	const char *at = *text;

	for (*ret_number = 0; *at >= '0' && *at <= '9' && *ret_number <= max; at++)
		*ret_number = *ret_number * 10 + (uint64_t)(*at - '0');
	if (at == *text || *at != end || *ret_number > max)
		return 0;
	*text = at + 1;
	return 1;
}

static int reader_parse_cursor(const char *cursor, struct dtss_values_read *read, struct hub_problem *problem)
{
	const char *rest = cursor;
	uint64_t attempt;

	if (cursor == NULL || cursor[0] == '\0')
		return 0;
	if (!reader_take_number(&rest, ':', UINT32_MAX, &attempt) ||
	    !reader_take_number(&rest, '\0', UINT32_MAX, &read->offset))
		return hub_problem_set(problem, DTSS_E_INVALID,
				       "the cursor is \"%.40s\"; expected that of an event, such as \"1:42\"", cursor);
	read->attempt = (uint32_t)attempt;
	return 0;
}

/* Like hub_ask(), but gives up the request with DTSS_E_AGAIN at until_ns, and with DTSS_E_CLOSED if the reader must stop. */
static int reader_ask(struct hub *h, const struct hub_reader *reader, struct hub_ask *ask, uint64_t until_ns)
{
	pthread_cond_t came;
	int rc;

	pthread_cond_init(&came, &h->clock);
	ask->came = &came;
	pthread_mutex_lock(&h->lock);
	rc = hub_begin(h, ask);
	if (rc == 0)
		hub_turn(h);
	while (rc == 0 && !ask->done) {
		const struct timespec until = hub_until(HUB_LIMIT_POLL_MS);

		if (pthread_cond_timedwait(&came, &h->lock, &until) == 0)
			continue;
		pthread_mutex_unlock(&h->lock);
		if (reader->must_stop(reader->ctx))
			rc = DTSS_E_CLOSED;
		else if (dtss_now().mono_ns >= until_ns)
			rc = DTSS_E_AGAIN;
		pthread_mutex_lock(&h->lock);
	}
	if (ask->done)
		rc = ask->result;
	else
		hub_ask_forget(h, ask);
	pthread_mutex_unlock(&h->lock);
	pthread_cond_destroy(&came);
	ask->came = NULL;
	return rc;
}

static int reader_read_page(struct hub *h, const struct hub_reader *reader, struct dtss_values_read read,
			    uint64_t deadline_ns, struct dtss_values_page **ret_page, struct hub_problem *problem)
{
	struct hub_ask ask = { .keep = hub_keep_values, .out = ret_page, .message = problem->message };
	const uint64_t now_ns = dtss_now().mono_ns;
	const uint64_t left_ms = deadline_ns > now_ns ? (deadline_ns - now_ns - 1) / NS_PER_MS + 1 : 0;
	const uint64_t until_ns = deadline_ns == DTSS_NEVER ? DTSS_NEVER :
							      now_ns + (left_ms + READER_RESPONSE_MS) * NS_PER_MS;
	int rc;

	read.wait_ms = left_ms < DTSS_VALUES_WAIT_MS_MAX ? (uint32_t)left_ms : DTSS_VALUES_WAIT_MS_MAX;
	ask.request.type = DTSS_REQUEST_VALUES;
	ask.request.u.values = &read;
	problem->message[0] = '\0';
	rc = reader_ask(h, reader, &ask, until_ns);
	if (rc == 0 && *ret_page == NULL)
		rc = DTSS_E_NOMEM;
	problem->reason = ask.reason != 0 ? ask.reason : DTSS_REASON_OF_ERROR(rc);
	return rc;
}

/* Returns the number of the page's events. They are in one block, which also has their values. */
static int reader_list_events(const struct dtss_values_page *page, struct dtss_stream_event **ret_list,
			      struct hub_problem *problem)
{
	size_t count = page->has_restarted != 0, at = 0;
	struct dtss_stream_event *events;
	char *values;

	for (size_t i = 0; i < page->len; i++)
		count += page->data[i] == '\n';
	if (count == 0)
		return 0;
	events = malloc(count * sizeof *events + page->len);
	if (events == NULL)
		return hub_problem_set(problem, DTSS_E_NOMEM, "out of memory");
	values = memcpy(events + count, page->data, page->len);
	for (size_t i = 0; i < count; i++) {
		struct dtss_stream_event *event = &events[i];

		*event = (struct dtss_stream_event){ .next = i + 1 < count ? event + 1 : NULL,
						     .type = DTSS_STREAM_RESTART,
						     .value = "" };
		if (i > 0 || !page->has_restarted) {
			char *end = memchr(values + at, '\n', page->len - at);

			*end = '\0';
			event->type = DTSS_STREAM_VALUE;
			event->value = values + at;
			event->value_len = (size_t)(end - event->value);
			at += event->value_len + 1;
		}
		(void)snprintf(event->cursor, sizeof event->cursor, "%" PRIu32 ":%" PRIu64, page->attempt,
			       page->offset + at);
	}
	*ret_list = events;
	return (int)count;
}

int hub_reader_stream(struct hub *h, const struct hub_reader *reader, struct dtss_stream_event **ret_list,
		      struct hub_problem *problem)
{
	const uint64_t deadline_ns =
		reader->timeout_ms >= 0 ? dtss_now().mono_ns + (uint64_t)reader->timeout_ms * NS_PER_MS : DTSS_NEVER;
	struct dtss_values_read read = { .size = sizeof read, .task.v = reader->task };
	int has_moved, rc = reader_parse_cursor(reader->cursor, &read, problem);

	*ret_list = NULL;
	if (rc < 0)
		return rc;
	do {
		struct dtss_values_page *page = NULL;
		int has_ended;

		has_moved = 0;
		rc = reader_read_page(h, reader, read, deadline_ns, &page, problem);
		if (rc < 0 && !hub_watch_outlasts(rc))
			return rc;
		if (rc < 0 && reader->must_stop(reader->ctx))
			return hub_problem_set(problem, DTSS_E_CLOSED, "%s", "");
		if (rc < 0) {
			(void)poll(NULL, 0, READER_PAUSE_MS);
			continue;
		}
		rc = reader_list_events(page, ret_list, problem);
		has_ended = page->has_ended != 0;
		has_moved = page->attempt != read.attempt;
		read.attempt = page->attempt;
		read.offset = page->offset;
		hub_values_free(page);
		if (rc != 0 || has_ended)
			return rc;
	} while (has_moved || dtss_now().mono_ns < deadline_ns);
	return hub_problem_set(problem, DTSS_E_AGAIN, "timed out after %" PRId64 " ms: %s", reader->timeout_ms,
			       rc < 0 ? "the scheduler has not responded" : "the job has emitted no further value");
}
