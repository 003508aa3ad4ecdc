/* SPDX-License-Identifier: MIT */
#include "dtss/view/schedule.h"

#include <stdio.h>
#include <string.h>
#include "common/json/json_schedule.h"
#include "dtss/client/again.h"
#include "dtss/output/warn.h"
#include "dtss/view/view.h"

/* A file or boot trigger names a worker or a host, and fires only if an agent of that name reports the event. */

/* Returns 1 if the signal is "file:WORKER:..." or "boot:WORKER". */
static int watcher_of(const char *signal, char ret_name[DTSS_NAME_LEN_MAX + 1])
{
	const char *name = strchr(signal, ':');
	const int is_file = strncmp(signal, DTSS_SIGNAL_FILE, strlen(DTSS_SIGNAL_FILE)) == 0 && strchr(signal, '/');

	if (!is_file && strncmp(signal, SCHEDULE_BOOT, strlen(SCHEDULE_BOOT)) != 0)
		return 0;
	snprintf(ret_name, DTSS_NAME_LEN_MAX + 1, "%.*s", (int)strcspn(name + 1, ":"), name + 1);
	return 1;
}

static int serves(const json_t *worker, const json_t *schedule)
{
	for (size_t i = 0; i < json_schedule_task_count(schedule); i++)
		if (!worker_serves(worker, task_text(json_schedule_task(schedule, i), "queue")))
			return 0;
	return 1;
}

/* With tokens, an agent can act only for its own name. Its token might be an admin's, which no list shows. */
static int warn(const json_t *workers, const json_t *schedule, const char *name)
{
	const json_t *worker, *on_host = NULL, *task = json_schedule_task(schedule, 0);
	const char *title = task_text(schedule, "name");
	size_t i;
	int rc;

	json_array_foreach (workers, i, worker) {
		if (strcmp(task_text(worker, "kind"), "agent") != 0 || !serves(worker, schedule))
			continue;
		if (strcmp(task_text(worker, "name"), name) == 0)
			return 0;
		if (json_lists(worker, "names", name))
			on_host = worker;
	}
	if (on_host && !schedule_owner(schedule)[0])
		return 0;
	if (on_host)
		rc = warn_request(
			task, DTSS_WARNING_NO_WORKER,
			"schedule %s will not be triggered: --on names the host \"%s\", but an agent "
			"that uses a worker token must be named by its worker name; run dtss schedule edit %s "
			"--on %s",
			title, name, title, task_text(on_host, "name"));
	else
		rc = warn_request(task, DTSS_WARNING_NO_WORKER,
				  "nothing triggers schedule %s yet, because no known agent named \"%s\" serves "
				  "its queue; set --on to a name from dtss workers",
				  title, name);
	return rc < 0 ? -1 : 1;
}

int schedule_warn_unwatched(const struct cli *cli, const json_t *schedule, int even_without_workers)
{
	char name[DTSS_NAME_LEN_MAX + 1];
	struct call call = { 0 };
	const json_t *workers;
	int warned;

	if (!watcher_of(task_text(schedule, "signal"), name))
		return 0;
	if (even_without_workers) /* The schedule exists, and the command only explains it. */
		warn_accepted();
	(void)call_round(cli, &call, "GET", "/workers", CALL_JSON, NULL);
	workers = json_object_get(call.json, "workers");
	warned = workers && (even_without_workers || json_array_size(workers) > 0) ? warn(workers, schedule, name) : 0;
	call_fini(&call);
	return warned;
}
