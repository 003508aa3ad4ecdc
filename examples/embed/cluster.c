/* SPDX-License-Identifier: MIT */
/*
 * A cluster without dtssd. Start three of these, and kill any of them: the others elect a leader and keep ticking.
 *
 *      export DTSS_TOKEN=$(openssl rand -hex 16)
 *      for port in 7001 7002 7003; do ./cluster postgres:dbname=jobs 127.0.0.1:$port & done
 */
#include <dtss/app.h>
#include <signal.h>
#include <stdio.h>

static int tick(struct dtss_job *job, void *address)
{
	printf("%s runs the tick of %s\n", (char *)address, dtss_job_scheduled(job));
	return fflush(stdout);
}

int main(int argc, char **argv)
{
	struct dtss_app_options options = { .size = sizeof options };
	/* The job of a killed process waits for its lease to expire, and must not hold up the next ticks. */
	struct dtss_schedule_options schedule = { .size = sizeof schedule, .overlap = DTSS_OVERLAP_ALLOW };
	struct dtss_app *app;
	sigset_t stop;
	int received;

	if (argc != 3) {
		fprintf(stderr, "usage: cluster postgres:CONNINFO HOST:PORT\n");
		return 2;
	}
	sigemptyset(&stop);
	sigaddset(&stop, SIGINT);
	sigaddset(&stop, SIGTERM);
	sigprocmask(SIG_BLOCK, &stop, NULL); /* The worker threads inherit this mask. */
	options.listen = argv[2];
	/* Every process declares the schedule, and each tick runs in only one of them. */
	if (dtss_app_open(&app, argv[1], &options) < 0 || dtss_app_handle(app, "tick", tick, argv[2]) < 0 ||
	    dtss_app_start(app, 2) < 0 || dtss_app_schedule(app, "@every 1s", "tick", NULL, 0, &schedule) < 0 ||
	    sigwait(&stop, &received) != 0 || dtss_app_close(app, 10000) < 0) {
		fprintf(stderr, "%s\n", dtss_app_error());
		return 1;
	}
	return 0;
}
