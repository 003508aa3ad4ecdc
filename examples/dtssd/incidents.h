/* SPDX-License-Identifier: MIT */
#ifndef DTSSD_INCIDENTS_H
#define DTSSD_INCIDENTS_H

#include <dtss.h>

/* Log lines for the events that an operator asks about. Each kind has its own rate limit, so a flood hides no other kind. */
#define INCIDENT_LINES_MAX 10 /* per kind and window */
#define INCIDENT_WINDOW_S 60

enum incident_kind {
	INCIDENT_OFFLINE,
	INCIDENT_ONLINE,
	INCIDENT_LOST,
	INCIDENT_QUARANTINE,
	INCIDENT_DENIED,
	INCIDENT_KINDS
};

/* A zeroed structure is ready for use. */
struct incidents {
	struct incident_window {
		uint64_t start_ns;
		uint64_t count; /* including the suppressed ones */
	} windows[INCIDENT_KINDS];
};

struct exchange;
struct server;

/* Logs the event if it is an incident. */
void incidents_event(struct server *s, const struct dtss_event *event);
void incidents_denied(const struct exchange *x, const char *reason);
/* Logs how many lines were suppressed in the windows that have ended. */
void incidents_flush(struct server *s);

#endif
