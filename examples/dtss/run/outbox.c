/* SPDX-License-Identifier: MIT */
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include "dtss/client/again.h"
#include "dtss/client/call.h"
#include "dtss/tasks/view.h"

int command_outbox(struct cli *cli)
{
	char *path = realpath(cli->operands[0], NULL);
	struct call call = { 0 };
	int rc;

	if (!path) {
		say("%s: %s", cli->operands[0], strerror(errno));
		return CLI_FAILED;
	}
	rc = call_persist(cli, &call, "POST", "/outboxes", path);
	if (rc == 0)
		puts(task_text(call.json, "sql"));
	call_fini(&call);
	free(path);
	return rc == 0 ? CLI_OK : CLI_FAILED;
}
