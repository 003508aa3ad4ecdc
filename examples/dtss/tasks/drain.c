/* SPDX-License-Identifier: MIT */
#include "dtss/base/cli.h"

#include <string.h>
#include <unistd.h>
#include "dtss/client/again.h"
#include "dtss/client/cells.h"
#include "dtss/view/view.h"

#define DRAIN_LOOK_MS 100

/* A cancelled attempt has no lease, but uses a slot until it exits. An offline worker's slot count is out of date. */
static json_int_t attempts_on(const json_t *worker)
{
	json_int_t leased = task_number(worker, "leased"), used = task_number(worker, "used");

	return used > leased && strcmp(task_text(worker, "status"), "offline") != 0 ? used : leased;
}

/* An agent that has moved is known to several cells. Returns the busiest of these workers, or NULL. */
static const json_t *find_worker(const json_t *list, const char *name)
{
	const json_t *worker, *found = NULL;
	size_t i;

	json_array_foreach (json_object_get(list, "workers"), i, worker)
		if (strcmp(task_text(worker, "name"), name) == 0 &&
		    (!found || attempts_on(worker) > attempts_on(found)))
			found = worker;
	return found;
}

/* Returns 1 if a worker is still busy, 0 if all are idle, or -1 after reporting why the wait ends. */
static int check_workers(const struct cli *cli, const json_t *list, int expired)
{
	int rc = 0;

	for (int i = 0; i < cli->operand_count; i++) {
		const json_t *worker = find_worker(list, cli->operands[i]);
		long long attempts = attempts_on(worker);

		if (worker && !json_is_true(json_object_get(worker, "draining"))) {
			say("worker \"%s\" is no longer being drained: it was uncordoned", cli->operands[i]);
			return -1;
		}
		if (attempts > 0 && expired)
			say("timed out: worker \"%s\" still runs %lld %s and stays drained; use dtss uncordon to undo that",
			    cli->operands[i], attempts, attempts == 1 ? "task" : "tasks");
		if (attempts > 0)
			rc = expired ? -1 : 1;
	}
	return rc;
}

/* Makes single requests, so that the timeout also ends the wait for a scheduler that is unavailable. */
static int wait_until_idle(const struct cli *cli)
{
	uint64_t deadline_ms = cli->timeout_ms ? clock_ms() + cli->timeout_ms : UINT64_MAX;
	struct again again = { 0 };
	struct call call = { 0 };
	int busy = 1;

	while (busy > 0) {
		uint64_t begin_ms = clock_ms();
		int pause_ms = -1;

		if (call_round(cli, &call, "GET", "/workers", CALL_JSON, NULL) != 0)
			break;
		if (call_succeeded(&call) && call.json) {
			cells_note_response();
			busy = check_workers(cli, call.json, clock_ms() >= deadline_ms);
			again.pause_ms = 0;
			pause_ms = DRAIN_LOOK_MS + (int)(clock_ms() - begin_ms);
		} else if (again_may(&call) && clock_ms() < deadline_ms) {
			if (again.pause_ms == 0)
				again_announce(cli, &call, call.error);
			pause_ms = again_pause(&again, AWAY_MS_MAX, 0);
		}
		if (pause_ms < 0) {
			call_tell(cli, &call);
			break;
		}
		if (busy > 0)
			usleep((useconds_t)pause_ms * 1000);
	}
	call_fini(&call);
	return busy == 0 ? CLI_OK : CLI_FAILED;
}

int command_drain(struct cli *cli)
{
	int status;

	if (cli->timeout_ms && !cli->wait)
		return options_refuse("dtss drain", "--timeout requires --wait");
	status = command_worker_verb(cli);
	return status == CLI_OK && cli->wait ? wait_until_idle(cli) : status;
}
