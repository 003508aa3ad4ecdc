/* SPDX-License-Identifier: MIT */
#include "dtss/cli.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include "dtss/client/again.h"
#include "dtss/tasks/filter.h"
#include "dtss/output/merge.h"
#include "dtss/tasks/view.h"
#include "dtss/run/watch.h"

/* Where the last lines begin, so many of them. */
static size_t tail_at(const char *text, size_t len, uint64_t lines)
{
	size_t at = len;

	while (at > 0 && (text[at - 1] != '\n' || at == len || --lines > 0))
		at--;
	return at;
}

static int fetch_log(struct cli *cli, struct call *call, json_int_t id, uint64_t attempt)
{
	char path[128], number[32] = "";
	int rc;

	if (attempt)
		snprintf(number, sizeof number, "&attempt=%" PRIu64, attempt);
	snprintf(path, sizeof path, "/tasks/%lld/log?stream=%s%s&whole=1", (long long)id,
		 cli->from_stderr ? "stderr" : "stdout", number);
	call->quiet = 1;
	rc = call_fetch(cli, call, path);
	call->quiet = 0;
	if (rc != 0 && call->status == 400) { /* a scheduler of release 0.1 does not know the last word */
		*strrchr(path, '&') = '\0';
		rc = call_fetch(cli, call, path);
	} else if (rc != 0 && call->status) {
		call_tell(cli, call);
	}
	if (call->left_out)
		say("task %lld: output truncated: %llu bytes are missing from the middle", (long long)id,
		    (unsigned long long)call->left_out);
	return rc;
}

/* A task that wrote nothing may have indices or a retry that did. */
static void tell_elsewhere(const json_t *task)
{
	json_int_t next = task_number(task, "retried_by");
	long long id = task_number(task, "id");

	if (json_object_get(task, "indices"))
		say("task %lld is an array; use dtss logs --array %lld to print the output of its indices", id, id);
	else if (next > 0)
		say("task %lld has no output; it was retried as task %lld", id, (long long)next);
}

static void tell_nothing(const struct cli *cli, struct call *call, json_int_t id)
{
	char path[64];

	snprintf(path, sizeof path, "/tasks/%lld", (long long)id);
	call->quiet = 1;
	if (call_ask(cli, call, "GET", path, NULL) == 0)
		tell_elsewhere(call->json);
}

static int follow(struct cli *cli, struct call *call, json_int_t id)
{
	struct watch_plan plan = {
		.id = id,
		.attempt = (unsigned)cli->attempt,
		.one_attempt = cli->attempt != 0,
		.streams = cli->from_stderr ? WATCH_STDERR : WATCH_STDOUT,
		.to_stdout = 1,
	};
	char path[64];
	json_t *end;

	snprintf(path, sizeof path, "/tasks/%lld", (long long)id);
	if (call_ask(cli, call, "GET", path, NULL) != 0)
		return CLI_FAILED;
	if (plan.attempt == 0)
		plan.attempt = (unsigned)json_array_size(json_object_get(call->json, "attempts"));
	if (cli->tail && plan.attempt) {
		if (fetch_log(cli, call, id, plan.attempt) != 0)
			return CLI_FAILED;
		plan.offset = tail_at(call->text, call->len, cli->tail);
	}
	plan.attempt += plan.attempt == 0;
	end = watch_task(cli, &plan);
	if (json_array_size(json_object_get(end, "attempts")) == 0)
		tell_elsewhere(end);
	json_decref(end);
	return end ? CLI_OK : CLI_FAILED;
}

static int print_log(struct cli *cli, struct call *call, json_int_t id)
{
	size_t at;

	if (fetch_log(cli, call, id, cli->attempt) != 0)
		return CLI_FAILED;
	at = cli->tail ? tail_at(call->text, call->len, cli->tail) : 0;
	if (call->len == 0) {
		tell_nothing(cli, call, id);
		return CLI_OK;
	}
	/* Without --tail a script gets the bytes alone, as it did from the first release. */
	if (cli->operand_count > 1 && (cli->terminal || cli->tail))
		merge_print(id, call->text + at, call->len - at);
	else
		fwrite(call->text + at, 1, call->len - at,
		       stdout); /* what stdout does not take is noticed at the end */
	return CLI_OK;
}

static int logs_of(struct cli *cli, json_int_t id)
{
	struct call call = { 0 };
	int status = cli->follow ? follow(cli, &call, id) : print_log(cli, &call, id);

	call_fini(&call);
	return status;
}

static int logs_each(struct cli *cli)
{
	int status = CLI_OK;

	if (cli->follow && cli->operand_count > 1)
		return merge_each(cli, logs_of);
	for (int i = 0; i < cli->operand_count; i++) {
		json_int_t id = operand_id(cli, cli->operands[i]);

		if (id == 0 || logs_of(cli, id) != CLI_OK)
			status = CLI_FAILED;
	}
	return status;
}

int command_logs(struct cli *cli)
{
	return filter_select(cli, logs_each);
}
