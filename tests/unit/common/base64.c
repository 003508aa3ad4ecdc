/* SPDX-License-Identifier: MIT */
#include <check.h>
#include <string.h>
#include "common/base64.h"

Suite *suite_unit_base64(void);

/* All but the last are from RFC 4648. */
static const char *const vectors[][2] = {
	{ "", "" },
	{ "f", "Zg==" },
	{ "fo", "Zm8=" },
	{ "foo", "Zm9v" },
	{ "foob", "Zm9vYg==" },
	{ "foobar", "Zm9vYmFy" },
	{ "\xfb\xff\xfe", "+//+" },
};

START_TEST(known_texts_are_encoded_and_decoded_in_place)
{
	const char *bytes = vectors[_i][0];
	char text[16];

	ck_assert_str_eq(base64_encode(text, bytes, strlen(bytes), BASE64_STANDARD), vectors[_i][1]);
	ck_assert_uint_eq(strlen(text), BASE64_LEN(strlen(bytes)));
	ck_assert_uint_eq(base64_decode(text, text), strlen(bytes));
	ck_assert_mem_eq(text, bytes, strlen(bytes));
}
END_TEST

START_TEST(the_url_alphabet_differs_in_two_digits)
{
	char text[8];

	ck_assert_str_eq(base64_encode(text, "\xfb\xff", 2, BASE64_URL), "-_8=");
	ck_assert_int_eq(base64_translate('+', BASE64_STANDARD, BASE64_URL), '-');
	ck_assert_int_eq(base64_translate('_', BASE64_URL, BASE64_STANDARD), '/');
	ck_assert_int_eq(base64_translate('z', BASE64_URL, BASE64_STANDARD), 'z');
	ck_assert_int_eq(base64_translate('=', BASE64_STANDARD, BASE64_URL), '\0');
}
END_TEST

Suite *suite_unit_base64(void)
{
	Suite *suite = suite_create("unit/base64");
	TCase *tcase = tcase_create("all");

	tcase_add_loop_test(tcase, known_texts_are_encoded_and_decoded_in_place, 0, sizeof vectors / sizeof vectors[0]);
	tcase_add_test(tcase, the_url_alphabet_differs_in_two_digits);
	suite_add_tcase(suite, tcase);
	return suite;
}
