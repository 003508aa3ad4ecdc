/* SPDX-License-Identifier: MIT */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include "sim/sim.h"

/* The specification of a job, made anew wherever it is needed, always the same. */
#define SPEC_HOST "w0" /* This worker can run every task. */
#define SPEC_BYTES_MAX 2048

uint64_t client_spec_hash(const void *data, size_t len)
{
	const uint8_t *bytes = data;
	uint64_t hash = UINT64_C(0xcbf29ce484222325); /* FNV-1a (Fowler, Noll, Vo) */
	size_t i;

	if (len > DTSS_SPEC_SMALL_MAX) /* The header has the length and a checksum of the rest. */
		len = SPEC_BYTES_MAX;
	for (i = 0; i < len; i++)
		hash = (hash ^ bytes[i]) * UINT64_C(0x100000001b3);
	return hash;
}

struct sim_job *client_job(struct sim *s, uint32_t number)
{
	uint32_t i;

	for (i = 0; i < s->client_count; i++) {
		struct sim_client *c = &s->clients[i];

		if (number > c->jobs_begin && number <= c->jobs_begin + c->job_count)
			return &c->jobs[number - c->jobs_begin - 1];
	}
	return NULL;
}

int client_submitted(struct sim *s, uint32_t number, uint64_t hash)
{
	const struct sim_job *job = client_job(s, number);

	return job && hash && (job->hash[0] == hash || job->hash[1] == hash);
}

static void spec_retry(const struct sim_job *job, struct client_spec *m)
{
	struct dtss_retry *r = &m->spec.retry;

	r->attempts_max = job->attempts_max;
	r->lost_max = job->lost_max;
	r->backoff_ms_min = job->backoff_min_ms;
	r->backoff_ms_max = job->backoff_max_ms;
	r->multiplier_milli = job->multiplier;
	r->jitter = job->jitter;
	if (!job->rules)
		return;
	m->rules[0].action = job->rules & 3; /* FAIL, IGNORE, or RETRY: for exit codes 1 to 3, and then all */
	m->rules[0].action = m->rules[0].action ? m->rules[0].action : DTSS_RETRY_QUARANTINE;
	m->rules[0].causes = job->rules & 4 ? 1u << DTSS_CAUSE_EXIT : 0;
	m->rules[0].exit_min = job->rules & 8 ? 1 : 0;
	m->rules[0].exit_max = job->rules & 8 ? 3 : 0;
	m->rules[1].causes = 1u << DTSS_CAUSE_SIGNAL | 1u << DTSS_CAUSE_START_FAILED;
	m->rules[1].action = job->rules & 16 ? DTSS_RETRY_FAIL : DTSS_RETRY_RETRY;
	r->rules = m->rules;
	r->rule_count = 2;
}

size_t client_zone_tags(uint32_t zones, const char **ret_tags)
{
	static const char *const tags[SIM_ZONES] = { "east", "north", "west" };
	size_t count = 0;

	for (uint32_t i = 0; i < SIM_ZONES; i++)
		if (zones >> i & 1)
			ret_tags[count++] = tags[i];
	return count;
}

static void spec_requirements(const struct sim_job *job, struct client_spec *m)
{
	struct dtss_task_spec *spec = &m->spec;
	uint32_t i;

	if (job->tags & 1)
		m->tags[spec->tag_count++] = "one";
	if (job->tags & 2)
		m->tags[spec->tag_count++] = "two";
	if (job->tags & 4)
		m->tags[spec->tag_count++] = "gone";
	spec->tag_count += client_zone_tags(job->zones, m->tags + spec->tag_count);
	spec->tags = m->tags;
	m->gpus.name = "gpu";
	m->gpus.amount = job->gpus;
	spec->resources = &m->gpus;
	spec->resource_count = job->gpus ? 1 : 0;
	for (i = 0; i < job->parent_count; i++)
		m->after[i].task.v = job->parent_ids[i];
	spec->after = m->after;
	if (job->sibling)
		m->after[i].task.v = DTSS_TASK_SIBLING + job->sibling;
	spec->after_when = job->when;
	spec->after_count = job->parent_count + (job->sibling != 0);
}

static void spec_fair(const struct sim_job *job, struct dtss_task_spec *spec)
{
	static const char *const keys[SIM_TENANTS] = { NULL, "1", "2" }, *const tags[] = { "one", "two" };

	spec->fair_key = keys[job->set % SIM_TENANTS];
	spec->prefer_tags = &tags[job->number / 5 % 2];
	spec->prefer_tag_count = job->number % 5 < 2;
	spec->avoid_tags = &tags[1 - job->number / 5 % 2];
	spec->avoid_tag_count = job->number % 3 == 1 && job->tags == 0; /* A required tag cannot be avoided. */
}

static void spec_labels(const struct sim_job *job, enum client_variant variant, struct client_spec *m)
{
	snprintf(m->set, sizeof m->set, "%u", (unsigned)job->set);
	snprintf(m->variant, sizeof m->variant, "%d", variant == CLIENT_OTHER);
	m->labels[0].name = "set";
	m->labels[0].value = m->set;
	m->labels[1].name = "variant";
	m->labels[1].value = m->variant;
	m->spec.labels = m->labels;
	m->spec.label_count = 2;
	if (job->number % 3 == 2)
		m->labels[m->spec.label_count++] = (struct dtss_pair){ DTSS_LABEL_LONG_GRACE, "sim" };
	if (!job->team)
		return;
	snprintf(m->team, sizeof m->team, "t%u", (unsigned)job->team);
	m->labels[m->spec.label_count++] = (struct dtss_pair){ DTSS_LABEL_GROUP, m->team };
	m->spec.after_group = job->ends ? m->team : NULL;
	m->spec.on_failure = job->ends && job->team % 3 != 0 && !m->spec.after_count && !m->spec.awaits &&
			     !m->spec.start_deadline_ms;
}

/* An offset is at most a year, so backfills and current runs need different origins. */
static void spec_after_run(int64_t awaited_ns, struct dtss_task_spec *spec)
{
	static const struct dtss_pair origins[] = { { "DTSS_SLOT_LOCAL", "1970-01-02T00:00:00Z" },
						    { "DTSS_SLOT_LOCAL", "2023-11-14T00:00:00Z" } };

	spec->env = &origins[awaited_ns > 2 * SIM_PAST_SLOT_NS];
	spec->env_count = 1;
	spec->after_run = "s0";
	spec->after_run_same_time = 1;
	spec->after_run_offset_ms = awaited_ns / (int64_t)SIM_MS - (spec->env == origins ? 86400000 : 1699920000000);
	spec->give_up_ms = 20000;
}

void client_spec(const struct sim_job *job, enum client_variant variant, struct client_spec *m)
{
	static const char *const argv[] = { "work" }, *const volumes[] = { "/in:/in:ro" };
	static const char work[DTSS_SPEC_SMALL_MAX + 512];
	struct dtss_task_spec *spec = &m->spec;

	memset(m, 0, sizeof *m);
	snprintf(m->name, sizeof m->name, "j%u", (unsigned)job->number);
	snprintf(m->key, sizeof m->key, "k%u", (unsigned)job->number);
	snprintf(m->queue, sizeof m->queue, "q%u", (unsigned)job->queue);
	spec->size = sizeof *spec;
	spec->name = m->name;
	spec->key = job->keyed ? m->key : NULL;
	spec->queue = m->queue;
	spec->payload = work; /* its length is how long it runs */
	spec->payload_len = job->work + (job->large ? DTSS_SPEC_SMALL_MAX : 0);
	spec->argv = argv;
	spec->argc = job->command;
	spec->image = job->container ? "work:1" : NULL;
	spec->volumes = volumes;
	spec->volume_count = (job->container & DTSS_CONTAINERS_VOLUMES) != 0;
	spec->artifacts = argv;
	spec->artifact_count = job->container && job->number % 3 == 0;
	if (job->container && job->number % 5 == 4)
		spec->uploads = "0123456789abcdef0123456789abcdef0123456789abcdef0123456789abcdef:" SIM_OWNER;
	spec->priority = job->priority;
	spec->explicit_zeros = job->has_zeros ? DTSS_ZERO_PRIORITY : 0;
	spec->timeout_ms = job->timeout_ms;
	spec->start_deadline_ms = job->deadline_ms;
	spec->not_before_ns = job->not_before_ns;
	spec->delay_ms = job->delay_ms;
	spec->flags = (job->held ? DTSS_SPEC_HELD : 0) | (job->unique ? DTSS_SPEC_UNIQUE : 0);
	spec->output_max = job->news ? job->number : 0;
	spec->awaits = job->awaits ? "go" : NULL;
	spec->notify_run = job->news && job->number % 4 < 2 ? "tell" : NULL;
	spec->notify_on = job->news && job->number % 4 == 1 ? 1u << DTSS_TASK_FAILED : 0;
	spec->user = job->news && job->number % 2 ? "u" : NULL;
	spec_retry(job, m);
	spec_requirements(job, m);
	if (job->command && job->number % 2 == 1) {
		spec->here = "/home";
		spec->affinity = DTSS_AFFINITY_HOST;
		spec->affinity_host = SPEC_HOST;
	}
	if (job->fair)
		spec_fair(job, spec);
	spec_labels(job, variant, m);
	if (job->limited)
		client_limit_spec(job->number, job->debounced, spec);
	if (job->flow)
		client_flow_spec(job->flow, spec);
	client_allow_any_graph(spec);
	if (job->awaited_ns)
		spec_after_run(job->awaited_ns, spec);
	if (job->limited && spec->strict) /* The tasks disagree about their limits on purpose. */
		spec->allow |= DTSS_WARNING_BIT(DTSS_WARNING_LOWER_LIMIT);
	if (job->redeployed && spec->strict)
		spec->allow |= DTSS_WARNING_BIT(DTSS_WARNING_NO_WORKER);
	if (job->hurried && variant == CLIENT_OTHER) {
		spec->not_before_ns = 0;
		spec->start_deadline_ms = 0;
	}
	if (job->redeployed && variant == CLIENT_OTHER) {
		m->tags[0] = "one";
		spec->payload_len++;
	}
}

static uint64_t spec_encoded_hash(struct sim *s, const struct dtss_task_spec *spec)
{
	const size_t cap = SPEC_BYTES_MAX + (spec->payload_len > DTSS_SPEC_SMALL_MAX ? DTSS_SPEC_SMALL_MAX : 0);
	uint8_t small[SPEC_BYTES_MAX];
	uint8_t *bytes = cap == sizeof small ? small : arena_alloc_large(&s->arena, cap);
	size_t len;
	uint64_t hash;

	if (bytes == NULL)
		return 0;
	len = dtss_spec_encode(spec, bytes, cap);
	DTSS_ASSERT(len <= cap);
	hash = client_spec_hash(bytes, len);
	if (bytes != small)
		arena_free(&s->arena, bytes, cap);
	return hash;
}

static int spec_is_retry_label(const struct dtss_task_spec *spec, const char *name)
{
	return strcmp(name, DTSS_LABEL_MARKED) == 0 || strcmp(name, DTSS_LABEL_TRY) == 0 ||
	       (spec->after_run && strcmp(name, "dtss:submitted") == 0);
}

void client_spec_note(struct sim *s, struct sim_job *job, enum client_variant variant, const struct client_spec *made)
{
	if (!job->hash[variant])
		job->hash[variant] = spec_encoded_hash(s, &made->spec);
}

/* S21: only a command that asked for its host, and chose no other worker, may be bound to it. This undoes that binding. */
static void spec_unbind(struct sim *s, const struct sim_job *job, const struct dtss_task_spec *made,
			struct dtss_task_spec *stored)
{
	const int is_required = stored->tag_count == 1 && strcmp(stored->tags[0], DTSS_TAG_ON SPEC_HOST) == 0;
	const int is_preferred = stored->prefer_tag_count == 1 &&
				 strcmp(stored->prefer_tags[0], DTSS_TAG_ON SPEC_HOST) == 0;
	const int may_be_bound =
		made->affinity == DTSS_AFFINITY_HOST && made->image == NULL &&
		made->tag_count + made->prefer_tag_count + made->avoid_tag_count + made->resource_count == 0;

	if (stored->affinity != DTSS_AFFINITY_DEFAULT || ((is_required || is_preferred) && !may_be_bound))
		sim_violate(s, "S21", "a task is bound to a host for which it did not ask", job->number, 0);
	if (is_required && is_preferred != (made->notify_run != NULL))
		sim_violate(s, "S21", "a notification would not follow its task's host", job->number, 0);
	if (is_required)
		stored->tag_count = 0;
	if (is_preferred)
		stored->prefer_tag_count = 0;
	stored->affinity = made->affinity;
	stored->affinity_host = made->affinity_host;
}

uint64_t client_spec_asked(struct sim *s, const struct dtss_task_spec *spec, int retry)
{
	const struct sim_job *job = spec->name[0] == 'j' ? client_job(s, (uint32_t)atoi(spec->name + 1)) : NULL;
	const int inherits = retry && abs(spec->priority) == SIM_NEW_PRIORITY; /* See judge_priority_spec(). */
	struct dtss_task_spec asked = *spec;
	struct dtss_pair labels[DTSS_LABELS_MAX];
	const char *tags[DTSS_TASK_TAGS_MAX];
	struct client_spec made;

	if (!job || job->parent_count + (job->sibling != 0) != spec->after_count)
		return 0;
	client_spec(job, CLIENT_PLAIN, &made);
	if (client_access(s) && (!spec->owner || strcmp(spec->owner, SIM_OWNER) != 0))
		sim_violate(s, "S39", "a task does not belong to its submitter", job->number, (uint64_t)retry);
	if (asked.priority == SIM_QUEUE_PRIORITY) {
		SOMETIMES(s, SIM_PROBE_QUEUE_DEFAULT);
		if (made.spec.explicit_zeros & DTSS_ZERO_PRIORITY)
			sim_violate(s, "S3", "a default has replaced a requested priority", job->number,
				    (uint64_t)retry);
		asked.priority = 0;
	}
	if (inherits)
		asked.priority = job->priority;
	if (retry && client_changes_timeouts(s)) /* See judge_timeout_spec(). */
		asked.timeout_ms = job->timeout_ms;
	if (retry && client_is_changed(spec)) /* See judge_retry_begins(). */
		asked.payload = made.spec.payload;
	asked.owner = NULL;
	asked.labels = labels;
	asked.label_count = 0;
	for (size_t i = 0; i < spec->label_count; i++)
		if (strcmp(spec->labels[i].name, "dtss:defaults") == 0 ?
			    spec->priority != SIM_QUEUE_PRIORITY && !inherits :
			    !retry || !spec_is_retry_label(spec, spec->labels[i].name))
			labels[asked.label_count++] = spec->labels[i];
	asked.tags = tags;
	asked.tag_count = 0;
	for (size_t i = 0; i < spec->tag_count; i++) /* S21 checks the tag that the scheduler adds. */
		if (strcmp(spec->tags[i], DTSS_TAG_FILES) != 0)
			tags[asked.tag_count++] = spec->tags[i];
	spec_unbind(s, job, &made.spec, &asked);
	asked.after = made.after;
	if (job->delay_ms) { /* S18 checks the start time that it has become. */
		asked.not_before_ns = 0;
		asked.delay_ms = job->delay_ms;
	}
	/* S2 checks the suffix, and the reason to follow. */
	if (job->redeployed || job->hurried || (job->unique && spec->singleton))
		asked.key = made.spec.key;
	if (job->unique)
		asked.singleton = 0;
	if (retry) {
		asked.key = made.spec.key;
		asked.flags = made.spec.flags;
	}
	return spec_encoded_hash(s, &asked);
}
