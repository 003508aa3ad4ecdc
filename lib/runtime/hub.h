/* SPDX-License-Identifier: MIT */
#ifndef HUB_H
#define HUB_H

#include <dtss.h>

/*
 * A node with a lock and a thread of its own, for languages whose threads may stand still for long: whatever they do, the
 * thread keeps the leases of what they work on.
 *
 *      any thread ── hub_submit(), hub_take(), ... ──► lock ─► node ◄─ lock ◄── the hub's thread, which waits for the node
 *
 * Each function may be called by any thread, and waits without the lock. Structs are flat, so that other languages can read them.
 * 0, a count or a negative error of the library; then message, of HUB_MESSAGE_MAX bytes or NULL, has a sentence.
 */
struct hub;

#define HUB_MESSAGE_MAX 512
#define HUB_STOPPED 75 /* the exit code of a process that was ended to stop its task */

struct hub_config {
	const char *path; /* as in struct dtss_node_config, all of these; NULL: in memory */
	const char *token;
	const char *worker;
	const char *const *tags;
	size_t tag_count;
	uint32_t dies; /* 1: a task that has to be stopped is reported as that, and the process ends */
};

/* An attempt to work on. */
struct hub_work {
	uint64_t task;
	uint64_t fence;
	uint32_t attempt;
	uint32_t reserved;
	size_t len;
	const void *payload;
	const char *name;
	struct hub_work *next; /* the hub's */
};

struct hub_task {
	uint32_t state; /* enum dtss_task_state */
	uint32_t cause; /* enum dtss_cause */
	uint32_t attempts;
	int32_t exit_code; /* of the last of them, as its detail */
	char name[256];
	char detail[256];
};

struct hub_text {
	size_t len;
	char text[65536];
};

int hub_open(struct hub **ret_hub, const struct hub_config *cfg, char *message);
/* Waits that long for the ends of attempts to be stored, and returns how many are not. */
int hub_flush(struct hub *hub, int timeout_ms);
/* Calls that wait, and all later ones, return DTSS_E_CLOSED. */
void hub_close(struct hub *hub);
/* Frees a hub that is closed, once no call is under way. */
void hub_destroy(struct hub *hub);
/* After fork(), in the child: its copy is the parent's, and is left alone but for the descriptors. */
void hub_forked(struct hub *hub);

/* ---- asking: ask.c ---- */

int hub_submit(struct hub *hub, const struct dtss_task_spec *specs, size_t count, uint64_t *ret_ids, char *message);
int hub_check(const struct dtss_task_spec *spec, char *message); /* as dtss_spec_check() */
int hub_task(struct hub *hub, uint64_t task, struct hub_task *ret_task);
/* Returns when the task has ended, or after that time: then with a state that is not terminal. */
int hub_wait(struct hub *hub, uint64_t task, int timeout_ms, struct hub_task *ret_task);
int hub_result(struct hub *hub, uint64_t task, struct hub_text *ret_text); /* DTSS_E_NOT_FOUND: it left none */
int hub_why(struct hub *hub, uint64_t task, struct hub_text *ret_text);
int hub_cancel(struct hub *hub, uint64_t task, char *message);
int hub_schedule(struct hub *hub, const struct dtss_schedule *schedule, char *message);
/* How many tasks of the group are in each state; [0]: all. ret_tasks has room for DTSS_TASK_STATES. */
int hub_group(struct hub *hub, const char *name, uint64_t *ret_tasks);
/* 1: there are tasks that this worker could run, or that run somewhere; 0: none. One that is to begin later is none. */
int hub_left(struct hub *hub);

/* ---- for event loops: wait.c ---- */

int hub_watch_fd(struct hub *hub); /* it can be read when a task has ended that is watched */
int hub_watch(struct hub *hub,
	      uint64_t task); /* from now on; ask about it once afterwards, since it may have ended before */
int hub_watched(struct hub *hub, uint64_t *ret_tasks, int max); /* those that have ended, each once */

/* ---- working: work.c ---- */

/* 1 and an attempt, which is given back to hub_free(); 0: there was none in that time, or it has no slots. */
int hub_take(struct hub *hub, int timeout_ms, struct hub_work **ret_work);
void hub_free(struct hub_work *work);
/* Its end is stored in the background. Without a detail it has succeeded, and text is its result or NULL. With one it has
 * failed, and text goes to its stderr. */
int hub_finish(struct hub *hub, uint64_t task, uint64_t fence, const char *text, size_t len, const char *detail);
int hub_give_back(struct hub *hub, uint64_t fence); /* it is for another worker, and has not failed */
int hub_stopping(struct hub *hub, uint64_t fence);  /* as dtss_node_stopping() */
/* It works on so many attempts at a time, and keeps prefetch more at hand. With no slots, those are given back. */
int hub_slots(struct hub *hub, uint32_t slots, uint32_t prefetch);
/* As dtss_node_recall() and dtss_node_record(). */
int hub_recall(struct hub *hub, uint64_t fence, const char *name, struct hub_text *ret_text);
int hub_record(struct hub *hub, uint64_t fence, const char *name, const char *value, size_t len);

#endif
