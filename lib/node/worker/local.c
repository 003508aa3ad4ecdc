/* SPDX-License-Identifier: MIT */
#include <string.h>
#include "agent/tune.h"
#include "codec/outcome.h"
#include "core/driver.h"
#include "node/worker/local.h"

/*
 * The worker in this process is an agent like any other, at the far end of a loop.
 *
 *      take, finish ──► taken ◄── START, STOP, FORGET ── agent ── SEND ──► far ═ loop ═ near ──► message.c
 */

/*
 * The very next number ends the attempts of the previous process at once. On a shared store that process may still be running,
 * so its leases decide.
 */
static uint64_t node_local_incarnation(struct dtss_node *n, struct dtss_time now)
{
	uint64_t incarnation = now.wall_ns > 0 ? (uint64_t)now.wall_ns / NS_PER_MS : 1;
	struct dtss_worker_view view = { 0 };

	if (dtss_sched_worker_get(n->sched, n->cfg.worker, &view) != 0 || view.kind != DTSS_WORKER_AGENT)
		return incarnation;
	if (!n->store_info.shared)
		return view.incarnation + 1;
	return incarnation > view.incarnation + 2 ? incarnation : view.incarnation + 2;
}

/* Who it is: over a link, who it was told to be. */
static void node_local_who(struct dtss_node *n, struct dtss_time now, struct dtss_agent_config *ret_cfg)
{
	const struct node_linked *l = n->linked;
	int linked = l->wire != NULL;

	ret_cfg->name = linked ? l->worker : n->cfg.worker;
	ret_cfg->incarnation = linked ? l->incarnation : node_local_incarnation(n, now);
	ret_cfg->kill_grace_ms = linked ? l->kill_grace_ms : n->sched_cfg.kill_grace_ms;
	ret_cfg->heartbeat_ms = linked ? l->heartbeat_ms : n->sched_cfg.heartbeat_ms;
}

int node_local_open(struct dtss_node *n, struct dtss_time now)
{
	struct dtss_agent_config cfg = { .size = sizeof cfg };
	int rc = 0;

	DTSS_ASSERT(n->agent == NULL);
	node_local_who(n, now, &cfg);
	cfg.tags = n->cfg.tags;
	cfg.tag_count = n->cfg.tag_count;
	cfg.max_tasks = n->cfg.slots;
	cfg.release = n->cfg.release; /* what runs here is the submitter's own program */
	if (n->linked->wire == NULL)
		rc = dtss_loop_open(&n->loop, &n->local->far, n->cfg.worker, &n->mem);
	if (rc < 0)
		return rc;
	n->local->incarnation = cfg.incarnation;
	rc = dtss_agent_create(&n->agent, &cfg, &n->mem);
	if (rc < 0) {
		n->agent = NULL;
		node_local_close(n);
		return rc;
	}
	agent_delay_starts(n->agent, n->local->start_delay_ms);
	agent_release_learn(n->agent, n->epoch, n->linked->wire != NULL ? n->linked->release : DTSS_RELEASE);
	return dtss_agent_resize(n->agent, now, n->cfg.slots); /* 0 would be its default */
}

void node_local_close(struct dtss_node *n)
{
	struct node_local *l = n->local;

	while (l->first != NULL)
		node_taken_free(n, l->first);
	map_fini(&l->by_fence, &n->mem);
	dtss_agent_destroy(n->agent);
	if (n->loop != NULL)
		n->loop->ops->close(n->loop);
	if (l->far != NULL)
		l->far->ops->close(l->far);
	memset(l, 0, sizeof *l);
	n->agent = NULL;
	n->loop = NULL;
}

/* Ends an attempt that the program never saw. Without memory the scheduler finds out by itself. */
static void node_local_end(struct dtss_node *n, struct dtss_time now, uint64_t fence, uint32_t cause)
{
	(void)dtss_agent_ended(n->agent, now, fence, &(struct dtss_outcome){ .cause = cause });
}

static void node_local_start(struct dtss_node *n, struct dtss_time now, const struct dtss_agent_start *start)
{
	if (node_taken_add(n, start) < 0)
		node_local_end(n, now, start->fence, DTSS_CAUSE_RELEASED); /* it is not the task's fault */
}

static void node_local_stop(struct dtss_node *n, struct dtss_time now, uint64_t fence, uint32_t cause, uint32_t force)
{
	struct node_taken *taken = node_taken_find(n, fence);

	if (taken == NULL || taken->state == NODE_TAKEN_NEW) {
		if (taken != NULL)
			node_taken_free(n, taken);
		node_local_end(n, now, fence, DTSS_CAUSE_CANCEL);
	} else if (taken->state == NODE_TAKEN_GIVEN) {
		taken->timed_out |= cause == DTSS_CAUSE_TIMEOUT;
		taken->overdue |= force != 0;
		node_taken_stop(n, taken);
	}
}

static void node_local_forget(struct dtss_node *n, uint64_t fence)
{
	struct node_taken *taken = node_taken_find(n, fence);

	if (taken == NULL || taken->state == NODE_TAKEN_ACKED)
		return;
	if (taken->state == NODE_TAKEN_NEW) {
		node_taken_free(n, taken);
		return;
	}
	/* forgotten without an acknowledgement: nobody wants its end any more */
	taken->state = NODE_TAKEN_ACKED;
	taken->result = DTSS_E_FENCED;
	node_taken_stop(n, taken);
}

static void node_local_send(struct dtss_node *n, struct dtss_time now, const struct dtss_message *message)
{
	if (n->linked->wire != NULL)
		node_linked_send(n, message);
	else if (n->local->far->ops->send(n->local->far, NULL, message) == DTSS_E_NOMEM)
		node_starve(n, now);
}

int node_local_actions(struct dtss_node *n, struct dtss_time now)
{
	struct dtss_agent_action action;
	int count = 0;

	for (;;) {
		memset(&action, 0, sizeof action);
		action.size = sizeof action;
		if (dtss_agent_next_action(n->agent, &action) != 1)
			return count > 0;
		count++;
		switch (action.type) {
		case DTSS_AGENT_START:
			node_local_start(n, now, &action.u.start);
			break;
		case DTSS_AGENT_STOP:
			node_local_stop(n, now, action.u.stop.fence, action.u.stop.cause, action.u.stop.force);
			break;
		case DTSS_AGENT_SEND: /* what is lost is said again by the next */
			node_local_send(n, now, action.u.message);
			break;
		case DTSS_AGENT_FORGET:
			node_local_forget(n, action.u.forget.fence);
			break;
		case DTSS_AGENT_STALE:
			n->local->stale = 1;
			break;
		default:
			DTSS_ASSERT(action.type == DTSS_AGENT_RESET); /* STOPs follow */
		}
	}
}

/* What became of the ends that were reported: the agent itself only wants to know that they arrived. */
static void node_local_acks(struct dtss_node *n, const struct dtss_message_answer *answer)
{
	size_t i;

	for (i = 0; i < answer->ack_count; i++) {
		struct node_taken *taken = node_taken_find(n, answer->acks[i].fence);

		if (answer->acks[i].kind != DTSS_REPORT_ENDED || taken == NULL || taken->state != NODE_TAKEN_ENDED)
			continue;
		taken->state = NODE_TAKEN_ACKED;
		taken->result = answer->acks[i].result;
		n->local->news |= taken->polled;
	}
}

/* The scheduler waits for a cancelled attempt. It sends any other stop only for an attempt that it has ended. */
static void node_local_given_up(struct dtss_node *n, const struct dtss_message_stop *stop)
{
	struct node_taken *taken = node_taken_find(n, stop->fence);

	if (taken != NULL && stop->cause == DTSS_CAUSE_CANCEL)
		taken->cancelled = 1;
	else if (taken != NULL && taken->stop != NODE_STOP_NONE)
		taken->given_up = 1;
}

/* A connected worker reports why its scheduler gives it no jobs as its own error, so that the program can log it. */
static void node_local_obstacle(struct dtss_node *n, const struct dtss_message_answer *answer)
{
	const int is_disk_full = answer->ack_count > 0 && answer->acks[0].result == DTSS_E_NOSPC;
	int error = answer->result == DTSS_OK && is_disk_full ? DTSS_E_NOSPC : answer->result;

	if (error == 0 && agent_scheduler_is_too_old(n->agent))
		error = DTSS_E_VERSION;
	if (n->linked->wire == NULL || n->state != DTSS_NODE_LEADING || n->error == error ||
	    (answer->result != DTSS_OK && answer->result != DTSS_E_FULL))
		return;
	n->error = error;
	n->local->news = 1;
}

static void node_local_message(struct dtss_node *n, struct dtss_time now, const struct dtss_message *message)
{
	if (message->type == DTSS_MESSAGE_STOP)
		node_local_given_up(n, &message->u.stop);
	if (message->type == DTSS_MESSAGE_ANSWER && message->u.answer.number == 0) {
		dtss_agent_again(n->agent, now); /* The scheduler leaves, and its answer will say for how long. */
		return;
	}
	if (message->type == DTSS_MESSAGE_ANSWER) {
		node_local_acks(n, &message->u.answer);
		n->local->admitted |= message->u.answer.result == DTSS_OK;
		n->local->denied = message->u.answer.result == DTSS_E_DENIED;
		n->local->news |= (uint32_t)n->local->denied;
		node_local_obstacle(n, &message->u.answer);
		if (message->u.answer.result == DTSS_OK)
			node_describe_accepted(n, now, message->u.answer.epoch);
	}
	if (dtss_agent_message(n->agent, now, message) == DTSS_E_NOMEM)
		node_starve(n, now); /* as if it were lost: a heartbeat repairs it */
}

static int node_local_messages(struct dtss_node *n, struct dtss_time now)
{
	const struct dtss_message *message;
	const char *peer;
	int count = 0, rc;

	if (n->local->far == NULL)
		return 0; /* over a link they come by themselves */
	while ((rc = n->local->far->ops->poll(n->local->far, &message, &peer)) == 1) {
		count++;
		node_local_message(n, now, message);
	}
	if (rc == DTSS_E_NOMEM)
		node_starve(n, now); /* it is still there */
	return count > 0;
}

static int node_local_pump(struct dtss_node *n, struct dtss_time now)
{
	int more = node_local_messages(n, now);

	if (dtss_agent_next_ns(n->agent) <= now.mono_ns)
		(void)dtss_agent_tick(n->agent, now); /* it cannot fail */
	more |= node_local_actions(n, now);
	more |= node_describe_pump(n, now);
	return node_progress_pump(n, now) || more;
}

/* Before BYE the scheduler hears of every start and end, for it takes back uncounted what was not started. */
void node_local_last_word(struct dtss_node *n)
{
	struct dtss_time last;

	if (n->agent == NULL || n->linked->state != LINKED_HERE)
		return;
	last.mono_ns = n->awake_ns;
	last.wall_ns = (int64_t)(n->awake_ns + n->wall_offset);
	agent_delay_starts(n->agent, 0);
	(void)dtss_agent_tick(n->agent, last); /* it cannot fail */
	(void)node_local_actions(n, last);
}

/* The engine may not have heard of every start, because starts wait for the next heartbeat. */
int node_local_release(struct dtss_node *n, struct dtss_time now)
{
	struct dtss_report report = { .size = sizeof report };
	struct dtss_held held;
	int count = 0;

	report.outcome.cause = DTSS_CAUSE_RELEASED;
	report.outcome.err =
		outcome_pack_err(&(struct dtss_typed_outcome){ .circumstance = DTSS_CIRCUMSTANCE_PREFETCHED });
	report.outcome.detail = "the worker program closed its node before it took the task";
	while (n->agent != NULL && worker_unstarted(n->sched, n->cfg.worker, n->local->incarnation, &held)) {
		const struct node_taken *taken = node_taken_find(n, held.fence);

		report.task = held.task;
		report.fence = held.fence;
		report.attempt = held.attempt;
		report.kind = taken != NULL && taken->state != NODE_TAKEN_NEW ? DTSS_REPORT_STARTED : DTSS_REPORT_ENDED;
		if (node_engine_report(n, now, &report) != 0)
			break;
		count += report.kind == DTSS_REPORT_ENDED;
	}
	return count > 0;
}

static uint64_t local_due_ns(const struct dtss_node *n)
{
	const uint64_t next = dtss_agent_next_ns(n->agent);

	return n->local->progress_due_ns != 0 ? node_earlier(next, n->local->progress_due_ns) : next;
}

/* A snooze must keep the record of an attempt that has stored something. */
static void local_appending(const struct dtss_node *n, struct dtss_time now, const struct dtss_log_chunk *chunk)
{
	struct node_taken *taken = node_taken_find(n, chunk->fence);

	if (taken != NULL && chunk->stream != DTSS_LOG_PROGRESS)
		taken->stored = 1;
	if (taken != NULL && taken->returned) /* dtss_node_work_done() has no time, so the duration ends here. */
		(void)agent_work_done_at(n->agent, chunk->fence, now.mono_ns);
}

/* Another program has the worker's name, or its attempts belong to another store. */
static void local_rejected(struct dtss_node *n, int error)
{
	n->local->stale |= error == DTSS_E_STALE;
	for (struct node_taken *taken = n->local->first; error == DTSS_E_REPLACED && taken != NULL; taken = taken->next)
		if (taken->state == NODE_TAKEN_GIVEN)
			node_taken_stop(n, taken);
}

void node_local_attach(struct dtss_node *n)
{
	static const struct worker_hooks hooks = { node_local_pump,    local_due_ns,   local_appending,
						   node_local_message, local_rejected, node_local_close };

	n->worker = &hooks;
}
