/* SPDX-License-Identifier: MIT */
#include "dtss/follow/input.h"

#include <errno.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/random.h>
#include <unistd.h>
#include <dtss.h>
#include "dtss/client/again.h"
#include "dtss/follow/peek.h"
#include "dtss/follow/unused_input.h"
#include "dtss/view/view.h"

#define INPUT_PATH "/tasks/%lld/input"

/* Returns as read() does, and sets *ret_is_all as peek_input() does. */
static ssize_t read_first(struct input *in, int *ret_is_all)
{
	ssize_t n = peek_input(in->buf, INPUT_CHUNK_MAX, ret_is_all);

	if (n < 0 && errno == ENOTSUP)
		n = read(STDIN_FILENO, in->buf, INPUT_CHUNK_MAX);
	else if (n > 0)
		in->peeked = (size_t)n;
	if (n <= 0)
		return n;
	in->first = malloc((size_t)n);
	if (!in->first)
		abort();
	memcpy(in->first, in->buf, (size_t)n);
	in->first_len = (size_t)n;
	in->first_is_all = *ret_is_all;
	return n;
}

void input_read(struct input *in)
{
	struct pollfd fd = { STDIN_FILENO, POLLIN, 0 };
	int is_all = 0;
	ssize_t n;

	if (in->ended || in->len > 0 || in->peeked > 0 || poll(&fd, 1, 0) != 1)
		return;
	n = in->first ? read(STDIN_FILENO, in->buf, INPUT_CHUNK_MAX) : read_first(in, &is_all);
	if (n < 0 && (errno == EINTR || errno == EAGAIN))
		return;
	if (n < 0)
		say("cannot read standard input: %s; the task's input ends here", strerror(errno));
	in->ended = n <= 0 || is_all;
	in->len = n > 0 ? (size_t)n : 0;
}

int input_open(struct cli *cli, struct input *in)
{
	uint64_t number = 0;

	if (cli->no_input || !input_is_present())
		return 0;
	in->buf = malloc(INPUT_CHUNK_MAX);
	if (!in->buf || getentropy(&number, sizeof number) != 0) {
		say("%s", strerror(errno));
		return -1;
	}
	in->is_callers = input_belongs_to_caller(cli);
	input_read(in);
	in->open = !in->ended || in->len > 0;
	if (!in->open)
		return 0;
	/* An agent of the first release gives its tasks nothing to read, which is fine for those that have nothing. */
	if (json_object_set_new(cli->task, "input", json_integer((json_int_t)(number % DTSS_INPUT_MAX + 1))) == 0 &&
	    json_object_set_new(cli->task, "input_min", json_integer((json_int_t)in->len)) == 0)
		return 0;
	return out_of_memory();
}

void input_abandon(struct input *in, CURLM *multi)
{
	if (in->waiting)
		(void)curl_multi_remove_handle(multi, in->call.easy);
	in->waiting = 0;
}

void input_close(struct input *in, CURLM *multi)
{
	input_abandon(in, multi);
	call_fini(&in->call);
	free(in->buf);
	free(in->first);
	*in = (struct input){ 0 };
}

int input_wanted(const struct input *in)
{
	return in->open && !in->waiting && in->len == 0 && !in->ended && in->peeked == 0;
}

static void input_pause(struct input *in, uint64_t now_ms)
{
	in->pause_ms = in->pause_ms ? in->pause_ms * 2 : BACKOFF_MS_MIN;
	in->pause_ms = in->pause_ms < BACKOFF_MS_MAX ? in->pause_ms : BACKOFF_MS_MAX;
	in->resume_ms = now_ms + in->pause_ms;
}

/* Returns 1 if the first chunk has been sent, and the command is not known to have read from it. */
static int awaits_command(const struct input *in)
{
	return in->peeked > 0 && in->len == 0;
}

/* Prepares a POST of len bytes, which must live until the response. Returns 0, or -1 after printing an error. */
static int begin_post(const struct cli *cli, struct call *call, const char *path, const char *bytes, size_t len)
{
	if (call_begin(cli, call, "POST", path, CALL_BYTES, "") != 0)
		return -1;
	(void)curl_easy_setopt(call->easy, CURLOPT_POSTFIELDSIZE_LARGE, (curl_off_t)len); /* These cannot fail. */
	(void)curl_easy_setopt(call->easy, CURLOPT_POSTFIELDS, bytes);
	return 0;
}

static int begin_request(const struct cli *cli, struct input *in, json_int_t id)
{
	char path[128];

	if (awaits_command(in)) {
		snprintf(path, sizeof path, INPUT_PATH, (long long)id);
		return call_begin(cli, &in->call, "GET", path, CALL_JSON, NULL);
	}
	snprintf(path, sizeof path, INPUT_PATH "?offset=%llu&end=%d", (long long)id, (unsigned long long)in->offset,
		 in->ended);
	return begin_post(cli, &in->call, path, in->buf, in->len);
}

int input_step(const struct cli *cli, struct input *in, CURLM *multi, json_int_t id, uint64_t now_ms)
{
	if (!in->open || in->waiting || id == 0 || now_ms < in->resume_ms)
		return 0;
	input_read(in);
	if (in->len == 0 && !in->ended && !awaits_command(in))
		return 0;
	if (begin_request(cli, in, id) != 0)
		return -1;
	if (curl_multi_add_handle(multi, in->call.easy) != CURLM_OK)
		return out_of_memory();
	in->waiting = 1;
	return 0;
}

/* Takes the final response to GET /tasks/ID/input. A scheduler that cannot tell must not leave the command waiting for input. */
static void take_report(struct input *in)
{
	if (call_succeeded(&in->call) && !json_is_true(json_object_get(in->call.json, "is_read")))
		return;
	peek_consume(in->peeked);
	in->peeked = 0;
}

/* Returns 1 if the scheduler reports that the task's stored input differs from our first chunk. */
static int has_other_input(const struct cli *cli, struct input *in, json_int_t id)
{
	char path[128];

	snprintf(path, sizeof path, INPUT_PATH "?compare=1&end=%d", (long long)id, in->first_is_all);
	if (begin_post(cli, &in->call, path, in->first, in->first_len) != 0)
		return 0;
	call_perform(cli, &in->call);
	return call_reason(&in->call) == DTSS_REASON_OF_ERROR(DTSS_E_CONFLICT);
}

int input_finish(const struct cli *cli, struct input *in, json_int_t id)
{
	char path[128];

	if (in->peeked > 0) {
		snprintf(path, sizeof path, INPUT_PATH, (long long)id);
		in->call.quiet = in->call.reached = 1;
		if (call_persist(cli, &in->call, "GET", path, NULL) == 0 || in->call.status != 404)
			take_report(in);
	}
	if (!in->is_existing || !in->first || in->is_callers ||
	    json_lists(cli->task, "allow", dtss_reason_code(DTSS_WARNING_IGNORED_INPUT)) ||
	    !has_other_input(cli, in, id))
		return 0;
	say("the key belongs to task %lld, which was submitted with other standard input; use another --key, "
	    "or --allow ignored_input if the input does not matter",
	    (long long)id);
	return -1;
}

int input_answered(struct input *in, CURLcode result, uint64_t now_ms)
{
	json_int_t offset;

	in->waiting = 0;
	call_end(&in->call, result);
	if (again_redials(in->call.status))
		return 0;
	if (awaits_command(in) && !again_may(&in->call)) {
		take_report(in);
		if (in->peeked > 0) /* The response comes at once if the task has finished. */
			in->resume_ms = now_ms + BACKOFF_MS_MIN;
		return 0;
	}
	offset = task_number(in->call.json, "offset");
	if (call_succeeded(&in->call)) {
		in->pause_ms = 0;
		in->offset += in->len;
		in->len = 0;
		in->open = !in->ended;
		return 0;
	}
	if (again_may(&in->call)) {
		input_pause(in, now_ms);
		return 0;
	}
	in->open = 0;
	if (in->call.status == 413)
		say("standard input exceeds the limit of %d bytes for a task", DTSS_LOG_STREAM_MAX);
	else if (in->call.status == 409 && offset >= 0 && json_object_get(in->call.json, "offset"))
		say("the scheduler lost part of the task's standard input");
	else
		return 0; /* the task has ended, without wanting the rest */
	return -1;
}
