/* SPDX-License-Identifier: MIT */
#include "sim/checker/judge_recovery.h"
#include "sim/sim.h"

/*
 * The only client after a promotion. The ordinary clients stop, because their tasks may no longer exist. This one submits a
 * task, waits until it has finished, and starts again. The run ends when a task submitted after the faults has finished.
 */
#define FORK_TIMEOUT_NS (2 * SIM_S)
#define FORK_TASKS_MAX 24 /* while there are faults */

enum fork_step { FORK_UNCORDON, FORK_SUBMIT, FORK_GET };

void client_fork_begin(struct sim *s)
{
	for (uint32_t i = 0; i < s->client_count; i++)
		s->wake_ns[SIM_PLACE_CLIENTS + i] = DTSS_NEVER;
	s->wake_ns[SIM_PLACE_CLIENTS] = s->fork_client.next_ns = s->true_ns + SIM_S;
	s->replied = 1;
}

void client_fork_turn(struct sim *s)
{
	struct sim_fork_client *c = &s->fork_client;
	struct sim_call call = { .ask = ASK_FORK, .timeout_ns = FORK_TIMEOUT_NS };

	if (c->step == FORK_SUBMIT && s->faults_on && c->submitted >= FORK_TASKS_MAX) {
		c->next_ns = s->faults_end_ns + 1;
		return;
	}
	if (c->step == FORK_SUBMIT)
		c->after_faults = !s->faults_on;
	call.kind = c->step;
	call.arg = c->task;
	c->next_ns = DTSS_NEVER;
	net_call(s, 0, s->clients[0].scheduler, &call);
}

/* The operator takes longer than the leader's wait for its agents, which would otherwise hide a missing pause. */
static void fork_resume(struct sim *s, uint32_t scheduler)
{
	struct dtss_node *node = s->schedulers[scheduler].node;

	if (!scheduler_leads(s, scheduler) || dtss_node_paused(node) != DTSS_PAUSE_OPERATOR)
		return;
	judge_restore_resume(s);
	sim_say(s, SIM_PLACE_SCHEDULERS + scheduler, "the operator resumes it");
	/* If this fails or is not stored, the client's next request finds the pause again. */
	(void)dtss_node_resume(node, clock_now(s, SIM_PLACE_SCHEDULERS + scheduler));
}

int client_fork_deliver(struct sim *s, uint32_t scheduler, const struct sim_call *call, uint64_t token)
{
	struct dtss_task_spec spec = { .size = sizeof spec, .payload = "work", .payload_len = 4, .priority = 100 };
	struct dtss_request r = { .size = sizeof r, .token = token };

	fork_resume(s, scheduler);
	spec.queue = client_retains(s) ? "kept" :
					 NULL; /* Retention could remove it before the client has seen it finish. */
	if (call->kind == FORK_UNCORDON) {     /* The first worker can run every task. */
		r.type = DTSS_REQUEST_UNCORDON;
		r.u.worker = s->workers[0].name;
	} else if (call->kind == FORK_SUBMIT) {
		r.type = DTSS_REQUEST_SUBMIT;
		r.u.submit.specs = &spec;
		r.u.submit.count = 1;
	} else {
		r.type = DTSS_REQUEST_GET;
		r.u.task.v = call->arg;
	}
	return dtss_node_request(s->schedulers[scheduler].node, clock_now(s, SIM_PLACE_SCHEDULERS + scheduler), &r);
}

void client_fork_pack(const struct dtss_answer *a, struct sim_reply *ret_reply)
{
	ret_reply->result = a->result;
	if (a->result == 0 && a->type == DTSS_REQUEST_SUBMIT && a->u.submit.count > 0)
		ret_reply->next = a->u.submit.ids[0].v;
	if (a->result == 0 && a->type == DTSS_REQUEST_GET)
		ret_reply->state = a->u.task->state;
}

static void fork_decided(struct sim *s, const struct sim_call *call, const struct sim_reply *reply)
{
	struct sim_fork_client *c = &s->fork_client;

	if (c->step == FORK_UNCORDON && (reply->result == 0 || reply->result == DTSS_E_NOT_FOUND)) {
		c->step = c->task ? FORK_GET : FORK_SUBMIT;
	} else if (c->step == FORK_SUBMIT && reply->result == 0) {
		judge_fork_acknowledged(s, reply->next);
		c->task = reply->next;
		c->submitted++;
		c->step = FORK_GET;
	} else if (reply->result == DTSS_E_FULL || dtss_task_state_terminal(reply->state)) {
		c->done = c->after_faults; /* Held tasks that nobody releases any more can fill the queue for good. */
		c->step = FORK_UNCORDON;
		c->task = 0;
	} else if (reply->state == DTSS_TASK_READY) {
		c->step = FORK_UNCORDON; /* A former leader may have answered the first one. */
	} else if (reply->result == DTSS_E_NOT_FOUND && !s->wild) {
		sim_violate(s, "S1", "a task that was acknowledged after a promotion is gone", c->task,
			    call->scheduler);
	}
}

void client_fork_answer(struct sim *s, const struct sim_call *call, const struct sim_reply *reply)
{
	if (call->ask != ASK_FORK)
		return;
	if (!reply || reply->result == DTSS_E_NOT_LEADER)
		s->clients[0].scheduler = (call->scheduler + 1) % s->scheduler_count;
	else
		fork_decided(s, call, reply);
	s->fork_client.next_ns = s->true_ns + (100 + sim_choose(s, 1500)) * SIM_MS;
}
