/* SPDX-License-Identifier: MIT */
#include "dtssd/api/past.h"

#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include "common/os/wakeup.h"
#include "dtssd/http/server.h"

/*
 *	loop ── past_explain() ──► thread: replays, explains ── wakeup ──► loop: past_answer() ──► reply
 *
 * The thread has the job for itself until it has written to the descriptor; the exchange is the loop's alone.
 */
struct past {
	pthread_t thread;
	struct wakeup done;
	struct exchange *exchange; /* NULL: nobody waits any more */
	const char *trace;
	dtss_task_id task;
	uint64_t seq;
	uint64_t cell;
	int is_paused; /* 1: too many tasks are unfinished for the trace to record */
	/* what comes out */
	struct problem problem; /* code 0: none */
	struct text text;
};

static int past_refuse(struct past *p, int rc, const char *message)
{
	return problem_set(&p->problem, rc, "%s", message[0] ? message : dtss_strerror(rc));
}

/* The engine no longer holds the task, or never did. */
static int past_gone(struct past *p, struct dtss_sched *sched, struct dtss_explanation *e)
{
	struct dtss_stats stats = { .size = sizeof stats };

	dtss_sched_stats(sched, &stats);
	if (p->task.v - DTSS_CELL_FIRST_ID(p->cell) >= stats.totals[0])
		return problem_set(&p->problem, DTSS_E_NOT_FOUND, "task %llu did not exist at event %llu",
				   (unsigned long long)p->task.v, (unsigned long long)p->seq);
	memset(e, 0, sizeof *e);
	e->why = DTSS_WHY_FINISHED;
	e->text = "the task had already finished at that time";
	return 0;
}

static int past_look(struct past *p, struct dtss_replay *replay)
{
	struct dtss_replay_info info = { .size = sizeof info };
	struct dtss_explanation e = { .size = sizeof e };
	char message[PROBLEM_SENTENCE_MAX] = "";
	int rc = dtss_replay_path(replay, p->trace, p->seq, message, sizeof message);

	if (rc == DTSS_E_NOT_FOUND && p->is_paused)
		return problem_set(
			&p->problem, rc,
			"event %llu was not recorded: the trace is paused until there are fewer unfinished tasks",
			(unsigned long long)p->seq);
	if (rc != 0)
		return past_refuse(p, rc, message);
	dtss_replay_info(replay, &info);
	rc = dtss_sched_explain(dtss_replay_sched(replay), info.now, p->task, &e);
	if (rc == DTSS_E_NOT_FOUND)
		rc = past_gone(p, dtss_replay_sched(replay), &e);
	else if (rc != 0)
		rc = past_refuse(p, rc, "");
	if (rc != 0)
		return rc;
	json_write(&p->text, &json_explained,
		   &(struct json_explained){ .task = p->task, .why = &e, .at = p->seq, .at_ns = info.now.wall_ns });
	return 0;
}

static void *past_run(void *arg)
{
	struct past *p = arg;
	struct dtss_replay *replay = NULL;
	int rc = dtss_replay_create(&replay, NULL);

	if (rc != 0)
		past_refuse(p, rc, "");
	else
		past_look(p, replay);
	dtss_replay_destroy(replay);
	wakeup_send(&p->done);
	return NULL;
}

/* Its client has left; the thread goes on, and nobody hears of it. */
static void past_leave(void *state)
{
	((struct past *)state)->exchange = NULL;
}

static void past_free(struct server *s)
{
	struct past *p = s->past;

	s->past = NULL;
	wakeup_close(&p->done);
	text_fini(&p->text);
	free(p);
}

static int past_begin(struct exchange *x, uint64_t id, uint64_t seq)
{
	struct dtss_node_info info = { .size = sizeof info };
	struct past *p = calloc(1, sizeof *p);

	if (!p)
		return DTSS_E_NOMEM;
	dtss_node_info(x->server->node, &info);
	p->is_paused = info.trace_error == DTSS_E_FULL;
	p->exchange = x;
	p->trace = x->server->trace;
	p->task.v = id;
	p->seq = seq;
	p->cell = x->server->sched->cell;
	if (wakeup_open(&p->done) != 0 || pthread_create(&p->thread, NULL, past_run, p) != 0) {
		wakeup_close(&p->done);
		free(p);
		return DTSS_E_AGAIN;
	}
	x->server->past = p;
	x->state = p;
	x->release = past_leave;
	return 0;
}

void past_explain(struct exchange *x, uint64_t id, uint64_t seq)
{
	struct dtss_sched *sched = dtss_node_sched(x->server->node);
	struct dtss_stats stats = { .size = sizeof stats };
	char expected[PROBLEM_EXPECTED_MAX];
	struct problem p = { 0 };
	int rc = 0;

	if (sched)
		dtss_sched_stats(sched, &stats);
	if (!x->server->trace) {
		rc = problem_set(&p, DTSS_E_UNSUPPORTED,
				 "this scheduler does not record a trace; enable it with --trace, see dtssd.conf(5)");
	} else if (sched && seq > stats.seq) {
		snprintf(expected, sizeof expected, "an existing event number, 1 to %llu",
			 (unsigned long long)stats.seq);
		rc = problem_field(&p, DTSS_E_INVALID, "at", expected);
	} else if (x->server->past) {
		rc = problem_set(&p, DTSS_E_AGAIN, "another request is replaying the trace; try again shortly");
	} else {
		rc = past_begin(x, id, seq);
		if (rc != 0)
			problem_set(&p, rc, "%s", dtss_strerror(rc));
	}
	if (rc != 0)
		reply_problem(x, &p);
}

int past_fd(const struct server *s)
{
	return s->past ? s->past->done.fd : -1;
}

void past_answer(struct server *s)
{
	struct past *p = s->past;
	struct exchange *x;

	if (!p || !wakeup_take(&p->done))
		return;
	pthread_join(p->thread, NULL);
	x = p->exchange;
	if (x) {
		x->release = NULL;
		x->state = NULL;
		if (p->problem.code != 0)
			reply_problem(x, &p->problem);
		else
			reply_written(x, MHD_HTTP_OK, &p->text);
	}
	past_free(s);
}

void past_close(struct server *s)
{
	if (!s->past)
		return;
	pthread_join(s->past->thread, NULL);
	past_free(s);
}
