/* SPDX-License-Identifier: MIT */
#include <string.h>
#include "sim/sim.h"

/* MEMBER: the list of schedulers. A process that dies stays in the list until it expires. */
#define MEMBERS_EXPIRY_NS (600 * SIM_S)

/* A response. The strings of its members follow the last member. */
struct members_response {
	struct dtss_cluster cluster;
	struct dtss_member members[];
};

/* The request is kept in the operation's bytes until the response replaces it. */
void shared_member_keep(struct sim *s, struct sim_disk_op *o, const struct dtss_registration *registration)
{
	const struct dtss_member *from = registration->member;
	struct shared_member *m;

	DTSS_ASSERT(registration->setting_count == 0);
	if (!from)
		return;
	o->len = sizeof *m;
	m = memset(arena_alloc(&s->arena, o->len), 0, o->len);
	o->bytes = (uint8_t *)m;
	m->member = *from;
	DTSS_ASSERT(strlen(from->holder) < sizeof m->holder && strlen(from->url) < sizeof m->url);
	memcpy(m->holder, from->holder, strlen(from->holder) + 1);
	memcpy(m->url, from->url, strlen(from->url) + 1);
}

static void members_remove(struct sim_shared *sh, size_t at)
{
	sh->member_count--;
	memmove(&sh->members[at], &sh->members[at + 1], (sh->member_count - at) * sizeof *sh->members);
}

static void members_put(struct sim_shared *sh, const struct shared_member *m, uint64_t now_ns)
{
	size_t at = 0;

	while (at < sh->member_count && strcmp(sh->members[at].holder, m->holder) < 0)
		at++;
	if (at < sh->member_count && strcmp(sh->members[at].holder, m->holder) == 0) {
		if (m->member.state == 0) {
			members_remove(sh, at);
			return;
		}
	} else if (m->member.state != 0) {
		DTSS_ASSERT(sh->member_count < DTSS_MEMBERS_MAX);
		memmove(&sh->members[at + 1], &sh->members[at], (sh->member_count++ - at) * sizeof *sh->members);
	} else {
		return;
	}
	sh->members[at] = *m;
	sh->members[at].registered_ns = now_ns;
}

/* Removes the member that has been silent longest, if it has expired or the list is full. */
static void members_expire(struct sim_shared *sh, uint64_t now_ns)
{
	size_t oldest = 0;

	for (size_t i = 1; i < sh->member_count; i++)
		if (sh->members[i].registered_ns < sh->members[oldest].registered_ns)
			oldest = i;
	if (sh->member_count == DTSS_MEMBERS_MAX ||
	    (sh->member_count && now_ns - sh->members[oldest].registered_ns > MEMBERS_EXPIRY_NS))
		members_remove(sh, oldest);
}

static void members_respond(struct sim *s, struct sim_disk_op *o, uint64_t now_ns)
{
	const struct sim_shared *sh = &s->shared;
	struct members_response *r;
	char *text;

	o->len = sizeof *r + sh->member_count * (sizeof *r->members + SIM_HOLDER_MAX + SIM_NAME_MAX);
	r = arena_alloc(&s->arena, o->len);
	o->bytes = (uint8_t *)r;
	r->cluster = sh->fork;
	r->cluster.size = sizeof r->cluster;
	r->cluster.epoch = s->disk.epoch;
	r->cluster.seq = sh->head_seq;
	r->cluster.members = r->members;
	r->cluster.member_count = sh->member_count;
	text = (char *)&r->members[sh->member_count];
	for (size_t i = 0; i < sh->member_count; i++, text += SIM_HOLDER_MAX + SIM_NAME_MAX) {
		const struct shared_member *from = &sh->members[i];
		struct dtss_member *m = &r->members[i];

		*m = from->member;
		m->holder = memcpy(text, from->holder, SIM_HOLDER_MAX);
		m->url = memcpy(text + SIM_HOLDER_MAX, from->url, SIM_NAME_MAX);
		m->age_ms = (now_ns - from->registered_ns) / SIM_MS;
		m->leader = s->disk.led && now_ns < s->disk.lead_until_ns && strcmp(s->disk.holder, from->holder) == 0;
	}
}

static void members_put_crashed(struct sim *s, uint64_t now_ns)
{
	const struct shared_member crashed = {
		.member = { .release = shared_gate_crashed_release(s), .state = DTSS_NODE_STANDBY }, .holder = "crashed"
	};

	if (crashed.member.release != 0)
		members_put(&s->shared, &crashed, now_ns);
}

int shared_register(struct sim *s, struct sim_disk_op *o)
{
	uint64_t now_ns = clock_now(s, SIM_PLACE_STORE).mono_ns;
	struct shared_member *m = (void *)o->bytes;

	if (!s->shared.has_registered)
		members_put_crashed(s, now_ns);
	s->shared.has_registered = 1;
	members_expire(&s->shared, now_ns);
	if (m) {
		members_put(&s->shared, m, now_ns);
		shared_witness(s, m->member.epoch, m->member.seq);
		arena_free(&s->arena, m, o->len);
	}
	members_respond(s, o, now_ns);
	return 0;
}
