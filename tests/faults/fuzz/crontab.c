/* SPDX-License-Identifier: MIT */
#include <check.h>
#include <dtss.h>
#include <stdlib.h>
#include <string.h>
#include "dtss/schedule/crontab.h"
#include "dtss/schedule/crontab_command.h"
#include "faults/fuzz/support/fuzz.h"

/* Any text ends, line by line; each line is nothing, or wrong for a reason, or whole. */
int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	char *text = calloc(1, size + 1);
	struct crontab tab = { .rest = text, .system = size % 2 == 1 };
	struct crontab_line line;
	struct crontab_command facts;
	size_t number = 0;

	memcpy(text, data, size);
	while (crontab_next(&tab, &line)) {
		ck_assert_uint_eq(line.number, ++number);
		ck_assert(line.kind != CRONTAB_WRONG || line.reason);
		ck_assert(line.kind != CRONTAB_VARIABLE || (line.name && line.value));
		if (line.kind != CRONTAB_JOB)
			continue;
		ck_assert(dtss_cron_parse(&(struct dtss_cron){ 0 }, line.when, NULL) == 0 && line.command[0]);
		crontab_command_inspect(line.command, &facts);
		ck_assert(facts.program[0] && crontab_command_foreground(line.command) > 0);
	}
	ck_assert_uint_le(number, size);
	free(text);
	return 0;
}
