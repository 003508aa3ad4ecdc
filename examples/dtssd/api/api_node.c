/* SPDX-License-Identifier: MIT */
#include "dtssd/http/server.h"

#include <stdlib.h>
#include <string.h>
#include "dtssd/events/cell_page.h"
#include "dtssd/events/merged.h"
#include "dtssd/agents/leave.h"
#include "dtssd/http/cell_members.h"
#include "dtssd/http/standby.h"
#include "dtssd/member/membership.h"

static const char *durability_name(uint32_t durability)
{
	static const char *const names[] = { "D0", "D1", "D2", "D3" };

	return durability < 4 ? names[durability] : "?";
}

static void stats_answered(struct exchange *x, const struct dtss_answer *answer)
{
	struct dtss_stats stats = *answer->u.stats;

	if (x->state) /* of cell_page_survey() */
		stats.seq = x->server->merged->latest;
	reply_object(x, MHD_HTTP_OK, &json_stats, &stats);
}

static void stats_ask(struct exchange *x)
{
	struct dtss_request request = { .type = DTSS_REQUEST_STATS };

	exchange_fetch(x, &request, stats_answered);
}

void api_stats_get(struct exchange *x)
{
	if (members_span_cells(x))
		cell_page_survey(x, stats_ask);
	else
		stats_ask(x);
}

/* Agents find the leader by its readiness, so a removed cell stays ready while its tasks run. */
static int is_removed_and_idle(const struct server *s)
{
	struct dtss_stats stats = { .size = sizeof stats };

	if (dtss_node_cell_reachable(s->node, (uint32_t)s->sched->cell) != DTSS_E_STATE || !dtss_node_sched(s->node))
		return 0;
	dtss_sched_stats(dtss_node_sched(s->node), &stats);
	return stats.live[DTSS_TASK_RUNNING] == 0;
}

/* What stands between the scheduler and its work; NULL: nothing. */
static const char *not_ready(const struct server *s, const struct dtss_node_info *info, int *ret_code)
{
	*ret_code = s->stopping ? DTSS_E_CLOSED : DTSS_E_NOT_LEADER;
	if (s->stopping)
		return "the scheduler is shutting down";
	if (s->membership && s->leaving)
		return "the scheduler is shutting down";
	if (s->membership && s->membership->problem[0])
		return "the store is unavailable"; /* This route needs no token, so it does not name the server. */
	if (info->state == DTSS_NODE_LOADING)
		return "the scheduler is loading its store";
	if (info->state == DTSS_NODE_STANDBY)
		return s->membership && !s->membership->leader_url[0] ? "no scheduler is the leader" :
									"another scheduler is the leader";
	if (info->state != DTSS_NODE_LEADING && !info->error)
		return "the scheduler is recovering";
	if (is_removed_and_idle(s))
		return "this cell was removed";
	*ret_code = info->state != DTSS_NODE_LEADING ? info->error : s->now.mono_ns < s->trouble_ns ? s->trouble : 0;
	return *ret_code ? dtss_strerror(*ret_code) : NULL;
}

struct health {
	const char *status;
	const char *durability;
	uint32_t leader;
	const char *leader_url;
	uint64_t epoch;
	uint64_t lag_ms;
	const char *version;
	const char *store;
};

#define HEALTH(member) JSON_MEMBER(struct health, member), .flags = JSON_THERE
static const struct json_field health_fields[] = {
	{ HEALTH(status), .kind = &kind_text },
	{ HEALTH(durability), .kind = &kind_text,
	  .about = "D0: the store is in memory. D1: a crash of the store may lose the latest writes. "
		   "D2: every write is on disk before it is acknowledged. D3: it is on the disks of a majority." },
	{ HEALTH(leader), .kind = &kind_truth, .about = "Whether this scheduler is the leader" },
	{ HEALTH(leader_url), .kind = &kind_text,
	  .about = "Advertised URL of the leader; empty if none is known or the store is not shared" },
	{ HEALTH(epoch), .kind = &kind_number, .about = "Increases each time a scheduler becomes the leader" },
	{ HEALTH(lag_ms), .kind = &kind_number, .about = "How long this scheduler has been behind the store" },
	{ HEALTH(version), .kind = &kind_text },
	{ HEALTH(store), .kind = &kind_text },
};
const struct json_shape api_health = { JSON_SHAPE("Health", health_fields, struct health), .tolerant = 1 };

/* The process answers: that is what health is here. Everything else is readiness. */
void api_healthz(struct exchange *x)
{
	struct dtss_node_info info = { .size = sizeof info };
	const struct membership *m = x->server->membership;
	struct health health = { .status = "ok", .version = dtss_version() };

	dtss_node_info(x->server->node, &info);
	health.durability = durability_name(info.durability);
	health.leader = info.state == DTSS_NODE_LEADING;
	health.leader_url = m ? m->leader_url : NULL;
	health.epoch = m ? m->epoch : info.epoch;
	health.lag_ms = m ? m->lag_ms : 0;
	health.store = info.store;
	reply_object(x, MHD_HTTP_OK, &api_health, &health);
}

struct readiness {
	const char *status;
	const struct problem *problem; /* NULL: none */
};

static const struct json_field readiness_fields[] = {
	{ JSON_MEMBER(struct readiness, status), .kind = &kind_text, .flags = JSON_REQUIRED,
	  .about = "Either \"ready\" or \"not ready\"; in the second case, error gives the reason" },
	{ .kind = &kind_members, JSON_AT(struct readiness, problem), .of = &json_error_brief },
};
const struct json_shape api_readiness = { JSON_SHAPE("Readiness", readiness_fields, struct readiness), .tolerant = 1 };

void api_readyz(struct exchange *x)
{
	struct dtss_node_info info = { .size = sizeof info };
	struct readiness ready = { "ready", NULL };
	struct problem p;
	const char *reason;
	int code;

	dtss_node_info(x->server->node, &info);
	reason = not_ready(x->server, &info, &code);
	if (reason) {
		problem_set(&p, code, "%s", reason);
		ready = (struct readiness){ "not ready", &p };
	}
	reply_object(x, reason ? MHD_HTTP_SERVICE_UNAVAILABLE : MHD_HTTP_OK, &api_readiness, &ready);
	standby_report(x);
	leave_tell_address(x);
}
