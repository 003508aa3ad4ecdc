/* SPDX-License-Identifier: MIT */
#include <string.h>
#include "cron/cron.h"
#include "node/ops/ops.h"

/*
 * data 0.3: gives runs their records. It pages through the tasks that are in groups, and recognizes a workflow by the
 * names that were given to its group or its keys. The engine's counts tell whether a run has lost tasks.
 */
#define UPGRADE_PAGE 256

struct run_upgrade {
	const struct dtss_task_view *const *tasks; /* a page, in the arena of the worker */
	size_t count, at;
	uint64_t next;
	uint64_t unrecorded; /* as in struct node_runs, before the page was read */
	uint64_t since;      /* change_count then */
	const char *last;    /* the group that was handled last */
};

static void upgrade_next(struct dtss_node *n, struct dtss_time now, struct node_request *r);

/* dtss submit gave each task the key GROUP/NAME, and the group the name WORKFLOW-KEY. */
static int upgrade_is_submitted(const struct dtss_task_spec *spec, const char *group)
{
	const size_t len = strlen(group);

	return spec->key != NULL && spec->name != NULL && strchr(group + 1, '-') != NULL &&
	       strncmp(spec->key, group, len) == 0 && spec->key[len] == '/' &&
	       strcmp(spec->key + len + 1, spec->name) == 0;
}

static uint32_t upgrade_trigger(const struct dtss_task_spec *spec, int64_t scheduled_ns)
{
	if (run_variable(spec, "DTSS_FILE") != NULL)
		return DTSS_TRIGGER_FILE;
	if (run_variable(spec, "DTSS_PAYLOAD") != NULL)
		return DTSS_TRIGGER_SIGNAL;
	if (slot_label(spec, backlog_label(BACKLOG_BACKFILL)) != NULL)
		return DTSS_TRIGGER_BACKFILL;
	return scheduled_ns % CRON_SECOND_NS != 0 ? DTSS_TRIGGER_MANUAL : DTSS_TRIGGER_SCHEDULE;
}

/* Describes the run of its oldest remaining task. Returns 0 if the task is not in a workflow. */
static int upgrade_describe(struct keep *k, const struct dtss_task_view *view, struct dtss_run *run)
{
	const struct dtss_task_spec *spec = view->spec;
	const char *slot = slot_label(spec, SLOT_LABEL), *local = run_variable(spec, "DTSS_SLOT_LOCAL");
	char *workflow;

	*run = (struct dtss_run){ .name = group_of(spec),
				  .owner = spec->owner,
				  .queue = access_queue(spec),
				  .id = workflow_run_of_label(spec),
				  .flags = DTSS_RUN_UPGRADED,
				  .tries = 1,
				  .created_ns = view->created_ns };
	if (run->id != 0 && run->id <= view->id.v && slot != NULL && slot_parse(slot, &run->scheduled_ns)) {
		run->workflow = run->schedule = slot_label(spec, SLOT_LABEL_SCHEDULE);
		run->local_time = local != NULL && strlen(local) <= RUN_LOCAL_TIME_MAX ? local : NULL;
		run->trigger = upgrade_trigger(spec, run->scheduled_ns);
		return 1;
	}
	if (run->name == NULL || !upgrade_is_submitted(spec, run->name))
		return 0;
	run->workflow = workflow = keep_bytes(k, run->name, strlen(run->name) + 1);
	if (workflow != NULL)
		*strrchr(workflow, '-') = '\0';
	run->id = view->id.v;
	run->scheduled_ns = view->created_ns;
	run->trigger = DTSS_TRIGGER_SUBMIT;
	return 1;
}

/* Without its group, nothing shows that a run still has all its tasks. */
static void upgrade_finished(struct dtss_run *run, const struct run_read *read, const struct group_state *group)
{
	struct group_state found = { 0 };
	uint64_t remaining;

	for (const struct run_try *try = read->tries; try != NULL; try = try->next) {
		if (try->view->spec->array_of == 0 && keep_links(try->view)->successor == 0)
			run_count_task(&found, try->view, keep_links(try->view));
		if (run->finished_ns < try->view->finished_ns)
			run->finished_ns = run->first_finished_ns = try->view->finished_ns;
	}
	run_take_counts(run, &found);
	remaining = run->tasks[0];
	if (group != NULL)
		run_take_counts(run, group);
	if (group == NULL || run->tasks[0] != remaining)
		run->flags |= DTSS_RUN_INCOMPLETE;
	if (run->tasks[0] < remaining) /* The group was forgotten, and a retry has made another. */
		run_take_counts(run, &found);
	run->state = run_outcome(run);
}

static void upgrade_tries_read(struct dtss_node *n, struct dtss_time now, struct node_request *r, struct run_read *read)
{
	const struct run_upgrade *u = r->runs.upgrade;
	struct group_state group;
	const int has_group = group_state_get(n->sched, read->name, &group) == 0,
		  is_held = run_has_task_in_engine(n, read->name);
	struct node_run *entry = NULL;
	struct dtss_run run;

	(void)upgrade_describe(&r->keep, u->tasks[u->at - 1], &run);
	run.started_ns = run.first_started_ns = run.created_ns;
	run.state = DTSS_RUN_RUNNING;
	if (n->quiet || n->ops->runs.state != RUNS_UPGRADING || run_has_changed(n, read->name, read->since)) {
		node_answer(n, r, DTSS_E_AGAIN, 0);
		return;
	}
	if (run.schedule == NULL && has_group &&
	    !group.closed) { /* More tasks may join it, so it is an ordinary group. */
		upgrade_next(n, now, r);
		return;
	}
	if (!has_group || (!group.is_busy && is_held == 0))
		upgrade_finished(&run, read, has_group ? &group : NULL);
	if (is_held >= 0 && !r->keep.failed)
		entry = run_new(n, &run);
	if (entry == NULL) {
		node_answer(n, r, DTSS_E_NOMEM, 0);
		return;
	}
	run_insert(n, entry, 1);
	upgrade_next(n, now, r);
}

static void upgrade_run_read(struct dtss_node *n, struct dtss_time now, struct node_request *r, struct run_read *read)
{
	if (read->run != NULL)
		upgrade_next(n, now, r);
	else
		run_read_tries(n, r, read, upgrade_tries_read);
}

static void upgrade_next(struct dtss_node *n, struct dtss_time now, struct node_request *r)
{
	struct node_runs *all = &n->ops->runs;
	struct run_upgrade *u = r->runs.upgrade;
	struct dtss_run run;

	while (u->at < u->count) {
		if (!upgrade_describe(&r->keep, u->tasks[u->at++], &run) ||
		    (u->last != NULL && strcmp(u->last, run.name) == 0))
			continue;
		u->last = run.name;
		run_read_record(n, now, r, run.name, upgrade_run_read);
		return;
	}
	if (run_has_changed(n, "", u->since)) { /* The engine may have been replaced, and have lost the new records. */
		node_answer(n, r, DTSS_E_AGAIN, 0);
		return;
	}
	if (u->next != 0 || u->count > 0)
		all->after = u->next != 0 ? u->next : u->tasks[u->count - 1]->id.v;
	if (u->next == 0 && u->unrecorded == all->unrecorded && all->state == RUNS_UPGRADING) {
		all->state = RUNS_READY;
		all->must_save = 1;
		all->after = 0;
	}
	node_answer(n, r, 0, 0);
}

static void upgrade_resume(struct dtss_node *n, struct dtss_time now, struct node_request *r,
			   const struct dtss_store_done *done)
{
	(void)done;
	upgrade_next(n, now, r);
}

/* The worker has been answered as a FIND. It goes on as a RUNS request. */
static void upgrade_page_read(struct dtss_node *n, struct node_request *r)
{
	struct run_upgrade *u = r->runs.upgrade;

	r->sender.deliver = NULL;
	r->answer.type = DTSS_REQUEST_RUNS;
	if (r->answer.result < 0) {
		node_request_free(n, r);
		return;
	}
	u->tasks = r->answer.u.list.tasks;
	u->count = r->answer.u.list.count;
	u->next = r->answer.u.list.next;
	r->resume = upgrade_resume;
	node_queue_push(&n->later, r);
}

void run_upgrade(struct dtss_node *n, struct node_request *r)
{
	const struct run_upgrade u = { .unrecorded = n->ops->runs.unrecorded, .since = n->ops->runs.change_count };
	const struct dtss_task_query query = { .size = sizeof query,
					       .limit = UPGRADE_PAGE,
					       .flags = DTSS_FIND_NO_INDICES,
					       .after = n->ops->runs.after,
					       .label_name = DTSS_LABEL_GROUP };

	r->runs.upgrade = keep_bytes(&r->keep, &u, sizeof u);
	if (r->runs.upgrade == NULL) {
		node_answer(n, r, DTSS_E_NOMEM, 0);
		return;
	}
	r->answer.type = DTSS_REQUEST_FIND;
	r->sender.deliver = upgrade_page_read;
	node_list_begin(n, r,
			&(struct dtss_request){
				.size = sizeof(struct dtss_request), .type = DTSS_REQUEST_FIND, .u.find = &query });
}
