/* SPDX-License-Identifier: MIT */
#include "node/ops/task/submit_warn.h"

#include <stdio.h>
#include "base/sentence.h"
#include "codec/spec.h"
#include "core/driver.h"
#include "node/kernel/principal.h"
#include "node/kernel/warn.h"
#include "node/ops/task/prune.h"

#define SUBMIT_UNSUCCESSFUL                                                                                            \
	(1u << DTSS_TASK_FAILED | 1u << DTSS_TASK_CANCELLED | 1u << DTSS_TASK_EXPIRED | 1u << DTSS_TASK_QUARANTINED)

static void submit_outcome_resume(struct dtss_node *n, struct dtss_time now, struct node_request *r,
				  const struct dtss_store_done *done)
{
	struct dtss_task_spec *specs = r->deps.specs;
	struct node_found found;
	uint32_t state;
	uint64_t id = key_outcome(n->sched, &specs[OP_SUBMIT(r).outcome_at], &state);

	if (id != 0 && node_found_task(n, id, done, &found) == 0) {
		key_set_outcome(n->sched, &specs[OP_SUBMIT(r).outcome_at], found.view->state);
		node_found_free(n, &found);
	}
	OP_SUBMIT(r).outcome_at++;
	if (node_submit_ask_outcomes(n, r) || node_once_begin(n, now, r, r->deps.count))
		return;
	r->deps.specs = NULL; /* The dependencies have not been looked up yet. */
	r->deps.hashes = NULL;
	node_submit_run(n, now, r, specs, r->deps.count);
}

int node_submit_ask_outcomes(struct dtss_node *n, struct node_request *r)
{
	for (; OP_SUBMIT(r).outcome_at < r->deps.count; OP_SUBMIT(r).outcome_at++) {
		uint32_t state;
		const uint64_t id = key_outcome(n->sched, &r->deps.specs[OP_SUBMIT(r).outcome_at], &state);

		if (id != 0 && state == DTSS_TASK_NEW) {
			node_ask_task(n, r, id, submit_outcome_resume);
			return 1;
		}
	}
	return 0;
}

static int submit_warn_limits(struct dtss_node *n, struct node_request *r, const struct dtss_task_spec *spec, size_t i)
{
	char text[DTSS_WARNING_LEN_MAX + 1];

	if (spec->concurrency_count + spec->rate_count == 0 || dtss_spec_check(spec, NULL) != 0)
		return 0;
	if (explain_lower_limit(n->sched, spec, &(struct sentence){ text, DTSS_WARNING_LEN_MAX }) &&
	    !submit_has_key(n->sched, spec) && node_warn(n, r, spec, i, DTSS_WARNING_LOWER_LIMIT, text))
		return 1;
	/* Only a client that may list the keys of all owners learns that another owner uses this one. */
	for (size_t k = 0; access_reads_all(r->principal) && k < spec->concurrency_count + spec->rate_count; k++) {
		const char *key = k < spec->concurrency_count ? spec->concurrency[k].name :
								spec->rates[k - spec->concurrency_count].key;

		if (!limit_has_other_owner(n->sched, key, spec->owner))
			continue;
		(void)snprintf(text, sizeof text,
			       "the limit %.64s does not count the tasks of another token that uses this key too; "
			       "to count them together, run dtss limit set %.64s --shared",
			       key, key);
		return node_warn(n, r, spec, i, DTSS_WARNING_PRIVATE_LIMIT, text);
	}
	return 0;
}

static int submit_warn_unique(struct dtss_node *n, struct node_request *r, const struct dtss_task_spec *spec, size_t i)
{
	char text[DTSS_NAME_LEN_MAX + 1];
	unsigned long long id;

	if (!(spec->flags & DTSS_SPEC_UNIQUE) || dtss_spec_check(spec, NULL) != 0)
		return 0;
	id = unique_choose_key(n->sched, spec, n->wall_ns, text);
	if (id == 0)
		return unique_ignores_dependencies(n->sched, spec) &&
		       node_refuse_guess(
			       n, r, spec, DTSS_WARNING_DOUBTFUL_DEPENDENCY,
			       &(struct dtss_problem){ "after",
						       "the dependencies of the task that has this unique key, "
						       "because no second task is added; give the tasks a name "
						       "or different keys",
						       i });
	(void)snprintf(text, sizeof text,
		       "task %llu has the same unique key, but no worker can run it; cancel it if it is obsolete", id);
	return node_warn(n, r, spec, i, DTSS_WARNING_NO_WORKER, text);
}

/* This never refuses a strict task, because that would stop all submissions with new keys. */
static int submit_warn_forgotten(struct dtss_node *n, struct node_request *r, const struct dtss_task_spec *spec,
				 size_t i)
{
	return spec->key != NULL && dtss_private_losses(n)->keys > 0 && !submit_has_key(n->sched, spec) &&
	       !(spec->allow & DTSS_WARNING_BIT(DTSS_WARNING_KEY_EXPIRED)) &&
	       node_warn(n, r, NULL, i, DTSS_WARNING_KEY_EXPIRED,
			 "the store has forgotten keys early, so this task may be a duplicate; raise store_bytes_max");
}

int node_submit_warn(struct dtss_node *n, struct node_request *r, const struct dtss_task_spec *specs, size_t count)
{
	char text[DTSS_WARNING_LEN_MAX + 1];
	struct dtss_task_spec spec;
	uint32_t state;

	for (size_t i = OP_SUBMIT(r).warn_at;
	     i < count && size_import(&spec, sizeof spec, (const char *)specs + i * specs->size) == 0; i++) {
		const unsigned long long id = key_outcome(n->sched, &spec, &state);

		if (id != 0 && state == DTSS_TASK_NEW && OP_SUBMIT(r).outcome_at < count) {
			OP_SUBMIT(r).outcome_at = OP_SUBMIT(r).warn_at = i;
			return -1;
		}
		if (id == 0 && submit_warn_limits(n, r, &spec, i))
			return 1;
		if (submit_warn_unique(n, r, &spec, i) || submit_warn_forgotten(n, r, &spec, i))
			return 1;
		if (id == 0 || !(SUBMIT_UNSUCCESSFUL >> state & 1) || spec.allow_failure || spec.debounce != NULL)
			continue;
		(void)snprintf(
			text, sizeof text,
			"the key belongs to task %llu, which ended as %s and does not run again; "
			"use another key if that task has been removed, or else you probably meant: dtss retry %llu",
			id, dtss_task_state_name(state), id);
		if (node_warn(n, r, &spec, i, DTSS_WARNING_KEY_FAILED, text))
			return 1;
	}
	return 0;
}
