/* SPDX-License-Identifier: MIT */
#include "dtss/follow/follow.h"

#include <errno.h>
#include <poll.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>
#include "common/away.h"
#include "dtss/client/again.h"
#include "dtss/client/too_old.h"
#include "dtss/output/records.h"
#include "dtss/view/view.h"

/* The response to a live request starts after the bytes that were left out. Returns 1 the first time. */
static int follow_count_gap(struct follow *f)
{
	if (!f->live || !f->left_out || f->gap_counted)
		return 0;
	f->gap_counted = 1;
	f->taken += f->left_out;
	return 1;
}

/* Damaged output stays damaged, and a denial stays too, so the request is not repeated. */
static void follow_note_refusal(struct follow *f, const char *body, size_t len)
{
	static int has_told_denial; /* Both streams of a task get the same one. */
	json_t *problem = json_loadb(body, len, 0, NULL);
	const int is_damaged = strcmp(task_text(problem, "code"), "CORRUPT") == 0;
	const int is_denied = strcmp(task_text(problem, "code"), "DENIED") == 0;

	f->refused = is_damaged || is_denied;
	if (is_damaged || (is_denied && !has_told_denial))
		say("%s", task_text(problem, "error"));
	has_told_denial |= is_denied;
	json_decref(problem);
}

static size_t follow_receive(char *data, size_t one, size_t count, void *ctx)
{
	struct follow *f = ctx;
	size_t len = one * count, notice = 0;
	long status = 0;

	(void)curl_easy_getinfo(f->easy, CURLINFO_RESPONSE_CODE, &status);
	if ((status == 500 || status == 403) && !f->refused)
		follow_note_refusal(f, data, len);
	if (status != 200)
		return len; /* an error's text */
	if (f->len > 0) {
		f->paused = 1;
		return CURL_WRITEFUNC_PAUSE; /* it comes again, whole */
	}
	if (follow_count_gap(f))
		notice = (size_t)snprintf(f->buf, FOLLOW_NOTICE_MAX, FOLLOW_NOTICE, (unsigned long long)f->left_out);
	f->taken += len;
	if (!f->deaf) {
		memcpy(f->buf + notice, data, len);
		f->len = notice + len;
		f->at = 0;
	}
	return len;
}

int follow_begin(struct follow *f, const struct cli *cli, CURLM *multi, const char *query)
{
	char path[CALL_PATH_MAX];

	snprintf(path, sizeof path, "%s&stream=%s&offset=%llu%s", query, f->stream, (unsigned long long)f->taken,
		 f->live ? "&recent=1" : "&whole=1");
	f->gap_counted = 0;
	f->error[0] = '\0';
	if (call_prepare(cli, &f->easy, "GET", path) != 0)
		return -1;
	(void)curl_easy_setopt(f->easy, CURLOPT_WRITEFUNCTION, follow_receive); /* these cannot fail */
	(void)curl_easy_setopt(f->easy, CURLOPT_WRITEDATA, f);
	(void)curl_easy_setopt(f->easy, CURLOPT_ERRORBUFFER, f->error);
	(void)curl_easy_setopt(f->easy, CURLOPT_PRIVATE, f);
	call_left_out(f->easy, &f->left_out);
	return curl_multi_add_handle(multi, f->easy) == CURLM_OK ? 0 : out_of_memory();
}

void follow_end(struct follow *f, CURLM *multi)
{
	if (!f->easy)
		return;
	(void)curl_multi_remove_handle(multi, f->easy);
	curl_easy_cleanup(f->easy);
	f->easy = NULL;
	f->paused = 0;
}

/* 404: there was no such attempt, as the task ended without it, or even no task. A look at the task will tell. */
const char *follow_done(struct follow *f, const struct cli *cli, CURLM *multi, CURLcode result)
{
	curl_off_t elapsed_us = 0, received = 0;
	long status = 0;

	(void)curl_easy_getinfo(f->easy, CURLINFO_RESPONSE_CODE, &status);
	(void)curl_easy_getinfo(f->easy, CURLINFO_TOTAL_TIME_T, &elapsed_us);
	(void)curl_easy_getinfo(f->easy, CURLINFO_SIZE_DOWNLOAD_T, &received);
	(void)follow_count_gap(f);
	f->retry_after_ms = call_retry_after(f->easy);
	follow_end(f, multi);
	f->ended = result == CURLE_OK && (status == 200 || status == 404);
	/* A proxy cuts off a silent task's response. The look at the task then shows whether the scheduler is there. */
	if (f->live && elapsed_us / 1000 >= FOLLOW_IDLE_MS && (result != CURLE_OK || status >= 500))
		f->ended = 1;
	if (f->refused || again_redials(status))
		return NULL;
	/* The scheduler also cuts the output of a removed task, so only the next request can show an outage. */
	if (result == CURLE_PARTIAL_FILE && status == 200 && received > 0)
		return NULL;
	f->refused = result == CURLE_OK && status != 404 && status >= 400 && status < 500 &&
		     away_of(status) == AWAY_NOT;
	if (f->refused)
		say("cannot read the task's output: the scheduler returned HTTP %ld%s", status,
		    status == 400 ? too_old_hint(cli) : "");
	if (f->ended)
		return NULL;
	return result == CURLE_OK ? "not ready to serve the task's output" :
	       f->error[0]        ? f->error :
				    curl_easy_strerror(result);
}

static ssize_t follow_write(struct follow *f, size_t len)
{
	if (!f->records)
		return write(f->fd, f->buf + f->at, len);
	records_add(f->records, f->buf + f->at, len);
	if (fflush(stdout) == 0 && !ferror(stdout))
		return (ssize_t)len;
	if (errno == EINTR || errno == EAGAIN) /* The records cannot be written again. */
		errno = EIO;
	return -1;
}

int follow_has_output(const struct follow *f)
{
	return f->len > 0 || hold_is_releasing(&f->hold);
}

/* Makes one write, of the held bytes if there are any. Returns 0, or -1 with errno. */
static int follow_write_next(struct follow *f)
{
	ssize_t n;

	if (hold_is_releasing(&f->hold))
		return hold_release(&f->hold, f->fd);
	n = follow_write(f, f->len < SINK_WRITE_MAX ? f->len : SINK_WRITE_MAX);
	if (n < 0)
		return -1;
	f->at += (size_t)n;
	f->len -= (size_t)n;
	return 0;
}

int follow_flush(struct follow *f)
{
	struct pollfd room = { f->fd, POLLOUT, 0 };

	if (f->len > 0 && hold_add(&f->hold, f->buf + f->at, f->len))
		f->len = 0;
	while (follow_has_output(f) && poll(&room, 1, 0) == 1) {
		if (follow_write_next(f) == 0)
			continue;
		if (errno == EINTR || errno == EAGAIN)
			return 0;
		if (errno != EPIPE)
			say("cannot write the task's output: %s", strerror(errno));
		f->deaf = 1;
		f->len = 0;
		hold_clear(&f->hold);
		return -1;
	}
	if (f->len == 0 && f->paused) {
		f->paused = 0;
		(void)curl_easy_pause(f->easy, CURLPAUSE_CONT); /* its failure is the request's, and is seen there */
	}
	return 0;
}
