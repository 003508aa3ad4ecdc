/* SPDX-License-Identifier: MIT */
/* Workflows of users who come from other tools, and workflows that move between direct and scheduled runs. */
#include <check.h>
#include <string.h>
#include "support/fixture/script.h"

Suite *suite_story_cli_workflow_habits(void);

#define NEVER "--cron '0 0 1 1 *' --begin 2200-01-01T00:00:00Z --tz UTC"
#define PREVIEW(task)                                                                                                  \
	"cat >w.yaml <<'END'\nset: {day: mon}\ntasks:\n  a: " task "\nEND\ndtss submit --dry-run -f w.yaml"
#define RUN "dtss wait --group $(dtss schedule fire w); "

/* An empty message means that stderr must be empty. */
static void reports(const char *script, int status, const char *message)
{
	cli_shell(&c, &run, script);
	ck_assert_msg(run.status == status && (message[0] ? strstr(run.err, message) != NULL : !run.err[0]),
		      "%s: %d, %s", script, run.status, run.err);
}

START_TEST(an_array_without_indices_is_rejected)
{
	reports("dtss submit --array '' -- true", 2, "at least one array index");
	reports("dtss submit --array %2 -- true", 2, "at least one array index");
	reports("dtss schedule add s " NEVER " --array '' -- true", 2, "at least one array index");
	reports(PREVIEW("{run: x, array: ''}"), 1, "w.yaml:3: expected at least one array index");
	reports(PREVIEW("{run: x, array: ['']}"), 1, "at least one array index");
	reports(PREVIEW("{run: x, array: '${{ day }}'}") " --set day=", 1, "at least one array index");
	expect("dtss ls", "");
}
END_TEST

START_TEST(an_empty_array_member_in_json_means_no_array)
{
	expect("echo '{\"argv\":[\"echo\",\"ran\"],\"array\":\"\"}' | dtss submit --wait -f -; dtss logs 1",
	       "1\nran\n");
}
END_TEST

START_TEST(syntax_of_other_tools_is_refused)
{
	reports(PREVIEW("echo {{ ds }}"), 1, "w.yaml:3: {{ ds }} stays literal");
	reports(PREVIEW("echo {{macros.ds_add(ds, 7)}}"), 1, "{{ macros.ds_add }} stays literal");
	reports(PREVIEW("echo {{ params.day | upper }}"), 1, "read the environment variable $day");
	reports(PREVIEW("{run: x, env: {D: '{{ day }}'}}"), 1, "write ${{ day }}");
	reports(PREVIEW("[x, --at=$DTSS_TASK]"), 1, "$DTSS_TASK stays literal");
	reports(PREVIEW("{run: x, cwd: $HOME/x}"), 1, "$HOME stays literal");
	reports(PREVIEW("{run: x, cwd: ~/x}"), 1, "~ is not expanded");
	reports(PREVIEW("{run: x, array: 3}"), 1, "write 1-3 for that many tasks");
	reports(PREVIEW("{run: x, env: {A: [1, 2]}}"), 1, "env: expected one value for A");
	reports(PREVIEW("x\nmax_active: 2"), 1, "a: max_active limits the indices of one array");
}
END_TEST

START_TEST(similar_text_is_accepted)
{
	reports(PREVIEW("docker ps --format '{{.ID}} {{json .Names}} {{range .X}}{{end}}'"), 0, "");
	reports(PREVIEW("{shell: python3, run: 'print(f\"{{x}}\")'}"), 0, "");
	reports(PREVIEW("[x, '${{ day }}', '$${{ y }}', 'echo $HOME']"), 0, "");
	reports(PREVIEW("{run: x, array: [3]}"), 0, "");
	reports(PREVIEW("echo ${DTSS_SLOT:-today} $DTSS_FILES"), 0, "");
}
END_TEST

START_TEST(a_direct_run_can_be_given_a_scheduled_time)
{
	reports(PREVIEW("{run: 'echo ${DTSS_SLOT%T*} $A $B >out', env: {A: file, B: file}}"), 1,
		"add --env DTSS_SLOT=");
	reports("dtss graph w.yaml && dtss schedule add " NEVER " -f w.yaml", 0, "");
	reports("dtss submit --dry-run -f w.yaml --env DTSS_SLOT=x | grep -q DTSS_SLOT=x", 0, "");
	reports("dtss submit --wait -f w.yaml --env DTSS_SLOT=2027-01-05T03:00:00Z --env A=given", 0, "");
	expect("cat out", "2027-01-05 given file\n");
	reports("mkdir r; cd r; dtss rehearse -f ../w.yaml --env DTSS_SLOT=dayT --check 'grep -q ^day out'", 0, "");
	reports("echo '{\"argv\":[\"true\"]}' | dtss submit -f - --env A=b", 1, "--env does not apply");
}
END_TEST

START_TEST(a_new_file_keeps_the_parameters_of_a_schedule)
{
	expect("echo '{set: {db: dev, n: 1, TZ: a}, tasks: {a: {run: echo $db $n $z >>log, env: {z: $TZ}}}}' >w.yaml; "
	       "dtss schedule add " NEVER " -f w.yaml --set db=prod --set TZ=b; sed -i 's/n: 1/n: 2/' w.yaml; "
	       "dtss schedule edit w --tz Asia/Tokyo; dtss schedule edit w -f w.yaml; " RUN
	       "dtss schedule edit w -f w.yaml --set TZ=c; dtss schedule edit w -f w.yaml; " RUN "cat log",
	       "w\nw\nw\nw\nw\nprod 2 b\nprod 2 c\n");
	ck_assert_ptr_nonnull(strstr(run.err, "keeping the earlier --set value of db"));
	reports("sed s/db/base/g w.yaml | dtss schedule edit w -f -", 1, "stdin does not declare the parameter db");
	reports("dtss schedule edit w --set ''", 2, "--set requires --file");
	expect("rm log; dtss schedule edit w -f w.yaml --set '' --set n=3; " RUN "cat log", "w\ndev 3 a\n");
}
END_TEST

Suite *suite_story_cli_workflow_habits(void)
{
	Suite *suite = suite_create("story/cli_workflow_habits");
	TCase *tcase = tcase_create("all");

	tcase_set_timeout(tcase, 60);
	tcase_add_checked_fixture(tcase, cli_setup, cli_teardown);
	tcase_add_test(tcase, an_array_without_indices_is_rejected);
	tcase_add_test(tcase, an_empty_array_member_in_json_means_no_array);
	tcase_add_test(tcase, syntax_of_other_tools_is_refused);
	tcase_add_test(tcase, similar_text_is_accepted);
	tcase_add_test(tcase, a_direct_run_can_be_given_a_scheduled_time);
	tcase_add_test(tcase, a_new_file_keeps_the_parameters_of_a_schedule);
	suite_add_tcase(suite, tcase);
	return suite;
}
