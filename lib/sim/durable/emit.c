/* SPDX-License-Identifier: MIT */
#include <stdio.h>
#include <string.h>
#include "sim/durable/durable.h"

/*
 * S83: the runs of a job's first try emit values, and a reader follows them over the link of the first worker. Each value is a
 * line with the index of its run in job->emitters and its own number in that run.
 */
#define EMIT_SHARE 3        /* Between two operations, one run in so many emits a value. */
#define EMIT_COUNT_MAX 9    /* of one run */
#define EMIT_END_POLLS 150  /* of up to two ticks each; a reader that was not woken waits for 600 */
#define EMIT_NUMBER_BASE 10 /* A value is that times the index plus 1, plus the number. */

/* ---- the job ---- */

int durable_plan_value(struct durable *d, struct durable_run *run)
{
	struct durable_job *job = run->job;

	if (run->task.v != job->first.v || sim_choose(d->sim, EMIT_SHARE) < EMIT_SHARE - 1)
		return 0;
	if (run->emitter == NULL && job->emitter_count < DURABLE_EMITTERS) {
		run->emitter = &job->emitters[job->emitter_count++];
		run->emitter->fence = run->fence;
	}
	return run->emitter != NULL && run->emitter->acknowledged < EMIT_COUNT_MAX;
}

static void emit_format(size_t index, uint32_t number, char ret_line[DURABLE_VALUE_LEN + 1])
{
	const unsigned value = (unsigned)(index + 1) * EMIT_NUMBER_BASE + number;

	snprintf(ret_line, DURABLE_VALUE_LEN + 1, "%3u\n", value % 1000);
}

struct dtss_log_chunk durable_next_value(const struct durable_run *run, char line[DURABLE_VALUE_LEN + 1])
{
	emit_format((size_t)(run->emitter - run->job->emitters), run->emitter->acknowledged, line);
	return (struct dtss_log_chunk){ .stream = DTSS_LOG_VALUES,
					.offset = (uint64_t)run->emitter->acknowledged * DURABLE_VALUE_LEN,
					.data = line,
					.len = DURABLE_VALUE_LEN };
}

/* ---- readers ---- */

/* Returns the index of the run whose next value this is, or the number of runs. */
static size_t emit_find_run(const struct durable_job *job, const struct durable_reader *reader, const char *value)
{
	char line[DURABLE_VALUE_LEN + 1];
	size_t i;

	for (i = 0; i < job->emitter_count; i++) {
		emit_format(i, reader->seen[i], line);
		if (memcmp(line, value, DURABLE_VALUE_LEN) == 0)
			break;
	}
	return i;
}

static void emit_check_value(struct durable *d, const struct durable_job *job, struct durable_reader *reader,
			     const char *value)
{
	const size_t index = emit_find_run(job, reader, value);
	const struct durable_emitter *last = reader->last, *run = &job->emitters[index];

	if (index == job->emitter_count || run->fence < reader->last_fence) {
		sim_violate(d->sim, "S83", "a value was repeated, skipped or reordered", job->first.v, index);
		return;
	}
	if (last != NULL && last != run && !last->has_paused)
		sim_violate(d->sim, "S83", "a reader was not told of a restart", job->first.v, run->fence);
	if (last != NULL && last != run)
		SOMETIMES(d->sim, SIM_PROBE_VALUES_CONTINUED);
	reader->seen[index]++;
	reader->last = run;
	reader->last_fence = run->fence;
}

static void emit_check_page(struct durable *d, const struct durable_job *job, struct durable_reader *reader,
			    const struct dtss_answer *answer)
{
	const struct dtss_values_page *page = answer->u.values;

	if (dtss_error_is_temporary(answer->result))
		return;
	if (answer->result != 0 || page->len % DURABLE_VALUE_LEN != 0) {
		sim_violate(d->sim, "S83", "a reader got no whole values", job->first.v, (uint64_t)-answer->result);
		return;
	}
	if (page->has_restarted) {
		if (reader->last == NULL)
			sim_violate(d->sim, "S83", "a restart follows no value", job->first.v, page->attempt);
		SOMETIMES(d->sim, SIM_PROBE_VALUES_RESTARTED);
		reader->restarts++;
		reader->last = NULL;
	}
	for (size_t at = 0; at < page->len; at += DURABLE_VALUE_LEN)
		emit_check_value(d, job, reader, page->data + at);
	reader->cursor.attempt = page->attempt;
	reader->cursor.offset = page->offset + page->len;
	reader->has_ended = (int)page->has_ended;
}

static struct dtss_request emit_read_request(const struct durable_job *job, struct durable_reader *reader)
{
	reader->cursor.size = sizeof reader->cursor;
	reader->cursor.task = job->first;
	reader->cursor.wait_ms = DTSS_VALUES_WAIT_MS_MAX;
	return (struct dtss_request){ .size = sizeof(struct dtss_request),
				      .type = DTSS_REQUEST_VALUES,
				      .u.values = &reader->cursor };
}

void durable_read_values(struct durable *d, struct durable_worker *w)
{
	for (size_t i = 0; i < DURABLE_JOBS; i++) {
		struct durable_job *job = &d->jobs[i];
		struct dtss_request request = emit_read_request(job, &job->reader);

		if (job->first.v == 0 || job->reader.has_ended || w->reader_tokens[i] != 0)
			continue;
		request.token = ++d->tokens;
		if (dtss_node_request(w->node, d->now, &request) == 0)
			w->reader_tokens[i] = request.token;
	}
}

void durable_got_values(struct durable *d, struct durable_worker *w, const struct dtss_answer *answer)
{
	for (size_t i = 0; i < DURABLE_JOBS; i++) {
		if (w->reader_tokens[i] != answer->token)
			continue;
		w->reader_tokens[i] = 0;
		emit_check_page(d, &d->jobs[i], &d->jobs[i].reader, answer);
	}
}

/* The stream of a cancelled job ends only once its attempt has stopped. */
static void emit_await_end(struct durable *d, const struct durable_job *job)
{
	for (uint32_t polls = 0; !job->reader.has_ended && !d->sim->violation.id;) {
		const struct dtss_answer found =
			durable_ask(d, (struct dtss_request){ .type = DTSS_REQUEST_GET, .u.task = job->first });

		if ((found.result != 0 || !found.u.task->stopping) && ++polls == EMIT_END_POLLS)
			sim_violate(d->sim, "S83", "the stream of a finished job does not end", job->first.v, 0);
	}
}

void durable_check_values(struct durable *d, const struct durable_job *job)
{
	struct durable_reader late = { 0 };

	emit_await_end(d, job);
	while (!late.has_ended && !d->sim->violation.id) {
		const struct dtss_answer answer = durable_ask(d, emit_read_request(job, &late));

		emit_check_page(d, job, &late, &answer);
	}
	for (size_t i = 0; i < job->emitter_count; i++)
		if (job->reader.seen[i] < job->emitters[i].acknowledged)
			sim_violate(d->sim, "S83", "an acknowledged value is lost", job->first.v,
				    job->emitters[i].fence);
	if (late.restarts != job->reader.restarts || memcmp(late.seen, job->reader.seen, sizeof late.seen) != 0)
		sim_violate(d->sim, "S83", "two readers have seen different values", job->first.v, late.restarts);
}
