/* SPDX-License-Identifier: MIT */
/* dtss apply, and the keys schedule and description. */
#include <check.h>
#include <stdio.h>
#include <string.h>
#include "support/fixture/cli.h"
#include "support/tls.h"
#include "support/tokens.h"

Suite *suite_story_cli_apply(void);

static const char functions[] =
	"[ -d f ] || mkdir f; export GIT_CEILING_DIRECTORIES=\"$PWD\"\n"
	"flow() { n=$1; shift; printf '%s\\n' 'schedule: {on_signal: s}' 'tasks: {t: x}' \"$@\" >f/$n.yaml; }\n"
	"waits() { printf '%s\\n' 'schedule: {on_signal: s}' \"tasks: {t: {after_run: $2}}\" >f/$1.yaml; }\n"
	"timed() { printf '%s\\n' \"schedule: $1\" 'tasks: {t: x}' >f/z.yaml; }\n"
	"apply() { dtss apply --project p \"$@\" | awk '/^[a-z]/ { print $1, $2 }'; }\n"
	"show() { dtss schedule show $1 | sed -En \"s/^($2)  +//p\"; }\n";

static void shell(const char *script)
{
	char whole[4096];

	snprintf(whole, sizeof whole, "%s%s", functions, script);
	cli_shell(&c, &run, whole);
}

static void prints(const char *script, const char *out)
{
	shell(script);
	ck_assert_msg(strcmp(run.out, out) == 0, "%s\nprinted \"%s\" and \"%s\"", script, run.out, run.err);
}

static void refuses(const char *script, const char *message)
{
	prints(script, "");
	ck_assert_msg(run.status != 0 && strstr(run.err, message), "%s: %d, %s", script, run.status, run.err);
}

START_TEST(another_checkout_changes_nothing)
{
	prints("flow a 'description: Loads.' 'set: {db: null, e: \"\"}' 'cwd: /' 'tags: [z, a]' 'env: {Z: 1, A: 2}'\n"
	       "printf '%s\\n' 'schedule: {begin: 2200-01-01, every: 1h, tz: Asia/Tokyo}' 'tasks: {t: x}' >f/b.yml\n"
	       "apply --dry-run --set db=1 f; dtss schedule ls; TZ=Europe/Paris dtss apply --project p --set db=1 f | grep '^ '\n"
	       "mv f g; cd g; export TZ=America/Lima; apply --set db=1 . a.yaml\n"
	       "dtss schedule ls --json | grep -c '\"here'; show a 'description|project|commit|tz'; show b begin",
	       "added a\n"
	       "added b\n"
	       "  tasks run in /\n"
	       "  tasks run in empty temporary directories; set \"cwd:\" to choose one\n"
	       "unchanged a\n"
	       "unchanged b\n"
	       "0\n"
	       "Loads.\n"
	       "p\n"
	       "2199-12-31T15:00:00.000Z\n");
	refuses("dtss apply g", "specify --set db=");
	refuses("dtss apply --set db=1 --set bd=1 g", "none of the files has a parameter bd");
}
END_TEST

START_TEST(an_update_keeps_the_pause_the_next_time_and_the_runs)
{
	prints("echo 'schedule: {every: 9h}' >f/a.yaml; echo 'tasks: {t: {run: [old], env: {K: old}}}' >>f/a.yaml\n"
	       "apply f; show a next >next; dtss schedule fire a; dtss schedule pause a; sed -i s/old/new/g f/a.yaml\n"
	       "dtss apply --project p f | cut -f1 | grep -v 'run in'; show a 'paused|runs'\n"
	       "dtss schedule resume a; show a next | cmp - next && dtss ls --columns command",
	       "added a\n"
	       "a@1\n"
	       "changed\n"
	       "  task t: command: \"old\" -> \"new\"\n"
	       "  task t: env.K: changed\n"
	       "  source: changed\n"
	       "true\n"
	       "1\n"
	       "old\n");
}
END_TEST

START_TEST(manual_edits_are_differences_and_keep_the_project)
{
	prints("flow a; apply f; dtss schedule edit a --overlap skip; dtss apply --project p f | grep overlap\n"
	       "echo 'tasks: {u: x}' | dtss schedule edit a -f -; apply f; dtss schedule edit a -- x; apply f; apply f",
	       "added a\n"
	       "a\n"
	       "  overlap: \"skip\" -> \"allow\"\n"
	       "a\n"
	       "changed a\n"
	       "a\n"
	       "changed a\n"
	       "unchanged a\n");
}
END_TEST

START_TEST(only_the_project_is_replaced_or_pruned)
{
	prints("flow hand; flow other; dtss schedule add -f f/hand.yaml; dtss apply f/other.yaml >/dev/null\n"
	       "mv f g; mkdir f; flow a; flow b; apply f; rm f/b.yaml; apply f; apply --prune --dry-run f; apply --prune f",
	       "hand\n"
	       "added a\n"
	       "added b\n"
	       "unchanged a\n"
	       "unchanged a\n"
	       "removed b\n"
	       "unchanged a\n"
	       "removed b\n");
	refuses("dtss apply --project p g", "hand was not created by dtss apply");
	refuses("dtss apply --project p g", "other belongs to project default");
	refuses("dtss apply --prune f", "requires --project");
	refuses("rm f/*; dtss apply --project p --prune f", "add --force");
	refuses("dtss apply --project p --prune --force typo", "No such file");
	prints("apply --prune --force f; apply --force g; show other project", "removed a\n"
									       "changed hand\n"
									       "changed other\n"
									       "p\n");
}
END_TEST

START_TEST(one_bad_file_changes_nothing)
{
	static const char *const cases[][2] = {
		{ "flow z 'name: a'", "also defines" },
		{ "flow z 'cwd: .'", "absolute path" },
		{ "flow z 'finally: ./x'", "empty temporary" },
		{ "flow z 'env: [HOME]'", "your environment" },
		{ "flow z 'image: i' 'volumes: [\"./a:/a\"]'", "absolute path" },
		{ "flow z 'labels: {slot: x}'", "z.yaml: tasks[0].labels" },
		{ "flow z 'description: [a]'", "expected a string" },
		{ ": >f/z.yaml", "expected \"tasks:\"" },
		{ "echo 'a: [' >f/z.yaml", "z.yaml:" },
		{ "ln -s none f/z.yaml", "broken" },
		{ "mkfifo f/z.yaml", "regular file" },
		{ "timed null", "missing \"schedule:\"" },
		{ "timed '61 * * * *'", "z.yaml:1: cron:" },
		{ "timed '{tz: UTC}'", "expected a mapping with cron" },
		{ "timed '{evry: 1h}'", "did you mean every?" },
		{ "timed '{every: 1h, cron: \"@daily\"}'", "already sets" },
		{ "timed '{every: 1h, tz: Mars/Base}'", "Mars/Base" },
		{ "timed '{every: 1h, end: 2001-01-01}'", "never run" },
		{ "timed '{every: 1h, begin: \"16:30\"}'", "expected a date" },
		{ "timed '{every: 1h, except: x}'", "except" },
		{ "timed '{on_file: in/a}'", "absolute path" },
		{ "timed '{on_file: /in/a}'", "need a worker" },
		{ "waits z none", "there is no schedule none" },
		{ "waits z z", "cycle" },
	};
	char script[256];

	for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
		snprintf(script, sizeof script, "rm -f f/z.yaml; flow a; %s; dtss apply f", cases[i][0]);
		refuses(script, cases[i][1]);
	}
	prints("dtss schedule ls", "");
}
END_TEST

START_TEST(directories_are_searched)
{
	prints("mkdir f/sub f/.git out; flow sub/a; flow .git/b; flow .c; flow ../out/d; ln -s ../out f/link\n"
	       "ln -s .. f/sub/loop; echo 'x: 1' >f/config.yaml; echo [ >f/notes.txt; apply f f/sub f/sub/a.yaml",
	       "added d\n"
	       "added a\n");
	ck_assert_ptr_nonnull(strstr(run.err, "f/config.yaml: skipped"));
	refuses("dtss apply f f/config.yaml", "missing \"tasks:\"");
}
END_TEST

START_TEST(requests_follow_the_order_of_after_run)
{
	prints("waits a b; waits b c; flow c; apply f", "added c\n"
							"added b\n"
							"added a\n");
	refuses("waits c a; dtss apply --project p f/c.yaml", "c -> a -> b -> c");
	refuses("rm f/c.yaml; dtss apply --project p --prune f", "cannot prune schedule c");
	prints("waits c b; flow a; waits b a; apply f/c.yaml f; rm f/*; apply --prune --force f", "changed a\n"
												  "changed b\n"
												  "changed c\n"
												  "removed c\n"
												  "removed b\n"
												  "removed a\n");
	prints("waits a '{schedule: a, offset: -1d}'; apply f", "added a\n");
}
END_TEST

START_TEST(a_failure_midway_is_reported_exactly)
{
	/* git runs between the checks and the first change, so its stand-in can take a name at that moment. */
	prints("mkdir bin; printf '#!/bin/sh\\ndtss schedule add b --on-signal s -- x\\n' >bin/git; chmod +x bin/git\n"
	       "flow old; apply f; rm f/*; flow a; flow b; flow c; PATH=$PWD/bin:$PATH; apply --prune f\n"
	       "dtss schedule ls | cut -f1",
	       "added old\n"
	       "added a\n"
	       "failed b\n"
	       "pending c\n"
	       "pending old\n"
	       "a\n"
	       "b\n"
	       "old\n");
	ck_assert_ptr_nonnull(strstr(run.err, "incomplete"));
}
END_TEST

START_TEST(runs_record_the_commit)
{
	shell("git --version");
	if (run.status != 0)
		return;
	prints("unset GIT_DIR GIT_INDEX_FILE GIT_WORK_TREE; export GIT_CONFIG_GLOBAL=/dev/null\n"
	       "save() { git -C f add . && git -C f -c user.name=n -c user.email=n@example.com commit -qm m; }\n"
	       "git init -q f; flow a; flow b; save; id=$(git -C f rev-parse HEAD); flow b '# edited'; flow c; apply f\n"
	       "save; apply f; dtss schedule fire b; flow b; apply f/b.yaml\n"
	       "{ show a commit; show c commit; dtss runs b@1 | sed -n 's/^commit *//p'; } | sed s/$id/ID/\n"
	       "dtss runs b | cut -f9 | cut -c13-; flow d; DTSS=$(command -v dtss)\n"
	       "PATH=/none \"$DTSS\" apply f/d.yaml >/dev/null; show d 'name|commit' ",
	       "added a\n"
	       "added b\n"
	       "added c\n"
	       "unchanged a\n"
	       "unchanged b\n"
	       "unchanged c\n"
	       "b@1\n"
	       "changed b\n"
	       "ID\n"
	       "ID-dirty\n"
	       "ID-dirty\n"
	       "-dirty\n"
	       "d\n");
}
END_TEST

START_TEST(other_commands_use_the_schedule_or_mention_it)
{
	prints("flow a 'description: Loads.'; dtss graph f/a.yaml; dtss submit --dry-run -f f/a.yaml | grep -c '^#'\n"
	       "dtss submit -f f/a.yaml 2>&1 | grep -c 'only once'; dtss schedule add -f f/a.yaml\n"
	       "timed '0 3 * * *'; dtss schedule edit a -f f/z.yaml; show a 'cron|signal|overlap' ",
	       "# Loads.\n"
	       "# schedule: on signal s\n"
	       "t\n"
	       "2\n"
	       "1\n"
	       "a\n"
	       "a\n"
	       "0 3 * * *\n"
	       "skip\n");
	refuses("dtss schedule add --every 1h -f f/z.yaml", "instead of using --every");
	refuses("dtss schedule edit a --tz '' -f f/z.yaml", "instead of using --tz");
}
END_TEST

START_TEST(permissions_are_checked_first)
{
	struct test_token token;
	char path[sizeof c.dir + 16];

	prints("flow taken; apply f; mv f g", "added taken\n");
	tokens_create(&token, c.url, "ci", "submitter", NULL);
	snprintf(path, sizeof path, "%s/ci", c.dir);
	tokens_save(&token, path);
	refuses("flow a; flow z 'user: root'; dtss apply --token-file ci f", "f/z.yaml: ");
	refuses("rm f/z.yaml; dtss apply --token-file ci --force f g", "another owner");
	prints("apply --token-file ci f; apply --token-file ci f", "added a\n"
								   "unchanged a\n");
}
END_TEST

START_TEST(another_owners_project_needs_force)
{
	struct test_token token;
	char path[sizeof c.dir + 16];

	tokens_create(&token, c.url, "ci", "submitter", NULL);
	snprintf(path, sizeof path, "%s/ci", c.dir);
	tokens_save(&token, path);
	prints("flow a; apply --token-file ci f; flow a '# edited'; apply f; show a owner", "added a\nchanged a\nci\n");
	refuses("flow b; dtss apply --project p f", "but ci owns schedule a");
	refuses("rm f/a.yaml; dtss apply --project p f", "but ci owns schedule a");
	prints("dtss apply --project q --dry-run f | grep -c ^added; apply --force f", "1\nadded b\n");
	ck_assert_ptr_nonnull(strstr(run.err, "warning: f/b.yaml: the new schedule"));
	refuses("dtss apply --project p --prune f", "pruning schedule a, which belongs to ci");
	prints("apply --prune --force f", "unchanged b\nremoved a\n");
}
END_TEST

START_TEST(a_skipped_file_is_not_gone)
{
	prints("flow a; flow b; flow c 'name: v'; apply f", "added a\nadded b\nadded v\n");
	refuses("echo 'kind: x' >f/b.yaml; dtss apply --project p --prune --force f", "f/b.yaml still exists");
	refuses("flow b; echo 'name: v' >f/c.yaml; dtss apply --project p --prune f", "f/c.yaml still exists");
	refuses("echo 'Tasks: x' >f/c.yaml; dtss apply --project p --prune f", "such as f/c.yaml");
	prints("mv f/c.yaml f/config.yaml; flow c 'name: v'; rm f/b.yaml; apply --prune f",
	       "unchanged a\nunchanged v\nremoved b\n");
}
END_TEST

START_TEST(a_rename_strands_no_run)
{
	prints("flow a; waits w a; apply f; dtss schedule fire w", "added a\nadded w\nw@1\n");
	refuses("mv f/a.yaml f/b.yaml; waits w b; dtss apply --project p --prune f", "task 1 of run w@1");
	prints("apply --prune --force --dry-run f | tail -1; dtss cancel 1 >/dev/null; apply --prune f | tail -1",
	       "removed a\nremoved a\n");
}
END_TEST

START_TEST(a_rename_ends_no_pause)
{
	prints("flow a; flow k; apply f; dtss schedule pause a", "added a\nadded k\n");
	refuses("mv f/a.yaml f/b.yaml; dtss apply --project p --prune f", "paused schedule a and adding b");
	prints("rm f/b.yaml; apply --prune f", "unchanged k\nremoved a\n");
}
END_TEST

START_TEST(renamed_from_is_suggested_and_keeps_the_schedule)
{
	prints("flow a 'finally: x'; waits w a; apply f; dtss schedule fire a w; dtss schedule pause a",
	       "added a\nadded w\na@1\nw@3\n");
	refuses("mv f/a.yaml f/b.yaml; dtss apply --project p --prune f", "add \"renamed_from: a\"");
	refuses("echo 'renamed_from: a' >>f/b.yaml; dtss apply f/b.yaml", "schedule a belongs to project p");
	refuses("flow a; dtss apply --project p f", "still defines the schedule a");
	refuses("rm f/a.yaml; flow c 'renamed_from: a'; dtss apply --project p f", "also has the former name a");
	prints("rm f/c.yaml; apply --prune f; apply --prune f; show b 'paused|last_group'; dtss graph b | grep -c finally",
	       "changed b\nunchanged w\nunchanged b\nunchanged w\ntrue\na@1\n1\n");
	prints("flow a; apply f | grep added; apply --prune f; show a runs",
	       "added a\nunchanged a\nunchanged b\nunchanged w\n0\n");
}
END_TEST

START_TEST(queued_runs_are_mentioned_and_follow_the_limit)
{
	prints("timed '{cron: 0 0 1 1 *, max_active_runs: 2}'; apply f\n"
	       "dtss schedule backfill z --from 2020-01-01 --to 2025-01-01 >/dev/null\n"
	       "dtss schedule edit z --max-active-runs 3; dtss schedule pause z 2>&1\n"
	       "timed '0 0 1 1 *'; echo 'env: {NEW: 1}' >>f/z.yaml; apply f; show z max_active_runs",
	       "added z\nz\ndtss: 2 queued runs wait until `dtss schedule resume z`\nchanged z\n");
	ck_assert_ptr_nonnull(strstr(run.err, "2 queued runs keep the old definition"));
	prints("dtss cancel z@5 >/dev/null; dtss rerun z@5 --failed --latest >/dev/null; dtss show 6 | grep -c NEW",
	       "1\n");
}
END_TEST

/* Berlin changed to summer time on March 31. */
START_TEST(a_backfill_fills_only_the_gaps_after_the_time_has_moved)
{
	prints("at() { timed \"{cron: $1 * 3-4 *, tz: Europe/Berlin}\"; apply f >/dev/null; }\n"
	       "fill() { a=$1 b=$2; shift 2; dtss schedule backfill z --from \"2024-$a\" --to \"2024-$b\" \"$@\" | cut -c6-16 | xargs; }\n"
	       "at '0 0'; fill 03-30 03-31; fill 04-01 04-02\n"
	       "at '30 23'; fill '03-30 12:00' 04-02 --dry-run; fill 03-30 03-31 --dry-run --force\n"
	       "at '30 *'; fill 03-30 '03-30 03:00' --dry-run",
	       "03-29T23:00\n03-31T22:00\n03-31T21:30\n03-30T22:30\n03-30T00:30 03-30T01:30\n");
	ck_assert_ptr_nonnull(strstr(run.err, "skipped 2 of 3 scheduled times"));
}
END_TEST

START_TEST(conditions_are_shown)
{
	prints("flow a 'finally: {run: [x], if: old}'; apply f; show a task | tail -1\n"
	       "flow a 'finally: {run: [x], unless: new}'; dtss apply --project p f | grep finally; show a task | tail -1",
	       "added a\n"
	       "finally: x (if: old)\n"
	       "  task finally: unless: none -> \"new\"\n"
	       "  task finally: if: \"old\" -> none\n"
	       "finally: x (unless: new)\n");
}
END_TEST

START_TEST(a_changed_limit_of_a_wait_is_shown_as_a_duration)
{
	prints("w() { printf '%s\\n' \"schedule: {$1}\" \"tasks: {t: {$2}, u: {$2}}\" >f/w.yaml; }\n"
	       "flow a; w 'every: 1d' 'until: x'; dtss apply f >/dev/null\n"
	       "w 'every: 1d' 'until: x, give_up: 6h'; dtss apply f 2>&1 | grep 't: give_up'",
	       "  task t: give_up: none -> \"6h00m\"\n");
}
END_TEST

Suite *suite_story_cli_apply(void)
{
	Suite *suite = suite_create("story/cli_apply");
	TCase *tcase = tcase_create("all");

	tcase_set_timeout(tcase, 60);
	tcase_add_checked_fixture(tcase, cli_setup_without_agent, cli_teardown);
	tcase_add_test(tcase, another_checkout_changes_nothing);
	tcase_add_test(tcase, an_update_keeps_the_pause_the_next_time_and_the_runs);
	tcase_add_test(tcase, manual_edits_are_differences_and_keep_the_project);
	tcase_add_test(tcase, only_the_project_is_replaced_or_pruned);
	tcase_add_test(tcase, one_bad_file_changes_nothing);
	tcase_add_test(tcase, directories_are_searched);
	tcase_add_test(tcase, requests_follow_the_order_of_after_run);
	tcase_add_test(tcase, a_failure_midway_is_reported_exactly);
	tcase_add_test(tcase, runs_record_the_commit);
	tcase_add_test(tcase, other_commands_use_the_schedule_or_mention_it);
	tcase_add_test(tcase, a_skipped_file_is_not_gone);
	tcase_add_test(tcase, a_rename_strands_no_run);
	tcase_add_test(tcase, a_rename_ends_no_pause);
	tcase_add_test(tcase, renamed_from_is_suggested_and_keeps_the_schedule);
	tcase_add_test(tcase, queued_runs_are_mentioned_and_follow_the_limit);
	tcase_add_test(tcase, a_backfill_fills_only_the_gaps_after_the_time_has_moved);
	tcase_add_test(tcase, conditions_are_shown);
	tcase_add_test(tcase, a_changed_limit_of_a_wait_is_shown_as_a_duration);
	if (tls_available()) {
		tcase_add_test(tcase, permissions_are_checked_first);
		tcase_add_test(tcase, another_owners_project_needs_force);
	}
	suite_add_tcase(suite, tcase);
	return suite;
}
