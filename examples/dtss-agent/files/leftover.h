/* SPDX-License-Identifier: MIT */
#ifndef AGENT_FILES_LEFTOVER_H
#define AGENT_FILES_LEFTOVER_H

#include "common/bundle/bundle.h"

/* A leftover is a file that was neither received nor kept. received lists hashes of the received paths, and may be NULL. */
void leftover_exclude(FILE *received, const struct manifest *m, const char *subdir);
/* Sets ret_path if there is a leftover. Call it only once in a process. */
void leftover_find(FILE *received, const struct bundle_source *kept, char ret_path[PATH_LEN_MAX]);

#endif
