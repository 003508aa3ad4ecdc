/* SPDX-License-Identifier: MIT */
#include <string.h>
#include "agent/agent.h"
#include "codec/container.h"
#include "codec/cut.h"
#include "codec/wire.h"

/*
 * The state of an agent as bytes, for a driver that replaces its own program. The next release must read them, so add a field
 * as an extension field (see codec/wire.h) once this format has been released.
 *
 *      name, incarnation, identity | AGENT_MAP | sending times | members | attempts by fence | the agenda's fences
 */
#define AGENT_MAP(X)                                                                                                   \
	X(uint64_t, stall_until_ns)                                                                                    \
	X(uint64_t, shutdown_until_ns)                                                                                 \
	X(uint64_t, shutdown_epoch)                                                                                    \
	X(uint64_t, orphan_ms)                                                                                         \
	X(uint32_t, refused)                                                                                           \
	X(uint64_t, stood_ns)                                                                                          \
	X(uint64_t, asked)                                                                                             \
	X(uint32_t, scheduler_release)                                                                                 \
	X(uint32_t, cluster.version)                                                                                   \
	X(uint32_t, cluster.denied)                                                                                    \
	X(uint64_t, cluster.grace_ms)                                                                                  \
	X(uint64_t, cluster.sent_ns)                                                                                   \
	X(uint64_t, now.mono_ns)                                                                                       \
	X(int64_t, now.wall_ns)                                                                                        \
	X(uint32_t, max_tasks)                                                                                         \
	X(uint32_t, containers)                                                                                        \
	X(uint64_t, epoch)                                                                                             \
	X(uint64_t, fence_seen)                                                                                        \
	X(uint64_t, heartbeat_ms)                                                                                      \
	X(uint64_t, lease_ms)                                                                                          \
	X(uint8_t, stale)                                                                                              \
	X(uint8_t, closed)                                                                                             \
	X(uint8_t, notice_stale)                                                                                       \
	X(uint8_t, notice_reset)                                                                                       \
	X(uint8_t, draining)                                                                                           \
	X(uint64_t, drain_ns)                                                                                          \
	X(uint8_t, changed)                                                                                            \
	X(uint64_t, changed_ns)                                                                                        \
	X(uint8_t, accepted)                                                                                           \
	X(uint8_t, more)                                                                                               \
	X(uint8_t, send)                                                                                               \
	X(uint64_t, sent_ns)                                                                                           \
	X(uint64_t, number)                                                                                            \
	X(uint64_t, answered)                                                                                          \
	X(uint64_t, reset_number)                                                                                      \
	X(int64_t, answered_ns)                                                                                        \
	X(uint64_t, task_max)                                                                                          \
	X(uint64_t, started_total)                                                                                     \
	X(uint64_t, ended_total)                                                                                       \
	X(uint64_t, fenced_total)

#define ATTEMPT_MAP(X)                                                                                                 \
	X(uint32_t, has_stall_grace)                                                                                   \
	X(uint64_t, task.v)                                                                                            \
	X(uint64_t, fence)                                                                                             \
	X(uint64_t, epoch)                                                                                             \
	X(uint32_t, attempt)                                                                                           \
	X(uint32_t, cause)                                                                                             \
	X(uint8_t, state)                                                                                              \
	X(uint8_t, waits)                                                                                              \
	X(uint8_t, awaited)                                                                                            \
	X(uint8_t, given)                                                                                              \
	X(uint8_t, stop_given)                                                                                         \
	X(uint8_t, started)                                                                                            \
	X(uint8_t, started_acked)                                                                                      \
	X(uint8_t, has_image)                                                                                          \
	X(uint8_t, has_usage)                                                                                          \
	X(uint8_t, covered)                                                                                            \
	X(uint8_t, orphan)                                                                                             \
	X(uint64_t, peak_kib)                                                                                          \
	X(uint64_t, cpu_ms)                                                                                            \
	X(uint64_t, timeout_ms)                                                                                        \
	X(uint64_t, timeout_ns)                                                                                        \
	X(uint64_t, kill_ns)                                                                                           \
	X(uint64_t, lease_from_ns)                                                                                     \
	X(uint64_t, lease_ms)                                                                                          \
	X(uint64_t, started_told_ns)                                                                                   \
	X(uint64_t, ended_told_ns)                                                                                     \
	X(uint64_t, listed_from)                                                                                       \
	X(uint32_t, outcome.cause)                                                                                     \
	X(int32_t, outcome.exit_code)                                                                                  \
	X(uint32_t, outcome.signal)                                                                                    \
	X(int32_t, outcome.err)

#define SAVE_PUT(type, member) wire_put64(out, (uint64_t)from->member);
#define SAVE_GET(type, member) to->member = (type)wire_get64(in);

/* ---- saving ---- */

static void save_attempt(struct wire_out *out, const struct agent_attempt *from)
{
	ATTEMPT_MAP(SAVE_PUT)
	wire_put_string(out, from->outcome.detail);
	wire_put32(out, from->spec != NULL ? (uint32_t)from->spec_len : 0);
	wire_put32(out, from->spec != NULL ? (uint32_t)from->token_size : 0);
	if (from->spec != NULL)
		wire_put_bytes(out, from->spec, from->spec_len + from->token_size);
}

static void save_agent(struct wire_out *out, const struct dtss_agent *from)
{
	const struct agent_attempt *t;
	size_t i;

	wire_put_string(out, from->name);
	wire_put64(out, from->incarnation);
	wire_put_bytes(out, from->identity, DTSS_IDENTITY_LEN);
	AGENT_MAP(SAVE_PUT)
	for (i = 0; i < DTSS_AGENT_SENT_MAX; i++)
		wire_put64(out, from->sent[i]);
	wire_put32(out, (uint32_t)from->cluster.count);
	for (i = 0; i < from->cluster.count; i++) {
		wire_put64(out, from->cluster.members[i].denied_ns);
		wire_put_string(out, from->cluster.members[i].url);
	}
	wire_put32(out, (uint32_t)from->count);
	for (i = 0; i < from->count; i++)
		save_attempt(out, from->attempts[i]);
	for (t = from->agenda_first; t != NULL; t = t->agenda_next)
		wire_put64(out, t->fence);
	wire_put64(out, 0);
}

/* A state without extended leases leaves this extension field out. */
static void save_extended_leases(struct wire_out *out, const struct dtss_agent *from)
{
	uint32_t count = 0;

	for (size_t i = 0; i < from->count; i++)
		count += from->attempts[i]->extended_ms != 0;
	wire_put_news(out, count > 0 ? AGENT_NEWS_EXTENDED : WIRE_NEWS_KIND);
	for (size_t i = 0; count > 0 && i < from->count; i++) {
		wire_put64(out, from->attempts[i]->extended_from_ns);
		wire_put64(out, from->attempts[i]->extended_ms);
	}
}

size_t dtss_agent_save(const struct dtss_agent *a, void *buf, size_t cap)
{
	struct dtss_agent saved = *a;
	struct wire_out out;

	if (a->release_epoch != a->epoch) /* The format has one epoch, so it omits the release of an earlier leader. */
		saved.scheduler_release = 0;
	wire_begin(&out, buf, cap, WIRE_AGENT, 0);
	save_agent(&out, &saved);
	save_extended_leases(&out, a);
	return wire_end(&out);
}

/* ---- restoring ---- */

static int restore_members(struct wire_in *in, struct dtss_agent *a)
{
	const size_t count = wire_get_count(in, DTSS_MEMBERS_MAX, sizeof(uint64_t));
	struct agent_cluster *c = &a->cluster;

	if (count > 0 && agent_members_alloc(a) < 0)
		return DTSS_E_NOMEM;
	for (; c->count < count; c->count++) {
		const char *url;

		c->members[c->count].denied_ns = wire_get64(in);
		c->members[c->count].responded_ns = 0;
		url = wire_get_string(in, DTSS_MEMBER_URL_MAX);
		cut_text(c->members[c->count].url, DTSS_MEMBER_URL_MAX + 1, url != NULL ? url : "");
	}
	return 0;
}

/* Returns the specification and the token, which are still in the input. */
static const char *restore_fields(struct wire_in *in, struct agent_attempt *to)
{
	const char *spec;

	ATTEMPT_MAP(SAVE_GET)
	to->outcome.detail = wire_get_optional(in, DTSS_DETAIL_LEN_MAX);
	if (to->outcome.detail != NULL) {
		cut_text(to->detail, sizeof to->detail, to->outcome.detail);
		to->outcome.detail = to->detail;
	}
	to->spec_len = wire_get_count(in, WIRE_TEXT_MAX, 1);
	to->token_size = wire_get_count(in, WIRE_TEXT_MAX, 1);
	spec = wire_get_bytes(in, to->spec_len + to->token_size);
	if (to->state == AGENT_NONE || to->state > AGENT_GONE || to->fence == 0)
		in->failed = 1;
	if (spec != NULL && to->token_size > 0 && spec[to->spec_len + to->token_size - 1] != '\0')
		in->failed = 1;
	return spec;
}

static int restore_attempt(struct wire_in *in, struct dtss_agent *a)
{
	struct agent_attempt *t = agent_attempt_reserve(a) == 0 ? a->mem.alloc(a->mem.ctx, sizeof *t) : NULL;
	const char *spec;

	if (t == NULL)
		return DTSS_E_NOMEM;
	memset(t, 0, sizeof *t);
	spec = restore_fields(in, t);
	if (in->failed || agent_attempt_find(a, t->fence) != NULL) {
		agent_attempt_free(a, t);
		return DTSS_E_CORRUPT;
	}
	agent_attempt_insert(a, t);
	a->alive += (size_t)agent_attempt_alive(t);
	a->orphans += t->orphan != 0;
	if (t->spec_len == 0)
		return 0;
	t->spec = a->mem.alloc(a->mem.ctx, t->spec_len + t->token_size);
	if (t->spec == NULL)
		return DTSS_E_NOMEM;
	memcpy(t->spec, spec, t->spec_len + t->token_size);
	return 0;
}

static int restore_attempts(struct wire_in *in, struct dtss_agent *a)
{
	size_t count = wire_get_count(in, WIRE_TEXT_MAX, sizeof(uint64_t));
	uint64_t fence;
	int result = 0;

	for (; result == 0 && count > 0; count--)
		result = restore_attempt(in, a);
	while (result == 0 && (fence = wire_get64(in)) != 0) {
		struct agent_attempt *t = agent_attempt_find(a, fence);

		if (t == NULL)
			return DTSS_E_CORRUPT;
		agent_agenda_add(a, t);
	}
	for (size_t i = 0; result == 0 && i < a->count; i++)
		if (a->attempts[i]->state == AGENT_QUEUED && !a->attempts[i]->on_agenda && !a->attempts[i]->waits)
			agent_prefetch_hold(a, a->attempts[i]);
	return result;
}

static int restore_numbers(struct wire_in *in, struct dtss_agent *to)
{
	const char *tags[CONTAINER_TAGS_MAX];
	size_t i;

	AGENT_MAP(SAVE_GET)
	to->release_epoch = to->epoch;
	to->stop_ns = to->draining ? to->drain_ns : 0;
	for (i = 0; i < DTSS_AGENT_SENT_MAX; i++)
		to->sent[i] = wire_get64(in);
	if (to->tag_count + container_tags(to->containers, tags) > DTSS_WORKER_TAGS_MAX)
		to->containers = 0;
	to->tag_count += container_tags(to->containers, to->tags + to->tag_count);
	return to->answered <= to->number && to->reset_number <= to->number ? 0 : DTSS_E_CORRUPT;
}

static int restore_agent(struct wire_in *in, struct dtss_agent *a)
{
	const char *name = wire_get_string(in, DTSS_NAME_LEN_MAX);
	const uint64_t incarnation = wire_get64(in);
	const void *identity = wire_get_bytes(in, DTSS_IDENTITY_LEN);
	int result;

	if (in->failed)
		return DTSS_E_CORRUPT;
	if (strcmp(name, a->name) != 0 || incarnation != a->incarnation)
		return DTSS_E_INVALID;
	memcpy(a->identity, identity, DTSS_IDENTITY_LEN);
	result = restore_numbers(in, a);
	if (result == 0)
		result = restore_members(in, a);
	if (result == 0)
		result = restore_attempts(in, a);
	if (result < 0)
		return result;
	for (size_t i = 0; i < a->count; i++) /* The previous program may have been of the scheduler's release. */
		agent_release_check(a, a->attempts[i]);
	if (wire_get_news(in, AGENT_NEWS_EXTENDED) & AGENT_NEWS_EXTENDED) {
		for (size_t i = 0; i < a->count; i++) {
			a->attempts[i]->extended_from_ns = wire_get64(in);
			a->attempts[i]->extended_ms = wire_get64(in);
		}
	}
	return wire_close(in);
}

int dtss_agent_restore(struct dtss_agent **ret_agent, const struct dtss_agent_config *cfg, const struct dtss_mem *mem,
		       const void *data, size_t len)
{
	struct dtss_agent *a;
	struct wire_in in;
	uint32_t kind, flags;
	int result = wire_open(&in, data, len, &kind, &flags);

	if (result == 0 && kind != WIRE_AGENT)
		result = DTSS_E_CORRUPT;
	if (result == 0)
		result = dtss_agent_create(&a, cfg, mem);
	if (result != 0)
		return result;
	result = a->count > 0 ? DTSS_E_INVALID : restore_agent(&in, a);
	if (result < 0)
		dtss_agent_destroy(a);
	else
		*ret_agent = a;
	return result;
}
