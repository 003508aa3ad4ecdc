/* SPDX-License-Identifier: MIT */
#include "dtss/workflow/workflow.h"

#include <string.h>
#include "dtss/view/schedule.h"

void workflow_print_heading(const struct workflow *w, const char *prefix)
{
	char words[SENTENCE_MAX];

	for (const char *line = json_string_value(w->description); line && *line; line += strspn(line, "\n")) {
		output_printf(stdout, "%s %.*s\n", prefix, (int)strcspn(line, "\n"), line);
		line += strcspn(line, "\n");
	}
	if (!w->schedule)
		return;
	schedule_words(w->schedule, words, sizeof words);
	output_printf(stdout, "%s schedule: %s\n", prefix, words);
}
