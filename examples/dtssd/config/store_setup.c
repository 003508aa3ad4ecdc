/* SPDX-License-Identifier: MIT */
#include "dtssd/config/store_setup.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>
#include "common/clock.h"
#include "common/files.h"
#include "common/sharing/holder.h"
#include "common/limits.h"
#include "common/log.h"
#include "common/store_address.h"
#include "dtssd/config/settings.h"

#define LOOK_MS 20
#define PATH_CAP (PATH_LEN_MAX + 32)
#ifdef WITH_RAFT
#define HAS_RAFT 1
#else
#define HAS_RAFT 0
#endif

/* ---- a missing store ---- */

/* Returns the size of the file whose name is path and suffix, or -1 and sets errno. */
static off_t size_of(const char *path, const char *suffix)
{
	char name[PATH_CAP];
	struct stat st;

	snprintf(name, sizeof name, "%s%s", path, suffix);
	return stat(name, &st) == 0 ? st.st_size : -1;
}

/* Other errors are left to the store, which reports them. */
static int is_missing(const char *path, const char *suffix)
{
	return size_of(path, suffix) < 0 && errno == ENOENT;
}

/* An empty file is no store yet. */
static int lacks_store(const char *path)
{
	return is_missing(path, "") || size_of(path, "") == 0;
}

/* A program that is creating the store right now has made the lock file first, so the store gets a moment to appear. */
static int has_vanished(const char *path)
{
	const uint64_t until_ms = clock_ms() + ALONE_BUSY_MS;

	if (size_of(path, ".lock") < 0)
		return 0;
	while (is_missing(path, "") && clock_ms() < until_ms)
		poll(NULL, 0, LOOK_MS);
	return is_missing(path, "");
}

/* The empty file comes before the lock file, so that a creation that fails or is killed does not look like a lost store. */
static void begin_creation(const char *path)
{
	const int fd = open(path, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, S_IRUSR | S_IWUSR);

	if (fd >= 0)
		close(fd);
	if (fd >= 0 || errno == EEXIST) /* The store reports any other error. */
		log_line(LOG_INFO, "creating a new, empty store in %s", path);
}

int setup_admit_file(const struct settings *settings, const char *path, char *message, size_t message_cap)
{
	if (!lacks_store(path) || size_of(path, "-wal") > 0) /* The store itself refuses a log without its file. */
		return 0;
	if (settings->require_store) {
		snprintf(message, message_cap,
			 "%s is missing or empty; mount its volume, or run dtss store restore; to start with an empty "
			 "store, run this as the scheduler's user: dtssd --create-store --store sqlite:%s",
			 path, path);
		return DTSS_E_NOT_FOUND;
	}
	if (has_vanished(path)) {
		snprintf(message, message_cap,
			 "%s is missing, but its lock file shows that it has existed; put it back, or run dtss store "
			 "restore; to start with an empty store, remove %s.lock",
			 path, path);
		return DTSS_E_NOT_FOUND;
	}
	if (lacks_store(path))
		begin_creation(path);
	return 0;
}

static int would_found(const struct settings *settings)
{
	return !settings->join && is_missing(store_raft_dir(settings->store), "/log");
}

/* A member that has lost its directory would otherwise take clients and agents away from its real cluster. */
int setup_admit_raft(const struct settings *settings, struct problem *p)
{
	const char *dir = store_raft_dir(settings->store);

	/* The store itself reports a build without Raft, and refuses a replica without a log. */
	if (!would_found(settings) || !is_missing(dir, "/" STORE_RAFT_REPLICA_DIR) || !HAS_RAFT)
		return 0;
	return problem_set(p, DTSS_E_NOT_FOUND,
			   "%s has no Raft log; to add or replace a member, add --join with the URL of a running one; "
			   "to found a new cluster, run this once as the scheduler's user: dtssd --create-store "
			   "--store raft:%s",
			   dir, dir);
}

/* ---- --create-store ---- */

static int create_file(const struct settings *settings, struct problem *p)
{
	char statedir[PATH_LEN_MAX], path[PATH_CAP];
	struct dtss_store *store;
	int rc = settings->store ? 0 : statedir_open(statedir, p);

	if (rc != 0)
		return rc;
	if (settings->store)
		snprintf(path, sizeof path, "%s", settings->store + strlen("sqlite:"));
	else
		snprintf(path, sizeof path, "%s/dtssd.db", statedir);
	if (size_of(path, "") > 0)
		return 0;
	rc = holder_take(path, p->sentence, sizeof p->sentence);
	if (rc == 0)
		rc = dtss_sqlite_open(&store, path, p->sentence, sizeof p->sentence);
	if (rc == 0) {
		store->ops->close(store);
		log_line(LOG_INFO, "created a new, empty store in %s", path);
	}
	holder_release();
	return rc;
}

/* The member gets its URL at its first start, as after a restore. */
static int found_cluster(const struct settings *settings, struct problem *p)
{
	const struct dtss_raft_config config = { .size = sizeof config,
						 .dir = store_raft_dir(settings->store),
						 .state_dir = settings->state_dir };
	struct dtss_store *store;
	int rc;

	if (settings->join || size_of(config.dir, "/log") >= 0)
		return 0;
	rc = dtss_raft_open(&store, &config, p->sentence, sizeof p->sentence);
	if (rc == 0) {
		store->ops->close(store);
		log_line(LOG_INFO, "founded a new Raft cluster in %s", config.dir);
	}
	return rc;
}

int setup_create(const struct settings *settings)
{
	const enum store_type type = store_type_of(settings->store);
	const int is_memory = settings->store && strcmp(settings->store, "memory") == 0;
	struct problem p = { 0 };
	int rc = 0;

	umask(S_IRWXG | S_IRWXO);
	if (type == STORE_TYPE_RAFT)
		rc = found_cluster(settings, &p);
	else if (type == STORE_TYPE_LOCAL && !is_memory)
		rc = create_file(settings, &p);
	if (rc != 0)
		log_line(LOG_ERROR, "cannot create the store: %s", p.sentence[0] ? p.sentence : dtss_strerror(rc));
	return rc == 0 ? EXIT_SUCCESS : EXIT_FAILURE;
}

/* ---- --check ---- */

#ifdef WITH_REDIS
/* Safe to delete: try_redis() has made the directory with mkdtemp(), and it holds only a replica. */
static void remove_scratch(const char *path)
{
	DIR *dir = opendir(path);

	for (const struct dirent *entry; dir && (entry = readdir(dir));)
		(void)unlinkat(dirfd(dir), entry->d_name, 0); /* It fails for the two directories. */
	if (dir)
		(void)closedir(dir);
	(void)rmdir(path);
}

/* The replica is a temporary one, because a running scheduler has locked its own. Opening waits for the first connection. */
static int try_redis(const char *url)
{
	const char *variable = getenv("TMPDIR"), *parent = variable && variable[0] ? variable : "/var/tmp";
	char scratch[PATH_CAP], message[PROBLEM_SENTENCE_MAX] = "";
	const struct dtss_redis_config config = { .size = sizeof config, .url = url, .state_dir = scratch };
	struct dtss_store_info info = { .size = sizeof info };
	struct dtss_store *store;
	int rc;

	snprintf(scratch, sizeof scratch, "%s/dtssd-XXXXXX", parent);
	if (!mkdtemp(scratch)) {
		log_line(LOG_ERROR, "cannot create a directory in %s: %s; set TMPDIR", parent, strerror(errno));
		return EXIT_FAILURE;
	}
	rc = dtss_redis_open(&store, &config, message, sizeof message);
	if (rc == 0) {
		if (store->ops->info(store, &info) == 0 && info.problem[0])
			log_line(LOG_WARNING, "cannot check the store: %s", info.problem);
		store->ops->close(store);
	} else if (rc == DTSS_E_STATE) { /* The server is acceptable, and has no store yet. */
		rc = 0;
	} else {
		log_line(LOG_ERROR, "cannot open the store: %s", message);
	}
	remove_scratch(scratch);
	return rc == 0 ? EXIT_SUCCESS : EXIT_FAILURE;
}

static int check_redis(const char *address)
{
	char *url = redis_url_with(address, "create", "no");
	int status;

	if (!url) {
		log_line(LOG_ERROR, "cannot check the store: out of memory");
		return EXIT_FAILURE;
	}
	status = try_redis(url);
	free(url);
	return status;
}
#else
static int check_redis(const char *url)
{
	(void)url;
	log_line(LOG_ERROR, "cannot open the store: this dtssd was built without Redis support");
	return EXIT_FAILURE;
}
#endif

int setup_check(const struct settings *settings)
{
	return store_type_of(settings->store) == STORE_TYPE_REDIS ? check_redis(settings->store) : EXIT_SUCCESS;
}
