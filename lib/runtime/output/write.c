/* SPDX-License-Identifier: MIT */
#include <stdlib.h>
#include <string.h>
#include "base/units.h"
#include "runtime/output/output.h"

/* Collects the logs and values of attempts in memory; flush.c sends them. */

#define WRITE_LOG_MS 500   /* A log's text waits this long for more text, or for the outcome. */
#define WRITE_VALUES_MS 50 /* between two batches of values */
#define WRITE_BUFFER_MIN 256
#define WRITE_CUT_NOTICE "\n[dtss: the log exceeds 1 MiB; the rest is not stored]\n"

static const uint32_t write_stream_numbers[OUTPUT_STREAMS] = { DTSS_LOG_STDOUT, DTSS_LOG_STDERR, DTSS_LOG_VALUES,
							       DTSS_LOG_FAILURE };

/* Like the link, this falls back to DTSS_TOKEN and ignores a trailing line break. */
int hub_outputs_init(struct hub_outputs *outputs, const char *token)
{
	const char *secret = token != NULL ? token : getenv("DTSS_TOKEN");
	size_t len = secret != NULL ? strlen(secret) : 0;

	*outputs = (struct hub_outputs){ .due_ns = DTSS_NEVER };
	pthread_mutex_init(&outputs->lock, NULL);
	while (len > 0 && strchr(" \t\r\n", secret[len - 1]) != NULL)
		len--;
	if (len == 0)
		return 0;
	outputs->secret = strndup(secret, len);
	return outputs->secret != NULL ? 0 : DTSS_E_NOMEM;
}

void hub_output_free(struct hub_output *output)
{
	for (size_t i = 0; output != NULL && i < OUTPUT_STREAMS; i++) {
		free(output->streams[i].pending.bytes);
		free(output->streams[i].sending.bytes);
	}
	free(output);
}

void hub_outputs_clear(struct hub_outputs *outputs)
{
	for (struct hub_output *output = outputs->first, *next; output != NULL; output = next) {
		next = output->next;
		hub_output_free(output);
	}
	free(outputs->secret);
	pthread_mutex_destroy(&outputs->lock);
}

static int write_reserve(struct output_buffer *buffer, size_t len)
{
	size_t cap = buffer->cap > 0 ? buffer->cap : WRITE_BUFFER_MIN;
	char *bytes;

	if (buffer->cap - buffer->len >= len)
		return 0;
	while (cap - buffer->len < len)
		cap *= 2;
	bytes = realloc(buffer->bytes, cap);
	if (bytes == NULL)
		return DTSS_E_NOMEM;
	buffer->bytes = bytes;
	buffer->cap = cap;
	return 0;
}

static void write_append(struct output_stream *stream, const char *text, size_t len)
{
	if (len == 0 || stream->error != 0 || (stream->error = write_reserve(&stream->pending, len)) < 0)
		return;
	memcpy(stream->pending.bytes + stream->pending.len, text, len);
	stream->pending.len += len;
	stream->has_open_line = text[len - 1] != '\n';
}

/* Receives the masked text of a log. */
static void write_log_text(void *ctx, const char *text, size_t len)
{
	struct output_stream *stream = ctx;

	if (stream->is_cut)
		return;
	if (len <= stream->room) {
		write_append(stream, text, len);
		stream->room -= len;
		return;
	}
	len = stream->room;
	while (len > 0 && (text[len] & 0xc0) == 0x80) /* inside a character of UTF-8 */
		len--;
	write_append(stream, text, len);
	write_append(stream, WRITE_CUT_NOTICE, strlen(WRITE_CUT_NOTICE));
	stream->is_cut = 1;
}

static int write_value(struct output_stream *stream, const char *json, size_t len)
{
	if (stream->error != 0)
		return stream->error;
	if (len >= stream->room)
		return DTSS_E_FULL;
	if (write_reserve(&stream->pending, len + 1) < 0)
		return DTSS_E_NOMEM;
	write_append(stream, json, len);
	write_append(stream, "\n", 1);
	stream->room -= len + 1;
	return 0;
}

static struct hub_output **write_find(struct hub_outputs *outputs, uint64_t fence)
{
	struct hub_output **link = &outputs->first;

	while (*link != NULL && (*link)->fence != fence)
		link = &(*link)->next;
	return link;
}

/* Returns NULL without memory. A new output goes to the front, so flush.c can walk the list without the lock. */
static struct hub_output *write_open(struct hub_outputs *outputs, uint64_t task, uint64_t fence)
{
	struct hub_output *output = *write_find(outputs, fence);

	if (output != NULL || (output = malloc(sizeof *output)) == NULL)
		return output;
	*output = (struct hub_output){ .next = outputs->first, .task = task, .fence = fence };
	for (size_t i = 0; i < OUTPUT_STREAMS; i++) {
		struct output_stream *stream = &output->streams[i];

		stream->number = write_stream_numbers[i];
		stream->mask = (struct hub_mask){ .secret = outputs->secret, .put = write_log_text, .ctx = stream };
		stream->room = i == OUTPUT_VALUES ? DTSS_LOG_STREAM_MAX : DTSS_LOG_CHUNK_MAX;
		stream->due_ns = DTSS_NEVER;
	}
	outputs->first = output;
	return output;
}

/* Returns 1 if the hub's thread has to learn of an earlier deadline. For brief jobs, that happens twice a second. */
static int write_schedule(struct hub_outputs *outputs, struct output_stream *stream)
{
	if (stream->due_ns != DTSS_NEVER || stream->error != 0)
		return 0;
	if (stream->number == DTSS_LOG_VALUES)
		stream->due_ns = stream->taken_ns != 0 ? stream->taken_ns + WRITE_VALUES_MS * NS_PER_MS : 0;
	else
		stream->due_ns = dtss_now().mono_ns + WRITE_LOG_MS * NS_PER_MS;
	if (stream->due_ns >= outputs->due_ns)
		return 0;
	outputs->due_ns = stream->due_ns;
	return 1;
}

int hub_write(struct hub *h, uint64_t task, uint64_t fence, uint32_t stream, const char *text, size_t len)
{
	struct hub_output *output;
	size_t index = 0;
	int rc = 0, is_earlier = 0;

	while (index < OUTPUT_FAILURE && write_stream_numbers[index] != stream)
		index++;
	if (index == OUTPUT_VALUES && len > DTSS_EMIT_LEN_MAX)
		return DTSS_E_TOO_BIG;
	if (index == OUTPUT_FAILURE || (index == OUTPUT_VALUES && (len == 0 || memchr(text, '\n', len) != NULL)))
		return DTSS_E_INVALID;
	if (len == 0)
		return 0;
	pthread_mutex_lock(&h->outputs.lock);
	output = write_open(&h->outputs, task, fence);
	if (index == OUTPUT_VALUES)
		rc = output != NULL ? write_value(&output->streams[index], text, len) : DTSS_E_NOMEM;
	else if (output != NULL && !output->streams[index].is_cut)
		hub_mask_feed(&output->streams[index].mask, text, len);
	if (output != NULL)
		is_earlier = write_schedule(&h->outputs, &output->streams[index]);
	pthread_mutex_unlock(&h->outputs.lock);
	if (is_earlier)
		hub_poke(h);
	return rc;
}

void hub_output_failure(struct hub *h, uint64_t task, uint64_t fence, const char *text, size_t len)
{
	struct hub_output *output;

	pthread_mutex_lock(&h->outputs.lock);
	output = write_open(&h->outputs, task, fence);
	if (output != NULL) {
		struct output_stream *log = &output->streams[OUTPUT_STDERR],
				     *failure = &output->streams[OUTPUT_FAILURE];

		hub_mask_flush(&log->mask);
		if (log->has_open_line)
			write_append(failure, "\n", 1);
		hub_mask_feed(&failure->mask, text, len);
		hub_mask_flush(&failure->mask);
	}
	pthread_mutex_unlock(&h->outputs.lock);
}

struct hub_output *hub_output_detach(struct hub *h, uint64_t fence)
{
	struct hub_output **link, *output;

	pthread_mutex_lock(&h->outputs.lock);
	link = write_find(&h->outputs, fence);
	output = *link;
	if (output != NULL)
		*link = output->next;
	pthread_mutex_unlock(&h->outputs.lock);
	if (output == NULL)
		return NULL;
	output->has_ended = 1;
	hub_mask_flush(&output->streams[OUTPUT_STDOUT].mask);
	hub_mask_flush(&output->streams[OUTPUT_STDERR].mask);
	return output;
}
