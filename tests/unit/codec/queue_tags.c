/* SPDX-License-Identifier: MIT */
#include <check.h>
#include <string.h>
#include <dtss.h>

Suite *suite_unit_queue_tags(void);

static struct dtss_queue_tags made;

static void assert_names_only(const char *const *tags, size_t count, const char *queue)
{
	char found[DTSS_NAME_LEN_MAX + 1];
	size_t cursor = 0;

	ck_assert_int_eq(dtss_tags_next_queue(tags, count, &cursor, found), 1);
	ck_assert_str_eq(found, queue);
	ck_assert_int_eq(dtss_tags_next_queue(tags, count, &cursor, found), 0);
}

START_TEST(every_length_matches_exactly)
{
	char name[DTSS_NAME_LEN_MAX + 2] = "";
	const char *queue = name;

	for (size_t len = 1; len <= DTSS_NAME_LEN_MAX; len++) {
		name[len - 1] = (char)('a' + len % 26);
		ck_assert_int_eq(dtss_queue_tags_make(&made, &queue, 1), 0);
		for (size_t i = 0; i < made.count; i++)
			ck_assert(strlen(made.tags[i]) <= DTSS_TAG_LEN_MAX && dtss_tag_is_queue(made.tags[i]));
		assert_names_only(made.tags, made.count, name);
		ck_assert(dtss_tags_serve(made.tags, made.count, name));
		name[len] = 'x';
		ck_assert(!dtss_tags_serve(made.tags, made.count, name));
		name[len] = '\0';
	}
	name[DTSS_NAME_LEN_MAX] = 'x';
	ck_assert_int_eq(dtss_queue_tags_make(&made, &queue, 1), DTSS_E_TOO_BIG);
}
END_TEST

/* Four-byte characters at every alignment give the shortest parts. */
START_TEST(the_longest_list_fits_and_no_character_is_cut)
{
	static char names[DTSS_WORKER_QUEUES_MAX][DTSS_NAME_LEN_MAX + 1];
	const char *queues[DTSS_WORKER_QUEUES_MAX];

	for (size_t i = 0; i < DTSS_WORKER_QUEUES_MAX; i++) {
		queues[i] = memset(names[i], 'A' + (int)i, 1 + i % 4);
		for (size_t at = 1 + i % 4; at + 4 <= DTSS_NAME_LEN_MAX; at += 4)
			memcpy(names[i] + at, "\xf0\x9f\x90\x98", 5);
	}
	ck_assert_int_eq(dtss_queue_tags_make(&made, queues, DTSS_WORKER_QUEUES_MAX), 0);
	ck_assert_uint_eq(made.count, DTSS_QUEUE_TAGS_MAX);
	for (size_t i = 0; i < made.count; i++)
		ck_assert_uint_ne((unsigned char)made.tags[i][sizeof "dtss:queue+00.0:" - 1] & 0xc0, 0x80);
	for (size_t i = 0; i < DTSS_WORKER_QUEUES_MAX; i++)
		ck_assert(dtss_tags_serve(made.tags, made.count, queues[i]));
}
END_TEST

START_TEST(invalid_lists_are_rejected)
{
	const char *queues[DTSS_WORKER_QUEUES_MAX + 1] = { "" };

	ck_assert_int_eq(dtss_queue_tags_make(&made, queues, 1), DTSS_E_INVALID);
	ck_assert_int_eq(dtss_queue_tags_make(&made, queues + 1, 1), DTSS_E_INVALID);
	ck_assert_int_eq(dtss_queue_tags_make(&made, queues, DTSS_WORKER_QUEUES_MAX + 1), DTSS_E_TOO_BIG);
	ck_assert_int_eq(dtss_queue_tags_make(&made, NULL, 0), 0);
	ck_assert_uint_eq(made.count, 0);
}
END_TEST

START_TEST(other_tags_and_their_order_do_not_matter)
{
	const char *const tags[] = { "gpu", "dtss:queues", "dtss:queue+03.1:b", "dtss:3", "dtss:queue+03.0:a" };

	ck_assert(dtss_tags_serve(tags, 2, "any"));
	assert_names_only(tags, 5, "ab");
	ck_assert(dtss_tags_serve((const char *const[]){ "dtss:queue:default" }, 1, NULL));
}
END_TEST

static const char *const malformed[][2] = {
	{ "dtss:queue:", "gpu" },
	{ "dtss:queue+", "gpu" },
	{ "dtss:queue+00.0:", "gpu" },
	{ "dtss:queue+00.1:a", "gpu" },
	{ "dtss:queue+00.0:a", "dtss:queue+00.0:b" },
	{ "dtss:queue+00.0:a", "dtss:queue+00.2:b" },
	{ "dtss:queue+00.0:a", "dtss:queue+00.6:b" },
	{ "dtss:queue+00.0:a", "dtss:queue+00." },
};

START_TEST(malformed_tags_restrict_but_name_nothing)
{
	char found[DTSS_NAME_LEN_MAX + 1];
	size_t cursor = 0;

	ck_assert_int_eq(dtss_tags_next_queue(malformed[_i], 2, &cursor, found), 0);
	ck_assert(!dtss_tags_serve(malformed[_i], 2, "a"));
}
END_TEST

Suite *suite_unit_queue_tags(void)
{
	Suite *s = suite_create("unit/queue_tags");
	TCase *tc = tcase_create("queue_tags");

	tcase_add_test(tc, every_length_matches_exactly);
	tcase_add_test(tc, the_longest_list_fits_and_no_character_is_cut);
	tcase_add_test(tc, invalid_lists_are_rejected);
	tcase_add_test(tc, other_tags_and_their_order_do_not_matter);
	tcase_add_loop_test(tc, malformed_tags_restrict_but_name_nothing, 0, sizeof malformed / sizeof malformed[0]);
	suite_add_tcase(s, tc);
	return s;
}
