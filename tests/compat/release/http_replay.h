/* SPDX-License-Identifier: MIT */
#ifndef TESTS_RELEASE_HTTP_REPLAY_H
#define TESTS_RELEASE_HTTP_REPLAY_H

/*
 * Replays the HTTP requests that record.py recorded. The current dtssd must give the same responses, both when it starts
 * empty and when it opens the store that the release wrote. A response may have additional members.
 *
 * Each line of http.jsonl belongs to one part:
 *
 *      part      empty store   recorded store
 *      make      yes                            creates the state
 *      look      yes           yes              reads the state
 *      numbers   yes                            describes the running process
 *      resume                  yes              continues the unfinished work
 *      more                    yes              uses the features that leave nothing in the recorded store
 *
 * last/http.jsonl has all parts, and data/VERSION/http.jsonl has look and resume.
 */
#include <check.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include "compat/release/recorded.h"
#include "support/dtssd.h"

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
	const char *path = recorded_text(line, "path"), *key = recorded_text(line, "key");
	const char *mark = strstr(path, "$LEASE"), *granted;
	char target[256], header[256], *body;
	size_t len;

	if (mark)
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

static int applies(const json_t *line, int stored)
{
	const int needs_store = is_part(line, "resume") || is_part(line, "more");

	return is_part(line, "look") || needs_store == stored;
}

/* Replays http.jsonl of the directory requests. The settings, and the store if stored is 1, are in the directory release. */
static void http_replay(const char *requests, const char *release, int stored)
{
	json_t *lines = recorded_load(requests, "http.jsonl"), *line;
	size_t i;

	recorded_legacy = strcmp(strrchr(release, '/'), "/0.1.0") == 0;
	start(release, stored);
	json_array_foreach (lines, i, line) {
		recorded_other_store = !stored && is_part(line, "look");
		if (applies(line, stored))
			replay(line);
	}
	dtssd_clean(&run);
	http_free(&reply);
	json_decref(lines);
}

#endif
