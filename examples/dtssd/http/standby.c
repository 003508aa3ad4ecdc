/* SPDX-License-Identifier: MIT */
#include "dtssd/http/standby.h"

#include <stdio.h>
#include "dtssd/http/server.h"
#include "dtssd/member/membership.h"

#define LOCATION_MAX (DTSS_MEMBER_URL_MAX + 3 * HTTP_TARGET_MAX + 1)

/* The target is the client's text, so bytes that have no place in a header are escaped. */
static void write_location(char location[LOCATION_MAX], const char *url, const char *target)
{
	size_t len = (size_t)snprintf(location, LOCATION_MAX, "%s", url);

	for (const unsigned char *at = (const unsigned char *)target; *at; at++)
		len += (size_t)snprintf(location + len, LOCATION_MAX - len, *at <= ' ' || *at > '~' ? "%%%02X" : "%c",
					*at);
}

void standby_report(struct exchange *x)
{
	const struct membership *m = x->server->membership;

	/* An unproven leader may be real, so "none" would let an agent that is cut off from it keep its tasks. */
	if (x->server->standby && !dtss_node_sched(x->server->node) && !m->unproven)
		MHD_add_response_header(x->response, LEADER_HEADER, m->leader_url[0] ? m->leader_url : "none");
}

/* The build clears the stack variables of each call, so these large ones stay out of the common path. */
static __attribute__((noinline)) void reply_standby(struct exchange *x)
{
	const struct membership *m = x->server->membership;
	char location[LOCATION_MAX];
	struct problem p;

	if (m->leader_url[0]) {
		problem_set(&p, DTSS_E_NOT_LEADER, "this scheduler is a standby; the leader is %s", m->leader_url);
		reply_status(x, MHD_HTTP_TEMPORARY_REDIRECT, &p);
		write_location(location, m->leader_url, x->target);
		MHD_add_response_header(x->response, MHD_HTTP_HEADER_LOCATION, location);
	} else {
		reply_because(x, DTSS_E_NOT_LEADER, m->problem[0] ? DTSS_REASON_STORE_UNAVAILABLE : DTSS_REASON_NONE,
			      "this scheduler is not the leader, and %s%s",
			      m->problem[0] ? "its store is unavailable: " : "no leader is known", m->problem);
	}
	standby_report(x);
}

int standby_refuses(struct exchange *x)
{
	if (!x->server->standby || (x->route->flags & ROUTE_STANDBY))
		return 0;
	reply_standby(x);
	return 1;
}

void leader_report(struct exchange *x)
{
	char epoch[24];

	if (!x->server->membership || x->server->standby)
		return;
	snprintf(epoch, sizeof epoch, "%llu", (unsigned long long)x->server->membership->epoch);
	MHD_add_response_header(x->response, EPOCH_HEADER, epoch);
}
