/* SPDX-License-Identifier: MIT */
#include "support/tls.h"

#include <check.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>
#include "dtss/cluster/certificate.h"

#define DAY_S INT64_C(86400)

int tls_available(void)
{
#ifdef WITH_GNUTLS
	return 1;
#else
	const char *ci = getenv("CI");

	fputs("skipped: the tests of TLS need gnutls; run make deps\n", stderr);
	if (ci && ci[0])
		exit(EXIT_FAILURE);
	return 0;
#endif
}

static void write_private(const char *path, const char *text)
{
	int fd = open(path, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0600);

	ck_assert_int_ge(fd, 0);
	ck_assert_int_eq(write(fd, text, strlen(text)), (ssize_t)strlen(text));
	close(fd);
}

/* The certificate became valid 10 days ago. */
static void issue(struct tls_pair *ret, const char *dir, const char *file, struct certificate_request request, int days,
		  const struct tls_pair *issuer)
{
	struct certificate made, ca = { 0 };
	struct problem p;

	if (issuer)
		ca = (struct certificate){ file_text(issuer->cert), file_text(issuer->key), 0 };
	request.from_s = time(NULL) - 10 * DAY_S;
	request.until_s = time(NULL) + days * DAY_S;
	ck_assert_msg(certificate_create(&made, &request, issuer ? &ca : NULL, &p) == 0, "%s", p.sentence);
	snprintf(ret->cert, sizeof ret->cert, "%.40s/%.40s.pem", dir, file);
	snprintf(ret->key, sizeof ret->key, "%.40s/%.40s.key", dir, file);
	write_private(ret->cert, made.cert);
	write_private(ret->key, made.key);
	certificate_free(&made);
	certificate_free(&ca);
}

void tls_files_make(struct tls_files *f)
{
	static const char *const here[] = { "localhost", "127.0.0.1", "::1" }, *const other[] = { "other.example" };
	const struct certificate_request ca = { .use = CERTIFICATE_CA, .name = "test CA" };
	const struct certificate_request foreign_ca = { .use = CERTIFICATE_CA, .name = "foreign CA" };
	const struct certificate_request server = { CERTIFICATE_SERVER, "dtssd", here, 3, 0, 0, NULL };
	const struct certificate_request elsewhere = { CERTIFICATE_SERVER, "dtssd", other, 1, 0, 0, NULL };
	const struct certificate_request not_server = { CERTIFICATE_CLIENT, "dtssd", here, 3, 0, 0, NULL };
	const struct certificate_request client = { .use = CERTIFICATE_CLIENT, .name = "alice" };

	snprintf(f->dir, sizeof f->dir, "/tmp/dtss-tls-XXXXXX");
	ck_assert_ptr_nonnull(mkdtemp(f->dir));
	issue(&f->ca, f->dir, "ca", ca, 365, NULL);
	issue(&f->foreign_ca, f->dir, "foreign-ca", foreign_ca, 365, NULL);
	issue(&f->good, f->dir, "good", server, 90, &f->ca);
	issue(&f->expired, f->dir, "expired", server, -1, &f->ca);
	issue(&f->wrong_name, f->dir, "wrong-name", elsewhere, 90, &f->ca);
	issue(&f->wrong_use, f->dir, "wrong-use", not_server, 90, &f->ca);
	issue(&f->foreign, f->dir, "foreign", server, 60, &f->foreign_ca);
	issue(&f->client, f->dir, "client", client, 90, &f->ca);
	issue(&f->client_expired, f->dir, "client-expired", client, -1, &f->ca);
	issue(&f->client_foreign, f->dir, "client-foreign", client, 90, &f->foreign_ca);
	http_trust(f->ca.cert);
}

void tls_files_client(const struct tls_files *files, const char *name, struct tls_pair *ret)
{
	static unsigned count;
	char file[32];

	snprintf(file, sizeof file, "client-%u", count++);
	issue(ret, files->dir, file, (struct certificate_request){ .use = CERTIFICATE_CLIENT, .name = name }, 90,
	      &files->ca);
}

void tls_files_clean(struct tls_files *files)
{
	struct dtssd_run directory = { 0 };

	memcpy(directory.dir, files->dir, sizeof directory.dir);
	dtssd_clean(&directory);
}
