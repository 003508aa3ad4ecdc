/* SPDX-License-Identifier: MIT */
#ifndef TESTS_SUPPORT_APP_KIT_H
#define TESTS_SUPPORT_APP_KIT_H

/* Shared by the in-process tests of <dtss/app.h>. It needs no other support file, so sanitizer builds stay small. */
#include <check.h>
#include <dtss.h>
#include <dtss/app.h>
#include <pthread.h>
#include <stdatomic.h>
#include <stdlib.h>
#include <string.h>

#define APP_WAIT_MS 60000   /* for something that must happen */
#define APP_HOUR_MS 3600000 /* a delay that never ends during a test */

extern struct dtss_app *app; /* The fixture closes it unless it is NULL. */

/* These name a port of the test that refuses connections: HOST:PORT, a dtss:// location and a postgres: location. */
extern char app_refusing[32], app_refusing_client[64], app_refusing_cluster[64];

/* Each test runs in an empty directory, without a dtssd program, and must leave no descriptor open. */
TCase *app_case(Suite *suite);

enum app_place { APP_MEMORY, APP_FILE, APP_SHARED, APP_CLUSTER };
extern enum app_place app_place; /* of the running test, or of the case that is being filled */

/*
 * Returns a suite that runs its tests at each of the four places. Except at APP_MEMORY, app_reopen() then replaces the
 * locations NULL and "jobs.db" with app_location(), and passes options.scheduler to the test's dtssd if there is one.
 */
Suite *app_suite(const char *name, void (*add_tests)(TCase *tcase));
const char *app_location(void); /* It keeps its jobs, so it is a file at APP_MEMORY too. */
void app_serve(void);           /* Starts the place's dtssd unless it runs. app_location() calls it. */
void app_crash_server(void);    /* Kills it, and starts another. Only at APP_SHARED does the app find that one. */

#define JOB_OPTIONS(...) (&(struct dtss_job_options){ .size = sizeof(struct dtss_job_options), __VA_ARGS__ })
#define APP_OPTIONS(...) (&(struct dtss_app_options){ .size = sizeof(struct dtss_app_options), __VA_ARGS__ })
#define JOB_FILTER(...) (&(struct dtss_job_filter){ .size = sizeof(struct dtss_job_filter), __VA_ARGS__ })
#define JOB_SPEC(...) (&(struct dtss_task_spec){ .size = sizeof(struct dtss_task_spec), __VA_ARGS__ })
#define SCHEDULE_OPTIONS(...)                                                                                          \
	(&(struct dtss_schedule_options){ .size = sizeof(struct dtss_schedule_options), __VA_ARGS__ })

/* The call returns this value. If that is an error, its message contains the text. */
#define RETURNS(call, value, text) app_returned(__FILE__, __LINE__, (call), (value), (text))
#define SUCCEEDS(call) RETURNS(call, 0, "")
#define INVALID(call, text) RETURNS(call, DTSS_E_INVALID, text)
#define TOO_BIG(call, text) RETURNS(call, DTSS_E_TOO_BIG, text)
void app_returned(const char *file, int line, int result, int wanted, const char *text);

#define CONTAINS(text, part) ck_assert_msg(strstr((text), (part)) != NULL, "no \"%s\" in \"%s\"", (part), (text))

/* Repeats the test until it is true. */
#define EVENTUALLY(test) for (int tries_ = 0; !(test); app_pause(__FILE__, __LINE__, &tries_))
void app_pause(const char *file, int line, int *tries);

void app_reopen(const char *location, const struct dtss_app_options *options); /* closes app first, if it is open */
void app_close_now(void);
dtss_task_id app_add(const char *name, const char *payload, const struct dtss_job_options *options);
struct dtss_job_info *app_info(dtss_task_id id); /* valid until the next call; only for the main thread */
int64_t app_lifetime_ms(dtss_task_id id);        /* from the job's submission to its end */
int app_count(const struct dtss_job_filter *filter);
void app_result_is(dtss_task_id id, const char *wanted); /* waits for it */

/* Redirects stderr to a file, and returns the start of that file. */
void app_capture_log(void);
const char *app_logged(void);

/* A counter that threads can wait for. */
void app_increment(atomic_int *counter);
void app_await(atomic_int *counter, int least);

struct app_gate {
	atomic_int entered;
	atomic_int open;
};

/* Handlers. Each returns the payload as its result. */
int app_echo(struct dtss_job *job, void *counter); /* increments the counter unless it is NULL */
int app_hold(struct dtss_job *job, void *gate);    /* waits until the gate is open, and ignores stop requests */

/* A call in a thread of its own. */
struct app_call {
	int (*run)(struct app_call *call);
	dtss_task_id id;
	int result;
	char error[DTSS_APP_ERROR_MAX];
	pthread_t thread;
	atomic_int tid;
};

void app_call_start(struct app_call *call);
int app_call_join(struct app_call *call);
int app_thread_sleeps(int tid);

/* A custom store in memory. While it is held, a commit blocks its caller, as the sync of a slow disk does. */
struct app_store {
	struct dtss_store base;
	struct dtss_store *inner;
	atomic_int holds, releases; /* It is held while holds is greater. */
	atomic_int commits;         /* that have begun */
	atomic_int sums;            /* how often the scheduler asked for the size of the history */
	atomic_int closes;
	uint32_t lacks;   /* an operation that it rejects, or 0 */
	atomic_int error; /* the result of each commit, unless it is 0 */
};

struct dtss_store *app_store_init(struct app_store *store);

#endif
