/* SPDX-License-Identifier: MIT */
#include <check.h>
#include <dtss.h>
#include "dtss/view/view.h"

Suite *suite_unit_cli_reason(void);

/* Tasks, attempts and events without a reason, with ' for ". */
static const char *const older[][2] = {
	{ "no_items", "{'state':'succeeded','after':[1],'after_when':['items'],'attempts':[]}" },
	{ "succeeded", "{'state':'succeeded','after':[1],'after_when':['items'],'retried_by':3,'attempts':[]}" },
	{ "marked", "{'state':'succeeded','argv':['x'],'labels':{'dtss:marked':''},'attempts':[]}" },
	{ "run_succeeded", "{'state':'succeeded','after_run':'s','attempts':[]}" },
	{ "succeeded", "{'state':'succeeded','array':'1-2','indices':{'count':2},'attempts':[]}" },
	{ "dropped", "{'state':'skipped','labels':{'dtss:dropped':''}}" },
	{ "gave_up", "{'state':'failed','cause':'timeout','check_every_ms':1,'attempts':[{'cause':'exit'}]}" },
	{ "timeout", "{'state':'failed','cause':'timeout','check_every_ms':1,'run_if':'x','attempts':[{}]}" },
	{ "not_yet", "{'state':'delayed','check_every_ms':1,'attempts':[{'cause':'released','control':'snooze'}]}" },
	{ "no_program", "{'fence':1,'cause':'start_failed','err':2,'detail':'cannot run x'}" },
	{ "start_failed", "{'fence':1,'cause':'start_failed','err':2,'detail':'cwd: cannot enter x'}" },
	{ "left_out", "{'to':'skipped','cause':'rule'}" },
	{ "cancel", "{'state':'cancelled','cause':'cancel','reason':'of_a_later_release'}" },
};

START_TEST(a_missing_or_unknown_reason_is_inferred)
{
	char text[256] = "";
	json_t *object;

	for (size_t i = 0; older[_i][1][i]; i++)
		text[i] = (char)(older[_i][1][i] == '\'' ? '"' : older[_i][1][i]);
	object = json_loads(text, 0, NULL);
	ck_assert_ptr_nonnull(object);
	ck_assert_str_eq(dtss_reason_code(task_reason(object)), older[_i][0]);
	json_decref(object);
}
END_TEST

Suite *suite_unit_cli_reason(void)
{
	Suite *suite = suite_create("unit/cli_reason");
	TCase *all = tcase_create("all");

	tcase_add_loop_test(all, a_missing_or_unknown_reason_is_inferred, 0, sizeof older / sizeof older[0]);
	suite_add_tcase(suite, all);
	return suite;
}
