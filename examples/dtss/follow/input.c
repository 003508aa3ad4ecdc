/* SPDX-License-Identifier: MIT */
#include "dtss/follow/input.h"

#include <errno.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/random.h>
#include <sys/stat.h>
#include <unistd.h>
#include <dtss.h>
#include "dtss/client/again.h"
#include "dtss/output/warn.h"
#include "dtss/view/view.h"

/* Nobody types into it, and it is not /dev/null. */
static int has_input(void)
{
	struct stat st, null;

	if (isatty(STDIN_FILENO) || fstat(STDIN_FILENO, &st) < 0 || S_ISDIR(st.st_mode))
		return 0;
	return !(S_ISCHR(st.st_mode) && stat("/dev/null", &null) == 0 && st.st_rdev == null.st_rdev);
}

/* A shell without arguments needs a script as its input. */
static int is_bare_shell(const json_t *task)
{
	const json_t *argv = json_object_get(task, "argv");

	return json_array_size(argv) == 1 && (json_lists(task, "argv", "sh") || json_lists(task, "argv", "bash"));
}

/* Returns 1 if the input probably belongs to a surrounding script or loop: a partly read file, or the parent's own pipe. */
static int belongs_to_caller(const json_t *task)
{
	const off_t offset = lseek(STDIN_FILENO, 0, SEEK_CUR);
	struct stat own, parent;
	char path[32];

	if (offset >= 0)
		return offset > 0;
	if (is_bare_shell(task)) /* dash makes a here-document its own input too. */
		return 0;
	snprintf(path, sizeof path, "/proc/%d/fd/0", (int)getppid());
	if (stat(path, &parent) != 0)
		return errno == EACCES; /* The parent is a program such as sudo, which passes on its input. */
	return fstat(STDIN_FILENO, &own) == 0 && own.st_dev == parent.st_dev && own.st_ino == parent.st_ino;
}

int input_warn_ignored(const json_t *task)
{
	int unread = 0;

	if (!has_input() || ioctl(STDIN_FILENO, FIONREAD, &unread) != 0 || unread == 0 || belongs_to_caller(task))
		return 0;
	return warn_request(task, DTSS_WARNING_IGNORED_INPUT,
			    "standard input is not passed to the task; %s, or add </dev/null to silence this warning",
			    json_object_get(task, "items") ? "use --each - to read items from it" :
							     "use dtss run to forward it");
}

/* An open pipe that stays empty deserves no warning. */
static void warn_existing(struct input *in)
{
	if (!in->existing || in->len == 0)
		return;
	warn_accepted();
	(void)warn_request(in->task, DTSS_WARNING_IGNORED_INPUT,
			   "the key belongs to the existing task %lld, which keeps the input that it already has; "
			   "to run the command with different input, use another key",
			   (long long)in->existing);
	in->existing = 0;
}

void input_for_existing(struct input *in, json_int_t id)
{
	in->existing = id;
	warn_existing(in);
}

void input_read(struct input *in)
{
	struct pollfd fd = { STDIN_FILENO, POLLIN, 0 };
	ssize_t n;

	if (in->ended || in->len > 0 || poll(&fd, 1, 0) != 1)
		return;
	n = read(STDIN_FILENO, in->buf, INPUT_CHUNK_MAX);
	if (n < 0 && (errno == EINTR || errno == EAGAIN))
		return;
	if (n < 0)
		say("cannot read standard input: %s; the task's input ends here", strerror(errno));
	in->ended = n <= 0;
	in->len = n > 0 ? (size_t)n : 0;
	warn_existing(in);
}

int input_open(struct cli *cli, struct input *in)
{
	const off_t start = lseek(STDIN_FILENO, 0, SEEK_CUR);
	uint64_t number = 0;

	if (cli->no_input || !has_input())
		return 0;
	in->buf = malloc(INPUT_CHUNK_MAX);
	if (!in->buf || getentropy(&number, sizeof number) != 0) {
		say("%s", strerror(errno));
		return -1;
	}
	in->task = cli->task;
	input_read(in);
	in->open = !in->ended;
	if (!in->open)
		return 0;
	if (start > 0 &&
	    warn_request(cli->task, DTSS_WARNING_SHARED_INPUT,
			 "the task gets the rest of a partly read file as its input, which ends a surrounding "
			 "\"while read\" loop; you probably meant: dtss run -n ...") != 0) {
		input_close(in, NULL);
		return -1;
	}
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
	*in = (struct input){ 0 };
}

int input_wanted(const struct input *in)
{
	return in->open && !in->waiting && in->len == 0 && !in->ended;
}

static void input_pause(struct input *in, uint64_t now_ms)
{
	in->pause_ms = in->pause_ms ? in->pause_ms * 2 : BACKOFF_MS_MIN;
	in->pause_ms = in->pause_ms < BACKOFF_MS_MAX ? in->pause_ms : BACKOFF_MS_MAX;
	in->resume_ms = now_ms + in->pause_ms;
}

int input_step(const struct cli *cli, struct input *in, CURLM *multi, json_int_t id, uint64_t now_ms)
{
	char path[128];

	if (!in->open || in->waiting || id == 0 || now_ms < in->resume_ms)
		return 0;
	input_read(in);
	if (in->len == 0 && !in->ended)
		return 0;
	snprintf(path, sizeof path, "/tasks/%lld/input?offset=%llu&end=%d", (long long)id,
		 (unsigned long long)in->offset, in->ended);
	if (call_begin(cli, &in->call, "POST", path, CALL_BYTES, "") != 0)
		return -1;
	(void)curl_easy_setopt(in->call.easy, CURLOPT_POSTFIELDSIZE_LARGE, (curl_off_t)in->len); /* these cannot fail */
	(void)curl_easy_setopt(in->call.easy, CURLOPT_POSTFIELDS, in->buf);
	if (curl_multi_add_handle(multi, in->call.easy) != CURLM_OK)
		return out_of_memory();
	in->waiting = 1;
	return 0;
}

int input_answered(struct input *in, CURLcode result, uint64_t now_ms)
{
	json_int_t offset;

	in->waiting = 0;
	call_end(&in->call, result);
	if (again_redials(in->call.status))
		return 0;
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
