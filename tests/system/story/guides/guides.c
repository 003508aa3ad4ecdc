/* SPDX-License-Identifier: MIT */
#include <stdio.h>
#include <string.h>
#include "suites.h"
#include "support/outside.h"

Suite *suite_story_guides(void);

/* Each script in this directory extracts the examples from one page and runs them in an empty directory. */
static void run_script(const char *script, const char *argument)
{
	char command[256], output[4096], *rest = output;
	int len = snprintf(command, sizeof command, "python3 -B \"$DTSS_SOURCE/tests/system/story/guides/%s\" %s",
			   script, argument);

	ck_assert(len > 0 && (size_t)len < sizeof command);
	ck_assert_msg(outside_run(output, command) == 0, "%s: %s", command, output);
	while (strncmp(rest, "skipped: ", strlen("skipped: ")) == 0 && strchr(rest, '\n'))
		puts(strsep(&rest, "\n"));
	ck_assert_str_eq(rest, "");
}

static const char *const chapters[] = { "first-steps", "cron",    "workflows",  "embedding",   "engine",
					"jobs",        "cluster", "production", "how-it-works" };

START_TEST(a_chapter_works_from_top_to_bottom)
{
	run_script("chapters.py", chapters[_i]);
}
END_TEST

START_TEST(the_first_chapters_work_as_one_story)
{
	run_script("one_story.py", "");
}
END_TEST

/* The pages run every program, including dtss-sim and dtss-slurm. */
START_TEST(the_examples_of_every_command_page_work)
{
	run_script("command_pages.py", "");
}
END_TEST

START_TEST(the_embedding_programs_print_the_documented_output)
{
	run_script("embedding.py", "");
}
END_TEST

static const char *const situations[] = { "reboot",         "already_up",       "foreign_units", "no_systemd",
					  "habits",         "missing_programs", "advice",        "failed_install",
					  "short_shutdown", "unmounted_store" };

START_TEST(the_everyday_commands_work)
{
	run_script("everyday.py", situations[_i]);
}
END_TEST

START_TEST(the_cron_equivalents_work)
{
	run_script("migrating.py", "cron");
}
END_TEST

START_TEST(the_celery_equivalents_work)
{
	run_script("migrating.py", "celery");
}
END_TEST

START_TEST(the_slurm_equivalents_work)
{
	run_script("migrating.py", "slurm");
}
END_TEST

START_TEST(the_pueue_equivalents_work)
{
	run_script("migrating.py", "pueue");
}
END_TEST

START_TEST(the_gnu_parallel_equivalents_work)
{
	run_script("migrating.py", "parallel");
}
END_TEST

START_TEST(the_titan_equivalents_work)
{
	run_script("migrating.py", "titan");
}
END_TEST

Suite *suite_story_guides(void)
{
	Suite *s = suite_create("story/guides");
	TCase *t = tcase_create("guides");

	tcase_set_timeout(t, COMPILE_TIMEOUT_S);
	tcase_add_checked_fixture(t, outside_enter, outside_leave);
	tcase_add_loop_test(t, a_chapter_works_from_top_to_bottom, 0, sizeof chapters / sizeof *chapters);
	tcase_add_test(t, the_first_chapters_work_as_one_story);
	tcase_add_test(t, the_examples_of_every_command_page_work);
	tcase_add_test(t, the_embedding_programs_print_the_documented_output);
	tcase_add_loop_test(t, the_everyday_commands_work, 0, sizeof situations / sizeof *situations);
	tcase_add_test(t, the_cron_equivalents_work);
	tcase_add_test(t, the_celery_equivalents_work);
	tcase_add_test(t, the_slurm_equivalents_work);
	tcase_add_test(t, the_pueue_equivalents_work);
	tcase_add_test(t, the_gnu_parallel_equivalents_work);
	tcase_add_test(t, the_titan_equivalents_work);
	suite_add_tcase(s, t);
	return s;
}
