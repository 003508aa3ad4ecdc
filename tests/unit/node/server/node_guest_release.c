/* SPDX-License-Identifier: MIT */
/* The floor for the protocol release of a link's client. */
#include <check.h>
#include <string.h>
#include "support/callers.h"

Suite *suite_unit_node_guest_release(void);

static void setup(void)
{
	callers_open(CALLERS_OVER_LINK);
}

START_TEST(a_client_below_the_floor_is_refused_with_a_line_for_the_log)
{
	const struct dtss_guest_config config = { .size = sizeof config, .actor = "10.0.0.7" };
	struct dtss_guest *guest;
	int result;

	callers.release = (uint32_t)_i;
	ck_assert_int_eq(dtss_guest_open(&guest, callers.rig.node, &config), 0);
	result = link_hello(guest, "", 0).result;
	if (_i < DTSS_CLIENT_RELEASE_MIN) {
		ck_assert_int_eq(result, DTSS_E_VERSION);
		ck_assert_ptr_nonnull(
			strstr(dtss_guest_refusal(guest), "client 10.0.0.7: it announces protocol release"));
		ck_assert_ptr_nonnull(strstr(dtss_guest_refusal(guest), "8 or later is required"));
	} else {
		ck_assert_int_eq(result, 0);
		ck_assert_ptr_null(dtss_guest_refusal(guest));
	}
	link_hang_up(guest);
}
END_TEST

START_TEST(a_program_below_the_floor_is_refused_before_it_connects)
{
	char message[256] = "";
	const struct dtss_node_config config = { .size = sizeof config,
						 .path = "/nonexistent/jobs.db",
						 .release = DTSS_CLIENT_RELEASE_MIN - 1,
						 .message = message,
						 .message_cap = sizeof message };
	struct dtss_node *node;

	ck_assert_int_eq(dtss_node_open(&node, &config, dtss_now()), DTSS_E_INVALID);
	ck_assert_ptr_nonnull(strstr(message, "release: expected 0, or at least 8"));
}
END_TEST

Suite *suite_unit_node_guest_release(void)
{
	Suite *suite = suite_create("unit/node_guest_release");
	TCase *tcase = tcase_create("node_guest_release");

	tcase_add_checked_fixture(tcase, setup, callers_close);
	tcase_add_loop_test(tcase, a_client_below_the_floor_is_refused_with_a_line_for_the_log, 0, DTSS_RELEASE + 2);
	tcase_add_test(tcase, a_program_below_the_floor_is_refused_before_it_connects);
	suite_add_tcase(suite, tcase);
	return suite;
}
