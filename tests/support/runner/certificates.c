/* SPDX-License-Identifier: MIT */
/* certificates DIRECTORY: writes the files of support/certificates.h for a test in Python, and a client named "stranger". */
#include "support/certificates.h"
#include <stdio.h>

int main(int argc, char **argv)
{
	struct tls_files files;
	struct tls_pair stranger;

	if (argc != 2 || snprintf(files.dir, sizeof files.dir, "%s", argv[1]) >= (int)sizeof files.dir) {
		(void)fprintf(stderr, "certificates: expected a directory with a short name\n");
		return 2;
	}
	tls_files_write(&files);
	tls_files_client(&files, "stranger", &stranger); /* client-0.pem */
	return 0;
}
