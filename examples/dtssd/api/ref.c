/* SPDX-License-Identifier: MIT */
#include "dtssd/api/ref.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include "dtssd/outbox/outbox.h"
#include "dtssd/outbox/sql_outbox.h"

#define REF_WAIT_MS 5000
#define REF_POLL_MS 20

struct ref_search {
	char ref[OUTBOX_REF_CAP];
	uint64_t until_ns;
	void (*then)(struct exchange *x, dtss_task_id task);
};

/* Returns 0 if the row has been processed, DTSS_E_AGAIN if it may still be waiting, or another error. */
static int ref_look_up(struct server *s, const char *ref, struct outbox_outcome *ret_outcome, struct problem *p)
{
	struct sql_lookup row = { .task_id = 0 };

	if (s->outboxes) { /* The ledger cannot tell a waiting row from one that does not exist. */
		if (outboxes_outcome(s->outboxes, ref, ret_outcome, p) != 0)
			return p->code;
		return ret_outcome->task_id != 0 || ret_outcome->error[0] ? 0 : DTSS_E_AGAIN;
	}
	if (!s->sql_outbox)
		return problem_set(p, DTSS_E_UNSUPPORTED, "ref: only SQLite and PostgreSQL stores have outboxes");
	(void)snprintf(row.ref, sizeof row.ref, "%s", ref);
	if (strlen(ref) == sizeof row.ref - 1)
		sql_outbox_find(s->sql_outbox, &row);
	if (row.is_pending)
		return DTSS_E_AGAIN;
	if (row.task_id == 0 && !row.error[0])
		return problem_set(p, DTSS_E_NOT_FOUND, "no committed outbox row has the ref %s", ref);
	ret_outcome->task_id = row.task_id;
	(void)snprintf(ret_outcome->error, sizeof ret_outcome->error, "%s", row.error);
	return 0;
}

static void ref_look(struct exchange *x)
{
	const struct ref_search *search = x->state;
	struct outbox_outcome outcome = { .task_id = 0 };
	struct problem p;
	const int rc = ref_look_up(x->server, search->ref, &outcome, &p);

	if (rc == DTSS_E_AGAIN && x->server->now.mono_ns < search->until_ns)
		exchange_wait(x, REF_POLL_MS, ref_look);
	else if (rc == DTSS_E_AGAIN)
		reply_error(x, DTSS_E_NOT_FOUND,
			    "the ref %s has no task yet: its row is uncommitted, waiting or unknown; try again later",
			    search->ref);
	else if (rc != 0)
		reply_problem(x, &p);
	else if (outcome.task_id == 0)
		reply_error(x, DTSS_E_NOT_FOUND, "the outbox row with the ref %s was rejected: %s", search->ref,
			    outcome.error);
	else
		search->then(x, (dtss_task_id){ outcome.task_id });
}

void ref_resolve(struct exchange *x, const char *ref, void (*then)(struct exchange *x, dtss_task_id task))
{
	struct ref_search *search = exchange_state(x, sizeof *search, free);

	if (!search)
		return;
	if (outbox_ref_parse(ref, search->ref) != 0) {
		reply_field(x, DTSS_E_INVALID, "ref", OUTBOX_REF_EXPECTED);
		return;
	}
	search->until_ns = x->server->now.mono_ns + REF_WAIT_MS * NS_PER_MS;
	search->then = then;
	ref_look(x);
}
