/* SPDX-License-Identifier: MIT */
/* The responses to heartbeats, and the errors of tasks. */
#include <dtss.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#define SECOND_NS 1000000000
#define TASKS 2

static const struct dtss_time now = { SECOND_NS, INT64_C(1800000000) * SECOND_NS };

/* The guard bytes detect a struct that has grown. */
struct guarded_failure {
	struct dtss_failure failure;
	unsigned char guard[256];
};

static void commit(struct dtss_sched *s)
{
	struct dtss_batch batch = { .size = sizeof batch };

	(void)dtss_sched_tick(s, now);
	if (dtss_sched_batch(s, &batch) == 1)
		(void)dtss_sched_stored(s, now, batch.last_seq);
}

static void beat(struct dtss_sched *s, const struct dtss_report *reports, size_t report_count)
{
	static uint64_t number;
	struct dtss_ack acks[TASKS];
	const struct dtss_answer_config config = { .size = sizeof config, .acks = acks, .ack_cap = TASKS };
	struct dtss_message message = { .size = sizeof message, .type = DTSS_MESSAGE_HEARTBEAT };
	struct dtss_message response = { .size = sizeof response };
	uint64_t seq;

	message.u.heartbeat.heartbeat = (struct dtss_heartbeat){ .size = sizeof(struct dtss_heartbeat),
								 .name = "w",
								 .incarnation = 1,
								 .number = ++number,
								 .kind = DTSS_WORKER_AGENT,
								 .max_tasks = TASKS };
	message.u.heartbeat.reports = reports;
	message.u.heartbeat.report_count = report_count;
	printf("heartbeat: %d, ", dtss_sched_answer(s, now, &message, &config, &response, &seq));
	printf("result %d, epoch %d, %d acks, %d terms\n", (int)response.u.answer.result, (int)response.u.answer.epoch,
	       (int)response.u.answer.ack_count, (int)response.u.answer.term_count);
}

static int failure_of(struct dtss_sched *s, dtss_task_id id, struct guarded_failure *ret)
{
	struct dtss_task_view view;

	*ret = (struct guarded_failure){ .failure.size = sizeof ret->failure };
	return dtss_sched_task_get(s, id, &view) == 0 ? dtss_task_failure(&view, &ret->failure) : -1;
}

static void engine(struct dtss_sched *s)
{
	static const unsigned char zeros[256];
	static const char *const argv[] = { "backup" };
	static const char *const details[TASKS] = { "last words: disk 7 is full", "last words: disk 12 is full" };
	const struct dtss_task_spec spec = {
		.size = sizeof spec, .argv = argv, .argc = 1, .retry = { .attempts_max = 2 }
	};
	struct dtss_report reports[TASKS];
	struct guarded_failure got[TASKS];

	printf("lead: %d\n", dtss_sched_lead(s, now, 1));
	beat(s, NULL, 0);
	for (size_t i = 0; i < TASKS; i++) {
		reports[i] = (struct dtss_report){
			.size = sizeof reports[i], .fence = i + 1, .attempt = 1, .kind = DTSS_REPORT_ENDED
		};
		reports[i].outcome =
			(struct dtss_outcome){ .cause = DTSS_CAUSE_EXIT, .exit_code = 3, .detail = details[i] };
		printf("submit: %d, ", dtss_sched_submit(s, now, &spec, &reports[i].task));
		printf("error: %d\n", failure_of(s, reports[i].task, &got[i]));
		commit(s);
	}
	beat(s, reports, TASKS);
	for (size_t i = 0; i < TASKS; i++) {
		printf("error: %d, ", failure_of(s, reports[i].task, &got[i]));
		printf("%s, %012" PRIx64 ", '%s', guard %d\n", dtss_reason_code(got[i].failure.reason),
		       got[i].failure.fingerprint, got[i].failure.message + got[i].failure.status_len,
		       memcmp(got[i].guard, zeros, sizeof zeros));
	}
	dtss_failure_merge(&got[0].failure, &got[1].failure);
	printf("merged: '%s'\n", got[0].failure.message + got[0].failure.status_len);
}

int main(void)
{
	const struct dtss_config config = { .size = sizeof config, .seed = 1 };
	struct dtss_sched *s;

	if (dtss_sched_create(&s, &config, dtss_mem_libc()) != 0)
		return 1;
	engine(s);
	dtss_sched_destroy(s);
	return 0;
}
