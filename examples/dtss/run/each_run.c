/* SPDX-License-Identifier: MIT */
/* dtss run --each prints the output of each index when it has finished, in the order of the items. */
#include "dtss/run/each.h"

#include <signal.h>
#include <unistd.h>
#include "dtss/base/interrupt.h"
#include "dtss/client/again.h"
#include "dtss/files/files.h"
#include "dtss/output/data.h"
#include "dtss/output/live.h"
#include "dtss/select/indices.h"
#include "dtss/tasks/logs.h"
#include "dtss/tasks/wait.h"
#include "dtss/tasks/warnings.h"
#include "dtss/view/deadlock.h"
#include "dtss/view/view.h"

struct batch {
	struct cli *cli;
	struct call array, call;
	json_int_t id;
	json_int_t printed; /* the number of indices that are dealt with */
	int status;         /* of the first index that failed */
	int explained;
	int is_truncated;
	int is_altered;
	int is_omitted; /* 1: no output is printed, although it is data. */
};

static volatile sig_atomic_t interrupted;

/* NOLINTBEGIN(bugprone-signal-handler, cert-sig30-c): The callees only read the clock and set a flag. */
static void interrupt(int number)
{
	static uint64_t first_ms;

	if (number != interrupted)
		first_ms = clock_ms();
	interrupted = number;
	interrupt_note(number);
	if (number != SIGPIPE && clock_ms() - first_ms >= INTERRUPT_REPEAT_MS && signal(number, SIG_DFL) != SIG_ERR)
		(void)raise(number);
}
/* NOLINTEND(bugprone-signal-handler, cert-sig30-c) */

/* Returns 0, or -1 after printing an error. */
static int print_finished(struct batch *b)
{
	char sentence[SENTENCE_MAX];

	for (; !interrupted && b->printed < task_number(json_object_get(b->array.json, "indices"), "begun");
	     b->printed++) {
		const json_int_t id = DTSS_ARRAY_TASK(b->id, b->printed);
		int status, rc;

		if (call_persist_task(b->cli, &b->call, id) != 0)
			return -1;
		if (!task_set_over(wait_state(b->call.json)))
			break;
		live_show("");
		rc = json_array_size(json_object_get(b->call.json, "attempts")) > 0 ? logs_replay(b->cli, id) : 0;
		if (rc < 0)
			return -1;
		b->is_truncated |= rc;
		b->is_altered |= data_is_expected_of(b->call.json) && data_is_altered(b->call.json);
		warnings_note(b->cli, b->call.json);
		status = task_status(b->call.json, sentence, sizeof sentence);
		if (status != CLI_OK)
			indices_report(b->call.json);
		b->status = b->status != CLI_OK ? b->status : status;
	}
	return 0;
}

static void show_progress(struct batch *b, uint64_t waited_ms)
{
	struct task_set set = { 0 };
	char text[SENTENCE_MAX];

	if (!b->explained && b->printed == 0 && waited_ms > EXPLAIN_AGAIN_MS) {
		snprintf(text, sizeof text, "/tasks/%lld/explain",
			 (long long)(b->call.json ? DTSS_ARRAY_TASK(b->id, 0) : b->id));
		live_show("");
		if (call_persist(b->cli, &b->call, "GET", text, NULL) == 0)
			(void)tell_waiting(b->call.json);
		b->explained = 1;
	}
	indices_far(b->array.json, text, sizeof text);
	if (indices_seen(b->array.json, &set))
		live_show_bar(set.count - task_set_live(&set), set.count, text);
}

static int cancel_array(struct batch *b)
{
	char path[64];

	snprintf(path, sizeof path, "/tasks/%lld/cancel", (long long)b->id);
	if (!task_is_final(b->array.json) && call_persist(b->cli, &b->call, "POST", path, "{}") == 0)
		say("task %lld was cancelled and may take a moment to stop", (long long)b->id);
	return interrupted == SIGPIPE ? CLI_SIGNAL + SIGPIPE : CLI_NOT_RUN;
}

static int follow_array(struct batch *b)
{
	const uint64_t begin_ms = clock_ms();
	char sentence[SENTENCE_MAX];
	int is_wrong;

	b->id = task_number(b->array.json, "id");
	if (deadlock_check(b->cli, b->id) != 0)
		return cancel_array(b);
	if (task_number(b->array.json, "retry_of") > 0) { /* A retry has only some of the indices. */
		say("the key belongs to a batch that was retried as task %lld, so its output is not printed; see dtss logs --array %lld",
		    (long long)b->id, (long long)b->id);
		b->printed = DTSS_ITEMS_MAX;
		b->is_omitted = data_is_expected();
	}
	for (;;) {
		const uint64_t waited_ms = clock_ms() - begin_ms, pause_ms = WAIT_MS_MIN + waited_ms / WAIT_COST;

		if (call_persist_task(b->cli, &b->array, b->id) != 0 || print_finished(b) != 0) {
			say("stopped waiting; this does not cancel task %lld", (long long)b->id);
			return CLI_NOT_RUN;
		}
		if (interrupted)
			return cancel_array(b);
		if (task_is_final(b->array.json) &&
		    b->printed >= task_number(json_object_get(b->array.json, "indices"), "begun"))
			break;
		show_progress(b, waited_ms);
		usleep((useconds_t)(pause_ms < WAIT_MS_MAX ? pause_ms : WAIT_MS_MAX) * 1000);
	}
	live_show("");
	if (b->is_truncated)
		say("standard output is incomplete; raise --output-max, or let the command write to files");
	if (b->is_altered)
		say(DATA_ALTERED, (long long)b->id);
	is_wrong = b->is_truncated || b->is_altered || b->is_omitted;
	if ((task_status(b->array.json, sentence, sizeof sentence) != CLI_OK || is_wrong) && b->status == CLI_OK)
		b->status = CLI_NOT_RUN;
	if (sentence[0])
		say("task %lld: %s", (long long)b->id, sentence);
	return artifacts_copy_back(b->cli, b->array.json) != 0 && b->status == CLI_OK ? CLI_NOT_RUN : b->status;
}

int each_run(struct cli *cli, const char *body)
{
	static const int signals[] = { SIGINT, SIGTERM, SIGHUP, SIGPIPE };
	struct batch b = { .cli = cli, .call.reached = 1 };
	int status;

	for (size_t i = 0; i < LENGTH(signals); i++)
		if (signal(signals[i], interrupt) == SIG_IGN && signals[i] == SIGHUP) /* nohup */
			(void)signal(SIGHUP, SIG_IGN);
	status = call_persist(cli, &b.array, "POST", "/tasks", body) == 0 ? follow_array(&b) : CLI_NOT_RUN;
	call_fini(&b.array);
	call_fini(&b.call);
	return status;
}
