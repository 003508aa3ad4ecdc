/* SPDX-License-Identifier: MIT */
#include <string.h>
#include "codec/packed/packed.h"

/*
 * The header "dtss-umask" has the submitter's umask in octal, if that is stricter than 022 and the task is not shared. A field of
 * its own would lock the last release out of the store, and a variable would count for idempotency keys.
 */
void packed_inherit_umask(struct dtss_task_spec *spec, const struct dtss_task_spec *of)
{
	for (size_t i = 0; i < of->header_count; i++) {
		if (strcmp(of->headers[i].name, "dtss-umask") == 0) {
			spec->headers = &of->headers[i];
			spec->header_count = 1;
		}
	}
}
