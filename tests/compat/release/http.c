/* SPDX-License-Identifier: MIT */
/*
 * Replays the HTTP requests that record.py recorded for each release. The current dtssd must give the same responses,
 * both when it starts empty and when it opens the store that the release wrote. A response may have additional members.
 *
 * Each line of http.jsonl belongs to one part:
 *
 *      part      empty store   recorded store
 *      make      yes                            creates the state
 *      look      yes           yes              reads the state
 *      numbers   yes                            describes the running process
 *      resume                  yes              continues the unfinished work
 */
#include <check.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include "compat/release/recorded.h"
#include "support/dtssd.h"

Suite *suite_release_http(void);

#define LOOKS_MAX 300

static struct dtssd_run run;
static struct http_reply reply;
static char lease[128]; /* the last one that was granted, which replaces $LEASE in a path */

static int is_part(const json_t *line, const char *part)
{
	return strcmp(recorded_text(line, "part"), part) == 0;
}

static json_t *from_bytes(const char *bytes, size_t len)
{
	char *hex = calloc(2 * len + 1, 1);
	json_t *string;

	ck_assert_ptr_nonnull(hex);
	for (size_t i = 0; i < len; i++)
		(void)snprintf(hex + 2 * i, 3, "%02x", (unsigned char)bytes[i]);
	string = json_string(hex);
	free(hex);
	return string;
}

/* Returns the request body, or NULL if there is none. The caller frees it. */
static char *request_body(const json_t *line, size_t *ret_len)
{
	const json_t *body = json_object_get(line, "body");
	const char *raw = json_string_value(body), *hex = recorded_text(line, "body_hex");
	char *bytes = NULL;

	if (hex[0]) {
		*ret_len = strlen(hex) / 2;
		bytes = malloc(*ret_len);
		ck_assert_ptr_nonnull(bytes);
		for (size_t i = 0; i < *ret_len; i++)
			bytes[i] = (char)strtol((char[]){ hex[2 * i], hex[2 * i + 1], '\0' }, NULL, 16);
		return bytes;
	}
	if (raw && strncmp(raw, "$DIR", strlen("$DIR")) == 0)
		ck_assert_int_ge(asprintf(&bytes, "%s%s", run.dir, raw + strlen("$DIR")), 0);
	else if (!json_is_null(body))
		bytes = raw ? strdup(raw) : json_dumps(body, JSON_COMPACT);
	*ret_len = bytes ? strlen(bytes) : 0;
	return bytes;
}

static int sends_lines(const json_t *line)
{
	return recorded_text(line, "body")[0] == '{';
}

static void send_request(const json_t *line)
{
	const char *path = recorded_text(line, "path"), *key = recorded_text(line, "key"), *prefix = "/api/v2/tasks/";
	const char *mark = strstr(path, "$LEASE"), *granted;
	char target[256], header[256], *rest = NULL, *body;
	long long id = strncmp(path, prefix, strlen(prefix)) == 0 ? strtoll(path + strlen(prefix), &rest, 10) : 0;
	size_t len;

	if (id > 0)
		(void)snprintf(target, sizeof target, "%s%lld%s", prefix, (long long)recorded_number("id", id), rest);
	else if (mark)
		(void)snprintf(target, sizeof target, "%.*s%s%s", (int)(mark - path), path, lease,
			       mark + strlen("$LEASE"));
	else
		(void)snprintf(target, sizeof target, "%s", path);
	if (key[0])
		(void)snprintf(header, sizeof header, "Idempotency-Key: %s", key);
	else
		(void)snprintf(header, sizeof header, "Content-Type: application/%s",
			       sends_lines(line) ? "x-ndjson" : "json");
	body = request_body(line, &len);
	http_call(&reply, &run, recorded_text(line, "method"), target, header, body, len);
	free(body);
	if (json_unpack(reply.json, "{s:[{s:s}]}", "leases", "lease", &granted) == 0)
		(void)snprintf(lease, sizeof lease, "%s", granted);
}

/* Returns 1 if each pattern matches a line of the text. */
static int has_lines(const json_t *patterns, const char *text)
{
	const json_t *pattern;
	size_t i, found = 0;

	json_array_foreach (patterns, i, pattern) {
		char *copy = strdup(text), *rest = copy, *line;

		while ((line = strsep(&rest, "\n")) && !recorded_matches(json_string_value(pattern), line))
			;
		found += line != NULL;
		free(copy);
	}
	return found == json_array_size(patterns);
}

static int is_recorded_response(const json_t *line)
{
	const json_t *hex = json_object_get(line, "answer_hex"), *lines = json_object_get(line, "has_lines");
	const char *type = recorded_text(line, "type"), *text = reply.body ? reply.body : "";
	char header[128];
	json_t *is;
	int same;

	(void)snprintf(header, sizeof header, "Content-Type: %s\r\n", type);
	if (reply.status != json_integer_value(json_object_get(line, "status")) ||
	    (type[0] && !strcasestr(reply.headers, header)))
		return 0;
	if (lines)
		return has_lines(lines, text);
	if (hex)
		is = from_bytes(text, reply.len);
	else if (sends_lines(line) || strstr(type, "ndjson"))
		is = recorded_json_lines(text);
	else if (reply.json && !strstr(type, "octet-stream")) /* A payload is bytes, even if they are JSON. */
		is = json_incref(reply.json);
	else
		is = json_string(text);
	same = recorded_same("", hex ? hex : json_object_get(line, "answer"), is);
	json_decref(is);
	return same;
}

/* A GET is repeated for a while, because the scheduler makes some changes after it has responded. */
static void replay(const json_t *line)
{
	const struct timespec pause = { 0, 10000000 };
	int tries = strcmp(recorded_text(line, "method"), "GET") == 0 ? LOOKS_MAX : 1;

	for (send_request(line); !is_recorded_response(line); send_request(line)) {
		ck_assert_msg(--tries > 0, "%s %s: the status is %ld, the response\n%.1500s\nbut recorded is\n%.1500s",
			      recorded_text(line, "method"), recorded_text(line, "path"), reply.status,
			      reply.body ? reply.body : "", json_dumps(line, JSON_COMPACT));
		nanosleep(&pause, NULL);
	}
}

/* Starts dtssd with the settings of the release, on an empty store or on a copy of the recorded one. */
static void start(const char *release, int stored)
{
	char command[1200], config[512];

	(void)snprintf(config, sizeof config, "%s/dtssd.conf", release);
	dtssd_start(&run, recorded_legacy ? NULL : "--config", config, NULL);
	(void)snprintf(command, sizeof command, ": >%s/empty.db", run.dir);
	ck_assert_int_eq(system(command), 0);
	if (!stored)
		return;
	ck_assert_int_eq(dtssd_stop(&run, SIGTERM), 0);
	(void)snprintf(command, sizeof command, "rm -rf %s/s.db* && cat '%s/store.db' >%s/s.db", run.dir, release,
		       run.dir);
	ck_assert_int_eq(system(command), 0);
	dtssd_again(&run, recorded_legacy ? NULL : "--config", config, NULL);
}

static void replay_all(const char *release, int stored)
{
	json_t *lines = recorded_load(release, "http.jsonl"), *line;
	size_t i;

	start(release, stored);
	json_array_foreach (lines, i, line) {
		recorded_other_store = !stored && (recorded_legacy || is_part(line, "look"));
		if (is_part(line, "look") || is_part(line, "resume") == stored)
			replay(line);
	}
	dtssd_clean(&run);
	http_free(&reply);
	json_decref(lines);
}

static void check_requests(const char *release)
{
	replay_all(release, 0);
}

static void check_store(const char *release)
{
	replay_all(release, 1);
}

START_TEST(requests_of_each_release_have_the_same_answers)
{
	recorded_each("http.jsonl", check_requests);
}
END_TEST

START_TEST(the_store_of_each_release_is_whole)
{
	recorded_each("store.db", check_store);
}
END_TEST

Suite *suite_release_http(void)
{
	Suite *suite = suite_create("release/http");
	TCase *tcase = tcase_create("all");

	tcase_add_test(tcase, requests_of_each_release_have_the_same_answers);
	tcase_add_test(tcase, the_store_of_each_release_is_whole);
	suite_add_tcase(suite, tcase);
	return suite;
}
