/* SPDX-License-Identifier: MIT */
#include "node/ops/schedule/schedule_rename.h"

#include "node/ops/flow/after_run.h"

#define RENAMES_VALUE "renames" /* for each rename, the oldest first: id, from, to and index */
#define RENAME_BYTES_MAX (8 + 3 * (DTSS_NAME_LEN_MAX + 5))

static struct node_bytes rename_value(const struct dtss_node *n, const char *name)
{
	const void *data;
	size_t len;

	return value_get(n->sched, name, &data, &len) == 0 ? (struct node_bytes){ data, len } :
							     (struct node_bytes){ NULL, 0 };
}

int schedule_rename_next(const struct dtss_node *n, struct schedule_rename *entry)
{
	const struct node_bytes log = rename_value(n, RENAMES_VALUE);
	struct wire_in in;

	if (entry->end >= log.len)
		return 0;
	in = wire_part((const uint8_t *)log.data + entry->end, log.len - entry->end);
	entry->id = wire_get64(&in);
	entry->from = wire_get_string(&in, DTSS_NAME_LEN_MAX);
	entry->to = wire_get_string(&in, DTSS_NAME_LEN_MAX);
	entry->index = wire_get_string(&in, DTSS_NAME_LEN_MAX);
	entry->end = log.len - in.left;
	return !in.failed;
}

const char *schedule_name_now(const struct dtss_node *n, const char *name, uint64_t id)
{
	for (struct schedule_rename entry = { 0 }; schedule_rename_next(n, &entry);)
		if (id < entry.id && strcmp(entry.from, name) == 0)
			name = entry.to;
	return name;
}

const char *schedule_name_awaited(const struct dtss_node *n, const char *name, uint64_t id)
{
	const char *current = schedule_name_now(n, name, id);

	if (current != name || schedule_find(n, name, &(size_t){ 0 }) != NULL)
		return current;
	for (struct schedule_rename entry = { 0 }; schedule_rename_next(n, &entry);)
		if (strcmp(entry.from, name) == 0 || strcmp(entry.from, current) == 0)
			current = entry.to;
	return current;
}

const char *schedule_name_index(const struct dtss_node *n, const char *name, uint64_t id)
{
	const char *index = name;

	for (struct schedule_rename entry = { 0 }; name != NULL && schedule_rename_next(n, &entry) && entry.id <= id;)
		if (strcmp(entry.to, name) == 0)
			index = entry.index;
	return index;
}

struct node_schedule *schedule_find_replaced(const struct dtss_node *n, const struct dtss_schedule *def, size_t *ret_at)
{
	struct node_schedule *one = schedule_find(n, def->name, ret_at);

	return one == NULL && def->renamed_from != NULL ? schedule_find(n, def->renamed_from, ret_at) : one;
}

/* Returns 1 if renamed_from has had its effect, so that a schedule with the former name is an unrelated one. */
static int rename_is_done(const struct dtss_node *n, const struct dtss_schedule *def,
			  const struct dtss_schedule *stored)
{
	for (struct schedule_rename entry = { 0 }; schedule_rename_next(n, &entry);)
		if (strcmp(entry.from, def->renamed_from) == 0 && strcmp(entry.to, def->name) == 0)
			return 1;
	return stored->renamed_from != NULL && strcmp(stored->renamed_from, def->renamed_from) == 0;
}

int schedule_rename_refuse(struct dtss_node *n, struct node_request *r, const struct dtss_schedule *def,
			   const struct node_schedule *old)
{
	const struct node_schedule *former =
		def->renamed_from != NULL ? schedule_find(n, def->renamed_from, &(size_t){ 0 }) : NULL;
	const char *expected;

	if (former == NULL || old == NULL || (former != old && rename_is_done(n, def, &old->plan.def)))
		return 0;
	if (former != old)
		expected = "a new name that is free, but both schedules exist; remove one of them";
	else if (old->plan.def.task_count == 0)
		expected = "a schedule that runs a workflow, not a single command";
	else if (signal_is_file(old->plan.def.signal))
		expected = "a schedule that watches no files, which would be reported again; keep the old name";
	else if (rename_value(n, RENAMES_VALUE).len > DTSS_VALUE_BYTES_MAX - RENAME_BYTES_MAX)
		expected = "no further rename, because the log of renames is full; keep the old name";
	else
		return 0;
	node_answer_invalid(n, r, "renamed_from", expected);
	return 1;
}

static int rename_log(struct dtss_node *n, struct dtss_time now, struct keep *k, const char *from, const char *to)
{
	const struct node_bytes log = rename_value(n, RENAMES_VALUE);
	uint8_t *bytes = keep_take(k, log.len + RENAME_BYTES_MAX);
	struct wire_out out = { bytes, log.len + RENAME_BYTES_MAX, log.len };

	if (bytes == NULL)
		return DTSS_E_NOMEM;
	if (log.data != NULL)
		memcpy(bytes, log.data, log.len);
	wire_put64(&out, snapshot_next_task(n->sched));
	wire_put_string(&out, from);
	wire_put_string(&out, to);
	wire_put_string(&out, schedule_name_index(n, from, UINT64_MAX));
	return node_engine_put(n, now, RENAMES_VALUE, bytes, out.len);
}

/* to NULL only deletes the value. */
static int rename_move(struct dtss_node *n, struct dtss_time now, struct keep *k, const char *kind, const char *from,
		       const char *to)
{
	char name[SCHEDULE_NAME_MAX];
	struct node_bytes value;
	int rc;

	schedule_value_name(name, kind, from);
	value = rename_value(n, name);
	if (value.data == NULL)
		return 0;
	value.data = keep_bytes(k, value.data, value.len);
	rc = k->failed ? DTSS_E_NOMEM : node_engine_put(n, now, name, NULL, 0);
	if (rc != 0 || to == NULL)
		return rc;
	schedule_value_name(name, kind, to);
	return node_engine_put(n, now, name, value.data, value.len);
}

void schedule_rename(struct dtss_node *n, struct dtss_time now, const char *from, const char *to)
{
	struct keep k;

	keep_init(&k, &n->mem);
	n->torn |= rename_move(n, now, &k, "schedule/", from, NULL) || rename_move(n, now, &k, "slots/", from, NULL) ||
		   rename_move(n, now, &k, "skips/", from, to) || rename_move(n, now, &k, "expect/", from, to) ||
		   rename_move(n, now, &k, "workflow/", from, to) || rename_move(n, now, &k, "former/", from, to) ||
		   rename_log(n, now, &k, from, to) || run_schedule_renamed(n, from, to);
	keep_fini(&k);
	after_run_outdate(n, from, INT64_MIN, INT64_MAX, NULL);
	schedule_fires_outdate(n, 0);
}
