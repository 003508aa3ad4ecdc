/* SPDX-License-Identifier: MIT */
/* Tests examples/embed/lmdb.c, which is also the only store in this repository that lacks all optional operations. */
#define main example_main
#include "embed/lmdb.c" /* NOLINT(bugprone-suspicious-include): the example is one file, without a header. */
#undef main

#include <check.h>
#include <dtss/conform.h>
#include <signal.h>
#include <sys/wait.h>

#define PATH "store"
#define BYTES ((size_t)256 << 20)
#define WAIT_MS 60000
#define SUCCEEDS(call) ck_assert_msg((call) == 0, "%s: %s", #call, dtss_app_error())

static char directory[32];

static void enter_directory(void)
{
	/* No test cuts the power, so syncs may go to memory. */
	(void)snprintf(directory, sizeof directory, "%s/dtss-lmdb-XXXXXX",
		       access("/dev/shm", W_OK) ? "/tmp" : "/dev/shm");
	ck_assert(mkdtemp(directory) != NULL && chdir(directory) == 0);
	ck_assert_ptr_nonnull(
		freopen("/dev/null", "w", stderr)); /* Each app lists the operations that the store lacks. */
}

static void remove_files(void)
{
	(void)unlink(PATH);
	(void)unlink(PATH "-lock");
}

static void leave_directory(void)
{
	remove_files();
	ck_assert_int_eq(rmdir(directory), 0);
}

static int open_store(void *ctx, int fresh, struct dtss_store **ret_store)
{
	(void)ctx;
	if (fresh)
		remove_files();
	return lmdb_open(ret_store, PATH, BYTES) == 0 ? 0 : DTSS_E_IO;
}

static struct dtss_app *open_app(size_t bytes)
{
	struct dtss_app_options options = { .size = sizeof options };
	struct dtss_app *app;

	ck_assert_int_eq(lmdb_open(&options.store, PATH, bytes), 0);
	SUCCEEDS(dtss_app_open(&app, NULL, &options));
	return app;
}

static int echo(struct dtss_job *job, void *ctx)
{
	size_t len;
	const void *payload = dtss_job_payload(job, &len);

	(void)ctx;
	return dtss_job_set_result(job, payload, len);
}

static void work(struct dtss_app *app)
{
	SUCCEEDS(dtss_app_handle(app, "echo", echo, NULL));
	SUCCEEDS(dtss_app_start(app, 2));
}

static void expect_result(struct dtss_app *app, dtss_task_id id, const void *expected, size_t expected_len)
{
	void *result;
	size_t len;

	SUCCEEDS(dtss_app_result(app, id, WAIT_MS, &result, &len));
	ck_assert_uint_eq(len, expected_len);
	ck_assert_mem_eq(result, expected, len);
	free(result);
}

static void report(void *ctx, const struct dtss_conform_report *r)
{
	static const char optional[] = "lead/exclusive lead/members history/find history/ended history/sums";
	const int is_optional = strstr(optional, r->name) != NULL || strncmp(r->name, "archive/", 8) == 0;

	(void)ctx;
	ck_assert_msg(r->outcome == (is_optional ? DTSS_CONFORM_SKIPPED : DTSS_CONFORM_PASSED), "%s: %s", r->name,
		      r->detail);
}

START_TEST(it_passes_the_conformance_suite)
{
	struct dtss_conform_config cfg = { .size = sizeof cfg, .store_open = open_store, .report = report };

	ck_assert_int_eq(dtss_store_conform(&cfg), 0);
	cfg.only = "lock/";
	ck_assert_int_eq(dtss_store_conform(&cfg), 0);
}
END_TEST

START_TEST(it_passes_the_simulator)
{
	const struct dtss_sim_config cfg = { .size = sizeof cfg, .seed = (uint64_t)_i, .store_open = open_store };
	struct dtss_sim_result result = { .size = sizeof result };
	struct dtss_sim *sim;
	int rc;

	ck_assert_int_eq(dtss_sim_create(&sim, &cfg, NULL), 0);
	rc = dtss_sim_run(sim);
	dtss_sim_result(sim, &result);
	ck_assert_msg(rc == 0, "seed %d: %s: %s", _i, result.violation, result.text);
	dtss_sim_destroy(sim);
}
END_TEST

/* Submits and runs jobs until it is killed, and writes the ID and payload of each acknowledged job to fd. */
static void submit_forever(int fd)
{
	struct dtss_app *app = open_app(BYTES);
	uint64_t job[2] = { 0, (uint64_t)getpid() << 32 };
	dtss_task_id id;

	work(app);
	while (job[1]++, dtss_app_submit(app, "echo", &job[1], sizeof job[1], NULL, &id) == 0) {
		job[0] = id.v;
		if (write(fd, job, sizeof job) != sizeof job)
			break;
	}
	_exit(1);
}

START_TEST(kill_9_loses_no_acknowledged_job)
{
	static uint64_t jobs[30000][2]; /* more than the pipes can hold */
	struct dtss_store *second;
	struct dtss_app *app;
	size_t count = 0;

	for (size_t round = 1; round <= 5; round++) {
		const size_t kill_at = count + 37 * round;
		int fds[2], status;
		pid_t child;

		ck_assert_int_eq(pipe(fds), 0);
		ck_assert_int_ge(child = fork(), 0);
		if (child == 0)
			submit_forever(fds[1]);
		close(fds[1]);
		while (count < 30000 && read(fds[0], jobs[count], sizeof jobs[0]) == sizeof jobs[0]) {
			if (++count != kill_at)
				continue;
			ck_assert_int_eq(lmdb_open(&second, PATH, BYTES), EWOULDBLOCK);
			ck_assert_int_eq(kill(child, SIGKILL), 0);
		}
		close(fds[0]);
		ck_assert(waitpid(child, &status, 0) == child && WIFSIGNALED(status) && WTERMSIG(status) == SIGKILL);
	}
	app = open_app(BYTES);
	work(app);
	for (size_t i = 0; i < count; i++)
		expect_result(app, (dtss_task_id){ jobs[i][0] }, &jobs[i][1], sizeof jobs[i][1]);
	SUCCEEDS(dtss_app_close(app, WAIT_MS));
}
END_TEST

START_TEST(the_app_api_runs_on_it)
{
	char longest[DTSS_NAME_LEN_MAX + 1] = "";
	struct dtss_job_options keyed = { .size = sizeof keyed, .queue = longest, .key = longest };
	struct dtss_job_options delayed = { .size = sizeof delayed, .delay_ms = 3600000 };
	struct dtss_app *app = open_app(BYTES);
	struct dtss_job_counts counts;
	dtss_task_id first, again, late;

	memset(longest, 'k', DTSS_NAME_LEN_MAX);
	SUCCEEDS(dtss_app_submit(app, "echo", "a", 1, &keyed, &first));
	SUCCEEDS(dtss_app_submit(app, "echo", "b", 1, &delayed, &late));
	work(app);
	expect_result(app, first, "a", 1);
	ck_assert_int_eq(dtss_app_wait_all(app, 20), DTSS_E_AGAIN);
	SUCCEEDS(dtss_app_cancel(app, late));
	SUCCEEDS(dtss_app_wait_all(app, WAIT_MS));
	ck_assert_int_eq(dtss_app_counts(app, "default", &counts), DTSS_E_UNSUPPORTED);
	ck_assert_ptr_nonnull(strstr(dtss_app_error(), "DTSS_STORE_SUMS"));
	SUCCEEDS(dtss_app_close(app, WAIT_MS));

	app = open_app(BYTES);
	ck_assert_int_eq(dtss_app_submit(app, "echo", "a", 1, &keyed, &again), 1);
	ck_assert_uint_eq(again.v, first.v);
	expect_result(app, first, "a", 1);
	SUCCEEDS(dtss_app_remove(app, first));
	ck_assert_int_eq(dtss_app_wait(app, first, WAIT_MS), DTSS_E_NOT_FOUND);
	SUCCEEDS(dtss_app_close(app, WAIT_MS));
}
END_TEST

START_TEST(a_full_map_rejects_jobs_and_keeps_the_others)
{
	static const char payload[100000] = "x";
	struct dtss_app *app = open_app(1 << 20);
	dtss_task_id ids[20];
	int count = 0, rc;

	while ((rc = dtss_app_submit(app, "echo", payload, sizeof payload, NULL, &ids[count])) == 0)
		ck_assert_int_lt(++count, 20);
	ck_assert_int_eq(rc, DTSS_E_NOSPC);
	ck_assert_int_gt(count, 0);
	(void)dtss_app_close(app, WAIT_MS); /* It may report the full store. */
	app = open_app(BYTES);
	work(app);
	for (int i = 0; i < count; i++)
		expect_result(app, ids[i], payload, sizeof payload);
	SUCCEEDS(dtss_app_close(app, WAIT_MS));
}
END_TEST

START_TEST(the_program_greets_each_name_once)
{
	char output[100] = "";
	FILE *program = popen("$DTSS_BUILD/lmdb-example " PATH " Ada Grace && $DTSS_BUILD/lmdb-example " PATH, "r");

	ck_assert_uint_gt(fread(output, 1, sizeof output - 1, program), 0);
	ck_assert_int_eq(pclose(program), 0);
	ck_assert_str_eq(output, "hello, Ada\nhello, Grace\n");
}
END_TEST

int main(void)
{
	const char *seeds = getenv("ROUNDS");
	Suite *suite = suite_create("lmdb");
	TCase *store = tcase_create("store"), *simulator = tcase_create("simulator");
	SRunner *runner = srunner_create(suite);
	int failed;

	tcase_add_test(store, it_passes_the_conformance_suite);
	tcase_add_test(store, kill_9_loses_no_acknowledged_job);
	tcase_add_test(store, the_app_api_runs_on_it);
	tcase_add_test(store, a_full_map_rejects_jobs_and_keeps_the_others);
	tcase_add_test(store, the_program_greets_each_name_once);
	tcase_add_loop_test(simulator, it_passes_the_simulator, 1, 1 + (seeds ? (int)strtol(seeds, NULL, 10) : 10));
	for (int i = 0; i < 2; i++) {
		tcase_add_checked_fixture(i ? simulator : store, enter_directory, leave_directory);
		tcase_set_timeout(i ? simulator : store, 300);
		suite_add_tcase(suite, i ? simulator : store);
	}
	srunner_run_all(runner, CK_ENV);
	failed = srunner_ntests_failed(runner);
	srunner_free(runner);
	return failed != 0;
}
