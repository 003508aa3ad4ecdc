/* SPDX-License-Identifier: MIT */
#include "dtss/run/docker_advice.h"

#include <stdio.h>
#include <string.h>

static const struct {
	const char *options, *advice;
} table[] = {
	{ " --rm ", "not needed: a task's container is always removed" },
	{ " -i -it -ti --interactive --tty ", "not needed: dtss run forwards stdin; a task has no terminal" },
	{ " -d --detach ", "to run in the background, use dtss submit" },
	{ " -w ", "for the working directory, use --cwd" },
	{ " -m --memory ", "for a memory limit, use --mem" },
	{ " --shm-size ", "/dev/shm is as large as --mem" },
	{ " -v --mount ", "to mount a path, use --volume SRC:DST" },
	{ " -e --env-file ", "to set variables, use --env or --secret" },
	{ " -u ", "to choose a user, use --user NAME" },
	{ " --restart ", "to repeat a failed task, use --retries" },
	{ " -p -P --publish --expose ", "publishing ports is not supported; see --network host" },
	{ " --privileged --cap-add --device --security-opt ", "extra privileges are not supported" },
	{ " --output ", "the scheduler stores the output; to save it, use dtss logs ID >FILE" },
	{ " --platform ", "not supported: a container has the platform of its worker; select one with --tag" },
};

const char *docker_advice(const char *option)
{
	char word[32];

	if (strchr(option, ' ') || snprintf(word, sizeof word, " %s ", option) >= (int)sizeof word)
		return NULL;
	for (size_t i = 0; i < sizeof table / sizeof table[0]; i++)
		if (strstr(table[i].options, word))
			return table[i].advice;
	return NULL;
}
