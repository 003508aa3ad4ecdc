/* SPDX-License-Identifier: MIT */
#include <check.h>
#include <stddef.h>
#include <string.h>
#include "support/codec/codec_samples.h"
#include "support/fail_mem.h"
#include "support/codec/link_samples.h"
#include "support/rig.h"

Suite *suite_unit_answer(void);

static uint8_t bytes[65536];
static struct fail_mem memory;

static struct answer_held *decode(size_t len)
{
	struct answer_held *held = NULL;

	ck_assert_uint_le(len, sizeof bytes);
	fail_mem_init(&memory, 0);
	ck_assert_int_eq(answer_decode(bytes, len, &memory.mem, &held), 0);
	ck_assert_uint_eq(memory.count, 1);
	return held;
}

static struct answer_held *through_bytes(const struct answer_held *sample)
{
	return decode(answer_encode(&sample->answer, sample->links, sample->link_count, 0, bytes, sizeof bytes));
}

static void discard(struct answer_held *held)
{
	answer_free(held, &memory.mem);
	ck_assert_uint_eq(memory.blocks, 0);
}

START_TEST(each_type_comes_back)
{
	const struct answer_held *sample = linked_answer((uint32_t)_i);
	struct answer_held *held;

	ck_assert_int_eq(sample != NULL, link_type_known((uint32_t)_i));
	if (sample == NULL)
		return;
	held = through_bytes(sample);
	link_same_answer(sample, held);
	discard(held);
}
END_TEST

START_TEST(a_queue_policy_comes_back)
{
	struct answer_held sample = *linked_answer(DTSS_REQUEST_QUEUE_SET), *held;
	struct dtss_queue_view view = *sample.answer.u.queue;

	view.policy = (struct dtss_queue_policy){ 0x7ff, 0, { 1, 2, 3, 4, 5, 6, 7, 8, -9, 10, 1 } };
	sample.answer.u.queue = &view;
	held = through_bytes(&sample);
	link_same_answer(&sample, held);
	discard(held);
}
END_TEST

START_TEST(the_health_of_a_queue_comes_back)
{
	struct answer_held sample = *linked_answer(DTSS_REQUEST_QUEUES), *held;
	struct dtss_queue_counts counts = sample.answer.u.queues.queues[0];
	struct dtss_queue_view view = *counts.view;

	view.policy = (struct dtss_queue_policy){ (uint64_t)_i, 0, { _i } };
	view.health = (struct dtss_queue_health){ 1234, 50, 48, 1 };
	counts.view = &view;
	sample.answer.u.queues.queues = &counts;
	held = through_bytes(&sample);
	link_same_answer(&sample, held);
	discard(held);
}
END_TEST

START_TEST(each_refusal_comes_back)
{
	struct answer_held sample = link_refusal((uint32_t)_i), *held;

	held = through_bytes(&sample);
	link_same_answer(&sample, held);
	discard(held);
}
END_TEST

START_TEST(the_reason_for_an_error_comes_back)
{
	struct answer_held sample = link_refusal(DTSS_REQUEST_SUBMIT), *held;

	sample.reason = DTSS_REASON_QUEUE_FULL;
	held = decode(answer_encode_held(&sample, 0, bytes, sizeof bytes));
	link_same_answer(&sample, held);
	ck_assert_uint_eq(held->reason, DTSS_REASON_QUEUE_FULL);
	discard(held);
}
END_TEST

START_TEST(warnings_come_back_with_the_tasks_that_fit)
{
	static const struct dtss_warning warnings[] = {
		{ DTSS_WARNING_KEY_FAILED, DTSS_SUBJECT_SUBMISSION, 0, 7, 3, "about the request" },
		{ DTSS_WARNING_NO_RESULT, DTSS_SUBJECT_TASK, 0, 0, 1, "about the first task" },
		{ DTSS_WARNING_LEFT_FILES, DTSS_SUBJECT_ATTEMPT, 2, 1, 1, "about the second task" }
	};
	struct answer_held sample = *linked_answer(DTSS_REQUEST_LIST), *held;

	sample.links = &(struct dtss_task_links){ .size = sizeof *sample.links, .reason = DTSS_REASON_NO_ITEMS };
	sample.link_count = 1;
	sample.warnings = warnings;
	sample.warning_count = 3;
	for (size_t budget = 0; budget <= 1; budget++) {
		held = decode(answer_encode_held(&sample, budget, bytes, sizeof bytes));
		ck_assert_uint_eq(held->warning_count, 3 - budget);
		for (size_t i = 0; i < held->warning_count; i++) {
			ck_assert_mem_eq(&held->warnings[i], &warnings[i], offsetof(struct dtss_warning, message));
			ck_assert_str_eq(held->warnings[i].message, warnings[i].message);
		}
		ck_assert_uint_eq(held->links[0].warnings, DTSS_WARNING_BIT(DTSS_WARNING_NO_RESULT));
		discard(held);
	}
}
END_TEST

/* What a node has filled in by the time it fails is nobody's business. */
START_TEST(a_refusal_has_only_a_problem)
{
	struct answer_held sample = link_refusal(DTSS_REQUEST_GET), *held;
	const struct dtss_task_view half = { .id = { 42 } };

	sample.answer.u.task = &half;
	held = through_bytes(&sample);
	ck_assert_ptr_null(held->answer.u.task);
	ck_assert_str_eq(held->answer.problem.field, "key");
	discard(held);
}
END_TEST

START_TEST(a_signal_has_a_count_and_nothing_to_show)
{
	struct answer_held *held, sample = { .answer = { .size = sizeof sample.answer,
							 .type = DTSS_REQUEST_SCHEDULE,
							 .u.schedules = { NULL, 7, 1000 } } };

	held = through_bytes(&sample);
	link_same_answer(&sample, held);
	discard(held);
}
END_TEST

/* A later release adds what it has to say behind all else, and sets the next bit. */
START_TEST(news_that_a_program_does_not_know_are_left_out)
{
	const struct answer_held *sample = linked_answer(DTSS_REQUEST_RETRY);
	size_t len = answer_encode(&sample->answer, sample->links, sample->link_count, 0, bytes, sizeof bytes);
	struct answer_held *held;

	bytes[len - 3] |= 1;
	memcpy(bytes + len, "more", 4);
	len += 4;
	wire_store32(bytes + 8, (uint32_t)len);
	wire_seal(bytes, len);
	held = decode(len);
	link_same_answer(sample, held);
	discard(held);
	bytes[len - 7] &= 0xfe; /* but nothing may follow that no bit announces */
	wire_seal(bytes, len);
	ck_assert_int_eq(answer_decode(bytes, len, &memory.mem, &held), DTSS_E_VERSION);
}
END_TEST

START_TEST(how_far_an_array_is_comes_back)
{
	const struct dtss_indices far = { 9, 8, 3, 2, 1, 1 };
	struct answer_held sample = *linked_answer(DTSS_REQUEST_FIND), *held;
	struct dtss_task_links links[2] = { { .size = sizeof links[0] }, { .size = sizeof links[1], .indices = far } };

	sample.links = links;
	sample.link_count = 2;
	held = through_bytes(&sample);
	link_same_answer(&sample, held);
	discard(held);
}
END_TEST

START_TEST(links_are_asked_for_as_from_a_node)
{
	struct answer_held sample = *linked_answer(DTSS_REQUEST_FIND), *held;
	struct dtss_task_links links = { .size = sizeof links };

	sample.link_count = 1; /* an empty one, which takes no bytes */
	held = through_bytes(&sample);
	ck_assert_uint_eq(held->link_count, 0);
	memset(&links.retried_by, 0xff, sizeof links - offsetof(struct dtss_task_links, retried_by));
	ck_assert_int_eq(answer_task_links(held, 1, &links), 0);
	ck_assert_uint_eq(links.retried_by.v, 0);
	ck_assert_int_eq(answer_task_links(held, 2, &links), DTSS_E_NOT_FOUND);
	discard(held);
	held = through_bytes(linked_answer(DTSS_REQUEST_FIND));
	links.size = offsetof(struct dtss_task_links, culprit); /* of an older program */
	links.culprit.v = 7;
	ck_assert_int_eq(answer_task_links(held, 1, &links), 0);
	ck_assert_uint_eq(links.retried_by.v, 51);
	ck_assert_uint_eq(links.culprit.v, 7);
	discard(held);
}
END_TEST

/* ---- what a node answers ---- */

static struct answer_held *of_node(struct rig *r, const struct dtss_answer *answer, size_t budget)
{
	struct dtss_task_links links[16];
	size_t count = 0, len;

	for (; count < 16; count++) {
		links[count].size = sizeof links[count];
		if (dtss_node_answer_links(r->node, count, &links[count]) != 0)
			break;
	}
	len = answer_encode(answer, links, count, budget, bytes, sizeof bytes);
	ck_assert_uint_eq(answer_encode(answer, links, count, budget, NULL, 0), len);
	return decode(len);
}

START_TEST(a_task_of_a_node_comes_back)
{
	struct dtss_answer answer;
	struct answer_held *held, sample;
	struct rig r = { 0 };
	dtss_task_id id;

	rig_open(&r);
	id = rig_history(&r, "build", 3);
	ck_assert_int_eq(rig_ask_task(&r, DTSS_REQUEST_GET, id, &answer), 0);
	held = of_node(&r, &answer, 0);
	sample.answer = answer;
	sample.links = &(struct dtss_task_links){ .size = sizeof *sample.links, .reason = DTSS_REASON_EXIT };
	sample.link_count = 1;
	link_same_answer(&sample, held);
	ck_assert_int_eq(held->answer.u.task->attempts[0].outcome.exit_code, 3);
	discard(held);
	rig_close(&r);
}
END_TEST

/* Asks with what the page before said. Its length is at most the budget, unless a single task is longer. */
static size_t pages(struct rig *r, struct dtss_task_query *query, size_t budget, uint64_t *seen)
{
	struct dtss_request request = rig_request(DTSS_REQUEST_FIND);
	struct answer_held *held;
	struct dtss_answer answer;
	size_t count = 0, i;

	request.u.find = query;
	do {
		ck_assert_int_eq(rig_ask(r, &request, &answer), 0);
		held = of_node(r, &answer, budget);
		ck_assert(held->answer.u.list.count == 1 || wire_load32(bytes + 8) <= budget);
		for (i = 0; i < held->answer.u.list.count; i++)
			seen[count++] = held->answer.u.list.tasks[i]->id.v;
		query->after = held->answer.u.list.next;
		query->after_ns = held->answer.u.list.next_ns;
		discard(held);
	} while (query->after != 0);
	return count;
}

/* By id and by time, in both directions, with every budget: each task once. */
START_TEST(a_page_that_is_cut_goes_on_where_it_ended)
{
	struct dtss_task_query query;
	uint64_t seen[8], i;
	struct rig r = { 0 };
	size_t budget;

	rig_open(&r);
	for (i = 1; i <= 6; i++)
		ck_assert_uint_eq(rig_history(&r, "build", 1).v, i);
	for (budget = 1; budget < 4000; budget += 97) {
		memset(&query, 0, sizeof query);
		query.size = sizeof query;
		query.limit = 5;
		query.order = _i & 1 ? DTSS_ORDER_NEWEST : DTSS_ORDER_OLDEST;
		query.since_ns = _i & 2 ? 1 : 0;
		ck_assert_uint_eq(pages(&r, &query, budget, seen), 6);
		for (i = 0; i < 6; i++)
			ck_assert_uint_eq(seen[i], _i & 1 ? 6 - i : i + 1);
	}
	rig_close(&r);
}
END_TEST

START_TEST(schedules_that_are_left_out_are_more)
{
	struct answer_held sample = *linked_answer(DTSS_REQUEST_SCHEDULE), *held;

	sample.answer.u.schedules.more = 0;
	held = decode(answer_encode(&sample.answer, NULL, 0, 1, bytes, sizeof bytes));
	ck_assert_uint_eq(held->answer.u.schedules.count, 1);
	ck_assert_uint_eq(held->answer.u.schedules.more, 1);
	ck_assert_str_eq(held->answer.u.schedules.views[0].schedule->name, "backup");
	discard(held);
}
END_TEST

START_TEST(what_nobody_would_read_is_refused)
{
	static struct dtss_worker_view workers[5000];
	static const char *tags[DTSS_WORKER_TAGS_MAX];
	struct dtss_answer answer = { .size = sizeof answer, .token = 7, .type = DTSS_REQUEST_WORKERS };
	struct answer_held *held;
	size_t i;

	for (i = 0; i < DTSS_WORKER_TAGS_MAX; i++)
		tags[i] = "0123456789012345678901234567890123456789012345678901234567890123";
	for (i = 0; i < 5000; i++) {
		workers[i].name = "w";
		workers[i].tags = tags;
		workers[i].tag_count = DTSS_WORKER_TAGS_MAX;
	}
	answer.u.workers.workers = workers;
	answer.u.workers.count = 5000;
	held = decode(answer_encode(&answer, NULL, 0, 0, bytes, sizeof bytes));
	ck_assert_uint_eq(held->answer.token, 7);
	ck_assert_int_eq(held->answer.result, DTSS_E_TOO_BIG);
	discard(held);
}
END_TEST

Suite *suite_unit_answer(void)
{
	Suite *suite = suite_create("unit/answer");
	TCase *tc = tcase_create("answer");

	tcase_add_loop_test(tc, each_type_comes_back, 0, LINK_TYPES_END);
	tcase_add_test(tc, a_queue_policy_comes_back);
	tcase_add_loop_test(tc, the_health_of_a_queue_comes_back, 0, 2);
	tcase_add_loop_test(tc, each_refusal_comes_back, 0, LINK_TYPES_END);
	tcase_add_test(tc, the_reason_for_an_error_comes_back);
	tcase_add_test(tc, warnings_come_back_with_the_tasks_that_fit);
	tcase_add_test(tc, a_refusal_has_only_a_problem);
	tcase_add_test(tc, a_signal_has_a_count_and_nothing_to_show);
	tcase_add_test(tc, news_that_a_program_does_not_know_are_left_out);
	tcase_add_test(tc, how_far_an_array_is_comes_back);
	tcase_add_test(tc, links_are_asked_for_as_from_a_node);
	tcase_add_test(tc, a_task_of_a_node_comes_back);
	tcase_add_loop_test(tc, a_page_that_is_cut_goes_on_where_it_ended, 0, 4);
	tcase_add_test(tc, what_nobody_would_read_is_refused);
	tcase_add_test(tc, schedules_that_are_left_out_are_more);
	suite_add_tcase(suite, tc);
	return suite;
}
