/* SPDX-License-Identifier: MIT */
/* A NULL allocator selects dtss_mem_libc(), also in the modules that otherwise never call the C library. */
#include <check.h>
#include <dtss.h>

Suite *suite_unit_default_mem(void);

static unsigned char bytes[4096];

START_TEST(an_agent_and_its_messages)
{
	struct dtss_agent_config cfg = { .size = sizeof cfg, .name = "w", .incarnation = 1 };
	struct dtss_agent_action action;
	struct dtss_message *message;
	struct dtss_agent *agent;
	size_t len;

	ck_assert_int_eq(dtss_agent_create(&agent, &cfg, NULL), 0);
	dtss_agent_tick(agent, dtss_now());
	ck_assert_int_eq(dtss_agent_next_action(agent, &action), 1);
	len = dtss_message_encode(action.u.message, bytes, sizeof bytes);
	ck_assert_int_eq(dtss_message_decode(bytes, len, NULL, &message), 0);
	ck_assert_str_eq(message->u.heartbeat.heartbeat.name, "w");
	dtss_message_free(message, NULL);
	len = dtss_agent_save(agent, bytes, sizeof bytes);
	dtss_agent_destroy(agent);
	ck_assert_int_eq(dtss_agent_restore(&agent, &cfg, NULL, bytes, len), 0);
	dtss_agent_destroy(agent);
}
END_TEST

static struct dtss_record record_of(const struct dtss_batch *batch, uint32_t kind)
{
	size_t i = 0;

	while (i < batch->record_count && batch->records[i].kind != kind)
		i++;
	ck_assert_uint_lt(i, batch->record_count);
	return batch->records[i];
}

START_TEST(an_engine_and_its_records)
{
	struct dtss_task_spec spec = { .size = sizeof spec, .name = "t" }, *decoded;
	struct dtss_batch batch, *copy;
	struct dtss_record_body *body;
	struct dtss_task_view *view;
	struct dtss_record rows[2];
	struct dtss_sched *sched;
	dtss_task_id id;
	size_t used;

	ck_assert_int_eq(dtss_spec_decode(bytes, dtss_spec_encode(&spec, bytes, sizeof bytes), NULL, &decoded), 0);
	ck_assert_str_eq(decoded->name, "t");
	dtss_spec_free(decoded, NULL);

	ck_assert_int_eq(dtss_sched_create(&sched, NULL, NULL), 0);
	ck_assert_int_eq(dtss_sched_lead(sched, dtss_now(), 1), 0);
	ck_assert_int_eq(dtss_sched_submit(sched, dtss_now(), &spec, &id), 0);
	ck_assert_int_eq(dtss_sched_batch(sched, &batch), 1);
	ck_assert_int_eq(dtss_batch_decode(bytes, dtss_batch_encode(&batch, bytes, sizeof bytes), NULL, &copy), 0);
	rows[0] = record_of(copy, DTSS_RECORD_TASK);
	rows[1] = record_of(copy, DTSS_RECORD_SPEC);
	ck_assert_int_eq(dtss_record_decode(rows[0].data, rows[0].len, NULL, &body), 0);
	dtss_record_free(body, NULL);
	ck_assert_int_eq(dtss_task_view_decode(rows, 2, NULL, &view, &used), 0);
	ck_assert_str_eq(view->spec->name, "t");
	dtss_task_view_free(view, NULL);
	dtss_batch_free(copy, NULL);
	dtss_sched_destroy(sched);
}
END_TEST

Suite *suite_unit_default_mem(void)
{
	Suite *suite = suite_create("unit/default_mem");
	TCase *tc = tcase_create("default_mem");

	tcase_add_test(tc, an_agent_and_its_messages);
	tcase_add_test(tc, an_engine_and_its_records);
	suite_add_tcase(suite, tc);
	return suite;
}
