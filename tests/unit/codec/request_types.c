/* SPDX-License-Identifier: MIT */
/* The flags in the table of request types. Released clients and cells rely on them, so they are pinned here. */
#include <check.h>
#include "codec/body/body.h"

Suite *suite_unit_request_types(void);

#define TYPE(name) (UINT64_C(1) << DTSS_REQUEST_##name)
#define RELEASED ((TYPE(RUNS) << 1) - 2)
#define ACTIONS                                                                                                        \
	(TYPE(SUBMIT) | TYPE(CANCEL) | TYPE(RETRY) | TYPE(HOLD) | TYPE(PRIORITY) | TYPE(RELEASE) | TYPE(REMOVE) |      \
	 TYPE(DRAIN) | TYPE(CORDON) | TYPE(UNCORDON) | TYPE(FORGET))

static const struct {
	enum request_flag flag;
	uint64_t types;
} pinned[] = {
	{ REQUEST_KNOWN, RELEASED },
	{ REQUEST_LINK, RELEASED - (TYPE(WHAT_IF) | TYPE(TOKEN) | TYPE(AUDIT) | TYPE(RECENT_GROUPS) | TYPE(RELAY)) },
	{ REQUEST_READS, TYPE(GET) | TYPE(LIST) | TYPE(FIND) | TYPE(EXPLAIN) | TYPE(WORKERS) | TYPE(STATS) |
				 TYPE(LOG_READ) | TYPE(EVENTS) | TYPE(ETA) | TYPE(WHAT_IF) | TYPE(GROUPS) |
				 TYPE(RECENT_GROUPS) | TYPE(AUDIT) | TYPE(QUEUES) | TYPE(LIMITS) | TYPE(WAIT_CHECK) |
				 TYPE(RELAY) },
	{ REQUEST_WRITES, ACTIONS | TYPE(LOG_APPEND) | TYPE(MANY) | TYPE(QUEUE_SET) | TYPE(LIMIT_SET) },
	{ REQUEST_ONCE, ACTIONS | TYPE(SCHEDULE) | TYPE(RUNS) },
	{ REQUEST_OWN_ONCE, TYPE(SCHEDULE) | TYPE(RUNS) },
	{ REQUEST_DEFERS, TYPE(SUBMIT) | TYPE(RETRY) | TYPE(REMOVE) | TYPE(MANY) | TYPE(CANCEL) | TYPE(HOLD) |
				  TYPE(PRIORITY) | TYPE(SCHEDULE) | TYPE(CELLS) | TYPE(RUNS) },
	{ REQUEST_CURSOR, TYPE(LIST) | TYPE(FIND) | TYPE(MANY) | TYPE(AUDIT) },
};

START_TEST(the_released_types_keep_their_flags)
{
	for (uint32_t type = 0; type <= DTSS_REQUEST_RUNS; type++)
		ck_assert_msg(request_is(type, pinned[_i].flag) == (int)(pinned[_i].types >> type & 1), "type %u",
			      type);
}
END_TEST

START_TEST(every_known_type_has_an_encoding_and_consistent_flags)
{
	for (uint32_t type = 0; type < 256; type++) {
		ck_assert_int_eq(request_encoding(type) != NULL, request_is(type, REQUEST_KNOWN));
		ck_assert(!request_is(type, REQUEST_READS) || !request_is(type, REQUEST_WRITES | REQUEST_ONCE));
	}
	ck_assert(request_encoding(UINT32_MAX) == NULL && !request_is(UINT32_MAX, REQUEST_KNOWN));
}
END_TEST

Suite *suite_unit_request_types(void)
{
	Suite *suite = suite_create("unit/request_types");
	TCase *tcase = tcase_create("all");

	tcase_add_loop_test(tcase, the_released_types_keep_their_flags, 0, sizeof pinned / sizeof *pinned);
	tcase_add_test(tcase, every_known_type_has_an_encoding_and_consistent_flags);
	suite_add_tcase(suite, tcase);
	return suite;
}
