/* SPDX-License-Identifier: MIT */
#include "dtss/tasks/warnings.h"

#include <stdio.h>
#include <string.h>
#include "dtss/client/filter.h"
#include "dtss/client/pages.h"
#include "dtss/view/view.h"

/* The warnings that are stored with tasks. Those about a request are in output/warn.c. */
#define WARNINGS_INDICES_MAX 10000 /* No more indices are read once this many tasks are noted. */

static json_t *noted_ids;
static json_t *noted_codes; /* For each code: the first message, and the number of tasks that have it. */
static int is_cut;

static void count_warning(const json_t *warning)
{
	const char *code = task_text(warning, "code");
	json_t *count = json_object_get(json_object_get(noted_codes, code), "count");

	if (count)
		(void)json_integer_set(count, json_integer_value(count) + 1);
	else
		(void)json_object_set_new(noted_codes, code,
					  json_pack("{s:s,s:i}", "message", task_text(warning, "message"), "count", 1));
}

/* Returns 1 the first time. The warnings of a task that a retry has replaced are outdated. */
static int should_count(const json_t *task)
{
	char id[24];

	snprintf(id, sizeof id, "%lld", (long long)task_number(task, "id"));
	return task_number(task, "retried_by") <= 0 && !json_object_get(noted_ids, id) &&
	       json_object_set_new(noted_ids, id, json_true()) == 0;
}

static int note_index(void *codes, json_t *task)
{
	const int counts = should_count(task);
	const json_t *warning;
	size_t i;

	json_array_foreach (json_object_get(task, "warnings"), i, warning) {
		(void)json_object_set_new(codes, task_text(warning, "code"), json_true());
		if (counts)
			count_warning(warning);
	}
	is_cut = json_object_size(noted_ids) >= WARNINGS_INDICES_MAX;
	return is_cut;
}

/* An array has only the codes of its indices. The indices have the details. */
static void note_indices(const struct cli *cli, const json_t *array, json_t *codes)
{
	const char *origin = task_text(json_object_get(array, "labels"), DTSS_LABEL_CONTINUES);
	struct cli indices = *cli;
	char id[24];

	snprintf(id, sizeof id, "%lld", (long long)task_number(array, "id"));
	indices.filter_count = 0;
	indices.advisory = 1;
	(void)filter_set(&indices, "array", origin[0] ? origin : id);
	(void)filter_set(&indices, "warnings", "yes");
	(void)pages_each(&indices, PAGES_OLDEST, note_index, codes);
}

void warnings_note(const struct cli *cli, const json_t *task)
{
	const json_t *warnings = json_object_get(task, "warnings"), *warning;
	json_t *of_indices;
	size_t i;

	if (!warnings || !task_is_final(task))
		return;
	noted_ids = noted_ids ? noted_ids : json_object();
	noted_codes = noted_codes ? noted_codes : json_object();
	if (!should_count(task))
		return;
	of_indices = json_object();
	if (task_number(json_object_get(task, "indices"), "begun") > 0)
		note_indices(cli, task, of_indices);
	json_array_foreach (warnings, i, warning)
		if (!json_object_get(of_indices, task_text(warning, "code")))
			count_warning(warning);
	json_decref(of_indices);
}

void warnings_check_notice(const struct cli *cli, const json_t *task)
{
	struct cli notices = *cli;
	char label[40];
	long long id;

	if (!json_object_get(task, "notify_run") || !task_is_final(task))
		return;
	snprintf(label, sizeof label, "notice_of=%lld", (long long)task_number(task, "id"));
	notices.filter_count = 0;
	(void)filter_set(&notices, "label", label);
	(void)filter_set(&notices, "state", FILTER_RETRY_STATES);
	(void)filter_set(&notices, "retried", "no");
	if ((id = pages_first_id(&notices)) > 0)
		say("warning: the notification of task %lld failed; see dtss why %lld, or repeat it with dtss retry %lld",
		    (long long)task_number(task, "id"), id, id);
}

void warnings_print(void)
{
	const char *code;
	json_t *one;

	json_object_foreach (noted_codes, code, one) {
		if (task_number(one, "count") > 1)
			say("warning: %s (and %s%lld more like it)", task_text(one, "message"),
			    is_cut ? "at least " : "", (long long)task_number(one, "count") - 1);
		else
			say("warning: %s", task_text(one, "message"));
	}
}

void warnings_codes(const json_t *object, char *buf, size_t cap)
{
	const json_t *warning;
	size_t i;

	buf[0] = '\0';
	json_array_foreach (json_object_get(object, "warnings"), i, warning)
		snprintf(buf + strlen(buf), cap - strlen(buf), "%s%s", i ? "," : "", task_text(warning, "code"));
}

void warnings_show(const json_t *object, const char *title)
{
	const json_t *warning;
	size_t i;

	json_array_foreach (json_object_get(object, "warnings"), i, warning)
		output_printf(stdout, "%s%s: %s\n", title, task_text(warning, "code"), task_text(warning, "message"));
}
