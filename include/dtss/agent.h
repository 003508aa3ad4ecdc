/* SPDX-License-Identifier: MIT */
#ifndef DTSS_AGENT_H
#define DTSS_AGENT_H

#include <stddef.h>
#include <stdint.h>
#include <dtss/message.h>
#include <dtss/time.h>

/*
 * The worker's side: when to heartbeat, what to start, what to stop, what to report again until it is acknowledged, and
 * when to fence itself. No I/O, no clock, no processes: the driver does what the actions say and tells what happened.
 *
 *      message ──► dtss_agent_message() ──► START ──► driver journals, starts ──► dtss_agent_started()
 *                                           STOP  ──► driver signals              dtss_agent_ended() ◄── it ended
 *                                           SEND  ──► driver's transport
 *                                           FORGET ─► driver removes what it kept of the attempt
 *
 * An attempt stays listed in the heartbeats until its end is acknowledged. Its kill deadline is the sending time of the
 * last acknowledged heartbeat that listed it, or of the one that its assignment named, plus lease * 9/10 - grace: before
 * the scheduler can give it to another.
 */
struct dtss_agent;

enum dtss_agent_flag {
	DTSS_AGENT_LONG_POLL =
		1 /* the scheduler holds answers back until it has something to say or the time is up: so that
	                            it can always reach the agent, a heartbeat follows at once when none is unanswered */
};

/* The container tasks that an agent can run. */
enum dtss_containers_flag {
	DTSS_CONTAINERS_RUN = 1, /* its container engine works; the other flags have no effect without this one */
	DTSS_CONTAINERS_HOST_NETWORK = 2, /* it allows the host's network */
	DTSS_CONTAINERS_VOLUMES = 4       /* it allows some host paths as volumes */
};

/* Zero is the default, but name and incarnation must be there. Strings are copied. */
struct dtss_agent_config {
	size_t size;
	const char *name;
	uint64_t incarnation; /* greater than any before: max(wall ms at start, the journal's last + 1) */
	const char *address;
	const char *const *tags;
	size_t tag_count;
	const struct dtss_resource *resources;
	size_t resource_count;
	uint32_t max_tasks;     /* 0: 1 */
	uint32_t flags;         /* enum dtss_agent_flag */
	uint64_t kill_grace_ms; /* between STOP with force 0 and force 1 */
	uint64_t heartbeat_ms;  /* until the scheduler says otherwise */
	uint32_t release; /* DTSS_RELEASE: the program honours every field of a specification that its header has. It
	                           gets the tags that say so; 0: those of the first release alone */
	uint32_t reserved;
	const struct dtss_message *last; /* of the incarnation before this one: dtss_agent_last(); NULL: none */
};

enum dtss_agent_action_type {
	DTSS_AGENT_START =
		1, /* journal the intent, then start u.start; then dtss_agent_started() or dtss_agent_ended() */
	DTSS_AGENT_STOP = 2,   /* signal the attempt: force 0 SIGTERM, 1 SIGKILL, to all its processes */
	DTSS_AGENT_SEND = 3,   /* u.message to the scheduler */
	DTSS_AGENT_FORGET = 4, /* the end of u.forget was acknowledged, or nobody wants it any more */
	DTSS_AGENT_STALE =
		5, /* a newer incarnation is registered: everything is being stopped; end when dtss_agent_idle() */
	DTSS_AGENT_RESET = 6 /* the scheduler has another store: everything is being stopped, fences are forgotten */
};

struct dtss_agent_start {
	dtss_task_id task;
	uint64_t fence;
	uint32_t attempt;
	uint32_t reserved;
	const void *spec; /* dtss_spec_encode() */
	size_t spec_len;
};

/* Valid until the next call on the handle. */
struct dtss_agent_action {
	size_t size;
	uint32_t type; /* enum dtss_agent_action_type */
	uint32_t reserved;
	union {
		struct dtss_agent_start start;
		struct {
			dtss_task_id task;
			uint64_t fence;
			uint32_t force;
			uint32_t cause; /* enum dtss_cause: why it is stopped */
		} stop;
		struct {
			dtss_task_id task;
			uint64_t fence;
		} forget;
		const struct dtss_message *message;
	} u;
};

struct dtss_agent_stats {
	size_t size;
	uint32_t running; /* started and not ended */
	uint32_t held;    /* listed: running, starting, or ended and not yet acknowledged */
	uint64_t started;
	uint64_t ended;
	uint64_t fenced; /* stopped by their own deadline */
	uint64_t epoch;
	int64_t answered_ns; /* mono time of the last answer's heartbeat sending; -1: none yet */
};

#ifdef __cplusplus
DTSS_CXX_BEGIN
#endif

/* The first heartbeat is due at once. DTSS_E_INVALID, DTSS_E_TOO_BIG, DTSS_E_NOMEM. */
DTSS_API int dtss_agent_create(struct dtss_agent **ret_agent, const struct dtss_agent_config *cfg,
			       const struct dtss_mem *mem);
DTSS_API void dtss_agent_destroy(struct dtss_agent *a); /* NULL is fine */
/* ANSWER, ASSIGN or STOP. Those of a lower epoch, another incarnation or an older fence are dropped: 0. DTSS_E_NOMEM,
 * DTSS_E_INVALID (not a message for agents). */
DTSS_API int dtss_agent_message(struct dtss_agent *a, struct dtss_time now, const struct dtss_message *message);
/* The token with which the attempt acts for its task's owner, or NULL. It is valid as long as the specification in the
 * attempt's START action. Do not journal or log it. */
DTSS_API const char *dtss_agent_token(const struct dtss_agent *a, uint64_t fence);
/* The driver did start it. DTSS_E_NOT_FOUND: there is no such attempt (any more). */
DTSS_API int dtss_agent_started(struct dtss_agent *a, struct dtss_time now, uint64_t fence);
/* Call this when an attempt has ended or could not be started, and you have delivered or abandoned its output. If you have
 * received a STOP action for the attempt, the reason for that stop replaces the cause in outcome, even if the exit code is 0.
 * Only an outage outranks a timeout. Errors: DTSS_E_NOT_FOUND, DTSS_E_STATE (it has already ended), DTSS_E_INVALID. */
DTSS_API int dtss_agent_ended(struct dtss_agent *a, struct dtss_time now, uint64_t fence,
			      const struct dtss_outcome *outcome);
/* Cancels the run timeout of an attempt whose work has finished, but whose output is still being delivered. */
DTSS_API void dtss_agent_work_done(struct dtss_agent *a, uint64_t fence);
/* Call this just before dtss_agent_ended() if the work had finished before a STOP could reach it. The outcome then stands,
 * unless the reason for stopping was CANCEL or TIMEOUT. */
DTSS_API void dtss_agent_not_interrupted(struct dtss_agent *a, uint64_t fence);
/* Takes no more work; what still runs after grace_ms is stopped and reported as released. 0: at once. A later call may
 * shorten the grace, and never lengthens it. */
DTSS_API int dtss_agent_drain(struct dtss_agent *a, struct dtss_time now, uint64_t grace_ms);
/* Another number of slots, at once; 0 takes no work; running attempts are not touched. DTSS_E_TOO_BIG. */
DTSS_API int dtss_agent_resize(struct dtss_agent *a, struct dtss_time now, uint32_t max_tasks);
/* Replaces the offered resources. Running attempts continue. DTSS_E_INVALID, DTSS_E_TOO_BIG, DTSS_E_NOMEM. */
DTSS_API int dtss_agent_resources(struct dtss_agent *a, struct dtss_time now, const struct dtss_resource *resources,
				  size_t count);
/* Sets which container tasks the agent accepts from now on: enum dtss_containers_flag. A new agent accepts none. Running
 * attempts continue. DTSS_E_INVALID; DTSS_E_TOO_BIG: the agent has too many other tags. */
DTSS_API int dtss_agent_containers(struct dtss_agent *a, struct dtss_time now, uint32_t flags);
/* Records the digest of the attempt's image, such as "sha256:" and 64 digits. Call it before dtss_agent_started().
 * DTSS_E_INVALID, DTSS_E_NOT_FOUND, DTSS_E_STATE (the attempt has started or ended). */
DTSS_API int dtss_agent_image(struct dtss_agent *a, uint64_t fence, const char *digest);
/* Records the attempt's peak memory and CPU time. Call it before dtss_agent_ended(). DTSS_E_NOT_FOUND, DTSS_E_STATE (the attempt
 * has ended). */
DTSS_API int dtss_agent_usage(struct dtss_agent *a, uint64_t fence, uint64_t peak_bytes, uint64_t cpu_ms);
/* Encodes the agent's state for dtss_agent_restore(), and returns the length, which may exceed cap. */
DTSS_API size_t dtss_agent_save(const struct dtss_agent *a, void *buf, size_t cap);
/* Like dtss_agent_create(), but continues a saved agent with the same name and incarnation. Further errors: DTSS_E_CORRUPT,
 * DTSS_E_VERSION. */
DTSS_API int dtss_agent_restore(struct dtss_agent **ret_agent, const struct dtss_agent_config *cfg,
				const struct dtss_mem *mem, const void *data, size_t len);
/* There is a new connection: what was said over the one before may be lost, and is said again at once. */
DTSS_API void dtss_agent_again(struct dtss_agent *a, struct dtss_time now);
/* 1 when it lists nothing and has nothing to report. */
DTSS_API int dtss_agent_idle(const struct dtss_agent *a);
/* Whatever became due: deadlines first, then a heartbeat. After a suspend it is the first thing to call. Always 0. */
DTSS_API int dtss_agent_tick(struct dtss_agent *a, struct dtss_time now);
/* The monotonic time of the next tick, at once when it is not in the future; DTSS_NEVER. Each verb may change it. */
DTSS_API uint64_t dtss_agent_next_ns(const struct dtss_agent *a);
/* 1 and an action, or 0. */
DTSS_API int dtss_agent_next_action(struct dtss_agent *a, struct dtss_agent_action *ret_action);
/* How long it stood still in all, by what it was called too late. Then it asks before it stops what has no lease. */
DTSS_API uint64_t dtss_agent_stood_ns(const struct dtss_agent *a);
/* Until when what runs here may go on without a scheduler, on the monotonic clock, since one went in good order or its
 * addresses refuse; 0: none is known to be away. refused_ns: when a connection was begun that every address refused at which
 * there may be one; that counts if the last answer allowed it. 0: none was. */
DTSS_API uint64_t dtss_agent_alone(struct dtss_agent *a, struct dtss_time now, uint64_t refused_ns);
/* The URL of member i of the cluster, as the leader has listed it; NULL after the last one. Valid until the next
 * dtss_agent_message(). */
DTSS_API const char *dtss_agent_member(const struct dtss_agent *a, size_t i);
/* The member at this URL refused a connection, or responded that it knows no leader. asked_ns is when that request began. Once
 * every member has done so, leases are renewed from the oldest of these requests, for at most the leader's grace_ms. A URL
 * that is not a member's has no effect. */
DTSS_API void dtss_agent_not_leader(struct dtss_agent *a, struct dtss_time now, const char *url, uint64_t asked_ns);
/* Likewise for a member that responded that it does not lead, and named leader_url as the leader; NULL: it knows none. A named
 * leader must itself respond that it does not lead, because a firewall can refuse connections in its place. */
DTSS_API void dtss_agent_standby(struct dtss_agent *a, struct dtss_time now, const char *url, const char *leader_url,
				 uint64_t asked_ns);
/* For a driver that ends, when all processes have, before everything is acknowledged: the next incarnation reports what stands
 * in it. Valid until the next call; NULL: there is nothing to report. */
DTSS_API const struct dtss_message *dtss_agent_last(struct dtss_agent *a);
/* The release of the scheduler that answered last, as DTSS_RELEASE; 0: not yet known. */
DTSS_API uint32_t dtss_agent_scheduler_release(const struct dtss_agent *a);
DTSS_API void dtss_agent_stats(const struct dtss_agent *a, struct dtss_agent_stats *ret_stats);

#ifdef __cplusplus
DTSS_CXX_END
#endif
#endif
