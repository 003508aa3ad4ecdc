/* SPDX-License-Identifier: MIT */
#include "dtssd/store/keeper.h"

#include "common/log.h"
#include "dtssd/store/shim.h"

#define RETRY_NS UINT64_C(1000000000)
#define TOKEN (UINT64_C(1) << 55) /* the node's tokens count up from 1 */

struct keeper {
	struct shim shim; /* first */
	enum keeper_mark mark;
	int asking;
	uint64_t retry_ns;
	uint64_t event_bytes;
};

static int keeper_submit(struct dtss_store *store, const struct dtss_store_op *op, uint64_t token)
{
	const struct keeper *k = (struct keeper *)store;
	struct dtss_store_op lead;

	if (op->type != DTSS_STORE_LEAD)
		return k->shim.inner->ops->submit(k->shim.inner, op, token);
	lead = *op;
	lead.u.lead.event_bytes = k->event_bytes;
	return k->shim.inner->ops->submit(k->shim.inner, &lead, token);
}

static enum keeper_mark mark_of(uint32_t sums_flags)
{
	if (sums_flags & DTSS_SUMS_KEPT)
		return KEEPER_ALL;
	return sums_flags & DTSS_SUMS_CONFIGURED ? KEEPER_CONFIGURED : KEEPER_UNMARKED;
}

static int keeper_poll(struct dtss_store *store, struct dtss_store_done *ret_done)
{
	struct keeper *k = (struct keeper *)store;
	int rc = k->shim.inner->ops->poll(k->shim.inner, ret_done);

	if (rc != 1 || !k->asking || ret_done->token != TOKEN)
		return rc;
	k->asking = 0;
	if (ret_done->result == 0)
		k->mark = mark_of(ret_done->u.sums.flags);
	return k->shim.inner->ops->poll(k->shim.inner, ret_done);
}

enum keeper_mark keeper_mark(struct keeper *k, struct dtss_time now)
{
	static const struct dtss_store_op op = { .size = sizeof op, .type = DTSS_STORE_SUMS };

	if (k->mark == KEEPER_UNKNOWN && !k->asking && now.mono_ns >= k->retry_ns) {
		k->retry_ns = now.mono_ns + RETRY_NS;
		k->asking = k->shim.inner->ops->submit(k->shim.inner, &op, TOKEN) == 0;
	}
	return k->mark;
}

struct dtss_store *keeper_store(const struct keeper *k)
{
	return k->shim.inner;
}

void keeper_save_mark(struct keeper *k, int is_configured)
{
	const int rc = dtss_sqlite_mark_retention(k->shim.inner, is_configured);

	if (rc == 0 && (k->mark == KEEPER_CONFIGURED || k->mark == KEEPER_UNMARKED))
		k->mark = is_configured ? KEEPER_CONFIGURED : KEEPER_UNMARKED;
	if (rc < 0 && rc != DTSS_E_UNSUPPORTED)
		log_line(LOG_WARNING, "cannot update the store's retention mark: %s", dtss_strerror(rc));
}

void keeper_event_bytes(struct keeper *k, uint64_t bytes)
{
	k->event_bytes = bytes;
}

int keeper_open(struct keeper **ret_keeper, struct dtss_store **store)
{
	struct keeper *k = shim_open(store, sizeof *k);
	struct dtss_store_done done = { .size = sizeof done };

	if (!k)
		return DTSS_E_NOMEM;
	k->shim.ops.submit = keeper_submit;
	k->shim.ops.poll = keeper_poll;
	*ret_keeper = k;
	/* A local store responds at the first poll. No other operation is pending yet, so no completion can be lost. */
	(void)keeper_mark(k, dtss_now());
	(void)keeper_poll(*store, &done);
	return 0;
}
