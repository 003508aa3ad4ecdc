/* SPDX-License-Identifier: MIT */
#include "dtss/base/cli.h"

#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>
#include "common/limits.h"
#include "dtss/output/live.h"

void say(const char *fmt, ...)
{
	char sentence[LOG_LINE_MAX];
	va_list args;

	va_start(args, fmt);
	vsnprintf(sentence, sizeof sentence, fmt, args);
	va_end(args);
	live_show("");
	output_printf(stderr, "dtss: %s\n", sentence);
}

int out_of_memory(void)
{
	say("out of memory");
	return -1;
}

void print_json(const json_t *value)
{
	static int terminal = -1;
	char *text = json_dumps(value, JSON_COMPACT);

	if (terminal < 0)
		terminal = isatty(STDOUT_FILENO);
	output_json(stdout, text ? text : "", terminal); /* what stdout does not take is noticed at the end */
	free(text);
	putchar('\n');
}
