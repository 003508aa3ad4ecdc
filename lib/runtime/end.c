/* SPDX-License-Identifier: MIT */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include "base/units.h"
#include "node/worker/tune.h"
#include "runtime/output/output.h"

/* The ends of attempts are stored in the background, so that the thread that worked can take its next one. */

#define HUB_AGAIN_NS UINT64_C(1000000000) /* what the store refused for now is tried again so much later */
#define HUB_FULL_NS UINT64_C(100000000)   /* A store that is being pruned has room sooner. */
#define HUB_WARN_NS UINT64_C(60000000000) /* between two log lines about lost results */
#define HUB_RESULT_TOO_NEW "a result over 64 KiB needs a store that supports it"

int hub_is_outage(int error)
{
	return dtss_error_is_outage(error);
}

/* The attempt must not succeed without its result. It fails if the result is at fault or the wait is over, and else runs again. */
static void end_without_result(struct hub *h, struct hub_end *end, struct dtss_time now, int error)
{
	const int is_too_new = error == DTSS_E_UNSUPPORTED || error == DTSS_E_VERSION || error == DTSS_E_TOO_BIG;
	const int is_full = end->append.reason == DTSS_REASON_STORE_FULL,
		  never_fits = is_full && error == DTSS_E_TOO_BIG;
	char message[sizeof end->detail];
	const struct dtss_attempt_facts facts = { .size = sizeof facts,
						  .exit_code = 1,
						  .message = message,
						  .outage = is_too_new || dtss_error_is_temporary(error) ?
								    0 :
								    DTSS_CIRCUMSTANCE_TRANSIENT,
						  .is_permanent = (uint8_t)never_fits };
	struct dtss_typed_outcome o = { .size = sizeof o };

	snprintf(message, sizeof message, "its result cannot be stored: %s",
		 never_fits ? "it exceeds an eighth of store_bytes_max" :
		 is_full    ? "the results that other jobs need fill the store; raise store_bytes_max" :
		 is_too_new ? HUB_RESULT_TOO_NEW :
			      dtss_strerror(error));
	(void)dtss_attempt_classify(&facts, &o);
	if (o.cause == DTSS_CAUSE_RELEASED && now.mono_ns >= h->warn_ns) {
		(void)fprintf(stderr, "dtss: job %llu will run again because %s\n",
			      (unsigned long long)end->append.request.u.log_append.task.v, message);
		h->warn_ns = now.mono_ns + HUB_WARN_NS;
	}
	(void)dtss_outcome_pack(&o, &end->outcome, end->detail);
}

static void end_append(struct hub *h, struct hub_end *end, struct dtss_time now)
{
	/* A provisional success cannot carry warnings. */
	const int is_plain_success = end->outcome.detail == NULL;

	end->append.request.type = DTSS_REQUEST_LOG_APPEND;
	end->append.result = hub_begin(h, &end->append);
	end->append.done = end->append.result < 0;
	end->state = HUB_END_RESULT;
	if (!end->append.done && !end->retires && is_plain_success)
		dtss_private_succeed(h->node, now, end->fence);
}

/* 1: it is over. */
static int end_go_on(struct hub *h, struct hub_end *end, struct dtss_time now, uint64_t *again_ns)
{
	int rc = 0;

	if (end->output != NULL && !hub_output_finish(h, end, now, again_ns))
		return 0;
	if (end->again_ns > now.mono_ns)
		return 0;
	end->again_ns = 0;
	if (end->state == HUB_END_REPORTED && dtss_private_end_is_pending(h->node, end->fence))
		return 0;
	if (end->state == HUB_END_NEW && end->has_result)
		end_append(h, end, now);
	if (end->state == HUB_END_RESULT) {
		if (!end->append.done)
			return 0;
		rc = end->append.result;
		if (dtss_error_is_temporary(rc) && now.mono_ns < end->give_up_ns) {
			end->state = HUB_END_NEW;
			end->again_ns = now.mono_ns + (rc == DTSS_E_FULL ? HUB_FULL_NS : HUB_AGAIN_NS);
			return 0;
		}
		if (rc < 0 && rc != DTSS_E_FENCED)
			end_without_result(h, end, now, rc);
	}
	end->state = HUB_END_REPORTED;
	if (end->retires) {
		end->retires = 0;
		h->retiring--;
		(void)hub_resize(h, now); /* A smaller count cannot be rejected. */
	}
	rc = dtss_node_end(h->node, now, end->fence, &end->outcome);
	hub_turn_events(h);
	if (rc != DTSS_E_AGAIN && dtss_error_is_temporary(rc))
		end->again_ns = now.mono_ns + HUB_AGAIN_NS;
	return !dtss_error_is_temporary(rc);
}

uint64_t hub_turn_ends(struct hub *h, struct dtss_time now)
{
	struct hub_end **link = &h->ends, *end;
	uint64_t again_ns = DTSS_NEVER;

	while ((end = *link) != NULL) {
		if (!end_go_on(h, end, now, &again_ns)) {
			if (end->again_ns != 0 && end->again_ns < again_ns)
				again_ns = end->again_ns;
			link = &end->next;
			continue;
		}
		*link = end->next;
		h->end_count--;
		hub_output_abandon(h, end->output);
		free(end);
		again_ns = 0; /* The freed slot may bring another attempt. */
	}
	h->ends_last = link;
	if (h->ends == NULL)
		pthread_cond_broadcast(&h->stored);
	return again_ns;
}

static struct hub_end *end_new(uint64_t task, uint64_t fence, const char *result, size_t len)
{
	struct hub_end *end = malloc(sizeof *end + len); /* calloc() bypasses the thread cache of glibc. */
	struct dtss_log_chunk *chunk;

	if (end == NULL)
		return NULL;
	*end = (struct hub_end){ .fence = fence };
	end->give_up_ns = result != NULL ? dtss_now().mono_ns + DTSS_OUTAGE_MS_MAX * NS_PER_MS : 0;
	end->has_result = result != NULL;
	if (len > 0)
		memcpy(end->result, result, len);
	end->append.request.u.log_append.task.v = task;
	chunk = &end->append.request.u.log_append.chunk;
	chunk->fence = fence;
	chunk->stream = DTSS_LOG_RESULT;
	chunk->data = end->result;
	chunk->len = len;
	end->outcome.cause = DTSS_CAUSE_EXIT;
	return end;
}

/*
 * Returns 1 if the end may wait for others, 0 if it must be sent at once, or DTSS_E_NOMEM. An attempt keeps its slot at the
 * scheduler until its end arrives there, which bounds this list.
 */
static int end_add(struct hub *h, struct hub_end *end, uint64_t now_ns)
{
	int may_wait = dtss_private_prefetched(h->node) > 0;

	if (end == NULL)
		return DTSS_E_NOMEM;
	if (end->suspends) /* The job's wait may be over already, and it cannot resume before this report. */
		may_wait = 0;
	end->output = hub_output_detach(h, end->fence);
	if (h->attempt_warnings != NULL)
		hub_attempt_warnings_attach(h, end);
	may_wait &= dtss_private_work_done(h->node, end->fence, now_ns);
	end->retires = end->fence == h->retiring_fence;
	h->resume.held--;
	h->resume.stale -= end->fence <= h->resume.stale_fence;
	*h->ends_last = end;
	h->ends_last = &end->next;
	h->end_count++;
	return may_wait;
}

int hub_end_as(struct hub *h, uint64_t fence, uint32_t cause)
{
	struct hub_end *end = end_new(0, fence, NULL, 0);

	if (end != NULL)
		end->outcome.cause = cause;
	return end_add(h, end, dtss_now().mono_ns) < 0 ? DTSS_E_NOMEM : 0;
}

static int end_report(struct hub *h, struct hub_end *end)
{
	uint64_t now_ns;
	int rc;

	if (hub_enter(h) < 0) {
		free(end);
		return DTSS_E_CLOSED;
	}
	now_ns = dtss_now().mono_ns;
	rc = end_add(h, end, now_ns);
	if (rc == 1)
		hub_turn_by(h, now_ns + HUB_GATHER_NS);
	else
		hub_turn(h);
	pthread_mutex_unlock(&h->lock);
	return rc < 0 ? rc : 0;
}

int hub_finish(struct hub *h, uint64_t task, uint64_t fence, const char *text, size_t len)
{
	return end_report(h, end_new(task, fence, text, len));
}

struct hub_work *hub_finish_and_take(struct hub *h, uint64_t task, uint64_t fence, const char *text, size_t len)
{
	struct hub_work *work = NULL;
	struct hub_end *end;

	if (pthread_mutex_trylock(&h->lock) != 0)
		return NULL;
	if (!h->closing && dtss_private_prefetched(h->node) > 0 && (end = end_new(task, fence, text, len)) != NULL) {
		work = hub_take_prefetched(h);
		if (work == NULL)
			free(end);
		else if (end_add(h, end, dtss_now().mono_ns) == 0 && hub_is_connected(h))
			hub_turn_while_connected(h);
	}
	pthread_mutex_unlock(&h->lock);
	return work;
}

int hub_fail(struct hub *h, uint64_t task, uint64_t fence, const struct dtss_typed_outcome *outcome, const char *text,
	     size_t len)
{
	struct hub_end *end = end_new(task, fence, NULL, 0);
	const int rc = end != NULL ? dtss_outcome_pack(outcome, &end->outcome, end->detail) : DTSS_E_NOMEM;

	if (rc < 0) {
		free(end);
		return rc;
	}
	end->suspends = outcome->circumstance == DTSS_CIRCUMSTANCE_SUSPENDED;
	if (len > 0)
		hub_output_failure(h, task, fence, text, len);
	return end_report(h, end);
}

int hub_classify(struct hub *h, uint64_t fence, struct dtss_attempt_facts *facts,
		 struct dtss_typed_outcome *ret_outcome)
{
	const int stopping = hub_stopping(h, fence);
	int rc;

	/* The node replaces a cancellation with the real cause, such as a lost lease. */
	facts->stop = stopping == 2 ? DTSS_CAUSE_TIMEOUT : stopping == 1 ? DTSS_CAUSE_CANCEL : DTSS_CAUSE_NONE;
	/* The next run would continue a stream of steps whose end is unknown. */
	if (facts->control == DTSS_CONTROL_SUSPEND && facts->outage != 0) {
		facts->control = DTSS_CONTROL_NONE;
		facts->exit_code = 1;
	}
	rc = dtss_attempt_classify(facts, ret_outcome);
	return rc < 0 ? rc : ret_outcome->cause == DTSS_CAUSE_EXIT && ret_outcome->exit_code == 0;
}

int hub_is_storing(struct hub *h, uint64_t task)
{
	int is_storing = 0;

	pthread_mutex_lock(&h->lock);
	for (const struct hub_end *end = h->ends; end != NULL; end = end->next)
		is_storing |= end->append.request.u.log_append.task.v == task;
	pthread_mutex_unlock(&h->lock);
	return is_storing;
}

int hub_flush(struct hub *h, int timeout_ms)
{
	struct timespec until = hub_until(timeout_ms);
	int rc = 0;

	if (hub_enter(h) < 0)
		return DTSS_E_CLOSED;
	while (h->ends != NULL && rc == 0)
		rc = pthread_cond_timedwait(&h->stored, &h->lock, &until);
	rc = h->end_count;
	pthread_mutex_unlock(&h->lock);
	return rc;
}
