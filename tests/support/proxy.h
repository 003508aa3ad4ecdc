/* SPDX-License-Identifier: MIT */
#ifndef TESTS_SUPPORT_PROXY_H
#define TESTS_SUPPORT_PROXY_H

#include <pthread.h>
#include <stdint.h>

#define PROXY_PAIRS 32

/* What it does with a connection that asks for a link. */
enum proxy_links {
	PROXY_PASSES,
	PROXY_STRIPS,  /* the scheduler does not see the header Upgrade */
	PROXY_MUTES,   /* the upgrade passes, and no frame does */
	PROXY_SWALLOWS /* nothing passes, not even the connection's end */
};

/*
 * What stands before a scheduler, at a port of its own on loopback: it passes everything on, or answers by itself, as a
 * proxy does whose scheduler is away.
 */
struct proxy {
	char url[64];
	int port; /* of the scheduler */
	int listener;
	int fds[PROXY_PAIRS][2]; /* the client's, the scheduler's; -1: none */
	int is_link[PROXY_PAIRS];
	pthread_t thread;
	pthread_mutex_t lock; /* of what follows */
	char answer[256];
	int left;                /* requests that are still answered so */
	int answered;            /* since proxy_answer() */
	uint64_t answered_ns[8]; /* when the first of them were */
	int cuts;                /* answers that still get lost */
	const char *cut_after;   /* see proxy_cut_after(); NULL once the request has passed */
	int doomed;              /* 1 + the index of the pair whose next response is lost; 0: none */
	const char *only;        /* the answer is only for requests that contain this text; NULL: for all */
	int first;               /* 1: the scheduler is to be taken for one of the first release */
	enum proxy_links links;
	int polls;       /* that have passed */
	int connections; /* made to a scheduler */
	int over;
};

/* url: the scheduler's. */
void proxy_open(struct proxy *p, const char *url);
void proxy_close(struct proxy *p);
/* New connections go to this scheduler. Existing ones stay where they are. */
void proxy_point(struct proxy *p, const char *url);
/* The next requests, so many, get this status line and these fields ("503 Away\r\nRetry-After: 1"); connections that there
 * are end. */
void proxy_answer(struct proxy *p, int count, const char *answer);
/* Likewise, only for requests that contain this text, which must stay valid. */
void proxy_answer_to(struct proxy *p, const char *text, int count, const char *answer);
/* Sooner or later so many were answered. */
void proxy_answered(struct proxy *p, int count);

/* So many requests reach the scheduler, and their answers nobody: the connection is cut when they come. */
void proxy_cut(struct proxy *p, int count);
/* Likewise for the next request that contains this text, which must stay valid. */
void proxy_cut_after(struct proxy *p, const char *text);
/* Nothing of what a request says of its key, or asks about keys, is understood from here on. */
void proxy_first(struct proxy *p);

void proxy_links(struct proxy *p, enum proxy_links links);
int proxy_polls(struct proxy *p);
/* Waits until it has made this many connections to a scheduler. */
void proxy_connected(struct proxy *p, int count);

#endif
