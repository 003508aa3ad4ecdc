/* SPDX-License-Identifier: MIT */
#include "support/store/redis_kit.h"

#include <check.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <time.h>

#define AWAIT_S 30

static struct replicated_call *on(struct rdkit *k, enum replicated_lane lane)
{
	k->call = (struct replicated_call){ .lane = lane };
	return &k->call;
}

int rdkit_try(struct rdkit *k, const char *format, ...)
{
	char url[1024];
	va_list arguments;
	int result;

	va_start(arguments, format);
	ck_assert_int_lt(vsnprintf(url, sizeof url, format, arguments), sizeof url);
	va_end(arguments);
	ck_assert(signal(SIGPIPE, SIG_IGN) != SIG_ERR); /* The store's own threads block it. */
	*k = (struct rdkit){ .log = NULL };
	result = rd_log_open(&k->log, redis_lossy(url), NULL, k->call.problem);
	if (result == DTSS_OK)
		result = rdkit_status(k);
	if (result != DTSS_E_NOT_FOUND)
		return result;
	result = k->log->ops->create(k->log, on(k, REPLICATED_LANE_FOLLOW));
	return result < 0 ? result : rdkit_status(k);
}

void rdkit_open(struct rdkit *k, const char *url)
{
	rdkit_expect(k, rdkit_try(k, "%s", url), DTSS_OK, "");
}

void rdkit_close(struct rdkit *k)
{
	if (k->log != NULL)
		k->log->ops->close(k->log);
	k->log = NULL;
}

void rdkit_expect(const struct rdkit *k, int result, int expected, const char *text)
{
	ck_assert_msg(result == expected && strstr(k->call.problem, text) != NULL,
		      "expected %s with \"%s\", got %s: %s", dtss_errname(expected), text, dtss_errname(result),
		      k->call.problem);
}

int rdkit_status(struct rdkit *k)
{
	return k->log->ops->status(k->log, on(k, REPLICATED_LANE_MEMBER), &k->status);
}

int rdkit_refresh(struct rdkit *k)
{
	((struct rd_log *)k->log)->refreshed_ms = 0;
	return rdkit_status(k);
}

int rdkit_acquire(struct rdkit *k, const char *holder, uint64_t ttl_ms)
{
	return k->log->ops->acquire(k->log, on(k, REPLICATED_LANE_WRITE), holder, ttl_ms, &k->lock);
}

void rdkit_await_lock(struct rdkit *k, const char *holder, uint64_t ttl_ms)
{
	time_t deadline = time(NULL) + AWAIT_S;
	int result;

	while ((result = rdkit_acquire(k, holder, ttl_ms)) != DTSS_OK) {
		ck_assert_msg((result == DTSS_E_AGAIN || result == DTSS_E_NOT_LEADER) && time(NULL) < deadline,
			      "%s: %s", dtss_errname(result), k->call.problem);
		poll(NULL, 0, 5);
	}
}

int rdkit_renew(struct rdkit *k)
{
	return k->log->ops->renew(k->log, on(k, REPLICATED_LANE_LEASE), k->lock.term);
}

int rdkit_append(struct rdkit *k, uint64_t serial, const char *text)
{
	const struct replicated_append append = { serial != 0 ? k->lock.term : 0, serial, text, strlen(text), NULL };

	return k->log->ops->append(k->log, on(k, REPLICATED_LANE_WRITE), &append, &k->position);
}

int rdkit_read(struct rdkit *k, uint64_t after, uint32_t wait_ms)
{
	return k->log->ops->read(k->log, on(k, REPLICATED_LANE_FOLLOW), after, wait_ms, &k->entries, &k->count);
}
