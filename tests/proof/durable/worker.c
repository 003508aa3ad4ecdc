/* SPDX-License-Identifier: MIT */
/* worker ADDRESS EFFECTS_FILE: runs the proof's jobs with libdtss-app. The payload of an order is {"n":N}. */
#include <fcntl.h>
#include <inttypes.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/random.h>
#include <unistd.h>
#include <dtss/app.h>

#define THREADS 8
#define PARTS 3
#define TEXT_MAX 128
#define TOKENS 1000000000

struct order {
	long n, token;
};

static int effects_fd;

__attribute__((format(printf, 1, 2))) static void effect(const char *format, ...)
{
	char line[TEXT_MAX];
	va_list arguments;
	int len;

	va_start(arguments, format);
	len = vsnprintf(line, sizeof line, format, arguments);
	va_end(arguments);
	if (write(effects_fd, line, (size_t)len) != len)
		abort();
}

/* Returns the number that follows the name of a member, such as "\"n\":", in the job's payload. */
static long member(const struct dtss_job *job, const char *name)
{
	const char *found = strstr(dtss_job_payload(job, NULL), name);

	return found != NULL ? strtol(found + strlen(name), NULL, 10) : -1;
}

static int set_number(struct dtss_job *job, long number)
{
	char text[TEXT_MAX];

	return dtss_job_set_result(job, text, (size_t)snprintf(text, sizeof text, "%ld", number));
}

/* Frees the value. */
static long take_number(void *value)
{
	const long number = strtol(value, NULL, 10);

	free(value);
	return number;
}

static int part(struct dtss_job *job, void *ctx)
{
	const long n = member(job, "\"n\":"), i = member(job, "\"i\":");

	(void)ctx;
	effect("part %ld %ld %" PRIu64 "\n", n, i, dtss_job_id(job).v);
	return set_number(job, n * 10 + i);
}

static int reserve(struct dtss_job *job, void *ctx)
{
	const struct order *order = ctx;
	unsigned bits;

	if (getentropy(&bits, sizeof bits) != 0)
		abort();
	effect("reserve %ld %u\n", order->n, bits % TOKENS);
	return set_number(job, bits % TOKENS);
}

static int charge(struct dtss_job *job, void *ctx)
{
	const struct order *order = ctx;

	effect("charge %ld\n", order->n);
	return order->n % 4 == 0 ? dtss_job_fail(job, "the card was declined") : 0;
}

static int ship(struct dtss_job *job, void *ctx)
{
	const struct order *order = ctx;

	(void)job;
	effect("ship %ld %ld\n", order->n, order->token);
	return 0;
}

static int refund(struct dtss_job *job, void *ctx)
{
	const struct order *order = ctx;

	(void)job;
	effect("refund %ld %ld\n", order->n, order->token);
	return 0;
}

static int sum_parts(struct dtss_app *app, long n, long *ret_sum)
{
	const struct dtss_job_options options = { .size = sizeof options, .lost_max = 1000 };
	struct dtss_job_request requests[PARTS];
	char payloads[PARTS][TEXT_MAX];
	dtss_task_id ids[PARTS];
	void *result;
	int rc;

	for (int i = 0; i < PARTS; i++) {
		const int len = snprintf(payloads[i], sizeof payloads[i], "{\"n\":%ld,\"i\":%d}", n, i);

		requests[i] = (struct dtss_job_request){ "part", payloads[i], (size_t)len, &options };
	}
	rc = dtss_app_submit_many(app, requests, PARTS, ids);
	if (rc == 0)
		rc = dtss_app_wait_many(app, ids, PARTS, -1);
	*ret_sum = 0;
	for (int i = 0; i < PARTS && rc == 0; i++) {
		rc = dtss_app_result(app, ids[i], -1, &result, NULL);
		if (rc == 0)
			*ret_sum += take_number(result);
	}
	return rc;
}

static int receive_number(struct dtss_job *job, long *ret_number)
{
	void *value;
	const int rc = dtss_job_receive(job, "add", -1, &value, NULL);

	if (rc == 0)
		*ret_number = take_number(value);
	return rc;
}

/* Returns 1 if the order was shipped, 0 if it was refunded, or an error. */
static int settle(struct dtss_job *job, struct order *order)
{
	const struct dtss_step_options twice = { .size = sizeof twice, .retries = 1, .backoff_ms = 20 };
	int rc = dtss_job_step(job, "charge", charge, order, &twice, NULL, NULL);

	if (rc == DTSS_E_FAILED)
		return dtss_job_step(job, "refund", refund, order, NULL, NULL, NULL);
	if (rc == 0)
		rc = dtss_job_step(job, "ship", ship, order, NULL, NULL, NULL);
	return rc < 0 ? rc : 1;
}

static int run_order(struct dtss_job *job, void *ctx)
{
	struct order order = { .n = member(job, "\"n\":") };
	long sum = 0, a = 0, b = 0;
	char text[TEXT_MAX];
	void *token;
	int outcome, rc = dtss_job_step(job, "reserve", reserve, &order, NULL, &token, NULL);

	(void)ctx;
	if (rc < 0)
		return rc;
	order.token = take_number(token);
	if ((rc = dtss_job_sleep(job, 50, NULL)) < 0 || (rc = sum_parts(dtss_job_app(job), order.n, &sum)) < 0 ||
	    (rc = receive_number(job, &a)) < 0 || (rc = receive_number(job, &b)) < 0)
		return rc;
	rc = dtss_job_receive(job, "never", 50, NULL, NULL);
	if (rc != DTSS_E_AGAIN)
		return rc < 0 ? rc : dtss_job_fatal(job, "a message has arrived that was never sent");
	outcome = settle(job, &order);
	if (outcome < 0)
		return outcome;
	if ((rc = dtss_job_sleep(job, 20, NULL)) < 0)
		return rc;
	(void)snprintf(text, sizeof text, "[%ld,%ld,%ld,%ld,%d]", order.token, sum, a, b, outcome);
	return dtss_job_set_result(job, text, strlen(text));
}

int main(int argc, char **argv)
{
	struct dtss_app *app;

	if (argc != 3 || (effects_fd = open(argv[2], O_WRONLY | O_APPEND | O_CREAT | O_CLOEXEC, 0600)) < 0) {
		(void)fprintf(stderr, "usage: worker ADDRESS EFFECTS_FILE\n");
		return 2;
	}
	if (dtss_app_open(&app, argv[1], NULL) < 0 || dtss_app_handle(app, "part", part, NULL) < 0 ||
	    dtss_app_handle_durable(app, "order", run_order, NULL) < 0 || dtss_app_start(app, THREADS) < 0) {
		(void)fprintf(stderr, "worker: %s\n", dtss_app_error());
		return 1;
	}
	(void)puts("ready");
	(void)fflush(stdout);
	for (;;)
		(void)pause();
}
