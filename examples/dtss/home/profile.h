/* SPDX-License-Identifier: MIT */
#ifndef DTSS_PROFILE_H
#define DTSS_PROFILE_H

#include <stddef.h>
#include "common/limits.h"

#define PROFILE_SYSTEM_DIR "/etc/dtss"

enum profile_file {
	PROFILE_CA_KEY,
	PROFILE_CA,
	PROFILE_SERVER_KEY,
	PROFILE_SERVER,
	PROFILE_TOKEN,
	PROFILE_CONFIG,
	PROFILE_URL,
	PROFILE_FILES
};

/* The paths of the files that dtss cluster init creates. */
struct profile {
	char dir[PATH_LEN_MAX];
	char paths[PROFILE_FILES][PATH_LEN_MAX + 16];
};

/* Sets the paths of the files in dir. */
void profile_at(struct profile *ret, const char *dir);
/* Creates nothing. Returns 0, or -1 if this user has no configuration directory. */
int profile_find(struct profile *ret);
/* Returns 1 if this machine has a scheduler of dtss cluster init whose profile only root uses, and the caller is not root. */
int profile_needs_root(void);
#define PROFILE_SUDO_ADVICE                                                                                            \
	"for this machine's scheduler, run the command with sudo, or set DTSS_URL, DTSS_CA and DTSS_TOKEN"
/* Reads the scheduler's URL or list of URLs. Returns 1, 0 if there is no such file, or -1 after printing an error. */
int profile_url(const struct profile *profile, char *url, size_t cap);

#endif
