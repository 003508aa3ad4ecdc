/* SPDX-License-Identifier: MIT */
/* Conditions, sensors and items with a real agent; see dtss_flow(7). */
#include <check.h>
#include <string.h>
#include "support/fixture/script.h"

Suite *suite_story_agent_flow(void);

/* Task 1 lists the items in a file. Array 2 fails for an item while a file of that name exists. */
#define FAN_OUT                                                                                                          \
	"dtss submit -- sh -c 'cat items >$DTSS_RESULT' >id\n"                                                           \
	"dtss submit --name load --after items:1 -- sh -c 'test ! -e $DTSS_ITEM && echo $DTSS_ITEM >$DTSS_RESULT' >id\n" \
	"collect() { dtss run --after any:$1 -- sh -c 'cd $DTSS_RESULTS/load && echo $(grep -r . | sort)'; }\n"

static void setup(void)
{
	cluster_open(&c, NULL);
	yields("mkdir -p secrets/default; echo hunter2 >secrets/default/KEY", "");
	(void)cluster_agent(&c, CLUSTER_SAME, "one", "--slots", "4", "--secrets-dir", "secrets", NULL);
	cluster_agent_online(&c, "one");
}

static void ends(uint64_t id, const char *state, size_t attempt_count, const char *detail)
{
	json_t *task = cluster_until(&c, id, "end"), *attempts = json_object_get(task, "attempts");
	json_t *last = json_array_get(attempts, attempt_count - 1);

	ck_assert_str_eq(cluster_text(task, "state"), state);
	ck_assert_int_eq(json_is_true(json_object_get(task, "left_out")), strcmp(state, "skipped") == 0);
	ck_assert_uint_eq(json_array_size(attempts), attempt_count);
	ck_assert_ptr_null(json_object_get(last, "err"));
	if (detail)
		ck_assert_str_eq(cluster_text(last, "detail"), detail);
	json_decref(task);
}

START_TEST(a_condition_stays_in_the_history_only_if_it_stored_something)
{
	yields("for condition in true 'echo yes' 'dtss step s -- true' 'echo 1 >$DTSS_RESULT' false; do\n"
	       "dtss submit --if \"$condition\" -- true >id; done",
	       "");
	ends(1, "succeeded", 1, NULL);
	for (uint64_t id = 2; id <= 4; id++)
		ends(id, "succeeded", 2, NULL);
	ends(5, "skipped", 1, NULL);
	yields("dtss logs --attempt 1 2; ! dtss result 4", "yes\n");
}
END_TEST

START_TEST(a_sensor_stores_only_the_output_of_its_successful_check)
{
	yields("echo 0 >n; dtss submit --check-every 1ms -- sh -c "
	       "'read n <n; echo $((n + 1)) >n; echo out $n; echo err $n >&2; test $n = 5'",
	       "1\n");
	ends(1, "succeeded", 1, NULL);
	yields("dtss logs 1; dtss logs --stderr 1", "out 5\nerr 5\n");
}
END_TEST

START_TEST(a_failed_check_leaves_its_masked_last_line)
{
	yields("dtss submit --check-every 1h --secret KEY --output-max 1000 -- sh -c 'seq 300000; echo no $KEY; false'\n"
	       "until dtss show --json 1 | grep -qF 'last words: no ***\"'; do sleep 0.02; done; dtss logs 1",
	       "1\n");
}
END_TEST

START_TEST(a_check_that_times_out_is_silent_even_if_it_exits_with_0)
{
	yields("dtss submit --check-every 1ms --timeout 300ms -- sh -c "
	       "'test -e once && exit; trap \"exit 0\" TERM; echo slow | tee $DTSS_RESULT once; sleep 600 & wait'",
	       "1\n");
	ends(1, "succeeded", 1, NULL);
	yields("dtss logs 1", "");
}
END_TEST

START_TEST(an_index_gets_its_item_and_does_not_pass_it_on)
{
	yields("dtss run -- sh -c 'echo a b >$DTSS_RESULT'\n"
	       "DTSS_ITEM=outer dtss submit --after items:1 -- sh -c "
	       "'ls $DTSS_RESULTS && echo $DTSS_ITEM && dtss run -- sh -c \"echo \\${DTSS_ITEM-none}\"'\n"
	       "dtss wait 2; dtss logs '2[0]'",
	       "2\na b\nnone\n");
	yields("id=$(dtss submit --after items:1 --after 1 -- sh -c 'cat $DTSS_RESULTS/1'); dtss wait $id; dtss logs \"$id[0]\"",
	       "a b\n");
}
END_TEST

static const struct {
	const char *script, *out;
} collections[] = {
	{ ": >items\n" FAN_OUT "collect 2", "\n" },
	{ "seq 3 >items; touch 2\n" FAN_OUT "collect 2; rm 2; collect $(dtss retry 2)", "0:1 2:3\n0:1 1:2 2:3\n" },
	{ "seq 3 >items; touch 2\n" FAN_OUT "dtss wait 2; rm 2; dtss wait $(dtss retry '2[1]'); collect 2",
	  "0:1 1:2 2:3\n" },
	{ "seq 3 >items; touch 2\n" FAN_OUT "dtss wait 2; dtss mark 2 succeeded >id && collect 2", "0:1 2:3\n" },
	{ "seq 3 >items; touch 2 3\n" FAN_OUT "dtss wait 2; rm 2; dtss wait $(dtss retry '2[1]'); dtss wait 2; rm 3\n"
	  "collect $(dtss retry 10003)",
	  "0:1 1:2 2:3\n" },
	{ "seq 3 >items\n" FAN_OUT "dtss wait 2; echo x >items; dtss wait $(dtss retry 1); collect $(dtss retry 2)",
	  "0:x\n" },
	{ "rm -f items\n" FAN_OUT "dtss wait 2; collect $(dtss mark 2 succeeded)", "\n" },
};

START_TEST(a_dependent_collects_the_results_of_the_current_items)
{
	yields(collections[_i].script, collections[_i].out);
}
END_TEST

START_TEST(the_outcome_of_a_group_ignores_what_is_harmless)
{
	yields("add() { dtss submit --group \"$@\" >id; }\n"
	       "outcome() { dtss run --group $1 --after-group any:$1 -- sh -c "
	       "'echo $DTSS_GROUP_OUTCOME $DTSS_GROUP_FAILED_COUNT $DTSS_GROUP_FAILED'; }\n"
	       "add a --allow-failure -- false; outcome a\n"
	       "add b --allow-failure --name may -- false; add b --name must -- false; outcome b\n"
	       "add c --if false -- true; outcome c\n"
	       "add d --after notok:2 -- true; outcome d",
	       "succeeded 0\nfailed 1 must\nsucceeded 0\nskipped 0\n");
}
END_TEST

START_TEST(a_task_that_is_left_out_notifies_of_no_failure)
{
	yields("tell='echo $DTSS_ENDED_TASK $DTSS_ENDED_STATE $DTSS_ENDED_CAUSE >>told'\n"
	       "dtss submit --if false --notify-run \"$tell\" --notify-on failed -- true >id; dtss wait 1\n"
	       "dtss submit --after 1 --notify-run \"$tell\" --notify-on skipped -- true >id; dtss wait 3\n"
	       "dtss submit --allow-failure --notify-run \"$tell\" --notify-on failed -- false >id; dtss wait 4; dtss wait 5; cat told",
	       "2 skipped rule\n4 failed exit\n");
}
END_TEST

START_TEST(a_name_in_the_request_takes_precedence_over_a_new_condition)
{
	yields("task() { printf '{\"argv\":[\"true\"],\"name\":\"%s\",\"after\":[%s]}' \"$1\" \"$2\"; }\n"
	       "echo \"[$(task last '\"join:x\",\"items:7\",\"else:x\"'),$(task x),$(task join:x),$(task items:7)]\" >tasks.json\n"
	       "dtss submit -f tasks.json >id; dtss ls --jsonl --name last | grep -o '\"after_when\":[^]]*'",
	       "\"after_when\":[\"ok\",\"ok\",\"else\"\n");
}
END_TEST

Suite *suite_story_agent_flow(void)
{
	Suite *suite = suite_create("story/agent_flow");
	TCase *tcase = tcase_create("all");

	tcase_set_timeout(tcase, 60);
	tcase_add_checked_fixture(tcase, setup, cli_teardown);
	tcase_add_test(tcase, a_condition_stays_in_the_history_only_if_it_stored_something);
	tcase_add_test(tcase, a_sensor_stores_only_the_output_of_its_successful_check);
	tcase_add_test(tcase, a_failed_check_leaves_its_masked_last_line);
	tcase_add_test(tcase, a_check_that_times_out_is_silent_even_if_it_exits_with_0);
	tcase_add_test(tcase, an_index_gets_its_item_and_does_not_pass_it_on);
	tcase_add_loop_test(tcase, a_dependent_collects_the_results_of_the_current_items, 0,
			    sizeof collections / sizeof collections[0]);
	tcase_add_test(tcase, the_outcome_of_a_group_ignores_what_is_harmless);
	tcase_add_test(tcase, a_task_that_is_left_out_notifies_of_no_failure);
	tcase_add_test(tcase, a_name_in_the_request_takes_precedence_over_a_new_condition);
	suite_add_tcase(suite, tcase);
	return suite;
}
