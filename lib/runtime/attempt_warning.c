/* SPDX-License-Identifier: MIT */
#include <stdlib.h>
#include <string.h>
#include "codec/cut.h"
#include "runtime/impl.h"

/* The warnings of running attempts. They wait in one list, which the number of slots bounds, until their outcome is reported. */

int hub_attempt_warning_add(struct hub *h, uint64_t fence, uint32_t reason, const char *argument)
{
	struct hub_attempt_warning **link = &h->attempt_warnings;
	size_t count = 0;

	for (; *link != NULL; link = &(*link)->next) {
		if ((*link)->fence == fence && (*link)->reason == reason)
			return 0;
		count += (*link)->fence == fence;
	}
	if (count == DTSS_OUTCOME_WARNINGS_MAX)
		return DTSS_E_FULL;
	*link = malloc(sizeof **link);
	if (*link == NULL)
		return DTSS_E_NOMEM;
	**link = (struct hub_attempt_warning){ .fence = fence, .reason = reason };
	cut_text((*link)->argument, sizeof(*link)->argument, argument != NULL ? argument : "");
	return 0;
}

int hub_warn(struct hub *h, uint64_t fence, uint32_t reason, const char *argument)
{
	int rc;

	if (dtss_warning_bit(reason) == 0)
		return DTSS_E_INVALID;
	if (hub_enter(h) < 0)
		return DTSS_E_CLOSED;
	rc = hub_attempt_warning_add(h, fence, reason, argument);
	pthread_mutex_unlock(&h->lock);
	return rc;
}

void hub_attempt_warnings_attach(struct hub *h, struct hub_end *end)
{
	struct hub_attempt_warning **link = &h->attempt_warnings, *own = NULL, *w;
	struct dtss_typed_outcome o = { .size = sizeof o };
	char text[sizeof end->detail], detail[sizeof end->detail];

	dtss_outcome_unpack(&end->outcome, &o, text);
	while ((w = *link) != NULL) {
		if (w->fence != end->fence) {
			link = &w->next;
			continue;
		}
		if (o.warning_count < DTSS_OUTCOME_WARNINGS_MAX)
			o.warnings[o.warning_count++] = (struct dtss_outcome_warning){ w->reason, w->argument };
		*link = w->next;
		w->next = own;
		own = w;
	}
	/* A declined attempt has not run. The message may point into end->detail, so the new detail is packed elsewhere. */
	if (own != NULL && o.circumstance != DTSS_CIRCUMSTANCE_DECLINED &&
	    dtss_outcome_pack(&o, &end->outcome, detail) == 0)
		end->outcome.detail = memcpy(end->detail, detail, strlen(detail) + 1);
	hub_attempt_warnings_free(own);
}

void hub_attempt_warnings_free(struct hub_attempt_warning *list)
{
	for (struct hub_attempt_warning *next; list != NULL; list = next) {
		next = list->next;
		free(list);
	}
}
