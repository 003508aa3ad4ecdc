/* SPDX-License-Identifier: MIT */
#include "bench/support/secure.h"

#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <time.h>
#include <unistd.h>
#include <dtss/tls.h>
#include "dtss/cluster/certificate.h"

static int save(const char *dir, const char *name, const char *text)
{
	char path[96];
	int fd, good;

	snprintf(path, sizeof path, "%s/%s", dir, name);
	fd = open(path, O_WRONLY | O_CREAT | O_CLOEXEC, 0600);
	good = fd >= 0 && write(fd, text, strlen(text)) == (ssize_t)strlen(text);
	if (fd >= 0)
		close(fd);
	return good ? 0 : -1;
}

int secure_dtssd(struct daemon *d, const char *conf)
{
	const char *const host = "127.0.0.1";
	const int64_t from = time(NULL) - DAY_S, until = time(NULL) + DAY_S;
	const struct certificate_request ca_request = { CERTIFICATE_CA, "bench CA", NULL, 0, from, until, NULL };
	const struct certificate_request request = { CERTIFICATE_SERVER, "dtssd", &host, 1, from, until, NULL };
	struct certificate ca, server = { 0 };
	struct problem p;
	char text[512];
	int rc = certificate_create(&ca, &ca_request, NULL, &p);

	if (rc != 0)
		return rc;
	bench_dir_make(d->dir);
	snprintf(d->ca, sizeof d->ca, "%s/ca.pem", d->dir);
	snprintf(text, sizeof text, "tls-cert = %s/server.pem\ntls-key = %s/server.key\n%s", d->dir, d->dir, conf);
	rc = certificate_create(&server, &request, &ca, &p) || save(d->dir, "ca.pem", ca.cert) ||
	     save(d->dir, "server.pem", server.cert) || save(d->dir, "server.key", server.key) ||
	     save(d->dir, "conf", text);
	certificate_free(&ca);
	certificate_free(&server);
	return rc ? -1 : daemon_dtssd_again(d, "sqlite");
}

int secure_skip(struct bench_run *run)
{
	bench_row(run);
	bench_text(run, "skipped", "needs_gnutls");
	return 0;
}

int secure_node_open(struct dtss_node **ret_node, const struct daemon *d, struct dtss_node_config config)
{
	const struct dtss_tls_config tls = { .size = sizeof tls, .ca = d->ca };
	char path[64];
	int rc = 0;

	snprintf(path, sizeof path, "%s://127.0.0.1:%u", d->ca[0] ? "dtsss" : "dtss", d->port);
	if (d->ca[0])
		rc = dtss_tls_open(&config.wire, path, NULL, &tls, NULL);
	else
		config.path = path;
	return rc != 0 ? rc : dtss_node_open(ret_node, &config, dtss_now());
}
