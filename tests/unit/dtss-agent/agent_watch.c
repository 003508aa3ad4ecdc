/* SPDX-License-Identifier: MIT */
#include <check.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/inotify.h>
#include <sys/stat.h>
#include <unistd.h>
#include "dtss-agent/base/limits.h"
#include "dtss-agent/exec/tree.h"
#include "dtss-agent/filewatch/watch_dir.h"

Suite *suite_unit_agent_watch(void);

/* Files of a real directory, on a clock of the test's own. */
#define SECOND UINT64_C(1000000000)

static char base[64], told[96];
static const char *schedule;
static struct watch_files files;
static struct watch_dir *dir;
static uint64_t now_ns;

static void begin(void)
{
	struct watch watch = { 0 };

	ck_assert_int_ge(asprintf(&watch.signal, "file:here:%s/in/*.csv", base), 0);
	watch.to = strdup(schedule);
	files = (struct watch_files){ .quiet_ns = WATCH_QUIET_MS / 1000 * SECOND };
	ck_assert_int_eq(told_open(&files.told, told), 0);
	dir = watch_dir_new(&watch);
	ck_assert_ptr_nonnull(dir);
}

static void end(void)
{
	watch_dir_free(&files, dir);
	ck_assert_uint_eq(files.count, 0);
	ck_assert_ptr_null(files.first);
	told_close(&files.told);
	writers_free(&files.writers);
}

static void setup(void)
{
	strcpy(base, "/tmp/dtss-check-XXXXXX");
	ck_assert_ptr_nonnull(mkdtemp(base));
	snprintf(told, sizeof told, "%s/told", base);
	ck_assert_int_eq(chdir(base), 0);
	ck_assert_int_eq(mkdir("in", 0700), 0);
	now_ns = SECOND;
	schedule = "one";
	begin();
}

static void teardown(void)
{
	end();
	ck_assert_int_eq(chdir("/"), 0);
	ck_assert_int_eq(tree_remove(base), 0);
}

static void put(const char *name, const char *text)
{
	char path[300];
	FILE *f;

	snprintf(path, sizeof path, "in/%s", name);
	f = fopen(path, "ae");
	ck_assert_ptr_nonnull(f);
	fputs(text, f);
	ck_assert_int_eq(fclose(f), 0);
}

static void event(uint32_t mask, const char *name)
{
	watch_dir_event(&files, dir, mask, name, now_ns);
}

static void look(uint64_t seconds)
{
	now_ns += seconds * SECOND;
	ck_assert_int_eq(watch_dir_look(&files, dir, now_ns), 0);
}

/* The next that is told, and remembered; "": there is none. */
static const char *next(void)
{
	const struct watch_file *file = watch_files_next(&files, now_ns);

	if (file)
		ck_assert_int_eq(told_add(&files.told, file->id), 0);
	return file ? file->name : "";
}

START_TEST(a_file_is_whole_when_its_writer_has_closed_it)
{
	put("a.csv", "1");
	event(IN_CREATE, "a.csv");
	event(IN_OPEN, "a.csv");
	ck_assert_str_eq(next(), "");
	look(60);
	look(60); /* however slow it is */
	ck_assert_str_eq(next(), "");
	event(IN_CLOSE_WRITE, "a.csv");
	ck_assert_str_eq(next(), "a.csv");
	event(IN_CLOSE_WRITE, "a.csv"); /* nothing was written */
	look(60);
	ck_assert_str_eq(next(), "");
	put("a.csv", "2");
	event(IN_CLOSE_WRITE, "a.csv");
	ck_assert_str_eq(next(), "a.csv");
}
END_TEST

START_TEST(who_reads_a_file_does_not_write_it)
{
	put("a.csv", "1");
	event(IN_CREATE, "a.csv");
	event(IN_OPEN, "a.csv");
	event(IN_CLOSE_NOWRITE, "a.csv");
	look(WATCH_QUIET_MS / 1000);
	ck_assert_str_eq(next(), "a.csv");
}
END_TEST

START_TEST(a_file_that_is_moved_or_linked_there_is_whole)
{
	put("tmp", "1");
	ck_assert_int_eq(link("in/tmp", "in/linked.csv"), 0);
	event(IN_CREATE, "linked.csv");
	ck_assert_str_eq(next(), "linked.csv");
	ck_assert_int_eq(rename("in/tmp", "in/moved.csv"), 0);
	event(IN_MOVED_TO, "moved.csv");
	event(IN_MOVED_TO, "other.txt");
	ck_assert_str_eq(next(), "moved.csv");
	ck_assert_str_eq(next(), "");
}
END_TEST

/* As on a network file system, and for what was there before. */
START_TEST(a_file_of_which_nobody_tells_is_whole_when_it_does_not_grow)
{
	put("a.csv", "1");
	look(0);
	look(WATCH_QUIET_MS / 1000 - 1);
	ck_assert_str_eq(next(), "");
	put("a.csv", "2");
	look(1);
	look(WATCH_QUIET_MS / 1000 - 1);
	ck_assert_str_eq(next(), "");
	look(1);
	ck_assert_str_eq(next(), "a.csv");
}
END_TEST

/* Nobody tells of who opened it before it was watched. */
START_TEST(a_file_that_somebody_still_writes_is_not_whole)
{
	int fd = open("in/a.csv", O_WRONLY | O_CREAT | O_CLOEXEC, 0600);

	ck_assert_int_eq(write(fd, "1", 1), 1);
	look(0);
	look(60);
	look(60);
	ck_assert_str_eq(next(), "");
	ck_assert_int_eq(write(fd, "2", 1), 1);
	close(fd);
	look(0);
	look(WATCH_QUIET_MS / 1000);
	ck_assert_str_eq(next(), "a.csv");
	ck_assert_str_eq(next(), "");
}
END_TEST

START_TEST(lost_events_are_made_up_for)
{
	put("a.csv", "1");
	event(IN_CREATE, "a.csv");
	event(IN_OPEN, "a.csv"); /* and its end is lost */
	watch_dir_lost(dir);
	look(0);
	look(WATCH_QUIET_MS / 1000);
	ck_assert_str_eq(next(), "a.csv");
}
END_TEST

START_TEST(what_was_told_stays_told_after_a_restart)
{
	char name[32];
	int fd;

	for (int i = 0; i < 1000; i++) {
		snprintf(name, sizeof name, "%d.csv", i);
		put(name, "1");
		event(IN_CLOSE_WRITE, name);
	}
	for (int i = 0; i < 1000; i++) { /* One scan of /proc serves all files that are already queued. */
		snprintf(name, sizeof name, "%d.csv", i);
		ck_assert_str_eq(next(), name);
	}
	end();
	fd = open(told, O_WRONLY | O_APPEND | O_CLOEXEC);
	ck_assert_int_eq(write(fd, "damaged\n0000", 12), 12);
	close(fd);
	begin();
	put("new.csv", "1");
	look(0);
	look(WATCH_QUIET_MS / 1000);
	ck_assert_str_eq(next(), "new.csv");
	ck_assert_str_eq(next(), "");
}
END_TEST

START_TEST(another_schedule_is_told_of_what_one_had)
{
	put("a.csv", "1");
	event(IN_CLOSE_WRITE, "a.csv");
	ck_assert_str_eq(next(), "a.csv");
	end();
	schedule = "another";
	begin();
	look(0);
	look(WATCH_QUIET_MS / 1000);
	ck_assert_str_eq(next(), "a.csv");
}
END_TEST

/* A directory that is not mounted for a while looks as if all had gone. */
START_TEST(a_file_that_comes_back_as_it_was_is_not_told_again)
{
	put("a.csv", "1");
	event(IN_CLOSE_WRITE, "a.csv");
	ck_assert_str_eq(next(), "a.csv");
	ck_assert_int_eq(rename("in", "away"), 0);
	ck_assert_int_ne(watch_dir_look(&files, dir, now_ns), 0);
	ck_assert_int_eq(mkdir("in", 0700), 0);
	look(10);
	ck_assert_uint_eq(files.count, 0);
	ck_assert_int_eq(rmdir("in"), 0);
	ck_assert_int_eq(rename("away", "in"), 0);
	look(10);
	look(10);
	ck_assert_str_eq(next(), "");
}
END_TEST

START_TEST(what_nobody_wants_now_comes_again)
{
	put("a.csv", "1");
	event(IN_CLOSE_WRITE, "a.csv");
	ck_assert_str_eq(watch_files_next(&files, now_ns)->name, "a.csv");
	watch_dir_refused(dir, "a.csv", now_ns);
	look(1);
	ck_assert_str_eq(next(), "");
	look(WATCH_QUIET_MS / 1000);
	ck_assert_str_eq(next(), "a.csv");
}
END_TEST

START_TEST(what_has_gone_before_its_turn_is_not_told)
{
	put("a.csv", "1");
	put("b.csv", "1");
	put("c.csv", "1");
	event(IN_CLOSE_WRITE, "a.csv");
	event(IN_CLOSE_WRITE, "b.csv");
	event(IN_CLOSE_WRITE, "c.csv");
	ck_assert_int_eq(unlink("in/a.csv"), 0);
	ck_assert_int_eq(unlink("in/b.csv"), 0);
	look(1);
	ck_assert_str_eq(next(), "c.csv");
	put("a.csv", "2");
	event(IN_CLOSE_WRITE, "a.csv");
	ck_assert_str_eq(next(), "a.csv");
}
END_TEST

START_TEST(a_file_with_two_writers_is_whole_when_both_have_closed_it)
{
	int fd = open("in/a.csv", O_WRONLY | O_CREAT | O_APPEND | O_CLOEXEC, 0600);

	put("a.csv", "1");
	event(IN_CLOSE_WRITE, "a.csv");
	ck_assert_str_eq(next(), "");
	look(60);
	ck_assert_str_eq(next(), "");
	ck_assert_int_eq(write(fd, "2", 1), 1);
	close(fd);
	event(IN_CLOSE_WRITE, "a.csv");
	ck_assert_str_eq(next(), "a.csv");
	ck_assert_str_eq(next(), "");
}
END_TEST

/* No process has the file open here, which is how a writer looks that /proc hides from the agent. */
START_TEST(a_reader_that_closes_does_not_complete_a_file_that_is_being_written)
{
	put("a.csv", "");
	event(IN_CREATE, "a.csv");
	event(IN_OPEN, "a.csv");
	if (_i == 0) { /* The writer has not written yet. */
		event(IN_OPEN, "a.csv");
	} else { /* Inotify has merged the two opens. */
		put("a.csv", "1");
		event(IN_MODIFY, "a.csv");
	}
	event(IN_CLOSE_NOWRITE, "a.csv");
	look(60);
	look(60);
	ck_assert_str_eq(next(), "");
	event(IN_CLOSE_WRITE, "a.csv");
	ck_assert_str_eq(next(), "a.csv");
}
END_TEST

START_TEST(a_writer_that_opened_before_the_watch_is_known_by_its_writes)
{
	put("a.csv", "1");
	look(0);
	put("a.csv", "2");
	event(IN_MODIFY, "a.csv");
	look(60);
	ck_assert_str_eq(next(), "");
	look(WATCH_OPEN_MS / 1000); /* Its close never arrives. */
	ck_assert_str_eq(next(), "a.csv");
}
END_TEST

START_TEST(a_file_that_arrives_again_is_reported_again_with_another_id)
{
	uint64_t id = 0;

	put("away", "1");
	look(0);
	for (int i = 0; i < 4; i++) {
		const struct watch_file *file;

		ck_assert_int_eq(rename("in/away", "in/a.csv"), 0);
		if (i % 2 == 0)
			event(IN_MOVED_TO, "a.csv");
		look(60);
		look(60);
		file = watch_files_next(&files, now_ns);
		ck_assert_ptr_nonnull(file);
		ck_assert_uint_ne(file->id, id);
		id = file->id;
		ck_assert_int_eq(told_add(&files.told, id), 0);
		end();
		begin();
		look(60);
		look(60);
		ck_assert_str_eq(next(), "");
		ck_assert_int_eq(rename("in/a.csv", "in/away"), 0);
		if (i < 2)
			event(IN_MOVED_FROM, "a.csv");
		else
			look(1);
		end();
		begin();
	}
}
END_TEST

static void write_and_close(const char *name)
{
	event(IN_OPEN, name);
	put(name, "1");
	event(IN_MODIFY, name);
	event(IN_CLOSE_WRITE, name);
}

static void set_times(time_t seconds, uint32_t mask)
{
	const struct timespec times[2] = { { seconds, 0 }, { seconds, 0 } };

	ck_assert_int_eq(utimensat(AT_FDCWD, "in/a.csv", times, 0), 0);
	event(mask, "a.csv");
}

START_TEST(timestamps_that_follow_an_upload_do_not_trigger_again)
{
	files.settle_ns = SECOND;
	write_and_close("a.csv");
	ck_assert_str_eq(next(), "");
	ck_assert_uint_eq(watch_files_due_ns(&files), now_ns + SECOND);
	set_times(1000, IN_MODIFY);
	look(1);
	ck_assert_str_eq(next(), "a.csv");
	look(2);
	set_times(2000, IN_ATTRIB);
	event(IN_CLOSE_WRITE, "a.csv");
	look(1);
	ck_assert_str_eq(next(), "");
	look(60);
	ck_assert_str_eq(next(), "");
	set_times(3000, IN_ATTRIB); /* Much later, touch is a request to run again. */
	event(IN_CLOSE_WRITE, "a.csv");
	look(1);
	ck_assert_str_eq(next(), "a.csv");
	set_times(4000, IN_ATTRIB); /* A write of the same size must not be mistaken for new timestamps. */
	event(IN_MODIFY, "a.csv");
	event(IN_CLOSE_WRITE, "a.csv");
	look(1);
	ck_assert_str_eq(next(), "a.csv");
}
END_TEST

START_TEST(a_file_that_keeps_triggering_itself_backs_off)
{
	uint64_t delay = 1;

	for (int i = 0; i < WATCH_REPEATS_FREE; i++) {
		write_and_close("a.csv");
		ck_assert_str_eq(next(), "a.csv");
	}
	for (int i = 0; i < 12; i++) {
		write_and_close("a.csv");
		ck_assert_str_eq(next(), "");
		ck_assert_uint_eq(watch_files_due_ns(&files), now_ns + delay * SECOND);
		look(delay);
		ck_assert_str_eq(next(), "a.csv");
		delay = delay * 2 < 300 ? delay * 2 : 300;
	}
	write_and_close("a.csv");
	write_and_close("b.csv");
	ck_assert_str_eq(next(), "b.csv");
	look(WATCH_REPEAT_MS / 1000 + 1);
	ck_assert_str_eq(next(), "");
	write_and_close("a.csv"); /* This is too late to be the task's doing. */
	ck_assert_str_eq(next(), "a.csv");
}
END_TEST

START_TEST(a_scan_reports_the_oldest_file_first)
{
	static const char *const names[] = { "k.csv", "b.csv", "z.csv", "a.csv", "m.csv" };
	char path[32];

	for (time_t i = 0; i < 5; i++) {
		put(names[i], "1");
		(void)snprintf(path, sizeof path, "in/%s", names[i]);
		ck_assert_int_eq(utimensat(AT_FDCWD, path, (struct timespec[]){ { i, 0 }, { i, 0 } }, 0), 0);
	}
	look(0);
	look(60);
	for (size_t i = 0; i < 5; i++)
		ck_assert_str_eq(next(), names[i]);
	ck_assert_str_eq(next(), "");
}
END_TEST

START_TEST(only_reports_beyond_the_count_of_their_schedule_are_forgotten)
{
	struct told_progress now[] = { { 9, 1 }, { 7, 1 } };

	ck_assert_int_eq(told_add_report(&files.told, 1, (struct told_progress){ 7, 1 }), 0);
	ck_assert_int_eq(told_add_report(&files.told, 2, (struct told_progress){ 7, 2 }), 0);
	ck_assert_int_eq(told_add_report(&files.told, 3, (struct told_progress){ 8, 2 }), 0);
	ck_assert_int_eq(told_add(&files.told, 4), 0);
	end();
	begin();
	ck_assert_uint_eq(told_forget_lost(&files.told, now, 2), 1);
	end();
	begin();
	for (uint64_t id = 1; id <= 4; id++)
		ck_assert_int_eq(told_has(&files.told, id), id != 2);
}
END_TEST

Suite *suite_unit_agent_watch(void)
{
	Suite *s = suite_create("unit/agent_watch");
	TCase *tc = tcase_create("all");

	tcase_add_checked_fixture(tc, setup, teardown);
	tcase_add_test(tc, a_file_is_whole_when_its_writer_has_closed_it);
	tcase_add_test(tc, who_reads_a_file_does_not_write_it);
	tcase_add_test(tc, a_file_that_is_moved_or_linked_there_is_whole);
	tcase_add_test(tc, a_file_of_which_nobody_tells_is_whole_when_it_does_not_grow);
	tcase_add_test(tc, a_file_that_somebody_still_writes_is_not_whole);
	tcase_add_test(tc, lost_events_are_made_up_for);
	tcase_add_test(tc, what_was_told_stays_told_after_a_restart);
	tcase_add_test(tc, another_schedule_is_told_of_what_one_had);
	tcase_add_test(tc, a_file_that_comes_back_as_it_was_is_not_told_again);
	tcase_add_test(tc, what_nobody_wants_now_comes_again);
	tcase_add_test(tc, what_has_gone_before_its_turn_is_not_told);
	tcase_add_test(tc, a_file_with_two_writers_is_whole_when_both_have_closed_it);
	tcase_add_loop_test(tc, a_reader_that_closes_does_not_complete_a_file_that_is_being_written, 0, 2);
	tcase_add_test(tc, a_writer_that_opened_before_the_watch_is_known_by_its_writes);
	tcase_add_test(tc, a_file_that_arrives_again_is_reported_again_with_another_id);
	tcase_add_test(tc, timestamps_that_follow_an_upload_do_not_trigger_again);
	tcase_add_test(tc, a_file_that_keeps_triggering_itself_backs_off);
	tcase_add_test(tc, a_scan_reports_the_oldest_file_first);
	tcase_add_test(tc, only_reports_beyond_the_count_of_their_schedule_are_forgotten);
	tcase_set_timeout(tc, 300); /* One test syncs a thousand times. */
	suite_add_tcase(s, tc);
	return s;
}
