/* SPDX-License-Identifier: MIT */
#include <stdio.h>
#include <string.h>
#include "core/driver.h"
#include "node/ops/flow/after_run.h"
#include "node/ops/ops.h"
#include "node/kernel/older.h"
#include "node/kernel/warn.h"
#include "node/ops/schedule/schedule_background.h"
#include "node/ops/schedule/schedule_preview.h"
#include "node/ops/schedule/schedule_notify.h"
#include "node/ops/task/admission.h"
#include "node/ops/task/graph_warn.h"
#include "node/ops/schedule/schedule_rename.h"
#include "node/ops/task/kept_rights.h"

#define EXPECT_SAMPLES 3000 /* scheduled times; enough for each minute of a working week */
#define EXPECT_YEAR_S (INT64_C(365) * 86400)

/* ---- verbs ---- */

void schedule_answer(struct dtss_node *n, struct dtss_time now, struct node_request *r, size_t at)
{
	schedule_view(n, now, r, at, 1);
	if (r->once != NULL)
		node_once_end(n, r);
	node_answer(n, r, 0, node_engine_seq(n));
}

/* Agents learn of a change in the watched files from the response to a heartbeat, so they are asked for one now. */
static void schedule_wake_agents(struct dtss_node *n, uint64_t watched_before)
{
	if (n->ops->schedules.watched != watched_before && n->server != NULL)
		n->server->recall(n);
}

void schedule_missing(struct dtss_node *n, struct node_request *r)
{
	node_answer_error(n, r, DTSS_E_NOT_FOUND, "name", "the name of a schedule");
}

static int same_text(const char *a, const char *b)
{
	return a == NULL || b == NULL ? a == b : strcmp(a, b) == 0;
}

/* An interval goes on as it went, whatever else is changed. */
static int same_times(const struct dtss_schedule *a, const struct dtss_schedule *b)
{
	return same_text(a->when, b->when) && same_text(a->zone, b->zone) && a->rules == b->rules &&
	       a->begin_ns == b->begin_ns && a->end_ns == b->end_ns;
}

/* An edit gets room for both values first: the new progress beside the old definition would lose its signals. */
static int schedule_write(struct dtss_node *n, struct dtss_time now, const struct node_schedule *one, int edit)
{
	char name[DTSS_VALUE_NAME_LEN_MAX + 1];
	int rc = edit ? schedule_save_prepare(n, one) : schedule_save(n, now, one);

	schedule_value_name(name, "schedule/", one->plan.def.name);
	if (rc != 0)
		return rc;
	rc = node_engine_put(n, now, name, one->plan.bytes, one->plan.len);
	n->torn |= !edit && rc == DTSS_E_NOMEM; /* The progress must not be stored without the definition. */
	return rc == 0 && edit ? schedule_save(n, now, one) : rc;
}

/* The definition in place of what was there; progress stays, and what comes from now on is the new one's. */
static int schedule_replace(struct dtss_node *n, struct dtss_time now, struct node_schedule *made,
			    struct node_schedule *old, size_t at)
{
	struct node_schedules *all = &n->ops->schedules;
	const int renames = old != NULL && !same_text(old->plan.def.name, made->plan.def.name);
	int same_signal = old != NULL && same_text(old->plan.def.signal, made->plan.def.signal);
	int rc = schedule_reserve(n);

	if (rc == 0 && old != NULL) {
		const struct dtss_schedule def = old->plan.def;

		old->plan.def.splay_ms = 0; /* what has come is the old one's, though its splay is not over */
		old->is_ending = !same_times(&made->plan.def, &def);
		if (old->is_ending)
			old->plan.def.missed = DTSS_MISSED_SKIP; /* what still waits for its turn has none any more */
		rc = schedule_settle(n, now, old);
		old->plan.def = def;
		old->is_ending = 0;
		made->slots = old->slots;
		made->is_unlogged = old->is_unlogged;
		if (renames || (def.task_count > 0) != (made->plan.def.task_count > 0))
			made->slots.last_task = 0; /* Clients derive the last run's group from it. */
		if (rc == 0)
			rc = schedule_each_load(n, made);
		if (rc == 0 && def.task_count > 0 && def.when != NULL && !same_text(made->plan.def.when, def.when))
			rc = after_run_keep_times(n, now, &def);
	} else {
		made->slots.created_ns = now.wall_ns;
	}
	if (!same_signal)
		made->slots.signal = node_engine_seq(n); /* earlier ones do not concern it */
	if (made->slots.decided_ns < now.wall_ns && (old == NULL || !same_times(&made->plan.def, &old->plan.def)))
		made->slots.decided_ns = made->slots.clock_ns = now.wall_ns;
	made->due_ns = now.wall_ns;
	if (rc == 0)
		rc = kept_rights_put_schedule(n, now, &made->plan.def, old != NULL ? &old->plan.def : NULL);
	if (rc == 0)
		rc = schedule_write(n, now, made, old != NULL && !renames);
	if (rc != 0)
		return rc;
	/* P12: this value and the definition are stored together or not at all. */
	n->torn |= schedule_background_put(n, now, &made->plan.def, old != NULL ? &old->plan.def : NULL) != 0;
	if (renames) {
		schedule_rename(n, now, old->plan.def.name, made->plan.def.name);
		kept_rights_forget_schedule(n, now, old->plan.def.name);
		schedule_background_forget(n, now, old->plan.def.name);
	}
	after_run_outdate(n, made->plan.def.name, INT64_MIN, INT64_MAX, NULL);
	if (old != NULL)
		made->expect = old->expect;
	schedule_expect_update(n, now, made, 0);
	if (old == NULL) {
		schedule_add(n, made);
		run_schedule_changed(n, now, made->plan.def.name, 0);
		return 0;
	}
	if (same_signal)
		made->owed = old->owed;
	else
		schedule_owed_forget(all, old);
	schedule_leave(all, old);
	if (renames) {
		memmove(all->names + at, all->names + at + 1, (all->count - at) * sizeof *all->names);
		schedule_add(n, made);
	} else {
		all->names[at] = made;
		schedule_enter(all, made);
	}
	schedule_free(n, old);
	run_schedule_changed(n, now, made->plan.def.name, 0);
	return 0;
}

static int schedule_decode(struct dtss_node *n, const struct dtss_schedule *def, struct node_schedule **ret_made)
{
	size_t len = plan_encode(def, NULL, 0);
	struct node_schedule *made = n->mem.alloc(n->mem.ctx, sizeof *made);
	uint8_t *bytes = n->mem.alloc(n->mem.ctx, len);
	int rc = made != NULL && bytes != NULL ? 0 : DTSS_E_NOMEM;

	if (rc == 0) {
		memset(made, 0, sizeof *made);
		(void)plan_encode(def, bytes, len);
		rc = plan_decode(&made->plan, bytes, len, &n->mem);
	}
	if (bytes != NULL)
		n->mem.release(n->mem.ctx, bytes, len);
	if (rc != 0 && made != NULL)
		n->mem.release(n->mem.ctx, made, sizeof *made);
	else
		*ret_made = made;
	return rc;
}

/* old is the schedule that def replaces, or NULL. Returns 1 if it has refused the request. */
static int schedule_refuse_put(struct dtss_node *n, struct node_request *r, uint32_t what,
			       const struct dtss_schedule *def, const struct node_schedule *old)
{
	const uint32_t release = old != NULL ? node_older_drops(r, &old->plan.def) : 0;
	char expected[sizeof r->expected];

	if (old != NULL && what == DTSS_SCHEDULE_ADD && same_text(old->plan.def.name, def->name)) {
		node_answer_error(n, r, DTSS_E_CONFLICT, "name", "a name that no other schedule uses");
	} else if (release != 0) {
		(void)snprintf(
			expected, sizeof expected,
			"a client of release 0.%u or later, because the existing schedule has fields that older ones "
			"would drop; upgrade the program, or remove the schedule first",
			(unsigned)release);
		node_answer_error(n, r, DTSS_E_UNSUPPORTED, "schedule", expected);
	} else if (old == NULL && n->ops->schedules.count == DTSS_SCHEDULES_MAX) {
		node_answer_error(n, r, DTSS_E_FULL, "name", "at most 100000 schedules");
	} else {
		return schedule_rename_refuse(n, r, def, old);
	}
	return 1;
}

/* A file whose schedule has ended must not block the deployment of its project. */
static int schedule_is_redeployed(const struct node_request *r, const struct node_schedule *old,
				  const struct dtss_schedule *def)
{
	return old != NULL && r->workflow != NULL && r->workflow->project != NULL && same_times(&old->plan.def, def);
}

/* A definition that names no project leaves the schedule in the one that it has. */
static void schedule_keep_project(struct dtss_node *n, struct node_request *r, const struct node_schedule *old)
{
	const struct dtss_workflow *stored;

	if (old == NULL || r->workflow == NULL || r->workflow->project != NULL)
		return;
	stored = workflow_description(n, &r->keep, old);
	if (stored != NULL) /* The request owns its copy of the workflow. */
		((struct dtss_workflow *)r->workflow)->project = stored->project;
}

/* Returns 1 if a task exceeds a cap of its queue, and the request was answered. */
static int schedule_refuse_caps(struct dtss_node *n, struct node_request *r, const struct dtss_schedule *def)
{
	struct dtss_task_spec spec;

	for (size_t i = 0; i < plan_task_count(def); i++) {
		if (size_import(&spec, sizeof spec, plan_task(def, i)) == 0 && caps_check(n->sched, &spec, i) != 0) {
			node_answer_engine(n, r, DTSS_E_INVALID, 0);
			return 1;
		}
	}
	return 0;
}

/* Returns 1 if a linked program may store this definition whenever it starts. */
static int schedule_may_be_declared(const struct node_request *r, uint32_t what, const struct dtss_schedule *def)
{
	return r->sender.guest != NULL && what == DTSS_SCHEDULE_PUT && r->workflow == NULL && !def->dynamic;
}

/* In a workflow, these fields rely on the records of its runs. Returns 1 if it has refused the request. */
static int schedule_refuse_without_runs(struct dtss_node *n, struct node_request *r, const struct dtss_schedule *def)
{
	const int needs_runs = def->expect_ms != 0 || def->max_active_runs != 0 || def->renamed_from != NULL;

	return def->task_count > 0 && needs_runs && node_runs_refuse(n, r);
}

/* Returns 1 if it has refused an expect_ms that healthy runs would miss. A signal can start a run at any time. */
static int schedule_refuse_gap(struct dtss_node *n, struct node_request *r, const struct node_schedule *one,
			       int64_t wall_ns)
{
	const struct timetable t = schedule_timetable(one);
	const int64_t second = 1000 * (int64_t)NS_PER_MS;
	int64_t gap = 0, first, next, unit;
	char text[128] = "no value, because this schedule can go a year without a run";

	if (t.plan->def.expect_ms == 0 || t.plan->def.signal != NULL)
		return 0;
	first = plan_next(t.plan, t.zone, wall_ns);
	for (int64_t i = 0, at = first; i < EXPECT_SAMPLES && (at - first) / second <= EXPECT_YEAR_S; i++, at = next) {
		if (at == INT64_MAX || (next = plan_next(t.plan, t.zone, at)) == INT64_MAX)
			break;
		gap = next - at > gap ? next - at : gap;
	}
	if ((int64_t)(t.plan->def.expect_ms * NS_PER_MS) > gap)
		return 0;
	gap /= second;
	unit = gap >= 3 * 3600 ? 3600 : gap >= 180 ? 60 : 1;
	if (gap < EXPECT_YEAR_S - 2 * 3600)
		(void)snprintf(text, sizeof text, "more than the longest time between two runs, such as %lld%s",
			       (long long)(gap / unit + 2),
			       unit == 3600 ? "h" :
			       unit == 60   ? "m" :
					      "s");
	node_answer_invalid(n, r, "expect_ms", text);
	return 1;
}

/* Points the definition to copies of its tasks that node_drop_fields() has changed. DTSS_E_NOMEM. */
static int schedule_drop_fields(const struct dtss_node *n, struct keep *k, struct dtss_schedule *def)
{
	struct dtss_task_spec *tasks = keep_array(k, plan_task_count(def), sizeof *tasks);

	if (tasks == NULL)
		return DTSS_E_NOMEM;
	for (size_t i = 0; i < plan_task_count(def); i++) {
		(void)size_import(&tasks[i], sizeof tasks[i], plan_task(def, i));
		node_drop_fields(n, &tasks[i]);
	}
	def->task = tasks;
	return 0;
}

/* Programs and deploys repeat their definitions, so tasks that are stored already are not refused as probable mistakes. */
static int schedule_keeps_tasks(const struct node_schedule *old, const struct node_schedule *made)
{
	return old != NULL && workflow_version(old) == workflow_version(made);
}

/* Returns 1 if it has refused a schedule that has only times, and none of them in the future. */
static int schedule_refuse_expired(struct dtss_node *n, struct node_request *r, const struct node_schedule *one,
				   int64_t now_ns)
{
	const struct dtss_zone *zone = one->zone != NULL ? &one->zone->zone : NULL;

	if (one->plan.def.signal != NULL || plan_next(&one->plan, zone, now_ns) != INT64_MAX)
		return 0;
	if (one->plan.def.end_ns != 0)
		node_answer_invalid(n, r, "end", "a time after the next run; this schedule would never run");
	else
		node_answer_invalid(n, r, "when", "an expression with at least one run time in the future");
	return 1;
}

static void schedule_put(struct dtss_node *n, struct dtss_time now, struct node_request *r, uint32_t what,
			 const struct dtss_schedule *theirs)
{
	struct dtss_problem problem = { "schedule", "a schedule definition", 0 };
	struct node_schedule *made = NULL, *old;
	const struct node_zone *zone = NULL;
	struct dtss_schedule def;
	size_t at;
	int rc = theirs != NULL ? plan_import(&def, theirs, &problem) : DTSS_E_INVALID;

	if (rc == 0 && schedule_zone(n, now, def.zone, &zone) != 0) {
		problem.field = "zone";
		problem.expected = n->cfg.zone != NULL ? "a time zone that is installed on the scheduler's host" :
							 "UTC, because struct dtss_node_config has no zone callback";
		rc = DTSS_E_INVALID;
	}
	if (rc != 0) {
		node_answer_problem(n, r, rc, &problem);
		return;
	}
	if (node_must_drop_fields(n, def.task, plan_task_count(&def)) && schedule_drop_fields(n, &r->keep, &def) != 0) {
		node_answer(n, r, DTSS_E_NOMEM, 0);
		return;
	}
	old = schedule_find_replaced(n, &def, &at);
	if (schedule_refuse_put(n, r, what, &def, old) || schedule_refuse_caps(n, r, &def) ||
	    schedule_refuse_without_runs(n, r, &def) || node_files_refuse(n, r, def.task, plan_task_count(&def)) ||
	    after_run_check_schedule(n, r, &def, what == DTSS_SCHEDULE_CHECK))
		return;
	if (what != DTSS_SCHEDULE_CHECK && node_admit_refuse_newer(n, now, r, def.task, plan_task_count(&def)))
		return;
	rc = schedule_decode(n, &def, &made);
	if (rc == 0) {
		made->zone = zone;
		if ((!schedule_is_redeployed(r, old, &def) && schedule_refuse_expired(n, r, made, now.wall_ns)) ||
		    schedule_refuse_gap(n, r, made, now.wall_ns) ||
		    (!schedule_keeps_tasks(old, made) &&
		     node_warn_graph(n, r, def.task, plan_task_count(&def), DTSS_GRAPH_ONE_GROUP))) {
			schedule_free(n, made);
			return;
		}
		if (what == DTSS_SCHEDULE_CHECK) {
			schedule_preview(n, now, r, made);
			return;
		}
		if (!(schedule_keeps_tasks(old, made) && same_text(old->plan.def.zone, def.zone)) &&
		    after_run_check_zones(n, now, r, made)) {
			schedule_free(n, made);
			return;
		}
		schedule_keep_project(n, r, old);
		if (old != NULL && r->audit != NULL)
			n->ops->access->schedule_changed(r, &old->plan.def, &made->plan.def);
		rc = r->keep.failed ? DTSS_E_NOMEM : schedule_replace(n, now, made, old, at);
		if (rc != 0)
			schedule_free(n, made);
		else if (r->workflow != NULL && (rc = workflow_describe(n, now, made, r->workflow)) != 0)
			n->torn = 1; /* The definition must not be stored without its parameters. */
		if (rc == 0 && schedule_may_be_declared(r, what, &def))
			n->server->declared(r->sender.guest, now, &made->plan);
	}
	(void)schedule_find(n, def.name, &at);
	if (rc != 0)
		node_answer(n, r, rc, 0);
	else
		schedule_answer(n, now, r, at);
}

static void schedule_remove(struct dtss_node *n, struct dtss_time now, struct node_request *r,
			    struct node_schedule *one, size_t at)
{
	struct node_schedules *all = &n->ops->schedules;
	char name[DTSS_VALUE_NAME_LEN_MAX + 1];
	int rc;

	schedule_value_name(name, "schedule/", one->plan.def.name);
	rc = node_engine_put(n, now, name, NULL, 0);
	schedule_value_name(name, "slots/", one->plan.def.name);
	if (rc == 0 && (rc = node_engine_put(n, now, name, NULL, 0)) != 0)
		n->torn = 1; /* The definition is gone, but the schedule would keep running. */
	if (rc == 0) {
		(void)workflow_describe(n, now, one, NULL); /* One that stays applies only to the same tasks. */
		schedule_skips_delete(n, now, one);
		kept_rights_forget_schedule(n, now, one->plan.def.name);
		schedule_background_forget(n, now, one->plan.def.name);
		schedule_value_name(name, "former/", one->plan.def.name);
		(void)node_engine_attach(n, now, name, NULL, 0); /* One that stays applies only to earlier runs. */
		after_run_outdate(n, one->plan.def.name, INT64_MIN, INT64_MAX, NULL);
		one->plan.def.expect_ms = 0;
		schedule_expect_update(n, now, one, 0);
		schedule_owed_forget(all, one);
		schedule_leave(all, one);
		memmove(all->names + at, all->names + at + 1, (all->count - at) * sizeof *all->names);
		all->changes++;
		run_schedule_changed(n, now, one->plan.def.name, 0);
		schedule_free(n, one);
		r->answer.u.schedules.count = 0;
		if (r->once != NULL)
			node_once_end(n, r);
	}
	node_answer(n, r, rc, node_engine_seq(n));
}

static void schedule_pause(struct dtss_node *n, struct dtss_time now, struct node_request *r, struct node_schedule *one,
			   size_t at, uint32_t paused)
{
	int rc = schedule_settle(n, now, one);

	if (rc == 0 && one->slots.paused != paused) {
		schedule_leave(&n->ops->schedules, one);
		one->slots.paused = paused;
		rc = schedule_save(n, now, one);
		one->slots.paused = rc == 0 ? paused : !paused;
		if (rc == 0)
			schedule_expect_update(n, now, one, 1);
		one->due_ns = now.wall_ns;
		schedule_enter(&n->ops->schedules, one);
	} else if (rc == 0 && paused) {
		rc = schedule_save(n, now, one); /* The response must wait for the batch that pauses further runs. */
	}
	if (rc == 0)
		run_schedule_changed(n, now, one->plan.def.name, (int)paused);
	if (rc != 0)
		node_answer(n, r, rc, 0);
	else
		schedule_answer(n, now, r, at);
}

/* A file that has come for this schedule alone. It stays where it is while a pause lasts, and its agent comes again. */
static void schedule_file(struct dtss_node *n, struct dtss_time now, struct node_request *r, struct node_schedule *one,
			  size_t at, const struct dtss_schedule_request *request)
{
	int rc;

	if (request->payload == NULL || strlen(request->payload) > DTSS_SIGNAL_LEN_MAX) {
		node_answer_invalid(n, r, "payload", "a path of at most 65536 bytes");
		return;
	}
	if (!signal_is_file(one->plan.def.signal) || one->slots.paused) {
		node_answer_error(n, r, DTSS_E_STATE, "name", "a schedule that watches files and is not paused");
		return;
	}
	rc = schedule_submit_file(n, now, one, request->payload);
	if (rc != 0)
		node_answer_engine(n, r, rc, node_engine_seq(n));
	else
		schedule_answer(n, now, r, at);
}

static void schedule_take_signal(struct dtss_node *n, struct dtss_time now, struct node_request *r,
				 const struct dtss_schedule_request *request)
{
	struct dtss_problem full = {
		"signal",
		"fewer pending signals (too many runs are waiting for space in a queue, or for a paused schedule)", 0
	};
	size_t count = 0, tasks = 0;
	int rc;

	if (request->payload != NULL && strlen(request->payload) > DTSS_SIGNAL_LEN_MAX) {
		node_answer_invalid(n, r, "payload", "at most 65536 bytes");
		return;
	}
	rc = schedule_signal_put(n, now, request->name, request->payload, &count, &tasks);
	if (rc == DTSS_E_FULL)
		node_answer_words(r, &full);
	if (rc != 0) {
		node_answer(n, r, rc, 0);
		return;
	}
	r->answer.u.schedules.count = count;
	r->answer.u.schedules.more = (uint32_t)tasks;
	if (r->once != NULL && count + tasks > 0) /* else the same may find somebody later */
		node_once_end(n, r);
	node_answer(n, r, 0, node_engine_seq(n));
}

/* A change is done once if its sender wants that, and who repeats it is told how things stand. */
int schedule_change(struct dtss_node *n, struct dtss_time now, struct node_request *r, const char *name)
{
	size_t at;

	if (n->quiet || r->keep.failed) { /* Without its copy of the key, the request could be done twice. */
		node_answer(n, r, n->quiet ? DTSS_E_NOSPC : DTSS_E_NOMEM, 0);
		return 1;
	}
	if (r->once != NULL && name != NULL && schedule_find(n, name, &at) != NULL)
		schedule_view(n, now, r, at, 1);
	return node_once_begin(n, now, r, 1);
}

/* Returns 1 if it has refused the workflow that came with the request. */
static int schedule_refuse_workflow(struct dtss_node *n, struct node_request *r,
				    const struct dtss_schedule_request *request)
{
	const int defines = schedule_verb_defines(request->what);
	struct dtss_schedule def = { 0 };

	if (defines && request->schedule != NULL && size_import(&def, sizeof def, request->schedule) == 0 &&
	    def.task_count > 0)
		return 0;
	if (schedule_verb_fires(request->what) && r->workflow->source == NULL)
		return 0;
	node_answer_invalid(n, r, "parameters",
			    "only a schedule that runs a workflow can have a source and parameters");
	return 1;
}

/* 1: the request was answered. */
static int schedule_admit(struct dtss_node *n, struct dtss_time now, struct node_request *r,
			  const struct dtss_schedule_request *request)
{
	const char *name = request->schedule != NULL ? request->schedule->name : request->name;

	if (request->what == DTSS_SCHEDULE_GET || request->what == DTSS_SCHEDULE_LIST) {
		r->once = NULL;
		return 0;
	}
	if (request->what == DTSS_SCHEDULE_CHECK)
		r->once = NULL;
	return schedule_change(n, now, r, request->what != DTSS_SCHEDULE_SIGNAL ? name : NULL);
}

void node_schedule_request(struct dtss_node *n, struct dtss_time now, struct node_request *r,
			   const struct dtss_schedule_request *theirs)
{
	const uint64_t watched = n->ops->schedules.watched;
	struct dtss_schedule_request request;
	struct node_schedule *one;
	size_t at;

	if (theirs == NULL || size_import(&request, sizeof request, theirs) != 0) {
		node_answer_invalid(n, r, "schedule", "a request that this library version supports");
		return;
	}
	if ((r->workflow != NULL && schedule_refuse_workflow(n, r, &request)) || schedule_admit(n, now, r, &request))
		return;
	if (schedule_verb_defines(request.what)) {
		schedule_put(n, now, r, request.what, request.schedule);
		schedule_wake_agents(n, watched);
		return;
	}
	if (request.what == DTSS_SCHEDULE_LIST) {
		schedule_list(n, now, r, &request);
		node_answer(n, r, 0, node_engine_seq(n));
		return;
	}
	if (request.name == NULL || request.name[0] == '\0' || strlen(request.name) > DTSS_NAME_LEN_MAX) {
		node_answer_invalid(n, r, "name", "1 to 255 bytes");
		return;
	}
	if (request.what == DTSS_SCHEDULE_SIGNAL) {
		schedule_take_signal(n, now, r, &request);
		return;
	}
	one = schedule_find(n, request.name, &at);
	if (one == NULL ||
	    (request.what == DTSS_SCHEDULE_FILE && request.slot_ns != 0 && one->slots.created_ns != request.slot_ns))
		schedule_missing(n, r); /* or it is another one of that name */
	else if (request.what == DTSS_SCHEDULE_REMOVE)
		schedule_remove(n, now, r, one, at);
	else if (request.what == DTSS_SCHEDULE_PAUSE || request.what == DTSS_SCHEDULE_RESUME)
		schedule_pause(n, now, r, one, at, request.what == DTSS_SCHEDULE_PAUSE);
	else if (schedule_verb_fires(request.what))
		schedule_fire(n, now, r, at, request.slot_ns, request.what == DTSS_SCHEDULE_FIRE_FORCED);
	else if (request.what == DTSS_SCHEDULE_FILE)
		schedule_file(n, now, r, one, at, &request);
	else if (request.what == DTSS_SCHEDULE_GET)
		schedule_get(n, now, r, at);
	else
		node_answer_invalid(n, r, "what", "an enum dtss_schedule_verb value");
	schedule_wake_agents(n, watched);
}

void node_op_schedule(struct dtss_node *n, struct dtss_time now, struct node_request *r,
		      const struct dtss_request *request)
{
	node_schedule_request(n, now, r, request->u.schedule);
}
