/* SPDX-License-Identifier: MIT */
#include "dtssd/cluster/pause.h"

#include "common/log.h"
#include "dtssd/api/api_audit.h"
#include "dtssd/member/pause_text.h"

void pause_log(const struct server *s, uint32_t *logged)
{
	const uint32_t reasons = dtss_node_paused(s->node), changed = reasons ^ *logged;

	if (!changed || !dtss_node_sched(s->node))
		return;
	*logged = reasons;
	if (changed & reasons & DTSS_PAUSE_OPERATOR)
		log_line(LOG_WARNING, PAUSE_OPERATOR_TEXT);
	else if (changed & DTSS_PAUSE_OPERATOR)
		log_line(LOG_INFO, "resumed");
	if (changed & DTSS_PAUSE_RESTORE)
		log_line(LOG_INFO, "%s",
			 reasons & DTSS_PAUSE_RESTORE ? PAUSE_RESTORE_TEXT :
							"finished waiting for the workers after the restore");
}

void api_cluster_resume(struct exchange *x)
{
	struct server *s = x->server;
	const uint32_t before = dtss_node_paused(s->node);
	const int rc = dtss_node_resume(s->node, s->now);

	if (before != dtss_node_paused(s->node))
		api_audit_add(x, "cluster.resume", "");
	if (rc < 0)
		reply_error(x, rc, "cannot resume the scheduler: %s", dtss_strerror(rc));
	else if (rc > 0)
		exchange_wait(x, 1, api_cluster_resume);
	else
		api_cluster_get(x);
}
