/* SPDX-License-Identifier: MIT */
#include "node/access/audit_log.h"

#include <stdio.h>
#include <stdlib.h>
#include "codec/cut.h"
#include "core/driver.h"
#include "node/access/access.h"

/* The stored form of the audit trail. */
#define AUDIT_PREFIX "audit/"

void audit_chunk_name(char name[AUDIT_NAME_CAP], uint32_t log, uint64_t number)
{
	(void)snprintf(name, AUDIT_NAME_CAP, AUDIT_PREFIX "%u/%012llx", (unsigned)log, (unsigned long long)number);
}

int audit_chunk_open(const struct dtss_node *n, uint32_t log, uint64_t number, struct audit_mark *ret_before,
		     struct wire_in *ret_in)
{
	char name[AUDIT_NAME_CAP];
	const void *data;
	size_t len;

	audit_chunk_name(name, log, number);
	if (value_get(n->sched, name, &data, &len) != 0 || len < AUDIT_CHUNK_HEAD)
		return DTSS_E_CORRUPT;
	*ret_in = wire_part(data, len);
	if (wire_get8(ret_in) != AUDIT_FORMAT)
		return DTSS_E_VERSION;
	ret_before->id = wire_get64(ret_in);
	ret_before->wall_ns = (int64_t)wire_get64(ret_in);
	return 0;
}

static void audit_text_put(struct wire_out *out, const char *text, size_t len_max)
{
	char *to = (char *)out->buf + out->len;

	DTSS_ASSERT(out->len + len_max < out->cap);
	cut_text(to, len_max + 1, text != NULL ? text : "");
	out->len += strlen(to) + 1;
}

static const char *audit_text_get(struct wire_in *in)
{
	const uint8_t *end = memchr(in->p, 0, in->left);

	return (const char *)wire_take(in, end != NULL ? (size_t)(end - in->p) + 1 : in->left + 1);
}

void audit_entry_encode(struct wire_out *out, const struct dtss_audit_entry *entry)
{
	wire_put8(out, entry->log);
	wire_put64(out, entry->id);
	wire_put64(out, (uint64_t)entry->wall_ns);
	wire_put64(out, entry->task);
	audit_text_put(out, entry->action, DTSS_NAME_LEN_MAX);
	audit_text_put(out, entry->actor, DTSS_NAME_LEN_MAX);
	audit_text_put(out, entry->address, DTSS_NAME_LEN_MAX);
	audit_text_put(out, entry->detail, DTSS_NAME_LEN_MAX);
	audit_text_put(out, entry->object, DTSS_AUDIT_OBJECT_LEN_MAX);
}

int audit_entry_decode(struct wire_in *in, struct dtss_audit_entry *ret_entry)
{
	if (in->left == 0)
		return 0;
	memset(ret_entry, 0, sizeof *ret_entry);
	ret_entry->log = wire_in_range(in, wire_get8(in), 1, DTSS_AUDIT_LOG_END - 1);
	ret_entry->id = wire_get64(in);
	ret_entry->wall_ns = (int64_t)wire_get64(in);
	ret_entry->task = wire_get64(in);
	ret_entry->action = audit_text_get(in);
	ret_entry->actor = audit_text_get(in);
	ret_entry->address = audit_text_get(in);
	ret_entry->detail = audit_text_get(in);
	ret_entry->object = audit_text_get(in);
	return in->failed ? DTSS_E_CORRUPT : 1;
}

/* Times can go back when the clock is set, or when another scheduler leads. */
void audit_mark_raise(struct audit_mark *mark, const struct dtss_audit_entry *entry)
{
	mark->id = entry->id;
	if (mark->wall_ns < entry->wall_ns)
		mark->wall_ns = entry->wall_ns;
}

static void audit_load_chunk(struct node_audit *a, const char *name, size_t len)
{
	char *end;
	unsigned long index = strtoul(name + strlen(AUDIT_PREFIX), &end, 10);
	struct audit_log *log;
	uint64_t number;

	if (index < 1 || index >= DTSS_AUDIT_LOG_END || *end != '/')
		return;
	log = &a->logs[index];
	number = strtoull(end + 1, NULL, 16);
	if (log->first == 0 || number < log->first)
		log->first = number;
	if (number > log->last)
		log->last = number;
	log->bytes += len;
}

static void audit_load_newest(struct dtss_node *n, uint32_t index)
{
	struct audit_log *log = &n->audit->logs[index];
	struct dtss_audit_entry entry;
	struct wire_in in;
	int rc = audit_chunk_open(n, index, log->last, &log->newest, &in);

	if (rc == 0)
		while ((rc = audit_entry_decode(&in, &entry)) == 1)
			audit_mark_raise(&log->newest, &entry);
	log->sealed = rc < 0;
	if (n->audit->last_id < log->newest.id)
		n->audit->last_id = log->newest.id;
}

void audit_load(struct dtss_node *n)
{
	struct node_audit *a = n->audit;
	const char *name = NULL;
	const void *data;
	size_t len;

	if (a->loaded)
		return;
	a->loaded = 1;
	a->last_id = 0;
	memset(a->logs, 0, sizeof a->logs);
	while (value_after(n->sched, name, &name, &data, &len) == 0)
		if (strncmp(name, AUDIT_PREFIX, strlen(AUDIT_PREFIX)) == 0)
			audit_load_chunk(a, name, len);
	for (uint32_t index = 1; index < DTSS_AUDIT_LOG_END; index++)
		if (a->logs[index].last != 0)
			audit_load_newest(n, index);
}
