/* SPDX-License-Identifier: MIT */
#include "node/server/declared.h"

#include <stdio.h>
#include <string.h>
#include "base/hash.h"
#include "codec/wire.h"
#include "core/driver.h"

#define DECLARED_PREFIX "declared/"
#define DECLARED_START_MS 10000    /* A program may start its worker first, and then declare its schedules. */
#define DECLARED_NOTED_MAX 1048576 /* bytes of definitions that wait for their program to become a worker */
#define DECLARED_NAME_SIZE (sizeof DECLARED_PREFIX + LINK_CLIENT_MAX)

/* A value declared/CLIENT. Its pointers are valid until that value or the cache of names changes. */
struct declarer {
	size_t next; /* the offset of the next name in that cache */
	const char *value_name;
	const char *worker;
	uint64_t incarnation;
	struct wire_in rest; /* its declarations */
};

struct declaration {
	const char *schedule;
	uint64_t hash;
};

enum presence {
	PRESENCE_GONE,
	PRESENCE_STOPPING,
	PRESENCE_UNKNOWN, /* It is suspicious. */
	PRESENCE_RUNNING
};

static uint64_t declared_hash(const void *bytes, size_t len)
{
	return hash_bytes(0, 0, bytes, len);
}

static const char *declared_definition_name(char name[DTSS_VALUE_NAME_LEN_MAX + 1], uint64_t hash)
{
	(void)snprintf(name, DTSS_VALUE_NAME_LEN_MAX + 1, "definition/%016llx", (unsigned long long)hash);
	return name;
}

/* ---- the cache of names, because a store may have a million other values ---- */

static void declarers_add(struct dtss_node *n, const char *value_name)
{
	char name[DECLARED_NAME_SIZE] = "";
	const size_t len = strlen(value_name);

	if (!n->guests->knows_declarers || len >= sizeof name)
		return;
	if (link_stream_add(&n->guests->declarers, memcpy(name, value_name, len), sizeof name) != 0)
		n->guests->knows_declarers = 0;
}

/* Returns 1 if the cache is complete. It reads all values only once for each engine. */
static int declarers_load(struct dtss_node *n)
{
	const char *name = NULL;
	const void *data;
	size_t len;

	if (n->guests->knows_declarers)
		return 1;
	link_stream_fini(&n->guests->declarers);
	link_stream_init(&n->guests->declarers, &n->mem);
	n->guests->knows_declarers = 1;
	while (value_after(n->sched, name, &name, &data, &len) == 0)
		if (strncmp(name, DECLARED_PREFIX, sizeof DECLARED_PREFIX - 1) == 0)
			declarers_add(n, name);
	return n->guests->knows_declarers;
}

/* Removes d from the cache. The last name takes its place, and is the next one for declarer_next(). */
static void declarers_remove(struct dtss_node *n, struct declarer *d)
{
	struct link_stream *names = &n->guests->declarers;

	d->next -= DECLARED_NAME_SIZE;
	names->end -= DECLARED_NAME_SIZE;
	memmove(names->bytes + d->next, names->bytes + names->end, DECLARED_NAME_SIZE);
}

/* ---- remembering ---- */

static int declared_is_starting(const struct dtss_guest *guest, struct dtss_time now)
{
	struct dtss_worker_view view = { 0 };

	if (guest->incarnation == 0)
		return 1;
	if (guest->started_ns != 0 && now.mono_ns < guest->started_ns + DECLARED_START_MS * NS_PER_MS)
		return 1;
	return dtss_sched_worker_get(guest->node->sched, guest->worker, &view) == 0 && view.max_tasks == 0 &&
	       !view.stopping;
}

/* Writes the name, the length and the bytes. */
static size_t declared_encode_noted(const struct plan *plan, uint8_t *buf, size_t cap)
{
	struct wire_out out = { buf, cap, 0 };

	wire_put_string(&out, plan->def.name);
	wire_put32(&out, (uint32_t)plan->len);
	wire_put_bytes(&out, plan->bytes, plan->len);
	return out.len;
}

/* Returns the number of bytes that declared_encode_noted() writes. */
static size_t declared_noted_len(const struct plan *plan)
{
	struct wire_out name = { NULL, 0, 0 };

	wire_put_string(&name, plan->def.name);
	return name.len + sizeof(uint32_t) + plan->len;
}

void node_declared_note(struct dtss_guest *guest, struct dtss_time now, const struct plan *plan)
{
	const size_t len = declared_noted_len(plan);
	uint8_t *room;
	size_t cap;

	if (guest->peer || !declared_is_starting(guest, now) ||
	    link_stream_len(&guest->declared) + len > DECLARED_NOTED_MAX)
		return;
	room = link_stream_room(&guest->declared, len, &cap);
	if (room != NULL)
		link_stream_added(&guest->declared, declared_encode_noted(plan, room, cap));
}

/* Stores each noted definition, and appends its declaration to out. */
static void declared_store_definitions(struct dtss_guest *guest, struct dtss_time now, struct wire_out *out)
{
	struct wire_in in = wire_part(guest->declared.bytes + guest->declared.at, link_stream_len(&guest->declared));
	char name[DTSS_VALUE_NAME_LEN_MAX + 1];
	const char *schedule;

	while ((schedule = wire_get_string(&in, DTSS_NAME_LEN_MAX)) != NULL && !in.failed) {
		const size_t len = wire_get32(&in);
		const void *bytes = wire_get_bytes(&in, len), *known;
		const uint64_t hash = declared_hash(bytes, len);
		size_t known_len;

		if (value_get(guest->node->sched, declared_definition_name(name, hash), &known, &known_len) != 0 &&
		    node_engine_attach(guest->node, now, name, bytes, len) != 0)
			continue;
		wire_put_string(out, schedule);
		wire_put64(out, hash);
	}
}

void node_declared_store(struct dtss_guest *guest, struct dtss_time now)
{
	struct dtss_node *n = guest->node;
	char name[DTSS_VALUE_NAME_LEN_MAX + 1];
	struct dtss_worker_view view = { 0 };
	struct wire_out out = { 0 };
	const void *earlier = NULL;
	size_t earlier_len = 0;

	if (link_stream_len(&guest->declared) == 0 || n->sched == NULL || n->quiet || n->leaving)
		return;
	if (dtss_sched_worker_get(n->sched, guest->worker, &view) != 0 || view.incarnation != guest->incarnation)
		return;
	(void)snprintf(name, sizeof name, DECLARED_PREFIX "%s", guest->client);
	(void)value_get(n->sched, name, &earlier, &earlier_len);
	/* A declaration is shorter than its noted definition, and the worker's part is shorter than a value's name. */
	out.cap = sizeof name + earlier_len + link_stream_len(&guest->declared);
	out.buf = n->mem.alloc(n->mem.ctx, out.cap);
	if (out.buf == NULL)
		return;
	if (earlier != NULL) {
		wire_put_bytes(&out, earlier, earlier_len);
	} else {
		wire_put_string(&out, guest->worker);
		wire_put64(&out, guest->incarnation);
	}
	declared_store_definitions(guest, now, &out);
	DTSS_ASSERT(out.len <= out.cap);
	/* This has an event, so it is committed with the definitions even if nothing else happens. */
	if (node_engine_put(n, now, name, out.buf, out.len) == 0 && earlier == NULL)
		declarers_add(n, name);
	n->dirty = 1;
	n->mem.release(n->mem.ctx, out.buf, out.cap);
	link_stream_fini(&guest->declared);
	link_stream_init(&guest->declared, &n->mem);
}

/* ---- reading ---- */

/* Advances to the next worker, in any order. Returns 0 after the last. */
static int declarer_next(const struct dtss_node *n, struct declarer *d)
{
	const struct link_stream *names = &n->guests->declarers;
	const void *data;
	size_t len;

	while (d->next < names->end) {
		d->value_name = (const char *)names->bytes + d->next;
		d->next += DECLARED_NAME_SIZE;
		if (value_get(n->sched, d->value_name, &data, &len) != 0)
			continue;
		d->rest = wire_part(data, len);
		d->worker = wire_get_string(&d->rest, DTSS_NAME_LEN_MAX);
		d->incarnation = wire_get64(&d->rest);
		if (!d->rest.failed)
			return 1;
	}
	return 0;
}

static int declaration_next(struct wire_in *in, struct declaration *ret_declaration)
{
	ret_declaration->schedule = wire_get_string(in, DTSS_NAME_LEN_MAX);
	ret_declaration->hash = wire_get64(in);
	return !in->failed;
}

static enum presence declarer_presence(const struct dtss_node *n, const struct declarer *d)
{
	struct dtss_worker_view view = { 0 };

	if (dtss_sched_worker_get(n->sched, d->worker, &view) != 0 || view.incarnation != d->incarnation ||
	    view.status == DTSS_WORKER_OFFLINE)
		return PRESENCE_GONE;
	if (view.stopping)
		return PRESENCE_STOPPING;
	return view.status == DTSS_WORKER_ONLINE ? PRESENCE_RUNNING : PRESENCE_UNKNOWN;
}

/* What the other workers have declared for a schedule. */
struct alternatives {
	int is_shared;    /* Another worker's value has the same definition. The rest is then incomplete. */
	int is_uncertain; /* A worker with another definition is suspicious. */
	int has_running;
	uint64_t running;     /* the hash of the newest running worker's definition */
	uint64_t incarnation; /* of that worker, which is its start time */
};

static struct alternatives declared_by_others(const struct dtss_node *n, const struct declarer *gone,
					      const struct declaration *own)
{
	struct alternatives found = { 0 };
	struct declarer other = { 0 };
	struct declaration each;

	while (!found.is_shared && declarer_next(n, &other)) {
		while (other.value_name != gone->value_name && declaration_next(&other.rest, &each)) {
			enum presence presence;

			if (strcmp(each.schedule, own->schedule) != 0)
				continue;
			presence = declarer_presence(n, &other);
			found.is_shared |= each.hash == own->hash;
			found.is_uncertain |= presence == PRESENCE_UNKNOWN;
			if (presence != PRESENCE_RUNNING || other.incarnation < found.incarnation)
				continue;
			found.has_running = 1;
			found.running = each.hash;
			found.incarnation = other.incarnation;
		}
	}
	return found;
}

/* ---- restoring ---- */

static int declaration_is_current(const struct dtss_node *n, const struct declaration *declaration)
{
	size_t at;
	const struct node_schedule *one = schedule_find(n, declaration->schedule, &at);

	return one != NULL && declared_hash(one->plan.bytes, one->plan.len) == declaration->hash;
}

/* The definition was admitted when its worker stored it. If it is refused now, the current one stays. */
static void declared_restore(struct dtss_node *n, struct dtss_time now, uint64_t hash)
{
	const struct node_sender sender = { .request_count = &n->guests->restorations, .deliver = node_request_free };
	struct dtss_schedule_request put = { .size = sizeof put, .what = DTSS_SCHEDULE_PUT };
	const struct dtss_request request = { .size = sizeof request,
					      .type = DTSS_REQUEST_SCHEDULE,
					      .u.schedule = &put };
	char name[DTSS_VALUE_NAME_LEN_MAX + 1];
	struct plan plan = { 0 };
	const void *bytes;
	size_t len;

	if (value_get(n->sched, declared_definition_name(name, hash), &bytes, &len) != 0 ||
	    plan_decode(&plan, bytes, len, &n->mem) != 0)
		return;
	put.schedule = &plan.def;
	(void)node_request(n, now, &request, &sender);
	plan_free(&plan, &n->mem);
}

/* Returns 0 if the worker's value must stay, until a suspicious worker is back or offline. */
static int declared_hand_over(struct dtss_node *n, struct dtss_time now, const struct declarer *gone)
{
	char name[DTSS_VALUE_NAME_LEN_MAX + 1];
	struct wire_in in = gone->rest;
	struct declaration own;
	int is_done = 1;

	while (n->sched != NULL && declaration_next(&in, &own)) {
		const struct alternatives others = declared_by_others(n, gone, &own);
		const int is_current = declaration_is_current(n, &own);

		if (others.is_shared)
			continue;
		if (is_current && others.has_running) {
			declared_restore(n, now, others.running);
		} else if (is_current && others.is_uncertain) {
			n->guests->has_undecided = 1;
			is_done = 0;
			continue;
		}
		/* Safe to delete: no other worker has declared this definition, and the schedule has its own copy. */
		if (n->sched != NULL)
			(void)node_engine_attach(n, now, declared_definition_name(name, own.hash), NULL, 0);
	}
	return is_done;
}

int node_declared_settle(struct dtss_node *n, struct dtss_time now)
{
	struct declarer d = { 0 };
	int has_changed = 0;

	if (!n->guests->may_have_departures || n->sched == NULL || n->quiet || n->leaving || !declarers_load(n))
		return 0;
	n->guests->may_have_departures = n->guests->has_undecided = 0;
	while (n->sched != NULL && declarer_next(n, &d)) {
		if (declarer_presence(n, &d) != PRESENCE_GONE || !declared_hand_over(n, now, &d) || n->sched == NULL)
			continue;
		if (node_engine_attach(n, now, d.value_name, NULL, 0) == 0) {
			declarers_remove(n, &d);
			has_changed = 1;
		}
	}
	return has_changed;
}
