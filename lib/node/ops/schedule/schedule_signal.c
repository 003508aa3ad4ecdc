/* SPDX-License-Identifier: MIT */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include "codec/scope.h"
#include "core/driver.h"
#include "node/ops/ops.h"

/*
 * A signal is stored before it is answered, and runs what has it afterwards, some at a time:
 *
 *	signal/NUMBER ──► each schedule that has it, by name ──► each task that awaits it ──► removed
 *	                  whose slots remember the number         and that was there
 *
 * So after a crash none is asked twice, and none is left out.
 *
 * A schedule that is paused, or whose queue is full, owes the run and those of its later signals, and submits them in order when
 * it can. The signal goes on to the others at once, for it may be what frees the queue, but stays stored while a run is owed.
 * Nothing else is stored: a new leader delivers every stored signal again, and so learns who owes what.
 */
#define SIGNAL_LOOKS_MAX 10000 /* schedules that are looked at in one round */
#define SIGNAL_COUNT_MAX 1000  /* tasks that are counted for the answer */
#define SIGNAL_OWED_MAX 1000   /* runs that a schedule owes, from which on its signal is refused */
#define SIGNAL_RESERVE 1000    /* of DTSS_SIGNALS_MAX, for signals that tasks await */

struct node_signal {
	struct node_signal *next;
	uint64_t number;  /* grows */
	size_t at;        /* in the list by name: where to go on */
	uint64_t changes; /* of that list, then */
	struct dtss_signal_cursor tasks;
	int delivered; /* 1: every schedule was asked, and every task has heard it */
	size_t owed;   /* so many schedules owe it a run */
	struct signal signal;
	size_t len;
	uint8_t bytes[];
};

static const char kind[] = "signal/";

static void signal_key(char name[32], uint64_t number)
{
	snprintf(name, 32, "%s%016llx", kind, (unsigned long long)number);
}

static struct node_signal *signal_new(struct dtss_node *n, uint64_t number, const struct signal *signal)
{
	size_t len = signal_encode(signal, NULL, 0);
	struct node_signal *made = n->mem.alloc(n->mem.ctx, sizeof *made + len);

	if (made == NULL)
		return NULL;
	memset(made, 0, sizeof *made);
	made->number = number;
	made->tasks.below = signal->below;
	made->len = signal_encode(signal, made->bytes, len);
	(void)signal_decode(&made->signal, made->bytes, len);
	return made;
}

/* The list is sorted by number, because a store may load its records in any order. */
static void signal_add(struct node_schedules *all, struct node_signal *s)
{
	struct node_signal **link = &all->signals;

	while (*link != NULL && (*link)->number < s->number)
		link = &(*link)->next;
	s->next = *link;
	*link = s;
	all->signal_count++;
	all->signals_due = 1;
}

static void signal_drop(struct dtss_node *n, struct node_signal **link)
{
	struct node_signal *s = *link;

	*link = s->next;
	n->ops->schedules.signal_count--;
	n->ops->schedules.signals_due = n->ops->schedules.signals != NULL;
	n->mem.release(n->mem.ctx, s, sizeof *s + s->len);
}

void schedule_signals_drop(struct dtss_node *n)
{
	while (n->ops->schedules.signals != NULL)
		signal_drop(n, &n->ops->schedules.signals);
}

int schedule_signals_load(struct dtss_node *n)
{
	const char *name = NULL;
	const void *data;
	size_t len;

	while (value_after(n->sched, name, &name, &data, &len) == 0) {
		struct node_signal *made;
		struct signal signal;

		if (strncmp(name, kind, sizeof kind - 1) != 0)
			continue;
		if (signal_decode(&signal, data, len) != 0)
			return DTSS_E_CORRUPT;
		made = signal_new(n, strtoull(name + sizeof kind - 1, NULL, 16), &signal);
		if (made == NULL)
			return DTSS_E_NOMEM;
		signal_add(&n->ops->schedules, made);
	}
	return 0;
}

int schedule_has_signal(const struct node_schedule *one, const char *name)
{
	return one->plan.def.signal != NULL && scope_reaches(name, one->plan.def.signal, one->plan.def.task->owner);
}

static int signal_store(struct dtss_node *n, struct dtss_time now, const struct signal *signal)
{
	struct node_signal *made = signal_new(n, node_engine_seq(n) + 1, signal);
	char value[32];
	int rc;

	if (made == NULL)
		return DTSS_E_NOMEM;
	signal_key(value, made->number);
	rc = node_engine_put(n, now, value, made->bytes, made->len);
	if (rc == 0)
		signal_add(&n->ops->schedules, made);
	else
		n->mem.release(n->mem.ctx, made, sizeof *made + made->len);
	return rc;
}

int schedule_signal_put(struct dtss_node *n, struct dtss_time now, const char *name, const char *payload,
			size_t *ret_count, size_t *ret_tasks)
{
	const struct node_schedules *all = &n->ops->schedules;
	struct signal signal = { name, payload, slot_by_hand(now.wall_ns), 0 };
	int crowded = all->signal_count >= DTSS_SIGNALS_MAX - SIGNAL_RESERVE;
	int rc = signal_awaited(n->sched, name, SIGNAL_COUNT_MAX, ret_tasks, &signal.below);
	size_t i;

	if (rc < 0)
		return rc;
	for (i = *ret_count = 0; i < all->count; i++) {
		if (!schedule_has_signal(all->names[i], name))
			continue;
		++*ret_count;
		crowded |= all->names[i]->owed.count >= SIGNAL_OWED_MAX;
	}
	if (*ret_count + *ret_tasks == 0)
		return 0;
	if (all->signal_count >= DTSS_SIGNALS_MAX || (crowded && *ret_tasks == 0))
		return DTSS_E_FULL;
	return signal_store(n, now, &signal);
}

/* ---- runs that are owed ---- */

static int signal_is_open(const struct node_signal *s, const struct node_schedule *one)
{
	return one->slots.signal < s->number && schedule_has_signal(one, s->signal.name);
}

static void owed_add(struct node_schedules *all, struct dtss_time now, struct node_schedule *one, struct node_signal *s)
{
	s->owed++;
	one->owed.count++;
	one->owed.last = s->number;
	one->due_ns = now.wall_ns;
	schedule_heap_moved(all, one);
}

static void owed_remove(struct node_schedules *all, struct node_schedule *one, struct node_signal *s)
{
	DTSS_ASSERT(s->owed > 0);
	DTSS_ASSERT(s->number <= one->owed.last);
	one->owed.count--;
	if (--s->owed == 0)
		all->signals_due = 1;
}

int schedule_owed_run(struct dtss_node *n, struct dtss_time now, struct node_schedule *one)
{
	struct node_signal *s = n->ops->schedules.signals;
	int rc;

	if (one->owed.count == 0)
		return 0;
	while (!signal_is_open(s, one))
		s = s->next;
	rc = schedule_signal(n, now, one, s->number, &s->signal);
	if (rc != 0)
		return rc == DTSS_E_FULL ? 0 : rc;
	owed_remove(&n->ops->schedules, one, s);
	return 1;
}

void schedule_owed_forget(struct node_schedules *all, struct node_schedule *one)
{
	struct node_signal *s;

	for (s = all->signals; one->owed.count > 0; s = s->next)
		if (signal_is_open(s, one))
			owed_remove(all, one, s);
}

/* ---- delivery ---- */

/* Asks the next schedules whether they have it. 1: it is done; 0: there are more; DTSS_E_NOMEM. */
static int signal_run(struct dtss_node *n, struct dtss_time now, struct node_signal *s)
{
	struct node_schedules *all = &n->ops->schedules;
	size_t end;

	if (s->changes != all->changes) /* the list is another one: those that were asked remember it */
		s->at = 0;
	s->changes = all->changes;
	end = s->at + SIGNAL_LOOKS_MAX < all->count ? s->at + SIGNAL_LOOKS_MAX : all->count;
	for (; s->at < end; s->at++) {
		struct node_schedule *one = all->names[s->at];
		int rc;

		if (!signal_is_open(s, one) || s->number <= one->owed.last)
			continue;
		rc = one->owed.count > 0 ? DTSS_E_FULL : schedule_signal(n, now, one, s->number, &s->signal);
		if (rc == DTSS_E_FULL)
			owed_add(all, now, one, s);
		else if (rc != 0)
			return rc;
	}
	return s->at == all->count;
}

/* Takes it to the next schedules, or the next tasks. DTSS_E_NOMEM. */
static int signal_deliver(struct dtss_node *n, struct dtss_time now, struct node_signal *s)
{
	int rc = signal_run(n, now, s);

	if (rc == 1) {
		rc = node_engine_signal(n, now, s->signal.name, &s->tasks);
		s->delivered = rc == 0;
	}
	return rc < 0 ? rc : 0;
}

int schedule_signals_run(struct dtss_node *n, struct dtss_time now)
{
	struct node_schedules *all = &n->ops->schedules;
	struct node_signal **link = &all->signals, *s;
	char value[32];
	int rc;

	if (!all->signals_due)
		return 0;
	while ((s = *link) != NULL && s->delivered && s->owed > 0)
		link = &s->next;
	if (s == NULL) {
		all->signals_due = 0;
		return 0;
	}
	rc = s->delivered ? 0 : signal_deliver(n, now, s);
	if (s->delivered && s->owed == 0) {
		signal_key(value, s->number);
		rc = node_engine_put(n, now, value, NULL, 0);
		if (rc == 0)
			signal_drop(n, link);
	}
	return rc;
}
