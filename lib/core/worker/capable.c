/* SPDX-License-Identifier: MIT */
#include "core/worker/capable.h"
#include "base/text.h"
#include "core/driver.h"

/*
 * Each assignment asks whether another worker could run the task. The pool cannot tell, because it ranks a full worker like an
 * offline one. The available workers therefore form a list, and each requirement caches the first two capable ones: the
 * assigned worker, and one more. Any change to the list makes all caches stale, but a change of load does not.
 */
void capable_add(struct dtss_sched *s, struct worker *w)
{
	DTSS_ASSERT(!w->link_available);
	w->next_available = s->available;
	w->link_available = &s->available;
	if (s->available)
		s->available->link_available = &w->next_available;
	s->available = w;
	s->available_version++;
}

void capable_remove(struct dtss_sched *s, struct worker *w)
{
	DTSS_ASSERT(w->link_available && *w->link_available == w);
	*w->link_available = w->next_available;
	if (w->next_available)
		w->next_available->link_available = w->link_available;
	w->link_available = NULL;
	s->available_version++;
}

void capable_reshaped(struct dtss_sched *s, const struct worker *w)
{
	s->available_version += w->link_available != NULL;
}

/* Returns the first capable worker in the list from w on, or NULL. */
static const struct worker *find_from(const struct worker *w, const struct requirement *n)
{
	for (; w; w = w->next_available) {
		struct pool_entry idle = w->entry;

		idle.for_task = 1;
		idle.used = 0;
		idle.free_resources = w->shape.amounts;
		if (pool_fits(&idle, &n->pool))
			break;
	}
	return w;
}

static struct capable_cache find_first_two(const struct dtss_sched *s, const struct requirement *n)
{
	const struct worker *first = find_from(s->available, n);

	return (struct capable_cache){ s->available_version, first,
				       first ? find_from(first->next_available, n) : NULL };
}

const struct worker *capable_next(const struct dtss_sched *s, const struct task *t, const struct worker *after)
{
	struct requirement *n = t->lane->requirement;

	if (n->capable.version != s->available_version)
		n->capable = find_first_two(s, n);
	if (!after)
		return n->capable.first;
	return after == n->capable.first ? n->capable.second : find_from(after->next_available, n);
}

static int is_cache_correct(const struct dtss_sched *s, const struct requirement *n)
{
	struct capable_cache found;

	if (n->capable.version != s->available_version)
		return 1;
	found = find_first_two(s, n);
	return found.first == n->capable.first && found.second == n->capable.second;
}

size_t capable_count_for_image(const struct dtss_sched *s, const struct dtss_task_spec *spec)
{
	size_t count = 0;

	for (const struct worker *w = s->available; w; w = w->next_available) {
		int fits = text_listed(w->shape.tags, w->shape.tag_count, DTSS_TAG_CONTAINERS);

		for (size_t i = 0; fits && i < spec->tag_count; i++)
			fits = text_listed(w->shape.tags, w->shape.tag_count, spec->tags[i]);
		count += fits ? 1 : 0;
	}
	return count;
}

int capable_check(const struct dtss_sched *s)
{
	size_t available = 0, listed = 0, cursor = 0;
	void *requirement;

	for (const struct worker *w = s->first_worker; w; w = w->next)
		available += (size_t)worker_is_available(w);
	for (const struct worker *w = s->available; w; w = w->next_available, listed++)
		if (!worker_is_available(w) || *w->link_available != w)
			return 0;
	while (map_next(&s->requirements, &cursor, &requirement))
		if (!is_cache_correct(s, requirement))
			return 0;
	return listed == available;
}
