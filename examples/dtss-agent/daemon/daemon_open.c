/* SPDX-License-Identifier: MIT */
#include "dtss-agent/daemon/daemon.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/epoll.h>
#include <sys/signalfd.h>
#include <sys/stat.h>
#include <unistd.h>
#include "common/packed.h"
#include "common/log.h"
#include "dtss-agent/base/limits.h"
#include "dtss-agent/daemon/credentials.h"
#include "dtss-agent/daemon/farewell.h"
#include "dtss-agent/daemon/last.h"
#include "dtss-agent/exec/kernel.h"
#include "dtss-agent/exec/tree.h"
#include "dtss-agent/files/child.h"
#include "dtss-agent/files/kept.h"
#include "dtss-agent/files/unsent.h"
#include "dtss-agent/net/transport.h"
#include "dtss-agent/secret/ca_copy.h"
#include "dtss-agent/secret/exposure.h"

/* The agent empties this directory, so it must not adopt one that somebody else has filled. Call it before the lock is created. */
static int daemon_check_dir(const char *base)
{
	char journal[PATH_LEN_MAX + DTSS_NAME_LEN_MAX + 32], lock[sizeof journal + 8];

	snprintf(journal, sizeof journal, "%s.journal", base);
	snprintf(lock, sizeof lock, "%s.lock", journal);
	/* Safe to delete: rmdir() removes only an empty directory. */
	if (access(journal, F_OK) == 0 || access(lock, F_OK) == 0 || rmdir(base) == 0 ||
	    (errno != ENOTEMPTY && errno != EEXIST && errno != ENOTDIR))
		return 0;
	log_line(
		LOG_ERROR,
		"%s already exists, and no journal shows that it is an agent's; the agent would delete its contents, so "
		"remove it, or choose another --name or --work-dir",
		base);
	return 1;
}

/* Kills what an agent of this name left running here, before anybody is told that there is a new one. */
static int daemon_open_journal(struct agent_daemon *d, const char *base, const struct state *saved)
{
	char path[PATH_LEN_MAX + 16];
	uint64_t wall_ms = (uint64_t)(dtss_now().wall_ns / 1000000), least;
	size_t count;
	int rc, left;

	snprintf(path, sizeof path, "%s.journal", base);
	if (saved)
		return resume_journal(d, path, *saved);
	if (daemon_check_dir(base) != 0)
		return 1;
	rc = journal_open(&d->journal, path, JOURNAL_LOCK_MS);
	if (rc == -EBUSY) {
		log_line(LOG_ERROR, "an agent named %s is already running in %s; choose another --name or --work-dir",
			 d->settings->name, d->settings->work_dir);
		return 1;
	}
	if (rc < 0) {
		log_line(LOG_ERROR, "cannot use the journal %s: %s", path, strerror(-rc));
		return 1;
	}
	if (d->journal.damaged > 0)
		log_line(LOG_WARNING, "skipped %zu damaged lines in %s", d->journal.damaged, path);
	count = d->journal.count;
	left = journal_exterminate(&d->journal, JOURNAL_KILL_MS);
	if (left > 0) {
		log_line(LOG_ERROR, "cannot kill the processes of %d tasks left by a previous run; see %s", left, path);
		return 1;
	}
	if (count > 0)
		log_line(LOG_WARNING,
			 "the previous agent with this name did not shut down cleanly; cleaned up %zu of its tasks",
			 count);
	least = d->journal.incarnation + 2; /* The number between is for the farewell of the last agent. */
	least = wall_ms > least ? wall_ms : least;
	/* Incarnations are even, so that none can pass for the farewell of another machine's agent. */
	rc = journal_begin(&d->journal, least + least % 2);
	if (rc < 0)
		log_line(LOG_ERROR, "cannot write the journal %s: %s", path, strerror(-rc));
	return rc < 0;
}

static int daemon_may_pass(const struct account *account, const struct stat *st)
{
	return (st->st_mode & S_IXOTH) || (st->st_uid == account->uid && (st->st_mode & S_IXUSR)) ||
	       (st->st_gid == account->gid && (st->st_mode & S_IXGRP));
}

/* Another user's tasks run below the work directory. It may be opened for them as far as that; nothing above it. */
static int daemon_open_way(const struct agent_daemon *d, const struct account *account)
{
	const char *end = d->settings->work_dir;
	char part[PATH_LEN_MAX];
	struct stat st;

	while (account->drop && (end = strchr(end + 1, '/'))) {
		snprintf(part, sizeof part, "%.*s", (int)(end - d->settings->work_dir), d->settings->work_dir);
		if (stat(part, &st) == 0 && daemon_may_pass(account, &st))
			continue;
		log_line(
			LOG_ERROR,
			"--work-dir: user %s has no permission to enter %s; run chmod o+x on it, or choose another directory",
			account->name, part);
		return 2;
	}
	if (account->drop && stat(d->settings->work_dir, &st) == 0 && !daemon_may_pass(account, &st) &&
	    chmod(d->settings->work_dir, (st.st_mode & 07777) | 0011) < 0) {
		log_line(LOG_ERROR, "--work-dir: cannot give user %s access to the directory: %s", account->name,
			 strerror(errno));
		return 2;
	}
	return 0;
}

/* The directory of the attempts. Other users' tasks must be able to pass through it, not to look around. */
static int daemon_open_dir(struct agent_daemon *d, const char *base, int in_use)
{
	snprintf(d->dir, sizeof d->dir, "%s", base);
	if (!in_use)
		unsent_recover(d->dir);
	/* Safe to delete: daemon_check_dir() has shown that an agent of this name made it. We hold that agent's lock, and its
	 * tasks are dead. */
	if (!in_use && tree_empty(d->dir) < 0 && tree_remove(d->dir) < 0)
		log_line(LOG_WARNING, "cannot remove all of %s: %s", d->dir, strerror(errno));
	if ((mkdir(d->dir, 0711) < 0 && errno != EEXIST) ||
	    chmod(d->dir, accounts_drop(&d->accounts) ? 0711 : 0700) < 0) {
		log_line(LOG_ERROR, "cannot create the directory %s: %s", d->dir, strerror(errno));
		return 1;
	}
	return 0;
}

int agent_daemon_accounts(const struct settings *s, struct accounts *accounts)
{
	const int may_share_secrets = s->allow_shared_secrets || s->state_home; /* dtss up serves one person. */
	char refusal[256];

	if (accounts_open(accounts, s->user, s->users, s->allow_root, refusal) != 0 ||
	    (s->users_file && accounts_read(accounts, s->users_file, s->allow_root, refusal) != 0)) {
		log_line(LOG_ERROR, "%s", refusal);
		return 2;
	}
	return s->secrets_dir && !may_share_secrets ? exposure_check_secrets(accounts, s->secrets_dir) : 0;
}

static int daemon_open_accounts(struct agent_daemon *d)
{
	const char *tags[DTSS_WORKER_TAGS_MAX];
	int rc = agent_daemon_accounts(d->settings, &d->accounts);

	if (rc == 0 && agent_daemon_tags(d, tags) == 0) {
		log_line(LOG_ERROR, "--users: expected at most %d entries in --users and --tags combined",
			 DTSS_WORKER_TAGS_MAX - 3);
		return 2;
	}
	for (size_t i = 0; i < d->accounts.count && rc == 0; i++)
		rc = daemon_open_way(d, &d->accounts.all[i]);
	return rc;
}

static int daemon_open_cgroups(struct agent_daemon *d)
{
	struct problem problem = { 0 };

	cgroup_probe(&d->cgroups);
	if (!d->settings->enforce || enforce_open(&d->enforcer, &d->cgroups, &problem) == 0)
		return 0;
	log_line(LOG_ERROR, "--enforce: %s", problem.sentence);
	return 1;
}

static int daemon_open_signals(struct agent_daemon *d)
{
	sigset_t mask;

	sigemptyset(&mask);
	sigaddset(&mask, SIGTERM);
	sigaddset(&mask, SIGINT);
	sigaddset(&mask, SIGHUP);
	sigaddset(&mask, SIGUSR2);
	sigaddset(&mask, SIGURG);
	sigaddset(&mask, SIGCHLD);
	if (sigprocmask(SIG_BLOCK, &mask, NULL) < 0 || signal(SIGPIPE, SIG_IGN) == SIG_ERR)
		return -1;
	d->signal_fd = signalfd(-1, &mask, SFD_CLOEXEC | SFD_NONBLOCK);
	return d->signal_fd < 0 ? -1 : prctl(PR_SET_CHILD_SUBREAPER, 1, 0, 0, 0);
}

static int daemon_has_credential(const struct agent_daemon *d)
{
	return d->settings->token.text[0] || d->settings->tls.cert;
}

size_t agent_daemon_tags(const struct agent_daemon *d, const char *tags[DTSS_WORKER_TAGS_MAX])
{
	size_t count = d->settings->tag_count;

	memcpy(tags, d->settings->tags, count * sizeof *tags);
	for (size_t i = 0; i < d->accounts.count; i++) {
		if (count == DTSS_WORKER_TAGS_MAX - 1 &&
		    (d->settings->users || d->settings->users_file)) /* one is for the release */
			return 0;
		if (count < DTSS_WORKER_TAGS_MAX - 1 && d->accounts.all[i].tag[0])
			tags[count++] = d->accounts.all[i].tag;
	}
	if (count < DTSS_WORKER_TAGS_MAX - 1)
		tags[count++] = DTSS_TAG_TAKES_COMMANDS;
	if (count < DTSS_WORKER_TAGS_MAX - 2) /* It is useless without both release tags. */
		tags[count++] = DTSS_TAG_SECRETS;
	if (d->transfers_files && count < DTSS_WORKER_TAGS_MAX - 6) /* Release and container tags matter more. */
		tags[count++] = DTSS_TAG_FILES;
	for (size_t i = JOURNAL_ENDED_MAX; i-- > 0;)
		if (d->replaces[i][0] && count < DTSS_WORKER_TAGS_MAX - 5) /* Release and container tags matter more. */
			tags[count++] = d->replaces[i];
	if (d->settings->prefetch > 0 && count < DTSS_WORKER_TAGS_MAX - 6)
		tags[count++] = d->prefetch_tag;
	if (count < DTSS_WORKER_TAGS_MAX - 7)
		tags[count++] = DTSS_TAG_SPARE_SLOT;
	if (count < DTSS_WORKER_TAGS_MAX - 9) /* The six release tags and the three container tags matter more. */
		tags[count++] = DTSS_TAG_TIMEOUTS;
	return count;
}

static void daemon_open_predecessors(struct agent_daemon *d)
{
	for (size_t i = 0; i < d->journal.ended_count; i++)
		packed_replaces_tag(d->replaces[i], d->journal.ended[i]);
	d->capacity.provisional = journal_is_provisional(&d->journal);
}

static int daemon_open_engine(struct agent_daemon *d, const struct state *saved)
{
	const char *tags[DTSS_WORKER_TAGS_MAX];
	const struct settings *s = d->settings;
	struct dtss_agent_config config = {
		.size = sizeof config,
		.name = s->name,
		.incarnation = d->journal.incarnation,
		.address = s->address,
		.tags = tags,
		.tag_count = agent_daemon_tags(d, tags),
		.resources = s->machine.resources,
		.resource_count = s->machine.count,
		.max_tasks = d->capacity.slots,
		.kill_grace_ms = s->grace_ms,
		.release = DTSS_RELEASE,
	};
	struct dtss_agent_stats stats;
	struct last last;
	int rc;

	if (saved)
		return resume_engine(d, &config, *saved);
	/* Only an intact journal of our own proves that the previous agent and its tasks are dead. */
	last_settle_stop(d->last, d->journal.is_own && d->journal.damaged == 0);
	last_read(&last, d->last);
	config.last = last.message;
	rc = dtss_agent_create(&d->engine, &config, dtss_mem_libc());
	last_fini(&last);
	if (rc < 0) {
		log_line(LOG_ERROR, "invalid combination of options: %s", dtss_strerror(rc));
		return 2;
	}
	dtss_agent_stats(d->engine, &stats);
	d->untold = stats.held;
	/* The first response tells whether the scheduler is too old. A task that came with it would lose an attempt. */
	d->capacity.provisional = 1;
	capacity_hold(&d->capacity, d->engine, dtss_now(), 0);
	return 0;
}

static int daemon_open_client(struct agent_daemon *d)
{
	d->worker = curl_easy_escape(NULL, d->settings->name, 0);
	if (!d->worker || finder_open(&d->finder, &d->client, d->settings->server, d->settings->token.text) < 0 ||
	    agent_transport_open(&d->transport, &d->client, d->settings->name, d->settings->poll_only) < 0) {
		log_line(LOG_ERROR, "out of memory");
		return 1;
	}
	d->client.tls = d->settings->tls;
	snprintf(d->boot_header, sizeof d->boot_header, AGENT_BOOT_HEADER ": %s", d->journal.boot);
	d->client.poll_headers[0] = d->boot_header;
	if (daemon_has_credential(d) && exposure_of_token(&d->accounts))
		d->client.poll_headers[1] = (char *)AGENT_EXPOSED_HEADER ": 1";
	credentials_recall_members(d->settings, &d->finder.addresses);
	d->finder.transport = d->transport;
	d->finder.engine = d->engine;
	return 0;
}

static int daemon_open_guard(struct agent_daemon *d)
{
	int rc;

	d->guard = (struct guard){ .farewell = farewell_send, .ctx = d };
	rc = guard_start(&d->guard, &d->journal);
	if (rc < 0)
		log_line(LOG_ERROR, "cannot start the guard process: %s", strerror(-rc));
	return rc < 0;
}

static void daemon_open_boots(struct agent_daemon *d, const char *base)
{
	char host[DTSS_NAME_LEN_MAX + 1] = "";

	if (gethostname(host, sizeof host - 1) == 0 && strcmp(host, d->settings->name) != 0)
		boot_init(&d->boots[1], host, d->journal.boot, base);
	boot_init(&d->boots[0], d->settings->name, d->journal.boot, base);
}

/* File permissions are all that keeps a task from the agent's credentials. Tasks run as root only after --allow-root. */
static void daemon_warn_of_accounts(const struct agent_daemon *d)
{
	const struct settings *s = d->settings;
	const int has_credential = daemon_has_credential(d);
	const int is_personal = s->state_home && !s->tls.ca; /* dtss up gives its token to the tasks on purpose. */

	if (geteuid() == 0 && (!d->accounts.all[0].drop || d->accounts.all[0].uid == 0))
		log_line(LOG_INFO, "tasks run as root and have full control of this machine");
	for (size_t i = 0; i < d->accounts.count; i++) {
		const struct account *account = &d->accounts.all[i];

		if (i > 0 && account->uid == geteuid() && (has_credential || s->secrets_dir))
			log_line(
				LOG_WARNING,
				"--users lets tasks choose the agent's own user %s, who can read the agent's credentials and all secrets; to prevent that, remove %s from --users",
				account->name, account->name);
		else if (account->uid == geteuid() && (has_credential || s->secrets_dir))
			log_line(
				is_personal || account->uid == 0 ? LOG_INFO : LOG_WARNING,
				"tasks run as the agent's own user %s, so they can read %s%s%s; to prevent that, start "
				"the agent as root and name another user with --user",
				account->name, has_credential ? "the agent's credentials" : "",
				has_credential && s->secrets_dir ? " and " : "",
				s->secrets_dir ? "the secrets of all queues" : "");
	}
}

/* Tasks run in other directories, and perhaps as other users, so they need their own way to the scheduler. */
static int daemon_open_task_access(struct agent_daemon *d)
{
	const struct settings *s = d->settings;
	struct problem problem = { 0 };

	if (!d->finder.current && !(d->store_file = realpath(s->server, NULL))) {
		log_line(LOG_ERROR, "--server %s: %s", s->server, strerror(errno));
		return 1;
	}
	if (!s->tls.ca || !accounts_drop(&d->accounts))
		return 0;
	snprintf(d->ca_copy, sizeof d->ca_copy, "%s/ca.pem", d->dir);
	if (ca_copy(s->tls.ca, d->ca_copy, &problem) == 0)
		return 0;
	log_line(LOG_ERROR, "cannot copy the CA certificates for tasks: %s", problem.sentence);
	return 1;
}

static int daemon_open_containers(struct agent_daemon *d)
{
	const struct settings *s = d->settings;
	int other_users = s->containers.image_user;

	for (size_t i = 0; i < d->accounts.count; i++)
		other_users |= d->accounts.all[i].uid != geteuid();
	d->containers = (struct containers){
		.options = &s->containers, .agent = d->engine, .journal = &d->journal, .grace_ms = s->grace_ms
	};
	d->containers.allow_root = s->allow_root;
	return containers_open(&d->containers, s->name, s->work_dir, d->dir, other_users);
}

static int daemon_open_attempts(struct agent_daemon *d)
{
	const struct settings *s = d->settings;

	d->attempts = (struct attempts){
		.engine = d->engine,
		.client = &d->client,
		.journal = &d->journal,
		.guard = &d->guard,
		.capacity = &d->capacity,
		.gpus = &d->machine.gpus,
		.cgroups = &d->cgroups,
		.enforcer = &d->enforcer,
		.accounts = &d->accounts,
		.containers = &d->containers,
		.search = s->path,
		.state_home = s->state_home,
		.secrets_dir = s->secrets_dir,
		.addresses = &d->finder.addresses,
		.store_file = d->store_file,
		.ca_file = d->ca_copy[0] ? d->ca_copy : s->tls.ca,
		.dir = d->dir,
		.worker = d->worker,
		.cache_bytes = (uint64_t)s->cache_bytes,
		.steps_fd = epoll_create1(EPOLL_CLOEXEC),
	};
	if (d->attempts.steps_fd < 0)
		log_line(LOG_ERROR, "cannot set up polling for task steps: %s", strerror(errno));
	return d->attempts.steps_fd < 0;
}

int agent_daemon_check(const struct settings *settings, const char *name)
{
	struct agent_daemon d = { .settings = settings };
	char path[PATH_LEN_MAX + DTSS_NAME_LEN_MAX + 16];
	int rc = kernel_check();

	if (rc == 0)
		rc = daemon_open_accounts(&d);
	accounts_close(&d.accounts);
	if (rc == 0 && settings->enforce)
		rc = daemon_open_cgroups(&d);
	if (rc != 0 || !name)
		return rc;
	snprintf(path, sizeof path, "%s/agent-%s", settings->work_dir, name);
	if (daemon_check_dir(path) != 0)
		return 1;
	snprintf(path, sizeof path, "%s/agent-%s.journal", settings->work_dir, name);
	rc = journal_open(&d.journal, path, JOURNAL_LOCK_MS);
	journal_close(&d.journal);
	if (rc == -EBUSY)
		log_line(LOG_ERROR,
			 "an agent named %s is already running in %s; stop it, or choose another --name or "
			 "--work-dir; the invitation is still valid",
			 name, settings->work_dir);
	else if (rc < 0)
		log_line(LOG_ERROR, "cannot use the journal %s: %s", path, strerror(-rc));
	return rc < 0;
}

int agent_daemon_open(struct agent_daemon *d, const struct settings *settings, const struct state *saved)
{
	static const char *const kinds[] = { "none (tracking task processes by session and environment)", "version 1",
					     "version 2" };
	char base[PATH_LEN_MAX];
	int rc;

	*d = (struct agent_daemon){ .settings = settings, .signal_fd = -1, .journal = { .fd = -1, .lock_fd = -1 } };
	if (snprintf(base, sizeof base, "%s/agent-%s", settings->work_dir, settings->name) >= PATH_LEN_MAX - 64) {
		log_line(LOG_ERROR, "--work-dir: the path is too long");
		return 2;
	}
	snprintf(d->last, sizeof d->last, "%s.last", base);
	(void)prctl(PR_SET_NAME,
		    KIN_AGENT_NAME); /* Task processes are found by this name, whatever the file is called. */
	if (daemon_open_signals(d) < 0) {
		log_line(LOG_ERROR, "cannot set up signals: %s", strerror(errno));
		return 1;
	}
	d->machine = settings->machine;
	packed_prefetch_tag(d->prefetch_tag, settings->prefetch);
	capacity_init(&d->capacity, settings->slots ? settings->slots : machine_slots());
	if ((rc = kernel_check()) != 0 || (rc = daemon_open_accounts(d)) != 0 || (rc = daemon_open_cgroups(d)) != 0 ||
	    (rc = daemon_open_journal(d, base, saved)) != 0 || (rc = daemon_open_dir(d, base, saved != NULL)) != 0)
		return rc;
	daemon_open_predecessors(d);
	kept_init(settings->work_dir, (uint64_t)settings->kept_bytes);
	d->transfers_files = child_probe();
	if ((rc = daemon_open_engine(d, saved)) != 0 || (rc = daemon_open_client(d)) != 0 ||
	    (rc = daemon_open_guard(d)) != 0)
		return rc;
	daemon_warn_of_accounts(d);
	daemon_open_boots(d, base);
	if (watches_init(&d->watches, &d->accounts, settings->name, base, settings->file_quiet_ms) < 0) {
		log_line(LOG_ERROR, "out of memory");
		return 1;
	}
	if (daemon_open_task_access(d) != 0 || daemon_open_containers(d) != 0 || daemon_open_attempts(d) != 0)
		return 1;
	if (saved)
		return resume_daemon(d, *saved);
	log_line(LOG_INFO, "starting agent %s with %u slots, work directory %s, control groups: %s%s", settings->name,
		 d->capacity.slots, settings->work_dir, kinds[d->cgroups.version],
		 settings->enforce ? ", enforcing limits" : "");
	return 0;
}

void agent_daemon_close(struct agent_daemon *d)
{
	tool_fini(&d->reexec.check);
	tool_fini(&d->gpu_tool);
	attempts_fini(&d->attempts);
	containers_close(&d->containers);
	for (size_t i = 0; i < sizeof d->boots / sizeof d->boots[0]; i++)
		boot_fini(&d->boots[i], &d->client);
	watches_fini(&d->watches, &d->client);
	if (d->transport)
		d->transport->ops->close(d->transport);
	post_fini(&d->client, &d->probe);
	finder_close(&d->finder);
	post_client_fini(&d->client);
	dtss_agent_destroy(d->engine);
	guard_end(&d->guard);
	/* Safe to delete: we still hold the lock, so no successor uses the directory. The next start removes any remainder. */
	if (d->dir[0]) {
		unsent_recover(d->dir);
		(void)tree_remove(d->dir);
	}
	journal_close(&d->journal);
	accounts_close(&d->accounts);
	if (d->signal_fd >= 0)
		close(d->signal_fd);
	if (d->attempts.steps_fd > 0)
		close(d->attempts.steps_fd);
	curl_free(d->worker);
	free(d->store_file);
	free(d->fds);
}
