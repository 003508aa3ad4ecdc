/* SPDX-License-Identifier: MIT */
/*
 * The program that the agent mounts into every task container. It is linked statically, so that it runs in any image. Under
 * the name dtss-init it supervises the task. Under the name dtss it provides "dtss step" and "dtss progress", which few images have.
 */
#include <stdio.h>
#include <string.h>
#include "common/step.h"
#include "dtss-agent/container/init/protocol.h"
#include "dtss-agent/container/init/supervise.h"

#define EXIT_USAGE 2

static int usage(const char *problem)
{
	fprintf(stderr,
		"dtss: %s\nusage: dtss step [--keep] NAME -- CMD [ARGUMENT]...\n       dtss progress DONE TOTAL [MESSAGE]\n",
		problem);
	return EXIT_USAGE;
}

static int run_step(char **args)
{
	const char *name = NULL;
	int keep = 0;

	for (; *args && strcmp(*args, "--") != 0 && (!name || (*args)[0] == '-'); args++) {
		if (strcmp(*args, "--keep") == 0)
			keep = 1;
		else if ((*args)[0] == '-')
			return usage("the only option of dtss step is --keep");
		else
			name = *args;
	}
	args += *args && strcmp(*args, "--") == 0;
	if (!name && *args)
		name = *args++;
	return name && *args ? step_command(name, args, keep) : usage("expected a step name and a command");
}

static int run_progress(int count, char **args)
{
	if (count != 2 && count != 3)
		return usage("expected two numbers and an optional message");
	return step_progress(args[0], args[1], count == 3 ? args[2] : "");
}

int main(int argc, char **argv)
{
	int status;

	if (argc == 1 && strcmp(argv[0], INIT_BIN "/" INIT_NAME) == 0)
		return init_supervise();
	if (argc > 1 && strcmp(argv[1], "progress") == 0)
		return run_progress(argc - 2, argv + 2);
	if (argc < 2 || strcmp(argv[1], "step") != 0)
		return usage(
			"only dtss step and dtss progress are available in this container; for other commands, add dtss to the image");
	status = run_step(argv + 2);
	if (fflush(stdout) == 0 && !ferror(stdout))
		return status;
	perror("dtss: cannot write to stdout");
	return status ? status : 1;
}
