/* SPDX-License-Identifier: MIT */
/* Several programs open one file: real processes, and a real scheduler that the first of them begins. */
#include <check.h>
#include <dirent.h>
#include <poll.h>
#include <signal.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/resource.h>
#include <sys/wait.h>
#include <unistd.h>
#include "support/shared.h"

Suite *suite_story_shared_file(void);

#define PROGRAMS 8
#define TASKS 250
#define ALL (PROGRAMS * TASKS)

/* What all processes see. */
struct board {
	atomic_int ready;
	atomic_int begin;
	atomic_int faults;    /* stops and kills of the server */
	atomic_int done;      /* ends that were accepted */
	atomic_int ends[ALL]; /* of each task */
};

static struct board *board;

static void set_up(void)
{
	shared_set_up();
	board = mmap(NULL, sizeof *board, PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0);
	ck_assert_ptr_ne(board, MAP_FAILED);
}

static void tear_down(void)
{
	munmap(board, sizeof *board);
	shared_tear_down();
}

/* ---- a program ---- */

static int submit(struct dtss_node *node, int number)
{
	struct dtss_task_spec spec = { .size = sizeof spec, .payload = &number, .payload_len = sizeof number };
	dtss_task_id id;

	return dtss_node_submit(node, dtss_now(), &spec, &id);
}

/* Works on one task, if there is one now. */
static int work_once(struct dtss_node *node)
{
	struct dtss_work work;
	int number, rc = dtss_node_take(node, dtss_now(), &work);

	if (rc <= 0)
		return rc == 0 ? dtss_node_run(node, 100) : rc;
	memcpy(&number, work.spec->payload, sizeof number);
	rc = dtss_node_finish(node, dtss_now(), work.fence, NULL);
	if (rc == 0) {
		board->ends[number]++;
		board->done++;
	}
	return rc == DTSS_E_FENCED ? 0 : rc; /* somebody else has it */
}

static int program(int number)
{
	struct dtss_node *node;
	int i, rc = 0;

	board->ready++;
	while (!board->begin)
		shared_nap(1);
	node = shared_join();
	for (i = 0; i < TASKS && node && rc >= 0; i++)
		rc = submit(node, number * TASKS + i);
	while (node && rc >= 0 && board->done < ALL) {
		rc = work_once(node);
		while (board->done > ALL / 2 && board->faults < 2) /* A fast machine would finish before them. */
			shared_nap(1);
	}
	if (rc < 0)
		fprintf(stderr, "program %d: %s\n", number, dtss_errname(rc));
	dtss_node_close(node);
	return node && rc >= 0 ? 0 : 1;
}

static void begin_programs(pid_t *ret_pids)
{
	int i;

	for (i = 0; i < PROGRAMS; i++) {
		ret_pids[i] = fork();
		ck_assert_int_ge(ret_pids[i], 0);
		if (ret_pids[i] == 0)
			_exit(program(i));
	}
	while (board->ready < PROGRAMS)
		shared_nap(1);
	board->begin = 1;
}

static void end_programs(const pid_t *pids)
{
	int i, status;

	for (i = 0; i < PROGRAMS; i++) {
		ck_assert_int_eq(waitpid(pids[i], &status, 0), pids[i]);
		ck_assert_int_eq(status, 0);
	}
	for (i = 0; i < ALL; i++)
		ck_assert_int_eq(board->ends[i], 1);
}

/* ---- who serves them ---- */

/* Nobody needs it any more: it ends, and leaves nothing but the store and its log. */
static void it_goes(void)
{
	static const char *const left[] = { "", ".lock", ".log" };
	char path[sizeof shared.path + 8];
	struct dirent *entry;
	int tries = 3000, count = 0;
	size_t i;
	DIR *dir;

	snprintf(path, sizeof path, "%s.sock", shared.path);
	while (access(path, F_OK) == 0 && tries-- > 0)
		shared_nap(10);
	snprintf(path, sizeof path, "%s-wal", shared.path);
	while (access(path, F_OK) == 0 && tries-- > 0)
		shared_nap(10);
	ck_assert_int_gt(tries, 0);
	for (i = 0; i < sizeof left / sizeof left[0]; i++) {
		snprintf(path, sizeof path, "%s%s", shared.path, left[i]);
		ck_assert_msg(access(path, F_OK) == 0, "%s is missing", path);
	}
	dir = opendir(shared.dir);
	while ((entry = readdir(dir)))
		count += entry->d_name[0] != '.';
	closedir(dir);
	ck_assert_int_eq(count, 3);
}

START_TEST(eight_that_begin_at_once_share_it_while_its_server_dies)
{
	pid_t pids[PROGRAMS], pid;

	begin_programs(pids);
	while (board->done < ALL) {
		shared_nap(100);
		pid = shared_server();
		if (pid <= 0)
			continue;
		if (board->faults % 2) {
			kill(pid, SIGKILL);
		} else {
			kill(pid, SIGSTOP);
			shared_nap(200);
			kill(pid, SIGCONT);
		}
		board->faults++;
	}
	end_programs(pids);
	ck_assert_int_gt(board->faults, 1);
}
END_TEST

START_TEST(who_dies_loses_nothing_and_nobody_waits_for_a_lease)
{
	struct dtss_node *node = shared_join();
	struct dtss_work work;
	uint64_t begun_ns;
	int status;
	pid_t pid;

	ck_assert_ptr_nonnull(node);
	ck_assert_int_eq(submit(node, 0), 0);
	pid = fork();
	if (pid == 0) { /* it joins as a program of its own, and dies at work */
		while (dtss_node_take(node, dtss_now(), &work) != 1)
			dtss_node_run(node, 100);
		raise(SIGKILL);
	}
	ck_assert_int_eq(waitpid(pid, &status, 0), pid);
	ck_assert_int_eq(WTERMSIG(status), SIGKILL);
	begun_ns = dtss_now().mono_ns;
	while (board->done == 0)
		ck_assert_int_ge(work_once(node), 0);
	ck_assert_uint_lt(dtss_now().mono_ns - begun_ns, UINT64_C(10000000000)); /* a lease takes thirty seconds */
	dtss_node_close(node);
	it_goes();
}
END_TEST

/* The command line and an agent join as programs do, and the work goes on while nobody serves them. */
START_TEST(commands_run_while_its_server_dies)
{
	int tries = 1000;
	pid_t agent = fork(), pid;

	if (agent == 0) {
		char program[4096];

		snprintf(program, sizeof program, "%s/dtss-agent", getenv("DTSS_BUILD"));
		execl(program, "dtss-agent", "--server", shared.path, "--allow-root", "--work-dir", shared.dir,
		      "--log-file", "/dev/null", (char *)NULL);
		_exit(127);
	}
	shared_says("dtss run -- echo hello", "hello\n");
	shared_says("dtss submit -- sh -c 'until [ -e go ]; do sleep 0.01; done; echo gone on'", "2\n");
	while (tries-- > 0 && (pid = shared_server()) <= 0)
		shared_nap(10);
	kill(pid, SIGKILL);
	shared_says("touch go; dtss wait 2; dtss logs 2; dtss ls | wc -l", "gone on\n2\n");
	kill(agent, SIGTERM);
	waitpid(agent, NULL, 0);
}
END_TEST

START_TEST(a_file_that_a_program_has_for_itself_is_not_shared)
{
	char message[512] = "";
	struct dtss_node_config config = { .size = sizeof config };
	struct dtss_node *node;

	ck_assert_int_eq(dtss_sqlite_open(&config.store, shared.path, NULL, 0), 0);
	ck_assert_int_eq(dtss_node_open(&node, &config, dtss_now()), 0);
	config = (struct dtss_node_config){
		.size = sizeof config, .path = shared.path, .message = message, .message_cap = sizeof message
	};
	ck_assert_int_eq(dtss_node_open(&node, &config, dtss_now()), DTSS_E_BUSY);
	ck_assert_ptr_nonnull(strstr(message, "does not share the store"));
	dtss_node_close(node);
}
END_TEST

START_TEST(what_is_no_store_stays_as_it_is)
{
	shared_says("echo mine >notes.txt; dtss --path notes.txt ls 2>&1 | grep -c notes.txt; cat notes.txt; ls",
		    "1\nmine\nnotes.txt\n");
}
END_TEST

START_TEST(a_program_that_changes_its_directory_keeps_its_store)
{
	struct dtss_node_config config = { .size = sizeof config, .path = strrchr(shared.path, '/') + 1 };
	struct dtss_node *node;

	ck_assert_int_eq(chdir(shared.dir), 0);
	ck_assert_int_eq(dtss_node_open(&node, &config, dtss_now()), 0);
	ck_assert_int_eq(submit(node, 1), 0);
	shared_says("mkdir elsewhere", "");
	ck_assert_int_eq(chdir("elsewhere"), 0);
	ck_assert_int_gt(shared_server(), 0);
	ck_assert_int_eq(kill(shared_server(), SIGKILL), 0);
	ck_assert_int_eq(submit(node, 2), 0);
	shared_says("rmdir elsewhere && dtss ls --columns id | sort", "1\n2\n");
	dtss_node_close(node);
}
END_TEST

START_TEST(a_loop_that_waits_for_an_end_is_woken_by_it)
{
	struct dtss_node *node = shared_join();
	struct dtss_work work;
	int rc;

	ck_assert_int_eq(submit(node, 1), 0);
	while (dtss_node_take(node, dtss_now(), &work) != 1)
		ck_assert_int_ge(dtss_node_run(node, 10), 0);
	while ((rc = dtss_node_end(node, dtss_now(), work.fence, NULL)) == DTSS_E_AGAIN)
		ck_assert_int_eq(dtss_node_run(node, 20000), 1);
	ck_assert_int_eq(rc, 0);
	dtss_node_close(node);
}
END_TEST

START_TEST(a_program_gets_no_command)
{
	struct dtss_node *node = shared_join();

	shared_says("dtss submit -- true 2>/dev/null", "1\n");
	ck_assert_int_eq(submit(node, 7), 0);
	while (board->done == 0)
		ck_assert_int_ge(work_once(node), 0);
	ck_assert_int_eq(board->ends[7], 1);
	shared_says("dtss why 1 | grep -c 'start a dtss-agent'", "1\n");
	dtss_node_close(node);
}
END_TEST

START_TEST(its_server_outlives_a_limit_of_file_sizes)
{
	struct dtss_node *node = shared_join();
	pid_t server = shared_server();

	ck_assert_int_gt(server, 0);
	ck_assert_int_eq(submit(node, 1), 0);
	ck_assert_int_eq(prlimit(server, RLIMIT_FSIZE, &(struct rlimit){ 4096, 4096 }, NULL), 0);
	ck_assert_int_eq(submit(node, 2), DTSS_E_NOSPC);
	ck_assert_int_eq(shared_server(), server);
	dtss_node_close(node);
}
END_TEST

START_TEST(only_a_command_that_adds_work_makes_a_store)
{
	shared_says(
		"for c in ls workers 'logs 1' 'cancel 1' 'graph g' 'schedule ls' 'schedule import --dry-run /dev/null'; "
		"do dtss --path typo $c 2>&1 && echo fine; done | uniq -c | tr -s ' '; ls",
		" 7 dtss: store typo does not exist (from --path); check the path, or run dtss submit to create it\n");
	shared_says("dtss states | grep -q ready && echo 'tasks: {a: x}' | dtss graph -; ls", "a\n");
	shared_says("dtss submit true 2>/dev/null; dtss ls --columns state", "1\nready\n");
}
END_TEST

/* Only a call that goes on to wait may leave out a read. The time stands still here, so the last read stays recent. */
START_TEST(a_step_reads_however_recent_the_last_read_is)
{
	struct dtss_request request = { .size = sizeof request, .type = DTSS_REQUEST_STATS };
	struct dtss_answer answer = { .size = sizeof answer };
	struct dtss_node *node = shared_join();
	struct pollfd link = { .fd = dtss_node_fd(node), .events = POLLIN };
	struct dtss_time now;

	ck_assert_int_ge(submit(node, 1), 0);
	now = dtss_now();
	ck_assert_int_eq(dtss_node_request(node, now, &request), 0);
	ck_assert_int_eq(dtss_node_step(node, now), 0);
	for (int steps = 0; dtss_node_answer(node, &answer) == 0; steps++) {
		ck_assert_int_lt(steps, 3);
		ck_assert_int_eq(poll(&link, 1, -1), 1);
		ck_assert_int_eq(dtss_node_step(node, now), 0);
	}
	dtss_node_close(node);
}
END_TEST

START_TEST(a_program_that_has_exited_is_offline)
{
	struct dtss_node *node = shared_join();

	ck_assert_int_eq(submit(node, 1), 0);
	while (board->done == 0)
		ck_assert_int_ge(work_once(node), 0);
	shared_says("dtss workers | cut -f 2", "online\n");
	dtss_node_close(node);
	shared_says("while dtss workers | cut -f 2 | grep -qx online; do sleep 0.01; done; dtss workers | cut -f 2",
		    "offline\n");
	ck_assert_int_gt(shared_server(), 0);
	ck_assert_int_eq(kill(shared_server(), SIGKILL), 0);
	while (shared_server() > 0)
		shared_nap(1);
	shared_says("dtss workers | cut -f 2", "offline\n");
}
END_TEST

Suite *suite_story_shared_file(void)
{
	Suite *suite = suite_create("story/shared_file");
	TCase *tcase = tcase_create("all");

	tcase_add_checked_fixture(tcase, set_up, tear_down);
	tcase_set_timeout(tcase, 120);
	tcase_add_test(tcase, eight_that_begin_at_once_share_it_while_its_server_dies);
	tcase_add_test(tcase, who_dies_loses_nothing_and_nobody_waits_for_a_lease);
	tcase_add_test(tcase, commands_run_while_its_server_dies);
	tcase_add_test(tcase, what_is_no_store_stays_as_it_is);
	tcase_add_test(tcase, a_file_that_a_program_has_for_itself_is_not_shared);
	tcase_add_test(tcase, a_program_that_changes_its_directory_keeps_its_store);
	tcase_add_test(tcase, a_program_gets_no_command);
	tcase_add_test(tcase, a_loop_that_waits_for_an_end_is_woken_by_it);
	tcase_add_test(tcase, a_step_reads_however_recent_the_last_read_is);
	tcase_add_test(tcase, its_server_outlives_a_limit_of_file_sizes);
	tcase_add_test(tcase, only_a_command_that_adds_work_makes_a_store);
	tcase_add_test(tcase, a_program_that_has_exited_is_offline);
	suite_add_tcase(suite, tcase);
	return suite;
}
