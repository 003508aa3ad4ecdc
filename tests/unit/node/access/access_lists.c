/* SPDX-License-Identifier: MIT */
/* Filtered lists and events have everything that the principal may read, once and in order, and nothing else. */
#include <check.h>
#include <stdio.h>
#include <string.h>
#include "support/callers.h"

Suite *suite_unit_access_lists(void);

#define TASKS 700
#define BATCH ((size_t)50)

/* alice has two runs of tasks in "a", with more of bob's between them than one slice or one page of lookups holds. */
static int is_alices(uint64_t id)
{
	return id > 0 && (id <= BATCH || id > TASKS - BATCH);
}

/* Every other task of alice, and every task of bob, has finished. */
static void fill(void)
{
	const struct dtss_task_query query = { .size = sizeof query, .name = "finished" };
	const struct dtss_many many = { .size = sizeof many, .verb = DTSS_REQUEST_CANCEL, .query = &query };
	struct dtss_task_spec specs[BATCH];

	for (uint64_t first = 1; first <= TASKS; first += BATCH) {
		for (size_t i = 0; i < BATCH; i++) {
			specs[i] = spec_in(is_alices(first) ? "a" : "b");
			specs[i].name = is_alices(first) && i % 2 ? "ready" : "finished";
		}
		ck_assert_int_eq(
			ask_as(is_alices(first) ? &as_alice : &as_bob,
			       (struct dtss_request){ .type = DTSS_REQUEST_SUBMIT, .u.submit = { specs, BATCH } }),
			0);
	}
	ck_assert_int_eq(ask_as(NULL, (struct dtss_request){ .type = DTSS_REQUEST_MANY, .u.many = &many }), 0);
	ck_assert_uint_eq(callers.answer.u.many->done, TASKS - BATCH);
}

static void assert_lists_alices(const struct dtss_principal *p, struct dtss_task_query query)
{
	const int is_newest = query.order == DTSS_ORDER_NEWEST;
	uint64_t last = is_newest ? UINT64_MAX : 0;
	size_t count = 0;

	query.size = sizeof query;
	do {
		ck_assert_int_eq(ask_as(p, (struct dtss_request){ .type = DTSS_REQUEST_FIND, .u.find = &query }), 0);
		ck_assert_uint_le(callers.answer.u.list.count, query.limit);
		for (size_t i = 0; i < callers.answer.u.list.count; i++, count++) {
			const uint64_t id = callers.answer.u.list.tasks[i]->id.v;

			ck_assert(is_alices(id) && (is_newest ? id < last : id > last));
			last = id;
		}
		query.after = callers.answer.u.list.next;
		query.after_ns = callers.answer.u.list.next_ns;
	} while (query.after != 0);
	ck_assert_uint_eq(count, query.since_ns ? BATCH : 2 * BATCH);
}

START_TEST(pages_of_tasks_are_complete)
{
	static const uint32_t limits[] = { 7, BATCH, 1000 };
	struct dtss_principal two_queues = as_alice;

	callers_open(_i);
	fill();
	two_queues.role = DTSS_ROLE_READER;
	for (uint32_t i = 0; i < 6; i++) {
		struct dtss_task_query query = { .limit = limits[i / 2], .order = i % 2 };

		assert_lists_alices(&as_alice, query);
		assert_lists_alices(&as_reader, query);
		assert_lists_alices(&two_queues, query);
		query.owner = "alice";
		assert_lists_alices(&as_operator, query);
		query.since_ns = 1;
		assert_lists_alices(NULL, query);
	}
}
END_TEST

START_TEST(a_foreign_array_is_skipped_as_a_block)
{
	const struct dtss_task_query query = { .size = sizeof query, .limit = 9, .flags = DTSS_FIND_NO_INDICES };
	struct dtss_task_spec spec = spec_in("shared");
	dtss_task_id own;

	callers_open(_i);
	spec.array = "1-3";
	(void)submit_as(&as_bob, &spec);
	own = submit_as(&as_alice, &spec);
	(void)submit_as(&as_bob, &spec);
	ck_assert_int_eq(ask_as(&as_alice, (struct dtss_request){ .type = DTSS_REQUEST_FIND, .u.find = &query }), 0);
	ck_assert_uint_eq(callers.answer.u.list.count, 1);
	ck_assert_uint_eq(callers.answer.u.list.tasks[0]->id.v, own.v);
	own.v = DTSS_ARRAY_TASK(own.v, 1);
	ck_assert_int_eq(ask_task_as(&as_alice, DTSS_REQUEST_GET, own), 0);
	ck_assert_int_eq(ask_task_as(&as_bob, DTSS_REQUEST_CANCEL, own), DTSS_E_NOT_FOUND);
}
END_TEST

/* Pages as a client of any release does, and returns the number of events of alice's tasks. */
static size_t count_events(const struct dtss_principal *p, uint32_t limit)
{
	struct dtss_request request = { .type = DTSS_REQUEST_EVENTS, .u.events.limit = limit };
	const struct dtss_answer *a = &callers.answer;
	size_t count = 0;

	do {
		ck_assert_int_eq(ask_as(p, request), 0);
		for (size_t i = 0; i < a->u.events.count; i++) {
			const struct dtss_event *e = &a->u.events.events[i];

			ck_assert_uint_gt(e->seq, request.u.events.after);
			request.u.events.after = e->seq;
			count += (size_t)is_alices(e->task);
			if (p != NULL && !is_alices(e->task))
				ck_assert(e->type == DTSS_EVENT_VALUE && e->task == 0 &&
					  a->u.events.actors[i] == NULL && i + 1 == a->u.events.count);
		}
	} while (a->u.events.count > 0);
	ck_assert_uint_eq(request.u.events.after, a->u.events.last);
	return count;
}

START_TEST(pages_of_events_are_complete)
{
	size_t all, gets;

	callers_open(_i);
	fill();
	all = count_events(NULL, 0);
	ck_assert_uint_ge(all, 3 * BATCH);
	ck_assert_uint_eq(count_events(&as_alice, 0), all);
	gets = callers.rig.gate->gets;
	ck_assert_uint_eq(count_events(&as_reader, 100), all);
	ck_assert_uint_eq(callers.rig.gate->gets, gets);
	ck_assert_uint_eq(count_events(&as_wa, 0), 0);
}
END_TEST

START_TEST(described_events_have_names)
{
	struct dtss_request request = { .type = DTSS_REQUEST_EVENTS, .describe = 1 };
	const struct dtss_answer *a = &callers.answer;
	size_t count = 0;

	callers_open(CALLERS_IN_PROCESS);
	fill();
	do {
		ck_assert_int_eq(ask_as(NULL, request), 0);
		for (size_t i = 0; i < a->u.events.count; i++) {
			const struct dtss_event_info *info = dtss_node_answer_event(callers.rig.node, i);
			const uint64_t id = a->u.events.events[i].task;

			ck_assert_str_eq(info->name, id == 0                      ? "" :
						     is_alices(id) && id % 2 == 0 ? "ready" :
										    "finished");
			ck_assert_int_eq(dtss_principal_may_event(&as_alice, info), is_alices(id));
			ck_assert_int_eq(dtss_principal_may_event(&as_reader, info), is_alices(id));
			ck_assert_int_eq(dtss_principal_may_event(&as_wa, info), 0);
			request.u.events.after = a->u.events.events[i].seq;
			count++;
		}
		ck_assert_ptr_null(dtss_node_answer_event(callers.rig.node, a->u.events.count));
	} while (a->u.events.count > 0);
	ck_assert_uint_eq(count, a->u.events.last);
	ck_assert_int_eq(ask_as(NULL, (struct dtss_request){ .type = DTSS_REQUEST_EVENTS }), 0);
	ck_assert_ptr_null(dtss_node_answer_event(callers.rig.node, 0));
	request = (struct dtss_request){ .size = sizeof request, .type = DTSS_REQUEST_STATS, .describe = 1 };
	ck_assert_int_eq(dtss_node_request(callers.rig.node, dtss_now(), &request), DTSS_E_INVALID);
}
END_TEST

START_TEST(watchers_get_only_their_own_events)
{
	const struct dtss_principal *const who[] = { &as_alice, &as_bob, &as_operator };
	const struct dtss_task_spec spec = spec_in("shared");
	struct dtss_guest *guests[3];
	dtss_task_id id;

	callers_open(CALLERS_IN_PROCESS);
	id = submit_as(&as_alice, &spec);
	for (size_t i = 0; i < 3; i++) {
		guests[i] = link_as(who[i]);
		ck_assert_int_eq(link_hello(guests[i], "", 0).result, 0);
		link_watch(guests[i], dtss_node_stored(callers.rig.node));
	}
	ck_assert_int_eq(ask_task_as(&as_admin, DTSS_REQUEST_CANCEL, id), 0);
	for (size_t i = 0; i < 3; i++) {
		ck_assert_int_eq(link_response(guests[i]), 0);
		ck_assert_uint_gt(callers.answer.u.events.count, 0);
		ck_assert_uint_eq(callers.answer.u.events.events->task, who[i] == &as_bob ? 0 : id.v);
		ck_assert_uint_eq(callers.answer.u.events.events->to, who[i] == &as_bob ? 0 : DTSS_TASK_CANCELLED);
		link_hang_up(guests[i]);
	}
}
END_TEST

START_TEST(pages_of_groups_and_schedules_are_complete)
{
	struct dtss_task_spec spec = spec_in("shared");
	char name[16];
	const struct dtss_pair group = { DTSS_LABEL_GROUP, name };
	const struct dtss_schedule def = { .size = sizeof def, .name = name, .signal = "go", .task = &spec };

	callers_open(_i);
	spec.labels = &group;
	spec.label_count = 1;
	for (int i = 0; i < 5; i++) {
		const struct dtss_principal *p = i % 2 ? &as_alice : &as_bob;

		snprintf(name, sizeof name, "%d", i);
		(void)submit_as(p, &spec);
		ck_assert_int_eq(ask_schedule_as(p, (struct dtss_schedule_request){ .what = DTSS_SCHEDULE_ADD,
										    .schedule = &def }),
				 0);
	}
	for (int is_first = 1; is_first >= 0; is_first--) {
		const char *after = is_first ? NULL : "1";

		ck_assert_int_eq(ask_as(&as_alice,
					(struct dtss_request){ .type = DTSS_REQUEST_GROUPS, .u.groups = { after, 1 } }),
				 0);
		ck_assert_str_eq(callers.answer.u.groups.groups->name, is_first ? "1" : "3");
		ck_assert_int_eq(callers.answer.u.groups.more, is_first);
		ck_assert_int_eq(ask_schedule_as(&as_alice, (struct dtss_schedule_request){ .what = DTSS_SCHEDULE_LIST,
											    .name = after,
											    .limit = 1 }),
				 0);
		ck_assert_str_eq(callers.answer.u.schedules.views->schedule->name, is_first ? "1" : "3");
		ck_assert_int_eq(callers.answer.u.schedules.more, is_first);
	}
}
END_TEST

/* Like start_on(), but the worker stays connected, and so online. */
static struct dtss_guest *link_running(const struct dtss_principal *worker, dtss_task_id id)
{
	static const char *const tags[] = { DTSS_TAG_RELEASE_2, DTSS_TAG_RELEASE_3 };
	const struct dtss_heartbeat hb = { .name = worker->name, .max_tasks = 1, .tags = tags, .tag_count = 2 };
	struct dtss_guest *guest = link_as(worker);

	ck_assert_int_eq(link_beat(guest, hb, NULL), 0);
	ck_assert_uint_eq(task_unredacted(id)->state, DTSS_TASK_LEASED);
	return guest;
}

START_TEST(statistics_count_only_own_queues)
{
	const struct dtss_task_spec own = spec_in("a"), foreign = spec_in("b");
	struct dtss_stats expected = { .size = sizeof expected, .slots = 1, .used = 1 };
	struct dtss_guest *own_worker, *foreign_worker;

	callers_open(_i);
	(void)finished_as(&as_alice, &own);
	(void)finished_as(&as_bob, &foreign);
	own_worker = link_running(&as_wa, submit_as(&as_alice, &own));
	foreign_worker = link_running(&as_wb, submit_as(&as_bob, &foreign));
	ck_assert_int_eq(ask_as(&as_reader, (struct dtss_request){ .type = DTSS_REQUEST_STATS }), 0);
	expected.live[DTSS_TASK_LEASED] = expected.totals[DTSS_TASK_CANCELLED] = expected.workers[DTSS_WORKER_ONLINE] =
		1;
	expected.totals[0] = 2;
	expected.seq = dtss_node_stored(callers.rig.node);
	expected.epoch = 1;
	ck_assert_mem_eq(callers.answer.u.stats, &expected, sizeof expected);
	link_hang_up(own_worker);
	link_hang_up(foreign_worker);
}
END_TEST

START_TEST(an_explanation_suggests_no_tag_of_a_foreign_worker)
{
	static const char *const offered = "payroll-db", *const asked = "payroll-dc";
	const struct dtss_principal *const workers[] = { &as_wb, &as_wa };
	struct dtss_task_spec spec = spec_in("a");
	dtss_task_id id;

	callers_open(_i);
	spec.tags = &asked;
	spec.tag_count = 1;
	id = submit_as(&as_alice, &spec);
	for (int is_own = 0; is_own < 2; is_own++) {
		struct dtss_guest *guest = link_as(workers[is_own]);

		ck_assert_int_eq(link_beat(guest,
					   (struct dtss_heartbeat){
						   .name = workers[is_own]->name, .tags = &offered, .tag_count = 1 },
					   NULL),
				 0);
		link_hang_up(guest);
		ck_assert_int_eq(ask_task_as(&as_operator, DTSS_REQUEST_EXPLAIN, id), 0);
		ck_assert_ptr_nonnull(strstr(callers.answer.u.explanation->text, offered));
		ck_assert_int_eq(ask_task_as(&as_alice, DTSS_REQUEST_EXPLAIN, id), 0);
		ck_assert_int_eq(strstr(callers.answer.u.explanation->text, offered) != NULL, is_own);
		ck_assert_int_eq(callers.answer.u.explanation->near != NULL, is_own);
	}
}
END_TEST

static void assert_explained(const struct dtss_principal *p, dtss_task_id id, const char *part, uint64_t named)
{
	ck_assert_int_eq(ask_task_as(p, DTSS_REQUEST_EXPLAIN, id), 0);
	ck_assert_msg(strstr(callers.answer.u.explanation->text, part) != NULL, "%s",
		      callers.answer.u.explanation->text);
	ck_assert_uint_eq(callers.answer.u.explanation->task.v, named);
}

START_TEST(an_explanation_names_only_holders_that_the_caller_may_read)
{
	static const struct dtss_resource db = { "db", 2 };
	const struct dtss_limit_settings share = { sizeof share, "db", .fields = DTSS_SHARE_SHARED, .shared = 1 };
	const struct dtss_queue_settings one = { sizeof one, "b", DTSS_SHARE_CONCURRENCY, .concurrency = 1 };
	struct dtss_task_spec in_a = spec_in("a"), in_b = spec_in("b");
	dtss_task_id waiting;

	callers_open(_i);
	ck_assert_int_eq(
		ask_as(NULL, (struct dtss_request){ .type = DTSS_REQUEST_LIMIT_SET, .u.limit_settings = &share }), 0);
	ck_assert_int_eq(
		ask_as(NULL, (struct dtss_request){ .type = DTSS_REQUEST_QUEUE_SET, .u.queue_settings = &one }), 0);
	in_a.concurrency = in_b.concurrency = &db;
	in_a.concurrency_count = in_b.concurrency_count = 1;
	start_on(&as_wb, submit_as(&as_operator, &in_b));
	start_on(&as_wa, submit_as(&as_alice, &in_a));
	waiting = submit_as(&as_alice, &in_a);
	assert_explained(&as_operator, waiting, "held by tasks 2, 1;", 2);
	assert_explained(&as_alice, waiting, "held by tasks 2 and 1 more;", 2);
	assert_explained(&as_reader, waiting, "held by tasks 2 and 1 more;", 2);
	in_b.concurrency_count = 0;
	waiting = submit_as(&as_bob, &in_b);
	assert_explained(&as_bob, waiting, "held by 1 task that you may not read;", 0);
	assert_explained(&as_operator, waiting, "held by task 1;", 1);
}
END_TEST

Suite *suite_unit_access_lists(void)
{
	Suite *suite = suite_create("unit/access_lists");
	TCase *tcase = tcase_create("all");

	tcase_add_checked_fixture(tcase, NULL, callers_close);
	tcase_add_loop_test(tcase, pages_of_tasks_are_complete, 0, CALLERS_WAYS);
	tcase_add_loop_test(tcase, a_foreign_array_is_skipped_as_a_block, 0, CALLERS_WAYS);
	tcase_add_loop_test(tcase, pages_of_events_are_complete, 0, CALLERS_WAYS);
	tcase_add_test(tcase, described_events_have_names);
	tcase_add_test(tcase, watchers_get_only_their_own_events);
	tcase_add_loop_test(tcase, pages_of_groups_and_schedules_are_complete, 0, CALLERS_WAYS);
	tcase_add_loop_test(tcase, statistics_count_only_own_queues, 0, CALLERS_WAYS);
	tcase_add_loop_test(tcase, an_explanation_suggests_no_tag_of_a_foreign_worker, 0, CALLERS_WAYS);
	tcase_add_loop_test(tcase, an_explanation_names_only_holders_that_the_caller_may_read, 0, CALLERS_WAYS);
	suite_add_tcase(suite, tcase);
	return suite;
}
