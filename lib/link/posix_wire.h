/* SPDX-License-Identifier: MIT */
#ifndef DTSS_LINK_POSIX_WIRE_H
#define DTSS_LINK_POSIX_WIRE_H

#include <stddef.h>
#include <dtss/link.h>
#include <dtss/mem.h>

/*
 * Connections over sockets, to whoever serves a file, or to a dtssd:
 *
 *      jobs.db ────────────► jobs.db.sock ──► who serves it. Nobody does: posix_start.c begins a dtssd --for jobs.db
 *      dtss://host:8080 ───► GET /api/v2/link, Upgrade: dtss ──► dtssd
 */
#define POSIX_TEXT_MAX 4096 /* a path; the head of an HTTP answer */
#define POSIX_SCHEME "dtss://"
#define POSIX_SOCKET ".sock"

enum posix_wire_state { POSIX_DOWN = 0, POSIX_CONNECTING, POSIX_UPGRADING, POSIX_UP };

struct posix_wire {
	struct dtss_wire base;
	const struct dtss_mem *mem;
	int fd; /* -1: there is no connection */
	int state;
	int is_file;
	int proxied;                /* 1: the last link did not end at the address that was dialled */
	struct addrinfo *addresses; /* of the host */
	struct addrinfo *address;   /* that which is being tried */
	int failure;                /* the errno of those before it */
	size_t head_len;            /* of the answer to the upgrade, so far */
	char path[POSIX_TEXT_MAX];  /* of the file, or HOST:PORT */
	char token[POSIX_TEXT_MAX]; /* "": none */
	char head[POSIX_TEXT_MAX];
	char why[POSIX_TEXT_MAX]; /* dial failed */
};

/* Says why, and returns the error. */
int posix_wire_say(struct posix_wire *wire, int error, const char *format, ...);
/* posix_unix.c: 0, DTSS_E_NOT_FOUND: nobody serves it, or another error. */
int posix_unix_connect(struct posix_wire *wire);
/* posix_tcp.c: begins; goes on: 0, DTSS_E_AGAIN or an error. */
int posix_tcp_begin(struct posix_wire *wire);
int posix_tcp_go_on(struct posix_wire *wire);
void posix_tcp_forget(struct posix_wire *wire); /* its addresses */
/* posix_start.c: 0: somebody serves the file now. */
int posix_start(struct posix_wire *wire);

#endif
