/* SPDX-License-Identifier: MIT */
#include <stdio.h>
#include <string.h>
#include "codec/body/queue_policy.h"
#include "node/access/audit_log.h"
#include "node/access/access.h"

/* The audit entries of queue.set and limit.set list the new values, such as "concurrency 4, rate none". */

#define SHARE_DETAIL_CAP ((size_t)2 * DTSS_NAME_LEN_MAX)

static void share_note(char detail[SHARE_DETAIL_CAP], const char *name, const char *value)
{
	const size_t len = strlen(detail);

	(void)snprintf(detail + len, SHARE_DETAIL_CAP - len, "%s%.64s %.255s", len > 0 ? ", " : "", name, value);
}

static void share_note_number(char detail[SHARE_DETAIL_CAP], const char *name, uint64_t number)
{
	char value[24] = "none";

	if (number != 0)
		(void)snprintf(value, sizeof value, "%llu", (unsigned long long)number);
	share_note(detail, name, value);
}

static void share_note_rate(char detail[SHARE_DETAIL_CAP], uint64_t count, uint64_t period_ms, uint64_t burst)
{
	char value[72] = "none";

	if (count != 0)
		(void)snprintf(value, sizeof value, "%llu/%llums:%llu", (unsigned long long)count,
			       (unsigned long long)period_ms, (unsigned long long)(burst != 0 ? burst : 1));
	share_note(detail, "rate", value);
}

static void share_note_policy(char detail[SHARE_DETAIL_CAP], const struct dtss_queue_policy *policy)
{
	char value[24];

	for (int rule = 0; rule < QUEUE_RULES; rule++) {
		(void)snprintf(value, sizeof value, "%lld", (long long)policy->values[rule]);
		if (queue_policy_has(policy, rule))
			share_note(detail, queue_rule_name(rule), rule == DTSS_QUEUE_FAIR_BY_OWNER ? "owner" : value);
		else if (policy->remove >> rule & 1)
			share_note(detail, queue_rule_name(rule), "none");
	}
}

static void share_describe_queue(char detail[SHARE_DETAIL_CAP], struct dtss_audit_entry *entry,
				 const struct dtss_queue_settings *s)
{
	entry->object = s->queue;
	if ((s->fields & ~(uint64_t)DTSS_SHARE_REMOVE) == DTSS_SHARE_PAUSED)
		entry->action = s->paused ? "queue.pause" : "queue.resume";
	else if (s->fields & DTSS_SHARE_PAUSED)
		share_note(detail, "paused", s->paused ? "true" : "false");
	if (s->fields & DTSS_SHARE_CONCURRENCY)
		share_note_number(detail, "concurrency", s->concurrency);
	if (s->fields & DTSS_SHARE_RATE)
		share_note_rate(detail, s->rate_count, s->rate_period_ms, s->rate_burst);
	if (s->fields & DTSS_SHARE_MAX_WAITING)
		share_note_number(detail, "max_waiting", s->max_waiting);
	if (s->fields & DTSS_SHARE_WEIGHT)
		share_note_number(detail, "weight", s->weight);
	share_note_policy(detail, &s->policy);
}

static void share_describe_limit(char detail[SHARE_DETAIL_CAP], struct dtss_audit_entry *entry,
				 const struct dtss_limit_settings *s)
{
	entry->object = s->key;
	if (s->fields & DTSS_SHARE_CONCURRENCY)
		share_note_number(detail, "concurrency", s->concurrency);
	if (s->fields & DTSS_SHARE_RATE)
		share_note_rate(detail, s->rate_count, s->rate_period_ms, s->rate_burst);
	if (s->fields & DTSS_SHARE_SHARED)
		share_note(detail, "shared", s->shared ? "true" : "false");
	if (s->owner != NULL)
		share_note(detail, "owner", s->owner);
}

void audit_describe_share(struct node_request *r, struct dtss_audit_entry *entry, const struct dtss_request *request)
{
	struct dtss_queue_settings queue;
	struct dtss_limit_settings limit;
	char detail[SHARE_DETAIL_CAP] = "";

	if (request->type == DTSS_REQUEST_QUEUE_SET) {
		if (request->u.queue_settings != NULL &&
		    size_import(&queue, sizeof queue, request->u.queue_settings) == 0)
			share_describe_queue(detail, entry, &queue);
	} else if (request->u.limit_settings != NULL &&
		   size_import(&limit, sizeof limit, request->u.limit_settings) == 0) {
		share_describe_limit(detail, entry, &limit);
	}
	entry->detail = keep_string(&r->keep, detail);
}
