/* SPDX-License-Identifier: MIT */
#include "support/certificates.h"

#include <err.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>
#include "dtss/cluster/certificate.h"

static char *read_pem(const char *path)
{
	FILE *file = fopen(path, "re");
	char *text = NULL;
	size_t cap = 0;

	if (file == NULL || getdelim(&text, &cap, '\0', file) < 0)
		err(EXIT_FAILURE, "cannot read %s", path);
	(void)fclose(file);
	return text;
}

static void write_private(const char *path, const char *text)
{
	int fd = open(path, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0600);

	if (fd < 0 || write(fd, text, strlen(text)) != (ssize_t)strlen(text))
		err(EXIT_FAILURE, "cannot write %s", path);
	close(fd);
}

/* The certificate became valid 10 days ago. */
static void issue(struct tls_pair *ret, const char *dir, const char *file, struct certificate_request request, int days,
		  const struct tls_pair *issuer)
{
	struct certificate made, ca = { 0 };
	struct problem p;

	if (issuer)
		ca = (struct certificate){ read_pem(issuer->cert), read_pem(issuer->key), 0 };
	request.from_s = time(NULL) - 10 * DAY_S;
	request.until_s = time(NULL) + days * DAY_S;
	if (certificate_create(&made, &request, issuer ? &ca : NULL, &p) != 0)
		errx(EXIT_FAILURE, "%s", p.sentence);
	snprintf(ret->cert, sizeof ret->cert, "%.63s/%.24s.pem", dir, file);
	snprintf(ret->key, sizeof ret->key, "%.63s/%.24s.key", dir, file);
	write_private(ret->cert, made.cert);
	write_private(ret->key, made.key);
	certificate_free(&made);
	certificate_free(&ca);
}

void tls_files_write(struct tls_files *f)
{
	static const char *const here[] = { "localhost", "127.0.0.1", "::1" }, *const other[] = { "other.example" };
	const struct certificate_request ca = { .use = CERTIFICATE_CA, .name = "test CA" };
	const struct certificate_request foreign_ca = { .use = CERTIFICATE_CA, .name = "foreign CA" };
	const struct certificate_request server = { CERTIFICATE_SERVER, "dtssd", here, 3, 0, 0, NULL };
	const struct certificate_request elsewhere = { CERTIFICATE_SERVER, "dtssd", other, 1, 0, 0, NULL };
	const struct certificate_request not_server = { CERTIFICATE_CLIENT, "dtssd", here, 3, 0, 0, NULL };
	const struct certificate_request client = { .use = CERTIFICATE_CLIENT, .name = "alice" };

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
}

void tls_files_client(const struct tls_files *files, const char *name, struct tls_pair *ret)
{
	static unsigned count;
	char file[32];

	snprintf(file, sizeof file, "client-%u", count++);
	issue(ret, files->dir, file, (struct certificate_request){ .use = CERTIFICATE_CLIENT, .name = name }, 90,
	      &files->ca);
}
