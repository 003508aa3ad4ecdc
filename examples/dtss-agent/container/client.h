/* SPDX-License-Identifier: MIT */
#ifndef AGENT_CONTAINER_CLIENT_H
#define AGENT_CONTAINER_CLIENT_H

#include <curl/curl.h>
#include <jansson.h>
#include <stddef.h>
#include <stdint.h>

#define ENGINE_API_VERSION "1.41"

/*
 * A client for the Docker Engine API, which Podman also serves. No function blocks. The owner of a request looks at its
 * state after each engine_client_step().
 */
struct engine_client {
	CURLM *multi;
	int fd;            /* an epoll descriptor: when it is readable, call engine_client_step() */
	uint64_t timer_ns; /* when to call engine_client_step() at the latest; DTSS_NEVER: no deadline */
	char *socket;      /* the path of the engine's socket */
	char version[8];   /* the API version in the path of each request, such as "1.41"; "": none */
};

enum engine_request_state { ENGINE_IDLE, ENGINE_BUSY, ENGINE_DONE };

struct engine_call {
	const char *method;  /* "GET", "POST" or "DELETE" */
	const char *path;    /* escaped, and without the version: "/images/create?fromImage=alpine&tag=3" */
	const json_t *body;  /* NULL: none */
	const char *header;  /* one more header line, or NULL */
	uint64_t timeout_ms; /* for the whole request; 0: none */
	/*
	 * If this is set, a 2xx response is not collected. Each of its lines is passed here as it arrives, without the line
	 * ending and with a NUL after it. The function must not call the client.
	 */
	void (*on_line)(void *ctx, const char *line, size_t len);
	void *ctx;
};

/* A zeroed request is idle. It can be used again and again, and must not move while it is busy. */
struct engine_request {
	enum engine_request_state state;
	long status;                 /* the HTTP status; 0: there was no complete response, and error has the reason */
	char error[CURL_ERROR_SIZE]; /* unless the status is 2xx: the engine's "message", or the transport error */
	int timed_out;               /* status is 0 because timeout_ms has passed */
	char *response;              /* the body with a NUL after it, or NULL */
	size_t len;
	/* The remaining fields are private. */
	size_t cap;
	CURL *easy;
	struct curl_slist *headers;
	void (*on_line)(void *ctx, const char *line, size_t len);
	void *ctx;
};

/* Does not connect yet. The client must not move. Returns 0, or -1 if memory or descriptors are short. */
int engine_client_init(struct engine_client *client, const char *socket_path);
/* Call engine_request_fini() on all requests first. */
void engine_client_fini(struct engine_client *client);
/* Lets all requests make progress. Returns the number of requests that have become ENGINE_DONE. */
int engine_client_step(struct engine_client *client, uint64_t now_ns);

/* Cancels the previous use of the request, and copies the call. A request that cannot begin is ENGINE_DONE with status 0. */
void engine_request_begin(struct engine_client *client, struct engine_request *request, const struct engine_call *call);
/* Returns the parsed response, which the caller releases, or NULL if it is not JSON. */
json_t *engine_request_json(const struct engine_request *request);
/* Closes the connection of a busy request, frees everything and leaves the request idle. */
void engine_request_fini(struct engine_client *client, struct engine_request *request);

#endif
