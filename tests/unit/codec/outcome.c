/* SPDX-License-Identifier: MIT */
#include <check.h>
#include <string.h>
#include <dtss.h>

Suite *suite_unit_outcome(void);

#define LENGTH(array) (sizeof(array) / sizeof((array)[0]))
#define HEX "0123456789abcdef0123456789abcdef0123456789abcdef0123456789abcdef"
#define DIGEST "sha256:" HEX
#define ONLY_A_MESSAGE(text)                                                                                           \
	{                                                                                                              \
		0, text,                                                                                               \
		{                                                                                                      \
			.message = (text)                                                                              \
		}                                                                                                      \
	}

/* clang-format off */
static const struct {
	int32_t err;
	const char *detail;
	struct dtss_typed_outcome typed;
} forms[] = {
	{ 2, NULL, { .err = 2 } }, { -1, NULL, { .err = -1 } }, { 65545, NULL, { .err = 65545 } },
	{ 65536, NULL, { .circumstance = DTSS_CIRCUMSTANCE_PERMANENT } },
	{ 65537, NULL, { .circumstance = DTSS_CIRCUMSTANCE_DECLINED } },
	{ 65538, NULL, { .circumstance = DTSS_CIRCUMSTANCE_SILENT_CHECK } },
	{ 65539, NULL, { .circumstance = DTSS_CIRCUMSTANCE_PROVISIONAL } },
	{ 65540, NULL, { .circumstance = DTSS_CIRCUMSTANCE_PREFETCHED } },
	{ 65541, NULL, { .circumstance = DTSS_CIRCUMSTANCE_TRANSIENT } },
	{ 65542, NULL, { .circumstance = DTSS_CIRCUMSTANCE_STORAGE } },
	{ 65543, NULL, { .circumstance = DTSS_CIRCUMSTANCE_SUSPENDED } },
	{ 65544, NULL, { .circumstance = DTSS_CIRCUMSTANCE_CONTINUED } },
	{ 65550, NULL, { .circumstance = DTSS_CIRCUMSTANCE_LOST_STOPPING } },
	{ 65551, NULL, { .circumstance = DTSS_CIRCUMSTANCE_LOST_SHARED } },
	{ 65552, NULL, { .circumstance = DTSS_CIRCUMSTANCE_LOST_ALONE } },
	{ 0x60000005, NULL, { .circumstance = DTSS_CIRCUMSTANCE_DELAY, .delay_ms = 5, .has_stored = 1 } },
	{ 0x50000005, NULL, { .circumstance = DTSS_CIRCUMSTANCE_DELAY, .delay_ms = 5000, .delay_in_seconds = 1 } },
	{ 0x5fffffff, NULL, { .circumstance = DTSS_CIRCUMSTANCE_DELAY, .delay_ms = 268435455000, .delay_in_seconds = 1 } },
	{ 0, "image_digest=" DIGEST, { .image_digest = DIGEST } },
	{ 0, "image_digest=" DIGEST "; usage=,,3ms", { .image_digest = DIGEST, .message = "usage=,,3ms" } },
	{ 0, "image_digest=" DIGEST "; usage=2KiB,0ms,7ms; a; b; last words: c; last words: d",
	  { .image_digest = DIGEST, .has_usage = 1, .peak_kib = 2, .has_duration = 1, .duration_ms = 7, .message = "a; b",
	    .last_line = "c; last words: d" } },
	{ 0, "usage=1KiB,9ms; ", { .has_usage = 1, .peak_kib = 1, .cpu_ms = 9, .message = "" } },
	{ 0, "usage=,,0ms", { .has_duration = 1 } },
	{ 0, "last words: image_digest=" DIGEST, { .last_line = "image_digest=" DIGEST } },
	ONLY_A_MESSAGE(""), ONLY_A_MESSAGE("his last words: none"), ONLY_A_MESSAGE("image_digest="),
	ONLY_A_MESSAGE("image_digest=sha256:12"), ONLY_A_MESSAGE("image_digest=" DIGEST "x"), ONLY_A_MESSAGE("usage="),
	ONLY_A_MESSAGE("usage=KiB,1ms"), ONLY_A_MESSAGE("usage=1KiB,1msec"), ONLY_A_MESSAGE("usage=01KiB,1ms"),
	ONLY_A_MESSAGE("usage=1234567890123KiB,1ms"), ONLY_A_MESSAGE("x; usage=1KiB,1ms"), ONLY_A_MESSAGE("usage=,"),
};
/* clang-format on */

START_TEST(every_form_unpacks_and_packs_again_unchanged)
{
	const struct dtss_outcome packed = { .err = forms[_i].err, .detail = forms[_i].detail };
	const struct dtss_typed_outcome *want = &forms[_i].typed;
	char text[DTSS_DETAIL_LEN_MAX + 1], again[DTSS_DETAIL_LEN_MAX + 1], digest[DTSS_IMAGE_DIGEST_LEN_MAX + 1];
	struct dtss_typed_outcome got = { .size = sizeof got };
	const char *rest = dtss_outcome_image(&packed, digest);
	struct dtss_outcome repacked;
	uint64_t peak, cpu_ms;

	dtss_outcome_unpack(&packed, &got, text);
	ck_assert_mem_eq((char *)&got + sizeof got.size, (const char *)want + sizeof got.size,
			 offsetof(struct dtss_typed_outcome, image_digest) - sizeof got.size);
	ck_assert_pstr_eq(got.image_digest, want->image_digest);
	ck_assert_pstr_eq(got.message, want->message);
	ck_assert_pstr_eq(got.last_line, want->last_line);
	ck_assert_int_eq(dtss_outcome_pack(&got, &repacked, again), 0);
	ck_assert_int_eq(repacked.err, packed.err);
	ck_assert_pstr_eq(repacked.detail, packed.detail);
	ck_assert_int_eq(dtss_outcome_usage(&packed, &peak, &cpu_ms), want->has_usage);
	ck_assert_str_eq(digest, want->image_digest ? want->image_digest : "");
	ck_assert_pstr_eq(rest, want->last_line ? strstr(packed.detail, want->message ? want->message : "last") :
						  want->message);
}
END_TEST

START_TEST(a_long_message_is_cut_and_a_contradiction_is_rejected)
{
	static const struct dtss_typed_outcome invalid[] = {
		{ .circumstance = DTSS_CIRCUMSTANCE_CONTINUED + 1 },
		{ .circumstance = 1, .err = 2 },
		{ .delay_ms = 1 },
		{ .cpu_ms = 1 },
		{ .duration_ms = 1 },
		{ .image_digest = "x" },
		{ .image_digest = DIGEST, .has_duration = 1 },
	};
	char text[DTSS_DETAIL_LEN_MAX + 1], digest[DTSS_IMAGE_DIGEST_LEN_MAX + 1], message[400] = "";
	struct dtss_typed_outcome o = { .size = sizeof o, .image_digest = "sha512:" HEX HEX, .message = message };
	struct dtss_outcome packed;

	memset(message, 'm', sizeof message - 1);
	ck_assert_int_eq(dtss_outcome_pack(&o, &packed, text), 0);
	ck_assert_uint_eq(strlen(packed.detail), DTSS_DETAIL_LEN_MAX);
	ck_assert_mem_eq(dtss_outcome_image(&packed, digest), "mmm", 3);
	ck_assert_str_eq(digest, o.image_digest);
	o.circumstance = DTSS_CIRCUMSTANCE_DELAY;
	o.delay_ms = 268435455001;
	ck_assert_int_eq(dtss_outcome_pack(&o, &packed, text), DTSS_E_TOO_BIG);
	for (size_t i = 0; i < LENGTH(invalid); i++) {
		o = invalid[i];
		o.size = sizeof o;
		ck_assert_int_eq(dtss_outcome_pack(&o, &packed, text), DTSS_E_INVALID);
	}
}
END_TEST

START_TEST(warnings_keep_their_codes_when_their_arguments_do_not_fit)
{
	char text[DTSS_DETAIL_LEN_MAX + 1], parts[DTSS_DETAIL_LEN_MAX + 1], names[200] = "a;\n";
	struct dtss_typed_outcome o = { .size = sizeof o, .image_digest = "sha256:" HEX, .has_usage = 1 }, read = o;
	struct dtss_outcome packed;

	memset(names + 3, 'n', sizeof names - 4);
	o.warning_count = 3;
	o.warnings[0] = (struct dtss_outcome_warning){ DTSS_WARNING_LEFT_FILES, "model (1).pt" };
	o.warnings[1] = (struct dtss_outcome_warning){ DTSS_WARNING_KILLED_PROCESSES, names };
	o.warnings[2] = (struct dtss_outcome_warning){ DTSS_WARNING_NO_RESULT, "a;\n" };
	o.last_line = "bad; warn=left_files";
	ck_assert_int_eq(dtss_outcome_pack(&o, &packed, text), 0);
	dtss_outcome_unpack(&packed, &read, parts);
	ck_assert_uint_eq(read.warning_count, 3);
	ck_assert_str_eq(read.warnings[0].argument, "model (1).pt");
	ck_assert_uint_eq(read.warnings[1].reason, DTSS_WARNING_KILLED_PROCESSES);
	ck_assert_ptr_null(read.warnings[1].argument);
	ck_assert_str_eq(read.warnings[2].argument, "a??");
	ck_assert_str_eq(read.last_line, o.last_line);
	ck_assert_ptr_null(read.message);

	dtss_outcome_unpack(&(struct dtss_outcome){ .detail = "warn=of_a_later_release(x)" }, &read, parts);
	ck_assert_uint_eq(read.warning_count, 0);
	ck_assert_str_eq(read.message, "warn=of_a_later_release(x)");
	o.warnings[0].reason = DTSS_REASON_EXIT;
	ck_assert_int_eq(dtss_outcome_pack(&o, &packed, text), DTSS_E_INVALID);
}
END_TEST

Suite *suite_unit_outcome(void)
{
	Suite *s = suite_create("unit/outcome");
	TCase *tc = tcase_create("outcome");

	tcase_add_loop_test(tc, every_form_unpacks_and_packs_again_unchanged, 0, LENGTH(forms));
	tcase_add_test(tc, a_long_message_is_cut_and_a_contradiction_is_rejected);
	tcase_add_test(tc, warnings_keep_their_codes_when_their_arguments_do_not_fit);
	suite_add_tcase(s, tc);
	return s;
}
