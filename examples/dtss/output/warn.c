/* SPDX-License-Identifier: MIT */
#include "dtss/output/warn.h"

#include <stdarg.h>
#include <string.h>
#include "dtss/base/member.h"

#define WARN_REMEMBERED_MAX 1000

static int is_accepted;

void warn_accepted(void)
{
	is_accepted = 1;
}

/* Returns 1 if this is the first time that the command meets the text. */
static int is_new(const char *text)
{
	static json_t *seen;

	if (json_object_get(seen, text))
		return 0;
	if (!seen)
		seen = json_object();
	if (json_object_size(seen) < WARN_REMEMBERED_MAX)
		(void)json_object_set_new_nocheck(seen, text, json_true());
	return 1;
}

int warn_at(const json_t *task, uint32_t reason, const char *place, const char *message)
{
	const json_t *allow = json_object_get(task, "allow");

	for (size_t i = 0; i < json_array_size(allow); i++)
		if (json_is_string(json_array_get(allow, i)) &&
		    dtss_reason_parse(json_string_value(json_array_get(allow, i))) == reason)
			return 0;
	if (json_is_true(json_object_get(task, "strict")) && !is_accepted) {
		say("%s%s (refused in strict mode; to proceed, allow %s)", place, message, dtss_reason_code(reason));
		return -1;
	}
	if (is_new(message) || place[0])
		say("%swarning: %s", place, message);
	return 0;
}

int warn_request(const json_t *task, uint32_t reason, const char *fmt, ...)
{
	char message[DTSS_WARNING_LEN_MAX + 1];
	va_list args;

	va_start(args, fmt);
	vsnprintf(message, sizeof message, fmt, args);
	va_end(args);
	return warn_at(task, reason, "", message);
}

static void print_submission(const json_t *object)
{
	const json_t *warnings = json_object_get(object, "warnings"), *tasks = json_object_get(object, "tasks");

	for (size_t i = 0; i < json_array_size(warnings); i++) {
		const json_t *w = json_array_get(warnings, i);
		const long long others = json_integer_value(json_object_get(w, "count")) - 1;

		if (strcmp(task_text(w, "subject"), "submission") != 0 || !is_new(task_text(w, "message")))
			continue;
		if (others > 0)
			say("warning: %s (and %lld more like it)", task_text(w, "message"), others);
		else
			say("warning: %s", task_text(w, "message"));
	}
	for (size_t i = 0; i < json_array_size(tasks); i++)
		print_submission(json_array_get(tasks, i));
}

void warn_response(const char *text, size_t len)
{
	json_error_t error;
	json_t *value;

	/* Most responses have no warning, and some are not parsed otherwise. */
	while (strstr(text, "\"warnings\"") && (value = json_loadb(text, len, JSON_DISABLE_EOF_CHECK, &error))) {
		print_submission(value);
		json_decref(value);
		text += error.position;
		len -= (size_t)error.position;
	}
}
