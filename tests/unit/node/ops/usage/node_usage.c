/* SPDX-License-Identifier: MIT */
/* S52: the usage totals. */
#include <check.h>
#include <stdio.h>
#include <string.h>
#include "node/ops/usage/ledger.h"
#include "support/fail_mem.h"
#include "support/fixture/node.h"

Suite *suite_unit_node_usage(void);

#define DAY_NS (INT64_C(1000000) * DTSS_USAGE_DAY_MS)
#define BY_ALL (DTSS_USAGE_BY_DAY | DTSS_USAGE_BY_OWNER | DTSS_USAGE_BY_QUEUE)

static const struct dtss_outcome success = { .cause = DTSS_CAUSE_EXIT, .detail = "usage=1KiB,900ms" };
static struct dtss_answer answer;

/* It is one second before midnight. */
static void setup(void)
{
	r = (struct rig){ .accounting = 1 };
	rig_open(&r);
	r.wall_ns = DAY_NS - rig_now(&r).wall_ns % DAY_NS - 1000000000;
}

static int ask_as(const struct dtss_principal *p, struct dtss_usage_query query)
{
	struct dtss_request request = rig_request(DTSS_REQUEST_USAGE);

	query.size = sizeof query;
	request.u.usage = &query;
	request.principal = p;
	return rig_ask(&r, &request, &answer);
}

static const struct dtss_usage_report *report(struct dtss_usage_query query)
{
	ck_assert_int_eq(ask_as(NULL, query), 0);
	return answer.u.usage;
}

static const struct dtss_usage *total(void)
{
	return report((struct dtss_usage_query){ 0 })->total;
}

static struct dtss_work start(const char *owner, const char *queue)
{
	struct dtss_task_spec spec = rig_spec("job");
	struct dtss_work work;

	spec.owner = owner;
	spec.queue = queue;
	(void)rig_local_submit(&r, &spec);
	ck_assert_int_eq(rig_take(&r, &work), 1);
	return work;
}

static void run(const char *owner, const char *queue)
{
	ck_assert_int_eq(rig_finish(&r, start(owner, queue).fence, &success), 0);
}

/* A commit with an unknown outcome makes the node load its store again. */
static void reload(void)
{
	const size_t loads = r.gate->loads;
	struct dtss_request request = rig_request(DTSS_REQUEST_CORDON);

	request.u.worker = "local";
	r.gate->commit = DTSS_E_UNKNOWN;
	ck_assert_int_eq(rig_ask(&r, &request, &answer), DTSS_E_UNKNOWN);
	r.gate->commit = 0;
	rig_pass(&r, 2000);
	ck_assert_uint_gt(r.gate->loads, loads);
}

START_TEST(an_attempt_is_split_at_midnight_and_outlives_its_task)
{
	const uint64_t day = (uint64_t)(rig_now(&r).wall_ns / DAY_NS);
	const struct dtss_work work = start("ann", "q");
	const struct dtss_usage *const *rows;

	rig_pass(&r, 3000);
	ck_assert_uint_eq(total()->wall_ms, 3000);
	ck_assert_ptr_null(dtss_node_usage(r.node, NULL));
	ck_assert_int_eq(rig_finish(&r, work.fence, &success), 0);
	ck_assert_uint_eq(dtss_node_usage(r.node, NULL)->wall_ms, 3000);
	rig_pass(&r, 100);
	ck_assert_int_eq(rig_ask_task(&r, DTSS_REQUEST_REMOVE, work.task, &answer), 0);
	r.node->cfg.accounting = 0; /* A store with totals keeps counting. */
	reload();
	rows = report((struct dtss_usage_query){ .by = BY_ALL })->rows;
	ck_assert_uint_eq(answer.u.usage->count, 2);
	for (uint64_t i = 0; i < 2; i++) {
		ck_assert_uint_eq(rows[i]->day, day + i);
		ck_assert_str_eq(rows[i]->owner, "ann");
		ck_assert_str_eq(rows[i]->queue, "q");
		ck_assert_uint_eq(rows[i]->tasks, 1 - i);
		ck_assert_uint_eq(rows[i]->wall_ms, 1000 * (i + 1));
		ck_assert_uint_eq(rows[i]->cpu_used_ms, 300 * (i + 1));
	}
	ck_assert_uint_eq(report((struct dtss_usage_query){ .since_day = day + 1 })->total->wall_ms, 2000);
	ck_assert_uint_eq(report((struct dtss_usage_query){ .until_day = day + 1 })->total->wall_ms, 1000);
}
END_TEST

START_TEST(the_delay_of_a_report_is_not_usage)
{
	struct dtss_outcome late = { .cause = DTSS_CAUSE_EXIT, .detail = "usage=1KiB,9ms,700ms; a, b" };
	struct dtss_work work = start(NULL, NULL);

	rig_pass(&r, 3000);
	ck_assert_int_eq(rig_finish(&r, work.fence, &late), 0);
	ck_assert_uint_eq(total()->wall_ms, 700);
	ck_assert_uint_eq(total()->cpu_used_ms, 9);
	ck_assert_int_eq(rig_ask_task(&r, DTSS_REQUEST_GET, work.task, &answer), 0);
	ck_assert_str_eq(answer.u.task->attempts[0].outcome.detail, "usage=1KiB,9ms; a, b");
	work = start(NULL, NULL);
	rig_pass(&r, 100);
	late.detail = "usage=1KiB,9ms,999999999999ms"; /* An agent cannot increase the charge. */
	ck_assert_int_eq(rig_finish(&r, work.fence, &late), 0);
	ck_assert_uint_eq(total()->wall_ms, 800);
}
END_TEST

START_TEST(a_step_of_the_clock_is_not_usage)
{
	const struct dtss_work work = start(NULL, NULL);

	r.wall_ns += _i ? 9 * DAY_NS : -9 * DAY_NS;
	rig_pass(&r, 500);
	ck_assert_uint_eq(total()->wall_ms, 500);
	ck_assert_int_eq(rig_finish(&r, work.fence, &success), 0);
	ck_assert_uint_eq(total()->wall_ms, 500);
}
END_TEST

START_TEST(a_client_sees_only_what_it_may_read)
{
	static const char *const queues[] = { "b" };
	struct dtss_principal p = { .size = sizeof p, .name = "ann", .role = DTSS_ROLE_SUBMITTER };

	run("ann", "a");
	run("bob", "b");
	run(NULL, "b");
	(void)start("bob", "a");
	ck_assert_uint_eq(total()->tasks, 4);
	ck_assert_int_eq(ask_as(&p, (struct dtss_usage_query){ .by = DTSS_USAGE_BY_QUEUE }), 0);
	ck_assert_uint_eq(answer.u.usage->total->tasks, 1);
	ck_assert_int_eq(ask_as(&p, (struct dtss_usage_query){ .owner = "bob" }), 0);
	ck_assert_uint_eq(answer.u.usage->count, 0);
	p = (struct dtss_principal){
		.size = sizeof p, .name = "x", .role = DTSS_ROLE_READER, .queues = queues, .queue_count = 1
	};
	ck_assert_int_eq(ask_as(&p, (struct dtss_usage_query){ 0 }), 0);
	ck_assert_uint_eq(answer.u.usage->total->tasks, 2);
	p.role = DTSS_ROLE_WORKER;
	ck_assert_int_eq(ask_as(&p, (struct dtss_usage_query){ 0 }), DTSS_E_DENIED);
	ck_assert_int_eq(ask_as(NULL, (struct dtss_usage_query){ .by = 8 }), DTSS_E_INVALID);
}
END_TEST

START_TEST(many_names_lose_their_labels_but_no_usage)
{
	const unsigned count = 2 * DTSS_USAGE_DAY_ROWS + 5;
	uint64_t counters = 0, tasks = 0;
	char name[16];

	for (unsigned i = 0; i < count; i++) {
		(void)snprintf(name, sizeof name, "n%u", i);
		run(name, "q");
	}
	ck_assert_uint_eq(report((struct dtss_usage_query){ .by = BY_ALL })->count, 2 * DTSS_USAGE_DAY_ROWS + 1);
	ck_assert_uint_eq(total()->tasks, count);
	ck_assert_uint_eq(report((struct dtss_usage_query){ .queue = "q" })->total->tasks, DTSS_USAGE_DAY_ROWS);
	for (const struct dtss_usage *u = NULL; (u = dtss_node_usage(r.node, u)) != NULL; counters++)
		tasks += u->tasks;
	ck_assert_uint_eq(counters, 2 * DTSS_USAGE_COUNTERS + 1);
	ck_assert_uint_eq(tasks, count);
}
END_TEST

START_TEST(the_oldest_days_make_room)
{
	for (int i = 0; i < 5; i++) {
		uint64_t fence;

		r.wall_ns += DAY_NS;
		fence = start(NULL, NULL).fence;
		r.node->store_info.bytes_max = 12288; /* three rows */
		ck_assert_int_eq(rig_finish(&r, fence, &success), 0);
		r.node->store_info.bytes_max = 0;
	}
	reload();
	ck_assert_uint_eq(report((struct dtss_usage_query){ .by = BY_ALL })->count, 3);
	ck_assert_uint_eq(answer.u.usage->rows[0]->day, (uint64_t)(rig_now(&r).wall_ns / DAY_NS) - 3);
}
END_TEST

static int add_part(void *sum, const struct dtss_usage *part)
{
	totals_add(sum, part);
	return 0;
}

START_TEST(huge_amounts_do_not_overflow)
{
	const struct dtss_task_spec spec = rig_spec("job");
	uint8_t bytes[512];
	const struct meter m = { .spec = bytes,
				 .spec_len = dtss_spec_encode(&spec, bytes, sizeof bytes),
				 .granted_ns = INT64_MIN,
				 .ended_ns = INT64_MAX,
				 .cpu_milli = 2000,
				 .gpus = DTSS_RESOURCE_AMOUNT_MAX,
				 .cpu_ms = 999999999999 };
	struct dtss_usage sum = { 0 };

	ck_assert_int_eq(totals_split(&m, add_part, &sum), 0);
	ck_assert_uint_eq(sum.wall_ms, (uint64_t)DTSS_USAGE_ATTEMPT_DAYS * DTSS_USAGE_DAY_MS);
	ck_assert_uint_eq(sum.cpu_reserved_ms, 2 * sum.wall_ms);
	ck_assert_uint_eq(sum.cpu_used_ms, m.cpu_ms);
	ck_assert_uint_eq(sum.gpu_ms, DTSS_USAGE_AMOUNT_MAX);
}
END_TEST

START_TEST(each_allocation_may_fail)
{
	struct dtss_node *const own = r.node;

	for (size_t n = 1, failed = 1; failed; n++) {
		struct fail_mem memory;
		const struct dtss_node_config config = {
			.size = sizeof config, .store = &gate_store_open()->base, .mem = &memory.mem, .accounting = 1
		};
		uint64_t fence;

		fail_mem_init(&memory, 0);
		r.ms = 0;
		ck_assert_int_eq(dtss_node_open(&r.node, &config, rig_now(&r)), 0);
		fence = start("ann", "q").fence;
		rig_pass(&r, 3000);
		memory.fail_at = memory.count + n;
		(void)rig_finish(&r, fence, &success);
		failed = memory.count >= memory.fail_at;
		memory.fail_at = 0;
		(void)rig_finish(&r, fence, &success);
		rig_pass(&r, 10000);
		ck_assert_uint_eq(total()->attempts, 1);
		ck_assert_uint_eq(total()->cpu_used_ms, 900);
		dtss_node_close(r.node);
		ck_assert_uint_eq(memory.blocks, 0);
	}
	r.node = own;
}
END_TEST

Suite *suite_unit_node_usage(void)
{
	Suite *s = suite_create("unit_node_usage");
	TCase *t = tcase_create("usage");

	tcase_set_timeout(t, 60);
	tcase_add_checked_fixture(t, setup, node_teardown);
	tcase_add_test(t, an_attempt_is_split_at_midnight_and_outlives_its_task);
	tcase_add_test(t, the_delay_of_a_report_is_not_usage);
	tcase_add_loop_test(t, a_step_of_the_clock_is_not_usage, 0, 2);
	tcase_add_test(t, a_client_sees_only_what_it_may_read);
	tcase_add_test(t, many_names_lose_their_labels_but_no_usage);
	tcase_add_test(t, the_oldest_days_make_room);
	tcase_add_test(t, huge_amounts_do_not_overflow);
	tcase_add_test(t, each_allocation_may_fail);
	suite_add_tcase(s, t);
	return s;
}
