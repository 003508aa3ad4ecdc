/* SPDX-License-Identifier: MIT */
#include "dtss/base/platform.h"

const struct platform platform = {
#ifdef DTSS_PORTABLE
	.start_hint = "name a store with --path FILE, or a scheduler with --url URL",
#else
	.is_linux_build = 1,
	.start_hint = "start one with `dtss up`",
#endif
#ifdef __APPLE__
	.opener = "open",
#else
	.opener = "xdg-open",
	.opener_needs_display = 1,
#endif
};

int platform_refuses(const struct cli *cli)
{
	const char *option = cli->install ? " --install" : " --start";
	const int whole_command = (cli->command->flags & COMMAND_NEEDS_LINUX) != 0;

	if (platform.is_linux_build || !(whole_command || cli->install || cli->init.start))
		return 0;
	say("dtss %s%s needs Linux, and is not part of this portable build", cli->command->name,
	    whole_command ? "" : option);
	return 1;
}
