/* SPDX-License-Identifier: MIT */
#include "dtss/client/refusal.h"

#include <stdarg.h>
#include <stdio.h>
#include <string.h>
#include "dtss/base/member.h"
#include "dtss/client/again.h"
#include "dtss/client/key.h"

#define WORKFLOW_TASK_KEY "%s-%s/%s" /* the workflow, --key and the task, as workflow_submit() joins them */

static const struct cli *online;
static char given_key[DTSS_NAME_LEN_MAX + 1];     /* the value of --key */
static char first_key[3 * DTSS_NAME_LEN_MAX + 3]; /* the key that the request's first task derives from it */

void refusal_init(const struct cli *cli)
{
	online = cli;
	if (!json_object_get(cli->task, "key") || json_object_get(cli->task, "unique"))
		return;
	snprintf(given_key, sizeof given_key, "%s", task_text(cli->task, "key"));
	snprintf(first_key, sizeof first_key, "%s%s", given_key, cli->file || cli->lines ? "-1" : "");
}

void refusal_name_workflow(const char *workflow, const char *task)
{
	if (given_key[0])
		snprintf(first_key, sizeof first_key, WORKFLOW_TASK_KEY, workflow, given_key, task);
}

json_t *refusal_repeated_task(const char *workflow, const char *task)
{
	struct call call = { .quiet = 1 };
	char key[sizeof first_key];
	json_t *stored = NULL;
	long long id;

	snprintf(key, sizeof key, WORKFLOW_TASK_KEY, workflow, given_key, task);
	if (given_key[0] && key_look_up(online, key, &id) == KEY_REMEMBERED && call_ask_task(online, &call, id) == 0)
		stored = json_incref(call.json);
	call_fini(&call);
	return stored;
}

static int is_repetition(const json_t *task)
{
	static char repeated[sizeof first_key]; /* Each line of a file may have the same mistake. */
	const char *key = json_object_get(task, "key") ? task_text(task, "key") : first_key;
	long long id;

	if (!online || !key[0] || json_is_true(json_object_get(task, "unique")))
		return 0;
	if (strcmp(key, repeated) != 0 && key_look_up(online, key, &id) != KEY_REMEMBERED)
		return 0;
	snprintf(repeated, sizeof repeated, "%s", key);
	return 1;
}

#define ALLOW_HINT " (if this is intended, use --allow %s)"

static int is_lifted(const json_t *task, uint32_t code)
{
	return (code != REFUSE_ALWAYS && json_lists(task, "allow", dtss_reason_code(code))) || is_repetition(task);
}

int refuse_at(const json_t *task, uint32_t code, const char *place, const char *message)
{
	if (is_lifted(task, code))
		return 0;
	if (code != REFUSE_ALWAYS)
		say("%s%s" ALLOW_HINT, place, message, dtss_reason_code(code));
	else
		say("%s%s", place, message);
	return -1;
}

int refuse_guess(const json_t *task, uint32_t code, const char *message, struct problem *p)
{
	if (is_lifted(task, code))
		return 0;
	return problem_set(p, DTSS_E_INVALID, "%s" ALLOW_HINT, message, dtss_reason_code(code));
}

int refuse_request(const json_t *task, uint32_t code, const char *fmt, ...)
{
	char message[PATH_LEN_MAX + 2 * SENTENCE_MAX];
	va_list args;

	va_start(args, fmt);
	vsnprintf(message, sizeof message, fmt, args);
	va_end(args);
	return refuse_at(task, code, "", message);
}
