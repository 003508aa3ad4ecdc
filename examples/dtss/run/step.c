/* SPDX-License-Identifier: MIT */
#include "dtss/base/cli.h"

#include "common/step.h"

int command_step(struct cli *cli)
{
	cli->operands[cli->operand_count] = NULL; /* The parser has moved the operands together. */
	return step_command(cli->operands[0], cli->operands + 1, cli->keep);
}

int command_progress(struct cli *cli)
{
	return step_progress(cli->operands[0], cli->operands[1], cli->operand_count > 2 ? cli->operands[2] : "");
}
