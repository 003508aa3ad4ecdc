/* SPDX-License-Identifier: MIT */
/* A thread that connects to one peer and writes frames to it. Frames are dropped while it cannot, because Raft repeats them. */
#include <stdlib.h>
#include <string.h>
#include <unistd.h>
#include "store/raft/member.h"

#define QUEUE_FRAMES_MAX 1024
#define QUEUE_BYTES_MAX 67108864 /* not counting the last frame */
#define REDIAL_MS 50
#define REJECTED_MS 2000      /* before it connects again to a server that has rejected it */
#define TRANSFER_GAP_MS 500   /* The peer's acknowledgment arrives meanwhile, so that the snapshot is not sent twice. */
#define TRANSFER_END_MS 60000 /* for the peer to store a snapshot that it has received */

struct queued {
	struct queued *next;
	struct rs_frame frame;
};

struct rs_sender {
	struct rs *member;
	char url[DTSS_MEMBER_URL_MAX + 1];
	char credential[RS_CREDENTIAL_LEN + 1];
	int file; /* of the snapshot; -1: it sends frames */
	struct rs_channel channel;
	atomic_int stopped; /* The loop has forgotten it, and the thread frees it. */
	atomic_int damaged; /* The snapshot does not match its checksum. */
	/* under the member's mutex */
	pthread_cond_t wake;
	struct queued *first, **last;
	size_t count, bytes;
	int finished;
	char problem[DTSS_STORE_PROBLEM_MAX];
};

static void queue_free(struct queued *first)
{
	while (first != NULL) {
		struct queued *next = first->next;

		rs_frame_free(&first->frame);
		free(first);
		first = next;
	}
}

void rs_sender_queue(struct rs_sender *sender, const struct rs_frame *frame)
{
	struct queued *queued = NULL;

	pthread_mutex_lock(&sender->member->mutex);
	if (sender->count < QUEUE_FRAMES_MAX && sender->bytes < QUEUE_BYTES_MAX)
		queued = malloc(sizeof *queued);
	if (queued != NULL) {
		*queued = (struct queued){ NULL, *frame };
		queued->frame.from = sender->member->identity.id;
		for (size_t i = 0; i < frame->count; i++)
			sender->bytes += rs_entry_hold(frame->entries[i])->len;
		sender->count++;
		*sender->last = queued;
		sender->last = &queued->next;
		pthread_cond_signal(&sender->wake);
	}
	pthread_mutex_unlock(&sender->member->mutex);
}

/* Waits for frames and takes them all. Returns NULL once the sender is stopped. */
static struct queued *queue_take(struct rs_sender *sender)
{
	struct queued *first = NULL;

	pthread_mutex_lock(&sender->member->mutex);
	while (sender->first == NULL && !sender->stopped)
		pthread_cond_wait(&sender->wake, &sender->member->mutex);
	if (!sender->stopped) {
		first = sender->first;
		sender->first = NULL;
		sender->last = &sender->first;
		sender->count = sender->bytes = 0;
	}
	pthread_mutex_unlock(&sender->member->mutex);
	return first;
}

static int sender_connect(struct rs_sender *sender)
{
	int rc = rs_http_upgrade(&sender->channel, sender->url, sender->credential);

	pthread_mutex_lock(&sender->member->mutex);
	snprintf(sender->problem, sizeof sender->problem, "%s", rc < 0 ? sender->channel.problem : "");
	pthread_mutex_unlock(&sender->member->mutex);
	return rc;
}

static int send_file(struct rs_sender *sender, uint64_t size)
{
	struct rs_channel *c = &sender->channel;
	int rc = rs_channel_flush(c);

	c->timeout_ms = TRANSFER_END_MS;
	while (rc == 0 && size > 0) {
		ssize_t len = read(sender->file, c->out, size < sizeof c->out ? (size_t)size : sizeof c->out);

		if (len <= 0 || sender->stopped)
			return DTSS_E_AGAIN;
		c->out_len = (size_t)len;
		size -= (uint64_t)len;
		rc = rs_channel_flush(c);
	}
	/* The peer sends nothing, and closes the connection when it is done. */
	return rc == 0 ? rs_channel_read(c, c->out, 1) : rc;
}

static int send_frames(struct rs_sender *sender, const struct queued *first)
{
	int rc;

	if (sender->file >= 0 && !rs_snapshot_is_sound(sender->member, first->frame.entries[0], sender->file)) {
		sender->damaged = 1;
		return DTSS_E_AGAIN;
	}
	rc = sender->channel.fd < 0 ? sender_connect(sender) : 0;
	for (const struct queued *at = first; rc == 0 && at != NULL; at = at->next)
		rc = rs_frame_write(&sender->channel, &at->frame);
	if (rc == 0 && sender->file >= 0)
		return send_file(sender, first->frame.values[3]);
	return rc == 0 ? rs_channel_flush(&sender->channel) : rc;
}

static void sender_free(struct rs_sender *sender)
{
	queue_free(sender->first);
	rs_channel_close(&sender->channel);
	if (sender->file >= 0)
		close(sender->file);
	pthread_cond_destroy(&sender->wake);
	free(sender);
}

static int reconnect_delay_ms(const struct rs_sender *sender, int error)
{
	if (error != DTSS_E_AGAIN)
		return REJECTED_MS;
	return sender->file >= 0 ? TRANSFER_GAP_MS : REDIAL_MS;
}

static void *sender_run(void *arg)
{
	struct rs_sender *sender = arg;
	struct rs *s = sender->member;
	struct queued *first;

	while ((first = queue_take(sender)) != NULL) {
		int rc = send_frames(sender, first);

		queue_free(first);
		if (rc == 0)
			continue;
		rs_channel_close(&sender->channel);
		(void)rs_pause(&s->network, reconnect_delay_ms(sender, rc));
		pthread_mutex_lock(&s->mutex);
		sender->finished = 1;
		pthread_mutex_unlock(&s->mutex);
	}
	sender_free(sender);
	rs_thread_end(s);
	return NULL;
}

struct rs_sender *rs_sender_start(struct rs *s, const struct rs_peer *peer, const struct rs_frame *snapshot, int fd)
{
	struct rs_sender *sender = calloc(1, sizeof *sender);

	if (sender == NULL) {
		if (fd >= 0)
			close(fd);
		return NULL;
	}
	sender->member = s;
	sender->file = fd;
	sender->last = &sender->first;
	memcpy(sender->url, peer->url, sizeof sender->url);
	rs_credential_format(&s->identity, peer->id, sender->credential);
	rs_channel_init(&sender->channel, &s->network, -1, NULL);
	pthread_cond_init(&sender->wake, NULL);
	if (snapshot != NULL)
		rs_sender_queue(sender, snapshot);
	if ((snapshot == NULL || sender->first != NULL) && rs_thread_start(s, sender_run, sender) == 0)
		return sender;
	sender_free(sender);
	return NULL;
}

void rs_sender_stop(struct rs_sender *sender)
{
	struct rs *s = sender != NULL ? sender->member : NULL;

	if (s == NULL)
		return;
	pthread_mutex_lock(&s->mutex);
	sender->stopped = 1;
	pthread_cond_signal(&sender->wake);
	pthread_mutex_unlock(&s->mutex);
}

int rs_sender_has_finished(struct rs_sender *sender)
{
	int finished;

	pthread_mutex_lock(&sender->member->mutex);
	finished = sender->finished;
	pthread_mutex_unlock(&sender->member->mutex);
	return finished;
}

int rs_sender_found_damage(struct rs_sender *sender)
{
	return sender->damaged;
}

void rs_sender_problem(struct rs_sender *sender, char problem[DTSS_STORE_PROBLEM_MAX])
{
	pthread_mutex_lock(&sender->member->mutex);
	memcpy(problem, sender->problem, sizeof sender->problem);
	pthread_mutex_unlock(&sender->member->mutex);
}
