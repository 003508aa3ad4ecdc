/* SPDX-License-Identifier: MIT */
#include "dtss/client/runs.h"

#include <stdio.h>
#include <string.h>
#include "common/rfc3339.h"
#include "dtss/base/member.h"
#include "dtss/client/again.h"
#include "dtss/client/filter.h"

int runs_are_unavailable(const struct call *call)
{
	return strcmp(task_text(call->json, "code"), "UNSUPPORTED") == 0;
}

int runs_path(char path[CALL_PATH_MAX], const char *name, const char *rest)
{
	char *escaped = curl_easy_escape(NULL, name, 0);
	const int len = escaped ? snprintf(path, CALL_PATH_MAX, "/runs/%s%s", escaped, rest) : CALL_PATH_MAX;

	curl_free(escaped);
	if (name[0] && len < CALL_PATH_MAX)
		return 0;
	say("the name of the run is empty or too long");
	return -1;
}

json_t *runs_get(const struct cli *cli, const char *name)
{
	struct call call = { .quiet = 1, .advisory = 1, .skips_cells = 1 };
	char path[CALL_PATH_MAX];
	json_t *run = NULL;

	if (runs_path(path, name, "") == 0 && call_ask(cli, &call, "GET", path, NULL) == 0)
		run = json_incref(call.json);
	call_fini(&call);
	return run;
}

static int page_path(const struct runs_query *query, uint64_t size, const char *after, char path[CALL_PATH_MAX + 32])
{
	char from[RFC3339_LEN], to[RFC3339_LEN], text[CALL_PATH_MAX];
	struct cli filters = { 0 };

	rfc3339_format(from, query->from_ns, 9);
	rfc3339_format(to, query->to_ns, 9);
	/* An empty value sets no filter. */
	(void)filter_set(&filters, "schedule", query->schedule ? query->schedule : "");
	(void)filter_set(&filters, "state", query->states ? query->states : "");
	(void)filter_set(&filters, "from", query->from_ns ? from : "");
	(void)filter_set(&filters, "to", query->to_ns ? to : "");
	(void)filter_set(&filters, "stale", query->stale ? "1" : "");
	(void)filter_set(&filters, "after", after);
	if (filter_query(&filters, text) != 0)
		return -1;
	snprintf(path, CALL_PATH_MAX + 32, "/runs?limit=%d%s", (int)(size < LIST_PAGE ? size : LIST_PAGE), text);
	return 0;
}

int runs_list(const struct cli *cli, struct call *call, const struct runs_query *query, json_t *runs)
{
	const uint64_t limit = query->limit ? query->limit : UINT64_MAX;
	char path[CALL_PATH_MAX + 32];
	const char *after = "";

	do {
		if (page_path(query, limit - json_array_size(runs), after, path) != 0 ||
		    call_ask(cli, call, "GET", path, NULL) != 0)
			return -1;
		if (json_array_extend(runs, json_object_get(call->json, "runs")) != 0)
			return out_of_memory();
		after = task_text(call->json, "next");
	} while (after[0] && json_array_size(runs) < limit);
	return 0;
}

int runs_tell_removed(const struct cli *cli, const char *name)
{
	json_t *run = runs_get(cli, name);
	const int removed = json_is_true(json_object_get(run, "removed"));

	if (removed && task_text(run, "schedule")[0])
		say("the tasks of run %s were removed; its recorded state is %s. See `dtss runs %s`, or run it again "
		    "with `dtss rerun %s --latest`",
		    name, task_text(run, "state"), name, name);
	else if (removed)
		say("the tasks of run %s were removed; its recorded state is %s. See `dtss runs %s`, or submit the "
		    "workflow again",
		    name, task_text(run, "state"), name);
	json_decref(run);
	return removed;
}
