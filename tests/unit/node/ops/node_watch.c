/* SPDX-License-Identifier: MIT */
#include <check.h>
#include <string.h>
#include "support/fixture/node.h"

Suite *suite_unit_node_watch(void);

static int watch(uint64_t after, uint32_t limit, struct dtss_answer *ret_answer)
{
	struct dtss_request request = rig_request(DTSS_REQUEST_EVENTS);

	request.u.events.after = after;
	request.u.events.limit = limit;
	return rig_ask(&r, &request, ret_answer);
}

START_TEST(whoever_watches_sees_each_event_once)
{
	struct dtss_answer answer;
	uint64_t seq = 0, last = 0;
	size_t i;

	rig_history(&r, "a", 0);
	rig_submit(&r, "b");
	do {
		ck_assert_int_eq(watch(seq, 3, &answer), 0);
		ck_assert_uint_le(answer.u.events.count, 3);
		for (i = 0; i < answer.u.events.count; i++)
			ck_assert_uint_eq(answer.u.events.events[i].seq, ++seq);
		last = answer.u.events.last;
	} while (answer.u.events.count > 0);
	ck_assert_uint_eq(seq, last);
	ck_assert_uint_eq(seq, dtss_node_stored(r.node));
	ck_assert_uint_gt(seq, 6);
}
END_TEST

START_TEST(what_cannot_be_told_is_refused)
{
	struct dtss_answer answer;

	ck_assert_int_eq(watch(99, 0, &answer), DTSS_E_COMPACTED); /* of another store */
	ck_assert_int_eq(watch(0, DTSS_EVENTS_MAX + 1, &answer), DTSS_E_INVALID);
	ck_assert_str_eq(answer.problem.field, "limit");
}
END_TEST

static uint64_t submit_as(const char *name, uint64_t after, const char *actor)
{
	struct dtss_request request = rig_request(DTSS_REQUEST_SUBMIT);
	struct dtss_task_spec spec = rig_spec(name);
	struct dtss_after parent = { .task = { after } };
	struct dtss_answer answer;

	spec.after = &parent;
	spec.after_count = after > 0;
	request.u.submit.specs = &spec;
	request.u.submit.count = 1;
	request.actor = actor;
	ck_assert_int_eq(rig_ask(&r, &request, &answer), 0);
	return answer.u.submit.ids[0].v;
}

/* Who caused the first event of that task. */
static const char *who(uint64_t task)
{
	static char name[DTSS_ACTOR_LEN_MAX + 1];
	struct dtss_answer answer;
	size_t i;

	ck_assert_int_eq(watch(0, 0, &answer), 0);
	for (i = 0; i < answer.u.events.count && answer.u.events.events[i].task != task; i++)
		;
	ck_assert_uint_lt(i, answer.u.events.count);
	return answer.u.events.actors[i] != NULL ? strcpy(name, answer.u.events.actors[i]) : "";
}

/* Also for one that waits for a finished task, of which the store must be asked first. */
START_TEST(each_event_has_the_name_of_who_caused_it)
{
	uint64_t old, ids[4];

	old = rig_history(&r, "a", 0).v;
	ids[0] = submit_as("b", 0, "ann");
	ids[1] = submit_as("c", 0, NULL);
	ids[2] = submit_as("d", old, "bob");
	ids[3] = submit_as("e", 0, "ann");
	ck_assert_str_eq(who(ids[0]), "ann");
	ck_assert_str_eq(who(ids[1]), "");
	ck_assert_str_eq(who(ids[2]), "bob");
	ck_assert_str_eq(who(ids[3]), "ann");
}
END_TEST

Suite *suite_unit_node_watch(void)
{
	Suite *s = suite_create("unit/node_watch");
	TCase *tc = tcase_create("watch");

	tcase_add_checked_fixture(tc, node_setup, node_teardown);
	tcase_add_test(tc, whoever_watches_sees_each_event_once);
	tcase_add_test(tc, what_cannot_be_told_is_refused);
	tcase_add_test(tc, each_event_has_the_name_of_who_caused_it);
	suite_add_tcase(s, tc);
	return s;
}
