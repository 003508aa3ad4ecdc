/* SPDX-License-Identifier: MIT */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>
#include "link/posix_wire.h"
#include "link/replace.h"
#include <dtss/version.h>

#define REPLACE_PROGRAM_MAX 256 /* the part of a path that the advice shows */

/* Finds the file that posix_spawnp() runs, so that a user with several installations knows which one is meant. */
static void replace_find_program(char ret_path[POSIX_TEXT_MAX])
{
	const char *program = posix_start_program();
	const char *directory = strchr(program, '/') == NULL ? getenv("PATH") : NULL;

	while (directory != NULL) {
		const size_t len = strcspn(directory, ":");

		(void)snprintf(ret_path, POSIX_TEXT_MAX, "%.*s%s/%s", (int)len, directory, len == 0 ? "." : "",
			       program);
		if (access(ret_path, X_OK) == 0)
			return;
		directory = directory[len] == ':' ? directory + len + 1 : NULL;
	}
	(void)snprintf(ret_path, POSIX_TEXT_MAX, "%s", program);
}

/* The version is the last word that dtssd --version prints. */
static int replace_is_older(const char *output)
{
	const char *word = strrchr(output, ' ');
	char *dot;
	long major;

	if (word == NULL)
		return 0;
	major = strtol(word, &dot, 10);
	if (dot == word || *dot != '.')
		return 0;
	if (major != DTSS_VERSION_MAJOR)
		return major < DTSS_VERSION_MAJOR;
	return strtol(dot + 1, NULL, 10) < DTSS_VERSION_MINOR;
}

int link_replace_scheduler(struct dtss_wire *base, char ret_advice[LINK_ADVICE_MAX])
{
	struct posix_wire *wire = (struct posix_wire *)base;
	char program[POSIX_TEXT_MAX], output[POSIX_TEXT_MAX / 2], option[] = "--version";
	int status, rc;

	replace_find_program(program);
	if (posix_start_run(option, NULL, output, sizeof output, &status) != 0) {
		(void)snprintf(ret_advice, LINK_ADVICE_MAX, "cannot run %.*s to replace it", REPLACE_PROGRAM_MAX,
			       program);
		return 0;
	}
	if (replace_is_older(output)) {
		(void)snprintf(ret_advice, LINK_ADVICE_MAX, "%.*s is too old to replace it, so upgrade that program",
			       REPLACE_PROGRAM_MAX, program);
		return 0;
	}
	rc = posix_start(wire);
	if (rc < 0)
		(void)snprintf(ret_advice, LINK_ADVICE_MAX, "%.*s failed to replace it: %.*s", REPLACE_PROGRAM_MAX / 2,
			       program, REPLACE_PROGRAM_MAX * 3 / 4, wire->why);
	else
		(void)snprintf(
			ret_advice, LINK_ADVICE_MAX,
			"it was not started automatically or cannot be stopped from here, so restart it with %.*s",
			REPLACE_PROGRAM_MAX, program);
	return rc;
}
