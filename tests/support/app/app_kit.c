/* SPDX-License-Identifier: MIT */
#include "support/app/app_kit.h"

#include <fcntl.h>
#include <ftw.h>
#include <netinet/in.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>

#define PAUSE_MS 2
#define DESCRIPTORS_MAX 256

struct dtss_app *app;
char app_refusing[32], app_refusing_client[64], app_refusing_cluster[64];

static pthread_mutex_t counter_lock = PTHREAD_MUTEX_INITIALIZER;
static pthread_cond_t counter_changed = PTHREAD_COND_INITIALIZER;
static struct dtss_job_info *last_info;
static char directory[64];
static int descriptors_before, refusing_fd;

/* ---- the dtssd of a shared file or a cluster ---- */

enum app_place app_place;
static pid_t server;
static char server_address[64];
static struct dtss_config server_config;

static void write_server_config(void)
{
	FILE *file = fopen("dtssd.conf", "w");

	ck_assert_ptr_nonnull(file);
	fputs("listen = 127.0.0.1:0\nstore = sqlite:jobs.db\ntrace = off\nlog-file = dtssd.log\n", file);
	if (server_config.lease_ms != 0)
		fprintf(file, "lease_ms = %d\n", (int)server_config.lease_ms);
	if (server_config.kill_grace_ms != 0)
		fprintf(file, "kill_grace_ms = %d\n", (int)server_config.kill_grace_ms);
	ck_assert_int_eq(fclose(file), 0);
}

void app_serve(void)
{
	char program[4096], line[128], port[8];
	FILE *output;
	int ends[2];

	if (app_place < APP_SHARED || server != 0)
		return;
	ck_assert_ptr_nonnull(getenv("DTSS_BUILD"));
	(void)snprintf(program, sizeof program, "%s/dtssd", getenv("DTSS_BUILD"));
	write_server_config();
	ck_assert_int_eq(pipe2(ends, O_CLOEXEC), 0);
	server = fork();
	if (server == 0)
		_exit(dup2(ends[1], 1) < 0 || execl(program, "dtssd", "--config", "dtssd.conf", (char *)NULL) < 0);
	ck_assert_int_gt(server, 0);
	close(ends[1]);
	output = fdopen(ends[0], "r");
	ck_assert_ptr_nonnull(fgets(line, sizeof line, output));
	ck_assert_int_eq(sscanf(line, "listening on http://127.0.0.1:%7[0-9]", port), 1);
	(void)snprintf(server_address, sizeof server_address, "dtss://127.0.0.1:%s", port);
	ck_assert_int_eq(fclose(output), 0);
}

static void stop_server(void)
{
	if (server > 0)
		ck_assert(kill(server, SIGKILL) == 0 && waitpid(server, NULL, 0) == server);
	server = 0;
}

void app_crash_server(void)
{
	stop_server();
	app_serve();
}

const char *app_location(void)
{
	app_serve();
	return app_place == APP_CLUSTER ? server_address : app_place == APP_SHARED ? "shared:jobs.db" : "jobs.db";
}

/* ---- the fixture ---- */

static int count_descriptors(void)
{
	int count = 0;

	for (int fd = 0; fd < DESCRIPTORS_MAX; fd++)
		count += fcntl(fd, F_GETFD) >= 0;
	return count;
}

static void reserve_port(void)
{
	struct sockaddr_in address = { .sin_family = AF_INET, .sin_addr.s_addr = htonl(INADDR_LOOPBACK) };
	socklen_t len = sizeof address;
	int port;

	refusing_fd = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
	ck_assert_int_eq(bind(refusing_fd, (struct sockaddr *)&address, len), 0);
	ck_assert_int_eq(getsockname(refusing_fd, (struct sockaddr *)&address, &len), 0);
	port = ntohs(address.sin_port);
	(void)snprintf(app_refusing, sizeof app_refusing, "127.0.0.1:%d", port);
	(void)snprintf(app_refusing_client, sizeof app_refusing_client, "dtss://%s", app_refusing);
	(void)snprintf(app_refusing_cluster, sizeof app_refusing_cluster, "postgres:host=127.0.0.1 port=%d", port);
}

static void set_up(void)
{
	(void)snprintf(directory, sizeof directory, "%s/dtss-app-XXXXXX",
		       access("/dev/shm", W_OK) == 0 ? "/dev/shm" : "/tmp");
	ck_assert_ptr_nonnull(mkdtemp(directory));
	ck_assert_int_eq(chdir(directory), 0);
	ck_assert_int_eq(setenv("PATH", directory, 1), 0);
	ck_assert_int_eq(unsetenv("DTSSD"), 0);
	ck_assert_int_eq(unsetenv("DTSS_TOKEN"), 0);
	reserve_port();
	descriptors_before = count_descriptors();
}

static int remove_entry(const char *path, const struct stat *status, int type, struct FTW *walk)
{
	(void)status;
	(void)type;
	(void)walk;
	return remove(path);
}

static void tear_down(void)
{
	app_close_now();
	stop_server();
	dtss_job_info_free(last_info);
	last_info = NULL;
	ck_assert_int_eq(count_descriptors(), descriptors_before);
	close(refusing_fd);
	ck_assert_int_eq(chdir("/"), 0);
	ck_assert_int_eq(nftw(directory, remove_entry, 4, FTW_DEPTH | FTW_PHYS), 0);
}

static void at_file(void)
{
	app_place = APP_FILE;
}

static void at_shared(void)
{
	app_place = APP_SHARED;
}

static void at_cluster(void)
{
	app_place = APP_CLUSTER;
}

Suite *app_suite(const char *name, void (*add_tests)(TCase *tcase))
{
	Suite *suite = suite_create(name);

	for (app_place = APP_MEMORY; app_place <= APP_CLUSTER; app_place++)
		add_tests(app_case(suite));
	app_place = APP_MEMORY;
	return suite;
}

TCase *app_case(Suite *suite)
{
	static const char *const names[] = { "app", "file", "shared", "cluster" };
	static const SFun places[] = { NULL, at_file, at_shared, at_cluster };
	TCase *tcase = tcase_create(names[app_place]);

	tcase_add_checked_fixture(tcase, places[app_place], NULL);
	tcase_add_checked_fixture(tcase, set_up, tear_down);
	suite_add_tcase(suite, tcase);
	return tcase;
}

/* ---- assertions ---- */

void app_returned(const char *file, int line, int result, int wanted, const char *text)
{
	ck_assert_msg(result == wanted, "%s:%d: returned %d, not %d; the last error is: %s", file, line, result, wanted,
		      dtss_app_error());
	if (result < 0)
		ck_assert_msg(strstr(dtss_app_error(), text) != NULL && dtss_app_error()[0] != '\0',
			      "%s:%d: no \"%s\" in \"%s\"", file, line, text, dtss_app_error());
}

void app_pause(const char *file, int line, int *tries)
{
	ck_assert_msg(++*tries < APP_WAIT_MS / PAUSE_MS, "%s:%d: the condition never became true", file, line);
	poll(NULL, 0, PAUSE_MS);
}

/* ---- the app ---- */

void app_close_now(void)
{
	if (app != NULL)
		SUCCEEDS(dtss_app_close(app, APP_WAIT_MS));
	app = NULL;
}

void app_reopen(const char *location, const struct dtss_app_options *options)
{
	struct dtss_app_options remote;

	app_close_now();
	if (app_place >= APP_SHARED && options != NULL && options->scheduler != NULL) {
		stop_server();
		server_config = *options->scheduler;
		remote = *options;
		remote.scheduler = NULL;
		options = &remote;
	}
	if (app_place != APP_MEMORY && (location == NULL || strcmp(location, "jobs.db") == 0))
		location = app_location();
	if (location == NULL && (options == NULL || options->store == NULL))
		location = ":memory:";
	SUCCEEDS(dtss_app_open(&app, location, options));
}

dtss_task_id app_add(const char *name, const char *payload, const struct dtss_job_options *options)
{
	dtss_task_id id = { 0 };

	SUCCEEDS(dtss_app_submit(app, name, payload, strlen(payload), options, &id));
	return id;
}

struct dtss_job_info *app_info(dtss_task_id id)
{
	dtss_job_info_free(last_info);
	last_info = NULL;
	SUCCEEDS(dtss_app_get(app, id, &last_info));
	return last_info;
}

int64_t app_lifetime_ms(dtss_task_id id)
{
	const struct dtss_job_info *info = app_info(id);

	return (info->finished_ns - info->created_ns) / 1000000;
}

int app_count(const struct dtss_job_filter *filter)
{
	struct dtss_job_info *list = NULL;
	int count = dtss_app_list(app, filter, &list), length = 0;

	ck_assert_msg(count >= 0, "%s", dtss_app_error());
	for (const struct dtss_job_info *info = list; info != NULL; info = info->next)
		length++;
	ck_assert_int_eq(length, count);
	dtss_job_info_free(list);
	return count;
}

void app_result_is(dtss_task_id id, const char *wanted)
{
	void *result = NULL;
	size_t len = SIZE_MAX;

	SUCCEEDS(dtss_app_result(app, id, APP_WAIT_MS, &result, &len));
	ck_assert_str_eq(result, wanted);
	ck_assert_uint_eq(len, strlen(wanted));
	free(result);
}

/* ---- counters and handlers ---- */

void app_increment(atomic_int *counter)
{
	pthread_mutex_lock(&counter_lock);
	++*counter;
	pthread_cond_broadcast(&counter_changed);
	pthread_mutex_unlock(&counter_lock);
}

void app_await(atomic_int *counter, int least)
{
	const struct timespec until = { .tv_sec = time(NULL) + APP_WAIT_MS / 1000 };
	int error = 0;

	pthread_mutex_lock(&counter_lock);
	while (*counter < least && error == 0)
		error = pthread_cond_timedwait(&counter_changed, &counter_lock, &until);
	pthread_mutex_unlock(&counter_lock);
	ck_assert_msg(*counter >= least, "a counter has reached only %d of %d", *counter, least);
}

int app_echo(struct dtss_job *job, void *counter)
{
	size_t len;
	const void *payload = dtss_job_payload(job, &len);

	if (counter != NULL)
		app_increment(counter);
	return dtss_job_set_result(job, payload, len);
}

int app_hold(struct dtss_job *job, void *gate)
{
	app_increment(&((struct app_gate *)gate)->entered);
	app_await(&((struct app_gate *)gate)->open, 1);
	return app_echo(job, NULL);
}

/* ---- calls in other threads ---- */

static void *call_run(void *ctx)
{
	struct app_call *call = ctx;

	call->tid = gettid();
	call->result = call->run(call);
	(void)snprintf(call->error, sizeof call->error, "%s", dtss_app_error());
	return NULL;
}

void app_call_start(struct app_call *call)
{
	ck_assert_int_eq(pthread_create(&call->thread, NULL, call_run, call), 0);
}

int app_call_join(struct app_call *call)
{
	ck_assert_int_eq(pthread_join(call->thread, NULL), 0);
	return call->result;
}

int app_thread_sleeps(int tid)
{
	char path[64], text[256] = "";
	int fd;

	(void)snprintf(path, sizeof path, "/proc/self/task/%d/stat", tid);
	fd = open(path, O_RDONLY | O_CLOEXEC);
	if (fd < 0)
		return 0;
	ck_assert_int_gt(read(fd, text, sizeof text - 1), 0);
	close(fd);
	return strstr(text, ") S ") != NULL;
}

/* ---- the custom store ---- */

static struct dtss_store *inner_of(struct dtss_store *store)
{
	return ((struct app_store *)store)->inner;
}

static int store_info(struct dtss_store *store, struct dtss_store_info *ret_info)
{
	return inner_of(store)->ops->info(inner_of(store), ret_info);
}

static int store_load(struct dtss_store *store, const void **ret_data, size_t *ret_len)
{
	return inner_of(store)->ops->load(inner_of(store), ret_data, ret_len);
}

static int store_submit(struct dtss_store *base, const struct dtss_store_op *op, uint64_t token)
{
	struct app_store *store = (struct app_store *)base;

	if (op->type == store->lacks)
		return DTSS_E_INVALID;
	if (op->type == DTSS_STORE_SUMS)
		app_increment(&store->sums);
	if (op->type == DTSS_STORE_COMMIT) {
		app_increment(&store->commits);
		app_await(&store->releases, store->holds);
	}
	return store->inner->ops->submit(store->inner, op, token);
}

static int store_poll(struct dtss_store *store, struct dtss_store_done *ret_done)
{
	const int rc = inner_of(store)->ops->poll(inner_of(store), ret_done);

	if (rc == 1 && ret_done->type == DTSS_STORE_COMMIT && ret_done->result == 0)
		ret_done->result = ((struct app_store *)store)->error;
	return rc;
}

static int store_fd(struct dtss_store *store)
{
	return inner_of(store)->ops->fd(inner_of(store));
}

static void store_close(struct dtss_store *store)
{
	inner_of(store)->ops->close(inner_of(store));
	app_increment(&((struct app_store *)store)->closes);
}

struct dtss_store *app_store_init(struct app_store *store)
{
	static const struct dtss_store_ops ops = { sizeof ops,   "custom",   store_info, store_load,
						   store_submit, store_poll, store_fd,   store_close };

	*store = (struct app_store){ .base.ops = &ops };
	ck_assert_int_eq(dtss_memory_open(&store->inner, NULL), 0);
	return &store->base;
}

void app_capture_log(void)
{
	const int fd = open("stderr", O_WRONLY | O_CREAT, 0600);

	ck_assert(dup2(fd, 2) == 2 && close(fd) == 0);
}

const char *app_logged(void)
{
	static char text[4096];
	const int fd = open("stderr", O_RDONLY);

	ck_assert(read(fd, text, sizeof text - 1) >= 0 && close(fd) == 0);
	return text;
}
