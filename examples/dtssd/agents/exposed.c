/* SPDX-License-Identifier: MIT */
#include "dtssd/agents/exposed.h"

#include <stdio.h>
#include <string.h>
#include "dtssd/agents/mail.h"

/* dtss up gives its token to the tasks of its own worker on purpose. */
static int is_exposed(const struct server *s, const struct dtss_worker_view *worker)
{
	if (worker->status == DTSS_WORKER_OFFLINE || (s->own_agent && strcmp(worker->name, s->own_agent) == 0))
		return 0;
	return mail_is_exposed(s->mail, worker);
}

const char *exposed_workers_warning(const struct server *s, const struct dtss_principal *principal,
				    char text[EXPOSED_WARNING_CAP])
{
	struct dtss_sched *sched = dtss_node_sched(s->node);
	struct dtss_worker_view worker = { 0 };
	size_t count = 0, len;

	if (!sched || s->standby)
		return NULL;
	if (principal && (principal->role == DTSS_ROLE_SUBMITTER || principal->role == DTSS_ROLE_WORKER))
		return NULL;
	len = (size_t)sprintf(text, "tasks can read the token of these workers");
	while (dtss_sched_worker_next(sched, worker.name, &worker) == 0)
		if (is_exposed(s, &worker) && ++count <= EXPOSED_NAMES_MAX)
			len += (size_t)sprintf(text + len, "%s %s", count == 1 ? ":" : ",", worker.name);
	if (count > EXPOSED_NAMES_MAX)
		len += (size_t)sprintf(text + len, " (%zu in all)", count);
	snprintf(text + len, EXPOSED_WARNING_CAP - len,
		 "; on each, run sudo dtss-agent --install again, or start the agent as root with --user NAME");
	return count > 0 ? text : NULL;
}
