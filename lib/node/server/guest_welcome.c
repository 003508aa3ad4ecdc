/* SPDX-License-Identifier: MIT */
#include <stdio.h>
#include <string.h>
#include "core/driver.h"
#include "base/hash.h"
#include "node/server/guest.h"

/* Who a guest is, and under which name its worker is known: of two programs that run the same code no two have one name. */

static int guest_is_named(const void *item, const void *name)
{
	return strcmp(((const struct dtss_guest *)item)->worker, name) == 0;
}

uint64_t node_guest_hash(const struct dtss_node *n, const char *worker)
{
	uint8_t *identity = n->guests->hash_key; /* which nobody can choose */

	if (n->guests->workers.count + n->guests->agents.count == 0)
		memcpy(identity, n->store_info.identity, DTSS_IDENTITY_LEN);
	return hash_bytes(wire_load64(identity), wire_load64(identity + 8), worker, strlen(worker));
}

struct dtss_guest *node_guest_find(const struct dtss_node *n, const char *worker)
{
	return n->guests->workers.count > 0 ?
		       map_find(&n->guests->workers, node_guest_hash(n, worker), guest_is_named, worker) :
		       NULL;
}

void node_guest_unname(struct dtss_guest *guest)
{
	struct node_guests *g = guest->node->guests;

	if (guest->worker[0] != '\0')
		map_remove(guest->agent ? &g->agents : &g->workers, node_guest_hash(guest->node, guest->worker), guest);
	g->routed = NULL;
	guest->worker[0] = '\0';
	guest->incarnation = 0;
}

static int guest_has_only_queue_tags(const struct dtss_worker_view *view)
{
	for (size_t i = 0; i < view->tag_count; i++)
		if (!dtss_tag_is_queue(view->tags[i]))
			return 0;
	return 1;
}

/* Nobody works under that name, nor may come again to go on with what he did. */
static int guest_name_is_free(struct dtss_node *n, const char *name)
{
	struct dtss_worker_view view = { 0 };

	if (strcmp(name, n->cfg.worker) == 0 || node_guest_find(n, name) != NULL)
		return 0;
	if (dtss_sched_worker_get(n->sched, name, &view) < 0)
		return 1;
	/* The flag stopping is not stored, but a program that has left also has no slots and no other tags; see guest_gone(). */
	const int had_left = view.status == DTSS_WORKER_SUSPICIOUS && view.kind == DTSS_WORKER_AGENT &&
			     view.max_tasks == 0 && guest_has_only_queue_tags(&view);

	return view.leased == 0 && (view.stopping || had_left || view.status == DTSS_WORKER_OFFLINE) &&
	       !view.cordoned && !view.draining;
}

/* Returns 1 if the program is named after its principal. It could otherwise take the name of another's worker. */
static int guest_is_confined(const struct dtss_guest *guest)
{
	const struct dtss_principal *p = guest->principal;

	return p != NULL && (p->role != DTSS_ROLE_ADMIN || p->task.v != 0);
}

/* "web-2" may be the name of another token, so a confined program gets "web~2". */
static char guest_mark(const struct dtss_guest *guest)
{
	return guest_is_confined(guest) ? DTSS_WORKER_SUFFIX_MARK : '-';
}

/* "resize", "resize-2", "resize-3", ... */
static void guest_name(struct dtss_guest *guest, const char *wanted)
{
	struct dtss_node *n = guest->node;
	char *ret_name = guest->worker;
	char digits[24];
	size_t len = strlen(wanted), at;
	uint64_t number = 1, rest;

	if (len > DTSS_NAME_LEN_MAX - sizeof digits)
		len = DTSS_NAME_LEN_MAX - sizeof digits;
	memcpy(ret_name, wanted, len);
	ret_name[len] = '\0';
	while (!guest_name_is_free(n, ret_name)) {
		at = sizeof digits;
		digits[--at] = '\0';
		for (rest = ++number; rest > 0; rest /= 10)
			digits[--at] = (char)('0' + rest % 10);
		digits[--at] = guest_mark(guest);
		memcpy(ret_name + len, digits + at, sizeof digits - at);
	}
}

/* A new client is named by the epoch and its number in it. The name is short, for each of its requests stores it three times. */
static void guest_client(struct dtss_node *n, char *ret_client)
{
	char cell[sizeof "ff."] = ""; /* Its idempotency keys travel to other cells, which have the same epochs. */

	if (n->sched_cfg.cell != 0)
		(void)snprintf(cell, sizeof cell, "%x.", (unsigned)(n->sched_cfg.cell % DTSS_CELLS_MAX));
	(void)snprintf(ret_client, LINK_CLIENT_MAX + 1, "%s%llx.%llx", cell, (unsigned long long)n->epoch,
		       (unsigned long long)++n->guests->number);
}

/* Returns 1 if no other program has the name. An old link of the same program, whose end nobody has noticed yet, loses it. */
static int guest_name_reclaim(struct dtss_node *n, const char *name, const char *client)
{
	struct dtss_guest *old = node_guest_find(n, name);

	if (old != NULL && strcmp(old->client, client) != 0)
		return 0;
	if (old != NULL)
		node_guest_unname(old);
	return 1;
}

/*
 * A name is stored only with its first heartbeat, and is free again when its worker is offline. So a program may come back
 * and find its name given away. It then works under an alias, which is unique and which every later node derives alike.
 */
static void guest_alias(const struct dtss_guest *guest, const char *name, const char *client, char *ret_alias)
{
	size_t len = strlen(name), room = DTSS_NAME_LEN_MAX - LINK_CLIENT_MAX - 1;

	if (len > room)
		len = room;
	memcpy(ret_alias, name, len);
	ret_alias[len] = guest_mark(guest);
	memcpy(ret_alias + len + 1, client, strlen(client) + 1);
}

static int guest_name_again(struct dtss_guest *guest, const struct link_hello *hello)
{
	struct dtss_node *n = guest->node;
	char *ret_name = guest->worker;
	char alias[DTSS_NAME_LEN_MAX + 1];
	struct dtss_worker_view view;

	guest_alias(guest, hello->worker, hello->client, alias);
	if (dtss_sched_worker_get(n->sched, alias, &view) < 0 && guest_name_reclaim(n, hello->worker, hello->client))
		memcpy(ret_name, hello->worker, strlen(hello->worker) + 1);
	else if (hello->client[0] != '\0' && guest_name_reclaim(n, alias, hello->client))
		memcpy(ret_name, alias, strlen(alias) + 1);
	else
		return DTSS_E_STALE;
	return 0;
}

void node_guest_program_heard(struct dtss_guest *guest, struct dtss_heartbeat *hb)
{
	struct dtss_node *n = guest->node;
	char alias[DTSS_NAME_LEN_MAX + 1];
	struct dtss_worker_view view;

	if (guest->worker[0] == '\0')
		return;
	hb->name = guest->worker;
	if (guest->incarnation != 0 || dtss_sched_worker_get(n->sched, guest->worker, &view) < 0 ||
	    view.incarnation <= hb->incarnation)
		return;
	guest_alias(guest, guest->worker, guest->client, alias);
	if (!guest_name_reclaim(n, alias, guest->client))
		return;
	node_guest_unname(guest);
	memcpy(guest->worker, alias, strlen(alias) + 1);
	map_insert(&n->guests->workers, node_guest_hash(n, guest->worker), guest);
}

static uint64_t guest_incarnation(struct dtss_node *n, struct dtss_time now, const char *worker)
{
	uint64_t incarnation = now.wall_ns > 0 ? (uint64_t)now.wall_ns / NS_PER_MS : 1;
	struct dtss_worker_view view = { 0 };

	if (dtss_sched_worker_get(n->sched, worker, &view) == 0 && view.incarnation >= incarnation)
		incarnation = view.incarnation + 1;
	return incarnation;
}

static int guest_deny(const struct dtss_guest *guest, const char *field, const char *expected)
{
	node_guest_denied(guest, &(struct dtss_problem){ field, expected, 0 });
	return DTSS_E_DENIED;
}

/* A welcome has no room for an explanation, so the server logs it. */
static int guest_refuse_release(struct dtss_guest *guest, uint32_t release)
{
	char text[DTSS_ACTOR_LEN_MAX + 256];

	(void)snprintf(text, sizeof text,
		       "refused the client %s: it announces protocol release %lu, but %d or later is required; "
		       "upgrade its libdtss library or package",
		       guest->actor != NULL ? guest->actor : "(unnamed)", (unsigned long)release,
		       DTSS_CLIENT_RELEASE_MIN);
	if (guest->refusal == NULL)
		guest->refusal = keep_string(&guest->keep, text);
	return DTSS_E_VERSION;
}

/* 0, or why it cannot be welcomed now. */
static int guest_enter(struct dtss_guest *guest, const struct link_hello *hello, struct link_welcome *welcome)
{
	struct dtss_node *n = guest->node;

	if (guest->principal != NULL && guest->principal->role == 0)
		return guest_deny(guest, "principal", "the client has no valid token");
	if (hello->release < DTSS_CLIENT_RELEASE_MIN)
		return guest_refuse_release(guest, hello->release);
	if (n->sched == NULL)
		return n->state == DTSS_NODE_FAILED ? n->error : DTSS_E_NOT_LEADER;
	if (n->map != NULL && n->ops->cells->turns_away(n, guest->peer ? NULL : hello, welcome))
		return DTSS_E_NOT_LEADER;
	if (map_reserve(&n->guests->workers, &n->mem, 1) < 0)
		return DTSS_E_NOMEM;
	if (guest_is_confined(guest) && hello->again &&
	    !access_has_name(guest->principal, hello->worker, strlen(hello->worker)))
		return guest_deny(guest, "worker", "a worker must use the name of its token");
	if (guest_is_confined(guest) && !hello->again)
		guest_name(guest, guest->principal->name);
	else if (!hello->again)
		guest_name(guest, hello->worker[0] != '\0' ? hello->worker : "program");
	else if (guest_name_again(guest, hello) < 0)
		return DTSS_E_STALE;
	guest->release = hello->release;
	map_insert(&n->guests->workers, node_guest_hash(n, guest->worker), guest);
	if (hello->client[0] != '\0')
		memcpy(guest->client, hello->client, strlen(hello->client) + 1);
	else
		guest_client(n, guest->client);
	return 0;
}

int node_guest_welcome(struct dtss_guest *guest, struct dtss_time now, const uint8_t *frame, size_t len)
{
	struct dtss_node *n = guest->node;
	struct link_welcome welcome = { .release = DTSS_RELEASE };
	struct link_hello hello = { 0 };
	size_t cap, size;
	uint8_t *room;
	int rc = link_hello_decode(frame, len, &hello);

	if (rc < 0 && rc != DTSS_E_VERSION)
		return rc;
	if (guest->client[0] != '\0' || guest->agent)
		return DTSS_E_CORRUPT; /* It has said who it is. */
	welcome.durability = n->store_info.durability;
	memcpy(welcome.identity, n->store_info.identity, sizeof welcome.identity);
	welcome.epoch = n->epoch;
	welcome.heartbeat_ms = config_heartbeat_ms(&n->sched_cfg);
	welcome.kill_grace_ms = config_kill_grace_ms(&n->sched_cfg);
	welcome.client = guest->client;
	welcome.worker = guest->worker;
	welcome.store = n->store->ops->name;
	welcome.result = rc < 0 ? rc : guest_enter(guest, &hello, &welcome);
	guest->started_ns = hello.again ? 0 : now.mono_ns;
	welcome.incarnation = welcome.result == 0 ? guest_incarnation(n, now, guest->worker) : 0;
	size = link_welcome_encode(&welcome, NULL, 0);
	room = link_stream_room(&guest->out, size, &cap);
	if (room == NULL)
		return DTSS_E_NOMEM;
	link_stream_added(&guest->out, link_welcome_encode(&welcome, room, cap));
	node_guest_ready(guest);
	return 0;
}

const char *dtss_guest_refusal(const struct dtss_guest *guest)
{
	return guest->refusal;
}
