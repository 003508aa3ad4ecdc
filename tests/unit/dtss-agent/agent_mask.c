/* SPDX-License-Identifier: MIT */
#include <check.h>
#include <stdlib.h>
#include <string.h>
#include "dtss-agent/base/limits.h"
#include "dtss-agent/secret/mask.h"

Suite *suite_unit_agent_mask(void);

static struct secrets secrets;
static struct mask mask;
static char out[256];
static size_t out_len;

static void teardown(void)
{
	mask_fini(&mask);
	secrets_fini(&secrets);
	out_len = 0;
}

static void begin(const char *first, const char *second, size_t shown)
{
	teardown();
	ck_assert_int_eq(secrets_add(&secrets, "FIRST", first, shown), 0);
	ck_assert_int_eq(secrets_add(&secrets, "SECOND", second, 0), 0);
	ck_assert_int_eq(mask_init(&mask, &secrets), 0);
}

/* Feeds a piece, or ends the stream if it is NULL. Returns all output so far. */
static const char *feed(const char *piece, size_t len)
{
	const char *masked = piece ? mask_feed(&mask, piece, &len) : mask_flush(&mask, &len);

	memcpy(out + out_len, masked, len);
	out_len += len;
	out[out_len] = '\0';
	return out;
}

#define FEED(text) feed(text, strlen(text))

START_TEST(only_the_beginning_of_a_secret_is_held_back)
{
	begin("hunter2", "line one\nline two", 0);
	ck_assert_str_eq(FEED("50%..."), "50%...");
	ck_assert_str_eq(FEED(" hunt"), "50%... ");
	ck_assert_str_eq(FEED("ing"), "50%... hunting");
	ck_assert_str_eq(FEED(" hunter2"), "50%... hunting ***");
	ck_assert_str_eq(FEED(" line one\n"), "50%... hunting *** ");
	ck_assert_str_eq(FEED("line two hun"), "50%... hunting *** *** ");
	ck_assert_str_eq(feed(NULL, 0), "50%... hunting *** *** hun");
}
END_TEST

START_TEST(a_public_prefix_is_neither_held_back_nor_masked)
{
	begin("dtssa_123", "", strlen("dtssa_"));
	ck_assert_str_eq(FEED("finished"), "finished");
	ck_assert_str_eq(FEED(" dtssa_12"), "finished dtssa_");
	ck_assert_str_eq(FEED("3 123"), "finished dtssa_*** 123");
}
END_TEST

/* Writes the n-th string of the letters a and b, in order of length. The first one is empty. */
static size_t nth_word(unsigned n, char word[16])
{
	size_t len = 0;

	for (n++; n > 1; n /= 2)
		word[len++] = (char)('a' + n % 2);
	word[len] = '\0';
	return len;
}

static void mask_naively(const char *text, char want[64])
{
	char hidden[16] = { 0 };

	for (size_t i = 0; i < secrets.count; i++)
		for (size_t at = 0; text[at]; at++)
			if (strncmp(text + at, secrets.all[i].value, secrets.all[i].len) == 0)
				memset(hidden + at + secrets.all[i].shown, 1,
				       secrets.all[i].len - secrets.all[i].shown);
	for (size_t at = 0; text[at]; at++) {
		if (!hidden[at])
			*want++ = text[at];
		else if (at == 0 || !hidden[at - 1])
			want = stpcpy(want, MASK_TEXT);
	}
	*want = '\0';
}

/* Two letters produce every kind of overlap between secrets. */
static void compare_all_texts(size_t piece)
{
	char text[16], want[64];

	for (unsigned n = 127; n < 255; n++) {
		const size_t len = nth_word(n, text);

		mask_naively(text, want);
		out_len = 0;
		mask.hiding = 0;
		for (size_t at = 0; at < len; at += piece)
			(void)feed(text + at, len - at < piece ? len - at : piece);
		if (strcmp(feed(NULL, 0), want) != 0)
			ck_abort_msg("%s in pieces of %zu gave %s, not %s", text, piece, out, want);
	}
}

START_TEST(the_output_does_not_depend_on_read_boundaries)
{
	char first[16], second[16];

	for (unsigned i = 0; i < 31; i++) {
		for (unsigned n = 0; n < 15; n++) {
			(void)nth_word(i, first);
			(void)nth_word(n, second);
			begin(first, second, n % 3);
			for (size_t piece = 1; piece <= 7; piece += 2)
				compare_all_texts(piece);
		}
	}
}
END_TEST

START_TEST(the_longest_output_stays_within_its_bound)
{
	static char longest[SECRET_LEN_MAX + 1], piece[STREAM_READ_SIZE];
	size_t len = SECRET_LEN_MAX - 1, bound;

	for (size_t i = 0; i < SECRET_LEN_MAX; i++)
		longest[i] = i % 2 ? 'b' : 'a';
	for (size_t i = 0; i < sizeof piece; i++)
		piece[i] = i % 2 ? 'a' : 'c';
	begin(longest, "a", 0);
	(void)mask_feed(&mask, longest, &len);
	ck_assert_uint_eq(len, 0);
	bound = mask_output_max(&mask);
	len = sizeof piece;
	(void)mask_feed(&mask, piece, &len);
	ck_assert_uint_eq(len, 2 * (SECRET_LEN_MAX + sizeof piece - 2)); /* The last "a" is held back. */
	ck_assert_uint_le(len, bound);
}
END_TEST

Suite *suite_unit_agent_mask(void)
{
	Suite *suite = suite_create("unit/agent_mask");
	TCase *tcase = tcase_create("all");

	tcase_add_checked_fixture(tcase, NULL, teardown);
	tcase_set_timeout(tcase, 60);
	tcase_add_test(tcase, only_the_beginning_of_a_secret_is_held_back);
	tcase_add_test(tcase, a_public_prefix_is_neither_held_back_nor_masked);
	tcase_add_test(tcase, the_output_does_not_depend_on_read_boundaries);
	tcase_add_test(tcase, the_longest_output_stays_within_its_bound);
	suite_add_tcase(suite, tcase);
	return suite;
}
