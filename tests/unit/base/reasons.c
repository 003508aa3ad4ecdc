/* SPDX-License-Identifier: MIT */
#include <check.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <dtss.h>

Suite *suite_unit_reasons(void);

#define ROW(name, value, code, text) value,
static const uint32_t reasons[] = { DTSS_REASON_MAP(ROW) };
#define COUNT (sizeof reasons / sizeof reasons[0])

START_TEST(codes_and_values_are_unique)
{
	for (size_t i = 0; i < COUNT; i++) {
		ck_assert_uint_eq(dtss_reason_parse(dtss_reason_code(reasons[i])), reasons[i]);
		ck_assert_str_ne(dtss_reason_text(reasons[i]), "");
		if (dtss_warning_bit(reasons[i]) != 0) /* Four codes must fit into an attempt's detail. */
			ck_assert_uint_le(strlen(dtss_reason_code(reasons[i])), 23);
		for (size_t k = 0; k < i; k++)
			ck_assert_uint_ne(reasons[k], reasons[i]);
	}
	for (uint32_t cause = DTSS_CAUSE_EXIT; cause <= DTSS_CAUSE_RULE; cause++)
		ck_assert_str_eq(dtss_reason_code(cause), dtss_cause_name(cause));
	for (int error = DTSS_E_NOMEM; error >= DTSS_E_FAILED; error--) {
		ck_assert_uint_eq(dtss_reason_parse(dtss_errname(error) + strlen("DTSS_E_")),
				  DTSS_REASON_OF_ERROR(error));
		ck_assert_str_eq(dtss_reason_text(DTSS_REASON_OF_ERROR(error)), dtss_strerror(error));
	}
	ck_assert_str_eq(dtss_reason_code(DTSS_REASON_NONE), "");
	ck_assert_str_eq(dtss_reason_text(UINT32_MAX), "");
	ck_assert_uint_eq(dtss_reason_parse("Exit"), DTSS_REASON_NONE);
}
END_TEST

/* Nothing reports these warnings any more. They keep their codes, because stored tasks have them. */
static const uint32_t retired[] = {
	DTSS_WARNING_SHARED_INPUT,       DTSS_WARNING_MIXED_OUTPUT,      DTSS_WARNING_LEFT_FILES,
	DTSS_WARNING_UNCHANGED_ARTIFACT, DTSS_WARNING_LONG_WAIT,         DTSS_WARNING_QUEUE_DEFAULT,
	DTSS_WARNING_SIGNAL_DROPPED,     DTSS_WARNING_LOST_OPTIONS,      DTSS_WARNING_REJECTED_LATE,
	DTSS_WARNING_REPEATED_STEP,      DTSS_WARNING_SCHEDULE_REVERTED, DTSS_WARNING_STEP_MISMATCH,
	DTSS_WARNING_UNKEYED_DEPENDENCY,
};

static int is_retired(uint32_t reason)
{
	for (size_t i = 0; i < sizeof retired / sizeof retired[0]; i++)
		if (retired[i] == reason)
			return 1;
	return 0;
}

/* Adds to listed[i] how often the page lists reasons[i]. */
static void count_listed(const char *name, unsigned *listed)
{
	char path[4096], line[256], code[64];
	FILE *page;

	snprintf(path, sizeof path, "%s/man/%s", getenv("DTSS_SOURCE"), name);
	page = fopen(path, "r");
	ck_assert_ptr_nonnull(page);
	while (fgets(line, sizeof line, page) != NULL) {
		if (sscanf(line, ".It Li %63s", code) != 1)
			continue;
		ck_assert_msg(dtss_reason_parse(code) != DTSS_REASON_NONE, "%s is not in the table", code);
		for (size_t i = 0; i < COUNT; i++)
			listed[i] += reasons[i] == dtss_reason_parse(code);
	}
	ck_assert_int_eq(fclose(page), 0);
}

START_TEST(the_manual_lists_every_reason_once)
{
	unsigned listed[COUNT] = { 0 };

	if (_i == 0) {
		count_listed("dtss_reasons.7", listed);
	} else {
		count_listed("dtss_warnings.7", listed);
		count_listed("dtss_refusals.7", listed);
	}
	for (size_t i = 0; i < COUNT; i++)
		ck_assert_msg(listed[i] == ((dtss_warning_bit(reasons[i]) != 0) == _i && !is_retired(reasons[i])),
			      "%s is listed %u times", dtss_reason_code(reasons[i]), listed[i]);
}
END_TEST

Suite *suite_unit_reasons(void)
{
	Suite *suite = suite_create("unit/reasons");
	TCase *all = tcase_create("all");

	tcase_add_test(all, codes_and_values_are_unique);
	tcase_add_loop_test(all, the_manual_lists_every_reason_once, 0, 2);
	suite_add_tcase(suite, all);
	return suite;
}
