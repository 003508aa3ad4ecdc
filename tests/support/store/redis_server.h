/* SPDX-License-Identifier: MIT */
#ifndef TESTS_SUPPORT_REDIS_SERVER_H
#define TESTS_SUPPORT_REDIS_SERVER_H

#include <sys/types.h>

#define REDIS_SERVICE "main" /* the name by which a Sentinel knows its primary */

/*
 * A private Redis server on loopback. It starts within milliseconds, so each test has its own. It is killed when the thread that
 * started it ends. DTSS_TEST_REDIS names another program than redis-server, such as valkey-server.
 */
struct redis_server {
	char dir[64];
	char socket[96];   /* its Unix socket */
	char url[64];      /* "redis://127.0.0.1:PORT" */
	char password[32]; /* with which redis_say() logs in; "": none */
	int port;
	int reservation; /* a socket that keeps the port from other tests while the server is down */
	int sentinel;
	pid_t pid; /* 0: it is down */
};

/* Whether to add tests that need a server to a suite. Without a server this prints a note; with CI set it is always 1. */
int redis_available(void);

/* Returns the URL with the parameter that admits a server which can lose writes. The next call overwrites the text. */
const char *redis_lossy(const char *url);

/* settings: lines of redis.conf, or "". Without any, the server persists nothing. It responds when these functions return. */
void redis_open(struct redis_server *r, const char *settings);
void redis_open_replica(struct redis_server *r, const struct redis_server *primary); /* it has synchronized */
void redis_open_sentinel(struct redis_server *r, const struct redis_server *primary, const char *settings);
void redis_prepare(struct redis_server *r); /* only the directory and the port; redis_start() follows */
void redis_close(struct redis_server *r);

void redis_start(struct redis_server *r, const char *settings); /* again, with the same port and directory */
void redis_kill(struct redis_server *r);                        /* SIGKILL */

/*
 * Runs a command, whose arguments are separated by spaces. Returns the response as text, with one line for each element of an
 * array. The text is valid until the next call. An error response fails the test.
 */
const char *redis_say(const struct redis_server *r, const char *format, ...) __attribute__((format(printf, 2, 3)));
/* Repeats a command until its response, which may be an error, contains text; fails the test after 30 seconds. */
void redis_until(const struct redis_server *r, const char *command, const char *text);

#endif
