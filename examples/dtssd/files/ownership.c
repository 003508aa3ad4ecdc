/* SPDX-License-Identifier: MIT */
#include "dtssd/files/ownership.h"

#include <poll.h>
#include <stddef.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include "common/log.h"
#include "dtssd/files/files.h"
#include "dtssd/member/membership.h"

#define RETRY_MS 10000
#define STOP_RECORD_MS 2000
#define PAUSE_MS 10
#define STOP_RECORD_CAP 80         /* "EPOCH.PROCESS\nSEQ\n" */
#define SITE_BESIDE "beside-store" /* A default directory is copied or moved together with its store. */

enum ownership_state { STATE_NOT_LEADING, STATE_UNCHECKED, STATE_OWNER, STATE_COPY }; /* See ownership.h. */

/* The result of a check is the first of these that applies. Only OUTDATED and OWNER write to the storage. */
enum verdict {
	VERDICT_UNLISTED = 1, /* The record lists none of this store's sites. */
	VERDICT_MARKED,       /* There is no record, and an earlier check has found this store outdated. */
	VERDICT_MAYBE_RESTORED, /* The store has forked since the record's epoch, and nothing proves that it lost nothing. */
	VERDICT_OUTDATED, /* The subdirectory has an epoch or a fencing token from a history that the store lacks. */
	VERDICT_OWNER
};

static int has_site(const char *list, const char *site)
{
	return memmem(list, strlen(list), site, SITE_LEN) != NULL;
}

/* Appends those of sites that the list lacks, as far as they fit. */
static void add_sites(char *list, size_t cap, const char *sites)
{
	for (; strnlen(sites, SITE_LEN) == SITE_LEN; sites += SITE_LEN + (sites[SITE_LEN] != '\0'))
		if (!has_site(list, sites) && strlen(list) + SITE_LEN + 1 < cap)
			snprintf(list + strlen(list), SITE_LEN + 2, "%.*s\n", SITE_LEN, sites);
}

static char *directory_of_copy(char ret[STORE_NAME_CAP], const char *identity, const char *site)
{
	char text[STORE_NAME_CAP + SITE_LEN], hash[DIGEST_LEN + 1];

	snprintf(text, sizeof text, "%.32s%.*s", identity, SITE_LEN, site);
	snprintf(ret, STORE_NAME_CAP, "%.32s", digest_of(hash, text, strlen(text)));
	return ret;
}

/* ---- on a thread ---- */

/* These two return 1 for an object from another history. data 0.4: it left a claim in each epoch instead of the record. */
static int visit_ref(void *ctx, const struct storage_object *ref)
{
	const struct ownership *o = ctx;
	const uint64_t fence = ref_fence(ref->name);
	const int is_skipped_by_fork = fence > o->fork_fence && fence < o->fork_epoch;

	return fence > o->fence || is_skipped_by_fork;
}

static int visit_claim(void *ctx, const struct storage_object *claim)
{
	struct ownership *o = ctx;
	const uint64_t epoch = strtoull(claim->name, NULL, 10);

	o->recorded_epoch = epoch > o->recorded_epoch ? epoch : o->recorded_epoch;
	return epoch >= o->check_epoch;
}

/* Returns 1 if the subdirectory shows a history that this store lacks, 0 if not, or an error. */
static int is_outdated(struct ownership *o, struct file_session *s, const char *leader)
{
	struct storage *storage = &s->storage;
	char key[STORAGE_KEY_CAP];
	const int names_other_leader = strncmp(o->record, leader, strlen(leader)) != 0;
	int rc;

	if (o->record[0])
		rc = names_other_leader && o->recorded_epoch >= o->check_epoch;
	else
		rc = storage->ops->list(storage, repository_key(key, s->store, "epochs", ""), visit_claim, o);
	if (rc == 0)
		rc = storage->ops->list(storage, repository_key(key, s->store, "refs", ""), visit_ref, o);
	/* A deposed leader sees the same, so this one must still lead after it has looked. */
	for (const uint64_t seen_ms = clock_ms(); rc == 1 && o->leading_ms <= seen_ms; (void)poll(NULL, 0, PAUSE_MS))
		if (o->leading_ms == 0)
			return problem_set(&storage->problem, DTSS_E_AGAIN, "the leader has changed; try again");
	return rc;
}

/* Safe to delete: the operator has chosen this store, and its own ref for the same attempt stays readable. */
static int remove_superseded(void *ctx, const struct storage_object *own_ref)
{
	struct file_session *s = ctx;
	char key[STORAGE_KEY_CAP];

	if (ref_fence(own_ref->name) == 0 || strchr(own_ref->name, '.'))
		return 0;
	return s->storage.ops->remove(&s->storage, repository_key(key, s->store, "refs", own_ref->name));
}

/* Returns VERDICT_OWNER, by order of the operator, or an error. */
static int take_over(struct ownership *o, struct file_session *s)
{
	char key[STORAGE_KEY_CAP], copy[STORE_NAME_CAP];
	int rc = 0;

	for (const char *site = o->sites; rc == 0 && *site; site += SITE_LEN + 1)
		rc = s->storage.ops->list(&s->storage,
					  repository_key(key, directory_of_copy(copy, s->store, site), "refs", ""),
					  remove_superseded, s);
	return rc != 0 ? rc : VERDICT_OWNER;
}

/* Reads STORE/name as a string. Returns 0 or an error; a missing object is empty. */
static int read_text(struct file_session *s, const char *name, char *ret, size_t cap)
{
	char key[STORAGE_KEY_CAP];
	struct text stored = { 0 };
	int rc;

	snprintf(key, sizeof key, "%s/%s", s->store, name);
	rc = s->storage.ops->get(&s->storage, key, &stored);
	snprintf(ret, cap, "%.*s", (int)stored.len, rc == 0 && stored.len ? stored.bytes : "");
	text_fini(&stored);
	return rc == DTSS_E_NOT_FOUND ? 0 : rc;
}

/* A restore looks like a failover, but a member that lives through the fork would have proven any loss. */
static int has_missed_fork(const struct ownership *o)
{
	const int has_forked_since_record = o->recorded_epoch != 0 && o->recorded_epoch < o->fork_epoch;
	const int has_joined_after_fork = o->recorded_epoch < o->joined_fork_epoch;

	return has_forked_since_record && has_joined_after_fork;
}

/*
 * For a missed fork. Returns 0 if it lost nothing, 1 if it may be a restore, or an error. Redis also forks when it restarts:
 * then STORE/stopped shows that the recorded leader has stopped in good order, and the store has that leader's last event.
 */
static int may_be_restore(const struct ownership *o, struct file_session *s)
{
	const size_t len = strcspn(o->record, "\n") + 1;
	char stopped[STOP_RECORD_CAP];
	int rc;

	if (o->type != STORE_TYPE_REDIS)
		return o->type == STORE_TYPE_POSTGRES;
	rc = read_text(s, "stopped", stopped, sizeof stopped);
	if (rc != 0)
		return rc;
	if (!o->record[0] || strncmp(stopped, o->record, len) != 0)
		return 1;
	return o->fork_seq < strtoull(stopped + len, NULL, 10);
}

/* Safe to overwrite: the owner's record names this process, so the stop of any earlier leader no longer counts. */
static int stop_run(struct file_job *job, struct file_session *s)
{
	struct ownership *o = (struct ownership *)((char *)job - offsetof(struct ownership, stop));
	char key[STORAGE_KEY_CAP], text[STOP_RECORD_CAP];
	int rc = read_text(s, "owner", text, sizeof text);
	const char *process = strchr(text, '.');

	if (rc == 0 && process && strtoull(process + 1, NULL, 10) == o->files->process) {
		const size_t len = strcspn(text, "\n");

		snprintf(text + len, sizeof text - len, "\n%llu\n", (unsigned long long)o->seq);
		snprintf(key, sizeof key, "%s/stopped", s->store);
		rc = s->storage.ops->put(&s->storage, key, text, strlen(text));
	}
	o->has_stopped = 1;
	return rc;
}

static int lists_own_site(const struct ownership *o)
{
	for (const char *site = o->own_sites; *site; site += SITE_LEN + 1)
		if (has_site(o->record, site))
			return 1;
	return 0;
}

/* Returns an enum verdict or an error. mark is the key of this store's mark, and leader the first line of its record. */
static int verdict_of(struct ownership *o, struct file_session *s, const char *mark, const char *leader)
{
	int rc, outdated;

	if (o->record[0] && !lists_own_site(o))
		return VERDICT_UNLISTED;
	rc = o->record[0] ? DTSS_E_NOT_FOUND : s->storage.ops->get(&s->storage, mark, NULL);
	if (rc != DTSS_E_NOT_FOUND)
		return rc < 0 ? rc : VERDICT_MARKED;
	o->recorded_epoch = strtoull(o->record, NULL, 10);
	outdated = is_outdated(o, s, leader);
	if (outdated < 0)
		return outdated;
	rc = has_missed_fork(o) ? may_be_restore(o, s) : 0;
	if (rc != 0)
		return rc < 0 ? rc : VERDICT_MAYBE_RESTORED;
	return outdated ? VERDICT_OUTDATED : VERDICT_OWNER;
}

static int check_run(struct file_job *job, struct file_session *s)
{
	struct ownership *o = (struct ownership *)job;
	char key[STORAGE_KEY_CAP], mark[STORAGE_KEY_CAP] = "stores/", record[OWNER_RECORD_CAP];
	int rc = read_text(s, "owner", o->record, sizeof o->record);

	if (rc != 0)
		return rc;
	snprintf(key, sizeof key, "%s/owner", s->store);
	directory_of_copy(mark + strlen(mark), s->store, o->own_sites);
	snprintf(record, sizeof record, "%llu.%llu\n", (unsigned long long)o->check_epoch,
		 (unsigned long long)o->files->process);
	rc = o->is_taking_over ? take_over(o, s) : verdict_of(o, s, mark, record);
	o->passed = rc == VERDICT_OWNER;
	/*
	 * Safe to overwrite: a record without sites stops every cleanup, also after this store has caught up. Without a record,
	 * the original has yet to create it (data 0.4), so the copy marks only itself. The next check repeats a failure.
	 */
	if (rc == VERDICT_OUTDATED)
		(void)s->storage.ops->put(&s->storage, o->record[0] ? key : mark, record, strlen(record));
	if (!o->passed)
		return rc < 0 ? rc : 0;
	add_sites(record, sizeof record, o->sites);
	if (!o->is_taking_over && strchr(o->record, '\n'))
		add_sites(record, sizeof record, strchr(o->record, '\n') + 1);
	/* Safe to overwrite: this store is the owner. A storage that is full must still be readable and get its cleanup. */
	rc = strcmp(record, o->record) == 0 ? 0 : s->storage.ops->put(&s->storage, key, record, strlen(record));
	if (rc == 0) {
		memcpy(o->record, record, sizeof record);
		o->is_taking_over = 0;
	}
	return rc == DTSS_E_AGAIN ? rc : 0;
}

/* ---- on the loop ---- */

static enum ownership_state state_of(const struct ownership *o)
{
	if (o->leading_epoch == 0)
		return STATE_NOT_LEADING;
	if (o->leading_epoch != o->verdict_epoch)
		return STATE_UNCHECKED;
	return o->is_owner ? STATE_OWNER : STATE_COPY;
}

/* A copy also lists the members of the original, but those are in an earlier epoch. A member that loads is in none. */
static void list_sites(struct ownership *o)
{
	struct dtss_cluster cluster = { .size = sizeof cluster };
	const struct dtss_member *self;
	char site[SITE_LEN + 1];

	snprintf(o->sites, sizeof o->sites, "%s", o->own_sites);
	if (!o->files->server->membership || dtss_node_cluster(o->files->server->node, &cluster, &self) != 0)
		return;
	for (size_t i = 0; i < cluster.member_count; i++)
		if ((cluster.members[i].epoch == o->leading_epoch || cluster.members[i].epoch == 0) &&
		    site_of_member(site, &cluster.members[i]))
			add_sites(o->sites, sizeof o->sites, site);
}

static int is_recorded(const struct ownership *o)
{
	for (const char *site = o->sites; *site; site += SITE_LEN + 1)
		if (!has_site(o->record, site))
			return 0;
	return !o->is_taking_over;
}

static void check_done(struct file_job *job)
{
	struct ownership *o = (struct ownership *)job;
	const int result = job->result;
	const struct problem problem = job->problem;
	struct file_job *waiting = o->waiting;

	o->is_running = 0;
	o->waiting = NULL;
	o->due_ns = result == 0 && is_recorded(o) ? 0 : o->files->server->now.mono_ns + RETRY_MS * NS_PER_MS;
	if (result == 0) {
		o->verdict_epoch = o->check_epoch;
		o->is_owner = o->passed;
		memcpy(o->directory, job->store, sizeof o->directory);
		if (!o->is_owner)
			directory_of_copy(o->directory, job->store, o->own_sites);
	}
	o->is_taking_over &= result == 0; /* The operator gets the error, and decides again. */
	while ((job = waiting)) {
		waiting = job->next;
		job->result = result;
		job->problem = problem;
		if (result == 0)
			ownership_run(o, job, 0);
		else
			job->done(job);
	}
}

/* Returns zeros if the store is not shared. */
static struct dtss_cluster view_of(const struct server *s)
{
	struct dtss_cluster cluster = { .size = sizeof cluster };

	(void)dtss_node_cluster(s->node, &cluster, NULL);
	return cluster;
}

/* Updates what the loop has seen. Until the first check of an epoch, no ref is written, so the fence of its start applies. */
static enum ownership_state observe(struct ownership *o)
{
	const struct server *s = o->files->server;
	const uint64_t epoch = file_service_epoch(o->files);
	const int is_still_unchecked = epoch == o->leading_epoch && state_of(o) == STATE_UNCHECKED;

	if (o->joined_fork_epoch == UINT64_MAX && s->membership && (epoch || s->membership->leader_url[0]))
		o->joined_fork_epoch = view_of(s).fork_epoch;
	if (epoch && !is_still_unchecked)
		o->fence = dtss_sched_fence_last(dtss_node_sched(s->node));
	if (epoch)
		o->seq = dtss_node_stored(s->node);
	o->leading_ms = epoch && epoch == o->check_epoch ? s->now.mono_ns / NS_PER_MS : 0;
	o->leading_epoch = epoch;
	return state_of(o);
}

static void add_job(struct ownership *o, struct file_job *job, const char *directory)
{
	struct dtss_node_info info = { .size = sizeof info };

	dtss_node_info(o->files->server->node, &info);
	if (directory)
		memcpy(job->store, directory, sizeof job->store);
	else
		text_hex(job->store, info.identity, sizeof info.identity);
	file_pool_add(&o->files->pool, job);
}

static void check_start(struct ownership *o)
{
	const struct dtss_cluster cluster = view_of(o->files->server);

	o->fork_fence = cluster.fork_fence;
	o->fork_seq = cluster.fork_seq;
	o->fork_epoch = cluster.fork_epoch;
	o->is_running = 1;
	o->is_taking_over &= o->check_epoch == o->leading_epoch; /* The order was for one epoch. */
	o->check_epoch = o->leading_epoch;
	o->leading_ms = o->files->server->now.mono_ns / NS_PER_MS;
	list_sites(o);
	add_job(o, &o->job, NULL);
}

void ownership_init(struct ownership *o, struct file_service *files, const char *site, enum store_type type)
{
	struct stat st;
	const int is_beside = files->is_default && (lstat(files->location, &st) != 0 || !S_ISLNK(st.st_mode));

	o->job = (struct file_job){ .run = check_run, .done = check_done };
	o->files = files;
	o->joined_fork_epoch = UINT64_MAX;
	o->type = type;
	snprintf(o->own_sites, sizeof o->own_sites, "%s\n%s", site, is_beside ? SITE_BESIDE "\n" : "");
}

static void stop_done(struct file_job *job)
{
	(void)job;
}

void ownership_stop(struct ownership *o)
{
	const uint64_t until_ms = clock_ms() + STOP_RECORD_MS;

	if (o->type != STORE_TYPE_REDIS || !o->job.store[0])
		return;
	o->stop = (struct file_job){ .run = stop_run, .done = stop_done };
	memcpy(o->stop.store, o->job.store, sizeof o->stop.store);
	file_pool_add(&o->files->pool, &o->stop);
	while (!o->has_stopped && clock_ms() < until_ms)
		(void)poll(NULL, 0, PAUSE_MS);
}

void ownership_step(struct ownership *o)
{
	const enum ownership_state state = observe(o);
	const int is_too_soon = o->leading_epoch == o->check_epoch && o->files->server->now.mono_ns < o->due_ns;

	if (state == STATE_NOT_LEADING || o->is_running || is_too_soon)
		return;
	list_sites(o);
	/* A default directory is created on demand, so its first check waits for a job. */
	if ((state == STATE_UNCHECKED && !o->files->is_default) || (state == STATE_OWNER && !is_recorded(o)))
		check_start(o);
}

void ownership_take_over(struct ownership *o)
{
	log_line(LOG_WARNING, "taking over the file storage %s", o->files->location);
	(void)observe(o);
	o->check_epoch = o->leading_epoch;
	o->is_taking_over = 1;
}

void ownership_run(struct ownership *o, struct file_job *job, int is_fresh)
{
	const enum ownership_state state = observe(o);

	if (state == STATE_NOT_LEADING || (state != STATE_UNCHECKED && !is_fresh)) {
		add_job(o, job, state == STATE_NOT_LEADING ? NULL : o->directory);
		return;
	}
	job->next = o->waiting;
	o->waiting = job;
	if (!o->is_running)
		check_start(o);
}
