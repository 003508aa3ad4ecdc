/* SPDX-License-Identifier: MIT */
/*
 * Opens a member's directory:
 *
 *      lock        held by the process that uses the directory
 *      log/        the files "member" and "witness", libraft's files, and the data of the snapshot; it is created as log.new
 *      replica/    the default state directory
 */
#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <sys/eventfd.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>
#include "store/raft/member.h"

#define DIR_LEN_MAX 768 /* libraft's paths have at most 1024 bytes. */
#define TICK_MS_MAX 100
#define TICKS_PER_ELECTION 5

int rs_create(struct rs **ret, const char *dir, char problem[DTSS_STORE_PROBLEM_MAX])
{
	struct rs *s = calloc(1, sizeof *s);
	char path[PATH_MAX];
	int rc = 0;

	if (s == NULL)
		return rs_problem(problem, DTSS_E_NOMEM, "out of memory");
	s->base.ops = &rs_log_ops;
	s->lock_fd = s->network.stop_fd = s->witness.fd = -1;
	pthread_mutex_init(&s->mutex, NULL);
	pthread_cond_init(&s->threads_ended, NULL);
	snprintf(s->dir, sizeof s->dir, "%s", dir);
	if (realpath(dir, path) == NULL || rs_path(s->log_dir, path, "log") != 0 || rs_path(path, dir, "lock") != 0 ||
	    (s->lock_fd = open(path, O_RDWR | O_CREAT | O_CLOEXEC, 0600)) < 0 ||
	    (s->network.stop_fd = eventfd(0, EFD_CLOEXEC)) < 0)
		rc = rs_file_problem(problem, "open", dir);
	else if (strlen(s->log_dir) > DIR_LEN_MAX)
		rc = rs_problem(problem, DTSS_E_INVALID, "the path %.64s... is longer than %d bytes", dir, DIR_LEN_MAX);
	else if (flock(s->lock_fd, LOCK_EX | LOCK_NB) != 0)
		rc = errno == EWOULDBLOCK ?
			     rs_problem(problem, DTSS_E_BUSY, "%s is in use by a running scheduler", dir) :
			     rs_file_problem(problem, "lock", path);
	if (rc < 0)
		rs_destroy(s);
	else
		*ret = s;
	return rc;
}

void rs_destroy(struct rs *s)
{
	if (s->raft.address != NULL)
		raft_close(&s->raft, NULL);
	rs_read_clear(s);
	rs_entries_reset(&s->entries, 0, NULL);
	rs_snapshot_free(&s->snapshot);
	if (s->network.stop_fd >= 0)
		close(s->network.stop_fd);
	if (s->witness.fd >= 0)
		close(s->witness.fd);
	if (s->lock_fd >= 0)
		close(s->lock_fd);
	pthread_cond_destroy(&s->threads_ended);
	pthread_mutex_destroy(&s->mutex);
	explicit_bzero(&s->identity, sizeof s->identity);
	free(s);
}

/* ---- a new member ---- */

/* Creates the directory, or empties it. Safe to delete: log.new is renamed to log before it gets any of the store's data. */
static int make_empty(const char *path)
{
	const struct dirent *file;
	DIR *dir;

	if (mkdir(path, 0700) == 0)
		return 0;
	if (errno != EEXIST || (dir = opendir(path)) == NULL)
		return -1;
	while ((file = readdir(dir)) != NULL)
		unlinkat(dirfd(dir), file->d_name, 0);
	return closedir(dir);
}

/* Even a joining member stores a term, so that a log without one is known to have lost files. */
static int write_first_files(struct rs *s, const char *dir, int founds, char problem[DTSS_STORE_PROBLEM_MAX])
{
	struct raft_configuration configuration;
	int status, rc = rs_disk_open(s, dir, problem);

	if (rc < 0)
		return rc;
	raft_configuration_init(&configuration);
	status = raft_configuration_add(&configuration, s->identity.id, s->url, RAFT_VOTER);
	if (status == 0)
		status = founds ? s->io.bootstrap(&s->io, &configuration) : s->io.set_term(&s->io, 1);
	rc = status == 0 ? rs_identity_write(&s->identity, dir, problem) : rs_disk_error(s, status, problem);
	if (rc == 0)
		rc = rs_witness_begin(s, dir, &(struct rs_loaded){ .term = 1, .first = 1 }, problem);
	raft_configuration_close(&configuration);
	rs_disk_close(s);
	return rc;
}

static int create_log(struct rs *s, const struct dtss_raft_config *cfg, char problem[DTSS_STORE_PROBLEM_MAX])
{
	char path[PATH_MAX], ticket[DTSS_RAFT_TICKET_LEN + 1];
	int rc = rs_identity_generate(&s->identity, problem);

	if (rc < 0)
		return rc;
	if (cfg->join == NULL && rs_path(path, s->dir, "replica") == 0 && access(path, F_OK) == 0)
		return rs_problem(problem, DTSS_E_CORRUPT,
				  "%s has a copy of the store but no Raft log; see \"Lost member\" in dtss_raft(7)",
				  s->dir);
	if (cfg->join != NULL && strcmp(cfg->join, s->url) == 0)
		return rs_problem(problem, DTSS_E_INVALID, "cannot join %s, which is this member's own URL", cfg->join);
	if (rs_path(path, s->dir, "log.new") != 0 || make_empty(path) != 0)
		return rs_file_problem(problem, "create", path);
	if (cfg->join != NULL && (rc = rs_http_join(&s->network, cfg, s->identity.id, ticket, problem)) == 0)
		rc = rs_ticket_parse(&s->identity, ticket);
	if (rc == 0)
		rc = write_first_files(s, path, cfg->join == NULL, problem);
	if (rc == 0 && rs_rename(s->dir, "log.new", "log") != 0)
		rc = rs_file_problem(problem, "rename", path);
	return rc;
}

/* ---- the start ---- */

static int check_config(const struct dtss_raft_config *cfg, char problem[DTSS_STORE_PROBLEM_MAX])
{
	const char *const urls[] = { cfg->url, cfg->join };
	struct rs_url parsed;

	if (cfg->dir == NULL || cfg->dir[0] == '\0')
		return rs_problem(problem, DTSS_E_INVALID, "a Raft store needs a directory");
	for (size_t i = 0; i < sizeof urls / sizeof urls[0]; i++) {
		if (urls[i] != NULL && rs_url_parse(&parsed, urls[i]) < 0)
			return rs_problem(problem, DTSS_E_INVALID,
					  "invalid URL \"%.100s\": expected http://HOST:PORT or https://HOST:PORT",
					  urls[i]);
		if (urls[i] != NULL && parsed.secure && cfg->new_layer == NULL)
			return rs_problem(problem, DTSS_E_UNSUPPORTED, "%s needs TLS, which this program lacks",
					  urls[i]);
	}
	if (cfg->join != NULL && cfg->url == NULL)
		return rs_problem(problem, DTSS_E_INVALID, "a member needs a URL of its own to join a cluster");
	if (cfg->token != NULL && strpbrk(cfg->token, "\r\n") != NULL)
		return rs_problem(problem, DTSS_E_INVALID, "the token must not contain a line break");
	if (cfg->election_ms != 0 &&
	    (cfg->election_ms < DTSS_RAFT_ELECTION_MS_MIN || cfg->election_ms > DTSS_RAFT_ELECTION_MS_MAX))
		return rs_problem(problem, DTSS_E_INVALID, "election_ms is %llu; expected %d to %d",
				  (unsigned long long)cfg->election_ms, DTSS_RAFT_ELECTION_MS_MIN,
				  DTSS_RAFT_ELECTION_MS_MAX);
	return 0;
}

static int check_cluster(const struct rs *s, const struct dtss_raft_config *cfg, char problem[DTSS_STORE_PROBLEM_MAX])
{
	int alone = s->raft.configuration.n == 1 && rs_leads(s);

	if (cfg->url == NULL && !alone)
		return rs_problem(
			problem, DTSS_E_STATE,
			"%s belongs to a Raft cluster with several members, so it cannot be opened on its own; "
			"make the change through the running cluster",
			s->dir);
	if (cfg->join != NULL && alone && s->identity.since == 1)
		return rs_problem(problem, DTSS_E_STATE,
				  "%s already holds a separate Raft cluster; to join %s, use an empty directory",
				  s->dir, cfg->join);
	return 0;
}

/* The tick sends the heartbeats. If libraft skipped one as too early, it would find that peer silent at the next tick. */
static int start_engine(struct rs *s, const char *state_dir, char problem[DTSS_STORE_PROBLEM_MAX])
{
	if (raft_init(&s->raft, NULL, NULL, s->identity.id, s->url) != 0)
		return rs_problem(problem, DTSS_E_NOMEM, "out of memory");
	raft_seed(&s->raft, (unsigned)(s->identity.id ^ rs_wall_us()));
	raft_set_election_timeout(&s->raft, (unsigned)s->election_ms);
	raft_set_heartbeat_timeout(&s->raft, 1);
	raft_set_max_inflight_entries(&s->raft, RS_FRAME_ENTRIES_MAX);
	raft_set_pre_vote(&s->raft, true);
	s->forward.number = rs_wall_us(); /* A response to an earlier process must not match. */
	return rs_restore(s, state_dir, problem);
}

static int start(struct rs *s, const struct dtss_raft_config *cfg, char problem[DTSS_STORE_PROBLEM_MAX])
{
	int rc;

	snprintf(s->url, sizeof s->url, "%s", cfg->url != NULL ? cfg->url : "");
	s->base.warn = cfg->warn;
	s->base.warn_ctx = cfg->ctx;
	s->network.new_layer = cfg->new_layer;
	s->network.ctx = cfg->ctx;
	s->election_ms = cfg->election_ms != 0 ? cfg->election_ms : DTSS_RAFT_ELECTION_MS_DEFAULT;
	s->tick_ms = s->election_ms / TICKS_PER_ELECTION < TICK_MS_MAX ? s->election_ms / TICKS_PER_ELECTION :
									 TICK_MS_MAX;
	if (access(s->log_dir, F_OK) != 0 && errno == ENOENT)
		rc = create_log(s, cfg, problem);
	else
		rc = rs_identity_read(&s->identity, s->log_dir, problem);
	if (rc == RS_IDENTITY_UNCHECKED)
		rc = rs_identity_write(&s->identity, s->log_dir, problem);
	if (rc < 0 || (rc = rs_disk_open(s, s->log_dir, problem)) < 0)
		return rc;
	if ((rc = start_engine(s, cfg->state_dir, problem)) < 0 || (rc = check_cluster(s, cfg, problem)) < 0 ||
	    (rc = rs_loop_start(s, problem)) < 0)
		rs_disk_close(s);
	return rc;
}

static int open_member(struct rs **ret, const struct dtss_raft_config *cfg, char problem[DTSS_STORE_PROBLEM_MAX])
{
	struct rs *s = NULL;
	int rc = check_config(cfg, problem);

	if (rc == 0 && rs_make_dir(cfg->dir) != 0)
		rc = rs_file_problem(problem, "create", cfg->dir);
	if (rc == 0)
		rc = rs_create(&s, cfg->dir, problem);
	if (s == NULL)
		return rc;
	rc = start(s, cfg, problem);
	if (rc < 0)
		rs_destroy(s);
	else
		*ret = s;
	return rc;
}

int dtss_raft_open(struct dtss_store **ret_store, const struct dtss_raft_config *cfg, char *message, size_t message_cap)
{
	char problem[DTSS_STORE_PROBLEM_MAX] = "", state_dir[PATH_MAX];
	struct replicated_config replicated = { 0 };
	struct dtss_raft_config own = { 0 };
	struct rs *s = NULL;
	int rc;

	memcpy(&own, cfg, cfg->size < sizeof own ? cfg->size : sizeof own);
	for (size_t i = sizeof own; i < cfg->size; i++)
		if (((const char *)cfg)[i] != 0)
			return rs_report(DTSS_E_INVALID, "the configuration is from a newer version", message,
					 message_cap);
	if (own.state_dir == NULL && own.dir != NULL) {
		(void)rs_path(state_dir, own.dir, "replica"); /* A directory with too long a name is rejected below. */
		own.state_dir = state_dir;
	}
	rc = open_member(&s, &own, problem);
	if (s == NULL)
		return rs_report(rc, problem, message, message_cap);
	replicated.state_dir = own.state_dir;
	replicated.bytes_max = own.bytes_max;
	return replicated_open(ret_store, &s->base, &replicated, message, message_cap);
}
