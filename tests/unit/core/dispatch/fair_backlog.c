/* SPDX-License-Identifier: MIT */
#include <check.h>
#include <dtss.h>
#include <stdio.h>
#include <string.h>

/* S21: fair share with large backlogs. These tests drive the engine directly, without a check after every step. */
Suite *suite_unit_fair_backlog(void);

#define SLOTS_MAX 100

static const struct dtss_time now = { 1000000000, 1700000000000000000 };
static struct dtss_sched *sched;
static struct dtss_report running[SLOTS_MAX];
static size_t running_count;

static void must(int holds)
{
	if (!holds) /* A passing assertion of Check writes to a pipe, which is too slow here. */
		ck_abort_msg("the engine refused a call");
}

static void take_actions(void)
{
	struct dtss_action a;

	while (dtss_sched_next_action(sched, &a)) {
		const struct dtss_event *e = &a.u.event;

		if (a.type != DTSS_ACTION_EVENT || e->type != DTSS_EVENT_TASK || e->to != DTSS_TASK_LEASED)
			continue;
		must(running_count < SLOTS_MAX);
		running[running_count++] = (struct dtss_report){ .size = sizeof running[0],
								 .task = { e->task },
								 .fence = e->fence,
								 .attempt = 1,
								 .kind = DTSS_REPORT_ENDED,
								 .outcome = { .cause = DTSS_CAUSE_EXIT } };
	}
}

static void pump(void)
{
	struct dtss_batch batch;

	do {
		must(dtss_sched_tick(sched, now) == 0);
		while (dtss_sched_batch(sched, &batch))
			dtss_sched_stored(sched, now, batch.last_seq);
		take_actions();
	} while (dtss_sched_next_ns(sched) <= now.mono_ns);
}

static void setup(void)
{
	running_count = 0;
	must(dtss_sched_create(&sched, NULL, dtss_mem_libc()) == 0);
	must(dtss_sched_lead(sched, now, 1) == 0);
}

static void teardown(void)
{
	ck_assert_uint_eq(dtss_sched_check(sched, NULL, 0), 0);
	dtss_sched_destroy(sched);
}

static void join(uint32_t slots)
{
	const struct dtss_heartbeat hb = { .size = sizeof hb,
					   .name = "w",
					   .incarnation = 1,
					   .number = 1,
					   .kind = DTSS_WORKER_AGENT,
					   .max_tasks = slots };

	must(dtss_sched_heartbeat(sched, now, &hb) == 0);
	pump();
}

static void weigh(const char *queue, uint64_t weight)
{
	const struct dtss_queue_settings settings = {
		.size = sizeof settings, .queue = queue, .fields = DTSS_SHARE_WEIGHT, .weight = weight
	};

	must(dtss_sched_queue_set(sched, now, &settings) == 0);
}

/* Returns the ID of the last task. */
static uint64_t submit(const char *queue, const char *fair_key, size_t count)
{
	const struct dtss_task_spec spec = { .size = sizeof spec, .name = "job", .queue = queue, .fair_key = fair_key };
	dtss_task_id id = { 0 };

	while (count-- > 0) {
		must(dtss_sched_submit(sched, now, &spec, &id) == 0);
		if (count % 1000 == 0)
			pump();
	}
	return id.v;
}

/* Ends the task that has run longest, and returns the ID of the task that gets its slot. */
static uint64_t replace_one(void)
{
	size_t before = running_count;

	must(dtss_sched_report(sched, now, &running[0]) == 0);
	memmove(running, running + 1, --running_count * sizeof *running);
	pump();
	must(running_count == before);
	return running[running_count - 1].task.v;
}

START_TEST(behind_100000_tasks_another_tenant_gets_the_next_free_slot)
{
	uint64_t other;

	join(_i == 0 ? 1 : 8);
	submit("shared", "bulk", 100000);
	for (int i = 0; i < 3; i++)
		replace_one();
	other = submit("shared", "other", 1);
	ck_assert_uint_eq(replace_one(), other);
	weigh("team", 1);
	other = submit("team", NULL, 1);
	ck_assert_uint_eq(replace_one(), other);
}
END_TEST

START_TEST(weights_of_1_2_and_5_hold_within_5_percent)
{
	enum { TASKS = 10000 };
	static const uint32_t slots[] = { 1, 8, 16, SLOTS_MAX }, weights[] = { 1, 2, 5 };
	static const char *const queues[] = { "one", "two", "five" };
	uint32_t started[3] = { 0 };

	for (int q = 0; q < 3; q++) {
		weigh(queues[q], weights[q]);
		submit(queues[q], NULL, TASKS);
	}
	join(slots[_i]);
	for (int i = 0; i < TASKS; i++)
		started[(replace_one() - 1) / TASKS]++;
	for (int q = 0; q < 3; q++) {
		ck_assert_uint_ge(started[q], TASKS / 8 * weights[q] * 95 / 100);
		ck_assert_uint_le(started[q], TASKS / 8 * weights[q] * 105 / 100);
	}
}
END_TEST

START_TEST(each_of_20000_tenants_is_served_before_any_is_served_twice)
{
	enum { TENANTS = 20000 };
	char key[16];

	for (int i = 0; i < TENANTS; i++) {
		(void)snprintf(key, sizeof key, "t%d", i);
		submit("shared", key, 2);
	}
	join(8);
	for (int i = 8; i < TENANTS; i++)
		if (replace_one() % 2 == 0)
			ck_abort_msg("a second task started after %d first ones", i);
}
END_TEST

Suite *suite_unit_fair_backlog(void)
{
	Suite *s = suite_create("unit_fair_backlog");
	TCase *c = tcase_create("fair_backlog");

	tcase_add_checked_fixture(c, setup, teardown);
	tcase_add_loop_test(c, behind_100000_tasks_another_tenant_gets_the_next_free_slot, 0, 2);
	tcase_add_loop_test(c, weights_of_1_2_and_5_hold_within_5_percent, 0, 4);
	tcase_add_test(c, each_of_20000_tenants_is_served_before_any_is_served_twice);
	suite_add_tcase(s, c);
	return s;
}
