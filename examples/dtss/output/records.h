/* SPDX-License-Identifier: MIT */
#ifndef DTSS_RECORDS_H
#define DTSS_RECORDS_H

#include "dtss/base/cli.h"

#define RECORD_TEXT_MAX 8192 /* Even with six bytes for each, a record is shorter than MERGE_LINE_MAX. */

/* Prints one stream of a task as JSON records, one for each line. */
struct records {
	const json_t *task; /* as it was when the command began to read it */
	const char *stream;
	unsigned attempt;
	size_t len;
	char line[RECORD_TEXT_MAX + 1];
};

void records_add(struct records *r, const char *data, size_t len);
void records_end(struct records *r); /* of an attempt: prints a last line that has no line feed */

#endif
