/* SPDX-License-Identifier: MIT */
#include "store/raft/channel.h"

#include <errno.h>
#include <poll.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#define FRAME_WORDS 8
#define ENTRY_WORDS 3

int rs_problem(char problem[DTSS_STORE_PROBLEM_MAX], int error, const char *format, ...)
{
	va_list arguments;

	va_start(arguments, format);
	vsnprintf(problem, DTSS_STORE_PROBLEM_MAX, format, arguments);
	va_end(arguments);
	return error;
}

uint64_t rs_now_ms(void)
{
	return dtss_now().mono_ns / 1000000;
}

uint64_t rs_wall_us(void)
{
	return (uint64_t)dtss_now().wall_ns / 1000;
}

int rs_pause(const struct rs_network *network, int ms)
{
	struct pollfd stop = { .fd = network->stop_fd, .events = POLLIN };

	return poll(&stop, 1, ms) > 0;
}

/* ---- bytes ---- */

void rs_channel_init(struct rs_channel *c, const struct rs_network *network, int fd, struct dtss_layer *layer)
{
	c->network = network;
	c->fd = fd;
	c->layer = layer;
	c->timeout_ms = RS_STALL_MS;
	c->problem[0] = '\0';
	c->in_at = c->in_len = c->out_len = 0;
}

void rs_channel_close(struct rs_channel *c)
{
	if (c->layer != NULL) {
		c->layer->ops->hang_up(c->layer);
		c->layer->ops->close(c->layer);
	}
	if (c->fd >= 0) {
		shutdown(c->fd, SHUT_RDWR); /* The server that accepted it may have a descriptor too. */
		close(c->fd);
	}
	c->layer = NULL;
	c->fd = -1;
	c->in_at = c->in_len = c->out_len = 0;
}

int rs_channel_wait(struct rs_channel *c, int fd, short events)
{
	struct pollfd fds[] = { { .fd = fd, .events = events }, { .fd = c->network->stop_fd, .events = POLLIN } };
	int count;

	while ((count = poll(fds, 2, c->timeout_ms)) < 0 && errno == EINTR)
		continue;
	if (fds[1].revents != 0)
		return rs_problem(c->problem, DTSS_E_AGAIN, "the store is closing");
	return count > 0 ? 0 : rs_problem(c->problem, DTSS_E_AGAIN, "no response within %d s", c->timeout_ms / 1000);
}

/* Moves at least one byte. */
static int channel_move(struct rs_channel *c, int writes, void *bytes, size_t len, size_t *ret_len)
{
	for (;;) {
		int rc = 0;

		if (c->layer != NULL) {
			rc = writes ? c->layer->ops->write(c->layer, bytes, len, ret_len) :
				      c->layer->ops->read(c->layer, bytes, len, ret_len);
			if (rc < 0)
				return rs_problem(c->problem, DTSS_E_AGAIN, "%s", c->layer->ops->why(c->layer));
		} else {
			ssize_t moved = writes ? send(c->fd, bytes, len, MSG_DONTWAIT | MSG_NOSIGNAL) :
						 recv(c->fd, bytes, len, MSG_DONTWAIT);

			if (moved == 0 || (moved < 0 && errno != EAGAIN && errno != EINTR))
				return rs_problem(c->problem, DTSS_E_AGAIN, "%s",
						  moved == 0 ? "the connection was closed" : strerror(errno));
			*ret_len = moved > 0 ? (size_t)moved : 0;
		}
		if (*ret_len > 0 || (rc = rs_channel_wait(c, c->fd, writes ? POLLOUT : POLLIN)) < 0)
			return rc;
	}
}

int rs_channel_read(struct rs_channel *c, void *buffer, size_t len)
{
	for (size_t done = 0, part; done < len; done += part) {
		if (c->in_at == c->in_len) {
			c->in_at = c->in_len = 0;
			if (channel_move(c, 0, c->in, sizeof c->in, &c->in_len) < 0)
				return DTSS_E_AGAIN;
		}
		part = len - done < c->in_len - c->in_at ? len - done : c->in_len - c->in_at;
		memcpy((char *)buffer + done, c->in + c->in_at, part);
		c->in_at += part;
	}
	return 0;
}

int rs_channel_flush(struct rs_channel *c)
{
	for (size_t done = 0, part = 0; done < c->out_len; done += part)
		if (channel_move(c, 1, c->out + done, c->out_len - done, &part) < 0)
			return DTSS_E_AGAIN;
	c->out_len = 0;
	return 0;
}

int rs_channel_write(struct rs_channel *c, const void *data, size_t len)
{
	for (size_t done = 0, part; done < len; done += part) {
		if (c->out_len == sizeof c->out && rs_channel_flush(c) < 0)
			return DTSS_E_AGAIN;
		part = len - done < sizeof c->out - c->out_len ? len - done : sizeof c->out - c->out_len;
		memcpy(c->out + c->out_len, (const char *)data + done, part);
		c->out_len += part;
	}
	return 0;
}

/* ---- frames ---- */

static int frame_read_entry(struct rs_channel *c, struct rs_frame *frame)
{
	unsigned char head[ENTRY_WORDS * 8];
	struct rs_entry *entry;

	if (rs_channel_read(c, head, sizeof head) < 0)
		return DTSS_E_AGAIN;
	if (rs_word_get(head, 0) > RAFT_CHANGE || rs_word_get(head, 2) > RS_HEADER_LEN + RS_DATA_MAX)
		return rs_problem(c->problem, DTSS_E_AGAIN, "the peer sent an invalid entry");
	entry = rs_entry_new((unsigned)rs_word_get(head, 0), rs_word_get(head, 1), NULL, (size_t)rs_word_get(head, 2));
	if (entry == NULL)
		return rs_problem(c->problem, DTSS_E_AGAIN, "out of memory");
	frame->entries[frame->count++] = entry;
	return rs_channel_read(c, entry->bytes, entry->len);
}

int rs_frame_read(struct rs_channel *c, struct rs_frame *ret)
{
	unsigned char head[FRAME_WORDS * 8];
	int rc = rs_channel_read(c, head, sizeof head);

	if (rc < 0)
		return rc;
	*ret = (struct rs_frame){ .type = rs_word_get(head, 0), .from = rs_word_get(head, 1) };
	for (size_t i = 0; i < sizeof ret->values / sizeof ret->values[0]; i++)
		ret->values[i] = rs_word_get(head, 2 + i);
	if (ret->from == 0 || rs_word_get(head, 7) > RS_FRAME_ENTRIES_MAX)
		return rs_problem(c->problem, DTSS_E_AGAIN, "the peer sent an invalid frame");
	while (rc == 0 && ret->count < rs_word_get(head, 7))
		rc = frame_read_entry(c, ret);
	if (rc < 0)
		rs_frame_free(ret);
	return rc;
}

int rs_frame_write(struct rs_channel *c, const struct rs_frame *frame)
{
	unsigned char head[FRAME_WORDS * 8];
	int rc;

	rs_word_put(head, 0, frame->type);
	rs_word_put(head, 1, frame->from);
	for (size_t i = 0; i < sizeof frame->values / sizeof frame->values[0]; i++)
		rs_word_put(head, 2 + i, frame->values[i]);
	rs_word_put(head, 7, frame->count);
	rc = rs_channel_write(c, head, sizeof head);
	for (size_t i = 0; rc == 0 && i < frame->count; i++) {
		const struct rs_entry *entry = frame->entries[i];

		rs_word_put(head, 0, entry->type);
		rs_word_put(head, 1, entry->term);
		rs_word_put(head, 2, entry->len);
		rc = rs_channel_write(c, head, ENTRY_WORDS * sizeof(uint64_t));
		if (rc == 0)
			rc = rs_channel_write(c, entry->bytes, entry->len);
	}
	return rc;
}

void rs_frame_free(struct rs_frame *frame)
{
	while (frame->count > 0)
		rs_entry_release(frame->entries[--frame->count]);
}
