/* SPDX-License-Identifier: MIT */
#ifndef TESTS_SUPPORT_POSTGRES_PROXY_H
#define TESTS_SUPPORT_POSTGRES_PROXY_H

#include <pthread.h>
#include <stdatomic.h>
#include "support/postgres.h"

#define POSTGRES_PROXY_PAIRS 64

enum postgres_fault {
	POSTGRES_PASS,
	POSTGRES_REFUSE, /* closes new connections at once */
	POSTGRES_CUT,    /* drops the connection before a write reaches the server, then before its response returns */
	POSTGRES_BLACK_HOLE, /* connections that exist or are made meanwhile stay open, and never carry a byte again */
	POSTGRES_STALL,      /* the next write reaches the server without the message that ends its transaction */
	POSTGRES_FREEZE,     /* the client that next creates the schema is never heard from again */
	POSTGRES_VERSION_12  /* the server appears to be PostgreSQL 12 */
};

/* A proxy on loopback that injects faults between a store and its server. */
struct postgres_proxy {
	struct postgres pg;  /* the database, as reached through the proxy */
	atomic_int fault;    /* enum postgres_fault; STALL and FREEZE change to PASS when they have happened */
	atomic_int cuts;     /* how many connections POSTGRES_CUT has dropped */
	atomic_int cuts_max; /* it passes everything after so many; 0: no limit */
	atomic_int over;
	int server_port;
	int listener;
	pthread_t thread;
	int writes;
	struct postgres_pair {
		int fds[2]; /* the client's and the server's; -1: unused */
		int silent;
		int doomed; /* the next response is lost */
	} pairs[POSTGRES_PROXY_PAIRS];
};

void postgres_proxy_open(struct postgres_proxy *proxy, const struct postgres *pg, enum postgres_fault fault);
void postgres_proxy_close(struct postgres_proxy *proxy);

#endif
