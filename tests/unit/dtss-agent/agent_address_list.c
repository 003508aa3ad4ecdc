/* SPDX-License-Identifier: MIT */
#include <check.h>
#include <stdio.h>
#include <string.h>
#include "common/json/json.h"
#include "dtss-agent/base/limits.h"
#include "dtss-agent/net/addresses.h"

Suite *suite_unit_agent_address_list(void);

START_TEST(the_token_keeps_to_tls_if_all_given_addresses_do)
{
	struct addresses set = { 0 };

	ck_assert_int_eq(addresses_open(&set, _i ? "https://a,http://b" : "https://a,https://b"), 0);
	ck_assert(addresses_trust(&set, addresses_add(&set, "https://c")));
	ck_assert_int_eq(addresses_trust(&set, addresses_add(&set, "http://d")), _i);
	addresses_close(&set, NULL);
}
END_TEST

START_TEST(members_are_bounded_and_pruned)
{
	struct addresses set = { 0 };
	char url[32];

	ck_assert_int_eq(addresses_open(&set, "http://a/,http://a"), 0);
	ck_assert_uint_eq(set.count, 1);
	ck_assert_ptr_null(addresses_add(&set, "file:///x"));
	for (int i = 1; i <= ADDRESSES_MAX; i++) {
		snprintf(url, sizeof url, "http://m%d", i);
		ck_assert_int_eq(addresses_add(&set, url) != NULL, i < ADDRESSES_MAX);
	}
	addresses_find(&set, "http://m1/")->listed = 1;
	addresses_prune(&set, NULL, addresses_find(&set, "http://m2"));
	ck_assert_uint_eq(set.count, 3);
	ck_assert_ptr_null(addresses_find(&set, "http://m3"));
	addresses_close(&set, NULL);
}
END_TEST

START_TEST(a_poll_carries_the_acknowledged_version_beside_the_flags)
{
	const uint32_t flags = (uint32_t)DTSS_MEMBERS_VERSION_MAX << DTSS_HEARTBEAT_MEMBERS_SHIFT | (uint32_t)_i;
	struct dtss_message_heartbeat sent = { .heartbeat = { .name = "w", .incarnation = 1, .flags = flags } };
	struct json_reader reader = { 0 };
	struct dtss_message got;
	struct text text = { 0 };
	json_t *value;

	json_write(&text, &json_heartbeat, &(struct dtss_message){ .u.heartbeat = sent });
	value = json_read_text(&reader, text.bytes, text.len);
	ck_assert_int_eq(json_integer_value(json_object_get(value, "members_version")), DTSS_MEMBERS_VERSION_MAX);
	ck_assert_int_eq(json_read_heartbeat(&reader, value, &got), 0);
	ck_assert_uint_eq(got.u.heartbeat.heartbeat.flags, flags);
	json_decref(value);
	json_reader_fini(&reader);
	text_fini(&text);
}
END_TEST

Suite *suite_unit_agent_address_list(void)
{
	Suite *s = suite_create("unit/agent_address_list");
	TCase *tc = tcase_create("all");

	tcase_add_loop_test(tc, the_token_keeps_to_tls_if_all_given_addresses_do, 0, 2);
	tcase_add_test(tc, members_are_bounded_and_pruned);
	tcase_add_loop_test(tc, a_poll_carries_the_acknowledged_version_beside_the_flags, 0, 2);
	suite_add_tcase(s, tc);
	return s;
}
