/* SPDX-License-Identifier: MIT */
#ifndef DTSSD_INCIDENTS_H
#define DTSSD_INCIDENTS_H

#include <dtss.h>

/* Log lines for the events that an operator asks about. Each kind has its own rate limit, so a flood hides no other kind. */
#define INCIDENT_LINES_MAX 10 /* per kind and window */
#define INCIDENT_WINDOW_S 60

enum incident_kind {
	INCIDENT_OFFLINE,
	INCIDENT_EXITED, /* This kind and the next are part of every deploy, so they are no warnings. */
	INCIDENT_ONLINE,
	INCIDENT_LOST,
	INCIDENT_QUARANTINE,
	INCIDENT_DENIED,    /* The client has no valid credential. */
	INCIDENT_FORBIDDEN, /* The client has no right to do it. */
	INCIDENT_HANDSHAKE,
	INCIDENT_KINDS
};

/* A zeroed structure is ready for use. */
struct incidents {
	struct incident_window {
		uint64_t start_ns;
		uint64_t count; /* including the suppressed ones */
	} windows[INCIDENT_KINDS];
	uint64_t totals[INCIDENT_KINDS]; /* since the start, for metrics */
	int suggests_long_job_ms;        /* The setting is unset, and would have an effect. */
	uint64_t suggestion_ns;          /* It is not suggested again before this time. */
};

struct exchange;
struct server;

/* Logs the event if it is an incident. */
void incidents_event(struct server *s, const struct dtss_event *event);
/* Logs a rejected HTTP request. Call it after replying 401; with any other status, the request counts as forbidden. */
void incidents_denied(const struct exchange *x, const char *reason);
void incidents_forbidden(const struct exchange *x, const struct dtss_answer *answer); /* The node has denied it. */
/* Logs a rejection on a link, as INCIDENT_DENIED or INCIDENT_FORBIDDEN. name and address may be NULL. */
void incidents_link(struct server *s, enum incident_kind kind, const char *name, const char *address,
		    const char *reason);
void incidents_handshake(struct server *s, const char *address, const char *reason);
/* Logs how many lines were suppressed in the windows that have ended. */
void incidents_flush(struct server *s);

#endif
