/* SPDX-License-Identifier: MIT */
#include "dtss/cli.h"

#include <stdarg.h>
#include <stdio.h>
#include "common/log.h"
#include "dtss/output/live.h"

void say(const char *fmt, ...)
{
	char sentence[LOG_LINE_MAX], clean[LOG_LINE_MAX];
	va_list args;

	va_start(args, fmt);
	vsnprintf(sentence, sizeof sentence, fmt, args);
	va_end(args);
	log_escape(clean, sizeof clean, sentence);
	live_show("");
	fprintf(stderr, "dtss: %s\n", clean);
}

void print_json(const json_t *value)
{
	json_dumpf(value, stdout, JSON_COMPACT); /* what stdout does not take is noticed at the end */
	putchar('\n');
}
