/* SPDX-License-Identifier: MIT */
/* The output, results and steps of every store, and of some behind a shim. */
#include <check.h>
#include "support/store/store_kit.h"

Suite *suite_conform_store_log(void);

START_TEST(the_log_cases_pass)
{
	kit_conform((enum store_kind)_i, "log/");
}
END_TEST

Suite *suite_conform_store_log(void)
{
	Suite *s = suite_create("conform/store_log");
	TCase *tc = tcase_create("every store");

	kit_add_test(tc, the_log_cases_pass, STORE_MEMORY);
	suite_add_tcase(s, tc);
	return s;
}
