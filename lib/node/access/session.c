/* SPDX-License-Identifier: MIT */
#include <string.h>
#include <dtss/session.h>
#include "codec/wire.h"
#include "core/driver.h"
#include "node/access/access.h"

/*
 * The ended sessions are one value of the engine, which consists of 64-bit numbers:
 *
 *      seq             the event that stored the value
 *      floor           Every session that expires at or before this time has ended.
 *      id, expiry      for each further session
 */
#define SESSION_VALUE "sessions/ended"
#define SESSION_HEAD_LEN 16
#define SESSION_ENTRY_LEN 16

struct session_list {
	uint64_t seq;
	int64_t floor_ns;
	const uint8_t *entries;
	size_t count;
};

static int session_read(const struct dtss_sched *s, struct session_list *ret)
{
	const void *data;
	const uint8_t *bytes;
	size_t len;

	memset(ret, 0, sizeof *ret);
	if (value_get(s, SESSION_VALUE, &data, &len) != 0)
		return 0;
	if (len < SESSION_HEAD_LEN || (len - SESSION_HEAD_LEN) % SESSION_ENTRY_LEN != 0)
		return DTSS_E_VERSION;
	bytes = data;
	ret->seq = wire_load64(bytes);
	ret->floor_ns = (int64_t)wire_load64(bytes + 8);
	ret->entries = bytes + SESSION_HEAD_LEN;
	ret->count = (len - SESSION_HEAD_LEN) / SESSION_ENTRY_LEN;
	return 0;
}

static uint64_t session_id(const struct session_list *list, size_t i)
{
	return wire_load64(list->entries + i * SESSION_ENTRY_LEN);
}

static int64_t session_expiry(const struct session_list *list, size_t i)
{
	return (int64_t)wire_load64(list->entries + i * SESSION_ENTRY_LEN + 8);
}

static int session_is_listed(const struct session_list *list, uint64_t id, int64_t expires_ns)
{
	for (size_t i = 0; i < list->count; i++)
		if (session_id(list, i) == id)
			return 1;
	return expires_ns <= list->floor_ns;
}

/* The floor replaces the expired entries and, in a full list, the one that expires first. So no ended session comes back. */
static int64_t session_next_floor(const struct session_list *list, struct dtss_time now)
{
	int64_t floor_ns = list->floor_ns, first_ns = INT64_MAX;

	for (size_t i = 0; i < list->count; i++) {
		const int64_t expires_ns = session_expiry(list, i);

		if (expires_ns <= now.wall_ns && expires_ns > floor_ns)
			floor_ns = expires_ns;
		if (expires_ns < first_ns)
			first_ns = expires_ns;
	}
	return list->count >= DTSS_SESSIONS_ENDED_MAX && first_ns > floor_ns ? first_ns : floor_ns;
}

static int session_add(struct dtss_node *n, struct dtss_time now, const struct session_list *list, uint64_t id,
		       int64_t expires_ns)
{
	const int64_t floor_ns = session_next_floor(list, now);
	uint8_t *bytes, *at;
	struct keep k;
	int rc = DTSS_E_NOMEM;

	keep_init(&k, &n->mem);
	bytes = keep_take(&k, SESSION_HEAD_LEN + (list->count + 1) * SESSION_ENTRY_LEN);
	if (bytes != NULL) {
		at = wire_add64(wire_add64(bytes, node_engine_seq(n) + 1), (uint64_t)floor_ns);
		for (size_t i = 0; i < list->count; i++)
			if (session_expiry(list, i) > floor_ns)
				at = wire_add64(wire_add64(at, session_id(list, i)), (uint64_t)session_expiry(list, i));
		at = wire_add64(wire_add64(at, id), (uint64_t)expires_ns);
		rc = node_engine_put(n, now, SESSION_VALUE, bytes, (size_t)(at - bytes));
		n->dirty = 1;
	}
	keep_fini(&k);
	return rc;
}

int dtss_node_end_session(struct dtss_node *node, struct dtss_time now, uint64_t id, int64_t expires_ns)
{
	struct session_list list;
	int rc;

	if (!node_is_own(node))
		return DTSS_E_FORKED;
	if (node->cfg.wire != NULL)
		return DTSS_E_UNSUPPORTED;
	if ((rc = node_refusal(node, DTSS_REQUEST_SUBMIT)) < 0 || (rc = session_read(node->sched, &list)) < 0)
		return rc;
	if (session_is_listed(&list, id, expires_ns)) /* S40 */
		return list.seq <= node->stored ? 0 : DTSS_E_AGAIN;
	rc = session_add(node, now, &list, id, expires_ns);
	return rc < 0 ? rc : DTSS_E_AGAIN;
}

int dtss_node_session_ended(struct dtss_node *node, uint64_t id, int64_t expires_ns)
{
	const struct dtss_sched *s = node->sched;
	struct session_list list;
	int rc;

	if (!node_is_own(node))
		return DTSS_E_FORKED;
	if (node->cfg.wire != NULL)
		return DTSS_E_UNSUPPORTED;
	if (s == NULL && node->cluster != NULL && node->cluster->standby.loaded)
		s = node->cluster->standby.sched;
	rc = s != NULL ? session_read(s, &list) : DTSS_E_AGAIN;
	return rc < 0 ? rc : session_is_listed(&list, id, expires_ns);
}
