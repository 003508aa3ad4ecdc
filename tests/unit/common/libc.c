/* SPDX-License-Identifier: MIT */
#include <check.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>
#include "common/os/libc.h"

/* The replacements of glibc's extensions behave like the originals. */

static const char *const paths[] = { "", "/", "a", "/a", "a/", "a//b", "/a/b.c" };

START_TEST(the_last_part_of_a_path_points_into_it)
{
	ck_assert_ptr_eq(path_last_part(paths[_i]), basename(paths[_i]));
}
END_TEST

/* The first is a symbolic link to the current directory. */
static const char *const typed_directories[] = { "/proc/self/cwd", "/", "/nonexistent", "", NULL };

START_TEST(the_current_directory_is_pwd_only_if_that_names_it)
{
	char *ours, *theirs;

	ck_assert_int_eq(chdir("/dev"), 0);
	ck_assert_int_eq(typed_directories[_i] ? setenv("PWD", typed_directories[_i], 1) : unsetenv("PWD"), 0);
	ours = current_directory();
	theirs = get_current_dir_name();
	ck_assert_str_eq(ours, _i == 0 ? typed_directories[0] : "/dev");
	ck_assert_str_eq(ours, theirs);
	free(ours);
	free(theirs);
}
END_TEST

START_TEST(a_secret_is_erased_up_to_its_length)
{
	char text[] = "secret";

	erase_secret(text, 4);
	ck_assert_mem_eq(text, "\0\0\0\0et", sizeof text);
}
END_TEST

Suite *suite_unit_libc(void);
Suite *suite_unit_libc(void)
{
	Suite *suite = suite_create("unit/libc");
	TCase *tc = tcase_create("libc");

	tcase_add_loop_test(tc, the_last_part_of_a_path_points_into_it, 0, sizeof paths / sizeof paths[0]);
	tcase_add_loop_test(tc, the_current_directory_is_pwd_only_if_that_names_it, 0,
			    sizeof typed_directories / sizeof typed_directories[0]);
	tcase_add_test(tc, a_secret_is_erased_up_to_its_length);
	suite_add_tcase(suite, tc);
	return suite;
}
