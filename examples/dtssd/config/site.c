/* SPDX-License-Identifier: MIT */
#include "dtssd/config/site.h"

#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>
#include "common/files.h"
#include "common/os/host.h"
#include "common/store_address.h"
#include "common/text.h"
#include "dtssd/config/settings.h"

static uint64_t hash_text(uint64_t hash, const char *text)
{
	return text_hash(hash, text ? text : "", text ? strlen(text) + 1 : 1);
}

/* Passwords are left out, because they change, and because the site is not secret. */
static uint64_t hash_address(uint64_t hash, const char *address)
{
	const char *host = strstr(address, "://") ? strrchr(address, '@') : NULL;

	for (const char *at = host ? host : address; *at;) {
		if (strncmp(at, "password", strlen("password")) != 0) {
			hash = text_hash(hash, at++, 1);
			continue;
		}
		at += strlen("password") + strspn(at + strlen("password"), " =");
		at += *at == '\'' ? 1 + strcspn(at + 1, "'") : strcspn(at, " &");
	}
	return hash;
}

char *site_of_store(char ret_site[SITE_LEN + 1], const struct settings *settings, const char *file)
{
	static const char *const libpq[] = { "PGHOST",    "PGHOSTADDR",    "PGPORT",      "PGDATABASE",
					     "PGSERVICE", "PGSERVICEFILE", "PGSYSCONFDIR" };
	const char *raft = store_raft_dir(settings->store);
	char machine[HOST_ID_CAP], cwd[PATH_LEN_MAX];
	uint64_t hash = hash_text(TEXT_HASH, host_machine_id(machine) > 0 ? machine : "");
	struct stat st;

	if (stat(file, &st) == 0)
		hash = text_hash(hash_text(hash, file), &st.st_ino, sizeof st.st_ino);
	else if (settings->store)
		hash = hash_text(hash_address(hash, settings->store), settings->store_schema);
	if (raft && raft[0] != '/')
		hash = hash_text(hash, getcwd(cwd, sizeof cwd));
	for (size_t i = 0; postgres_conninfo(settings->store) && i < sizeof libpq / sizeof *libpq; i++)
		hash = hash_text(hash, env_value(libpq[i]));
	snprintf(ret_site, SITE_LEN + 1, "%012llx", (unsigned long long)((hash ^ hash << 32) >> 16));
	return ret_site;
}

int site_of_member(char ret_site[SITE_LEN + 1], const struct dtss_member *member)
{
	const char *mark = strrchr(member->holder, SITE_MARK);

	return snprintf(ret_site, SITE_LEN + 1, "%.*s", SITE_LEN, mark ? mark + 1 : "") == SITE_LEN;
}
