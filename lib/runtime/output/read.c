/* SPDX-License-Identifier: MIT */
#include <stdlib.h>
#include <string.h>
#include "runtime/output/output.h"

/* Reads the logs and the emitted values of any job. */

void hub_keep_values(struct hub_ask *ask, const struct dtss_answer *answer)
{
	const struct dtss_values_page *from = answer->u.values;
	struct dtss_values_page *page = malloc(sizeof *page + from->len);

	if (page != NULL) {
		*page = *from;
		page->data = (const char *)(page + 1);
	}
	if (page != NULL && from->len > 0)
		memcpy(page + 1, from->data, from->len);
	*(struct dtss_values_page **)ask->out = page;
}

int hub_values(struct hub *h, const struct dtss_values_read *read, struct dtss_values_page **ret_page, char *message)
{
	struct hub_ask ask = { .keep = hub_keep_values, .out = ret_page, .message = message };
	int rc;

	ask.request.u.values = read;
	rc = hub_ask(h, &ask, DTSS_REQUEST_VALUES);
	return rc == 0 && *ret_page == NULL ? DTSS_E_NOMEM : rc;
}

void hub_values_free(struct dtss_values_page *page)
{
	free(page);
}

int hub_read_log(struct hub *h, uint64_t task, uint32_t attempt, uint32_t stream, uint64_t offset,
		 struct hub_text *ret_text, char *message)
{
	struct hub_ask ask = { .keep = hub_keep_log, .out = ret_text, .message = message };

	ask.request.u.log_read.task.v = task;
	ask.request.u.log_read.attempt = attempt;
	ask.request.u.log_read.chunk =
		(struct dtss_log_chunk){ .stream = stream, .offset = offset, .len = sizeof ret_text->text };
	return hub_ask(h, &ask, DTSS_REQUEST_LOG_READ);
}
