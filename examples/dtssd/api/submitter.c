/* SPDX-License-Identifier: MIT */
#include "dtssd/api/submitter.h"

#include <ctype.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include "dtssd/api/lease_text.h"

#define STORE_DIGITS ((size_t)2 * DTSS_IDENTITY_LEN)

/* Returns the identity of the store that has the task, or NULL if its cell is unknown. It may point into info. */
static const uint8_t *store_of(const struct server *s, dtss_task_id task, struct dtss_node_info *info)
{
	if (DTSS_TASK_CELL(task.v) != s->sched->cell)
		return dtss_node_cell_identity(s->node, (uint32_t)DTSS_TASK_CELL(task.v));
	dtss_node_info(s->node, info);
	return info->identity;
}

static int is_attempt(const struct dtss_submitter *submitter)
{
	return submitter->task.v != 0 && submitter->task.v <= DTSS_TASK_ID_MAX && submitter->fence != 0;
}

/* These two return 1 if the attempt belongs to this store or to another cell's, 0 if it does not, and -1 for a malformed text. */

static int read_lease(const struct server *s, const char *text, struct dtss_submitter *ret)
{
	struct dtss_node_info info = { .size = sizeof info };
	const uint8_t *identity;

	if (lease_attempt(text, &ret->task, &ret->fence) != 0 || !is_attempt(ret))
		return -1;
	identity = store_of(s, ret->task, &info);
	return identity && lease_is_of_store(text, identity);
}

static int read_attempt(const struct server *s, const char *text, struct dtss_submitter *ret)
{
	struct dtss_node_info info = { .size = sizeof info };
	char task[20], fence[20], store[STORE_DIGITS + 1], actual[sizeof store];
	const uint8_t *identity;
	int end = 0;

	(void)sscanf(text, "task=%19[0-9]; fence=%19[0-9]; store=%32[0-9a-fA-F]%n", task, fence, store, &end);
	if (end == 0 || text[end] || strlen(store) != STORE_DIGITS)
		return -1;
	ret->task.v = strtoull(task, NULL, 10);
	ret->fence = strtoull(fence, NULL, 10);
	if (!is_attempt(ret))
		return -1;
	identity = store_of(s, ret->task, &info);
	return identity && strcasecmp(store, text_hex(actual, identity, DTSS_IDENTITY_LEN)) == 0;
}

/* Decodes %XX, because a header cannot hold every name. Returns 0, or -1 if the text is no valid name. */
static int read_step(const char *text, char ret_step[SUBMITTER_STEP_CAP])
{
	size_t len = 0;

	for (; *text && len < DTSS_NAME_LEN_MAX; len++) {
		if (*text != '%') {
			ret_step[len] = *text++;
			continue;
		}
		if (!isxdigit((unsigned char)text[1]) || !isxdigit((unsigned char)text[2]))
			return -1;
		ret_step[len] = (char)strtoul((const char[]){ text[1], text[2], '\0' }, NULL, 16);
		text += strlen("%XX");
	}
	ret_step[len] = '\0';
	return len > 0 && strlen(ret_step) == len && !*text ? 0 : -1;
}

static int refuse(struct exchange *x, const char *header, const char *expected)
{
	reply_field(x, DTSS_E_INVALID, header, expected);
	return -1;
}

int submitter_read(struct exchange *x, struct dtss_submitter *ret_submitter, char ret_step[SUBMITTER_STEP_CAP])
{
	const char *lease = exchange_header(x, LEASE_HEADER), *attempt = exchange_header(x, SUBMITTER_HEADER);
	const char *detach = exchange_header(x, DETACH_HEADER), *step = exchange_header(x, STEP_HEADER);
	const char *durable = exchange_header(x, DURABLE_HEADER);
	int is_ours = 0;

	if (detach && strcmp(detach, "1") != 0)
		return refuse(x, DETACH_HEADER, "1");
	if (durable && (strcmp(durable, "1") != 0 || (!lease && !attempt)))
		return refuse(x, DURABLE_HEADER, "1, together with " LEASE_HEADER " or " SUBMITTER_HEADER);
	if (lease && attempt)
		return refuse(x, SUBMITTER_HEADER, "either this header or " LEASE_HEADER);
	if (lease && (is_ours = read_lease(x->server, lease, ret_submitter)) < 0)
		return refuse(x, LEASE_HEADER, "the member \"lease\" from POST /leases");
	if (attempt && (is_ours = read_attempt(x->server, attempt, ret_submitter)) < 0)
		return refuse(x, SUBMITTER_HEADER, "task=$DTSS_TASK; fence=$DTSS_FENCE; store=$DTSS_TASK_STORE");
	if (step && !lease && !attempt)
		return refuse(x, STEP_HEADER, "no such header without " LEASE_HEADER " or " SUBMITTER_HEADER);
	if (step && read_step(step, ret_step) != 0)
		return refuse(x, STEP_HEADER, "a percent-encoded name of 1 to 255 bytes");
	ret_submitter->step = step ? ret_step : NULL;
	ret_submitter->durable = durable != NULL;
	if (!is_ours)
		*ret_submitter = (struct dtss_submitter){ 0 };
	ret_submitter->detach = detach != NULL;
	return 0;
}
