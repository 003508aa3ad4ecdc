/* SPDX-License-Identifier: MIT */
#include "dtss-agent/attempt/stream.h"

#include <errno.h>
#include <fcntl.h>
#include <jansson.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>
#include "common/away.h"
#include "common/limits.h"
#include "common/saved.h"
#include "common/utf8.h"
#include "dtss-agent/base/limits.h"

void stream_init(struct stream *s, const char *name)
{
	*s = (struct stream){ .fd = -1, .spool = -1, .name = name };
	stream_limit(s, 0);
}

void stream_limit(struct stream *s, uint64_t output_max)
{
	s->tail_max = output_max && output_max / 2 < DTSS_LOG_TAIL_MAX ? output_max / 2 : DTSS_LOG_TAIL_MAX;
	s->head_max = output_max ? output_max - s->tail_max : DTSS_LOG_STREAM_MAX;
}

void stream_fini(struct stream *s, struct post_client *client)
{
	post_fini(client, &s->post);
	if (s->fd >= 0)
		close(s->fd);
	if (s->spool >= 0)
		close(s->spool);
	mask_fini(&s->mask);
	free(s->ring);
	free(s->tail);
	free(s->pass);
	stream_init(s, s->name);
}

/* Without a name, so that nothing is left behind whatever happens to us. */
static int spool_open(const char *dir)
{
	char path[PATH_LEN_MAX];
	int fd = open(dir, O_TMPFILE | O_RDWR | O_CLOEXEC, 0600);

	if (fd >= 0)
		return fd;
	snprintf(path, sizeof path, "%.*s/spool-XXXXXX", PATH_LEN_MAX - 16,
		 dir); /* not every file system can do that */
	fd = mkostemp(path, O_CLOEXEC);
	if (fd >= 0)
		(void)unlink(path); /* Safe to delete: mkostemp() has just created it. */
	return fd;
}

static void ring_put(struct stream *s, const char *data, size_t len)
{
	if (!s->ring && s->tail_max)
		s->ring = malloc(s->tail_max);
	for (size_t i = 0; s->ring && i < len;) {
		size_t at = (size_t)((s->beyond + i) % s->tail_max);
		size_t n = s->tail_max - at < len - i ? (size_t)s->tail_max - at : len - i;

		memcpy(s->ring + at, data + i, n);
		i += n;
	}
	s->beyond += len;
}

/* stream_wanted() leaves room, unless the process has enlarged its pipe. */
static void pass_put(struct stream *s, const char *data, size_t len)
{
	if (!s->pass)
		return;
	len = len < STREAM_PASS_MAX - s->pass_len ? len : STREAM_PASS_MAX - s->pass_len;
	memcpy(s->pass + s->pass_len, data, len);
	s->pass_len += len;
}

/* What does not fit, or a disk that is full, goes to the ring: the process must not notice. */
void stream_put(struct stream *s, const char *dir, const char *data, size_t len)
{
	size_t room = s->size < s->head_max ? (size_t)(s->head_max - s->size) : 0;
	size_t n = s->full ? 0 : len < room ? len : room;

	if (s->spool < 0 && n > 0)
		s->spool = spool_open(dir);
	if (n > 0) {
		ssize_t written = s->spool < 0 ? -1 : pwrite(s->spool, data, n, (off_t)s->size);

		n = written > 0 ? (size_t)written : 0;
		s->size += n;
	}
	if (n == len)
		return;
	if (!s->full && !s->held)
		s->pass = malloc(STREAM_PASS_MAX);
	s->full = 1;
	pass_put(s, data + n, len - n);
	ring_put(s, data + n, len - n);
}

/* Besides this read, there must be room for the full pipe that the process may leave behind when it exits. */
int stream_wanted(const struct stream *s)
{
	return s->fd >= 0 &&
	       (!s->pass || s->pass_len + mask_output_max(&s->mask) + STREAM_READ_SIZE <= STREAM_PASS_MAX);
}

void stream_read(struct stream *s, const char *dir, int all)
{
	static char buf[STREAM_READ_SIZE]; /* not on the stack, which hardened compilers clear for each call */
	size_t total = 0, len;
	const char *masked;
	ssize_t n = 1;

	while (s->fd >= 0 && n > 0 && (all || (total < STREAM_READ_MAX && stream_wanted(s)))) {
		n = read(s->fd, buf, sizeof buf);
		if (n > 0) {
			len = (size_t)n;
			masked = mask_feed(&s->mask, buf, &len);
			stream_put(s, dir, masked, len);
			total += (size_t)n;
		} else if (n < 0 && errno == EINTR) {
			n = 1;
		}
	}
	if (s->fd >= 0 && (all || n == 0 || (n < 0 && errno != EAGAIN))) {
		masked = mask_flush(&s->mask, &len);
		stream_put(s, dir, masked, len);
		close(s->fd);
		s->fd = -1;
	}
}

void stream_end(struct stream *s, uint64_t now_ns)
{
	size_t kept = s->beyond < s->tail_max ? (size_t)s->beyond : (size_t)s->tail_max;
	uint64_t left_out = s->beyond - kept;
	char notice_text[DTSS_LOG_NOTICE_MAX] = "";
	int notice = 0;

	s->ended = 1;
	s->moved_ns = now_ns;
	s->retry_ns = 0;
	if (!s->beyond || (!s->ring && kept))
		return;
	s->tail = malloc(2 * DTSS_LOG_NOTICE_MAX + kept);
	if (!s->tail)
		return;
	if (left_out > 0)
		notice = snprintf(notice_text, sizeof notice_text,
				  "\n[dtss-agent: %llu bytes are left out here; the last %zu follow]\n",
				  (unsigned long long)left_out, kept);
	s->apart = left_out > 0;
	if (s->apart)
		s->tail_len = (size_t)sprintf(s->tail, "%llu %llu %d %zu\n", (unsigned long long)s->size,
					      (unsigned long long)left_out, notice, kept);
	s->tail_len += (size_t)sprintf(s->tail + s->tail_len, "%s", notice_text);
	for (size_t i = 0; i < kept; i++)
		s->tail[s->tail_len + i] = s->ring[(left_out + i) % s->tail_max];
	s->tail_len += kept;
}

/* At most a chunk of what comes next, malloc'd. */
static char *stream_chunk(struct stream *s, size_t *ret_len)
{
	uint64_t end = s->size + s->tail_len;
	size_t len = end - s->sent < STREAM_CHUNK_MAX ? (size_t)(end - s->sent) : STREAM_CHUNK_MAX;
	char *chunk = malloc(len);
	ssize_t n;

	if (!chunk)
		return NULL;
	if (s->sent >= s->size) {
		memcpy(chunk, s->tail + (s->sent - s->size), len);
		*ret_len = len;
		return chunk;
	}
	n = pread(s->spool, chunk, s->size - s->sent < len ? (size_t)(s->size - s->sent) : len, (off_t)s->sent);
	if (n <= 0) {
		free(chunk);
		return NULL;
	}
	*ret_len = (size_t)n;
	return chunk;
}

static void stream_failed(struct stream *s, uint64_t now_ns)
{
	s->retry_ns = post_again_ns(&s->post, &s->failures, now_ns);
}

static void pass_end(struct stream *s)
{
	free(s->pass);
	s->pass = NULL;
	s->pass_len = 0;
}

/* 404 is what a scheduler says that was started anew, before those who followed are back. */
static void pass_answered(struct stream *s, uint64_t offset, uint64_t now_ns)
{
	uint64_t taken = offset - (s->size + s->passed);

	if (s->post.status == 200 && taken <= s->pass_len) {
		memmove(s->pass, s->pass + taken, s->pass_len - taken);
		s->pass_len -= taken;
		s->passed += taken;
		s->pass_ns = now_ns;
		s->failures = 0;
	} else if (s->post.status == 0 || s->post.status >= 500 || away_of(s->post.status) != AWAY_NOT ||
		   (s->post.status == 404 && s->passed > 0)) {
		stream_failed(s, now_ns);
	} else {
		pass_end(s);
	}
}

/* 200 and 409 OFFSET say where it goes on; other refusals are for ever, but for those that a restart or a new disk cures. */
static void stream_answered(struct stream *s, uint64_t now_ns)
{
	json_t *answer = s->post.len ? json_loadb(s->post.response, s->post.len, 0, NULL) : NULL;
	const json_t *offset = json_object_get(answer, "offset");
	uint64_t next = json_is_integer(offset) ? (uint64_t)json_integer_value(offset) : UINT64_MAX;

	s->post.state = POST_IDLE;
	json_decref(answer);
	if (s->recent.sending) {
		s->recent.sending = 0;
		s->recent.refused = s->post.status == 400;
		return;
	}
	if (s->passing) {
		s->passing = 0;
		if (s->pass)
			pass_answered(s, next, now_ns);
		return;
	}
	if (s->apart && s->sent >= s->size && next != UINT64_MAX)
		next += s->size;
	if (s->post.status >= 200 && s->post.status < 300 && next > s->size + s->tail_len)
		next = s->sent + s->sending;
	if ((s->post.status == 409 || (s->post.status >= 200 && s->post.status < 300)) &&
	    next <= s->size + s->tail_len) {
		if (next > s->sent) {
			s->moved_ns = now_ns;
			s->pass_ns = 0;
		}
		s->failures = next > s->sent ? 0 : s->failures + 1;
		s->sent = next;
		if (s->failures > 3)
			stream_failed(s, now_ns);
	} else if (s->post.status >= 400 && s->post.status < 500 && s->post.status != 401 &&
		   away_of(s->post.status) == AWAY_NOT) {
		s->over = 1;
	} else {
		stream_failed(s, now_ns);
	}
}

static void stream_send(struct stream *s, struct post_client *client, const char *path, uint64_t now_ns)
{
	char full[PATH_LEN_MAX];
	size_t len = 0;
	char *chunk = stream_chunk(s, &len);

	if (!chunk) {
		stream_failed(s, now_ns);
		return;
	}
	if (s->apart && s->sent >= s->size)
		snprintf(full, sizeof full, "%s&stream=%s-rest&offset=%llu", path, s->name,
			 (unsigned long long)(s->sent - s->size));
	else
		snprintf(full, sizeof full, "%s&stream=%s&offset=%llu", path, s->name, (unsigned long long)s->sent);
	s->sending = len;
	if (post_transfer(client, &s->post, full, chunk, len) < 0)
		stream_failed(s, now_ns);
}

static void pass_send(struct stream *s, struct post_client *client, const char *path, uint64_t now_ns)
{
	size_t len = s->pass_len < STREAM_CHUNK_MAX ? s->pass_len : STREAM_CHUNK_MAX;
	char full[PATH_LEN_MAX], *chunk = malloc(len);

	snprintf(full, sizeof full, "%s&stream=%s&pass=1&offset=%llu", path, s->name,
		 (unsigned long long)(s->size + s->passed));
	if (!chunk) {
		stream_failed(s, now_ns);
		return;
	}
	memcpy(chunk, s->pass, len);
	s->passing = 1;
	if (post_transfer(client, &s->post, full, chunk, len) < 0)
		stream_failed(s, now_ns);
}

/* Returns 1 if bytes can be passed on, which follow the spool. The process waits for a slow upload of that, but not for an outage. */
static int pass_due(struct stream *s, uint64_t now_ns)
{
	if (!s->pass_len || (s->sent != s->size && s->failures == 0))
		return 0;
	s->pass_ns = s->pass_ns ? s->pass_ns : now_ns;
	if (now_ns - s->pass_ns > STREAM_PASS_MS * NS_PER_MS)
		pass_end(s);
	return s->pass_len > 0 && s->sent == s->size;
}

/* Sends the new bytes of the ring. After a failed request, the periodic repetition makes up for the loss. */
static void recent_send(struct stream *s, struct post_client *client, const char *path, uint64_t now_ns)
{
	uint64_t from = s->beyond > s->tail_max ? s->beyond - s->tail_max : 0;
	char full[PATH_LEN_MAX], *chunk;
	size_t len;

	if (now_ns >= s->recent.repeat_ns)
		s->recent.repeat_ns = now_ns + STREAM_REPEAT_MS * NS_PER_MS;
	else if (s->recent.sent > from)
		from = s->recent.sent;
	s->recent.next_ns = now_ns + STREAM_RECENT_MS * NS_PER_MS;
	s->recent.sent = s->beyond;
	len = s->ring ? (size_t)(s->beyond - from) : 0;
	chunk = malloc(len + 1);
	if (!chunk)
		return;
	for (size_t i = 0; i < len; i++)
		chunk[i] = s->ring[(from + i) % s->tail_max];
	snprintf(full, sizeof full, "%s&stream=%s&recent=1&offset=%llu", path, s->name,
		 (unsigned long long)(s->size + s->beyond - len));
	s->recent.sending = post_transfer(client, &s->post, full, chunk, len) == 0;
}

/* Called when nothing else is left to send, so that the recent output never overtakes bytes that are passed on. */
static void recent_step(struct stream *s, struct post_client *client, const char *path, uint64_t now_ns,
			uint64_t *ret_again_ns)
{
	uint64_t due_ns = s->recent.sent < s->beyond ? s->recent.next_ns : s->recent.repeat_ns;

	if (!s->beyond || s->ended || s->recent.refused)
		return;
	if (now_ns >= due_ns) {
		recent_send(s, client, path, now_ns);
		due_ns = s->recent.repeat_ns;
	}
	if (due_ns < *ret_again_ns)
		*ret_again_ns = due_ns;
}

int stream_step(struct stream *s, struct post_client *client, const char *path, uint64_t now_ns, uint64_t *ret_again_ns)
{
	int pass;

	if (s->post.state == POST_DONE)
		stream_answered(s, now_ns);
	/* A request in flight may only be slow, and has its own limit. */
	if (s->ended && s->post.state != POST_BUSY && now_ns >= s->moved_ns + STREAM_GIVE_UP_MS * NS_PER_MS)
		s->over = 1;
	if (s->over || s->held) {
		post_cancel(client, &s->post);
		return (int)s->ended;
	}
	if (s->post.state == POST_BUSY)
		return 0;
	pass = pass_due(s, now_ns);
	if (!pass && s->sent == s->size + s->tail_len) {
		recent_step(s, client, path, now_ns, ret_again_ns);
		return (int)s->ended;
	}
	if (now_ns >= s->retry_ns)
		(pass ? pass_send : stream_send)(s, client, path, now_ns);
	if (s->post.state != POST_BUSY && s->retry_ns < *ret_again_ns)
		*ret_again_ns = s->retry_ns;
	return 0;
}

/* Without ESC [ … letter, which programs write for terminals. */
static void leave_out_colours(char *text)
{
	char *out = text;

	while (*text) {
		if (text[0] == '\033' && text[1] == '[') {
			text += 2 + strspn(text + 2, "0123456789;?");
			text += *text != '\0';
		} else {
			*out++ = *text++;
		}
	}
	*out = '\0';
}

int stream_last_line(const struct stream *s, char *buf, size_t cap)
{
	char text[LAST_LINE_LOOK + 1], *rest = text, *line;
	const char *last = "", *cr;
	int is_redrawn = 0;
	size_t len = s->tail_len < LAST_LINE_LOOK ? s->tail_len : LAST_LINE_LOOK;
	uint64_t before = s->size < LAST_LINE_LOOK - len ? s->size : LAST_LINE_LOOK - len;
	ssize_t n = before ? pread(s->spool, text, (size_t)before, (off_t)(s->size - before)) : 0;

	n = n > 0 ? n : 0;
	if (len > 0)
		memcpy(text + n, s->tail + s->tail_len - len, len);
	for (size_t i = 0; i < (size_t)n + len; i++) /* a NUL is not the end */
		text[i] = text[i] ? text[i] : ' ';
	text[(size_t)n + len] = '\0';
	cr = strrchr(text, '\r');
	cr = cr && cr[1] != '\n' && cr[1] ? cr : NULL;
	while ((line = saved_line(&rest))) {
		const int follows_cr = cr && line == cr + 1;

		leave_out_colours(line);
		line = saved_trim(line);
		if (!line[0] || strncmp(line, STREAM_NOTE, strlen(STREAM_NOTE)) == 0)
			continue;
		last = line;
		is_redrawn = follows_cr;
	}
	/* Removing colors may have joined the pieces of a secret. */
	(void)utf8_cut(buf, cap, secrets_find(s->mask.secrets, last, strlen(last)) ? MASK_TEXT : last);
	return is_redrawn;
}

uint64_t stream_lost(const struct stream *s)
{
	return s->held ? 0 : s->size + s->tail_len - s->sent;
}
