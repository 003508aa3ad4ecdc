/* SPDX-License-Identifier: MIT */
#include <stdio.h>
#include <string.h>
#include "base/sort.h"
#include "base/text.h"
#include "codec/scope.h"
#include "node/kernel/cluster/gate.h"
#include "node/ops/flow/after_run.h"
#include "node/ops/schedule/schedule_notify.h"
#include "node/ops/schedule/schedule_rename.h"

/* The runs that the leader has in memory: the active ones, and those whose records have yet to be written. */

#define RUNS_VALUE "runs" /* the number of records, and a byte that is 1 once the upgrade has finished */
#define RUNS_VALUE_BYTES 9
#define RUN_KIND "run/"

static int table_has_name(const void *item, const void *name)
{
	return strcmp(((const struct node_run *)item)->record.run.name, name) == 0;
}

static int table_has_line(const void *item, const void *key)
{
	const struct dtss_run *a = &((const struct node_run *)item)->record.run, *b = key;

	return text_same(a->schedule, b->schedule) && text_same(a->owner, b->owner);
}

struct node_run *run_find(const struct dtss_node *n, const char *name)
{
	return map_find(&n->ops->runs.names, scope_hash(name), table_has_name, name);
}

struct node_run *run_line(const struct dtss_node *n, const char *schedule, const char *owner)
{
	const struct dtss_run key = { .schedule = schedule, .owner = owner };

	return map_find(&n->ops->runs.lines, scope_hash(schedule), table_has_line, &key);
}

int node_runs_are_queued(const struct dtss_node *n)
{
	size_t cursor = 0;
	void *first;

	while (map_next(&n->ops->runs.lines, &cursor, &first))
		for (const struct node_run *entry = first; entry != NULL; entry = run_line_next(first, entry))
			if (entry->record.run.state == DTSS_RUN_QUEUED)
				return 1;
	return 0;
}

void run_note_change(struct dtss_node *n, const char *name)
{
	struct node_runs *all = &n->ops->runs;

	all->changes[all->change_count++ % RUN_CHANGES_MAX] = scope_hash(name);
}

int run_has_changed(const struct dtss_node *n, const char *name, uint64_t since)
{
	const struct node_runs *all = &n->ops->runs;
	const uint64_t hash = scope_hash(name);

	if (all->change_count - since > RUN_CHANGES_MAX)
		return 1;
	for (; since < all->change_count; since++)
		if (all->changes[since % RUN_CHANGES_MAX] == hash)
			return 1;
	return 0;
}

/* ---- adding and removing ---- */

void run_free(struct dtss_node *n, struct node_run *entry)
{
	keep_fini(&entry->keep);
	n->mem.release(n->mem.ctx, entry, sizeof *entry);
}

struct node_run *run_new(struct dtss_node *n, const struct dtss_run *run)
{
	struct node_runs *all = &n->ops->runs;
	struct node_run *entry = n->mem.alloc(n->mem.ctx, sizeof *entry);

	if (entry == NULL)
		return NULL;
	memset(entry, 0, sizeof *entry);
	keep_init(&entry->keep, &n->mem);
	run_keep(&entry->keep, &entry->record.run, run);
	if (run->schedule != NULL) /* It may have been renamed since the record was written or read. */
		entry->record.run.schedule = keep_string(&entry->keep, schedule_name_now(n, run->workflow, run->id));
	if (!entry->keep.failed && map_reserve(&all->names, &n->mem, 1) == 0 &&
	    map_reserve(&all->lines, &n->mem, 1) == 0)
		return entry;
	run_free(n, entry);
	return NULL;
}

static void table_touch(struct node_runs *all, struct node_run *entry)
{
	if (entry->is_dirty)
		return;
	entry->is_dirty = 1;
	entry->next_dirty = all->dirty;
	all->dirty = entry;
}

static void table_join_line(struct dtss_node *n, struct node_run *entry)
{
	const struct dtss_run *run = &entry->record.run;
	struct node_run *first;

	if (run->schedule == NULL || !run_is_active(run))
		return;
	first = run_line(n, run->schedule, run->owner);
	entry->next = first != NULL ? first : entry;
	entry->prev = first != NULL ? first->prev : entry;
	entry->prev->next = entry->next->prev = entry;
	if (first == NULL)
		map_insert(&n->ops->runs.lines, scope_hash(run->schedule), entry);
}

static void table_leave_line(struct dtss_node *n, struct node_run *entry)
{
	const struct dtss_run *run = &entry->record.run;
	struct map *lines = &n->ops->runs.lines;

	if (run_line(n, run->schedule, run->owner) == entry) {
		map_remove(lines, scope_hash(run->schedule), entry);
		if (entry->next != entry)
			map_insert(lines, scope_hash(run->schedule), entry->next);
	}
	entry->prev->next = entry->next;
	entry->next->prev = entry->prev;
	entry->next = entry->prev = NULL;
}

/* A run that is not active is in the table only while it is dirty. */
static void table_remove_finished(struct dtss_node *n, struct node_run *entry)
{
	struct node_run **link = &n->ops->runs.dirty;

	while (entry->is_dirty && *link != entry)
		link = &(*link)->next_dirty;
	if (entry->is_dirty)
		*link = entry->next_dirty;
	map_remove(&n->ops->runs.names, scope_hash(entry->record.run.name), entry);
	run_free(n, entry);
}

static void table_outdate_waits(struct dtss_node *n, const struct dtss_run *run)
{
	after_run_outdate(n, run->schedule, run->scheduled_ns, run->scheduled_ns, run);
}

void run_insert(struct dtss_node *n, struct node_run *entry, int is_new)
{
	struct node_runs *all = &n->ops->runs;
	const char *name = entry->record.run.name;
	struct node_run *old = run_find(n, name);

	DTSS_ASSERT(old == NULL || !run_is_active(&old->record.run));
	if (old != NULL)
		table_remove_finished(n, old);
	map_insert(&all->names, scope_hash(name), entry);
	entry->record.turn = snapshot_seq(n->sched);
	entry->is_changed = 1;
	table_join_line(n, entry);
	table_touch(all, entry);
	table_outdate_waits(n, &entry->record.run);
	if (!is_new || entry->record.run.flags & DTSS_RUN_UPGRADED)
		run_note_change(n, name);
	all->count += (uint64_t)is_new - (entry->is_deleted && all->count > 0);
	all->must_save |= is_new || entry->is_deleted;
	n->dirty = 1;
}

int run_set_flag(struct dtss_node *n, const struct dtss_run *run, uint32_t flag)
{
	struct node_run *entry = run_find(n, run->name);

	if (entry == NULL && (entry = run_new(n, run)) != NULL)
		run_insert(n, entry, 0);
	if (entry == NULL)
		return DTSS_E_NOMEM;
	if (entry->record.run.id == run->id)
		entry->record.run.flags |= flag;
	entry->is_changed = 1;
	table_touch(&n->ops->runs, entry);
	return 0;
}

static int table_rename(struct dtss_node *n, struct node_run *entry, const char *to)
{
	const char *name = keep_string(&entry->keep, to);

	if (name == NULL || map_reserve(&n->ops->runs.lines, &n->mem, 1) != 0)
		return DTSS_E_NOMEM;
	if (entry->next != NULL)
		table_leave_line(n, entry);
	entry->record.run.schedule = name;
	table_join_line(n, entry);
	return 0;
}

/* A line moves from its head, which keeps its order. */
int run_schedule_renamed(struct dtss_node *n, const char *from, const char *to)
{
	size_t cursor = 0;
	void *item;
	int rc = 0;

	while (rc == 0 && map_next(&n->ops->runs.names, &cursor, &item)) {
		struct node_run *entry = item;

		while (rc == 0 && text_same(entry->record.run.schedule, from))
			rc = table_rename(n, entry->next != NULL ? run_line(n, from, entry->record.run.owner) : entry,
					  to);
	}
	return rc;
}

/* ---- before a batch ---- */

/* S43: queued runs start in their order, as long as their schedule has room for them. */
static void table_start_next(struct dtss_node *n, struct dtss_time now, const struct dtss_run *of)
{
	struct node_run *first = run_line(n, of->schedule, of->owner), *entry;
	uint64_t room = run_limit(n, of);

	for (entry = first; entry != NULL && room > 0; entry = run_line_next(first, entry))
		room -= entry->record.run.state == DTSS_RUN_RUNNING;
	for (entry = first; entry != NULL && room > 0; entry = run_line_next(first, entry)) {
		struct dtss_run *run = &entry->record.run;

		if (run->state != DTSS_RUN_QUEUED || run_is_paused(n, run))
			continue;
		room--;
		run->state = DTSS_RUN_RUNNING;
		run->started_ns = now.wall_ns;
		if (run->tries == 1)
			run->first_started_ns = now.wall_ns;
		entry->is_changed = 1;
		table_touch(&n->ops->runs, entry);
	}
}

/* A schedule that was handed over has a line for each of its owners. */
void run_schedule_changed(struct dtss_node *n, struct dtss_time now, const char *schedule, int pauses)
{
	size_t cursor = 0;
	void *line;

	while (map_next(&n->ops->runs.lines, &cursor, &line)) {
		struct node_run *first = line;

		if (strcmp(first->record.run.schedule, schedule) != 0)
			continue;
		for (struct node_run *entry = first; entry != NULL; entry = run_line_next(first, entry)) {
			struct dtss_run *run = &entry->record.run;
			const int waits = pauses ? run->state == DTSS_RUN_QUEUED : run_is_paused(n, run);

			if (waits == !!(run->flags & DTSS_RUN_PAUSED))
				continue;
			run->flags ^= DTSS_RUN_PAUSED;
			entry->is_changed = 1;
			table_touch(&n->ops->runs, entry);
		}
		table_start_next(n, now, &first->record.run);
	}
}

static void table_finish(struct dtss_node *n, struct dtss_time now, struct node_run *entry)
{
	struct dtss_run *run = &entry->record.run;

	run->state = run_outcome(run);
	run->flags &= ~(uint32_t)DTSS_RUN_PAUSED;
	run->finished_ns = now.wall_ns;
	if (run->first_finished_ns == 0)
		run->first_finished_ns = now.wall_ns;
	entry->is_changed = entry->is_unreported = 1;
	if (entry->next == NULL)
		return;
	table_leave_line(n, entry);
	table_start_next(n, now, run);
}

static int table_write_active(struct dtss_node *n, struct dtss_time now, const struct node_run *entry)
{
	const size_t len = run_record_encode(&entry->record, NULL, 0);
	char name[SCHEDULE_NAME_MAX];
	void *bytes;
	int rc;

	schedule_value_name(name, RUN_KIND, entry->record.run.name);
	if (!run_is_active(&entry->record.run)) {
		rc = node_engine_put(n, now, name, NULL, 0);
		return rc == DTSS_E_NOT_FOUND ? 0 : rc;
	}
	bytes = n->mem.alloc(n->mem.ctx, len);
	if (bytes == NULL)
		return DTSS_E_NOMEM;
	rc = node_engine_attach(n, now, name, bytes, run_record_encode(&entry->record, bytes, len));
	n->mem.release(n->mem.ctx, bytes, len);
	return rc;
}

static void table_decide(struct dtss_node *n, struct dtss_time now, struct node_run *entry)
{
	struct dtss_run *run = &entry->record.run;
	struct group_state group = { 0 };

	if (!run_is_active(run))
		return;
	if (group_state_get(n->sched, run->name, &group) == 0)
		run_take_counts(run, &group);
	if (group.has_warnings && !(run->flags & DTSS_RUN_WARNINGS)) {
		run->flags |= DTSS_RUN_WARNINGS;
		entry->is_changed = 1;
	}
	if (!group.is_busy && !group_is_followed(n->sched, run->name))
		table_finish(n, now, entry);
}

/* It can be repeated after an error. */
static int table_write(struct dtss_node *n, struct dtss_time now, struct node_run *entry)
{
	const struct dtss_run *run = &entry->record.run;
	const uint8_t gate = run_group(run).run;
	struct group_state group;
	int rc = 0;

	if (group_state_get(n->sched, run->name, &group) == 0 &&
	    (group.run != gate || (gate != GROUP_RUN_NONE && !group.closed))) {
		group.run = gate;
		group.closed = 1;
		rc = run_put_group(n, now, run->name, &group);
	}
	if (rc == 0 && entry->is_changed && (rc = table_write_active(n, now, entry)) == 0)
		rc = run_archive(n, now, entry);
	if (entry->is_changed)
		table_outdate_waits(n, run);
	entry->is_changed &= rc < 0;
	if (rc >= 0 && entry->is_unreported)
		rc = schedule_run_ended(n, now, run);
	entry->is_unreported &= rc < 0;
	return rc;
}

/* Such a run waits for a process to stop or for a retry's dependents, and no change of its group will announce that. */
static int table_is_draining(const struct dtss_run *run)
{
	for (uint32_t state = DTSS_TASK_BLOCKED; state < DTSS_TASK_SUCCEEDED; state++)
		if (run->tasks[state] > 0)
			return 0;
	return run_is_active(run);
}

/* A store that has only had groups is marked too, so that no later leader searches it for runs without records (data 0.3). */
static int table_save(struct dtss_node *n, struct dtss_time now)
{
	struct node_runs *all = &n->ops->runs;
	uint8_t bytes[RUNS_VALUE_BYTES];

	if (!all->must_save && (all->was_saved || !node_runs_ready(n) || group_total(n->sched) == 0))
		return 0;
	wire_add8(wire_add64(bytes, all->count), all->state == RUNS_READY);
	if (node_engine_attach(n, now, RUNS_VALUE, bytes, sizeof bytes) != 0)
		return DTSS_E_NOMEM;
	all->must_save = 0;
	all->was_saved = 1;
	return 0;
}

int node_runs_flush(struct dtss_node *n, struct dtss_time now)
{
	struct node_runs *all = &n->ops->runs;
	struct node_run *entry, **link = &all->dirty;
	const char *name;

	for (size_t at = 0; all->names.count > 0 && (name = group_next_changed_run(n->sched, &at)) != NULL;)
		if ((entry = run_find(n, name)) != NULL)
			table_touch(all, entry);
	for (entry = all->dirty; entry != NULL; entry = entry->next_dirty)
		table_decide(n, now, entry);
	while ((entry = *link) != NULL) {
		if (table_write(n, now, entry) < 0)
			return DTSS_E_NOMEM;
		if (table_is_draining(&entry->record.run)) {
			link = &entry->next_dirty;
			continue;
		}
		*link = entry->next_dirty;
		entry->is_dirty = 0;
		if (!run_is_active(&entry->record.run))
			table_remove_finished(n, entry);
	}
	return table_save(n, now);
}

/* ---- the life of the engine ---- */

int node_runs_ready(struct dtss_node *n)
{
	struct node_runs *all = &n->ops->runs;

	if (all->state == RUNS_OFF && n->store_info.reserved & DTSS_STORE_HAS_ARCHIVE)
		all->state = group_total(n->sched) == 0 ? RUNS_READY : RUNS_UPGRADING;
	return all->state == RUNS_READY;
}

int node_runs_refuse(struct dtss_node *n, struct node_request *r)
{
	if (node_runs_ready(n))
		return 0;
	node_answer_error(n, r, DTSS_E_UNSUPPORTED, "runs",
			  n->ops->runs.state == RUNS_UPGRADING ?
				  "a completed upgrade; the stored runs are getting their records, so try again soon" :
				  "a store that supports the operation SCAN");
	return 1;
}

static int table_before(const void *a, const void *b)
{
	return ((const struct node_run *)a)->record.turn < ((const struct node_run *)b)->record.turn;
}

static int table_load_run(struct dtss_node *n, const void *data, size_t len)
{
	struct run_record *record;
	struct node_run *entry;
	const int rc = run_record_decode(data, len, &n->mem, &record);

	if (rc < 0)
		return rc;
	entry = run_new(n, &record->run);
	if (entry != NULL) {
		entry->record.turn = record->turn;
		map_insert(&n->ops->runs.names, scope_hash(record->run.name), entry);
		table_touch(&n->ops->runs, entry);
	}
	block_free(record, &n->mem);
	return entry != NULL ? 0 : DTSS_E_NOMEM;
}

int node_runs_load(struct dtss_node *n)
{
	struct node_runs *all = &n->ops->runs;
	const char *name = NULL;
	const uint8_t *bytes;
	const void *data;
	size_t len;
	int rc = 0;

	if (value_get(n->sched, RUNS_VALUE, &data, &len) != 0) {
		(void)node_runs_ready(n);
		return 0;
	}
	if (len != RUNS_VALUE_BYTES)
		return DTSS_E_VERSION;
	bytes = data;
	all->count = wire_next64(&bytes);
	all->state = wire_next8(&bytes) ? RUNS_READY : RUNS_UPGRADING;
	all->was_saved = 1;
	while (rc == 0 && value_after(n->sched, name, &name, &data, &len) == 0)
		if (strncmp(name, RUN_KIND, strlen(RUN_KIND)) == 0)
			rc = table_load_run(n, data, len);
	if (rc == 0)
		rc = map_reserve(&all->lines, &n->mem, all->names.count);
	all->dirty = sort_list(all->dirty, offsetof(struct node_run, next_dirty), table_before);
	for (struct node_run *entry = all->dirty; rc == 0 && entry != NULL; entry = entry->next_dirty)
		table_join_line(n, entry);
	if (rc != 0)
		node_runs_drop(n);
	return rc;
}

void node_runs_drop(struct dtss_node *n)
{
	struct node_runs *all = &n->ops->runs;
	size_t cursor = 0;
	void *entry;

	while (map_next(&all->names, &cursor, &entry))
		run_free(n, entry);
	map_fini(&all->names, &n->mem);
	map_fini(&all->lines, &n->mem);
	*all = (struct node_runs){ .change_count = all->change_count + RUN_CHANGES_MAX + 1,
				   .worker = all->worker,
				   .removals = all->removals,
				   .unrecorded = all->unrecorded + 1 };
}
