/* SPDX-License-Identifier: MIT */
#include "dtss/select/indices.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include "dtss/client/again.h"
#include "dtss/client/cells.h"
#include "dtss/client/filter.h"
#include "dtss/client/pages.h"
#include "dtss/view/flow.h"
#include "dtss/view/view.h"

/* ---- 42[7] ---- */

/* An index that was retried may belong to a continuation; its label still names the array that made it. */
static json_int_t array_of(const json_t *task)
{
	return task_number(task, "array_of") > 0 ? atoll(task_text(json_object_get(task, "labels"), DTSS_LABEL_ARRAY)) :
						   0;
}

/* A continuation stands for the indices of the array that it continues, and any other array for its own. 0: told. */
static json_int_t origin_of(struct cli *cli, json_int_t array)
{
	struct call call = { .quiet = 1 };
	json_int_t origin = 0;

	if (call_ask_task(cli, &call, array) == 0)
		origin = atoll(task_text(json_object_get(call.json, "labels"), DTSS_LABEL_CONTINUES));
	if (origin <= 0 || origin > array)
		origin = call.status ? array : 0;
	call_fini(&call);
	return origin;
}

int indices_check(const struct cli *cli)
{
	struct call call = { 0 };
	int rc;

	rc = call_ask_task(cli, &call, atoll(filter_value(cli, "array")));
	if (rc == 0 && !task_is_array(call.json)) {
		say("task %s is not an array", filter_value(cli, "array"));
		rc = -1;
	}
	call_fini(&call);
	return rc;
}

static int count_index(void *count, json_t *task)
{
	*(json_int_t *)count += task_number(task, "array_of") > 0 && task_number(task, "retry_of") <= 0;
	return 0;
}

int indices_warn_removed(const struct cli *cli, json_int_t array)
{
	struct cli selection = *cli;
	struct call call = { .quiet = 1, .advisory = 1 };
	int rc = call_ask_task(cli, &call, array);
	const json_t *labels = json_object_get(call.json, "labels");
	const json_int_t begun = task_number(json_object_get(call.json, "indices"), "begun");
	int is_incomplete = rc != 0 && cells_is_plain_404(&call);
	json_int_t count = 0;
	char text[24];

	snprintf(text, sizeof text, "%lld", (long long)array);
	selection.filter_count = 0;
	if (is_incomplete) {
		say("warning: the output may be incomplete, because array %s does not exist or was removed", text);
	} else if (rc == 0 && !json_object_get(labels, DTSS_LABEL_CONTINUES) &&
		   json_object_get(call.json, "started_at")) {
		rc = filter_set(&selection, "array", text) ||
		     pages_each(&selection, PAGES_OLDEST, count_index, &count) != 0;
		is_incomplete = rc == 0 && count < begun;
		if (is_incomplete)
			say("warning: the output is incomplete, because %lld of the %lld indices of array %s were removed",
			    (long long)(begun - count), (long long)begun, text);
	}
	call_fini(&call);
	return is_incomplete;
}

int indices_filter(struct cli *cli)
{
	static char origin[24];
	const char *text = filter_value(cli, "array");
	int64_t array;

	if (!text || option_number(text, 1, DTSS_TASK_ID_MAX, &array) != 0)
		return 0;
	array = origin_of(cli, array);
	snprintf(origin, sizeof origin, "%lld", (long long)array);
	(void)filter_drop(cli, "array");
	(void)filter_set(cli, "array", origin);
	return array > 0 ? 0 : -1;
}

static void report_missing(struct cli *cli, const char *text, long long array)
{
	struct call call = { .quiet = 1 };
	const int is_active = call_ask_task(cli, &call, array) == 0 && task_is_array(call.json) &&
			      !task_is_final(call.json);

	say("array index %.64s does not exist%s; see dtss why %lld", text,
	    is_active ? ": an array creates each index only when --max-active and the queue leave room for it" : "",
	    array);
	if (is_active && cli->command->flags & COMMAND_SETS_PRIORITY)
		say("change the whole array with dtss priority %lld N, or submit the urgent item separately with --priority "
		    "(the array will run it too)",
		    array);
	call_fini(&call);
}

json_int_t indices_id(struct cli *cli, const char *text, int prefers_success)
{
	struct call call = { .quiet = 1 };
	json_int_t id = 0, success = 0, next;
	int64_t array, index;
	int rc = 0;

	if (option_index(text, &array, &index) != 0)
		return -1;
	array = origin_of(cli, array);
	if (array == 0)
		return 0;
	for (next = DTSS_ARRAY_TASK(array, index); next > id; next = task_number(call.json, "retried_by")) {
		rc = call_ask_task(cli, &call, next);
		/* After a rerun or a mark of the array, the successor is a whole array, which must not pass for the index. */
		if (rc != 0 || (id == 0 && array_of(call.json) != array) || task_is_array(call.json))
			break;
		id = next;
		if (prefers_success && strcmp(task_text(call.json, "state"), "succeeded") == 0)
			success = id;
	}
	if (rc != 0 && call.status != 404) {
		call_tell(cli, &call);
		id = 0;
	} else if (id == 0) {
		report_missing(cli, text, array);
	}
	call_fini(&call);
	return id && success ? success : id;
}

int indices_after(struct cli *cli)
{
	json_t *after = json_object_get(cli->task, "after"), *element;
	size_t i;

	json_array_foreach (after, i, element) {
		const char *text = json_string_value(element), *colon = text ? strchr(text, ':') : NULL;
		const char *task = colon ? colon + 1 : text;
		json_int_t id;

		if (!task || !strchr(task, '['))
			continue;
		id = indices_id(cli, task, 0);
		if (id <= 0 ||
		    json_array_set_new(after, i, json_sprintf("%.*s%lld", (int)(task - text), text, (long long)id)) !=
			    0)
			return -1;
	}
	return 0;
}

void indices_name(const json_t *task, char *buf, size_t cap)
{
	json_int_t array = array_of(task);

	if (array > 0)
		snprintf(buf, cap, "%lld[%s]", (long long)array, task_text(task, "array"));
	else
		snprintf(buf, cap, "%lld", (long long)task_number(task, "id"));
}

/* ---- failed items ---- */

void indices_report(const json_t *task)
{
	char name[64], sentence[SENTENCE_MAX];

	indices_name(task, name, sizeof name);
	(void)task_status(task, sentence, sizeof sentence);
	if (!sentence[0])
		task_end(task, sentence, sizeof sentence);
	say("task %s (%.200s): %s%s%s", name, task_item(task), sentence, task_words(task)[0] ? ": " : "",
	    task_words(task));
}

static int report_index(void *count, json_t *task)
{
	if (task_item(task)[0])
		indices_report(task);
	return ++*(int *)count == JOBS_TOLD_MAX;
}

void indices_report_failed(const struct cli *cli, const json_t *task)
{
	const char *origin = task_text(json_object_get(task, "labels"), DTSS_LABEL_CONTINUES);
	struct cli failed = *cli;
	char id[24];
	int count = 0;

	snprintf(id, sizeof id, "%lld", (long long)task_number(task, "id"));
	failed.filter_count = 0;
	if (json_object_get(task, "items") && !filter_set(&failed, "array", origin[0] ? origin : id) &&
	    !filter_set(&failed, "state", FILTER_RETRY_STATES) && !filter_set(&failed, "retried", "no"))
		(void)pages_each(&failed, PAGES_OLDEST, report_index, &count);
}

/* ---- how far ---- */

static size_t number(const json_t *indices, const char *member)
{
	json_int_t value = task_number(indices, member);

	return value > 0 ? (size_t)value : 0;
}

void indices_far(const json_t *task, char *buf, size_t cap)
{
	static const char *const words[] = { "failed", "cancelled", "skipped" };
	const json_t *indices = json_object_get(task, "indices");
	size_t ended = number(indices, "succeeded"), len;

	buf[0] = '\0';
	if (!indices && task_has_items(task) && strcmp(task_text(task, "state"), "succeeded") == 0 &&
	    !task_substitute(task)[0])
		snprintf(buf, cap, "no items");
	if (!indices)
		return;
	for (size_t i = 0; i < sizeof words / sizeof words[0]; i++)
		ended += number(indices, words[i]);
	len = (size_t)snprintf(buf, cap, "%zu of %zu ended", ended, number(indices, "count"));
	for (size_t i = 0; i < sizeof words / sizeof words[0] && len < cap; i++)
		if (number(indices, words[i]) > 0)
			len += (size_t)snprintf(buf + len, cap - len, ", %zu %s", number(indices, words[i]), words[i]);
}

int indices_seen(const json_t *task, struct task_set *ret_counts)
{
	const json_t *indices = json_object_get(task, "indices");
	size_t *counts = ret_counts->counts, ended;

	if (!indices)
		return 0;
	counts[DTSS_TASK_SUCCEEDED] = number(indices, "succeeded");
	counts[DTSS_TASK_FAILED] = number(indices, "failed");
	counts[DTSS_TASK_CANCELLED] = number(indices, "cancelled");
	counts[DTSS_TASK_SKIPPED] = number(indices, "skipped");
	ended = counts[DTSS_TASK_SUCCEEDED] + counts[DTSS_TASK_FAILED] + counts[DTSS_TASK_CANCELLED] +
		counts[DTSS_TASK_SKIPPED];
	ret_counts->count = number(indices, "count");
	counts[task_is_final(task) ? DTSS_TASK_CANCELLED : DTSS_TASK_RUNNING] += number(indices, "begun") - ended;
	counts[task_is_final(task) ? TASK_SET_GONE : DTSS_TASK_BLOCKED] += ret_counts->count - number(indices, "begun");
	return 1;
}
