/* SPDX-License-Identifier: MIT */
/* A schedule outlives the directories, time zone files and programs that it was created with. */
#include <check.h>
#include <stdio.h>
#include <string.h>
#include "support/fixture/script.h"
#include "support/schedule/slots.h"

Suite *suite_story_cli_schedule_lifetime(void);

#define RUN(name) "dtss wait $(dtss schedule fire " name "); "

START_TEST(a_schedule_uses_a_replaced_directory_or_fails)
{
	expect("mkdir app; (cd app; dtss schedule add r --on-signal s --notify-run 'touch note' -- touch report); "
	       "mv app old; mkdir app; " RUN("r") "dtss wait --name notice; ls app old",
	       "r\napp:\nnote\nreport\n\nold:\n");
	expect("rm -r app; " RUN("r") "echo $?; dtss wait --name notice; echo $?", "1\n0\n");
	ck_assert_ptr_nonnull(strstr(run.err, "/app\": No such file or directory"));
	expect("dtss schedule edit r --cwd ''; " RUN("r") "echo $?", "r\n0\n");
}
END_TEST

START_TEST(a_schedule_follows_a_switched_link)
{
	expect("mkdir v1 v2; ln -s v1 current; cd current; dtss schedule add r --on-signal s -- touch report; "
	       "echo 'tasks: {a: touch flow}' | dtss schedule add w --on-signal s -f -; "
	       "dtss schedule add f --on-file '*.csv' -- true; cd ..; "
	       "ln -sfn v2 current; " RUN("r") "dtss wait --group $(dtss schedule fire w); ls v1 v2; "
					       "dtss schedule ls | grep -c '/current/\\*.csv'",
	       "r\nw\nf\nv1:\n\nv2:\nflow\nreport\n1\n");
}
END_TEST

START_TEST(a_waiting_task_uses_a_replaced_directory)
{
	expect("mkdir app; (cd app; dtss submit --hold -- touch report); mv app old; mkdir app; "
	       "dtss release 1 >/dev/null; dtss wait 1; ls app",
	       "1\nreport\n");
}
END_TEST

START_TEST(another_machine_does_not_use_a_directory_of_the_same_name)
{
	json_decref(cluster_call(&c, "POST", "/api/v2/schedules",
				 "{\"name\":\"r\",\"signal\":\"s\",\"task\":{\"argv\":[\"pwd\"],\"here\":\"/tmp\","
				 "\"here_boot\":1,\"here_host\":1,\"here_env\":1}}",
				 NULL));
	expect(RUN("r") "dtss logs 1 | grep -c /agent-one/", "1\n");
}
END_TEST

START_TEST(names_of_dots_are_ordinary_names)
{
	expect("for n in . ..; do dtss schedule add --name $n --on-signal $n -- true; dtss schedule edit $n --retries 1; "
	       "dtss signal $n; dtss schedule pause $n; dtss schedule rm $n; done; dtss schedule ls; dtss ls | wc -l",
	       ".\n.\n..\n..\n2\n");
}
END_TEST

/* Gives every name the rules of Tokyo, as on a machine that has more zones than the scheduler's. */
static int any_zone(void *ctx, const char *name, const void **ret_bytes, size_t *ret_len)
{
	static char bytes[4096];
	FILE *file = fopen("/usr/share/zoneinfo/Asia/Tokyo", "re");

	(void)ctx;
	(void)name;
	ck_assert_ptr_nonnull(file);
	*ret_len = fread(bytes, 1, sizeof bytes, file);
	*ret_bytes = bytes;
	return fclose(file);
}

/* Opens the scheduler's store as a program that embeds the library. */
static void embed(void)
{
	struct dtss_node_config config = { .size = sizeof config, .zone = any_zone };
	char path[128];

	cluster_scheduler_kill(&c);
	(void)snprintf(path, sizeof path, "%s/store.db", c.store);
	slots.now = dtss_now();
	ck_assert_int_eq(dtss_sqlite_open(&config.store, path, NULL, 0), 0);
	ck_assert_int_eq(dtss_node_open(&slots.node, &config, slots.now), 0);
}

START_TEST(an_edit_keeps_a_payload_and_a_zone_that_only_the_store_has)
{
	const struct dtss_schedule *edited;

	embed();
	slots.task.payload = "a\0b";
	slots.task.payload_len = 3;
	slots_put("p", "0 0 1 1 *", (struct dtss_schedule){ .zone = "Old/Zone" });
	dtss_node_close(slots.node);
	cluster_scheduler_start(&c);
	expect("dtss schedule edit p --retries 2; dtss schedule show p | grep -c Old/Zone; "
	       "dtss schedule edit p --tz Europe/Berlin; dtss schedule edit p --tz No/Zone; echo $?",
	       "p\n2\np\n1\n");
	ck_assert_ptr_nonnull(strstr(run.err, "No/Zone"));
	embed();
	edited = slots_get("p")->schedule;
	ck_assert_str_eq(edited->zone, "Europe/Berlin");
	ck_assert_uint_eq(edited->task->retry.attempts_max, 3);
	ck_assert_uint_eq(edited->task->argc, 0);
	ck_assert_uint_eq(edited->task->payload_len, 3);
	ck_assert_mem_eq(edited->task->payload, "a\0b", 3);
	dtss_node_close(slots.node);
}
END_TEST

/* Release 0.2 stored the identity of the directory, which no longer matches, and nothing about the machine. */
START_TEST(a_schedule_of_release_0_2_uses_a_replaced_directory)
{
	char body[256];

	(void)snprintf(body, sizeof body,
		       "{\"name\":\"r\",\"signal\":\"s\",\"task\":{\"argv\":[\"touch\",\"report\"],\"here\":\"%s/app\","
		       "\"here_boot\":1,\"here_host\":1}}",
		       c.dir);
	json_decref(cluster_call(&c, "POST", "/api/v2/schedules", body, NULL));
	expect("mkdir app; " RUN("r") "ls app", "report\n");
}
END_TEST

START_TEST(a_backfill_uses_a_zone_that_only_the_store_has)
{
	embed();
	slots_put("p", "0 0 1 1 *", (struct dtss_schedule){ .zone = "Old/Zone" });
	dtss_node_close(slots.node);
	cluster_scheduler_start(&c);
	expect("dtss schedule backfill p --from 2020-01-01 --to 2021-01-01", "2019-12-31T15:00:00Z\t1\n");
}
END_TEST

START_TEST(a_last_run_in_the_future_is_reported)
{
	embed();
	slots.now.wall_ns = dtss_now().wall_ns + 7200 * S;
	slots_put("p", "@every 5s", (struct dtss_schedule){ 0 });
	slots_pass(6);
	dtss_node_close(slots.node);
	cluster_scheduler_start(&c);
	expect("dtss schedule pause p; for verb in ls 'show p'; do dtss schedule $verb 2>&1 >/dev/null | "
	       "grep -c 'schedule p is dated .* in the future.*remove it and add it again'; done",
	       "1\n1\n");
	expect("dtss schedule rm p; dtss schedule add p --every 1h -- true; dtss schedule fire p >/dev/null; "
	       "dtss schedule ls 2>&1 >/dev/null",
	       "p\n");
}
END_TEST

Suite *suite_story_cli_schedule_lifetime(void)
{
	Suite *suite = suite_create("story/cli_schedule_lifetime");
	TCase *tcase = tcase_create("all");

	tcase_set_timeout(tcase, 60);
	tcase_add_checked_fixture(tcase, cli_setup, cli_teardown);
	tcase_add_test(tcase, a_schedule_uses_a_replaced_directory_or_fails);
	tcase_add_test(tcase, a_schedule_follows_a_switched_link);
	tcase_add_test(tcase, a_waiting_task_uses_a_replaced_directory);
	tcase_add_test(tcase, another_machine_does_not_use_a_directory_of_the_same_name);
	tcase_add_test(tcase, names_of_dots_are_ordinary_names);
	tcase_add_test(tcase, an_edit_keeps_a_payload_and_a_zone_that_only_the_store_has);
	tcase_add_test(tcase, a_schedule_of_release_0_2_uses_a_replaced_directory);
	tcase_add_test(tcase, a_backfill_uses_a_zone_that_only_the_store_has);
	tcase_add_test(tcase, a_last_run_in_the_future_is_reported);
	suite_add_tcase(suite, tcase);
	return suite;
}
