/* SPDX-License-Identifier: MIT */
#include <stdlib.h>
#include "codec/turn.h"
#include "sim/checker/judge_impl.h"
#include "sim/client/client_chain.h"

/* What was asked for, as it was stored: S1, S3. */

static void spec_policy(struct judge_policy *p, const struct dtss_retry *r)
{
	uint32_t i;

	p->attempts_max = r->attempts_max ? r->attempts_max : 1;
	p->lost_max = r->lost_max ? r->lost_max : DTSS_LOST_MAX_DEFAULT;
	p->min_ms = r->backoff_ms_min ? r->backoff_ms_min : DTSS_BACKOFF_MS_MIN_DEFAULT;
	p->max_ms = r->backoff_ms_max ? r->backoff_ms_max : DTSS_BACKOFF_MS_MAX_DEFAULT;
	p->multiplier_milli = r->multiplier_milli ? r->multiplier_milli : DTSS_MULTIPLIER_MILLI_DEFAULT;
	p->jitter = r->jitter != DTSS_JITTER_OFF;
	DTSS_ASSERT(r->rule_count <= JUDGE_RULES_MAX);
	p->rule_count = (uint32_t)r->rule_count;
	for (i = 0; i < p->rule_count; i++)
		p->rules[i] = r->rules[i];
}

static void spec_after(struct sim *s, uint64_t id, struct judge_task *t, const struct dtss_task_spec *spec)
{
	size_t i;

	DTSS_ASSERT(spec->after_count <= JUDGE_AFTER_MAX);
	t->after_count = (uint32_t)spec->after_count;
	for (i = 0; i < spec->after_count; i++) {
		t->after[i] = spec->after[i].task.v;
		t->when[i] = spec->after_when ? spec->after_when[i] : DTSS_AFTER_OK;
		if (!t->after[i] || t->after[i] >= id)
			sim_violate(s, "S15", "a task depends on a newer task", id, t->after[i]);
		else
			judge_task(s, t->after[i])->parent = 1;
	}
}

/* A command must require an agent with files if a dependency has artifacts. No other task may require one without cause. */
static void spec_inputs(struct sim *s, uint64_t id, const struct judge_task *t, const struct dtss_task_spec *spec)
{
	const int may_need_tag = t->loss.is_command && !spec->uploads && !spec->artifact_count;
	int has_inputs = 0, has_tag = 0;
	struct client_spec made;

	/* A continuation lists no dependencies. It keeps the tag of the array that it continues, and passes it on. */
	while (!t->after_count && (t->array_of || (t->array && t->retry_of)))
		t = judge_task(s, t->array_of ? t->array_of : t->retry_of);
	for (size_t i = 0; i < t->after_count; i++) {
		const struct judge_task *parent = judge_task(s, t->after[i]);
		const struct sim_job *job = parent->name[0] == 'j' ? client_job(s, parent->job) : NULL;

		if (!parent->spec_seen)
			return;
		if (job != NULL)
			client_spec(job, CLIENT_PLAIN, &made);
		has_inputs |= job != NULL && made.spec.artifact_count > 0;
	}
	for (size_t i = 0; i < spec->tag_count; i++)
		has_tag |= strcmp(spec->tags[i], "dtss:files") == 0;
	if (has_tag != (may_need_tag && has_inputs))
		sim_violate(s, "S21", "a task's tag for files contradicts the artifacts of its dependencies", id,
			    (uint64_t)has_tag);
}

static void spec_text(char *to, size_t cap, const char *text)
{
	DTSS_ASSERT(strlen(text) < cap);
	memcpy(to, text, strlen(text) + 1);
}

const char *judge_label(const struct dtss_task_spec *spec, const char *name)
{
	size_t i;

	for (i = 0; i < spec->label_count; i++)
		if (strcmp(spec->labels[i].name, name) == 0)
			return spec->labels[i].value;
	return NULL;
}

static void spec_turn(struct judge_task *t, const struct dtss_task_spec *spec)
{
	const char *turn = judge_label(spec, TURN_LABEL);
	size_t i;

	for (i = 0; i < spec->tag_count; i++)
		if (strncmp(spec->tags[i], DTSS_TAG_ON, strlen(DTSS_TAG_ON)) == 0)
			t->on_hash = client_spec_hash(spec->tags[i], strlen(spec->tags[i]));
	if (turn == NULL || strstr(turn, "," TURN_SINGLETON) != NULL)
		return;
	t->turn_below = strtoull(turn, NULL, 10);
	t->turn_on = strchr(turn, ',') != NULL;
}

void judge_spec_record(struct sim *s, const struct dtss_spec_record *r, uint32_t flags)
{
	uint64_t id = r->id;
	struct judge_task *t = judge_task(s, id);
	struct dtss_task_spec *spec;

	(void)flags;
	if (t->spec_seen)
		sim_violate(s, "S10", "a specification was written twice", id, 0);
	if (dtss_spec_decode(r->data, r->len, &s->arena.mem, &spec) != 0) {
		sim_violate(s, "S1", "a stored specification cannot be decoded", id, 0);
		return;
	}
	t->spec_seen = 1;
	t->bytes = (uint32_t)r->len + 400; /* See dtssd.conf(5). */
	t->job = strtoul(spec->name[0] == 'j' ? spec->name + 1 : "0", NULL, 10) & 0xffff;
	t->spec_hash = client_spec_hash(r->data, r->len);
	t->asked_hash = client_spec_asked(s, spec, t->retry_of != 0);
	judge_team_spec(s, t, spec);
	judge_run_spec(s, id, spec);
	if (spec->name[0] == 's')
		judge_schedule_task(s, id, spec);
	else if (spec->name[0] == 'f')
		judge_file_task(s, id, spec);
	else if (spec->name[0] == 'n')
		judge_notice_task(s, id, spec);
	else if (spec->name[0] == 'a' && !t->dropped)
		judge_array_spec(s, id, spec);
	else if (spec->name[0] == SIM_CHAIN_LETTER || spec->name[0] == SIM_REJECTED_LETTER)
		t->is_stand_in = spec->name[0] == SIM_REJECTED_LETTER;
	else if (!t->shape && !client_submitted(s, t->job, t->asked_hash))
		sim_violate(s, "S3", "a task exists that no client submitted", id, t->job);
	judge_notice_asked(t, spec);
	t->container = spec->image != NULL;
	t->has_uploads = spec->uploads != NULL;
	t->has_artifacts = spec->artifact_count > 0;
	t->loss.is_command = spec->argc || spec->image;
	t->requirement = judge_requirement_intern(s, id, spec);
	judge_priority_spec(s, id, spec);
	judge_fair_spec(s, t, spec);
	t->awaits = spec->awaits != NULL;
	t->singleton = spec->singleton != 0;
	spec_turn(t, spec);
	judge_limit_spec(t, spec);
	t->held_asked = (spec->flags & DTSS_SPEC_HELD) != 0;
	t->unique = (spec->flags & DTSS_SPEC_UNIQUE) != 0;
	t->is_changed = (uint8_t)client_is_changed(spec);
	t->no_requeue = spec->no_requeue != 0;
	judge_timeout_spec(s, id, spec);
	t->deadline_ms = spec->start_deadline_ms;
	t->not_before_ns = spec->not_before_ns;
	t->deadline_ns = DTSS_NEVER;
	spec_policy(&t->policy, &spec->retry);
	spec_after(s, id, t, spec);
	spec_inputs(s, id, t, spec);
	t->flow.allows_failure = spec->allow_failure != 0;
	t->warnings.is_strict = spec->strict != 0;
	t->warnings.allow = spec->allow;
	judge_check_spec(t, spec);
	judge_after_run_spec(t, spec);
	judge_items_spec(s, id, spec);
	spec_text(t->name, sizeof t->name, spec->name);
	spec_text(t->queue, sizeof t->queue, spec->queue ? spec->queue : "default");
	spec_text(t->key, sizeof t->key, spec->key ? spec->key : "");
	dtss_spec_free(spec, &s->arena.mem);
}
