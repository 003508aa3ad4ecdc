/* SPDX-License-Identifier: MIT */
#include <check.h>
#include "node/kernel/node.h"
#include "store/contract.h"
#include "support/fixture/node.h"

Suite *suite_unit_node_parked(void);

#define LIMIT 2000000
#define KEY_TTL_MS 60000

static const struct dtss_principal ann = { .size = sizeof ann, .name = "ann", .role = DTSS_ROLE_SUBMITTER };
static struct dtss_answer answer;

static int full_info(struct dtss_store *store, struct dtss_store_info *ret_info)
{
	struct dtss_store *inner = ((struct gate_store *)store)->inner;
	const int rc = inner->ops->info(inner, ret_info);

	contract_info_bound(ret_info, LIMIT / 2, LIMIT);
	return rc;
}

/* Pruning then waits a second for the task that has just finished. */
static void fill_store(void)
{
	static struct dtss_store_ops ops;

	ck_assert_int_eq(rig_ask_task(&r, DTSS_REQUEST_CANCEL, rig_submit(&r, "young"), &answer), 0);
	ops = *r.gate->base.ops;
	ops.info = full_info;
	r.gate->base.ops = &ops;
	contract_info_bound(&r.node->store_info, LIMIT / 2, LIMIT);
	rig_step(&r);
}

static uint64_t submit(const struct dtss_task_spec *specs, size_t count)
{
	struct dtss_request request = rig_request(DTSS_REQUEST_SUBMIT);

	request.principal = &ann;
	request.u.submit.specs = specs;
	request.u.submit.count = count;
	const uint64_t token = rig_begin(&r, &request);

	rig_step(&r);
	return token;
}

static int result_of(uint64_t token)
{
	rig_step(&r);
	ck_assert(rig_answered(&r, token, &answer));
	return answer.result;
}

static void fail_commit(dtss_task_id live, int error)
{
	r.gate->commit = error;
	rig_begin(&r, &(struct dtss_request){
			      .size = sizeof(struct dtss_request), .type = DTSS_REQUEST_HOLD, .u.task = live });
	rig_step(&r);
	ck_assert_int_eq(dtss_node_answer(r.node, &answer), 1);
	r.gate->commit = 0;
}

/* Returns a cancelled task with a key. The node has loaded again since, so only the store knows the outcome. */
static struct dtss_task_spec cancelled_before_reload(void)
{
	struct dtss_task_spec spec = rig_spec("keyed");

	spec.key = "k";
	ck_assert_int_eq(result_of(submit(&spec, 1)), 0);
	ck_assert_int_eq(rig_ask_task(&r, DTSS_REQUEST_CANCEL, answer.u.submit.ids[0], &answer), 0);
	fail_commit(rig_submit(&r, "live"), DTSS_E_UNKNOWN);
	rig_pass(&r, NODE_BACKOFF_MS_MIN);
	return spec;
}

START_TEST(a_failed_commit_ends_the_wait)
{
	static const int errors[][2] = { { DTSS_E_NOSPC, DTSS_E_NOSPC },
					 { DTSS_E_IO, DTSS_E_IO },
					 { DTSS_E_EPOCH, DTSS_E_NOT_LEADER } };
	const struct dtss_task_spec spec = rig_spec("new");
	const dtss_task_id live = rig_submit(&r, "live");

	fill_store();
	const uint64_t token = submit(&spec, 1);

	ck_assert(!rig_answered(&r, token, &answer));
	fail_commit(live, errors[_i][0]);
	ck_assert_int_eq(result_of(token), errors[_i][1]);
}
END_TEST

START_TEST(a_shutdown_ends_the_wait)
{
	const struct dtss_task_spec spec = rig_spec("new");

	fill_store();
	const uint64_t token = submit(&spec, 1);

	ck_assert_int_ge(dtss_node_leave(r.node, rig_now(&r), 0), 0);
	ck_assert_int_eq(result_of(token), 0);
}
END_TEST

START_TEST(a_blocking_submission_does_not_wait)
{
	const struct dtss_task_spec spec = rig_spec("new");
	dtss_task_id id;

	fill_store();
	ck_assert_int_eq(dtss_node_submit(r.node, rig_now(&r), &spec, &id), 0);
}
END_TEST

START_TEST(a_repeated_submission_does_not_wait)
{
	const struct dtss_task_spec spec = cancelled_before_reload();

	fill_store();
	ck_assert_int_eq(result_of(submit(&spec, 1)), 0);
}
END_TEST

START_TEST(a_parked_submission_gets_its_warnings)
{
	const struct dtss_task_spec specs[] = { cancelled_before_reload(), rig_spec("new") };

	fill_store();
	const uint64_t token = submit(specs, 2);

	r.node->store_info.bytes = 0;
	ck_assert_int_eq(result_of(token), 0);
	ck_assert_ptr_nonnull(dtss_node_answer_warning(r.node, 0));
	ck_assert_uint_eq(dtss_node_answer_warning(r.node, 0)->reason, DTSS_WARNING_KEY_FAILED);
}
END_TEST

START_TEST(a_key_that_expires_meanwhile_admits_no_foreign_dependency)
{
	rig_close(&r);
	r.sched.key_ttl_ms = KEY_TTL_MS;
	rig_open(&r);
	const struct dtss_after foreign = { .task = rig_submit(&r, "foreign") };
	struct dtss_task_spec spec = cancelled_before_reload();

	spec.after = &foreign;
	spec.after_count = 1;
	r.gate->shut = 1;
	const uint64_t token = submit(&spec, 1);

	r.ms += UINT64_C(2) * KEY_TTL_MS;
	rig_step(&r);
	r.gate->shut = 0;
	ck_assert_int_eq(result_of(token), DTSS_E_UNKNOWN);
	ck_assert_int_eq(result_of(submit(&spec, 1)), DTSS_E_NOT_FOUND);
}
END_TEST

Suite *suite_unit_node_parked(void)
{
	Suite *s = suite_create("unit_node_parked");
	TCase *t = tcase_create("parked");

	tcase_set_timeout(t, 60);
	tcase_add_checked_fixture(t, node_setup, node_teardown);
	tcase_add_loop_test(t, a_failed_commit_ends_the_wait, 0, 3);
	tcase_add_test(t, a_shutdown_ends_the_wait);
	tcase_add_test(t, a_blocking_submission_does_not_wait);
	tcase_add_test(t, a_repeated_submission_does_not_wait);
	tcase_add_test(t, a_parked_submission_gets_its_warnings);
	tcase_add_test(t, a_key_that_expires_meanwhile_admits_no_foreign_dependency);
	suite_add_tcase(s, t);
	return s;
}
