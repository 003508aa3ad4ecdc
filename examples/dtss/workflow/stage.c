/* SPDX-License-Identifier: MIT */
#include "dtss/workflow/rehearse.h"

#include <errno.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>
#include "common/files.h"
#include "common/group_outcome.h"
#include "dtss/base/interrupt.h"
#include "dtss/workflow/stage_flow.h"

/* Ctrl-C ends all processes, and takes the copies away. */
static volatile sig_atomic_t stopped;

static void on_signal(int number)
{
	stopped = number;
	interrupt_note(number);
}

void stage_signals(void)
{
	struct sigaction action = { .sa_handler = on_signal };

	(void)sigaction(SIGINT, &action, NULL);
	(void)sigaction(SIGTERM, &action, NULL);
	(void)sigaction(SIGHUP, &action, NULL);
}

uint64_t stage_now(void)
{
	return dtss_now().mono_ns;
}

/* The scheduler's: while nothing runs it goes on to what is due next, so that no delay and no backoff takes its time. */
static struct dtss_time clock_of(const struct stage *s)
{
	struct dtss_time now = dtss_now();

	now.mono_ns += s->ahead_ns;
	now.wall_ns += (int64_t)s->ahead_ns;
	return now;
}

void stage_saw(struct stage *s, size_t task, const char *step, uint64_t ns)
{
	s->seen = realloc(s->seen, (s->seen_count + 1) * sizeof *s->seen);
	if (!s->seen)
		abort();
	s->seen[s->seen_count++] = (struct seen){ task, step ? strdup(step) : NULL, ns };
}

/* ---- requests ---- */

/* 0, or -1: told. The answer is valid until the next call on the node. */
static int ask(struct stage *s, struct dtss_request *request, struct dtss_answer *answer)
{
	int rc;

	request->size = sizeof *request;
	*answer = (struct dtss_answer){ .size = sizeof *answer };
	rc = dtss_node_request(s->node, clock_of(s), request);
	while (rc == 0 && dtss_node_answer(s->node, answer) == 0)
		rc = dtss_node_step(s->node, clock_of(s));
	if (rc == 0)
		rc = answer->result;
	if (rc != 0)
		say("%s%s%s", answer->problem.field ? answer->problem.field : dtss_strerror(rc),
		    answer->problem.field ? ": expected " : "", answer->problem.field ? answer->problem.expected : "");
	return rc == 0 ? 0 : -1;
}

static int submit(struct stage *s, const struct dtss_task_spec *specs, size_t count)
{
	struct dtss_request request = { .type = DTSS_REQUEST_SUBMIT, .u.submit = { specs, count } };
	struct dtss_answer answer;

	s->ids = calloc(count, sizeof *s->ids);
	s->specs = specs;
	s->states = calloc(count, sizeof *s->states);
	s->items = json_object();
	s->count = count;
	if (!s->ids || !s->states || !s->items)
		abort();
	if (ask(s, &request, &answer) != 0)
		return -1;
	memcpy(s->ids, answer.u.submit.ids, count * sizeof *s->ids);
	return 0;
}

int stage_signal(struct stage *s, const char *name)
{
	struct dtss_schedule_request signal = { .size = sizeof signal, .what = DTSS_SCHEDULE_SIGNAL, .name = name };
	struct dtss_request request = { .type = DTSS_REQUEST_SCHEDULE, .u.schedule = &signal };
	struct dtss_answer answer;

	return ask(s, &request, &answer);
}

static int look_at_outcome(struct stage *s, const char *group)
{
	struct dtss_request request = { .type = DTSS_REQUEST_GROUP, .u.group.name = group };
	struct dtss_task_query query;
	struct dtss_answer answer;
	int more = 1;

	if (ask(s, &request, &answer) != 0)
		return -1;
	s->outcome = group_outcome_new(answer.u.groups.groups);
	if (!s->outcome)
		abort();
	query = group_outcome_query(s->outcome);
	request = (struct dtss_request){ .type = DTSS_REQUEST_FIND, .u.find = &query };
	while (more > 0)
		more = ask(s, &request, &answer) == 0 ? group_outcome_add(s->outcome, s->node, &query, &answer) : -1;
	return more;
}

static int look_at_ends(struct stage *s)
{
	for (size_t i = 0; i < s->count; i++) {
		struct dtss_request request = { .type = DTSS_REQUEST_GET, .u.task = s->ids[i] };
		struct dtss_answer answer;

		if (ask(s, &request, &answer) != 0)
			return -1;
		s->states[i] = answer.u.task->state;
	}
	return 0;
}

/* ---- processes ---- */

void stage_kill(struct stage *s, struct process *p)
{
	if (p->killed)
		return;
	s->over = 1;
	p->killed = 1;
	process_kill(p);
}

size_t stage_task(const struct stage *s, uint64_t id)
{
	size_t best = 0;

	for (size_t i = 0; i < s->count; i++)
		if (s->ids[i].v <= id && (s->ids[i].v > s->ids[best].v || s->ids[best].v > id))
			best = i;
	return best;
}

static int is_moment(const struct stage *s, size_t task)
{
	return !s->over && s->moment->task == task && !s->moment->step;
}

/* Asking the node invalidates work->spec, so a task that needs the outcomes of others is started from a copy. */
static struct process *spawn_with_outcome(struct stage *s, const struct dtss_work *work, size_t task)
{
	struct dtss_work final = *work;
	struct dtss_task_spec *copy = NULL;
	struct process *p = NULL;
	size_t len;
	void *bytes;

	if (!group_outcome_wanted(work->spec) && (work->spec->after_count == 0 || work->spec->array_of))
		return stage_spawn(s, work, task);
	len = dtss_spec_encode(work->spec, NULL, 0);
	bytes = malloc(len);
	if (!bytes || dtss_spec_encode(work->spec, bytes, len) != len ||
	    dtss_spec_decode(bytes, len, dtss_mem_libc(), &copy) != 0)
		abort();
	final.spec = copy;
	if (look_at_ends(s) == 0 &&
	    (!group_outcome_wanted(copy) || look_at_outcome(s, group_outcome_wanted(copy)) == 0))
		p = stage_spawn(s, &final, task);
	json_decref(s->outcome);
	s->outcome = NULL;
	dtss_spec_free(copy, dtss_mem_libc());
	free(bytes);
	return p;
}

static int start(struct stage *s, const struct dtss_work *work)
{
	size_t task = stage_task(s, work->task.v);
	int doomed = is_moment(s, task) && !s->moment->late && !work->spec->run_if && !work->spec->run_unless;
	struct process *p;

	if (doomed && s->moment->wait_ns == 0) {
		s->over = 1;
		return dtss_node_finish(s->node, clock_of(s), work->fence,
					&(struct dtss_outcome){ .cause = DTSS_CAUSE_RELEASED });
	}
	p = spawn_with_outcome(s, work, task);
	if (p && doomed)
		p->kill_ns = p->begin_ns + s->moment->wait_ns;
	return p ? 0 : -1;
}

static int stop(struct stage *s, uint64_t fence)
{
	for (struct process *p = s->processes; p; p = p->next)
		if (p->fence == fence)
			process_kill(p);
	return 0;
}

static int take(struct stage *s)
{
	struct dtss_work work;
	int rc;

	while ((rc = dtss_node_take(s->node, clock_of(s), &work)) == 1)
		if ((work.stop ? stop(s, work.fence) : start(s, &work)) != 0)
			return -1;
	if (rc < 0)
		say("%s", dtss_strerror(rc));
	return rc < 0 ? -1 : 0;
}

static int is_source(const struct stage *s, size_t task)
{
	for (const struct dtss_task_spec *spec = s->specs; spec < s->specs + s->count; spec++)
		for (size_t i = 0; spec->after_when && i < spec->after_count; i++)
			if (spec->after_when[i] == DTSS_AFTER_ITEMS &&
			    spec->after[i].task.v == DTSS_TASK_SIBLING + task)
				return 1;
	return 0;
}

/* The scheduler reads items from its own store. As with an agent, a result that cannot be stored fails the attempt. */
static int store_result(struct stage *s, const struct process *p)
{
	char path[PATH_LEN_MAX + 16], *text = NULL;
	struct problem problem = { 0 };
	size_t len = 0;
	int rc;

	snprintf(path, sizeof path, "%s/result", p->place);
	if (access(path, F_OK) != 0)
		return 0;
	rc = file_read(path, DTSS_RESULT_LEN_MAX, &text, &len, &problem);
	if (rc == 0)
		rc = dtss_node_result(s->node, clock_of(s), p->fence, text, len);
	if (rc != 0)
		say("task %s: cannot store its result: %s", s->specs[p->task].name,
		    problem.sentence[0] ? problem.sentence : dtss_strerror(rc));
	free(text);
	return rc;
}

/* How it ended, or that nobody knows. */
static void finish(struct stage *s, struct process *p, int status)
{
	struct dtss_typed_outcome outcome = { .cause = DTSS_CAUSE_EXIT, .exit_code = WEXITSTATUS(status) };
	char text[DTSS_DETAIL_LEN_MAX + 1];
	struct dtss_outcome packed;
	const int has_failed = stage_check_flow(s, p, status) != 0 || p->has_refused_step;
	int done = WIFEXITED(status) && WEXITSTATUS(status) == 0 && !p->is_condition && !has_failed;

	if (has_failed && outcome.exit_code == 0)
		outcome.exit_code = 1;
	if (!p->killed && done && is_moment(s, p->task)) {
		s->over = 1;
		p->killed = 1;
	}
	if (WIFSIGNALED(status))
		outcome =
			(struct dtss_typed_outcome){ .cause = DTSS_CAUSE_SIGNAL, .signal = (uint32_t)WTERMSIG(status) };
	if (has_failed && WIFEXITED(status))
		outcome.err = EIO; /* The status then means neither false nor "not yet". */
	else if (p->is_condition || (s->specs[p->task].check_every_ms && !done))
		outcome.circumstance = DTSS_CIRCUMSTANCE_SILENT_CHECK;
	if (p->has_expired)
		outcome.circumstance = DTSS_CIRCUMSTANCE_PERMANENT;
	if (p->killed)
		outcome = (struct dtss_typed_outcome){ .cause = DTSS_CAUSE_RELEASED };
	else if (!p->is_condition)
		stage_saw(s, p->task, NULL, stage_now() - p->begin_ns);
	if (done && !p->killed && is_source(s, p->task) && store_result(s, p) != 0)
		outcome.exit_code = 1;
	else if (done && !p->killed)
		stage_result(s, p);
	outcome.size = sizeof outcome;
	if (dtss_outcome_pack(&outcome, &packed, text) == 0)
		(void)dtss_node_finish(s->node, clock_of(s), p->fence, &packed); /* it may have been stopped */
}

/* A step has moments of its own, so a task is killed between its steps and is not blamed for them. */
static uint64_t kill_ns(const struct stage *s, const struct process *p)
{
	return !p->kill_ns || s->over || (!s->moment->step && steps_running(p)) ? DTSS_NEVER : p->kill_ns;
}

static void reap(struct stage *s)
{
	for (struct process **at = &s->processes; *at;) {
		struct process *p = *at;

		stage_steps_look(s, p);
		if (stage_now() >= kill_ns(s, p))
			stage_kill(s, p);
		if (!process_has_ended(s, p)) {
			at = &p->next;
			continue;
		}
		*at = p->next;
		process_end_session(s, p);
		finish(s, p, p->status);
		process_free(p);
	}
}

/* ---- the clock ---- */

/* Until a process ends or says something, one is to be killed, or the scheduler wants to be called. */
static void pause_for(const struct stage *s)
{
	struct pollfd fds[STAGE_FDS_MAX];
	uint64_t now = stage_now(), due = dtss_node_next_ns(s->node), until = now + STAGE_LOOK_MS * NS_PER_MS;
	nfds_t count = 0;

	if (due != DTSS_NEVER && due - (due < s->ahead_ns ? due : s->ahead_ns) < until)
		until = due - (due < s->ahead_ns ? due : s->ahead_ns);
	for (const struct process *p = s->processes; p; p = p->next) {
		if (kill_ns(s, p) < until)
			until = p->kill_ns;
		if (p->pid_fd < 0 && until > now + 10 * NS_PER_MS)
			until = now + 10 * NS_PER_MS; /* an old kernel */
		for (size_t i = 0; i < STAGE_CLIENTS_MAX + 2 && count < STAGE_FDS_MAX; i++)
			fds[count++] = (struct pollfd){ .fd = i == 0 ? p->pid_fd :
							      i == 1 ? p->steps_fd :
								       p->clients[i - 2].fd,
							.events = POLLIN };
	}
	(void)poll(fds, count, until > now ? (int)((until - now) / NS_PER_MS) + 1 : 0);
}

/* How many tasks are in the states from first to last. */
static uint64_t living(const struct stage *s, uint32_t first, uint32_t last)
{
	struct dtss_stats stats = { .size = sizeof stats };
	uint64_t live = 0;

	dtss_sched_stats(dtss_node_sched(s->node), &stats);
	for (uint32_t state = first; state <= last; state++)
		live += stats.live[state];
	return live;
}

/* Nothing runs: on to what is due next. 0, or -1: told, nothing ever is. */
static int go_on(struct stage *s)
{
	uint64_t due = dtss_node_next_ns(s->node), now = clock_of(s).mono_ns;

	/* A signal that no task has sent comes from outside, and as late as it can. */
	while (due > now && s->signalled < s->count && living(s, DTSS_TASK_DELAYED, DTSS_TASK_LEASED) == 0) {
		const char *awaits = s->specs[s->signalled++].awaits;

		if (awaits)
			return stage_signal(s, awaits);
	}
	if (due == DTSS_NEVER) {
		say("cannot finish the rehearsal: a task is waiting for a condition that will never be met");
		return -1;
	}
	s->ahead_ns += due > now ? due - now : 0;
	return 0;
}

int stage_run(struct stage *s, const struct dtss_task_spec *specs, size_t count)
{
	struct dtss_node_config cfg = { .size = sizeof cfg, .slots = s->slots };
	int rc = dtss_node_open(&s->node, &cfg, clock_of(s));

	if (rc != 0)
		say("%s", dtss_strerror(rc));
	if (rc == 0)
		rc = submit(s, specs, count);
	while (rc == 0) {
		rc = take(s);
		if (rc != 0 || (!s->processes && living(s, DTSS_TASK_BLOCKED, DTSS_TASK_RUNNING) == 0))
			break;
		if (s->processes)
			pause_for(s);
		else
			rc = go_on(s);
		reap(s);
		if (stopped || (rc == 0 && dtss_node_step(s->node, clock_of(s)) != 0))
			rc = -1;
	}
	return rc == 0 ? look_at_ends(s) : -1;
}

void stage_fini(struct stage *s)
{
	while (s->processes) {
		struct process *p = s->processes;

		s->processes = p->next;
		process_abort(p);
		process_end_session(s, p);
		process_free(p);
	}
	while (s->recorded) {
		struct recorded *next = s->recorded->next;

		free(s->recorded);
		s->recorded = next;
	}
	for (size_t i = 0; i < s->seen_count; i++)
		free(s->seen[i].step);
	free(s->seen);
	free(s->ids);
	free(s->states);
	json_decref(s->items);
	dtss_node_close(s->node);
}
