/* SPDX-License-Identifier: MIT */
#include <check.h>
#include <stdio.h>
#include <string.h>
#include "codec/container.h"
#include "codec/image.h"
#include "codec/spec.h"
#include "support/codec/codec_samples.h"

Suite *suite_unit_spec_container(void);

#define LENGTH(array) (sizeof(array) / sizeof((array)[0]))
#define HEX "0123456789abcdef0123456789abcdef0123456789abcdef0123456789abcdef"
#define DIGEST "sha256:" HEX

static uint8_t bytes[CODEC_SAMPLE_BYTES], other[CODEC_SAMPLE_BYTES];

static void assert_rejected(const struct dtss_task_spec *spec, int code, const char *field, const char *words)
{
	struct dtss_problem problem;

	ck_assert_int_eq(dtss_spec_check(spec, &problem), code);
	ck_assert_str_eq(problem.field, field);
	ck_assert_msg(strstr(problem.expected, words) != NULL, "%s", problem.expected);
}

START_TEST(the_fields_survive_encoding_and_the_order_of_volumes_does_not_count)
{
	struct dtss_task_spec spec = { .size = sizeof spec, .image = "debian:12", .volume_count = 2 }, *decoded;
	size_t len;

	spec.pull = DTSS_PULL_NEVER;
	spec.network = DTSS_NETWORK_HOST;
	spec.secrets = (const char *const[]){ "KEY" };
	spec.secret_count = 1;
	spec.volumes = (const char *const[]){ "/b:/b:ro", "/a:/a" };
	ck_assert_int_eq(dtss_spec_check(&spec, NULL), 0);
	len = dtss_spec_encode(&spec, bytes, sizeof bytes);
	spec.volumes = (const char *const[]){ "/a:/a", "/b:/b:ro" };
	ck_assert_uint_eq(dtss_spec_encode(&spec, other, sizeof other), len);
	ck_assert_mem_eq(bytes, other, len);
	ck_assert_uint_eq(container_needs_encoded(bytes, len),
			  DTSS_CONTAINERS_RUN | DTSS_CONTAINERS_HOST_NETWORK | DTSS_CONTAINERS_VOLUMES);
	ck_assert_int_eq(dtss_spec_decode(bytes, len, dtss_mem_libc(), &decoded), 0);
	ck_assert_str_eq(decoded->image, "debian:12");
	ck_assert_uint_eq(decoded->pull, DTSS_PULL_NEVER);
	ck_assert_uint_eq(decoded->network, DTSS_NETWORK_HOST);
	ck_assert_str_eq(decoded->secrets[0], "KEY");
	ck_assert_uint_eq(decoded->volume_count, 2);
	ck_assert_str_eq(decoded->volumes[1], "/b:/b:ro");
	dtss_spec_free(decoded, dtss_mem_libc());
}
END_TEST

START_TEST(a_program_with_the_older_structure_has_no_image)
{
	struct dtss_task_spec spec = sample_spec;
	size_t len = dtss_spec_encode(&spec, bytes, sizeof bytes);

	spec.size = offsetof(struct dtss_task_spec, on_failure);
	spec.image = "beyond the end";
	ck_assert_int_eq(dtss_spec_check(&spec, NULL), 0);
	ck_assert_uint_eq(dtss_spec_encode(&spec, other, sizeof other), len);
	ck_assert_mem_eq(bytes, other, len);
	ck_assert_uint_eq(container_needs_encoded(bytes, len), 0);
}
END_TEST

START_TEST(an_image_is_a_reference)
{
	static const char *const good[] = { "a",
					    "debian:12",
					    "team/a_b__c--d.e:V1.0_rc-1",
					    "localhost:5000/a",
					    "Registry.Example:443/a/b:1@" DIGEST,
					    "[::1]:5000/a",
					    "a@" DIGEST,
					    DIGEST,
					    HEX };
	static const char *const bad[] = { "",      "Debian", "a:",   "a:-1",     "a b",    "a\n",   "/a",
					   "a/",    "a//b",   "-a",   "a/../b",   "../a",   "a@",    "a@sha256:12",
					   "a:1:2", "a?x=1",  "a%2f", "http://a", "[::1]/", "a___b", "a:1/B" };
	char name[DTSS_IMAGE_LEN_MAX + 2] = "";
	struct dtss_task_spec spec = { .size = sizeof spec };

	for (size_t i = 0; i < LENGTH(good); i++) {
		spec.image = good[i];
		ck_assert_msg(dtss_spec_check(&spec, NULL) == 0, "%s", good[i]);
	}
	for (size_t i = 0; i < LENGTH(bad); i++) {
		spec.image = bad[i];
		ck_assert_msg(!image_is_reference(bad[i]), "%s", bad[i]);
		assert_rejected(&spec, DTSS_E_INVALID, "image", "such as debian:12");
	}
	spec.image = memset(name, 'a', DTSS_IMAGE_LEN_MAX + 1);
	assert_rejected(&spec, DTSS_E_TOO_BIG, "image", "512 bytes");
	spec.image++;
	ck_assert_int_eq(dtss_spec_check(&spec, NULL), 0);
}
END_TEST

START_TEST(a_volume_is_two_absolute_paths)
{
	static const char *const bad[][2] = {
		{ NULL, "SOURCE:TARGET" },        { "/a", "SOURCE:TARGET" },
		{ "/a:/b:z", "SOURCE:TARGET" },   { "/a:/b:", "SOURCE:TARGET" },
		{ "name:/b", "named volumes" },   { ":/b", "absolute host path" },
		{ "/a:", "container path" },      { "/a:b", "container path" },
		{ "/a://", "other than /" },      { "/a:/b/../c", "without . or" },
		{ "/a:/b/.:ro", "without . or" }, { "/a:/first//in/:ro", "no other volume" },
	};
	const char *volumes[] = { "/x:/first/in:rw", "/with space/../a:/first/in2/..b:ro" };
	struct dtss_task_spec spec = { .size = sizeof spec, .image = "a", .volumes = volumes, .volume_count = 2 };

	ck_assert_int_eq(dtss_spec_check(&spec, NULL), 0);
	for (size_t i = 0; i < LENGTH(bad); i++) {
		volumes[1] = bad[i][0];
		assert_rejected(&spec, DTSS_E_INVALID, "volumes", bad[i][1]);
	}
}
END_TEST

START_TEST(volumes_are_limited)
{
	static char texts[DTSS_VOLUMES_MAX + 1][DTSS_VOLUME_LEN_MAX + 2];
	const char *volumes[DTSS_VOLUMES_MAX + 1];
	struct dtss_task_spec spec = { .size = sizeof spec, .image = "a", .volume_count = DTSS_VOLUMES_MAX };

	assert_rejected(&spec, DTSS_E_INVALID, "volumes", "non-NULL");
	for (int i = 0; i <= DTSS_VOLUMES_MAX; i++) {
		(void)snprintf(texts[i], sizeof texts[i], "/a:/%0*d", DTSS_VOLUME_LEN_MAX - 4, i);
		volumes[i] = texts[i];
	}
	spec.volumes = volumes;
	ck_assert_int_eq(dtss_spec_check(&spec, NULL), 0);
	texts[0][DTSS_VOLUME_LEN_MAX] = 'x';
	assert_rejected(&spec, DTSS_E_TOO_BIG, "volumes", "4095 bytes");
	spec.volume_count++;
	assert_rejected(&spec, DTSS_E_TOO_BIG, "volumes", "at most 32");
}
END_TEST

START_TEST(the_other_fields_need_an_image_and_known_values)
{
	struct dtss_task_spec spec = { .size = sizeof spec, .pull = DTSS_PULL_NEVER + 1 };

	assert_rejected(&spec, DTSS_E_INVALID, "pull", "a task with an image");
	spec.network = DTSS_NETWORK_HOST + 1;
	assert_rejected(&spec, DTSS_E_INVALID, "network", "a task with an image");
	spec.volumes = (const char *const[]){ "/a:/a" };
	spec.volume_count = 1;
	assert_rejected(&spec, DTSS_E_INVALID, "volumes", "a task with an image");
	spec.image = "a";
	assert_rejected(&spec, DTSS_E_INVALID, "pull", "missing, always or never");
	spec.pull = DTSS_PULL_ALWAYS;
	assert_rejected(&spec, DTSS_E_INVALID, "network", "none, bridge or host");
	spec.network = DTSS_NETWORK_NONE;
	spec.cwd = "work";
	assert_rejected(&spec, DTSS_E_INVALID, "cwd", "inside the container");
}
END_TEST

Suite *suite_unit_spec_container(void)
{
	Suite *s = suite_create("unit/spec_container");
	TCase *tc = tcase_create("container");

	tcase_add_test(tc, the_fields_survive_encoding_and_the_order_of_volumes_does_not_count);
	tcase_add_test(tc, a_program_with_the_older_structure_has_no_image);
	tcase_add_test(tc, an_image_is_a_reference);
	tcase_add_test(tc, a_volume_is_two_absolute_paths);
	tcase_add_test(tc, volumes_are_limited);
	tcase_add_test(tc, the_other_fields_need_an_image_and_known_values);
	suite_add_tcase(s, tc);
	return s;
}
