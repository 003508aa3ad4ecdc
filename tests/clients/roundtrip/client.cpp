/* SPDX-License-Identifier: MIT */
/* client ADDRESS: the C++ API for run.py. It reads one JSON request per line, in which structs have their C++ member names. */
#include <dtss.hpp>
#include <jansson.h>

#define READ(member) read(json_object_get(json, #member), to.member)

static void read(json_t *json, std::string &to)
{
	if (json_is_string(json))
		to = json_string_value(json);
	for (std::size_t i = 0; i < json_array_size(json); i++) /* a payload */
		to += static_cast<char>(json_integer_value(json_array_get(json, i)));
}

template <class T> static void read(json_t *json, T &to)
{
	if (json != nullptr)
		to = static_cast<T>(json_integer_value(json));
}

static void read(json_t *json, dtss::rate &to)
{
	READ(count), READ(burst);
	to.period = std::chrono::milliseconds(json_integer_value(json_object_get(json, "period_ms")));
}

template <class T> static void read(json_t *json, std::vector<T> &to)
{
	to.resize(json_array_size(json));
	for (std::size_t i = 0; i < to.size(); i++)
		read(json_array_get(json, i), to[i]);
}

template <class T> static void read(json_t *json, std::map<std::string, T> &to)
{
	for (void *at = json_object_iter(json); at != nullptr; at = json_object_iter_next(json, at))
		read(json_object_iter_value(at), to[json_object_iter_key(at)]);
}

static dtss::task task_of(json_t *json)
{
	dtss::task to;

	READ(name), READ(payload), READ(queue), READ(key), READ(argv), READ(tags), READ(after), READ(priority);
	READ(attempts), READ(backoff_ms), READ(timeout_ms), READ(delay_ms), READ(image), READ(pull), READ(network);
	READ(volumes), READ(entrypoint), READ(clear_entrypoint), READ(labels), READ(headers), READ(concurrency);
	READ(rates), READ(debounce), READ(debounce_ms), READ(debounce_max_ms), READ(fair_key), READ(prefer_tags);
	READ(avoid_tags), READ(unique), READ(strict), READ(allow), READ(lost_max);
	return to;
}

static dtss::filter filter_of(json_t *json)
{
	dtss::filter to;

	READ(states), READ(queue), READ(name), READ(label_name), READ(label_value), READ(before), READ(limit);
	return to;
}

static json_t *json_of(const dtss::pairs &pairs)
{
	json_t *json = json_object();

	for (const auto &pair : pairs)
		json_object_set_new(json, pair.first.c_str(), json_string(pair.second.c_str()));
	return json;
}

static json_t *json_of(const dtss::task_info &info)
{
	json_t *payload = json_array();

	for (char byte : info.payload)
		json_array_append_new(payload, json_integer(static_cast<unsigned char>(byte)));
	return json_pack("{s:I, s:s, s:{s:s, s:s, s:s, s:s, s:o, s:o, s:o, s:i}}", "id",
			 static_cast<json_int_t>(info.id), "state", dtss_task_state_name(info.state), "spec", "name",
			 info.name.c_str(), "queue", info.queue.c_str(), "key", info.key.c_str(), "owner",
			 info.owner.c_str(), "payload", payload, "labels", json_of(info.labels), "headers",
			 json_of(info.headers), "priority", info.priority);
}

static json_t *respond(dtss::node &node, json_t *line)
{
	if (json_t *json = json_object_get(line, "submit"))
		return json_pack("{s:I}", "id", static_cast<json_int_t>(node.submit(task_of(json))));
	if (json_t *json = json_object_get(line, "get"))
		return json_of(node.info(static_cast<std::uint64_t>(json_integer_value(json))));
	json_t *tasks = json_array();

	for (const dtss::task_info &info : node.list(filter_of(json_object_get(line, "list"))))
		json_array_append_new(tasks, json_of(info));
	return json_pack("{s:o}", "tasks", tasks);
}

int main(int argc, char **argv)
{
	dtss::node node = dtss::open(argv[argc - 1]);

	while (json_t *line = json_loadf(stdin, JSON_DISABLE_EOF_CHECK, nullptr)) {
		json_t *response;

		try {
			response = respond(node, line);
		} catch (const dtss::error &error) {
			response = json_pack("{s:s}", "error", error.what());
		}
		if (json_dumpf(response, stdout, JSON_COMPACT) != 0 || std::puts("") < 0 || std::fflush(stdout) != 0)
			return 1;
		json_decref(response);
		json_decref(line);
	}
	return 0;
}
