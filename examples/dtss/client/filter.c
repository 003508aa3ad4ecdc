/* SPDX-License-Identifier: MIT */
#include "dtss/client/filter.h"

#include <stdio.h>
#include <string.h>
#include "dtss/base/member.h"
#include "dtss/client/again.h"

const char *filter_set(struct cli *cli, const char *name, const char *value)
{
	size_t same = 0;

	if (!value[0])
		return "the value must not be empty"; /* as of a variable that a script did not set */
	for (size_t i = 0; i < cli->filter_count; i++)
		same += strcmp(cli->filters[i].name, name) == 0;
	if (same > 0 && strcmp(name, "label") != 0)
		return "this filter can be given only once";
	if (same == DTSS_LABELS_MAX)
		return "this filter can be given at most 32 times";
	if (cli->filter_count == FILTERS_MAX)
		return "too many filters";
	cli->filters[cli->filter_count].name = name;
	cli->filters[cli->filter_count++].value = value;
	return NULL;
}

const char *filter_value(const struct cli *cli, const char *name)
{
	for (size_t i = 0; i < cli->filter_count; i++)
		if (strcmp(cli->filters[i].name, name) == 0)
			return cli->filters[i].value;
	return NULL;
}

int filter_states(const struct cli *cli, const char *among)
{
	const char *states = filter_value(cli, "state");

	while (states && *states) {
		size_t len = strcspn(states, ", ");
		char word[32];

		snprintf(word, sizeof word, " %.*s ", (int)(len < 28 ? len : 28), states);
		if (!strstr(among, word))
			return 0;
		states += len;
		states += strspn(states, ", ");
	}
	return states != NULL;
}

int filter_is_by_error(const struct cli *cli)
{
	return filter_value(cli, "error") || filter_value(cli, "fingerprint");
}

void filter_retried(struct cli *cli)
{
	if (!cli->retried &&
	    (filter_is_by_error(cli) || filter_states(cli, " failed cancelled skipped expired quarantined ")))
		(void)filter_set(cli, "retried", "no");
}

struct cli filter_for_retry(const struct cli *cli)
{
	struct cli chosen = *cli;

	(void)filter_set(&chosen, "state", FILTER_RETRY_STATES); /* This fails if the user has named states. */
	(void)filter_set(&chosen, "retried", "no");
	return chosen;
}

int filter_drop(struct cli *cli, const char *name)
{
	for (size_t i = 0; i < cli->filter_count; i++)
		if (strcmp(cli->filters[i].name, name) == 0) {
			cli->filters[i] = cli->filters[--cli->filter_count];
			return 1;
		}
	return 0;
}

int filter_mine(struct cli *cli)
{
	static char name[DTSS_OWNER_LEN_MAX + 1];
	struct call call = { 0 };
	int rc;

	if (!cli->mine)
		return CLI_OK;
	if (filter_value(cli, "owner"))
		return options_refuse(cli->program, "--mine cannot be combined with --owner");
	rc = call_ask(cli, &call, "GET", "/whoami", NULL);
	snprintf(name, sizeof name, "%s", rc == 0 ? task_text(call.json, "name") : "");
	call_fini(&call);
	if (rc == 0 && !name[0])
		say("--mine: the scheduler uses no tokens, so its tasks have no owner; omit --mine, or see dtss token create");
	return name[0] && !filter_set(cli, "owner", name) ? CLI_OK : CLI_FAILED;
}

int filter_query(const struct cli *cli, char query[CALL_PATH_MAX])
{
	size_t len = 0;

	query[0] = '\0';
	for (size_t i = 0; i < cli->filter_count; i++) {
		char *escaped = curl_easy_escape(NULL, cli->filters[i].value, 0);
		char *name = query + len;

		len += (size_t)snprintf(query + len, CALL_PATH_MAX - len, "&%s=%s", cli->filters[i].name,
					escaped ? escaped : "");
		curl_free(escaped);
		if (!escaped || len >= CALL_PATH_MAX) {
			say("the filters are too long");
			return -1;
		}
		for (; *name != '='; name++) /* A parameter has "_" where its option has "-". */
			if (*name == '-')
				*name = '_';
	}
	return 0;
}

int filter_check(const struct cli *cli)
{
	int ways = (cli->operand_count > 0) + (cli->filter_count > 0) + cli->all;

	if (ways == 1)
		return CLI_OK;
	if (ways == 0)
		return options_refuse(cli->program, "no tasks selected; give task IDs or a filter such as --queue%s",
				      cli->command->flags & COMMAND_CHANGES_TASKS ? ", or use --all" : "");
	return options_refuse(cli->program, cli->all ? "--all cannot be combined with task IDs or filters" :
						       "task IDs cannot be combined with filters");
}
