/* SPDX-License-Identifier: MIT */
/* client ADDRESS: the C API for run.py. It reads one JSON request per line, in which structs have their C member names. */
#include <dtss.h>
#include <jansson.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

enum kind { INT8, INT32, INT64, TEXT, STRUCT, ARRAY };

struct member {
	const char *name; /* NULL: the element is this value itself */
	enum kind kind;
	size_t at, count_at;
	const struct shape *of;
};

struct shape {
	size_t size;
	int has_size; /* The struct begins with its size. */
	const struct member *members;
	size_t count;
};

#define MEMBERS(...)                                                                                                   \
	(const struct member[])                                                                                        \
	{                                                                                                              \
		__VA_ARGS__                                                                                            \
	}
#define SHAPE(name, has_size, ...)                                                                                     \
	static const struct shape name = { sizeof(T), has_size, MEMBERS(__VA_ARGS__),                                  \
					   sizeof(MEMBERS(__VA_ARGS__)) / sizeof(struct member) }
/* clang-format off */
#define N(m) { #m, sizeof(((T *)0)->m) == 4 ? INT32 : INT64, offsetof(T, m), 0, NULL }
#define S(m) { #m, TEXT, offsetof(T, m), 0, NULL }
#define A(m, count, shape) { #m, ARRAY, offsetof(T, m), offsetof(T, count), &(shape) }

#define T uint8_t
SHAPE(byte, 0, { NULL, INT8, 0, 0, NULL });
#undef T
#define T char *
SHAPE(text, 0, { NULL, TEXT, 0, 0, NULL });
#undef T
#define T struct dtss_after
SHAPE(after, 0, { NULL, INT64, offsetof(T, task), 0, NULL });
#undef T
#define T struct dtss_pair
SHAPE(pair, 0, S(name), S(value));
#undef T
#define T struct dtss_resource
SHAPE(amount, 0, S(name), N(amount));
#undef T
#define T struct dtss_rate
SHAPE(rate, 0, S(key), N(count), N(period_ms), N(burst));
#undef T
#define T struct dtss_retry_rule
SHAPE(rule, 0, N(causes), N(action), N(exit_min), N(exit_max));
#undef T
#define T struct dtss_retry
SHAPE(retry, 0, N(attempts_max), N(lost_max), N(backoff_ms_min), N(backoff_ms_max), N(multiplier_milli), N(jitter),
	A(rules, rule_count, rule));
#undef T
#define T struct dtss_task_spec
SHAPE(spec, 1, S(name), S(queue), S(key), A(payload, payload_len, byte), A(argv, argc, text), A(env, env_count, pair),
	S(cwd), A(tags, tag_count, text), A(resources, resource_count, amount), A(after, after_count, after),
	A(labels, label_count, pair), N(priority), N(flags), N(not_before_ns), N(start_deadline_ms), N(timeout_ms),
	{ "retry", STRUCT, offsetof(T, retry), 0, &retry }, N(output_max), S(here), N(here_boot), N(here_host),
	N(one_output), N(input), N(input_min), S(user), S(awaits), N(here_env), S(notify_run), N(notify_on),
	A(after_when, after_count, byte), N(singleton), S(array), N(array_of), N(max_active), N(max_failed),
	S(after_group), N(on_failure), N(delay_ms), S(owner), A(secrets, secret_count, text), S(image), N(pull),
	N(network), A(volumes, volume_count, text), S(entrypoint), A(concurrency, concurrency_count, amount),
	A(rates, rate_count, rate), S(debounce), N(debounce_ms), N(debounce_max_ms), S(fair_key),
	A(prefer_tags, prefer_tag_count, text), A(avoid_tags, avoid_tag_count, text), A(headers, header_count, pair),
	S(run_if), S(run_unless), N(allow_failure), N(check_every_ms), N(give_up_ms), S(after_run),
	N(after_run_same_time), N(after_run_offset_ms), S(uploads), A(artifacts, artifact_count, text),
	N(strict), N(allow), S(items), A(shared_env, shared_env_count, pair), N(no_requeue), N(owner_rights),
	N(checked_shell));
#undef T
#define T struct dtss_schedule
SHAPE(schedule, 1, S(name), S(when), S(signal), S(zone), S(except), N(rules), N(missed), N(overlap), N(missed_max),
	N(missed_ms), N(splay_ms), N(expect_ms), N(max_active_runs), N(begin_ns), N(end_ns), S(each), S(renamed_from), N(dynamic), A(task, task_count, spec));
#undef T
#define T struct dtss_schedule_request
SHAPE(schedule_request, 1, N(what), N(limit), S(name), S(signal));
#undef T
#define T struct dtss_task_query
SHAPE(query, 1, N(states), N(limit), N(order), N(after), S(queue), S(name), S(label_name), S(label_value), S(group),
	S(owner));
/* clang-format on */

static void *blocks[65536]; /* the allocations of the current request */
static size_t block_count;

static void *allocate(size_t count, size_t size)
{
	if (block_count == sizeof blocks / sizeof blocks[0] || (blocks[block_count] = calloc(count + 1, size)) == NULL)
		abort();
	return blocks[block_count++];
}

static void from_json(const struct shape *shape, const json_t *json, void *object)
{
	if (shape->has_size)
		*(size_t *)object = shape->size;
	for (const struct member *m = shape->members; m < shape->members + shape->count; m++) {
		const json_t *value = m->name != NULL ? json_object_get(json, m->name) : json;
		void *at = (char *)object + m->at;

		if (value == NULL)
			continue;
		if (m->kind == INT8)
			*(uint8_t *)at = (uint8_t)json_integer_value(value);
		else if (m->kind == INT32)
			*(int32_t *)at = (int32_t)json_integer_value(value);
		else if (m->kind == INT64)
			*(int64_t *)at = json_integer_value(value);
		else if (m->kind == TEXT)
			*(const char **)at = json_string_value(value);
		else if (m->kind == STRUCT)
			from_json(m->of, value, at);
		else {
			char *elements = allocate(json_array_size(value), m->of->size);

			for (size_t i = 0; i < json_array_size(value); i++)
				from_json(m->of, json_array_get(value, i), elements + i * m->of->size);
			*(void **)at = elements;
			*(size_t *)(void *)((char *)object + m->count_at) = json_array_size(value);
		}
	}
}

static json_t *to_json(const struct shape *shape, const void *object)
{
	json_t *json = json_object();

	for (const struct member *m = shape->members; m < shape->members + shape->count; m++) {
		const void *at = (const char *)object + m->at;
		json_t *value = NULL;

		if (m->kind <= INT64)
			value = json_integer(m->kind == INT8  ? *(const uint8_t *)at :
					     m->kind == INT32 ? *(const int32_t *)at :
								*(const int64_t *)at);
		else if (m->kind == TEXT)
			value = json_string(*(const char *const *)at);
		else if (m->kind == STRUCT)
			value = to_json(m->of, at);
		else if (*(const char *const *)at != NULL) {
			size_t count = *(const size_t *)(const void *)((const char *)object + m->count_at);

			value = json_array();
			for (size_t i = 0; i < (m->of == &spec && count == 0 ? 1 : count); i++)
				json_array_append_new(value,
						      to_json(m->of, *(const char *const *)at + i * m->of->size));
		}
		if (m->name == NULL) {
			json_decref(json);
			return value;
		}
		(void)json_object_set_new(json, m->name, value); /* NULL omits the member. */
	}
	return json;
}

static json_t *task_json(const struct dtss_task_view *view)
{
	return json_pack("{s:I, s:s, s:o}", "id", (json_int_t)view->id.v, "state", dtss_task_state_name(view->state),
			 "spec", to_json(&spec, view->spec));
}

static json_t *answer_json(const struct dtss_answer *a)
{
	json_t *list;

	if (a->result < 0)
		return json_pack("{s:[s, s?, s?]}", "error", dtss_strerror(a->result), a->problem.field,
				 a->problem.expected);
	if (a->type == DTSS_REQUEST_SUBMIT)
		return json_pack("{s:I}", "id", (json_int_t)a->u.submit.ids[0].v);
	if (a->type == DTSS_REQUEST_GET)
		return task_json(a->u.task);
	list = json_array();
	if (a->type == DTSS_REQUEST_FIND) {
		for (size_t i = 0; i < a->u.list.count; i++)
			json_array_append_new(list, task_json(a->u.list.tasks[i]));
		return json_pack("{s:o, s:I}", "tasks", list, "next", (json_int_t)a->u.list.next);
	}
	for (size_t i = 0; i < a->u.schedules.count; i++) {
		const struct dtss_schedule *one = a->u.schedules.views[i].schedule;
		json_t *json = to_json(&schedule, one);

		json_object_set_new(json, "task_count", json_integer((json_int_t)one->task_count));
		json_array_append_new(list, json);
	}
	return json_pack("{s:o, s:b}", "schedules", list, "more", a->u.schedules.more != 0);
}

static void *make(const struct shape *shape, const json_t *json)
{
	void *object = allocate(1, shape->size);

	from_json(shape, json, object);
	return object;
}

static struct dtss_request request_of(const json_t *line)
{
	struct dtss_request request = { .size = sizeof request };
	const json_t *json;

	if ((json = json_object_get(line, "submit")) != NULL) {
		request.type = DTSS_REQUEST_SUBMIT;
		request.u.submit.specs = make(&spec, json);
		request.u.submit.count = 1;
	} else if ((json = json_object_get(line, "get")) != NULL) {
		request.type = DTSS_REQUEST_GET;
		request.u.task.v = (uint64_t)json_integer_value(json);
	} else if ((json = json_object_get(line, "list")) != NULL) {
		request.type = DTSS_REQUEST_FIND;
		request.u.find = make(&query, json);
	} else {
		struct dtss_schedule_request *what = make(&schedule_request, line);

		if ((json = json_object_get(line, "schedule")) != NULL) {
			struct dtss_schedule *made = make(&schedule, json);

			made->task_count = (size_t)json_integer_value(json_object_get(json, "task_count"));
			what->schedule = made;
		}
		request.type = DTSS_REQUEST_SCHEDULE;
		request.u.schedule = what;
	}
	return request;
}

int main(int argc, char **argv)
{
	struct dtss_node_config config = { .size = sizeof config, .path = argv[argc - 1] };
	struct dtss_node *node;
	json_t *line;

	if (dtss_node_open(&node, &config, dtss_now()) < 0)
		return 1;
	while ((line = json_loadf(stdin, JSON_DISABLE_EOF_CHECK, NULL)) != NULL) {
		const struct dtss_request request = request_of(line);
		struct dtss_answer answer = { .size = sizeof answer };
		int rc = dtss_node_request(node, dtss_now(), &request);
		json_t *response;

		while (rc >= 0 && (rc = dtss_node_answer(node, &answer)) == 0)
			rc = dtss_node_run(node, 100);
		if (rc < 0)
			answer.result = rc;
		response = answer_json(&answer);
		if (json_dumpf(response, stdout, JSON_COMPACT) != 0 || puts("") < 0 || fflush(stdout) != 0)
			abort();
		json_decref(response);
		json_decref(line);
		while (block_count > 0)
			free(blocks[--block_count]);
	}
	dtss_node_close(node);
	return 0;
}
