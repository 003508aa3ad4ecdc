/* SPDX-License-Identifier: MIT */
#include <check.h>
#include <string.h>
#include "codec/wire.h"
#include "core/engine.h"
#include "support/codec/codec_samples.h"
#include "support/fixture/engine.h"

Suite *suite_unit_spec_news(void);

/* What specifications learned to say after the first release, and who may be given them. */
static struct dtss_task_spec spec;
static uint8_t bytes[CODEC_SAMPLE_BYTES];

static void setup(void)
{
	engine_open(&e, NULL);
	spec = engine_spec("job");
	spec.output_max = 4096;
}

START_TEST(another_reserved_tag_is_not_explained_as_a_release)
{
	static const char *const tags[] = { "dtss:typed" };

	spec.tags = tags;
	spec.tag_count = 1;
	engine_join(&e, "now", 8, DTSS_TAG_RELEASE_2);
	ck_assert_ptr_nonnull(strstr(engine_text(&e, engine_submit(&e, &spec)), "no worker has tag"));
}
END_TEST

START_TEST(an_agent_that_would_ignore_it_is_not_given_the_task)
{
	dtss_task_id id = engine_submit(&e, &spec);
	struct engine_agent *now;

	engine_join(&e, "old", 8, "gpu");

	ck_assert_uint_eq(engine_state(&e, id), DTSS_TASK_READY);
	ck_assert_str_eq(engine_text(&e, id),
			 "the task needs an agent of release 2 or later, but all registered agents are older");
	now = engine_join(&e, "now", 8, DTSS_TAG_RELEASE_2);
	ck_assert_uint_eq(engine_state(&e, id), DTSS_TASK_LEASED);
	ck_assert_ptr_eq(engine_holder(&e, id), now);
}
END_TEST

START_TEST(a_task_that_does_without_goes_to_any_agent)
{
	dtss_task_id id;

	engine_join(&e, "old", 8, "gpu");
	spec.output_max = 0;
	id = engine_submit(&e, &spec);
	engine_pump(&e);
	ck_assert_uint_eq(engine_state(&e, id), DTSS_TASK_LEASED);
}
END_TEST

/* What a client adds by itself is a help that an older agent does without; but not an input that is there. */
START_TEST(how_it_was_called_keeps_no_agent_away)
{
	dtss_task_id id;

	engine_join(&e, "old", 8, "gpu");
	spec.output_max = 0;
	spec.here = "/home/me";
	spec.here_boot = spec.here_host = spec.one_output = spec.input = spec.here_env = 1;
	id = engine_submit(&e, &spec);
	engine_pump(&e);
	ck_assert_uint_eq(engine_state(&e, id), DTSS_TASK_LEASED);
	spec.input_min = 1;
	id = engine_submit(&e, &spec);
	engine_pump(&e);
	ck_assert_uint_eq(engine_state(&e, id), DTSS_TASK_READY);
}
END_TEST

/* An agent of today that runs tasks as that user. */
static struct engine_agent *join_for(const char *name, const char *user_tag)
{
	struct engine_agent *a = engine_agent(&e, name, 8, DTSS_TAG_RELEASE_2);

	a->tags[a->tag_count++] = user_tag;
	ck_assert_int_eq(engine_beat(&e, a), 0);
	return a;
}

/* S21: it goes to whom it may, and says why it waits. */
START_TEST(a_user_is_for_agents_that_accept_it)
{
	dtss_task_id id;
	struct engine_agent *now;

	spec.output_max = 0;
	spec.user = "alice";
	id = engine_submit(&e, &spec);
	engine_join(&e, "old", 8, "gpu");
	ck_assert_uint_eq(engine_state(&e, id), DTSS_TASK_READY);
	(void)join_for("other", DTSS_TAG_USER "alicia");
	ck_assert_uint_eq(engine_state(&e, id), DTSS_TASK_READY);
	ck_assert_str_eq(engine_text(&e, id), "no agent can run tasks as user \"alice\" (did you mean \"alicia\"?)");
	now = join_for("hers", DTSS_TAG_USER "alice");
	ck_assert_uint_eq(engine_state(&e, id), DTSS_TASK_LEASED);
	ck_assert_ptr_eq(engine_holder(&e, id), now);
	spec.tags = (const char *const[]){ "gpu" };
	spec.tag_count = 1;
	id = engine_submit(&e, &spec);
	engine_pump(&e);
	ck_assert_str_eq(engine_text(&e, id),
			 "no agent that can run tasks as user \"alice\" has all the other required tags");
}
END_TEST

START_TEST(a_user_is_part_of_what_a_key_stands_for)
{
	dtss_task_id again;

	spec.key = "mine";
	spec.user = "";
	engine_submit(&e, &spec);
	spec.user = NULL;
	ck_assert_int_eq(dtss_sched_submit(e.s, e.now, &spec, &again), 1);
	spec.user = "root";
	ck_assert_int_eq(dtss_sched_submit(e.s, e.now, &spec, &again), DTSS_E_CONFLICT);
}
END_TEST

START_TEST(a_user_fits_in_a_tag)
{
	char user[DTSS_USER_LEN_MAX + 2] = "";
	struct dtss_problem problem;

	memset(user, 'u', DTSS_USER_LEN_MAX + 1);
	spec.user = user;
	ck_assert_int_eq(dtss_spec_check(&spec, &problem), DTSS_E_TOO_BIG);
	ck_assert_str_eq(problem.field, "user");
	spec.user = user + 1;
	ck_assert_int_eq(dtss_spec_check(&spec, &problem), 0);
	engine_submit(&e, &spec);
	ck_assert_uint_eq(sizeof DTSS_TAG_USER - 1 + DTSS_USER_LEN_MAX, DTSS_TAG_LEN_MAX);
}
END_TEST

/* S2: the same command from another directory, with another input. */
START_TEST(a_key_does_not_compare_how_it_was_called)
{
	dtss_task_id first, again;

	for (int i = 0; i < 2; i++) {
		spec.output_max = i ? 4096 : 0;
		spec.key = i ? "some" : "plain";
		spec.here = NULL;
		spec.input = spec.input_min = 0;
		first = engine_submit(&e, &spec);
		spec.here = "/home/me";
		spec.input = 4711;
		spec.input_min = 3;
		ck_assert_int_eq(dtss_sched_submit(e.s, e.now, &spec, &again), 1);
		ck_assert_uint_eq(again.v, first.v);
		spec.name = "another";
		ck_assert_int_eq(dtss_sched_submit(e.s, e.now, &spec, &again), DTSS_E_CONFLICT);
		spec.name = NULL;
	}
}
END_TEST

/* S2: a key compares what was asked for, not how it is written down. */
START_TEST(the_header_is_no_part_of_what_a_key_compares)
{
	size_t len = dtss_spec_encode(&spec, bytes, sizeof bytes);
	uint64_t hash = key_spec_hash(bytes, len);

	ck_assert_uint_eq(bytes[4], 2);
	bytes[4] = 3; /* a later format that says the same */
	ck_assert_uint_eq(key_spec_hash(bytes, len), hash);
	bytes[len - 1] ^= 1;
	ck_assert_uint_ne(key_spec_hash(bytes, len), hash);
}
END_TEST

static int decode_news(uint32_t news, uint64_t value)
{
	struct dtss_task_spec plain = { .size = sizeof plain }, *decoded;
	struct wire_out out = { bytes, sizeof bytes, dtss_spec_encode(&plain, bytes, sizeof bytes) };
	int error;

	wire_put_news(&out, news);
	wire_put64(&out, value);
	error = dtss_spec_decode(bytes, wire_end(&out), dtss_mem_libc(), &decoded);
	if (error == DTSS_OK)
		dtss_spec_free(decoded, dtss_mem_libc());
	return error;
}

START_TEST(what_this_version_does_not_know_is_newer_and_not_damaged)
{
	ck_assert_int_eq(decode_news(1, 4096), DTSS_OK);
	ck_assert_int_eq(decode_news(1, 0), DTSS_E_VERSION);                 /* a zero is not written */
	ck_assert_int_eq(decode_news(UINT32_C(1) << 15, 1), DTSS_E_VERSION); /* a field of tomorrow */
	ck_assert_int_eq(decode_news(1, UINT64_MAX), DTSS_E_VERSION);        /* tomorrow's limit */
}
END_TEST

Suite *suite_unit_spec_news(void)
{
	Suite *s = suite_create("unit/spec_news");
	TCase *tc = tcase_create("spec_news");

	tcase_add_checked_fixture(tc, setup, engine_teardown);
	tcase_add_test(tc, an_agent_that_would_ignore_it_is_not_given_the_task);
	tcase_add_test(tc, another_reserved_tag_is_not_explained_as_a_release);
	tcase_add_test(tc, a_task_that_does_without_goes_to_any_agent);
	tcase_add_test(tc, how_it_was_called_keeps_no_agent_away);
	tcase_add_test(tc, a_user_is_for_agents_that_accept_it);
	tcase_add_test(tc, a_user_is_part_of_what_a_key_stands_for);
	tcase_add_test(tc, a_user_fits_in_a_tag);
	tcase_add_test(tc, a_key_does_not_compare_how_it_was_called);
	tcase_add_test(tc, the_header_is_no_part_of_what_a_key_compares);
	tcase_add_test(tc, what_this_version_does_not_know_is_newer_and_not_damaged);
	suite_add_tcase(s, tc);
	return s;
}
