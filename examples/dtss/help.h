/* SPDX-License-Identifier: MIT */
#ifndef DTSS_HELP_H
#define DTSS_HELP_H

#include "dtss/base/cli.h"

/* The whole text of dtss --help. */
const char *help_brief(void);
/* Writes the summary of dtss help --all, which lists the commands by topic, and returns text. */
const char *help_overview(char *text, size_t cap);
/* Prints the commands that start with a word such as "schedule". */
void help_subcommands(const char *first);
/* The headings of the options, for struct command. */
extern const struct option_group help_task_groups[], help_event_groups[], help_store_groups[], help_rerun_groups[],
	help_send_groups[];
/* These return tables for struct options. A NULL command stands for dtss itself. */
const struct option_group *help_groups_for(const struct command *command);
const struct option_example *help_examples_for(const struct command *command);
/* Reports an unknown command and suggests the nearest one. Returns CLI_USAGE. */
int help_unknown(const char *word);
/* The same for the word after first, which is "" if it is missing. */
int help_unknown_subcommand(const char *first, const char *word);

#endif
