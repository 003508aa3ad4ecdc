/* SPDX-License-Identifier: MIT */
#include "node/worker/tune.h"
#include "agent/tune.h"
#include "codec/spec.h"
#include "node/worker/local.h"

/* DTSS_TAG_STUCK and the tags of releases 2 to 5. Later ones are left out if they do not fit. */
#define TUNE_STUCK_ROOM 5

void dtss_private_retag(struct dtss_node *n, struct dtss_time now, const char *const *tags, size_t count)
{
	const char **advertised = n->local->advertised;
	size_t all;

	DTSS_ASSERT(count <= DTSS_WORKER_TAGS_MAX);
	for (all = 0; all < count; all++)
		advertised[all] = tags[all];
	for (uint32_t release = 2; release <= n->cfg.release && all < DTSS_WORKER_TAGS_MAX; release++)
		advertised[all++] = spec_worker_tag(release);
	n->cfg.tags = tags;
	n->cfg.tag_count = count;
	n->dirty = 1;
	if (n->agent != NULL)
		agent_retag(n->agent, now, advertised, all);
}

int dtss_node_stuck(struct dtss_node *node, struct dtss_time now, int is_stuck)
{
	const char **tags = node->local->stuck_tags;
	const size_t count = node->cfg.tag_count - (tags != NULL && node->cfg.tags == tags);

	if (!node_is_own(node))
		return DTSS_E_FORKED;
	if (count + TUNE_STUCK_ROOM > DTSS_WORKER_TAGS_MAX)
		return DTSS_E_FULL;
	node_enter(node);
	if (tags == NULL && (tags = keep_array(&node->keep, count + 1, sizeof *tags)) == NULL)
		return DTSS_E_NOMEM;
	for (size_t i = 0; node->local->stuck_tags == NULL && i <= count; i++)
		tags[i] = i > 0 ? node->cfg.tags[i - 1] : DTSS_TAG_STUCK;
	node->local->stuck_tags = tags;
	dtss_private_retag(node, now, is_stuck ? tags : tags + 1, is_stuck ? count + 1 : count);
	return 0;
}

void dtss_private_delay_starts(struct dtss_node *n, uint32_t ms)
{
	n->local->start_delay_ms = n->linked->wire != NULL ? ms : 0;
}

uint32_t dtss_private_prefetched(const struct dtss_node *n)
{
	return n->agent != NULL ? agent_prefetched(n->agent) : 0;
}

void dtss_private_pull(struct dtss_node *n, struct dtss_time now)
{
	if (dtss_private_prefetched(n) > 0 && n->local->fresh == NULL && agent_prefetch_pull(n->agent, now))
		(void)node_local_actions(n, now);
}

void dtss_private_unwatch(struct dtss_node *n)
{
	n->wants_events = 0;
	if (!n->linked->watching)
		n->linked->watch_after = LINK_WATCH_NOW;
}

int dtss_private_admit(struct dtss_node *n, struct dtss_time now)
{
	struct dtss_work none;
	int rc;

	DTSS_ASSERT(n->cfg.slots == 0);
	rc = dtss_node_take(n, now, &none);
	return rc < 0 ? rc : n->local->admitted;
}

const char *dtss_private_link_problem(const struct dtss_node *n)
{
	const struct node_linked *l = n->linked;
	const int needs_user = l->error == DTSS_E_IO || l->error == DTSS_E_DENIED || l->error == DTSS_E_VERSION;

	if (n->state == DTSS_NODE_RECOVERING && (n->error == DTSS_E_IO || n->error == DTSS_E_CORRUPT))
		return "the scheduler's store has failed (see the scheduler's log)";
	return needs_user || (l->elsewhere && !l->moving) ? node_linked_why(l) : "";
}

int dtss_private_release_warning(struct dtss_node *n, char *text, size_t cap)
{
	const struct node_linked *l = n->linked;

	if (l->state != LINKED_HERE || n->error != DTSS_E_VERSION || n->local->warned_session == l->session)
		return 0;
	n->local->warned_session = l->session;
	node_linked_too_old(l, l->release, "worker", text, cap);
	return 1;
}

uint64_t dtss_private_session(const struct dtss_node *n)
{
	return n->linked->session;
}

void dtss_private_withdraw(struct dtss_node *n, uint64_t token)
{
	if (n->cfg.wire != NULL)
		node_linked_withdraw(n, token);
}

uint64_t dtss_private_grace_ms(const struct dtss_node *n)
{
	uint64_t grace_ms = n->linked->wire != NULL ? n->linked->kill_grace_ms : n->sched_cfg.kill_grace_ms;

	return grace_ms > 0 ? grace_ms : DTSS_KILL_GRACE_MS_DEFAULT;
}

int dtss_private_must_stop(const struct dtss_node *n, uint64_t fence)
{
	const struct node_taken *taken = node_taken_find(n, fence);

	return taken == NULL || taken->stop != NODE_STOP_NONE;
}

uint32_t dtss_private_running_attempt(const struct dtss_node *n, uint64_t fence)
{
	const struct node_taken *taken = node_taken_find(n, fence);

	return taken != NULL && taken->state == NODE_TAKEN_GIVEN ? taken->attempt : 0;
}

int dtss_private_send_requests(struct dtss_node *n)
{
	if (n->linked->state != LINKED_HERE)
		return 0;
	(void)node_linked_put(n);
	return n->linked->unsent == NULL;
}

int dtss_private_is_cancelled(const struct dtss_node *n, uint64_t fence)
{
	const struct node_taken *taken = node_taken_find(n, fence);

	return taken != NULL && taken->cancelled;
}

int dtss_private_timed_out(const struct dtss_node *n, uint64_t fence)
{
	const struct node_taken *taken = node_taken_find(n, fence);

	return taken != NULL && taken->timed_out;
}

uint32_t dtss_private_abandon(struct dtss_node *n, struct dtss_time now)
{
	static const struct dtss_outcome lost = { .cause = DTSS_CAUSE_LOST };
	uint32_t count = 0;

	for (const struct node_taken *taken = n->local->first; taken != NULL; taken = taken->next) {
		if (taken->returned || (!taken->given_up && !(taken->cancelled && taken->overdue)))
			continue;
		if (dtss_agent_ended(n->agent, now, taken->fence, &lost) == 0) /* Only the first call succeeds. */
			n->dirty = 1;
		count++;
	}
	return count;
}
