/* SPDX-License-Identifier: MIT */
#include "core/engine.h"

/*
 * P11: instants are noted by the wall clock, for people, who read durations off them as differences. When that clock was set
 * since the earlier ones of a task were noted, those move along as soon as a later one is noted beside them:
 *
 *      noted    started 12:00:00        the clock goes back a day        ended 12:00:06, a day earlier
 *      told     started 12:00:00, a day earlier                          ended 12:00:06
 *
 * How far it jumped, the monotonic clock tells. Tasks keep which offset between the two their instants belong to.
 */
#define WALL_JUMP_MS 1000 /* less is what clocks are corrected by all the time */

static int wall_jumped(const struct dtss_sched *s, struct dtss_time now)
{
	uint64_t least = WALL_JUMP_MS * NS_PER_MS, offset = (uint64_t)now.wall_ns - now.mono_ns;

	return offset - s->wall_offset + least - 1 > 2 * (least - 1);
}

uint64_t wall_offset_at(const struct dtss_sched *s, struct dtss_time now)
{
	return wall_jumped(s, now) ? (uint64_t)now.wall_ns - now.mono_ns : s->wall_offset;
}

/* not_before follows the wall clock: those who wait for it wait anew. */
void wall_follow(struct dtss_sched *s, struct dtss_time now)
{
	struct task *t;

	DTSS_ASSERT(s->epoch > 0);
	DTSS_ASSERT(s->stats.live[DTSS_TASK_DELAYED] <= s->task_count);
	if (!wall_jumped(s, now))
		return;
	s->wall_offset = (uint64_t)now.wall_ns - now.mono_ns;
	if (!s->stats.live[DTSS_TASK_DELAYED])
		return;
	for (t = ids_next(&s->tasks, 0); t; t = ids_next(&s->tasks, t->ready.id))
		if (t->state == DTSS_TASK_DELAYED && t->not_before_ns)
			task_arm(s, now, t);
}

static int64_t wall_move(int64_t at_ns, uint64_t jump_ns)
{
	return at_ns ? (int64_t)((uint64_t)at_ns + jump_ns) : 0;
}

/* What is noted beside another is never earlier: that holds for corrections too small to be jumps. */
static void wall_settle(int64_t *at_ns, uint64_t jump_ns, int64_t now_ns)
{
	*at_ns = wall_move(*at_ns, jump_ns);
	if (*at_ns > now_ns)
		*at_ns = now_ns;
}

/* Is nothing of the task later than now? So it is but for a clock that was set. */
static int wall_is_settled(const struct task *t, const struct attempt *a, int64_t now_ns)
{
	return t->created_ns <= now_ns && t->started_ns <= now_ns &&
	       (!a || (a->granted_ns <= now_ns && a->started_ns <= now_ns));
}

static void wall_catch_up(struct dtss_sched *s, struct dtss_time now, struct task *t, struct attempt *a)
{
	uint64_t jump;

	DTSS_ASSERT(t->tries != NULL);
	DTSS_ASSERT(a == task_live(t));
	wall_follow(s, now);
	jump = t->attempt_count ? s->wall_offset - t->tries->wall_offset : 0;
	t->tries->wall_offset = s->wall_offset;
	if (!dtss_task_state_terminal(t->state)) { /* S10: what has ended stays as it is */
		wall_settle(&t->created_ns, jump, now.wall_ns);
		wall_settle(&t->started_ns, jump, now.wall_ns);
	}
	if (!a)
		return;
	wall_settle(&a->granted_ns, jump, now.wall_ns);
	wall_settle(&a->started_ns, jump, now.wall_ns);
}

void wall_note(struct dtss_sched *s, struct dtss_time now, struct task *t)
{
	struct attempt *a = task_live(t);

	DTSS_ASSERT(t->tries != NULL);
	if (!t->attempt_count)
		t->tries->wall_offset = s->wall_offset;
	if (wall_jumped(s, now))
		wall_catch_up(s, now, t, a);
	else if (t->tries->wall_offset != s->wall_offset || !wall_is_settled(t, a, now.wall_ns))
		wall_catch_up(s, now, t, a);
	DTSS_ASSERT(t->tries->wall_offset == s->wall_offset);
}

/* Nobody knows what the clock did while no scheduler ran; but nothing began later than now. */
void wall_lead(const struct dtss_sched *s, struct dtss_time now, struct task *t)
{
	const struct attempt *a = task_live(t);
	int64_t latest_ns = t->started_ns;

	DTSS_ASSERT(t->tries != NULL);
	DTSS_ASSERT(s->wall_offset == (uint64_t)now.wall_ns - now.mono_ns);
	if (a && a->granted_ns > latest_ns)
		latest_ns = a->granted_ns;
	if (a && a->started_ns > latest_ns)
		latest_ns = a->started_ns;
	t->tries->wall_offset = s->wall_offset;
	if (latest_ns > now.wall_ns)
		t->tries->wall_offset += (uint64_t)latest_ns - (uint64_t)now.wall_ns;
}

void wall_view(const struct dtss_sched *s, const struct task *t, struct dtss_task_view *v,
	       struct dtss_attempt_view *attempts)
{
	uint64_t jump = s->epoch && t->tries ? s->wall_offset - t->tries->wall_offset : 0;

	if (!jump || !task_live(t))
		return;
	attempts[t->attempt_count - 1].granted_ns = wall_move(attempts[t->attempt_count - 1].granted_ns, jump);
	attempts[t->attempt_count - 1].started_ns = wall_move(attempts[t->attempt_count - 1].started_ns, jump);
	if (dtss_task_state_terminal(t->state))
		return;
	v->created_ns = wall_move(v->created_ns, jump);
	v->started_ns = wall_move(v->started_ns, jump);
}
