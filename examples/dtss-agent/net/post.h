/* SPDX-License-Identifier: MIT */
#ifndef AGENT_POST_H
#define AGENT_POST_H

#include <stddef.h>
#include <stdint.h>
#include <curl/curl.h>
#include <dtss/limits.h>
#include <dtss/tls.h>
#include "common/sharing/near.h"

#define POST_POLL_HEADERS 2

/* Fields that requests may still point to, though newer ones have others. */
struct post_past {
	struct post_past *next;
	struct curl_slist *headers[2];
};

/* Requests under way to one scheduler. */
struct post_client {
	CURLM *multi;
	struct post_past *past;                /* one for each change of the token */
	struct curl_slist *headers[2];         /* for JSON, for bytes */
	char *base;                            /* http://HOST:PORT */
	struct post *busy;                     /* the requests to base that are in flight */
	int clustered;                         /* a response has shown that the scheduler is one of several */
	uint64_t failed_ns;                    /* when a request last got no response */
	uint64_t stale_ms;                     /* when a connection last proved silent; see curl_avoid_stale() */
	int tls_failed;                        /* 1: a request to base has had a TLS failure; the owner clears it */
	struct dtss_tls_config tls;            /* resolved; the caller sets it after post_client_init() */
	char *poll_headers[POST_POLL_HEADERS]; /* lines that only polls send, or NULL; the caller sets and owns them */
	struct near near;                      /* whoever serves a file; or none */
};

enum post_state { POST_IDLE, POST_BUSY, POST_DONE, POST_CONNECTED };

/* One request, used again and again. Its state is asked for, nobody is called. */
struct post {
	CURL *easy;
	enum post_state state;
	struct post *next, **link; /* in the client's busy list; link is NULL otherwise */
	int connect_only;
	int has_timed_out;     /* 1: this or an earlier request has. */
	long status;           /* of HTTP; 0: there was no answer, then error says why */
	const char *tls_cause; /* error, if dtss_tls_explain() has written it; otherwise NULL */
	int refused;           /* every address of the server refused the connection */
	uint64_t begun_ns;
	char address[128];                    /* where the connection came in, as the server says */
	char leader[DTSS_MEMBER_URL_MAX + 1]; /* from a scheduler that does not lead: the leader's URL, or "none" */
	char artifacts[2];                    /* not empty if the response has ARTIFACTS_HEADER */
	char incomplete[2];                   /* likewise for INCOMPLETE_HEADER */
	uint64_t retry_after_ms;              /* when the server wants to be asked again; 0: it does not say */
	char error[CURL_ERROR_SIZE];
	struct curl_slist key;                     /* a header that it has before the others; data NULL: none */
	struct curl_slist more[POST_POLL_HEADERS]; /* likewise */
	char *body;                                /* what is sent; owned */
	char *response;                            /* what came, with a NUL behind it */
	size_t len;
	size_t cap;
};

enum post_content { POST_JSON = 0, POST_BYTES = 1 };

/* 0, or -1: no memory. token "": none. */
int post_client_init(struct post_client *client, const char *server, const char *token);
/* For requests that begin from now on. 0, or -1: no memory, and nothing has changed. */
int post_client_token(struct post_client *client, const char *token);
/* Sends requests to another URL from now on. Those in flight fail, so that their owners repeat them. 0, or -1: no memory. */
int post_client_move(struct post_client *client, const char *base);
/*
 * Reports that a connection has been silent since this time. Later requests avoid the connections that are idle now, unless an
 * earlier report already covers that silence.
 */
void post_client_silent(struct post_client *client, uint64_t since_ns);
/* The header line that shows the token; NULL: there is none. */
const char *post_client_authorization(const struct post_client *client);
void post_client_fini(struct post_client *client);
/* Lets everything make progress, and marks what is done: so many. */
int post_step(struct post_client *client);

/* body is taken over, also on failure; NULL: it is a GET. 0, or -1: not begun. */
int post_begin(struct post_client *client, struct post *post, const char *path, enum post_content content, char *body,
	       size_t len, long timeout_ms);
/* Like post_begin(), for data. It times out only after POST_TIMEOUT_MS below HTTP_BODY_RATE, in either direction. */
int post_transfer(struct post_client *client, struct post *post, const char *path, char *body, size_t len);
/* A GET of any URL, with or without the token. post_client_move() does not affect it. 0, or -1: not begun. */
int post_get(struct post_client *client, struct post *post, const char *url, int with_token, long timeout_ms);
/* Only connects, for curl_easy_send(): a new post becomes POST_CONNECTED until post_fini(), or POST_DONE with an error. */
int post_connect(struct post_client *client, struct post *post);
/* It has failed, and so many in a row before it: when to try again. Ever later, and not before the server wants it. */
uint64_t post_again_ns(const struct post *post, uint32_t *failures, uint64_t now_ns);
/* 1: what answered was the server itself, by what it says of the connection, and no proxy in front of it. */
int post_direct(const struct post *post);
void post_cancel(struct post_client *client, struct post *post);
void post_fini(struct post_client *client, struct post *post);
/* Copies the value of the header line "NAME: VALUE" CR LF, which has end bytes, if the line begins with that prefix. */
void post_field_value(const char *line, size_t end, const char *prefix, char *value, size_t cap);

#endif
