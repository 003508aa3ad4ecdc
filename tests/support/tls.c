/* SPDX-License-Identifier: MIT */
#include "support/tls.h"

#include <check.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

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

void tls_files_make(struct tls_files *files)
{
	snprintf(files->dir, sizeof files->dir, "/tmp/dtss-tls-XXXXXX");
	ck_assert_ptr_nonnull(mkdtemp(files->dir));
	tls_files_write(files);
	http_trust(files->ca.cert);
}

void tls_files_clean(struct tls_files *files)
{
	struct dtssd_run directory = { 0 };

	memcpy(directory.dir, files->dir, sizeof directory.dir);
	dtssd_clean(&directory);
}
