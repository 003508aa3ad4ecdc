/* SPDX-License-Identifier: MIT */
/* A node works with a wrapper that was written for release 0.3, whatever that wrapper does with an unknown operation. */
#include <check.h>
#include <dtss.h>

Suite *suite_unit_store_wrapper(void);

enum manner { FORWARDS, REJECTS, FAILS_LATER, MANNERS };

static enum manner manner;
static const struct dtss_store_ops *inner;
static struct dtss_store_done failure; /* Its size is 0 unless it is due. */

static int wrapper_submit(struct dtss_store *store, const struct dtss_store_op *op, uint64_t token)
{
	if (op->type <= DTSS_STORE_IMPORT || manner == FORWARDS)
		return inner->submit(store, op, token);
	if (manner == REJECTS)
		return DTSS_E_INVALID;
	failure = (struct dtss_store_done){
		.size = sizeof failure, .token = token, .type = op->type, .result = DTSS_E_INVALID
	};
	return 0;
}

static int wrapper_poll(struct dtss_store *store, struct dtss_store_done *ret_done)
{
	if (failure.size == 0)
		return inner->poll(store, ret_done);
	*ret_done = failure;
	failure.size = 0;
	return 1;
}

static int ask(struct dtss_node *node, struct dtss_request request)
{
	struct dtss_answer answer = { .size = sizeof answer };

	request.size = sizeof request;
	ck_assert_int_eq(dtss_node_request(node, dtss_now(), &request), 0);
	while (dtss_node_answer(node, &answer) != 1)
		ck_assert_int_ge(dtss_node_step(node, dtss_now()), 0);
	return answer.result;
}

START_TEST(a_scheduled_workflow_is_backfilled_once)
{
	const struct dtss_task_spec task = { .size = sizeof task, .name = "a" };
	const struct dtss_schedule def = {
		.size = sizeof def, .name = "x", .when = "@daily", .task = &task, .task_count = 1
	};
	const struct dtss_schedule_request put = { sizeof put, DTSS_SCHEDULE_PUT, .schedule = &def };
	const struct dtss_schedule_request fire = { sizeof fire, DTSS_SCHEDULE_FIRE, .name = "x",
						    .slot_ns = INT64_C(1577836800000000000) };
	const struct dtss_run_request list = { sizeof list, DTSS_RUNS_LIST, .limit = 1 };
	struct dtss_node_config config = { .size = sizeof config };
	struct dtss_store_ops ops;
	struct dtss_node *node;

	manner = (enum manner)_i;
	ck_assert_int_eq(dtss_memory_open(&config.store, NULL), 0);
	inner = config.store->ops;
	ops = *inner;
	ops.submit = wrapper_submit;
	ops.poll = wrapper_poll;
	config.store->ops = &ops;
	ck_assert_int_eq(dtss_node_open(&node, &config, dtss_now()), 0);
	ck_assert_int_eq(ask(node, (struct dtss_request){ .type = DTSS_REQUEST_SCHEDULE, .u.schedule = &put }), 0);
	for (int again = 0; again < 2; again++)
		ck_assert_int_eq(ask(node, (struct dtss_request){ .type = DTSS_REQUEST_SCHEDULE, .u.schedule = &fire }),
				 again ? DTSS_E_CONFLICT : 0);
	ck_assert_int_eq(ask(node, (struct dtss_request){ .type = DTSS_REQUEST_RUNS, .u.runs = &list }),
			 manner == FORWARDS ? 0 : DTSS_E_UNSUPPORTED);
	dtss_node_close(node);
}
END_TEST

Suite *suite_unit_store_wrapper(void)
{
	Suite *suite = suite_create("unit/store_wrapper");
	TCase *tcase = tcase_create("all");

	tcase_add_loop_test(tcase, a_scheduled_workflow_is_backfilled_once, 0, MANNERS);
	suite_add_tcase(suite, tcase);
	return suite;
}
