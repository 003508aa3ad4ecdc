/* SPDX-License-Identifier: MIT */
#include <string.h>
#include "conform/conform.h"

/* Cases for the streams of an attempt: its output, its result and its steps. */

#define STREAM_BYTES_MAX (DTSS_LOG_STREAM_MAX + DTSS_LOG_NOTICE_MAX + DTSS_LOG_TAIL_MAX)
#define REMOVAL_COMMITS_MAX 20

static struct dtss_log_chunk output(uint64_t offset, const void *data, size_t len)
{
	return (struct dtss_log_chunk){ 11, DTSS_LOG_STDOUT, 0, offset, data, len };
}

static unsigned char *pattern(struct conform *c, size_t len, size_t seed)
{
	unsigned char *bytes = conform_alloc(c, len);

	for (size_t i = 0; i < len; i++)
		bytes[i] = (unsigned char)(seed + i + i / 251);
	return bytes;
}

/* Returns the whole content of a stream, which differs from that of all other streams. */
static struct dtss_log_chunk content(struct conform *c, uint64_t fence, uint32_t stream)
{
	const size_t len = stream == DTSS_LOG_RESULT ? DTSS_RESULT_SMALL_MAX : 100;

	return (struct dtss_log_chunk){ fence, stream, 0, 0, pattern(c, len, (size_t)fence * 10 + stream), len };
}

/* The number of DTSS_LOG_PROGRESS never reaches a store. */
static uint32_t next_stream(uint32_t stream)
{
	return stream == DTSS_LOG_STEPS ? DTSS_LOG_VALUES : stream + 1;
}

/* Tasks 1 and 2 write these streams, in their first and second attempt, and then finish. */
static void commit_streams(struct conform *c, uint32_t first, uint32_t last)
{
	conform_put_whole(c, 1, DTSS_TASK_RUNNING);
	conform_put_whole(c, 2, DTSS_TASK_RUNNING);
	conform_commit(c);
	for (uint64_t fence = 11; fence <= 22; fence += 11) {
		for (uint32_t stream = first; stream <= last; stream = next_stream(stream)) {
			const struct dtss_log_chunk chunk = content(c, fence, stream);

			conform_append(c, chunk, DTSS_OK, chunk.len);
		}
		conform_put_task(c, fence / 10, DTSS_TASK_SUCCEEDED, DTSS_RECORD_DONE);
	}
	conform_commit(c);
}

static void expect_streams(struct conform *c, uint32_t first, uint32_t last)
{
	for (uint32_t stream = first; stream <= last; stream = next_stream(stream)) {
		conform_expect_bytes(c, content(c, 11, stream));
		conform_expect_bytes(c, content(c, 22, stream));
		conform_expect_bytes(c, (struct dtss_log_chunk){ .fence = 12, .stream = stream });
	}
}

static void case_output(struct conform *c)
{
	commit_streams(c, DTSS_LOG_STDOUT, DTSS_LOG_STDERR_REST);
	expect_streams(c, DTSS_LOG_STDOUT, DTSS_LOG_STDERR_REST);
}

/* A store may reject a chunk of more than DTSS_LOG_CHUNK_MAX bytes. One that accepts it must return all of it in one read. */
static void check_large_chunk(struct conform *c, uint32_t stream, size_t len)
{
	struct dtss_store_op op = conform_op(DTSS_STORE_LOG_APPEND);
	int rc;

	op.u.log = output(0, pattern(c, len, 7), len);
	op.u.log.fence = 31;
	op.u.log.stream = stream;
	rc = conform_submit(c, &op);
	if (rc == DTSS_E_TOO_BIG)
		return;
	conform_result(c, rc, DTSS_OK);
	conform_result(c, conform_await(c, c->token, op.type), DTSS_OK);
	conform_expect_bytes(c, op.u.log);
}

static void case_results(struct conform *c)
{
	commit_streams(c, DTSS_LOG_RESULT, DTSS_LOG_VALUES);
	expect_streams(c, DTSS_LOG_RESULT, DTSS_LOG_VALUES);
	check_large_chunk(c, DTSS_LOG_RESULT, DTSS_RESULT_CHUNK_MAX);
}

static void case_steps(struct conform *c)
{
	check_large_chunk(c, DTSS_LOG_STEPS, DTSS_JOB_STEPS_BYTES_MAX);
}

static void case_reopen(struct conform *c)
{
	commit_streams(c, DTSS_LOG_STDOUT, DTSS_LOG_VALUES);
	conform_reopen(c);
	expect_streams(c, DTSS_LOG_STDOUT, DTSS_LOG_VALUES);
}

/* The last one names a task's input. */
static void case_wide(struct conform *c)
{
	static const uint64_t fences[] = { 11, (UINT64_C(1) << 32) + 11, DTSS_INPUT_FENCE(1) };
	struct dtss_log_chunk chunks[CONFORM_COUNT(fences)];

	for (size_t i = 0; i < CONFORM_COUNT(fences); i++) {
		chunks[i] = (struct dtss_log_chunk){ fences[i], DTSS_LOG_STDOUT, 0, 0, pattern(c, 10, i), 10 };
		conform_append(c, chunks[i], DTSS_OK, chunks[i].len);
	}
	for (size_t i = 0; i < CONFORM_COUNT(fences); i++)
		conform_expect_bytes(c, chunks[i]);
}

static void case_offsets(struct conform *c)
{
	conform_append(c, output(1, "x", 1), DTSS_E_OFFSET, 0);
	conform_append(c, output(0, "hello", 5), DTSS_OK, 5);
	conform_append(c, output(0, "hello", 5), DTSS_OK, 5);
	conform_append(c, output(6, "x", 1), DTSS_E_OFFSET, 5);
	conform_append(c, output(3, "lo world", 8), DTSS_OK, 11);
	conform_append(c, output(11, "", 0), DTSS_OK, 11);
	conform_append(c, output(0, "", 0), DTSS_OK, 11);
	conform_expect_bytes(c, output(0, "hello world", 11));
}

/* The appends are pending together, overlap, and reuse one buffer. */
static void case_ranges(struct conform *c)
{
	const size_t appends = 20, step = 200, total = appends * step;
	const unsigned char *bytes = pattern(c, 3 * total, 0);
	struct dtss_store_op op = conform_op(DTSS_STORE_LOG_APPEND);
	unsigned char *buffer = conform_alloc(c, 2 * step);
	const uint64_t first = c->token + 1;

	for (size_t i = 0; i < appends; i++) {
		op.u.log = output(i * step - i, memcpy(buffer, bytes + i * step - i, step + i), step + i);
		conform_result(c, conform_submit(c, &op), DTSS_OK);
		memset(buffer, 0, 2 * step);
	}
	for (size_t i = 0; i < appends; i++) {
		conform_result(c, conform_await(c, first + i, DTSS_STORE_LOG_APPEND), DTSS_OK);
		conform_equal(c, c->done.u.log.offset, (i + 1) * step, "the offset at which the stream continues");
	}
	for (size_t offset = 0; offset <= total + step; offset += step / 2) {
		const size_t at = offset + offset % 3, len = offset * 37 % 1501, left = at < total ? total - at : 0;

		conform_equal(c, conform_read(c, output(at, bytes + at, len)), len < left ? len : left,
			      "the length of a range");
	}
}

static void case_fenced(struct conform *c)
{
	struct dtss_store_op op = conform_op(DTSS_STORE_LOG_APPEND);

	op.u.log = output(0, "x", 1);
	op.epoch = c->epoch;
	conform_lead(c, 0);
	conform_result(c, conform_do(c, &op), DTSS_E_EPOCH);
	conform_expect_bytes(c, output(0, "", 0));
	op.epoch = 0;
	conform_result(c, conform_do(c, &op), DTSS_OK);
	conform_expect_bytes(c, output(0, "x", 1));
}

static void case_capacity(struct conform *c)
{
	const unsigned char *bytes = pattern(c, DTSS_LOG_CHUNK_MAX + 1, 0);
	struct dtss_store_op op = conform_op(DTSS_STORE_LOG_APPEND);
	uint64_t end = 0;

	op.u.log = output(0, bytes, DTSS_LOG_CHUNK_MAX + 1);
	conform_result(c, conform_submit(c, &op), DTSS_E_TOO_BIG);
	for (; end < DTSS_LOG_STREAM_MAX; end += DTSS_LOG_CHUNK_MAX)
		conform_append(c, output(end, bytes, DTSS_LOG_CHUNK_MAX), DTSS_OK, end + DTSS_LOG_CHUNK_MAX);
	conform_append(c, output(end, bytes, DTSS_LOG_CHUNK_MAX), DTSS_E_TOO_BIG, end);
	conform_append(c, output(end, bytes, (size_t)(STREAM_BYTES_MAX - end)), DTSS_OK, STREAM_BYTES_MAX);
	conform_append(c, output(STREAM_BYTES_MAX, "x", 1), DTSS_E_TOO_BIG, STREAM_BYTES_MAX);
	conform_append(c, output(STREAM_BYTES_MAX - 1, &bytes[STREAM_BYTES_MAX - 1 - end], 1), DTSS_OK,
		       STREAM_BYTES_MAX);
	conform_equal(c, conform_read(c, output(0, bytes, DTSS_LOG_CHUNK_MAX)), DTSS_LOG_CHUNK_MAX,
		      "the length of a range");
	conform_expect_bytes(c, output(end, bytes, (size_t)(STREAM_BYTES_MAX - end)));
}

static void expect_removal(struct conform *c, uint64_t fence)
{
	int commits = 0;

	conform_put_task(c, fence / 10, DTSS_TASK_SUCCEEDED, DTSS_RECORD_DELETE | DTSS_RECORD_DONE);
	conform_commit(c);
	for (uint32_t stream = DTSS_LOG_STDOUT; stream <= DTSS_LOG_VALUES; stream = next_stream(stream)) {
		while (conform_read(c, (struct dtss_log_chunk){ .fence = fence, .stream = stream, .len = 1 }) > 0) {
			conform_check(c, commits++ < REMOVAL_COMMITS_MAX,
				      "a removed task's stream is still there after 20 commits");
			conform_commit(c);
		}
	}
}

static void case_remove(struct conform *c)
{
	commit_streams(c, DTSS_LOG_STDOUT, DTSS_LOG_VALUES);
	expect_removal(c, 22);
	for (uint32_t stream = DTSS_LOG_STDOUT; stream <= DTSS_LOG_VALUES; stream = next_stream(stream))
		conform_expect_bytes(c, content(c, 11, stream));
	expect_removal(c, 11); /* This attempt is not the last of its task. */
}

const struct conform_case conform_log_cases[] = {
	{ "log/output", case_output, "Acknowledged output can be read back, separately for each attempt and stream." },
	{ "log/results", case_results, "An acknowledged result or step is kept as long as its task." },
	{ "log/steps", case_steps, "One append can store all the steps of a task, and one read returns them." },
	{ "log/reopen", case_reopen,
	  "A durable store keeps acknowledged output, results and steps when it is reopened." },
	{ "log/wide", case_wide, "All 64 bits of a fencing token identify a stream." },
	{ "log/offsets", case_offsets, "An append skips the bytes that are stored already, and may not leave a gap." },
	{ "log/ranges", case_ranges, "Appends are copied by submit and applied in order, and any range can be read." },
	{ "log/fenced", case_fenced, "An append whose epoch is neither 0 nor the current one writes nothing." },
	{ "log/capacity", case_capacity, "A chunk and a stream hold exactly as many bytes as their limits allow." },
	{ "log/remove", case_remove, "Removing a finished task removes its streams, and no others." },
	{ NULL, NULL, NULL }
};
