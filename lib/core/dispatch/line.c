/* SPDX-License-Identifier: MIT */
#include "core/dispatch/fair.h"

/*
 * Keeps lanes sorted within their line, and lines within their requirement. A heap holds at most one node of each party,
 * so a change of usage moves one node in each heap.
 */
static struct task *lane_head(const struct lane *lane)
{
	return (struct task *)lane->ready.head;
}

static int lane_older(const struct heap_node *a, const struct heap_node *b)
{
	return ready_before(HEAP_OWNER(struct lane, by_age, a)->ready.head,
			    HEAP_OWNER(struct lane, by_age, b)->ready.head);
}

static int lane_sooner(const struct heap_node *a, const struct heap_node *b)
{
	return order_by_tenant(lane_head(HEAP_OWNER(struct lane, by_turn, a)),
			       lane_head(HEAP_OWNER(struct lane, by_turn, b)));
}

static inline int line_older(const struct heap_node *a, const struct heap_node *b)
{
	const struct line *x = HEAP_OWNER(struct line, node, a), *y = HEAP_OWNER(struct line, node, b);

	return x->first_rank != y->first_rank ? x->first_rank > y->first_rank :
						ready_place_before(x->first_place, y->first_place);
}

static int line_sooner(const struct heap_node *a, const struct heap_node *b)
{
	const struct line *x = HEAP_OWNER(struct line, node, a), *y = HEAP_OWNER(struct line, node, b);
	const struct fair_queue *p = &x->queue->fair, *q = &y->queue->fair;
	int order = x->first_rank == y->first_rank ? fair_compare(&p->party, p->weight, &q->party, q->weight) : 0;

	return order != 0 ? order < 0 : line_older(a, b);
}

static void line_resort(struct dtss_sched *s, struct line *line)
{
	struct requirement *n = line->keyless.requirement;
	struct heap_node **heaps = n->lines[line->aged];
	int weighted = line->queue->fair.weight != 0;

	if (line->listed != NULL)
		heap_delete(line->listed, &line->node, line->listed == &heaps[1] ? line_sooner : line_older);
	s->fair.unordered -= line->unordered;
	line->listed = line->first != NULL && !fair_hides(line->queue, n) ? &heaps[weighted] : NULL;
	line->unordered = line->listed != NULL && (weighted || line->aged);
	s->fair.unordered += line->unordered;
	if (line->listed != NULL)
		heap_insert(line->listed, &line->node, weighted ? line_sooner : line_older);
	dispatch_changed(s, n);
}

static void lane_resort(struct lane *lane)
{
	struct line *line = lane->line;

	if (lane->by_age.link != NULL) {
		heap_delete(&line->by_age, &lane->by_age, lane_older);
		heap_delete(&line->by_turn, &lane->by_turn, lane_sooner);
	}
	if (lane->ready.count > 0) {
		heap_insert(&line->by_age, &lane->by_age, lane_older);
		heap_insert(&line->by_turn, &lane->by_turn, lane_sooner);
	}
}

static inline void lane_head_changed(struct dtss_sched *s, struct lane *lane)
{
	struct line *line = lane->line;
	struct task *first = lane_head(&line->keyless), *keyed;

	if (lane != &line->keyless)
		lane_resort(lane);
	keyed = line->by_age != NULL ? lane_head(HEAP_OWNER(struct lane, by_age, line->by_age)) : NULL;
	if (first == NULL || (keyed != NULL && ready_before(&keyed->ready, &first->ready)))
		first = keyed;
	if (first == line->first)
		return;
	line->first = first;
	if (first != NULL) {
		line->first_place = ready_place(&first->ready);
		line->first_rank = ready_rank(&first->ready);
	}
	line_resort(s, line);
}

void line_push(struct dtss_sched *s, struct task *t)
{
	struct lane *lane = t->ready.aged ? t->lane->aged : t->lane;

	ready_push(&lane->ready, &t->ready);
	if (lane_head(lane) == t)
		lane_head_changed(s, lane);
}

void line_remove(struct dtss_sched *s, struct task *t)
{
	struct lane *lane = t->ready.aged ? t->lane->aged : t->lane;
	int was_head = lane_head(lane) == t;

	ready_remove(&lane->ready, &t->ready);
	if (was_head)
		lane_head_changed(s, lane);
}

void line_resort_queue(struct dtss_sched *s, const struct queue *q)
{
	for (struct lane *lane = q->fair.keyless.lanes; lane != NULL; lane = lane->next)
		for (struct lane *each = lane; each != NULL; each = each->aged)
			if (each->line->first != NULL)
				line_resort(s, each->line);
}

void line_resort_tenant(const struct tenant *tenant)
{
	DTSS_ASSERT(tenant->key != NULL);
	for (struct lane *lane = tenant->lanes; lane != NULL; lane = lane->next) {
		for (struct lane *each = lane; each != NULL; each = each->aged) {
			if (each->ready.count == 0)
				continue;
			heap_delete(&each->line->by_turn, &each->by_turn, lane_sooner);
			heap_insert(&each->line->by_turn, &each->by_turn, lane_sooner);
		}
	}
}

struct task *line_first(const struct dtss_sched *s, const struct requirement *n, int aged)
{
	struct task *unweighted = line_head(n->lines[aged][0]), *weighted = line_head(n->lines[aged][1]);

	return weighted == NULL || (unweighted != NULL && order_by_share(s, unweighted, weighted)) ? unweighted :
												     weighted;
}

struct task *line_next_tenant(const struct line *line)
{
	struct task *keyless = lane_head(&line->keyless);
	struct task *keyed = line->by_turn != NULL ? lane_head(HEAP_OWNER(struct lane, by_turn, line->by_turn)) : NULL;

	return keyed == NULL || (keyless != NULL && order_by_tenant(keyless, keyed)) ? keyless : keyed;
}
