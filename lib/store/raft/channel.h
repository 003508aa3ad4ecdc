/* SPDX-License-Identifier: MIT */
#ifndef DTSS_STORE_RAFT_CHANNEL_H
#define DTSS_STORE_RAFT_CHANNEL_H

#include <dtss.h>
#include "store/raft/entry.h"

/*
 * A connection between two members. Its functions block, but never for longer than timeout_ms without progress.
 *
 * A member connects to each peer with GET /api/v2/cluster/peer, which the peer upgrades. Frames then flow only from the
 * side that has shown the cluster secret. A frame consists of little-endian words:
 *
 *      type, sender, five values, number of entries; then for each entry: type, term, length, and its bytes
 *
 * A member ignores frames of an unknown type. The leader sends its entries on a second connection, so that no other frame
 * waits behind them.
 */
#define RS_PROTOCOL "dtss-raft"
#define RS_CHANNEL_BUFFER 65536
#define RS_FRAME_ENTRIES_MAX 32 /* also the most that libraft has in flight to one peer */
#define RS_DIAL_MS 2000         /* for each step of connecting */
#define RS_STALL_MS 5000        /* without progress on an established connection */

enum rs_frame_type {                      /* values; entries */
		     RS_FRAME_STATUS = 1, /* ready, head, since, wall clock, traits; the sender's URL */
		     RS_FRAME_APPEND, /* term, previous index, previous term, commit index, acknowledged index; the entries */
		     RS_FRAME_APPENDED,    /* term, rejected index, last index */
		     RS_FRAME_VOTE,        /* term, last index, last term, disrupts the leader, is a pre-vote */
		     RS_FRAME_VOTED,       /* term, granted, is a pre-vote, rs_renewal_age() */
		     RS_FRAME_TIMEOUT_NOW, /* term, last index, last term */
		     RS_FRAME_SNAPSHOT, /* term, last index, configuration index, size; mark, configuration. The file follows. */
		     RS_FRAME_FORWARD,   /* number; the data */
		     RS_FRAME_FORWARDED, /* number, index (0: not appended), term */
		     RS_FRAME_REMOVED,   /* The receiver is no longer a member. */
		     RS_FRAME_RENEW,     /* term, index of the renewal's entry */
		     RS_FRAME_RENEWED    /* likewise */
};

struct rs_frame {
	uint64_t type;
	raft_id from;
	uint64_t values[5];
	size_t count;
	struct rs_entry *entries[RS_FRAME_ENTRIES_MAX];
};

struct rs_network {
	int stop_fd; /* readable: every wait ends */
	struct dtss_layer *(*new_layer)(void *ctx);
	void *ctx;
};

struct rs_channel {
	const struct rs_network *network;
	int fd; /* -1: closed */
	struct dtss_layer *layer;
	int timeout_ms;
	char problem[DTSS_STORE_PROBLEM_MAX];
	size_t in_at, in_len, out_len;
	unsigned char in[RS_CHANNEL_BUFFER], out[RS_CHANNEL_BUFFER];
};

struct rs_url {
	int secure;
	char authority[DTSS_MEMBER_URL_MAX + sizeof ":443"]; /* HOST:PORT */
	char host[DTSS_MEMBER_URL_MAX + 1];                  /* without brackets */
	char port[sizeof "65535"];
};

struct rs_response {
	int status;
	char head[4096];
	char body[4096];
};

/* channel.c. An error is DTSS_E_AGAIN if a later attempt may succeed, and leaves its text in the channel. */
void rs_channel_init(struct rs_channel *c, const struct rs_network *network, int fd, struct dtss_layer *layer);
void rs_channel_close(struct rs_channel *c);
int rs_channel_wait(struct rs_channel *c, int fd, short events);
int rs_channel_read(struct rs_channel *c, void *buffer, size_t len);
int rs_channel_write(struct rs_channel *c, const void *data, size_t len);
int rs_channel_flush(struct rs_channel *c);
int rs_frame_read(struct rs_channel *c, struct rs_frame *ret);
int rs_frame_write(struct rs_channel *c, const struct rs_frame *frame);
void rs_frame_free(struct rs_frame *frame);
int rs_pause(const struct rs_network *network, int ms); /* Returns 1 if the member is stopping. */

/* dial.c */
int rs_url_parse(struct rs_url *ret, const char *url); /* DTSS_E_INVALID */
int rs_dial(struct rs_channel *c, const struct rs_url *url);

/* http.c */
int rs_http_upgrade(struct rs_channel *c, const char *url, const char *credential);
int rs_http_join(const struct rs_network *network, const struct dtss_raft_config *cfg, raft_id id,
		 char ret_ticket[DTSS_RAFT_TICKET_LEN + 1], char problem[DTSS_STORE_PROBLEM_MAX]);

/* Sets the text and returns the error. */
int rs_problem(char problem[DTSS_STORE_PROBLEM_MAX], int error, const char *format, ...)
	__attribute__((format(printf, 3, 4)));
uint64_t rs_now_ms(void);
uint64_t rs_wall_us(void);

#endif
