/* SPDX-License-Identifier: MIT */
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <dtss/private/json_tokenizer.h>
#include "base/utf8.h"
#include "runtime/job.h"

/* The log and the values of a C or C++ handler. The job's lock is held during requests, so these functions do without it. */

#define HANDLER_LINE_SIZE 1024 /* A shorter line needs no allocation. */

/* The text and its newline go in one write, so that the lines of several threads do not mix. */
void hub_job_log(struct hub_job *job, const char *text, size_t len)
{
	char small[HANDLER_LINE_SIZE], *line;

	if (job->is_muted)
		return;
	if (len > 0 && text[len - 1] == '\n')
		len--;
	line = len < sizeof small ? small : malloc(len + 1);
	if (line == NULL)
		return;
	memcpy(line, text, len);
	line[len] = '\n';
	(void)hub_write(job->hub, job->work->task, job->work->fence, DTSS_LOG_STDERR, line, len + 1);
	if (line != small)
		free(line);
}

/* Copies valid JSON without its white space, and returns the new length. Returns 0 for other text. ret_compact has len bytes. */
static size_t handler_compact(const char *json, size_t len, char *ret_compact)
{
	struct json_span rest = json_span_of(json, len);
	size_t used = 0;

	if (!utf8_is_valid((const uint8_t *)json, len) || !json_check_value(&rest, 0, ret_compact, len) ||
	    json_peek(&rest) != JSON_END_OF_TEXT)
		return 0;
	for (rest = json_span_of(json, len); json_peek(&rest) != JSON_END_OF_TEXT;) {
		const struct json_span token = json_next_token(&rest);

		memcpy(ret_compact + used, token.at, json_span_len(token));
		used += json_span_len(token);
	}
	return used;
}

static int handler_write_value(struct hub_job *job, const char *compact, size_t len, struct hub_problem *problem)
{
	int rc;

	if (len == 0)
		return hub_problem_set(
			problem, DTSS_E_INVALID,
			"cannot emit the value: expected one JSON value in UTF-8, such as \"text\" with its "
			"quotes");
	if (len > DTSS_EMIT_LEN_MAX)
		return hub_problem_set(problem, DTSS_E_TOO_BIG,
				       "cannot emit the value: it has %zu bytes; expected at most %d", len,
				       DTSS_EMIT_LEN_MAX);
	rc = job->is_muted ? 0 : hub_write(job->hub, job->work->task, job->work->fence, DTSS_LOG_VALUES, compact, len);
	if (rc == DTSS_E_FULL)
		return hub_problem_set(problem, rc, "cannot emit the value: the attempt's values would exceed %d MiB",
				       DTSS_LOG_STREAM_MAX >> 20);
	if (rc < 0)
		return hub_problem_set(problem, hub_job_note(job, rc),
				       "cannot emit the value, because earlier ones could not be stored: %s",
				       dtss_strerror(rc));
	return 0;
}

int hub_job_emit(struct hub_job *job, const char *json, size_t len, struct hub_problem *problem)
{
	char *compact = malloc(len + 1);
	int rc;

	if (compact == NULL)
		return hub_problem_set(problem, hub_job_note(job, DTSS_E_NOMEM), "out of memory");
	rc = handler_write_value(job, compact, handler_compact(json, len, compact), problem);
	free(compact);
	return rc;
}
