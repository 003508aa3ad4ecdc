/* SPDX-License-Identifier: MIT */
/* The routes that add and remove the members of a Raft cluster, and their list. */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include "common/log.h"
#include "dtssd/api/api_audit.h"
#include "dtssd/member/advertise.h"
#include "dtssd/raft/raft.h"

#define CHANGE_MS 10000 /* for a change to be committed */
#define ID_DIGITS 16
#define ID_RULE "16 hexadecimal digits, as in dtss cluster status"

struct newcomer {
	const char *id, *url;
};
static const struct json_field newcomer_fields[] = {
	{ JSON_MEMBER(struct newcomer, id), .kind = &kind_text, .flags = JSON_REQUIRED,
	  .about = "Random ID of the new member, in 16 hexadecimal digits" },
	{ JSON_MEMBER(struct newcomer, url), .kind = &kind_text, .flags = JSON_REQUIRED,
	  .about = "Advertised URL of the new member" },
};
const struct json_shape api_raft_newcomer = { JSON_SHAPE("RaftJoin", newcomer_fields, struct newcomer) };

struct ticket {
	const char *ticket;
};
static const struct json_field ticket_fields[] = {
	{ JSON_MEMBER(struct ticket, ticket), .kind = &kind_text, .flags = JSON_THERE,
	  .about = "What the new member keeps on disk, including the cluster secret" },
};
const struct json_shape api_raft_ticket = { JSON_SHAPE("RaftTicket", ticket_fields, struct ticket), .tolerant = 1 };

static const char *const roles[] = {
	[DTSS_RAFT_JOINING] = "joining", [DTSS_RAFT_VOTER] = "voter", [DTSS_RAFT_LEADER] = "leader"
};
static const struct json_words role_words = { roles, 0, sizeof roles / sizeof roles[0] };

#define MEMBER(field) .name = #field, JSON_AT(struct raft_shown, field), .flags = JSON_THERE
static const struct json_field member_fields[] = {
	{ MEMBER(id), .kind = &kind_text, .about = "ID of the member, in 16 hexadecimal digits" },
	{ MEMBER(url), .kind = &kind_text, .about = "Advertised URL" },
	{ MEMBER(role), .kind = &kind_text, .words = &role_words,
	  .about = "One of leader, voter, or joining until it has caught up" },
	{ MEMBER(online), .kind = &kind_truth, .about = "Whether the responding member has heard from it within 3 s" },
	{ MEMBER(behind), .kind = &kind_number,
	  .about = "Log entries that the responding member has and this one lacks" },
	{ MEMBER(problem), .kind = &kind_text,
	  .about = "Why the responding member cannot connect to it; empty if it can" },
};
const struct json_shape api_raft_member = { JSON_SHAPE("RaftMember", member_fields, struct raft_shown), .tolerant = 1 };

/* A change in progress. The store only begins it, so it is asked again until the change is committed. */
struct change {
	uint64_t id;
	uint64_t until_ns;
	int adds;
	struct raft_shown shown;
	char id_text[ID_DIGITS + 1];
	struct advertise address;
};

void raft_list(const struct server *s, struct raft_list *ret)
{
	int count = raft_store_of(s) ? dtss_raft_members(raft_store_of(s), ret->members) : 0;

	ret->count = count > 0 ? (size_t)count : 0;
	for (size_t i = 0; i < ret->count; i++) {
		const struct dtss_raft_member *m = &ret->members[i];

		snprintf(ret->ids[i], sizeof ret->ids[i], "%016" PRIx64, m->id);
		ret->shown[i] =
			(struct raft_shown){ ret->ids[i], m->url, roles[m->role], m->problem, m->behind, m->online };
	}
}

static void reply_changed(struct exchange *x, const struct change *c, const char *ticket)
{
	log_line(LOG_INFO, "%s the Raft member %s at %s", c->adds ? "added" : "removed", c->id_text, c->address.url);
	api_audit_add(x, c->adds ? "cluster.join" : "cluster.remove", c->address.url);
	if (c->adds)
		reply_object(x, MHD_HTTP_OK, &api_raft_ticket, &(struct ticket){ ticket });
	else
		reply_object(x, MHD_HTTP_OK, &api_raft_member, &c->shown);
	MHD_add_response_header(x->response, MHD_HTTP_HEADER_CACHE_CONTROL, "no-store");
}

/* A member that was killed counts as running for 3 s more, so DTSS_E_BUSY is worth waiting for too. */
static void try_change(struct exchange *x)
{
	char ticket[DTSS_RAFT_TICKET_LEN + 1], message[DTSS_STORE_PROBLEM_MAX];
	struct dtss_store *store = raft_store_of(x->server);
	const struct change *c = x->state;
	int rc = c->adds ? dtss_raft_add(store, c->id, c->address.url, ticket, message, sizeof message) :
			   dtss_raft_remove(store, c->id, message, sizeof message);

	if (rc == 0) {
		reply_changed(x, c, ticket);
	} else if ((rc == DTSS_E_AGAIN || rc == DTSS_E_BUSY) && x->server->now.mono_ns < c->until_ns &&
		   !x->server->stopping) {
		exchange_wait(x, 1, try_change);
	} else {
		reply_error(x, rc == DTSS_E_BUSY ? DTSS_E_CONFLICT : rc, "%s", message);
	}
}

static int parse_id(struct change *c, const char *text)
{
	if (!text || strlen(text) != ID_DIGITS || strspn(text, "0123456789abcdefABCDEF") != ID_DIGITS)
		return -1;
	c->id = strtoull(text, NULL, 16);
	snprintf(c->id_text, sizeof c->id_text, "%016" PRIx64, c->id);
	return 0;
}

/* Returns NULL after it has replied. */
static struct change *begin_change(struct exchange *x)
{
	struct change *c = raft_store_of(x->server) ? calloc(1, sizeof *c) : NULL;
	struct problem p;

	if (c) {
		c->until_ns = x->server->now.mono_ns + CHANGE_MS * NS_PER_MS;
		x->state = c;
		x->release = free;
		return c;
	}
	if (raft_store_of(x->server))
		problem_set(&p, DTSS_E_NOMEM, "out of memory");
	else
		problem_set(&p, DTSS_E_STATE,
			    "this scheduler does not use a Raft store, so it has no members to add or remove");
	reply_problem(x, &p);
	return NULL;
}

static int read_newcomer(struct exchange *x, struct change *c, struct json_reader *r)
{
	json_t *body = json_read_text(r, x->body ? x->body : "", x->body_len);
	struct newcomer given = { 0 };
	int rc = body ? json_read(r, body, &api_raft_newcomer, &given) : -1;

	if (rc == 0 && parse_id(c, given.id) != 0)
		rc = problem_field(&r->problem, DTSS_E_INVALID, "id", ID_RULE);
	if (rc == 0 && advertise_parse(&c->address, given.url ? given.url : ""))
		rc = problem_field(&r->problem, DTSS_E_INVALID, "url", "http://HOST:PORT or https://HOST:PORT");
	json_decref(body);
	return rc;
}

void api_raft_add(struct exchange *x)
{
	struct change *c = begin_change(x);
	struct json_reader r = { 0 };

	if (!c)
		return;
	c->adds = 1;
	if (read_newcomer(x, c, &r) == 0)
		try_change(x);
	else
		reply_problem(x, &r.problem);
	json_reader_fini(&r);
}

void api_raft_remove(struct exchange *x)
{
	struct change *c = begin_change(x);
	struct raft_list list;

	if (!c)
		return;
	raft_list(x->server, &list);
	for (size_t i = 0; parse_id(c, x->segment) == 0 && i < list.count; i++) {
		if (list.members[i].id != c->id)
			continue;
		memcpy(c->address.url, list.members[i].url, sizeof c->address.url);
		c->shown = (struct raft_shown){ c->id_text, c->address.url,       list.shown[i].role,
						"",         list.shown[i].behind, list.shown[i].online };
		try_change(x);
		return;
	}
	reply_error(x, DTSS_E_NOT_FOUND, "there is no member %.64s; an ID has " ID_RULE, x->segment);
}
