/* SPDX-License-Identifier: MIT */
#include "dtss/follow/watch_impl.h"

#include <stdio.h>
#include <string.h>
#include "dtss/client/members.h"
#include "dtss/client/too_old.h"
#include "dtss/follow/input.h"
#include "dtss/output/data.h"
#include "dtss/output/parting.h"
#include "dtss/output/records.h"
#include "dtss/view/deadlock.h"
#include "dtss/view/flow.h"
#include "dtss/view/view.h"

static void watch_fail(struct watch *w)
{
	too_old_explain(w->cli, w->call.status, w->call.json);
	call_tell(w->cli, &w->call);
	w->over = 1;
}

static void watch_pause(struct watch *w, uint64_t retry_after_ms)
{
	int pause_ms = again_pause(&w->again, AWAY_MS_MAX, retry_after_ms);

	if (pause_ms < 0) {
		say("scheduler at %s was unavailable for too long; giving up, but a submitted task is not cancelled",
		    w->cli->url);
		w->over = 1;
	}
	w->resume_ms = watch_ms() + (uint64_t)(pause_ms < 0 ? 0 : pause_ms);
}

static void watch_search(struct watch *w)
{
	watch_abandon(w);
	w->searching = 1;
}

void watch_lost(struct watch *w, const char *reason, uint64_t retry_after_ms)
{
	if (w->leaving && w->id == 0) { /* nobody wants the task any more, if it is there at all */
		watch_part(w);
		return;
	}
	if (members_can_fail_over()) {
		watch_search(w);
		if (members_advance(w->cli))
			return;
	}
	if (!w->call.reached) {
		watch_fail(w);
		return;
	}
	if (!w->plan->body) /* then a signal ends dtss as always */
		parting_words("stopped waiting; this does not cancel task %lld", (long long)w->id);
	if (w->again.pause_ms == 0)
		again_announce(w->cli, &w->call, reason);
	watch_pause(w, retry_after_ms);
}

int watch_all_ended(const struct watch *w)
{
	size_t ended = 0;

	for (size_t i = 0; i < w->follow_count; i++)
		ended += w->follows[i].ended && !follow_has_output(&w->follows[i]);
	return ended == w->follow_count;
}

/* Begins with an attempt, or goes on with it. */
static void watch_attempt(struct watch *w, unsigned attempt, int ended)
{
	for (size_t i = 0; i < w->follow_count; i++) {
		if (w->follows[i].records && attempt != w->attempt) {
			records_end(w->follows[i].records);
			w->follows[i].records->attempt = attempt;
		}
		w->follows[i].ended = 0;
		w->follows[i].taken = attempt == w->attempt ? w->follows[i].taken : 0;
	}
	w->attempt = attempt;
	w->attempt_ended = ended;
}

/* The next attempt has the same log as this one, so the output goes on where it was. */
static void watch_continue(struct watch *w)
{
	w->attempt++;
	for (size_t i = 0; i < w->follow_count; i++)
		if (w->follows[i].records)
			w->follows[i].records->attempt = w->attempt;
	watch_attempt(w, w->attempt, 0);
}

/* Returns 1 if the next attempt is expected to replace the output of this one. A condition is an attempt too. */
static int may_repeat(const json_t *task)
{
	return task_number(json_object_get(task, "retry"), "attempts_max") > 1 ||
	       json_array_size(json_object_get(task, "attempts")) > 1 || json_object_get(task, "run_if") ||
	       json_object_get(task, "run_unless");
}

/* Call it before the next attempt is followed. */
static void watch_drop_output(struct watch *w, int has_snoozed)
{
	struct follow *out = &w->follows[0];

	if (!out->hold.is_on) {
		w->has_earlier_output |= !has_snoozed && out->taken > 0;
		return;
	}
	out->missing = 0;
	if (has_snoozed)
		hold_clear(&out->hold);
	else
		hold_restart(&out->hold);
}

/* ---- questions and answers ---- */

void watch_ask(struct watch *w, enum question question)
{
	static const char *const suffixes[] = { [ASK_CANCEL] = "/cancel", [ASK_TASK] = "", [ASK_EXPLAIN] = "/explain" };
	int submit = question == ASK_SUBMIT, post = submit || question == ASK_CANCEL;
	char path[64] = "/tasks";

	if (!submit)
		snprintf(path, sizeof path, "/tasks/%lld%s", (long long)w->id, suffixes[question]);
	w->call.number = question;
	w->call.will_follow = submit;
	if (call_begin(w->cli, &w->call, post ? "POST" : "GET", path, CALL_JSON, submit ? w->plan->body : NULL) != 0 ||
	    curl_multi_add_handle(w->multi, w->call.easy) != CURLM_OK) {
		w->over = 1;
		return;
	}
	w->asking = question;
	w->look_ms = watch_ms() + LOOK_MS;
}

static void watch_explained(struct watch *w)
{
	int over = strcmp(task_text(w->call.json, "why"), "finished") == 0 ||
		   strcmp(task_text(w->call.json, "why"), "running") == 0;

	w->explain_ms = over || tell_waiting(w->call.json) ? UINT64_MAX : watch_ms() + EXPLAIN_AGAIN_MS;
}

/* Only the start of the next attempt shows whether it overwrites a snoozed one or gets the next number. */
static void watch_snoozed(struct watch *w, const json_t *task, const json_t *attempt)
{
	const int64_t ms = task_span_ns(attempt, "ended_at", NULL) / (int64_t)NS_PER_MS / WAIT_COST;

	if (!w->told_check && task_is_sensing(task) && task_number(attempt, "delay_ms") > 0) {
		w->told_check = 1;
		output_printf(stderr, "waiting: the check has not succeeded yet%s%s\n", task_words(task)[0] ? ": " : "",
			      task_words(task));
	}
	w->resume_ms = watch_ms() + (uint64_t)(ms < WAIT_MS_MIN ? WAIT_MS_MIN : ms > WAIT_MS_MAX ? WAIT_MS_MAX : ms);
}

/* The follows have ended: because the attempt has, or because the scheduler is stopping. If not, it is back. */
static void watch_looked(struct watch *w)
{
	const json_t *task = w->call.json, *attempts = json_object_get(task, "attempts");
	const json_t *attempt = json_array_get(attempts, w->attempt - 1);
	int later = json_array_size(attempts) > w->attempt, final = task_is_final(task);
	int ended = later || strcmp(task_text(attempt, "state"), "ended") == 0;
	const char *control = task_text(attempt, "control");
	const int snoozed = strcmp(control, "snooze") == 0 || strcmp(control, "suspend") == 0;

	w->apart_ms = 0;
	if (!watch_all_ended(w)) {    /* who has cancelled it does not wait for all that it had written */
		if (!ended && !final) /* A gap or a proxy has ended one stream early. */
			watch_attempt(w, w->attempt, w->attempt_ended);
		if (w->leaving && final && w->drain_ms && watch_ms() > w->drain_ms) {
			w->task = json_incref(w->call.json);
			w->over = 1;
		}
		w->drain_ms = w->drain_ms || !final ? w->drain_ms : watch_ms() + DRAIN_MS;
		return;
	}
	w->attempt_ended &= w->fence == task_number(attempt, "fence");
	w->fence = task_number(attempt, "fence");
	if (!ended && !final) {
		watch_pause(w, 0);
		watch_attempt(w, w->attempt, 0);
	} else if (!w->attempt_ended) {
		watch_attempt(w, w->attempt, 1);
	} else if (snoozed && !later && !final) {
		watch_snoozed(w, task, attempt);
	} else if ((final && !later) || w->plan->one_attempt) {
		w->task = json_incref(w->call.json);
		w->over = 1;
	} else if (json_is_true(json_object_get(attempt, "continued"))) {
		watch_continue(w);
	} else {
		w->explain_ms = !snoozed && tell_again(w->id, attempt) ? watch_ms() + EXPLAIN_MS : UINT64_MAX;
		watch_drop_output(w, snoozed);
		watch_attempt(w, w->attempt + 1, 0);
	}
}

void watch_answered(struct watch *w)
{
	enum question question = w->asking;
	const int redials = again_redials(w->call.status);

	w->asking = ASK_NOTHING;
	if (!call_succeeded(&w->call) || !w->call.json) {
		w->resubmits |= question == ASK_SUBMIT && again_is_unknown(&w->call);
		if (question == ASK_CANCEL && w->call.status == 409)
			w->over = w->deaf, w->cancel = 0; /* it has ended */
		else if (again_is_rejected(&w->call) && members_skip_rejecting(w->cli))
			watch_search(w);
		else if (redials)
			return;
		else if (again_may(&w->call))
			watch_lost(w, w->call.error, w->call.retry_after_ms);
		else
			watch_fail(w);
		return;
	}
	w->again.pause_ms = 0;
	w->searching = 0;
	members_confirm();
	if (question == ASK_SUBMIT) {
		w->id = task_number(w->call.json, "id");
		if (w->plan->input && w->call.status == 200 && !w->resubmits) /* A new task has the status 201. */
			w->plan->input->is_existing = 1;
		w->follows[0].hold.is_on = data_is_expected_of(w->call.json) && may_repeat(w->call.json);
		w->explain_ms = watch_ms() + EXPLAIN_MS;
		w->deadlock = deadlock_check(w->cli, w->id) != 0;
		if (w->deadlock)
			watch_cancel(w);
	} else if (question == ASK_CANCEL) {
		w->cancel = 0;
		w->over = w->deaf || w->deadlock;
	} else if (question == ASK_EXPLAIN) {
		watch_explained(w);
	} else {
		watch_looked(w);
	}
}
