/* SPDX-License-Identifier: MIT */
#include <string.h>
#include "conform/conform.h"

#define CONFORM_TTL_MS 600000 /* The leadership outlasts any case. */

static const char *conform_op_name(uint32_t type)
{
	static const char *const names[] = { "submit", "LEAD",       "RENEW",    "RESIGN", "COMMIT", "FOLLOW", "GET",
					     "LIST",   "LOG_APPEND", "LOG_READ", "EVENTS", "FIND",   "ENDED",  "SUMS",
					     "LOAD",   "MEMBER",     "STREAMS",  "IMPORT", "SCAN" };

	return names[type < CONFORM_COUNT(names) ? type : 0];
}

struct dtss_store_op conform_op(uint32_t type)
{
	struct dtss_store_op op;

	memset(&op, 0, sizeof op);
	op.size = sizeof op;
	op.type = type;
	return op;
}

static void conform_read_info(struct conform *c)
{
	c->step = "info";
	c->info = (struct dtss_store_info){ .size = sizeof c->info };
	conform_result(c, c->store->ops->info(c->store, &c->info), DTSS_OK);
}

void conform_open(struct conform *c, int fresh)
{
	struct dtss_store *store = NULL;
	const struct dtss_store_ops *ops;

	if (fresh) {
		conform_close(c);
		c->epoch = 0;
	} else {
		c->store->ops->close(c->store);
		c->store = NULL;
	}
	c->step = "store_open";
	conform_result(c, c->cfg->store_open(c->cfg->ctx, fresh, &store), DTSS_OK);
	c->needs_cleanup = 1;
	ops = store != NULL ? store->ops : NULL;
	conform_check(c,
		      ops != NULL && ops->size >= sizeof *ops && ops->name != NULL && ops->name[0] != '\0' &&
			      ops->info && ops->load && ops->submit && ops->poll && ops->fd && ops->close,
		      "the function table lacks its size, its name or a function");
	c->store = store;
	conform_read_info(c);
	conform_lead(c, 0);
}

void conform_reopen(struct conform *c)
{
	c->step = "info";
	conform_require(c, c->info.durability != DTSS_DURABILITY_D0, "the store is not durable");
	if (c->info.lead_expires) /* The reopened store counts as another process, which would wait for the expiry. */
		conform_result(c, conform_ask(c, DTSS_STORE_RESIGN, c->epoch), DTSS_OK);
	conform_open(c, 0);
}

int conform_submit(struct conform *c, const struct dtss_store_op *op)
{
	c->step = conform_op_name(op->type);
	return c->store->ops->submit(c->store, op, ++c->token);
}

int conform_await(struct conform *c, uint64_t token, uint32_t type)
{
	const uint64_t deadline_ns = conform_deadline(c);
	int rc;

	c->step = conform_op_name(type);
	while ((rc = c->store->ops->poll(c->store, &c->done)) == 0) {
		const int fd = c->store->ops->fd(c->store);

		conform_check(c, fd >= 0, "a store without a descriptor must have the completion at the next poll");
		while (!conform_wait(c, fd, deadline_ns,
				     "the descriptor did not signal a completion before the timeout"))
			;
	}
	conform_check(c, rc == 1, "poll returned neither 0 nor 1");
	conform_equal(c, c->done.token, token, "the token of the next completion");
	conform_equal(c, c->done.type, type, "the type of the completion");
	return c->done.result;
}

int conform_do(struct conform *c, const struct dtss_store_op *op)
{
	conform_result(c, conform_submit(c, op), DTSS_OK);
	return conform_await(c, c->token, op->type);
}

int conform_try(struct conform *c, const struct dtss_store_op *op)
{
	const uint64_t deadline_ns = conform_deadline(c);

	for (;;) {
		int rc = conform_submit(c, op);

		conform_require(c, rc != DTSS_E_INVALID || op->type == DTSS_STORE_LEAD,
				"the store does not implement this operation");
		conform_result(c, rc, DTSS_OK);
		rc = conform_await(c, c->token, op->type);
		if (!c->info.shared || (rc != DTSS_E_AGAIN && rc != DTSS_E_UNKNOWN && rc != DTSS_E_NOT_LEADER))
			return rc;
		conform_read_info(c);
		c->info.problem[sizeof c->info.problem - 1] = '\0';
		c->step = conform_op_name(op->type);
		(void)conform_wait(c, -1, deadline_ns,
				   c->info.problem[0] != '\0' ? c->info.problem : dtss_strerror(rc));
	}
}

int conform_ask(struct conform *c, uint32_t type, uint64_t number)
{
	struct dtss_store_op op = conform_op(type);

	if (type == DTSS_STORE_GET)
		op.u.get.id = number;
	else if (type == DTSS_STORE_RENEW || type == DTSS_STORE_RESIGN)
		op.u.renew.epoch = number;
	else
		op.u.follow.seq = number;
	return conform_do(c, &op);
}

void conform_lead(struct conform *c, uint64_t event_bytes)
{
	struct dtss_store_op op = conform_op(DTSS_STORE_LEAD);

	op.u.lead.holder = "conform";
	op.u.lead.ttl_ms = CONFORM_TTL_MS;
	op.u.lead.event_bytes = event_bytes;
	conform_result(c, conform_try(c, &op), DTSS_OK);
	conform_check(c, c->done.u.epoch > c->epoch, "the epoch is not greater than all earlier ones");
	c->epoch = c->done.u.epoch;
	conform_read_info(c); /* A shared store has its ID only now. */
}

void conform_append(struct conform *c, struct dtss_log_chunk chunk, int result, uint64_t end)
{
	struct dtss_store_op op = conform_op(DTSS_STORE_LOG_APPEND);

	op.u.log = chunk;
	op.epoch = c->epoch;
	conform_result(c, conform_do(c, &op), result);
	conform_equal(c, c->done.u.log.offset, end, "the offset at which the stream continues");
}

size_t conform_read(struct conform *c, struct dtss_log_chunk chunk)
{
	struct dtss_store_op op = conform_op(DTSS_STORE_LOG_READ);
	const struct dtss_log_chunk *read = &c->done.u.log;

	op.u.log = chunk;
	op.u.log.data = NULL;
	conform_result(c, conform_do(c, &op), DTSS_OK);
	conform_check(c, read->fence == chunk.fence && read->stream == chunk.stream && read->offset == chunk.offset,
		      "the completion does not repeat the fencing token, stream and offset");
	conform_check(c, read->len <= chunk.len, "the store returned more bytes than requested");
	conform_check(
		c, read->len == 0 || chunk.data == NULL || (read->data && !memcmp(read->data, chunk.data, read->len)),
		"the bytes differ from those that were appended");
	return read->len;
}

void conform_expect_bytes(struct conform *c, struct dtss_log_chunk chunk)
{
	struct dtss_log_chunk longer = { chunk.fence, chunk.stream, 0, chunk.offset, NULL, chunk.len + 1 };

	conform_equal(c, conform_read(c, longer), chunk.len, "the number of stored bytes");
	conform_equal(c, conform_read(c, chunk), chunk.len, "the number of stored bytes");
}

static void conform_store_begin(struct conform *c)
{
	conform_open(c, 1);
}

static void conform_case_lock(struct conform *c)
{
	struct dtss_store *second = NULL;
	int rc;

	conform_require(c, c->info.durability != DTSS_DURABILITY_D0 && !c->info.lead_expires,
			"the store needs no lock");
	c->step = "store_open";
	rc = c->cfg->store_open(c->cfg->ctx, 0, &second);
	if (rc == DTSS_OK && second != c->store)
		second->ops->close(second);
	conform_check(c, rc < 0, "the store opened a second time");
	conform_commit(c);
}

int dtss_store_conform(const struct dtss_conform_config *cfg)
{
	static const struct conform_case *const tables[] = { conform_commit_cases,  conform_event_cases,
							     conform_history_cases, conform_log_cases,
							     conform_archive_cases, NULL };
	/* This case runs only on request, because store_open must be prepared for it. */
	static const struct conform_case lock_cases[] = {
		{ "lock/second", conform_case_lock, "A store whose leadership does not expire can be open only once." },
		{ NULL, NULL, NULL }
	};
	static const struct conform_case *const lock_tables[] = { lock_cases, NULL };

	if (cfg == NULL || cfg->size < sizeof *cfg || cfg->store_open == NULL)
		return DTSS_E_INVALID;
	if (cfg->only != NULL && strncmp(cfg->only, "lock/", strlen("lock/")) == 0)
		return conform_run(cfg, lock_tables, conform_store_begin);
	return conform_run(cfg, tables, conform_store_begin);
}
