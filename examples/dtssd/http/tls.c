/* SPDX-License-Identifier: MIT */
#include "common/os/libc.h"
#include "dtssd/base/poller.h"
#include "dtssd/http/tls.h"

#ifdef WITH_GNUTLS
#include <errno.h>
#include <gnutls/gnutls.h>
#include <netdb.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>
#include "common/log.h"
#include "dtssd/http/server.h"
#include "dtssd/tls/stream.h"

/*
 * libmicrohttpd performs the handshakes. Left alone, it would perform all that are ready in one run, and it would poll a
 * stalled one in a busy loop. So a connection is suspended until its handshake is complete, and is resumed for one run
 * when its socket is ready. Suspending between runs is safe because they all happen on this thread.
 */
#define PLAIN_REASON "this port expects TLS; use https:// or dtsss://"
#define PLAIN_BODY "{\"error\":\"" PLAIN_REASON "\",\"code\":\"INVALID\",\"reason\":\"INVALID\"}\n"
#define DISCARD_BYTES 65536 /* per round, of a plain HTTP request */
#define S_PER_DAY 86400.0
#define WATCH_S 60
#define URGENT_DAYS 14

/* Each phase has its own share of a round, so new connections and begun handshakes cannot starve each other. */
enum phase { PHASE_NEW, PHASE_BEGUN, PHASE_PLAIN, PHASES };

struct tls_session {
	struct tls *tls;
	struct tls_session *prev, *next; /* in tls->running or tls->suspended, until the handshake is complete */
	struct tls_session **list;
	struct connection *connection;
	struct MHD_Connection *mhd;
	gnutls_session_t gnutls;
	struct credentials *credentials;
	enum phase phase;
	char subject[CREDENTIALS_SUBJECT_MAX + 1];
};

struct tls {
	struct server *server;
	struct credentials *credentials;
	int64_t ca_expiry_s, watched_s, warned_s;
	uint64_t stamp, seen_stamp; /* of the certificate in use, and of the file at the last check */
	struct tls_session *running, *suspended;
	struct poller *phases[PHASES]; /* the sockets of the suspended sessions */
};

/* ---- a connection ---- */

static void move_to(struct tls_session *s, struct tls_session **list)
{
	if (s->list) {
		*(s->prev ? &s->prev->next : s->list) = s->next;
		if (s->next)
			s->next->prev = s->prev;
	}
	s->list = list;
	s->prev = NULL;
	s->next = list ? *list : NULL;
	if (s->next)
		s->next->prev = s;
	if (list)
		*list = s;
}

static int watch(struct tls_session *s, unsigned events)
{
	return poller_add(s->tls->phases[s->phase], s->connection->fd, events, s);
}

static void unwatch(struct tls_session *s)
{
	poller_remove(s->tls->phases[s->phase], s->connection->fd);
}

static void report(const struct tls_session *s, const char *reason)
{
	const struct sockaddr *peer = MHD_get_connection_info(s->mhd, MHD_CONNECTION_INFO_CLIENT_ADDRESS)->client_addr;
	socklen_t len = peer->sa_family == AF_INET ? sizeof(struct sockaddr_in) : sizeof(struct sockaddr_in6);
	char address[NI_MAXHOST] = "an unknown address";

	(void)getnameinfo(peer, len, address, sizeof address, NULL, 0, NI_NUMERICHOST);
	incidents_handshake(s->tls->server, address, reason);
}

/* gRPC clients offer only h2. Browsers and curl offer HTTP/1.1 as well, and need it for the HTTP API. */
static int offer_protocols(gnutls_session_t gnutls)
{
	static const gnutls_datum_t protocols[] = { { (unsigned char *)"http/1.1", 8 },
						    { (unsigned char *)"http/1.0", 8 },
						    { (unsigned char *)"h2", 2 } };

	return gnutls_alpn_set_protocols(gnutls, protocols, sizeof protocols / sizeof protocols[0],
					 GNUTLS_ALPN_SERVER_PRECEDENCE);
}

static void follow_protocol(const struct tls_session *s)
{
	gnutls_datum_t chosen;

	if (gnutls_alpn_get_selected_protocol(s->gnutls, &chosen) != 0 || chosen.size != 2 ||
	    memcmp(chosen.data, "h2", 2) != 0)
		return;
	tls_stream_detach(s->gnutls);
	s->connection->http2 = 1;
	ring_append(&s->connection->all->arrived, &s->connection->undecided);
}

/*
 * The client's Finished message follows the proof that it has the key of its certificate. The certificate is verified
 * only now, because closing with that message unread would reset the connection before the client has seen the alert.
 */
static int finished(gnutls_session_t gnutls, unsigned type, unsigned when, unsigned incoming,
		    const gnutls_datum_t *data)
{
	struct tls_session *s = gnutls_db_get_ptr(gnutls);
	const char *reason;

	(void)type;
	(void)when;
	(void)data;
	if (!incoming)
		return 0;
	reason = credentials_verify_client(gnutls, s->subject);
	if (reason) {
		report(s, reason);
		return GNUTLS_E_CERTIFICATE_ERROR;
	}
	move_to(s, NULL);
	s->connection->subject = s->subject[0] ? s->subject : NULL;
	connection_enter(s->connection, CONNECTION_IDLE);
	follow_protocol(s);
	return 0;
}

struct tls_session *tls_session_open(struct tls *tls, struct connection *c, struct MHD_Connection *mhd)
{
	struct tls_session *s = calloc(1, sizeof *s);

	if (!s)
		return NULL;
	*s = (struct tls_session){ .tls = tls, .connection = c, .mhd = mhd };
	s->gnutls = MHD_get_connection_info(mhd, MHD_CONNECTION_INFO_GNUTLS_SESSION)->tls_session;
	s->credentials = offer_protocols(s->gnutls) == 0 ? credentials_attach(tls->credentials, s->gnutls) : NULL;
	if (!s->credentials) {
		free(s);
		return NULL;
	}
	gnutls_db_set_ptr(s->gnutls, s); /* libmicrohttpd has taken the session's ordinary pointer. */
	gnutls_handshake_set_hook_function(s->gnutls, GNUTLS_HANDSHAKE_FINISHED, GNUTLS_HOOK_POST, finished);
	move_to(s, &tls->running);
	return s;
}

void *tls_session_gnutls(const struct tls_session *s)
{
	return s ? s->gnutls : NULL;
}

void tls_session_close(struct tls_session *s)
{
	if (!s)
		return;
	move_to(s, NULL);
	credentials_release(s->credentials);
	free(s);
}

/* ---- a round ---- */

void tls_suspend(struct tls *tls)
{
	struct tls_session *s;

	while (tls && (s = tls->running)) {
		int writes = s->phase == PHASE_BEGUN && gnutls_record_get_direction(s->gnutls) == 1;

		if (watch(s, writes ? POLLER_OUT : POLLER_IN) != 0) {
			shutdown(s->connection->fd, SHUT_RDWR);
			move_to(s, NULL);
			continue;
		}
		MHD_suspend_connection(s->mhd);
		move_to(s, &tls->suspended);
	}
}

static void resume(struct tls_session *s)
{
	unwatch(s);
	s->phase = PHASE_BEGUN;
	move_to(s, &s->tls->running);
	MHD_resume_connection(s->mhd);
}

/* An HTTP request begins with the name of a method, and a TLS record with a control character. */
static int speaks_plain_http(int fd)
{
	char first = 0;

	return recv(fd, &first, 1, MSG_PEEK | MSG_DONTWAIT) == 1 && first >= 'A' && first <= 'Z';
}

/* The request is then read to its end, because closing with unread data would reset the connection and lose the response. */
static void refuse_plain_http(struct tls_session *s)
{
	char response[256];
	int len = snprintf(response, sizeof response,
			   "HTTP/1.1 400 Bad Request\r\nConnection: close\r\nContent-Type: application/json\r\n"
			   "Content-Length: %zu\r\n\r\n" PLAIN_BODY,
			   strlen(PLAIN_BODY));

	report(s, "it sent plain HTTP, but " PLAIN_REASON);
	(void)send(s->connection->fd, response, (size_t)len, MSG_DONTWAIT | MSG_NOSIGNAL);
	shutdown(s->connection->fd, SHUT_WR);
	unwatch(s);
	s->phase = PHASE_PLAIN;
	if (watch(s, POLLER_IN) != 0)
		resume(s);
}

/* Returns 1 if more may follow. */
static int discard(int fd)
{
	static char bytes[DISCARD_BYTES];
	ssize_t len = recv(fd, bytes, sizeof bytes, MSG_DONTWAIT);

	return len > 0 || (len < 0 && errno == EAGAIN);
}

static void step(struct tls_session *s)
{
	if (s->phase == PHASE_NEW && speaks_plain_http(s->connection->fd))
		refuse_plain_http(s);
	else if (s->phase != PHASE_PLAIN || !discard(s->connection->fd))
		resume(s);
}

/* The ready sockets of a phase take turns. A handshake that is resumed leaves its poller, so it has one step in a round. */
void tls_resume(struct tls *tls)
{
	struct poller_event ready[TLS_ROUND_HANDSHAKES];

	for (int i = 0; tls && tls->suspended && i < PHASES; i++) {
		const int count = poller_ready(tls->phases[i], ready, TLS_ROUND_HANDSHAKES);

		for (int j = 0; j < count; j++)
			step(ready[j].data);
	}
}

void tls_resume_all(struct tls *tls)
{
	while (tls && tls->suspended)
		resume(tls->suspended);
}

void tls_enlist(const struct tls *tls, struct wait_list *list)
{
	for (int i = 0; tls && tls->suspended && i < PHASES; i++)
		poller_enlist(tls->phases[i], list);
}

/* ---- the certificate ---- */

/* libmicrohttpd needs a certificate or a callback to start. Each session gets its own credentials, so only a session for
 * which there was no memory comes here. */
static int no_certificate(void)
{
	return -1;
}

const struct MHD_OptionItem *tls_options(const struct tls *tls)
{
	static const struct MHD_OptionItem options[] = {
		{ MHD_OPTION_HTTPS_PRIORITIES, 0, TLS_PRIORITIES },
		{ MHD_OPTION_HTTPS_CERT_CALLBACK, 0, no_certificate },
		{ MHD_OPTION_END, 0, NULL },
	};

	return tls ? options : NULL;
}

double tls_days_left(const struct tls *tls)
{
	return (double)(credentials_expiry(tls->credentials) - time(NULL)) / S_PER_DAY;
}

int tls_covers(const struct tls *tls, const char *host)
{
	return credentials_cover(tls->credentials, host);
}

static void log_expiry(const struct tls *tls, const char *file)
{
	double days = tls_days_left(tls);

	log_line(days < TLS_RENEW_DAYS ? LOG_WARNING : LOG_INFO, "using the certificate %s, which expires in %.1f days",
		 file, days);
}

/* Returns a number that changes with the file. It is 0 for a pipe, because reading that again could block. */
static uint64_t file_stamp(const char *path)
{
	struct timespec changed;
	struct stat st;

	if (stat(path, &st) != 0 || !S_ISREG(st.st_mode))
		return 0;
	changed = stat_changed(&st);
	return text_hash(st.st_ino, &changed, sizeof changed);
}

static int open_pollers(struct tls *tls)
{
	for (int i = 0; i < PHASES; i++)
		if (!(tls->phases[i] = poller_open()))
			return -1;
	return 0;
}

int tls_open(struct tls **ret_tls, struct server *server, const struct credential_files *files, struct problem *p)
{
	struct tls *tls = calloc(1, sizeof *tls);

	if (!tls)
		return problem_set(p, DTSS_E_NOMEM, "out of memory");
	tls->server = server;
	tls->stamp = file_stamp(files->cert);
	if ((open_pollers(tls) != 0 && problem_set(p, DTSS_E_IO, "cannot set up TLS: %s", strerror(errno))) ||
	    credentials_load(&tls->credentials, files, p) != 0) {
		tls_close(tls);
		return p->code;
	}
	tls->ca_expiry_s = credentials_ca_expiry(tls->credentials, files->ca);
	/* It starts even so, because schedules and the programs on the file socket need no certificate. */
	if (credentials_check_period(tls->credentials, files->cert, p) != 0)
		log_line(LOG_WARNING, "clients will reject the certificate: %s", p->sentence);
	else
		log_expiry(tls, files->cert);
	*ret_tls = tls;
	return 0;
}

int tls_reload(struct tls *tls, const struct credential_files *files, struct problem *p)
{
	const uint64_t stamp = file_stamp(files->cert);
	struct credentials *fresh = NULL;

	if (credentials_load(&fresh, files, p) != 0 || credentials_check_period(fresh, files->cert, p) != 0) {
		credentials_release(fresh);
		return p->code;
	}
	credentials_release(tls->credentials);
	tls->credentials = fresh;
	tls->stamp = stamp;
	tls->ca_expiry_s = credentials_ca_expiry(fresh, files->ca);
	tls->watched_s = 0;
	log_expiry(tls, files->cert);
	return 0;
}

/* A certificate that dtss cluster renew has issued ends with its CA at the latest. */
static int ca_expires_first(const struct tls *tls)
{
	return tls->ca_expiry_s <= credentials_expiry(tls->credentials);
}

static double ca_days_left(const struct tls *tls, int64_t now_s)
{
	return (double)(tls->ca_expiry_s - now_s) / S_PER_DAY;
}

const char *tls_renewal_warning(const struct tls *tls, int64_t now_s)
{
	if (!tls)
		return NULL;
	if (ca_expires_first(tls) && ca_days_left(tls, now_s) < TLS_RENEW_DAYS)
		return "the responding scheduler's CA expires within 30 days, and renewing the certificate does not help; "
		       "see \"Replacing the CA\" in dtss-cluster(1)";
	if (tls_days_left(tls) < TLS_RENEW_DAYS)
		return "the responding scheduler's TLS certificate expires within 30 days; renew it and send SIGHUP";
	return NULL;
}

/* An unusable certificate is tried again at each check, because its key may follow, or it may not be valid yet. */
void tls_watch(struct tls *tls, const struct credential_files *files, int64_t now_s)
{
	struct problem p;

	if (!tls || llabs(now_s - tls->watched_s) < WATCH_S)
		return;
	const uint64_t stamp = file_stamp(files->cert);

	if (stamp != tls->stamp && tls_reload(tls, files, &p) != 0 && stamp != tls->seen_stamp)
		log_line(LOG_ERROR, "the certificate file has changed; keeping the current one: %s", p.sentence);
	tls->seen_stamp = stamp;
	tls->watched_s = now_s;

	const int is_ca = ca_expires_first(tls);
	const double days = is_ca ? ca_days_left(tls, now_s) : tls_days_left(tls);
	char *text = tls->server->expiry_warning;

	snprintf(text, sizeof tls->server->expiry_warning, "the scheduler's %s %s %.1f days%s; %s in dtss-cluster(1)",
		 is_ca ? "CA" : "certificate", days < 0 ? "expired" : "expires in", days < 0 ? -days : days,
		 days < 0 ? " ago" : "", is_ca ? "see \"Replacing the CA\"" : "see cluster renew");
	if (days < TLS_RENEW_DAYS && (double)llabs(now_s - tls->warned_s) >= S_PER_DAY) {
		log_line(LOG_WARNING, "%s", text);
		tls->warned_s = now_s;
	}
	if (days >= URGENT_DAYS)
		text[0] = '\0';
}

void tls_close(struct tls *tls)
{
	if (!tls)
		return;
	for (int i = 0; i < PHASES; i++)
		poller_close(tls->phases[i]);
	credentials_release(tls->credentials);
	free(tls);
}
#endif
