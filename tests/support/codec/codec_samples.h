/* SPDX-License-Identifier: MIT */
#ifndef TESTS_SUPPORT_CODEC_SAMPLES_H
#define TESTS_SUPPORT_CODEC_SAMPLES_H

#include <dtss.h>

#define CODEC_SAMPLE_BYTES 4096 /* no sample's encoding is longer */

/* One of everything that has an encoding, with a value of its own in each field. All static storage. */
struct codec_sample {
	const char *name; /* of its golden file: tests/unit/golden/NAME_v1.bin, or _v2 when it uses something newer */
	size_t (*encode)(void *buf, size_t cap);
	/* Decodes, encodes into buf what came out, and frees it. The error of the decoder. */
	int (*again)(const void *data, size_t len, const struct dtss_mem *mem, void *buf, size_t *ret_len);
};

extern const struct codec_sample codec_samples[];
extern const size_t codec_sample_count;

extern const struct dtss_task_spec sample_spec;
extern const struct dtss_record_body sample_meta, sample_task, sample_attempt, sample_key, sample_worker, sample_once,
	sample_absence, sample_value;
extern const struct dtss_message sample_heartbeat, sample_answer, sample_stop;

/* With the specification's bytes inside, which live in buf. */
struct dtss_record_body sample_spec_record(void *buf, size_t cap);
struct dtss_message sample_assign(void *buf, size_t cap);
/* The records of one task, and a batch with them; at most 3. */
size_t sample_rows(struct dtss_record *records);
size_t sample_batch_encode(void *buf, size_t cap);

/* --- codec_slots.c --- */
size_t encode_schedule(void *buf, size_t cap);
size_t encode_schedule_each(void *buf, size_t cap);
size_t encode_schedule_expect(void *buf, size_t cap);
size_t encode_schedule_workflow(void *buf, size_t cap);
size_t encode_slots_ran(void *buf, size_t cap);
size_t encode_slots_each(void *buf, size_t cap);
size_t encode_slots(void *buf, size_t cap);
size_t encode_skips(void *buf, size_t cap);
size_t encode_skips_unwanted(void *buf, size_t cap);
int again_skips(const void *data, size_t len, const struct dtss_mem *mem, void *buf, size_t *ret_len);
size_t encode_signal(void *buf, size_t cap);
int again_schedule(const void *data, size_t len, const struct dtss_mem *mem, void *buf, size_t *ret_len);
int again_slots(const void *data, size_t len, const struct dtss_mem *mem, void *buf, size_t *ret_len);
int again_signal(const void *data, size_t len, const struct dtss_mem *mem, void *buf, size_t *ret_len);

/* --- codec_link.c: requests and answers, X(name, type), each as it stands for others that say as much --- */
#define CODEC_REQUEST_MAP(X)                                                                                           \
	X(submit, DTSS_REQUEST_SUBMIT)                                                                                 \
	X(task, DTSS_REQUEST_CANCEL)                                                                                   \
	X(list, DTSS_REQUEST_LIST)                                                                                     \
	X(heartbeat, DTSS_REQUEST_HEARTBEAT)                                                                           \
	X(place, DTSS_REQUEST_PLACE)                                                                                   \
	X(worker, DTSS_REQUEST_DRAIN)                                                                                  \
	X(stats, DTSS_REQUEST_STATS)                                                                                   \
	X(log_append, DTSS_REQUEST_LOG_APPEND)                                                                         \
	X(log_read, DTSS_REQUEST_LOG_READ)                                                                             \
	X(events, DTSS_REQUEST_EVENTS)                                                                                 \
	X(find, DTSS_REQUEST_FIND)                                                                                     \
	X(many, DTSS_REQUEST_MANY)                                                                                     \
	X(queues, DTSS_REQUEST_QUEUES)                                                                                 \
	X(queue_set, DTSS_REQUEST_QUEUE_SET)                                                                           \
	X(limits, DTSS_REQUEST_LIMITS)                                                                                 \
	X(limit_set, DTSS_REQUEST_LIMIT_SET)                                                                           \
	X(runs, DTSS_REQUEST_RUNS)                                                                                     \
	X(schedule, DTSS_REQUEST_SCHEDULE)
#define CODEC_ANSWER_MAP(X)                                                                                            \
	X(submit, DTSS_REQUEST_SUBMIT)                                                                                 \
	X(cancel, DTSS_REQUEST_CANCEL)                                                                                 \
	X(retry, DTSS_REQUEST_RETRY)                                                                                   \
	X(done, DTSS_REQUEST_HOLD)                                                                                     \
	X(get, DTSS_REQUEST_GET)                                                                                       \
	X(explain, DTSS_REQUEST_EXPLAIN)                                                                               \
	X(place, DTSS_REQUEST_PLACE)                                                                                   \
	X(workers, DTSS_REQUEST_WORKERS)                                                                               \
	X(stats, DTSS_REQUEST_STATS)                                                                                   \
	X(log, DTSS_REQUEST_LOG_READ)                                                                                  \
	X(events, DTSS_REQUEST_EVENTS)                                                                                 \
	X(find, DTSS_REQUEST_FIND)                                                                                     \
	X(many, DTSS_REQUEST_MANY)                                                                                     \
	X(queues, DTSS_REQUEST_QUEUES)                                                                                 \
	X(queue, DTSS_REQUEST_QUEUE_SET)                                                                               \
	X(limits, DTSS_REQUEST_LIMITS)                                                                                 \
	X(eta, DTSS_REQUEST_ETA)                                                                                       \
	X(runs, DTSS_REQUEST_RUNS)                                                                                     \
	X(schedules, DTSS_REQUEST_SCHEDULE)
#define CODEC_REQUEST_ENCODE(name, type) size_t encode_request_##name(void *buf, size_t cap);
#define CODEC_ANSWER_ENCODE(name, type) size_t encode_answer_##name(void *buf, size_t cap);
CODEC_REQUEST_MAP(CODEC_REQUEST_ENCODE)
CODEC_ANSWER_MAP(CODEC_ANSWER_ENCODE)
size_t encode_run(void *buf, size_t cap);
size_t encode_workflow(void *buf, size_t cap);
size_t encode_archive(void *buf, size_t cap);
size_t encode_request_mark(void *buf, size_t cap);
int again_run(const void *data, size_t len, const struct dtss_mem *mem, void *buf, size_t *ret_len);
int again_workflow(const void *data, size_t len, const struct dtss_mem *mem, void *buf, size_t *ret_len);
size_t encode_refusal(void *buf, size_t cap);
int again_request(const void *data, size_t len, const struct dtss_mem *mem, void *buf, size_t *ret_len);
int again_answer(const void *data, size_t len, const struct dtss_mem *mem, void *buf, size_t *ret_len);

#endif
