/* SPDX-License-Identifier: MIT */
#include <dtss/retention.h>
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>
#include "base/size.h"
#include "runtime/app/host/host.h"
#include "runtime/impl.h"

/* Starts a host. Everything that can fail happens in the caller's thread, so that it gets the error. */

#define HOST_PROBLEM_MS                                                                                                \
	5000 /* A store that reports a problem, such as a refused connection, has this long to recover. */
#define HOST_POLL_MS 20
#define HOST_MEMBER_GONE_MS 10000 /* A running member registers every second. */
#define HOST_KEYS_MAX 100000000   /* the most that dtssd accepts as keys_max */
#define HOST_KEEP_SETTING "keep"  /* under which dtssd saves its rules */

static void host_pause(struct dtss_store *store)
{
	/* NOLINTNEXTLINE(clang-analyzer-core.NullDereference): The analyzer assumes that app_fail() can return 0. */
	(void)poll(&(struct pollfd){ store->ops->fd(store), POLLIN, 0 }, 1, HOST_POLL_MS);
}

/*
 * Waits until the store responds to an optional operation. Returns the enum dtss_sums_flag of a SUMS, or 0. A missing
 * operation is only a warning, because jobs can still run on such a store.
 */
static int host_probe_store(struct dtss_store *store, uint32_t type, const char *if_missing)
{
	static const struct dtss_task_query query = { .size = sizeof query, .limit = 1 };
	const struct dtss_store_op op = { .size = sizeof op, .type = type, .u.find = &query };
	const uint64_t start_ns = dtss_now().mono_ns;
	char problem[DTSS_STORE_PROBLEM_MAX] = "";
	int asked = 0, rc;

	do {
		struct dtss_store_done done = { .size = sizeof done };
		struct dtss_store_info info = { .size = sizeof info };

		if (!asked && (rc = store->ops->submit(store, &op, 0)) < 0) {
			if (rc == DTSS_E_INVALID)
				(void)fprintf(stderr, "dtss: options.store lacks DTSS_STORE_%s\n", if_missing);
			return 0;
		}
		asked = store->ops->poll(store, &done) != 1;
		rc = store->ops->info(store, &info);
		if (!asked && done.result != DTSS_E_AGAIN && rc == 0)
			return done.result == 0 && type == DTSS_STORE_SUMS ? (int)done.u.sums.flags : 0;
		if (info.problem[0] != '\0')
			memcpy(problem, info.problem, sizeof problem);
		host_pause(store);
	} while (rc == 0 && (dtss_now().mono_ns - start_ns) / NS_PER_MS <
				    (problem[0] != '\0' ? HOST_PROBLEM_MS : DTSS_NODE_WAIT_MS));
	if (problem[0] != '\0')
		return app_fail(rc < 0 ? rc : DTSS_E_IO, "cannot open the store: %s", problem);
	if (rc < 0)
		return app_fail(rc, "cannot open the store: %s", dtss_strerror(rc));
	return app_fail(DTSS_E_IO, "cannot open the store: it does not respond");
}

/* Returns the limit to apply. One above its default stays with a SQLite file, as under dtssd. given is 0 if it is not set. */
static uint64_t host_keep_limit(struct dtss_store *store, const char *name, uint64_t given, uint64_t fallback)
{
	char text[24];
	int rc;

	(void)snprintf(text, sizeof text, "%llu", (unsigned long long)given);
	if (given == 0)
		rc = dtss_sqlite_setting_get(store, name, text, sizeof text);
	else
		rc = dtss_sqlite_setting_set(store, name, given > fallback ? text : NULL);
	if (rc < 0 && rc != DTSS_E_UNSUPPORTED && rc != DTSS_E_NOT_FOUND)
		(void)fprintf(stderr, "dtss: cannot keep the setting %s in the store: %s\n", name, dtss_strerror(rc));
	return strtoull(text, NULL, 10);
}

/* Returns the engine's configuration: room, or given if the engine will reject that. given may be NULL. */
static const struct dtss_config *host_sched_config(struct dtss_store *store, const struct dtss_config *given,
						   struct dtss_config *room)
{
	*room = (struct dtss_config){ 0 };
	if (given != NULL && size_import(room, sizeof *room, given) != 0)
		return given;
	room->size = sizeof *room;
	if (room->key_ttl_ms <= DTSS_DURATION_MS_MAX)
		room->key_ttl_ms = host_keep_limit(store, "key_ttl_ms", room->key_ttl_ms, DTSS_KEY_TTL_MS_DEFAULT);
	if (room->keys_max <= HOST_KEYS_MAX)
		room->keys_max = (uint32_t)host_keep_limit(store, "keys_max", room->keys_max, DTSS_KEYS_MAX_DEFAULT);
	return room;
}

/* The node owns the store and the transport from here on, also if it fails. */
static int host_open_node(struct host *host, const struct dtss_app_options *options)
{
	char message[DTSS_APP_ERROR_MAX] = "", holder[DTSS_NAME_LEN_MAX + 1], name[33] = "";
	struct dtss_config sched;
	const struct dtss_node_config config = {
		.size = sizeof config,
		.store = host->store,
		.transport = host->transport,
		.sched = host_sched_config(host->store, options->scheduler, &sched),
		.holder = holder,
		.worker = HOST_HOLDER, /* It never works, so it must not reserve a useful name. */
		.zone = hub_zone,
		.zone_ctx = &host->zone,
		.message = message,
		.message_cap = sizeof message,
		.lead_ms = options->lead_ms,
		.advertise = host->url
	};
	int rc;

	(void)gethostname(name, sizeof name - 1);
	(void)snprintf(holder, sizeof holder, HOST_HOLDER "%s-%ld-%.128s", name, (long)host->pid,
		       host->listener >= 0 ? host->url + strlen("http://") : "local");
	rc = dtss_node_open(&host->node, &config, dtss_now());
	if (rc == 0)
		return 0;
	host->store = NULL;
	host->transport = NULL;
	if ((rc == DTSS_E_INVALID || rc == DTSS_E_TOO_BIG) && options->scheduler != NULL)
		return app_fail(rc, "options.scheduler has an invalid size or setting; see dtss_sched_create(3)");
	return app_fail(rc, "cannot load the store: %s", message[0] != '\0' ? message : dtss_strerror(rc));
}

/* Waits until the node leads its own store, or has read the members of a shared one. */
static int host_await_node(struct host *host, struct dtss_cluster *ret_cluster)
{
	const uint64_t until_ns = dtss_now().mono_ns + DTSS_NODE_WAIT_MS * NS_PER_MS;
	const struct dtss_member *self;
	int rc = 0;

	while (host->listener < 0 ? dtss_node_sched(host->node) == NULL :
				    dtss_node_cluster(host->node, ret_cluster, &self) < 0) {
		if (rc < 0 || dtss_now().mono_ns >= until_ns)
			return app_fail(rc < 0 ? rc : DTSS_E_IO, "cannot load the store: %s",
					rc < 0 ? dtss_strerror(rc) : "it does not respond");
		host_pause(host->store);
		rc = dtss_node_step(host->node, dtss_now());
	}
	return 0;
}

/* As the leader, a host would ignore the settings of a dtssd cluster and take away its HTTP API. */
static int host_check_members(const struct dtss_cluster *cluster)
{
	size_t foreign = cluster->setting_count;

	for (size_t i = 0; i < cluster->member_count; i++)
		foreign += cluster->members[i].age_ms < HOST_MEMBER_GONE_MS &&
			   strncmp(cluster->members[i].holder, HOST_HOLDER, strlen(HOST_HOLDER)) != 0;
	if (foreign > 0)
		return app_fail(DTSS_E_BUSY, "the store belongs to a cluster of dtssd; connect to it with "
					     "dtss://HOST:PORT, or choose another options.schema");
	return 0;
}

/* A member with the wrong token could become the leader and lock out all the others. */
static int host_check_token(struct host *host)
{
	const struct dtss_member *leader = host_other_leader(host);
	struct dtss_time now = dtss_now();
	const uint64_t until_ns = now.mono_ns + HOST_HEAD_MS * NS_PER_MS;
	struct dtss_wire *wire;
	int rc;

	if (leader == NULL || strcmp(leader->url, host->url) == 0 ||
	    dtss_wire_open(&wire, leader->url, host->token, NULL) < 0)
		return 0;
	while ((rc = wire->ops->dial(wire, now)) == DTSS_E_AGAIN && now.mono_ns < until_ns)
		wire->ops->wait(wire, 0, until_ns, &now);
	wire->ops->close(wire);
	if (rc == DTSS_E_DENIED)
		return app_fail(rc, "the leader at %s rejects the token; give every process the same options.token",
				leader->url);
	return 0;
}

static int host_open_mark(const char *path)
{
	char real[PATH_MAX + sizeof ".lock"];

	if (path == NULL || realpath(path, real) == NULL)
		return -1;
	memcpy(real + strlen(real), ".lock", sizeof ".lock");
	return open(real, O_WRONLY | O_CLOEXEC | O_NOFOLLOW);
}

void host_mark_closing(const struct host *host, int is_closing)
{
	while (host->mark_fd >= 0 && ftruncate(host->mark_fd, is_closing) < 0 && errno == EINTR)
		;
}

/*
 * This process is the only user of the store, so an earlier worker of its name has exited. A heartbeat of that worker's next
 * incarnation ends its attempts now instead of when their leases expire. If it fails, they still expire.
 */
static void host_retire_worker(struct host *host, const char *name)
{
	struct dtss_heartbeat last = { .size = sizeof last,
				       .kind = DTSS_WORKER_AGENT,
				       .flags = DTSS_HEARTBEAT_STOPPING };
	struct dtss_request request = { .size = sizeof request, .type = DTSS_REQUEST_HEARTBEAT, .u.heartbeat = &last };
	struct dtss_worker_view view;

	last.name = name != NULL ? name : HOST_WORKER;
	if (dtss_sched_worker_get(dtss_node_sched(host->node), last.name, &view) < 0)
		return;
	last.incarnation = view.incarnation;
	if (host->mark_fd >= 0 &&
	    lseek(host->mark_fd, 0, SEEK_END) > 0) /* The store may have missed the announcement. */
		(void)dtss_node_request(host->node, dtss_now(), &request);
	last.incarnation++;
	(void)dtss_node_request(host->node, dtss_now(), &request);
}

/* dtssd cannot know the program's rules, so the mark without a saved setting makes it keep everything. */
static void host_mark_retention(struct host *host, const struct dtss_retention *retention)
{
	int rc = dtss_sqlite_mark_retention(host->store, dtss_retention_exceeds_default(retention) != 0);

	if (rc == 0)
		rc = dtss_sqlite_setting_set(host->store, HOST_KEEP_SETTING, NULL);
	/* The jobs can run without the mark, so a full disk must not keep the program from starting. */
	if (rc < 0 && rc != DTSS_E_UNSUPPORTED)
		(void)fprintf(stderr, "dtss: cannot update the store's retention mark: %s\n", dtss_strerror(rc));
}

/* Returns 1 if another program has given the store its own rules. data 0.1: that release promised to keep everything. */
static int host_has_other_rules(const struct dtss_cluster *cluster, int sums_flags)
{
	for (size_t i = 0; i < cluster->setting_count; i++)
		if (strcmp(cluster->settings[i].name, HOST_KEEP_SETTING) == 0)
			return 1;
	return (sums_flags & (DTSS_SUMS_KEPT | DTSS_SUMS_CONFIGURED)) != 0;
}

/* The default is that of dtssd. */
static int host_set_retention(struct host *host, const struct dtss_retention *retention, int has_other_rules)
{
	static const struct dtss_retention_rule rules[] = {
		{ .age_ms = DTSS_UNSUCCESSFUL_AGE_MS_DEFAULT },
		{ .states = 1U << DTSS_TASK_SUCCEEDED, .age_ms = DTSS_SUCCEEDED_AGE_MS_DEFAULT },
	};
	static const struct dtss_retention fallback = { .size = sizeof fallback,
							.rules = rules,
							.rule_count = sizeof rules / sizeof rules[0] };
	const int rc = dtss_node_retention(host->node, retention == NULL && !has_other_rules ? &fallback : retention);

	if (rc < 0)
		return app_fail(rc, "options.retention: %s; see dtss_node_retention(3)", dtss_strerror(rc));
	if (retention != NULL)
		host_mark_retention(host, retention);
	return 0;
}

static int host_prepare(struct host *host, const struct dtss_app_options *options)
{
	struct dtss_store_info info = { .size = sizeof info };
	struct dtss_cluster cluster = { .size = sizeof cluster };
	int rc, sums_flags;

	if (hub_pipe(host->control) < 0)
		return app_fail(DTSS_E_IO, "cannot create a pipe: %s", strerror(errno));
	(void)host->store->ops->info(host->store, &info); /* The probe reports a failure. */
	if (info.shared && (rc = host_listen(host, options)) < 0)
		return rc;
	if ((rc = host_probe_store(host->store, DTSS_STORE_FIND, "FIND, so dtss_app_list() will fail")) < 0 ||
	    (rc = host_probe_store(host->store, DTSS_STORE_ENDED, "ENDED, so retention removes no jobs")) < 0)
		return rc;
	sums_flags = host_probe_store(host->store, DTSS_STORE_SUMS,
				      "SUMS, so retention removes no jobs and dtss_app_counts() will fail");
	if (sums_flags < 0)
		return sums_flags;
	if ((rc = host_open_node(host, options)) < 0 || (rc = host_await_node(host, &cluster)) < 0)
		return rc;
	if (!info.shared)
		host_retire_worker(host, options->worker);
	else if ((rc = host_check_members(&cluster)) < 0 || (rc = host_check_token(host)) < 0)
		return rc;
	host_mark_closing(host, 0);
	return host_set_retention(host, options->retention, host_has_other_rules(&cluster, sums_flags));
}

void host_close_parts(struct dtss_store *store, struct dtss_transport *transport)
{
	if (store != NULL)
		store->ops->close(store);
	if (transport != NULL)
		transport->ops->close(transport);
}

void host_free(struct host *host)
{
	if (host->listener >= 0)
		(void)close(host->listener);
	if (host->mark_fd >= 0)
		(void)close(host->mark_fd);
	if (host->node != NULL)
		dtss_node_close(host->node);
	else
		host_close_parts(host->store, host->transport);
	hub_unpipe(host->control);
	free(host->zone);
	free(host);
}

int host_open(struct dtss_wire **ret_wire, const struct dtss_app_options *options, const char *path)
{
	struct host *host = calloc(1, sizeof *host);
	struct dtss_wire *wire = NULL;
	int rc;

	if (host == NULL) {
		host_close_parts(options->store, options->transport);
		return app_no_memory();
	}
	host->pid = getpid();
	host->wire_fd = host->listener = -1;
	host->mark_fd = host_open_mark(path);
	host->store = options->store;
	host->transport = options->transport;
	if ((rc = host_prepare(host, options)) < 0 || (rc = host_wire_open(host, &wire)) < 0) {
		host_free(host);
		return rc;
	}
	if (hub_thread_start(&host->thread, host_run, host) < 0) {
		if (host->tcp_close != NULL)
			host->tcp_close(wire);
		host_free(host);
		return app_fail(DTSS_E_NOMEM, "cannot start the scheduler's thread");
	}
	*ret_wire = wire;
	return 0;
}
