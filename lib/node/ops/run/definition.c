/* SPDX-License-Identifier: MIT */
#include <stdio.h>
#include <string.h>
#include "base/hash.h"
#include "codec/cut.h"
#include "node/ops/ops.h"

/*
 * The source and the parameters of a scheduled workflow. They are a value of their own, apart from the schedule's
 * definition.
 */
#define WORKFLOW_KIND "workflow/"

uint64_t workflow_version(const struct node_schedule *one)
{
	struct dtss_schedule def;
	const void *tasks = NULL;
	size_t len = 0;

	(void)plan_enter(one->plan.bytes, one->plan.len, &def, &tasks, &len); /* It has been decoded before. */
	return hash_bytes(0, 0, tasks, len);
}

int workflow_describe(struct dtss_node *n, struct dtss_time now, const struct node_schedule *one,
		      const struct dtss_workflow *workflow)
{
	struct workflow_record record = { .version = workflow_version(one) };
	char name[SCHEDULE_NAME_MAX];
	void *bytes;
	size_t len;
	int rc;

	schedule_value_name(name, WORKFLOW_KIND, one->plan.def.name);
	if (workflow == NULL)
		return node_engine_put(n, now, name, NULL, 0);
	record.workflow = *workflow;
	len = workflow_record_encode(&record, NULL, 0);
	bytes = n->mem.alloc(n->mem.ctx, len);
	if (bytes == NULL)
		return DTSS_E_NOMEM;
	rc = node_engine_put(n, now, name, bytes, workflow_record_encode(&record, bytes, len));
	n->mem.release(n->mem.ctx, bytes, len);
	return rc;
}

const struct dtss_workflow *workflow_description(struct dtss_node *n, struct keep *k, const struct node_schedule *one)
{
	const struct dtss_workflow *copy = NULL;
	struct workflow_record *record = NULL;
	char name[SCHEDULE_NAME_MAX];
	const void *data;
	size_t len;

	schedule_value_name(name, WORKFLOW_KIND, one->plan.def.name);
	if (value_get(n->sched, name, &data, &len) != 0)
		return NULL;
	k->failed |= workflow_record_decode(data, len, &n->mem, &record) == DTSS_E_NOMEM;
	if (record != NULL && record->version == workflow_version(one))
		copy = keep_workflow(k, &record->workflow);
	else if (record != NULL && record->workflow.project != NULL) /* An edited schedule stays in its project. */
		copy = keep_workflow(k, &(struct dtss_workflow){ .size = sizeof *copy,
								 .project = record->workflow.project });
	block_free(record, &n->mem);
	return copy;
}

/* ---- overrides ---- */

struct dtss_parameter *run_parameter(const struct dtss_run *run, const char *name)
{
	for (size_t i = 0; i < run->parameter_count; i++)
		if (strcmp(run->parameters[i].name, name) == 0)
			return (struct dtss_parameter *)&run->parameters[i]; /* A run in an arena owns them. */
	return NULL;
}

static int definition_refuse(struct dtss_node *n, struct node_request *r, const char *parameter, const char *reason)
{
	char text[sizeof r->expected], name[41];

	cut_text(name, sizeof name, parameter);
	(void)snprintf(text, sizeof text, "cannot set %s: %s", name, reason);
	node_answer_invalid(n, r, "parameters", text);
	return 1;
}

int run_override(struct dtss_node *n, struct node_request *r, struct dtss_run *run,
		 const struct dtss_workflow *overrides)
{
	const struct dtss_workflow all = { sizeof all,           NULL, NULL, run->parameters,
					   run->parameter_count, NULL, NULL, NULL };
	struct dtss_problem problem;
	struct dtss_workflow checked;
	int rc;

	for (size_t i = 0; overrides != NULL && i < overrides->parameter_count; i++) {
		const struct dtss_parameter *given = &overrides->parameters[i];
		struct dtss_parameter *own = run_parameter(run, given->name);

		if (own == NULL)
			return definition_refuse(
				n, r, given->name,
				run->parameter_count > 0 ?
					"the workflow has no such parameter" :
					"the workflow has no parameters, or was stored without them; deploy it again from its file");
		if (own->flags & DTSS_PARAMETER_FIXED && strcmp(own->value, given->value) != 0)
			return definition_refuse(
				n, r, given->name,
				"it is not only an environment variable, but was substituted into the tasks; "
				"define the workflow again with the new value");
		own->value = given->value;
		own->flags |= own->flags & DTSS_PARAMETER_FIXED ? 0 : DTSS_PARAMETER_SET;
	}
	rc = workflow_import(&checked, &all, &problem);
	if (rc < 0)
		node_answer_problem(n, r, rc, &problem);
	return rc < 0;
}

const char *run_variable(const struct dtss_task_spec *spec, const char *name)
{
	for (size_t i = 0; i < spec->env_count; i++)
		if (strcmp(spec->env[i].name, name) == 0)
			return spec->env[i].value;
	return NULL;
}

void run_export(const struct dtss_run *run, struct dtss_task_spec *spec)
{
	for (size_t i = 0; i < run->parameter_count; i++)
		for (size_t at = 0; !(run->parameters[i].flags & DTSS_PARAMETER_FIXED) && at < spec->env_count; at++)
			if (strcmp(spec->env[at].name, run->parameters[i].name) == 0)
				((struct dtss_pair *)spec->env)[at].value = run->parameters[i].value;
}
