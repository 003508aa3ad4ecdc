/* SPDX-License-Identifier: MIT */
#ifndef DTSS_ACCESS_H
#define DTSS_ACCESS_H

#include <stddef.h>
#include <stdint.h>
#include <dtss/task.h>

/*
 * Access control. A server authenticates its client and passes the resulting principal to the node, with each request
 * (struct dtss_request) or once for a link (struct dtss_guest_config). The node authorises it. See dtss_security(7).
 */

/* X(enumerator, value, name) */
#define DTSS_ROLES(X)                                                                                                  \
	X(DTSS_ROLE_ADMIN, 1, "admin")         /* everything */                                                        \
	X(DTSS_ROLE_OPERATOR, 2, "operator")   /* all tasks, schedules and workers, but no tokens */                   \
	X(DTSS_ROLE_SUBMITTER, 3, "submitter") /* submits to its queues; reads and controls what it owns */            \
	X(DTSS_ROLE_READER, 4, "reader")       /* reads its queues, without environment values or payloads */          \
	X(DTSS_ROLE_WORKER, 5, "worker")       /* only its own name, attempts and queues */

#define DTSS_ROLE_ENUM(name, value, text) name = (value),
enum dtss_role { DTSS_ROLES(DTSS_ROLE_ENUM) DTSS_ROLE_END };
#undef DTSS_ROLE_ENUM

/* An authenticated client. All names are matched exactly. */
struct dtss_principal {
	size_t size;
	const char *name; /* 1 to DTSS_OWNER_LEN_MAX bytes; the owner of the tasks and schedules that it creates */
	uint32_t role;    /* enum dtss_role; 0: no rights */
	uint32_t reserved;
	const char *const *queues; /* the queues of a submitter, reader or worker */
	size_t queue_count;        /* at most DTSS_PRINCIPAL_QUEUES_MAX; 0: all queues */
	const char *const *users;  /* the accounts that a submitter may request in dtss_task_spec.user */
	size_t user_count;         /* at most DTSS_PRINCIPAL_USERS_MAX; 0: none */
	/* An attempt that acts for its task's owner: the principal is valid only while this attempt holds its lease. */
	dtss_task_id task; /* 0: not an attempt */
	uint64_t fence;
	const char *actor; /* the client's own name, if it acts for the owner in name; otherwise NULL */
};

enum dtss_right {
	DTSS_RIGHT_READ = 1,
	DTSS_RIGHT_CONTROL = 2, /* change the object; for a queue, submit to it */
	DTSS_RIGHT_WORK = 3     /* act as that worker, or as a worker of that queue, task or file trigger */
};

/* A principal also has the worker names that continue its own name with this mark, such as "web~2". */
#define DTSS_WORKER_SUFFIX_MARK '~'

/* The task and the worker of an event. A string is empty if there is none, or if the object no longer exists. */
struct dtss_event_info {
	const char *name; /* of the task, as are the next four */
	const char *queue;
	const char *group;
	const char *schedule;
	const char *owner;
	const char *worker;
	uint64_t array; /* the ID of the array whose index the task is; 0: none */
};

struct dtss_schedule;
struct dtss_worker_view;

#ifdef __cplusplus
extern "C" {
#endif

/* For data that a server does not get from dtss_node_request(). Each returns 1 if the principal has the right, or is NULL. */
DTSS_API int dtss_principal_may_queue(const struct dtss_principal *principal, uint32_t right, const char *queue);
DTSS_API int dtss_principal_may_task(const struct dtss_principal *principal, uint32_t right,
				     const struct dtss_task_view *task);
DTSS_API int dtss_principal_may_worker(const struct dtss_principal *principal, uint32_t right,
				       const struct dtss_worker_view *worker);
DTSS_API int dtss_principal_may_schedule(const struct dtss_principal *principal, uint32_t right,
					 const struct dtss_schedule *schedule);
/* Returns 1 if the principal may read the event, or is NULL. */
DTSS_API int dtss_principal_may_event(const struct dtss_principal *principal, const struct dtss_event_info *info);
/* Removes the fields that the principal may not see. env has room for spec->env_count pairs, and may be spec->env. */
DTSS_API void dtss_principal_redact(const struct dtss_principal *principal, struct dtss_task_spec *spec,
				    struct dtss_pair *env);

#ifdef __cplusplus
}
#endif

#endif
