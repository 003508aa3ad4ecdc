/* SPDX-License-Identifier: MIT */
#include "dtssd/tls/layer.h"

#include <arpa/inet.h>
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>
#ifdef WITH_GNUTLS
#include <gnutls/gnutls.h>
#include <gnutls/x509.h>
#include "common/text.h"
#include "dtssd/tls/credentials.h"
#endif

struct layer {
	struct dtss_layer base;
	int fd;
	void *session;      /* NULL: the connection is plain, or the handshake has not begun */
	atomic_int *closed; /* NULL: it is a client, and owns the session and the credentials */
	void *credentials;
	const char *ca;
	int met_unknown_ca;
	uint64_t unknown_ca_id; /* 0: the certificate does not identify its CA's key */
	char host[DTSS_MEMBER_URL_MAX + 1];
#ifdef WITH_GNUTLS
	gnutls_typed_vdata_st expected[2]; /* the host and the key purpose; GnuTLS keeps a pointer to them */
#endif
	char why[DTSS_STORE_PROBLEM_MAX];
};

static int fail(struct layer *l, int error, const char *why)
{
	snprintf(l->why, sizeof l->why, "%s", why);
	return error;
}

#ifdef WITH_GNUTLS
static int load_trust(gnutls_certificate_credentials_t *ret, const char *ca)
{
	if (gnutls_certificate_allocate_credentials(ret) != 0)
		return -1;
	if (!ca[0]) {
		const int count = gnutls_certificate_set_x509_system_trust(*ret);

		if (count > 0 || !(ca = dtss_system_ca_file())) /* A bundled GnuTLS has another distribution's path. */
			return count >= 0 ? 0 : -1;
	}
	return gnutls_certificate_set_x509_trust_file(*ret, ca, GNUTLS_X509_FMT_PEM) > 0 ? 0 : -1;
}

int tls_layer_check_ca(const char *origin, const char *ca, struct problem *p)
{
	gnutls_certificate_credentials_t credentials = NULL;
	int rc = access(ca, R_OK) != 0 ? problem_set(p, DTSS_E_INVALID, "%s %s: %s", origin, ca, strerror(errno)) : 0;

	if (rc == 0 && load_trust(&credentials, ca) != 0)
		rc = problem_set(p, DTSS_E_INVALID, "%s %s: expected a certificate in PEM format", origin, ca);
	if (credentials)
		gnutls_certificate_free_credentials(credentials);
	return rc;
}

static int client_begin(struct layer *l, int fd, const char *address)
{
	size_t brackets = address[0] == '[';
	gnutls_certificate_credentials_t credentials = NULL;
	gnutls_session_t session;
	struct in_addr v4;
	int rc = load_trust(&credentials, l->ca);

	l->credentials = credentials;
	if (rc != 0)
		return fail(l, DTSS_E_IO, "cannot load the CA certificates; check --tls-ca");
	snprintf(l->host, sizeof l->host, "%.*s", (int)((size_t)(strrchr(address, ':') - address) - 2 * brackets),
		 address + brackets);
	if (gnutls_init(&session, GNUTLS_CLIENT | GNUTLS_NONBLOCK | GNUTLS_NO_SIGNAL) != 0)
		return fail(l, DTSS_E_CLOSED, "out of memory");
	l->session = session;
	gnutls_transport_set_int(session, fd);
	l->expected[0] = (gnutls_typed_vdata_st){ GNUTLS_DT_DNS_HOSTNAME, (unsigned char *)l->host, 0 };
	l->expected[1] =
		(gnutls_typed_vdata_st){ GNUTLS_DT_KEY_PURPOSE_OID, (unsigned char *)GNUTLS_KP_TLS_WWW_SERVER, 0 };
	gnutls_session_set_verify_cert2(session, l->expected, 2, 0);
	if (gnutls_priority_set_direct(session, TLS_PRIORITIES, NULL) != 0 ||
	    gnutls_credentials_set(session, GNUTLS_CRD_CERTIFICATE, credentials) != 0 ||
	    (!brackets && inet_pton(AF_INET, l->host, &v4) != 1 &&
	     gnutls_server_name_set(session, GNUTLS_NAME_DNS, l->host, strlen(l->host)) != 0))
		return fail(l, DTSS_E_CLOSED, "cannot set up TLS");
	return 0;
}

#define KEY_ID_MAX 64
#define UNKNOWN_CA (GNUTLS_CERT_SIGNER_NOT_FOUND | GNUTLS_CERT_SIGNER_NOT_CA | GNUTLS_CERT_SIGNATURE_FAILURE)

static const char *certificate_problem(unsigned status)
{
	if (status & UNKNOWN_CA)
		return "its certificate is signed by an unknown CA; specify the right CA file with --tls-ca";
	if (status & GNUTLS_CERT_UNEXPECTED_OWNER)
		return "its certificate is not valid for the host of its URL";
	if (status & (GNUTLS_CERT_EXPIRED | GNUTLS_CERT_NOT_ACTIVATED))
		return "its certificate has expired or is not valid yet";
	if (status & GNUTLS_CERT_PURPOSE_MISMATCH)
		return "its certificate is not a server certificate; issue one for server authentication";
	return "its certificate is invalid";
}

/* Returns a hash of the authority key identifier in the server's certificate, or 0. */
static uint64_t issuer_id(gnutls_session_t session)
{
	unsigned count = 0;
	const gnutls_datum_t *chain = gnutls_certificate_get_peers(session, &count);
	unsigned char id[KEY_ID_MAX];
	size_t len = sizeof id;
	gnutls_x509_crt_t cert;
	int has_id;

	if (!chain || count == 0 || gnutls_x509_crt_init(&cert) != 0)
		return 0;
	has_id = gnutls_x509_crt_import(cert, chain, GNUTLS_X509_FMT_DER) == 0 &&
		 gnutls_x509_crt_get_authority_key_id(cert, id, &len, NULL) == 0;
	gnutls_x509_crt_deinit(cert);
	return has_id ? text_hash(TEXT_HASH, id, len) : 0;
}

static int layer_handshake(struct dtss_layer *base, int fd, const char *address)
{
	struct layer *l = (struct layer *)base;
	int rc = l->session ? 0 : client_begin(l, fd, address);

	if (rc != 0 || (rc = gnutls_handshake(l->session)) == 0)
		return rc;
	if (!gnutls_error_is_fatal(rc))
		return DTSS_E_AGAIN;
	if (rc == GNUTLS_E_CERTIFICATE_VERIFICATION_ERROR) {
		const unsigned status = gnutls_session_get_verify_cert_status(l->session);

		l->met_unknown_ca = (status & UNKNOWN_CA) != 0;
		l->unknown_ca_id = l->met_unknown_ca ? issuer_id(l->session) : 0;
		return fail(l, DTSS_E_IO, certificate_problem(status));
	}
	if (rc == GNUTLS_E_UNEXPECTED_PACKET || rc == GNUTLS_E_UNSUPPORTED_VERSION_PACKET ||
	    rc == GNUTLS_E_RECORD_OVERFLOW)
		return fail(l, DTSS_E_IO, "that port does not use TLS; use an http:// URL");
	return fail(l, DTSS_E_CLOSED, gnutls_strerror(rc));
}

/* The store repeats a write that made no progress with the same bytes, as GnuTLS requires. */
static int move_records(struct layer *l, int writes, void *bytes, size_t len, size_t *ret_len)
{
	ssize_t moved = writes ? gnutls_record_send(l->session, bytes, len) :
				 gnutls_record_recv(l->session, bytes, len);

	*ret_len = moved > 0 ? (size_t)moved : 0;
	if (moved > 0 || moved == GNUTLS_E_AGAIN || moved == GNUTLS_E_INTERRUPTED)
		return 0;
	return fail(l, DTSS_E_CLOSED, moved == 0 ? "the connection was closed" : gnutls_strerror((int)moved));
}

static void client_end(struct layer *l)
{
	if (l->session)
		gnutls_deinit(l->session);
	if (l->credentials)
		gnutls_certificate_free_credentials(l->credentials);
	l->session = l->credentials = NULL;
}
#else
#define NO_GNUTLS "TLS needs GnuTLS; install libgnutls28-dev and build dtssd again"

/* Only a client would use the file, and its handshake fails. */
int tls_layer_check_ca(const char *origin, const char *ca, struct problem *p)
{
	return origin[0] == '-' ? problem_set(p, DTSS_E_UNSUPPORTED, "%s %s: " NO_GNUTLS, origin, ca) : 0;
}

static int layer_handshake(struct dtss_layer *base, int fd, const char *address)
{
	(void)fd;
	(void)address;
	return fail((struct layer *)base, DTSS_E_IO, NO_GNUTLS);
}
#endif

static int move(struct layer *l, int writes, void *bytes, size_t len, size_t *ret_len)
{
	ssize_t moved;

#ifdef WITH_GNUTLS
	if (l->session)
		return move_records(l, writes, bytes, len, ret_len);
#endif
	moved = writes ? send(l->fd, bytes, len, MSG_DONTWAIT | MSG_NOSIGNAL) : recv(l->fd, bytes, len, MSG_DONTWAIT);
	*ret_len = moved > 0 ? (size_t)moved : 0;
	if (moved > 0 || (moved < 0 && (errno == EAGAIN || errno == EINTR)))
		return 0;
	return fail(l, DTSS_E_CLOSED, "the connection was closed");
}

static int layer_read(struct dtss_layer *base, void *buffer, size_t cap, size_t *ret_len)
{
	return move((struct layer *)base, 0, buffer, cap, ret_len);
}

static int layer_write(struct dtss_layer *base, const void *data, size_t len, size_t *ret_len)
{
	return move((struct layer *)base, 1, (void *)data, len, ret_len);
}

/* Frames carry their own length, so the peer needs no closing alert to detect a truncation. */
static void layer_hang_up(struct dtss_layer *base)
{
	struct layer *l = (struct layer *)base;

	if (l->closed)
		shutdown(l->fd, SHUT_RDWR);
#ifdef WITH_GNUTLS
	else /* A link to another cell uses its layer again. */
		client_end(l);
#endif
}

static const char *layer_why(struct dtss_layer *base)
{
	return ((const struct layer *)base)->why;
}

static void layer_close(struct dtss_layer *base)
{
	struct layer *l = (struct layer *)base;

#ifdef WITH_GNUTLS
	if (!l->closed)
		client_end(l);
#endif
	if (l->closed)
		*l->closed = 1;
	free(l);
}

static struct dtss_layer *layer_new(struct layer initial)
{
	static const struct dtss_layer_ops ops = { sizeof ops,    layer_handshake, layer_read, layer_write,
						   layer_hang_up, layer_why,       layer_close };
	struct layer *l = malloc(sizeof *l);

	if (!l)
		return NULL;
	*l = initial;
	l->base.ops = &ops;
	return &l->base;
}

struct dtss_layer *tls_layer_client(const char *ca)
{
	return layer_new((struct layer){ .fd = -1, .ca = ca });
}

struct dtss_layer *tls_layer_plain(int fd)
{
	return layer_new((struct layer){ .fd = fd });
}

int tls_layer_met_unknown_ca(const struct dtss_layer *layer)
{
	return ((const struct layer *)layer)->met_unknown_ca;
}

uint64_t tls_layer_unknown_ca_id(const struct dtss_layer *layer)
{
	return ((const struct layer *)layer)->unknown_ca_id;
}

struct dtss_layer *tls_layer_accepted(void *session, int fd, atomic_int *closed)
{
	return layer_new((struct layer){ .fd = fd, .session = session, .closed = closed });
}
