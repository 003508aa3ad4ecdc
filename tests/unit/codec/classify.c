/* SPDX-License-Identifier: MIT */
#include <check.h>
#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <dtss.h>

Suite *suite_unit_classify(void);

#define LENGTH(array) (sizeof(array) / sizeof((array)[0]))
#define CAUSE(name) DTSS_CAUSE_##name
#define WITH(name) DTSS_CIRCUMSTANCE_##name
#define CONTROL(name) .control = DTSS_CONTROL_##name
#define OUTAGE .outage = WITH(TRANSIENT)

/* clang-format off */
static const struct {
	struct dtss_attempt_facts facts;
	uint32_t cause, circumstance;
	int32_t exit_code;
	uint64_t delay_ms;
} rules[] = {
	{ { 0 }, CAUSE(EXIT), WITH(NONE), 0, 0 },
	{ { OUTAGE, .has_stalled = 1, .is_permanent = 1 }, CAUSE(EXIT), WITH(NONE), 0, 0 },
	{ { .exit_code = 3, .is_aborted = 1 }, CAUSE(EXIT), WITH(NONE), 3, 0 },
	{ { .cause = CAUSE(SIGNAL), .signal = 9 }, CAUSE(SIGNAL), WITH(NONE), 0, 0 },
	{ { .cause = CAUSE(RELEASED) }, CAUSE(RELEASED), WITH(NONE), 0, 0 },
	{ { .exit_code = 3, .err = 5, .is_permanent = 1 }, CAUSE(EXIT), WITH(PERMANENT), 3, 0 },
	{ { .exit_code = 3, .err = 5, OUTAGE, .is_permanent = 1 }, CAUSE(RELEASED), WITH(TRANSIENT), 0, 0 },
	{ { .cause = CAUSE(RELEASED), .outage = WITH(STORAGE) }, CAUSE(RELEASED), WITH(STORAGE), 0, 0 },
	{ { CONTROL(FATAL), OUTAGE }, CAUSE(EXIT), WITH(PERMANENT), 1, 0 },
	{ { .exit_code = 3, CONTROL(RETRY), .delay_ms = 7 }, CAUSE(EXIT), WITH(DELAY), 3, 7 },
	{ { .exit_code = 3, CONTROL(SNOOZE), .delay_ms = 7 }, CAUSE(RELEASED), WITH(DELAY), 0, 7 },
	{ { CONTROL(SNOOZE) }, CAUSE(RELEASED), WITH(DELAY), 0, 1 },
	{ { CONTROL(SNOOZE), .is_interrupted = 1 }, CAUSE(RELEASED), WITH(DELAY), 0, 0 },
	{ { .exit_code = 3, CONTROL(FATAL), .is_declined = 1 }, CAUSE(RELEASED), WITH(DECLINED), 0, 0 },
	{ { .is_interrupted = 1 }, CAUSE(RELEASED), WITH(DELAY), 0, 0 },
	{ { .exit_code = 3, OUTAGE, .is_permanent = 1, .is_interrupted = 1 }, CAUSE(RELEASED), WITH(DELAY), 0, 0 },
	{ { .exit_code = 3, .is_interrupted = 1, .cannot_snooze = 1 }, CAUSE(RELEASED), WITH(NONE), 3, 0 },
	{ { CONTROL(FATAL), .is_interrupted = 1 }, CAUSE(EXIT), WITH(PERMANENT), 1, 0 },
	{ { CONTROL(RETRY), .delay_ms = 7, .is_interrupted = 1, .is_aborted = 1 }, CAUSE(RELEASED), WITH(DELAY), 0, 0 },
	{ { .stop = CAUSE(TIMEOUT) }, CAUSE(TIMEOUT), WITH(NONE), 0, 0 },
	{ { CONTROL(FATAL), .stop = CAUSE(TIMEOUT) }, CAUSE(TIMEOUT), WITH(NONE), 1, 0 },
	{ { CONTROL(SNOOZE), .delay_ms = 7, .keeps_record = 1, .stop = CAUSE(LOST) }, CAUSE(LOST), WITH(NONE), 0, 0 },
	{ { CONTROL(FATAL), .has_stalled = 1, .stop = CAUSE(TIMEOUT) }, CAUSE(RELEASED), WITH(TRANSIENT), 0, 0 },
	{ { .exit_code = 3, OUTAGE, .stop = CAUSE(TIMEOUT) }, CAUSE(RELEASED), WITH(TRANSIENT), 0, 0 },
	{ { .exit_code = 3, OUTAGE, .has_stalled = 1, .stop = CAUSE(CANCEL) }, CAUSE(CANCEL), WITH(NONE), 0, 0 },
};

static const struct dtss_attempt_facts invalid[] = {
	{ .cause = CAUSE(DEPENDENCY) }, { .stop = CAUSE(RELEASED) }, { .control = DTSS_CONTROL_SUSPEND + 1 },
	{ CONTROL(SUSPEND), .delay_ms = 1 }, { .delay_ms = 1 },
	{ CONTROL(FATAL), .delay_ms = 1 }, { .outage = WITH(DELAY) }, { .reserved = { [4] = 1 } },
};
/* clang-format on */

static int classify(struct dtss_attempt_facts facts, struct dtss_typed_outcome *ret_outcome)
{
	facts.size = sizeof facts;
	*ret_outcome = (struct dtss_typed_outcome){ .size = sizeof *ret_outcome };
	return dtss_attempt_classify(&facts, ret_outcome);
}

START_TEST(each_rule_gives_an_outcome_that_can_be_packed)
{
	char text[DTSS_DETAIL_LEN_MAX + 1];
	struct dtss_typed_outcome o;
	struct dtss_outcome packed;

	ck_assert_int_eq(classify(rules[_i].facts, &o), 0);
	ck_assert_uint_eq(o.cause, rules[_i].cause);
	ck_assert_uint_eq(o.circumstance, rules[_i].circumstance);
	ck_assert_int_eq(o.exit_code, rules[_i].exit_code);
	ck_assert_uint_eq(o.delay_ms, rules[_i].delay_ms);
	ck_assert_int_eq(dtss_outcome_pack(&o, &packed, text), 0);
}
END_TEST

START_TEST(invalid_facts_are_rejected)
{
	const struct dtss_attempt_facts too_long = { CONTROL(SNOOZE), .delay_ms = DTSS_DURATION_MS_MAX + 1 };
	struct dtss_typed_outcome o;

	for (size_t i = 0; i < LENGTH(invalid); i++) {
		ck_assert_int_eq(classify(invalid[i], &o), DTSS_E_INVALID);
		ck_assert_uint_eq(o.cause, DTSS_CAUSE_NONE);
	}
	ck_assert_int_eq(classify(too_long, &o), DTSS_E_TOO_BIG);
}
END_TEST

START_TEST(an_outcome_needs_a_size_but_may_be_short)
{
	const struct dtss_attempt_facts facts = { .size = sizeof facts, .exit_code = 3 };
	struct dtss_typed_outcome o = { 0 };

	ck_assert_int_eq(dtss_attempt_classify(&facts, &o), DTSS_E_INVALID);
	o.size = offsetof(struct dtss_typed_outcome, exit_code);
	ck_assert_int_eq(dtss_attempt_classify(&facts, &o), 0);
	ck_assert_uint_eq(o.cause, DTSS_CAUSE_EXIT);
	ck_assert_int_eq(o.exit_code, 0);
}
END_TEST

START_TEST(the_facts_can_grow)
{
	struct {
		struct dtss_attempt_facts facts;
		uint64_t newer;
	} in = { { .size = sizeof in, .exit_code = 1, .is_declined = 1 }, 0 };
	struct dtss_typed_outcome o = { .size = sizeof o };

	ck_assert_uint_eq(sizeof in.facts, offsetof(struct dtss_attempt_facts, reserved) + sizeof in.facts.reserved);
	ck_assert_int_eq(dtss_attempt_classify(&in.facts, &o), 0);
	ck_assert_uint_eq(o.circumstance, WITH(DECLINED));
	in.newer = 1;
	ck_assert_int_eq(dtss_attempt_classify(&in.facts, &o), DTSS_E_INVALID);
	in.facts.size = offsetof(struct dtss_attempt_facts, has_stalled);
	ck_assert_int_eq(dtss_attempt_classify(&in.facts, &o), 0);
	ck_assert_uint_eq(o.circumstance, WITH(NONE));
}
END_TEST

/* The bits of flags are the boolean facts, in the order of the file's header. */
static void print_vector(FILE *out, uint32_t control, uint32_t stop, unsigned flags)
{
	const int takes_delay = control == DTSS_CONTROL_RETRY || control == DTSS_CONTROL_SNOOZE;
	const struct dtss_attempt_facts facts = { .exit_code = flags & 1 ? 3 : 0,
						  .message = "own",
						  .delay_ms = takes_delay ? 7 : 0,
						  .control = control,
						  .stop = stop,
						  .outage = flags & 2 ? WITH(TRANSIENT) : 0,
						  .has_stalled = flags >> 2 & 1,
						  .is_declined = flags >> 3 & 1,
						  .is_interrupted = flags >> 4 & 1,
						  .is_aborted = flags >> 5 & 1,
						  .cannot_snooze = flags >> 6 & 1,
						  .keeps_record = (flags ^ flags >> 5) & 2 ? 1 : 0 };
	char text[DTSS_DETAIL_LEN_MAX + 1];
	struct dtss_typed_outcome o;
	struct dtss_outcome packed;

	ck_assert(classify(facts, &o) == 0 && dtss_outcome_pack(&o, &packed, text) == 0);
	fprintf(out, "attempt %u %u %u %u: %u %d %d \"%s\"\n", control, stop, flags, facts.keeps_record, packed.cause,
		packed.exit_code, packed.err, packed.detail != NULL ? packed.detail : "");
}

static void print_vectors(FILE *out)
{
	static const uint32_t stops[] = { CAUSE(NONE), CAUSE(TIMEOUT), CAUSE(CANCEL) };

	fputs("# Generated by DTSS_GOLDEN_WRITE=1 make check SUITES=unit/classify. Do not edit.\n"
	      "# error CODE: IS_OUTAGE IS_TEMPORARY\n"
	      "# attempt CONTROL STOP FLAGS KEEPS_RECORD: CAUSE EXIT_CODE ERR DETAIL\n"
	      "# FLAGS, from bit 0: exit code 3, outage, stalled, declined, interrupted, aborted, cannot snooze\n",
	      out);
#define ERROR(name, value, text)                                                                                       \
	if ((value) < 0)                                                                                               \
		fprintf(out, "error %d: %d %d\n", value, dtss_error_is_outage(value), dtss_error_is_temporary(value));
	DTSS_ERROR_MAP(ERROR)
	for (uint32_t control = 0; control <= DTSS_CONTROL_SUSPEND; control++)
		for (size_t i = 0; i < LENGTH(stops); i++)
			for (unsigned flags = 0; flags < 128; flags++)
				if (control == DTSS_CONTROL_NONE ||
				    flags & 1) /* In Go, a decision is always an error. */
					print_vector(out, control, stops[i], flags);
}

START_TEST(the_vectors_of_the_go_package_are_up_to_date)
{
	static char committed[1 << 17];
	const char *source = getenv("DTSS_SOURCE");
	char path[4096], *current;
	size_t len;
	FILE *file = open_memstream(&current, &len);

	print_vectors(file);
	ck_assert_int_eq(fclose(file), 0);
	(void)snprintf(path, sizeof path, "%s/examples/go/testdata/classify.txt", source != NULL ? source : ".");
	if (getenv("DTSS_GOLDEN_WRITE") != NULL) {
		ck_assert_ptr_nonnull(file = fopen(path, "w"));
		ck_assert(fputs(current, file) >= 0 && fclose(file) == 0);
	}
	ck_assert_ptr_nonnull(file = fopen(path, "r"));
	ck_assert_msg(fread(committed, 1, sizeof committed, file) == len && memcmp(committed, current, len) == 0,
		      "%s is out of date; its first line has the command that writes it", path);
	ck_assert_int_eq(fclose(file), 0);
	free(current);
}
END_TEST

Suite *suite_unit_classify(void)
{
	Suite *s = suite_create("unit/classify");
	TCase *tc = tcase_create("classify");

	tcase_add_loop_test(tc, each_rule_gives_an_outcome_that_can_be_packed, 0, LENGTH(rules));
	tcase_add_test(tc, invalid_facts_are_rejected);
	tcase_add_test(tc, an_outcome_needs_a_size_but_may_be_short);
	tcase_add_test(tc, the_facts_can_grow);
	tcase_add_test(tc, the_vectors_of_the_go_package_are_up_to_date);
	suite_add_tcase(s, tc);
	return s;
}
