/* SPDX-License-Identifier: MIT */
#include "dtss/home/profile.h"

#include <ctype.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>
#include "common/address/url.h"
#include "common/saved.h"
#include "common/text_file.h"
#include "dtss/base/cli.h"

void profile_at(struct profile *ret, const char *dir)
{
	static const char *const names[PROFILE_FILES] = { "ca.key",      "ca.pem",     "server.key", "server.pem",
							  "admin.token", "dtssd.conf", "url" };

	snprintf(ret->dir, sizeof ret->dir, "%s", dir);
	for (size_t i = 0; i < PROFILE_FILES; i++)
		snprintf(ret->paths[i], sizeof ret->paths[i], "%.*s/%.15s", PATH_LEN_MAX - 1, dir, names[i]);
}

int profile_find(struct profile *ret)
{
	const char *xdg = getenv("XDG_CONFIG_HOME"), *home = getenv("HOME");
	char dir[PATH_LEN_MAX];

	if (xdg && xdg[0] == '/')
		snprintf(dir, sizeof dir, "%s/dtss", xdg);
	else if (geteuid() == 0)
		snprintf(dir, sizeof dir, PROFILE_SYSTEM_DIR);
	else if (home && home[0] == '/')
		snprintf(dir, sizeof dir, "%s/.config/dtss", home);
	else
		return -1;
	profile_at(ret, dir);
	return 0;
}

int profile_needs_root(void)
{
	return geteuid() != 0 && access(PROFILE_SYSTEM_DIR "/url", F_OK) == 0;
}

int profile_url(const struct profile *profile, char *url, size_t cap)
{
	const char *path = profile->paths[PROFILE_URL];
	struct problem p;
	char *text;
	size_t len;

	if (access(path, F_OK) != 0)
		return 0;
	if (text_file_read(path, cap - 1, &text, &len, &p) != 0) {
		say("%s", p.sentence);
		return -1;
	}
	while (len > 0 && isspace((unsigned char)text[len - 1]))
		text[--len] = '\0';
	snprintf(url, cap, "%s", saved_trim(text));
	free(text);
	if (url_is_tls(url) && !strpbrk(url, "\r\n"))
		return 1;
	say("%s: expected one line with https:// URLs, separated by commas, not \"%.80s\"", path, url_for_message(url));
	return -1;
}
