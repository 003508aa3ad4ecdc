/* SPDX-License-Identifier: MIT */
#include <string.h>
#include "codec/turn.h"
#include "node/ops/run/outdated.h"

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

/* Checks the retry of a task of the run, and gives it the run's parameters. Returns 1 if it has answered the request. */
static int repair_prepare(struct dtss_node *n, struct node_request *r, const struct dtss_run *run,
			  const struct run_history *h)
{
	if (repair_refuse_index(n, r) || run_refuse_outdated_retry(n, r, run, h))
		return 1;
	run_export_overrides(&r->keep, run, r->deps.specs);
	return 0;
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
		if (repair_prepare(n, r, &active->record.run, NULL))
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
	if (read->run->flags & DTSS_RUN_HAS_INPUTS && read->history == NULL &&
	    OP_RETRY(r).cause == NODE_RETRY_REQUESTED) {
		run_assess(n, now, r, r->runs.read, 1, again);
		return 1;
	}
	if (repair_prepare(n, r, read->run, read->history))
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
