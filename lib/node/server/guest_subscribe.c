/* SPDX-License-Identifier: MIT */
#include "base/hash.h"
#include "node/server/guest.h"

/*
 * The tasks of this cell that clients wait for. A commit costs one lookup for each task that it finishes, however many
 * clients are waiting.
 *
 *      GET of an unfinished task ──► guest->subscriptions ── it finishes ──► guest->completions ──► response to WATCH
 *
 * Subscriptions end with their connection. The next watch then fails with DTSS_E_AGAIN, and the client reads its tasks again.
 */
#define SUBSCRIPTIONS_MAX                                                                                              \
	1000000 /* of all clients. One client may have DTSS_EVENTS_MAX, which fit into one response. */

struct subscription {
	uint64_t task;
	struct dtss_guest *guest;
	struct subscription *prev, *next; /* for the same task; once it has finished, next links guest->completions */
	uint32_t state;
};

static int subscription_is_for(const void *item, const void *task)
{
	return ((const struct subscription *)item)->task == *(const uint64_t *)task;
}

static struct subscription *subscription_find(const struct map *map, uint64_t task)
{
	return map_find(map, hash_word(task), subscription_is_for, &task);
}

/* Moves a subscription from its task's list to its guest's completions. */
static void subscription_end(struct node_guests *g, struct subscription *s)
{
	if (s->next != NULL)
		s->next->prev = s->prev;
	if (s->prev != NULL)
		s->prev->next = s->next;
	else
		map_remove(&g->subscriptions, hash_word(s->task), s);
	if (s->prev == NULL && s->next != NULL)
		map_insert(&g->subscriptions, hash_word(s->task), s->next);
	s->next = s->guest->completions;
	s->guest->completions = s;
	s->guest->completion_count++;
}

static void completions_free(struct dtss_node *n, struct dtss_guest *guest)
{
	for (struct subscription *s; (s = guest->completions) != NULL; n->guests->subscription_count--) {
		guest->completions = s->next;
		n->mem.release(n->mem.ctx, s, sizeof *s);
	}
	guest->completion_count = 0;
}

void node_guest_wake(struct dtss_guest *guest)
{
	struct node_request *r;

	while ((r = guest->idle_watches.head) != NULL) {
		node_queue_remove(r);
		node_queue_push(&guest->node->guests->watchers, r);
	}
}

void node_guest_set_filter(struct dtss_guest *guest, enum guest_filter filter)
{
	void *s;

	for (size_t cursor = 0; map_next(&guest->subscriptions, &cursor, &s);)
		subscription_end(guest->node->guests, s);
	map_fini(&guest->subscriptions, &guest->node->mem);
	completions_free(guest->node, guest);
	guest->filter = (uint8_t)filter;
	node_guest_wake(guest);
}

/* Examines this step's events after that number: those of one task, or all if task is 0. */
static void subscriptions_match(struct dtss_node *n, uint64_t after, uint64_t task)
{
	for (size_t i = n->event_count; i > 0 && n->events[i - 1].seq > after; i--) {
		const struct dtss_event *e = &n->events[i - 1];
		struct subscription *s;

		if ((task != 0 && e->task != task) || e->type != DTSS_EVENT_TASK || !dtss_task_state_terminal(e->to))
			continue;
		while ((s = subscription_find(&n->guests->subscriptions, e->task)) != NULL) {
			s->state = e->to;
			map_remove(&s->guest->subscriptions, hash_word(s->task), s);
			subscription_end(n->guests, s);
			node_guest_wake(s->guest);
		}
	}
}

void node_guest_subscribe(struct dtss_node *n, const struct node_request *r)
{
	const uint64_t task = r->answer.u.task->id.v;
	struct dtss_guest *guest = r->sender.guest;
	struct node_guests *g = n->guests;
	struct subscription *s;

	if (r->cell.adopted != NULL || dtss_task_state_terminal(r->answer.u.task->state) ||
	    subscription_find(&guest->subscriptions, task) != NULL)
		return;
	if (guest->subscriptions.count + guest->completion_count == DTSS_EVENTS_MAX ||
	    g->subscription_count == SUBSCRIPTIONS_MAX || map_reserve(&guest->subscriptions, &n->mem, 1) < 0 ||
	    map_reserve(&g->subscriptions, &n->mem, 1) < 0 || (s = n->mem.alloc(n->mem.ctx, sizeof *s)) == NULL) {
		node_guest_set_filter(guest, GUEST_FILTER_DECLINED);
		return;
	}
	*s = (struct subscription){ .task = task, .guest = guest, .next = subscription_find(&g->subscriptions, task) };
	if (s->next != NULL) {
		s->next->prev = s;
		map_remove(&g->subscriptions, hash_word(task), s->next);
	}
	map_insert(&g->subscriptions, hash_word(task), s);
	map_insert(&guest->subscriptions, hash_word(task), s);
	g->subscription_count++;
	subscriptions_match(n, r->seq, task); /* The commit that the response has waited for may have finished it. */
}

void node_guests_match(struct dtss_node *n)
{
	struct node_guests *g = n->guests;
	const uint64_t count = n->stored - g->matched_seq;

	g->settled_seq = g->matched_seq;
	g->matched_seq = n->stored;
	if (count > n->event_count || (count > 0 && n->events[n->event_count - count].seq != g->settled_seq + 1)) {
		/* Events are missing, because the store was loaded again or memory ran out. */
		for (struct dtss_guest *guest = g->list; guest != NULL; guest = guest->next)
			if (guest->filter == GUEST_FILTER_ON)
				node_guest_set_filter(guest, GUEST_FILTER_LOST);
	} else if (g->subscriptions.count > 0) {
		subscriptions_match(n, g->settled_seq, 0);
	}
}

void node_guest_complete(struct dtss_node *n, struct node_request *r)
{
	struct dtss_event *events = keep_array(&r->keep, r->sender.guest->completion_count, sizeof *events);

	r->answer.u.events.events = events;
	r->answer.u.events.actors = keep_array(&r->keep, r->sender.guest->completion_count, sizeof(const char *));
	r->answer.u.events.last = n->stored;
	for (const struct subscription *s = r->sender.guest->completions; s != NULL && !r->keep.failed; s = s->next)
		events[r->answer.u.events.count++] = (struct dtss_event){
			.seq = n->guests->settled_seq, .task = s->task, .type = DTSS_EVENT_TASK, .to = s->state
		};
	completions_free(n, r->sender.guest); /* After DTSS_E_NOMEM, the client reads its tasks again. */
	node_answer(n, r, 0, 0);
}
