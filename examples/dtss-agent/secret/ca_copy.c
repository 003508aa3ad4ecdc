/* SPDX-License-Identifier: MIT */
#include "dtss-agent/secret/ca_copy.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include "common/files.h"
#include "dtss-agent/base/limits.h"

#define BEGIN "-----BEGIN CERTIFICATE-----"
#define END "-----END CERTIFICATE-----"

/* Returns 0, or -1 with errno. */
static int write_certificates(const char *text, const char *path)
{
	FILE *file = fopen(path, "we");
	const char *end;
	int failed;

	if (!file)
		return -1;
	for (; (text = strstr(text, BEGIN)) && (end = strstr(text, END)); text = end)
		fprintf(file, "%.*s" END "\n", (int)(end - text), text);
	failed = fchmod(fileno(file), 0644) < 0 || ferror(file);
	return fclose(file) != 0 || failed ? -1 : 0;
}

int ca_copy(const char *from, const char *to, struct problem *p)
{
	char *text = NULL, fresh[PATH_LEN_MAX + 32];
	size_t len = 0;
	int rc = file_read(from, CA_FILE_MAX, &text, &len, p);

	if (rc != 0)
		return rc;
	snprintf(fresh, sizeof fresh, "%s.new", to);
	/* Safe to overwrite: the target is the agent's own copy, and the original stays. */
	if (write_certificates(text, fresh) < 0 || rename(fresh, to) < 0)
		rc = problem_set(p, DTSS_E_IO, "cannot write %s: %s", to, strerror(errno));
	explicit_bzero(text, len);
	free(text);
	return rc;
}
