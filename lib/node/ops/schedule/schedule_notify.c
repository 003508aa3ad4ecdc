/* SPDX-License-Identifier: MIT */
#include "node/ops/schedule/schedule_notify.h"

#include <stdio.h>
#include <string.h>
#include "codec/cut.h"
#include "codec/scope.h"
#include "cron/cron.h"
#include "node/ops/deps/notice.h"

/*
 * S65: a notification about a schedule is in the batch that stores its reason, so there is exactly one, whoever leads. For an
 * overdue schedule, that is the value "expect/NAME": struct expectation as a 64-bit number and a byte.
 */
#define EXPECT_KIND "expect/"
#define EXPECT_BYTES 9
#define OVERDUE_STEP_MAX 1024 /* notifications of one round */
#define OVERDUE_WAITS_MAX 60  /* searches, which are a second apart */
#define NOTIFY_ON(state) (UINT64_C(1) << (state))

/* ---- notifications ---- */

/* Returns the first task with a command whose notify_on is in states, or the number of tasks. Bit 0 stands for no notify_on. */
static size_t notify_find(const struct node_schedule *one, uint64_t states)
{
	size_t i = 0;

	for (const struct dtss_task_spec *task = one->plan.task; i < plan_task_count(&one->plan.def); i++, task++)
		if (task->notify_run != NULL && task->notify_run[0] != '\0' &&
		    (task->notify_on != 0 ? task->notify_on : 1) & states)
			break;
	return i;
}

static int notify_has_command(const struct node_schedule *one, uint64_t states)
{
	return notify_find(one, states) < plan_task_count(&one->plan.def);
}

/* Runs the schedule's command for those states, or else the default command, if any. slot_ns is 0 without a scheduled time. */
static int notify_send(struct dtss_node *n, struct dtss_time now, const struct node_schedule *one, uint64_t states,
		       int64_t slot_ns, struct notice_event event)
{
	const struct timetable t = schedule_timetable(one);
	struct slot_task *task = n->ops->schedules.task;
	const struct dtss_pair times[] = { { "DTSS_SLOT", task->when }, { "DTSS_SLOT_LOCAL", task->local } };

	event.schedule = one->plan.def.name;
	event.is_default = !notify_has_command(one, states);
	if (event.is_default && n->ops->notify_default[0] == '\0')
		return 0;
	event.defined = &one->plan.task[event.is_default ? 0 : notify_find(one, states)];
	slot_task_make(task, &t, (size_t)(event.defined - one->plan.task), slot_ns, NULL);
	task->spec.name = one->plan.def.name;
	task->spec.env = times;
	task->spec.env_count = slot_ns != 0 ? 2 : 0;
	return node_notice_event(n, now, &(struct dtss_task_view){ .spec = &task->spec }, &event);
}

/* A command without notify_on may have been written for an earlier release and expect a task, so the default command runs. */
void schedule_notify_skip(struct dtss_node *n, struct dtss_time now, const struct node_schedule *one,
			  const struct dtss_skip *skip, const char *message)
{
#define NOTIFY_REASON(name, value, text) [value] = (text),
	static const char *const reasons[] = { DTSS_SLOT_MAP(NOTIFY_REASON) };
#undef NOTIFY_REASON
	const struct notice_event event = { .state = "skipped", .cause = reasons[skip->reason], .detail = message };
	/* A run that hangs never fails, so a command for failures does not replace the default command. */
	const int is_wanted =
		!notify_has_command(one, ~UINT64_C(1)) ||
		(skip->reason == DTSS_SLOT_RUNNING && notify_has_command(one, NOTIFY_ON(DTSS_TASK_FAILED)));

	if (notify_has_command(one, NOTIFY_ON(DTSS_TASK_SKIPPED)) ||
	    (is_wanted && !schedule_allows(one, DTSS_WARNING_SKIPPING)))
		n->torn |= notify_send(n, now, one, NOTIFY_ON(DTSS_TASK_SKIPPED), skip->first_ns, event) != 0;
}

int dtss_node_notify_default(struct dtss_node *node, const char *command)
{
	if (!node_is_own(node))
		return DTSS_E_FORKED;
	if (node->cfg.wire != NULL)
		return DTSS_E_UNSUPPORTED;
	if (command != NULL && strlen(command) > DTSS_NOTIFY_DEFAULT_LEN_MAX)
		return DTSS_E_TOO_BIG;
	(void)snprintf(node->ops->notify_default, sizeof node->ops->notify_default, "%s",
		       command != NULL ? command : "");
	return 0;
}

/* ---- overdue schedules ---- */

/* Returns when the schedule becomes overdue, or INT64_MAX. */
static int64_t expect_deadline(const struct node_schedule *one)
{
	const struct dtss_schedule *def = &one->plan.def;
	const int64_t from = def->begin_ns > one->expect.since_ns ? def->begin_ns : one->expect.since_ns;
	const int64_t period = (int64_t)(def->expect_ms * NS_PER_MS);

	if (period == 0 || one->slots.paused || from >= (def->end_ns != 0 ? def->end_ns : INT64_MAX) - period)
		return INT64_MAX;
	return from + period;
}

static void expect_adopt(struct node_schedules *all, struct node_schedule *one, struct expectation expect)
{
	all->expecting = all->expecting + (expect.since_ns != 0) - (one->expect.since_ns != 0);
	all->overdue = all->overdue + (size_t)expect.is_overdue - (size_t)one->expect.is_overdue;
	one->expect = expect;
	one->overdue_waits = 0;
	if (!expect.is_overdue && expect_deadline(one) < all->overdue_ns)
		all->overdue_ns = expect_deadline(one);
}

static int expect_store(struct dtss_node *n, struct dtss_time now, struct node_schedule *one, struct expectation expect)
{
	char name[SCHEDULE_NAME_MAX];
	uint8_t bytes[EXPECT_BYTES];

	if (expect.since_ns == 0 && one->expect.since_ns == 0)
		return 0;
	schedule_value_name(name, EXPECT_KIND, one->plan.def.name);
	wire_add8(wire_add64(bytes, (uint64_t)expect.since_ns), (uint8_t)expect.is_overdue);
	if (node_engine_put(n, now, name, expect.since_ns != 0 ? bytes : NULL,
			    expect.since_ns != 0 ? sizeof bytes : 0) != 0)
		return DTSS_E_NOMEM;
	expect_adopt(&n->ops->schedules, one, expect);
	return 0;
}

static int expect_restart(struct dtss_node *n, struct dtss_time now, struct node_schedule *one)
{
	return expect_store(n, now, one, (struct expectation){ one->plan.def.expect_ms != 0 ? now.wall_ns : 0, 0 });
}

void schedule_expect_update(struct dtss_node *n, struct dtss_time now, struct node_schedule *one, int restarts)
{
	const struct expectation kept = { one->expect.since_ns,
					  one->expect.is_overdue && expect_deadline(one) <= now.wall_ns };

	restarts |= kept.since_ns == 0 || one->plan.def.expect_ms == 0;
	n->torn |= (restarts ? expect_restart(n, now, one) : expect_store(n, now, one, kept)) != 0;
}

void schedule_expect_load(struct dtss_node *n, struct node_schedule *one)
{
	struct expectation expect = { one->slots.created_ns, 0 };
	char name[SCHEDULE_NAME_MAX];
	const void *data;
	size_t len;

	if (one->plan.def.expect_ms == 0)
		return;
	schedule_value_name(name, EXPECT_KIND, one->plan.def.name);
	if (value_get(n->sched, name, &data, &len) == 0 && len >= EXPECT_BYTES) {
		const uint8_t *bytes = data;

		expect.since_ns = (int64_t)wire_next64(&bytes);
		expect.is_overdue = wire_next8(&bytes) != 0;
	}
	expect_adopt(&n->ops->schedules, one, expect);
}

static struct dtss_warning overdue_warning(const struct node_schedule *one)
{
	struct dtss_warning warning = { .reason = DTSS_WARNING_OVERDUE, .subject = DTSS_SUBJECT_SCHEDULE, .count = 1 };
	char name[101], since[SLOT_TEXT_MAX];

	cut_text(name, sizeof name, one->plan.def.name);
	slot_text(since, one->expect.since_ns - one->expect.since_ns % CRON_SECOND_NS);
	(void)snprintf(warning.message, sizeof warning.message,
		       "schedule %s is overdue: it has had no success since %s; look for a run that failed, hangs, "
		       "waits or was left out, or raise --expect",
		       name, since);
	return warning;
}

int schedule_overdue_warning(const struct node_schedule *one, struct dtss_warning *ret_warning)
{
	if (!one->expect.is_overdue || schedule_allows(one, DTSS_WARNING_OVERDUE))
		return 0;
	*ret_warning = overdue_warning(one);
	return 1;
}

void schedule_overdue_show(struct keep *k, const struct node_schedule *one, struct dtss_schedule_status *status)
{
	struct dtss_warning warning;

	if (schedule_overdue_warning(one, &warning))
		schedule_status_warn(k, status, &warning);
}

/* A command that runs only for successes may be the ping of a health check, so it does not qualify. */
static int overdue_begin(struct dtss_node *n, struct dtss_time now, struct node_schedule *one)
{
	const struct dtss_warning warning = overdue_warning(one);
	const uint64_t states = 1 | NOTIFY_ON(DTSS_TASK_FAILED) | NOTIFY_ON(DTSS_TASK_SKIPPED);
	int rc = expect_store(n, now, one, (struct expectation){ one->expect.since_ns, 1 });

	if (rc != 0 || (schedule_allows(one, DTSS_WARNING_OVERDUE) && !notify_has_command(one, states)))
		return rc;
	rc = notify_send(n, now, one, states, 0,
			 (struct notice_event){ .state = "overdue", .detail = warning.message });
	n->torn |= rc != 0;
	return rc;
}

/* A run may have succeeded while there was no leader, so its worker gets a limited time to report that. */
static int overdue_decide(struct dtss_node *n, struct dtss_time now, struct node_schedule *one)
{
	const int rc = one->overdue_waits++ < OVERDUE_WAITS_MAX ? schedule_is_in_doubt(n, now, one) : 0;

	if (rc != 0)
		return rc < 0 ? rc : 0;
	one->is_overdue_unlogged = 1;
	n->ops->schedules.unlogged++;
	return overdue_begin(n, now, one);
}

/* The search visits every schedule, so it is repeated at most once a second. */
int schedules_check_overdue(struct dtss_node *n, struct dtss_time now)
{
	struct node_schedules *all = &n->ops->schedules;
	int64_t next = INT64_MAX;
	int budget = OVERDUE_STEP_MAX, rc = 0;

	if (all->expecting == 0 || now.wall_ns < all->overdue_ns)
		return 0;
	if (node_notices(n, now) != 0 || node_runs_flush(n, now) < 0) /* The successes of the open batch count. */
		return DTSS_E_NOMEM;
	for (size_t i = 0; rc == 0 && i < all->count; i++) {
		struct node_schedule *one = all->names[i];

		if (one->expect.since_ns > now.wall_ns) /* The clock was set back. */
			rc = expect_store(n, now, one, (struct expectation){ now.wall_ns, one->expect.is_overdue });
		else if (!one->expect.is_overdue && expect_deadline(one) <= now.wall_ns && budget-- > 0)
			rc = overdue_decide(n, now, one);
		if (!one->expect.is_overdue && expect_deadline(one) < next)
			next = expect_deadline(one);
	}
	if (rc == 0)
		all->overdue_ns = next > now.wall_ns + CRON_SECOND_NS ? next : now.wall_ns + CRON_SECOND_NS;
	return rc;
}

uint64_t dtss_node_overdue(const struct dtss_node *node)
{
	return node_is_own(node) && node->sched != NULL ? node->ops->schedules.overdue : 0;
}

/* ---- the outcomes of runs ---- */

/* A schedule of another owner may have taken the name since the run began. */
static struct node_schedule *notify_schedule_of(const struct dtss_node *n, const char *name, const char *owner)
{
	struct node_schedule *one = name != NULL ? schedule_find(n, name, &(size_t){ 0 }) : NULL;

	return one != NULL && scope_hash(one->plan.task->owner) == scope_hash(owner) ? one : NULL;
}

int schedule_task_ended(struct dtss_node *n, struct dtss_time now, const struct dtss_task_view *view)
{
	const struct dtss_task_spec *spec = view->spec;
	struct node_schedule *one = notify_schedule_of(n, slot_label(spec, SLOT_LABEL_SCHEDULE), spec->owner);

	if (one == NULL || spec->array_of != 0 || workflow_run_of_label(spec) != 0)
		return 0;
	if (view->state == DTSS_TASK_SUCCEEDED)
		return expect_restart(n, now, one);
	if (view->state == DTSS_TASK_SKIPPED || view->state == DTSS_TASK_CANCELLED ||
	    n->ops->notify_default[0] == '\0' || notice_wanted(spec, view->state))
		return 0;
	return node_notice_event(n, now, view,
				 &(struct notice_event){ .schedule = one->plan.def.name, .is_default = 1 });
}

int schedule_run_ended(struct dtss_node *n, struct dtss_time now, const struct dtss_run *run)
{
	struct node_schedule *one = notify_schedule_of(n, run->schedule, run->owner);
	char detail[DTSS_NAME_LEN_MAX + 64];
	int is_covered = 1;

	if (one != NULL && run->state == DTSS_RUN_SUCCEEDED && run->tasks[DTSS_TASK_SUCCEEDED] > 0)
		return expect_restart(n, now, one);
	for (size_t i = 0; one != NULL && i < plan_task_count(&one->plan.def); i++)
		is_covered &= notice_wanted(&one->plan.task[i], DTSS_TASK_FAILED);
	if (is_covered || run->state != DTSS_RUN_FAILED)
		return 0;
	(void)snprintf(detail, sizeof detail, "run %s has failed", run->name);
	return notify_send(n, now, one, 0, run->scheduled_ns,
			   (struct notice_event){ .state = "failed", .detail = detail });
}
