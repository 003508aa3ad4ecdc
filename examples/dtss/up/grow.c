/* SPDX-License-Identifier: MIT */
#include "dtss/up/grow.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>
#include "common/json/json_container.h"
#include "common/json/json_schedule.h"
#include "dtss/client/again.h"
#include "dtss/client/filter.h"
#include "dtss/client/pages.h"
#include "dtss/files/files.h"
#include "dtss/schedule/schedules.h"
#include "dtss/view/view.h"

struct growth {
	struct cli *cli;
	char host[DTSS_NAME_LEN_MAX + 1];
	size_t task_count;
	json_int_t last_id; /* of those tasks */
};

/* A task with tags has already chosen its workers. */
static int needs_this_machine(const json_t *task)
{
	const int is_container = json_task_has_image(task);

	if (json_array_size(json_object_get(task, "tags")) > 0 || (!is_container && !json_object_get(task, "argv")))
		return 0;
	if (json_array_size(json_object_get(task, "secrets")) > 0)
		return 1;
	if (!is_container && json_object_get(json_object_get(task, "env"), DTSS_ANYWHERE_VARIABLE))
		return task_text(task, "cwd")[0] && !json_object_get(task, "shared_env");
	return is_container ? json_array_size(json_object_get(task, "volumes")) > 0 :
			      !json_object_get(task, "shared_env") &&
				      (task_text(task, "here")[0] || task_text(task, "cwd")[0]);
}

/* A notification ignores the task's tags, but shares its preference. Returns 0, or -1 after printing an error. */
static int bind_task(const struct growth *g, json_t *task, int *is_changed)
{
	char on[sizeof DTSS_TAG_ON + sizeof g->host];

	snprintf(on, sizeof on, DTSS_TAG_ON "%s", g->host);
	if (needs_this_machine(task)) {
		if (json_object_set_new(task, "tags", json_pack("[s]", on)) != 0)
			return out_of_memory();
		*is_changed = 1;
	}
	if (!json_lists(task, "tags", on) || !task_notifies(task) || json_object_get(task, "prefer_tags"))
		return 0;
	*is_changed = 1;
	return json_object_set_new(task, "prefer_tags", json_pack("[s]", on)) == 0 ? 0 : out_of_memory();
}

static int bind_schedule(void *ctx, const json_t *view)
{
	struct growth *g = ctx;
	json_t *definition = schedule_definition(view);
	const int is_workflow = json_object_get(view, "tasks") != NULL;
	struct call call = { 0 };
	int rc = definition ? 0 : out_of_memory(), is_changed = 0;

	for (size_t i = 0; rc == 0 && !task_text(view, "each")[0] && i < json_schedule_task_count(definition); i++)
		rc = bind_task(g, json_schedule_task(definition, i), &is_changed);
	if (rc == 0 && is_changed && is_workflow)
		schedule_keep_source(g->cli, definition);
	if (rc == 0 && is_changed && (rc = schedule_put(g->cli, &call, definition, 0)) == 0)
		say(is_workflow ?
			    "schedule %s stays on this machine; add \"on: %s\" to its file before you deploy it again" :
			    "schedule %s stays on this machine (--on %s)",
		    task_text(view, "name"), g->host);
	call_fini(&call);
	json_decref(definition);
	return rc;
}

static int count_local_task(void *ctx, json_t *task)
{
	struct growth *g = ctx;

	if (needs_this_machine(task)) {
		g->task_count++;
		g->last_id = task_number(task, "id");
	}
	return 0;
}

/* A task cannot be edited, so the scheduler binds it by its ID. Returns 0, or -1 after printing an error. */
static int bind_queued_tasks(const struct growth *g, const char *config)
{
	FILE *file = fopen(config, "ae");
	int is_written = file &&
			 fprintf(file,
				 "\n# Commands that were queued before the cluster existed stay on this machine.\n"
				 "local_id_max = %lld\n",
				 (long long)g->last_id) > 0;

	if (file && fclose(file) != 0)
		is_written = 0;
	if (!is_written) {
		say("cannot write %s: %s", config, strerror(errno));
		return -1;
	}
	say("%zu unfinished %s on this machine", g->task_count, g->task_count == 1 ? "task stays" : "tasks stay");
	return 0;
}

/* Returns 1 if no agent of another host is known, 0 if one is, or -1 after printing an error. */
static int is_only_machine(const struct growth *g)
{
	struct call call = { 0 };
	int rc = call_ask(g->cli, &call, "GET", "/workers", NULL) == 0 ? 1 : -1;
	const json_t *worker;
	size_t i;

	json_array_foreach (json_object_get(call.json, "workers"), i, worker)
		if (json_array_size(json_object_get(worker, "names")) > 0 && !json_lists(worker, "names", g->host))
			rc = 0;
	call_fini(&call);
	return rc;
}

int grow_keep_work(struct cli *cli, const char *config)
{
	struct growth g = { .cli = cli };
	int rc;

	(void)gethostname(g.host, sizeof g.host - 1); /* If this fails, no worker has the empty name. */
	if ((rc = is_only_machine(&g)) <= 0)
		return rc;
	if (filter_set(cli, "state", "blocked,held,delayed,ready,leased,running"))
		return out_of_memory();
	if (schedules_each(cli, bind_schedule, &g) != 0 || pages_each(cli, PAGES_OLDEST, count_local_task, &g) != 0)
		return -1;
	return g.task_count == 0 || bind_queued_tasks(&g, config) == 0 ? 1 : -1;
}
