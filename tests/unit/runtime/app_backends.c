/* SPDX-License-Identifier: MIT */
/* An app with a custom store or a custom transport. */
#include <fcntl.h>
#include <unistd.h>
#include "support/app/app_kit.h"

Suite *suite_unit_app_backends(void);

static struct app_store store;

/* ---- the scheduler's end of dtss_loop_open(), made usable from two threads ---- */

static struct {
	struct dtss_transport base;
	struct dtss_transport *scheduler, *worker;
	pthread_mutex_t lock;
	int wake[2];
	atomic_int closes;
} loop = { .lock = PTHREAD_MUTEX_INITIALIZER };

static int loop_send(struct dtss_transport *transport, const char *peer, const struct dtss_message *message)
{
	int rc;

	(void)transport;
	pthread_mutex_lock(&loop.lock);
	rc = loop.scheduler->ops->send(loop.scheduler, peer, message);
	pthread_mutex_unlock(&loop.lock);
	return rc;
}

static int loop_poll(struct dtss_transport *transport, const struct dtss_message **ret_message, const char **ret_peer)
{
	char byte;
	int rc;

	(void)transport;
	pthread_mutex_lock(&loop.lock);
	rc = read(loop.wake[0], &byte, 1) == 1 ? loop.scheduler->ops->poll(loop.scheduler, ret_message, ret_peer) : 0;
	pthread_mutex_unlock(&loop.lock);
	return rc;
}

static int loop_fd(struct dtss_transport *transport)
{
	(void)transport;
	return loop.wake[0];
}

static void loop_close(struct dtss_transport *transport)
{
	(void)transport;
	loop.scheduler->ops->close(loop.scheduler);
	loop.worker->ops->close(loop.worker);
	close(loop.wake[0]);
	close(loop.wake[1]);
	loop.closes++;
}

static struct dtss_transport *loop_open(void)
{
	static const struct dtss_transport_ops ops = {
		sizeof ops, "custom", loop_send, loop_poll, loop_fd, loop_close
	};

	loop.base.ops = &ops;
	loop.closes = 0;
	ck_assert_int_eq(pipe2(loop.wake, O_NONBLOCK), 0);
	SUCCEEDS(dtss_loop_open(&loop.scheduler, &loop.worker, "remote", NULL));
	return &loop.base;
}

/* One turn of a worker at the other end, whose attempts succeed at once. Returns the number of stored outcomes. */
static int work_remotely(struct dtss_agent *agent)
{
	struct dtss_agent_action action = { .size = sizeof action };
	const struct dtss_outcome success = { .cause = DTSS_CAUSE_EXIT };
	const struct dtss_message *message;
	const char *peer;
	int stored = 0;

	pthread_mutex_lock(&loop.lock);
	while (loop.worker->ops->poll(loop.worker, &message, &peer) == 1)
		SUCCEEDS(dtss_agent_message(agent, dtss_now(), message));
	SUCCEEDS(dtss_agent_tick(agent, dtss_now()));
	while (dtss_agent_next_action(agent, &action) == 1) {
		stored += action.type == DTSS_AGENT_FORGET;
		if (action.type == DTSS_AGENT_SEND) {
			SUCCEEDS(loop.worker->ops->send(loop.worker, NULL, action.u.message));
			ck_assert_int_eq(write(loop.wake[1], "", 1), 1);
		} else if (action.type == DTSS_AGENT_START) {
			SUCCEEDS(dtss_agent_started(agent, dtss_now(), action.u.start.fence));
			SUCCEEDS(dtss_agent_ended(agent, dtss_now(), action.u.start.fence, &success));
		}
	}
	pthread_mutex_unlock(&loop.lock);
	return stored;
}

START_TEST(a_custom_store_receives_the_commits_and_is_closed_once)
{
	int before;

	app_reopen(NULL, APP_OPTIONS(.store = app_store_init(&store)));
	SUCCEEDS(dtss_app_handle(app, "echo", app_echo, NULL));
	SUCCEEDS(dtss_app_start(app, 1));
	before = store.commits;
	app_result_is(app_add("echo", "custom", NULL), "custom");
	ck_assert_int_ge(store.commits, before + 2);
	ck_assert_int_eq(store.closes, 0);
	app_close_now();
	ck_assert_int_eq(store.closes, 1);
}
END_TEST

START_TEST(opening_names_an_operation_that_the_store_lacks)
{
	static const char *const names[] = { "DTSS_STORE_FIND", "DTSS_STORE_ENDED", "DTSS_STORE_SUMS" };
	const int output = open("output", O_RDWR | O_CREAT, 0600), saved = dup(2);
	struct dtss_job_info *list;
	char text[256] = "";

	app_store_init(&store);
	store.lacks = DTSS_STORE_FIND + (uint32_t)_i;
	ck_assert_int_eq(dup2(output, 2), 2);
	app_reopen(NULL, APP_OPTIONS(.store = &store.base));
	ck_assert(dup2(saved, 2) == 2 && pread(output, text, sizeof text - 1, 0) > 0);
	ck_assert(close(output) == 0 && close(saved) == 0);
	for (int i = 0; i < 3; i++)
		ck_assert_int_eq(strstr(text, names[i]) != NULL, i == _i);
	RETURNS(dtss_app_list(app, NULL, &list), _i == 0 ? DTSS_E_INVALID : 0, names[0]);
	app_add("echo", "", NULL);
}
END_TEST

START_TEST(a_worker_behind_a_custom_transport_runs_a_job)
{
	const struct dtss_agent_config config = {
		.size = sizeof config, .name = "remote", .incarnation = 1, .release = DTSS_RELEASE
	};
	struct dtss_agent *agent;
	dtss_task_id id;

	app_reopen(_i == 0 ? NULL : "jobs.db", APP_OPTIONS(.transport = loop_open()));
	SUCCEEDS(dtss_agent_create(&agent, &config, dtss_mem_libc()));
	id = app_add("remote", "", NULL);
	EVENTUALLY(work_remotely(agent) > 0);
	SUCCEEDS(dtss_app_wait(app, id, APP_WAIT_MS));
	dtss_agent_destroy(agent);
	app_close_now();
	ck_assert_int_eq(loop.closes, 1);
}
END_TEST

START_TEST(a_failed_open_closes_both)
{
	const struct dtss_config invalid = { .size = sizeof invalid, .lease_ms = 1000, .heartbeat_ms = 900 };
	struct dtss_app_options options[] = { { 0 }, { 0 }, { .scheduler = &invalid }, { .tag_count = 1 }, { 0 } };
	const char *locations[] = { "jobs.db", app_refusing_client, NULL, NULL, NULL };
	const char *fields[] = { "store", "store", "scheduler", "tags", "ret_app" };

	options[_i].size = sizeof options[_i];
	options[_i].store = app_store_init(&store);
	options[_i].transport = loop_open();
	INVALID(dtss_app_open(_i == 4 ? NULL : &app, locations[_i], &options[_i]), fields[_i]);
	ck_assert_int_eq(store.closes, 1);
	ck_assert_int_eq(loop.closes, 1);
}
END_TEST

START_TEST(a_transport_needs_a_scheduler_in_this_process)
{
	INVALID(dtss_app_open(&app, app_refusing_client, APP_OPTIONS(.transport = loop_open())), "transport");
	INVALID(dtss_app_open(&app, "jobs.db", APP_OPTIONS(.shared = 1, .transport = loop_open())), "transport");
}
END_TEST

START_TEST(a_failed_disk_acknowledges_nothing_and_the_app_still_closes)
{
	struct dtss_app_event event;

	app_reopen(NULL, APP_OPTIONS(.store = app_store_init(&store), .failure_user = &store));
	SUCCEEDS(dtss_app_handle(app, "echo", app_echo, NULL));
	SUCCEEDS(dtss_app_start(app, 1));
	app_result_is(app_add("echo", "before", NULL), "before");
	store.error = DTSS_E_IO;
	RETURNS(dtss_app_submit(app, "echo", NULL, 0, NULL, NULL), DTSS_E_UNKNOWN, "");
	/* Until the app has learned of the failure, a submission can be in flight, and so have an unknown outcome. */
	EVENTUALLY(dtss_app_next_event(app, &event) == 1);
	ck_assert_int_eq(event.type, DTSS_APP_FAILED);
	SUCCEEDS(dtss_app_submit_async(app, "echo", NULL, 0, NULL, NULL));
	EVENTUALLY(dtss_app_next_event(app, &event) == 1);
	ck_assert_int_eq(event.error, DTSS_E_IO);
	ck_assert_int_ne(dtss_app_close(app, 0), DTSS_E_BUSY);
	app = NULL;
	ck_assert_int_eq(store.closes, 1);
}
END_TEST

static int submit_one(struct app_call *call)
{
	return dtss_app_submit(app, "echo", NULL, 0, NULL, &call->id);
}

START_TEST(submissions_wait_for_their_commit_and_share_it)
{
	static struct app_call calls[16];
	int before;

	app_reopen(NULL, APP_OPTIONS(.store = app_store_init(&store)));
	app_add("echo", "", NULL);
	before = store.commits;
	store.holds++;
	for (int i = 0; i < 16; i++) {
		calls[i].run = submit_one;
		app_call_start(&calls[i]);
		app_await(&store.commits, before + 1);
		EVENTUALLY(app_thread_sleeps(calls[i].tid)); /* A thread that had returned would not sleep. */
	}
	app_increment(&store.releases);
	for (int i = 0; i < 16; i++)
		SUCCEEDS(app_call_join(&calls[i]));
	ck_assert_int_le(store.commits - before, 8);
	ck_assert_int_eq(app_count(NULL), 17);
}
END_TEST

Suite *suite_unit_app_backends(void)
{
	Suite *suite = suite_create("unit/app_backends");
	TCase *tcase = app_case(suite);

	tcase_add_test(tcase, a_custom_store_receives_the_commits_and_is_closed_once);
	tcase_add_loop_test(tcase, opening_names_an_operation_that_the_store_lacks, 0, 3);
	tcase_add_loop_test(tcase, a_worker_behind_a_custom_transport_runs_a_job, 0, 2);
	tcase_add_loop_test(tcase, a_failed_open_closes_both, 0, 5);
	tcase_add_test(tcase, a_transport_needs_a_scheduler_in_this_process);
	tcase_add_test(tcase, a_failed_disk_acknowledges_nothing_and_the_app_still_closes);
	tcase_add_test(tcase, submissions_wait_for_their_commit_and_share_it);
	return suite;
}
