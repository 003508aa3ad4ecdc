/* SPDX-License-Identifier: MIT */
#include "core/task/unique.h"
#include "codec/spec.h"
#include "core/deps/retry.h"
#include "core/dispatch/decline.h"
#include "core/driver.h"

static int unique_worker_fits(const struct dtss_sched *s, const struct worker *w, const struct dtss_task_spec *spec)
{
	for (size_t i = 0; i < spec->tag_count; i++) {
		const struct intern *tag = intern_find(&s->tags, spec->tags[i]);

		if (!tag || !worker_has_tag(w, tag->number))
			return 0;
	}
	return 1;
}

static int unique_adds_tag(const struct requirement *old, const struct dtss_task_spec *spec)
{
	for (size_t i = 0; i < spec->tag_count; i++) {
		uint32_t at = 0;

		while (at < old->tag_names && strcmp(old->names[at]->text, spec->tags[i]) != 0)
			at++;
		if (at == old->tag_names)
			return 1;
	}
	return 0;
}

static int unique_is_same_call(const struct task *t, const struct dtss_task_spec *spec)
{
	struct wire_in in = wire_part(task_spec(t) + SPEC_STRINGS_AT, t->spec_len - SPEC_STRINGS_AT);

	return strcmp(wire_get_string(&in, DTSS_NAME_LEN_MAX), spec->name ? spec->name : "") == 0 &&
	       spec_has_payload(task_spec(t), t->spec_len, spec->payload, spec->payload_len);
}

static int unique_is_stranded(const struct dtss_sched *s, const struct task *t, const struct dtss_task_spec *spec)
{
	int fits = 0, is_declined;

	if (!task_waits(t->state))
		return 0;
	is_declined = decline_was_last(t) && !unique_is_same_call(t, spec);
	if (!is_declined && !unique_adds_tag(t->lane->requirement, spec))
		return 0;
	for (const struct worker *w = s->first_worker; w; w = w->next) {
		if (w->kind != DTSS_WORKER_AGENT || w->status == DTSS_WORKER_OFFLINE ||
		    !pool_serves(&w->entry, &t->lane->requirement->pool))
			continue;
		/* During a deploy only some workers decline the task. A closed worker never gets the chance to. */
		if (pool_matches(&w->entry, &t->lane->requirement->pool) &&
		    !(is_declined && (decline_last_by(t, w) || w->cordoned || w->draining)))
			return 0;
		fits = fits || unique_worker_fits(s, w, spec);
	}
	return is_declined || fits;
}

int unique_may_bypass(const struct dtss_sched *s, uint64_t id, const struct dtss_task_spec *spec)
{
	const struct task *t = task_any(s, id);

	return t && !array_own(t) && unique_is_stranded(s, t, spec);
}

uint64_t unique_choose_key(const struct dtss_sched *s, const struct dtss_task_spec *spec,
			   char ret_key[DTSS_NAME_LEN_MAX + 1])
{
	const size_t given = strlen(spec->key), step = UNIQUE_SUFFIX_LEN;
	struct dtss_task_spec probe = *spec;
	size_t free_len = 0, len = given;
	uint64_t stranded = 0;

	DTSS_ASSERT(spec->flags & DTSS_SPEC_UNIQUE);
	DTSS_ASSERT(given > 0 && given <= DTSS_NAME_LEN_MAX);
	probe.key = memcpy(ret_key, spec->key, given + 1);
	for (int i = 0; sched_since(s, RULES_0_5); i++, len += step) {
		const struct key *k = key_of(s, &probe);

		if (k && !unique_is_stranded(s, k->task, spec))
			return 0;
		if (k)
			stranded = k->id;
		else if (!free_len)
			free_len = len;
		if (i == UNIQUE_SUFFIXES_MAX || len + step > DTSS_NAME_LEN_MAX)
			break;
		memcpy(ret_key + len, UNIQUE_SUFFIX, step + 1);
	}
	ret_key[free_len ? free_len : given] = '\0';
	return stranded;
}

int unique_is_taken(const struct dtss_sched *s, const struct dtss_task_spec *spec)
{
	char key[DTSS_NAME_LEN_MAX + 1];
	struct dtss_task_spec asked = *spec;
	size_t len = strlen(spec->key);

	DTSS_ASSERT(len < sizeof key);
	asked.key = memcpy(key, spec->key, len + 1);
	while (len > UNIQUE_SUFFIX_LEN && strcmp(key + len - UNIQUE_SUFFIX_LEN, UNIQUE_SUFFIX) == 0) {
		len -= UNIQUE_SUFFIX_LEN;
		key[len] = '\0';
	}
	return sched_since(s, RULES_0_5) && retry_keyed(s, &asked).v != 0;
}
