/* SPDX-License-Identifier: MIT */
#ifndef TESTS_SUPPORT_CERTIFICATES_H
#define TESTS_SUPPORT_CERTIFICATES_H

struct tls_pair {
	char cert[96];
	char key[96];
};

/* The paths of fresh PEM files. Server certificates are for localhost, 127.0.0.1 and ::1. */
struct tls_files {
	char dir[64];
	struct tls_pair ca;
	struct tls_pair foreign_ca; /* issued only the foreign certificates */
	struct tls_pair good;       /* expires in 90 days */
	struct tls_pair expired;
	struct tls_pair wrong_name; /* only for other.example */
	struct tls_pair wrong_use;  /* has the right names, but is valid for clients only */
	struct tls_pair foreign;
	struct tls_pair client; /* The client certificates have the common name "alice". */
	struct tls_pair client_expired;
	struct tls_pair client_foreign;
};

/* The program for the tests in Python uses these functions too, so they exit after an error instead of calling Check. */

/* Creates the files in files->dir, which exists, and sets the other members. */
void tls_files_write(struct tls_files *files);
/* Adds a valid client certificate with this common name. */
void tls_files_client(const struct tls_files *files, const char *name, struct tls_pair *ret);

#endif
