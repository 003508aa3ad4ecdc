/* SPDX-License-Identifier: MIT */
#include "dtss/base/cli.h"

#include <stdio.h>
#include <string.h>
#include "dtss/client/again.h"
#include "dtss/output/parting.h"
#include "dtss/select/indices.h"
#include "dtss/view/view.h"

/* 1: its task has not ended, and we have only waited for a part of the time. */
static int not_yet(const struct call *call)
{
	return call->status == 409 && strcmp(task_text(call->json, "code"), "AGAIN") == 0;
}

static int result_of(struct cli *cli, json_int_t id)
{
	struct call call = { .quiet = cli->wait };
	char path[64];
	int rc;

	snprintf(path, sizeof path, "/tasks/%lld/result%s", (long long)id, cli->wait ? "?wait_ms=10000" : "");
	do
		rc = cli->wait ? call_persist_lines(cli, &call, "GET", path, NULL) : call_fetch(cli, &call, path);
	while (rc != 0 && cli->wait && not_yet(&call));
	if (rc != 0 && cli->wait && call.status)
		call_tell(cli, &call);
	if (rc == 0 && call.len > 0)
		fwrite(call.text, 1, call.len, stdout); /* what stdout does not take is noticed at the end */
	call_fini(&call);
	return rc == 0 ? CLI_OK : CLI_FAILED;
}

int command_result(struct cli *cli)
{
	json_int_t id = indices_id(cli, cli->operands[0], !cli->wait);

	if (id < 0)
		id = operand_id(cli, cli->operands[0]);
	if (id == 0)
		return CLI_FAILED;
	if (cli->wait)
		parting_words("stopped waiting; this does not cancel task %lld", (long long)id);
	return result_of(cli, id);
}
