/* SPDX-License-Identifier: MIT */
/* dtss cluster renew keeps the server's key. It replaces one file atomically, so the key and the certificate always match. */
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>
#include "common/descriptors.h"
#include "common/text_file.h"
#include "dtss/cluster/certificate.h"
#include "dtss/cluster/setup.h"
#include "dtss/home/profile.h"

#define RENEW_DAYS 60
#define PEM_BEGIN "-----BEGIN CERTIFICATE-----"
#define PEM_END "-----END CERTIFICATE-----"

/* Writes the old PEM file with another first certificate. The rest may hold a chain or the key. Returns 0, or -1. */
static int write_renewed(int fd, const char *old, const char *cert)
{
	const char *begin = strstr(old, PEM_BEGIN), *end = begin ? strstr(begin, PEM_END) : NULL;
	const char *rest;

	if (!end) {
		errno = EINVAL;
		return -1;
	}
	rest = end + strlen(PEM_END);
	rest += *rest == '\r';
	rest += *rest == '\n'; /* cert has a line ending of its own. */
	return dprintf(fd, "%.*s%s%s", (int)(begin - old), old, cert, rest) < 0 ? -1 : 0;
}

/* Keeps the file's owner and mode, and a symbolic link to it. Returns 0, or the problem. */
static int replace_file(const char *name, const char *old, const char *cert, struct problem *p)
{
	char path[PATH_MAX], fresh[PATH_MAX + sizeof ".XXXXXX"];
	struct stat st;
	const int exists = realpath(name, path) && stat(path, &st) == 0;
	const int fd = exists && snprintf(fresh, sizeof fresh, "%s.XXXXXX", path) > 0 ? mkstemp(fresh) : -1;

	if (fd < 0)
		return problem_set(p, DTSS_E_IO, "cannot replace %s: %s", name, strerror(errno));
	/* Safe to overwrite: this CA has issued the old certificate, and the complete replacement is synced first. */
	if (write_renewed(fd, old, cert) != 0 || fchown(fd, st.st_uid, st.st_gid) != 0 ||
	    fchmod(fd, st.st_mode & 0777) != 0 || descriptor_sync(fd) != 0 || rename(fresh, path) != 0) {
		problem_set(p, DTSS_E_IO, "cannot replace %s: %s", name, strerror(errno));
		(void)unlink(fresh);
	}
	close(fd);
	return p->code;
}

int command_cluster_renew(struct cli *cli)
{
	const int64_t now = time(NULL), until = now + SERVER_DAYS * DAY_S;
	struct certificate ca = { 0 }, old = { 0 }, made = { 0 };
	const struct certificate_request request = { CERTIFICATE_SERVER, "dtssd", NULL, 0, 0, until, &old };
	char **const texts[] = { &ca.key, &ca.cert, &old.key, &old.cert }; /* in the order of enum profile_file */
	struct problem p = { 0 };
	struct profile profile;

	if (profile_find(&profile) != 0)
		problem_set(&p, DTSS_E_INVALID, "neither XDG_CONFIG_HOME nor HOME is set to an absolute path");
	for (size_t i = 0, len; i < LENGTH(texts) && !p.code; i++)
		(void)text_file_read(profile.paths[i], CONFIG_BYTES_MAX, texts[i], &len, &p);
	if (!p.code && certificate_create(&made, &request, &ca, &p) == 0) {
		const int is_due = cli->force || (old.until_s < now + RENEW_DAYS * DAY_S && made.until_s > old.until_s);
		const long long days = ((is_due ? made : old).until_s - now) / DAY_S;
		const char *path = profile.paths[PROFILE_SERVER];

		if (!is_due || replace_file(path, old.cert, made.cert, &p) == 0)
			output_printf(stdout, "%s %s; days left: %lld\n", is_due ? "renewed" : "kept", path, days);
		if (made.until_s < until)
			say("warning: the CA expires in %.1f days, which limits the certificate; " REPLACE_CA_ADVICE,
			    (double)(made.until_s - now) / DAY_S);
	}
	if (p.code)
		say("%s", p.sentence);
	certificate_free(&made);
	certificate_free(&old);
	certificate_free(&ca);
	/* The timer must not fail on a machine that has a certificate of another CA. */
	return !p.code || (p.code == DTSS_E_DENIED && !cli->force) ? CLI_OK : CLI_FAILED;
}
