/* SPDX-License-Identifier: MIT */
#include "bench/support/light_tls.h"

#include <stdlib.h>
#include "bench/bench.h"

#ifdef WITH_GNUTLS
#include <gnutls/gnutls.h>

struct light {
	struct dtss_layer base;
	gnutls_session_t session; /* NULL: there is no connection */
};

static gnutls_certificate_credentials_t credentials;

static int light_handshake(struct dtss_layer *base, int fd, const char *address)
{
	struct light *l = (struct light *)base;
	int rc;

	(void)address;
	if (!l->session) {
		if (gnutls_init(&l->session, GNUTLS_CLIENT | GNUTLS_NONBLOCK | GNUTLS_NO_SIGNAL) != 0 ||
		    gnutls_priority_set_direct(l->session, "NORMAL:-GROUP-ALL:+GROUP-X25519", NULL) != 0 ||
		    gnutls_credentials_set(l->session, GNUTLS_CRD_CERTIFICATE, credentials) != 0)
			return DTSS_E_IO;
		gnutls_transport_set_int(l->session, fd);
	}
	rc = gnutls_handshake(l->session);
	return rc == 0 ? 0 : rc == GNUTLS_E_AGAIN ? DTSS_E_AGAIN : DTSS_E_CLOSED;
}

static int light_read(struct dtss_layer *base, void *buf, size_t cap, size_t *ret_len)
{
	gnutls_session_t session = ((struct light *)base)->session;
	ssize_t len = GNUTLS_E_AGAIN;

	for (*ret_len = 0; *ret_len < cap; *ret_len += (size_t)len)
		if ((len = gnutls_record_recv(session, (char *)buf + *ret_len, cap - *ret_len)) <= 0)
			break;
	return *ret_len > 0 || len == GNUTLS_E_AGAIN ? 0 : DTSS_E_CLOSED;
}

static int light_write(struct dtss_layer *base, const void *data, size_t len, size_t *ret_len)
{
	ssize_t sent = gnutls_record_send(((struct light *)base)->session, data, len);

	*ret_len = sent > 0 ? (size_t)sent : 0;
	return sent >= 0 || sent == GNUTLS_E_AGAIN ? 0 : DTSS_E_CLOSED;
}

static void light_hang_up(struct dtss_layer *base)
{
	struct light *l = (struct light *)base;

	if (l->session)
		gnutls_deinit(l->session);
	l->session = NULL;
}

static const char *light_why(struct dtss_layer *base)
{
	(void)base;
	return "the TLS connection failed";
}

static void light_close(struct dtss_layer *base)
{
	light_hang_up(base);
	free(base);
}

struct dtss_layer *light_tls_open(void)
{
	static const struct dtss_layer_ops ops = { sizeof ops,    light_handshake, light_read, light_write,
						   light_hang_up, light_why,       light_close };
	struct light *l = bench_alloc(sizeof *l);

	if (!credentials)
		bench_must(gnutls_certificate_allocate_credentials(&credentials) == 0 ? 0 : DTSS_E_NOMEM,
			   "credentials");
	l->base.ops = &ops;
	return &l->base;
}
#else
struct dtss_layer *light_tls_open(void)
{
	return NULL;
}
#endif
