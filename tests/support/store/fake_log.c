/* SPDX-License-Identifier: MIT */
#include "support/store/fake_log.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/random.h>
#include <time.h>
#include <unistd.h>
#include <dtss.h>

#define ENTRIES_MAX 100000
#define READ_MAX 256

/* The store's threads run these functions, so they abort instead of using the assertions of the test framework. */
#define REQUIRE(condition) ((condition) ? (void)0 : dtss_assert_failed(__FILE__, __LINE__, #condition))

struct handle {
	struct replicated_log base;
	struct fake_log *log;
	int is_interrupted;
	struct replicated_entry read[READ_MAX]; /* copies */
	size_t read_count;
};

static uint64_t now_us(const struct fake_log *log)
{
	return (uint64_t)dtss_now().wall_ns / 1000 + log->clock_step_us;
}

static void *copy_of(const void *data, size_t len)
{
	void *copy = malloc(len);

	REQUIRE(copy != NULL);
	return memcpy(copy, data, len);
}

/* Takes the lock, which leave() releases. */
static int enter(struct replicated_log *base, struct replicated_call *call, struct fake_log **ret_log)
{
	const struct handle *h = (struct handle *)base;

	*ret_log = h->log;
	pthread_mutex_lock(&h->log->lock);
	snprintf(call->problem, sizeof call->problem, "%s", h->log->is_down ? "the fake log is down" : "");
	return h->log->is_down || h->is_interrupted ? DTSS_E_AGAIN : h->log->exists ? DTSS_OK : DTSS_E_NOT_FOUND;
}

static int leave(struct fake_log *log, int error)
{
	pthread_mutex_unlock(&log->lock);
	return error;
}

static uint64_t current_term(const struct fake_log *log)
{
	return now_us(log) < log->expires_us ? log->held.term : 0;
}

static struct replicated_position head_of(const struct fake_log *log)
{
	return log->head > 0 ? log->entries[log->head - 1].position : (struct replicated_position){ 0 };
}

static int fake_status(struct replicated_log *base, struct replicated_call *call, struct replicated_status *ret_status)
{
	struct fake_log *log;
	int error = enter(base, call, &log);

	*ret_status = (struct replicated_status){ .head = head_of(log),
						  .now_us = now_us(log),
						  .term = current_term(log),
						  .snapshot_index = log->snapshot_index,
						  .capacity = log->capacity,
						  .durability = DTSS_DURABILITY_D2 };
	memcpy(ret_status->id, log->id, sizeof log->id);
	return leave(log, error);
}

static int fake_create(struct replicated_log *base, struct replicated_call *call)
{
	struct fake_log *log;
	int error = enter(base, call, &log);

	if (error != DTSS_E_NOT_FOUND)
		return leave(log, error);
	REQUIRE(getrandom(log->id, sizeof log->id, 0) == sizeof log->id);
	log->exists = 1;
	return leave(log, DTSS_OK);
}

static int fake_acquire(struct replicated_log *base, struct replicated_call *call, const char *holder, uint64_t ttl_ms,
			struct replicated_lock *ret_lock)
{
	struct fake_log *log;
	int error = enter(base, call, &log);

	if (error == DTSS_OK && current_term(log) != 0 && strcmp(holder, log->holder) != 0)
		error = DTSS_E_NOT_LEADER;
	if (error < 0)
		return leave(log, error);
	snprintf(log->holder, sizeof log->holder, "%s", holder);
	log->ttl_us = ttl_ms * 1000;
	log->expires_us = now_us(log) + log->ttl_us;
	log->serial = 0;
	log->held.term++;
	*ret_lock = log->held;
	return leave(log, DTSS_OK);
}

static int extend(struct replicated_log *base, struct replicated_call *call, uint64_t term, int releases)
{
	struct fake_log *log;
	int error = enter(base, call, &log);

	if (error == DTSS_OK && term != current_term(log))
		error = DTSS_E_EPOCH;
	if (error == DTSS_OK)
		log->expires_us = releases ? 0 : now_us(log) + log->ttl_us;
	return leave(log, error);
}

static int fake_renew(struct replicated_log *base, struct replicated_call *call, uint64_t term)
{
	return extend(base, call, term, 0);
}

static int fake_release(struct replicated_log *base, struct replicated_call *call, uint64_t term)
{
	return extend(base, call, term, 1);
}

static struct replicated_position store_entry(struct fake_log *log, const struct replicated_append *append)
{
	const struct replicated_position head = head_of(log);
	const uint64_t stamp_us = now_us(log) > head.stamp_us ? now_us(log) : head.stamp_us + 1;

	REQUIRE(log->head < ENTRIES_MAX);
	log->entries[log->head] = (struct replicated_entry){ { head.index + 1, stamp_us, head.stamp_us },
							     copy_of(append->data, append->len),
							     append->len };
	log->head++;
	log->published += append->batch != NULL;
	pthread_cond_broadcast(&log->grown);
	return head_of(log);
}

static int fake_append(struct replicated_log *base, struct replicated_call *call,
		       const struct replicated_append *append, struct replicated_position *ret_position)
{
	struct fake_log *log;
	int error = enter(base, call, &log);

	if (error == DTSS_OK && (error = log->append_error) < 0)
		(void)snprintf(call->problem, sizeof call->problem, "the fake log rejects entries");
	if (error < 0)
		return leave(log, error);
	if (append->term == 0) {
		*ret_position = store_entry(log, append);
		return leave(log, DTSS_OK);
	}
	if (append->term != current_term(log))
		return leave(log, DTSS_E_EPOCH);
	REQUIRE(append->serial > 0 && (append->serial == log->serial || append->serial == log->serial + 1));
	if (append->serial > log->serial) {
		log->last = store_entry(log, append);
		log->serial++;
		error = log->lost_responses > 0 ? DTSS_E_UNKNOWN : DTSS_OK;
		log->lost_responses -= error < 0;
	}
	if (error == DTSS_OK)
		*ret_position = log->last;
	return leave(log, error);
}

static void forget_read(struct handle *h)
{
	while (h->read_count > 0)
		free((void *)h->read[--h->read_count].data);
}

static int fake_read(struct replicated_log *base, struct replicated_call *call, uint64_t after, uint32_t wait_ms,
		     const struct replicated_entry **ret_entries, size_t *ret_count)
{
	const int64_t until_ns = dtss_now().wall_ns + (int64_t)wait_ms * 1000000;
	struct handle *h = (struct handle *)base;
	struct fake_log *log;
	int error = enter(base, call, &log);
	size_t bytes = 0;

	forget_read(h);
	if (error == DTSS_OK && log->is_unreadable)
		error = DTSS_E_AGAIN;
	if (error == DTSS_OK && after >= log->head && wait_ms > 0)
		pthread_cond_timedwait(&log->grown, &log->lock,
				       &(struct timespec){ until_ns / 1000000000, until_ns % 1000000000 });
	if (error == DTSS_OK && after < log->trimmed)
		error = DTSS_E_COMPACTED;
	for (; error == DTSS_OK && after < log->head && h->read_count < READ_MAX && bytes < REPLICATED_READ_BYTES;
	     after++) {
		struct replicated_entry *entry = &h->read[h->read_count++];

		*entry = log->entries[after];
		entry->data = copy_of(entry->data, entry->len);
		bytes += entry->len;
	}
	*ret_entries = h->read;
	*ret_count = h->read_count;
	return leave(log, error);
}

static int fake_put_snapshot(struct replicated_log *base, struct replicated_call *call,
			     const struct replicated_snapshot *snapshot)
{
	struct fake_log *log;
	int error = enter(base, call, &log);

	if (error < 0 || snapshot->term != current_term(log))
		return leave(log, error < 0 ? error : DTSS_E_EPOCH);
	REQUIRE(snapshot->trim_index <= snapshot->index && snapshot->index <= log->head);
	free(log->snapshot);
	log->snapshot = malloc(snapshot->size);
	REQUIRE(log->snapshot != NULL &&
		pread(snapshot->fd, log->snapshot, snapshot->size, 0) == (ssize_t)snapshot->size);
	log->snapshot_size = snapshot->size;
	log->snapshot_index = snapshot->index;
	log->trimmed = snapshot->trim_index;
	log->snapshots_put++;
	return leave(log, DTSS_OK);
}

static int fake_get_snapshot(struct replicated_log *base, struct replicated_call *call, int fd)
{
	struct fake_log *log;
	int error = enter(base, call, &log);

	if (error == DTSS_OK && log->snapshot != NULL) {
		REQUIRE(write(fd, log->snapshot, log->snapshot_size) == (ssize_t)log->snapshot_size);
		log->snapshots_got++;
	}
	return leave(log, error);
}

static void fake_interrupt(struct replicated_log *base)
{
	struct handle *h = (struct handle *)base;

	pthread_mutex_lock(&h->log->lock);
	h->is_interrupted = 1;
	pthread_cond_broadcast(&h->log->grown);
	pthread_mutex_unlock(&h->log->lock);
}

static void fake_close(struct replicated_log *base)
{
	struct handle *h = (struct handle *)base;

	forget_read(h);
	h->log->handles--;
	free(h);
}

static const struct replicated_log_ops fake_ops = {
	.name = "fake",
	.title = "the fake log",
	.status = fake_status,
	.create = fake_create,
	.acquire = fake_acquire,
	.renew = fake_renew,
	.release = fake_release,
	.append = fake_append,
	.read = fake_read,
	.put_snapshot = fake_put_snapshot,
	.get_snapshot = fake_get_snapshot,
	.interrupt = fake_interrupt,
	.close = fake_close,
};

struct fake_log *fake_log_new(void)
{
	struct fake_log *log = calloc(1, sizeof *log);

	REQUIRE(log != NULL && (log->entries = calloc(ENTRIES_MAX, sizeof *log->entries)) != NULL);
	pthread_mutex_init(&log->lock, NULL);
	pthread_cond_init(&log->grown, NULL);
	log->held.timeline = 1;
	return log;
}

int fake_log_open(struct dtss_store **ret_store, struct fake_log *log, const struct replicated_config *config,
		  char message[DTSS_STORE_PROBLEM_MAX])
{
	struct handle *h = calloc(1, sizeof *h);

	REQUIRE(h != NULL);
	h->base.ops = &fake_ops;
	h->log = log;
	log->handles++;
	return replicated_open(ret_store, &h->base, config, message, DTSS_STORE_PROBLEM_MAX);
}

void fake_log_await_closed(struct fake_log *log, int remaining)
{
	while (log->handles > remaining)
		usleep(1000);
}

static void truncate_log(struct fake_log *log, uint64_t index)
{
	while (log->head > index)
		free((void *)log->entries[--log->head].data);
	log->expires_us = 0;
}

void fake_log_lose_tail(struct fake_log *log, uint64_t index, int is_noticed)
{
	pthread_mutex_lock(&log->lock);
	truncate_log(log, index);
	log->held.timeline += (uint64_t)is_noticed;
	pthread_mutex_unlock(&log->lock);
}

void fake_log_flush(struct fake_log *log)
{
	pthread_mutex_lock(&log->lock);
	truncate_log(log, 0);
	free(log->snapshot);
	log->snapshot = NULL;
	log->snapshot_index = 0;
	log->trimmed = 0;
	log->exists = 0;
	pthread_mutex_unlock(&log->lock);
}

void fake_log_set_format(struct fake_log *log, uint64_t index, uint8_t format)
{
	pthread_mutex_lock(&log->lock);
	*(uint8_t *)log->entries[index - 1].data = format;
	pthread_mutex_unlock(&log->lock);
}

void fake_log_damage_snapshot(struct fake_log *log)
{
	pthread_mutex_lock(&log->lock);
	memset(log->snapshot + 4096, 0xff, log->snapshot_size / 2);
	pthread_mutex_unlock(&log->lock);
}

void fake_log_free(struct fake_log *log)
{
	fake_log_await_closed(log, 0);
	fake_log_flush(log);
	free(log->entries);
	free(log);
}
