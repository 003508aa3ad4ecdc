/* SPDX-License-Identifier: MIT */
#include <check.h>
#include <stdio.h>
#include <string.h>
#include "support/fixture/engine.h"

Suite *suite_unit_task_container(void);

#define DIGEST "sha256:0123456789abcdef0123456789abcdef"

static const struct dtss_task_spec container = { .size = sizeof container, .image = "debian:12" };

static void add_tag(struct engine_agent *a, const char *tag)
{
	a->tags[a->tag_count++] = tag;
	ck_assert_int_eq(engine_beat(&e, a), 0);
}

static struct engine_agent *join_with_engine(const char *name)
{
	struct engine_agent *a = engine_join(&e, name, 8, DTSS_TAG_RELEASE_3);

	add_tag(a, DTSS_TAG_CONTAINERS);
	return a;
}

static dtss_task_id submit(const struct dtss_task_spec *spec)
{
	dtss_task_id id = engine_submit(&e, spec);

	engine_pump(&e);
	return id;
}

static void assert_waits(dtss_task_id id, const char *words)
{
	ck_assert_uint_eq(engine_state(&e, id), DTSS_TASK_READY);
	ck_assert_msg(strstr(engine_text(&e, id), words) != NULL, "%s", engine_text(&e, id));
}

/* S21 */
START_TEST(only_an_agent_whose_engine_works_now_gets_the_task)
{
	struct engine_agent *a = engine_join(&e, "a", 8, DTSS_TAG_RELEASE_3);
	dtss_task_id id;

	add_tag(a, DTSS_TAG_TAKES_COMMANDS);
	(void)engine_join(&e, "of 0.2", 8, DTSS_TAG_RELEASE_2);
	(void)engine_join(&e, "in process", 8, DTSS_TAG_RELEASE_3);
	id = submit(&container);
	assert_waits(id, "no agent has a working container engine");
	add_tag(a, DTSS_TAG_CONTAINERS);
	ck_assert_ptr_eq(engine_holder(&e, id), a);
	a->tag_count--;
	ck_assert_int_eq(engine_beat(&e, a), 0);
	ck_assert_uint_eq(engine_state(&e, id), DTSS_TASK_LEASED);
	assert_waits(submit(&container), "no agent has a working container engine");
}
END_TEST

START_TEST(an_agent_of_0_2_does_not_get_it_even_with_the_tag)
{
	add_tag(engine_join(&e, "old", 8, DTSS_TAG_RELEASE_2), DTSS_TAG_CONTAINERS);
	assert_waits(submit(&container), "an agent of release 3");
}
END_TEST

START_TEST(volumes_and_the_host_network_need_an_agent_that_allows_them)
{
	struct engine_agent *a = join_with_engine("a");
	struct dtss_task_spec spec = container;
	dtss_task_id id;

	spec.network = DTSS_NETWORK_HOST;
	spec.volumes = (const char *const[]){ "/a:/a" };
	spec.volume_count = 1;
	id = submit(&spec);
	assert_waits(id, "run dtss-agent with --allow-host-network");
	add_tag(a, DTSS_TAG_HOST_NETWORK);
	assert_waits(id, "run dtss-agent with --allow-volume");
	add_tag(join_with_engine("b"), DTSS_TAG_VOLUMES);
	assert_waits(id, "worker \"a\" has the required tags, but allows no volumes");
	add_tag(a, DTSS_TAG_VOLUMES);
	ck_assert_ptr_eq(engine_holder(&e, id), a);
}
END_TEST

START_TEST(why_names_the_tagged_worker_that_has_no_engine)
{
	struct dtss_task_spec spec = container;

	(void)join_with_engine("a");
	add_tag(engine_join(&e, "b", 8, DTSS_TAG_RELEASE_3), "gpu");
	spec.tags = (const char *const[]){ "gpu" };
	spec.tag_count = 1;
	assert_waits(submit(&spec), "worker \"b\" has the required tags, but no working container engine");
}
END_TEST

START_TEST(a_pull_may_outlast_the_start_confirmation)
{
	dtss_task_id id;

	(void)join_with_engine("a");
	id = submit(&container);
	engine_pass(&e, DTSS_PULL_MS_MAX);
	ck_assert_uint_eq(engine_view(&e, id).attempts[0].state, DTSS_ATTEMPT_LEASED);
	ck_assert_ptr_nonnull(strstr(engine_text(&e, id), "pulling the image"));
	engine_pass(&e, (uint64_t)DTSS_START_CONFIRM_MS_DEFAULT + 5000);
	ck_assert_uint_eq(engine_view(&e, id).attempts[0].outcome.cause, DTSS_CAUSE_REJECTED);
}
END_TEST

START_TEST(a_file_transfer_may_outlast_the_start_confirmation_and_the_timeout)
{
	struct dtss_task_spec spec = engine_spec("producer");
	dtss_task_id id, consumer, plain;

	add_tag(engine_join(&e, "a", 8, DTSS_TAG_RELEASE_4), DTSS_TAG_FILES);
	spec.argv = spec.artifacts = (const char *const[]){ "out" };
	spec.argc = spec.artifact_count = spec.timeout_ms = 1;
	id = submit(&spec);
	ck_assert_int_eq(engine_started(&e, id), 0);
	engine_pass(&e, 3600000);
	consumer = engine_after(&e, "consumer", id);
	ck_assert_int_eq(engine_exit(&e, id, 0), 0);
	plain = engine_task(&e, "plain");
	engine_pass(&e, 3600000);
	ck_assert_uint_eq(engine_view(&e, consumer).attempts[0].state, DTSS_ATTEMPT_LEASED);
	ck_assert_uint_eq(engine_view(&e, plain).attempts[0].outcome.cause, DTSS_CAUSE_REJECTED);
}
END_TEST

START_TEST(a_task_may_require_every_kind_of_tag_at_once)
{
	char names[DTSS_TASK_TAGS_MAX][16];
	const char *tags[DTSS_TASK_TAGS_MAX];
	struct dtss_task_spec spec = container;

	for (int i = 0; i < DTSS_TASK_TAGS_MAX; i++) {
		(void)snprintf(names[i], sizeof names[i], "t%d", i);
		tags[i] = names[i];
	}
	spec.tags = tags;
	spec.tag_count = DTSS_TASK_TAGS_MAX;
	spec.user = "u";
	spec.secrets = (const char *const[]){ "KEY" };
	spec.volumes = (const char *const[]){ "/a:/a" };
	spec.secret_count = spec.volume_count = 1;
	spec.network = DTSS_NETWORK_HOST;
	(void)join_with_engine("a");
	(void)submit(&spec);
	assert_waits(submit(&spec), "--allow-host-network");
}
END_TEST

static void start_with_digest(dtss_task_id id)
{
	const struct dtss_report report = { .size = sizeof report,
					    .task = id,
					    .fence = engine_fence(&e, id),
					    .attempt = engine_attempt(&e, id),
					    .kind = DTSS_REPORT_STARTED,
					    .outcome.detail = "image_digest=" DIGEST "; only for the end" };

	ck_assert_int_eq(dtss_sched_report(e.s, e.now, &report), 0);
	engine_pump(&e);
}

static const char *first_detail(dtss_task_id id)
{
	return engine_view(&e, id).attempts[0].outcome.detail;
}

START_TEST(the_digest_survives_a_restart_and_the_loss_of_the_worker)
{
	struct engine_agent *a = join_with_engine("a");
	dtss_task_id id = submit(&container);

	start_with_digest(id);
	(_i == 0 ? engine_restart : engine_takeover)(&e);
	ck_assert_str_eq(first_detail(id), "image_digest=" DIGEST);
	a->silent = 1;
	engine_pass(&e, (uint64_t)2 * DTSS_LEASE_MS_DEFAULT);
	ck_assert_uint_eq(engine_view(&e, id).attempts[0].outcome.cause, DTSS_CAUSE_LOST);
	ck_assert_str_eq(first_detail(id), "image_digest=" DIGEST);
}
END_TEST

START_TEST(the_digest_stays_before_the_message_of_the_end)
{
	const struct dtss_outcome end = { .cause = DTSS_CAUSE_OOM,
					  .detail = _i ? "image_digest=" DIGEST "; 64M" : "64M" };
	struct dtss_task_spec spec = container;
	dtss_task_id id;

	(void)join_with_engine("a");
	spec.retry.attempts_max = 2;
	id = submit(&spec);
	start_with_digest(id);
	ck_assert_int_eq(engine_ended(&e, id, &end), 0);
	ck_assert_uint_eq(engine_view(&e, id).attempts[0].outcome.cause, DTSS_CAUSE_OOM);
	ck_assert_str_eq(first_detail(id), "image_digest=" DIGEST "; 64M");
}
END_TEST

START_TEST(the_start_of_a_host_task_records_no_detail)
{
	dtss_task_id id = engine_task(&e, "host");

	(void)join_with_engine("a");
	start_with_digest(id);
	ck_assert_ptr_null(first_detail(id));
}
END_TEST

START_TEST(a_key_compares_each_field)
{
	struct dtss_task_spec spec = container, changed;
	dtss_task_id id;

	spec.key = "k";
	(void)submit(&spec);
	changed = spec;
	changed.image = _i == 0 ? "debian:13" : spec.image;
	changed.pull = _i == 1;
	changed.network = _i == 2;
	changed.volumes = (const char *const[]){ "/a:/a" };
	changed.volume_count = _i == 3;
	ck_assert_int_eq(dtss_sched_submit(e.s, e.now, &spec, &id), 1);
	ck_assert_int_eq(dtss_sched_submit(e.s, e.now, &changed, &id), DTSS_E_CONFLICT);
}
END_TEST

START_TEST(each_index_of_an_array_is_a_container)
{
	struct dtss_task_spec spec = container;
	dtss_task_id index;

	spec.array = "3";
	(void)engine_join(&e, "plain", 8, DTSS_TAG_RELEASE_3);
	index.v = DTSS_ARRAY_TASK(submit(&spec).v, 3);
	ck_assert_uint_eq(engine_count(&e, DTSS_MESSAGE_ASSIGN, NULL), 0);
	(void)join_with_engine("a");
	ck_assert_uint_eq(engine_count(&e, DTSS_MESSAGE_ASSIGN, "a"), 1);
	ck_assert_str_eq(engine_view(&e, index).spec->image, "debian:12");
}
END_TEST

Suite *suite_unit_task_container(void)
{
	Suite *s = suite_create("unit/task_container");
	TCase *tc = tcase_create("task_container");

	tcase_add_checked_fixture(tc, engine_setup, engine_teardown);
	tcase_set_timeout(tc, 120);
	tcase_add_test(tc, only_an_agent_whose_engine_works_now_gets_the_task);
	tcase_add_test(tc, an_agent_of_0_2_does_not_get_it_even_with_the_tag);
	tcase_add_test(tc, volumes_and_the_host_network_need_an_agent_that_allows_them);
	tcase_add_test(tc, why_names_the_tagged_worker_that_has_no_engine);
	tcase_add_test(tc, a_task_may_require_every_kind_of_tag_at_once);
	tcase_add_test(tc, a_pull_may_outlast_the_start_confirmation);
	tcase_add_test(tc, a_file_transfer_may_outlast_the_start_confirmation_and_the_timeout);
	tcase_add_loop_test(tc, the_digest_survives_a_restart_and_the_loss_of_the_worker, 0, 2);
	tcase_add_loop_test(tc, the_digest_stays_before_the_message_of_the_end, 0, 2);
	tcase_add_test(tc, the_start_of_a_host_task_records_no_detail);
	tcase_add_loop_test(tc, a_key_compares_each_field, 0, 4);
	tcase_add_test(tc, each_index_of_an_array_is_a_container);
	suite_add_tcase(s, tc);
	return s;
}
