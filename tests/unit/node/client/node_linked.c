/* SPDX-License-Identifier: MIT */
/* A node that is linked to another: its programs notice no difference. */
#include <check.h>
#include <string.h>
#include "node/features.h"
#include "support/bridge.h"

Suite *suite_unit_node_linked(void);

static int submit(struct program *p, const char *name, dtss_task_id *ret_id)
{
	struct dtss_task_spec spec = { .size = sizeof spec, .name = name };

	return dtss_node_submit(p->node, bridge_now(p->bridge), &spec, ret_id);
}

/* The next attempt, however long it takes. */
static void take(struct program *p, struct dtss_work *ret_work)
{
	int tries = 10000, rc = 0;

	while (tries-- > 0 && (rc = dtss_node_take(p->node, bridge_now(p->bridge), ret_work)) == 0) {
		dtss_node_step(p->node, bridge_now(p->bridge));
		bridge_pass(p->bridge, 1);
	}
	ck_assert_int_eq(rc, 1);
}

static int finish(struct program *p, const struct dtss_work *work)
{
	return dtss_node_finish(p->node, bridge_now(p->bridge), work->fence, NULL);
}

START_TEST(it_submits_works_and_finishes)
{
	struct program p = { .name = "resize" };
	struct bridge b = { 0 };
	struct dtss_node_info info;
	struct dtss_work work;
	const void *value;
	dtss_task_id id;
	size_t len;

	bridge_open(&b);
	ck_assert_int_eq(bridge_join(&b, &p), 0);
	dtss_node_info(p.node, &info);
	ck_assert_uint_eq(info.state, DTSS_NODE_LEADING);
	ck_assert_str_eq(info.store, "memory");
	ck_assert_int_eq(submit(&p, "a", &id), 0);
	take(&p, &work);
	ck_assert_uint_eq(work.task.v, id.v);
	ck_assert_str_eq(work.spec->name, "a");
	ck_assert_int_eq(dtss_node_recall(p.node, bridge_now(&b), work.fence, "load", &value, &len), 0);
	ck_assert_int_eq(dtss_node_record(p.node, bridge_now(&b), work.fence, "load", "17", 2), 0);
	ck_assert_int_eq(dtss_node_recall(p.node, bridge_now(&b), work.fence, "load", &value, &len), 1);
	ck_assert_mem_eq(value, "17", 2);
	ck_assert_int_eq(dtss_node_result(p.node, bridge_now(&b), work.fence, "42", 2), 0);
	ck_assert_int_eq(finish(&p, &work), 0);
	ck_assert_uint_eq(bridge_state(&b, id), DTSS_TASK_SUCCEEDED);
	bridge_leave(&p);
	bridge_close(&b);
}
END_TEST

START_TEST(what_is_refused_says_why)
{
	struct dtss_task_spec spec = { .size = sizeof spec, .name = "a", .timeout_ms = UINT64_MAX };
	struct dtss_request request = { .size = sizeof request, .type = DTSS_REQUEST_CANCEL, .token = 7 };
	struct dtss_answer answer = { .size = sizeof answer };
	struct program p = { 0 };
	struct bridge b = { 0 };
	dtss_task_id id;

	bridge_open(&b);
	ck_assert_int_eq(bridge_join(&b, &p), 0);
	ck_assert_int_eq(dtss_node_submit(p.node, bridge_now(&b), &spec, &id), DTSS_E_TOO_BIG);
	request.u.task.v = 99;
	ck_assert_int_eq(dtss_node_request(p.node, bridge_now(&b), &request), 0);
	while (dtss_node_answer(p.node, &answer) != 1) {
		dtss_node_step(p.node, bridge_now(&b));
		bridge_pass(&b, 1);
	}
	ck_assert_int_eq(answer.result, DTSS_E_NOT_FOUND);
	ck_assert_uint_eq(answer.token, 7);
	bridge_leave(&p);
	bridge_close(&b);
}
END_TEST

/* Who leads reads on with nothing new, for one that was full: that is no lack of memory. */
START_TEST(to_read_nothing_needs_no_room)
{
	struct dtss_guest_config config = { .size = sizeof config };
	struct dtss_guest *guest;
	struct bridge b = { 0 };

	bridge_open(&b);
	ck_assert_int_eq(dtss_guest_open(&guest, b.lead, &config), 0);
	ck_assert_int_eq(dtss_guest_read(guest, bridge_now(&b), NULL, 0), 0);
	dtss_guest_close(guest, bridge_now(&b), DTSS_GUEST_GONE);
	bridge_close(&b);
}
END_TEST

/* Also those that nobody has set: a program in another language does not know them. */
START_TEST(a_welcome_says_every_time_as_it_is)
{
	struct program p = { .name = "p" };
	struct bridge b = { 0 };

	bridge_open(&b);
	ck_assert_int_eq(bridge_join(&b, &p), 0);
	ck_assert_uint_eq(p.node->linked->heartbeat_ms, DTSS_HEARTBEAT_MS_DEFAULT);
	ck_assert_uint_eq(p.node->linked->kill_grace_ms, DTSS_KILL_GRACE_MS_DEFAULT);
	bridge_leave(&p);
	bridge_close(&b);
}
END_TEST

/* Two that run the same code do not take each other's work. */
START_TEST(each_has_a_name_of_its_own)
{
	struct program p = { .name = "resize" }, q = { .name = "resize" };
	struct bridge b = { 0 };
	struct dtss_work one, two;
	struct dtss_worker_view view = { 0 };
	dtss_task_id id;

	bridge_open(&b);
	ck_assert_int_eq(bridge_join(&b, &p), 0);
	ck_assert_int_eq(bridge_join(&b, &q), 0);
	submit(&p, "a", &id);
	submit(&p, "b", &id);
	take(&p, &one);
	take(&q, &two);
	ck_assert_uint_ne(one.task.v, two.task.v);
	ck_assert_int_eq(dtss_sched_worker_get(dtss_node_sched(b.lead), "resize", &view), 0);
	ck_assert_int_eq(dtss_sched_worker_get(dtss_node_sched(b.lead), "resize-2", &view), 0);
	ck_assert_int_eq(finish(&p, &one), 0);
	ck_assert_int_eq(finish(&q, &two), 0);
	bridge_leave(&q);
	bridge_leave(&p);
	bridge_close(&b);
}
END_TEST

START_TEST(a_name_is_reused_after_its_program_and_the_scheduler_have_exited)
{
	struct bridge b = { 0 };
	struct dtss_worker_view view = { 0 };
	struct dtss_work work;
	dtss_task_id id;

	bridge_open(&b);
	for (int i = 0; i < 3; i++) {
		struct program p = { .name = "cron" };

		ck_assert_int_eq(bridge_join(&b, &p), 0);
		submit(&p, "a", &id);
		take(&p, &work);
		ck_assert_int_eq(finish(&p, &work), 0);
		bridge_leave(&p);
		bridge_pass(&b, 10);
		bridge_kill(&b);
		bridge_start(&b);
	}
	ck_assert_int_eq(dtss_sched_worker_get(dtss_node_sched(b.lead), "cron-2", &view), DTSS_E_NOT_FOUND);
	bridge_close(&b);
}
END_TEST

/* Its process has ended: nobody waits for a lease. */
START_TEST(what_a_dead_program_had_is_free_at_once)
{
	struct program p = { .name = "p" }, q = { .name = "q" };
	struct bridge b = { 0 };
	struct dtss_work work;
	dtss_task_id id;
	uint64_t ns;

	bridge_open(&b);
	ck_assert_int_eq(bridge_join(&b, &p), 0);
	ck_assert_int_eq(bridge_join(&b, &q), 0);
	submit(&q, "a", &id);
	take(&p, &work);
	p.gone = 1;
	bridge_leave(&p);
	ns = b.ns;
	take(&q, &work);
	ck_assert_uint_eq(work.task.v, id.v);
	ck_assert_uint_lt(b.ns - ns, UINT64_C(5000000000)); /* with the backoff of a lost attempt */
	ck_assert_int_eq(finish(&q, &work), 0);
	bridge_leave(&q);
	bridge_close(&b);
}
END_TEST

/* They wait for the store together. */
START_TEST(several_end_at_once)
{
	struct program p = { .name = "p", .slots = 3 };
	uint64_t fences[3], ns;
	struct bridge b = { 0 };
	struct dtss_work work;
	dtss_task_id id;
	int i;

	bridge_open(&b);
	ck_assert_int_eq(bridge_join(&b, &p), 0);
	for (i = 0; i < 3; i++)
		submit(&p, "a", &id);
	for (i = 0; i < 3; i++) {
		take(&p, &work);
		fences[i] = work.fence;
	}
	for (i = 0; i < 3; i++)
		ck_assert_int_eq(dtss_node_end(p.node, bridge_now(&b), fences[i], NULL), DTSS_E_AGAIN);
	ck_assert_int_eq(dtss_node_finish(p.node, bridge_now(&b), fences[0], NULL), 0);
	ns = b.ns;
	for (i = 1; i < 3; i++)
		ck_assert_int_eq(dtss_node_end(p.node, bridge_now(&b), fences[i], NULL), 0);
	ck_assert_uint_eq(b.ns, ns);
	bridge_leave(&p);
	bridge_close(&b);
}
END_TEST

/* A program waits for a task without asking again and again. */
START_TEST(it_hears_what_happens)
{
	struct program p = { .name = "p" }, q = { .name = "q" };
	struct bridge b = { 0 };
	struct dtss_event event;
	struct dtss_work work;
	dtss_task_id id;
	int i, ends = 0;
	uint64_t last = 0;

	bridge_open(&b);
	ck_assert_int_eq(bridge_join(&b, &p), 0);
	ck_assert_int_eq(bridge_join(&b, &q), 0);
	ck_assert_int_eq(dtss_node_event(p.node, &event), 0); /* from here on */
	submit(&p, "a", &id);
	take(&q, &work);
	ck_assert_int_eq(finish(&q, &work), 0);
	b.cut_at = b.bytes + 1; /* it breaks meanwhile */
	for (i = 0; i < 200 && ends == 0; i++) {
		dtss_node_step(p.node, bridge_now(&b));
		while (dtss_node_event(p.node, &event) == 1) {
			ck_assert_msg(last == 0 || event.seq == last + 1, "%d after %d", (int)event.seq, (int)last);
			last = event.seq;
			ends += event.type == DTSS_EVENT_TASK && event.task == id.v && event.to == DTSS_TASK_SUCCEEDED;
		}
		bridge_pass(&b, 1);
	}
	ck_assert_int_eq(ends, 1);
	bridge_leave(&q);
	bridge_leave(&p);
	bridge_close(&b);
}
END_TEST

/* Everything that a program does, once. */
static void whole_life(struct bridge *b)
{
	struct program p = { .name = "p" };
	struct dtss_stats stats = { .size = sizeof stats };
	struct dtss_work work;
	const void *value;
	dtss_task_id id;
	size_t len;

	bridge_open(b);
	ck_assert_int_eq(bridge_join(b, &p), 0);
	ck_assert_int_eq(submit(&p, "a", &id), 0); /* without a key */
	take(&p, &work);
	if (dtss_node_recall(p.node, bridge_now(b), work.fence, "s", &value, &len) == 0)
		ck_assert_int_eq(dtss_node_record(p.node, bridge_now(b), work.fence, "s", "x", 1), 0);
	ck_assert_int_eq(dtss_node_result(p.node, bridge_now(b), work.fence, "42", 2), 0);
	ck_assert_int_eq(finish(&p, &work), 0);
	/* Nobody waits for a heartbeat or a lease. In pieces, each byte of the assignment takes a millisecond. */
	ck_assert_uint_le(b->ns, b->piece == 1 ? UINT64_C(1110000000) : UINT64_C(1100000000));
	bridge_leave(&p);
	if (!b->lead)
		bridge_start(b);
	ck_assert_uint_eq(bridge_state(b, id), DTSS_TASK_SUCCEEDED);
	dtss_sched_stats(dtss_node_sched(b->lead), &stats);
	ck_assert_uint_eq(stats.totals[0], 1); /* it was submitted once ... */
	ck_assert_uint_eq(stats.grants, 1);    /* ... and run once */
	ck_assert_uint_eq(stats.totals[DTSS_TASK_SUCCEEDED], 1);
	bridge_close(b);
}

static void break_everywhere(int kills)
{
	struct bridge calm = { 0 };
	size_t at;

	whole_life(&calm);
	ck_assert_uint_gt(calm.bytes, 500);
	for (at = 1; at <= calm.bytes; at++) {
		struct bridge b = { .cut_at = at, .kills = kills };

		whole_life(&b);
		ck_assert_uint_eq(b.cut_at, 0);
	}
}

START_TEST(a_connection_may_break_at_each_byte)
{
	break_everywhere(0);
}
END_TEST

START_TEST(who_leads_may_die_at_each_byte)
{
	break_everywhere(1);
}
END_TEST

START_TEST(bytes_may_come_one_by_one)
{
	struct bridge b = { .piece = 1 };

	whole_life(&b);
}
END_TEST

static const struct dtss_wire_ops *plain_ops;
static int fault; /* The scheduler recovers from this error just before the next request arrives. */

static int write_after_fault(struct dtss_wire *wire, const void *data, size_t len, size_t *ret_len)
{
	const struct program *p = (const struct program *)wire;

	if (fault != 0 && p->node->linked->state == LINKED_HERE) {
		node_recover(p->bridge->lead, bridge_now(p->bridge), fault);
		fault = 0;
	}
	return plain_ops->write(wire, data, len, ret_len);
}

static int next_result(struct program *p)
{
	struct dtss_answer answer = { .size = sizeof answer };

	for (int left = 1000; dtss_node_answer(p->node, &answer) != 1; left--) {
		ck_assert_int_gt(left, 0);
		dtss_node_step(p->node, bridge_now(p->bridge));
		bridge_pass(p->bridge, 1);
	}
	return answer.result;
}

START_TEST(the_refusal_of_a_resent_request_leaves_its_outcome_unknown)
{
	static const int faults[] = { DTSS_E_AGAIN, DTSS_E_NOSPC }, refusals[] = { DTSS_E_NOT_LEADER, DTSS_E_NOSPC };
	const struct dtss_task_spec spec = { .size = sizeof spec, .name = "a" };
	const struct dtss_request request = { .size = sizeof request,
					      .type = DTSS_REQUEST_SUBMIT,
					      .u.submit = { .specs = &spec, .count = 1 } };
	struct dtss_wire_ops ops;
	struct program p = { 0 };
	struct bridge b = { 0 };

	bridge_open(&b);
	ck_assert_int_eq(bridge_join(&b, &p), 0);
	plain_ops = p.wire.ops;
	ops = *plain_ops;
	ops.write = write_after_fault;
	p.wire.ops = &ops;
	ck_assert_int_eq(dtss_node_request(p.node, bridge_now(&b), &request), 0);
	dtss_node_step(p.node, bridge_now(&b));
	bridge_pass(&b, 1);
	ck_assert_uint_eq(bridge_state(&b, (dtss_task_id){ 1 }), DTSS_TASK_READY);
	ops.hang_up(&p.wire);
	fault = faults[_i];
	ck_assert_int_eq(next_result(&p), DTSS_E_UNKNOWN);
	ck_assert_int_eq(dtss_node_request(p.node, bridge_now(&b), &request), 0);
	ck_assert_int_eq(next_result(&p), refusals[_i]); /* This one was sent only once. */
	bridge_leave(&p);
	bridge_close(&b);
}
END_TEST

/* A program is given a task and closes, three times over, as often as an attempt may be lost. Gives the state after that. */
static uint32_t state_after_three_that_leave(int begin)
{
	struct bridge b = { 0 };
	dtss_task_id id = { 0 };
	struct dtss_work work;
	uint32_t state;

	bridge_open(&b);
	for (int i = 0; i < 3; i++) {
		struct program p = { .name = "p" };

		ck_assert_int_eq(bridge_join(&b, &p), 0);
		if (i == 0)
			ck_assert_int_eq(submit(&p, "a", &id), 0);
		ck_assert_int_eq(dtss_node_slots(p.node, bridge_now(&b), 0), 0);
		ck_assert_int_eq(dtss_node_take(p.node, bridge_now(&b), &work), 0);
		ck_assert_int_eq(dtss_node_slots(p.node, bridge_now(&b), 1), 0);
		dtss_node_step(p.node, bridge_now(&b));
		bridge_pass(&b, 1);
		ck_assert_uint_eq(bridge_state(&b, id), DTSS_TASK_LEASED);
		if (begin)
			take(&p, &work);
		bridge_leave(&p);
		bridge_pass(&b, 2000);
	}
	state = bridge_state(&b, id);
	bridge_close(&b);
	return state;
}

START_TEST(only_what_was_begun_is_lost_when_a_program_closes)
{
	ck_assert_uint_eq(state_after_three_that_leave(0), DTSS_TASK_READY);
	ck_assert_uint_eq(state_after_three_that_leave(1), DTSS_TASK_QUARANTINED);
}
END_TEST

Suite *suite_unit_node_linked(void)
{
	Suite *suite = suite_create("unit/node_linked");
	TCase *tcase = tcase_create("all");

	tcase_add_test(tcase, it_submits_works_and_finishes);
	tcase_add_test(tcase, what_is_refused_says_why);
	tcase_add_test(tcase, to_read_nothing_needs_no_room);
	tcase_add_test(tcase, a_welcome_says_every_time_as_it_is);
	tcase_add_test(tcase, each_has_a_name_of_its_own);
	tcase_add_test(tcase, a_name_is_reused_after_its_program_and_the_scheduler_have_exited);
	tcase_add_test(tcase, what_a_dead_program_had_is_free_at_once);
	tcase_add_test(tcase, several_end_at_once);
	tcase_add_test(tcase, it_hears_what_happens);
	tcase_add_test(tcase, a_connection_may_break_at_each_byte);
	tcase_add_test(tcase, who_leads_may_die_at_each_byte);
	tcase_add_test(tcase, bytes_may_come_one_by_one);
	tcase_add_loop_test(tcase, the_refusal_of_a_resent_request_leaves_its_outcome_unknown, 0, 2);
	tcase_add_test(tcase, only_what_was_begun_is_lost_when_a_program_closes);
	suite_add_tcase(suite, tcase);
	return suite;
}
