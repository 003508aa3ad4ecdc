/* SPDX-License-Identifier: MIT */
#include <stdio.h>
#include "codec/spec_flow.h"
#include "node/ops/rerun/rerun.h"

/* Compares the tasks of a run with a definition: which are the same tasks, and what has changed in them. */

#define MATCH_NONE SIZE_MAX
#define MATCH_NAME_CHARACTERS "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_"

struct rerun_task *rerun_find_name(const struct rerun_plan *plan, const char *name, size_t len)
{
	for (size_t i = 0; i < plan->count; i++) {
		const char *own = plan->tasks[i].spec.name != NULL ? plan->tasks[i].spec.name : "";

		if (strncmp(own, name, len) == 0 && own[len] == '\0')
			return &plan->tasks[i];
	}
	return NULL;
}

static int match_is_input_name(const struct dtss_pair *variable)
{
	return strncmp(variable->name, DTSS_INPUT_NAME_ENV, strlen(DTSS_INPUT_NAME_ENV)) == 0;
}

/* Returns the part that says what a task does: not its name and dependencies, nor what the scheduler or a queue adds. */
static struct dtss_task_spec match_essence(struct keep *k, struct dtss_task_spec spec)
{
	struct dtss_pair *env = keep_array(k, spec.env_count, sizeof *env);
	const char **tags = keep_array(k, spec.tag_count, sizeof *tags);
	size_t env_count = 0, tag_count = 0;

	for (size_t i = 0; env != NULL && i < spec.env_count; i++)
		if (!match_is_input_name(&spec.env[i]))
			env[env_count++] = spec.env[i];
	for (size_t i = 0; tags != NULL && i < spec.tag_count; i++)
		if (strcmp(spec.tags[i], DTSS_TAG_FILES) != 0)
			tags[tag_count++] = spec.tags[i];
	spec.env = env;
	spec.env_count = env_count;
	spec.tags = tags;
	spec.tag_count = tag_count;
	spec.after_group = group_is_final(&spec) ? spec.after_group : NULL;
	spec.name = spec.key = NULL;
	spec.after_count = spec.label_count = spec.resource_count = 0;
	spec.timeout_ms = spec.start_deadline_ms = spec.delay_ms = spec.singleton = spec.flags = 0;
	spec.not_before_ns = spec.priority = 0;
	spec.retry = (struct dtss_retry){ 0 };
	return spec;
}

/* indices translates the dependencies of spec to tasks of the plan, or is NULL if they are those already. */
static int match_dependencies(const struct rerun_plan *plan, const struct rerun_task *task,
			      const struct dtss_task_spec *spec, const size_t *indices)
{
	const struct dtss_task_spec *old = task->past->base->view->spec;
	const size_t count = spec->after_count;
	int is_same = old->after_count == count;

	for (size_t i = 0; is_same && i < count; i++) {
		const struct rerun_task *dependency = rerun_find_id(plan, old->after[i].task.v);
		const uint64_t wanted = dependency != NULL ? (uint64_t)(dependency - plan->tasks) :
							     old->after[i].task.v - DTSS_TASK_SIBLING;

		is_same = 0;
		for (size_t step = 0; !is_same && step < count; step++) { /* Their order has no meaning. */
			const size_t at = (i + step) % count;
			const uint64_t index = spec->after[at].task.v - DTSS_TASK_SIBLING;

			is_same = (indices != NULL ? indices[index] : index) == wanted &&
				  spec_when(old, i) == spec_when(spec, at);
		}
	}
	return is_same;
}

static const char *match_condition(const struct dtss_task_spec *spec)
{
	if (spec_has_text(spec->run_if))
		return spec->run_if;
	return spec->run_unless != NULL ? spec->run_unless : "";
}

int rerun_condition_reads(const struct dtss_task_spec *spec, const char *variable)
{
	const size_t len = strlen(variable);

	for (const char *at = match_condition(spec); (at = strpbrk(at, "${\"'")) != NULL;)
		if (strncmp(++at, variable, len) == 0 && strspn(at + len, MATCH_NAME_CHARACTERS) == 0)
			return 1;
	return 0;
}

static int match_ends_with(const char *text, const char *end, const char *suffix)
{
	const size_t len = strlen(suffix);

	return (size_t)(end - text) >= len && memcmp(end - len, suffix, len) == 0;
}

/* Returns 1 if the position is inside the shell's arithmetic, where a variable needs no dollar sign. */
static int match_is_arithmetic(const char *text, const char *at)
{
	for (; at > text && !match_ends_with(text, at, "))"); at--)
		if (match_ends_with(text, at, "(("))
			return 1;
	return 0;
}

/* Returns 1 if the word from at to end is a reference, as in $day, ${day}, $((day + 1)), environ["day"] or env.day. */
static int match_is_reference(const char *text, const char *at, const char *end)
{
	static const char *const prefixes[] = { "$", "{", "${#", "env.", "env:", "printenv " };

	for (size_t i = 0; i < sizeof prefixes / sizeof prefixes[0]; i++)
		if (match_ends_with(text, at, prefixes[i]))
			return 1;
	if (at == text || strchr(MATCH_NAME_CHARACTERS, at[-1]) != NULL)
		return 0;
	return ((*end == '"' || *end == '\'') && at[-1] == *end) || match_is_arithmetic(text, at);
}

static int match_text_names(const char *text, const char *variable)
{
	const size_t len = strlen(variable);

	for (const char *at = text; len > 0 && (at = strstr(at, variable)) != NULL; at++)
		if (strspn(at + len, MATCH_NAME_CHARACTERS) == 0 && match_is_reference(text, at, at + len))
			return 1;
	return 0;
}

int rerun_names_variable(const struct dtss_task_spec *spec, const char *variable)
{
	for (size_t i = 0; i < spec->argc; i++)
		if (match_text_names(spec->argv[i], variable))
			return 1;
	return match_text_names(match_condition(spec), variable);
}

int rerun_condition_tests_file(const struct dtss_task_spec *spec)
{
	static const char *const starts[] = { "test -", "test ! -", "[ -", "[ ! -" };

	for (size_t i = 0; i < sizeof starts / sizeof starts[0]; i++) {
		const char *at = strstr(match_condition(spec), starts[i]);

		if (at != NULL && strspn(at + strlen(starts[i]), "defs") == 1)
			return 1;
	}
	return 0;
}

int rerun_condition_names_file(const struct dtss_task_spec *spec, int is_relative)
{
	for (const char *word = match_condition(spec); *(word += strspn(word, " \t\n\"'")) != '\0';) {
		const size_t len = strcspn(word, " \t\n");

		if (strcspn(word, "./") < len &&
		    strchr(is_relative ? "0123456789<>-$/~" : "0123456789>", *word) == NULL &&
		    strncmp(word + strspn(word, "<${"), "DTSS_RESULTS", strlen("DTSS_RESULTS")) != 0 &&
		    strncmp(word, "/dev/", strlen("/dev/")) != 0)
			return 1;
		word += len;
	}
	return 0;
}

/* Returns the length of the name if the path component at the start of text is that name, or 0. */
static size_t match_component(const char *text, const char *name)
{
	const size_t len = name != NULL ? strlen(name) : 0;

	return len > 0 && strncmp(text, name, len) == 0 && strspn(text + len, MATCH_NAME_CHARACTERS ".-") == 0 ? len :
														 0;
}

/* If old starts with the name under which a try got a result, and now with that input's current name, skips both names. */
static void match_skip_input(const struct rerun_plan *plan, const struct dtss_task_spec *former, const char **old,
			     const char **now)
{
	for (size_t i = 0; i < former->after_count; i++) {
		const struct rerun_task *input = rerun_find_id(plan, former->after[i].task.v);
		char variable[sizeof DTSS_INPUT_NAME_ENV + 20];
		const char *name;

		if (input == NULL || match_component(*now, input->spec.name) == 0)
			continue;
		(void)snprintf(variable, sizeof variable, DTSS_INPUT_NAME_ENV "%lu", (unsigned long)i);
		name = run_variable(former, variable);
		for (const struct run_try *try = input->past->newest; try != NULL && name == NULL; try = try->earlier)
			name = try->view->id.v == former->after[i].task.v ? try->view->spec->name : NULL;
		if (match_component(*old, name) > 0) {
			*old += match_component(*old, name);
			*now += match_component(*now, input->spec.name);
			return;
		}
	}
}

/* Returns 1 if the task has its former condition, apart from the names of renamed dependencies in paths. */
static int match_same_condition(const struct rerun_plan *plan, const struct rerun_task *task)
{
	const struct dtss_task_spec *former = task->past->base->view->spec;
	const char *old = match_condition(former), *now = match_condition(&task->spec);
	const int follows_rename = strcmp(old, now) != 0 && rerun_condition_reads(former, "DTSS_RESULTS");

	while (*old != '\0' && *old == *now) {
		now++;
		if (*old++ == '/' && follows_rename)
			match_skip_input(plan, former, &old, &now);
	}
	return *old == *now && spec_has_text(former->run_if) == spec_has_text(task->spec.run_if);
}

/* A new value of a variable edits the condition that refers to it. A script that the condition calls may read any. */
static void match_variables(struct rerun_task *task, const struct dtss_task_spec *one,
			    const struct dtss_task_spec *other)
{
	for (size_t i = 0; spec_has_condition(one) && i < one->env_count; i++) {
		if (text_same(one->env[i].value, run_variable(other, one->env[i].name)))
			continue;
		task->is_edited |= (uint8_t)rerun_condition_reads(one, one->env[i].name);
		task->has_new_script = 1;
	}
}

/* Returns the word that the report uses for a changed field of a specification. */
static const char *match_change_name(const char *field)
{
	if (strcmp(field, "argv") == 0)
		return "command";
	if (strcmp(field, "env") == 0)
		return "environment";
	if (strcmp(field, "uploads") == 0)
		return "upload";
	return "definition";
}

void rerun_compare(struct keep *k, const struct rerun_plan *plan, struct rerun_task *task)
{
	const struct dtss_task_spec old = match_essence(k, *task->past->base->view->spec),
				    now = match_essence(k, task->spec);
	struct dtss_difference first;

	task->is_edited = !match_same_condition(plan, task);
	task->has_new_script = !text_same(old.uploads, now.uploads);
	match_variables(task, &old, &now);
	match_variables(task, &now, &old);
	task->has_new_script &= rerun_condition_names_file(&now, 0) && !rerun_condition_tests_file(&now);
	task->is_rewired = !match_dependencies(plan, task, &task->spec, NULL) || old.on_failure != now.on_failure ||
			   !text_same(old.after_run, now.after_run) ||
			   old.after_run_offset_ms != now.after_run_offset_ms ||
			   old.after_run_same_time != now.after_run_same_time;
	if (task->is_edited || task->is_rewired)
		task->change = task->is_edited ? "condition" : "list of dependencies";
	else if (dtss_spec_diff(&old, &now, DTSS_DIFF_KEY, &first, 1) > 0)
		task->change = match_change_name(first.field);
}

/* ---- identity ---- */

static int match_is_free(const struct rerun_task *task)
{
	return task != NULL && task->is_dropped && !rerun_is_absent(task);
}

static struct rerun_task *match_former_name(const struct rerun_plan *plan, const struct dtss_task_spec *spec)
{
	for (const char *name = slot_label(spec, DTSS_LABEL_RENAMED_FROM); name != NULL; name = strchr(name, ',')) {
		struct rerun_task *task;

		name += *name == ',';
		task = rerun_find_name(plan, name, strcspn(name, ","));
		if (match_is_free(task))
			return task;
	}
	return NULL;
}

/* All tasks of a workflow share its uploads and parameters, so those say nothing about a task's identity. */
static struct rerun_task *match_twin(struct keep *k, const struct rerun_plan *plan, const struct dtss_task_spec *spec,
				     const size_t *indices)
{
	struct dtss_task_spec now = match_essence(k, *spec), old;
	struct rerun_task *twin = NULL;
	struct keep scratch;

	keep_init(&scratch, k->mem);
	run_export(&plan->run, &now);
	for (size_t i = 0; i < plan->count && twin == NULL; i++) {
		if (!match_is_free(&plan->tasks[i]) || !match_dependencies(plan, &plan->tasks[i], spec, indices))
			continue;
		old = match_essence(&scratch, plan->tasks[i].spec);
		old.uploads = now.uploads;
		run_export(&plan->run, &old);
		twin = dtss_spec_diff(&old, &now, DTSS_DIFF_KEY, NULL, 0) == 0 ? &plan->tasks[i] : NULL;
	}
	k->failed |= scratch.failed;
	keep_fini(&scratch);
	return twin;
}

static void match_take(struct rerun_plan *plan, struct rerun_task *task, size_t *ret_index)
{
	*ret_index = task != NULL ? (size_t)(task - plan->tasks) : MATCH_NONE;
	if (task != NULL)
		task->is_dropped = 0;
}

static int match_is_ready(const struct dtss_task_spec *spec, const size_t *indices)
{
	for (size_t i = 0; i < spec->after_count; i++)
		if (indices[spec->after[i].task.v - DTSS_TASK_SIBLING] == MATCH_NONE)
			return 0;
	return 1;
}

void rerun_match(struct keep *k, struct rerun_plan *plan, const struct dtss_task_spec *specs, size_t count)
{
	size_t *indices = keep_array(k, count, sizeof *indices);

	if (k->failed)
		return;
	for (size_t i = 0; i < plan->count; i++)
		plan->tasks[i].is_dropped = 1;
	for (size_t i = 0; i < count; i++)
		match_take(plan, rerun_find_name(plan, specs[i].name, strlen(specs[i].name)), &indices[i]);
	for (size_t i = 0; i < count; i++)
		if (indices[i] == MATCH_NONE)
			match_take(plan, match_former_name(plan, &specs[i]), &indices[i]);
	for (int more = 1; more;) { /* A definition has no cycle, so every task gets its turn. */
		more = 0;
		for (size_t i = 0; i < count; i++) {
			struct rerun_task *twin;

			if (indices[i] != MATCH_NONE || !match_is_ready(&specs[i], indices))
				continue;
			twin = match_twin(k, plan, &specs[i], indices);
			match_take(plan, twin != NULL ? twin : &plan->tasks[plan->count++], &indices[i]);
			more = 1;
		}
	}
	for (size_t i = 0; i < count; i++) {
		struct dtss_after *after = (struct dtss_after *)specs[i].after;

		DTSS_ASSERT(indices[i] != MATCH_NONE);
		plan->tasks[indices[i]].spec = specs[i];
		for (size_t at = 0; at < specs[i].after_count; at++)
			after[at].task.v = DTSS_TASK_SIBLING + indices[after[at].task.v - DTSS_TASK_SIBLING];
	}
}

void rerun_name_inputs(struct keep *k, const struct rerun_plan *plan, struct rerun_task *task)
{
	struct dtss_task_spec *spec = &task->spec;
	struct dtss_pair *env = keep_array(k, spec->env_count + spec->after_count, sizeof *env);
	char name[sizeof DTSS_INPUT_NAME_ENV + 20];
	size_t count = 0;

	for (size_t i = 0; env != NULL && i < spec->env_count; i++)
		if (!match_is_input_name(&spec->env[i]))
			env[count++] = spec->env[i];
	for (size_t i = 0; env != NULL && i < spec->after_count; i++) {
		const struct rerun_task *input = rerun_dependency(plan, &spec->after[i]);

		if (input == NULL || input->latest == NULL ||
		    (text_same(input->spec.name, input->latest->view->spec->name) &&
		     text_same(input->spec.name, input->past->base->view->spec->name)))
			continue;
		(void)snprintf(name, sizeof name, DTSS_INPUT_NAME_ENV "%lu", (unsigned long)i);
		env[count++] = (struct dtss_pair){ keep_string(k, name), input->spec.name };
	}
	spec->env = env;
	spec->env_count = k->failed ? 0 : count;
}
