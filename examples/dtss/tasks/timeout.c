/* SPDX-License-Identifier: MIT */
/* dtss timeout. The scheduler checks the task's state, its worker and its queue's cap. */
#include "dtss/base/cli.h"

#include <stdio.h>
#include <string.h>
#include "common/units.h"
#include "dtss/client/again.h"

static int set_timeout(struct cli *cli, json_int_t id, int64_t ms)
{
	json_t *body = json_pack("{s:I}", "timeout_ms", (json_int_t)ms);
	struct call call = { .once = 1 };
	char path[64];
	int status;

	snprintf(path, sizeof path, "/tasks/%lld/timeout", (long long)id);
	status = call_post(cli, &call, path, body) == 0 ? CLI_OK : CLI_FAILED;
	if (status == CLI_OK && cli->json)
		print_json(call.json);
	else if (status == CLI_OK)
		printf("task %s now has a time limit of %s\n", cli->operands[0], cli->operands[1]);
	json_decref(body);
	call_fini(&call);
	return status;
}

int command_timeout(struct cli *cli)
{
	const char *duration = cli->operands[1];
	/* A bare number means minutes in Slurm and seconds elsewhere, and the mistake would kill a running task. */
	const int has_unit = duration[strspn(duration, "0123456789.")] != '\0';
	json_int_t id;
	int64_t ms;

	if (!has_unit || units_duration_ms(duration, DTSS_DURATION_MS_MAX, &ms) != 0 || ms == 0)
		return options_refuse(
			cli->program,
			"invalid duration \"%.64s\": expected 1ms to 365d with a unit, such as 90s, 2h or 01:30:00",
			duration);
	id = operand_id(cli, cli->operands[0]);
	return id == 0 ? CLI_FAILED : set_timeout(cli, id, ms);
}
