/* SPDX-License-Identifier: MIT */
#ifndef DTSS_AUDIT_H
#define DTSS_AUDIT_H

#include <stddef.h>
#include <stdint.h>
#include <dtss/access.h>

/* The audit trail: which client changed what. See dtss_node_audit(3). */

#define DTSS_AUDIT_BYTES_DEFAULT 4194304 /* of each log: some 60,000 entries */
#define DTSS_AUDIT_BYTES_MIN 16384
#define DTSS_AUDIT_BYTES_MAX 67108864  /* The engine holds all logs in memory. */
#define DTSS_AUDIT_OBJECT_LEN_MAX 1023 /* Longer objects and other texts over DTSS_NAME_LEN_MAX are truncated. */

/* X(enumerator, value, name). Each log has its own retention, so a flood of entries in one cannot evict another's. */
#define DTSS_AUDIT_LOGS(X)                                                                                             \
	X(DTSS_AUDIT_LOAD, 1, "load")                 /* submissions, signals, schedule runs and closed groups */      \
	X(DTSS_AUDIT_UNPRIVILEGED, 2, "unprivileged") /* all other actions of submitters, workers and attempts */      \
	X(DTSS_AUDIT_CONTROL, 3, "control")           /* cancel, retry, hold, release and remove */                    \
	X(DTSS_AUDIT_ADMIN, 4, "admin")               /* schedules, workers, outboxes, tokens and invitations */

#define DTSS_AUDIT_LOG_ENUM(name, value, text) name = (value),
enum dtss_audit_log { DTSS_AUDIT_LOGS(DTSS_AUDIT_LOG_ENUM) DTSS_AUDIT_LOG_END };
#undef DTSS_AUDIT_LOG_ENUM

struct dtss_audit_config {
	size_t size;
	uint64_t bytes_max; /* of each log; 0: DTSS_AUDIT_BYTES_DEFAULT */
	/* Reports that the node has denied something on a link. name and address may be NULL. It must not call the node. */
	void (*denied)(void *ctx, const char *name, const char *address, const char *reason);
	void *ctx;
};

/* No text is NULL; one that does not apply is empty. */
struct dtss_audit_entry {
	uint64_t id; /* increases across all logs */
	int64_t wall_ns;
	uint64_t task;       /* the task whose attempt acted for its owner; 0: none */
	const char *actor;   /* the name of the principal; without one, the address; without either, "local" */
	const char *address; /* dtss_request.actor */
	const char *action;  /* "task.cancel" */
	const char *object;  /* a name, or task IDs such as "17-40,43" */
	const char *detail;
	uint32_t log; /* enum dtss_audit_log */
	uint32_t reserved;
};

struct dtss_audit_query {
	size_t size;
	uint64_t after;     /* only greater IDs */
	int64_t since_ns;   /* only from this time on */
	const char *actor;  /* matched exactly; NULL: any */
	uint64_t limit;     /* 1 to DTSS_LIST_MAX */
	const char *action; /* an action, or its first word, such as "schedule"; NULL: any */
	const char *object; /* a name, or one task ID; NULL: any */
};

/* A log from which retention has removed entries of the requested period. */
struct dtss_audit_gap {
	int64_t until_ns; /* the time of the latest entry that was removed */
	uint32_t log;     /* enum dtss_audit_log */
	uint32_t reserved;
};

struct dtss_audit_page {
	size_t size;
	const struct dtss_audit_entry *entries; /* by ID */
	size_t count;
	const struct dtss_audit_gap *gaps;
	size_t gap_count;
	uint64_t
		next; /* the value of after for the next page, which can follow an empty one; 0: this is the last page */
};

#endif
