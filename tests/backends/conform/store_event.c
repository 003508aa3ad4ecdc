/* SPDX-License-Identifier: MIT */
/* The event log of every store, and of some behind a shim. */
#include <check.h>
#include "support/store/store_kit.h"

Suite *suite_conform_store_event(void);

START_TEST(the_event_cases_pass)
{
	kit_conform((enum store_kind)_i, "event/");
}
END_TEST

Suite *suite_conform_store_event(void)
{
	Suite *s = suite_create("conform/store_event");
	TCase *tc = tcase_create("every store");

	kit_add_test(tc, the_event_cases_pass, STORE_MEMORY);
	suite_add_tcase(s, tc);
	return s;
}
