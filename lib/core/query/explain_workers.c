/* SPDX-License-Identifier: MIT */
#include "base/sentence.h"
#include "core/query/explain_owner.h"
#include "core/dispatch/avoid.h"
#include "core/dispatch/decline.h"
#include "core/dispatch/isolate.h"
#include "core/worker/health.h"

/* Explains a ready task for which workers with the right tags exist: they are too small, unavailable or busy. */

#define EXPLAIN_WORKERS_MAX 3 /* Only this many workers are described; the rest are counted. */

enum worker_fit { FIT_OTHER_TAGS, FIT_TOO_SMALL, FIT_UNAVAILABLE, FIT_PAUSED, FIT_AVAILABLE, FITS };

static uint64_t amount_in(const struct pool_amount *amounts, size_t count, uint32_t resource)
{
	size_t i;

	for (i = 0; i < count; i++)
		if (amounts[i].resource == resource)
			return amounts[i].amount;
	return 0;
}

static uint64_t amount_needed(const struct requirement *n, const struct intern *resource)
{
	return amount_in(n->pool.resources, n->pool.resource_count, resource->number);
}

static uint64_t amount_total(const struct worker *w, const struct intern *resource)
{
	return amount_in(w->shape.amounts, w->shape.resource_count, resource->number);
}

static uint64_t amount_free(const struct worker *w, const struct intern *resource)
{
	return amount_in(w->entry.free_resources, w->entry.resource_count, resource->number);
}

/* Iterates over the required resources by name, so that the text does not depend on which task named them first. */
static const struct intern *resource_after(const struct requirement *n, const struct intern *last)
{
	const struct intern *next = NULL;
	uint32_t i;

	for (i = n->tag_names; i < n->name_count; i++)
		if ((!last || strcmp(n->names[i]->text, last->text) > 0) &&
		    (!next || strcmp(n->names[i]->text, next->text) < 0))
			next = n->names[i];
	return next;
}

/* Returns the first resource of which the task needs more than the given function reports, or NULL. */
static const struct intern *resource_short(const struct worker *w, const struct requirement *n,
					   uint64_t (*amount)(const struct worker *, const struct intern *))
{
	const struct intern *resource = resource_after(n, NULL);

	while (resource && amount(w, resource) >= amount_needed(n, resource))
		resource = resource_after(n, resource);
	return resource;
}

static enum worker_fit worker_fit(const struct worker *w, const struct requirement *n)
{
	if (w->kind != DTSS_WORKER_AGENT || !pool_matches(&w->entry, &n->pool) || (w->entry.refuses & n->pool.sort) ||
	    !pool_serves(&w->entry, &n->pool))
		return FIT_OTHER_TAGS;
	if (resource_short(w, n, amount_total))
		return FIT_TOO_SMALL;
	if (w->health.due_ns && w->status == DTSS_WORKER_ONLINE && !w->draining && !w->cordoned && !w->stopping)
		return FIT_PAUSED;
	return w->entry.for_task ? FIT_AVAILABLE : FIT_UNAVAILABLE;
}

static void write_thousandths(struct sentence *out, uint64_t whole, uint64_t thousandths)
{
	uint64_t place;

	sentence_number(out, whole);
	sentence_add(out, thousandths ? "." : "");
	for (place = 100; thousandths; place /= 10) {
		sentence_number(out, thousandths / place);
		thousandths %= place;
	}
}

/* Uses the units of --cpus and --mem for the two resources that every agent has. */
static void write_amount(struct sentence *out, const struct intern *resource, uint64_t amount)
{
	static const char *const units[] = { " bytes", "K", "M", "G", "T" };
	size_t unit = 0;

	if (strcmp(resource->text, "cpu") == 0) {
		write_thousandths(out, amount / 1000, amount % 1000);
		sentence_add(out, amount == 1000 ? " CPU" : " CPUs");
	} else if (strcmp(resource->text, "memory") == 0) {
		while (unit < 4 && amount >> 10 * (unit + 1))
			unit++;
		write_thousandths(out, amount >> 10 * unit, (amount * 100 >> 10 * unit) % 100 * 10);
		sentence_add(out, units[unit]);
		sentence_add(out, " of memory");
	} else {
		sentence_add(out, resource->text);
		sentence_add(out, "=");
		sentence_number(out, amount);
	}
}

static void write_too_small(struct sentence *out, const struct worker *w, const struct requirement *n)
{
	const struct intern *resource = resource_short(w, n, amount_total);

	sentence_add(out, " has ");
	write_amount(out, resource, amount_total(w, resource));
}

static void write_unavailable(struct sentence *out, const struct worker *w)
{
	if (w->cordoned || w->draining)
		sentence_add(out, w->cordoned ? " is cordoned (undo with dtss uncordon)" :
						" is drained (undo with dtss uncordon)");
	else if (w->stopping)
		sentence_add(out, " is shutting down");
	else
		sentence_add(out, w->status == DTSS_WORKER_OFFLINE ? " is offline" : " is not responding");
}

static void write_busy(struct sentence *out, const struct dtss_sched *s, const struct worker *w,
		       const struct requirement *n)
{
	const struct intern *resource = resource_short(w, n, amount_free);

	if (w->isolated) {
		sentence_add(out, " is kept free, so that ");
		(void)explain_name(s, w->isolated, out);
		sentence_add(out, " can run alone after repeated crashes");
		return;
	}
	if (!resource && w->reserved_for && w->entry.used < w->entry.max) {
		sentence_add(out, " is reserved for ");
		(void)explain_name(s, w->reserved_for, out);
		return;
	}
	if (!resource) {
		sentence_add(out, " has no free slot (it has ");
		sentence_number(out, w->entry.max);
		sentence_add(out, ")");
		return;
	}
	sentence_add(out, " has ");
	write_amount(out, resource, amount_free(w, resource));
	sentence_add(out, " free and the task needs ");
	write_amount(out, resource, amount_needed(n, resource));
}

static void write_workers(struct sentence *out, const struct dtss_sched *s, const struct requirement *n,
			  enum worker_fit fit, uint32_t count)
{
	const struct worker *w;
	uint32_t written = 0;

	for (w = s->first_worker; w && written < EXPLAIN_WORKERS_MAX; w = w->next) {
		if (worker_fit(w, n) != fit)
			continue;
		sentence_quoted(out, written++ ? ", " : ": ", w->name->text, "");
		if (fit == FIT_TOO_SMALL)
			write_too_small(out, w, n);
		else if (fit == FIT_UNAVAILABLE)
			write_unavailable(out, w);
		else if (fit == FIT_AVAILABLE)
			write_busy(out, s, w, n);
	}
	if (count > written) {
		sentence_add(out, ", and ");
		sentence_number(out, count - written);
		sentence_add(out, " more");
	}
}

static uint64_t amount_largest(const struct dtss_sched *s, const struct requirement *n, const struct intern *resource)
{
	const struct worker *w;
	uint64_t largest = 0;

	for (w = s->first_worker; w; w = w->next)
		if (worker_fit(w, n) != FIT_OTHER_TAGS && amount_total(w, resource) > largest)
			largest = amount_total(w, resource);
	return largest;
}

/* Returns the required resource of which the fewest matching workers have enough. */
static const struct intern *resource_scarcest(const struct dtss_sched *s, const struct requirement *n,
					      uint32_t *ret_workers)
{
	const struct intern *resource, *scarcest = NULL;
	const struct worker *w;

	for (resource = resource_after(n, NULL); resource; resource = resource_after(n, resource)) {
		uint32_t workers = 0;

		for (w = s->first_worker; w; w = w->next)
			workers += worker_fit(w, n) != FIT_OTHER_TAGS &&
				   amount_total(w, resource) >= amount_needed(n, resource);
		if (!scarcest || workers < *ret_workers) {
			scarcest = resource;
			*ret_workers = workers;
		}
	}
	return scarcest;
}

/* Blames one resource only if no worker has enough of it. Otherwise the combination is what is missing. */
static void explain_too_small(const struct dtss_sched *s, const struct requirement *n, struct dtss_explanation *e,
			      struct sentence *out)
{
	uint32_t workers = 0;
	const struct intern *resource = resource_scarcest(s, n, &workers);
	const char *separator = "no single worker has ";

	DTSS_ASSERT(resource != NULL);
	e->subject = resource->text;
	if (workers == 0) {
		sentence_add(out, "the task needs ");
		write_amount(out, resource, amount_needed(n, resource));
		sentence_add(out, ", but the largest matching worker has ");
		write_amount(out, resource, amount_largest(s, n, resource));
	} else {
		for (resource = resource_after(n, NULL); resource; resource = resource_after(n, resource)) {
			sentence_add(out, separator);
			write_amount(out, resource, amount_needed(n, resource));
			separator = " and ";
		}
		write_workers(out, s, n, FIT_TOO_SMALL, e->candidates);
	}
	sentence_add(out, "; request less, or add a worker that has enough");
}

int explain_workers(const struct dtss_sched *s, const struct requirement *n, struct dtss_explanation *e,
		    struct sentence *out)
{
	uint32_t counts[FITS] = { 0 };
	const struct worker *w;

	for (w = s->first_worker; w; w = w->next)
		counts[worker_fit(w, n)]++;
	e->candidates = counts[FIT_TOO_SMALL] + counts[FIT_UNAVAILABLE] + counts[FIT_PAUSED] + counts[FIT_AVAILABLE];
	if (!e->candidates)
		return 0;
	if (counts[FIT_TOO_SMALL] == e->candidates) {
		e->why = DTSS_WHY_RESOURCE;
		explain_too_small(s, n, e, out);
	} else if (!counts[FIT_AVAILABLE] && !counts[FIT_PAUSED]) {
		e->why = DTSS_WHY_NOT_ONLINE;
		sentence_add(out, "all matching workers are unavailable");
		write_workers(out, s, n, FIT_UNAVAILABLE, counts[FIT_UNAVAILABLE]);
	} else if (n->parked || !pool_best((struct pool *)s->pool, (struct pool_requirement *)&n->pool)) {
		e->why = DTSS_WHY_BUSY;
		sentence_add(out, "all matching workers are busy");
		write_workers(out, s, n, FIT_AVAILABLE, counts[FIT_AVAILABLE]);
		sentence_add(out, counts[FIT_PAUSED] ? "; paused after repeated failures" : "");
		write_workers(out, s, n, FIT_PAUSED, counts[FIT_PAUSED]);
		sentence_add(out, "; wait, or add a worker");
	} else {
		e->why = DTSS_WHY_DISPATCHING;
		sentence_add(out, "the task is about to be assigned to a worker, after any tasks ahead of it");
	}
	return 1;
}

int explain_avoid(const struct dtss_sched *s, struct dtss_time now, const struct task *t, struct dtss_explanation *e,
		  struct sentence *out)
{
	const struct worker *w = t->state == DTSS_TASK_READY && avoid_applies(s, t) ? avoid_awaited(s, t) : NULL;
	const struct attempt *last = t->attempt_count ? &t->tries->at[t->attempt_count - 1] : NULL;

	if (!w)
		return 0;
	e->why = DTSS_WHY_BUSY;
	e->subject = w->name->text;
	for (const struct worker *each = s->first_worker; each; each = each->next)
		e->candidates += worker_fit(each, t->lane->requirement) != FIT_OTHER_TAGS;
	if (avoid_has_expired(t)) {
		const struct worker *paused = s->paused;

		while (paused->next_paused && !health_could_run(paused, t))
			paused = paused->next_paused;
		sentence_quoted(out, "the retry avoids paused workers, such as ", paused->name->text, ", and waits");
	} else {
		if (isolate_waits(s, t))
			sentence_add(out, "the task must run alone after repeated crashes");
		else if (decline_any(t))
			sentence_add(out, "the task avoids the workers that have declined it");
		else
			sentence_add(out, "the retry avoids the workers on which the task failed");
		sentence_add(out, ", and waits up to ");
		sentence_span(out,
			      t->tries->avoid_ns > now.mono_ns ? (t->tries->avoid_ns - now.mono_ns) / NS_PER_MS : 0);
	}
	sentence_quoted(out, isolate_waits(s, t) ? " for an idle worker, such as " : " for another worker, such as ",
			e->subject, "");
	if (last && (last->cause == DTSS_CAUSE_REJECTED || decline_was_last(t)) && last->detail) {
		const char *message = dtss_outcome_image(&(struct dtss_outcome){ .detail = last->detail }, NULL);

		sentence_add(out, decline_was_last(t) ? "; the last attempt was declined: " :
							"; the last attempt was rejected: ");
		sentence_add(out, message ? message : "its worker gave no cause");
	}
	return 1;
}

void explain_paused(const struct dtss_sched *s, struct sentence *out, const char *worker, dtss_task_id id)
{
	const struct worker *w = s->paused;

	while (w && w->health.array != id.v && !(worker && strcmp(w->name->text, worker) == 0))
		w = w->next_paused;
	if (!w)
		return;
	sentence_quoted(out, w->health.array == id.v ? "; its indices failed on worker " : "; it failed on worker ",
			w->name->text, ", which is paused after repeated failures");
}
