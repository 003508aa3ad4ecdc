/* SPDX-License-Identifier: MIT */
#include "dtss-agent/attempt/input.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/ioctl.h>
#include <unistd.h>
#include "common/limits.h"
#include "dtss-agent/base/limits.h"
#include "dtss-agent/net/denied.h"

#define INPUT_LOOK_MS_MAX 250

void input_init(struct input *in)
{
	*in = (struct input){ .fd = -1 };
}

/* No event reports a partial read. The pipe keeps its unread bytes even after the last reader has closed it. */
static void input_note_read(struct input *in)
{
	int unread = 0;

	if (in->is_read || in->fd < 0 || in->taken + in->written == 0)
		return;
	in->is_read = ioctl(in->fd, FIONREAD, &unread) != 0 || (uint64_t)unread < in->taken + in->written;
}

static void input_close(struct input *in, struct post_client *client)
{
	input_note_read(in);
	post_cancel(client, &in->post);
	if (in->fd >= 0)
		close(in->fd);
	in->fd = -1;
	in->full = 0;
}

void input_fini(struct input *in, struct post_client *client)
{
	input_close(in, client);
	post_fini(client, &in->post);
}

void input_end(struct input *in, struct post_client *client, const char *path)
{
	char full[PATH_LEN_MAX];

	input_fini(in, client);
	if (!in->is_read || in->is_known || in->over)
		return;
	snprintf(full, sizeof full, "%s&offset=1&last=1", path);
	(void)post_begin(client, &in->post, full, POST_BYTES, calloc(1, 1), 0, POST_TIMEOUT_MS);
}

int input_is_reporting(const struct input *in)
{
	return in->post.state == POST_BUSY;
}

/* 1: the answer has gone into the pipe, and there is room for more; 0: the pipe is full; -1: nobody reads it. */
static int input_write(struct input *in)
{
	while (in->written < in->post.len) {
		ssize_t n = write(in->fd, in->post.response + in->written, in->post.len - in->written);

		in->full = n < 0 && errno == EAGAIN;
		if (in->full)
			return 0;
		if (n < 0 && errno != EINTR)
			return -1;
		in->written += n > 0 ? (size_t)n : 0;
	}
	return 1;
}

static void input_failed(struct input *in, uint64_t now_ns)
{
	in->retry_ns = post_again_ns(&in->post, &in->failures, now_ns);
	in->post.state = POST_IDLE;
	in->post.len = in->written = 0;
}

static void input_ask(struct input *in, struct post_client *client, const char *path, uint64_t now_ns)
{
	char full[PATH_LEN_MAX];

	in->taken += in->post.len;
	in->post.len = in->written = 0;
	snprintf(full, sizeof full, "%s&offset=%llu", path, (unsigned long long)in->taken);
	if (post_transfer(client, &in->post, full, calloc(1, 1), 0) < 0)
		input_failed(in, now_ns);
}

/* Returns 1 while the first bytes lie unread in the pipe. The pauses grow slowly, because a command often reads soon. */
static int input_awaits_reader(struct input *in, uint64_t now_ns, uint64_t *ret_again_ns)
{
	uint64_t look_ns;

	input_note_read(in);
	if (in->is_read || in->written == 0)
		return 0;
	if (in->look_ms < INPUT_LOOK_MS_MAX)
		in->look_ms += 1 + in->look_ms / 8;
	look_ns = now_ns + in->look_ms * NS_PER_MS;
	if (look_ns < *ret_again_ns)
		*ret_again_ns = look_ns;
	return 1;
}

void input_pump(struct input *in, struct post_client *client, const char *path, uint64_t now_ns, uint64_t *ret_again_ns)
{
	long status = in->post.status;

	if (in->fd < 0 || in->over || in->post.state == POST_BUSY)
		return;
	in->is_known |= in->post.state == POST_DONE && in->taken > 0 && status / 100 == 2;
	if (in->post.state == POST_DONE && status == 204) {
		input_close(in, client); /* all of it was passed on */
		return;
	}
	in->over = in->post.state == POST_DONE && post_rejected(&in->post);
	if (in->over)
		return;
	if (in->post.state == POST_DONE && status != 200)
		input_failed(in, now_ns);
	if (in->post.state == POST_DONE) {
		int rc = input_write(in);

		if (rc < 0)
			input_close(in, client);
		if (rc <= 0 || input_awaits_reader(in, now_ns, ret_again_ns))
			return;
		in->failures = 0;
	}
	if (now_ns >= in->retry_ns)
		input_ask(in, client, path, now_ns);
	if (in->post.state != POST_BUSY && in->retry_ns < *ret_again_ns)
		*ret_again_ns = in->retry_ns;
}
