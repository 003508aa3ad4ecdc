/* SPDX-License-Identifier: MIT */
/*
 * A member that has lost its directory looks like the founder of a new cluster, and would take clients and agents away
 * from its real cluster. The other members keep connecting to its URL, so a founder first listens for them.
 *
 * Their requests cannot be authenticated, because the cluster secret was lost too. They therefore count only here, before
 * the store exists. A server of its own responds meanwhile, so nothing is acknowledged and nothing is written.
 */
#include "dtssd/raft/founder.h"

#include <poll.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>
#include "common/clock.h"
#include "common/limits.h"
#include "common/log.h"
#include "common/store_address.h"
#include "dtssd/config/settings.h"
#include "dtssd/http/tls.h"

#define LISTEN_MS 3000 /* A member pauses for at most 2 s between two attempts to connect. */
#define DRAIN_MS 500   /* for the requests that are open at the end */
#define STEP_MS 10
#define CONNECTIONS_MAX 512
#define PEER_PATH "/api/v2/cluster/peer"
#define STARTING                                                                                                       \
	"{\"error\":\"this scheduler is starting, and no leader is known\",\"code\":\"NOT_LEADER\",\"reason\":\"NOT_LEADER\"}\n"

struct founder {
	const struct tls *tls;           /* NULL: the port is plain */
	struct credentials *credentials; /* likewise */
	atomic_int connections;
	atomic_int expected; /* A member of an existing cluster has connected. */
};

static void on_connection(void *cls, struct MHD_Connection *connection, void **state,
			  enum MHD_ConnectionNotificationCode code)
{
	struct founder *f = cls;
	int started = code == MHD_CONNECTION_NOTIFY_STARTED;

	f->connections += started ? 1 : -1;
#ifdef WITH_GNUTLS
	if (started && f->credentials) /* Without memory, the handshake fails. */
		*state = credentials_attach(
			f->credentials,
			MHD_get_connection_info(connection, MHD_CONNECTION_INFO_GNUTLS_SESSION)->tls_session);
	else if (!started && *state)
		credentials_release(*state);
#else
	(void)connection;
	(void)state;
#endif
}

static enum MHD_Result reply_starting(struct MHD_Connection *connection)
{
	struct MHD_Response *response =
		MHD_create_response_from_buffer(strlen(STARTING), (void *)STARTING, MHD_RESPMEM_PERSISTENT);
	enum MHD_Result result;

	if (!response)
		return MHD_NO;
	MHD_add_response_header(response, MHD_HTTP_HEADER_CONTENT_TYPE, "application/json");
	MHD_add_response_header(response, MHD_HTTP_HEADER_CONNECTION, "close");
	MHD_add_response_header(response, MHD_HTTP_HEADER_RETRY_AFTER, "1");
	MHD_add_response_header(response, LEADER_HEADER, "none");
	result = MHD_queue_response(connection, MHD_HTTP_SERVICE_UNAVAILABLE, response);
	MHD_destroy_response(response);
	return result;
}

/* A member gets no response, because it would pause after one, and could then miss a restart of this scheduler. */
static enum MHD_Result on_request(void *cls, struct MHD_Connection *connection, const char *path, const char *method,
				  const char *version, const char *data, size_t *len, void **state)
{
	struct founder *f = cls;

	(void)method;
	(void)version;
	(void)data;
	if (strcmp(path, PEER_PATH) == 0 &&
	    MHD_lookup_connection_value(connection, MHD_HEADER_KIND, MHD_HTTP_HEADER_UPGRADE)) {
		f->expected = 1;
		return MHD_NO;
	}
	if (*state && *len == 0)
		return reply_starting(connection);
	*state = f; /* The body is discarded first, or closing the connection could lose the response. */
	*len = 0;
	return MHD_YES;
}

/* The socket stays open, so later connections wait for the real server. */
static int listen_for_members(struct founder *f, int listen_fd)
{
	const struct MHD_OptionItem plain[] = { { MHD_OPTION_END, 0, NULL } };
	struct MHD_Daemon *daemon = MHD_start_daemon(
		MHD_USE_POLL_INTERNAL_THREAD | MHD_USE_ITC | (f->credentials ? MHD_USE_TLS : 0), 0, NULL, NULL,
		on_request, f, MHD_OPTION_LISTEN_SOCKET, listen_fd, MHD_OPTION_CONNECTION_LIMIT,
		(unsigned)CONNECTIONS_MAX, MHD_OPTION_NOTIFY_CONNECTION, on_connection, f, MHD_OPTION_ARRAY,
		f->credentials ? tls_options(f->tls) : plain, MHD_OPTION_END);

	if (!daemon)
		return -1;
	for (uint64_t end_ms = clock_ms() + LISTEN_MS; !f->expected && clock_ms() < end_ms;)
		poll(NULL, 0, STEP_MS);
	(void)MHD_quiesce_daemon(daemon);
	for (uint64_t end_ms = clock_ms() + DRAIN_MS; f->connections > 0 && clock_ms() < end_ms;)
		poll(NULL, 0, STEP_MS);
	MHD_stop_daemon(daemon);
	return 0;
}

static int has_entry(const char *dir, const char *name)
{
	char path[PATH_LEN_MAX + 16];

	snprintf(path, sizeof path, "%s/%s", dir, name);
	return access(path, F_OK) == 0;
}

/* No cluster can know a port that the system has just picked. The store itself rejects a replica without a log. */
static int needs_check(const struct settings *settings, const char *dir)
{
	return dir && !settings->join && strtoul(strrchr(settings->listen, ':') + 1, NULL, 10) != 0 &&
	       !has_entry(dir, "log") && !has_entry(dir, STORE_RAFT_REPLICA_DIR);
}

int raft_founder_check(const struct settings *settings, const struct tls *tls, int listen_fd, const char *url)
{
	const char *dir = store_raft_dir(settings->store);
	struct founder f = { .tls = tls };
	int rc;

	if (!needs_check(settings, dir))
		return 0;
#ifdef WITH_GNUTLS
	struct problem p;

	if (tls && credentials_load(&f.credentials, &settings->tls, &p) != 0) {
		log_line(LOG_ERROR, "%s", p.sentence);
		return -1;
	}
#endif
	log_line(LOG_INFO, "%s is empty; checking for %d s that no existing Raft cluster has a member at %s", dir,
		 LISTEN_MS / 1000, url);
	rc = listen_for_members(&f, listen_fd);
#ifdef WITH_GNUTLS
	if (f.credentials)
		credentials_release(f.credentials);
#endif
	if (rc != 0)
		log_line(LOG_ERROR, "cannot start the HTTP server");
	else if (f.expected)
		log_line(LOG_ERROR,
			 "cannot start a new cluster in %s, because a running Raft cluster has a member at %s; to "
			 "replace that member, add --join with the URL of another member; see \"Lost member\" in "
			 "dtss_raft(7)",
			 dir, url);
	return f.expected ? -1 : rc;
}
