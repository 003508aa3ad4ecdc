/* SPDX-License-Identifier: MIT */
#include <stdio.h>
#include <string.h>
#include "codec/turn.h"
#include "node/kernel/warn.h"
#include "node/ops/run/stale.h"

/* The retry of a task makes its finished run active again, and so has to wait for the run's turn. */

void run_set_label(struct keep *k, struct dtss_task_spec *spec, const char *name, const char *value)
{
	struct dtss_pair *labels;
	size_t count = 0;

	if (value == NULL && slot_label(spec, name) == NULL)
		return;
	labels = keep_array(k, spec->label_count + 1, sizeof *labels);
	if (labels == NULL)
		return;
	for (size_t i = 0; i < spec->label_count; i++)
		if (strcmp(spec->labels[i].name, name) != 0)
			labels[count++] = spec->labels[i];
	if (value != NULL)
		labels[count++] = (struct dtss_pair){ name, value };
	spec->labels = labels;
	spec->label_count = count;
}

void run_unchain(struct keep *k, struct dtss_task_spec *spec)
{
	const char *turn = slot_label(spec, TURN_LABEL);

	if (slot_label(spec, SLOT_LABEL_SCHEDULE) == NULL)
		return;
	if (turn != NULL)
		spec->singleton = strstr(turn, "," TURN_SINGLETON) != NULL;
	if (!group_is_final(spec))
		spec->after_group = NULL;
	run_set_label(k, spec, TURN_LABEL, NULL);
	run_set_label(k, spec, backlog_label(BACKLOG_BACKFILL), NULL);
	run_set_label(k, spec, backlog_label(BACKLOG_DELAYED), NULL);
}

const char *run_of_spec(const struct dtss_node *n, const struct dtss_task_spec *spec)
{
	const char *name = n->ops->runs.count > 0 ? slot_label(spec, DTSS_LABEL_GROUP) : NULL;

	return name != NULL && name[0] != '\0' ? name : NULL;
}

/* An index outlives an array that was replaced or removed. Its retry would then count for nothing in the run. */
static int repair_refuse_index(struct dtss_node *n, struct node_request *r)
{
	if (!OP_RETRY(r).lacks_array || OP_RETRY(r).cause == NODE_RETRY_SKIPPED)
		return 0;
	node_answer_error(n, r, DTSS_E_STATE, "state",
			  "a task of its run; its array was replaced or removed, so use dtss rerun");
	return 1;
}

/* Returns 1 if the task may have an older definition than the schedule of its run has now. */
static int repair_keeps_old_definition(const struct dtss_node *n, const struct dtss_run *run,
				       const struct dtss_task_spec *spec)
{
	const struct node_schedule *one = run->schedule != NULL ? schedule_find(n, run->schedule, &(size_t){ 0 }) :
								  NULL;
	const char *try = slot_label(spec, DTSS_LABEL_TRY);
	char latest[16];

	if (one == NULL || one->plan.def.task_count == 0 || run->version == 0 ||
	    !access_same_owner(one->plan.def.task, spec))
		return 0;
	if (run->version != workflow_version(one))
		return 1;
	/* In a run that mixes versions, only the tasks of the latest try are known to be current. */
	(void)snprintf(latest, sizeof latest, "%lu", (unsigned long)run->tries);
	return run->flags & DTSS_RUN_MIXED && (try == NULL || strcmp(try, latest) != 0);
}

/* Unlike a rerun, a retry or mark keeps definitions and finished waits. h may be NULL. Returns as node_warn() does. */
static int repair_warn(struct dtss_node *n, struct node_request *r, const struct dtss_run *run,
		       const struct run_history *h)
{
	const struct dtss_task_spec lenient = { .size = sizeof lenient, .allow = r->deps.specs->allow };

	if (OP_RETRY(r).cause != NODE_RETRY_REQUESTED || r->warnings != NULL || r->keep.failed)
		return 0;
	for (const struct run_input *input = h != NULL ? h->inputs : NULL; input != NULL; input = input->next)
		if (input->broken != NULL &&
		    node_warn(
			    n, r, &lenient, 0, DTSS_WARNING_DOUBTFUL_DEPENDENCY,
			    "a run that this run has waited for is active again or has failed since, so its output may be "
			    "partial; a retry or mark does not wait for it, but dtss rerun does"))
			return 1;
	return repair_keeps_old_definition(n, run, r->deps.specs) &&
	       node_warn(n, r, &lenient, 0, DTSS_WARNING_OLD_DEFINITION,
			 "the schedule has changed, but after a retry or mark, the task and its dependents keep the "
			 "definitions of their last tries; use dtss rerun --latest --task for the current ones");
}

int node_run_retry(struct dtss_node *n, struct dtss_time now, struct node_request *r, run_read_done *again,
		   struct node_run **ret_entry)
{
	const char *name = run_of_spec(n, r->deps.specs);
	const struct node_run *active = name != NULL ? run_find(n, name) : NULL;
	const struct run_read *read = r->runs.read;
	int rc;

	*ret_entry = NULL;
	if (active != NULL && run_is_active(&active->record.run)) {
		if (repair_refuse_index(n, r) || repair_warn(n, r, &active->record.run, NULL))
			return 1;
		if (active->record.run.tries > 1)
			run_unchain(&r->keep, r->deps.specs);
		if (!(active->record.run.flags & DTSS_RUN_UNVERIFIED))
			(void)run_set_flag(n, &active->record.run, DTSS_RUN_UNVERIFIED);
		return 0;
	}
	if (name != NULL && (read == NULL || run_has_changed(n, name, read->since) ||
			     (read->run != NULL && run_is_active(read->run)))) {
		run_read_record(n, now, r, name, again);
		return 1;
	}
	if (name != NULL && read->run == NULL && slot_label(r->deps.specs, SLOT_LABEL_SCHEDULE) != NULL &&
	    strchr(name, '@') != NULL)
		return repair_refuse_index(n, r); /* Retention has removed the record too. */
	if (name == NULL || read->run == NULL || r->task.v < read->run->id)
		return 0;
	if (read->run->flags & DTSS_RUN_HAS_INPUTS && read->history == NULL && r->deps.specs->after_count > 0 &&
	    OP_RETRY(r).cause == NODE_RETRY_REQUESTED) {
		run_assess(n, now, r, r->runs.read, 0, again);
		return 1;
	}
	if (repair_refuse_index(n, r) || repair_warn(n, r, read->run, read->history))
		return 1;
	run_unchain(&r->keep, r->deps.specs);
	*ret_entry = run_new(n, read->run);
	rc = *ret_entry != NULL ? run_begin_try(n, now, &(*ret_entry)->record.run) : DTSS_E_NOMEM;
	if (rc == 0)
		return 0;
	if (*ret_entry != NULL)
		run_free(n, *ret_entry);
	node_answer_engine(n, r, rc, 0);
	return 1;
}

void node_run_retried(struct dtss_node *n, struct dtss_time now, struct node_run *entry, int has_retried)
{
	if (entry == NULL)
		return;
	if (has_retried) {
		entry->record.run.flags |= DTSS_RUN_UNVERIFIED;
		run_insert(n, entry, 0);
		return;
	}
	run_cancel_try(n, now, &entry->record.run);
	run_free(n, entry);
}
