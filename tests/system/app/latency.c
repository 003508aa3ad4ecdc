/* SPDX-License-Identifier: MIT */
/*
 * app-latency FILE: times every non-blocking call of an event loop while each disk sync takes 200 ms, handlers run, and
 * another thread makes blocking calls. It fails if an event is lost or no sync was slowed.
 *
 * Elapsed time includes the time that other processes had the CPU. The output therefore also has the elapsed time without
 * this thread's wait for a CPU, and its CPU time.
 */
#include <dtss/app.h>
#include <fcntl.h>
#include <poll.h>
#include <pthread.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/resource.h>
#include <sys/syscall.h>
#include <time.h>
#include <unistd.h>

#define SYNC_MS 200
#define JOBS 2000
#define THREADS 64 /* Each round of jobs costs several syncs. */
#define SILENCE_MS 60000

struct sample {
	double elapsed_ms, runnable_ms, cpu_ms;
	long sleeps;
};

static struct dtss_app *app;
static atomic_int syncs, finished;
static struct sample before, slowest;
static double own_ms_max;
static long calls;
static int schedstat;

int fsync(int fd)
{
	syncs++;
	(void)poll(NULL, 0, SYNC_MS);
	return (int)syscall(SYS_fsync, fd);
}

int fdatasync(int fd)
{
	return fsync(fd);
}

static double clock_ms(clockid_t clock)
{
	struct timespec now;

	clock_gettime(clock, &now);
	return (double)now.tv_sec * 1e3 + (double)now.tv_nsec / 1e6;
}

/* The second number of the file is the time for which this thread has waited for a CPU. */
static double runnable_ms(void)
{
	char text[128] = "";
	const char *space = pread(schedstat, text, sizeof text - 1, 0) > 0 ? strchr(text, ' ') : NULL;

	return space != NULL ? strtod(space, NULL) / 1e6 : 0;
}

static long sleeps(void)
{
	struct rusage usage;

	getrusage(RUSAGE_THREAD, &usage);
	return usage.ru_nvcsw;
}

static double larger(double a, double b)
{
	return a > b ? a : b;
}

static void begin_call(void)
{
	before.runnable_ms = runnable_ms();
	before.sleeps = sleeps();
	before.cpu_ms = clock_ms(CLOCK_THREAD_CPUTIME_ID);
	before.elapsed_ms = clock_ms(CLOCK_MONOTONIC);
}

static int must(int result)
{
	if (result < 0) {
		fprintf(stderr, "app-latency: %s\n", dtss_app_error());
		exit(1);
	}
	return result;
}

static int end_call(int result)
{
	const double elapsed_ms = clock_ms(CLOCK_MONOTONIC) - before.elapsed_ms;

	slowest.cpu_ms = larger(slowest.cpu_ms, clock_ms(CLOCK_THREAD_CPUTIME_ID) - before.cpu_ms);
	slowest.sleeps += sleeps() > before.sleeps;
	slowest.elapsed_ms = larger(slowest.elapsed_ms, elapsed_ms);
	own_ms_max = larger(own_ms_max, elapsed_ms - (runnable_ms() - before.runnable_ms));
	calls++;
	return must(result);
}

#define TIMED(call) (begin_call(), end_call(call))

static int succeed(struct dtss_job *job, void *ctx)
{
	(void)ctx;
	return dtss_job_set_result(job, "done", 4);
}

static void *make_blocking_calls(void *ctx)
{
	while (finished < JOBS)
		must(dtss_app_submit(app, "job", NULL, 0, NULL, NULL));
	return ctx;
}

static void read_events(void)
{
	struct dtss_app_event event;

	while (TIMED(dtss_app_next_event(app, &event)) == 1) {
		if (event.error != 0) {
			fprintf(stderr, "app-latency: %s\n", event.message);
			exit(1);
		}
		if (event.type == DTSS_APP_SUBMITTED)
			TIMED(dtss_app_watch(app, event.id, NULL));
		finished += event.type == DTSS_APP_FINISHED;
		free(event.result);
	}
}

int main(int argc, char **argv)
{
	struct pollfd events = { .events = POLLIN };
	pthread_t thread;

	if (argc != 2)
		return 2;
	schedstat = open("/proc/thread-self/schedstat", O_RDONLY);
	must(dtss_app_open(&app, argv[1], NULL));
	must(dtss_app_handle(app, "job", succeed, NULL));
	must(dtss_app_start(app, THREADS));
	if (pthread_create(&thread, NULL, make_blocking_calls, NULL) != 0)
		return 1;
	syncs = 0;
	events.fd = TIMED(dtss_app_fd(app));
	for (int i = 0; i < JOBS; i++) {
		TIMED(dtss_app_submit_async(app, "job", "payload", 7, NULL, NULL));
		(void)poll(&events, 1, 2);
		read_events();
	}
	while (finished < JOBS && poll(&events, 1, SILENCE_MS) == 1)
		read_events();
	printf("latency finished=%d syncs=%d calls=%ld slept=%ld max_ms=%.2f without_cpu_wait_ms=%.2f cpu_ms=%.2f\n",
	       finished, syncs, calls, slowest.sleeps, slowest.elapsed_ms, own_ms_max, slowest.cpu_ms);
	if (finished != JOBS || syncs == 0)
		return 1;
	pthread_join(thread, NULL);
	return must(dtss_app_close(app, SILENCE_MS));
}
