/* SPDX-License-Identifier: MIT */
#ifndef DTSS_LINK_POSIX_WIRE_H
#define DTSS_LINK_POSIX_WIRE_H

#include <netinet/in.h>
#include <stddef.h>
#include <sys/socket.h>
#include <dtss/limits.h>
#include <dtss/link.h>
#include <dtss/mem.h>
#include <dtss/tls.h>
#include "base/units.h"

/*
 * Connections over sockets, to whoever serves a file, or to a dtssd:
 *
 *      jobs.db ────────────► jobs.db.sock ──► who serves it. Nobody does: posix_start.c begins a dtssd --for jobs.db
 *      dtss://host:8080 ───► GET /api/v2/link, Upgrade: dtss ──► dtssd
 *      dtsss://host:8080 ──► the same, through a TLS layer
 */
#define POSIX_TEXT_MAX 4096 /* a path; the head of an HTTP answer */
#define POSIX_SOCKET ".sock"

/* macOS has no SOCK_CLOEXEC, and its older releases have no MSG_NOSIGNAL. posix_socket_prepare() makes up for them. */
#ifdef SOCK_CLOEXEC
#define POSIX_STREAM (SOCK_STREAM | SOCK_CLOEXEC)
#else
#define POSIX_STREAM SOCK_STREAM
#endif
#ifndef MSG_NOSIGNAL
#define MSG_NOSIGNAL 0
#endif

#define POSIX_ADDRESS_MAX (DTSS_ADDRESS_LEN_MAX + sizeof ":65535")
#define POSIX_FOUND_MAX 16    /* IP addresses of one host that are tried */
#define POSIX_REPLY_MAX 32768 /* the part of a member list that is read */
#define POSIX_NO_ADDRESS ((size_t)-1)

enum posix_wire_state { POSIX_DOWN = 0, POSIX_RESOLVING, POSIX_CONNECTING, POSIX_SECURING, POSIX_UPGRADING, POSIX_UP };

struct posix_address {
	char text[POSIX_ADDRESS_MAX]; /* HOST:PORT */
	size_t host_at;
	size_t host_len;
	unsigned long port;
	uint64_t denied_ns;    /* the start of the last attempt that proved it was not the leader; 0 if none did */
	uint64_t responded_ns; /* the start of the last attempt to which it responded that it was not the leader */
	int direct;            /* 1: its last response came from a scheduler at this very address */
	int named;             /* 1: it is in the newest member list */
	int result;            /* its error in this round; 0 if it has not been tried */
};

struct posix_list {
	struct posix_address all[2 * DTSS_MEMBERS_MAX];
	int secure;    /* 1: every address uses TLS; 0: none does */
	size_t listed; /* The first ones come from the path. 0 until the path has been parsed. */
	size_t count;
	size_t current;
	size_t first; /* of the next round: the one after the last link's, unless the scheduler closed that link */
};

/* The result of a lookup. */
struct posix_found {
	int error; /* of getaddrinfo() */
	size_t count;
	struct {
		union {
			struct sockaddr any;
			struct sockaddr_in6 in6;
		} to;
		socklen_t len;
	} all[POSIX_FOUND_MAX];
};

struct posix_wire {
	struct dtss_wire base;
	const struct dtss_mem *mem;
	struct dtss_layer *layer; /* NULL unless the list is secure */
	int fd;                   /* -1: there is no connection */
	int state;
	int is_file;
	int bad_token;           /* 1: DTSS_TOKEN cannot be sent */
	int is_cluster;          /* 1: a response has come from a scheduler with a shared store */
	int proxied;             /* 1: the last link did not end at the address that was dialled */
	int listing;             /* 1: the connection asks for the members instead of a link */
	int rejected;            /* 1: a scheduler has rejected the token in this round */
	int joins;               /* requests for the first link that a cell with workers was allowed to refuse */
	uint32_t rejection;      /* the reason for a rejection in the dial in progress, or 0 */
	uint32_t last_rejection; /* likewise in the last complete dial */
	struct posix_list list;
	struct posix_found found;             /* for the current address */
	size_t found_at;                      /* the IP address that is being tried */
	int failure;                          /* the errno of those before it */
	int silent;                           /* 1: one of them accepted the connection, but did not respond */
	unsigned silences;                    /* how often that has happened since the last link */
	uint64_t begun_ns;                    /* the start of the attempt on the current address */
	uint64_t since_ns;                    /* the start of the current state */
	size_t head_len;                      /* of the answer to the upgrade, so far */
	char path[POSIX_TEXT_MAX];            /* of the file, or dtss://HOST:PORT,HOST:PORT */
	char token[POSIX_TEXT_MAX];           /* "": none */
	char leader[DTSS_MEMBER_URL_MAX + 1]; /* as the current address has named it, or "" */
	char head[POSIX_REPLY_MAX];
	char why[POSIX_TEXT_MAX];     /* of the dial in progress */
	char verdict[POSIX_TEXT_MAX]; /* why the last complete dial failed */
	char reasons[POSIX_TEXT_MAX]; /* why each address has failed in this round */
};

/* Call it on each new socket of type POSIX_STREAM, so that it is closed on exec and never raises SIGPIPE. Returns fd. */
int posix_socket_prepare(int fd);
void posix_wire_disconnect(struct posix_wire *wire);
/* Says why, and returns the error. */
int posix_wire_say(struct posix_wire *wire, int error, const char *format, ...);
/* Like posix_wire_say(), with the file or the current address before the reason. */
int posix_wire_fail(struct posix_wire *wire, int error, const char *reason);
/* Both use the layer if there is one. They return 0 and a length that may be 0, or an error with its reason. */
int posix_wire_read(struct posix_wire *wire, void *buf, size_t cap, size_t *ret_len);
int posix_wire_write(struct posix_wire *wire, const void *data, size_t size, size_t *ret_len);
/* posix_upgrade.c: the HTTP exchange on a new connection. Both return DTSS_E_AGAIN or an error, or 0 for a link. */
int posix_upgrade_begin(struct posix_wire *wire, struct dtss_time now);
int posix_upgrade_go_on(struct posix_wire *wire);
/* posix_unix.c: 0, DTSS_E_NOT_FOUND: nobody serves it, or another error. */
int posix_unix_connect(struct posix_wire *wire);
/* posix_round.c: the dial of a wire to dtss://. */
int posix_round_dial(struct posix_wire *wire, struct dtss_time now);
int posix_round_can_fail_over(const struct posix_wire *wire);
/* posix_tcp.c: dials the current address. Both return 0, DTSS_E_AGAIN or an error. */
int posix_tcp_begin(struct posix_wire *wire, struct dtss_time now);
int posix_tcp_go_on(struct posix_wire *wire, struct dtss_time now);
/* posix_lookup.c: both return 0 when wire->found is set, or DTSS_E_AGAIN until wire->fd is readable. */
int posix_lookup_begin(struct posix_wire *wire, const struct posix_address *address);
int posix_lookup_go_on(struct posix_wire *wire);
/* posix_list.c: returns the length of the scheme that the text starts with, or 0. */
size_t posix_list_scheme(const char *text, int *ret_secure);
/* Parses the path. Returns 0 or DTSS_E_INVALID. */
int posix_list_open(struct posix_wire *wire);
/* Returns the index of a member's URL, list->count if it is unknown, or POSIX_NO_ADDRESS if no link can reach it. */
size_t posix_list_find(const struct posix_list *list, const char *url);
/* Replaces the learned members with those in a response of /api/v2/cluster. */
void posix_list_learn(struct posix_list *list, const char *json);
/* The operation members of struct dtss_wire_ops. */
void posix_list_members(struct posix_list *list, const char *const *urls, size_t count, uint64_t *ret_denied_ns);
/* posix_start.c: 0: somebody serves the file now. */
int posix_start(struct posix_wire *wire);
/* Returns the path of dtssd, or its name in PATH. */
const char *posix_start_program(void);
/*
 * Runs dtssd with one option, whose value may be NULL, and waits for it. Returns 0 with its output and its wait status, which is 0
 * if the program has reaped it already. Returns -1 with errno if there is no pipe, or the errno with which the start has failed.
 */
int posix_start_run(char *option, char *value, char *ret_output, size_t cap, int *ret_status);

#endif
