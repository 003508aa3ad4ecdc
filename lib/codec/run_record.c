/* SPDX-License-Identifier: MIT */
#include "codec/run_record.h"
#include <string.h>
#include "base/size.h"
#include "codec/fields.h"
#include "codec/problem.h"

#define FIELDS_PARAMETER(X)                                                                                            \
	X(NAME, name, DTSS_NAME_LEN_MAX)                                                                               \
	X(NAME, value, DTSS_PARAMETERS_BYTES_MAX)                                                                      \
	X(U8, flags, DTSS_PARAMETER_FIXED | DTSS_PARAMETER_SET)

/* The counts by state, the parameters and the selected tasks follow. */
#define FIELDS_RUN(X)                                                                                                  \
	X(NAME, name, DTSS_LABEL_VALUE_LEN_MAX)                                                                        \
	X(NAME, workflow, DTSS_NAME_LEN_MAX)                                                                           \
	X(TEXT, schedule, DTSS_NAME_LEN_MAX)                                                                           \
	X(TEXT, owner, DTSS_OWNER_LEN_MAX)                                                                             \
	X(NAME, queue, DTSS_NAME_LEN_MAX)                                                                              \
	X(TEXT, local_time, RUN_LOCAL_TIME_MAX)                                                                        \
	X(TEXT, commit, DTSS_NAME_LEN_MAX)                                                                             \
	X(U64, id, 0)                                                                                                  \
	X(I64, scheduled_ns, 0)                                                                                        \
	X(KIND, trigger, DTSS_TRIGGER_END - 1)                                                                         \
	X(KIND, state, DTSS_RUN_STATE_END - 1)                                                                         \
	X(U32, flags, 0)                                                                                               \
	X(U32, tries, 0)                                                                                               \
	X(U64, version, 0)                                                                                             \
	X(U64, unmet, 0)                                                                                               \
	X(U64, allowed, 0)                                                                                             \
	X(U64, handlers, 0)                                                                                            \
	X(I64, created_ns, 0)                                                                                          \
	X(I64, first_started_ns, 0)                                                                                    \
	X(I64, first_finished_ns, 0)                                                                                   \
	X(I64, started_ns, 0)                                                                                          \
	X(I64, finished_ns, 0)

static void parameters_put(struct wire_out *out, const struct dtss_parameter *parameters, size_t count)
{
	wire_put32(out, (uint32_t)count);
	for (size_t i = 0; i < count; i++) {
		const struct dtss_parameter *from = &parameters[i];

		FIELDS_PARAMETER(FIELDS_PUT)
	}
}

static const struct dtss_parameter *parameters_get(struct pass *p, size_t *ret_count)
{
	const size_t count = pass_count(p, DTSS_PARAMETERS_MAX, (size_t)(0 FIELDS_PARAMETER(FIELDS_MIN)));
	struct dtss_parameter *parameters = pass_array(p, count, sizeof *parameters), first;

	for (size_t i = 0; i < count && !p->in.failed; i++) {
		struct dtss_parameter *to = parameters != NULL ? &parameters[i] : &first;

		FIELDS_PARAMETER(FIELDS_GET)
	}
	*ret_count = count;
	return parameters;
}

/* ---- runs ---- */

void run_put(struct wire_out *out, const struct dtss_run *from)
{
	FIELDS_RUN(FIELDS_PUT)
	for (size_t state = 0; state < DTSS_TASK_STATES; state++)
		wire_put32(out, (uint32_t)from->tasks[state]);
	parameters_put(out, from->parameters, from->parameter_count);
	wire_put32(out, (uint32_t)from->selected_count);
	parts_put_strings(out, from->selected, from->selected_count);
}

void run_get(struct pass *p, struct dtss_run *to)
{
	to->size = sizeof *to;
	FIELDS_RUN(FIELDS_GET)
	for (size_t state = 0; state < DTSS_TASK_STATES; state++)
		to->tasks[state] = wire_get32(&p->in);
	to->parameters = parameters_get(p, &to->parameter_count);
	to->selected_count = pass_count(p, DTSS_RERUN_TASKS_MAX, PARTS_STRING_MIN);
	to->selected = pass_texts(p, to->selected_count, DTSS_NAME_LEN_MAX);
}

/* An extension bit without a field. It is set in the record of a paused run. */
#define RUN_NEWS_PAUSED 1

size_t run_record_encode(const struct run_record *record, void *buf, size_t cap)
{
	struct wire_out out;

	wire_begin(&out, buf, cap, WIRE_RUN, 0);
	run_put(&out, &record->run);
	wire_put64(&out, record->turn);
	wire_put_news(&out, WIRE_NEWS_KIND | (record->run.flags & DTSS_RUN_PAUSED ? RUN_NEWS_PAUSED : 0));
	return wire_end(&out);
}

static void run_record_get(struct pass *p, void *object)
{
	struct run_record *record = object;

	run_get(p, &record->run);
	record->turn = wire_get64(&p->in);
	(void)wire_get_news(&p->in, RUN_NEWS_PAUSED);
}

int run_record_decode(const void *data, size_t len, const struct dtss_mem *mem, struct run_record **ret_record)
{
	struct run_record first;
	void *record = NULL;
	const int error = pass_decode(data, len, WIRE_RUN, mem, run_record_get, &first, sizeof first, &record);

	*ret_record = record;
	return error;
}

/* ---- descriptions ---- */

static int parameters_check(const struct dtss_workflow *w, struct dtss_problem *ret)
{
	size_t bytes = 0;

	if (w->parameter_count > DTSS_PARAMETERS_MAX || (w->parameter_count > 0 && w->parameters == NULL))
		return problem_say(ret, DTSS_E_TOO_BIG, "parameters", "a workflow can have at most 1000 parameters", 0);
	for (size_t i = 0; i < w->parameter_count; i++) {
		const struct dtss_parameter *p = &w->parameters[i];

		if (p->name == NULL || p->name[0] == '\0' || strlen(p->name) > DTSS_NAME_LEN_MAX || p->value == NULL ||
		    p->flags > (DTSS_PARAMETER_FIXED | DTSS_PARAMETER_SET))
			return problem_say(ret, DTSS_E_INVALID, "parameters",
					   "each parameter needs a name of 1 to 255 bytes, a value and known flags", i);
		for (size_t other = 0; other < i; other++)
			if (strcmp(w->parameters[other].name, p->name) == 0)
				return problem_say(ret, DTSS_E_INVALID, "parameters",
						   "two parameters have the same name", i);
		bytes += strlen(p->name) + strlen(p->value);
	}
	if (bytes > DTSS_PARAMETERS_BYTES_MAX)
		return problem_say(ret, DTSS_E_TOO_BIG, "parameters",
				   "the names and values of the parameters exceed 256 KiB", 0);
	return 0;
}

static int is_optional_name(const char *text)
{
	return text == NULL || (text[0] != '\0' && strlen(text) <= DTSS_NAME_LEN_MAX);
}

int workflow_import(struct dtss_workflow *ret, const struct dtss_workflow *theirs, struct dtss_problem *ret_problem)
{
	if (size_import(ret, sizeof *ret, theirs) != 0)
		return problem_say(ret_problem, DTSS_E_INVALID, "workflow",
				   "a struct size that this library version supports", 0);
	if (!is_optional_name(ret->name))
		return problem_say(ret_problem, DTSS_E_INVALID, "workflow", "a name of 1 to 255 bytes", 0);
	if (ret->source != NULL && strlen(ret->source) > DTSS_WORKFLOW_SOURCE_MAX)
		return problem_say(ret_problem, DTSS_E_TOO_BIG, "source", "at most 512 KiB", 0);
	if (ret->description != NULL && strlen(ret->description) > DTSS_DESCRIPTION_LEN_MAX)
		return problem_say(ret_problem, DTSS_E_TOO_BIG, "description", "at most 4096 bytes", 0);
	if (!is_optional_name(ret->project) || !is_optional_name(ret->commit))
		return problem_say(ret_problem, DTSS_E_INVALID, is_optional_name(ret->project) ? "commit" : "project",
				   "1 to 255 bytes", 0);
	return parameters_check(ret, ret_problem);
}

void workflow_put(struct wire_out *out, const struct dtss_workflow *from)
{
	wire_put_string(out, from->name);
	wire_put_string(out, from->source);
	wire_put_string(out, from->description);
	wire_put_string(out, from->project);
	wire_put_string(out, from->commit);
	parameters_put(out, from->parameters, from->parameter_count);
}

static void workflow_get(struct pass *p, struct dtss_workflow *to)
{
	to->size = sizeof *to;
	to->name = pass_text(p, DTSS_NAME_LEN_MAX);
	to->source = pass_text(p, DTSS_WORKFLOW_SOURCE_MAX);
	to->description = pass_text(p, DTSS_DESCRIPTION_LEN_MAX);
	to->project = pass_text(p, DTSS_NAME_LEN_MAX);
	to->commit = pass_text(p, DTSS_NAME_LEN_MAX);
	to->parameters = parameters_get(p, &to->parameter_count);
}

const struct dtss_workflow *pass_workflow_description(struct pass *p)
{
	struct dtss_workflow *workflow = pass_array(p, 1, sizeof *workflow), first;

	workflow_get(p, workflow != NULL ? workflow : &first);
	return workflow;
}

size_t workflow_record_encode(const struct workflow_record *record, void *buf, size_t cap)
{
	struct wire_out out;

	wire_begin(&out, buf, cap, WIRE_WORKFLOW, 0);
	workflow_put(&out, &record->workflow);
	wire_put64(&out, record->version);
	wire_put_news(&out, WIRE_NEWS_KIND);
	return wire_end(&out);
}

static void workflow_record_get(struct pass *p, void *object)
{
	struct workflow_record *record = object;

	workflow_get(p, &record->workflow);
	record->version = wire_get64(&p->in);
	(void)wire_get_news(&p->in, WIRE_NEWS_KIND);
}

int workflow_record_decode(const void *data, size_t len, const struct dtss_mem *mem,
			   struct workflow_record **ret_record)
{
	struct workflow_record first;
	void *record = NULL;
	const int error =
		pass_decode(data, len, WIRE_WORKFLOW, mem, workflow_record_get, &first, sizeof first, &record);

	*ret_record = record;
	return error;
}
