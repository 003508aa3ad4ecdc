/* SPDX-License-Identifier: MIT */
#include "dtss/tasks/retry_change.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include "dtss/client/again.h"
#include "dtss/view/view.h"

const char *retry_set_args(const struct option_arg *arg)
{
	json_t *value = json_loads(arg->value, JSON_DECODE_ANY | JSON_DECODE_INT_AS_REAL | JSON_ALLOW_NUL, NULL);
	const char *refusal = value ? option_text(arg) : "expected JSON, such as '{\"doc\": 7}'";

	json_decref(value);
	return refusal;
}

const char *retry_set_steps(const struct option_arg *arg)
{
	if (strcmp(arg->value, "keep") != 0 && strcmp(arg->value, "repeat") != 0)
		return "expected keep or repeat";
	return option_text(arg);
}

int retry_has_change(const struct cli *cli)
{
	return cli->retry.args || cli->retry.steps || json_object_size(cli->set) > 0 || json_object_size(cli->task) > 0;
}

/* Returns the request's body, which the caller frees. The new arguments stay text, so that large numbers survive. */
static char *change_body(const struct cli *cli)
{
	json_t *change = json_pack("{sO* sO* sO* sO* ss*}", "set", json_object_get(cli->set, "set"), "timeout_ms",
				   json_object_get(cli->task, "timeout_ms"), "attempts_max",
				   json_object_get(json_object_get(cli->task, "retry"), "attempts_max"), "resources",
				   json_object_get(cli->task, "resources"), "steps", cli->retry.steps);
	char *others = json_dumps(change, JSON_COMPACT), *body;
	const char *comma = json_object_size(change) > 0 ? "," : "";

	json_decref(change);
	if (!others || !cli->retry.args)
		return others;
	if (asprintf(&body, "{\"args\":%s%s%s", cli->retry.args, comma, others + 1) < 0)
		body = NULL;
	free(others);
	return body;
}

int retry_cannot_continue(const struct call *call)
{
	return !task_text(call->json, "error")[0] || call->status == 401 || call->status >= 500 ||
	       call_reason(call) == DTSS_REASON_UNKNOWN_PATH;
}

static void tell_refusal(const struct cli *cli, const struct call *call, long long id)
{
	const char *error = task_text(call->json, "error");

	if (call_reason(call) == DTSS_REASON_TASK_HAS_STEPS)
		say("%s with --steps keep or --steps repeat", error);
	else if (!retry_cannot_continue(call))
		say("task %lld was not retried: %s", id, error);
	else if (call->status)
		call_tell(cli, call);
}

int retry_with_change(const struct cli *cli, struct call *call, json_int_t id)
{
	char path[64], *body = change_body(cli);
	int rc;

	if (!body)
		return out_of_memory();
	snprintf(path, sizeof path, "/tasks/%lld/retry-with", (long long)id);
	call->quiet = 1;
	rc = call_ask(cli, call, "POST", path, body);
	if (rc != 0)
		tell_refusal(cli, call, id);
	free(body);
	return rc;
}
