/* SPDX-License-Identifier: MIT */
#ifndef DTSS_CONF_FILE_H
#define DTSS_CONF_FILE_H

#include <stddef.h>
#include "common/conf_line.h"

#define CONF_FILE_SETTINGS_MAX 128 /* dtssd has fewer keys */

/* The settings of a file in the syntax of dtssd.conf, in their order. A zeroed one is empty. */
struct conf_file {
	const char *path; /* for messages */
	char *text;       /* owned; the settings point into it */
	struct conf_line settings[CONF_FILE_SETTINGS_MAX];
	size_t count;
};

/* These return 0, or -1 after printing an error. Call conf_file_free() in either case. path must outlive the result. */
int conf_file_read(struct conf_file *ret, const char *path); /* A missing file has no settings. */
int conf_file_parse(struct conf_file *ret, const char *path, const char *text);

/* Returns the first value of a key, however the file spells the key, or NULL. */
const char *conf_file_get(const struct conf_file *file, const char *key);
void conf_file_free(struct conf_file *file);

#endif
