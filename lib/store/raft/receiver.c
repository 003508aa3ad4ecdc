/* SPDX-License-Identifier: MIT */
/* A thread for each connection from a peer, which reads its frames. */
#include <stdlib.h>
#include <string.h>
#include "store/raft/member.h"

/* Senders count too. Each peer has three connections in each direction at most, and stale ones end within RS_STALL_MS. */
#define THREADS_MAX (8 * RS_PEERS_MAX)

struct receiver {
	struct rs_job job;
	struct rs *member;
	struct rs_frame frame;
	struct rs_channel channel;
};

static int run_receive(struct rs *s, struct rs_job *job)
{
	rs_peers_receive(s, &((struct receiver *)job)->frame);
	return 0;
}

static void *receiver_run(void *arg)
{
	static const char upgraded[] =
		"HTTP/1.1 101 Switching Protocols\r\nConnection: Upgrade\r\nUpgrade: " RS_PROTOCOL "\r\n\r\n";
	struct receiver *r = arg;
	struct rs *s = r->member;
	int more = rs_channel_write(&r->channel, upgraded, strlen(upgraded)) == 0 && rs_channel_flush(&r->channel) == 0;

	while (more && rs_frame_read(&r->channel, &r->frame) == 0) {
		if (r->frame.type == RS_FRAME_SNAPSHOT)
			rs_snapshot_receive(s, &r->channel, &r->frame);
		more = r->frame.type != RS_FRAME_SNAPSHOT && rs_run(s, &r->job) == 0;
		rs_frame_free(&r->frame);
	}
	rs_channel_close(&r->channel);
	free(r);
	rs_thread_end(s);
	return NULL;
}

int dtss_raft_admit(struct dtss_store *store, const char *credential, char *message, size_t message_cap)
{
	char problem[DTSS_STORE_PROBLEM_MAX];
	const struct rs *s = rs_of(store, problem);

	return rs_report(s != NULL ? rs_credential_check(&s->identity, credential, problem) : DTSS_E_UNSUPPORTED,
			 problem, message, message_cap);
}

int dtss_raft_accept(struct dtss_store *store, int fd, struct dtss_layer *layer)
{
	char problem[DTSS_STORE_PROBLEM_MAX];
	struct rs *s = rs_of(store, problem);
	struct receiver *r;
	int rc;

	if (s == NULL)
		return DTSS_E_UNSUPPORTED;
	pthread_mutex_lock(&s->mutex);
	rc = s->thread_count < THREADS_MAX ? 0 : DTSS_E_FULL;
	pthread_mutex_unlock(&s->mutex);
	if (rc < 0)
		return rc;
	r = calloc(1, sizeof *r);
	if (r == NULL)
		return DTSS_E_NOMEM;
	r->job.run = run_receive;
	r->member = s;
	rs_channel_init(&r->channel, &s->network, fd, layer);
	rc = rs_thread_start(s, receiver_run, r);
	if (rc < 0)
		free(r);
	return rc;
}
