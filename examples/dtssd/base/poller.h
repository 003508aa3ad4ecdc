/* SPDX-License-Identifier: MIT */
#ifndef DTSSD_POLLER_H
#define DTSSD_POLLER_H

#include "dtssd/base/wait_list.h"

/* A set of descriptors that reports which of them are ready. A portable build has poller_poll.c in place of poller_epoll.c. */
struct poller;

#define POLLER_EVENTS_MAX 256 /* of one poller_ready() */

enum {
	POLLER_IN = 1,
	POLLER_OUT = 2,
	POLLER_CLOSED = 4, /* The peer of the socket sends no more, although bytes may be unread. */
	POLLER_FAILED = 8, /* a hang-up or an error, which is reported without being requested */
	/* With POLLER_IN and POLLER_CLOSED: bytes that stay unread may be reported again, but do not end a wait again. */
	POLLER_PEEKS = 16,
	/* The member is reported once. It may be closed without being removed, and may then be reported without a cause. */
	POLLER_ONCE = 32,
};

struct poller_event {
	void *data;
	unsigned events;
};

struct poller *poller_open(void);         /* Returns NULL with errno on failure. */
void poller_close(struct poller *poller); /* accepts NULL, and does not close the members */

/* These return 0, or -1 with errno. A descriptor must be removed before it is closed. Only a member can be changed. */
int poller_add(struct poller *poller, int fd, unsigned events, void *data);
int poller_change(struct poller *poller, int fd, unsigned events, void *data);
void poller_remove(struct poller *poller, int fd);

/*
 * Stores the events of at most `most` members, and returns their number. It does not wait. If more members are ready, they take
 * turns, so that a busy one cannot starve the others.
 */
int poller_ready(struct poller *poller, struct poller_event *ret_events, int most);
/* Waits for a member to be ready, for less than a second. Returns 1 if one is. A portable build rounds up to milliseconds. */
int poller_wait(struct poller *poller, long timeout_ns);

/* Makes the list's wait end when a member is ready. poller may be NULL. */
void poller_enlist(const struct poller *poller, struct wait_list *list);
/* Returns 1 if a member may be ready after that wait. poller may be NULL. */
int poller_has_news(const struct poller *poller, const struct wait_list *list);

/* For the implementations: returns `to` if events has one of the bits of `from`, or else 0. */
static inline unsigned poller_translate(unsigned events, unsigned from, unsigned to)
{
	return events & from ? to : 0;
}

#endif
