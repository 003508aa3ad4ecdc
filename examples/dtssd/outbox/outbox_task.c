/* SPDX-License-Identifier: MIT */
#include "dtssd/outbox/outbox_task.h"

#include <stdio.h>
#include <string.h>
#include <dtss/warning.h>
#include "common/clock.h"
#include "common/json/json_container.h"
#include "common/log.h"
#include "common/names.h"

#define INPUTS_TAG "dtss:inputs"
#define SQL_CALL_HEADER "dtss-sql"
#define ROW_START "{\"$row\":"
#define ID_CAP sizeof "18446744073709551615"
#define DEADLINE_PRECISION 1000 /* A deadline is kept as it is if the row has waited for at most this fraction of it. */
#define OVERDUE_DELAY_MS 60000  /* Without a delay, an idle worker would get the task within the shortest deadline. */
#define REFERENCE_GROWTH 3      /* {"$job":ID} is less than this many times as long as {"$row":N}. */

/* Moves the entries of "after_refs" to the end of "after". */
static int resolve_refs(struct outbox_task *task, const struct outbox_refs *refs)
{
	const json_t *list = json_object_get(task->json, "after_refs");
	json_t *after = json_object_get(task->json, "after");

	if (!list)
		return 0;
	if (!json_is_array(list) || (after && !json_is_array(after)))
		return problem_field(&task->reader.problem, DTSS_E_INVALID, "after_refs", "an array, like after");
	if (!after && json_object_set_new(task->json, "after", after = json_array()) != 0)
		return DTSS_E_NOMEM;
	task->first_ref = json_array_size(after);
	for (task->ref_count = 0; task->ref_count < json_array_size(list); task->ref_count++) {
		const char *ref = json_string_value(json_array_get(list, task->ref_count));
		uint64_t id = 0;
		int rc = refs && ref ? refs->find(refs->ctx, ref, &id) : DTSS_E_NOT_FOUND;

		if (rc == DTSS_E_NOT_FOUND)
			return problem_set(&task->reader.problem, DTSS_E_INVALID,
					   "after_refs: a row that this one depends on was rejected or does not exist");
		if (rc != 0)
			return rc;
		if (json_array_append_new(after, json_integer((json_int_t)id)) != 0)
			return DTSS_E_NOMEM;
	}
	return json_object_del(task->json, "after_refs");
}

/* Returns the length of the {"$row":N} that starts the text, and sets *ret_number. Returns 0 if there is none. */
static size_t row_reference(const char *text, size_t len, size_t *ret_number)
{
	size_t at = strlen(ROW_START);

	if (len <= at || memcmp(text, ROW_START, at) != 0)
		return 0;
	for (*ret_number = 0; at < len && text[at] >= '0' && text[at] <= '9' && *ret_number <= DTSS_AFTER_MAX; at++)
		*ret_number = *ret_number * 10 + (size_t)(text[at] - '0');
	return at < len && text[at] == '}' ? at + 1 : 0;
}

int outbox_task_link(struct outbox_task *task, struct dtss_task_spec *spec)
{
	const char *payload = spec->payload;
	size_t len = 0;
	char *linked;

	if (task->ref_count == 0 || !names_include(spec->tags, spec->tag_count, INPUTS_TAG) || spec->payload_len == 0)
		return 0;
	linked = json_reader_alloc(&task->reader, spec->payload_len + 1, REFERENCE_GROWTH);
	if (!linked)
		return DTSS_E_NOMEM;
	for (size_t at = 0; at < spec->payload_len;) {
		size_t number = 0, used = row_reference(payload + at, spec->payload_len - at, &number);

		if (used > 0 && number >= 1 && number <= task->ref_count) {
			len += (size_t)sprintf(linked + len, "{\"$job\":%llu}",
					       (unsigned long long)spec->after[task->first_ref + number - 1].task.v);
			at += used;
		} else {
			linked[len++] = payload[at++];
		}
	}
	spec->payload = linked;
	spec->payload_len = len;
	return 0;
}

/* Returns 1 if a tag names a call of the task's function, as in "resize(path,width)". */
static int is_call(const json_t *json)
{
	const char *name = json_string_value(json_object_get(json, "name"));
	const json_t *tags = json_object_get(json, "tags");

	for (size_t i = 0; name && i < json_array_size(tags); i++) {
		const char *tag = json_string_value(json_array_get(tags, i));

		if (tag && strncmp(tag, name, strlen(name)) == 0 && tag[strlen(name)] == '(')
			return 1;
	}
	return 0;
}

/*
 * A Python worker checks the limits of a call that its own package has not submitted. That package's rows always have
 * retry.backoff_ms_max, but the stored task no longer shows whether the row had it.
 */
static int mark_sql_call(json_t *json)
{
	json_t *headers = json_object_get(json, "headers");

	if (!is_call(json) || json_object_get(json_object_get(json, "retry"), "backoff_ms_max"))
		return 0;
	if (!headers && json_object_set_new(json, "headers", headers = json_object()) != 0)
		return DTSS_E_NOMEM;
	if (!json_is_object(headers) || json_object_size(headers) >= DTSS_HEADERS_MAX)
		return 0;
	return json_object_set_new(headers, SQL_CALL_HEADER, json_string("1")) == 0 ? 0 : DTSS_E_NOMEM;
}

/* data 0.9: the rows of its Python package have these members even if the caller has set none, and never retry.jitter. */
static int spells_out_defaults(const json_t *json)
{
	static const char *const members[] = { "priority", "timeout_ms", "tags", "after" };
	const json_t *retry = json_object_get(json, "retry");

	for (size_t i = 0; i < sizeof members / sizeof members[0]; i++)
		if (!json_object_get(json, members[i]))
			return 0;
	return json_object_get(retry, "backoff_ms_max") && !json_object_get(retry, "jitter");
}

/* Removes "parent" from the row, and writes it as the only ancestor. The node adds the others. */
static int take_parent(struct outbox_task *task, char **ret_ancestors)
{
	const json_t *parent = json_object_get(task->json, "parent");
	const uint64_t id = (uint64_t)json_integer_value(parent);

	*ret_ancestors = NULL;
	if (!parent)
		return 0;
	if (id == 0 || id > DTSS_TASK_ID_MAX)
		return problem_field(&task->reader.problem, DTSS_E_INVALID, "parent", "the ID of a task");
	*ret_ancestors = json_reader_alloc(&task->reader, ID_CAP, 1);
	if (!*ret_ancestors)
		return DTSS_E_NOMEM;
	(void)snprintf(*ret_ancestors, ID_CAP, "%llu", (unsigned long long)id);
	return json_object_del(task->json, "parent");
}

/* The HTTP API requires a command. A row with a payload needs none, so it has a stand-in while it is checked. */
int outbox_task_read(struct outbox_task *task, const char *text, size_t len, int has_payload,
		     const struct outbox_refs *refs, struct dtss_task_spec *ret_spec)
{
	int for_program, rc;
	char *ancestors;

	task->json = json_read_text(&task->reader, text, len);
	if (!task->json)
		return task->reader.problem.code;
	if (json_object_get(task->json, OUTBOX_SEND))
		return outbox_message_read(&task->message, task->json, &task->reader.problem);
	if (json_object_get(task->json, "owner"))
		return problem_field(&task->reader.problem, DTSS_E_INVALID, "owner",
				     "none, because a row cannot choose its owner");
	rc = take_parent(task, &ancestors);
	if (rc == 0)
		rc = resolve_refs(task, refs);
	if (rc != 0)
		return rc;
	for_program = has_payload && json_is_object(task->json) && !json_task_is_command(task->json);
	if (for_program && json_object_set_new(task->json, "argv", json_pack("[s]", "-")) != 0)
		return DTSS_E_NOMEM;
	if (for_program && mark_sql_call(task->json) != 0)
		return DTSS_E_NOMEM;
	rc = json_read_task(&task->reader, task->json, ret_spec);
	if (rc == 0)
		ret_spec->ancestors = ancestors;
	if (rc == 0 && spells_out_defaults(task->json))
		ret_spec->explicit_zeros = 0;
	if (rc == 0 && for_program) {
		ret_spec->argv = NULL;
		ret_spec->argc = 0;
	}
	return rc;
}

void outbox_task_age(struct dtss_task_spec *spec, uint64_t age_ms)
{
	const int key_compares_deadline = spec->key && !(spec->flags & DTSS_SPEC_UNIQUE);

	if (spec->start_deadline_ms == 0 || key_compares_deadline ||
	    age_ms <= spec->start_deadline_ms / DEADLINE_PRECISION)
		return;
	if (age_ms < spec->start_deadline_ms) {
		spec->start_deadline_ms -= age_ms;
		return;
	}
	spec->start_deadline_ms = 1;
	if (!spec->debounce) {
		spec->not_before_ns = 0;
		spec->delay_ms = OVERDUE_DELAY_MS;
	}
}

void outbox_task_clear(struct outbox_task *task)
{
	json_reader_fini(&task->reader);
	json_decref(task->json);
	*task = (struct outbox_task){ .json = NULL };
}

void outbox_log_warnings(struct dtss_node *node, const struct dtss_answer *answer)
{
	static _Atomic uint64_t quiet_until_ns;
	const struct dtss_warning *w;

	if (answer->result != 0 || dtss_now().mono_ns < quiet_until_ns)
		return;
	for (size_t i = 0; (w = dtss_node_answer_warning(node, i)) != NULL && w->index < answer->u.submit.count; i++) {
		quiet_until_ns = dtss_now().mono_ns + 10 * NS_PER_S;
		log_about(LOG_WARNING, answer->u.submit.ids[w->index].v, NULL, "task %llu from an outbox: %s",
			  (unsigned long long)answer->u.submit.ids[w->index].v, w->message);
	}
}
