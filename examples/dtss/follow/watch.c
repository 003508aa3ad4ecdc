/* SPDX-License-Identifier: MIT */
#include "dtss/follow/watch_impl.h"

#include <errno.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>
#include <dtss.h>
#include "common/os/signals.h"
#include "dtss/base/interrupt.h"
#include "dtss/follow/input.h"
#include "dtss/output/data.h"
#include "dtss/output/records.h"
#include "dtss/view/view.h"

uint64_t watch_ms(void)
{
	return clock_ms();
}

/* The most urgent question, if it is time for one. When the scheduler was away, one comes before everything else. */
static enum question watch_next(const struct watch *w, uint64_t now)
{
	if (w->id == 0)
		return ASK_SUBMIT;
	if (w->cancel)
		return ASK_CANCEL;
	if (w->again.pause_ms || w->searching || watch_all_ended(w) || (w->leaving && now >= w->look_ms))
		return ASK_TASK;
	if (w->apart_ms && now >= w->apart_ms)
		return ASK_TASK;
	return now >= w->explain_ms ? ASK_EXPLAIN : ASK_NOTHING;
}

/* Begins what is to be done now; gives how long nothing will be, in ms. */
static int watch_begin(struct watch *w)
{
	uint64_t now = watch_ms();
	enum question next = watch_next(w, now);
	int available = !w->again.pause_ms && !w->searching;
	char query[128];

	if (now < w->resume_ms)
		return (int)(w->resume_ms - now);
	snprintf(query, sizeof query, "/tasks/%lld/log?attempt=%u&follow=%d", (long long)w->id, w->attempt,
		 !w->attempt_ended);
	for (size_t i = 0; i < w->follow_count && w->id && available; i++) {
		struct follow *f = &w->follows[i];

		if (!f->easy)
			f->live = !w->attempt_ended;
		if (!f->ended && !f->easy && follow_begin(f, w->cli, w->multi, query) != 0)
			w->over = 1;
		if (f->taken)
			w->explain_ms = UINT64_MAX;
	}
	if (w->plan->input && available && input_step(w->cli, w->plan->input, w->multi, w->id, now) != 0)
		w->over = 1;
	if (w->asking == ASK_NOTHING && next != ASK_NOTHING)
		watch_ask(w, next);
	if (w->apart_ms > now)
		return (int)(w->apart_ms - now);
	return w->explain_ms > now && w->explain_ms - now < BACKOFF_MS_MAX ? (int)(w->explain_ms - now) :
									     BACKOFF_MS_MAX;
}

/* Returns the ms until the next probe. */
static int watch_probe(struct watch *w)
{
	uint64_t progress = w->progress;

	if (watch_ms() < w->resume_ms)
		return BACKOFF_MS_MAX;
	for (size_t i = 0; i < w->follow_count; i++)
		progress += w->follows[i].taken;
	return probe_step(&w->probe, w->cli, w->multi, progress);
}

void watch_abandon(struct watch *w)
{
	probe_end(&w->probe, w->multi);
	for (size_t i = 0; i < w->follow_count; i++) {
		if (w->follows[i].easy && w->follows[i].gap_counted)
			w->follows[i].missing += w->follows[i].left_out;
		follow_end(&w->follows[i], w->multi);
	}
	if (w->plan->input)
		input_abandon(w->plan->input, w->multi);
	if (w->asking != ASK_NOTHING)
		(void)curl_multi_remove_handle(w->multi, w->call.easy);
	w->asking = ASK_NOTHING;
}

static void watch_wait(struct watch *w, int ms)
{
	struct curl_waitfd fds[4];
	int probe_ms = watch_probe(w);
	unsigned count = 0;

	if (w->plan->input && w->id && input_wanted(w->plan->input))
		fds[count++] = (struct curl_waitfd){ STDIN_FILENO, CURL_WAIT_POLLIN, 0 };
	if (w->signals >= 0)
		fds[count++] = (struct curl_waitfd){ w->signals, CURL_WAIT_POLLIN, 0 };
	for (size_t i = 0; i < w->follow_count; i++)
		if (follow_has_output(&w->follows[i]))
			fds[count++] = (struct curl_waitfd){ w->follows[i].fd, CURL_WAIT_POLLOUT, 0 };
	/* After a failure, everything is checked all the same. */
	(void)curl_multi_poll(w->multi, fds, count, ms < probe_ms ? ms : probe_ms, NULL);
	/* Unread input would end every wait at once, for as long as the scheduler is unavailable. */
	if (w->plan->input && input_wanted(w->plan->input))
		input_read(w->plan->input);
}

/* A request that is still connecting fails like any other, so that a list of unreachable addresses is an error. */
static void watch_silent(struct watch *w)
{
	if (w->asking == ASK_NOTHING) {
		watch_lost(w, PROBE_REASON, 0);
		return;
	}
	(void)curl_multi_remove_handle(w->multi, w->call.easy);
	snprintf(w->call.error, sizeof w->call.error, PROBE_REASON);
	call_end(&w->call, CURLE_OPERATION_TIMEDOUT);
	watch_answered(w);
}

static void watch_step(struct watch *w)
{
	int running, left;
	CURLMsg *msg;

	(void)curl_multi_perform(w->multi, &running); /* what fails is told request by request */
	while ((msg = curl_multi_info_read(w->multi, &left))) {
		CURLcode result = msg->data.result;
		void *owner = NULL;

		(void)curl_easy_getinfo(msg->easy_handle, CURLINFO_PRIVATE, &owner);
		if (owner == &w->probe) {
			if (probe_done(&w->probe, w->multi, result,
				       w->asking != ASK_NOTHING && w->call.len == 0 ? &w->call : NULL))
				watch_silent(w);
		} else if (w->plan->input && owner == &w->plan->input->call) {
			(void)curl_multi_remove_handle(w->multi, msg->easy_handle);
			if (input_answered(w->plan->input, result, watch_ms()) != 0)
				watch_cancel(w);
		} else if (owner != &w->call) {
			struct follow *f = owner;
			const char *reason = follow_done(f, w->cli, w->multi, result);

			f->missing += f->left_out;
			if (f->ended && f->live && !w->apart_ms)
				w->apart_ms = watch_ms() + FOLLOW_APART_MS;
			w->over |= f->refused;
			if (reason && !w->over)
				watch_lost(w, reason, f->retry_after_ms);
		} else {
			(void)curl_multi_remove_handle(w->multi, msg->easy_handle);
			call_end(&w->call, result);
			w->progress++;
			watch_answered(w);
		}
	}
	for (size_t i = 0; i < w->follow_count; i++)
		if (follow_flush(&w->follows[i]) != 0) {
			w->deaf = 1;
			watch_cancel(w);
		}
}

/* Only what can be cancelled has signals: otherwise they end the program, as always. */
static int watch_open(struct watch *w)
{
	struct sigaction hangup;
	sigset_t set;

	w->multi = curl_multi_init();
	(void)signal(SIGPIPE, SIG_IGN);
	sigemptyset(&set);
	sigaddset(&set, SIGINT);
	sigaddset(&set, SIGTERM);
	if (sigaction(SIGHUP, NULL, &hangup) == 0 && hangup.sa_handler != SIG_IGN) /* as nohup(1) asks */
		sigaddset(&set, SIGHUP);
	if (w->plan->body && sigprocmask(SIG_BLOCK, &set, NULL) == 0)
		w->signals = signals_open(&set);
	for (unsigned bit = WATCH_STDOUT; bit <= WATCH_STDERR; bit++) {
		if (!(w->plan->streams & bit))
			continue;
		w->follows[w->follow_count].taken = w->plan->offsets[w->follow_count];
		w->follows[w->follow_count].records = w->plan->records ? &w->plan->records[w->follow_count] : NULL;
		w->follows[w->follow_count].stream = bit == WATCH_STDOUT ? "stdout" : "stderr";
		w->follows[w->follow_count++].fd = bit == WATCH_STDOUT || w->plan->to_stdout ? STDOUT_FILENO :
											       STDERR_FILENO;
	}
	if (w->multi && (w->signals >= 0 || !w->plan->body))
		return 0;
	say("%s", strerror(errno));
	return -1;
}

static void watch_close(struct watch *w)
{
	watch_abandon(w);
	call_fini(&w->call);
	hold_clear(&w->follows[0].hold);
	if (w->plan->input)
		input_close(w->plan->input, w->multi);
	if (w->multi)
		(void)curl_multi_cleanup(w->multi);
	if (w->signals >= 0)
		signals_close(w->signals);
}

/* Prints the held output of the last attempt. A signal ends the wait for its reader. Returns 0, or -1 if bytes remain. */
static int watch_release(struct watch *w)
{
	struct follow *out = &w->follows[0];
	struct pollfd fds[] = { { out->fd, POLLOUT, 0 }, { w->signals, POLLIN, 0 } };

	out->hold.is_on = 0;
	while (hold_is_releasing(&out->hold)) {
		w->deaf |= follow_flush(out) != 0;
		if (hold_is_releasing(&out->hold) && poll(fds, LENGTH(fds), -1) > 0 && fds[1].revents) {
			interrupt_note(signals_read(w->signals));
			say("interrupted; dtss logs %lld has the task's output", (long long)w->id);
			return -1;
		}
	}
	return 0;
}

/* A completed step is skipped in later attempts, so output that it has not recorded may be among the discarded bytes. */
static int watch_may_lack_steps(const struct watch *w)
{
	struct call call = { .reached = 1 };
	const json_t *step;
	char path[64];
	int may_lack;
	size_t i;

	if (!w->follows[0].hold.has_lost || strcmp(task_text(w->task, "state"), "succeeded") != 0)
		return 0;
	snprintf(path, sizeof path, "/tasks/%lld/steps", (long long)w->id);
	may_lack = call_persist(w->cli, &call, "GET", path, NULL) != 0;
	json_array_foreach (json_object_get(call.json, "steps"), i, step)
		may_lack |= task_number(step, "bytes") == 0;
	call_fini(&call);
	return may_lack;
}

/* Returns 1 after printing an error if standard output is not exactly that of the last attempt. */
static int watch_has_wrong_data(const struct watch *w)
{
	if (!(w->plan->streams & WATCH_STDOUT) || !data_is_expected_of(w->task))
		return 0;
	if (w->has_earlier_output)
		say("standard output also contains that of an earlier attempt; dtss logs %lld has only the last one's",
		    (long long)w->id);
	else if (w->follows[0].missing > 0)
		say("standard output is incomplete; raise --output-max, or let the command write to a file");
	else if (data_is_altered(w->task))
		say(DATA_ALTERED, (long long)w->id);
	else if (watch_may_lack_steps(w))
		say("standard output may lack that of steps which an earlier attempt ran; use dtss step --keep, "
		    "or let the steps write to files");
	else
		return 0;
	return 1;
}

json_t *watch_task(struct cli *cli, const struct watch_plan *plan)
{
	struct watch w = { .cli = cli,
			   .plan = plan,
			   .call.reached = plan->id != 0, /* somebody has asked about it */
			   .id = plan->id,
			   .attempt = plan->attempt,
			   .explain_ms = UINT64_MAX,
			   .signals = -1 };
	uint64_t missing;
	int is_wrong;

	fflush(stdout);
	w.over = watch_open(&w) != 0;
	while (!w.over) {
		watch_wait(&w, watch_begin(&w));
		watch_step(&w);
		watch_signals(&w);
	}
	watch_abandon(&w);
	is_wrong = watch_release(&w) != 0;
	if (plan->input && w.task && !w.leaving)
		is_wrong |= input_finish(cli, plan->input, w.id) != 0;
	watch_close(&w);
	if (w.deaf && signal(SIGPIPE, SIG_DFL) != SIG_ERR)
		(void)raise(SIGPIPE);
	missing = w.follows[0].missing + w.follows[1].missing;
	if (missing > 0)
		say("task %lld: output truncated: %llu bytes are missing from the middle", (long long)w.id,
		    (unsigned long long)missing);
	if (plan->ret_is_wrong && w.task)
		*plan->ret_is_wrong |= is_wrong || watch_has_wrong_data(&w);
	return w.task;
}
