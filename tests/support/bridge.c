/* SPDX-License-Identifier: MIT */
#include "support/bridge.h"

#include <check.h>
#include <string.h>

#define NS_PER_MS 1000000

struct dtss_time bridge_now(const struct bridge *b)
{
	return (struct dtss_time){ b->ns, (int64_t)b->ns + INT64_C(1790000000000000000) };
}

/* ---- who leads ---- */

void bridge_start(struct bridge *b)
{
	struct dtss_config sched = { .size = sizeof sched, .orphan_ms = b->orphan_ms };
	struct dtss_node_config config = { .size = sizeof config, .worker = "lead", .sched = &sched };

	ck_assert_ptr_null(b->lead);
	ck_assert_int_eq(forgetful_open(&b->store, b->store.store == NULL, &config.store), 0);
	ck_assert_int_eq(dtss_node_open(&b->lead, &config, bridge_now(b)), 0);
	b->starts++;
}

/* Its programs notice it at their next word. */
void bridge_kill(struct bridge *b)
{
	dtss_node_close(b->lead);
	b->lead = NULL;
}

void bridge_open(struct bridge *b)
{
	b->ns += UINT64_C(1000000000);
	bridge_start(b);
}

void bridge_close(struct bridge *b)
{
	bridge_kill(b);
	forgetful_fini(&b->store);
}

static void lead_goes_on(struct bridge *b)
{
	int i;

	for (i = 0; i < 1000 && b->lead && dtss_node_next_ns(b->lead) <= b->ns; i++)
		ck_assert_int_eq(dtss_node_step(b->lead, bridge_now(b)), 0);
}

void bridge_pass(struct bridge *b, uint64_t ms)
{
	uint64_t end = b->ns + ms * NS_PER_MS;

	for (; b->ns < end; b->ns += NS_PER_MS)
		lead_goes_on(b);
	lead_goes_on(b);
}

uint32_t bridge_state(struct bridge *b, dtss_task_id id)
{
	struct dtss_request request = { .size = sizeof request, .type = DTSS_REQUEST_GET };
	struct dtss_answer answer = { .size = sizeof answer };

	request.u.task = id;
	ck_assert_int_eq(dtss_node_request(b->lead, bridge_now(b), &request), 0);
	while (dtss_node_answer(b->lead, &answer) != 1)
		dtss_node_step(b->lead, bridge_now(b));
	return answer.result == 0 ? answer.u.task->state : 0;
}

/* ---- the wire ---- */

static void wire_hang_up(struct dtss_wire *wire)
{
	struct program *p = (struct program *)wire;

	if (p->guest && p->bridge->lead)
		dtss_guest_close(p->guest, bridge_now(p->bridge), p->gone ? DTSS_GUEST_GONE : DTSS_GUEST_AWAY);
	p->guest = NULL;
}

static int wire_dial(struct dtss_wire *wire, struct dtss_time now)
{
	struct program *p = (struct program *)wire;
	struct dtss_guest_config config = { .size = sizeof config, .ctx = p, .actor = "test" };

	(void)now;
	p->dials++;
	if (!p->bridge->lead)
		bridge_start(p->bridge); /* as the first program that finds nobody does it */
	return dtss_guest_open(&p->guest, p->bridge->lead, &config);
}

/* How many of so many bytes pass now. 0: the fault is here. */
static size_t pass(struct program *p, size_t len)
{
	struct bridge *b = p->bridge;

	if (b->piece && len > b->piece)
		len = b->piece;
	if (b->cut_at > 0 && b->bytes + len >= b->cut_at) {
		b->cut_at = 0;
		if (b->kills) {
			p->guest = NULL;
			bridge_kill(b);
		} else {
			wire_hang_up(&p->wire);
		}
		return 0;
	}
	b->bytes += len;
	return len;
}

static int is_up(const struct program *p)
{
	return p->guest && p->bridge->lead;
}

static int wire_read(struct dtss_wire *wire, void *buf, size_t cap, size_t *ret_len)
{
	struct program *p = (struct program *)wire;
	const void *data;
	size_t len;

	if (!is_up(p))
		return DTSS_E_CLOSED;
	data = dtss_guest_data(p->guest, &len);
	len = len < cap ? len : cap;
	*ret_len = 0;
	if (!data || (len > 0 && (len = pass(p, len)) == 0))
		return DTSS_E_CLOSED;
	if (len > 0) {
		memcpy(buf, data, len);
		dtss_guest_written(p->guest, len);
	}
	*ret_len = len;
	return 0;
}

static int wire_write(struct dtss_wire *wire, const void *data, size_t len, size_t *ret_len)
{
	struct program *p = (struct program *)wire;

	*ret_len = is_up(p) ? pass(p, len) : 0;
	if (*ret_len == 0)
		return DTSS_E_CLOSED;
	ck_assert_int_eq(dtss_guest_read(p->guest, bridge_now(p->bridge), data, *ret_len), 0);
	return 0;
}

static int wire_fd(struct dtss_wire *wire)
{
	(void)wire;
	return -1;
}

/* Who leads goes on meanwhile; when it has nothing to say, time passes. */
static void wire_wait(struct dtss_wire *wire, int to_write, uint64_t until_ns, struct dtss_time *ret_now)
{
	struct program *p = (struct program *)wire;
	size_t len = 0;

	lead_goes_on(p->bridge);
	if (is_up(p))
		dtss_guest_data(p->guest, &len);
	while (len == 0 && !to_write && p->bridge->ns < until_ns) {
		p->bridge->ns += NS_PER_MS;
		lead_goes_on(p->bridge);
		if (is_up(p))
			dtss_guest_data(p->guest, &len);
	}
	*ret_now = bridge_now(p->bridge);
}

static void wire_close(struct dtss_wire *wire)
{
	wire_hang_up(wire);
}

static const struct dtss_wire_ops wire_ops = {
	.size = sizeof wire_ops,
	.name = "bridge",
	.dial = wire_dial,
	.read = wire_read,
	.write = wire_write,
	.hang_up = wire_hang_up,
	.fd = wire_fd,
	.wait = wire_wait,
	.close = wire_close,
};

int bridge_join(struct bridge *b, struct program *p)
{
	struct dtss_node_config config = {
		.size = sizeof config, .wire = &p->wire, .worker = p->name, .slots = p->slots
	};

	p->wire.ops = &wire_ops;
	p->bridge = b;
	p->gone = 0;
	return dtss_node_open(&p->node, &config, bridge_now(b));
}

void bridge_leave(struct program *p)
{
	dtss_node_close(p->node);
	p->node = NULL;
}
