/* SPDX-License-Identifier: MIT */
#include <errno.h>
#include <signal.h>
#include <sqlite3.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>
#include "common/blocks.h"
#include "common/files.h"
#include "common/sharing/holder.h"
#include "common/log.h"
#include "common/os/signals.h"
#include "common/zoneinfo.h"
#include "dtssd/auth/caller.h"
#include "dtssd/cells/wires.h"
#include "dtssd/cluster/cluster.h"
#include "dtssd/cluster/cluster_settings.h"
#include "dtssd/cluster/pause.h"
#include "dtssd/store/committer.h"
#include "dtssd/store_select.h"
#include "dtssd/config/store_setup.h"
#include "dtssd/config/site.h"
#include "dtssd/outbox/sql_outbox.h"
#include "dtssd/lease/proxy.h"
#include "dtssd/agents/leave.h"
#include "dtssd/link/file_watch.h"
#include "dtssd/link/handover.h"
#include "dtssd/link/links.h"
#include "dtssd/events/feed.h"
#include "dtssd/files/files.h"
#include "dtssd/grpc/grpc.h"
#include "dtssd/base/admin_listener.h"
#include "dtssd/base/http_mode.h"
#include "dtssd/base/listen.h"
#include "dtssd/base/poller.h"
#include "dtssd/base/machine.h"
#include "dtssd/agents/mail.h"
#include "dtssd/api/api_audit.h"
#include "dtssd/metrics/metrics.h"
#include "dtssd/outbox/outbox.h"
#include "dtssd/api/past.h"
#include "dtssd/config/kept.h"
#include "dtssd/config/retention.h"
#include "dtssd/raft/raft.h"
#include "dtssd/dispatch/host.h"
#include "dtssd/http/server.h"
#include "dtssd/config/settings.h"
#include "dtssd/link/shared.h"
#include "dtssd/tell.h"
#include "dtssd/http/tls.h"
#include "dtssd/summary/summary.h"

#define FAILED_STAY_MS 3000 /* With --for, this limits how often a disk that keeps failing causes a restart. */

/* Everything that is open. */
struct dtssd {
	int argc;
	char **argv;
	struct settings settings;
	struct http_limits http;  /* as this machine allows them */
	struct dtss_config sched; /* of the engine, at this address */
	struct token token;
	struct users users; /* without a token */
	struct auth auth;
	struct server server;
	struct cell_wires wires;
	struct blocks blocks;
	int listen_fd;
	int signal_fd;
	struct wait_list waits;
	struct told told;
	uint32_t pause_logged;
	uint64_t trim_ns; /* when free memory is next returned to the system */
	struct file_watch watch;
	struct shared shared;     /* with --for */
	uint64_t used_ns;         /* likewise: when somebody was there last */
	uint64_t failed_ns;       /* likewise: when the store failed with an I/O error; 0: it has not */
	int gave_up;              /* likewise: it exits because of that */
	struct handover handover; /* without --for */
	struct committer *committer;
	struct keeper *keeper;
	int is_retention_deferred;                /* until the node has activity */
	enum keeper_mark mark;                    /* with which the retention rules were last applied */
	struct membership membership;             /* with a shared store */
	struct cluster_settings cluster_settings; /* likewise */
	uint64_t stop_ns;                         /* when open requests are abandoned; 0: it is not shutting down */
	uint64_t announce_ns;                     /* when "listening on" is printed at the latest; 0: it has been */
	char where[PATH_LEN_MAX];                 /* the URL of the listening socket */
	char holder[sizeof "dtssd@" + SITE_LEN];  /* without one */
	char file[PATH_LEN_MAX];                  /* of the store; "": it is in memory */
	char trace[PATH_LEN_MAX + 32];            /* where it records; "": nowhere */
};

/* ---- start ---- */

/* Then the next scheduler knows nothing of what runs, and nobody gains when it goes on. */
static int in_memory(const struct dtssd *d)
{
	return d->settings.store && strcmp(d->settings.store, "memory") == 0;
}

/* The settings that hold for the cluster-wide keys. */
static const struct settings *policy(const struct dtssd *d)
{
	return d->server.membership ? &d->cluster_settings.current : &d->settings;
}

/* How long agents may keep their tasks without a scheduler. */
static uint64_t away_ms(const struct dtssd *d)
{
	return in_memory(d) ? 0 : policy(d)->away_ms;
}

/* A member of a cluster grants nothing until it knows the cluster's settings. */
static void apply_extended_leases(struct dtssd *d)
{
	if (d->server.membership && !d->cluster_settings.loaded)
		return;
	if (policy(d)->long_job_ms != 0 && away_ms(d) == 0)
		log_line(LOG_WARNING, "long_job_ms has no effect, because %s",
			 in_memory(d) ? "the store is in memory" : "away_ms is 0");
	d->server.incidents.suggests_long_job_ms = policy(d)->long_job_ms == 0 && away_ms(d) != 0;
	(void)dtss_node_extend_leases(d->server.node, policy(d)->long_job_ms, away_ms(d)); /* Both have been checked. */
}

/* A program that only reads must not cause retention to delete anything. */
static int must_defer_retention(const struct dtssd *d)
{
	return d->settings.file && !retention_is_given(&d->settings) && !dtss_node_has_activity(d->server.node);
}

/* Explicit rules apply as they are written. */
static void guard_artifacts(struct dtssd *d)
{
	struct file_service *files = d->server.files;

	if (files && files->location[0])
		unfetched_guard(&files->unfetched, d->server.node, !policy(d)->keep);
}

static void apply_retention(struct dtssd *d)
{
	d->mark = keeper_mark(d->keeper, dtss_now());
	if (d->server.membership && !d->cluster_settings.loaded)
		return;
	d->is_retention_deferred = must_defer_retention(d);
	if (!d->is_retention_deferred)
		retention_apply(d->server.node, policy(d), d->mark);
	guard_artifacts(d);
	d->server.tasks_bytes_max = policy(d)->tasks_bytes_max;
	if (d->server.tasks_bytes_max == 0) /* A store in memory has a second copy of each task. */
		d->server.tasks_bytes_max = machine_backlog_limit() / (in_memory(d) ? 2 : 1);
	(void)dtss_node_limit_tasks_bytes(d->server.node, d->server.tasks_bytes_max); /* It fails only for a client. */
	(void)api_audit_configure(&d->server, policy(d)->audit_bytes_max); /* Only the first call can fail. */
}

/* The store's own sentence where it has one. */
static int open_store(struct dtssd *d, struct dtss_store **ret_store)
{
	char statedir[PATH_LEN_MAX], path[PATH_LEN_MAX + 16], message[PROBLEM_SENTENCE_MAX] = "";
	const struct settings *settings = &d->settings;
	struct problem p;
	int rc;

	if (in_memory(d))
		return dtss_memory_open(ret_store, &d->blocks.mem);
	if (d->server.membership)
		return select_shared_store(ret_store, settings, &d->server);
	if (settings->file) {
		shared_take(&d->shared, settings->file, ret_store);
		snprintf(d->file, sizeof d->file, "%s", d->shared.path);
		return 0;
	}
	if (settings->store) {
		snprintf(path, sizeof path, "%s", settings->store + strlen("sqlite:"));
	} else {
		rc = statedir_open(statedir, &p);
		if (rc != 0) {
			log_line(LOG_ERROR, "%s", p.sentence);
			return rc;
		}
		log_line(LOG_INFO, "using the state directory %s", statedir);
		snprintf(path, sizeof path, "%s/dtssd.db", statedir);
	}
	rc = setup_admit_file(settings, path, message, sizeof message);
	if (rc == 0)
		rc = holder_take(path, message, sizeof message);
	if (rc == 0)
		rc = handover_open_store(&d->handover, path, ret_store, message, sizeof message);
	if (rc != 0)
		log_line(LOG_ERROR, "cannot open the store: %s", message[0] ? message : dtss_strerror(rc));
	else
		log_line(LOG_INFO, "using the store sqlite:%s", path);
	snprintf(d->trace, sizeof d->trace, "%s.trace", path);
	if (rc == 0 && !realpath(path, d->file))
		d->file[0] = '\0';
	return rc;
}

/* That there is no room for it is no reason not to schedule; that the directory is not the one that was named, is. */
static int open_trace(struct dtssd *d, struct dtss_trace **ret_trace)
{
	const char *named = d->settings.trace;
	char message[PROBLEM_SENTENCE_MAX] = "";
	int rc;

	if (named)
		snprintf(d->trace, sizeof d->trace, "%s", strcmp(named, "off") == 0 ? "" : named);
	if (!d->trace[0])
		return 0;
	rc = dtss_trace_open(ret_trace, d->trace, d->settings.trace_bytes_max, NULL, message, sizeof message);
	if (rc == 0)
		log_line(LOG_INFO, "recording a trace in %s", d->trace);
	else
		log_line(named ? LOG_ERROR : LOG_WARNING, "cannot record a trace: %s", message);
	if (rc != 0)
		d->trace[0] = '\0';
	return named ? rc : 0;
}

/* Returns the open store's path or, because the address of a database server may contain a password, its type. */
static const char *store_name(const struct dtssd *d)
{
	const char *path = d->file[0] ? d->file : store_raft_dir(d->settings.store);

	return path ? path : in_memory(d) ? "memory" : store_type_name(store_type_of(d->settings.store));
}

/* The engine's limits must be known before the node loads the store. After an error, the store has been closed. */
static int load_kept_settings(struct dtssd *d, struct dtss_store *store)
{
	struct problem p;
	const int rc = kept_settings_merge(&d->settings, d->keeper, &p);

	if (rc != 0) {
		log_line(LOG_ERROR, "%s", p.sentence);
		store->ops->close(store);
	}
	d->sched.key_ttl_ms = d->settings.sched.key_ttl_ms;
	d->sched.keys_max = d->settings.sched.keys_max;
	return rc;
}

/* The node owns store and transport from here on. */
static int open_node(struct dtssd *d)
{
	struct dtss_node_config config = { .size = sizeof config, .sched = &d->sched, .holder = d->holder };
	char message[PROBLEM_SENTENCE_MAX] = "", site[SITE_LEN + 1];
	int rc = open_store(d, &config.store);

	snprintf(d->holder, sizeof d->holder, "dtssd%c%s", SITE_MARK, site_of_store(site, &d->settings, d->file));
	config.accounting = 1;
	config.paused = (uint64_t)d->settings.paused;
	config.own_agent = d->settings.own_agent;
	config.zone = zoneinfo_give;
	config.message = message;
	config.message_cap = sizeof message;
	if (d->server.membership) {
		config.holder = d->membership.holder;
		config.advertise = d->membership.advertise.url;
		config.lead_ms = d->settings.lead_ms;
	}
	if (rc == 0)
		rc = keeper_open(&d->keeper, &config.store);
	if (rc == 0)
		rc = load_kept_settings(d, config.store);
	if (rc == 0 && !in_memory(d) && !d->server.membership)
		d->committer = committer_open(&config.store);
	if (rc == 0)
		rc = metrics_open(&d->server.metrics, &config.store, store_name(d), store_type_of(d->settings.store));
	if (rc != 0)
		return rc;
	machine_check_store(config.store, d->file);
	keeper_event_bytes(d->keeper, d->settings.event_bytes_max);
	d->membership.store = config.store;
	d->watch = (struct file_watch){ .store = config.store, .file = d->file };
	config.mem = d->server.mem = &d->blocks.mem;
	rc = open_trace(d, &config.trace);
	if (rc == 0)
		rc = mail_open(&d->server.mail, &config.transport);
	if (rc == 0)
		rc = leases_open(&d->server, &config.transport);
	if (rc != 0) {
		config.store->ops->close(config.store);
		if (config.trace)
			config.trace->ops->close(config.trace);
		return rc;
	}
	rc = dtss_node_open(&d->server.node, &config, dtss_now());
	if (rc != 0)
		log_line(LOG_ERROR, "cannot load the store: %s", message[0] ? message : dtss_strerror(rc));
	else /* No entry is evicted until the cluster's settings are known. */
		rc = api_audit_configure(&d->server, DTSS_AUDIT_BYTES_MAX);
	if (rc == 0)
		rc = cell_wires_open(&d->wires, d->server.node, d->settings.tls.ca);
	if (rc == 0)
		rc = dtss_node_notify_default(d->server.node, d->settings.notify_run);
	if (rc != 0)
		return rc;
	apply_retention(d);
	apply_extended_leases(d);
	return 0;
}

/* Programs that open the store's file are served, too. */
static int open_links(struct dtssd *d)
{
	struct problem p;

	if (links_open(&d->server.links, d->server.node, &d->auth, server_adopt, &d->server) != 0)
		return -1;
	if (postgres_conninfo(d->settings.store))
		return sql_outbox_open(&d->server.sql_outbox, postgres_conninfo(d->settings.store),
				       d->settings.store_schema);
	if (d->file[0] == '\0')
		return 0;
	if (links_listen(d->server.links, d->file, &p) == 0) {
		if (d->settings.file) /* The waiting rows of outboxes may cause warnings. */
			shared_open_log(&d->shared);
		return outboxes_open(&d->server.outboxes, d->server.node, caller_of_outbox(&d->auth), d->file);
	}
	log_line(d->settings.file ? LOG_ERROR : LOG_WARNING, "cannot share the store with programs: %s", p.sentence);
	handover_release(&d->handover);
	return d->settings.file ? -1 : 0;
}

/* Returns 1 if that is known already. A store should not be created, or taken from another scheduler, only to find it out. */
static int store_lacks_tokens(const struct dtssd *d)
{
	char statedir[PATH_LEN_MAX], path[PATH_LEN_MAX + 16];
	const char *store = d->settings.store;

	if (in_memory(d) || store_type_of(store) != STORE_TYPE_LOCAL || (!store && statedir_name(statedir) != 0))
		return in_memory(d);
	snprintf(path, sizeof path, "%s%s", store ? store + strlen("sqlite:") : statedir, store ? "" : "/dtssd.db");
	return (access(path, F_OK) != 0 && errno == ENOENT) || handover_server_lacks_tokens(path);
}

static int refuse_plaintext(const char *listen)
{
	return options_refuse(
		"dtssd",
		"--listen %s is not a loopback address and TLS is off, so tokens would cross the network in "
		"clear text; set up TLS with dtss cluster init or, behind a TLS proxy or on a private network, "
		"add --allow-plaintext (in dtssd.conf: allow-plaintext = yes)",
		listen);
}

/* The port of HTTP, and who may come in there. 0, or the exit status. */
static int open_port(struct dtssd *d, char *where, size_t cap)
{
	struct problem p;

	if (d->settings.token_file && token_read(&d->token, d->settings.token_file, &p) != 0)
		return options_refuse("dtssd", "token file: %s", p.sentence);
	if (d->settings.tls.cert && tls_open(&d->server.tls, &d->server, &d->settings.tls, &p) != 0)
		return options_refuse("dtssd", "%s", p.sentence);
	d->server.listening = where;
	d->listen_fd = listen_open(d->settings.listen, d->server.tls != NULL, d->settings.http.write_ms, where, cap);
	if (d->listen_fd < 0)
		return -d->listen_fd;
	if (!d->token.text[0] && !listen_is_loopback(d->listen_fd) && store_lacks_tokens(d))
		return auth_refuse_address(d->settings.listen);
	if (!d->server.tls && !listen_is_loopback(d->listen_fd) && !d->settings.allow_plaintext)
		return refuse_plaintext(d->settings.listen);
	if (d->token.text[0] || d->settings.open_loopback)
		return 0;
	users_open(&d->users, d->listen_fd);
	d->server.users = &d->users;
	if (users_check(&d->users, &p) != 0 && store_lacks_tokens(d))
		return options_refuse("dtssd", "%s", p.sentence);
	return 0;
}

/* Whether an address may be served depends on the store's tokens. Returns 0, or the exit status. */
static int open_auth(struct dtssd *d)
{
	d->server.token = &d->token;
	return auth_open(&d->auth, &d->server, d->listen_fd, d->settings.listen);
}

static int open_server(struct dtssd *d)
{
	const unsigned files = d->server.tls ? TLS_LINK_FILES : 1, wanted = d->settings.http.connections_max;
	const unsigned watched = http_mode_descriptors(wanted * files);

	d->signal_fd = machine_signals();
	d->server.sched = &d->sched;
	d->server.hosts = d->settings.hosts;
	d->server.origins = d->settings.origins;
	d->server.own_agent = d->settings.own_agent;
	d->server.trace = d->trace[0] ? d->trace : NULL;
	d->server.now = dtss_now();
	d->server.due_ns = DTSS_NEVER;
	d->http = d->settings.http;
	d->http.connections_max = machine_connections(watched) / files;
	if (watched < wanted * files && wanted != HTTP_CONNECTIONS_MAX)
		log_line(LOG_WARNING, "this build serves at most %u HTTP connections, not %u", watched / files, wanted);
	if (d->signal_fd >= 0 && server_open(&d->server, d->listen_fd, &d->http) == 0)
		return 0;
	log_line(LOG_ERROR, "cannot start the HTTP server");
	return -1;
}

/* A default that the certificate covers beats a bare host, because the file may be a copy from another scheduler. */
static int choose_url(const struct dtssd *d, struct advertise *ret, struct problem *p)
{
	const struct settings *s = &d->settings;
	int rc;

	if (s->advertise) {
		(void)advertise_parse(ret, s->advertise); /* It has been checked, as has advertise_host. */
		return 0;
	}
	rc = advertise_default(ret, d->where, p);
	if (s->advertise_host[0] && !d->server.tls) /* A script may have removed TLS from the file of cluster init. */
		log_line(LOG_WARNING, "%s: advertise = %s has no effect without tls-cert; set it to http://HOST:PORT",
			 s->config, s->advertise_host);
	if (!s->advertise_host[0] || !d->server.tls || (rc == 0 && tls_covers(d->server.tls, ret->host)))
		return rc;
	(void)advertise_at_host(ret, d->where, s->advertise_host);
	return 0;
}

/* Returns 0, or the exit status. */
static int open_membership(struct dtssd *d)
{
	struct problem p;

	if (choose_url(d, &d->membership.advertise, &p) != 0)
		return options_refuse("dtssd", "%s", p.sentence);
	if (d->server.tls && !tls_covers(d->server.tls, d->membership.advertise.host))
		log_line(LOG_WARNING,
			 "--tls-cert %s is not valid for %s, so clients that are redirected there will reject it; set "
			 "--advertise to a URL with a name from the certificate",
			 d->settings.tls.cert, d->membership.advertise.url);
	membership_init(&d->membership, &d->settings);
	settings_init(&d->cluster_settings.current);
	d->cluster_settings.current.sched.cell = d->settings.sched.cell;
	d->server.membership = &d->membership;
	d->server.token = &d->token; /* A new Raft member joins with it. */
	d->server.standby = 1;
	d->announce_ns = dtss_now().mono_ns + ANNOUNCE_MS * NS_PER_MS;
	return 0;
}

static void announce(struct dtssd *d)
{
	if (!d->auth.checked) /* The member cannot load its store, which may have tokens. */
		auth_open_admin_socket(&d->auth);
	d->announce_ns = 0;
	printf("listening on %s\n", d->where);
	if (fflush(stdout) != 0)
		log_line(LOG_WARNING, "listening on %s, but standard output is closed", d->where);
}

/* 0, or the exit status. */
static int start(struct dtssd *d)
{
	struct problem p;
	int status;

	if (d->settings.log_file && log_to(d->settings.log_file) != 0)
		return options_refuse("dtssd", "--log-file %s: %s", d->settings.log_file, strerror(errno));
	if (!d->settings.file) /* With --for, the log is opened later. */
		settings_log_overrides(&d->settings);
	umask(077);
	machine_bound_memory();
	blocks_init(&d->blocks);
	status = d->settings.file ? 0 : open_port(d, d->where, sizeof d->where);
	if (status == 0 && store_type_of(d->settings.store) != STORE_TYPE_LOCAL)
		status = open_membership(d);
	if (status != 0)
		return status;
	d->sched = d->settings.sched;
	d->sched.door =
		d->server.membership ? 0 : leave_door(d->where); /* The agents of a cluster know all its addresses. */
	if (in_memory(d))
		d->sched.orphan_ms = 0;
	status = open_node(d) == 0 ? open_auth(d) : EXIT_FAILURE;
	if (status != 0)
		return status;
	if (file_service_open(&d->server, &d->settings, d->file, &p) != 0)
		return options_refuse("dtssd", "--files: %s", p.sentence);
	guard_artifacts(d);
	if (open_links(d) != 0 || open_server(d) != 0)
		return EXIT_FAILURE;
	if (d->settings.file) {
		shared_ready(&d->shared);
		log_line(LOG_INFO, "serving %s", d->file);
		settings_log_overrides(&d->settings);
		kept_settings_log(&d->settings);
		return 0;
	}
	kept_settings_log(&d->settings);
	if (d->server.membership)
		log_line(LOG_INFO, "joining the cluster as %s at %s", d->membership.holder,
			 d->membership.advertise.url);
	else
		announce(d);
	return 0;
}

/* ---- run ---- */

/* How long there is nothing to do, in ms for poll(2). */
static int idle_ms(const struct dtssd *d)
{
	uint64_t node_ns = dtss_node_next_ns(d->server.node), next = node_ns;
	uint64_t ms = 1000, http_ms = server_idle_ms(&d->server);

	if (d->server.due_ns < next)
		next = d->server.due_ns;
	if (d->server.connections.due_ns < next)
		next = d->server.connections.due_ns;
	if (links_next_ns(d->server.links) < next)
		next = links_next_ns(d->server.links);
	if (leases_next_ns(&d->server) < next)
		next = leases_next_ns(&d->server);
	if (feed_next_ns(&d->server) < next)
		next = feed_next_ns(&d->server);
	if (host_next_ns(&d->server) < next)
		next = host_next_ns(&d->server);
	if (grpc_next_ns(&d->server) < next)
		next = grpc_next_ns(&d->server);
	if (d->server.listen_ns > d->server.now.mono_ns && d->server.listen_ns < next)
		next = d->server.listen_ns;
	if (d->stop_ns && d->stop_ns < next)
		next = d->stop_ns;
	if (next <= d->server.now.mono_ns || d->server.resumed)
		return 0;
	if (next != DTSS_NEVER && (next - d->server.now.mono_ns) / NS_PER_MS < ms)
		ms = (next - d->server.now.mono_ns + NS_PER_MS - 1) / NS_PER_MS;
	return (int)(http_ms < ms ? http_ms : ms);
}

/* What is wrong changes nothing. */
static void reload(struct dtssd *d)
{
	unsigned connections_max = d->http.connections_max;
	struct settings fresh = { 0 };
	struct token token = { 0 };
	struct problem p;
	int changes;

	committer_wait(d->committer);
	if (settings_again(&fresh, d->argc, d->argv, &p) != 0 ||
	    (fresh.token_file && token_read(&token, fresh.token_file, &p) != 0) ||
	    (d->server.tls && fresh.tls.cert && tls_reload(d->server.tls, &fresh.tls, &p) != 0) ||
	    kept_settings_merge(&fresh, d->keeper, &p) != 0) {
		log_line(LOG_ERROR, "SIGHUP: reload failed, keeping the current settings: %s", p.sentence);
		settings_fini(&fresh);
		return;
	}
	changes = settings_adopt(&d->settings, &fresh);
	if (d->token.text[0] && token.text[0] && strcmp(d->token.text, token.text) != 0) {
		d->token = token;
		changes++;
		log_line(LOG_INFO, "the token has changed");
	}
	d->server.hosts = d->settings.hosts;
	d->server.origins = d->settings.origins;
	(void)dtss_node_notify_default(d->server.node, d->settings.notify_run); /* Its length has been checked. */
	d->cluster_settings.publish = 1;
	d->membership.token_check_ns = 0;
	d->membership.expected = 0;
	apply_retention(d);
	apply_extended_leases(d);
	d->http = d->settings.http;
	d->http.connections_max = connections_max;
	log_open("dtssd", d->settings.log_format, LOG_INFO);
	settings_log_overrides(&fresh);
	kept_settings_log(&d->settings);
	log_line(LOG_INFO, "SIGHUP: reloaded the settings, %d changed", changes);
	settings_fini(&fresh);
}

/* With --for it stays while a program or a task needs it, and ALONE_IDLE_MS more. */
static int is_unused(struct dtssd *d)
{
	const struct server *s = &d->server;

	if (!d->settings.file)
		return 0;
	if (!d->used_ns || links_count(s->links) > 0 || s->connections.open > 0 || leave_running(s) > 0)
		d->used_ns = s->now.mono_ns;
	return s->now.mono_ns - d->used_ns >= ALONE_IDLE_MS * NS_PER_MS;
}

/* 1 when it is to end: a signal has come, or nobody needs it any more. */
static int wait_for_news(struct dtssd *d)
{
	struct server *s = &d->server;
	struct wait_list *waits = &d->waits;
	int number;

	wait_list_clear(waits);
	wait_list_add(waits, d->signal_fd, POLLIN);
	wait_list_add(waits, dtss_node_fd(s->node), POLLIN);
	wait_list_add(waits, sql_outbox_fd(s->sql_outbox), POLLIN);
	wait_list_add(waits, past_fd(s), POLLIN);
	wait_list_add(waits, admin_listener_fd(d->auth.admin), POLLIN);
	wait_list_add(waits, s->files->pool.done.fd, POLLIN);
	poller_enlist(d->wires.poller, waits);
	poller_enlist(leases_poller(s), waits);
	poller_enlist(mail_poller(s->mail), waits);
	poller_enlist(links_poller(s->links), waits);
	server_enlist(s, waits);
	wait_list_wait(waits, idle_ms(d));
	if (wait_list_has_news(waits, admin_listener_fd(d->auth.admin)))
		admin_listener_accept(d->auth.admin, server_adopt, s);
	if (poller_has_news(d->wires.poller, waits))
		cell_wires_look(&d->wires);
	if (poller_has_news(leases_poller(s), waits))
		leases_notice_closed(s);
	if (poller_has_news(mail_poller(s->mail), waits))
		mail_notice_closed(s->mail);
	number = wait_list_has_news(waits, d->signal_fd) ? signals_read(d->signal_fd) : 0;
	if (number == 0)
		return is_unused(d);
	if (number != SIGHUP)
		return 1;
	reload(d);
	return 0;
}

static void apply_cluster_settings(struct dtssd *d)
{
	struct server *s = &d->server;
	int rc = cluster_settings_update(&d->cluster_settings, s->node, &d->settings, s->now);

	if (rc < 0)
		d->membership.exit_status = OPTIONS_EXIT_USAGE;
	if (rc <= 0)
		return;
	apply_retention(d);
	apply_extended_leases(d);
	keeper_event_bytes(d->keeper, policy(d)->event_bytes_max);
	membership_check_timing(&d->membership, &policy(d)->sched, d->settings.lead_ms);
	rc = dtss_node_reconfigure(s->node, s->now, &policy(d)->sched);
	if (rc == 0)
		d->sched = policy(d)->sched;
	else
		log_line(LOG_ERROR, "cannot apply " SETTINGS_OF_CLUSTER ": %s", dtss_strerror(rc));
}

static void follow_cluster(struct dtssd *d)
{
	const struct membership *m = &d->membership;

	if (!d->server.leaving)
		apply_cluster_settings(d);
	membership_update(&d->server);
	if (keeper_mark(d->keeper, d->server.now) != d->mark)
		apply_retention(d);
	/* A script that waits for this line can then use the cluster, and does not see it if a password or token is wrong. */
	if (d->announce_ns && !m->exit_status && !d->auth.exit_status &&
	    ((m->leader_url[0] && m->token_checked) || m->problem[0] || d->server.now.mono_ns >= d->announce_ns))
		announce(d);
}

/*
 * Nobody supervises a scheduler that a program has started, so it makes way for the one that the next client starts. A corrupt
 * store needs an operator instead.
 */
static void give_up_failed_store(struct dtssd *d, int error)
{
	if (!d->settings.file || error != DTSS_E_IO || d->gave_up)
		return;
	if (!d->failed_ns)
		d->failed_ns = d->server.now.mono_ns;
	d->gave_up = d->server.now.mono_ns - d->failed_ns >= FAILED_STAY_MS * NS_PER_MS;
	if (d->gave_up)
		log_line(LOG_ERROR, "exiting because the store has failed; the next client starts a new scheduler");
}

static void one_round(struct dtssd *d)
{
	struct server *s = &d->server;
	int accepted;

	s->now = dtss_now();
	dtss_node_outboxes_read(s->node, s->now,
				s->sql_outbox ? sql_outbox_read_ns(s->sql_outbox) : outboxes_read_ns(s->outboxes));
	series_sample(s);
	server_look(s);
	raft_peers_step(s);
	accepted = links_read(s->links, s->now);
	if (!s->membership && file_watch_check(&d->watch, accepted))
		return;
	sql_outbox_step(s->sql_outbox, s);
	leases_step(s);
	give_up_failed_store(d, dtss_node_step(s->node, s->now)); /* A failed node reports it in every response. */
	auth_sweep(&d->auth);
	links_write(s->links, s->now);
	mail_flush(s->mail, s->now);
	server_answers(s);
	leases_step(s);
	if (s->membership)
		follow_cluster(d);
	if (d->is_retention_deferred && !must_defer_retention(d))
		apply_retention(d);
	past_answer(s);
	file_service_step(s->files);
	server_sweep(s);
	grpc_write(s);
	connections_sweep(&s->connections);
	tell_news(s, &d->told);
	pause_log(s, &d->pause_logged);
	tls_watch(s->tls, &d->settings.tls, s->now.wall_ns / NS_PER_S);
	machine_trim_memory(&d->trim_ns, s->now.mono_ns);
	metrics_round(s->metrics, s->now.mono_ns, dtss_now().mono_ns);
}

/* Somebody came when it was about to go: it listens again. */
static int is_found_late(struct dtssd *d)
{
	struct problem p;

	return links_unlisten(d->server.links) && is_unused(d) && links_listen(d->server.links, d->file, &p) == 0;
}

/* Returns 0, or the exit status with which it must stop at once. */
static int failure(const struct dtssd *d)
{
	if (d->watch.replaced || d->gave_up)
		return EXIT_FAILURE;
	return d->auth.exit_status ? d->auth.exit_status : d->membership.exit_status;
}

/* Serves until a signal; then finishes what has begun. */
static void serve(struct dtssd *d)
{
	struct server *s = &d->server;
	int again = 0;

	if (s->membership) /* The node may have read the cluster's settings already, and has not begun to load. */
		apply_cluster_settings(d);
	do
		one_round(d);
	while (!failure(d) && (!wait_for_news(d) || is_found_late(d)));
	if (failure(d))
		return;
	log_line(LOG_INFO, "stopping");
	leave_begin(s, away_ms(d));
	while (leave_goes_on(s) && !(again = wait_for_news(d)))
		one_round(d);
	s->stopping = 1;
	admin_listener_close(d->auth.admin);
	d->auth.admin = NULL;
	close(MHD_quiesce_daemon(s->daemon));
	d->stop_ns = dtss_now().mono_ns + (s->membership ? HANDOVER_MS : STOP_MS) * NS_PER_MS;
	one_round(d);
	while (s->open > 0 && s->now.mono_ns < d->stop_ns && !again && !(again = wait_for_news(d)))
		one_round(d);
}

/* SIGHUP would kill the scheduler while it starts. Blocked, it waits for the main loop. */
static int prepare_process(void)
{
	sigset_t mask;

	sigemptyset(&mask);
	sigaddset(&mask, SIGHUP);
	return sigprocmask(SIG_BLOCK, &mask, NULL) < 0 ? -1 : files_standard();
}

int main(int argc, char **argv)
{
	struct dtssd d = { .argc = argc,
			   .argv = select_hide_arguments(argc, argv),
			   .listen_fd = -1,
			   .signal_fd = -1,
			   .handover.lock_fd = -1 };
	int status = prepare_process() < 0 || !d.argv ? -1 - EXIT_FAILURE : settings_read(&d.settings, argc, d.argv);

	(void)sqlite3_config(SQLITE_CONFIG_MEMSTATUS, 0); /* The statistics take a lock for every allocation. */
	log_open("dtssd", d.settings.log_format, LOG_INFO);
	if (status < 0) {
		settings_log_overrides(&d.settings); /* An overridden store may be why another setting was refused. */
		status = options_status(status);
	} else if (d.settings.check) {
		status = setup_check(&d.settings);
	} else if (d.settings.create_store) {
		status = setup_create(&d.settings);
	} else if (!d.settings.file || (status = shared_begin(&d.shared)) < 0) {
		status = start(&d);
	}
	if (status != 0 && d.shared.told)
		shared_fail(&d.shared, DTSS_E_IO);
	if (d.server.daemon) {
		serve(&d);
		status = failure(&d);
		outboxes_stop(d.server.outboxes);
		links_close(d.server.links, d.server.now);
		outboxes_close(d.server.outboxes);
		if (d.server.open > 0) { /* the second signal, or too late: libmicrohttpd would wait for them */
			dtss_node_close(d.server.node);
			holder_release();
			_exit(status);
		}
		if (raft_store_of(&d.server)) { /* Handing over needs the connections of the other members. */
			dtss_node_close(d.server.node);
			d.server.node = NULL;
			if (raft_peers_close(&d.server) > 0)
				_exit(status);
		}
		server_close(&d.server);
		past_close(&d.server);
		log_line(LOG_INFO, "stopped");
	}
	dtss_node_close(d.server.node);
	holder_release();
	sql_outbox_close(
		d.server.sql_outbox); /* It may wait for its thread, so the next leader must not wait for it. */
	file_service_close(d.server.files);
	cell_wires_close(&d.wires);
	tls_close(d.server.tls);
	free(d.membership.raft);
	if (d.server.users)
		users_close(d.server.users);
	auth_close(&d.auth);
	wait_list_fini(&d.waits);
	blocks_fini(&d.blocks);
	json_decref(d.server.v1_tags);
	settings_fini(&d.settings);
	settings_fini(&d.cluster_settings.current);
	free(d.argv);
	return status;
}
