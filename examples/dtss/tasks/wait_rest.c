/* SPDX-License-Identifier: MIT */
#include "dtss/tasks/wait.h"

#include <stdio.h>
#include <string.h>
#include "common/names.h"
#include "common/rfc3339.h"
#include "dtss/client/filter.h"
#include "dtss/view/view.h"

static void put(json_t *words, const char *option, const char *value)
{
	char name[32];

	snprintf(name, sizeof name, "--%s", option);
	(void)json_array_append_new(words, json_string(name));
	(void)json_array_append_new(words, json_string(value));
}

/* What chose the tasks, but for what has changed since then; of retries and indices dtss ls knows by itself. */
static void put_filters(const struct cli *cli, const struct task_set *set, json_t *words)
{
	static const char *const submitted[] = { "queue", "name" }, *const unsaid[] = { "state", "cause", "retried",
											"indices" };
	char since[RFC3339_LEN];

	for (size_t i = 0; i < cli->filter_count; i++)
		if (!names_include(unsaid, LENGTH(unsaid), cli->filters[i].name))
			put(words, cli->filters[i].name, cli->filters[i].value);
	for (size_t i = 0; cli->waited && i < 2; i++)
		if (task_text(cli->task, submitted[i])[0])
			put(words, submitted[i], task_text(cli->task, submitted[i]));
	rfc3339_format(since, set->since_ns, 3);
	if (set->since_ns && !filter_value(cli, "since"))
		put(words, "since", since);
}

void wait_tell_rest(const struct cli *cli, const struct task_set *set, size_t failed)
{
	json_t *words = json_pack("[s,s]", "dtss", "ls"), *task = json_pack("{s:o}", "argv", words);
	char states[SENTENCE_MAX] = "", command[COMMAND_TEXT_MAX];

	put_filters(cli, set, words);
	for (uint32_t state = DTSS_TASK_NEW; state < TASK_SET_GONE; state++)
		if (set->counts[state] > 0 && task_set_over(state) && state != DTSS_TASK_SUCCEEDED)
			snprintf(states + strlen(states), sizeof states - strlen(states), "%s%s", states[0] ? "," : "",
				 dtss_task_state_name(state));
	put(words, "state", states);
	task_command(task, command, sizeof command);
	say("%zu of %zu tasks did not succeed%s%s", failed, set->count, states[0] ? "; list them with: " : "",
	    states[0] ? command : ""); /* else they were removed meanwhile */
	json_decref(task);
}
