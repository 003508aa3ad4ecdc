/* SPDX-License-Identifier: MIT */
#include <check.h>
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>
#include "common/files.h"
#include "dtss-agent/exec/tree.h"
#include "dtss-agent/secret/ca_copy.h"
#include "dtss-agent/secret/secret_file.h"
#include "support/files.h"

Suite *suite_unit_agent_secret_file(void);

static char root[64], before[PATH_LEN_MAX];

/* The secrets directory is "s" in the current directory. */
static void setup(void)
{
	snprintf(root, sizeof root, "/tmp/dtss-check-XXXXXX");
	ck_assert_ptr_nonnull(getcwd(before, sizeof before));
	ck_assert_ptr_nonnull(mkdtemp(root));
	ck_assert_int_eq(chdir(root), 0);
	ck_assert_int_eq(mkdir("s", 0700), 0);
	ck_assert_int_eq(mkdir("s/q", 0700), 0);
}

static void teardown(void)
{
	ck_assert_int_eq(chdir(before), 0);
	ck_assert_int_eq(tree_remove(root), 0);
}

/* Returns the value, or the error message. */
static const char *get(const char *queue, const char *name)
{
	static char value[SECRET_BUFFER_SIZE], detail[DTSS_DETAIL_LEN_MAX + 1];
	const int err = secret_file_read("s", queue, name, value, detail);

	ck_assert(err == 0 || err == ENOKEY);
	return err ? detail : value;
}

START_TEST(one_line_ending_and_a_byte_order_mark_are_removed)
{
	static const char *const files[][2] = {
		{ "v", "v" },       { "v\n", "v" },     { "v\r\n", "v" },
		{ "v\n\n", "v\n" }, { " v \n", " v " }, { "a\r\nb\r\n", "a\r\nb" },
		{ "", "" },         { "\n", "" },       { "\xef\xbb\xbfv\r\n", "v" },
	};

	for (size_t i = 0; i < sizeof files / sizeof files[0]; i++) {
		write_text("s/q/K", files[i][0]);
		ck_assert_str_eq(get("q", "K"), files[i][1]);
	}
}
END_TEST

START_TEST(each_queue_has_its_own_files)
{
	static const char *const files[][3] = {
		{ "a_b", "C", "s/dtss.a_b.C" },
		{ "a", "b_C", "s/dtss.a.b_C" },
		{ "a.b", "C", "s/dtss.a.b.C" },
		{ "a/b", "C", "s/dtss.a%2Fb.C" },
		{ "a%2Fb", "C", "s/dtss.a%252Fb.C" },
		{ "..", "C", "s/dtss.%2E..C" },
		{ "\xc3\xa4 -", "C", "s/dtss.%C3%A4%20-.C" },
		{ "q", "C", "s/q/C" },
	};

	write_text("s/dtss.q.C", "the subdirectory comes first");
	for (size_t i = 0; i < sizeof files / sizeof files[0]; i++) {
		ck_assert_ptr_nonnull(strstr(get(files[i][0], "OTHER"), "not found"));
		write_text(files[i][2], files[i][2]);
		ck_assert_str_eq(get(files[i][0], files[i][1]), files[i][2]);
	}
	ck_assert_str_eq(get("team/etl", "KEY"), "secret KEY: not found; create team%2Fetl/KEY or dtss.team%2Fetl.KEY "
						 "in the agent's secrets directory");
}
END_TEST

START_TEST(a_name_cannot_select_another_file)
{
	static const char *const requests[][2] = { { "..", "K" },  { ".", "K" },       { "q/..", "K" },
						   { "./q", "K" }, { "agent", "K" },   { root, "K" },
						   { "", "K" },    { "q", "../../K" }, { "q", "" } };

	write_text("K", "value");
	write_text("s/K", "value");
	write_text("s/q/K", "value");
	write_text("s/agent.K", "value");
	for (size_t i = 0; i < sizeof requests / sizeof requests[0]; i++)
		ck_assert_mem_eq(get(requests[i][0], requests[i][1]), "secret ", strlen("secret "));
}
END_TEST

START_TEST(links_work_inside_the_directory_only)
{
	ck_assert_int_eq(mkdir("s/..2027_01_05", 0700), 0);
	write_text("s/..2027_01_05/dtss.q.K", "mounted\n");
	ck_assert_int_eq(symlink("..2027_01_05", "s/..data"), 0);
	ck_assert_int_eq(symlink("..data/dtss.q.K", "s/dtss.q.K"), 0);
	ck_assert_str_eq(get("q", "K"), "mounted");
	ck_assert_int_eq(rename("s", "real"), 0);
	ck_assert_int_eq(symlink("real", "s"), 0);
	ck_assert_str_eq(get("q", "K"), "mounted");
	write_text("really-outside", "value");
	ck_assert_int_eq(symlink("../../really-outside", "s/q/K"), 0);
	ck_assert_str_eq(get("q", "K"), "secret K: q/K links to a file outside the secrets directory");
}
END_TEST

START_TEST(an_unusable_file_is_reported_by_name)
{
	static char big[SECRET_LEN_MAX + 2];

	memset(big, 'x', sizeof big);
	write_bytes("s/q/BIG", big, SECRET_LEN_MAX + 1);
	ck_assert_str_eq(get("q", "BIG"), "secret BIG: the value exceeds the limit of 65536 bytes");
	big[SECRET_LEN_MAX] = '\r';
	big[SECRET_LEN_MAX + 1] = '\n';
	write_bytes("s/q/BIG", big, sizeof big);
	ck_assert_uint_eq(strlen(get("q", "BIG")), SECRET_LEN_MAX);
	write_bytes("s/q/NUL", "a\0b", 3);
	ck_assert_ptr_nonnull(strstr(get("q", "NUL"), "secret NUL: the value contains a NUL byte"));
	ck_assert_int_eq(mkfifo("s/q/FIFO", 0600), 0);
	ck_assert_str_eq(get("q", "FIFO"), "secret FIFO: q/FIFO is not a regular file");
	ck_assert_int_eq(symlink("LOOP", "s/q/LOOP"), 0);
	ck_assert_ptr_nonnull(strstr(get("q", "LOOP"), "secret LOOP: cannot read q/LOOP: "));
	ck_assert_int_eq(rename("s", "gone"), 0);
	ck_assert_ptr_nonnull(strstr(get("q", "K"), "secret K: cannot read the secrets directory: "));
}
END_TEST

#define CERTIFICATE "-----BEGIN CERTIFICATE-----\nAAAA\n-----END CERTIFICATE-----\n"

START_TEST(the_copy_of_a_ca_file_has_only_certificates)
{
	struct problem p = { 0 };
	char *text = NULL;
	struct stat st;
	size_t len;

	write_text("ca", CERTIFICATE "-----BEGIN OTHER-----\nBBBB\n-----END OTHER-----\n" CERTIFICATE);
	ck_assert_int_eq(ca_copy("ca", "copy", &p), 0);
	ck_assert_int_eq(file_read("copy", 1000, &text, &len, &p), 0);
	ck_assert_str_eq(text, CERTIFICATE CERTIFICATE);
	ck_assert_int_eq(stat("copy", &st), 0);
	ck_assert_int_eq(st.st_mode & 0777, 0644);
	free(text);
}
END_TEST

Suite *suite_unit_agent_secret_file(void)
{
	Suite *suite = suite_create("unit/agent_secret_file");
	TCase *tcase = tcase_create("all");

	tcase_add_checked_fixture(tcase, setup, teardown);
	tcase_set_timeout(tcase, 60);
	tcase_add_test(tcase, one_line_ending_and_a_byte_order_mark_are_removed);
	tcase_add_test(tcase, each_queue_has_its_own_files);
	tcase_add_test(tcase, a_name_cannot_select_another_file);
	tcase_add_test(tcase, links_work_inside_the_directory_only);
	tcase_add_test(tcase, an_unusable_file_is_reported_by_name);
	tcase_add_test(tcase, the_copy_of_a_ca_file_has_only_certificates);
	suite_add_tcase(suite, tcase);
	return suite;
}
