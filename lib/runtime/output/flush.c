/* SPDX-License-Identifier: MIT */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include "base/units.h"
#include "node/worker/tune.h"
#include "runtime/output/output.h"

/* Sends what write.c has collected. An append is repeated at the same offset, where a store skips the bytes that it has. */

#define FLUSH_RETRY_MS 200     /* after a temporary error */
#define FLUSH_GIVE_UP_MS 10000 /* An outcome waits this long for a scheduler that is connected but stores nothing. */
#define FLUSH_WARN_MS 60000    /* between two lines about lost output in the worker's own log */
#define FLUSH_OLD_ATTEMPTS_MAX 100

static uint64_t flush_earlier(uint64_t a, uint64_t b)
{
	return a < b ? a : b;
}

/* Returns 0 if the node has no such running attempt. */
static int flush_look_up(struct hub *h, struct hub_output *output)
{
	if (output->attempt == 0) {
		output->attempt = dtss_private_running_attempt(h->node, output->fence);
		output->history = dtss_node_work_history(h->node, output->fence);
	}
	return output->attempt != 0;
}

/* compat 0.9: there, a snooze with stored output uses up one of a job's 1,000 attempts. */
static int flush_must_spare_attempts(const struct hub_output *output)
{
	return output->history == DTSS_HISTORY_COPY && output->attempt > FLUSH_OLD_ATTEMPTS_MAX;
}

static void flush_report_loss(struct hub *h, const struct hub_output *output, const struct output_stream *stream,
			      int error)
{
	const uint32_t reason = stream->append.reason != 0 ? stream->append.reason : DTSS_REASON_OF_ERROR(error);
	const int is_values = stream->number == DTSS_LOG_VALUES;
	const uint64_t now_ns = dtss_now().mono_ns;

	if (is_values)
		(void)hub_attempt_warning_add(h, output->fence, DTSS_WARNING_LOST_VALUES, dtss_reason_code(reason));
	if (error == DTSS_E_FENCED || now_ns < h->outputs.warn_ns)
		return;
	h->outputs.warn_ns = now_ns + FLUSH_WARN_MS * NS_PER_MS;
	(void)fprintf(stderr, "dtss: some %s of job %" PRIu64 " could not be stored (%s)\n",
		      is_values ? "emitted values" : "log lines", output->task, dtss_reason_code(reason));
}

/* Drops everything that is not stored, and all later writes of this run. */
static void flush_drop(struct hub *h, struct hub_output *output, struct output_stream *stream, int error)
{
	int has_lost = stream->sending.len > 0;

	if (stream->is_asking)
		hub_ask_forget(h, &stream->append);
	stream->is_asking = 0;
	stream->sending.len = stream->confirmed = 0;
	pthread_mutex_lock(&h->outputs.lock);
	has_lost |= stream->pending.len > 0;
	stream->pending.len = 0;
	stream->error = error;
	pthread_mutex_unlock(&h->outputs.lock);
	if (has_lost)
		flush_report_loss(h, output, stream, error);
}

static void flush_apply_result(struct hub *h, struct hub_output *output, struct output_stream *stream,
			       struct dtss_time now)
{
	const size_t len = stream->append.request.u.log_append.chunk.len;
	const int rc = stream->append.result;

	stream->is_asking = 0;
	if (dtss_error_is_temporary(rc)) {
		stream->retry_ns = now.mono_ns + FLUSH_RETRY_MS * NS_PER_MS;
	} else if (rc == DTSS_E_INVALID && stream->number == DTSS_LOG_FAILURE) {
		stream->number = DTSS_LOG_STDERR; /* compat 0.9: a leader of that release has taken over. */
	} else if (rc < 0) {
		flush_drop(h, output, stream, rc);
	} else {
		output->give_up_ns = 0;
		stream->offset += len;
		stream->confirmed += len;
		if (stream->confirmed == stream->sending.len)
			stream->sending.len = stream->confirmed = 0;
	}
}

/* Swaps the two buffers if the pending one is due. Returns when it is due next. */
static uint64_t flush_take(struct hub *h, const struct hub_output *output, struct output_stream *stream,
			   struct dtss_time now)
{
	const struct output_buffer empty = stream->sending;
	uint64_t due_ns;

	pthread_mutex_lock(&h->outputs.lock);
	if (output->has_ended || stream->due_ns <= now.mono_ns) {
		stream->sending = stream->pending;
		stream->pending = empty;
		stream->taken_ns = now.mono_ns;
		stream->due_ns = DTSS_NEVER;
	}
	due_ns = stream->due_ns;
	pthread_mutex_unlock(&h->outputs.lock);
	return due_ns;
}

static void flush_answered(struct hub_ask *ask)
{
	((struct hub_outputs *)ask->owner)->has_responses = 1;
}

static void flush_begin(struct hub *h, const struct hub_output *output, struct output_stream *stream)
{
	struct hub_ask *ask = &stream->append;
	const char *data = stream->sending.bytes + stream->confirmed;
	size_t len = flush_earlier(stream->sending.len - stream->confirmed, DTSS_LOG_CHUNK_MAX);

	while (stream->number == DTSS_LOG_VALUES && data[len - 1] != '\n')
		len--;
	*ask = (struct hub_ask){ .answered = output->has_ended ? NULL : flush_answered, .owner = &h->outputs };
	ask->request.type = DTSS_REQUEST_LOG_APPEND;
	ask->request.u.log_append.task.v = output->task;
	ask->request.u.log_append.chunk = (struct dtss_log_chunk){
		.fence = output->fence, .stream = stream->number, .offset = stream->offset, .data = data, .len = len
	};
	ask->result = hub_begin(h, ask);
	ask->done = ask->result < 0;
	stream->is_asking = 1;
}

/* Returns when the stream needs another turn, apart from the one that a response causes. */
static uint64_t flush_stream(struct hub *h, struct hub_output *output, struct output_stream *stream,
			     struct dtss_time now)
{
	uint64_t due_ns = DTSS_NEVER;

	if (stream->is_asking && !stream->append.done)
		return DTSS_NEVER;
	if (stream->is_asking)
		flush_apply_result(h, output, stream, now);
	if (stream->sending.len == 0)
		due_ns = flush_take(h, output, stream, now);
	if (stream->sending.len == 0)
		return due_ns;
	if (stream->retry_ns > now.mono_ns)
		return stream->retry_ns;
	flush_begin(h, output, stream);
	return stream->append.done ? now.mono_ns : DTSS_NEVER;
}

static uint64_t flush_output(struct hub *h, struct hub_output *output, struct dtss_time now)
{
	const struct output_stream *log = &output->streams[OUTPUT_STDERR];
	struct output_stream *failure = &output->streams[OUTPUT_FAILURE];
	uint64_t due_ns = DTSS_NEVER;

	if (flush_must_spare_attempts(output))
		flush_drop(h, output, &output->streams[OUTPUT_VALUES], DTSS_E_VERSION);
	if (flush_must_spare_attempts(output) && !output->has_ended)
		return DTSS_NEVER;
	for (size_t i = 0; i < OUTPUT_FAILURE; i++)
		due_ns = flush_earlier(due_ns, flush_stream(h, output, &output->streams[i], now));
	if (!output->has_ended || log->sending.len > 0)
		return due_ns;
	if (failure->offset == 0)
		failure->offset = log->offset;
	if (output->history == DTSS_HISTORY_COPY) /* compat 0.9: it has no stream for failures. */
		failure->number = DTSS_LOG_STDERR;
	return flush_earlier(due_ns, flush_stream(h, output, failure, now));
}

/* Returns 1 if a thread has written after its job's outcome. */
static int flush_is_stray(struct hub *h, struct hub_output *output)
{
	for (const struct hub_end *end = h->ends; output->attempt == 0 && end != NULL; end = end->next)
		if (end->fence == output->fence)
			return 1;
	return !flush_look_up(h, output);
}

uint64_t hub_turn_outputs(struct hub *h, struct dtss_time now)
{
	struct hub_outputs *outputs = &h->outputs;
	struct hub_output *output, *next;
	uint64_t due_ns;
	int is_due;

	pthread_mutex_lock(&outputs->lock);
	due_ns = outputs->due_ns;
	is_due = due_ns <= now.mono_ns || outputs->has_responses;
	if (is_due)
		outputs->due_ns = DTSS_NEVER;
	output = outputs->first;
	pthread_mutex_unlock(&outputs->lock);
	if (!is_due)
		return due_ns;
	outputs->has_responses = 0;
	for (due_ns = DTSS_NEVER; output != NULL; output = next) {
		next = output->next;
		if (flush_is_stray(h, output))
			hub_output_free(hub_output_detach(h, output->fence));
		else
			due_ns = flush_earlier(due_ns, flush_output(h, output, now));
	}
	pthread_mutex_lock(&outputs->lock);
	due_ns = outputs->due_ns = flush_earlier(outputs->due_ns, due_ns);
	pthread_mutex_unlock(&outputs->lock);
	return due_ns;
}

void hub_output_abandon(struct hub *h, struct hub_output *output)
{
	for (size_t i = 0; output != NULL && i < OUTPUT_STREAMS; i++)
		if (output->streams[i].is_asking)
			hub_ask_forget(h, &output->streams[i].append);
	hub_output_free(output);
}

static int flush_is_complete(const struct hub_output *output)
{
	for (size_t i = 0; i < OUTPUT_STREAMS; i++)
		if (output->streams[i].sending.len > 0)
			return 0;
	return 1;
}

/* Returns 1 if the append that is under way, if any, has all the rest of a detached stream. */
static int flush_has_sent_all(const struct output_stream *stream)
{
	const size_t asked = stream->is_asking ? stream->append.request.u.log_append.chunk.len : 0;

	return stream->pending.len == 0 && stream->confirmed + asked == stream->sending.len;
}

/*
 * A scheduler passes the log of a first attempt straight to its store, so a success can follow it on the link and share its
 * commit. The other cases wait for the response: a continued stream takes several steps, and lost values need a warning.
 */
static int flush_may_overlap(struct hub *h, const struct hub_end *end)
{
	const struct output_stream *streams = end->output->streams;
	const int is_success = end->outcome.cause == DTSS_CAUSE_EXIT && end->outcome.exit_code == 0;

	return is_success && end->output->history == DTSS_HISTORY_NONE && streams[OUTPUT_VALUES].sending.len == 0 &&
	       flush_has_sent_all(&streams[OUTPUT_STDOUT]) && flush_has_sent_all(&streams[OUTPUT_STDERR]) &&
	       flush_has_sent_all(&streams[OUTPUT_FAILURE]) && dtss_private_send_requests(h->node);
}

/* The time of an outage does not count, because the outcome could not be stored either. */
static int flush_has_waited_enough(struct hub *h, struct hub_output *output, struct dtss_time now)
{
	if (output->give_up_ns == 0 || !hub_is_connected(h))
		output->give_up_ns = now.mono_ns + FLUSH_GIVE_UP_MS * NS_PER_MS;
	return now.mono_ns >= output->give_up_ns;
}

int hub_output_finish(struct hub *h, struct hub_end *end, struct dtss_time now, uint64_t *again_ns)
{
	struct hub_output *output = end->output;
	int must_drop;

	(void)flush_look_up(h, output);
	must_drop = flush_must_spare_attempts(output) && end->outcome.cause == DTSS_CAUSE_RELEASED;
	if (!must_drop)
		*again_ns = flush_earlier(*again_ns, flush_output(h, output, now));
	if (must_drop || flush_has_waited_enough(h, output, now))
		for (size_t i = 0; i < OUTPUT_STREAMS; i++)
			flush_drop(h, output, &output->streams[i], must_drop ? DTSS_E_VERSION : DTSS_E_UNKNOWN);
	if (end->state == HUB_END_NEW && h->attempt_warnings != NULL)
		hub_attempt_warnings_attach(h, end);
	if (!flush_is_complete(output)) {
		*again_ns = flush_earlier(*again_ns, output->give_up_ns);
		return end->state != HUB_END_NEW || flush_may_overlap(h, end);
	}
	hub_output_free(output);
	end->output = NULL;
	return 1;
}
