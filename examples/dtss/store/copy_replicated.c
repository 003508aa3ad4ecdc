/* SPDX-License-Identifier: MIT */
#include "dtss/store/copy.h"

#ifdef WITH_SQLITE

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <sqlite3.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <time.h>
#include <unistd.h>
#include "common/store_address.h"

/*
 * Redis and Raft as a source or target, and a backup as the source of a restore. A Redis store is read through a temporary
 * replica. A stopped Raft cluster has no majority, so the replica of one member stands for it.
 */

#define WARNINGS_MAX 65536 /* for the names of 200 tokens */

struct scratch {
	char dir[PATH_LEN_MAX];
	char file[COPY_PATH_MAX]; /* the replica, or the copy of one, in dir */
	int lock_fd;              /* of a Raft member's state directory; -1: none */
	struct dtss_setting settings[DTSS_SETTINGS_MAX];
	size_t setting_count;
	char warnings[WARNINGS_MAX]; /* of a restore, one per line */
};

static struct scratch *scratch_new(struct copy_store *s)
{
	const char *variable = getenv("TMPDIR"), *parent = variable && variable[0] ? variable : "/var/tmp";
	struct scratch *scratch = calloc(1, sizeof *scratch);

	if (scratch)
		(void)snprintf(scratch->dir, sizeof scratch->dir, "%s/dtss-XXXXXX", parent);
	if (!scratch || !mkdtemp(scratch->dir)) {
		say("cannot create a temporary directory in %s: %s; set TMPDIR to a directory with room for the store",
		    parent, strerror(errno));
		free(scratch);
		return NULL;
	}
	(void)snprintf(scratch->file, sizeof scratch->file, "%s/" STORE_REPLICA_FILE, scratch->dir);
	scratch->lock_fd = -1;
	s->state = scratch;
	return scratch;
}

/* Safe to delete: scratch_new() has made this directory with mkdtemp(), and it holds only a copy. */
static void clean_up(struct copy_store *s)
{
	struct scratch *scratch = s->state;
	DIR *dir = scratch ? opendir(scratch->dir) : NULL;

	for (const struct dirent *entry; dir && (entry = readdir(dir));)
		(void)unlinkat(dirfd(dir), entry->d_name, 0); /* It fails for the two directories. */
	if (dir)
		(void)closedir(dir);
	if (!scratch)
		return;
	(void)rmdir(scratch->dir);
	if (scratch->lock_fd >= 0)
		(void)close(scratch->lock_fd);
	for (size_t i = 0; i < scratch->setting_count; i++) {
		free((char *)scratch->settings[i].name);
		free((char *)scratch->settings[i].value);
	}
	free(scratch);
	s->state = NULL;
}

static int opened(int rc, const char *message)
{
	if (rc != 0)
		say("%s", message);
	return rc != 0 ? -1 : 0;
}

/* ---- a file as the source ---- */

static char *column_copy(sqlite3_stmt *st, int column)
{
	const char *text = (const char *)sqlite3_column_text(st, column);

	return text ? strdup(text) : NULL;
}

/* Only a replica has these tables, so a statement that cannot be prepared is no error. */
static int read_cluster_tables(struct scratch *scratch, time_t *ret_active)
{
	sqlite3_stmt *settings = NULL, *members = NULL;
	sqlite3 *db = NULL;
	int failed = sqlite3_open_v2(scratch->file, &db, SQLITE_OPEN_READONLY, NULL) != SQLITE_OK;

	(void)sqlite3_prepare_v2(db,
				 "SELECT name, value FROM setting WHERE name <> '" COPY_MOVED_SETTING "' ORDER BY name",
				 -1, &settings, NULL);
	while (settings && scratch->setting_count < DTSS_SETTINGS_MAX && sqlite3_step(settings) == SQLITE_ROW) {
		struct dtss_setting *setting = &scratch->settings[scratch->setting_count++];

		*setting = (struct dtss_setting){ column_copy(settings, 0), column_copy(settings, 1) };
		failed |= !setting->name || !setting->value;
	}
	(void)sqlite3_prepare_v2(db, "SELECT max(seen_us) / 1000000 FROM member", -1, &members, NULL);
	*ret_active = members && sqlite3_step(members) == SQLITE_ROW ? (time_t)sqlite3_column_int64(members, 0) : 0;
	failed |= sqlite3_finalize(settings) != SQLITE_OK;
	failed |= sqlite3_finalize(members) != SQLITE_OK;
	(void)sqlite3_close(db);
	if (failed)
		say("%s: cannot read the cluster settings", scratch->file);
	return failed ? -1 : 0;
}

static int open_file(struct copy_store *source, time_t *ret_active)
{
	struct scratch *scratch = source->state;
	char message[COPY_MESSAGE_MAX];

	if (read_cluster_tables(scratch, ret_active) != 0)
		return -1;
	source->settings = scratch->settings;
	source->setting_count = scratch->setting_count;
	return opened(dtss_sqlite_open(&source->store, scratch->file, message, sizeof message), message);
}

/* The restore of a temporary store gives it a new identity, and skips the task IDs and fencing tokens that may have been used. */
static int open_restored(struct copy_store *source, const char *path, time_t *ret_active)
{
	struct scratch *scratch = source->state;
	struct dtss_sqlite_summary summary;
	int rc = dtss_sqlite_restore(scratch->file, path, &summary, scratch->warnings, WARNINGS_MAX);

	return opened(rc, scratch->warnings) == 0 ? open_file(source, ret_active) : -1;
}

static int open_backup(struct copy_store *source)
{
	time_t active;

	(void)snprintf(source->name, sizeof source->name, "%s", source->address);
	return scratch_new(source) ? open_restored(source, source->address, &active) : -1;
}

/* The warnings are true only once the restore has succeeded. */
static void print_warnings(struct copy_store *source)
{
	struct scratch *scratch = source->state;
	char *rest;

	for (const char *line = strtok_r(scratch->warnings, "\n", &rest); line; line = strtok_r(NULL, "\n", &rest))
		output_printf(stderr, "dtss: warning: %s\n", line); /* say() would cut a long list. */
}

const struct copy_backend copy_backup = { .open_source = open_backup,
					  .print_omissions = print_warnings,
					  .clean_up = clean_up };

/* ---- Raft ---- */

static int raft_replica(struct copy_store *s, char ret_path[COPY_PATH_MAX])
{
	const char *dir = store_raft_dir(s->address);

	(void)snprintf(s->name, sizeof s->name, "%s", s->address);
	if (!dir[0] || strlen(dir) >= PATH_LEN_MAX) {
		say("invalid store \"%.80s\": expected raft:DIR, with 1 to %d bytes in DIR", s->address,
		    PATH_LEN_MAX - 1);
		return -1;
	}
	(void)snprintf(ret_path, COPY_PATH_MAX, "%s/" STORE_RAFT_REPLICA_DIR "/" STORE_REPLICA_FILE, dir);
	return 0;
}

static int locate_raft(struct copy_store *source, char ret_path[COPY_PATH_MAX])
{
	if (raft_replica(source, ret_path) != 0)
		return -1;
	if (access(ret_path, R_OK) == 0)
		return 0;
	say("%s: cannot read the replica %s: %s; if the member has its own --state-dir, run dtss store backup --path "
	    "STATE_DIR/" STORE_REPLICA_FILE,
	    source->name, ret_path, strerror(errno));
	return -1;
}

/* A stopped member misses the changes that the others make. */
static int locate_raft_backup(struct copy_store *source, char ret_path[COPY_PATH_MAX])
{
	char lock[COPY_PATH_MAX];
	int fd;

	if (locate_raft(source, ret_path) != 0)
		return -1;
	(void)snprintf(lock, sizeof lock, "%s/lock", store_raft_dir(source->address));
	fd = open(lock, O_RDONLY | O_CLOEXEC);
	if (fd < 0 ? errno == ENOENT : flock(fd, LOCK_SH | LOCK_NB) == 0)
		say("warning: the member %s is not running, so the backup lacks any changes since it stopped; if other "
		    "members are running, back up one of them",
		    source->name);
	if (fd >= 0)
		(void)close(fd);
	return 0;
}

static int lock_member(struct copy_store *source, const char *replica)
{
	struct scratch *scratch = source->state;
	char dir[COPY_PATH_MAX];

	(void)snprintf(dir, sizeof dir, "%.*s", (int)(strlen(replica) - strlen(STORE_REPLICA_FILE)), replica);
	scratch->lock_fd = open(dir, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
	if (scratch->lock_fd >= 0 && flock(scratch->lock_fd, LOCK_EX | LOCK_NB) == 0)
		return 0;
	if (errno == EWOULDBLOCK)
		say("%s: the store is in use; stop all of its schedulers first", source->name);
	else
		say("%s: cannot lock %s: %s", source->name, dir, strerror(errno));
	return -1;
}

/* A member cannot know whether the others went on without it, so its replica counts as a backup. */
static int open_raft_source(struct copy_store *source)
{
	char replica[COPY_PATH_MAX], when[32];
	time_t active;
	struct tm utc;

	if (locate_raft(source, replica) != 0 || !scratch_new(source) || lock_member(source, replica) != 0)
		return -1;
	if (copy_file_is_moved(replica))
		return copy_refuse_moved(source);
	if (open_restored(source, replica, &active) != 0)
		return -1;
	if (active != 0 && gmtime_r(&active, &utc) && strftime(when, sizeof when, "%F %T UTC", &utc) > 0)
		say("warning: the Raft member %s may be out of date: its data is from %s, when the cluster "
		    "was still running; if a majority of the members ran for longer, copy the member that "
		    "stopped last instead",
		    source->name, when);
	return 0;
}

/* A stopped cluster cannot commit anything, so only this member gets the mark. */
static int mark_raft_moved(struct copy_store *source)
{
	char replica[COPY_PATH_MAX];

	return raft_replica(source, replica) == 0 ? copy_file_set_moved(replica, 1) : -1;
}

static int reopen_raft(struct copy_store *s)
{
	char replica[COPY_PATH_MAX];

	return locate_raft(s, replica) == 0 ? copy_file_set_moved(replica, 0) : -1;
}

#ifdef WITH_RAFT
static int open_raft_target(struct copy_store *target)
{
	const struct dtss_raft_config config = { .size = sizeof config, .dir = store_raft_dir(target->address) };
	char replica[COPY_PATH_MAX], message[COPY_MESSAGE_MAX];

	if (raft_replica(target, replica) != 0)
		return -1;
	return opened(dtss_raft_open(&target->store, &config, message, sizeof message), message);
}
#endif

const struct copy_backend copy_raft = {
	.package = "libraft; run make deps-raft",
	.open_source = open_raft_source,
#ifdef WITH_RAFT
	.open_target = open_raft_target,
#endif
	.locate_replica = locate_raft_backup,
	.mark_moved = mark_raft_moved,
	.reopen = reopen_raft,
	.print_omissions = print_warnings,
	.clean_up = clean_up,
	.not_empty_hint = "name a new directory",
};

/* ---- Redis ---- */

#ifdef WITH_REDIS
/* The name omits the URL, which may contain a password. */
static int open_redis(struct copy_store *s, const char *url, const char *role)
{
	const struct scratch *scratch = scratch_new(s);
	struct dtss_redis_config config = { .size = sizeof config, .url = url };
	char message[COPY_MESSAGE_MAX];

	(void)snprintf(s->name, sizeof s->name, "Redis %s", role);
	if (!scratch)
		return -1;
	config.state_dir = scratch->dir;
	return opened(dtss_redis_open(&s->store, &config, message, sizeof message), message);
}

/* A backup, or a move to a safer store, must work whatever the server's durability. It creates no store. */
static int open_redis_for_reading(struct copy_store *source)
{
	char *lenient = redis_url_with(source->address, "allow_data_loss", "yes");
	char *url = lenient ? redis_url_with(lenient, "create", "no") : NULL;
	const int rc = url ? open_redis(source, url, "store") : out_of_memory();

	free(lenient);
	free(url);
	return rc;
}

/* Reading the cluster waits until the replica is current. */
static int open_redis_source(struct copy_store *source)
{
	const struct dtss_cluster *cluster = open_redis_for_reading(source) == 0 ? copy_read_cluster(source, NULL, 0) :
										   NULL;

	if (cluster && cluster->epoch == 0)
		say("%s: there is no store at this address; check the database number and the prefix", source->name);
	return cluster && cluster->epoch != 0 ? 0 : -1;
}

static int open_redis_target(struct copy_store *target)
{
	return open_redis(target, target->address, "target");
}

static int locate_redis(struct copy_store *source, char ret_path[COPY_PATH_MAX])
{
	if (open_redis_source(source) != 0)
		return -1;
	memcpy(ret_path, ((const struct scratch *)source->state)->file, COPY_PATH_MAX);
	return 0;
}

static int mark_redis_moved(struct copy_store *source)
{
	return copy_read_cluster(source, &(struct dtss_setting){ COPY_MOVED_SETTING, "1" }, 1) ? 0 : -1;
}

static int reopen_redis(struct copy_store *s)
{
	if (open_redis_source(s) != 0)
		return -1;
	return copy_read_cluster(s, &(struct dtss_setting){ COPY_MOVED_SETTING, NULL }, 1) ? 0 : -1;
}

const struct copy_backend copy_redis = {
	.open_source = open_redis_source,
	.open_target = open_redis_target,
	.locate_replica = locate_redis,
	.mark_moved = mark_redis_moved,
	.reopen = reopen_redis,
	.clean_up = clean_up,
	.not_empty_hint = "it already holds a store; add ?prefix=NAME with an unused NAME to the URL",
};
#else
const struct copy_backend copy_redis = { .package = "libhiredis-dev and libzstd-dev" };
#endif

#else

const struct copy_backend copy_backup = { .package = "libsqlite3-dev" };
const struct copy_backend copy_raft = { .package = "libsqlite3-dev" };
const struct copy_backend copy_redis = { .package = "libsqlite3-dev" };

#endif
