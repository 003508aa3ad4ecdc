/* SPDX-License-Identifier: MIT */
/* The rules for outcomes, promotion, and the health of a queue. */
#include <dtss.h>
#include <stdio.h>
#include <string.h>

#define SECOND_NS 1000000000

static void classify(const char *name, struct dtss_attempt_facts facts)
{
	struct dtss_typed_outcome outcome = { .size = sizeof outcome };

	facts.size = sizeof facts;
	printf("%s: %d, ", name, dtss_attempt_classify(&facts, &outcome));
	printf("cause %u, exit %d, circumstance %u, delay %u\n", (unsigned)outcome.cause, (int)outcome.exit_code,
	       (unsigned)outcome.circumstance, (unsigned)outcome.delay_ms);
}

static void outcomes(void)
{
	static const int errors[] = { DTSS_E_NOT_LEADER, DTSS_E_IO, DTSS_E_FULL, DTSS_E_AGAIN, DTSS_E_INVALID };

	classify("success", (struct dtss_attempt_facts){ 0 });
	classify("permanent", (struct dtss_attempt_facts){ .exit_code = 1, .is_permanent = 1 });
	classify("retry",
		 (struct dtss_attempt_facts){ .exit_code = 1, .control = DTSS_CONTROL_RETRY, .delay_ms = 1500 });
	classify("outage", (struct dtss_attempt_facts){ .exit_code = 1, .outage = DTSS_CIRCUMSTANCE_TRANSIENT });
	classify("declined", (struct dtss_attempt_facts){ .is_declined = 1 });
	classify("shutdown", (struct dtss_attempt_facts){ .exit_code = 1, .is_interrupted = 1, .is_aborted = 1 });
	classify("timeout", (struct dtss_attempt_facts){ .exit_code = 1, .stop = DTSS_CAUSE_TIMEOUT });
	classify("delay alone", (struct dtss_attempt_facts){ .delay_ms = 1 });
	for (size_t i = 0; i < sizeof errors / sizeof errors[0]; i++)
		printf("error %d: outage %d, temporary %d\n", errors[i], dtss_error_is_outage(errors[i]),
		       dtss_error_is_temporary(errors[i]));
}

/* The guard bytes detect a struct that has grown. */
static void print_health(const struct dtss_sched *s, struct dtss_time now, const char *queue)
{
	static const unsigned char zeros[256];
	struct {
		struct dtss_queue_health health;
		unsigned char guard[sizeof zeros];
	} got = { { 0 }, { 0 } };

	dtss_sched_queue_health(s, now, queue, &got.health);
	printf("%s: ready for %d ms, %d attempts, failing %d, guard %d\n", queue, (int)got.health.oldest_ready_ms,
	       (int)got.health.recent_attempts, (int)got.health.failing, memcmp(got.guard, zeros, sizeof zeros));
}

static void engine(struct dtss_sched *s)
{
	static const char *const argv[] = { "true" };
	static const struct dtss_pair environment[] = { { "MODEL", "small" } };
	struct dtss_time now = { SECOND_NS, INT64_C(1800000000) * SECOND_NS };
	const struct dtss_task_spec spec = { .size = sizeof spec,
					     .argv = argv,
					     .argc = 1,
					     .queue = "hpc",
					     .cwd = "/",
					     .delay_ms = 60000,
					     .shared_env = environment,
					     .shared_env_count = 1,
					     .no_requeue = 1 };
	struct dtss_task_view view;
	dtss_task_id id = { 0 };

	printf("lead: %d\n", dtss_sched_lead(s, now, 1));
	printf("submit: %d\n", dtss_sched_submit(s, now, &spec, &id));
	printf("promote: %d\n", dtss_sched_promote(s, now, id));
	printf("promote again: %d\n", dtss_sched_promote(s, now, id));
	if (dtss_sched_task_get(s, id, &view) == 0)
		printf("state %u, %s=%s, no_requeue %d\n", (unsigned)view.state, view.spec->shared_env[0].name,
		       view.spec->shared_env[0].value, (int)view.spec->no_requeue);
	now.mono_ns += SECOND_NS;
	now.wall_ns += SECOND_NS;
	print_health(s, now, "hpc");
	print_health(s, now, "unknown");
}

int main(void)
{
	const struct dtss_config config = { .size = sizeof config, .seed = 1, .local_id_max = 1 };
	struct dtss_sched *s;

	outcomes();
	if (dtss_sched_create(&s, &config, dtss_mem_libc()) != 0)
		return 1;
	engine(s);
	dtss_sched_destroy(s);
	return 0;
}
