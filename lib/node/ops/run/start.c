/* SPDX-License-Identifier: MIT */
#include <string.h>
#include "base/hash.h"
#include "codec/affinity.h"
#include "codec/spec.h"
#include "node/ops/ops.h"

/* New runs. Those of a schedule come from schedule/schedule_workflow.c. */

int run_submit(struct dtss_node *n, struct dtss_time now, struct dtss_run *run, const struct dtss_task_spec *first,
	       int (*submit)(void *ctx), void *ctx)
{
	struct node_run *entry;
	int rc;

	run->id = snapshot_next_task(n->sched);
	run->owner = first->owner != NULL && first->owner[0] != '\0' ? first->owner : NULL;
	run->queue = access_queue(first);
	run->created_ns = now.wall_ns;
	entry = run_new(n, run);
	if (entry == NULL)
		return DTSS_E_NOMEM;
	rc = run_begin_try(n, now, &entry->record.run);
	if (rc == 0 && (rc = submit(ctx)) < 0)
		run_cancel_try(n, now, &entry->record.run);
	if (rc < 0)
		run_free(n, entry);
	else
		run_insert(n, entry, 1);
	return rc;
}

/* ---- a submitted workflow ---- */

struct start_submit {
	struct dtss_node *n;
	struct dtss_time now;
	const struct dtss_task_spec *specs;
	const uint64_t *hashes;
	size_t count;
	dtss_task_id *ids;
	uint8_t *known;
};

static int start_submit(void *ctx)
{
	const struct start_submit *s = ctx;

	return node_engine_submit(s->n, s->now, s->specs, s->hashes, s->count, s->ids, s->known);
}

static struct dtss_task_spec start_spec(const struct dtss_task_spec *specs, size_t i)
{
	struct dtss_task_spec spec = { 0 };

	(void)spec_resolve(&spec, (const void *)((const char *)specs + i * specs->size));
	return spec;
}

int node_run_check_submit(struct dtss_node *n, struct node_request *r, const struct dtss_task_spec *specs, size_t count)
{
	struct dtss_problem problem = { "workflow", "a name and no source", 0 };
	int rc = r->workflow->name == NULL || r->workflow->source != NULL ? DTSS_E_INVALID : 0;
	const char *group = NULL;

	if (node_runs_refuse(n, r))
		return 1;
	for (size_t i = 0; rc == 0 && i < count; i++) {
		const struct dtss_task_spec spec = start_spec(specs, i);

		rc = dtss_spec_check(&spec, &problem);
		group = rc == 0 && i == 0 ? group_of(&spec) : group;
		if (rc == 0 && (group_of(&spec) == NULL || strcmp(group_of(&spec), group) != 0)) {
			problem = (struct dtss_problem){ "group", "the same group in every task of a workflow", 0 };
			rc = DTSS_E_INVALID;
		}
		problem.index = i;
	}
	if (rc < 0)
		node_answer_problem(n, r, rc, &problem);
	return rc < 0;
}

/* The tasks would join an existing group and get no run. Only a repetition, which has a known key, may name one. */
int node_run_check_name(struct dtss_node *n, struct node_request *r, const struct dtss_task_spec *specs, size_t count)
{
	struct dtss_task_spec spec;
	struct group_state group;

	for (size_t i = 0; i < count; i++) {
		spec = start_spec(specs, i);
		if (group_state_get(n->sched, group_of(&spec), &group) != 0 || submit_has_key(n->sched, &spec))
			return 0;
	}
	node_answer_error(n, r, DTSS_E_STATE, "group", "a new name; a group with this name already exists");
	return 1;
}

/* The version leaves out what is different in each submission of the same file. */
static uint64_t start_version(struct keep *k, const struct dtss_task_spec *specs, size_t count)
{
	void *bytes = keep_take(k, DTSS_SPEC_SMALL_MAX);
	uint64_t version = 0;

	for (size_t i = 0; bytes != NULL && i < count; i++) {
		struct dtss_task_spec spec = start_spec(specs, i);
		size_t len;

		spec_drop_key(&spec);
		spec.after_group = NULL;
		spec.label_count = spec.shared_env_count = 0;
		spec.here_env = 0;
		spec.checked_shell = 0; /* An upgrade does not make a new version of the same file. */
		spec_drop_affinity(&spec);
		spec.on_failure = 0;
		len = dtss_spec_encode(&spec, bytes, DTSS_SPEC_SMALL_MAX);
		if (spec_is_large(len)) {
			version = hash_bytes(version, 0, spec.payload, spec.payload_len);
			spec.payload_len = 0;
			len = dtss_spec_encode(&spec, bytes, DTSS_SPEC_SMALL_MAX);
		}
		version = hash_bytes(version, 0, bytes, spec_is_large(len) ? 0 : len);
	}
	return version;
}

int node_run_submit(struct dtss_node *n, struct dtss_time now, struct node_request *r,
		    const struct dtss_task_spec *specs, size_t count, dtss_task_id *ret_ids, uint8_t *ret_known)
{
	struct start_submit submit = { n, now, specs, r->deps.hashes, count, ret_ids, ret_known };
	const struct dtss_task_spec first = start_spec(specs, 0);
	struct dtss_run run = { .name = group_of(&first),
				.workflow = r->workflow->name,
				.scheduled_ns = now.wall_ns,
				.trigger = DTSS_TRIGGER_SUBMIT,
				.parameters = r->workflow->parameters,
				.parameter_count = r->workflow->parameter_count };
	struct group_state group;

	if (!node_runs_ready(n))
		return DTSS_E_NOT_LEADER; /* The engine was replaced while the request waited. */
	if (group_state_get(n->sched, run.name, &group) == 0 || node_submit_adds(n, specs, count) <= 0)
		return start_submit(&submit); /* It is a repetition, whose run exists. */
	for (size_t i = 0; i < count; i++) {
		const struct dtss_task_spec spec = start_spec(specs, i);

		run.handlers += spec.on_failure != 0;
		for (size_t at = 0; at < spec.after_count; at++)
			run.flags |= spec.after[at].task.v < DTSS_TASK_SIBLING ? DTSS_RUN_UNVERIFIED : 0;
	}
	run.version = start_version(&r->keep, specs, count);
	return r->keep.failed ? DTSS_E_NOMEM : run_submit(n, now, &run, &first, start_submit, &submit);
}
