/* SPDX-License-Identifier: MIT */
#include "dtssd/files/unfetched.h"

#include <dtss/retention.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include "common/clock.h"
#include "common/log.h"
#include "common/task_spec.h"

#define CROWDED_S (INT64_C(7) * 86400)
#define NUMBER_CAP 24
#define SLOT_CAP 40

struct producer {
	uint64_t id;
	uint64_t array;      /* of an index; otherwise 0 */
	uint64_t series;     /* a hash of the names of its schedule and itself; 0: it has no schedule */
	uint64_t run;        /* a hash of its schedule and its scheduled time */
	char slot[SLOT_CAP]; /* that time, in a format that sorts as text */
	char ref[REF_CAP];
};

static const char *number_name(char ret[NUMBER_CAP], uint64_t number)
{
	snprintf(ret, NUMBER_CAP, "%llu", (unsigned long long)number);
	return ret;
}

static uint64_t hash_pair(const char *a, const char *b)
{
	return text_hash(text_hash(TEXT_HASH, a, strlen(a) + 1), b, strlen(b)) | 1;
}

/* ---- on a thread ---- */

void unfetched_mark_fetched(struct file_session *s, const char *ref)
{
	static _Thread_local char last[REF_CAP]; /* Many dependents of one task fetch the same artifacts. */
	char key[STORAGE_KEY_CAP];

	if (strcmp(last, ref) == 0)
		return;
	if (s->storage.ops->put(&s->storage, repository_key(key, s->store, "fetched", ref), "", 0) == 0)
		snprintf(last, sizeof last, "%s", ref);
}

static int note_fetched(void *ctx, const struct storage_object *marker)
{
	name_set_add(ctx, marker->name);
	return 0;
}

/* The start of the crowding is in the storage, so that the week outlasts restarts and failovers. */
static int assess_crowding(struct unfetched_scan *scan, struct file_session *s)
{
	const int is_crowded = scan->has_refused || repository_is_crowded(s->repository, 0);
	const long long now_s = scan->began_ns / (int64_t)NS_PER_S;
	char key[STORAGE_KEY_CAP], number[NUMBER_CAP];
	struct text since = { 0 };
	int rc;

	snprintf(key, sizeof key, "%s/crowded", s->store);
	rc = s->storage.ops->get(&s->storage, key, &since);
	text_add(&since, "", 1);
	if (rc == 0 && is_crowded) {
		const long long since_s = since.failed ? 0 : strtoll(since.bytes, NULL, 10);

		scan->is_waived = since_s > 0 && now_s - since_s >= CROWDED_S;
	} else if (rc == 0) { /* Safe to delete: without the object, tasks are only kept longer. */
		rc = s->storage.ops->remove(&s->storage, key);
	} else if (rc == DTSS_E_NOT_FOUND && is_crowded) {
		number_name(number, (uint64_t)now_s);
		rc = s->storage.ops->put(&s->storage, key, number, strlen(number));
	}
	text_fini(&since);
	return rc == DTSS_E_NOT_FOUND ? 0 : rc;
}

static int by_series_newest_first(const void *a, const void *b)
{
	const struct producer *x = a, *y = b;

	return x->series != y->series ? (x->series > y->series) - (x->series < y->series) : strcmp(y->slot, x->slot);
}

static void choose_kept(struct unfetched_scan *scan, struct producer *all, size_t count)
{
	const struct producer *newest = NULL; /* of the current series, in a run that has succeeded */
	char name[NUMBER_CAP];

	qsort(all, count, sizeof *all, by_series_newest_first);
	for (const struct producer *p = all; p < all + count; p++) {
		const int is_superseded = newest && newest->series == p->series && newest->run != p->run;

		if (is_superseded)
			continue;
		if (p->series && !name_set_has(&scan->failed, number_name(name, p->run)))
			newest = p;
		if (name_set_has(&scan->fetched, p->ref))
			continue;
		name_set_add(&scan->kept, number_name(name, p->id));
		if (p->array) /* Readers reach the index through its array. */
			name_set_add(&scan->kept, number_name(name, p->array));
	}
}

void unfetched_assess(struct unfetched_scan *scan, struct file_session *s)
{
	const size_t count = scan->producers.len / sizeof(struct producer);
	char key[STORAGE_KEY_CAP];
	int rc = scan->producers.failed ? DTSS_E_NOMEM : assess_crowding(scan, s);

	if (rc == 0 && count > 0)
		rc = s->storage.ops->list(&s->storage, repository_key(key, s->store, "fetched", ""), note_fetched,
					  &scan->fetched);
	scan->is_complete = rc == 0 && !scan->fetched.is_incomplete;
	if (scan->is_complete && count > 0)
		choose_kept(scan, (void *)scan->producers.bytes, count);
}

/* ---- on the loop ---- */

static int is_array(const struct dtss_task_spec *spec)
{
	return spec->array && !spec->array_of;
}

static int keeps(void *ctx, const struct dtss_task_view *task)
{
	const struct unfetched *u = ctx;
	char name[NUMBER_CAP];

	if (task->spec->artifact_count == 0 || u->is_waived)
		return 0;
	if (task->finished_ns >= u->assessed_ns)
		return task->state == DTSS_TASK_SUCCEEDED || is_array(task->spec);
	return name_set_has(&u->kept, number_name(name, task->id.v));
}

void unfetched_guard(struct unfetched *u, struct dtss_node *node, int is_enabled)
{
	u->node = node;
	u->is_enabled = is_enabled;
	if (is_enabled)
		(void)dtss_node_retention_guard(node, keeps, u); /* It fails only after a fork. */
}

static void scan_clear(struct unfetched_scan *scan)
{
	text_fini(&scan->producers);
	name_set_clear(&scan->failed);
	name_set_clear(&scan->fetched);
	name_set_clear(&scan->kept);
	*scan = (struct unfetched_scan){ 0 };
}

void unfetched_begin(struct unfetched *u, int64_t wall_ns, int has_refused)
{
	u->scan.began_ns = wall_ns;
	u->scan.has_refused = has_refused;
}

void unfetched_note(struct unfetched *u, const struct dtss_task_view *task, const struct dtss_task_links *links)
{
	const struct dtss_task_spec *spec = task->spec;
	const char *schedule = task_spec_label(spec, "schedule"), *slot = task_spec_label(spec, "slot");
	/* A skip is harmless, as that of a failure handler, or has its cause in another task. */
	const int spoils_run = task->state != DTSS_TASK_SUCCEEDED && task->state != DTSS_TASK_SKIPPED &&
			       !links->retried_by.v;
	struct producer producer = { .id = task->id.v, .array = spec->array_of };
	char name[NUMBER_CAP];

	if (schedule && slot) {
		producer.series = hash_pair(schedule, spec->name ? spec->name : "");
		producer.run = hash_pair(schedule, slot);
		snprintf(producer.slot, sizeof producer.slot, "%s", slot);
	}
	if (producer.run && spoils_run)
		name_set_add(&u->scan.failed, number_name(name, producer.run));
	if (task->state != DTSS_TASK_SUCCEEDED || spec->artifact_count == 0 || task->attempt_count == 0)
		return;
	ref_of_attempt(producer.ref, task, task->attempts[task->attempt_count - 1].fence);
	text_add(&u->scan.producers, (const char *)&producer, sizeof producer);
}

void unfetched_publish(struct unfetched *u)
{
	const struct name_set old = u->kept;

	if (u->scan.is_complete) {
		if (u->is_enabled && u->scan.is_waived && !u->is_waived)
			log_line(LOG_WARNING,
				 "the file storage has been nearly full for a week, so retention now removes old "
				 "artifacts that nobody has fetched; to keep them, raise files_bytes_max or set keep");
		u->kept = u->scan.kept;
		u->scan.kept = old;
		u->assessed_ns = u->scan.began_ns;
		u->is_waived = u->scan.is_waived;
		unfetched_guard(u, u->node, u->is_enabled);
	}
	scan_clear(&u->scan);
}

void unfetched_fini(struct unfetched *u)
{
	scan_clear(&u->scan);
	name_set_clear(&u->kept);
}
