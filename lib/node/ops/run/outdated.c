/* SPDX-License-Identifier: MIT */
#include "node/ops/run/outdated.h"
#include <stdio.h>
#include "base/text.h"
#include "codec/cut.h"
#include "codec/spec_flow.h"
#include "node/kernel/warn.h"

#define OUTDATED_NAME_MAX 40 /* A message has at most so many bytes of a name. */

static int outdated_is_comparable(const struct dtss_run *run, const struct node_schedule *one)
{
	return one != NULL && one->plan.def.task_count > 0 && run->version != 0 &&
	       access_same_owner(one->plan.def.task, &(struct dtss_task_spec){ .owner = run->owner });
}

int run_has_old_definition(const struct dtss_run *run, const struct node_schedule *one)
{
	return outdated_is_comparable(run, one) && run->version != workflow_version(one);
}

static int outdated_is_overridden(const struct dtss_run *run, const char *name)
{
	const struct dtss_parameter *parameter = run_parameter(run, name);

	return parameter != NULL && parameter->flags & DTSS_PARAMETER_SET;
}

void run_export_overrides(struct keep *k, const struct dtss_run *run, struct dtss_task_spec *spec)
{
	struct dtss_pair *env = (struct dtss_pair *)spec->env;

	/* The run's owner chooses the values, and must not pass them to a task that has another owner's rights. */
	if (k->failed || !access_same_owner(spec, &(struct dtss_task_spec){ .owner = run->owner }))
		return;
	for (size_t i = 0; i < spec->env_count; i++)
		if (outdated_is_overridden(run, env[i].name))
			env[i].value = keep_string(k, run_parameter(run, env[i].name)->value);
}

/* ---- the definition of a retried task ---- */

static int outdated_same_command(const struct dtss_task_spec *one, const struct dtss_task_spec *other)
{
	if (one->argc != other->argc || !text_same(one->image, other->image) ||
	    !text_same(one->uploads, other->uploads) || !text_same(one->cwd, other->cwd))
		return 0;
	for (size_t i = 0; i < one->argc; i++)
		if (strcmp(one->argv[i], other->argv[i]) != 0)
			return 0;
	return 1;
}

/* Returns 1 if a task of the run does what the task with this index in its schedule's definition does. */
static int outdated_matches(struct dtss_node *n, const struct dtss_run *run, const struct node_schedule *one,
			    size_t index, const struct dtss_task_spec *spec)
{
	const struct timetable t = schedule_timetable(one);
	const struct dtss_task_spec *defined = &one->plan.task[index];
	struct slot_task *made = n->ops->schedules.task;

	for (size_t i = 0; i < defined->env_count; i++)
		if (!outdated_is_overridden(run, defined->env[i].name) &&
		    !text_same(defined->env[i].value, run_variable(spec, defined->env[i].name)))
			return 0;
	slot_task_make(made, &t, index, run->scheduled_ns,
		       run->trigger == DTSS_TRIGGER_FILE ? run_variable(spec, "DTSS_FILE") : NULL);
	return outdated_same_command(&made->spec, spec);
}

/* Returns 1 if the schedule has changed or removed this task of the run. Edits of other tasks do not count. */
static int outdated_task_has_changed(struct dtss_node *n, const struct dtss_run *run, const struct dtss_task_spec *spec)
{
	const struct node_schedule *one = run->schedule != NULL ? schedule_find(n, run->schedule, &(size_t){ 0 }) :
								  NULL;

	if (slot_label(spec, SLOT_LABEL_SCHEDULE) == NULL || !outdated_is_comparable(run, one))
		return 0;
	if (run->version == workflow_version(one) && !(run->flags & DTSS_RUN_MIXED))
		return 0;
	for (size_t i = 0; i < one->plan.def.task_count; i++)
		if (text_same(one->plan.task[i].name, spec->name))
			return !outdated_matches(n, run, one, i, spec);
	return 1;
}

static int outdated_refuse_definition(struct dtss_node *n, struct node_request *r, const struct dtss_run *run)
{
	const struct dtss_task_spec *spec = r->deps.specs;
	/* Such a run cannot be rerun yet, and all its other tasks and attempts still use its definition. */
	const int is_in_first_try = run_is_active(run) && run->tries <= 1;
	char text[2 * DTSS_WARNING_LEN_MAX], run_name[OUTDATED_NAME_MAX + 1], name[sizeof run_name];

	if (r->mark != NULL || is_in_first_try || spec->allow & DTSS_WARNING_BIT(DTSS_WARNING_OLD_DEFINITION) ||
	    !outdated_task_has_changed(n, run, spec))
		return 0;
	cut_text(run_name, sizeof run_name, run->name);
	cut_text(name, sizeof name, spec->name);
	(void)snprintf(text, sizeof text,
		       "a task whose definition has not changed; use dtss rerun %s --task %s, with --latest for the "
		       "current definition or --allow old_definition for the run's own",
		       run_name, name);
	return node_refuse(n, r, NULL, DTSS_WARNING_OLD_DEFINITION, &(struct dtss_problem){ "id", text, 0 });
}

/* ---- the awaited runs ---- */

/* Returns 1 if the task depends on one that is_reached marks. */
static int outdated_follows(const struct run_history *h, const struct run_task *task, const uint8_t *is_reached)
{
	const struct dtss_task_spec *spec = task->base->view->spec;

	for (size_t i = 0; i < spec->after_count; i++) {
		const struct run_task *dependency = run_history_find(h, spec->after[i].task.v);

		if (dependency != NULL && is_reached[dependency - h->tasks])
			return 1;
	}
	return 0;
}

/* A skipped task runs when its dependency is repaired, and a failed one is usually retried together with the others. */
static int outdated_may_run(const struct run_task *task, const struct run_task *retried)
{
	const struct dtss_task_view *view = task->latest->view;

	return task == retried || (view->state != DTSS_TASK_SUCCEEDED && !flow_is_left_out(view->state, view->cause));
}

/* Returns 1 if the repair may run a task that relies on a finished wait. Check r->keep.failed. */
static int outdated_relies_on(struct node_request *r, const struct run_history *h, const struct run_task *wait)
{
	const uint64_t array = r->deps.specs->array_of;
	const struct run_task *retried = run_history_find(h, array != 0 ? array : r->task.v);
	uint8_t *is_reached = keep_array(&r->keep, h->count, sizeof *is_reached);

	if (is_reached == NULL)
		return 0;
	/* The retry of the waiting task itself waits again, unless it keeps the verdict of a condition. */
	if (wait == retried && r->mark == NULL)
		return (keep_links(wait->latest->view)->flow & FLOW_PASSED) != 0;
	is_reached[wait - h->tasks] = 1;
	for (int more = 1; more;) {
		more = 0;
		for (size_t i = 0; i < h->count; i++) {
			if (is_reached[i] || !outdated_follows(h, &h->tasks[i], is_reached))
				continue;
			if (outdated_may_run(&h->tasks[i], r->mark == NULL ? retried : NULL))
				return 1;
			is_reached[i] = 1;
			more = 1;
		}
	}
	return 0;
}

static int outdated_refuse_input(struct dtss_node *n, struct node_request *r, const struct run_history *h)
{
	char text[DTSS_WARNING_LEN_MAX + 1], name[OUTDATED_NAME_MAX + 1];

	for (const struct run_input *input = h->inputs; input != NULL; input = input->next) {
		const struct run_task *wait = input->broken != NULL ? run_input_reader(h, input) : NULL;

		if (wait == NULL || !outdated_relies_on(r, h, wait))
			continue;
		cut_text(name, sizeof name, input->broken);
		(void)snprintf(text, sizeof text,
			       "a run whose inputs are complete, but %s is active again or has failed since; let it "
			       "succeed first, or use dtss rerun, which waits for it",
			       name);
		return node_refuse(n, r, NULL, DTSS_WARNING_DOUBTFUL_DEPENDENCY,
				   &(struct dtss_problem){ "id", text, 0 });
	}
	return 0;
}

int run_refuse_outdated_retry(struct dtss_node *n, struct node_request *r, const struct dtss_run *run,
			      const struct run_history *h)
{
	if (OP_RETRY(r).cause != NODE_RETRY_REQUESTED || r->keep.failed)
		return 0;
	if (h != NULL && !(r->deps.specs->allow & DTSS_WARNING_BIT(DTSS_WARNING_DOUBTFUL_DEPENDENCY)) &&
	    outdated_refuse_input(n, r, h))
		return 1;
	return outdated_refuse_definition(n, r, run);
}
