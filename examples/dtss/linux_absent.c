/* SPDX-License-Identifier: MIT */
/* A portable build has this file in place of those that need Linux. platform_refuses() stops the commands that use them. */
#include "dtss/home/service.h"
#include "dtss/workflow/rehearse.h"

int command_rehearse(struct cli *cli)
{
	(void)cli;
	return CLI_FAILED;
}

int rehearsal_forbids(const struct cli *cli, int needs_address)
{
	(void)cli;
	(void)needs_address;
	return 0;
}

int service_end(const struct service *s, const char *meanwhile)
{
	(void)s;
	(void)meanwhile;
	return -1;
}
