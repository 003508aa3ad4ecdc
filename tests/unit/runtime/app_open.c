/* SPDX-License-Identifier: MIT */
/* Opening an app in this process: locations, options, and the effects on the process. */
#include <dirent.h>
#include <fcntl.h>
#include <signal.h>
#include <stdio.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>
#include "support/app/app_kit.h"

Suite *suite_unit_app_open(void);

static int count_entries(const char *path)
{
	DIR *directory = opendir(path);
	int count = 0;

	ck_assert_ptr_nonnull(directory);
	for (const struct dirent *entry; (entry = readdir(directory)) != NULL;)
		count += entry->d_name[0] != '.';
	closedir(directory);
	return count;
}

static void run_one_job(void)
{
	SUCCEEDS(dtss_app_handle(app, "echo", app_echo, NULL));
	SUCCEEDS(dtss_app_start(app, 2));
	app_result_is(app_add("echo", "hello", NULL), "hello");
}

/* ---- locations ---- */

START_TEST(memory_leaves_no_file_and_is_private_to_its_app)
{
	struct dtss_job_info *list;
	struct dtss_app *other;

	app_reopen(NULL, NULL);
	run_one_job();
	SUCCEEDS(dtss_app_open(&other, ":memory:", NULL));
	SUCCEEDS(dtss_app_list(other, NULL, &list));
	SUCCEEDS(dtss_app_close(other, 0));
	ck_assert_int_eq(app_count(NULL), 1);
	ck_assert_int_eq(count_entries("."), 0);
}
END_TEST

START_TEST(a_file_keeps_jobs_and_results_without_another_process)
{
	dtss_task_id id;

	app_reopen("jobs.db", NULL);
	id = app_add("echo", "kept", NULL);
	app_reopen("jobs.db", NULL);
	ck_assert_uint_eq(app_info(id)->state, DTSS_TASK_READY);
	run_one_job();
	SUCCEEDS(dtss_app_wait(app, id, APP_WAIT_MS));
	app_reopen("jobs.db", NULL);
	app_result_is(id, "kept");
	ck_assert_int_eq(waitpid(-1, NULL, WNOHANG), -1);
	ck_assert_int_eq(access("jobs.db.sock", F_OK), -1);
}
END_TEST

START_TEST(a_file_in_use_names_the_missing_option)
{
	const int foreign_lock = open("jobs.db.lock", O_RDWR | O_CREAT, 0600);
	struct dtss_app *second;

	ck_assert_int_eq(flock(foreign_lock, LOCK_EX), 0);
	RETURNS(dtss_app_open(&second, "jobs.db", NULL), DTSS_E_BUSY,
		"jobs.db: the store is in use by another process");
	CONTAINS(dtss_app_error(), "shared:PATH");
	CONTAINS(dtss_app_error(), "exits 10 seconds after");
	ck_assert_uint_eq(dtss_app_reason(), DTSS_REASON_OF_ERROR(DTSS_E_BUSY));
	close(foreign_lock);
	app_reopen("jobs.db", NULL);
	RETURNS(dtss_app_open(&second, "./jobs.db", NULL), DTSS_E_BUSY,
		"jobs.db: the store is already open in this process");
	CONTAINS(dtss_app_error(), "close it first");
	ck_assert_uint_eq(dtss_app_reason(), DTSS_REASON_STORE_OPEN);
	run_one_job();
}
END_TEST

START_TEST(an_unusable_file_is_named_and_left_alone)
{
	static const char text[] = "This is a text file, and it is long enough to be mistaken for nothing else.\n";
	int fd = open("notes.txt", O_WRONLY | O_CREAT, 0600);
	struct stat status;

	ck_assert_int_eq(write(fd, text, sizeof text), sizeof text);
	close(fd);
	RETURNS(dtss_app_open(&app, "notes.txt", NULL), DTSS_E_NOT_OURS, "notes.txt");
	ck_assert_int_eq(stat("notes.txt", &status), 0);
	ck_assert_int_eq(status.st_size, sizeof text);
	RETURNS(dtss_app_open(&app, "missing/jobs.db", NULL), DTSS_E_IO, "missing/jobs.db");
	ck_assert_ptr_null(app);
}
END_TEST

START_TEST(sharing_without_dtssd_names_the_program)
{
	ck_assert_int_lt(dtss_app_open(&app, "jobs.db", APP_OPTIONS(.shared = 1)), 0);
	CONTAINS(dtss_app_error(), "dtssd");
}
END_TEST

START_TEST(a_client_reports_an_unreachable_scheduler)
{
	ck_assert_int_lt(dtss_app_open(&app, app_refusing_client, NULL), 0);
	CONTAINS(dtss_app_error(), app_refusing);
}
END_TEST

START_TEST(an_invalid_location_creates_no_file)
{
	INVALID(dtss_app_open(NULL, "jobs.db", NULL), "ret_app");
	INVALID(dtss_app_open(&app, "", NULL), "location");
	INVALID(dtss_app_open(&app, "dtss://", NULL), "dtss://");
	INVALID(dtss_app_open(&app, "dtss://127.0.0.1:port", NULL), "127.0.0.1:port");
	INVALID(dtss_app_open(&app, "shared:", NULL), "shared:PATH");
	INVALID(dtss_app_open(&app, "shared:sqlite:jobs.db", NULL), "shared:PATH");
	INVALID(dtss_app_open(&app, "sqlite:jobs.db", NULL), "location");
	ck_assert_int_eq(count_entries("."), 0);
}
END_TEST

/* ---- options ---- */

#define CLIENT app_refusing_client
#define CLUSTER app_refusing_cluster
#define MEMBER .listen = "127.0.0.1:0", .token = "a-token-of-the-test"

static const struct dtss_retention keep_all = { .size = sizeof keep_all };
static const struct dtss_config defaults = { .size = sizeof defaults };
static const struct dtss_config rare_heartbeats = { .size = sizeof defaults, .lease_ms = 1000, .heartbeat_ms = 900 };
static const struct dtss_retention no_rules = { .size = sizeof no_rules, .rule_count = 1 };
static const char *const no_string[] = { NULL }, *const empty_string[] = { "" };

static const struct {
	const char *location;
	struct dtss_app_options options;
	const char *field;
} rejected[] = {
	/* These do not apply to the location. */
	{ ":memory:", { .shared = 1 }, "shared" },
	{ ":memory:", { .token = "secret" }, "token" },
	{ ":memory:", { .listen = "127.0.0.1:0" }, "listen" },
	{ ":memory:", { .advertise = app_refusing }, "advertise" },
	{ ":memory:", { .schema = "jobs" }, "schema" },
	{ ":memory:", { .lead_ms = 1000 }, "lead_ms" },
	{ "jobs.db", { .token = "secret" }, "token" },
	{ "jobs.db", { .listen = "127.0.0.1:0" }, "listen" },
	{ "jobs.db", { .advertise = app_refusing }, "advertise" },
	{ "jobs.db", { .schema = "jobs" }, "schema" },
	{ "jobs.db", { .lead_ms = 1000 }, "lead_ms" },
	{ "jobs.db", { .shared = 1, .retention = &keep_all }, "retention" },
	{ "jobs.db", { .shared = 1, .scheduler = &defaults }, "scheduler" },
	{ CLIENT, { .shared = 1 }, "shared" },
	{ CLIENT, { .listen = "127.0.0.1:0" }, "listen" },
	{ CLIENT, { .advertise = app_refusing }, "advertise" },
	{ CLIENT, { .schema = "jobs" }, "schema" },
	{ CLIENT, { .retention = &keep_all }, "retention" },
	{ CLIENT, { .scheduler = &defaults }, "scheduler" },
	{ CLIENT, { .lead_ms = 1000 }, "lead_ms" },
	{ CLUSTER, { MEMBER, .shared = 1 }, "shared" },
	/* The message names the setting to use instead. */
	{ ":memory:", { .token = "secret" }, "DTSS_TOKEN" },
	{ "shared:jobs.db", { .retention = &keep_all }, "options.store_bytes_max" },
	{ CLIENT, { .retention = &keep_all }, "keep in dtssd.conf" },
	{ CLIENT, { .scheduler = &defaults }, "dtssd.conf" },
	{ CLIENT, { .schema = "jobs" }, "store-schema in dtssd.conf" },
	{ CLIENT, { .store_bytes_max = DTSS_STORE_BYTES_MIN }, "event_bytes_max in dtssd.conf" },
	{ CLUSTER, { MEMBER, .store_bytes_max = DTSS_STORE_BYTES_MIN }, "options.retention" },
	/* These are missing or invalid. */
	{ "jobs.db", { .store_bytes_max = DTSS_STORE_BYTES_MIN - 1 }, "store_bytes_max" },
	{ CLUSTER, { .token = "a-token-of-the-test" }, "listen" },
	{ CLUSTER, { .listen = "127.0.0.1:0" }, "token" },
	{ CLUSTER, { .listen = "127.0.0.1:0", .token = "" }, "token" },
	{ CLUSTER, { .listen = "127.0.0.1", .token = "a-token-of-the-test" }, "listen" },
	{ CLUSTER, { .listen = "127.0.0.1:65536", .token = "a-token-of-the-test" }, "listen" },
	{ CLUSTER, { MEMBER, .advertise = "127.0.0.1:port" }, "advertise" },
	{ CLUSTER, { MEMBER, .lead_ms = 1 }, "lead_ms" },
	{ CLUSTER, { .listen = "127.0.0.1:0", .token = "short" }, "token" },
	{ ":memory:", { .worker = "" }, "worker" },
	{ ":memory:", { .tag_count = 1 }, "tags" },
	{ ":memory:", { .tags = no_string, .tag_count = 1 }, "tags" },
	{ ":memory:", { .tags = empty_string, .tag_count = 1 }, "tags" },
	{ ":memory:", { .tags = empty_string, .tag_count = 0 }, "pass NULL" },
	{ ":memory:", { .queue_count = 1 }, "queues" },
	{ ":memory:", { .queues = empty_string, .queue_count = 0 }, "pass NULL" },
	{ ":memory:", { .queues = no_string, .queue_count = 1 }, "queues" },
	{ ":memory:", { .queues = empty_string, .queue_count = 1 }, "queues" },
	{ ":memory:", { .retention = &no_rules }, "retention" },
	{ ":memory:", { .scheduler = &rare_heartbeats }, "scheduler" },
};

START_TEST(an_option_is_rejected_by_name)
{
	struct dtss_app_options options = rejected[_i].options;

	options.size = sizeof options;
	INVALID(dtss_app_open(&app, rejected[_i].location, &options), rejected[_i].field);
	ck_assert_ptr_null(app);
	ck_assert_int_eq(count_entries("."), 0);
}
END_TEST

START_TEST(options_need_their_size_and_may_come_from_a_later_release)
{
	struct {
		struct dtss_app_options known;
		uint64_t later;
	} options = { .later = 1 };

	INVALID(dtss_app_open(&app, ":memory:", &options.known), "size");
	options.known.size = sizeof options;
	ck_assert_int_lt(dtss_app_open(&app, ":memory:", &options.known), 0);
	CONTAINS(dtss_app_error(), "options");
	options.later = 0;
	app_reopen(NULL, &options.known);
}
END_TEST

START_TEST(a_worker_runs_only_its_queues_and_tags)
{
	char gpu[] = "gpu", mail[] = "mail";
	const char *tags[] = { gpu }, *queues[] = { mail }, *needed[] = { "gpu", "ssd" };
	dtss_task_id other_queue, other_tag;

	app_reopen(NULL, APP_OPTIONS(.tags = tags, .tag_count = 1, .queues = queues, .queue_count = 1));
	gpu[0] = mail[0] = 'x'; /* The options were copied. */
	other_queue = app_add("echo", "", NULL);
	other_tag = app_add("echo", "", JOB_OPTIONS(.queue = "mail", .spec = JOB_SPEC(.tags = needed, .tag_count = 2)));
	SUCCEEDS(dtss_app_handle(app, "echo", app_echo, NULL));
	SUCCEEDS(dtss_app_start(app, 1));
	app_result_is(app_add("echo", "ran",
			      JOB_OPTIONS(.queue = "mail", .spec = JOB_SPEC(.tags = needed, .tag_count = 1))),
		      "ran");
	ck_assert_uint_eq(app_info(other_queue)->attempts, 0);
	ck_assert_uint_eq(app_info(other_tag)->attempts, 0);
}
END_TEST

START_TEST(the_worker_has_its_name)
{
	static struct app_gate gate;
	dtss_task_id id;
	char *text;

	app_reopen(NULL, APP_OPTIONS(.worker = _i == 0 ? NULL : "mailer"));
	SUCCEEDS(dtss_app_handle(app, "hold", app_hold, &gate));
	SUCCEEDS(dtss_app_start(app, 1));
	id = app_add("hold", "", NULL);
	app_await(&gate.entered, 1);
	SUCCEEDS(dtss_app_why(app, id, &text));
	CONTAINS(text, _i == 0 ? "app" : "mailer");
	free(text);
	app_increment(&gate.open);
}
END_TEST

START_TEST(the_scheduler_has_its_settings)
{
	app_reopen(NULL, APP_OPTIONS(.scheduler = &(struct dtss_config){ .size = sizeof defaults, .tasks_max = 2 }));
	app_add("echo", "", NULL);
	app_add("echo", "", NULL);
	RETURNS(dtss_app_submit(app, "echo", NULL, 0, NULL, NULL), DTSS_E_FULL, "");
	ck_assert_int_eq(app_count(NULL), 2);
}
END_TEST

/* A scheduler applies its rules when it starts, and then every few seconds. */
START_TEST(retention_removes_the_oldest_finished_jobs)
{
	const struct dtss_retention_rule rule = { .count_max = 2 };
	const struct dtss_retention retention = { .size = sizeof retention, .rules = &rule, .rule_count = 1 };
	struct dtss_job_info *info;
	dtss_task_id ids[6];

	app_reopen("jobs.db", NULL);
	for (int i = 0; i < 6; i++)
		ids[i] = app_add("echo", "", NULL);
	for (int i = 0; i < 5; i++)
		SUCCEEDS(dtss_app_cancel(app, ids[i]));
	app_reopen("jobs.db", APP_OPTIONS(.retention = &retention));
	EVENTUALLY(app_count(NULL) == 3);
	RETURNS(dtss_app_get(app, ids[2], &info), DTSS_E_NOT_FOUND, "");
	ck_assert_uint_eq(app_info(ids[3])->state, DTSS_TASK_CANCELLED);
	ck_assert_uint_eq(app_info(ids[5])->state, DTSS_TASK_READY);
}
END_TEST

START_TEST(retention_is_on_by_default)
{
	static struct app_store store;

	app_reopen(NULL, APP_OPTIONS(.store = app_store_init(&store)));
	app_await(&store.sums, 1);
}
END_TEST

/* ---- a wrapper's connection ---- */

START_TEST(a_node_uses_the_connection_and_its_close_frees_the_file)
{
	struct dtss_node_config config = { .size = sizeof config };
	const char *names[] = { "mail" };
	struct dtss_node *node;
	dtss_task_id id;

	INVALID(dtss_app_connect(NULL, NULL, NULL), "ret_wire");
	INVALID(dtss_app_connect(&config.wire, NULL, APP_OPTIONS(.tags = names, .tag_count = 1)), "tags");
	INVALID(dtss_app_connect(&config.wire, NULL, APP_OPTIONS(.queues = names, .queue_count = 1)), "queues");
	SUCCEEDS(dtss_app_connect(&config.wire, "jobs.db", NULL));
	SUCCEEDS(dtss_node_open(&node, &config, dtss_now()));
	SUCCEEDS(dtss_node_submit(node, dtss_now(), JOB_SPEC(.name = "from a node"), &id));
	RETURNS(dtss_app_open(&app, "jobs.db", NULL), DTSS_E_BUSY, "jobs.db");
	dtss_node_close(node);
	app_reopen("jobs.db", NULL);
	ck_assert_str_eq(app_info(id)->name, "from a node");
}
END_TEST

/* ---- the process ---- */

static int fail_quietly(struct dtss_job *job, void *ctx)
{
	(void)job;
	(void)ctx;
	return 1;
}

START_TEST(the_library_prints_nothing_and_handles_no_signal)
{
	int output = open("output", O_RDWR | O_CREAT, 0600), saved[] = { dup(1), dup(2) };
	static struct sigaction before[NSIG], during[NSIG];

	for (int number = 1; number < NSIG; number++)
		(void)sigaction(number, NULL, &before[number]);
	ck_assert(dup2(output, 1) == 1 && dup2(output, 2) == 2);
	RETURNS(dtss_app_open(&app, "missing/jobs.db", NULL), DTSS_E_IO, "");
	app_reopen("jobs.db", NULL);
	SUCCEEDS(dtss_app_handle(app, "fail", fail_quietly, NULL));
	run_one_job();
	RETURNS(dtss_app_wait(app, app_add("fail", "", NULL), APP_WAIT_MS), DTSS_E_FAILED, "");
	for (int number = 1; number < NSIG; number++) {
		(void)sigaction(number, NULL, &during[number]);
		ck_assert(during[number].sa_handler == before[number].sa_handler);
	}
	app_close_now();
	ck_assert(fflush(NULL) == 0 && dup2(saved[0], 1) == 1 && dup2(saved[1], 2) == 2);
	ck_assert_int_eq(lseek(output, 0, SEEK_END), 0);
	ck_assert(close(output) == 0 && close(saved[0]) == 0 && close(saved[1]) == 0);
}
END_TEST

static int report_mask(struct dtss_job *job, void *ctx)
{
	sigset_t mask;

	(void)ctx;
	pthread_sigmask(SIG_BLOCK, NULL, &mask);
	return dtss_job_set_result(job, sigismember(&mask, SIGUSR1) && !sigismember(&mask, SIGUSR2) ? "y" : "n", 1);
}

/* The signal would end the process if one of the threads that dtss_app_open() started could receive it. */
START_TEST(workers_inherit_the_signal_mask_and_other_threads_take_no_signal)
{
	sigset_t mask;
	int number;

	app_reopen("jobs.db", NULL);
	sigemptyset(&mask);
	sigaddset(&mask, SIGUSR1);
	pthread_sigmask(SIG_SETMASK, &mask, NULL);
	SUCCEEDS(dtss_app_handle(app, "mask", report_mask, NULL));
	SUCCEEDS(dtss_app_start(app, 1));
	ck_assert_int_eq(kill(getpid(), SIGUSR1), 0);
	app_result_is(app_add("mask", "", NULL), "y");
	ck_assert(sigwait(&mask, &number) == 0 && number == SIGUSR1);
}
END_TEST

START_TEST(closing_ends_every_thread)
{
	int before;

	app_reopen("jobs.db", NULL); /* ThreadSanitizer starts a thread of its own with the first one. */
	before = count_entries("/proc/self/task");
	run_one_job();
	app_close_now();
	EVENTUALLY(count_entries("/proc/self/task") <= before - 2);
}
END_TEST

START_TEST(no_descriptor_survives_an_exec)
{
	int inherited[64];

	for (int fd = 0; fd < 64; fd++)
		inherited[fd] = fcntl(fd, F_GETFD) == 0;
	app_reopen("jobs.db", NULL);
	ck_assert_int_ge(dtss_app_fd(app), 0);
	run_one_job();
	for (int fd = 0; fd < 64; fd++)
		ck_assert_int_eq(fcntl(fd, F_GETFD) == 0, inherited[fd]);
}
END_TEST

static int use_the_parents_app(dtss_task_id id)
{
	struct dtss_app_event event;
	struct dtss_job_info *info;
	const int results[] = { dtss_app_submit(app, "echo", NULL, 0, NULL, NULL),
				dtss_app_submit_async(app, "echo", NULL, 0, NULL, NULL),
				dtss_app_handle(app, "other", app_echo, NULL),
				dtss_app_start(app, 1),
				dtss_app_wait(app, id, -1),
				dtss_app_wait_all(app, -1),
				dtss_app_get(app, id, &info),
				dtss_app_cancel(app, id),
				dtss_app_fd(app),
				dtss_app_next_event(app, &event),
				dtss_app_close(app, -1) };

	for (size_t i = 0; i < sizeof results / sizeof results[0]; i++)
		if (results[i] != DTSS_E_FORKED)
			return (int)i + 1;
	return strstr(dtss_app_error(), "fork") != NULL ? 0 : 99;
}

START_TEST(a_forked_child_cannot_use_the_app_and_does_it_no_harm)
{
	dtss_task_id id;
	int status;
	pid_t child;

	app_reopen("jobs.db", NULL);
	run_one_job();
	id = app_add("echo", "", JOB_OPTIONS(.delay_ms = APP_HOUR_MS));
	child = fork();
	if (child == 0)
		_exit(use_the_parents_app(id));
	ck_assert_int_eq(waitpid(child, &status, 0), child);
	ck_assert_int_eq(status, 0);
	ck_assert_uint_eq(app_info(id)->state, DTSS_TASK_DELAYED);
	app_result_is(app_add("echo", "after", NULL), "after");
	ck_assert_int_eq(app_count(NULL), 3);
}
END_TEST

/* The child has copies of the app's descriptors, so closing them in the parent signals nothing. */
START_TEST(a_living_child_does_not_delay_the_close)
{
	int ends[2];
	pid_t child;

	app_reopen("jobs.db", NULL);
	run_one_job();
	ck_assert_int_eq(pipe(ends), 0);
	child = fork();
	if (child == 0)
		_exit(close(ends[1]) != 0 || read(ends[0], ends, 1) != 0);
	app_reopen("jobs.db", NULL);
	ck_assert(close(ends[0]) == 0 && close(ends[1]) == 0);
	ck_assert_int_eq(waitpid(child, NULL, 0), child);
}
END_TEST

Suite *suite_unit_app_open(void)
{
	Suite *suite = suite_create("unit/app_open");
	TCase *tcase = app_case(suite);

	tcase_add_test(tcase, memory_leaves_no_file_and_is_private_to_its_app);
	tcase_add_test(tcase, a_file_keeps_jobs_and_results_without_another_process);
	tcase_add_test(tcase, a_file_in_use_names_the_missing_option);
	tcase_add_test(tcase, an_unusable_file_is_named_and_left_alone);
	tcase_add_test(tcase, sharing_without_dtssd_names_the_program);
	tcase_add_test(tcase, a_client_reports_an_unreachable_scheduler);
	tcase_add_test(tcase, an_invalid_location_creates_no_file);
	tcase_add_loop_test(tcase, an_option_is_rejected_by_name, 0, sizeof rejected / sizeof rejected[0]);
	tcase_add_test(tcase, options_need_their_size_and_may_come_from_a_later_release);
	tcase_add_test(tcase, a_worker_runs_only_its_queues_and_tags);
	tcase_add_loop_test(tcase, the_worker_has_its_name, 0, 2);
	tcase_add_test(tcase, the_scheduler_has_its_settings);
	tcase_add_test(tcase, retention_removes_the_oldest_finished_jobs);
	tcase_add_test(tcase, retention_is_on_by_default);
	tcase_add_test(tcase, a_node_uses_the_connection_and_its_close_frees_the_file);
	tcase_add_test(tcase, the_library_prints_nothing_and_handles_no_signal);
	tcase_add_test(tcase, workers_inherit_the_signal_mask_and_other_threads_take_no_signal);
	tcase_add_test(tcase, closing_ends_every_thread);
	tcase_add_test(tcase, no_descriptor_survives_an_exec);
	tcase_add_test(tcase, a_forked_child_cannot_use_the_app_and_does_it_no_harm);
	tcase_add_test(tcase, a_living_child_does_not_delay_the_close);
	return suite;
}
