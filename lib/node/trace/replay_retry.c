/* SPDX-License-Identifier: MIT */
#include "core/driver.h"
#include "node/trace/replay.h"

/* Retries of a trace, and what follows them. */

static int replay_retry_from(struct dtss_replay *r, struct wire_in *in, dtss_task_id id, struct retry_from *from)
{
	struct dtss_task_spec *spec = NULL;
	dtss_task_id made;
	int rc = 0;

	if (wire_get8(in) != 0)
		rc = replay_spec(r, in, &spec);
	from->spec = spec;
	if (rc == 0 && replay_whole(in))
		rc = retry_task(r->sched, r->info.now, id, from, &made);
	dtss_spec_free(spec, &r->mem);
	return rc;
}

int replay_retry(struct dtss_replay *r, struct wire_in *in)
{
	struct retry_from from = { 0 };
	dtss_task_id id = { wire_get64(in) };

	return replay_retry_from(r, in, id, &from);
}

static const void *replay_record(struct wire_in *in, size_t *ret_len)
{
	*ret_len = wire_get_count(in, DTSS_TRACE_FRAME_MAX, 1);
	return *ret_len > 0 ? wire_get_bytes(in, *ret_len) : NULL;
}

int replay_again(struct dtss_replay *r, struct wire_in *in)
{
	struct retry_from from = { 0 };
	dtss_task_id id = { wire_get64(in) };

	from.follows = (int)wire_get8(in);
	from.record = replay_record(in, &from.record_len);
	return in->failed ? 0 : replay_retry_from(r, in, id, &from);
}

int replay_blame(struct dtss_replay *r, struct wire_in *in)
{
	dtss_task_id id = { wire_get64(in) }, culprit = { wire_get64(in) };
	size_t len;
	const void *record = replay_record(in, &len);

	return replay_whole(in) ? retry_blame(r->sched, r->info.now, id, record, len, culprit) : 0;
}
