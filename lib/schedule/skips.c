/* SPDX-License-Identifier: MIT */
#include "schedule/skips.h"
#include "base/hash.h"

static uint64_t skips_hash_text(uint64_t hash, const char *text)
{
	return text != NULL ? hash_bytes(hash, 0, text, strlen(text)) : hash;
}

void skips_open(struct skips *ret_skips, const struct timetable *t, const void *data, size_t len)
{
	const struct dtss_schedule *def = &t->plan->def;
	const uint64_t timetable = skips_hash_text(skips_hash_text(def->rules, def->when), def->zone);

	if (data == NULL || skips_decode(ret_skips, data, len) != 0 || ret_skips->created_ns != t->slots->created_ns) {
		ret_skips->created_ns = t->slots->created_ns;
		ret_skips->accounted = ret_skips->count = 0;
		ret_skips->unwanted_ns = ret_skips->run_ns = 0;
	}
	for (uint32_t i = 0; i < ret_skips->count && ret_skips->timetable != timetable; i++)
		ret_skips->at[i].flags |= SKIP_OUTDATED;
	ret_skips->timetable = timetable;
}

/* An edit may also have moved the beginning, the end or the phase of an interval. */
static int skip_is_current(const struct dtss_skip *skip, const struct timetable *t)
{
	return !(skip->flags & (SKIP_OUTDATED | DTSS_SKIP_SIGNAL)) && timetable_has(t, skip->first_ns) &&
	       timetable_has(t, skip->last_ns);
}

static void skips_delete(struct skips *skips, uint32_t at)
{
	memmove(skips->at + at, skips->at + at + 1, (--skips->count - at) * sizeof *skips->at);
}

static void skips_insert(struct skips *skips, struct dtss_skip skip)
{
	uint32_t at = skips->count++;

	for (; at > 0 && skips->at[at - 1].first_ns > skip.first_ns; at--)
		skips->at[at] = skips->at[at - 1];
	skips->at[at] = skip;
	if (skips->count <= DTSS_SKIPS_MAX)
		return;
	skips->accounted -= skips->at[0].count < skips->accounted ? skips->at[0].count : skips->accounted;
	skips_delete(skips, 0);
}

static void skips_keep_part(struct skips *skips, const struct timetable *t, struct dtss_skip skip, struct span part)
{
	skip.count = timetable_clip(t, &part);
	skip.first_ns = part.first_ns;
	skip.last_ns = part.last_ns;
	if (skip.count > 0)
		skips_insert(skips, skip);
}

/* Returns 1 if removing the span deletes the skip or a part of it. Only a current skip can be cut into parts. */
static int skip_is_removed_by(const struct dtss_skip *skip, const struct timetable *t, struct span span)
{
	const int overlaps = skip->last_ns >= span.first_ns && skip->first_ns <= span.last_ns;
	const int is_within = skip->first_ns >= span.first_ns && skip->last_ns <= span.last_ns;

	if (skip->flags & DTSS_SKIP_SIGNAL || !overlaps)
		return 0;
	return is_within || (skip_is_current(skip, t) && timetable_has(t, span.first_ns));
}

int skips_remove(struct skips *skips, const struct timetable *t, struct span span)
{
	int has_changed = 0;

	for (uint32_t at = 0; at < skips->count;) {
		const struct dtss_skip old = skips->at[at];

		if (!skip_is_removed_by(&old, t, span)) {
			at++;
			continue;
		}
		skips_delete(skips, at);
		skips_keep_part(skips, t, old, (struct span){ old.first_ns, span.first_ns - 1 });
		skips_keep_part(skips, t, old, (struct span){ span.last_ns + 1, old.last_ns });
		has_changed = 1;
		at = 0;
	}
	return has_changed;
}

/* Signals are consecutive if no run lies between them. */
static int skip_continues(const struct dtss_skip *old, const struct timetable *t, const struct dtss_skip *skip)
{
	if (old->reason != skip->reason || old->flags != skip->flags)
		return 0;
	return skip->flags & DTSS_SKIP_SIGNAL ? old->last_ns > t->slots->last_ns && old->last_ns <= skip->first_ns :
						plan_next(t->plan, t->zone, old->last_ns) == skip->first_ns;
}

int skips_add(struct skips *skips, const struct timetable *t, struct dtss_skip skip)
{
	uint32_t at;

	if (!(skip.flags & DTSS_SKIP_SIGNAL)) /* A time comes again when the clock is set back. */
		(void)skips_remove(skips, t, (struct span){ skip.first_ns, skip.last_ns });
	for (at = skips->count; at > 0; at--)
		if (skips->at[at - 1].first_ns <= skip.first_ns &&
		    !((skips->at[at - 1].flags ^ skip.flags) & DTSS_SKIP_SIGNAL))
			break;
	if (at == 0 || !skip_continues(&skips->at[at - 1], t, &skip)) {
		skips_insert(skips, skip);
		return 1;
	}
	skips->at[at - 1].last_ns = skip.last_ns;
	skips->at[at - 1].count += skip.count;
	return 0;
}

int skip_is_fillable(const struct dtss_skip *skip, const struct timetable *t)
{
	return skip->flags == 0 && skip->reason != DTSS_SLOT_EXCLUDED && skip_is_current(skip, t) &&
	       timetable_first_run(t, skip->first_ns) <= skip->last_ns;
}

/* A schedule with a signal allows overlaps unless its definition says otherwise. */
int skip_is_unwanted(const struct dtss_skip *skip)
{
	return skip->reason != DTSS_SLOT_PAUSED && skip->reason != DTSS_SLOT_EXCLUDED &&
	       !(skip->reason == DTSS_SLOT_RUNNING && skip->flags & DTSS_SKIP_SIGNAL);
}
