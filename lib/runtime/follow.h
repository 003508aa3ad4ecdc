/* SPDX-License-Identifier: MIT */
#ifndef DTSS_RUNTIME_FOLLOW_H
#define DTSS_RUNTIME_FOLLOW_H

#include "runtime/impl.h"

/*
 * The rules for reading, awaiting and cancelling a task, which stands for its newest manual retry. They choose one request
 * after another, so that both a blocking thread and the hub's turns can apply them.
 */

enum hub_goal {
	HUB_GOAL_STATE,  /* reads the task */
	HUB_GOAL_RESULT, /* also reads its result, if it has succeeded */
	HUB_GOAL_CANCEL
};

enum hub_step { HUB_STEP_GET, HUB_STEP_GET_CULPRIT, HUB_STEP_READ_RESULT, HUB_STEP_CONFIRM_NO_RESULT, HUB_STEP_CANCEL };

enum hub_verdict {
	HUB_ENDED,      /* The task has ended. For HUB_GOAL_CANCEL, it was too late. */
	HUB_UNFINISHED, /* To wait, continue after the task's completion. */
	HUB_CANCELLED,
	HUB_CONTINUE,
	HUB_CONTINUE_LATER /* after a pause, because no completion will be reported */
};

/* The caller sets the first group of fields, and zeroes the rest. */
struct hub_follow {
	uint64_t task; /* It changes to the newest retry so far. */
	enum hub_goal goal;
	int stops_at_success; /* 1: a task that has succeeded does not stand for its retry */
	int awaits_revival; /* 1: a skipped task is read again for a while if its failed dependency has been retried */

	enum hub_step step;  /* the next request */
	uint32_t state;      /* of the last task that was read, other than a failed dependency */
	uint64_t culprit;    /* of that task */
	uint64_t retried_by; /* of the last task that was read, including a failed dependency */
	int skips;           /* how often this task was read as skipped */
	uint64_t skipped_ns; /* the first such time */
	int refusals;        /* of the cancellation of this task */
	char *result;        /* with a NUL after it, and "" if the task has none. The caller frees it. */
	size_t result_len;
};

/* A task's progress. */
struct hub_report {
	uint64_t done, total;
	char message[DTSS_PROGRESS_MESSAGE_LEN_MAX + 1];
};

/* Fills in the next request. */
void hub_follow_request(const struct hub_follow *follow, struct dtss_request *ret_request);
/* Call it from that request's keep function. Returns 1 if the response is the followed task, and only then sets *ret_task. */
int hub_follow_keep(struct hub *hub, struct hub_follow *follow, const struct dtss_answer *answer,
		    struct hub_task *ret_task);
/* Takes the result of that request, and returns an enum hub_verdict or an error. After an error, the request may be repeated. */
int hub_follow_advance(struct hub_follow *follow, int error);

/* Makes the requests with ask, whose keep function calls hub_follow_keep(). Returns one of the first three verdicts, or an error. */
int hub_follow_ask(struct hub *hub, struct hub_follow *follow, struct hub_ask *ask);
/* The same, for a caller that needs no more than follow has. message is as in hub.h. */
int hub_follow_run(struct hub *hub, struct hub_follow *follow, char *message);

#define HUB_READS_MAX 64 /* of one hub_read_results() */

/* One task of hub_read_results(). The caller sets follow.task, zeroes the rest, and frees follow.result. */
struct hub_read {
	struct hub_follow follow;
	struct hub_task task;
	int verdict; /* HUB_ENDED, HUB_UNFINISHED or an error, whose reason is in ask */
	struct hub_ask ask;
};

/* Reads the tasks, and the results of those that have succeeded. Their requests share round trips. */
void hub_read_results(struct hub *hub, struct hub_read *reads, size_t count);

/* Returns 1 if this error of a read says nothing about the task, so that a watch has to read it again. */
int hub_watch_outlasts(int error);
/* Returns 1 if the task reports other progress than *last, and then updates *last. */
int hub_report_update(struct hub_report *last, const struct hub_task *task);

#endif
